//! Publishes a zone at providers whose name servers only return changes after a separate request.
//!
//! Their APIs show a change before that, and do not show whether it is published. So the saved
//! state treats a write as unfinished until the zone is published, and a later round repeats the
//! publication if it failed or was interrupted.

use crate::round::isolation::isolate;
use crate::round::readable::zone::ReadableZone;
use crate::round::record::RoundRecord;
use crate::round::shared::write_permit::while_permitted;
use dynflare_core::decision::KeptRecords;
use dynflare_core::fault::Fault;
use dynflare_core::plan::{
    DEFAULT_TTL, KnownValues, PlanEffect, PlannedChange, RrSetReplacement, Steps,
};
use dynflare_core::record::RrSet;
use dynflare_provider::RrSetAdapter;

/// The adapter, if changes of the zone must be published.
pub(super) fn publisher<'a>(zone: &ReadableZone<'a>) -> Option<&'a dyn RrSetAdapter> {
    zone.rrset_adapter().filter(|adapter| adapter.needs_publication(&zone.identity))
}

/// Why the records of the zone are not published at all, if the provider reports that.
pub(super) fn ineffective_zone_fault(zone: &ReadableZone) -> Option<Fault> {
    zone.rrset_adapter()?.ineffective_zone_fault(&zone.identity)
}

/// The change that an earlier round has made to these records, if it may not be published yet.
pub(super) fn unpublished_change(
    zone: &ReadableZone<'_>,
    record: RoundRecord,
    kept: &KeptRecords,
) -> Option<PlannedChange> {
    publisher(zone)?;
    let key = record.account_rrset_key();
    let values = kept.current.managed.clone();
    let before = zone.context.state().values_before_unfinished_write(&key, &values)?.to_vec();

    // The step is only shown. The same TTL on both sides keeps it out of the description.
    let expect = RrSet { key: key.key, ttl: Some(DEFAULT_TTL), values: before };
    let step = RrSetReplacement { expect, values, ttl: DEFAULT_TTL };
    Some(PlannedChange {
        effect: PlanEffect::of_replace(&step),
        steps: Steps::RrSet(step),
        notes: kept.notes.clone(),
        before: KnownValues::default(),
        after: kept.current.clone(),
        unmarked: Vec::new(),
    })
}

/// Publishes the changes of the zone, if the provider requires that. If the result is unclear,
/// the request is repeated once, which does no harm.
pub(super) async fn publish(zone: &ReadableZone<'_>) -> Result<(), Fault> {
    let Some(adapter) = publisher(zone) else { return Ok(()) };
    let work = async move {
        match adapter.publish(&zone.identity).await {
            Err(fault) if fault.class.policy().relist => adapter.publish(&zone.identity).await,
            result => result,
        }
    };

    let result = isolate(while_permitted(&zone.context.round.state, work)).await;
    result.flatten().flatten().map_err(|fault| Fault {
        what: format!("the record is saved, but publishing the zone failed: {}", fault.what),
        ..fault
    })
}
