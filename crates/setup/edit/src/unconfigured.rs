//! Reads records that the configuration does not have, at its providers or in DNS.

use crate::lookup::{self, RecordPlace};
use crate::name_answer::{read_from_dns, values_of};
use dynflare_config::Settings;
use dynflare_core::desired::Ownership;
use dynflare_core::name::DomainName;
use dynflare_core::record::{AccountRrSetKey, Record};
use dynflare_engine::event::RecordEvent;
use dynflare_report::address_notes::LookedUpRecords;
use dynflare_round_setup::open_adapters::OpenAdapters;
use std::collections::{BTreeMap, BTreeSet};
use std::iter::successors;

/// The values of those of these records that can be read, except for the values of other owners.
/// `events` are those of all configured records, and show which accounts work.
pub async fn read(
    keys: &BTreeSet<AccountRrSetKey>,
    events: &[RecordEvent],
    settings: &Settings,
    adapters: &OpenAdapters,
) -> LookedUpRecords {
    if keys.is_empty() {
        return LookedUpRecords::new();
    }

    let places = find_places(keys, events, settings, adapters);
    let (mut found, results) = futures_util::future::join(
        read_from_dns(&places, settings),
        lookup::remaining_records(&places),
    )
    .await;

    let is_of_others = |record: &Record| {
        let comment = record.attributes.comment.as_deref().unwrap_or_default();
        settings.owner.value.ownership_of(comment) == Ownership::Others
    };
    for (place, result) in places.into_iter().zip(results) {
        if let Ok(Some(mut listed)) = result {
            listed.records.retain(|record| !is_of_others(record));
            found.insert(place.key, values_of(&listed.records));
        }
    }
    found
}

/// Gives each record the zone and the adapter of the closest configured one.
fn find_places(
    keys: &BTreeSet<AccountRrSetKey>,
    events: &[RecordEvent],
    settings: &Settings,
    adapters: &OpenAdapters,
) -> Vec<RecordPlace> {
    let mut by_domain: BTreeMap<(&str, DomainName), RecordPlace> = BTreeMap::new();
    let mut by_account: BTreeMap<&str, RecordPlace> = BTreeMap::new();
    for (event, mut place) in
        events.iter().zip(lookup::places(&settings.records, settings, adapters))
    {
        if event.existing.is_none() && !event.provider.is_write_only() {
            continue;
        }

        place.zone.clone_from(&event.zone);
        if let Some(zone) = &event.zone {
            by_domain.entry((&event.account, zone.clone())).or_insert_with(|| place.clone());
        }
        by_domain.insert((&event.account, event.key.name.clone()), place.clone());
        by_account.insert(&event.account, RecordPlace { zone: None, zone_id: None, ..place });
    }

    let mut places = Vec::new();
    let mut in_other_zones = Vec::new();
    for AccountRrSetKey { account, key } in keys {
        let mut domains = successors(Some(key.name.clone()), DomainName::parent);
        if let Some(closest) = domains.find_map(|domain| by_domain.get(&(account, domain))) {
            places.push(closest.with_key(key.clone()));
        } else if let Some(any) = by_account.get(account.as_str()) {
            in_other_zones.push(any.with_key(key.clone()));
        }
    }

    // These come last, because an account that cannot find a zone is not asked again.
    places.extend(in_other_zones);
    places
}
