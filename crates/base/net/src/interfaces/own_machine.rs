//! How users in the same network know this machine.

use crate::connection::local_address::is_in_local_network;
use crate::interfaces::{NetworkSnapshot, network_snapshot};
use dynflare_core::address::Family;
use std::net::{IpAddr, Ipv4Addr, SocketAddr};

/// The host name.
#[cfg_attr(
    not(unix),
    expect(clippy::disallowed_methods, reason = "Windows has the name in this variable")
)]
pub fn machine_name() -> String {
    cfg_select! {
        unix => rustix::system::uname().nodename().to_string_lossy().into_owned(),
        _ => std::env::var("COMPUTERNAME").unwrap_or_default(),
    }
}

/// The address for a link to a server that listens at `listener`, which can stand for all
/// addresses.
pub fn link_address(listener: SocketAddr) -> SocketAddr {
    if !listener.ip().is_unspecified() {
        return listener;
    }

    let address = network_snapshot().ok().and_then(|snapshot| local_network_address(&snapshot));
    SocketAddr::new(address.unwrap_or(Ipv4Addr::LOCALHOST.into()), listener.port())
}

/// A private IPv4 address, if possible of the interface that leads to the router.
fn local_network_address(snapshot: &NetworkSnapshot) -> Option<IpAddr> {
    let to_router = snapshot.default_route(Family::V4).map(|(link, _)| link);
    let mut links = to_router
        .into_iter()
        .chain(&snapshot.links)
        .filter(|link| link.is_up() && !link.is_loopback() && !link.is_vpn());

    links.find_map(|link| {
        let mut addresses =
            snapshot.addresses.iter().filter(|one| one.index == link.index).map(|one| one.address);
        addresses.find(|address| address.is_ipv4() && is_in_local_network(*address))
    })
}
