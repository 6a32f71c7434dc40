//! What is stored about a record in DNS.

use crate::record::AccountRrSetKey;
use crate::saved_state::SavedState;
use crate::saved_state::dns_finding::{DnsFinding, DnsObstacle};
use crate::saved_state::dns_state::DnsState;
use crate::saved_state::groups::RecordMap;

/// The [`DnsState`] of each record. The file has the findings in a list of their own.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct DnsStates {
    pub(super) findings: RecordMap<DnsFinding>,
    /// Without their findings.
    pub(super) states: RecordMap<DnsState>,
}

impl DnsStates {
    pub(super) fn get(&self, key: &AccountRrSetKey) -> DnsState {
        let mut state = self.states.get(key).cloned().unwrap_or_default();
        state.finding = self.findings.get(key).cloned();
        state
    }

    pub(super) fn put(&mut self, key: &AccountRrSetKey, mut state: DnsState) {
        match state.finding.take() {
            None | Some(DnsFinding::Unknown { reason: DnsObstacle::NotAsked }) => {
                self.findings.remove(key)
            }
            Some(finding) => self.findings.insert(key.clone(), finding),
        };

        if state == DnsState::default() {
            self.states.remove(key);
        } else {
            self.states.insert(key.clone(), state);
        }
    }

    /// Applies the changes between `before` and `after`. A finding stays together with its state.
    pub(super) fn merge(&mut self, before: &Self, after: &Self) {
        for key in before.keys().chain(after.keys()) {
            let state = after.get(key);
            if before.get(key) != state {
                self.put(key, state);
            }
        }
    }

    pub(super) fn retain(&mut self, is_needed: impl Fn(&AccountRrSetKey) -> bool) {
        self.findings.retain(|key, _| is_needed(key));
        self.states.retain(|key, _| is_needed(key));
    }

    /// Whether later processes would report the same about DNS with both.
    pub(super) fn is_equivalent_to(&self, other: &Self) -> bool {
        let essence = |dns: &Self, key| dns.states.get(key).and_then(DnsState::essence);
        let mut keys = self.states.keys().chain(other.states.keys());
        self.findings == other.findings && keys.all(|key| essence(self, key) == essence(other, key))
    }

    fn keys(&self) -> impl Iterator<Item = &AccountRrSetKey> {
        self.findings.keys().chain(self.states.keys())
    }
}

impl SavedState {
    /// What DNS has last shown about a record set.
    pub fn dns_finding(&self, key: &AccountRrSetKey) -> Option<&DnsFinding> {
        self.local.dns.findings.get(key)
    }

    /// The finding with all that the next check needs.
    pub fn dns_state(&self, key: &AccountRrSetKey) -> DnsState {
        self.local.dns.get(key)
    }

    /// Replaces it.
    pub fn note_dns_state(&mut self, key: &AccountRrSetKey, state: DnsState) {
        self.local.dns.put(key, state);
    }
}
