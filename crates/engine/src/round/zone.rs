//! Processes one zone in a round: finds and lists the zone, waits for the required addresses, and updates the
//! records.

use super::absence::is_absent;
use super::detections::DetectionProgress;
use super::evidence::{KnownAddresses, UplinkSelector};
use super::existing_records::ExistingRecords;
use super::isolation::run_all;
use super::reconcile::{RecordTarget, ZoneReconciler};
use super::record_address::awaited_address;
use super::zone_lookup::{LocatedZone, ZoneOrigin};
use super::{IndexedRecordEvents, ManagedRecord, RecordGroup, RoundContext};
use crate::detection::DetectionKey;
use crate::event::{ApplyProgress, KnowledgeOrigin, RecordEvent, RecordOutcome};
use dynflare_core::desired::DesiredRrSetOutcome;
use dynflare_core::record_policy::CleanupPolicy;
use dynflare_provider::ProviderZone;
use dynflare_provider::push::PushFamilyScope;
use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;
use tokio::sync::SemaphorePermit;

/// The provider no longer accepts the identifier of a zone that an earlier run has saved. Nothing was changed.
struct OutdatedZone;

/// The results of [`RoundContext::locate_and_update`].
#[derive(Default)]
struct ZoneResults {
    events: IndexedRecordEvents,
    /// The records without an event, because their saved zone is outdated.
    outdated: Vec<usize>,
}

impl RoundContext {
    /// Processes a group of records. Errors are reported as events of the affected records.
    pub(super) async fn update_group(&self, group: &RecordGroup, indices: &[usize]) -> IndexedRecordEvents {
        // Without listing there is no request to save, and both families must be sent in one call.
        let is_settled = self.round.push_limits(&group.account).is_none()
            && indices.iter().all(|index| self.round.is_settled(*index));
        let mut events = if is_settled {
            self.update_if_changed(group, indices).await
        } else {
            self.read_and_update(group, indices).await
        };

        self.skip_unneeded(&mut events).await;
        self.explain_wrong_zone(group, &mut events).await;
        events
    }

    /// Processes records that were up to date in the last round. Only asks the provider if their desired state
    /// has changed.
    async fn update_if_changed(&self, group: &RecordGroup, indices: &[usize]) -> IndexedRecordEvents {
        let mut events = IndexedRecordEvents::new();
        let mut waiting = WaitingRecords::new(self, indices, &ExistingRecords::Unavailable);
        while let Some(ready) = waiting.next().await {
            let mut changed = Vec::new();
            for (index, known) in ready {
                match self.note_unread(index, known) {
                    Some(event) => {
                        events.insert(index, event);
                    }
                    None => changed.push(index),
                }
            }
            if !changed.is_empty() {
                events.extend(self.read_and_update(group, &changed).await);
            }
        }
        events
    }

    /// For a record that needs no other values than when it was last read: updates its grace period, and returns its event.
    /// `None` if it needs other values.
    fn note_unread(&self, index: usize, known: KnownAddresses) -> Option<RecordEvent> {
        let managed = &self.round.records[index];
        if self.doubted.contains(&index) {
            return None;
        }
        let settled = managed.up_to_date_rrset.as_ref()?;

        let deletes = managed.policy.on_no_address == CleanupPolicy::Delete;
        match managed.template.derive_for_uplinks(&known.addresses) {
            DesiredRrSetOutcome::Desired(desired) if desired == *settled => self.note_present(index),
            DesiredRrSetOutcome::Desired(_) => return None,
            DesiredRrSetOutcome::Absent(_) if deletes && settled.values.is_empty() => self.note_absent(index),
            DesiredRrSetOutcome::Absent(_) if deletes => return None,
            DesiredRrSetOutcome::Unknown(family) | DesiredRrSetOutcome::Absent(family) => {
                let left_values = || settled.values.clone();
                return Some(self.note_missing_address(index, None, family, known.reports, left_values));
            }
        }

        Some(RecordEvent {
            detections: known.reports,
            desired: Some(settled.clone()),
            knowledge_origin: KnowledgeOrigin::EarlierRound,
            ..self.event(index, None, RecordOutcome::Unchanged(settled.values.clone()))
        })
    }

