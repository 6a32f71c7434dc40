//! The signed responses of an echo server: their content, the keys, and the verification.
//!
//! Server and client share only this module. The client's nonce makes a response useless for any
//! other request, and the time limits how long it can be kept. The signature proves that the server
//! received this request from this address. It does not reveal a machine on the way that forwards
//! the request from its own address, because the server cannot distinguish this machine from the
//! client.

use crate::secret::Secret;
use crate::text::encoding::{from_hex, hex};
use dynflare_core::Timestamp;
use dynflare_core::fault::{Fault, FaultClass};
use ring::hmac;
use ring::signature::{ED25519, Ed25519KeyPair, KeyPair, UnparsedPublicKey};
use std::net::IpAddr;
use std::time::Duration;

/// The first line of every signed text, so that a signature is not valid for any other purpose.
const LABEL: &str = "dynflare echo 1";

/// The maximum difference between the clocks of server and client.
pub const WINDOW: Duration = Duration::from_mins(5);

/// The prefix of a shared secret.
const HMAC_PREFIX: &str = "hmac-sha256:";

/// The prefix of a server's private key.
const ED25519_PREFIX: &str = "ed25519:";

/// The minimum length of a shared secret in bytes: 128 bits in hexadecimal.
const MIN_KEY_LENGTH: usize = 32;

/// The kind of key that a server signs with.
#[derive(Clone, Copy, Debug, PartialEq, Eq, strum::Display, strum::EnumString)]
#[strum(serialize_all = "kebab-case")]
pub enum SigningKeyKind {
    /// HMAC-SHA-256 (RFC 2104, FIPS 180-4) with a secret that both sides hold.
    HmacSha256,
    /// Ed25519 (RFC 8032): the server has the private key, and clients have the public key.
    Ed25519,
}

/// 32 random bytes of the client, in hexadecimal.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Nonce(String);

impl Nonce {
    /// Creates a random nonce.
    pub fn fresh() -> Result<Self, Fault> {
        let mut bytes = [0; 32];
        getrandom::fill(&mut bytes).map_err(|error| {
            let description =
                format!("cannot get random numbers from the operating system: {error}");
            Fault::new(FaultClass::Unavailable, description)
        })?;
        Ok(Self(hex(&bytes)))
    }

    /// Parses the nonce of a request: exactly 64 lower-case hexadecimal digits.
    pub fn parse(text: &str) -> Option<Self> {
        let is_valid =
            text.len() == 64 && text.bytes().all(|byte| matches!(byte, b'0'..=b'9' | b'a'..=b'f'));
        is_valid.then(|| Self(text.to_owned()))
    }

    /// The hexadecimal digits.
    pub fn as_str(&self) -> &str {
        &self.0
    }
}

/// The content that is signed.
#[derive(Clone, Copy, Debug)]
pub struct EchoStatement<'a> {
    /// The nonce of the request.
    pub nonce: &'a Nonce,
    /// The address of the client, as the server sees it.
    pub address: IpAddr,
    /// The server's time.
    pub time: Timestamp,
}

impl EchoStatement<'_> {
    /// The five lines that are signed. Each part has only one notation, so that two statements
    /// never have the same text.
    fn text(&self) -> String {
        let family = if self.address.is_ipv4() { "ipv4" } else { "ipv6" };
        format!(
            "{LABEL}\n{}\n{family}\n{}\n{}\n",
            self.nonce.as_str(),
            self.address,
            self.time.as_secs()
        )
    }
}

/// The reason why a key is invalid. It is the end of a sentence that begins with the name of the
/// key.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum SigningKeyError {
    /// Too short to be random.
    #[error("is shorter than {MIN_KEY_LENGTH} characters")]
    TooShort,
    /// Not 64 hexadecimal digits.
    #[error("must have 64 hexadecimal digits")]
    InvalidHex,
    /// It is the server's private key. The client needs the shared secret or the public key.
    #[error("is the server's private key; a client needs only the `public_key`")]
    PrivateKey,
}

/// The key that a server signs with. The library omits the secret parts from the debug output.
#[derive(Debug)]
pub enum EchoSigner {
    /// A shared secret.
    HmacSha256(hmac::Key),
    /// A private key.
    Ed25519(Ed25519KeyPair),
}

