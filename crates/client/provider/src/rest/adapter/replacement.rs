//! Replaces RRsets: reads them again, plans the edits, and has them written.

use crate::rest::adapter::{ReadOutcome, RestAdapter};
use crate::rest::api_client::RequestSubject;
use crate::rest::current_records::RecordEdits;
use crate::rest::record_writes::write_records;
use crate::rest::records::{NewRrSet, RecordQuery};
use crate::rest::row::{ApiWrites, BulkRequest};
use crate::rest::rrset_writes::{new_sets, write_rrsets};
use crate::rest::shared_responses::SharedResponses;
use crate::{AccountPlan, ProviderZone, RrSetAdapter, ServedNames, find_restriction};
use dynflare_core::fault::{Fault, FaultClass};
use dynflare_core::plan::RrSetReplacement;
use dynflare_core::record::RrSetKey;
use futures_util::future::join_all;
use serde_json::Value;
use std::collections::BTreeMap;
use std::slice::from_ref;

impl RestAdapter {
    /// Replaces one RRset. `earlier` is the fault of a write that had to come first. If this one is
    /// refused as a consequence, it reports that fault, which is the real cause.
    pub(super) async fn replace_after(
        &self,
        zone: &ProviderZone,
        step: &RrSetReplacement,
        earlier: Option<&Fault>,
    ) -> Result<(), Fault> {
        let arrival = tokio::time::Instant::now();
        self.locked_zones.check(zone, arrival)?;
        let _guard = self.client.write_lock.lock().await;
        self.locked_zones.check(zone, arrival)?;

        let result = self.read_and_replace(zone, step, earlier).await;
        if let Err(fault) = &result
            && fault.class == FaultClass::RateLimited
            && self.client.was_zone_busy()
        {
            self.locked_zones.note(zone, fault);
        }
        result
    }

    /// The caller holds the lock for writes.
    async fn read_and_replace(
        &self,
        zone: &ProviderZone,
        step: &RrSetReplacement,
        earlier: Option<&Fault>,
    ) -> Result<(), Fault> {
        let client = &self.client;
        let query = self.query(zone, &step.expect.key);

        let ReadOutcome { mut current, other_data } = self.read(zone, query.key, None).await?;
        let short_ttl = current.short_ttl(step);
        let raising = client.api.ttl_raising;

        let step = match short_ttl {
            Some(short_ttl) if raising.applies_at_once(short_ttl.seconds) => {
                &current.raise_short_ttls(step)
            }
            _ => step,
        };
        let edits = current.edits(step, |ttl| client.valid_ttl(ttl))?;

        if let Some(reason) = (client.api.value_error)(query.account, &step.values) {
            return Err(Fault::invalid(reason));
        }
        if let Some(obstacle) = client.api.extras.zone_obstacle(&other_data) {
            return Err(obstacle);
        }
        self.check_restriction(step).await.map_err(|fault| earlier.cloned().unwrap_or(fault))?;

        match (self.write_edits(&query, &edits, &other_data).await, short_ttl) {
            (Err(fault), Some(_)) if raising.applies_after(&fault) => {
                let step = current.raise_short_ttls(step);
                let edits = current.edits(&step, |ttl| client.valid_ttl(ttl))?;
                self.write_edits(&query, &edits, &other_data).await
            }
            (Err(fault), Some(short_ttl)) if raising.leaves(short_ttl.seconds) => {
                Err(short_ttl.explain(fault))
            }
            (written, _) => written,
        }
    }

