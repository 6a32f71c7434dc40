//! Rules and filters for detections in tests.

use dynflare_core::quorum::{Opinion, QuorumRules, VotingRule};
use dynflare_source::AddressFilters;

/// The address that every correct source returns.
pub(crate) const TRUE: &str = "203.0.113.7";

/// Accepts documentation addresses, which the tests use.
pub(crate) fn filters() -> AddressFilters {
    let allow = ["192.0.2.0/24", "198.51.100.0/24", "203.0.113.0/24", "2001:db8::/32"];
    AddressFilters {
        allow: allow.map(|block| block.parse().expect("a prefix")).to_vec(),
        deny: Vec::new(),
    }
}

pub(crate) fn panel(size: usize) -> QuorumRules {
    QuorumRules::new(Some(size), None, VotingRule::Majority).expect("rules")
}

pub(crate) fn opinion(address: &str) -> Opinion {
    Opinion::Address(address.parse().expect("an address"))
}