    /// Processes records whose provider must be asked.
    async fn read_and_update(&self, group: &RecordGroup, indices: &[usize]) -> IndexedRecordEvents {
        if let (Some(name), Some(id)) = (&group.zone, &group.zone_id) {
            let configured_zone = ProviderZone { name: name.clone(), id: id.clone() };
            return self.list_zone(Some(&configured_zone), indices).await.update(indices).await;
        }
        if self.round.push_limits(&group.account).is_some() {
            // Write-only providers have no zones.
            return self.list_zone(None, indices).await.update(indices).await;
        }

        let mut results = self.locate_and_update(group, indices, ZoneOrigin::Earlier).await;
        if !results.outdated.is_empty() {
            let retried = self.locate_and_update(group, &results.outdated, ZoneOrigin::Current).await;
            results.events.extend(retried.events);
        }
        results.events
    }

    /// Locates the zones of these records and updates them. Saved zones are only used with [`ZoneOrigin::Earlier`].
    async fn locate_and_update(
        &self,
        group: &RecordGroup,
        indices: &[usize],
        origin: ZoneOrigin,
    ) -> ZoneResults {
        let mut results = ZoneResults::default();
        let mut zones: BTreeMap<LocatedZone, Vec<usize>> = BTreeMap::new();
        for (indices, found) in self.locate(group, indices, origin).await {
            match found {
                Ok(zone) => zones.entry(zone).or_default().extend(indices),
                Err(fault) => {
                    let outcome = RecordOutcome::Failed(fault, ApplyProgress::Nothing);
                    results.events.extend(self.events(&indices, &outcome));
                }
            }
        }

        let updates = self.oldest_first(zones).into_iter().map(|(zone, indices)| {
            (indices.clone(), async move { self.update_located_zone(zone, &indices).await })
        });
        for (indices, result) in run_all(updates.collect()).await {
            match result {
                Ok(Ok(events)) => results.events.extend(events),
                Ok(Err(OutdatedZone)) => results.outdated.extend(indices),
                Err(crash) => results.events.extend(self.aborted_events(&indices, crash)),
            }
        }
        results
    }

    /// Updates the records of a zone whose identifier may be from an earlier run.
    async fn update_located_zone(
        &self,
        (zone, origin): LocatedZone,
        indices: &[usize],
    ) -> Result<IndexedRecordEvents, OutdatedZone> {
        let listed = self.list_zone(Some(&zone), indices).await;
        if origin == ZoneOrigin::Earlier && listed.listing.is_zone_unknown() {
            return Err(OutdatedZone);
        }
        Ok(listed.update(indices).await)
    }

    /// Reads these records, as soon as their account may work on a further zone.
    async fn list_zone<'a>(&'a self, zone: Option<&'a ProviderZone>, indices: &[usize]) -> ListedZone<'a> {
        let first = &self.round.records[indices[0]];
        let adapter = first.adapter_key();
        let permit = self.zone_permits[&adapter].acquire().await.ok();

        let reconciler = ZoneReconciler {
            context: self,
            account: &first.account,
            adapter: self.adapter(&adapter),
            zone,
            in_dns: BTreeMap::new(),
        };
        let listing = reconciler.list(indices).await;
        ListedZone { reconciler, listing, _permit: permit }
    }
}

/// A zone whose records have been read.
struct ListedZone<'a> {
    reconciler: ZoneReconciler<'a>,
    listing: ExistingRecords,
    /// Limits the number of zones that an account updates at once.
    _permit: Option<SemaphorePermit<'a>>,
}

impl ListedZone<'_> {
    /// Updates each record as soon as its addresses are known, and then compares the results with DNS.
    async fn update(&self, indices: &[usize]) -> IndexedRecordEvents {
        let context = self.reconciler.context;
        let adapter = context.round.records[indices[0]].adapter_key();

        // Both addresses of a name must be sent in one call, because a second one would come too soon after the first.
        let limits = context.round.push_limits(&adapter);
        let waits_for_all = limits.is_some_and(|limits| limits.per_call != PushFamilyScope::OneFamily);

        let mut waiting = WaitingRecords::new(context, indices, &self.listing);
        let mut events = IndexedRecordEvents::new();
        while let Some(mut ready) = waiting.next().await {
            if waits_for_all {
                while let Some(more) = waiting.next().await {
                    ready.extend(more);
                }
            }
            events.extend(self.reconciler.update_records(&self.listing, ready).await);
        }
        self.reconciler.check_dns(events).await
    }
}

/// Records that are waiting for their detections.
struct WaitingRecords<'a> {
    context: &'a RoundContext,
    listing: &'a ExistingRecords,
    /// Their detections that were still running at the last call.
    pending: BTreeSet<DetectionKey>,
    records: Vec<usize>,
}

