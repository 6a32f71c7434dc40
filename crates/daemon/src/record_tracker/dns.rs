//! Keeps what DNS has shown about a record, and reports when visitors stop or start getting its values.

use super::RecordTracker;
use dynflare_core::dns_finding::{DnsFinding, DnsObstacle};
use dynflare_core::incident::SentNotification;
use dynflare_core::plan::PlanNote;
use dynflare_core::saved_state::{RecordWarning, SavedState};
use dynflare_report::clean::Cleaner;
use dynflare_report::event::{OutcomeSeverity, RecordEvent, RecordOutcome};
use dynflare_report::history_event::{HistoryEvent, HistoryEventDetails};
use dynflare_report::warning::dns_problem;
use dynflare_report::words;

impl RecordTracker {
    /// Saves the finding after this event. Returns what the user should be notified of.
    pub(crate) fn note_dns(
        &mut self,
        event: &RecordEvent,
        state: &mut SavedState,
        now: u64,
        cleaner: &Cleaner,
    ) -> Option<HistoryEvent> {
        let key = event.account_rrset_key();
        let earlier = state.dns_finding(&key).cloned();
        self.dns = current_finding(event, earlier.clone());

        // A resolver that fails is no reason to write the state file.
        let is_worth_saving = earlier.is_some() || self.dns != Some(DnsObstacle::NoServers.into());
        if is_worth_saving {
            state.note_dns_finding(&key, self.dns.clone());
        }

        if event.dns == Some(DnsFinding::Agrees) {
            self.status.read = Some(now);
            // The name servers have caught up after the confirmation had given up.
            self.status.confirmation.take_if(|confirmation| confirmation.has_failed());
        }

        // The start and the end of a failure have their own notifications.
        let ends_reported_failure =
            state.troubles.of(&key).is_some_and(|entry| entry.incident.known != SentNotification::Nothing);
        if self.status.condition().is_failure() || ends_reported_failure {
            return None;
        }
        let details = news(event, earlier.as_ref(), cleaner)?;
        Some(HistoryEvent::new(now, self.status.record.clone(), details))
    }
}

/// The finding of this event, or the earlier one if it still applies.
fn current_finding(event: &RecordEvent, earlier: Option<DnsFinding>) -> Option<DnsFinding> {
    if event.dns == Some(DnsObstacle::NotAsked.into()) {
        return None;
    }
    if event.dns.is_some() {
        return event.dns.clone();
    }

    match (&event.outcome, earlier?) {
        (RecordOutcome::Unchanged(values), earlier) if !values.is_empty() => Some(earlier),
        (RecordOutcome::Changed(..), earlier) => survives_change(event, &earlier).then_some(earlier),
        // The record has no address any more.
        (outcome, _) if outcome.severity() == OutcomeSeverity::UpToDate => None,
        // The failed update may have been for a new address.
        (_, DnsFinding::Agrees) => None,
        (_, earlier) => Some(earlier),
    }
}

/// Whether a finding is about the network or the name, and not about the values.
fn survives_change(event: &RecordEvent, finding: &DnsFinding) -> bool {
    match finding {
        DnsFinding::Unknown { reason: DnsObstacle::Proxy } => event.is_proxied() == Some(true),
        DnsFinding::Unknown { .. } => true,
        DnsFinding::Agrees | DnsFinding::Publishing { .. } | DnsFinding::Differs(_) => false,
    }
}

fn news(event: &RecordEvent, earlier: Option<&DnsFinding>, cleaner: &Cleaner) -> Option<HistoryEventDetails> {
    let is_repaired =
        matches!(event.dns, Some(DnsFinding::Agrees | DnsFinding::Unknown { reason: DnsObstacle::Proxy }));

    match (earlier.and_then(DnsFinding::difference), dns_problem(event, cleaner)) {
        (Some(_), Some(_)) => None,
        (None, Some(RecordWarning { cause, hint, .. })) => Some(HistoryEventDetails::Warning { cause, hint }),
        (Some(earlier), None) if is_repaired => Some(HistoryEventDetails::Recovered { since: earlier.since }),
        (_, None) => {
            let correction = event.notes.iter().find(|note| matches!(note, PlanNote::Overwritten { .. }))?;
            let cause = format!("{}; the update was sent again", words::note(correction, cleaner)?);
            Some(HistoryEventDetails::Warning { cause, hint: None })
        }
    }
}
