//! The access to the saved [`Health`].

use crate::Timestamp;
use crate::failure::health::Health;
use crate::failure::incident::{Incidents, SentNotification};
use crate::failure::problem::OpenProblems;
use crate::record::AccountRrSetKey;
use crate::saved_state::SavedState;
use alloc::collections::BTreeSet;
use alloc::vec::Vec;

/// An alarm or a warning whose start is in the history, and whose end is not. A record can have
/// three: its updates fail, it keeps an address that is gone, and DNS returns something else.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct OpenReport {
    /// Its start.
    pub since: Timestamp,
    /// For how many seconds of it the record was outdated.
    pub outdated_seconds: u64,
}

impl SavedState {
    /// The records that fail.
    pub fn incidents(&self) -> &Incidents {
        &self.health.incidents
    }

    /// Why they fail, and what else does not work.
    pub fn problems(&self) -> &OpenProblems {
        &self.health.problems
    }

    /// The failures, for the crate `dynflare-check` to change them.
    pub fn health_mut(&mut self) -> &mut Health {
        &mut self.health
    }

    /// Whether both states are equal, apart from their incidents and problems.
    pub fn only_differs_in_failures(mut self, other: &Self) -> bool {
        self.health.incidents.clone_from(other.incidents());
        self.health.problems.clone_from(other.problems());
        self == *other
    }

    /// Since when a record has been outdated if the user was warned about that.
    pub fn outdated_warning_time(&self, key: &AccountRrSetKey) -> Option<Timestamp> {
        self.health.outdated_warnings.get(key).map(|warning| warning.at)
    }

    /// The starts of the problems of a record that a warning has reported.
    pub fn open_warnings(&self, key: &AccountRrSetKey) -> BTreeSet<Timestamp> {
        let in_dns = self.local.dns.states.get(key).and_then(|state| state.notified_error);
        self.outdated_warning_time(key).into_iter().chain(in_dns).collect()
    }

    /// The records with a problem, even if it is too brief for an alarm so far.
    pub fn records_with_problems(&self) -> BTreeSet<AccountRrSetKey> {
        let in_dns = self.local.dns.states.iter().filter(|(_, dns)| dns.notified_error.is_some());

        let mut keys: BTreeSet<_> = in_dns.map(|(key, _)| key.clone()).collect();
        keys.extend(self.health.outdated_warnings.keys().cloned());
        keys.extend(self.incidents().all().map(|(key, _)| key.clone()));
        keys.extend(self.problems().records().cloned());
        keys
    }

    /// Ends the alarms and warnings of a record that is no longer updated, and returns them. If the
    /// record fails again later, that is news.
    pub fn take_open_reports(&mut self, key: &AccountRrSetKey, now: Timestamp) -> Vec<OpenReport> {
        let mut reports = Vec::new();
        if let Some(incident) = self.health.incidents.0.remove(key)
            && incident.known != SentNotification::Nothing
        {
            let outdated_seconds = incident.outdated_seconds(now);
            reports.push(OpenReport { since: incident.since, outdated_seconds });
        }
        for since in self.open_warnings(key) {
            reports.push(OpenReport { since, outdated_seconds: 0 });
        }

        self.health.forget_outdated_warning(key);
        let mut dns = self.dns_state(key);
        dns.notified_error = None;
        self.note_dns_state(key, dns);
        reports
    }
}
