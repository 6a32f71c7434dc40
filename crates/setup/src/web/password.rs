//! The password of the page.

use super::sessions;
use crate::edit::EditError;
use dynflare_config::MIN_PASSWORD_LENGTH;
use dynflare_net::secret::Secret;
use dynflare_server::update::password::HashedPassword;

/// The setting.
pub(crate) const KEY: &str = "page_password";

/// The warning for a page that other machines can reach.
pub(crate) const NO_ENCRYPTION: &str = "the connection to the page is not encrypted, so only use it in a network that \
    you trust, or behind a reverse proxy with HTTPS";

/// Fails if a password is too easy to guess.
pub(crate) fn check_length(password: &str) -> Result<(), EditError> {
    if password.chars().count() >= MIN_PASSWORD_LENGTH {
        return Ok(());
    }
    let cause = format!("it must have at least {MIN_PASSWORD_LENGTH} characters");
    Err(EditError::usage("cannot use this password", &cause, None))
}

/// What is saved instead of a password.
pub(crate) fn hash(password: &str) -> Result<Secret, EditError> {
    check_length(password)?;
    let hash = HashedPassword::from_password(&Secret::new(password))
        .map_err(|error| EditError::failed("cannot protect the password", &error.to_string(), None))?;
    Ok(Secret::new(hash.as_str()))
}

/// Whether a password is the configured one. That is a hash, or the password itself if it comes from a variable.
pub(super) fn is_correct(configured: &Secret, password: &str) -> bool {
    match HashedPassword::parse(configured.expose()) {
        Ok(hash) => hash.verify(&Secret::new(password)).unwrap_or(false),
        // The time that this takes says nothing about the password itself.
        Err(_) => sessions::hash(&[password]) == sessions::hash(&[configured.expose()]),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn accepts_the_password_but_not_its_hash() {
        let saved = hash("correct horse").expect("a long password");
        assert!(is_correct(&saved, "correct horse") && !saved.expose().contains("horse"));
        assert!(!is_correct(&saved, "correct horsE") && !is_correct(&saved, saved.expose()));
        let plain = Secret::new("correct horse");
        assert!(is_correct(&plain, "correct horse") && !is_correct(&plain, ""));
        assert!(hash("short").is_err());
    }
}
