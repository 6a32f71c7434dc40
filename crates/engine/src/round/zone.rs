//! Processes one zone in a round: finds and lists the zone, waits for the required addresses, and updates the
//! records.

use super::detections::{DetectionProgress, RunningDetections};
use super::evidence::{KnownAddresses, UplinkSelector};
use super::existing_records::ExistingRecords;
use super::isolated_tasks;
use super::reconcile::{RecordTarget, ZoneReconciler};
use super::zone_lookup::ZoneOrigin;
use super::{RecordGroup, RoundContext};
use crate::detection::{DetectionKey, DetectionReport};
use crate::event::{KnowledgeOrigin, RecordEvent, RecordOutcome};
use dynflare_core::address::Family;
use dynflare_core::desired::{DesiredRrSet, DesiredRrSetOutcome};
use dynflare_core::fault::Fault;
use dynflare_core::name::DomainName;
use dynflare_core::record::RrSetKey;
use dynflare_core::record_policy::{CleanupPolicy, FamilyRequirement, GraceState};
use dynflare_provider::push::PushFamilyScope;
use dynflare_provider::{Adapter, ProviderZone};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

/// Events with the index of their record.
pub(super) type IndexedRecordEvents = Vec<(usize, RecordEvent)>;

/// Processes a group of records. Errors are reported as events of the affected records.
pub(super) async fn update_group(
    context: Arc<RoundContext>,
    group: RecordGroup,
    indices: Vec<usize>,
    detections: RunningDetections,
) -> IndexedRecordEvents {
    // Without listing there is no request to save, and both families must be sent in one call.
    let is_settled = context.push_adapter(&group.account).is_none()
        && indices.iter().all(|index| context.is_settled(*index));
    let (shared, same_group) = (Arc::clone(&context), group.clone());
    let mut events = if is_settled {
        update_if_changed(shared, same_group, indices, detections.clone()).await
    } else {
        read_and_update(shared, same_group, indices, detections.clone()).await
    };
    context.skip_unneeded(&mut events, &detections).await;
    context.explain_wrong_zone(&group, &mut events).await;
    events
}

/// Processes records that were up to date in the last round. Only asks the provider if their desired state
/// has changed.
async fn update_if_changed(
    context: Arc<RoundContext>,
    group: RecordGroup,
    indices: Vec<usize>,
    detections: RunningDetections,
) -> IndexedRecordEvents {
    let mut events = IndexedRecordEvents::new();
    let mut waiting = WaitingRecords::new(&context, indices, &detections);
    while let Some(ready) = waiting.next().await {
        let mut changed = Vec::new();
        for (index, evidence) in ready {
            let managed = &context.round.records[index];
            match (managed.template.derive_for_uplinks(&evidence.addresses), &managed.up_to_date_rrset) {
                (DesiredRrSetOutcome::Desired(desired), Some(settled)) if desired == *settled => {
                    context.note_present(index);
                    events.push((index, unread_event(&context, index, desired, evidence.reports)));
                }
                (DesiredRrSetOutcome::Desired(_), _) => changed.push(index),
                (DesiredRrSetOutcome::Absent(_), Some(settled))
                    if managed.policy.on_no_address == CleanupPolicy::Delete && settled.values.is_empty() =>
                {
                    context.note_absent(index);
                    events.push((index, unread_event(&context, index, settled.clone(), evidence.reports)));
                }
                (DesiredRrSetOutcome::Absent(_), _)
                    if managed.policy.on_no_address == CleanupPolicy::Delete =>
                {
                    changed.push(index);
                }
                (DesiredRrSetOutcome::Unknown(family) | DesiredRrSetOutcome::Absent(family), settled) => {
                    context.note_present(index);
                    let found = || settled.iter().flat_map(|settled| settled.values.clone()).collect();
                    events.push((
                        index,
                        event_without_address(&context, (index, None), family, (evidence.reports, found)),
                    ));
                }
            }
        }
        if !changed.is_empty() {
            events.extend(
                read_and_update(Arc::clone(&context), group.clone(), changed, detections.clone()).await,
            );
        }
    }
    events
}

