//! Warns the user once when a record becomes outdated, and reports when that has ended.
//!
//! If the machine loses IPv6, the AAAA record of a name keeps its last address. No update fails, so
//! no incident starts, but visitors with IPv6 get an address that leads nowhere. If the same
//! address returns, the record needs no change, so nothing else would tell the user.

use crate::record_tracker::{RecordTracker, has_notified_incident};
use crate::saved_health::health;
use dynflare_core::Timestamp;
use dynflare_core::saved_state::SavedState;
use dynflare_messages::clean::Cleaner;
use dynflare_report::cause::absence_reason;
use dynflare_report::event::{RecordEvent, RecordOutcome};
use dynflare_report::history_event::{HistoryEvent, HistoryEventDetails};
use dynflare_report::status::RecordCondition;
use dynflare_report::warning::outdated_warning;

impl RecordTracker {
    /// Returns the warning if the record is outdated, and the user does not know that yet, or the
    /// recovery after that warning. The status must have the outcome of this event.
    /// `has_other_news` says whether a change or a finding in DNS is reported for it.
    pub(crate) fn note_outdated(
        &self,
        event: &RecordEvent,
        has_other_news: bool,
        state: &mut SavedState,
        now: Timestamp,
        cleaner: &Cleaner,
    ) -> Option<HistoryEvent> {
        let key = event.account_rrset_key();
        if ends_loss(event, self.is_harmless_failure(event, state)) {
            let since = state.outdated_warning_time(&key)?;
            health(state).forget_outdated_warning(&key);

            let has_address = event.outcome.is_unchanged() || event.outcome.is_changed();
            // A notified failure has its own recovery.
            let is_reported = has_other_news || has_notified_incident(state, &key);
            if !has_address || is_reported || self.dns.error().is_some() {
                return None;
            }
            return Some(self.recovery_event(now, since));
        }

        let RecordOutcome::LeftOver(family, ..) = event.outcome else { return None };
        let is_outdated = self.status.condition() == RecordCondition::Outdated;
        let since = state.left_over_since(&key).unwrap_or(now);
        if !is_outdated || !health(state).note_outdated_warning(&key, since) {
            return None;
        }

        let warning = outdated_warning(event, family).cleaned(cleaner);
        let details = HistoryEventDetails::Warning {
            cause: warning.cause,
            hint: warning.hint.map(String::from),
            left_behind: None,
        };
        let short_cause = Some(cleaner.clean(&absence_reason(event, family)));
        Some(HistoryEvent {
            short_cause,
            ..HistoryEvent::new(now, self.status.record.clone(), details)
        })
    }
}

/// Whether the record has an address again, even if it cannot be published yet, or has no values.
/// If the same address returns during a brief failure, the loss only ends with that failure.
fn ends_loss(event: &RecordEvent, is_harmless_failure: bool) -> bool {
    match event.outcome {
        RecordOutcome::Unchanged(_)
        | RecordOutcome::Changed(..)
        | RecordOutcome::Absent(_)
        | RecordOutcome::LeftAlone(_) => true,
        RecordOutcome::LeftOver(..) => false,
        _ => !event.desired_values().is_empty() && !is_harmless_failure,
    }
}