    /// Sends the requests for the edits of one RRset.
    async fn write_edits(
        &self,
        query: &RecordQuery<'_>,
        edits: &RecordEdits<'_>,
        other_data: &[Value],
    ) -> Result<(), Fault> {
        let client = &self.client;
        let mut done = 0;
        let written = match client.row.writes {
            ApiWrites::Records(writes) => {
                write_records(client, writes, query, edits, &mut done).await
            }
            ApiWrites::RrSets { replace, delete } => {
                let request = |set: &NewRrSet<'_>| {
                    if set.records.is_empty() { delete(set) } else { replace(set) }
                };
                write_rrsets(client, request, query, edits, &mut done).await
            }
            ApiWrites::Changes(write) => {
                write_rrsets(client, |set| write(from_ref(set)), query, edits, &mut done).await
            }
            ApiWrites::WholeZone(write) => {
                write_rrsets(client, |set| write(set, other_data), query, edits, &mut done).await
            }
        };

        match written.inspect_err(|fault| self.zones.forget_after(fault)) {
            // The caller reads the records again, because a part of them has changed.
            Err(fault) if done > 0 => Err(Fault { class: FaultClass::Unconfirmed, ..fault }),
            written => written,
        }
    }

    /// Fails if the last read of the record has shown that this write must not be sent.
    async fn check_restriction(&self, step: &RrSetReplacement) -> Result<(), Fault> {
        let key = &step.expect.key;
        let plan = AccountPlan::default();

        let creates_or_deletes = step.expect.values.is_empty() || step.values.is_empty();
        let restriction = if creates_or_deletes {
            find_restriction(self, key, &plan).await?
        } else {
            self.restriction(key).and_then(|rule| rule(&plan, &ServedNames::new()))
        };
        restriction.and_then(|restriction| restriction.into_fault_for(step)).map_or(Ok(()), Err)
    }

    /// Writes the steps in this order. The results have the order of `steps`.
    pub(super) async fn replace_in_order(
        &self,
        zone: &ProviderZone,
        steps: &[RrSetReplacement],
        order: Vec<usize>,
    ) -> Vec<Result<(), Fault>> {
        let mut results = BTreeMap::new();
        let mut first_fault = None;
        for position in order {
            let result = self.replace_after(zone, &steps[position], first_fault.as_ref()).await;
            first_fault = first_fault.or_else(|| result.clone().err());
            results.insert(position, result);
        }
        results.into_values().collect()
    }

    /// Replaces RRsets with one request. If it is rejected, they are replaced one by one, so that
    /// only the cause fails.
    pub(super) async fn replace_in_bulk(
        &self,
        request: BulkRequest,
        zone: &ProviderZone,
        steps: &[RrSetReplacement],
    ) -> Vec<Result<(), Fault>> {
        let written = self.send_bulk(request, zone, steps).await;
        match written.inspect_err(|fault| self.zones.forget_after(fault)) {
            Err(fault) if matches!(fault.class, FaultClass::Invalid | FaultClass::Denied) => {
                join_all(steps.iter().map(|step| self.replace(zone, step))).await
            }
            result => vec![result; steps.len()],
        }
    }

    async fn send_bulk(
        &self,
        request: BulkRequest,
        zone: &ProviderZone,
        steps: &[RrSetReplacement],
    ) -> Result<(), Fault> {
        let _guard = self.client.write_lock.lock().await;
        let keys: Vec<RrSetKey> = steps.iter().map(|step| step.expect.key.clone()).collect();
        let fresh = SharedResponses::new(&keys);
        let reads = keys.iter().map(|key| self.read(zone, key, Some(&fresh)));
        let outcomes = join_all(reads).await;

        let mut all_edits = Vec::new();
        for (step, outcome) in steps.iter().zip(&outcomes) {
            let current = &outcome.as_ref().map_err(Fault::clone)?.current;
            let edits = current.edits(step, |ttl| self.client.valid_ttl(ttl))?;
            if let Some(obstacle) = edits.obstacle {
                return Err(obstacle);
            }
            all_edits.push((self.query(zone, &step.expect.key), edits));
        }

        let sets: Vec<NewRrSet<'_>> = all_edits
            .iter()
            .flat_map(|(query, edits)| new_sets(self.client.row, query, edits))
            .collect();
        if !sets.is_empty() {
            self.client.write(request(&sets), RequestSubject::Zone).await?;
        }
        Ok(())
    }
}
