//! Prepares a regular check, which looks at DNS and lets a single source confirm the address.

use super::Daemon;
use dynflare_config::AccountSettings;
use dynflare_core::name::DomainName;
use dynflare_engine::round::{DnsTarget, RegularCheck};
use std::sync::Arc;
use std::time::Duration;

/// How long the name servers of a zone are used before the resolver is asked for them again.
pub(super) const SERVER_REUSE_TIME: Duration = Duration::from_secs(60 * 60);

impl Daemon {
    /// The input for a round with these records.
    pub(super) fn regular_check(&self, records: &[usize]) -> RegularCheck {
        let targets =
            records.iter().enumerate().filter_map(|(index, record)| Some((index, self.dns_target(*record)?)));

        // Without a majority, the order of the sources matters.
        let agreed = self.recorder.agreed.iter().filter(|_| self.settings.rules.quorum() > 1);
        let confirmations = agreed
            .filter_map(|(path, address)| Some((path.clone(), (*address, self.sentinel.next_voter(path)?))));

        RegularCheck {
            targets: targets.collect(),
            name_servers: Arc::clone(&self.name_servers),
            sightings: Arc::clone(&self.recorder.sightings),
            confirmations: confirmations.collect(),
        }
    }

    /// Where DNS shows a record. `None` if it does not, or if the user does not want that.
    fn dns_target(&self, record: usize) -> Option<DnsTarget> {
        let account = self.settings.accounts.get(&self.setup.records[record].account)?;
        let zone = self.recorder.records[record]
            .status
            .zone
            .as_deref()
            .and_then(|zone| DomainName::parse(zone).ok());

        match account {
            _ if !self.settings.general.confirm.value => None,
            AccountSettings::Fields(account) if !account.provider.has_public_zones() => None,
            AccountSettings::Rfc2136(_) => zone.map(DnsTarget::Account),
            _ => {
                Some(DnsTarget::Zone(zone.filter(|_| self.setup.lists_records(&self.setup.records[record]))))
            }
        }
    }
}