impl<'a> WaitingRecords<'a> {
    fn new(context: &'a RoundContext, records: &[usize], listing: &'a ExistingRecords) -> Self {
        let keys = records.iter().flat_map(|index| context.round.records[*index].detection_keys());
        Self { context, listing, pending: keys.collect(), records: records.to_vec() }
    }

    /// The next records whose addresses are known. `None` after the last one.
    async fn next(&mut self) -> Option<Vec<(usize, KnownAddresses)>> {
        if self.records.is_empty() {
            return None;
        }
        let context = self.context;
        context.detections.next(&self.pending).await;
        self.pending.retain(|key| matches!(context.detections.progress(key), DetectionProgress::Pending));

        let mut ready = Vec::new();
        for index in std::mem::take(&mut self.records) {
            let managed = &context.round.records[index];
            let selector = UplinkSelector { context, managed, preferred: &self.preferred_addresses(managed) };
            match selector.known_addresses() {
                Some(known) => ready.push((index, known)),
                None => self.records.push(index),
            }
        }
        Some(ready)
    }

    /// The addresses that a record prefers if the machine has several, best first. This keeps it from changing needlessly.
    fn preferred_addresses(&self, managed: &ManagedRecord) -> Vec<IpAddr> {
        let key = managed.account_rrset_key();
        let saved = self.context.state().managed_values(&key);

        // Next to its own value, the record can have those of other machines.
        let (own, others): (Vec<_>, Vec<_>) =
            self.existing_values(managed).into_iter().partition(|value| saved.contains(value));
        let mut addresses: Vec<IpAddr> =
            [own, others, saved].concat().iter().filter_map(|value| value.parse().ok()).collect();

        // If the last change had to use a substitute, the record returns to its usual ending once that appears.
        let last_change = self.context.state().changes(&key).last().and_then(awaited_address);
        if let Some((substitute, usual)) = last_change
            && addresses.first() == Some(&substitute)
        {
            addresses.insert(0, usual);
        }
        addresses
    }

    /// The values of a record as they were read now, or else in the last round.
    fn existing_values(&self, managed: &ManagedRecord) -> Vec<String> {
        match (self.listing.values(&managed.template), &managed.up_to_date_rrset) {
            (Some(listed), _) => listed.values,
            (None, Some(earlier)) => earlier.values.clone(),
            (None, None) => Vec::new(),
        }
    }
}

impl ZoneReconciler<'_> {
    /// Updates the records whose detections have ended.
    async fn update_records(
        &self,
        listing: &ExistingRecords,
        ready: Vec<(usize, KnownAddresses)>,
    ) -> IndexedRecordEvents {
        let context = self.context;
        let mut targets = Vec::new();
        let mut undecided = BTreeSet::new();
        let mut events = IndexedRecordEvents::new();
        let mut evidence = BTreeMap::new();

        for (index, KnownAddresses { addresses, reports }) in ready {
            let managed = &context.round.records[index];
            let deletes = managed.policy.on_no_address == CleanupPolicy::Delete;
            let (desired, absent) = match managed.template.derive_for_uplinks(&addresses) {
                DesiredRrSetOutcome::Desired(desired) => {
                    context.note_present(index);
                    (desired, None)
                }
                DesiredRrSetOutcome::Absent(family) if deletes => {
                    context.note_absent(index);
                    (managed.template.empty_rrset(), Some(family))
                }
                DesiredRrSetOutcome::Unknown(family) | DesiredRrSetOutcome::Absent(family) => {
                    if !is_absent(&reports, family) && context.can_detect(index, family) {
                        undecided.insert(managed.template.key().clone());
                    }
                    let left_values = || self.remaining_values(listing, index, family);
                    let event = context.note_missing_address(index, self.zone, family, reports, left_values);
                    events.insert(index, event);
                    continue;
                }
            };
            evidence.insert(index, (desired.clone(), reports));
            targets.push(RecordTarget { index, desired, absent });
        }

        events.extend(self.reconcile(listing, targets, &undecided).await);

        for (index, event) in &mut events {
            event.existing = listing.values(&context.round.records[*index].template);
            if let Some((desired, reports)) = evidence.remove(index) {
                let has_outdated_values =
                    matches!(event.outcome, RecordOutcome::Grace(..) | RecordOutcome::LeftOver(..));
                event.desired = if has_outdated_values { None } else { Some(desired) };
                event.detections = reports;
            }

            let unmanaged = super::restoration::unmanaged_values(event, &context.state());
            if let Some(values) = unmanaged {
                context.note(|state| state.note_unmanaged(&event.account_rrset_key(), values));
            }
        }
        events
    }
}
