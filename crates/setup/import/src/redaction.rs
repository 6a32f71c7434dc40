//! Finds secrets in URLs and request bodies that users wrote themselves, and replaces them by
//! placeholders.
//!
//! A secret cannot be recognized with certainty. Values with a typical name or a random appearance
//! are treated as secrets. Storing a harmless text in a separate file does no damage, but
//! displaying a secret does.

use crate::place::ImportPlace;
use crate::text::text_before;
use crate::tree::closing_quote;
use crate::value::DraftEntry;
use dynflare_net::text::url_parts::UrlParts;
use itertools::Itertools as _;

/// Replaces secrets by placeholders, and collects them.
pub(crate) struct Redactor {
    style: PlaceholderStyle,
    /// The secrets by the names of their placeholders.
    pub(crate) secrets: Vec<(String, String)>,
}

/// Parameter names whose values are treated as secrets.
const NAMES: &[&str] = &[
    "access_key",
    "access_token",
    "accesskey",
    "api_key",
    "api_token",
    "apikey",
    "apitoken",
    "auth",
    "authorization",
    "client_key",
    "code",
    "credential",
    "hash",
    "id",
    "k",
    "key",
    "login_token",
    "p",
    "pass",
    "passwd",
    "password",
    "pw",
    "pwd",
    "secret",
    "sendkey",
    "sig",
    "sign",
    "signature",
    "token",
    "update_key",
];

/// The syntax of placeholders.
#[derive(Clone, Copy)]
pub(crate) enum PlaceholderStyle {
    /// `{secret:KEY}`.
    Http,
    /// `{KEY}`.
    Get,
}

/// Whether a value must be treated as a secret.
fn is_secret(name: &str, value: &str) -> bool {
    if value.is_empty() || value.contains('{') || value.contains('%') && value.len() <= 2 {
        return false;
    }
    NAMES.contains(&name.to_lowercase().as_str()) || is_random(value)
}

/// Whether a command line has an option for credentials, a URL with a user, or a random word.
pub(crate) fn has_secret_argument(command: &str) -> bool {
    command.split_whitespace().skip(1).any(|word| {
        let option = text_before(word, '=');
        let is_credential = matches!(option, "-u" | "-H" | "--user" | "--header")
            || option.strip_prefix("--").is_some_and(|name| NAMES.contains(&name));
        is_credential || word.contains("://") && word.contains('@') || is_random(word)
    })
}

/// Whether a word looks random.
fn is_random(word: &str) -> bool {
    let is_token_character =
        |c: char| c.is_ascii_alphanumeric() || matches!(c, '-' | '_' | '+' | '=' | '~' | ':');
    if !word.chars().all(is_token_character) {
        return false;
    }

    let has_digit = word.chars().any(|c| c.is_ascii_digit());
    let has_letter = word.chars().any(|c| c.is_ascii_alphabetic());
    word.len() >= 24 || (word.len() >= 12 && has_digit && has_letter)
}

impl Redactor {
    pub(crate) fn new(style: PlaceholderStyle) -> Self {
        Self { style, secrets: Vec::new() }
    }

    /// The secrets as the entries of a nested table.
    pub(crate) fn into_entries(self, table: &str, place: ImportPlace) -> Vec<DraftEntry> {
        let entry = |(key, value): &(String, String)| {
            DraftEntry::secret(&format!("{table}.{key}"), value, place)
        };
        self.secrets.iter().map(entry).collect()
    }

    /// Notes a secret, and returns its placeholder. That has a unique name of letters, digits and
    /// `_`.
    fn placeholder(&mut self, name: &str, secret: String) -> String {
        let plain = name.to_lowercase().replace(|c: char| !c.is_ascii_alphanumeric(), "_");
        let base = match plain.trim_matches('_') {
            // These names are already placeholders in requests.
            "ip" | "ipv4" | "ipv6" | "fqdn" | "host" | "zone" | "name" | "type" | "ttl"
            | "value" => "secret",
            plain if plain.is_empty() || plain.starts_with(|c: char| c.is_ascii_digit()) => {
                "secret"
            }
            plain => plain,
        };

        let mut key = base.to_owned();
        let mut number = 1;
        while self.secrets.iter().any(|(known, _)| *known == key) {
            number += 1;
            key = format!("{base}_{number}");
        }

        self.secrets.push((key.clone(), secret));
        match self.style {
            PlaceholderStyle::Http => format!("{{secret:{key}}}"),
            PlaceholderStyle::Get => format!("{{{key}}}"),
        }
    }

