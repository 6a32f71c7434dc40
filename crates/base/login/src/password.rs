//! Stores and checks passwords and tokens: argon2id for passwords, SHA-256 for random tokens.
//!
//! Parameters: 19 MiB, two passes, one lane, as recommended by OWASP's Password Storage Cheat Sheet
//! (<https://cheatsheetseries.owasp.org/cheatsheets/Password_Storage_Cheat_Sheet.html>). Such a
//! hash takes about 20 ms and much memory, so checks run in separate threads, few at the same time,
//! with a limited queue.

use argon2::password_hash::PasswordHasher;
use argon2::password_hash::phc::{Output, PasswordHash};
use argon2::{Algorithm, Argon2, Block, Params, Version};
use dynflare_net::secret::Secret;
use dynflare_net::text::encoding::{from_hex, hex};
use ring::digest;
use std::sync::Arc;
use tokio::sync::Semaphore;

/// Memory in KiB, passes and lanes.
const COST: (u32, u32, u32) = (19 * 1024, 2, 1);

/// The maximum memory in KiB and number of passes for a hash from the configuration, so that a
/// check cannot exhaust the machine.
const MAX_COST: (u32, u32) = (256 * 1024, 16);

/// The number of simultaneous checks. They need this many times the memory of [`COST`].
const MAX_CONCURRENT_CHECKS: usize = 2;

/// The number of waiting checks. They take a few seconds, so that all clients of an office can
/// reconnect after a restart.
const MAX_WAITING_CHECKS: usize = 256;

/// The minimum size of the memory allocation for a check, in blocks of 1 KiB. From 32 MiB on
/// (`M_MMAP_THRESHOLD` in mallopt(3)), glibc returns freed memory to the system. It may keep
/// smaller allocations, once for each thread.
const MIN_BLOCKS: usize = 33 * 1024;

/// The prefix of a token hash.
const TOKEN_PREFIX: &str = "sha256:";

/// How the hashes of common tools begin (crypt(5), htpasswd(1) and the PHC string format).
const HASH_PREFIXES: [&str; 13] = [
    "$1$",
    "$2a$",
    "$2b$",
    "$2y$",
    "$5$",
    "$6$",
    "$apr1$",
    "$argon2",
    "$pbkdf2",
    "$scrypt$",
    "$y$",
    "{SHA}",
    TOKEN_PREFIX,
];

/// Why a text is not a valid hash. Each message is the end of a sentence that starts with the name
/// of the setting.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum SecretHashError {
    /// It is not a PHC string with salt and hash.
    #[error("is not a hash; create one with `dynflare serve account add NAME`")]
    NoHash,
    /// It uses another hash function.
    #[error("is not an argon2id hash; create one with `dynflare serve account add NAME`")]
    Function,
    /// A check would need too much memory or time.
    #[error("needs more than 256 MiB or 16 passes to check")]
    Costly,
    /// It is not `sha256:` with 64 hexadecimal digits.
    #[error("is not a token hash (`sha256:` and 64 hexadecimal digits)")]
    NoTokenHash,
}

/// The hash of a password: a PHC string of argon2id.
#[derive(Clone, derive_more::Debug, PartialEq, Eq)]
#[debug("$argon2id$***")]
pub struct HashedPassword(Arc<str>);

impl HashedPassword {
    /// Parses a PHC string.
    pub fn parse(text: &str) -> Result<Self, SecretHashError> {
        let hash = PasswordHash::new(text).map_err(|_| SecretHashError::NoHash)?;
        if hash.salt.is_none() || hash.hash.is_none() {
            return Err(SecretHashError::NoHash);
        }
        if hash.algorithm.as_str() != "argon2id" {
            return Err(SecretHashError::Function);
        }
        let cost = Params::try_from(&hash).map_err(|_| SecretHashError::NoHash)?;
        if cost.m_cost() > MAX_COST.0 || cost.t_cost() > MAX_COST.1 || cost.p_cost() > 4 {
            return Err(SecretHashError::Costly);
        }
        Ok(Self(text.into()))
    }

