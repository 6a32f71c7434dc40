//! What the saved state shows about a write of a record set that was not finished.
//!
//! Before a write, the managed values that exist are saved as published, and those after it as
//! intended. The write is finished when its result replaces both. Until then, each of its requests
//! may or may not have had an effect.

use crate::desired::DesiredRrSet;
use crate::plan::{KnownValues, PlannedChange};
use crate::record::{AccountRrSetKey, RrSet};
use crate::saved_state::SavedState;
use alloc::string::String;
use alloc::vec::Vec;
use core::slice;

/// A replacement that has created new values, but not deleted all old ones. Many APIs need two
/// requests for that.
#[derive(Default)]
pub(crate) struct HalfReplacement {
    /// The new values that exist.
    pub(crate) added: Vec<String>,
    /// The undesired values that only exist because the replacement was interrupted. An old value
    /// and its successor stand for one record, so one of them may be deleted, even if Dynflare did
    /// not create the record.
    pub(crate) redundant: Vec<String>,
}

impl SavedState {
    /// Notes the managed values that exist before a set is written, including one that is taken
    /// over.
    pub(super) fn note_replaced(&mut self, key: &AccountRrSetKey, change: &PlannedChange) {
        let (PlannedChange { before, after, .. }, managed) = (change, self.managed_values(key));
        let entry = self.entry_mut(key);
        let is_repeated = entry.intended == after.managed
            && before.managed.iter().all(|value| managed.contains(value));
        if is_repeated {
            return;
        }
        entry.published.clone_from(&before.managed);
        entry.created.clone_from(&before.created);
        entry.intended.retain(|value| !before.managed.contains(value));
        entry.taken_over = !before.are_all_created() || !after.are_all_created();
    }

    /// What an interrupted replacement has left in a set.
    pub(crate) fn half_replacement(
        &self,
        key: &AccountRrSetKey,
        set: &RrSet,
        desired: &DesiredRrSet,
    ) -> HalfReplacement {
        let Some(entry) = self.rrsets.get(key) else { return HalfReplacement::default() };
        let exists = |value: &&String| set.contains_all(slice::from_ref(value));
        let only_in = |values: &[String], others: &[String]| -> Vec<String> {
            values.iter().filter(|value| !others.contains(value)).filter(exists).cloned().collect()
        };
        let added = only_in(&entry.intended, &entry.published);
        let old = only_in(&entry.published, &entry.intended);
        if added.is_empty() || old.is_empty() {
            return HalfReplacement::default();
        }
        // The write does not change the number of records that Dynflare did not create.
        let KnownValues { managed, created } = self.known_rrset_values(key);
        let is_protected = |value: &&String| !created.contains(value);
        let protected = entry.published.iter().filter(is_protected).count();
        let excess = only_in(&managed, &created).len().saturating_sub(protected);
        let undesired = added.iter().chain(&old).filter(|value| !desired.contains_value(value));
        HalfReplacement {
            redundant: undesired.filter(is_protected).take(excess).cloned().collect(),
            added,
        }
    }

    /// The managed values before a write that was not finished. `None` if `existing`, the managed
    /// values that were read, are the noted result of the last write.
    pub fn values_before_unfinished_write(
        &self,
        key: &AccountRrSetKey,
        existing: &[String],
    ) -> Option<&[String]> {
        let entry = self.rrsets.get(key)?;
        // A deletion has no intended values.
        let is_any_deleted = entry.published.iter().any(|value| !existing.contains(value));
        (is_any_deleted || !entry.intended.is_empty()).then_some(&entry.published)
    }

    /// Whether a write was started, and has neither succeeded nor certainly failed.
    pub fn has_unfinished_write(&self, key: &AccountRrSetKey) -> bool {
        self.rrsets.get(key).is_some_and(|entry| !entry.intended.is_empty())
    }

    /// Whether the provider has accepted the creation of a set, but has never listed it.
    pub fn is_never_listed(&self, key: &AccountRrSetKey) -> bool {
        self.push_repeats(key).is_never_listed
    }

    /// Notes whether that is the case.
    pub fn note_never_listed(&mut self, key: &AccountRrSetKey, is_never_listed: bool) {
        self.entry_mut(key).repeats.is_never_listed = is_never_listed;
    }

    /// Notes which values Dynflare has created with a write that is confirmed, but not published.
    /// It stays unfinished.
    pub fn note_unpublished(&mut self, key: &AccountRrSetKey, written: &KnownValues) {
        let entry = self.entry_mut(key);
        entry.created.clone_from(&written.created);
        entry.taken_over = true;
    }
}
