//! One attempt to update records that have been listed. Each record takes one of these ways:
//!
//! | decision | write | publication | result |
//! |---|---|---|---|
//! | no change, or refused | | | an event |
//! | change | fails | | an event |
//! | change | is unclear | | the record returns to `reconcile.rs` |
//! | change | succeeds | follows | an event |
//! | no change, because an earlier write has succeeded | | follows | an event |
//!
//! Some providers only serve a change once the zone is published (`publication.rs`), so it does not count as made before.
//! For the others, publishing does nothing.

use super::IndexedRecordEvents;
use super::decisions::update_or_fault;
use super::existing_records::ExistingRecords;
use super::read_back::unlisted_fault;
use super::reconcile::{RecordTarget, ZoneReconciler};
use super::service_checks::covering_records;
use super::writes::RecordWriteOutcome;
use crate::config_lock::ConfigLock;
use crate::event::{ApplyProgress, NEXT_CHECK, RecordEvent, RecordOutcome, changed_attributes};
use dynflare_core::decision::{KeptRecords, RecordDecision, UpdateDecision, WildcardFacts};
use dynflare_core::desired::DriftPolicy;
use dynflare_core::fault::{Fault, FaultClass};
use dynflare_core::plan::{PlannedChange, Steps};
use itertools::izip;
use std::mem::take;

/// A record that is being updated.
pub(super) struct PendingRecord {
    target: RecordTarget,
    /// The write of the previous attempt, if there was one.
    unclear_write: Option<Box<UnclearWrite>>,
}

impl PendingRecord {
    pub(super) fn new(target: RecordTarget) -> Self {
        Self { target, unclear_write: None }
    }

    pub(super) fn index(&self) -> usize {
        self.target.index
    }

    fn last_change(&self) -> Option<&PlannedChange> {
        self.unclear_write.as_ref().map(|write| &write.change)
    }
}

/// A write that may or may not have succeeded.
struct UnclearWrite {
    change: PlannedChange,
    fault: Fault,
}

/// A record with its change.
struct ChangingRecord {
    pending: PendingRecord,
    change: PlannedChange,
}

/// The results of an attempt. Each record is in one of the two.
#[derive(Default)]
pub(super) struct AttemptResults {
    pub(super) events: IndexedRecordEvents,
    /// The records whose write may or may not have succeeded.
    pub(super) unclear: Vec<PendingRecord>,
}

/// A running attempt. Records move from `to_write` to `to_publish`, and from either to `results`.
pub(super) struct UpdateAttempt<'a> {
    zone: &'a ZoneReconciler<'a>,
    listing: &'a ExistingRecords,
    to_write: Vec<ChangingRecord>,
    to_publish: Vec<ChangingRecord>,
    results: AttemptResults,
}

impl<'a> UpdateAttempt<'a> {
    pub(super) fn new(zone: &'a ZoneReconciler<'a>, listing: &'a ExistingRecords) -> Self {
        Self {
            zone,
            listing,
            to_write: Vec::new(),
            to_publish: Vec::new(),
            results: AttemptResults::default(),
        }
    }

    /// Decides about the records, and makes their changes.
    pub(super) async fn update(mut self, records: Vec<PendingRecord>) -> AttemptResults {
        let decisions = self.decide_all(&records).await;

        for (pending, decision) in records.into_iter().zip(decisions) {
            match decision {
                Ok(UpdateDecision::Change(change)) if self.may_write() => {
                    self.to_write.push(ChangingRecord { pending, change });
                }
                Ok(decision) => self.add_without_write(pending, decision),
                Err(_) if pending.unclear_write.is_some() => self.add_unconfirmed(&pending),
                Err(fault) => self.add_event(pending.index(), self.zone.failed_event(pending.index(), fault)),
            }
        }
        self.make_changes().await
    }

    /// Determines the outcome of unclear writes from the listing. Nothing is written again, but a write that has
    /// succeeded is published.
    pub(super) async fn verify(mut self, records: Vec<PendingRecord>) -> IndexedRecordEvents {
        for pending in records {
            match self.zone.compare(self.listing, &pending.target, pending.last_change()) {
                Ok(decision @ (UpdateDecision::Keep(_) | UpdateDecision::Refuse(_))) => {
                    self.add_without_write(pending, decision);
                }
                // The change is still missing, or the listing has failed.
                Ok(_) | Err(_) => self.add_unconfirmed(&pending),
            }
        }
        self.make_changes().await.events
    }

    /// Whether the round makes changes, and does not only plan them.
    fn may_write(&self) -> bool {
        self.zone.context.round.mode.writes()
    }