/// The event of a record that had these values when it was last read.
fn unread_event(
    context: &RoundContext,
    index: usize,
    desired: DesiredRrSet,
    detections: Vec<Arc<DetectionReport>>,
) -> RecordEvent {
    let event = context.event(index, None, RecordOutcome::Unchanged(desired.values.clone()));
    RecordEvent {
        detections,
        desired: Some(desired),
        knowledge_origin: KnowledgeOrigin::EarlierRound,
        ..event
    }
}

/// Processes records whose provider must be asked.
async fn read_and_update(
    context: Arc<RoundContext>,
    group: RecordGroup,
    indices: Vec<usize>,
    detections: RunningDetections,
) -> IndexedRecordEvents {
    if let (Some(name), Some(id)) = (&group.zone, &group.zone_id) {
        let zone = ProviderZone { name: name.clone(), id: id.clone() };
        return update_zone(context, Some((zone, ZoneOrigin::Current)), indices, detections)
            .await
            .unwrap_or_default();
    }
    if context.push_adapter(&group.account).is_some() {
        return update_zone(context, None, indices, detections).await.unwrap_or_default();
    }
    let (mut events, outdated) =
        locate_and_update(&context, &group, (&indices, ZoneOrigin::Earlier), &detections).await;
    if !outdated.is_empty() {
        // The provider does not know the saved zones any more, so it is asked for the current ones.
        let outdated = (outdated.as_slice(), ZoneOrigin::Current);
        events.extend(locate_and_update(&context, &group, outdated, &detections).await.0);
    }
    events
}

/// Locates the zones of these records and updates them. Also returns the records whose saved zone is outdated, which is
/// only possible with [`ZoneOrigin::Earlier`].
async fn locate_and_update(
    context: &Arc<RoundContext>,
    group: &RecordGroup,
    (indices, origin): (&[usize], ZoneOrigin),
    detections: &RunningDetections,
) -> (IndexedRecordEvents, Vec<usize>) {
    let mut events = IndexedRecordEvents::new();
    let mut zones: BTreeMap<(ProviderZone, ZoneOrigin), Vec<usize>> = BTreeMap::new();
    for (found, indices) in locate(context, group, (indices, origin)).await {
        match found {
            Ok(zone) => zones.entry(zone).or_default().extend(indices),
            Err(fault) => {
                events.extend(indices.into_iter().map(|index| context.failed_event(index, fault.clone())));
            }
        }
    }
    let mut zones: Vec<((ProviderZone, ZoneOrigin), Vec<usize>)> = zones.into_iter().collect();
    zones.sort_by_cached_key(|(_, indices)| context.oldest_write(indices));
    let tasks = zones.into_iter().map(|(zone, indices)| {
        let work = update_zone(Arc::clone(context), Some(zone), indices.clone(), detections.clone());
        (indices, work)
    });
    let mut outdated = Vec::new();
    for (indices, result) in isolated_tasks::run_all(tasks).await {
        match result {
            Ok(Some(zone_events)) => events.extend(zone_events),
            Ok(None) => outdated.extend(indices),
            Err(fault) => events.extend(context.aborted_events(&indices, &fault)),
        }
    }
    (events, outdated)
}

type LocateOutcome = (Result<(ProviderZone, ZoneOrigin), Fault>, Vec<usize>);

