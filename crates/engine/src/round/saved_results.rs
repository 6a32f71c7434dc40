//! Notes in the saved state what was read from a zone, and what was written to it.

use super::existing_records::ExistingRecords;
use super::reconcile::{RecordTarget, ZoneReconciler};
use crate::event::{RecordEvent, RecordOutcome};
use dynflare_core::plan::{KnownValues, PlannedChange};
use dynflare_core::record::RrSetKey;

impl ZoneReconciler<'_> {
    /// Notes which of the managed values exist.
    pub(super) async fn note_observed(&self, listing: &ExistingRecords, keys: &[RrSetKey]) {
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
    pub(super) fn note_changed(&self, target: &RecordTarget, change: PlannedChange) -> RecordEvent {
        let key = &target.desired.key;
        self.note_known(key, &change.after);
        self.note_options(target);
        self.state().note_change(&self.account_rrset_key(key), &change.effect, self.context.round.now);

        let event = self.event(target.index, RecordOutcome::Changed(change.steps, change.effect));
        RecordEvent { notes: change.notes, ..event }
    }

    /// Notes the options of a record that has values, so that later changes of them are applied.
    pub(super) fn note_options(&self, RecordTarget { index, desired, .. }: &RecordTarget) {
        if !desired.values.is_empty() && !self.is_requested(*index) {
            let record_key = self.account_rrset_key(&desired.key);
            self.context.note(|state| state.note_options(&record_key, &desired.attributes));
        }
    }

    /// Notes the managed values of a record that needs no change, if they differ from the saved ones.
    pub(super) fn note_found(&self, key: &RrSetKey, known: &KnownValues) {
        let record_key = self.account_rrset_key(key);
        // The managed values also contain those that were only intended, which reading has now confirmed or disproved.
        let is_saved = {
            let state = self.state();
            state.published(&record_key) == Some(known.managed.as_slice())
                && state.managed_values(&record_key) == known.managed
        };
        if !is_saved {
            self.context
                .note(|state| state.note_found_change(&record_key, &known.managed, self.context.round.now));
            self.note_known(key, known);
        }
    }

    /// Notes which values are managed, and which of them Dynflare has created.
    pub(super) fn note_known(&self, key: &RrSetKey, known: &KnownValues) {
        let record_key = self.account_rrset_key(key);
        if !known.managed.is_empty() || !self.state().managed_values(&record_key).is_empty() {
            self.context.note(|state| state.note_known(&record_key, known, self.context.round.now));
        }
    }
}
