//! The relevant part of the network state, for comparisons.

use dynflare_core::address::Family;
use dynflare_net::connection::local_address::is_limited_to_link;
#[cfg(any(target_os = "linux", test))]
use dynflare_net::interfaces::NetworkChange;
use dynflare_net::interfaces::{InterfaceAddress, NetworkLink, NetworkSnapshot};
use dynflare_source::interface::stale_prefix::stale_addresses;
use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;

/// The relevant interfaces, addresses and routes.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct WatchedInterfaces {
    addresses: BTreeSet<Address>,
    /// The addresses whose prefix the router no longer advertises, with their interfaces.
    stale: BTreeSet<(u32, IpAddr)>,
    routes: BTreeSet<Route>,
    /// The interfaces of these addresses and routes, by number: their name and whether they are up.
    links: BTreeMap<u32, (String, bool)>,
}

/// A usable address: interface, address, prefix length, deprecated, temporary.
type Address = (u32, IpAddr, u8, bool, bool);

/// A default route: whether it is for IPv6, interface, gateway, metric.
type Route = (bool, u32, Option<IpAddr>, u32);

impl WatchedInterfaces {
    /// Extracts the relevant part.
    pub(super) fn from_snapshot(snapshot: &NetworkSnapshot) -> Self {
        let addresses: BTreeSet<Address> = snapshot.addresses.iter().filter_map(address).collect();
        let routes: BTreeSet<Route> = snapshot
            .routes
            .iter()
            .map(|route| (route.family == Family::V6, route.index, route.gateway, route.metric))
            .collect();
        let used: BTreeSet<u32> = addresses
            .iter()
            .map(|address| address.0)
            .chain(routes.iter().map(|route| route.1))
            .collect();
        let links =
            snapshot.links.iter().filter(|link| used.contains(&link.index)).map(state).collect();
        Self { addresses, stale: stale_addresses(snapshot), routes, links }
    }
}

/// Only needed where the system reports individual changes.
#[cfg(any(target_os = "linux", test))]
impl WatchedInterfaces {
    /// Whether a change may affect the relevant part, so that the state must be read again.
    pub(super) fn is_affected_by(&self, change: &NetworkChange) -> bool {
        match change {
            NetworkChange::Link(link) => {
                self.links.get(&link.index).is_some_and(|known| *known != state(link).1)
            }
            NetworkChange::LinkGone(index) => self.links.contains_key(index),
            NetworkChange::Address(entry) => match address(entry) {
                // An advertisement can show that the prefixes that it does not contain are stale.
                Some(address) => entry.is_autoconfigured() || !self.addresses.contains(&address),
                // The address may have been usable before.
                None => self.has_address(entry),
            },
            NetworkChange::AddressGone(entry) => self.has_address(entry),
            // A notification about a new route does not mention the one that it replaces.
            NetworkChange::Route(_) | NetworkChange::RouteGone(_) => true,
        }
    }

    fn has_address(&self, entry: &InterfaceAddress) -> bool {
        self.addresses.iter().any(|known| known.0 == entry.index && known.1 == entry.address)
    }
}

fn state(link: &NetworkLink) -> (u32, (String, bool)) {
    (link.index, (link.name.clone(), link.is_up()))
}

/// Converts an address if it is usable beyond its link.
fn address(entry: &InterfaceAddress) -> Option<Address> {
    let flags = entry.flags;
    let ready =
        !is_limited_to_link(entry.address) && !flags.is_tentative() && !flags.is_duplicate();
    ready.then_some((
        entry.index,
        entry.address,
        entry.length,
        flags.is_deprecated(),
        flags.is_temporary(),
    ))
}

#[cfg(test)]
mod tests {
    use super::*;
    use dynflare_net::interfaces::wire;

    const TEMPORARY: u32 = 0x1;
    const DEPRECATED: u32 = 0x20;
    const TENTATIVE: u32 = 0x40;
    const DUPLICATE: u32 = 0x8;

    fn seen(addresses: &[(&str, u32, u32)]) -> WatchedInterfaces {
        WatchedInterfaces::from_snapshot(&NetworkSnapshot::sample(addresses))
    }

    fn held(text: &str, flags: u32, preferred: u32) -> InterfaceAddress {
        NetworkSnapshot::sample(&[(text, flags, preferred)]).addresses[0]
    }

    #[test]
    fn a_renewed_lifetime_is_not_a_change() {
        let before = seen(&[("2001:db8::5/64", 0, 1800)]);
        assert_eq!(before, seen(&[("2001:db8::5/64", 0, 3600)]));
        assert!(!before.is_affected_by(&NetworkChange::Address(held("2001:db8::5/64", 0, 3600))));
    }

