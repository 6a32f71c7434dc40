//! The alarms and warnings about records whose start is in the history, and whose end is not. A
//! record can have three: its updates fail, it keeps an address that is gone, and DNS returns
//! something else.

use crate::Timestamp;
use crate::failure::incident::SentNotification;
use crate::record::AccountRrSetKey;
use crate::saved_state::SavedState;
use alloc::collections::BTreeSet;
use alloc::vec::Vec;

/// One such alarm or warning.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct OpenReport {
    /// Its start.
    pub since: Timestamp,
    /// For how many seconds of it the record was outdated.
    pub outdated_seconds: u64,
}

impl SavedState {
    /// The starts of the problems of a record that a warning has reported.
    pub fn open_warnings(&self, key: &AccountRrSetKey) -> BTreeSet<Timestamp> {
        let in_dns = self.local.dns.states.get(key).and_then(|state| state.notified_error);
        self.outdated_warning_time(key).into_iter().chain(in_dns).collect()
    }

    /// The records with a problem, even if it is too brief for an alarm so far.
    pub fn records_with_problems(&self) -> BTreeSet<AccountRrSetKey> {
        let in_dns = self.local.dns.states.iter().filter(|(_, dns)| dns.notified_error.is_some());

        let mut keys: BTreeSet<_> = in_dns.map(|(key, _)| key.clone()).collect();
        keys.extend(self.outcomes.outdated_warnings.keys().cloned());
        keys.extend(self.incidents.all().map(|(key, _)| key.clone()));
        keys.extend(self.problems.records().cloned());
        keys
    }

    /// Ends the alarms and warnings of a record that is no longer updated, and returns them. If the
    /// record fails again later, that is news.
    pub fn take_open_reports(&mut self, key: &AccountRrSetKey, now: Timestamp) -> Vec<OpenReport> {
        let mut reports = Vec::new();
        if let Some(incident) = self.incidents.0.remove(key)
            && incident.known != SentNotification::Nothing
        {
            let outdated_seconds = incident.outdated_seconds(now);
            reports.push(OpenReport { since: incident.since, outdated_seconds });
        }
        for since in self.open_warnings(key) {
            reports.push(OpenReport { since, outdated_seconds: 0 });
        }

        self.forget_outdated_warning(key);
        let mut dns = self.dns_state(key);
        dns.notified_error = None;
        self.note_dns_state(key, dns);
        reports
    }
}
