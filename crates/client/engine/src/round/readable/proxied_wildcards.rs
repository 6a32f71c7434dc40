//! Finds new names that leave a proxied wildcard. The first record of a name hides the wildcard
//! (RFC 4592 §2.2.1), so DNS shows its address unless it is proxied, too.
//!
//! This is only a warning. The wildcards are read after the writes and only for new names, and a
//! failure is ignored. The wildcards of apps are read earlier, in `apps.rs`.

use crate::event::ProviderFacts;
use crate::event::{RecordEvent, RecordOutcome};
use crate::round::readable::existing_records::ExistingRecords;
use crate::round::readable::zone::ReadableZone;
use crate::round::record::RecordEvents;
use dynflare_core::decision::covering_keys;
use dynflare_core::dns_finding::has_only_local_addresses;
use dynflare_core::name::DomainName;
use dynflare_core::plan::RecordChange;
use dynflare_core::record::{Record, RrSetKey};
use dynflare_provider::registry::AttributeKind;
use itertools::Itertools;
use std::collections::BTreeSet;

/// Notes in the events of new records which proxied wildcard has answered for their name.
pub(super) async fn note_proxied_wildcards(
    zone: &ReadableZone<'_>,
    listing: &ExistingRecords,
    events: &mut RecordEvents<'_>,
) {
    if !zone.has_attribute(AttributeKind::Proxied) {
        return;
    }
    // A task compares whole names itself, before it changes anything.
    if zone.context.round.state.is_for_task {
        return;
    }

    let mut new_records: Vec<&mut RecordEvent> = Vec::new();
    for (record, event) in events {
        let is_first = creates_address(event) && listing.addresses(&event.key.name).is_empty();
        if is_first && !record.is_requested() && !record.template.is_for_service() {
            new_records.push(event);
        }
    }

    // Records of this round have not answered before it.
    let new_names: BTreeSet<DomainName> =
        new_records.iter().map(|event| event.key.name.clone()).collect();
    let keys_above = |name: &DomainName| {
        let mut keys = covering_keys(name, &zone.identity.name);
        keys.retain(|key| !new_names.contains(&key.name));
        keys
    };

    let chosen: BTreeSet<DomainName> = new_records
        .iter()
        .filter(|event| has_proxy_choice(event))
        .map(|event| event.key.name.clone())
        .collect();
    new_records.retain(|event| !chosen.contains(&event.key.name) && has_public_value(event));

    let keys = new_records.iter().flat_map(|event| keys_above(&event.key.name));
    let all_keys: Vec<RrSetKey> = keys.sorted().dedup().collect();
    if all_keys.is_empty() {
        return;
    }

    let above = zone.read(all_keys).await;
    for event in new_records {
        let covering = zone.records_in(&above, &keys_above(&event.key.name)).unwrap_or_default();
        if let ProviderFacts::Readable(facts) = &mut event.provider {
            facts.proxied_wildcard = proxied_wildcard(&covering).cloned();
        }
    }
}

/// The changes that were made or are planned.
fn changes(event: &RecordEvent) -> &[RecordChange] {
    match &event.outcome {
        RecordOutcome::Changed(steps, _) | RecordOutcome::Pending(steps, _) => steps.changes(),
        _ => &[],
    }
}

fn creates_address(event: &RecordEvent) -> bool {
    event.is_address()
        && changes(event).iter().any(|change| matches!(change, RecordChange::Create { .. }))
}

/// Whether the new record gets the proxy, or the user has turned that off.
fn has_proxy_choice(event: &RecordEvent) -> bool {
    let is_proxied = |change: &RecordChange| match change {
        RecordChange::Create { attributes, .. } => attributes.proxied == Some(true),
        _ => false,
    };
    changes(event).iter().any(is_proxied)
        || event.desired.as_ref().is_some_and(|desired| desired.attributes.proxied.is_some())
}

fn has_public_value(event: &RecordEvent) -> bool {
    event.desired.as_ref().is_some_and(|desired| !has_only_local_addresses(&desired.values))
}

/// The closest name with records, if it is a wildcard and one of them is proxied.
fn proxied_wildcard(covering: &[Record]) -> Option<&DomainName> {
    let closest = &covering.first()?.key.name;
    let is_proxied = covering
        .iter()
        .any(|record| record.key.name == *closest && record.attributes.proxied == Some(true));
    (closest.is_wildcard() && is_proxied).then_some(closest)
}
