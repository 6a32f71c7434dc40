//! Notes in the saved state what was read from a zone, and what was written to it.

use crate::event::{RecordEvent, RecordOutcome};
use crate::round::readable::existing_records::ExistingRecords;
use crate::round::readable::reconcile::{RecordTarget, ZoneReconciler};
use dynflare_core::plan::{KnownValues, PlannedChange};
use dynflare_core::record::RrSetKey;

impl ZoneReconciler<'_> {
    /// Forgets that Dynflare has created values which no longer exist. If they return, they belong
    /// to another program.
    pub(crate) async fn forget_deleted_values(&self, listing: &ExistingRecords, keys: &[RrSetKey]) {
        let mut needs_saving = false;
        for key in keys {
            if let Some(Ok(observed)) = listing.observed(key) {
                needs_saving |= self.state().note_observed(&self.account_rrset_key(key), observed);
            }
        }
        if needs_saving {
            self.context.round.state.save().await;
        }
    }

    /// Notes the changes that were made to a record, and returns its event.
    pub(crate) fn note_changed(&self, target: &RecordTarget, change: PlannedChange) -> RecordEvent {
        let key = &target.desired.key;
        self.set_managed_values(key, &change.after);
        self.note_options(target);
        self.state().note_change(
            &self.account_rrset_key(key),
            &change.effect,
            self.context.round.now,
        );

        let event = self.event(target.index, RecordOutcome::Changed(change.steps, change.effect));
        RecordEvent { notes: change.notes, ..event }
    }

    /// Notes the options of a record that has values, so that later changes of them are applied.
    pub(crate) fn note_options(&self, RecordTarget { index, desired, .. }: &RecordTarget) {
        if !desired.values.is_empty() && !self.is_requested(*index) {
            let record_key = self.account_rrset_key(&desired.key);
            self.context.note(|state| state.note_options(&record_key, &desired.attributes));
        }
    }

    /// Notes the values of a record that needs no change. They are new to the saved state if a run
    /// was interrupted after its write, or if another client has written them.
    pub(crate) fn note_unchanged(&self, key: &RrSetKey, existing: &KnownValues) {
        let record_key = self.account_rrset_key(key);
        let is_last_confirmed_write =
            self.state().published(&record_key) == Some(existing.managed.as_slice());
        let has_unconfirmed_values = self.state().managed_values(&record_key) != existing.managed;
        if is_last_confirmed_write && !has_unconfirmed_values {
            return;
        }

        let now = self.context.round.now;
        self.context.note(|state| state.note_found_change(&record_key, &existing.managed, now));
        self.set_managed_values(key, existing);
    }

    /// Replaces the values that the saved state knows as managed, and as created by Dynflare.
    pub(crate) fn set_managed_values(&self, key: &RrSetKey, values: &KnownValues) {
        let record_key = self.account_rrset_key(key);
        if values.managed.is_empty() && self.state().managed_values(&record_key).is_empty() {
            // A record that has never had a value needs no entry.
            return;
        }

        self.context.note(|state| state.note_known(&record_key, values, self.context.round.now));
    }
}
