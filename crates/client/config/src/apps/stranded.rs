//! The records that stay at the provider after their app has ended.
//!
//! A dashboard has adopted `example.org`, of which `wiki` and `vpn` are aliases. Without the
//! dashboard, the record is *stranded*: all three hostnames break at the next change of address.
//! Dynflare does not keep updating it, because the record of a removed app would reveal every
//! future address. The reports advise the entries with which the user can configure it instead.

use crate::discovery::{DiscoveryDomain, DiscoverySettings};
use crate::records::record::{complete_notation, with_options};
use crate::settings::Settings;
use dynflare_core::address::has_only_local_addresses;
use dynflare_core::desired::TakeoverPolicy;
use dynflare_core::desired::apps::AppNeed;
use dynflare_core::name::DomainName;
use dynflare_core::record::AccountRrSetKey;
use dynflare_core::saved_state::SavedState;
use itertools::Itertools as _;
use std::collections::BTreeMap;

/// An address record that is neither deleted nor updated.
#[derive(Clone, Debug)]
pub struct StrandedRecord {
    /// The record.
    pub key: AccountRrSetKey,
    /// The source of its address. `None` if it has the public address.
    pub source: Option<String>,
    /// The zone, if the provider cannot look it up.
    zone: Option<DomainName>,
}

impl StrandedRecord {
    /// The entries of `records` that update the records of one hostname as its app did: at the same
    /// accounts, with the same types, and from the same source.
    pub fn config_entries(of_hostname: &[Self]) -> Vec<String> {
        let mut entries = Vec::new();
        for of_account in of_hostname.chunk_by(|one, next| one.key.account == next.key.account) {
            let Self { key, source, zone } = &of_account[0];
            let types = of_account.iter().map(|record| record.key.key.rtype).collect_vec();
            let entry = complete_notation(&key.account, zone.as_ref(), &types, &key.key.name);

            entries.push(match source {
                Some(source) => with_options(&entry, &format!("source={source}")),
                None => entry,
            });
        }
        entries
    }
}

impl Settings {
    /// The stranded records of each hostname, without those that the user has chosen to keep.
    pub fn stranded_records(
        &self,
        state: &SavedState,
    ) -> BTreeMap<DomainName, Vec<StrandedRecord>> {
        let Some(discovery) = &self.discovery else { return BTreeMap::new() };
        let configured = self.configured_names();
        let requests = state.apps.requests(discovery.grace);

        let mut stranded: BTreeMap<_, Vec<_>> = BTreeMap::new();
        for (key, saved) in state.entries() {
            let name = &key.key.name;
            let has_address = key.key.rtype.is_address() && !saved.published.is_empty();
            if !has_address || configured.contains(name) || state.is_kept(key) {
                continue;
            }
            let Some(domain) = discovery.domain_of_record(key) else { continue };

            let is_stranded = match requests.get(name) {
                // An ended app is only remembered until a round has deleted what it can.
                Some(app) => app.need == AppNeed::Ended && !domain.can_delete,
                None if discovery.takeover == TakeoverPolicy::Allowed => {
                    !domain.can_delete || state.known_rrset_values(key).created.is_empty()
                }
                None => state.is_adopted(key),
            };
            if is_stranded && let Some(record) = domain.stranded_record(key, state) {
                stranded.entry(name.clone()).or_default().push(record);
            }
        }
        stranded
    }
}

impl DiscoverySettings {
    /// The entry of `domains` from which an app would get this record. `None` if it is excluded.
    fn domain_of_record(&self, key: &AccountRrSetKey) -> Option<&DiscoveryDomain> {
        let name = &key.key.name;
        if self.is_excluded(name) || self.is_excluded_at(&key.account, name) {
            return None;
        }

        // A command without the credentials does not know the default account.
        let mut entries = self.entries_for(name).into_iter();
        entries.find(|entry| entry.account == key.account || entry.account.is_empty())
    }
}

impl DiscoveryDomain {
    /// `None` if the source of a local address is unknown, because the advised entry would then
    /// publish the public address.
    fn stranded_record(&self, key: &AccountRrSetKey, state: &SavedState) -> Option<StrandedRecord> {
        // Version 0.9 did not keep the last source of an ended app.
        let last_source = state.details(key).and_then(|details| details.source.as_deref());
        let source =
            last_source.or(state.adopted_source_label(key)).or(self.example().source_name());
        if source.is_none() && has_only_local_addresses(&state.managed_values(key)) {
            return None;
        }

        let zone = self.example().zone.clone();
        Some(StrandedRecord { key: key.clone(), source: source.map(str::to_owned), zone })
    }
}
