//! Conversions that several APIs need.

use crate::ProviderAccount;
use dynflare_core::name::DomainName;
pub(super) use dynflare_net::text::encoding::to_base64 as base64;
pub(super) use dynflare_net::text::encoding::{hex, percent as percent_encode};

/// A name as a segment of a path. `@` and `*` stay as they are (RFC 3986 §3.3), because some APIs
/// do not decode them.
pub(super) fn name_segment(name: &str) -> String {
    percent_encode(name).replace("%40", "@").replace("%2A", "*")
}

/// Parses a full name. A trailing dot, upper case and Unicode are allowed, and so is the octal
/// escape that Amazon's APIs return for `*`.
pub(crate) fn parse_name(text: &str) -> Option<DomainName> {
    let text = text.replace("\\052", "*");
    if text.is_ascii() {
        return DomainName::parse(&text).ok();
    }
    DomainName::parse(&idna::domain_to_ascii(&text).ok()?).ok()
}

/// The base URL of a server of the user: a host with optional scheme, port and path. `path` is the
/// default path.
pub(super) fn server_base_url(server: &str, path: &str) -> String {
    let server = server.trim().trim_end_matches('/');
    let (scheme, rest) = server.split_once("://").unwrap_or(("https", server));
    let path = if rest.contains('/') { "" } else { path };
    format!("{scheme}://{rest}{path}")
}

/// The [`server_base_url`] of the account's field `server`, if it is set.
pub(super) fn server_url(account: &ProviderAccount, path: &str) -> Option<String> {
    Some(server_base_url(account.find_value("server")?, path))
}

/// The allowed number of seconds that is nearest to `ttl`.
pub(super) fn nearest(allowed: &[u32], ttl: u32) -> u32 {
    allowed.iter().copied().min_by_key(|one| one.abs_diff(ttl)).unwrap_or(ttl)
}

/// Splits a text into character-strings, which have at most 255 octets (RFC 1035 §3.3).
pub(super) fn character_strings(text: &str) -> Vec<String> {
    let mut strings = vec![String::new()];
    for character in text.chars() {
        if strings.last().is_some_and(|last| last.len() + character.len_utf8() > 255) {
            strings.push(String::new());
        }
        strings.last_mut().expect("invariant: there is at least one").push(character);
    }
    strings
}

#[cfg(test)]
mod tests {
    use super::*;

    fn name(text: &str) -> DomainName {
        DomainName::parse(text).expect("a name")
    }

    #[test]
    fn parses_a_name_in_unicode() {
        assert_eq!(parse_name("Bücher.example."), Some(name("xn--bcher-kva.example")));
    }

    #[test]
    fn completes_the_base_url_of_a_server() {
        for (server, complete) in [
            ("pi.hole", "https://pi.hole/api"),
            ("http://192.0.2.1:8080/", "http://192.0.2.1:8080/api"),
            ("https://example.org/dns/api", "https://example.org/dns/api"),
        ] {
            assert_eq!(server_base_url(server, "/api"), complete);
        }
    }

    #[test]
    fn splits_a_long_text_into_character_strings() {
        let lengths =
            |text: &str| character_strings(text).iter().map(String::len).collect::<Vec<_>>();
        assert_eq!(lengths(&"a".repeat(255)), [255]);
        assert_eq!(lengths(&"a".repeat(256)), [255, 1]);
        assert_eq!(lengths(&"ü".repeat(128)), [254, 2], "characters are not divided");
    }

    #[test]
    fn finds_the_nearest_allowed_ttl() {
        for (ttl, expected) in [(30, 60), (300, 300), (301, 300), (u32::MAX, 3600)] {
            assert_eq!(nearest(&[60, 300, 3600], ttl), expected);
        }
    }
}
