//! Finds the new records of a round that [reveal an address](ZoneView::exposures).
//!
//! This is only a warning. The zone is listed after the writes and only for such a new record, and
//! a failure is ignored. The wildcards of apps are read earlier, in `apps.rs`.

use crate::event::{ProviderFacts, RecordEvent};
use crate::round::readable::zone::ReadableZone;
use crate::round::record::{RecordEvents, RoundRecord};
use dynflare_core::address::Family;
use dynflare_core::record::zone::{Exposure, PlannedAddresses, ZoneView};
use dynflare_core::record::{Record, RrSetKey};
use dynflare_provider::registry::AttributeKind;
use std::collections::BTreeSet;

/// Notes in the events of new direct records which proxied hostname has hidden their address.
pub(super) async fn note_revealed_addresses(
    zone: &ReadableZone<'_>,
    events: &mut RecordEvents<'_>,
) {
    // A task asks the same question itself, before it changes anything.
    if !zone.has_attribute(AttributeKind::Proxied) || zone.context.round.state.is_for_task {
        return;
    }
    if !events.iter().any(|(record, event)| planned(*record, event).may_reveal_address()) {
        return;
    }

    let records: Vec<_> = events.iter().map(|(record, event)| planned(*record, event)).collect();
    let Some(before) = list_before_new_records(zone, &records).await else { return };
    let exposures = before.exposures(&records);

    for ((record, event), planned) in events.iter_mut().zip(&records) {
        let revealed = match exposures.get(&planned.name) {
            Some(Exposure::Hidden(revealed)) => revealed,
            Some(Exposure::BehindWildcard(revealed)) if !record.template.is_for_app() => revealed,
            _ => continue,
        };
        if planned.may_reveal_address()
            && let ProviderFacts::Readable(facts) = &mut event.provider
        {
            facts.revealed_address.get_or_insert_with(|| revealed.clone());
        }
    }
}

/// A record that only returns, such as an AAAA record after an outage of IPv6, is not new.
fn planned(record: RoundRecord, event: &RecordEvent) -> PlannedAddresses {
    let mut planned = event.planned_addresses();
    planned.is_new = planned.is_new && !was_just_deleted(record);
    planned
}

fn was_just_deleted(record: RoundRecord) -> bool {
    let state = record.state();
    let mut changes = state.changes(&record.account_rrset_key()).iter();
    changes.any(|change| change.to.is_empty() && !change.from.is_empty())
}

/// Lists the zone, and takes back what the round has written to its new records.
async fn list_before_new_records(
    zone: &ReadableZone<'_>,
    planned: &[PlannedAddresses],
) -> Option<ZoneView> {
    let mut records = zone.read_if_proxying().await?.ok()?;

    let mut written = BTreeSet::new();
    for new in planned.iter().filter(|record| record.is_new) {
        written.extend(new.addresses.iter().map(|address| (&new.name, *address)));
        for address in &new.replaced {
            let key = RrSetKey { name: new.name.clone(), rtype: Family::of(*address).into() };
            records.push(Record::plain(&key, &address.to_string()));
        }
    }

    let is_written = |record: &Record| {
        record.address().is_some_and(|address| written.contains(&(&record.key.name, address)))
    };
    records.retain(|record| !is_written(record));
    Some(ZoneView::complete(zone.identity.name.clone(), records))
}
