//! Resolves names with the system's resolver, which respects the current `/etc/hosts`,
//! `resolv.conf` and all other system settings. There is no cache and no built-in name server.

use crate::error::{NO_ANSWER, NetError};
use dynflare_core::address::Family;
use itertools::Itertools;
use std::net::SocketAddr;

/// The addresses of `host`, a name or an IP address without brackets, in the system's order of
/// preference.
///
/// With a family, only its addresses are returned. If there are none, the error is
/// [`NetError::NoAddress`].
pub async fn resolve(
    host: &str,
    port: u16,
    family: Option<Family>,
) -> Result<Vec<SocketAddr>, NetError> {
    let found = tokio::net::lookup_host((host, port))
        .await
        .map_err(|error| NetError::Resolve { name: host.to_owned(), reason: reason(&error) })?;
    let has_family =
        |address: &SocketAddr| family.is_none_or(|family| Family::of(address.ip()) == family);
    let addresses: Vec<SocketAddr> = found.filter(has_family).unique().collect();
    if addresses.is_empty() {
        return Err(NetError::NoAddress { name: host.to_owned(), family });
    }
    Ok(addresses)
}

/// The resolver's message without the prefix that the standard library adds.
fn reason(error: &std::io::Error) -> String {
    let text = error.to_string().to_lowercase();
    match text.strip_prefix("failed to lookup address information: ").unwrap_or(&text) {
        // The standard library only has the text of EAI_AGAIN. These are those of glibc and musl.
        "temporary failure in name resolution" | "try again" => NO_ANSWER.to_owned(),
        reason => reason.to_owned(),
    }
}
