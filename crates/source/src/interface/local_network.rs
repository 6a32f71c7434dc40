//! What this machine's own network shows about a detected address: whether the way to the Internet leads through a VPN,
//! and which permanent address belongs to a temporary one.

use super::selection::{AddressCriteria, UnselectedReason};
use crate::AddressFilters;
use dynflare_core::address::{Family, Prefix};
use dynflare_net::interfaces::NetworkSnapshot;
use dynflare_net::{BoxFuture, local_address};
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
        // The default route is not sufficient: most VPNs override it with other routes or with rules.
        let sources = local_address::for_both_families();
        Box::pin(async move {
            let snapshot = super::snapshot().await.unwrap_or_default();
            let vpn_interface = |source: IpAddr| {
                let (link, _) = snapshot.find_address(source)?;
                link.is_vpn().then(|| (Family::of(source), link.name.clone()))
            };
            let vpn_interfaces = sources.into_iter().flatten().filter_map(vpn_interface).collect();
            Self { vpn_interfaces, snapshot }
        })
    }

    /// Whether this is a temporary address of this machine (RFC 8981).
    pub fn is_temporary(&self, address: IpAddr) -> bool {
        self.snapshot.find_address(address).is_some_and(|(_, entry)| entry.flags.is_temporary())
    }

    /// The permanent address with the same interface and prefix as a temporary one. Among several, a published one stays
    /// selected.
    pub fn permanent_address(
        &self,
        temporary: IpAddr,
        published: &[IpAddr],
        filters: &AddressFilters,
    ) -> Option<IpAddr> {
        let (link, entry) = self.snapshot.find_address(temporary)?;
        let criteria = AddressCriteria {
            name: Some(link.name.clone()),
            // Windows reports the length 128 for temporary addresses.
            prefixes: vec![Prefix::covering(temporary, entry.length.min(64)).ok()?],
            published: published.to_vec(),
            ..AddressCriteria::default()
        };
        let selection = criteria.judge(&self.snapshot, Family::V6, filters).ok()?;
        // The services have just seen that the prefix works, even if the router has deprecated it.
        let deprecated = selection.unselected.iter().filter_map(|(candidate, reason)| {
            (*reason == UnselectedReason::Deprecated && !candidate.flags.is_temporary())
                .then_some(candidate.address)
        });
        let deprecated = deprecated.min_by_key(|address| !published.contains(address));
        selection.chosen.map(|chosen| chosen.address).or(deprecated)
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
        let snapshot = NetworkSnapshot::sample(&[&[("2001:db8::7e57/64", TEMPORARY, 300)], others].concat());
        let network = LocalNetwork { snapshot, ..LocalNetwork::default() };
        let filters = AddressFilters {
            allow: vec!["2001:db8::/32".parse().expect("a prefix")],
            deny: vec!["2001:db8::bad/128".parse().expect("a prefix")],
        };
        let published: Vec<IpAddr> = published.iter().map(address).collect();
        let found = network.permanent_address(address(&"2001:db8::7e57"), &published, &filters);
        found.map(|address| address.to_string()).unwrap_or_default()
    }

    #[test]
    fn selects_a_permanent_address_of_the_same_prefix() {
        let (other_prefix, same_prefix) = (("2001:db8:1::5/64", 0, 900), ("2001:db8::50/64", 0, 600));
        assert_eq!(permanent(&[other_prefix, same_prefix], &[]), "2001:db8::50");
        assert_eq!(permanent(&[other_prefix, ("2001:db8::1000/128", 0, 600)], &[]), "2001:db8::1000");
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
