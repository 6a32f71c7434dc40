//! The results of the last wide votes, so that an unchanged address only needs a panel.
//!
//! The published addresses cannot tell whether an address is new. The services may see a temporary
//! IPv6 address or that of a VPN, and a record with `host_id` has the address of another device.

use crate::address::Prefix;
use crate::quorum::uplink::DetectionPath;
use crate::quorum::uplink::detour::PathKey;
use crate::saved_state::SavedState;
use crate::serialization::map_changes::apply_changes;
#[cfg(feature = "serde")]
use crate::serialization::rows;
use alloc::collections::BTreeMap;

/// The result of the last wide vote for each family and uplink.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub struct WideVoteResults(
    #[cfg_attr(feature = "serde", serde(with = "rows"))] BTreeMap<PathKey, Row>,
);

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
struct Row {
    /// The address that the services have seen, or its network if the vote was only about that.
    seen: Prefix,
}

impl WideVoteResults {
    /// Whether no wide vote has had a result yet.
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// The result for this path.
    pub fn get(&self, path: &DetectionPath) -> Option<Prefix> {
        self.0.get(&PathKey::of(path)).map(|row| row.seen)
    }

    /// Notes a result. A known address stays if a vote has only confirmed its network.
    pub fn note(&mut self, path: &DetectionPath, seen: Prefix) {
        if !self.get(path).is_some_and(|known| known.is_within(seen)) {
            self.0.insert(PathKey::of(path), Row { seen });
        }
    }

    /// Applies the changes between `base` and `current`.
    pub fn merge(&mut self, base: &Self, current: &Self) {
        apply_changes(&mut self.0, &base.0, &current.0);
    }
}

impl SavedState {
    /// The results of the last wide votes.
    pub fn wide_votes(&self) -> &WideVoteResults {
        &self.wide_votes
    }

    /// The same, for changing them.
    pub fn wide_votes_mut(&mut self) -> &mut WideVoteResults {
        &mut self.wide_votes
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::address::Family;

    const PATH: DetectionPath = DetectionPath { family: Family::V6, uplink: None };

    fn prefix(text: &str) -> Prefix {
        text.parse().expect("a prefix")
    }

    #[test]
    fn only_another_network_replaces_a_known_address() {
        let mut results = WideVoteResults::default();
        results.note(&PATH, prefix("2001:db8:1::7/128"));

        results.note(&PATH, prefix("2001:db8:1::/56"));
        assert_eq!(results.get(&PATH), Some(prefix("2001:db8:1::7/128")));

        results.note(&PATH, prefix("2001:db8:2::/56"));
        assert_eq!(results.get(&PATH), Some(prefix("2001:db8:2::/56")));
    }

    #[test]
    fn merging_keeps_the_result_of_each_uplink() {
        let backup = DetectionPath { family: Family::V6, uplink: Some("backup".into()) };
        let [base, mut merged, mut current] = <[WideVoteResults; 3]>::default();
        merged.note(&PATH, prefix("2001:db8:1::/56"));
        current.note(&backup, prefix("2001:db8:2::/56"));

        merged.merge(&base, &current);
        assert_eq!(merged.get(&PATH), Some(prefix("2001:db8:1::/56")));
        assert_eq!(merged.get(&backup), Some(prefix("2001:db8:2::/56")));
    }
}
