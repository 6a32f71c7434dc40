//! A user's proxied sites still have the address of their old web host, and they add `ftp`. No
//! record shows that the proxy is meant to hide this connection, so a round would not refuse that.
//!
//! A person can tell, however. They are asked whenever a task would write the first direct record
//! with an address of this connection, and a listed hostname or a zone that the task has read has a
//! proxied record, even if that is only the alias of a tunnel. As in a round, only a direct
//! hostname at Cloudflare shows the address. One at Duck DNS does not, because nobody can tell that
//! it belongs to the proxied sites.

use crate::draft::ConfigDraft;
use dynflare_config::Settings;
use dynflare_core::address::{is_local_address, parse_addresses};
use dynflare_core::record::Record;
use dynflare_core::record::zone::{ZoneView, has_proxy};
use dynflare_core::saved_state::SavedState;
use dynflare_engine::event::{RecordEvent, RecordOutcome};
use dynflare_provider::registry::AttributeKind;
use std::collections::BTreeSet;
use std::net::IpAddr;

/// Whether the user has the proxy, and which addresses are public anyway.
#[derive(Clone, Default)]
pub(crate) struct AddressVisibility {
    pub(crate) has_proxy: bool,
    /// The addresses of direct records, and the other IP version of their connections.
    pub(crate) shown: BTreeSet<IpAddr>,
    /// Whether Dynflare has published a listed hostname directly. That gets the current address
    /// too, even if it is outdated or paused now.
    has_direct_hostname: bool,
}

impl AddressVisibility {
    pub(crate) fn of_zones<'z>(zones: impl IntoIterator<Item = &'z ZoneView>) -> Self {
        let mut visibility = Self::default();
        for zone in zones {
            visibility.has_proxy |= has_proxy(zone.hostnames().values().flatten());

            let mut direct = zone.addresses(false);
            direct.retain(|address| !is_local_address(*address));
            for records in zone.hostnames().values() {
                let addresses = || records.iter().filter_map(Record::address);
                if addresses().any(|address| direct.contains(&address)) {
                    visibility.shown.extend(addresses());
                }
            }
        }
        visibility
    }

    /// Adds what the configuration and the saved state say about the listed hostnames.
    pub(crate) fn add_listed(
        &mut self,
        settings: &Settings,
        state: &SavedState,
        draft: &ConfigDraft,
    ) {
        let addresses = settings.all_records().filter(|record| record.key().rtype.is_address());
        for record in addresses.filter(|record| offers_proxy(draft, &record.account)) {
            let key = record.account_rrset_key();
            let details = state.details(&key);
            let published = parse_addresses(state.published(&key).unwrap_or_default());

            // With `proxied=new`, a hostname that has been direct stays so.
            let is_direct = !published.is_empty()
                && state.was_direct(&key)
                && record.attributes.proxied != Some(true);

            if is_direct {
                self.has_direct_hostname |= details.is_some_and(|known| known.source.is_none());
                self.shown.extend(published);
            } else if record.template.asks_for_proxy() || details.is_some_and(|known| known.proxied)
            {
                self.has_proxy = true;
            }
        }
    }

    /// Adds the planned records that are proxied, that are direct already, or that the user has
    /// chosen to be direct.
    pub(crate) fn add_planned<'e>(
        &mut self,
        events: impl IntoIterator<Item = &'e RecordEvent>,
        draft: &ConfigDraft,
    ) {
        let addresses = events.into_iter().filter(|event| event.is_address());
        for event in addresses.filter(|event| offers_proxy(draft, &event.account)) {
            let planned = event.planned_addresses();
            let is_proxied = planned.proxy.unwrap_or_else(|| event.is_proxied() == Some(true));

            if is_proxied {
                self.has_proxy = true;
            } else if planned.proxy == Some(false) || keeps_addresses(event) {
                self.shown.extend(planned.addresses);
            }
        }
    }

    /// Whether a direct record would be the first to show the connection with these addresses.
    pub(crate) fn may_hide(&self, addresses: &BTreeSet<IpAddr>) -> bool {
        let mut public = addresses.iter().filter(|address| !is_local_address(**address));
        self.has_proxy
            && !self.has_direct_hostname
            && !public.any(|address| self.shown.contains(address))
    }
}

/// Whether the provider of an account has the proxy.
pub(crate) fn offers_proxy(draft: &ConfigDraft, account: &str) -> bool {
    draft.provider_of(account).is_some_and(|info| info.supports(AttributeKind::Proxied))
}

/// Whether a record has its addresses already, even if its options change.
fn keeps_addresses(event: &RecordEvent) -> bool {
    match &event.outcome {
        RecordOutcome::Pending(_, effect) => effect.added.is_empty(),
        outcome => outcome.is_unchanged(),
    }
}

/// The public addresses that a record gets from this machine. A fixed one is that of another server.
pub(crate) fn connection_addresses(event: &RecordEvent) -> BTreeSet<IpAddr> {
    let mut named = event.detections.iter().filter(|report| report.named_source.is_some());
    if !event.is_address() || named.any(|report| !report.source(0).fixed_addresses().is_empty()) {
        return BTreeSet::new();
    }

    let mut addresses = parse_addresses(event.desired_values());
    addresses.retain(|address| !is_local_address(*address));
    addresses
}