/// Looks up the zones of a group: once if the zone is configured, otherwise for each name. A saved zone needs no
/// request.
async fn locate(
    context: &Arc<RoundContext>,
    group: &RecordGroup,
    (indices, origin): (&[usize], ZoneOrigin),
) -> Vec<LocateOutcome> {
    let mut names: BTreeMap<Option<DomainName>, Vec<usize>> = BTreeMap::new();
    for index in indices {
        let name = context.round.records[*index].template.key().name.clone();
        names.entry(group.zone.is_none().then_some(name)).or_default().push(*index);
    }
    let tasks = names.into_values().map(|indices| {
        let (context, group, first) = (Arc::clone(context), group.clone(), indices[0]);
        let work = async move {
            let name = &context.round.records[first].template.key().name;
            let zone = group.zone.as_ref();
            let saved = context.saved_zone(first).filter(|_| origin == ZoneOrigin::Earlier);
            if let Some(zone) = saved {
                return Ok((zone, ZoneOrigin::Earlier));
            }
            let found = match context.adapter(&group.account) {
                Adapter::Records(records) => {
                    let found = records.find_zone(zone, name).await?;
                    context.note_zone(first, &found);
                    Ok(found)
                }
                Adapter::RrSets(rrsets) => rrsets.find_zone(zone, name).await,
                Adapter::Push(_) => unreachable!("invariant: push providers have no zones"),
            };
            found.map(|zone| (zone, ZoneOrigin::Current))
        };
        (indices, work)
    });
    isolated_tasks::read_all(tasks).await.into_iter().map(|(indices, found)| (found, indices)).collect()
}

/// Updates the records of a zone. `None` if its identifier is from an earlier run and the provider does not accept it any
/// more. Nothing was changed then.
async fn update_zone(
    context: Arc<RoundContext>,
    zone: Option<(ProviderZone, ZoneOrigin)>,
    indices: Vec<usize>,
    detections: RunningDetections,
) -> Option<IndexedRecordEvents> {
    let (zone, origin) = zone.unzip();
    let first = &context.round.records[indices[0]];
    let (account, adapter) = (first.account.clone(), first.adapter_key());
    let _permit = context.zone_permit(&adapter).await;
    let reconciler = ZoneReconciler {
        context: &context,
        account: &account,
        adapter: &adapter,
        zone: zone.as_ref(),
        in_dns: BTreeMap::new(),
    };
    let listing = reconciler.list(&indices).await;
    if listing.is_zone_unknown() && origin == Some(ZoneOrigin::Earlier) {
        return None;
    }
    let mut waiting = WaitingRecords::new(&context, indices, &detections);
    let mut events = IndexedRecordEvents::new();
    if context.push_limits(&adapter).is_some_and(|limits| limits.per_call != PushFamilyScope::OneFamily) {
        // Both addresses of a name must be sent in one call, because a second one would come too soon after
        // the first.
        let mut all = Vec::new();
        while let Some(ready) = waiting.next().await {
            all.extend(ready);
        }
        events.extend(reconcile(&reconciler, &listing, all).await);
    }
    while let Some(ready) = waiting.next().await {
        events.extend(reconcile(&reconciler, &listing, ready).await);
    }
    Some(reconciler.check_dns(events).await)
}

/// Records that are waiting for their detections.
struct WaitingRecords<'a> {
    context: &'a RoundContext,
    detections: &'a RunningDetections,
    /// Their detections that were still running at the last call.
    pending: Vec<DetectionKey>,
    records: Vec<usize>,
}

impl<'a> WaitingRecords<'a> {
    fn new(context: &'a RoundContext, records: Vec<usize>, detections: &'a RunningDetections) -> Self {
        let keys: BTreeSet<DetectionKey> =
            records.iter().flat_map(|index| context.round.records[*index].detection_keys()).collect();
        Self { context, detections, pending: keys.into_iter().collect(), records }
    }

    /// The next records whose addresses are known. `None` after the last one.
    async fn next(&mut self) -> Option<Vec<(usize, KnownAddresses)>> {
        if self.records.is_empty() {
            return None;
        }
        let (context, detections) = (self.context, self.detections);
        detections.next(&self.pending).await;
        self.pending.retain(|key| matches!(detections.progress(key), DetectionProgress::Pending));
        let mut ready = Vec::new();
        for index in std::mem::take(&mut self.records) {
            let selector = UplinkSelector { context, detections, managed: &context.round.records[index] };
            match selector.known_addresses() {
                Some(evidence) => ready.push((index, evidence)),
                None => self.records.push(index),
            }
        }
        Some(ready)
    }
}

