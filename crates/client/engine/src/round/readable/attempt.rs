//! One attempt to update records that have been listed. Each record takes one of these ways:
//!
//! | decision | write | then | outcome |
//! |---|---|---|---|
//! | no change, or refused | none | | as decided |
//! | change | fails | `failed_writes.rs` | failed |
//! | change | is unclear | `reconcile.rs` lists the record again | none yet |
//! | change | succeeds | the zone is published | changed |
//! | no change, because an earlier write has succeeded | none | the zone is published | changed |
//!
//! Some providers only serve a change once the zone is published (`publication.rs`); for the
//! others, that step does nothing. The outcome is not "changed" if the publication fails, or if the
//! provider does not list a record that it has just created.
//!
//! Before a write, its values are saved as intended, unless the record carries Dynflare's mark.
//! They then still count as managed after a crash. They stay intended until the write has certainly
//! failed or is published, so they also remind a later round to publish them.

use crate::config_lock::ConfigLock;
use crate::event::{ApplyProgress, RecordEvent, RecordOutcome};
use crate::round::desired::target::RecordTarget;
use crate::round::readable::decisions::{DecisionPurpose, decide};
use crate::round::readable::existing_records::ExistingRecords;
use crate::round::readable::failed_writes::FailedWrite;
use crate::round::readable::refused_writes::{self, QuotaWrite};
use crate::round::readable::restrictions;
use crate::round::readable::writes::{RecordWriteOutcome, apply};
use crate::round::readable::zone::ReadableZone;
use crate::round::readable::{new_names, publication, read_back, saved_results};
use crate::round::record::{RecordEvents, RoundRecord};
use crate::round::shared::decision::{
    DecisionBasis, event_without_write, unlisted_fault, update_or_fault,
};
use dynflare_core::decision::{KeptRecords, RecordDecision, UpdateDecision};
use dynflare_core::fault::Fault;
use dynflare_core::plan::{PlannedChange, Steps};
use std::mem::take;

/// A record that is being updated.
pub(super) struct PendingRecord<'a> {
    target: RecordTarget<'a>,
    /// The write of the previous attempt, if there was one.
    unclear_write: Option<Box<UnclearWrite>>,
}

impl<'a> PendingRecord<'a> {
    pub(super) fn new(target: RecordTarget<'a>) -> Self {
        Self { target, unclear_write: None }
    }

    pub(super) fn record(&self) -> RoundRecord<'a> {
        self.target.record
    }

    fn unclear_change(&self) -> Option<&PlannedChange> {
        self.unclear_write.as_ref().map(|write| &write.change)
    }
}

/// A write that may or may not have succeeded.
struct UnclearWrite {
    change: PlannedChange,
    fault: Fault,
}

/// A record with its change.
struct ChangingRecord<'a> {
    pending: PendingRecord<'a>,
    change: PlannedChange,
    /// The intended values that this attempt has added to the saved state so far.
    newly_intended: Vec<String>,
}

impl<'a> ChangingRecord<'a> {
    fn new(pending: PendingRecord<'a>, change: PlannedChange) -> Self {
        Self { pending, change, newly_intended: Vec::new() }
    }
}

/// The results of an attempt. Each record is in one of the two.
#[derive(Default)]
pub(super) struct AttemptResults<'a> {
    pub(super) events: RecordEvents<'a>,
    /// The records whose write may or may not have succeeded.
    pub(super) unclear: Vec<PendingRecord<'a>>,
}

/// A running attempt. Records move from `to_write` to `to_publish`, and from either to `results`.
pub(super) struct UpdateAttempt<'a, 'z> {
    zone: &'z ReadableZone<'a>,
    listing: &'z ExistingRecords,
    to_write: Vec<ChangingRecord<'a>>,
    to_publish: Vec<ChangingRecord<'a>>,
    results: AttemptResults<'a>,
}

impl<'a, 'z> UpdateAttempt<'a, 'z> {
    pub(super) fn new(zone: &'z ReadableZone<'a>, listing: &'z ExistingRecords) -> Self {
        Self {
            zone,
            listing,
            to_write: Vec::new(),
            to_publish: Vec::new(),
            results: AttemptResults::default(),
        }
    }