    /// A URL without its secrets. `None` if it contains a user name or password before the host,
    /// which Dynflare does not support.
    pub(crate) fn redact_url(&mut self, text: &str) -> Option<String> {
        let parts = UrlParts::split(text);
        if parts.login.is_some() {
            return None;
        }

        let mut url = match parts.scheme {
            None | Some("") => parts.server.to_owned(),
            Some(scheme) => format!("{scheme}://{}", parts.server),
        };
        for piece in parts.path().split('/').skip(1) {
            url.push('/');
            if is_random(piece) {
                url.push_str(&self.placeholder("token", piece.to_owned()));
            } else {
                url.push_str(piece);
            }
        }
        if let Some(query) = parts.query() {
            url.extend(["?", &self.redact_parameters(query)]);
        }
        Some(url)
    }

    /// Parameters such as `a=1&token=2` without their secrets.
    fn redact_parameters(&mut self, query: &str) -> String {
        let redact = |pair: &str| match pair.split_once('=') {
            Some((name, value)) if is_secret(name, value) => {
                format!("{name}={}", self.placeholder(name, crate::url::decoded(value)))
            }
            _ => pair.to_owned(),
        };
        query.split('&').map(redact).join("&")
    }

    /// A body without its secrets. It is a form, or JSON that can already contain placeholders.
    pub(crate) fn redact_body(&mut self, text: &str) -> String {
        if !text.trim_start().starts_with(['{', '[']) {
            return self.redact_parameters(text);
        }

        let mut body = String::new();
        let mut rest = text;
        // The previous string, if it is the name of a member.
        let mut member_name: Option<String> = None;
        while let Some(start) = rest.find('"')
            && let Some(literal) = rest.get(start..=closing_quote(rest.as_bytes(), start))
        {
            let before = &rest[..start];
            let after = &rest[start + literal.len()..];
            let content = serde_json::from_str::<String>(literal).ok();
            body.push_str(before);

            match member_name.take() {
                Some(name) if before.trim() == ":" => match content {
                    Some(value) if is_secret(&name, &value) => {
                        body.extend(["\"", &self.placeholder(&name, value), "\""]);
                    }
                    _ => body.push_str(literal),
                },
                _ => {
                    body.push_str(literal);
                    if after.trim_start().starts_with(':') {
                        member_name = content;
                    }
                }
            }
            rest = after;
        }
        body + rest
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn replaces_secrets_in_urls() {
        let mut redactor = Redactor::new(PlaceholderStyle::Http);
        assert_eq!(
            redactor
                .redact_url(
                    "https://dns.example.net/u/a1b2c3d4e5f6g7/set?host=box&token=s%40&ip={ip}"
                )
                .as_deref(),
            Some(
                "https://dns.example.net/u/{secret:token}/set?host=box&token={secret:token_2}\
                 &ip={ip}"
            )
        );
        assert_eq!(
            redactor.secrets,
            [
                ("token".to_owned(), "a1b2c3d4e5f6g7".to_owned()),
                ("token_2".to_owned(), "s@".to_owned())
            ]
        );
        assert_eq!(redactor.redact_url("https://user:password@example.net/"), None);
        let mut redactor = Redactor::new(PlaceholderStyle::Get);
        let plain = "https://dns.example.net/nic/update?hostname={fqdn}";
        assert_eq!(redactor.redact_url(plain).as_deref(), Some(plain));
        assert_eq!(redactor.secrets, []);
    }

    #[test]
    fn replaces_secrets_in_bodies() {
        let mut redactor = Redactor::new(PlaceholderStyle::Http);
        let text = r#"{"token": "a \"b\"", "ttl": {ttl}, "list": ["x"], "name": "{name}", "note": "all is well"}"#;
        let out = redactor.redact_body(text);
        assert_eq!(
            out,
            r#"{"token": "{secret:token}", "ttl": {ttl}, "list": ["x"], "name": "{name}", "note": "all is well"}"#
        );
        assert_eq!(redactor.secrets, [("token".to_owned(), "a \"b\"".to_owned())]);
        assert_eq!(
            Redactor::new(PlaceholderStyle::Get).redact_body("name={name}&pw=x"),
            "name={name}&pw={pw}"
        );
        assert_eq!(redactor.redact_body("{\"torn"), "{\"torn");
    }
}
