//! What is stored about a record in DNS.

use crate::record::AccountRrSetKey;
use crate::saved_state::SavedState;
use crate::saved_state::dns_finding::{DnsFinding, DnsObstacle};
use crate::saved_state::dns_state::DnsState;

impl SavedState {
    /// What DNS has last shown about a record set.
    pub fn dns_finding(&self, key: &AccountRrSetKey) -> Option<&DnsFinding> {
        self.dns.get(key)
    }

    /// The finding with all that the next check needs.
    pub fn dns_state(&self, key: &AccountRrSetKey) -> DnsState {
        let mut state = self.dns_states.get(key).cloned().unwrap_or_default();
        state.finding = self.dns.get(key).cloned();
        state
    }

    /// Replaces it.
    pub fn note_dns_state(&mut self, key: &AccountRrSetKey, mut state: DnsState) {
        match state.finding.take() {
            None | Some(DnsFinding::Unknown { reason: DnsObstacle::NotAsked }) => {
                self.dns.remove(key)
            }
            Some(finding) => self.dns.insert(key.clone(), finding),
        };

        if state == DnsState::default() {
            self.dns_states.remove(key);
        } else {
            self.dns_states.insert(key.clone(), state);
        }
    }

    /// Applies the changes between `before` and `after`.
    pub(super) fn merge_dns(&mut self, before: &Self, after: &Self) {
        for key in before.dns_keys().chain(after.dns_keys()) {
            let state = after.dns_state(key);
            if before.dns_state(key) != state {
                self.note_dns_state(key, state);
            }
        }
    }

    /// Whether later processes would report the same about DNS with both states.
    pub(super) fn has_same_dns(&self, other: &Self) -> bool {
        let essence = |state: &Self, key| state.dns_states.get(key).and_then(DnsState::essence);
        let mut keys = self.dns_states.keys().chain(other.dns_states.keys());
        self.dns == other.dns && keys.all(|key| essence(self, key) == essence(other, key))
    }

    fn dns_keys(&self) -> impl Iterator<Item = &AccountRrSetKey> {
        self.dns.keys().chain(self.dns_states.keys())
    }
}
