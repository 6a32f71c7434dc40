//! The password of the web UI.

use crate::sessions;
use dynflare_config::MIN_PASSWORD_LENGTH;
use dynflare_edit::EditError;
use dynflare_login::password::{HashedPassword, PasswordChecker, PasswordCheckerBusy};
use dynflare_net::secret::Secret;

/// The setting.
pub const KEY: &str = "page_password";

/// The warning for a page that other machines can reach.
pub const NO_ENCRYPTION: &str = "the web UI does not use HTTPS, so only use it in a \
                                 network that you trust, or behind a reverse proxy with HTTPS";

/// The warning for a page that stays open after its password was removed.
pub const NO_LOGIN: &str = "without a password, anyone who can reach the web UI can see your \
                            hostnames, IP addresses and history; to turn off the web UI, \
                            remove `listen`";

/// Fails if a password is too easy to guess.
pub fn check_length(password: &str) -> Result<(), EditError> {
    if password.chars().count() >= MIN_PASSWORD_LENGTH {
        return Ok(());
    }
    let cause = format!("it must have at least {MIN_PASSWORD_LENGTH} characters");
    Err(EditError::usage("cannot use this password", &cause, None))
}

/// What is saved instead of a password.
pub fn hash(password: &str) -> Result<Secret, EditError> {
    check_length(password)?;
    let hash = HashedPassword::from_password(&Secret::new(password))
        .map_err(|error| EditError::failed("cannot hash the password", &error.to_string(), None))?;
    Ok(Secret::new(hash.as_str()))
}

/// Whether a password is the configured one. That is a hash, or the password itself if it comes
/// from a variable.
pub(super) async fn is_correct(
    configured: &Secret,
    password: Secret,
    checker: &PasswordChecker,
) -> Result<bool, PasswordCheckerBusy> {
    match HashedPassword::parse(configured.expose()) {
        Ok(hash) => checker.check(hash, password).await,
        // The time that this takes says nothing about the password itself.
        Err(_) => {
            Ok(sessions::hash(&[password.expose()]) == sessions::hash(&[configured.expose()]))
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[dynflare_testkit::test]
    async fn accepts_the_password_but_not_its_hash() {
        let saved = hash("correct horse").expect("a long password");
        let plain = Secret::new("correct horse");
        assert!(!saved.expose().contains("horse") && hash("short").is_err());

        for (configured, password, expected) in [
            (&saved, "correct horse", true),
            (&saved, "correct horsE", false),
            (&saved, saved.expose(), false),
            (&plain, "correct horse", true),
            (&plain, "", false),
        ] {
            assert_eq!(
                is_correct(configured, Secret::new(password), &PasswordChecker::default()).await,
                Ok(expected)
            );
        }
    }
}
