//! The notes that make the daemon's log complete. The log leaves out records that need no change,
//! so it would lack the result of the first check, and the end of errors that were too brief for a
//! notification.

use crate::recorder::Recorder;
use dynflare_core::Timestamp;
use dynflare_report::history_event::HistoryEvent;
use dynflare_report::record_problem::{ListLength, list_records};
use dynflare_report::status::text::{result_text, state_text};
use dynflare_report::status::{DaemonStatus, RecordState, RecordStatus};
use dynflare_report::words::{format_rounded_duration, group};
use std::collections::BTreeSet;

impl Recorder {
    /// The result of the first complete check, only once. `None` if the log has a change or a
    /// problem for each record anyway.
    pub fn take_first_result(&mut self, status: &DaemonStatus) -> Option<String> {
        if self.has_logged_first_check || status.round.is_none() {
            return None;
        }
        self.has_logged_first_check = true;

        let is_logged =
            |record: &RecordStatus| record.state == RecordState::Changed || record.cause.is_some();
        if status.shown_records().into_iter().all(is_logged) {
            return None;
        }
        Some(format!("first check: {}", result_text(status, status.at)))
    }

    /// The ends of the logged problems, each only once. Records with the same end share a text.
    /// `incidents` are logged at the same time.
    pub fn take_problem_ends(&mut self, incidents: &[HistoryEvent], now: Timestamp) -> Vec<String> {
        let notified: BTreeSet<_> = incidents.iter().flat_map(HistoryEvent::records).collect();

        let mut ends = Vec::new();
        for tracker in &mut self.records {
            let Some(since) = tracker.take_ended_problem() else { continue };
            let status = tracker.complete_status();
            if status.state == RecordState::Changed || notified.contains(&status.record) {
                // The change or the notification already shows the end.
                continue;
            }

            let duration = format_rounded_duration(now.since(since));
            let text = match state_text(&status, now) {
                None => format!("up to date again after {duration}"),
                Some(state) => format!("the problem has ended after {duration} (now: {state})"),
            };
            ends.push((text, &tracker.status.record));
        }

        let line = |(text, records): (String, Vec<_>)| {
            format!("{}: {text}", list_records(&records, ListLength::Complete))
        };
        group(ends).into_iter().map(line).collect()
    }
}
