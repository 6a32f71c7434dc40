//! Logs the note about [forwarded HTTPS records](forwarded_https) when a record is created, but
//! only once for each domain.

use crate::run::Daemon;
use dynflare_report::event::LogEvent;
use dynflare_report::forwarded_https;

impl Daemon {
    /// `events` have just been logged.
    pub(super) fn report_forwarded_https(&mut self, events: &[LogEvent]) {
        let records = events.iter().filter_map(LogEvent::record);
        if !records.clone().any(|record| record.outcome.is_changed()) {
            return;
        }

        let mut domains = forwarded_https::find(&self.settings, records, &self.state.lock());
        domains.retain(|found| found.is_new && !self.forwarded_domains.contains(&found.domain));
        for note in forwarded_https::notes(&domains) {
            self.log_notice(note.to_string());
        }
        self.forwarded_domains.extend(domains.into_iter().map(|found| found.domain));
    }
}
