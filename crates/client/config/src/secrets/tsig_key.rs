//! A TSIG key in a single text, in the format of BIND (`tsig-keygen`, `ddns-confgen`), of Knot
//! (`keymgr -t`) or of `nsupdate -y`. No message contains any part of it: if the order is wrong,
//! each part may be the secret.

use crate::values::diagnostic::Diagnostic;
use crate::values::names;
use crate::values::origin::ConfigLocation;
use dynflare_net::secret::Secret;
use dynflare_provider::rfc2136::settings::TsigKey;
use dynflare_record_data::TsigAlgorithm;
use itertools::Itertools;

/// The name of a key in messages.
pub(crate) const KEY_NOUN: &str = "the TSIG key";

/// The characters that are tokens of their own.
const PUNCTUATION: [char; 3] = ['{', '}', ';'];

/// Splits a text into words, strings without their quotes, and punctuation. Comments are left out.
/// `None` if a string or a comment has no end.
fn split_tokens(text: &str) -> Option<Vec<&str>> {
    let mut tokens: Vec<&str> = Vec::new();
    let mut rest = text.trim_start();
    while !rest.is_empty() {
        if is_line_comment(rest, tokens.last().copied()) {
            rest = rest.split_once('\n').map_or("", |(_, after)| after);
        } else if let Some(comment) = rest.strip_prefix("/*") {
            rest = comment.split_once("*/")?.1;
        } else {
            let (token, after) = split_first_token(rest)?;
            tokens.push(token);
            rest = after;
        }
        rest = rest.trim_start();
    }
    Some(tokens)
}

/// Whether a comment begins here. Base64 can contain `//`, also at the beginning of the secret.
fn is_line_comment(text: &str, previous: Option<&str>) -> bool {
    let Some(after) = text.strip_prefix("//") else { return text.starts_with('#') };
    let expects_value = previous.is_some_and(|token| token == "secret" || token.ends_with(':'));
    !expects_value || after.starts_with(char::is_whitespace)
}

fn split_first_token(text: &str) -> Option<(&str, &str)> {
    if let Some(string) = text.strip_prefix('"') {
        return string.split_once('"');
    }
    if text.starts_with(PUNCTUATION) {
        return Some(text.split_at(1));
    }

    let end = text.find(|c: char| c.is_whitespace() || c == '"' || PUNCTUATION.contains(&c));
    Some(text.split_at(end.unwrap_or(text.len())))
}

/// Returns algorithm, name and secret of the only statement `key "NAME" { algorithm ALGORITHM;
/// secret "SECRET"; };`. `ddns-confgen` prints other statements after it.
fn parse_bind_key<'t>(tokens: &[&'t str]) -> Option<[&'t str; 3]> {
    let starts = tokens.windows(3).positions(|window| matches!(window, ["key", _, "{"]));
    let start = starts.exactly_one().ok()?;
    let [_, name, _, rest @ ..] = &tokens[start..] else { return None };
    let body = &rest[..rest.iter().position(|token| *token == "}")?];

    let value = |word: &str| {
        body.split(|token| *token == ";").find_map(|statement| match statement {
            [key, value] if *key == word => Some(*value),
            _ => None,
        })
    };
    Some([value("algorithm")?, *name, value("secret")?])
}

/// Returns algorithm, name and secret of the only item in the section `key:` of Knot.
fn parse_knot_key<'t>(tokens: &[&'t str]) -> Option<[&'t str; 3]> {
    let ["key:", "-", item @ ..] = tokens else { return None };
    if item.len() != 6 {
        return None;
    }

    let value = |word: &str| Some(item.chunks(2).find(|pair| pair[0] == word)?[1]);
    Some([value("algorithm:")?, value("id:")?, value("secret:")?])
}

/// The parts of a key in any format. `None` if a text of several lines has none of them.
fn split_key(text: &str) -> Option<Vec<&str>> {
    let tokens = split_tokens(text).unwrap_or_default();
    if let Some(fields) = parse_bind_key(&tokens).or_else(|| parse_knot_key(&tokens)) {
        return Some(fields.to_vec());
    }

    let line = match tokens.as_slice() {
        [word] => *word,
        _ if text.contains('\n') => return None,
        // The first line of `keymgr -t` has the key as a comment.
        _ if text.starts_with("# hmac-") => text.trim_start_matches("# "),
        _ => text,
    };
    Some(line.split(':').map(str::trim).collect())
}

/// Parses a key of BIND or Knot, or `[ALGORITHM:]NAME:SECRET`, and checks that it is usable.
pub(crate) fn parse_key(text: &str, location: &ConfigLocation) -> Result<TsigKey, Diagnostic> {
    let error = |message: &str| {
        Diagnostic::error(format!("{KEY_NOUN} {message}"), location).with_hint(
            "copy the output of `tsig-keygen`, or write ALGORITHM:NAME:SECRET, such as \
             `hmac-sha256:dynflare:…`",
        )
    };
    let parts = split_key(text).ok_or_else(|| error("must be one complete `key` statement"))?;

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
pub(crate) fn check_key(key: TsigKey, location: &ConfigLocation) -> Result<TsigKey, Diagnostic> {
    match key.signer() {
        Ok(_) => Ok(key),
        Err(error) => Err(Diagnostic::error(error, location)),
    }
}
