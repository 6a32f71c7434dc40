//! Brings the saved state up to date after a write that has certainly failed, completely or in
//! part.

use crate::event::{ApplyProgress, RecordEvent, RecordOutcome, changed_attributes};
use crate::round::readable::reconcile::{RecordTarget, ZoneReconciler};
use dynflare_core::desired::DriftPolicy;
use dynflare_core::fault::{Fault, FaultClass};
use dynflare_core::plan::PlannedChange;

/// A write that has certainly failed.
pub(crate) struct FailedWrite<'a> {
    pub(crate) target: &'a RecordTarget,
    pub(crate) change: &'a PlannedChange,
    /// The change of the previous attempt, whose result was unclear.
    pub(crate) unclear_change: Option<&'a PlannedChange>,
    /// The values that were saved as intended for this write.
    pub(crate) newly_intended: &'a [String],
    /// For each step of the change, whether it has succeeded.
    pub(crate) step_results: &'a [bool],
}

impl FailedWrite<'_> {
    /// Whether some of its steps have succeeded.
    pub(crate) fn is_partial(&self) -> bool {
        self.step_results.contains(&true)
    }

    /// How much of the record this round has changed.
    fn progress(&self) -> ApplyProgress {
        // After an unclear write, the record was listed and planned again. If the plans differ,
        // that write has changed something.
        let had_effect =
            self.unclear_change.is_some_and(|previous| previous.steps != self.change.steps);
        if self.is_partial() || had_effect {
            ApplyProgress::Partial
        } else {
            ApplyProgress::Nothing
        }
    }

    /// Whether it changes options, such as a TTL, of a record without `enforce`.
    fn changes_unenforced_options(&self) -> bool {
        self.target.desired.on_drift == DriftPolicy::Leave
            && changed_attributes(&self.change.steps).is_some()
    }
}

impl ZoneReconciler<'_> {
    /// Notes what remains of a write, and returns its event.
    pub(crate) fn note_failed_write(
        &self,
        write: &FailedWrite<'_>,
        mut fault: Fault,
    ) -> RecordEvent {
        let key = &write.target.desired.key;

        // If the zone needs publishing, the intended values stay, because they remind later rounds
        // of that.
        if self.publisher().is_none() {
            self.state().forget_intended(&self.account_rrset_key(key), write.newly_intended);
        }
        if write.is_partial() {
            self.set_managed_values(key, &write.change.after_some(write.step_results));
        }

        // Notes rejected options as handled, so that the next round updates the address without
        // them.
        if fault.class == FaultClass::Invalid && write.changes_unenforced_options() {
            self.note_options(write.target);

            // A task that fails is not saved, so no check continues it.
            if !self.context.round.state.is_for_task {
                let remedy = fault.hint.as_deref().unwrap_or(fault.class.remedy());
                fault.hint = Some(format!(
                    "{remedy}; the next check updates the record without the changed options"
                ));
            }
        }

        self.event(write.target.index, RecordOutcome::Failed(fault, write.progress()))
    }
}