impl EchoSigner {
    /// Parses `ed25519:SEED` or a shared secret, with or without the prefix `hmac-sha256:`.
    pub fn parse(text: &Secret) -> Result<Self, SigningKeyError> {
        let Some(seed) = text.expose().strip_prefix(ED25519_PREFIX) else {
            return shared(text).map(Self::HmacSha256);
        };
        let seed: [u8; 32] = from_hex(seed).ok_or(SigningKeyError::InvalidHex)?;
        Ed25519KeyPair::from_seed_unchecked(&seed)
            .map(Self::Ed25519)
            .map_err(|_| SigningKeyError::InvalidHex)
    }

    /// The kind of the key.
    pub fn key_kind(&self) -> SigningKeyKind {
        match self {
            Self::HmacSha256(_) => SigningKeyKind::HmacSha256,
            Self::Ed25519(_) => SigningKeyKind::Ed25519,
        }
    }

    /// Signs a statement. The signature is in hexadecimal.
    pub fn sign(&self, statement: &EchoStatement<'_>) -> String {
        let text = statement.text();
        match self {
            Self::HmacSha256(key) => hex(hmac::sign(key, text.as_bytes()).as_ref()),
            Self::Ed25519(key) => hex(key.sign(text.as_bytes()).as_ref()),
        }
    }
}

/// The key that a client verifies signatures with.
#[derive(Clone, Debug)]
pub enum EchoVerifier {
    /// The shared secret.
    HmacSha256(hmac::Key),
    /// The public key of the server.
    Ed25519([u8; 32]),
}

impl EchoVerifier {
    /// Parses a shared secret.
    pub fn from_shared_secret(text: &Secret) -> Result<Self, SigningKeyError> {
        if text.expose().starts_with(ED25519_PREFIX) {
            Err(SigningKeyError::PrivateKey)
        } else {
            shared(text).map(Self::HmacSha256)
        }
    }

    /// Parses a public key: 64 hexadecimal digits, with or without the prefix `ed25519=`.
    pub fn from_public_key(text: &str) -> Result<Self, SigningKeyError> {
        let text = text.trim();
        if text.starts_with(ED25519_PREFIX) {
            return Err(SigningKeyError::PrivateKey);
        }
        from_hex(text.strip_prefix("ed25519=").unwrap_or(text))
            .map(Self::Ed25519)
            .ok_or(SigningKeyError::InvalidHex)
    }

    /// The kind of the key.
    pub fn key_kind(&self) -> SigningKeyKind {
        match self {
            Self::HmacSha256(_) => SigningKeyKind::HmacSha256,
            Self::Ed25519(_) => SigningKeyKind::Ed25519,
        }
    }

    /// Whether a signature in hexadecimal is valid for this statement. The duration of the
    /// comparison does not depend on the position of a difference.
    pub fn is_signed(&self, statement: &EchoStatement<'_>, signature: &str) -> bool {
        let text = statement.text();
        match self {
            Self::HmacSha256(key) => from_hex::<32>(signature)
                .is_some_and(|tag| hmac::verify(key, text.as_bytes(), &tag).is_ok()),
            Self::Ed25519(key) => from_hex::<64>(signature).is_some_and(|signature| {
                UnparsedPublicKey::new(&ED25519, key).verify(text.as_bytes(), &signature).is_ok()
            }),
        }
    }
}

/// A new key, in the text format of the configuration.
pub struct EchoKeyPair {
    /// The key with which the server signs.
    pub server: Secret,
    /// The key with which clients verify signatures: the same secret for HMAC, otherwise the public
    /// key.
    pub client: Secret,
}

/// Generates a new key.
pub fn generate_key(scheme: SigningKeyKind) -> Result<EchoKeyPair, getrandom::Error> {
    let mut seed = [0; 32];
    getrandom::fill(&mut seed)?;
    let encoded = hex(&seed);
    Ok(match scheme {
        SigningKeyKind::HmacSha256 => {
            let shared = || Secret::new(format!("{HMAC_PREFIX}{encoded}"));
            EchoKeyPair { server: shared(), client: shared() }
        }
        SigningKeyKind::Ed25519 => {
            let pair =
                Ed25519KeyPair::from_seed_unchecked(&seed).expect("invariant: a seed has 32 bytes");
            EchoKeyPair {
                server: Secret::new(format!("{ED25519_PREFIX}{encoded}")),
                client: Secret::new(hex(pair.public_key().as_ref())),
            }
        }
    })
}

