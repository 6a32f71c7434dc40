//! Updates the records of one zone whose addresses are known.
//!
//! An attempt decides about each record (`decisions.rs`), applies the changes (`writes.rs`), publishes the zone if the
//! provider requires that, and saves the results (`saved_results.rs`). A change only counts as made when the zone is
//! published.
//!
//! If it is unclear whether a write succeeded, the records are listed again, and missing changes are applied once
//! more. If that is unclear too, a last listing determines the outcome, and a later round does the rest.

use super::decisions::update_or_fault;
use super::existing_records::ExistingRecords;
use super::isolation::{isolate, read_all};
use super::read_back::unlisted_fault;
use super::service_checks::covering_records;
use super::writes::RecordWriteOutcome;
use super::{IndexedRecordEvents, RoundContext};
use crate::config_lock::ConfigLock;
use crate::event::{ApplyProgress, NEXT_CHECK, RecordEvent, RecordOutcome, changed_attributes};
use dynflare_core::address::Family;
use dynflare_core::decision::{KeptRecords, RecordDecision, UpdateDecision, WildcardFacts};
use dynflare_core::desired::{DesiredRrSet, DriftPolicy, TakeoverPolicy};
use dynflare_core::fault::{Fault, FaultClass};
use dynflare_core::plan::{KnownValues, PlannedChange, Steps};
use dynflare_core::record::{AccountRrSetKey, Record, RrSet, RrSetKey};
use dynflare_core::record_policy::GraceState;
use dynflare_core::saved_state::SavedState;
use dynflare_provider::{Adapter, ProviderZone, RecordFilter};
use itertools::Itertools;
use parking_lot::MutexGuard;
use std::collections::{BTreeMap, BTreeSet};
use std::convert::identity;

/// The zone and its context.
pub(super) struct ZoneReconciler<'a> {
    pub(super) context: &'a RoundContext,
    /// The account name in the saved state.
    pub(super) account: &'a str,
    pub(super) adapter: &'a Adapter,
    /// `None` if the provider only knows names, not zones.
    pub(super) zone: Option<&'a ProviderZone>,
    /// What the name servers return for records of a write-only provider, as far as they were asked.
    pub(super) in_dns: BTreeMap<RrSetKey, RrSet>,
}

/// The values that a record should have.
pub(super) struct RecordTarget {
    pub(super) index: usize,
    pub(super) desired: DesiredRrSet,
    /// The address family that the machine certainly does not have, if the record has no values for this
    /// reason.
    pub(super) absent: Option<Family>,
}

/// A record that is being updated.
struct PendingRecord {
    target: RecordTarget,
    /// The last write in this round, if its result is unclear.
    unclear_write: Option<Box<UnclearWrite>>,
}

impl PendingRecord {
    fn last_change(&self) -> Option<&PlannedChange> {
        self.unclear_write.as_ref().map(|write| &write.change)
    }
}

/// A write that may or may not have succeeded.
struct UnclearWrite {
    change: PlannedChange,
    fault: Fault,
}

/// The results of one attempt to update records.
#[derive(Default)]
struct AttemptResults {
    /// The records with a final outcome.
    events: IndexedRecordEvents,
    /// The changes that the provider has saved, in this or an earlier round. Their outcome depends on the publication.
    to_publish: Vec<(RecordTarget, PlannedChange)>,
    /// The records with unclear results.
    unclear: Vec<PendingRecord>,
    /// Permits the writes, until their results are saved.
    lock: ConfigLock,
}

/// A record whose changes are about to be made.
struct PlannedRecord {
    pending: PendingRecord,
    change: PlannedChange,
    /// The values in the saved state that earlier writes did not intend.
    new_values: Vec<String>,
}