/// The event of a record without an address. `left_values` returns its remaining managed values.
fn event_without_address(
    context: &RoundContext,
    (index, zone): (usize, Option<&ProviderZone>),
    family: Family,
    (reports, left_values): (Vec<Arc<DetectionReport>>, impl FnOnce() -> Vec<String>),
) -> RecordEvent {
    let outcome = match context.round.records[index].family_requirement {
        FamilyRequirement::IfPresent if is_absent(&reports, family) => match left_values() {
            left_values if left_values.is_empty() => {
                context.note_removed(index);
                RecordOutcome::Absent(family)
            }
            left_values => RecordOutcome::LeftOver(family, left_values, GraceState::NotYet),
        },
        FamilyRequirement::IfPresent if !context.can_detect(index, family) => RecordOutcome::Absent(family),
        FamilyRequirement::IfPresent | FamilyRequirement::Required => RecordOutcome::NotAgreed(family),
    };
    let mut event = context.event(index, zone, outcome);
    event.detections = reports;
    event
}

/// Whether all detections show that this machine does not have this address family.
fn is_absent(report: &[Arc<DetectionReport>], family: Family) -> bool {
    let mut of_family = report.iter().filter(|report| report.family() == family).peekable();
    of_family.peek().is_some() && of_family.all(|report| report.is_absent())
}

/// Updates the records whose addresses are known.
async fn reconcile(
    reconciler: &ZoneReconciler<'_>,
    listing: &ExistingRecords,
    ready: Vec<(usize, KnownAddresses)>,
) -> IndexedRecordEvents {
    let mut targets: Vec<RecordTarget> = Vec::new();
    let mut undecided: BTreeSet<RrSetKey> = BTreeSet::new();
    let mut events = IndexedRecordEvents::new();
    let mut reports: BTreeMap<usize, (DesiredRrSet, Vec<Arc<DetectionReport>>)> = BTreeMap::new();
    for (index, evidence) in ready {
        let managed = &reconciler.context.round.records[index];
        match managed.template.derive_for_uplinks(&evidence.addresses) {
            DesiredRrSetOutcome::Desired(value) => {
                reconciler.context.note_present(index);
                reports.insert(index, (value.clone(), evidence.reports));
                targets.push(RecordTarget { index, desired: value, absent: None });
            }
            DesiredRrSetOutcome::Absent(family) if managed.policy.on_no_address == CleanupPolicy::Delete => {
                reconciler.context.note_absent(index);
                let without_values = managed.template.empty_rrset();
                reports.insert(index, (without_values.clone(), evidence.reports));
                targets.push(RecordTarget { index, desired: without_values, absent: Some(family) });
            }
            DesiredRrSetOutcome::Unknown(family) | DesiredRrSetOutcome::Absent(family) => {
                reconciler.context.note_present(index);
                if !is_absent(&evidence.reports, family) && reconciler.context.can_detect(index, family) {
                    undecided.insert(managed.template.key().clone());
                }
                let remaining = || reconciler.remaining_values(listing, index, family);
                let at = (index, reconciler.zone);
                events.push((
                    index,
                    event_without_address(reconciler.context, at, family, (evidence.reports, remaining)),
                ));
            }
        }
    }
    let mut settled = reconciler.reconcile(listing, targets, &undecided).await;
    for (index, event) in &mut settled {
        if let Some((desired, reports)) = reports.remove(index) {
            // These records still have outdated values.
            let is_kept = matches!(event.outcome, RecordOutcome::Grace(..) | RecordOutcome::LeftOver(..));
            event.desired = Some(desired).filter(|_| !is_kept);
            event.detections = reports;
        }
    }
    events.extend(settled);
    for (index, event) in &mut events {
        event.existing = listing.values(&reconciler.context.round.records[*index].template);
    }
    events
}
