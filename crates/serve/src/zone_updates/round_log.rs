//! Logs the results of a round.

use super::outcome::WriteOutcome;
use dynflare_core::name::DomainName;
use dynflare_core::quantity::pluralize;
use dynflare_report::clean::Cleaner;
use dynflare_report::event::{LogEvent, RecordEvent};
use dynflare_report::words;
use tokio::sync::mpsc;

/// The maximum number of failed records that are logged for each round, because they usually have the same cause.
const MAX_LOGGED_FAILURES: usize = 3;

/// Logs one round.
pub(super) struct RoundLog<'a> {
    pub(super) zone: &'a DomainName,
    pub(super) log_sender: &'a mpsc::UnboundedSender<LogEvent>,
    /// Whether changes are logged, too, and not only failures.
    pub(super) with_changes: bool,
    failures: usize,
}

impl<'a> RoundLog<'a> {
    pub(super) fn new(
        zone: &'a DomainName,
        log_sender: &'a mpsc::UnboundedSender<LogEvent>,
        with_changes: bool,
    ) -> Self {
        Self { zone, log_sender, with_changes, failures: 0 }
    }

    /// Logs the result of a record.
    pub(super) fn record(&mut self, outcome: &WriteOutcome, event: RecordEvent) {
        let is_done = matches!(outcome, WriteOutcome::Done(_));
        self.failures += usize::from(!is_done);
        if if is_done { self.with_changes } else { self.failures <= MAX_LOGGED_FAILURES } {
            for text in words::undeleted_values(&event, &Cleaner::default()) {
                self.send(LogEvent::Notice(text));
            }
            self.send(LogEvent::Record(Box::new(event)));
        }
    }

    /// Logs how many failures were not logged.
    pub(super) fn finish(self) {
        if let Some(hidden) = self.failures.checked_sub(MAX_LOGGED_FAILURES).filter(|hidden| *hidden > 0) {
            let hidden = pluralize(hidden, "more failed update");
            self.send(LogEvent::Notice(format!("{}: {hidden} will be retried", self.zone)));
        }
    }

    fn send(&self, event: LogEvent) {
        // The receiver is closed when the program ends.
        let _heard = self.log_sender.send(event);
    }
}
