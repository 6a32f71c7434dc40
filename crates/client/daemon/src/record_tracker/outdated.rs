//! Warns the user once when a record becomes outdated.
//!
//! If the machine loses IPv6, the AAAA record of a name keeps its last address. No update fails, so
//! no incident starts, but visitors with IPv6 get an address that leads nowhere.

use crate::record_tracker::RecordTracker;
use dynflare_core::saved_state::SavedState;
use dynflare_messages::clean::Cleaner;
use dynflare_report::event::{RecordEvent, RecordOutcome};
use dynflare_report::history_event::{HistoryEvent, HistoryEventDetails};
use dynflare_report::status::RecordCondition;
use dynflare_report::warning::outdated_warning;

impl RecordTracker {
    /// Returns the warning if the record is outdated, and the user does not know that yet. The
    /// status must have the outcome of this event.
    pub(crate) fn note_outdated(
        &self,
        event: &RecordEvent,
        state: &mut SavedState,
        now: u64,
        cleaner: &Cleaner,
    ) -> Option<HistoryEvent> {
        let key = event.account_rrset_key();
        if ends_loss(event) {
            state.forget_outdated_warning(&key);
        }

        let RecordOutcome::LeftOver(family, ..) = event.outcome else { return None };
        let is_outdated = self.status.condition() == RecordCondition::Outdated;
        if !is_outdated || !state.note_outdated_warning(&key, now) {
            return None;
        }

        let warning = outdated_warning(event, family).cleaned(cleaner);
        let details = HistoryEventDetails::Warning {
            cause: warning.cause,
            hint: warning.hint.map(String::from),
        };
        Some(HistoryEvent::new(now, self.status.record.clone(), details))
    }
}

/// Whether the record has an address again, even if it cannot be published yet, or has no values.
fn ends_loss(event: &RecordEvent) -> bool {
    match event.outcome {
        RecordOutcome::Unchanged(_)
        | RecordOutcome::Changed(..)
        | RecordOutcome::Absent(_)
        | RecordOutcome::LeftAlone(_) => true,
        RecordOutcome::LeftOver(..) => false,
        _ => !event.desired_values().is_empty(),
    }
}
