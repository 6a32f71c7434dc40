//! Selects this machine's source address once per round, so that all sources see the same one.
//!
//! With temporary addresses (RFC 8981), the kernel may use different ones for two connections, and
//! correct answers would contradict each other.

use crate::SocketBinding;
use dynflare_core::address::Family;
use socket2::{Domain, SockRef, Socket, Type};
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr};

/// A distant address (k.root-servers.net), for which the kernel selects the same source address as
/// for most others. Nothing is sent to it.
const INTERNET_V4: Ipv4Addr = Ipv4Addr::new(193, 0, 14, 129);
const INTERNET_V6: Ipv6Addr = Ipv6Addr::new(0x2001, 0x7fd, 0, 0, 0, 0, 0, 1);

/// The source address that the kernel selects for the Internet over this family and binding. `None`
/// if there is no route.
///
/// Uses a connected UDP socket: connecting looks up the route and the source address (RFC 6724 §5)
/// without sending anything.
pub fn for_internet(family: Family, binding: SocketBinding) -> Option<IpAddr> {
    let target: SocketAddr = match family {
        Family::V4 => (INTERNET_V4, 53).into(),
        Family::V6 => (INTERNET_V6, 53).into(),
    };
    let socket = Socket::new(Domain::for_address(target), Type::DGRAM, None).ok()?;
    binding.bind(&SockRef::from(&socket), family).ok()?;
    socket.connect(&target.into()).ok()?;
    let from = socket.local_addr().ok()?.as_socket()?.ip();
    (!from.is_unspecified()).then_some(from)
}

/// The source address of each family without a binding, IPv4 first. A VPN changes it even if it
/// leaves the default route alone.
pub fn for_both_families() -> [Option<IpAddr>; 2] {
    Family::BOTH.map(|family| for_internet(family, SocketBinding::default()))
}

/// Whether this machine has a route to the Internet, with an address that can be used there. An
/// IPv4 address can be private, because routers translate it.
pub fn is_available(family: Family, binding: SocketBinding) -> bool {
    match for_internet(family, binding) {
        Some(IpAddr::V6(address)) => !address.is_unique_local() && !address.is_unicast_link_local(),
        Some(IpAddr::V4(_)) => true,
        None => false,
    }
}

/// Whether an address belongs to this machine or to a private network, such as that of the router's
/// status page.
pub fn is_in_local_network(address: IpAddr) -> bool {
    match address {
        IpAddr::V4(address) => {
            address.is_private() || address.is_loopback() || address.is_link_local()
        }
        IpAddr::V6(address) => {
            address.is_unique_local() || address.is_loopback() || address.is_unicast_link_local()
        }
    }
}

/// Whether `from` can be used for connections to `to`: both have the same family, and neither is
/// limited to this machine or link. Responses from there could otherwise take a different route.
pub(crate) fn is_usable_source(from: IpAddr, to: IpAddr) -> bool {
    Family::of(from) == Family::of(to) && !is_limited_to_link(from) && !is_limited_to_link(to)
}

/// Whether an address is only valid on this machine or its link.
pub fn is_limited_to_link(address: IpAddr) -> bool {
    match address {
        IpAddr::V4(address) => address.is_loopback() || address.is_link_local(),
        IpAddr::V6(address) => address.is_loopback() || address.is_unicast_link_local(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn address(text: &str) -> IpAddr {
        text.parse().expect("an address")
    }

    #[test]
    fn a_source_address_is_used_for_its_own_family_beyond_the_link() {
        let from = address("2001:db8::1");
        assert!(is_usable_source(from, address("2001:db8:1::1")));
        for near in ["192.0.2.1", "::1", "fe80::1"] {
            assert!(!is_usable_source(from, address(near)), "{near}");
        }
        assert!(is_usable_source(address("192.0.2.1"), address("198.51.100.1")));
        assert!(!is_usable_source(address("192.0.2.1"), address("127.0.0.1")));
        assert!(!is_usable_source(address("fe80::1"), address("2001:db8::1")));
    }

    #[test]
    fn the_selected_address_has_the_requested_family() {
        for family in Family::BOTH {
            assert!(
                for_internet(family, SocketBinding::default())
                    .is_none_or(|from| Family::of(from) == family)
            );
        }
    }
}
