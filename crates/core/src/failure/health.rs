//! The failures in the saved state.
//!
//! Every report reads them, and only the crate `dynflare-check` changes them. The saved state keeps
//! them private, and Clippy forbids [`SavedState::health_mut`](crate::saved_state::SavedState)
//! everywhere else.

use crate::Timestamp;
use crate::failure::incident::Incidents;
use crate::failure::problem::OpenProblems;
use crate::record::AccountRrSetKey;
use crate::serialization::map_changes::apply_changes;
use alloc::collections::BTreeMap;

/// What fails, and what the user has been told about it.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Health {
    /// The records that fail.
    pub incidents: Incidents,
    /// Why they fail, and what else does not work.
    pub problems: OpenProblems,
    /// The records about which the user was warned, because they keep an address that is gone.
    /// `left_over` cannot tell that: every failed check resets it, so one loss of IPv6 would cause
    /// a new warning after each outage.
    pub(crate) outdated_warnings: BTreeMap<AccountRrSetKey, OutdatedWarning>,
}

/// A warning that was sent.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub(crate) struct OutdatedWarning {
    /// Since when the record has been outdated.
    pub(crate) at: Timestamp,
}

impl Health {
    /// Notes that the user is warned about an outdated record. Returns whether this is the first
    /// warning since the record has lost its address.
    pub fn note_outdated_warning(&mut self, key: &AccountRrSetKey, since: Timestamp) -> bool {
        let is_first = !self.outdated_warnings.contains_key(key);
        if is_first {
            self.outdated_warnings.insert(key.clone(), OutdatedWarning { at: since });
        }
        is_first
    }

    /// Notes that a record has an address again, or no values, so that the next loss is reported.
    pub fn forget_outdated_warning(&mut self, key: &AccountRrSetKey) {
        self.outdated_warnings.remove(key);
    }

    /// Whether later processes would report the same with both.
    pub(crate) fn is_equivalent_to(&self, other: &Self) -> bool {
        let Self { incidents, problems, outdated_warnings } = self;

        incidents.has_same_notifications(&other.incidents)
            && incidents.has_same_outdated_records(&other.incidents)
            && problems.is_equivalent_to(&other.problems)
            && *outdated_warnings == other.outdated_warnings
    }

    /// Applies the changes between `before` and `after`.
    pub(crate) fn merge(&mut self, before: &Self, after: &Self) {
        let Self { incidents, problems, outdated_warnings } = self;

        apply_changes(&mut incidents.0, &before.incidents.0, &after.incidents.0);
        problems.merge(&before.problems, &after.problems);
        apply_changes(outdated_warnings, &before.outdated_warnings, &after.outdated_warnings);
    }
}