    #[test]
    fn a_prefix_that_is_no_longer_advertised_is_a_change() {
        let both = [("2001:db8:1::5/64", 0x100, 60), ("2001:db8:2::5/64", 0x100, 60)];
        let at = |times| {
            WatchedInterfaces::from_snapshot(&NetworkSnapshot::sample(&both).with_times(times))
        };
        let before = at(&[(0, 600), (605, 605)]);
        let renewal =
            NetworkSnapshot::sample(&both).with_times(&[(0, 600), (605, 800)]).addresses[1];
        assert!(
            before.is_affected_by(&NetworkChange::Address(renewal)),
            "the state must be read again"
        );
        assert_eq!(before, at(&[(0, 600), (605, 610)]));
        assert_ne!(before, at(&[(0, 600), (605, 800)]));
    }

    #[test]
    fn an_address_only_counts_when_it_is_usable() {
        let before = seen(&[]);
        for (text, flags) in [
            ("2001:db8::5/64", TENTATIVE),
            ("2001:db8::5/64", TENTATIVE | DUPLICATE),
            ("fe80::1/64", 0),
            ("169.254.7.7/16", 0),
            ("127.0.0.2/8", 0),
        ] {
            assert_eq!(before, seen(&[(text, flags, 60)]), "{text}");
            assert!(
                !before.is_affected_by(&NetworkChange::Address(held(text, flags, 60))),
                "{text}"
            );
            assert!(
                !before.is_affected_by(&NetworkChange::AddressGone(held(text, flags, 60))),
                "{text}"
            );
        }
        for (text, flags) in
            [("2001:db8::5/64", 0), ("2001:db8::5/64", TEMPORARY), ("192.0.2.5/24", 0)]
        {
            assert_ne!(before, seen(&[(text, flags, 60)]), "{text}");
            assert!(
                before.is_affected_by(&NetworkChange::Address(held(text, flags, 60))),
                "{text}"
            );
        }
    }

    #[test]
    fn a_changed_property_of_an_address_is_a_change() {
        let before = seen(&[("2001:db8::5/64", 0, 60)]);
        for (text, flags) in [
            ("2001:db8::5/64", DEPRECATED),
            ("2001:db8::5/64", TENTATIVE),
            ("2001:db8::5/56", 0),
            ("2001:db8::6/64", 0),
        ] {
            assert_ne!(before, seen(&[(text, flags, 60)]), "{text} {flags}");
            assert!(
                before.is_affected_by(&NetworkChange::Address(held(text, flags, 60))),
                "{text} {flags}"
            );
        }
        assert!(before.is_affected_by(&NetworkChange::AddressGone(held("2001:db8::5/64", 0, 0))));
        assert!(!before.is_affected_by(&NetworkChange::AddressGone(held("2001:db8::9/64", 0, 0))));
    }

    #[test]
    fn only_interfaces_with_addresses_or_routes_count() {
        let snapshot = NetworkSnapshot::sample(&[("192.0.2.5/24", 0, 60)]);
        let before = WatchedInterfaces::from_snapshot(&snapshot);
        let [_, lan, off] = snapshot.links.as_slice() else { panic!("the sample has three links") };
        assert!(!before.is_affected_by(&NetworkChange::Link(lan.clone())), "unchanged");
        let changed = |from: &NetworkLink, index, name: &str| {
            let mut link = from.clone();
            (link.index, link.name) = (index, name.to_owned());
            NetworkChange::Link(link)
        };
        assert!(before.is_affected_by(&changed(off, lan.index, "lan0")), "down now");
        assert!(before.is_affected_by(&changed(lan, lan.index, "wan0")), "renamed");
        assert!(before.is_affected_by(&NetworkChange::LinkGone(lan.index)));
        assert!(!before.is_affected_by(&NetworkChange::LinkGone(off.index)));
        assert!(
            !before.is_affected_by(&changed(lan, off.index, "off0")),
            "the interface has no address yet"
        );
    }

    #[test]
    fn a_new_default_route_is_a_change() {
        let snapshot = NetworkSnapshot::sample(&[("192.0.2.5/24", 0, 60)]);
        let route = snapshot.routes[0];
        let mut without_routes = snapshot.clone();
        without_routes.routes.clear();

        let stranded = WatchedInterfaces::from_snapshot(&without_routes);
        assert_ne!(stranded, WatchedInterfaces::from_snapshot(&snapshot));
        assert!(stranded.is_affected_by(&NetworkChange::Route(route)));
        assert!(
            WatchedInterfaces::from_snapshot(&snapshot)
                .is_affected_by(&NetworkChange::RouteGone(route))
        );
    }

    #[test]
    fn a_truncated_datagram_is_invalid() {
        assert_eq!(wire::parse_network_changes(&[]), Some(Vec::new()));
        assert_eq!(wire::parse_network_changes(&[1, 2, 3]), None);
    }
}