impl ZoneReconciler<'_> {
    pub(super) fn account_rrset_key(&self, key: &RrSetKey) -> AccountRrSetKey {
        AccountRrSetKey { account: self.account.to_owned(), key: key.clone() }
    }

    pub(super) fn state(&self) -> MutexGuard<'_, SavedState> {
        self.context.state()
    }

    /// Creates an event about a record of this zone.
    pub(super) fn event(&self, index: usize, outcome: RecordOutcome) -> RecordEvent {
        self.context.event(index, self.zone, outcome)
    }

    /// The event of a record whose update has failed without changing anything.
    pub(super) fn failed_event(&self, index: usize, fault: Fault) -> RecordEvent {
        self.event(index, RecordOutcome::Failed(fault, ApplyProgress::Nothing))
    }

    /// The event of a record that the guard of the configuration did not let this round write.
    pub(super) fn unpermitted_event(&self, index: usize, fault: &Fault) -> RecordEvent {
        let is_superseded = self.context.round.state.guard.is_outdated();
        RecordEvent { is_superseded, ..self.failed_event(index, fault.clone()) }
    }

    /// Lists the existing records with these names and types.
    pub(super) async fn list(&self, indices: &[usize]) -> ExistingRecords {
        let listing = self.read_and_note(indices).await;
        self.note_listed(&listing, indices);
        listing
    }

    /// The names and types on which the decisions about these records depend.
    fn keys_to_read(&self, indices: &[usize]) -> Vec<RrSetKey> {
        let mut keys = BTreeSet::new();
        for index in indices {
            let template = &self.context.round.records[*index].template;
            keys.insert(template.key().clone());
            // Whether a name belongs to others depends on its records of both types.
            if template.takeover() == TakeoverPolicy::Forbidden {
                for family in Family::BOTH {
                    keys.insert(RrSetKey { name: template.key().name.clone(), rtype: family.into() });
                }
            }
        }
        keys.into_iter().collect()
    }

    /// Reads records, and updates the saved state with what exists.
    async fn read_and_note(&self, indices: &[usize]) -> ExistingRecords {
        let keys = self.keys_to_read(indices);
        let listing = self.read(keys.clone()).await;
        if self.context.round.mode.writes() {
            self.note_observed(&listing, &keys).await;
        }
        listing
    }

    /// Reads records from the provider.
    pub(super) async fn read(&self, keys: Vec<RrSetKey>) -> ExistingRecords {
        match self.adapter {
            Adapter::Records(adapter) => {
                let listed = isolate(async {
                    adapter.list_records(self.required_zone(), RecordFilter::Keys(&keys)).await
                })
                .await;
                let by_name = |records: Vec<Record>| {
                    records.into_iter().into_group_map_by(|record| record.key.name.clone())
                };
                ExistingRecords::Records(listed.and_then(identity).map(by_name))
            }
            Adapter::RrSets(adapter) => {
                let read = |key: RrSetKey| {
                    (key.clone(), async move { adapter.get(self.required_zone(), &key).await })
                };
                let sets = read_all(keys.into_iter().map(read).collect()).await;
                ExistingRecords::RrSets(sets.into_iter().collect())
            }
            Adapter::Push(_) => ExistingRecords::Unavailable,
        }
    }

    /// The zone of a provider that returns records.
    pub(super) fn required_zone(&self) -> &ProviderZone {
        self.zone.expect("invariant: these providers require a zone")
    }

    /// Updates records whose values are known. The values of the `undecided` ones are currently unknown.
    pub(super) async fn reconcile(
        &self,
        listing: &ExistingRecords,
        targets: Vec<RecordTarget>,
        undecided: &BTreeSet<RrSetKey>,
    ) -> IndexedRecordEvents {
        if matches!(listing, ExistingRecords::Unavailable) {
            return self.reconcile_push(targets, undecided).await;
        }

        let mut events = IndexedRecordEvents::new();
        let records =
            targets.into_iter().map(|target| PendingRecord { target, unclear_write: None }).collect();
        let results = self.try_once(listing, records).await;
        let unclear = self.finish(listing, results, &mut events).await;

        let unclear_indices: BTreeSet<usize> = unclear.iter().map(|pending| pending.target.index).collect();
        let still_unclear = self.retry(unclear, &mut events).await;
        self.verify(still_unclear, &mut events).await;

        for (index, event) in &mut events {
            event.had_unclear_write = unclear_indices.contains(index);
        }
        events
    }

    /// Lists records with unclear writes again, and writes what is missing. Returns those that are unclear again.
    async fn retry(
        &self,
        unclear: Vec<PendingRecord>,
        events: &mut IndexedRecordEvents,
    ) -> Vec<PendingRecord> {
        if unclear.is_empty() {
            return unclear;
        }

        let listing = self.list_again(&unclear).await;
        let results = self.try_once(&listing, unclear).await;
        self.finish(&listing, results, events).await
    }

    /// Determines the outcome of unclear writes from a last listing, without another write.
    async fn verify(&self, unclear: Vec<PendingRecord>, events: &mut IndexedRecordEvents) {
        if unclear.is_empty() {
            return;
        }

        let listing = self.list_again(&unclear).await;
        let mut results = AttemptResults::default();
        for pending in unclear {
            let decision = self.compare(&listing, &pending.target, pending.last_change());
            match decision {
                Ok(UpdateDecision::Keep(_) | UpdateDecision::Refuse(_)) => {
                    self.add_without_write(pending, decision, &mut results);
                }
                // The change is still missing, or the listing has failed.
                Ok(_) | Err(_) => self.add_unconfirmed(pending, &mut results),
            }
        }
        self.finish(&listing, results, events).await;
    }

    async fn list_again(&self, records: &[PendingRecord]) -> ExistingRecords {
        let indices: Vec<usize> = records.iter().map(|pending| pending.target.index).collect();
        self.read_and_note(&indices).await
    }

    /// Plans, checks and applies the changes once.
    async fn try_once(&self, listing: &ExistingRecords, records: Vec<PendingRecord>) -> AttemptResults {
        let decisions = self.decide_all(listing, &records).await;

        let mut results = AttemptResults::default();
        let mut planned = Vec::new();
        for (pending, decision) in records.into_iter().zip(decisions) {
            match decision {
                Ok(UpdateDecision::Change(change)) if self.context.round.mode.writes() => {
                    planned.push(PlannedRecord { pending, change, new_values: Vec::new() });
                }
                decision => self.add_without_write(pending, decision, &mut results),
            }
        }
        if planned.is_empty() && results.to_publish.is_empty() {
            return results;
        }

        match self.context.round.state.guard.permit_write().await {
            Ok(lock) => {
                results.lock = lock;
                self.write_planned(planned, &mut results).await;
            }
            Err(fault) => self.add_unpermitted(&planned, &fault, &mut results),
        }
        results
    }

    /// Decides about each record, in the same order, and makes the requests that new names need for that.
    async fn decide_all(
        &self,
        listing: &ExistingRecords,
        records: &[PendingRecord],
    ) -> Vec<Result<UpdateDecision, Fault>> {
        let decide = |pending: &PendingRecord, wildcard: Option<WildcardFacts>| {
            self.decide_write(listing, &pending.target, pending.last_change(), wildcard)
        };
        let mut decisions: Vec<_> = records.iter().map(|pending| decide(pending, None)).collect();

        if let Some(covering_listing) = self.read_covering_records(&decisions).await {
            let configured = self.configured_names();
            for (pending, decision) in records.iter().zip(&mut decisions) {
                let Ok(RecordDecision::NeedsCoveringRecords(keys)) = decision else { continue };
                *decision = match covering_records(&covering_listing, keys) {
                    Ok(covering) => decide(pending, Some(WildcardFacts::new(&covering, &configured))),
                    Err(fault) => Err(fault),
                };
            }
        }

        let updates: Vec<_> = decisions.into_iter().map(|decision| update_or_fault(decision?)).collect();
        let new_names = self.examine(updates.iter().flatten().collect()).await;
        updates.into_iter().map(|update| Ok(new_names.reconsider(update?))).collect()
    }

    /// Adds the failures of the records that may be neither written nor published.
    fn add_unpermitted(&self, planned: &[PlannedRecord], fault: &Fault, results: &mut AttemptResults) {
        let unwritten = planned.iter().map(|record| record.pending.target.index);
        let unpublished = results.to_publish.drain(..).map(|(target, _)| target.index);
        for index in unwritten.chain(unpublished) {
            results.events.insert(index, self.unpermitted_event(index, fault));
        }
    }

    /// Applies the changes, and adds each record to the results as written, unclear or failed.
    async fn write_planned(&self, mut planned: Vec<PlannedRecord>, results: &mut AttemptResults) {
        self.note_planned(&mut planned).await;
        let plans: Vec<&Steps> = planned.iter().map(|record| &record.change.steps).collect();
        let outcomes = self.apply(&plans).await;

        let mut is_any_partial = false;
        for (record, outcome) in planned.into_iter().zip(outcomes) {
            match outcome {
                RecordWriteOutcome::Done => results.to_publish.push((record.pending.target, record.change)),
                RecordWriteOutcome::Failed { fault, .. } if fault.class.policy().relist => {
                    let unclear_write = Some(Box::new(UnclearWrite { change: record.change, fault }));
                    results.unclear.push(PendingRecord { target: record.pending.target, unclear_write });
                }
                RecordWriteOutcome::Failed { fault, is_done } => {
                    is_any_partial |= is_done.contains(&true);
                    let event = self.note_failed_write(&record, fault, &is_done);
                    results.events.insert(record.pending.target.index, event);
                }
            }
        }

        if is_any_partial {
            self.context.round.state.save().await;
        }
    }

    /// Notes what remains of a write that has certainly failed, and returns its event. `is_done` shows which of its
    /// changes were made.
    fn note_failed_write(&self, record: &PlannedRecord, fault: Fault, is_done: &[bool]) -> RecordEvent {
        let PlannedRecord { pending, change, new_values } = record;
        let key = &pending.target.desired.key;

        // The intended values also show that an earlier write may be unpublished.
        if self.publisher().is_none() {
            self.state().forget_intended(&self.account_rrset_key(key), new_values);
        }
        let is_partial = is_done.contains(&true);
        if is_partial {
            self.note_known(key, &change.after_some(is_done));
        }
        let fault = self.give_up_rejected_options(&pending.target, change, fault);

        // An earlier attempt may have already applied a part of the changes.
        let was_partial = pending.last_change().is_some_and(|earlier| earlier.steps != change.steps);
        let progress =
            if is_partial || was_partial { ApplyProgress::Partial } else { ApplyProgress::Nothing };
        self.event(pending.target.index, RecordOutcome::Failed(fault, progress))
    }

    /// Publishes and saves the changes of an attempt, and adds its events. Returns the records with unclear results.
    async fn finish(
        &self,
        listing: &ExistingRecords,
        results: AttemptResults,
        events: &mut IndexedRecordEvents,
    ) -> Vec<PendingRecord> {
        events.extend(results.events);
        if results.to_publish.is_empty() {
            return results.unclear;
        }

        let publication = self.publish().await;
        let unlisted = self.find_unlisted(listing, &results.to_publish).await;
        for (target, change) in results.to_publish {
            let record_key = self.account_rrset_key(&target.desired.key);
            let event = if let Err(fault) = &publication {
                self.state().note_unpublished(&record_key, &change.after);
                self.event(target.index, RecordOutcome::Failed(fault.clone(), ApplyProgress::Partial))
            } else if unlisted.contains(&target.index) {
                self.state().note_unpublished(&record_key, &change.after);
                self.state().note_unlisted(&record_key, true);
                self.event(target.index, RecordOutcome::Unconfirmed(unlisted_fault()))
            } else {
                self.note_changed(&target, change)
            };
            events.insert(target.index, event);
        }

        self.context.round.state.save_results(results.lock).await;
        results.unclear
    }

    /// Makes sure that changed options which the provider rejects do not prevent later updates of the address. The
    /// next check reports them as a difference.
    fn give_up_rejected_options(&self, target: &RecordTarget, change: &PlannedChange, fault: Fault) -> Fault {
        let has_changed_options =
            target.desired.on_drift == DriftPolicy::Leave && changed_attributes(&change.steps).is_some();
        if fault.class != FaultClass::Invalid || !has_changed_options {
            return fault;
        }

        self.note_options(target);
        let remedy = fault.hint.as_deref().unwrap_or(fault.class.remedy());
        let hint = format!("{remedy}; {NEXT_CHECK} updates the record without the changed options");
        fault.with_hint(hint)
    }

    /// Saves the new values before they are written, if nothing else will show that Dynflare manages them.
    async fn note_planned(&self, planned: &mut [PlannedRecord]) {
        let mut needs_saving = false;
        for PlannedRecord { pending, change, new_values } in planned {
            if !change.unmarked.is_empty() {
                let record_key = self.account_rrset_key(&pending.target.desired.key);
                *new_values = self.state().note_planned(&record_key, change);
                needs_saving = true;
            }
        }
        if needs_saving {
            self.context.round.state.save().await;
        }
    }

    /// Adds the result of a record that is not written now.
    fn add_without_write(
        &self,
        pending: PendingRecord,
        decision: Result<UpdateDecision, Fault>,
        results: &mut AttemptResults,
    ) {
        let index = pending.target.index;
        let event = match decision {
            Ok(UpdateDecision::Keep(kept)) => return self.add_kept(pending, kept, results),
            Ok(decision) => self.event_without_write(pending.target, decision),
            Err(_) if pending.unclear_write.is_some() => return self.add_unconfirmed(pending, results),
            Err(fault) => self.failed_event(index, fault),
        };
        results.events.insert(index, event);
    }

    /// Adds the result of a record whose last write stays unclear.
    fn add_unconfirmed(&self, pending: PendingRecord, results: &mut AttemptResults) {
        let index = pending.target.index;
        let write =
            pending.unclear_write.expect("invariant: only records with an unclear write are unconfirmed");
        results.events.insert(index, self.event(index, RecordOutcome::Unconfirmed(write.fault)));
    }

    /// Adds the result of a record that has the desired values.
    fn add_kept(&self, pending: PendingRecord, kept: KeptRecords, results: &mut AttemptResults) {
        let PendingRecord { target, unclear_write } = pending;
        if let Some(write) = unclear_write {
            // The values show that the write has succeeded.
            results.to_publish.push((target, PlannedChange { after: kept.current, ..write.change }));
            return;
        }

        // An earlier round may have written the values without publishing them.
        let decision = match self.unpublished_change(&target.desired.key, &kept) {
            Some(change) if self.context.round.mode.writes() => {
                results.to_publish.push((target, change));
                return;
            }
            Some(change) => UpdateDecision::Change(change),
            None => {
                self.note_found(&target.desired.key, &kept.current);
                self.note_options(&target);
                UpdateDecision::Keep(kept)
            }
        };
        results.events.insert(target.index, self.event_without_write(target, decision));
    }

    /// The event of a record that is not written now.
    pub(super) fn event_without_write(&self, target: RecordTarget, decision: UpdateDecision) -> RecordEvent {
        let index = target.index;
        let (outcome, notes) = match decision {
            UpdateDecision::Keep(kept) => (self.kept_outcome(target, kept.current), kept.notes),
            UpdateDecision::Change(change) => {
                (RecordOutcome::Pending(change.steps, change.effect), change.notes)
            }
            UpdateDecision::DeleteLater(seconds) => {
                let family =
                    target.absent.expect("invariant: only records without an address are deleted later");
                (RecordOutcome::Grace(family, seconds), Vec::new())
            }
            UpdateDecision::Refuse(refusal) => (RecordOutcome::Refused(refusal), Vec::new()),
            UpdateDecision::Block(refusal) => (RecordOutcome::Guarded(refusal), Vec::new()),
        };
        RecordEvent { notes, ..self.event(index, outcome) }
    }

    /// The outcome of a record that is not changed. Without an address, the managed values that Dynflare did
    /// not create are outdated.
    fn kept_outcome(&self, target: RecordTarget, known: KnownValues) -> RecordOutcome {
        // A client of `dynflare serve` can request a deletion although this machine has an address.
        let is_requested = self.is_requested(target.index);
        match target.absent {
            Some(family) if !is_requested && !known.managed.is_empty() => {
                RecordOutcome::LeftOver(family, known.managed, GraceState::NotYet)
            }
            Some(_) | None => RecordOutcome::Unchanged(target.desired.values),
        }
    }
}