    /// Decides about the records, and makes their changes.
    pub(super) async fn update(mut self, records: Vec<PendingRecord<'a>>) -> AttemptResults<'a> {
        let decide =
            |pending| self.decide(pending, DecisionPurpose::Write).and_then(update_or_fault);
        let mut decisions: Vec<_> = records.iter().map(decide).collect();
        new_names::reconsider(self.zone, &mut decisions).await;

        for (pending, mut decision) in records.into_iter().zip(decisions) {
            if let Ok(decision) = &mut decision {
                new_names::apply_zone_ttl(self.zone, &pending.target, decision).await;
            }

            let check = |decision| restrictions::check(self.zone, &pending.target, decision);
            match decision.and_then(check) {
                Ok(UpdateDecision::Change(change)) => self.queue_or_report_change(pending, change),
                Ok(UpdateDecision::Keep(kept)) => self.queue_or_report_kept(pending, kept),
                Ok(decision) => self.report_decision(pending, decision),
                Err(_) if pending.unclear_write.is_some() => self.report_unconfirmed(&pending),
                Err(fault) => self.report_failure(pending.record(), fault),
            }
        }

        if let Some(lock) = self.lock_or_fail_queued().await {
            self.write().await;
            self.publish_and_save(lock).await;
        }
        self.results
    }

    /// Determines the outcome of unclear writes from the listing, and publishes those that have
    /// succeeded.
    pub(super) async fn verify(mut self, records: Vec<PendingRecord<'a>>) -> RecordEvents<'a> {
        for pending in records {
            match self.decide(&pending, DecisionPurpose::Compare).and_then(update_or_fault) {
                Ok(UpdateDecision::Keep(kept)) => self.queue_or_report_kept(pending, kept),
                // Other records have appeared, which the user must resolve in any case.
                Ok(refusal @ UpdateDecision::Refuse(_)) => self.report_decision(pending, refusal),
                // The change is still missing, or the listing has failed.
                Ok(
                    UpdateDecision::Change(_)
                    | UpdateDecision::DeleteLater(_)
                    | UpdateDecision::Block(_),
                )
                | Err(_) => self.report_unconfirmed(&pending),
            }
        }

        if let Some(lock) = self.lock_or_fail_queued().await {
            self.publish_and_save(lock).await;
        }
        self.results.events
    }

    /// Whether the round makes changes, and does not only plan them.
    fn may_write(&self) -> bool {
        self.zone.context.round.mode.writes()
    }

    fn decide(
        &self,
        pending: &PendingRecord,
        purpose: DecisionPurpose,
    ) -> Result<RecordDecision, Fault> {
        let basis = DecisionBasis::new(&pending.target);
        decide(self.zone, self.listing, &basis, pending.unclear_change(), purpose)
    }

    /// A record needs a write, which is queued unless it must wait or the round only plans it.
    fn queue_or_report_change(&mut self, pending: PendingRecord<'a>, change: PlannedChange) {
        let write = QuotaWrite { zone: self.zone, target: &pending.target, change: &change };
        if let Some(event) = write.held_event() {
            self.report(pending.record(), event);
        } else if self.may_write() {
            self.to_write.push(ChangingRecord::new(pending, change));
        } else {
            self.report_decision(pending, UpdateDecision::Change(change));
        }
    }

    /// A record has its desired values. It is finished, unless the write that has set them is not
    /// published yet.
    fn queue_or_report_kept(&mut self, pending: PendingRecord<'a>, kept: KeptRecords) {
        if !pending.target.desired.values.is_empty()
            && let Some(fault) = publication::ineffective_zone_fault(self.zone)
        {
            return self.report_failure(pending.record(), fault);
        }

        let awaiting_publication = match pending.unclear_change() {
            // The values show that the unclear write has succeeded.
            Some(change) => Some(PlannedChange { after: kept.current.clone(), ..change.clone() }),
            // An earlier round may have ended between its write and the publication.
            None => publication::unpublished_change(self.zone, pending.record(), &kept),
        };

        match awaiting_publication {
            Some(change) if self.may_write() => {
                self.to_publish.push(ChangingRecord::new(pending, change));
            }
            // A plan shows the missing publication as a pending change.
            Some(change) => self.report_decision(pending, UpdateDecision::Change(change)),
            None => {
                saved_results::note_unchanged(pending.record(), &kept.current);
                saved_results::note_options(&pending.target);
                self.report_decision(pending, UpdateDecision::Keep(kept));
            }
        }
    }

    /// Finishes a record with this event.
    fn report(&mut self, record: RoundRecord<'a>, event: RecordEvent) {
        refused_writes::forget_if_solved(record, &event);
        self.results.events.insert(record, event);
    }

    fn report_failure(&mut self, record: RoundRecord<'a>, fault: Fault) {
        self.report(record, record.failed_event(fault));
    }

    /// Finishes a record that is not written.
    fn report_decision(&mut self, pending: PendingRecord<'a>, decision: UpdateDecision) {
        self.report(pending.record(), event_without_write(pending.target, decision));
    }

    /// Finishes a record whose write stays unclear.
    fn report_unconfirmed(&mut self, pending: &PendingRecord<'a>) {
        let write =
            pending.unclear_write.as_ref().expect("invariant: the record has an unclear write");
        let outcome = RecordOutcome::Unconfirmed(write.fault.clone());
        self.report(pending.record(), pending.record().event(outcome));
    }

    /// The lock that permits the queued changes. `None` if there are none, or if a task holds the
    /// lock too long or has replaced the configuration. The queued records have failed then.
    async fn lock_or_fail_queued(&mut self) -> Option<ConfigLock> {
        if self.to_write.is_empty() && self.to_publish.is_empty() {
            return None;
        }

        match self.zone.context.round.state.guard.permit_write().await {
            Ok(lock) => Some(lock),
            Err(fault) => {
                self.report_unpermitted(&fault);
                None
            }
        }
    }

    fn report_unpermitted(&mut self, fault: &Fault) {
        let queued = take(&mut self.to_write).into_iter().chain(take(&mut self.to_publish));
        for ChangingRecord { pending, .. } in queued {
            let mut event = pending.record().unpermitted_event(fault);
            if pending.unclear_write.is_some() {
                // The previous attempt may have changed the record.
                event.outcome = RecordOutcome::Unconfirmed(fault.clone());
            }
            self.report(pending.record(), event);
        }
    }

    /// Sends the changes in `to_write` to the provider.
    async fn write(&mut self) {
        let mut records = take(&mut self.to_write);
        // A few refused writes end the requests of a round. If they always came first, the others
        // would never be sent.
        records.sort_by_cached_key(|record| {
            let key = record.pending.record().account_rrset_key();
            self.zone.context.state().has_unfinished_write(&key)
        });
        self.save_intended_values(&mut records).await;

        let steps: Vec<&Steps> = records.iter().map(|record| &record.change.steps).collect();
        let outcomes = apply(self.zone, &steps).await;

        let mut needs_saving = false;
        for (record, outcome) in records.into_iter().zip(outcomes) {
            match outcome {
                RecordWriteOutcome::Done => self.to_publish.push(record),
                RecordWriteOutcome::Failed { fault, .. } if may_have_succeeded(&fault) => {
                    self.queue_for_listing(record, fault);
                }
                RecordWriteOutcome::Failed { fault, is_done: step_results } => {
                    let write = FailedWrite {
                        target: &record.pending.target,
                        change: &record.change,
                        unclear_change: record.pending.unclear_change(),
                        newly_intended: &record.newly_intended,
                        step_results: &step_results,
                    };
                    needs_saving |= write.is_partial();
                    self.report(record.pending.record(), write.note(self.zone, fault));
                }
            }
        }

        if needs_saving {
            self.zone.context.round.state.save().await;
        }
    }

    async fn save_intended_values(&self, records: &mut [ChangingRecord<'a>]) {
        let mut needs_saving = false;
        for record in records {
            let has_values_without_mark = !record.change.unmarked.is_empty();
            if has_values_without_mark {
                let key = record.pending.record().account_rrset_key();
                record.newly_intended =
                    self.zone.context.state().note_planned(&key, &record.change);
                needs_saving = true;
            }
        }

        if needs_saving {
            self.zone.context.round.state.save().await;
        }
    }

    fn queue_for_listing(&mut self, record: ChangingRecord<'a>, fault: Fault) {
        let unclear_write = Some(Box::new(UnclearWrite { change: record.change, fault }));
        self.results.unclear.push(PendingRecord { target: record.pending.target, unclear_write });
    }

    /// Publishes the changes in `to_publish`, and saves the results. No task can run until they are
    /// saved.
    async fn publish_and_save(&mut self, lock: ConfigLock) {
        let context = self.zone.context;
        let records = take(&mut self.to_publish);
        if records.is_empty() {
            return;
        }

        let publication = publication::publish(self.zone).await;
        let targets = records.iter().map(|record| &record.pending.target).collect();
        let unlisted = read_back::find_unlisted(self.zone, self.listing, targets).await;

        for ChangingRecord { pending, change, .. } in records {
            let record = pending.record();
            let key = record.account_rrset_key();
            let event = if let Err(fault) = &publication {
                context.state().note_unpublished(&key, &change.after);
                record.event(RecordOutcome::Failed(fault.clone(), ApplyProgress::Partial))
            } else if unlisted.contains(&record) {
                context.state().note_unpublished(&key, &change.after);
                context.state().note_never_listed(&key, true);
                record.event(RecordOutcome::Unconfirmed(unlisted_fault()))
            } else {
                saved_results::note_changed(&pending.target, change)
            };
            self.report(record, event);
        }

        context.round.state.save_results(lock).await;
    }
}

/// Whether a failed request may still have changed the record, for example because only its
/// response was lost.
fn may_have_succeeded(fault: &Fault) -> bool {
    fault.class.policy().relist
}