fn shared(text: &Secret) -> Result<hmac::Key, SigningKeyError> {
    let text = text.expose().strip_prefix(HMAC_PREFIX).unwrap_or(text.expose());
    if text.len() < MIN_KEY_LENGTH {
        return Err(SigningKeyError::TooShort);
    }
    Ok(hmac::Key::new(hmac::HMAC_SHA256, text.as_bytes()))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn pair(scheme: SigningKeyKind) -> (EchoSigner, EchoVerifier) {
        let EchoKeyPair { server, client } = generate_key(scheme).expect("randomness");
        let verifier = match scheme {
            SigningKeyKind::HmacSha256 => EchoVerifier::from_shared_secret(&client),
            SigningKeyKind::Ed25519 => EchoVerifier::from_public_key(client.expose()),
        };
        (EchoSigner::parse(&server).expect("a key"), verifier.expect("a key"))
    }

    #[test]
    fn a_signature_is_valid_only_for_its_statement() {
        for scheme in [SigningKeyKind::HmacSha256, SigningKeyKind::Ed25519] {
            let (signer, verifier) = pair(scheme);
            let nonce = Nonce::fresh().expect("randomness");
            let address = "203.0.113.7".parse().expect("an address");
            let statement =
                EchoStatement { nonce: &nonce, address, time: Timestamp::from_secs(1_700_000_000) };
            let signature = signer.sign(&statement);
            assert!(verifier.is_signed(&statement, &signature));
            let other = Nonce::fresh().expect("randomness");
            for changed in [
                EchoStatement { nonce: &other, ..statement },
                EchoStatement { address: "203.0.113.8".parse().expect("an address"), ..statement },
                EchoStatement {
                    address: "::ffff:203.0.113.7".parse().expect("an address"),
                    ..statement
                },
                EchoStatement { time: Timestamp::from_secs(1_700_000_001), ..statement },
            ] {
                assert!(!verifier.is_signed(&changed, &signature), "{changed:?}");
            }
            let mut altered = signature.clone().into_bytes();
            altered[9] ^= 1;
            for invalid in
                [String::from_utf8(altered).expect("ASCII").as_str(), "", &signature[2..], "é"]
            {
                assert!(!verifier.is_signed(&statement, invalid));
            }
            assert!(!pair(scheme).1.is_signed(&statement, &signature), "another key");
        }
    }

    #[test]
    fn produces_the_known_results_of_the_standards() {
        // RFC 8032 §7.1, test 1: the public key of a seed.
        let seed = "9d61b19deffd5a60ba844af492ec2cc44449c5697b326919703bac031cae7f60";
        let Ok(EchoSigner::Ed25519(key)) =
            EchoSigner::parse(&Secret::new(format!("{ED25519_PREFIX}{seed}")))
        else {
            panic!("a key")
        };
        assert_eq!(
            hex(key.public_key().as_ref()),
            "d75a980182b10ab7d54bfed3c964073a0ee172f3daa62325af021a68f707511a"
        );
        // The result of another implementation: openssl dgst -sha256 -hmac, over the five lines.
        let signer =
            EchoSigner::parse(&Secret::new("0123456789abcdef0123456789abcdef")).expect("a key");
        let nonce = Nonce::parse(&"ab".repeat(32)).expect("a nonce");
        let statement = EchoStatement {
            nonce: &nonce,
            address: "203.0.113.7".parse().expect("an address"),
            time: Timestamp::from_secs(1_700_000_000),
        };
        assert_eq!(
            signer.sign(&statement),
            "ad1a49277c8bb4758a96afe4ec1e9aa2f45678e9e84d7a3ec6300b098f26e702"
        );
    }

    #[test]
    fn reports_why_a_key_is_invalid() {
        let shared = |text: &str| {
            EchoVerifier::from_shared_secret(&Secret::new(text)).map(|_| ()).expect_err("refused")
        };
        assert_eq!(shared("short"), SigningKeyError::TooShort);
        assert_eq!(
            shared(&format!("{ED25519_PREFIX}{}", "0".repeat(64))),
            SigningKeyError::PrivateKey
        );
        assert_eq!(
            EchoVerifier::from_public_key("00").map(|_| ()),
            Err(SigningKeyError::InvalidHex)
        );
        assert_eq!(
            EchoVerifier::from_public_key(&format!("{ED25519_PREFIX}{}", "0".repeat(64)))
                .map(|_| ()),
            Err(SigningKeyError::PrivateKey)
        );
        assert_eq!(
            EchoSigner::parse(&Secret::new("ed25519:zz")).map(|_| ()),
            Err(SigningKeyError::InvalidHex)
        );
        for invalid in ["", "AB", &"AB".repeat(32), &"ab".repeat(33), &"é".repeat(32)] {
            assert!(Nonce::parse(invalid).is_none(), "{invalid}");
        }
    }
}
