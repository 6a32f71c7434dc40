//! Brings the saved state up to date after a write that has certainly failed, completely or in
//! part.

use crate::event::{ApplyProgress, RecordEvent, RecordOutcome, changed_attributes};
use crate::round::desired::target::RecordTarget;
use crate::round::readable::refused_writes::QuotaWrite;
use crate::round::readable::zone::ReadableZone;
use crate::round::readable::{publication, saved_results};
use dynflare_core::desired::DriftPolicy;
use dynflare_core::fault::{Fault, FaultClass};
use dynflare_core::plan::PlannedChange;

/// A write that has certainly failed.
pub(super) struct FailedWrite<'a> {
    pub(super) target: &'a RecordTarget<'a>,
    pub(super) change: &'a PlannedChange,
    /// The change of the previous attempt, whose result was unclear.
    pub(super) unclear_change: Option<&'a PlannedChange>,
    /// The values that were saved as intended for this write.
    pub(super) newly_intended: &'a [String],
    /// For each step of the change, whether it has succeeded.
    pub(super) step_results: &'a [bool],
}

impl FailedWrite<'_> {
    /// Whether some of its steps have succeeded.
    pub(super) fn is_partial(&self) -> bool {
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

    /// Notes what remains of it, and returns its event.
    pub(super) fn note(&self, zone: &ReadableZone, mut fault: Fault) -> RecordEvent {
        let record = self.target.record;

        // If the zone needs publishing, the intended values stay, because they remind later rounds
        // of that.
        if publication::publisher(zone).is_none() {
            zone.context.state().forget_intended(&record.account_rrset_key(), self.newly_intended);
        }
        if self.is_partial() {
            saved_results::set_managed_values(record, &self.change.after_some(self.step_results));
        }

        // Notes rejected options as handled, so that the next round updates the address without
        // them.
        if fault.class == FaultClass::Invalid && self.changes_unenforced_options() {
            saved_results::note_options(self.target);

            // A task that fails is not saved, so no check continues it.
            if !record.round().state.is_for_task {
                let remedy = fault.hint.as_deref().unwrap_or(fault.class.remedy());
                fault.hint = Some(format!(
                    "{remedy}; the next check updates the record without the changed options"
                ));
            }
        }

        let mut event = record.event(RecordOutcome::Failed(fault, self.progress()));
        QuotaWrite { zone, target: self.target, change: self.change }.note_failure(&mut event);
        event
    }
}
