//! The algorithms of transaction signatures (TSIG, RFC 8945).

use std::str::FromStr;

/// The algorithms of RFC 8945 §6 that may be used and do not truncate signatures.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, strum::Display)]
#[strum(prefix = "hmac-", serialize_all = "lowercase")]
pub enum TsigAlgorithm {
    /// `hmac-sha256`.
    #[default]
    Sha256,
    /// `hmac-sha384`.
    Sha384,
    /// `hmac-sha512`.
    Sha512,
    /// `hmac-sha1`, which is not recommended. Some old servers have no other algorithm.
    Sha1,
}

/// A text names no supported algorithm.
#[derive(Debug, PartialEq, Eq)]
pub struct UnsupportedTsigAlgorithm;

impl TsigAlgorithm {
    /// Its name in wire form.
    pub fn wire(self) -> &'static [u8] {
        match self {
            Self::Sha256 => b"\x0bhmac-sha256\0",
            Self::Sha384 => b"\x0bhmac-sha384\0",
            Self::Sha512 => b"\x0bhmac-sha512\0",
            Self::Sha1 => b"\x09hmac-sha1\0",
        }
    }
}

impl FromStr for TsigAlgorithm {
    type Err = UnsupportedTsigAlgorithm;

    /// Parses a name such as `hmac-sha256`. The prefix and a trailing dot are optional, and case
    /// does not matter.
    fn from_str(text: &str) -> Result<Self, UnsupportedTsigAlgorithm> {
        let lower = text.to_ascii_lowercase();
        let short = lower.strip_suffix('.').unwrap_or(&lower);
        match short.strip_prefix("hmac-").unwrap_or(short) {
            "sha256" => Ok(Self::Sha256),
            "sha384" => Ok(Self::Sha384),
            "sha512" => Ok(Self::Sha512),
            "sha1" => Ok(Self::Sha1),
            _ => Err(UnsupportedTsigAlgorithm),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_supported_algorithms_are_read() {
        for (given, expected) in [
            ("hmac-sha256", TsigAlgorithm::Sha256),
            ("HMAC-SHA384.", TsigAlgorithm::Sha384),
            ("sha512", TsigAlgorithm::Sha512),
            ("hmac-sha1", TsigAlgorithm::Sha1),
        ] {
            assert_eq!(given.parse(), Ok(expected));
        }
        for wrong in ["hmac-md5", "hmac-md5.sig-alg.reg.int", "gss-tsig"] {
            assert_eq!(wrong.parse::<TsigAlgorithm>(), Err(UnsupportedTsigAlgorithm));
        }
    }
}
