//! Converts the interface data of system libraries to the same types as rtnetlink's answers. Used
//! on systems other than Linux.
//!
//! No I/O. Lifetimes, renewals, metrics and secondary addresses are not available there. The
//! interface of the default route is the one whose address the system uses for outgoing
//! connections.

use crate::interfaces::{
    AddressFlags, AddressLifetime, DefaultRoute, InterfaceAddress, NetworkLink, NetworkSnapshot,
    RouterPreference, vpn,
};
use dynflare_core::address::Family;
use std::net::IpAddr;

#[cfg(not(target_os = "linux"))]
pub(super) mod libraries;

/// `IFF_UP` and `IFF_RUNNING`, as on Linux.
const UP: u32 = 0x41;

/// `IFF_LOOPBACK`, as on Linux.
const LOOPBACK: u32 = 0x8;

/// `IFA_F_…`, as on Linux.
const TEMPORARY: u32 = 0x1;
const DUPLICATE: u32 = 0x8;
const DEPRECATED: u32 = 0x20;
const TENTATIVE: u32 = 0x40;

/// A network interface as reported by a library.
#[derive(Debug)]
pub(super) struct RawInterface {
    pub(super) index: u32,
    pub(super) name: String,
    /// The name of the adapter's driver. Only Windows reports it.
    pub(super) description: Option<String>,
    /// [`UP`] and [`LOOPBACK`].
    pub(super) flags: u32,
    pub(super) addresses: Vec<RawInterfaceAddress>,
    pub(super) gateways: Vec<IpAddr>,
}

/// An address with its prefix length.
#[derive(Debug)]
pub(super) struct RawInterfaceAddress {
    pub(super) ip: IpAddr,
    pub(super) length: u8,
    /// [`TEMPORARY`], [`DUPLICATE`], [`DEPRECATED`] and [`TENTATIVE`]. IPv4 addresses have none.
    pub(super) flags: u32,
}

/// Converts the interfaces. `source_addresses` contains the source address that the system uses for
/// the Internet, for each family.
pub(super) fn build_snapshot(
    found: &[RawInterface],
    source_addresses: &[IpAddr],
) -> NetworkSnapshot {
    let mut snapshot = NetworkSnapshot::default();
    for interface in found {
        let is_vpn = vpn::is_vpn(&interface.name, None)
            || interface.description.as_deref().is_some_and(vpn::is_vpn_description);
        snapshot.links.push(NetworkLink {
            index: interface.index,
            name: interface.name.clone(),
            flags: interface.flags,
            is_vpn,
        });
        snapshot.addresses.extend(
            interface.addresses.iter().map(|address| interface_address(interface.index, address)),
        );
        snapshot.routes.extend(
            Family::BOTH.into_iter().flat_map(|family| routes(interface, family, source_addresses)),
        );
    }
    snapshot
}

fn interface_address(index: u32, found: &RawInterfaceAddress) -> InterfaceAddress {
    InterfaceAddress {
        index,
        address: found.ip,
        length: found.length,
        flags: AddressFlags::of(Family::of(found.ip), found.flags),
        preferred: AddressLifetime::FOREVER,
        valid: AddressLifetime::FOREVER,
        times: None,
    }
}

