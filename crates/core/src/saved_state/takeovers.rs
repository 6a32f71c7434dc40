//! The addresses that Dynflare has replaced, although they were not its own.
//!
//! A user mistypes a hostname, and Dynflare takes over the record of their rented server. Days
//! later, they remove the hostname, and need that server's address to repair the record.

use crate::Timestamp;
use crate::address::is_local_address;
use crate::plan::{PlanNote, PlannedChange};
use crate::record::AccountRrSetKey;
use crate::saved_state::SavedState;
use core::net::IpAddr;

/// The public address that a record had when Dynflare last took it over.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub struct ReplacedAddress {
    /// The address.
    pub address: IpAddr,
    /// When it was replaced.
    pub at: Timestamp,
}

impl SavedState {
    /// Notes the address of another machine, if this change has replaced one. Must be called before
    /// the new values are noted.
    pub fn note_takeover(&mut self, key: &AccountRrSetKey, change: &PlannedChange, now: Timestamp) {
        if !key.key.rtype.is_address() || change.effect.added.is_empty() {
            return;
        }

        // Before a whole set is written, its adopted value is already saved as managed.
        let managed = self.managed_values(key);
        let is_adopted = |value: &str| {
            let mut notes = change.notes.iter();
            notes.any(|note| matches!(note, PlanNote::Adopted(adopted) if adopted.content == value))
        };
        let removed = change.effect.removed.iter();
        let foreign = removed.filter(|value| !managed.contains(value) || is_adopted(value));

        let mut addresses = foreign.filter_map(|value| value.parse::<IpAddr>().ok());
        let is_of_other_machine = |address: &IpAddr| {
            !is_local_address(*address) && self.unlisted.replaced_at(*address).is_none()
        };
        if let Some(address) = addresses.find(is_of_other_machine) {
            self.shared.takeovers.insert(key.clone(), ReplacedAddress { address, at: now });
        }
    }

    /// The address from which a record was taken over, until the record is deleted.
    pub fn replaced_address(&self, key: &AccountRrSetKey) -> Option<ReplacedAddress> {
        self.shared.takeovers.get(key).copied()
    }
}
