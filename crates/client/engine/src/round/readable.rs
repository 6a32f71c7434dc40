//! Updates a group of records at a provider that can be read:
//!
//! 1. [`skipping`] finishes the records that need the same values as when they were last read, and
//!    those that wait after a failure.
//! 2. [`zone_lookup`] finds the [`zone`] of the others. If the provider no longer accepts a saved
//!    zone, it is looked up again.
//! 3. [`reconcile`] lists the records while their addresses are still being detected. Each record
//!    whose addresses are known gets an [`attempt`], which asks [`decisions`] and sends [`writes`].
//!    Before that, [`admission`] finds out whether its hostname may get the record at all.
//! 4. The unchanged records are compared with DNS.

mod admission;
mod attempt;
mod decisions;
mod existing_records;
mod failed_writes;
mod new_names;
mod non_addresses;
mod proxied_names;
mod publication;
mod read_back;
mod reconcile;
mod refused_writes;
mod restrictions;
mod saved_results;
mod skipping;
mod vpn_evidence;
mod writes;
pub(super) mod zone;
pub(super) mod zone_lookup;

use crate::round::desired::target::add_evidence;
use crate::round::desired::waiting_records::WaitingRecords;
use crate::round::dns::check::{judge_looks, look_at_unchanged};
use crate::round::isolation::run_all;
use crate::round::record::{RecordEvents, RoundRecord, events_of, oldest_first};
use dynflare_core::desired::DesiredRrSetOutcome;
use dynflare_provider::ProviderZone;
use reconcile::ListedZone;
use skipping::{event_without_request, is_waiting};
use std::collections::{BTreeMap, BTreeSet};
use zone::ReadableAdapter;
use zone_lookup::{LocatedZone, ZoneOrigin, locate};

/// The provider no longer accepts the identifier of a zone that an earlier run has saved. Nothing
/// was changed.
struct OutdatedZone;

/// The results of [`locate_and_update`].
struct ZoneResults<'a> {
    events: RecordEvents<'a>,
    /// The records without an event, because their saved zone is outdated.
    outdated: Vec<RoundRecord<'a>>,
}

/// Updates a group. Its records have the same adapter.
pub(super) async fn update<'a>(
    adapter: ReadableAdapter<'a>,
    records: &[RoundRecord<'a>],
) -> RecordEvents<'a> {
    let (held_after_failure, others): (Vec<RoundRecord>, Vec<RoundRecord>) =
        records.iter().partition(|record| is_waiting(**record));

    // The daemon can know the values from its last round, while a single run reads them.
    let can_skip_listing = others.iter().all(|record| record.round().is_settled(record));

    let mut events;
    if can_skip_listing {
        vpn_evidence::note_unread(records);
        events = update_if_changed(adapter, records).await;
    } else {
        vpn_evidence::note_unread(&held_after_failure);
        events = read_and_update(adapter, &others).await;
        events.extend(update_if_changed(adapter, &held_after_failure).await);
    }
    add_evidence_to_failures(&mut events).await;

    let unchanged = look_at_unchanged(&events).await;
    judge_looks(&mut events, &unchanged);
    events
}

/// Processes records that were up to date in the last round, or that wait. Only asks the provider
/// about those that need other values.
async fn update_if_changed<'a>(
    adapter: ReadableAdapter<'a>,
    records: &[RoundRecord<'a>],
) -> RecordEvents<'a> {
    let mut events = RecordEvents::new();
    let mut waiting = WaitingRecords::new(records);
    while let Some(ready) = waiting.next().await {
        let mut to_read = Vec::new();
        for (record, known) in ready {
            match event_without_request(record, known) {
                Some(event) => drop(events.insert(record, event)),
                None => to_read.push(record),
            }
        }

        if !to_read.is_empty() {
            events.extend(read_and_update(adapter, &to_read).await);
        }
    }
    events
}

/// Processes records whose provider must be asked.
async fn read_and_update<'a>(
    adapter: ReadableAdapter<'a>,
    records: &[RoundRecord<'a>],
) -> RecordEvents<'a> {
    if adapter.has_proxy() {
        // This takes what the state knows before any write changes it.
        records[0].context.configured();
    }

    let mut results = locate_and_update(adapter, records, ZoneOrigin::Earlier).await;
    if !results.outdated.is_empty() {
        let retried = locate_and_update(adapter, &results.outdated, ZoneOrigin::Current).await;
        results.events.extend(retried.events);
    }
    results.events
}

/// Locates the zones of these records and updates them. Saved zones are only used with
/// [`ZoneOrigin::Earlier`].
async fn locate_and_update<'a>(
    adapter: ReadableAdapter<'a>,
    records: &[RoundRecord<'a>],
    origin: ZoneOrigin,
) -> ZoneResults<'a> {
    let mut events = RecordEvents::new();
    let mut zones: BTreeMap<ProviderZone, Vec<RoundRecord>> = BTreeMap::new();
    let mut saved_zones = BTreeSet::new();
    for (records, found) in locate(adapter, records, origin).await {
        match found {
            Ok((zone, origin)) => {
                if origin == ZoneOrigin::Earlier {
                    saved_zones.insert(zone.clone());
                }
                zones.entry(zone).or_default().extend(records);
            }
            Err(fault) => {
                vpn_evidence::note_failed(&fault, &records);
                events.extend(events_of(&records, |record| record.failed_event(fault.clone())));
            }
        }
    }

    let mut updates = Vec::new();
    for (zone, records) in oldest_first(zones) {
        let is_saved = saved_zones.contains(&zone);
        let origin = if is_saved { ZoneOrigin::Earlier } else { ZoneOrigin::Current };
        updates.push((records.clone(), update_located_zone(adapter, (zone, origin), records)));
    }

    let mut outdated = Vec::new();
    for (records, result) in run_all(updates).await {
        match result {
            Ok(Ok(updated)) => events.extend(updated),
            Ok(Err(OutdatedZone)) => outdated.extend(records),
            Err(panic) => {
                events.extend(events_of(&records, |record| record.aborted_event(&panic)));
            }
        }
    }
    ZoneResults { events, outdated }
}

/// Updates the records of a zone whose identifier may be from an earlier run.
async fn update_located_zone<'a>(
    adapter: ReadableAdapter<'a>,
    (zone, origin): LocatedZone,
    records: Vec<RoundRecord<'a>>,
) -> Result<RecordEvents<'a>, OutdatedZone> {
    let listed = ListedZone::read(adapter, zone, &records).await;
    if origin == ZoneOrigin::Earlier && listed.listing.is_zone_unknown() {
        return Err(OutdatedZone);
    }
    Ok(listed.update(&records).await)
}

/// Adds the desired values to records that failed before their addresses were known. Whether the
/// address has changed decides how urgent a failure is.
async fn add_evidence_to_failures(events: &mut RecordEvents<'_>) {
    let failed = events
        .iter()
        .filter(|(_, event)| event.outcome.fault().is_some() && event.desired.is_none());
    let records: Vec<RoundRecord> = failed.map(|(record, _)| *record).collect();

    let mut waiting = WaitingRecords::new(&records);
    while let Some(ready) = waiting.next().await {
        for (record, known) in ready {
            if let DesiredRrSetOutcome::Desired(desired) =
                record.template.derive_for_uplinks(&known.addresses)
                && let Some(event) = events.get_mut(&record)
            {
                add_evidence(event, desired, known);
            }
        }
    }
}
