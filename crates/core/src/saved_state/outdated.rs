//! The records about which the user was warned, because they keep an address that is gone.
//!
//! `left_over` cannot tell that: every failed check resets it, so one loss of IPv6 would cause a
//! new warning after each outage.

use crate::Timestamp;
use crate::record::AccountRrSetKey;
use crate::saved_state::SavedState;

/// A warning that was sent.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub(super) struct OutdatedWarning {
    /// Since when the record has been outdated.
    at: Timestamp,
}

impl SavedState {
    /// Notes that the user is warned about an outdated record. Returns whether this is the first
    /// warning since the record has lost its address.
    pub fn note_outdated_warning(&mut self, key: &AccountRrSetKey, since: Timestamp) -> bool {
        let is_first = !self.outcomes.outdated_warnings.contains_key(key);
        if is_first {
            self.outcomes.outdated_warnings.insert(key.clone(), OutdatedWarning { at: since });
        }
        is_first
    }

    /// Since when a record has been outdated if the user was warned about that.
    pub fn outdated_warning_time(&self, key: &AccountRrSetKey) -> Option<Timestamp> {
        self.outcomes.outdated_warnings.get(key).map(|warning| warning.at)
    }

    /// Notes that a record has an address again, or no values, so that the next loss is reported.
    pub fn forget_outdated_warning(&mut self, key: &AccountRrSetKey) {
        self.outcomes.outdated_warnings.remove(key);
    }
}