    /// Decides about each record, in the same order. New names need further requests for that.
    async fn decide_all(&self, records: &[PendingRecord]) -> Vec<Result<UpdateDecision, Fault>> {
        let decide = |pending: &PendingRecord, wildcard: Option<WildcardFacts>| {
            self.zone.decide_write(self.listing, &pending.target, pending.last_change(), wildcard)
        };
        let mut decisions: Vec<_> = records.iter().map(|pending| decide(pending, None)).collect();

        // A new name could hide a wildcard. Such records are decided again, once the wildcards are read.
        if let Some(covering_listing) = self.zone.read_covering_records(&decisions).await {
            let configured = self.zone.configured_names();
            for (pending, decision) in records.iter().zip(&mut decisions) {
                let Ok(RecordDecision::NeedsCoveringRecords(keys)) = decision else { continue };
                *decision = match covering_records(&covering_listing, keys) {
                    Ok(covering) => decide(pending, Some(WildcardFacts::new(&covering, &configured))),
                    Err(fault) => Err(fault),
                };
            }
        }

        // A new name could also be an alias, or belong to a delegated zone.
        let updates: Vec<_> = decisions.into_iter().map(|decision| update_or_fault(decision?)).collect();
        let without_faults = updates.iter().filter_map(|update| update.as_ref().ok());
        let new_names = self.zone.examine_new_names(without_faults.collect()).await;
        updates.into_iter().map(|update| Ok(new_names.reconsider(update?))).collect()
    }

    fn add_event(&mut self, index: usize, event: RecordEvent) {
        self.results.events.insert(index, event);
    }

    /// Adds the event of a record whose previous write stays unclear.
    fn add_unconfirmed(&mut self, pending: &PendingRecord) {
        let write = pending.unclear_write.as_ref().expect("invariant: the record has an unclear write");
        let outcome = RecordOutcome::Unconfirmed(write.fault.clone());
        self.add_event(pending.index(), self.zone.event(pending.index(), outcome));
    }

    /// Adds a record that this attempt does not write.
    fn add_without_write(&mut self, pending: PendingRecord, decision: UpdateDecision) {
        match decision {
            UpdateDecision::Keep(kept) => self.add_kept(pending, kept),
            decision => self.add_decision(pending, decision),
        }
    }

    /// Adds a record that has its desired values.
    fn add_kept(&mut self, pending: PendingRecord, kept: KeptRecords) {
        match self.earlier_change(&pending, &kept) {
            Some(change) if self.may_write() => self.to_publish.push(ChangingRecord { pending, change }),
            // A plan shows the missing publication as a pending change.
            Some(change) => self.add_decision(pending, UpdateDecision::Change(change)),
            None => {
                self.zone.note_unchanged(&pending.target.desired.key, &kept.current);
                self.zone.note_options(&pending.target);
                self.add_decision(pending, UpdateDecision::Keep(kept));
            }
        }
    }

    /// Adds the event that reports a decision.
    fn add_decision(&mut self, pending: PendingRecord, decision: UpdateDecision) {
        self.add_event(pending.index(), self.zone.event_without_write(pending.target, decision));
    }

    /// The change that has given a record its desired values, if it is not published yet. It is from the previous attempt, or
    /// from an earlier round.
    fn earlier_change(&self, pending: &PendingRecord, kept: &KeptRecords) -> Option<PlannedChange> {
        match pending.last_change() {
            Some(change) => Some(PlannedChange { after: kept.current.clone(), ..change.clone() }),
            None => self.zone.unpublished_change(&pending.target.desired.key, kept),
        }
    }

    /// Writes and publishes the changes, unless a task is changing the configuration or has replaced it.
    async fn make_changes(mut self) -> AttemptResults {
        if self.to_write.is_empty() && self.to_publish.is_empty() {
            return self.results;
        }

        match self.zone.context.round.state.guard.permit_write().await {
            Ok(lock) => {
                self.write().await;
                self.publish_and_save(lock).await;
            }
            Err(fault) => self.add_unpermitted(&fault),
        }
        self.results
    }

    /// Adds the events of the records that may be neither written nor published.
    fn add_unpermitted(&mut self, fault: &Fault) {
        for ChangingRecord { pending, .. } in
            take(&mut self.to_write).into_iter().chain(take(&mut self.to_publish))
        {
            let mut event = self.zone.unpermitted_event(pending.index(), fault);
            if pending.unclear_write.is_some() {
                // The previous attempt may have changed the record.
                event.outcome = RecordOutcome::Unconfirmed(fault.clone());
            }
            self.add_event(pending.index(), event);
        }
    }

