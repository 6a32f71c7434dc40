//! Stores the outcome of each record, and passes its changes to the log and the notifications.

use crate::recorder::RecordNews;
use crate::run::Daemon;
use dynflare_core::scheduler::{AttemptOutcome, DaemonEvent, Scheduler};
use dynflare_report::address_notes;
use dynflare_report::event::{LogEvent, RecordEvent, RecordOutcome};
use dynflare_report::history_event::HistoryEvent;
use dynflare_report::status::RecordState;
use dynflare_round_setup::note_requester;
use std::collections::BTreeMap;

impl Daemon {
    /// Stores the outcomes of records, whether they are late or not, and reports changes. If the
    /// address detection of a record `was_interrupted`, a missing agreement does not count as a
    /// failure.
    pub(super) fn store_results(
        &mut self,
        events: Vec<RecordEvent>,
        was_interrupted: impl Fn(&Scheduler, usize) -> bool,
    ) -> BTreeMap<usize, AttemptOutcome> {
        let now = self.clock.now().wall;
        let mut endings = BTreeMap::new();
        let mut news = Vec::new();
        for mut event in events {
            // The record may have been removed from the configuration.
            let Some(&record) = self.recorder.positions.get(&event.account_rrset_key()) else {
                continue;
            };
            // Like an interrupted detection, this is no failure. A round with the new configuration
            // follows.
            if event.write.is_superseded {
                endings.insert(record, AttemptOutcome::NotAgreed);
                continue;
            }

            self.check_writer(&mut event);
            note_requester(&mut event, &self.settings.records[record]);
            self.recorder.note_wait(record, &mut event, now);
            let outcome = self.recorder.records[record].note_attempt(&event);
            endings.insert(record, outcome);
            if outcome == AttemptOutcome::NotAgreed
                && was_interrupted(&self.recorder.scheduler, record)
            {
                continue;
            }
            news.extend(self.store_result(record, event, outcome, now));
        }

        // Together, so that the history is only written once.
        self.publish_events(&news);
        endings
    }

    /// Stores one outcome, and queues its lines for the log. Returns its events for the history.
    fn store_result(
        &mut self,
        record: usize,
        event: RecordEvent,
        outcome: AttemptOutcome,
        now: u64,
    ) -> Vec<HistoryEvent> {
        if matches!(event.outcome, RecordOutcome::Unchanged(_) | RecordOutcome::Changed(..)) {
            self.check_credential(record);
        }

        address_notes::saving::note_event(
            &mut self.state.lock(),
            &event,
            &self.settings.records[record],
            &self.settings,
            &self.cleaner,
        );
        let had_result = self.recorder.records[record].status.state != RecordState::New;
        let RecordNews { is_new, changes, mut warnings, dns, outdated } =
            self.recorder.note_result(record, &event, &mut self.state.lock(), now, &self.cleaner);
        warnings.extend(dns);
        if !changes.is_empty() {
            self.start_confirmation(record, &event);
        }

        // The outcome does not show a new address that the provider already had. Before the
        // first result, the log has no previous one to correct.
        if event.outcome.is_unchanged() && had_result {
            let log_event = |change| (record, LogEvent::Incident(Box::new(change)));
            self.unreported.extend(changes.iter().cloned().map(log_event));
        }

        let mut news = changes;
        news.extend(warnings.iter().cloned());
        news.extend(outdated);

        // The replica that makes a pending change logs it.
        if outcome != AttemptOutcome::LeftToWriter {
            let log_event = if is_new { LogEvent::Record } else { LogEvent::RepeatedProblem };
            self.unreported.push((record, log_event(Box::new(event))));
        }
        // Otherwise, the error already says the same.
        if outcome.is_up_to_date() {
            let log_event = |warning| (record, LogEvent::Incident(Box::new(warning)));
            self.unreported.extend(warnings.into_iter().map(log_event));
        }
        news
    }

    /// Starts to wait until the name servers return a changed record, if it is in public DNS.
    fn start_confirmation(&mut self, record: usize, event: &RecordEvent) {
        let managed = &self.setup.records[record];
        if managed.is_compared_with_dns
            && self.setup.is_in_dns(managed)
            && let Some(result) =
                self.confirmations.start(&self.settings, self.setup.network(), event)
        {
            self.recorder.note_confirmation(&event.account_rrset_key(), result);
        }
    }

    /// Stores the outcomes of slow providers.
    pub(super) fn store_late_results(&mut self, events: Vec<RecordEvent>) -> DaemonEvent {
        self.round_report_due = true;
        // If a later round has skipped a record, "not agreed" is outdated, and another round
        // follows.
        let endings = self.store_results(events, Scheduler::has_been_skipped);
        for (record, outcome) in &endings {
            let is_old = *outcome == AttemptOutcome::NotAgreed
                && self.recorder.scheduler.has_been_skipped(*record);
            if !outcome.is_up_to_date() && !is_old {
                self.recorder.note_round_failure();
            }
        }
        DaemonEvent::Answered(endings.into_iter().collect())
    }

    /// Logs the queued outcomes, with the time of their next attempt.
    pub(super) fn report_records(&mut self) {
        let now = self.clock.now();
        let mut log_events = Vec::new();
        for (record, mut log_event) in std::mem::take(&mut self.unreported) {
            if let LogEvent::Record(event) | LogEvent::RepeatedProblem(event) = &mut log_event {
                let next = self.recorder.next_try(record, now);
                event.retry.next_try = next.map(|at| at.saturating_sub(now.wall).max(1));
            }
            log_events.push(log_event);
        }
        self.log_events(&log_events);
        self.report_forwarded_https(&log_events);
    }
}
