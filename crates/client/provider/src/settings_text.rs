//! The text whose digest detects changed settings of an account.
//!
//! State files contain such digests. If the text changed, none of them would match, and every
//! address would be sent again. It therefore keeps the form that it had in version 0.1.0: Rust's
//! debug output, with the type names of that version. The types in the text state these names in
//! `#[debug]` attributes, and tests compare the texts with those of that version.

use dynflare_net::BaseUrl;

/// The text of a base URL.
pub(super) fn base_url(base: &BaseUrl) -> String {
    let scheme = base.scheme();
    let port = if base.port() == scheme.port() { None } else { Some(base.port()) };
    format!(
        "Base {{ scheme: {scheme:?}, host: {:?}, port: {port:?}, prefix: {:?} }}",
        base.host(),
        base.prefix()
    )
}
