//! Closes a check, and passes its news to the log, the history and the notifications.

use crate::run::Daemon;
use dynflare_check::{CheckFacts, Closer, RecordNews, ResultArrival, close_check};
use dynflare_core::Timestamp;
use dynflare_core::scheduler::{AttemptOutcome, SchedulerAction};
use dynflare_report::detection::DetectionReport;
use dynflare_report::event::{LogEvent, RecordEvent, RecordOutcome};
use dynflare_report::history_event::HistoryEvent;
use std::collections::BTreeMap;
use std::sync::Arc;

impl Daemon {
    /// Returns the next actions, and the outcome for the index of each record.
    pub(super) fn close_check(
        &mut self,
        started: Timestamp,
        detections: &[Arc<DetectionReport>],
        mut events: Vec<RecordEvent>,
        arrival: ResultArrival<'_>,
    ) -> (Vec<SchedulerAction>, BTreeMap<usize, AttemptOutcome>) {
        for event in &mut events {
            self.check_writer(event);
        }

        let (settings, cleaner, now) = (&self.settings, &self.cleaner, self.clock.now());
        let facts =
            CheckFacts { settings, cleaner, started, now, detections, records: &mut events };
        let by = Closer::Daemon { role: self.role(), arrival };
        let news = close_check(&mut self.recorder, &mut self.state.lock(), facts, by);

        let mut history = news.history;
        for (event, result) in events.into_iter().zip(news.results) {
            let Some(result) = result else { continue };
            self.follow_up(event, news.outcomes[&result.record], &result);
            history.extend(result.into_history_events());
        }

        // Together, so that the history is only written once.
        self.publish_events(&history);
        self.notify_incidents(&news.stranded);
        self.start_unlisted_work(now.wall);
        self.ask_about_cgnat(detections);
        self.save_and_report(news.incidents, now);
        (news.actions, news.outcomes)
    }

    /// Starts the requests that a result calls for, and queues its lines for the log.
    fn follow_up(&mut self, event: RecordEvent, outcome: AttemptOutcome, news: &RecordNews) {
        if matches!(event.outcome, RecordOutcome::Unchanged(_) | RecordOutcome::Changed(..)) {
            self.check_credential(news.record);
        }
        if !news.changes.is_empty() {
            self.start_confirmation(news.record, &event);
        }

        for line in log_lines(event, outcome, news) {
            self.unreported.push((news.record, line));
        }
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

    /// Logs the queued outcomes, with the time of their next attempt.
    pub(super) fn report_records(&mut self) {
        let now = self.clock.now();
        let mut log_events = Vec::new();
        for (record, mut log_event) in std::mem::take(&mut self.unreported) {
            if let LogEvent::Record(event) | LogEvent::RepeatedProblem(event) = &mut log_event {
                let next = self.recorder.next_try(record, now);
                event.retry.next_try = next.map(|at| at.since(now.wall).as_secs().max(1));
            }
            log_events.push(log_event);
        }
        self.log_events(&log_events);
        self.report_forwarded_https(&log_events);
    }
}

/// What the log says about the outcome of a record.
fn log_lines(event: RecordEvent, outcome: AttemptOutcome, news: &RecordNews) -> Vec<LogEvent> {
    let as_line = |event: &HistoryEvent| LogEvent::Incident(Box::new(event.clone()));
    let mut lines = Vec::new();

    // If the provider already had a new address, the log would otherwise end with the old one.
    if event.outcome.is_unchanged() && news.had_result {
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
