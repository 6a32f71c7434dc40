//! Publishes a zone at providers whose name servers only return changes after a separate request.
//!
//! Their APIs show a change before that, and do not show whether it is published. So the saved
//! state treats a write as unfinished until the zone is published, and a later round repeats the
//! publication if it failed or was interrupted.

use crate::round::isolation::isolate;
use crate::round::readable::reconcile::ZoneReconciler;
use crate::round::shared::write_permit::while_permitted;
use dynflare_core::decision::KeptRecords;
use dynflare_core::fault::Fault;
use dynflare_core::plan::{
    DEFAULT_TTL, KnownValues, PlanEffect, PlannedChange, RrSetReplacement, Steps,
};
use dynflare_core::record::{RrSet, RrSetKey};
use dynflare_provider::{Adapter, ProviderZone, RrSetAdapter};
use std::convert::identity;
use std::sync::Arc;

/// How often a round tries to publish a zone.
const MAX_ATTEMPTS: usize = 2;

impl ZoneReconciler<'_> {
    /// The adapter and the zone, if changes must be published.
    pub(crate) fn publisher(&self) -> Option<(&Arc<dyn RrSetAdapter>, &ProviderZone)> {
        let (Adapter::RrSets(adapter), Some(zone)) = (self.adapter, self.zone) else { return None };
        adapter.needs_publication(zone).then_some((adapter, zone))
    }

    /// Why the records of the zone are not published at all, if the provider reports that.
    pub(crate) fn ineffective_zone_fault(&self) -> Option<Fault> {
        let (Adapter::RrSets(adapter), Some(zone)) = (self.adapter, self.zone) else { return None };
        adapter.ineffective_zone_fault(zone)
    }

    /// The change that an earlier round has made to these records, if it may not be published yet.
    pub(crate) fn unpublished_change(
        &self,
        key: &RrSetKey,
        kept: &KeptRecords,
    ) -> Option<PlannedChange> {
        self.publisher()?;
        let record_key = self.account_rrset_key(key);
        let values = kept.current.managed.clone();
        let before = self.state().values_before_unfinished_write(&record_key, &values)?.to_vec();

        // The step is only shown. The same TTL on both sides keeps it out of the description.
        let expect = RrSet { key: key.clone(), ttl: Some(DEFAULT_TTL), values: before };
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
    /// the request is repeated, which does no harm.
    pub(crate) async fn publish(&self) -> Result<(), Fault> {
        let Some((adapter, zone)) = self.publisher() else { return Ok(()) };
        let work = async move {
            for _ in 1..MAX_ATTEMPTS {
                match adapter.publish(zone).await {
                    Err(fault) if fault.class.policy().relist => {}
                    result => return result,
                }
            }
            adapter.publish(zone).await
        };

        let result = isolate(while_permitted(&self.context.round.state, work)).await;
        result.and_then(identity).and_then(identity).map_err(|fault| Fault {
            what: format!("the record is saved, but publishing the zone failed: {}", fault.what),
            ..fault
        })
    }
}
