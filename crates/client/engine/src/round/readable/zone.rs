//! Processes the records of one account and zone in a round, in these steps:
//!
//! 1. `update_if_changed` skips the records that need the same values as when they were last read,
//!    and those that wait after a failure (`unsaved_failures.rs`).
//! 2. `read_and_update` finds the zone of the others, and lists them while their addresses are
//!    still being detected. If the provider no longer accepts a saved zone, it is looked up again.
//! 3. `ListedZone::update` takes each record whose addresses are known (`waiting_records.rs`),
//!    derives its values, and passes it to `reconcile.rs`.
//! 4. `dns/check.rs` compares the unchanged records with DNS.

use crate::event::{ApplyProgress, KnowledgeOrigin, RecordEvent, RecordOutcome};
use crate::round::desired::absence::is_absent;
use crate::round::desired::evidence::KnownAddresses;
use crate::round::desired::waiting_records::WaitingRecords;
use crate::round::isolation::run_all;
use crate::round::readable::existing_records::ExistingRecords;
use crate::round::readable::proxied_names::note_proxied_names;
use crate::round::readable::reconcile::{RecordTarget, RepeatReasons, ZoneReconciler};
use crate::round::readable::restoration::unmanaged_values;
use crate::round::readable::zone_lookup::{LocatedZone, ZoneOrigin};
use crate::round::{IndexedRecordEvents, RecordGroup, RoundContext};
use dynflare_core::address::Family;
use dynflare_core::desired::{DesiredRrSet, DesiredRrSetOutcome};
use dynflare_core::record_policy::CleanupPolicy;
use dynflare_provider::ProviderZone;
use dynflare_provider::push::PushFamilyScope;
use std::collections::{BTreeMap, BTreeSet};
use tokio::sync::SemaphorePermit;

/// The provider no longer accepts the identifier of a zone that an earlier run has saved. Nothing
/// was changed.
struct OutdatedZone;

/// A record stays as it is, because the address of this family is unknown, or absent without a
/// policy to delete it.
struct MissingAddress(Family);

/// The results of [`RoundContext::locate_and_update`].
#[derive(Default)]
struct ZoneResults {
    events: IndexedRecordEvents,
    /// The records without an event, because their saved zone is outdated.
    outdated: Vec<usize>,
}

impl RoundContext {
    /// Processes a group of records. Errors are reported as events of the affected records.
    pub(crate) async fn update_group(
        &self,
        group: &RecordGroup,
        indices: &[usize],
    ) -> IndexedRecordEvents {
        // Write-only providers are never read, so skipping the read gains nothing.
        let mut events = if self.is_write_only(group) {
            self.read_and_update(group, indices).await
        } else {
            self.update_readable(group, indices).await
        };

        self.add_evidence_to_failures(&mut events).await;
        self.check_dns(group, &mut events).await;
        self.skip_unneeded(&mut events).await;
        self.note_refused_ipv6(&mut events);
        self.explain_wrong_zone(group, &mut events).await;
        events
    }

    /// Processes records whose provider can be read. Those that wait come last.
    async fn update_readable(&self, group: &RecordGroup, indices: &[usize]) -> IndexedRecordEvents {
        let (waiting, others): (Vec<usize>, Vec<usize>) =
            indices.iter().partition(|index| self.is_waiting(**index));
        if others.iter().all(|index| self.round.is_settled(*index)) {
            return self.update_if_changed(group, indices).await;
        }

        let mut events = self.read_and_update(group, &others).await;
        events.extend(self.update_if_changed(group, &waiting).await);
        events
    }

    fn is_waiting(&self, index: usize) -> bool {
        let key = self.round.records[index].account_rrset_key();
        self.round.failures.is_waiting(&key, self.round.now)
    }

    pub(crate) fn is_write_only(&self, group: &RecordGroup) -> bool {
        self.round.push_limits(&group.account).is_some()
    }

    /// Adds the desired values to records that failed before their addresses were known. Whether
    /// the address has changed decides how urgent a failure is.
    async fn add_evidence_to_failures(&self, events: &mut IndexedRecordEvents) {
        let lacks_evidence =
            |event: &RecordEvent| event.outcome.fault().is_some() && event.desired.is_none();
        let indices: Vec<usize> =
            events.keys().copied().filter(|index| lacks_evidence(&events[index])).collect();

        let mut waiting = WaitingRecords::new(self, &indices, None);
        while let Some(ready) = waiting.next().await {
            for (index, known) in ready {
                let desired =
                    self.round.records[index].template.derive_for_uplinks(&known.addresses);
                if let (DesiredRrSetOutcome::Desired(desired), Some(event)) =
                    (desired, events.get_mut(&index))
                {
                    add_evidence(event, &desired, known);
                }
            }
        }
    }

