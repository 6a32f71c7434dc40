//! Text with placeholders: `{name}`, `{zone}`, `{host}`, `{type}`, `{value}`, `{ip}`, `{ttl}` and
//! `{secret:KEY}`.
//!
//! Other braces stay unchanged, because many bodies are JSON. Values are encoded for their context,
//! so that they cannot change the structure of a URL or body.

use crate::settings_text;
use dynflare_net::text::encoding;
use std::collections::BTreeSet;

/// All placeholders except secrets, sorted.
pub const WORDS: [&str; 7] = ["host", "ip", "name", "ttl", "type", "value", "zone"];

#[derive(Clone, Debug, PartialEq, Eq)]
enum Part {
    Text(String),
    Word(&'static str),
    Secret(String),
}

/// Text with placeholders.
#[derive(Clone, Debug)]
pub struct CustomApiTemplate(Vec<Part>);

/// How the values of placeholders are encoded.
#[derive(Clone, Copy, Debug)]
pub enum ValueEncoding {
    /// Percent-encoded (RFC 3986 §2.1), for URLs and forms.
    Percent,
    /// Escaped for a JSON string (RFC 8259 §7).
    Json,
    /// Unchanged.
    Plain,
}

/// Whether a text in braces looks like a placeholder: a word, or two words with a colon between
/// them.
fn is_placeholder(text: &str) -> bool {
    let is_identifier = |part: &str| {
        !part.is_empty()
            && part.bytes().all(|b| b.is_ascii_alphanumeric() || b == b'_' || b == b'-')
    };
    match text.split_once(':') {
        Some((kind, key)) => is_identifier(kind) && is_identifier(key),
        None => is_identifier(text) && text.starts_with(|c: char| c.is_ascii_alphabetic()),
    }
}

impl CustomApiTemplate {
    /// Parses a template. The error is the unknown placeholder.
    pub fn parse(text: &str) -> Result<Self, String> {
        let mut parts = Vec::new();
        let mut literal = String::new();
        let mut rest = text;
        while let Some((text, after)) = rest.split_once('{') {
            literal.push_str(text);
            let word = after.split_once('}').filter(|(word, _)| is_placeholder(word));
            let Some((word, after)) = word else {
                literal.push('{');
                rest = after;
                continue;
            };

            let part = match (word.split_once(':'), WORDS.iter().find(|known| **known == word)) {
                (Some(("secret", key)), _) => Part::Secret(key.to_owned()),
                (None, Some(known)) => Part::Word(known),
                _ => return Err(word.to_owned()),
            };
            parts.extend([Part::Text(std::mem::take(&mut literal)), part]);
            rest = after;
        }

        parts.push(Part::Text(literal + rest));
        parts.retain(|part| *part != Part::Text(String::new()));
        Ok(Self(parts))
    }

    /// The text for the digest of the settings; see [`settings_text`].
    pub(super) fn text_for_digest(&self) -> String {
        let part = |part: &Part| match part {
            Part::Text(text) => format!("Text({})", settings_text::quoted(text)),
            Part::Word(word) => format!("Word({})", settings_text::quoted(word)),
            Part::Secret(key) => format!("Secret({})", settings_text::quoted(key)),
        };
        format!("Template({})", settings_text::list(self.0.iter().map(part)))
    }

    /// The keys of the secrets in it.
    pub fn secrets<'t>(&'t self) -> BTreeSet<&'t str> {
        let key =
            |part: &'t Part| if let Part::Secret(key) = part { Some(key.as_str()) } else { None };
        self.0.iter().filter_map(key).collect()
    }

    /// Whether it contains any of these placeholders.
    pub fn has(&self, words: &[&str]) -> bool {
        self.0.iter().any(|part| matches!(part, Part::Word(word) if words.contains(word)))
    }

    /// The text with all placeholders replaced. `value_of` returns that of a word or a secret.
    pub fn fill(
        &self,
        value_of: &dyn Fn(&str, Option<&str>) -> String,
        encoding: ValueEncoding,
    ) -> String {
        let part = |part: &Part| match part {
            Part::Text(text) => text.clone(),
            Part::Word(word) => encoding.encode(&value_of(word, None)),
            Part::Secret(key) => encoding.encode(&value_of("secret", Some(key))),
        };
        self.0.iter().map(part).collect()
    }
}

impl ValueEncoding {
    pub(crate) fn encode(self, value: &str) -> String {
        match self {
            Self::Plain => value.to_owned(),
            Self::Json => encoding::json(value),
            Self::Percent => encoding::percent(value),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn filled(text: &str, encoding: ValueEncoding) -> Result<String, String> {
        let value_of = |word: &str, key: Option<&str>| match (word, key) {
            ("secret", Some(key)) => format!("{key} \"&\""),
            (word, _) => word.to_uppercase(),
        };
        CustomApiTemplate::parse(text).map(|template| template.fill(&value_of, encoding))
    }

    #[test]
    fn keeps_other_braces() {
        for (text, expected) in [
            ("{\"a\":{\"b\":\"{name}\"},\"c\":{ttl}}", "{\"a\":{\"b\":\"NAME\"},\"c\":TTL}"),
            ("{}", "{}"),
            ("{ name }", "{ name }"),
            ("{", "{"),
            ("a}b", "a}b"),
            ("{{name}}", "{NAME}"),
        ] {
            assert_eq!(filled(text, ValueEncoding::Plain).as_deref(), Ok(expected), "{text}");
        }
    }

    #[test]
    fn reports_unknown_placeholders() {
        for (text, word) in [("x{nmae}", "nmae"), ("{secrets:a}", "secrets:a"), ("{ipv4}", "ipv4")]
        {
            assert_eq!(filled(text, ValueEncoding::Plain), Err(word.to_owned()));
        }
    }

    #[test]
    fn encodes_values_for_their_context() {
        for (encoding, expected) in [
            (ValueEncoding::Plain, "key \"&\""),
            (ValueEncoding::Json, "key \\\"&\\\""),
            (ValueEncoding::Percent, "key%20%22%26%22"),
        ] {
            assert_eq!(filled("{secret:key}", encoding).as_deref(), Ok(expected));
        }
    }
}
