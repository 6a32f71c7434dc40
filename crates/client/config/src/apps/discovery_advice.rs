//! The entries of `records` that messages advise for the hostname of an app. Users copy them, so
//! each has the account, and also the zone if the provider needs it.

use crate::discovery::{DiscoveryDomain, DiscoverySettings};
use crate::records::record::{RecordSettings, complete_notation, with_options};
use crate::settings::Settings;
use dynflare_core::name::DomainName;
use dynflare_core::record::notation::split_options;
use dynflare_core::saved_state::SavedState;
use dynflare_messages::step::listing_step;
use dynflare_provider::registry::QueryForwarding;
use itertools::Itertools as _;

impl DiscoverySettings {
    /// The entry that takes a wildcard away from discovery. In `exclude`, the wildcard would stand
    /// for all hostnames below it. `None` if no account can have the wildcard.
    pub fn pausing_entry(&self, name: &DomainName) -> Option<String> {
        let entry = self.entries_for(name).into_iter().find(|entry| entry.supports(name))?;
        Some(with_options(&entry.notation(name), "paused=true"))
    }
}

impl Settings {
    /// A note for each app that gets no record in a local DNS server, because `records` lists its
    /// hostname for another account. No entry is advised for a public provider, because the
    /// hostname may be private on purpose.
    pub fn missing_local_records(&self, state: &SavedState) -> Vec<String> {
        let Some(discovery) = &self.discovery else { return Vec::new() };
        let configured = self.known_records().filter(|record| record.app.is_none());
        let configured = configured.into_group_map_by(|record| record.name());

        let mut notes = Vec::new();
        for name in state.apps.requests(discovery.grace).keys() {
            let Some(records) = configured.get(name) else { continue };
            for entry in discovery.entries_for(name) {
                let account = &entry.account;
                if entry.lacks_local_record(name, records)
                    && !discovery.is_excluded_at(account, name)
                {
                    let missing = with_options(&entry.notation(name), entry.written_options());
                    notes.push(format!(
                        "{name} gets no record at `{account}`, because discovery skips the \
                         hostnames in `records`; to give it one, {}",
                        listing_step(&missing)
                    ));
                }
            }
        }
        notes
    }
}

impl DiscoveryDomain {
    /// `configured` are the records of the name.
    fn lacks_local_record(&self, name: &DomainName, configured: &[&RecordSettings]) -> bool {
        let is_local = self
            .provider
            .is_some_and(|info| info.is_resolver() || info.forwarding != QueryForwarding::Never);
        let is_listed = configured.iter().any(|record| record.account == self.account);
        let is_paused = configured.iter().all(|record| record.is_paused);

        is_local && self.supports(name) && !is_listed && !is_paused
    }

    fn supports(&self, name: &DomainName) -> bool {
        !name.is_wildcard() || self.provider.is_none_or(|info| info.capabilities.wildcard)
    }

    /// A name at this account, without options.
    pub(crate) fn notation(&self, name: &DomainName) -> String {
        let types = self.examples.iter().map(|example| example.key().rtype).collect_vec();
        match self.examples.first().and_then(|example| example.zone.as_ref()) {
            Some(zone) => complete_notation(&self.account, Some(zone), &types, name),
            None if self.account.is_empty() => name.to_string(),
            None => format!("{}:{name}", self.account),
        }
    }

    fn written_options(&self) -> &str {
        self.examples.first().map_or("", |example| split_options(&example.text).1)
    }
}