    /// Processes records that were up to date in the last round, or that wait. Only asks the
    /// provider about those that need other values.
    async fn update_if_changed(
        &self,
        group: &RecordGroup,
        indices: &[usize],
    ) -> IndexedRecordEvents {
        let mut events = IndexedRecordEvents::new();
        let mut waiting = WaitingRecords::new(self, indices, None);
        while let Some(ready) = waiting.next().await {
            let mut to_read = Vec::new();
            for (index, known) in ready {
                let event = match self.values_if_unchanged(index, &known) {
                    Some(values) => Some(self.event_without_reading(index, known, values)),
                    None => self.event_if_held(index, known),
                };
                match event {
                    Some(event) => drop(events.insert(index, event)),
                    None => to_read.push(index),
                }
            }

            if !to_read.is_empty() {
                events.extend(self.read_and_update(group, &to_read).await);
            }
        }
        events
    }

    /// The values that a record had when it was last read, unless there is a reason to read it
    /// again.
    fn values_if_unchanged(&self, index: usize, known: &KnownAddresses) -> Option<&DesiredRrSet> {
        let managed = &self.round.records[index];
        let last_read = managed.up_to_date_rrset.as_ref()?;

        let needs_other_values = match managed.template.derive_for_uplinks(&known.addresses) {
            DesiredRrSetOutcome::Desired(desired) => desired != *last_read,
            DesiredRrSetOutcome::Absent(_) => {
                managed.policy.on_no_address == CleanupPolicy::Delete
                    && !last_read.values.is_empty()
            }
            DesiredRrSetOutcome::Unknown(_) => false,
        };
        if needs_other_values || self.first_look.doubted.contains(&index) {
            None
        } else {
            Some(last_read)
        }
    }

    /// The event of a record that must wait with these addresses.
    fn event_if_held(&self, index: usize, known: KnownAddresses) -> Option<RecordEvent> {
        if !self.is_waiting(index) {
            return None;
        }

        let key = self.round.records[index].account_rrset_key();
        match self.target(index, &known) {
            Ok(RecordTarget { desired, .. }) => {
                let event = |outcome| self.event(index, None, outcome);
                let mut event =
                    self.round.failures.held_event(&key, &desired.values, self.round.now, event)?;
                add_evidence(&mut event, &desired, known);
                Some(event)
            }
            Err(MissingAddress(family)) => {
                let left_values = || self.state().managed_values(&key);
                Some(self.note_missing_address(index, None, family, known.reports, left_values))
            }
        }
    }

    /// The event of a record that keeps the values with which it was last read.
    fn event_without_reading(
        &self,
        index: usize,
        known: KnownAddresses,
        last_read: &DesiredRrSet,
    ) -> RecordEvent {
        let values = last_read.values.clone();
        match self.target(index, &known) {
            Ok(_) => RecordEvent {
                detections: known.reports,
                desired: Some(last_read.clone()),
                knowledge_origin: KnowledgeOrigin::EarlierRound,
                ..self.event(index, None, RecordOutcome::Unchanged(values))
            },
            Err(MissingAddress(family)) => {
                self.note_missing_address(index, None, family, known.reports, || values.clone())
            }
        }
    }

    /// The values that a record should have with these addresses. Also ends or starts its grace
    /// period.
    fn target(&self, index: usize, known: &KnownAddresses) -> Result<RecordTarget, MissingAddress> {
        let managed = &self.round.records[index];
        match managed.template.derive_for_uplinks(&known.addresses) {
            DesiredRrSetOutcome::Desired(desired) => {
                self.note_present(index);
                Ok(RecordTarget { index, desired, absent: None })
            }
            DesiredRrSetOutcome::Absent(family)
                if managed.policy.on_no_address == CleanupPolicy::Delete =>
            {
                self.note_absent(index);
                Ok(RecordTarget {
                    index,
                    desired: managed.template.empty_rrset(),
                    absent: Some(family),
                })
            }
            DesiredRrSetOutcome::Unknown(family) | DesiredRrSetOutcome::Absent(family) => {
                Err(MissingAddress(family))
            }
        }
    }

    /// Processes records whose provider must be asked.
    async fn read_and_update(&self, group: &RecordGroup, indices: &[usize]) -> IndexedRecordEvents {
        if let (Some(name), Some(id)) = (&group.zone, &group.zone_id) {
            let configured_zone = ProviderZone { name: name.clone(), id: id.clone() };
            return self.list_zone(Some(&configured_zone), indices).await.update(indices).await;
        }
        if self.is_write_only(group) {
            // Write-only providers have no zones.
            return self.list_zone(None, indices).await.update(indices).await;
        }

        let mut results = self.locate_and_update(group, indices, ZoneOrigin::Earlier).await;
        if !results.outdated.is_empty() {
            let retried =
                self.locate_and_update(group, &results.outdated, ZoneOrigin::Current).await;
            results.events.extend(retried.events);
        }
        results.events
    }

