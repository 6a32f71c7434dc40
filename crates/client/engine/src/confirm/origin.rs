//! Recognizes answers that the local network has made. Routers redirect port 53 to themselves, and
//! home name servers have their own copy of a zone. Both claim authority for their local entries.

use crate::confirm::ask::{TIMEOUTS, query_resolver};
use domain::base::iana::Rcode;
use domain::base::{Message, Rtype};
use dynflare_core::address::is_local_address;
use dynflare_core::saved_state::dns_finding::DnsObstacle;
use dynflare_net::SocketBinding;
use dynflare_net::dns::EncodedName;
use std::net::SocketAddr;

/// Checks that a response comes from a public name server of the zone.
pub(super) fn check_origin(
    server: SocketAddr,
    message: &Message<Vec<u8>>,
) -> Result<(), DnsObstacle> {
    let header = message.header();

    // A caller that chooses another port stands in for the public servers.
    let is_local_server = is_local_address(server.ip()) && server.port() == 53;
    // Public name servers do not offer recursion to strangers (RFC 5358 §4).
    if is_local_server || header.ra() {
        return Err(DnsObstacle::LocalAnswer);
    }

    let has_authority = header.aa() && matches!(header.rcode(), Rcode::NOERROR | Rcode::NXDOMAIN);
    if has_authority { Ok(()) } else { Err(DnsObstacle::Silence) }
}

/// Whether a resolver may be answering at this address. Some do not announce recursion with their
/// local entries. But they return the root servers, which the servers of a provider refuse.
pub(super) async fn is_resolver(server: SocketAddr, binding: SocketBinding) -> bool {
    match query_resolver(server, binding, &EncodedName::root(), Rtype::NS, TIMEOUTS).await {
        Ok(response) => response.header().ra() || response.header().rcode() != Rcode::REFUSED,
        Err(_) => true,
    }
}
