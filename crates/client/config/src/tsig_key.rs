//! A TSIG key in a single text, in the format of `tsig-keygen` or `nsupdate -y`. No message
//! contains any part of it: if the order is wrong, each part may be the secret.

use crate::diagnostic::Diagnostic;
use crate::names;
use crate::origin::ConfigLocation;
use dynflare_net::secret::Secret;
use dynflare_provider::rfc2136::settings::TsigKey;
use dynflare_record_data::TsigAlgorithm;

/// The name of a key in messages.
pub(super) const KEY_NOUN: &str = "the TSIG key";

/// Returns algorithm, name and secret of a key in the format of `tsig-keygen` and BIND: `key "NAME"
/// { algorithm ALGORITHM; secret "SECRET"; };`, which may span several lines.
fn parse_key_clause(text: &str) -> Option<[&str; 3]> {
    let (name, rest) = text.strip_prefix("key")?.split_once('{')?;
    let (body, suffix) = rest.split_once('}')?;
    let value = |word: &str| {
        let value = body.split(';').find_map(|statement| statement.trim().strip_prefix(word))?;
        Some(value.trim().trim_matches('"'))
    };
    let fields = [value("algorithm")?, name.trim().trim_matches('"'), value("secret")?];
    matches!(suffix.trim(), "" | ";").then_some(fields)
}

/// Parses the output of `tsig-keygen`, or `[ALGORITHM:]NAME:SECRET`, and checks that the key is
/// usable.
pub(super) fn parse_key(text: &str, location: &ConfigLocation) -> Result<TsigKey, Diagnostic> {
    let error = |message: &str| {
        Diagnostic::error(format!("{KEY_NOUN} {message}"), location).with_hint(
            "copy the output of `tsig-keygen`, or write ALGORITHM:NAME:SECRET, such as \
             `hmac-sha256:dynflare:…`",
        )
    };
    if text.starts_with("# hmac-") {
        let hint = "from the output of `keymgr -t`, keep only the first line, without `# `";
        return Err(error("begins with a comment").with_hint(hint));
    }

    let parts: Vec<&str> = match parse_key_clause(text) {
        Some(fields) => fields.to_vec(),
        None if text.contains('\n') => {
            return Err(error("must be one complete `key` statement, without comments"));
        }
        None => text.split(':').map(str::trim).collect(),
    };

    let (algorithm, name, secret) = match parts.as_slice() {
        [name, secret] => (TsigAlgorithm::default(), *name, *secret),
        [algorithm, name, secret] => {
            let message =
                "has an unsupported algorithm: use hmac-sha256, hmac-sha384 or hmac-sha512";
            (algorithm.parse().map_err(|_| error(message))?, *name, *secret)
        }
        parts => {
            let count = parts.len();
            return Err(error(&format!(
                "must have two or three parts separated by colons, found {count}"
            )));
        }
    };
    let name = names::parse_absolute(name).map_err(|_| error("has an invalid name"))?;
    check_key(TsigKey { name: name.to_string(), algorithm, secret: Secret::new(secret) }, location)
}

/// Checks that a key is usable.
pub(super) fn check_key(key: TsigKey, location: &ConfigLocation) -> Result<TsigKey, Diagnostic> {
    match key.signer() {
        Ok(_) => Ok(key),
        Err(error) => Err(Diagnostic::error(error, location)),
    }
}
