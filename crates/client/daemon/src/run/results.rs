//! Stores the outcome of each record, and passes its changes to the log and the notifications.

use crate::recorder::RecordNews;
use crate::run::Daemon;
use dynflare_core::Timestamp;
use dynflare_core::scheduler::lease::LeaseRole;
use dynflare_core::scheduler::{AttemptOutcome, DaemonEvent, Scheduler};
use dynflare_report::address_notes;
use dynflare_report::event::{LogEvent, RecordEvent, RecordOutcome};
use dynflare_report::history_event::HistoryEvent;
use dynflare_report::problem_ends;
use dynflare_report::status::RecordState;
use dynflare_round_setup::note_requester;
use std::collections::BTreeMap;

impl Daemon {
    /// Stores the outcomes of records, and reports changes. Returns the outcome for each index.
    ///
    /// If another round for a record follows at once, which `is_retry_imminent` tells, a missing
    /// address is not reported as its failure.
    pub(super) fn store_results(
        &mut self,
        events: Vec<RecordEvent>,
        is_retry_imminent: impl Fn(&Scheduler, usize) -> bool,
    ) -> BTreeMap<usize, AttemptOutcome> {
        let now = self.clock.now().wall;
        let mut endings = BTreeMap::new();
        let mut news = Vec::new();
        for mut event in events {
            // The record may have been removed from the configuration.
            let Some(&record) = self.recorder.positions.get(&event.account_rrset_key()) else {
                continue;
            };

            // The configuration was replaced before the write. There is nothing to report, because
            // a round with the new one follows.
            if event.write.is_superseded {
                endings.insert(record, AttemptOutcome::NotAgreed);
                continue;
            }

            let outcome = self.store_attempt(record, &mut event, now);
            endings.insert(record, outcome);

            let is_excused = outcome == AttemptOutcome::NotAgreed
                && is_retry_imminent(&self.recorder.scheduler, record);
            if !is_excused {
                news.extend(self.store_result(record, event, outcome, now));
            }
        }

        // Together, so that the history is only written once.
        self.publish_events(&news);
        endings
    }

    /// Adds what only the daemon knows to the event, and returns the outcome for the scheduler.
    fn store_attempt(
        &mut self,
        record: usize,
        event: &mut RecordEvent,
        now: Timestamp,
    ) -> AttemptOutcome {
        self.check_writer(event);
        self.recorder.lines.add_evidence(event);
        note_requester(event, &self.settings.records[record]);
        self.recorder.note_attempt(record, event, now)
    }

    /// Stores one outcome, and queues its lines for the log. Returns its events for the history.
    fn store_result(
        &mut self,
        record: usize,
        event: RecordEvent,
        outcome: AttemptOutcome,
        now: Timestamp,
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
        let news =
            self.recorder.note_result(record, &event, &mut self.state.lock(), now, &self.cleaner);
        if !news.changes.is_empty() {
            self.start_confirmation(record, &event);
        }

        for line in log_lines(event, outcome, &news, had_result) {
            self.unreported.push((record, line));
        }
        news.into_history_events()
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
        let now = self.clock.now().wall;
        self.with_unlisted(|unlisted, context| unlisted.note_late_results(context, &events, now));

        // If a round has skipped a record while its provider was busy, another round follows now.
        let endings = self.store_results(events, Scheduler::has_been_skipped);
        for (record, outcome) in &endings {
            let is_excused = *outcome == AttemptOutcome::NotAgreed
                && self.recorder.scheduler.has_been_skipped(*record);
            if !outcome.is_up_to_date() && !is_excused {
                self.recorder.note_round_failure();
            }
        }

        self.start_unlisted_work(now);
        DaemonEvent::Answered(endings.into_iter().collect())
    }

    /// Ends the problems of the records that were paused or removed.
    pub(super) fn end_abandoned_problems(&self, now: Timestamp) {
        if self.role() != LeaseRole::Writer {
            return;
        }

        let ends = problem_ends::after_check(&mut self.state.lock(), &self.settings, now);
        if !ends.is_empty() {
            self.publish_events(&ends);
            self.save_state_if_changed();
        }
    }

    /// Logs the queued outcomes, with the time of their next attempt.
    pub(super) fn report_records(&mut self) {
        let now = self.clock.now();
        let mut log_events = Vec::new();
        for (record, mut log_event) in std::mem::take(&mut self.unreported) {
            if let LogEvent::Record(event) | LogEvent::RepeatedProblem(event) = &mut log_event {
                let next = self.recorder.next_try(record, now);
                event.retry.next_try = next.map(|at| at.since(now.wall).max(1));
            }
            log_events.push(log_event);
        }
        self.log_events(&log_events);
        self.report_forwarded_https(&log_events);
    }
}

/// What the log says about the outcome of a record. `had_result` is false in its first round.
fn log_lines(
    event: RecordEvent,
    outcome: AttemptOutcome,
    news: &RecordNews,
    had_result: bool,
) -> Vec<LogEvent> {
    let as_line = |event: &HistoryEvent| LogEvent::Incident(Box::new(event.clone()));
    let mut lines = Vec::new();

    // If the provider already had a new address, the log would otherwise end with the old one.
    if event.outcome.is_unchanged() && had_result {
        lines.extend(news.changes.iter().map(as_line));
    }

    // A change that is left to another replica appears in that replica's log.
    if outcome != AttemptOutcome::LeftToWriter {
        let line = if news.is_new { LogEvent::Record } else { LogEvent::RepeatedProblem };
        lines.push(line(Box::new(event)));
    }

    // After a failure, the error already contains these warnings.
    if outcome.is_up_to_date() {
        lines.extend(news.warnings.iter().chain(&news.dns).map(as_line));
    }
    lines
}
