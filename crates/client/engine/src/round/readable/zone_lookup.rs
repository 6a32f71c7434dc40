//! Finds the zones of records, with as few requests as possible. Accounts can have a thousand
//! zones, which is more than the API's request limits allow in one run.

use crate::event::RecordOutcome;
use crate::round::isolation::read_all;
use crate::round::readable::zone::ReadableAdapter;
use crate::round::record::{RecordEvents, RoundRecord};
use dynflare_core::fault::{Fault, FaultClass};
use dynflare_core::known_zones::{KnownZone, ZoneQuery};
use dynflare_core::name::DomainName;
use dynflare_provider::ProviderZone;
use std::collections::BTreeMap;

/// After this number of searches without result, a round no longer searches for the correct zones
/// of records. Each one lists all zones of the account.
const MAX_FAILED_SEARCHES: usize = 3;

/// Where the identifier of a zone comes from.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum ZoneOrigin {
    /// From the configuration, or from the provider in this round.
    Current,
    /// From an earlier run, so that it may be outdated.
    Earlier,
}

/// A zone with the origin of its identifier.
pub(super) type LocatedZone = (ProviderZone, ZoneOrigin);

/// Looks up the zones of a group: once if the zone is configured, otherwise for each name.
pub(super) async fn locate<'a>(
    adapter: ReadableAdapter<'a>,
    records: &[RoundRecord<'a>],
    origin: ZoneOrigin,
) -> Vec<(Vec<RoundRecord<'a>>, Result<LocatedZone, Fault>)> {
    let mut by_name: BTreeMap<&DomainName, Vec<RoundRecord>> = BTreeMap::new();
    for record in records {
        by_name.entry(searched_name(*record)).or_default().push(*record);
    }

    let mut lookups = Vec::new();
    for records in by_name.into_values() {
        let lookup = find_zone(adapter, records[0], origin);
        lookups.push((records, lookup));
    }
    read_all(lookups).await
}

/// Looks up the zone of a record, and notes it for later runs. A saved zone needs no request.
async fn find_zone(
    adapter: ReadableAdapter<'_>,
    record: RoundRecord<'_>,
    origin: ZoneOrigin,
) -> Result<LocatedZone, Fault> {
    if origin == ZoneOrigin::Earlier
        && let Some(zone) = saved_zone(record)
    {
        return Ok((zone, ZoneOrigin::Earlier));
    }

    let configured = record.zone.as_ref();
    let zone = match adapter {
        ReadableAdapter::Records(adapter) => {
            let zone = adapter.find_zone(configured, record.name()).await?;
            let known =
                KnownZone { zone: zone.name.clone(), id: zone.id.clone(), found: record.now() };
            record.context.note(|state| state.zones.note(query(record), known));
            zone
        }
        ReadableAdapter::RrSets(adapter) => adapter.find_zone(configured, record.name()).await?,
    };
    Ok((zone, ZoneOrigin::Current))
}

/// The zone of a record, if an earlier run has found it.
pub(crate) fn saved_zone(record: RoundRecord) -> Option<ProviderZone> {
    let state = record.state();
    let KnownZone { zone, id, .. } = state.zones.find(&query(record), record.now())?;
    Some(ProviderZone { name: zone.clone(), id: id.clone() })
}

fn query(record: RoundRecord) -> ZoneQuery {
    ZoneQuery::new(&record.account, searched_name(record))
}

fn searched_name(record: RoundRecord<'_>) -> &DomainName {
    record.settings().zone.as_ref().unwrap_or(record.name())
}

/// Explains failures of records whose `configured` zone does not exist, if their names are in
/// another zone.
pub(crate) async fn explain_wrong_zone(configured: &DomainName, events: &mut RecordEvents<'_>) {
    let mut failed = Vec::new();
    for (&record, event) in events {
        if let RecordOutcome::Failed(fault, _) = &mut event.outcome
            && fault.class == FaultClass::NoSuchZone
            && !event.retry.was_held
        {
            failed.push((record, fault));
        }
    }
    let Some(&(first, _)) = failed.first() else { return };

    let mut failed_searches = first.context.failed_zone_searches.lock().await;
    if *failed_searches == MAX_FAILED_SEARCHES {
        return;
    }
    let explained =
        first.adapter().explain_wrong_zone(&first.account, configured, first.key()).await;
    let Some((zone, explanation)) = explained else {
        *failed_searches += 1;
        return;
    };
    drop(failed_searches);

    for (_, fault) in failed.into_iter().filter(|(record, _)| record.name().is_within(&zone)) {
        *fault = explanation.clone();
    }
}
