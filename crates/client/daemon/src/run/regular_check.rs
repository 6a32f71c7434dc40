//! Prepares a regular check, which looks at DNS and lets a single source confirm the address.

use crate::run::Daemon;
use dynflare_core::name::DomainName;
use dynflare_core::scheduler::RoundCause;
use dynflare_engine::round::{ManagedRecord, RegularCheck};
use std::sync::Arc;
use std::time::Duration;

/// How long the name servers of a zone are used before the resolver is asked for them again.
pub(super) const SERVER_REUSE_TIME: Duration = Duration::from_hours(1);

impl Daemon {
    /// The input for a round with these records.
    pub(super) fn regular_check(&self, records: &[usize]) -> RegularCheck {
        let zones = records
            .iter()
            .enumerate()
            .filter_map(|(index, record)| Some((index, self.zone_of(*record)?)));

        // Without a majority, the order of the sources matters.
        let agreed = self.recorder.agreed.iter().filter(|_| self.settings.rules.quorum() > 1);
        let confirmations = agreed.filter_map(|(path, address)| {
            Some((path.clone(), (*address, self.sentinel.next_voter(path)?)))
        });

        RegularCheck {
            zones: zones.collect(),
            sightings: Arc::clone(&self.recorder.sightings),
            confirmations: confirmations.collect(),
        }
    }

    /// Whether the resolver may name other servers than in the last round. The previous servers of
    /// a domain that has moved still return its records, so they must not end an alarm.
    pub(super) fn may_have_other_name_servers(&self, cause: RoundCause) -> bool {
        let state = self.state.lock();
        let differs = |record: &ManagedRecord| {
            let finding = state.dns_finding(&record.account_rrset_key());
            finding.is_some_and(|finding| finding.difference().is_some())
        };
        !matches!(cause, RoundCause::Schedule | RoundCause::Retry)
            || self.setup.records.iter().any(differs)
    }

    fn zone_of(&self, record: usize) -> Option<DomainName> {
        DomainName::parse(self.recorder.zone(record)?).ok()
    }
}
