//! Lists the zones of planned records, within a time limit.

use crate::lookup::{self, PARALLEL_REQUESTS};
use dynflare_config::{RecordSettings, Settings};
use dynflare_core::fault::{Fault, FaultClass};
use dynflare_core::name::DomainName;
use dynflare_engine::event::RecordEvent;
use dynflare_engine::zone_listing::{ZoneListing, ZoneListings};
use dynflare_round_setup::listable_zones::ListableZone;
use dynflare_round_setup::open_adapters::OpenAdapters;
use futures_util::{StreamExt as _, stream};
use itertools::Itertools as _;
use std::collections::BTreeMap;
use std::time::Duration;
use tokio::time::{Instant, timeout_at};

/// How long the listings of all zones may take if they only lead to a note or a warning.
pub(crate) const TIME_FOR_NOTES: Duration = Duration::from_secs(3);

/// How long they may take if a question or a refusal depends on them.
pub(crate) const TIME_FOR_QUESTIONS: Duration = Duration::from_secs(10);

/// A zone that could not be listed.
pub(crate) struct ListingError {
    pub(crate) zone: DomainName,
    pub(crate) fault: Fault,
}

/// Lists each zone in which a round has read one of these records, unless it is among `known`.
pub(crate) async fn list_zones(
    events: &[RecordEvent],
    settings: &Settings,
    adapters: &OpenAdapters,
    known: &ZoneListings,
    time_limit: Duration,
) -> Vec<Result<ZoneListing, ListingError>> {
    let deadline = Instant::now() + time_limit;

    let mut requests = Vec::new();
    for (zone, record) in one_record_per_zone(events, settings) {
        requests.push(async move {
            let list = list_zone(zone, record, settings, adapters, known);
            let result = timeout_at(deadline, list).await;
            let result = result.unwrap_or_else(|_| Err(too_slow()));
            result.map_err(|fault| ListingError { zone: zone.clone(), fault }).transpose()
        });
    }

    let results: Vec<_> = stream::iter(requests).buffered(PARALLEL_REQUESTS).collect().await;
    results.into_iter().flatten().collect()
}

/// The fault of a request that has missed the time limit.
pub(crate) fn too_slow() -> Fault {
    Fault::new(FaultClass::Unavailable, "the provider did not answer in time")
}

fn one_record_per_zone<'a>(
    events: &'a [RecordEvent],
    settings: &'a Settings,
) -> Vec<(&'a DomainName, &'a RecordSettings)> {
    let read = events.iter().filter(|event| event.existing.is_some());
    let zones: BTreeMap<_, _> =
        read.filter_map(|event| Some((event.account_rrset_key(), event.zone.as_ref()?))).collect();

    let records = settings.records.iter();
    records
        .filter_map(|record| Some((*zones.get(&record.account_rrset_key())?, record)))
        .unique_by(|&(zone, record)| (zone, &record.account))
        .collect()
}

/// Lists the zone of a configured record. `None` if its provider cannot do that.
async fn list_zone(
    zone: &DomainName,
    record: &RecordSettings,
    settings: &Settings,
    adapters: &OpenAdapters,
    known: &ZoneListings,
) -> Result<Option<ZoneListing>, Fault> {
    let place = lookup::places([record], settings, adapters).remove(0);
    match place.adapter.and_then(|adapter| ListableZone::new(zone, record, &adapter)) {
        Some(used) => used.list_once(known).await.map(Some),
        None => Ok(None),
    }
}
