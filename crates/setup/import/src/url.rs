//! Reads parts of URLs.

use crate::text::split_pair;
use dynflare_net::url_parts::UrlParts;
use percent_encoding::percent_decode_str;

/// Removes percent-encoding. Invalid sequences are kept.
pub(crate) fn decoded(text: &str) -> String {
    percent_decode_str(text).decode_utf8_lossy().into_owned()
}

/// Splits a URL into its host with the port, and its path with the query. The scheme is optional.
pub(crate) fn server_and_path(url: &str) -> (&str, &str) {
    let UrlParts { server, rest, .. } = UrlParts::split_with_fragment(url);
    (server, rest)
}

/// Splits a URL into the URL without its login, and that login: the decoded `USER:PASSWORD`. `None`
/// if it has no login.
pub(crate) fn split_login(url: &str) -> Option<(String, Vec<u8>)> {
    let UrlParts { scheme, login, server, rest: path } = UrlParts::split_with_fragment(url);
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
