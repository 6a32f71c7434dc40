//! Reads parts of URLs.

use crate::text::{split_pair, text_before};
use dynflare_net::text::url_parts::UrlParts;
use percent_encoding::percent_decode_str;

/// Removes percent-encoding. Invalid sequences are kept.
pub(crate) fn decoded(text: &str) -> String {
    percent_decode_str(text).decode_utf8_lossy().into_owned()
}

/// Splits a URL. A `#` only starts the fragment after the login, because passwords often contain
/// one that is not encoded.
fn split(url: &str) -> UrlParts<'_> {
    let parts = UrlParts::split(url);
    let after_login = &url[url.len() - parts.rest.len() - parts.server.len()..];
    let (server, rest) = after_login.split_at(text_before(parts.server, '#').len());
    UrlParts { server, rest, ..parts }
}

/// Splits a URL into its host with the port, and its path with the query. The scheme is optional.
pub(crate) fn server_and_path(url: &str) -> (&str, &str) {
    let UrlParts { server, rest, .. } = split(url);
    (server, rest)
}

/// Splits a URL into the URL without its login, and that login: the decoded `USER:PASSWORD`. `None`
/// if it has no login.
pub(crate) fn split_login(url: &str) -> Option<(String, Vec<u8>)> {
    let UrlParts { scheme, login, server, rest: path } = split(url);
    let (scheme, login) = scheme.zip(login)?;

    let (user, password) = split_pair(login, ':');
    let decoded_login = percent_decode_str(&format!("{user}:{password}")).collect();
    Some((format!("{scheme}://{server}{path}"), decoded_login))
}

/// Whether a URL has the scheme `http`.
pub(crate) fn is_plain_http(url: &str) -> bool {
    UrlParts::split(url).scheme.is_some_and(|scheme| scheme.eq_ignore_ascii_case("http"))
}

/// The host of a URL, in lower case, without user and port.
pub(crate) fn host(url: &str) -> String {
    let (server, _) = server_and_path(url);
    match server.rsplit_once(':') {
        Some((host, port)) if port.bytes().all(|b| b.is_ascii_digit()) => host.to_lowercase(),
        _ => server.to_lowercase(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_number_sign_only_starts_the_fragment_after_the_login() {
        let url = "https://me:pass#word@dns.example.org/update";
        assert_eq!(server_and_path(url), ("dns.example.org", "/update"));
        assert_eq!(
            split_login(url),
            Some(("https://dns.example.org/update".to_owned(), b"me:pass#word".to_vec()))
        );

        assert_eq!(server_and_path("me:a#b@example.org#top/x"), ("example.org", "#top/x"));
        assert_eq!(host("https://example.org:8080#top"), "example.org");
    }
}
