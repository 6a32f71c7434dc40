//! The text whose digest detects changed settings of an account.
//!
//! State files contain such digests. If the text changed, none of them would match, and every
//! address would be sent again. It therefore keeps the form that it had in version 0.1.0: Rust's
//! debug output, with the type names of that version.

use dynflare_net::BaseUrl;
use dynflare_net::connection::base_url::UrlScheme;

/// The text of a list.
pub(super) fn list(items: impl IntoIterator<Item = String>) -> String {
    format!("[{}]", items.into_iter().collect::<Vec<_>>().join(", "))
}

/// The text of an optional value.
pub(super) fn option(value: Option<String>) -> String {
    value.map_or_else(|| "None".to_owned(), |value| format!("Some({value})"))
}

/// The text of a quoted string.
pub(super) fn quoted(text: &str) -> String {
    format!("{text:?}")
}

/// The text of a base URL.
pub(super) fn base_url(base: &BaseUrl) -> String {
    let scheme = match base.scheme() {
        UrlScheme::Http => "Http",
        UrlScheme::Https => "Https",
    };
    let has_default_port = base.port() == base.scheme().port();
    let port = option(if has_default_port { None } else { Some(base.port().to_string()) });
    let (host, prefix) = (quoted(base.host()), quoted(base.prefix()));
    format!("Base {{ scheme: {scheme}, host: {host}, port: {port}, prefix: {prefix} }}")
}