    /// Sends the changes in `to_write` to the provider.
    async fn write(&mut self) {
        let records = take(&mut self.to_write);
        let intended_values = self.save_intended_values(&records).await;
        let steps: Vec<&Steps> = records.iter().map(|record| &record.change.steps).collect();
        let outcomes = self.zone.apply(&steps).await;

        let mut is_any_partial = false;
        for (record, intended, outcome) in izip!(records, intended_values, outcomes) {
            match outcome {
                RecordWriteOutcome::Done => self.to_publish.push(record),
                RecordWriteOutcome::Failed { fault, .. } if fault.class.policy().relist => {
                    let unclear_write = Some(Box::new(UnclearWrite { change: record.change, fault }));
                    self.results.unclear.push(PendingRecord { target: record.pending.target, unclear_write });
                }
                RecordWriteOutcome::Failed { fault, is_done } => {
                    is_any_partial |= is_done.contains(&true);
                    self.add_failed_write(&record, &intended, fault, &is_done);
                }
            }
        }

        if is_any_partial {
            self.zone.context.round.state.save().await;
        }
    }

    /// Before writing, saves the values that cannot carry Dynflare's mark, so that they still count as managed after a crash.
    /// Returns, for each record, the values that this has added to the saved state.
    async fn save_intended_values(&self, records: &[ChangingRecord]) -> Vec<Vec<String>> {
        let mut added = Vec::new();
        for ChangingRecord { pending, change } in records {
            if change.unmarked.is_empty() {
                added.push(Vec::new());
            } else {
                let key = self.zone.account_rrset_key(&pending.target.desired.key);
                added.push(self.zone.state().note_planned(&key, change));
            }
        }

        if records.iter().any(|record| !record.change.unmarked.is_empty()) {
            self.zone.context.round.state.save().await;
        }
        added
    }

    /// Adds a record whose write has certainly failed. `is_done` shows which of its steps have succeeded.
    fn add_failed_write(
        &mut self,
        record: &ChangingRecord,
        intended: &[String],
        fault: Fault,
        is_done: &[bool],
    ) {
        let ChangingRecord { pending, change } = record;
        let key = &pending.target.desired.key;

        // If the zone needs publishing, the intended values stay, because they remind later rounds of that.
        if self.zone.publisher().is_none() {
            self.zone.state().forget_intended(&self.zone.account_rrset_key(key), intended);
        }
        let is_partial = is_done.contains(&true);
        if is_partial {
            self.zone.set_managed_values(key, &change.after_some(is_done));
        }
        let fault = self.give_up_rejected_options(&pending.target, change, fault);

        // If the steps differ from those of the previous attempt, that one has made some of its changes.
        let was_partial = pending.last_change().is_some_and(|earlier| earlier.steps != change.steps);
        let progress =
            if is_partial || was_partial { ApplyProgress::Partial } else { ApplyProgress::Nothing };
        self.add_event(
            pending.index(),
            self.zone.event(pending.index(), RecordOutcome::Failed(fault, progress)),
        );
    }

    /// Makes sure that changed options which the provider rejects do not prevent later updates of the address. The
    /// next check reports them as a difference.
    fn give_up_rejected_options(&self, target: &RecordTarget, change: &PlannedChange, fault: Fault) -> Fault {
        let has_changed_options =
            target.desired.on_drift == DriftPolicy::Leave && changed_attributes(&change.steps).is_some();
        if fault.class != FaultClass::Invalid || !has_changed_options {
            return fault;
        }

        self.zone.note_options(target);
        let remedy = fault.hint.as_deref().unwrap_or(fault.class.remedy());
        let hint = format!("{remedy}; {NEXT_CHECK} updates the record without the changed options");
        fault.with_hint(hint)
    }

    /// Publishes the changes in `to_publish`, and saves the results. No task can run until they are saved.
    async fn publish_and_save(&mut self, lock: ConfigLock) {
        let zone = self.zone;
        let records = take(&mut self.to_publish);
        if records.is_empty() {
            return;
        }

        let publication = zone.publish().await;
        let targets = records.iter().map(|record| &record.pending.target).collect();
        let unlisted = zone.find_unlisted(self.listing, targets).await;

        for ChangingRecord { pending, change } in records {
            let index = pending.index();
            let key = zone.account_rrset_key(&pending.target.desired.key);
            let event = if let Err(fault) = &publication {
                zone.state().note_unpublished(&key, &change.after);
                zone.event(index, RecordOutcome::Failed(fault.clone(), ApplyProgress::Partial))
            } else if unlisted.contains(&index) {
                zone.state().note_unpublished(&key, &change.after);
                zone.state().note_unlisted(&key, true);
                zone.event(index, RecordOutcome::Unconfirmed(unlisted_fault()))
            } else {
                zone.note_changed(&pending.target, change)
            };
            self.add_event(index, event);
        }

        zone.context.round.state.save_results(lock).await;
    }
}