    /// Whether a text looks like a hash, but [`Self::parse`] refuses it. Compose removes the words
    /// after a `$`, so the parameters of argon2 count, too.
    pub fn is_unusable(text: &str) -> bool {
        let has_prefix = HASH_PREFIXES.iter().any(|prefix| text.starts_with(prefix));
        let has_parameters = text.contains(",t=") && text.contains(",p=");
        (has_prefix || has_parameters) && Self::parse(text).is_err()
    }

    /// Hashes a password with a new salt.
    pub fn from_password(password: &Secret) -> Result<Self, getrandom::Error> {
        Self::hash_with_cost(password, COST)
    }

    /// A hash of an unknown random secret that takes as long to check as this one.
    pub fn decoy(&self) -> Result<Self, getrandom::Error> {
        let cost = PasswordHash::new(&self.0).ok().and_then(|hash| Params::try_from(&hash).ok());
        let cost = cost.map_or(COST, |cost| (cost.m_cost(), cost.t_cost(), cost.p_cost()));
        Self::hash_with_cost(&generate_secret(SecretKind::Token)?, cost)
    }

    /// Whether both take the same time to check.
    pub fn has_cost_of(&self, other: &Self) -> bool {
        // The parameters are the fourth part of a PHC string.
        self.0.split('$').nth(3) == other.0.split('$').nth(3)
    }

    /// Hashes with this memory in KiB, number of passes, and number of lanes.
    pub fn hash_with_cost(
        password: &Secret,
        cost: (u32, u32, u32),
    ) -> Result<Self, getrandom::Error> {
        let mut salt = [0; 16];
        getrandom::fill(&mut salt)?;
        let cost = Params::new(cost.0, cost.1, cost.2, Some(32))
            .expect("invariant: within argon2's bounds");
        let hash = Argon2::new(Algorithm::Argon2id, Version::V0x13, cost)
            .hash_password_with_salt(password.expose().as_bytes(), &salt)
            .expect("invariant: a salt of 16 octets and a password below 4 GiB are always hashed");
        Ok(Self(hash.to_string().into()))
    }

    /// Checks a password, which takes time and memory. Returns [`PasswordCheckerBusy`] if there is
    /// not enough memory.
    pub fn verify(&self, password: &Secret) -> Result<bool, PasswordCheckerBusy> {
        let Ok(hash) = PasswordHash::new(&self.0) else { return Ok(false) };
        let (Some(salt), Some(expected)) = (hash.salt, hash.hash) else { return Ok(false) };
        let Ok(cost) = Params::try_from(&hash) else { return Ok(false) };
        let Ok(version) = hash.version.map_or(Ok(Version::V0x13), Version::try_from) else {
            return Ok(false);
        };
        let mut memory = Vec::new();
        memory
            .try_reserve_exact(cost.block_count().max(MIN_BLOCKS))
            .map_err(|_| PasswordCheckerBusy)?;
        memory.resize(cost.block_count(), Block::new());
        let mut output = vec![0; expected.len()];
        let function = Argon2::new(Algorithm::Argon2id, version, cost);
        let hashed = function.hash_password_into_with_memory(
            password.expose().as_bytes(),
            &salt,
            &mut output,
            memory,
        );
        // `Output` compares in constant time.
        Ok(hashed.is_ok() && Output::new(&output).is_ok_and(|output| output == expected))
    }

    /// The PHC string.
    pub fn as_str(&self) -> &str {
        &self.0
    }
}

/// The hash of a token. A token has 256 random bits, so a fast hash is sufficient.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, derive_more::Display)]
#[display("{TOKEN_PREFIX}{}", hex(_0))]
pub struct HashedToken([u8; 32]);

impl HashedToken {
    /// Parses `sha256:` with 64 hexadecimal digits.
    pub fn parse(text: &str) -> Result<Self, SecretHashError> {
        text.strip_prefix(TOKEN_PREFIX)
            .and_then(from_hex)
            .map(Self)
            .ok_or(SecretHashError::NoTokenHash)
    }

