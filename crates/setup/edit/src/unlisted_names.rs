//! Users often list only `example.org`, and expect `www.example.org` to follow. If that name has an
//! A record of its own, it keeps the old address.
//!
//! This module finds the names of a zone that have this machine's address, or a previous one, but
//! that Dynflare does not update.

pub(crate) mod notes;

use crate::entry_parts::{EntryHead, EntryOptions};
use crate::further_zones;
use crate::name_answer::ADDRESS_TYPES;
use crate::own_addresses::OwnAddresses;
use crate::zone_listing::{TIME_FOR_NOTES, ZoneListing, has_proxy, list_zones};
use dynflare_config::record::{parse_typed, with_options};
use dynflare_config::{RecordSettings, Settings};
use dynflare_core::address::Family;
use dynflare_core::desired::Ownership;
use dynflare_core::name::DomainName;
use dynflare_core::record::{Record, RecordType};
use dynflare_core::saved_state::SavedState;
use dynflare_engine::event::RecordEvent;
use dynflare_report::history_event::HistoryEvent;
use dynflare_round_setup::open_adapters::OpenAdapters;
use itertools::Itertools as _;
pub use notes::UnlistedNote;
use std::collections::BTreeSet;
use std::net::IpAddr;

/// The most hostnames that a question offers, or that one command or button adds.
pub(crate) const MAX_OFFERED: usize = 50;

/// One such hostname.
#[derive(Clone)]
pub(crate) struct UnlistedName {
    pub(crate) account: String,
    pub(crate) zone: DomainName,
    zone_id: Option<String>,
    pub(crate) name: DomainName,
    pub(crate) is_proxied: bool,
    /// The longest TTL of its records.
    pub(crate) ttl: Option<u32>,
    /// The current addresses that it has.
    pub(crate) current: Vec<IpAddr>,
    /// The previous addresses that it has.
    pub(crate) previous: Vec<IpAddr>,
}

impl UnlistedName {
    /// The types with one of our addresses. With both types, a mail server could get an IPv6
    /// address at which it does not answer.
    pub(crate) fn types(&self) -> Vec<RecordType> {
        let addresses = self.current.iter().chain(&self.previous);
        addresses.map(|address| RecordType::from(Family::of(*address))).sorted().collect()
    }

    pub(crate) fn head(&self) -> EntryHead {
        EntryHead::Complete {
            account: self.account.clone(),
            zone: Some(self.zone.clone()),
            types: self.types(),
            name: self.name.clone(),
        }
    }

    pub(crate) fn options(&self) -> EntryOptions {
        self.zone_id.iter().map(|id| ("zone_id", id)).collect()
    }

    /// The entry of `records` that updates it.
    fn entry(&self) -> String {
        with_options(&self.head().to_string(), &self.options().to_string())
    }
}

/// The notes of `doctor` about the zones of these planned records, and the further zones of their
/// accounts. A zone that cannot be read in time adds no names.
pub async fn diagnose(
    events: &[RecordEvent],
    history: &[HistoryEvent],
    settings: &Settings,
    state: &SavedState,
    adapters: &OpenAdapters,
) -> Vec<UnlistedNote> {
    let mut addresses = OwnAddresses::of_round(events);
    if addresses.current.is_empty() {
        return Vec::new();
    }
    addresses.note_history(events, history);

    let (results, further) = tokio::join!(
        list_zones(events, settings, adapters, TIME_FOR_NOTES),
        further_zones::search(events, settings, adapters, TIME_FOR_NOTES),
    );
    let listings = results.into_iter().flatten().chain(further.listings).collect_vec();
    let names = find(&listings, &mut addresses, settings, state).await;
    notes::describe(&names, settings)
}

/// The unlisted hostnames of these zones. `addresses` get a family that only those hostnames have.
pub(crate) async fn find(
    listings: &[ZoneListing],
    addresses: &mut OwnAddresses,
    settings: &Settings,
    state: &SavedState,
) -> Vec<UnlistedName> {
    let mut claimed = claimed_names(settings, state);

    let mut unlisted = Vec::new();
    for listing in listings {
        for (name, records) in &listing.names {
            // Two accounts can have the same zone, so a name is only examined once.
            if !claimed.insert(name.clone()) {
                continue;
            }

            let families: Vec<_> =
                records.iter().filter_map(|one| one.key.rtype.family()).collect();
            for family in families {
                addresses.look_up(family, settings, state).await;
            }
            unlisted.extend(examine(name, listing, addresses, settings));
        }
    }

    // A zone can contain names that the configuration would reject.
    unlisted.retain(|name| parse_typed(&name.entry(), &settings.owner.value).is_ok());
    unlisted
}

/// The hostname, if it has one of the addresses in a record without an owner.
fn examine(
    name: &DomainName,
    listing: &ZoneListing,
    addresses: &OwnAddresses,
    settings: &Settings,
) -> Option<UnlistedName> {
    let records = &listing.names[name];
    let mut current = Vec::new();
    let mut previous = Vec::new();

    for rtype in ADDRESS_TYPES {
        let set = records.iter().filter(|record| record.key.rtype == rtype).collect_vec();
        let values =
            set.iter().filter_map(|record| unowned_address(record, settings)).collect_vec();

        if let Some(address) = values.iter().find(|value| addresses.current.contains(value)) {
            current.push(*address);
        } else if let [address] = values[..]
            // Among several records, an update could not tell which one to replace.
            && set.len() == 1
            && addresses.previous.contains(&address)
            && addresses.has_family(Family::of(address))
        {
            previous.push(address);
        }
    }

    if current.is_empty() && previous.is_empty() {
        return None;
    }
    Some(UnlistedName {
        account: listing.account.clone(),
        zone: listing.zone.clone(),
        zone_id: listing.zone_id.clone(),
        name: name.clone(),
        is_proxied: has_proxy(records),
        ttl: records.iter().filter_map(|record| record.attributes.ttl).max(),
        current,
        previous,
    })
}

/// The address of a record, unless its comment has the mark of a Dynflare instance.
fn unowned_address(record: &Record, settings: &Settings) -> Option<IpAddr> {
    let comment = record.attributes.comment.as_deref().unwrap_or_default();
    if settings.owner.value.ownership_of(comment) != Ownership::None {
        return None;
    }
    record.content.parse().ok()
}

/// The names that the user has decided about. Those in the state belong to another job, or have
/// their own note.
fn claimed_names(settings: &Settings, state: &SavedState) -> BTreeSet<DomainName> {
    let mut keys = settings.known_records().map(RecordSettings::key).collect_vec();
    keys.extend(state.kept_records().map(|(key, _)| &key.key));
    let written = state.entries().filter(|(_, entry)| !entry.published.is_empty());
    keys.extend(written.map(|(key, _)| &key.key));
    keys.retain(|key| key.rtype.is_address());

    let mut names: BTreeSet<_> = keys.into_iter().map(|key| key.name.clone()).collect();
    names.extend(state.services.requests(u64::MAX).into_keys());
    names
}
