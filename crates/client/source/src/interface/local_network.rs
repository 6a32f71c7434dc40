//! What this machine's own network shows about a detected address: whether the way to the Internet
//! leads through a VPN, and which permanent address belongs to a temporary one.

use crate::AddressFilters;
use crate::interface::selection::{AddressCriteria, AddressSelection, UnselectedReason};
use dynflare_core::address::{Family, Prefix};
use dynflare_net::BoxFuture;
use dynflare_net::connection::local_address;
use dynflare_net::interfaces::{NetworkLink, NetworkSnapshot};
use std::collections::BTreeMap;
use std::net::IpAddr;

/// The state of this machine's network at one time.
#[derive(Clone, Debug, Default)]
pub struct LocalNetwork {
    /// For each family, the interface that leads to the Internet, if it belongs to a VPN.
    pub vpn_interfaces: BTreeMap<Family, String>,
    /// The interfaces and their addresses.
    pub snapshot: NetworkSnapshot,
}

impl LocalNetwork {
    /// Reads the current state. It is empty if the system does not report its interfaces.
    pub fn read() -> BoxFuture<'static, Self> {
        // The default route is not sufficient: most VPNs override it with other routes or with
        // rules.
        let sources = local_address::for_both_families();
        Box::pin(async move {
            let snapshot = crate::interface::snapshot().await.unwrap_or_default();
            let mut network = Self { snapshot, ..Self::default() };
            let vpn =
                |source: IpAddr| Some((Family::of(source), network.vpn_with_address(source)?));
            network.vpn_interfaces = sources.into_iter().flatten().filter_map(vpn).collect();
            network
        })
    }

    /// The interface with this address, if it belongs to a VPN.
    pub fn vpn_with_address(&self, address: IpAddr) -> Option<String> {
        let (link, _) = self.snapshot.find_address(address)?;
        link.is_vpn().then(|| link.name.clone())
    }

    /// Whether an interface outside of VPNs has a public IPv6 address that its router has not
    /// withdrawn.
    pub fn has_own_ipv6(&self) -> bool {
        self.snapshot.addresses.iter().any(|entry| {
            entry.address.is_ipv6()
                && !entry.flags.is_deprecated()
                && !local_address::is_in_local_network(entry.address)
                && self.vpn_with_address(entry.address).is_none()
        })
    }

    /// Whether this is a temporary address of this machine (RFC 8981).
    pub fn is_temporary(&self, address: IpAddr) -> bool {
        self.snapshot.find_address(address).is_some_and(|(_, entry)| entry.flags.is_temporary())
    }

    /// The permanent address with the same interface and prefix as a temporary one. Among several,
    /// a published one stays selected.
    pub fn permanent_address(
        &self,
        temporary: IpAddr,
        published: &[IpAddr],
        filters: &AddressFilters,
    ) -> Option<IpAddr> {
        let selection = self.judge_prefix(temporary, published, filters)?;
        // The services have just seen that the prefix works, even if the router has deprecated it.
        let deprecated = selection.unselected.iter().filter_map(|(candidate, reason)| {
            (*reason == UnselectedReason::Deprecated && !candidate.flags.is_temporary())
                .then_some(candidate.address)
        });
        let deprecated = deprecated.min_by_key(|address| !published.contains(address));
        selection.chosen.map(|chosen| chosen.address).or(deprecated)
    }

    /// All usable permanent addresses with the same interface and prefix as this one.
    pub fn permanent_addresses(&self, address: IpAddr, filters: &AddressFilters) -> Vec<IpAddr> {
        self.judge_prefix(address, &[], filters).map_or_default(|selection| selection.equivalents())
    }

    fn judge_prefix(
        &self,
        address: IpAddr,
        published: &[IpAddr],
        filters: &AddressFilters,
    ) -> Option<AddressSelection> {
        let (link, entry) = self.snapshot.find_address(address)?;
        let criteria = AddressCriteria {
            name: Some(link.name.clone()),
            // Windows reports the length 128 for temporary addresses.
            prefixes: vec![Prefix::covering(address, entry.length.min(64)).ok()?],
            published: published.to_vec(),
            ..AddressCriteria::default()
        };
        criteria.judge(&self.snapshot, Family::V6, filters).ok()
    }

    /// The usable public IPv6 addresses of the interfaces that have none of the `seen` ones, except
    /// those of VPNs.
    pub fn other_interfaces(
        &self,
        seen: &[IpAddr],
        filters: &AddressFilters,
    ) -> Vec<(String, IpAddr)> {
        let used = seen.iter().filter_map(|address| self.snapshot.find_address(*address));
        let used: Vec<u32> = used.map(|(link, _)| link.index).collect();
        let is_other =
            |link: &&NetworkLink| !used.is_empty() && !used.contains(&link.index) && !link.is_vpn();

        let chosen = |link: &NetworkLink| {
            let criteria =
                AddressCriteria { name: Some(link.name.clone()), ..AddressCriteria::default() };
            let chosen = criteria.judge(&self.snapshot, Family::V6, filters).ok()?.chosen?;
            // A single address is no network, and `allow` can contain private blocks.
            (chosen.length < 128 && !local_address::is_in_local_network(chosen.address))
                .then(|| (link.name.clone(), chosen.address))
        };
        self.snapshot.links.iter().filter(is_other).filter_map(chosen).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const TEMPORARY: u32 = 0x1;
    const DUPLICATE: u32 = 0x8;
    const DEPRECATED: u32 = 0x20;

    /// The permanent address for `2001:db8::7e57` on an interface that also has these addresses.
    fn permanent(others: &[(&str, u32, u32)], published: &[&str]) -> String {
        let address = |text: &&str| text.parse::<IpAddr>().expect("an address");
        let snapshot =
            NetworkSnapshot::sample(&[&[("2001:db8::7e57/64", TEMPORARY, 300)], others].concat());
        let network = LocalNetwork { snapshot, ..LocalNetwork::default() };
        let filters = AddressFilters {
            allow: vec!["2001:db8::/32".parse().expect("a prefix")],
            deny: vec!["2001:db8::bad/128".parse().expect("a prefix")],
        };
        let published: Vec<IpAddr> = published.iter().map(address).collect();
        let found = network.permanent_address(address(&"2001:db8::7e57"), &published, &filters);
        found.map_or_default(|address| address.to_string())
    }

    #[test]
    fn selects_a_permanent_address_of_the_same_prefix() {
        let (other_prefix, same_prefix) =
            (("2001:db8:1::5/64", 0, 900), ("2001:db8::50/64", 0, 600));
        assert_eq!(permanent(&[other_prefix, same_prefix], &[]), "2001:db8::50");
        assert_eq!(
            permanent(&[other_prefix, ("2001:db8::1000/128", 0, 600)], &[]),
            "2001:db8::1000"
        );
        assert_eq!(permanent(&[("2001:db8::50/64", DEPRECATED, 0)], &[]), "2001:db8::50");
        for unusable in [
            other_prefix,
            ("2001:db8::bad/64", 0, 600),
            ("2001:db8::50/64", DUPLICATE, 600),
            ("2001:db8::1d/64", TEMPORARY | DEPRECATED, 0),
        ] {
            assert_eq!(permanent(&[unusable], &[]), "", "{unusable:?}");
        }
    }

    #[test]
    fn the_published_one_of_several_permanent_addresses_stays_selected() {
        let both = [("2001:db8::50/64", 0, 900), ("2001:db8::1000/128", 0, 600)];
        assert_eq!(permanent(&both, &[]), "2001:db8::50");
        assert_eq!(permanent(&both, &["2001:db8::1000"]), "2001:db8::1000");
    }
}
