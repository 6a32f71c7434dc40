//! What the saved state adds to a zone's listing when a new record may reveal an address.

use crate::address::{Family, has_only_local_addresses, is_local_address};
use crate::record::AccountRrSetKey;
use crate::saved_state::SavedState;
use alloc::collections::BTreeSet;
use alloc::string::String;
use core::net::IpAddr;

/// What the saved state knows about the proxy of a configured record.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct SavedProxy {
    /// Whether it was proxied. `None` unless Dynflare has published a public address there.
    pub is_proxied: Option<bool>,
    /// Whether `proxied=new` turns the proxy on if the hostname has no records.
    pub starts_proxied: bool,
    /// Whether Dynflare has published the hostname or left it alone, with either IP version.
    pub is_hostname_known: bool,
}

impl SavedState {
    /// What is known about the proxy of a record. `starts_proxied` is passed on.
    pub fn saved_proxy(&self, key: &AccountRrSetKey, starts_proxied: bool) -> SavedProxy {
        let is_known = |key| self.was_published(&key) || self.left_name(&key).is_some();
        SavedProxy {
            is_proxied: self.had_public_address(key).then(|| !self.was_direct(key)),
            starts_proxied,
            is_hostname_known: Family::BOTH
                .map(|family| key.with_type(family.into()))
                .into_iter()
                .any(is_known),
        }
    }

    /// Whether the hostname of this record has shown a public address without the proxy, with
    /// either IP version. Its records then reveal nothing new, for example if they return after an
    /// outage.
    pub fn was_direct(&self, key: &AccountRrSetKey) -> bool {
        let keys = Family::BOTH.map(|family| key.with_type(family.into()));
        let was_proxied = |key| self.details(key).is_some_and(|details| details.proxied);
        !keys.iter().any(was_proxied) && keys.iter().any(|key| self.had_public_address(key))
    }

    /// The public addresses that this machine has had, as far as they are saved. The proxied sites
    /// of a zone may still have one of them.
    pub fn earlier_addresses(&self) -> BTreeSet<IpAddr> {
        let mut addresses = self.unlisted.current_addresses();
        addresses.extend(self.unlisted.previous_addresses());

        for (key, entry) in &self.rrsets {
            let has_own_source = self.details(key).is_some_and(|details| details.source.is_some());
            if key.key.rtype.is_address() && !has_own_source {
                let written = entry.changes.iter().flat_map(|change| &change.to);
                let values = entry.published.iter().chain(written);
                addresses.extend(values.filter_map(|value| value.parse::<IpAddr>().ok()));
            }
        }

        let with_usual_source = self.all_details().filter(|(_, details)| details.source.is_none());
        addresses.extend(with_usual_source.flat_map(|(_, details)| &details.hidden));

        addresses.retain(|address| !is_local_address(*address));
        addresses
    }

    /// The values that a record has, or had until Dynflare deleted it.
    pub(crate) fn last_values(&self, key: &AccountRrSetKey) -> &[String] {
        let published = self.published(key).unwrap_or_default();
        match self.changes(key).last() {
            Some(deletion) if published.is_empty() && deletion.to.is_empty() => &deletion.from,
            _ => published,
        }
    }

    /// If the values of a deleted record are no longer saved, they count as public.
    pub(crate) fn had_public_address(&self, key: &AccountRrSetKey) -> bool {
        let last_values = self.last_values(key);
        self.published(key).is_some()
            && (last_values.is_empty() || !has_only_local_addresses(last_values))
    }
}
