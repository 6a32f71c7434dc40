//! Saves what DNS has shown about a record, and creates the events for its news.

use crate::record_tracker::{RecordTracker, has_notified_incident};
use dynflare_core::Timestamp;
use dynflare_core::plan::PlanNote;
use dynflare_core::saved_state::SavedState;
use dynflare_core::saved_state::dns_finding::{DnsFinding, DnsObstacle};
use dynflare_core::saved_state::dns_state::{DnsNews, DnsState};
use dynflare_messages::clean::Cleaner;
use dynflare_report::event::RecordEvent;
use dynflare_report::history_event::{HistoryEvent, HistoryEventDetails};
use dynflare_report::warning::dns_problem;
use dynflare_report::words;

impl RecordTracker {
    /// Since when visitors have got other values than the provider has, if that is an error.
    pub(crate) fn dns_error_since(&self) -> Option<Timestamp> {
        self.dns.error().map(|error| error.since)
    }

    /// Saves the state after this event. Returns what the user should be notified of.
    pub(crate) fn note_dns(
        &mut self,
        event: &RecordEvent,
        state: &mut SavedState,
        now: Timestamp,
        cleaner: &Cleaner,
    ) -> Option<HistoryEvent> {
        let key = event.account_rrset_key();
        let Some(mut dns) = event.dns.state().cloned() else {
            self.dns = state.dns_state(&key);
            return None;
        };

        if event.dns.has_answers() && dns.finding() == Some(&DnsFinding::Agrees) {
            self.status.read = Some(now);
        }
        if is_confirmation_outdated(event) {
            let is_confirm_off = dns.finding() == Some(&DnsObstacle::NotAsked.into());
            self.status
                .confirmation
                .take_if(|confirmation| is_confirm_off || confirmation.has_failed());
        }

        // The news wait during a failure. If that was notified, the notification of its end
        // includes them.
        let is_failing = self.status.condition().is_failure();
        let ends_notified_failure = has_notified_incident(state, &key);
        let details = if is_failing { None } else { take_news(&mut dns, event, cleaner) };

        state.note_dns_state(&key, dns);
        self.dns = state.dns_state(&key);

        let details = if ends_notified_failure { None } else { details };
        Some(HistoryEvent::new(now, self.status.record.clone(), details?))
    }

    /// Saves the state after this event, and leaves its news to the next check.
    pub(crate) fn note_dns_without_news(&mut self, event: &RecordEvent, state: &mut SavedState) {
        let key = event.account_rrset_key();
        if let Some(mut dns) = event.dns.state().cloned() {
            dns.restore_news(&state.dns_state(&key));
            state.note_dns_state(&key, dns);
        }
        self.dns = state.dns_state(&key);
    }
}

/// Whether the name servers have caught up since the last change, or cannot show the record.
fn is_confirmation_outdated(event: &RecordEvent) -> bool {
    match event.dns.finding() {
        Some(DnsFinding::Agrees) => event.dns.has_answers(),
        Some(DnsFinding::Unknown { reason }) => {
            matches!(reason, DnsObstacle::NotAsked | DnsObstacle::NotPublic)
        }
        Some(DnsFinding::Publishing { .. } | DnsFinding::Differs(_)) | None => false,
    }
}

fn take_news(
    dns: &mut DnsState,
    event: &RecordEvent,
    cleaner: &Cleaner,
) -> Option<HistoryEventDetails> {
    match dns.take_news() {
        Some(DnsNews::Problem) => {
            let problem = dns_problem(event, cleaner)?;
            Some(HistoryEventDetails::Warning {
                cause: problem.cause,
                hint: problem.hint.map(|hint| hint.steps().to_owned()),
                left_behind: None,
            })
        }
        Some(DnsNews::Recovered { since }) => {
            Some(HistoryEventDetails::Recovered { since, skipped: false, left_alone: false })
        }
        // The record was overwritten and sent again. If it has an error or a warning about DNS,
        // that message already says so.
        None if dns.is_working() && dns.warning().is_none() => {
            let correction =
                event.notes.iter().find(|note| matches!(note, PlanNote::Overwritten { .. }))?;
            let cause = format!("{}; the update was sent again", words::note(correction, cleaner)?);
            let hint =
                "if this happens again, stop other devices that update this hostname".to_owned();
            Some(HistoryEventDetails::warning(cause, Some(hint)))
        }
        None => None,
    }
}