/// The default routes over an interface: one for each gateway, or one without a gateway if the
/// system uses the interface for outgoing connections anyway (a tunnel). The interface with the
/// system's source address has the lowest metric.
fn routes(
    interface: &RawInterface,
    family: Family,
    source_addresses: &[IpAddr],
) -> Vec<DefaultRoute> {
    let of_family = |address: &&IpAddr| Family::of(**address) == family;
    let mut own_addresses = source_addresses.iter().filter(of_family);
    let has_default_route =
        own_addresses.any(|own| interface.addresses.iter().any(|entry| entry.ip == *own));
    let metric = u32::from(!has_default_route);
    let preference = RouterPreference::default();
    let route =
        |gateway| DefaultRoute { family, index: interface.index, gateway, metric, preference };
    let routes: Vec<DefaultRoute> =
        interface.gateways.iter().filter(of_family).map(|gateway| route(Some(*gateway))).collect();
    if routes.is_empty() && has_default_route { vec![route(None)] } else { routes }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn ip(text: &str) -> IpAddr {
        text.parse().expect("an address")
    }

    fn address(text: &str, flags: &[u32]) -> RawInterfaceAddress {
        let (address, length) = text.split_once('/').expect("an address and a length");
        RawInterfaceAddress {
            ip: ip(address),
            length: length.parse().expect("a length"),
            flags: flags.iter().sum(),
        }
    }

    fn link(
        index: u32,
        name: &str,
        addresses: Vec<RawInterfaceAddress>,
        gateways: &[&str],
    ) -> RawInterface {
        let gateways = gateways.iter().map(|gateway| ip(gateway)).collect();
        RawInterface {
            index,
            name: name.to_owned(),
            description: None,
            flags: UP,
            addresses,
            gateways,
        }
    }

    fn machine() -> [RawInterface; 4] {
        let v6 = |text, flags: &[u32]| address(text, flags);
        [
            RawInterface {
                flags: UP | LOOPBACK,
                ..link(1, "Loopback Pseudo-Interface 1", vec![v6("::1/128", &[])], &[])
            },
            link(12, "Wi-Fi", vec![address("192.168.7.20/24", &[])], &["192.168.7.1"]),
            link(
                7,
                "Ethernet",
                vec![
                    address("192.168.1.20/24", &[]),
                    v6("2001:db8::20/64", &[]),
                    v6("2001:db8::7e57/64", &[TEMPORARY]),
                    v6("2001:db8::1d/64", &[TEMPORARY, DEPRECATED]),
                    v6("2001:db8::2/64", &[TENTATIVE]),
                    v6("2001:db8::3/64", &[DUPLICATE]),
                ],
                &["192.168.1.1", "fe80::1"],
            ),
            RawInterface { flags: 0, ..link(9, "utun3", vec![v6("2001:db8:7::2/64", &[])], &[]) },
        ]
    }

    #[test]
    fn keeps_the_properties_of_addresses() {
        let snapshot = build_snapshot(&machine(), &[]);
        let of = |text: &str| {
            let entry = snapshot
                .addresses
                .iter()
                .find(|entry| entry.address == ip(text))
                .expect("the address exists");
            let flags = entry.flags;
            (
                entry.length,
                flags.is_temporary(),
                flags.is_deprecated(),
                flags.is_tentative(),
                flags.is_duplicate(),
            )
        };
        assert_eq!(of("192.168.1.20"), (24, false, false, false, false));
        assert_eq!(of("2001:db8::20"), (64, false, false, false, false));
        assert_eq!(of("2001:db8::7e57"), (64, true, false, false, false));
        assert_eq!(of("2001:db8::1d"), (64, true, true, false, false));
        assert_eq!(of("2001:db8::2"), (64, false, false, true, false));
        assert_eq!(of("2001:db8::3"), (64, false, false, false, true));
        let up: Vec<(&str, bool, bool)> = snapshot
            .links
            .iter()
            .map(|link| (&*link.name, link.is_up(), link.is_loopback()))
            .collect();
        assert_eq!(
            up,
            [
                ("Loopback Pseudo-Interface 1", true, true),
                ("Wi-Fi", true, false),
                ("Ethernet", true, false),
                ("utun3", false, false)
            ]
        );
    }

    #[test]
    fn a_vpn_on_windows_is_recognized_by_the_description_of_its_adapter() {
        for (name, description, is_vpn) in [
            ("office", "WireGuard Tunnel", true),
            ("Local Area Connection", "TAP-Windows Adapter V9 for OpenVPN Connect", true),
            ("Ethernet 2", "TAP-Windows Adapter V9", true),
            ("Ethernet 3", "PANGP Virtual Ethernet Adapter Secure", true),
            ("Ethernet 4", "Cisco AnyConnect Virtual Miniport Adapter for Windows x64", true),
            ("Ethernet", "Intel(R) Ethernet Connection I219-V", false),
            ("Cellular", "ZTE Wireless Ethernet Adapter", false),
            ("vEthernet (External)", "Hyper-V Virtual Ethernet Adapter", false),
            ("Broadband Connection", "WAN Miniport (PPPOE)", false),
        ] {
            let description = Some(description.to_owned());
            let adapter = RawInterface { description, ..link(1, name, Vec::new(), &[]) };
            assert_eq!(build_snapshot(&[adapter], &[]).links[0].is_vpn, is_vpn, "{name}");
        }
    }

    #[test]
    fn the_interface_with_the_source_address_has_the_default_route() {
        let routes = |source_addresses: &[&str], family| {
            let source_addresses: Vec<IpAddr> =
                source_addresses.iter().map(|own| ip(own)).collect();
            let snapshot = build_snapshot(&machine(), &source_addresses);
            snapshot.default_route(family).map(|(link, route)| (link.name.clone(), route.gateway))
        };
        let ethernet = |gateway| Some(("Ethernet".to_owned(), Some(ip(gateway))));
        assert_eq!(
            routes(&["192.168.1.20", "2001:db8::7e57"], Family::V4),
            ethernet("192.168.1.1")
        );
        assert_eq!(routes(&["192.168.1.20", "2001:db8::7e57"], Family::V6), ethernet("fe80::1"));
        let wifi = Some(("Wi-Fi".to_owned(), Some(ip("192.168.7.1"))));
        assert_eq!(routes(&["192.168.7.20"], Family::V4), wifi);
        // A tunnel has no gateway, but can still have the default route.
        assert_eq!(routes(&["2001:db8:7::2"], Family::V6), Some(("utun3".to_owned(), None)));
        assert_eq!(build_snapshot(&machine()[..1], &[]).default_route(Family::V6), None);
    }
}