    /// Hashes a token.
    pub fn from_token(token: &Secret) -> Self {
        let digest = digest::digest(&digest::SHA256, token.expose().as_bytes());
        Self(digest.as_ref().try_into().expect("invariant: SHA-256 has 32 octets"))
    }
}

/// The purpose of a generated secret.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SecretKind {
    /// For users who type it into a router: 26 letters and digits, 130 bits.
    Password,
    /// For programs: 52 letters and digits, 260 bits.
    Token,
}

/// Generates a random secret from lowercase letters and digits, which all routers and URLs accept
/// without escaping.
pub fn generate_secret(kind: SecretKind) -> Result<Secret, getrandom::Error> {
    // The alphabet of RFC 4648 §6 in lower case. Each character uses five bits of a random byte.
    const LETTERS: &[u8; 32] = b"abcdefghijklmnopqrstuvwxyz234567";
    let length = match kind {
        SecretKind::Password => 26,
        SecretKind::Token => 52,
    };
    let mut octets = [0; 52];
    getrandom::fill(&mut octets)?;
    let letters = octets[..length].iter().map(|octet| char::from(LETTERS[usize::from(octet & 31)]));
    Ok(Secret::new(letters.collect::<String>()))
}

/// Too many checks are waiting, or there is not enough memory. The password was not checked.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct PasswordCheckerBusy;

/// Checks passwords in separate threads.
#[derive(Clone, Debug)]
pub struct PasswordChecker {
    permits: Arc<Semaphore>,
    queue: Arc<Semaphore>,
}

impl Default for PasswordChecker {
    fn default() -> Self {
        Self {
            permits: Arc::new(Semaphore::new(MAX_CONCURRENT_CHECKS)),
            queue: Arc::new(Semaphore::new(MAX_CONCURRENT_CHECKS + MAX_WAITING_CHECKS)),
        }
    }
}

