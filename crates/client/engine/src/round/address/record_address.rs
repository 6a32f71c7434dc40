//! Chooses among this machine's IPv6 addresses and networks with what a record has. Services only
//! see one of them.

use crate::detection::DetectionReport;
use dynflare_core::address::{Family, Prefix};
use dynflare_core::desired::RecordTemplate;
use dynflare_core::quorum::{AddressPart, Opinion, QuorumOutcome};
use dynflare_core::saved_state::PastChange;
use dynflare_source::interface::selection::published_match;
use std::net::{IpAddr, Ipv6Addr};

/// After a change to a new prefix: the address that was written, and the one with the previous
/// ending, if they differ. An address from DHCP appears later than the others.
pub(crate) fn awaited_address(change: &PastChange) -> Option<(IpAddr, IpAddr)> {
    const ENDING: u128 = u64::MAX as u128;
    let from: Ipv6Addr = change.from.first()?.parse().ok()?;
    let to: Ipv6Addr = change.to.first()?.parse().ok()?;

    let awaited = Ipv6Addr::from_bits(to.to_bits() & !ENDING | from.to_bits() & ENDING);
    (awaited != from && awaited != to).then_some((to.into(), awaited.into()))
}

impl DetectionReport {
    /// The result for a record with these addresses. `None` if it is the same.
    pub(crate) fn for_record(
        &self,
        template: &RecordTemplate,
        published: &[IpAddr],
    ) -> Option<Self> {
        let (_, part) = template.needs().into_iter().find(|(family, _)| *family == Family::V6)?;
        match part {
            AddressPart::Whole => self.with_published_address(published),
            AddressPart::Network(length) => self.with_published_network(length, published),
        }
    }

    /// A router's firewall is often open for only one of several permanent addresses.
    fn with_published_address(&self, published: &[IpAddr]) -> Option<Self> {
        let agreed = self.address()?;
        let candidates = std::iter::once(agreed).chain(self.equivalent_addresses.iter().copied());
        let ranked =
            candidates.filter_map(|address| Some((published_match(address, published)?, address)));
        let (_, best) = ranked.min_by_key(|(rank, _)| *rank).filter(|(_, best)| *best != agreed)?;

        let mut report = self.clone();
        report.detection.replace_address(agreed, best);
        Some(report)
    }

    /// On a router, services see the prefix of its own connection, and the devices have another
    /// one. So if this machine has several networks, the record stays in the one that it has. If it
    /// has none of them, its network is unknown.
    fn with_published_network(&self, length: u8, published: &[IpAddr]) -> Option<Self> {
        let part = AddressPart::Network(length);
        let Opinion::Address(agreed) = self.verdict().outcome_for_part(part).agreed()? else {
            return None;
        };
        let seen = Prefix::covering(agreed, length).ok()?;

        let mut others = Vec::new();
        for (interface, address) in &self.other_interfaces {
            if !seen.contains(*address)
                && let Ok(network) = Prefix::covering(*address, length)
            {
                others.push((interface, network));
            }
        }

        let is_published =
            |network: &Prefix| published.iter().any(|address| network.contains(*address));
        let published_other = others.iter().find(|(_, network)| is_published(network));
        let &(interface, other) = published_other.or(others.first())?;

        let outcome = match [seen, other].into_iter().find(is_published) {
            Some(kept) => QuorumOutcome::Agreed(Opinion::Address(kept.address())),
            None => QuorumOutcome::Split,
        };
        let mut report = Self { other_network: Some(interface.clone()), ..self.clone() };
        report.detection.verdict.networks = vec![(length, outcome)];
        Some(report)
    }
}