    /// Locates the zones of these records and updates them. Saved zones are only used with
    /// [`ZoneOrigin::Earlier`].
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
    async fn list_zone<'a>(
        &'a self,
        zone: Option<&'a ProviderZone>,
        indices: &[usize],
    ) -> ListedZone<'a> {
        let first = &self.round.records[indices[0]];
        let adapter = first.adapter_key();
        let permit = self.zone_permits[&adapter].acquire().await.ok();

        let reconciler = ZoneReconciler {
            context: self,
            account: &first.account,
            adapter: self.adapter(&adapter),
            zone,
            repeats: RepeatReasons::default(),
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
    /// Updates each record as soon as its addresses are known.
    async fn update(&self, indices: &[usize]) -> IndexedRecordEvents {
        let context = self.reconciler.context;
        let adapter = context.round.records[indices[0]].adapter_key();

        // Both addresses of a name must be sent in one call, because a second one would come too
        // soon after the first.
        let limits = context.round.push_limits(&adapter);
        let waits_for_all =
            limits.is_some_and(|limits| limits.per_call != PushFamilyScope::OneFamily);

        let mut waiting = WaitingRecords::new(context, indices, Some(&self.listing));
        let mut events = IndexedRecordEvents::new();
        while let Some(mut ready) = waiting.next().await {
            if waits_for_all {
                while let Some(more) = waiting.next().await {
                    ready.extend(more);
                }
            }
            events.extend(self.update_ready(ready).await);
        }

        note_proxied_names(&self.listing, &mut events);
        self.reconciler.note_proxied_wildcards(&self.listing, &mut events).await;
        events
    }

    /// Updates records whose detections have ended.
    async fn update_ready(&self, ready: Vec<(usize, KnownAddresses)>) -> IndexedRecordEvents {
        let context = self.reconciler.context;
        let mut events = IndexedRecordEvents::new();
        let mut targets = Vec::new();
        let mut undecided = BTreeSet::new();

        for (index, known) in &ready {
            match context.target(*index, known) {
                Ok(target) => targets.push(target),
                Err(MissingAddress(family)) => {
                    let may_get_address_later =
                        !is_absent(&known.reports, family) && context.can_detect(*index, family);
                    if may_get_address_later {
                        undecided.insert(context.round.records[*index].template.key().clone());
                    }
                    events.insert(*index, self.event_without_address(*index, family, known));
                }
            }
        }

        let desired: BTreeMap<usize, DesiredRrSet> =
            targets.iter().map(|target| (target.index, target.desired.clone())).collect();
        events.extend(self.reconciler.reconcile(&self.listing, targets, &undecided).await);

        for (index, known) in ready {
            if let Some(event) = events.get_mut(&index) {
                if let Some(desired) = desired.get(&index) {
                    add_evidence(event, desired, known);
                }
                self.note_existing_values(index, event);
            }
        }
        events
    }

    /// The event of a record that keeps its values, because the address of this family is missing.
    fn event_without_address(
        &self,
        index: usize,
        family: Family,
        known: &KnownAddresses,
    ) -> RecordEvent {
        let ZoneReconciler { context, zone, .. } = self.reconciler;
        let left_values = || self.reconciler.remaining_values(&self.listing, index, family);
        context.note_missing_address(index, zone, family, known.reports.clone(), left_values)
    }

    /// Adds the listed values to an event, and notes those that belong to others.
    fn note_existing_values(&self, index: usize, event: &mut RecordEvent) {
        let context = self.reconciler.context;
        event.existing = self.listing.values(&context.round.records[index].template);
        self.reconciler.add_non_addresses(&self.listing, event);

        // A statement of its own, so that the state is unlocked again before `note`.
        let unmanaged = unmanaged_values(event, &context.state());
        if let Some(values) = unmanaged {
            context.note(|state| state.note_unmanaged(&event.account_rrset_key(), values));
        }
    }
}

/// Adds to an event which values the record should have, and the detections from which they follow.
fn add_evidence(event: &mut RecordEvent, desired: &DesiredRrSet, known: KnownAddresses) {
    let has_outdated_values =
        matches!(event.outcome, RecordOutcome::Grace(..) | RecordOutcome::LeftOver(..));
    event.desired = if has_outdated_values { None } else { Some(desired.clone()) };
    event.detections = known.reports;
}