impl PasswordChecker {
    /// Checks a password against a hash. Needs a tokio runtime.
    pub async fn check(
        &self,
        hash: HashedPassword,
        password: Secret,
    ) -> Result<bool, PasswordCheckerBusy> {
        let queued =
            Arc::clone(&self.queue).try_acquire_owned().map_err(|_| PasswordCheckerBusy)?;
        let permit =
            Arc::clone(&self.permits).acquire_owned().await.map_err(|_| PasswordCheckerBusy)?;
        // The permits move into the thread, because its memory stays in use even if the client
        // disconnects.
        let checked = tokio::task::spawn_blocking(move || {
            let result = hash.verify(&password);
            drop((permit, queued));
            result
        });
        // A check that panicked has no result.
        checked.await.unwrap_or(Err(PasswordCheckerBusy))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// A hash with minimal cost, for fast tests.
    fn quick(password: &str) -> HashedPassword {
        HashedPassword::hash_with_cost(&Secret::new(password), (8, 1, 1)).expect("randomness")
    }

    #[test]
    fn a_hash_uses_the_owasp_parameters_and_only_matches_its_password() {
        let password = Secret::new("correct horse");
        let hash = HashedPassword::from_password(&password).expect("randomness");
        assert!(hash.as_str().starts_with("$argon2id$v=19$m=19456,t=2,p=1$"), "{}", hash.as_str());
        assert_eq!(hash.verify(&password), Ok(true));
        assert_eq!(hash.verify(&Secret::new("correct horsf")), Ok(false));
        assert_ne!(
            hash,
            HashedPassword::from_password(&password).expect("randomness"),
            "each hash has a new salt"
        );
        assert_eq!(HashedPassword::parse(hash.as_str()), Ok(hash.clone()));
        let decoy = hash.decoy().expect("randomness");
        assert!(decoy.as_str().starts_with("$argon2id$v=19$m=19456,t=2,p=1$"));
        assert_eq!(decoy.verify(&password), Ok(false));
        assert!(!format!("{hash:?}").contains(hash.as_str()));
    }

    #[test]
    fn accepts_hashes_of_the_reference_implementation() {
        // From the reference implementation's tests (phc-winner-argon2, src/test.c, version 0x13).
        let password = Secret::new("password");
        for hash in [
            "$argon2id$v=19$m=65536,t=2,\
             p=1$c29tZXNhbHQ$CTFhFdXPJO1aFaMaO6Mm5c8y7cJHAph8ArZWb2GRPPc",
            "$argon2id$v=19$m=256,t=2,p=1$c29tZXNhbHQ$nf65EOgLrQMR/uIPnA4rEsF5h7TKyQwu9U1bMCHGi/4",
            "$argon2id$v=19$m=256,t=2,p=2$c29tZXNhbHQ$bQk8UB/VmZZF4Oo79iDXuL5/0ttZwg2f/5U52iv1cDc",
        ] {
            let hash = HashedPassword::parse(hash).expect("a hash");
            assert_eq!(
                (hash.verify(&password), hash.verify(&Secret::new("passwore"))),
                (Ok(true), Ok(false))
            );
        }
    }

    #[test]
    fn an_invalid_hash_is_rejected_with_a_reason() {
        let hash = quick("x");
        let text = hash.as_str();
        for (text, error) in [
            ("hunter2".to_owned(), SecretHashError::NoHash),
            ("$argon2id$v=19$m=8,t=1,p=1".to_owned(), SecretHashError::NoHash),
            (text.replace("argon2id", "argon2i"), SecretHashError::Function),
            (text.replace("argon2id", "bcrypt"), SecretHashError::Function),
            (text.replace("m=8,", "m=4000000,"), SecretHashError::Costly),
            (text.replace("t=1,", "t=1000,"), SecretHashError::Costly),
        ] {
            assert_eq!(HashedPassword::parse(&text), Err(error), "{text}");
        }
    }

    #[test]
    fn tokens_are_random_and_stored_as_digests() {
        let token = generate_secret(SecretKind::Token).expect("randomness");
        assert_eq!(token.expose().len(), 52);
        assert_eq!(generate_secret(SecretKind::Password).expect("randomness").expose().len(), 26);
        assert!(
            token
                .expose()
                .bytes()
                .all(|octet| octet.is_ascii_lowercase() || octet.is_ascii_digit())
        );
        let hash = HashedToken::from_token(&token);
        assert_eq!(HashedToken::parse(&hash.to_string()), Ok(hash));
        // FIPS 180-4: the digest of "abc".
        let known = "sha256:ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad";
        assert_eq!(HashedToken::from_token(&Secret::new("abc")).to_string(), known);
        for wrong in ["", "sha256:", &known[7..], &known.replace(":ba78", ":+a78"), "sha256:zz"] {
            assert_eq!(HashedToken::parse(wrong), Err(SecretHashError::NoTokenHash), "{wrong}");
        }
    }

    #[dynflare_testkit::test]
    async fn excess_checks_are_rejected_and_two_run_at_the_same_time() {
        let checker = PasswordChecker::default();
        let permits = Arc::clone(&checker.permits)
            .acquire_many_owned(2)
            .await
            .expect("the semaphore is open");
        let waiting: Vec<_> = (0..MAX_CONCURRENT_CHECKS + MAX_WAITING_CHECKS)
            .map(|_| {
                let checker = checker.clone();
                tokio::spawn(
                    async move { checker.check(quick("right"), Secret::new("right")).await },
                )
            })
            .collect();
        tokio::task::yield_now().await;
        let start = std::time::Instant::now();
        while checker.queue.available_permits() > 0 {
            assert!(start.elapsed().as_secs() < 60, "the queue does not fill");
            tokio::task::yield_now().await;
        }
        assert_eq!(
            checker.check(quick("right"), Secret::new("right")).await,
            Err(PasswordCheckerBusy)
        );
        drop(permits);
        for one in waiting {
            assert_eq!(one.await.expect("the task finishes"), Ok(true));
        }
        assert_eq!(checker.check(quick("right"), Secret::new("wrong")).await, Ok(false));
    }
}
