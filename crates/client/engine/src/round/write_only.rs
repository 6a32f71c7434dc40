//! Updates records at a provider that does not return them. The saved state shows what was sent,
//! and the provider's responses show when to stop.
//!
//! `waits.rs` says whether an update may be sent now, `order.rs` sends it, and `refusals.rs` saves
//! its failure.

mod aliases;
mod corrections;
mod order;
mod refusals;
mod restored_names;
mod unclear_updates;
mod unsaved_state;
mod waits;

use crate::event::{KnowledgeOrigin, RecordEvent, RecordOutcome};
use crate::round::IndexedRecordEvents;
use crate::round::readable::existing_records::ExistingRecords;
use crate::round::readable::reconcile::{RecordTarget, ZoneReconciler};
use dynflare_core::address::Family;
use dynflare_core::decision::UpdateDecision;
use dynflare_core::plan::{
    PlanNote, PlannedChange, PushReason, PushStep, RefreshState, RepeatCause, Steps,
    plan_forced_push,
};
use dynflare_core::record::{AccountRrSetKey, RecordType, RrSetKey};
use dynflare_core::record_policy::RecordPolicy;
use dynflare_core::saved_state::{
    FailedUpdate, LastPush, PushCertainty, SavedState, SettingsFingerprint,
};
use dynflare_core::waits::{FailedAttempt, Wait, WaitReason};
use dynflare_provider::Adapter;
use dynflare_provider::push::{
    PushAdapter, PushFamilyScope, PushLimits, PushOutcome, PushUpdateError,
};
use order::PushResult;
use std::collections::{BTreeMap, BTreeSet};

/// A record whose update is being sent.
struct PendingPush {
    index: usize,
    planned: PlannedChange,
    step: PushStep,
    /// The previous update.
    previous: Option<LastPush>,
    /// The previous update, if it has failed.
    last_failure: Option<FailedUpdate>,
    /// Whether it is only sent because the user has forced it.
    is_only_forced: bool,
}

impl PendingPush {
    fn last_attempt(&self) -> Option<&FailedAttempt> {
        self.last_failure.as_ref()?.attempt.as_ref()
    }
}

impl ZoneReconciler<'_> {
    fn push(&self) -> &dyn PushAdapter {
        let Adapter::Push(adapter) = self.adapter else {
            unreachable!("the provider returns no records")
        };
        &**adapter
    }

    /// Updates records whose values are known.
    pub(super) async fn reconcile_push(
        &self,
        targets: Vec<RecordTarget>,
        undecided: &BTreeSet<RrSetKey>,
    ) -> IndexedRecordEvents {
        self.forget_outdated_failures();
        let values: BTreeMap<usize, Vec<String>> =
            targets.iter().map(|target| (target.index, target.desired.values.clone())).collect();

        let (mut events, pushes, blocked) = self.plan_pushes(targets, undecided);
        let mut pushes = self.hold_back(pushes, &mut events);
        events.extend(self.postpone_retries(&mut pushes));
        if !pushes.is_empty() {
            events.extend(self.send_and_save(pushes, &blocked).await);
        }

        // Each response can change the waits of other records. The next run only knows them if the
        // state is saved.
        let is_saved = self.context.round.state.is_usable();
        for (index, event) in &mut events {
            if event.outcome.fault().is_some()
                && !event.is_superseded
                && (is_saved || event.was_held)
            {
                event.wait = self.wait(*index, &values[index]);
            }
        }
        events
    }

    /// The events of the records that need no update, the updates of the others, and the records
    /// that a safety check blocks.
    fn plan_pushes(
        &self,
        targets: Vec<RecordTarget>,
        undecided: &BTreeSet<RrSetKey>,
    ) -> (IndexedRecordEvents, Vec<PendingPush>, BTreeSet<RrSetKey>) {
        // The records that are included in the call for their name.
        let mut together = BTreeSet::new();
        let mut blocked = BTreeSet::new();
        let mut decided = Vec::new();
        for target in targets {
            let decision = self.compare(&ExistingRecords::Unavailable, &target, None);
            let decision = decision.expect("invariant: nothing is read from these providers");
            let key = &target.desired.key;
            let is_included = match decision {
                // A record that a safety check blocks keeps its previous value, if it has one.
                UpdateDecision::Block(_) => {
                    blocked.insert(key.clone());
                    self.state().published(&self.account_rrset_key(key)).is_some()
                }
                UpdateDecision::DeleteLater(_) => false,
                UpdateDecision::Keep(_) | UpdateDecision::Change(_) | UpdateDecision::Refuse(_) => {
                    true
                }
            };
            if is_included {
                together.insert(key.clone());
            }
            decided.push((target, decision));
        }

        let mut events = IndexedRecordEvents::new();
        let mut pushes: Vec<PendingPush> = Vec::new();
        for (target, decision) in decided {
            let index = target.index;
            match self.prepare_push(target, decision, &together, undecided) {
                Ok(push) => pushes.push(push),
                Err(event) => {
                    events.insert(index, *event);
                }
            }
        }
        (events, pushes, blocked)
    }

    /// Returns the updates that are sent now, and adds the events of the others.
    fn hold_back(
        &self,
        pushes: Vec<PendingPush>,
        events: &mut IndexedRecordEvents,
    ) -> Vec<PendingPush> {
        let mut due = Vec::new();
        let mut held = Vec::new();
        for push in pushes {
            let PendingPush { index, step, .. } = &push;
            let wait = self.wait(*index, &step.values);
            let awaits_look =
                self.repeats.applied.is_none() && self.can_settle_in_dns(*index, &step.values);

            if self.repeats.applied.as_ref().is_some_and(|applied| applied.contains(index)) {
                events.insert(*index, self.applied_event(push));
            } else if wait.is_some() || awaits_look {
                held.push((push, wait));
            } else {
                due.push(push);
            }
        }

        let names: BTreeSet<_> = due.iter().map(|push| push.step.key.name.clone()).collect();
        for (push, wait) in held {
            if names.contains(&push.step.key.name) && self.goes_along(&push, wait) {
                due.push(push);
            } else {
                events.insert(push.index, self.waiting_event(push, wait));
            }
        }

        if !self.context.round.mode.writes() {
            events.extend(due.drain(..).map(|push| (push.index, self.pending_event(push))));
        }
        due
    }

    /// Whether a held update joins a request for the other family of its name. After an unclear
    /// result, that request might otherwise bring back the old address.
    fn goes_along(&self, push: &PendingPush, wait: Option<Wait>) -> bool {
        let last = self.state().last_push(&self.account_rrset_key(&push.step.key));
        self.push().limits().per_call != PushFamilyScope::OneFamily
            && last.is_some_and(|last| last.outcome == PushCertainty::No)
            && wait.is_none_or(|wait| wait.reason() == Some(WaitReason::Failure))
    }

    /// The event of an update that is not sent now. A minimum interval is no failure for a plan,
    /// nor for values that the provider has accepted before.
    fn waiting_event(&self, push: PendingPush, wait: Option<Wait>) -> RecordEvent {
        let is_interval = wait.and_then(Wait::reason) == Some(WaitReason::MinimumInterval);
        if is_interval && !self.context.round.mode.writes() {
            return self.pending_event(push);
        }

        let is_forced = self.repeats.forced.contains(&push.step.key);
        if is_interval && push.step.reason.can_wait() && !is_forced {
            let event = self.event(push.index, RecordOutcome::Unchanged(push.step.values));
            return RecordEvent { notes: push.planned.notes, ..from_saved_state(event) };
        }
        self.held_event(push.index, &push.step.values, wait)
    }

    fn pending_event(&self, PendingPush { index, planned, .. }: PendingPush) -> RecordEvent {
        let outcome = RecordOutcome::Pending(planned.steps, planned.effect);
        RecordEvent { notes: planned.notes, ..self.event(index, outcome) }
    }

    /// The event of an unclear update that DNS shows.
    fn applied_event(&self, push: PendingPush) -> RecordEvent {
        if !self.context.round.mode.writes() {
            return self.event(push.index, RecordOutcome::Unchanged(push.step.values));
        }

        self.note_accepted(&push);
        self.pushed(push, Ok(PushOutcome::Updated))
    }

    /// Sends updates, and saves the state before and afterwards.
    async fn send_and_save(
        &self,
        mut pushes: Vec<PendingPush>,
        blocked: &BTreeSet<RrSetKey>,
    ) -> IndexedRecordEvents {
        let mut events = IndexedRecordEvents::new();
        let lock = match self.context.round.state.guard.permit_write().await {
            Ok(lock) => lock,
            Err(fault) => {
                for push in &pushes {
                    events.insert(push.index, self.unpermitted_event(push.index, &fault));
                }
                return events;
            }
        };

        for push in &mut pushes {
            let record_key = self.account_rrset_key(&push.step.key);
            push.previous = self.state().last_push(&record_key);
            self.state().note_push(&record_key, self.context.round.now);
        }
        self.context.round.state.save().await;

        if !self.context.round.state.is_usable() {
            events.extend(self.drop_repeats(&mut pushes).await);
            if pushes.is_empty() {
                return events;
            }
        }

        // The successes come first, because they show whether the credentials work.
        let mut results = self.send(&pushes, blocked).await;
        self.accept_aliases(&pushes, &mut results).await;
        for (push, _) in pushes.iter().zip(&results).filter(|(_, result)| result.is_ok()) {
            self.note_accepted(push);
        }
        self.note_failures(&pushes, &results);

        for (push, result) in pushes.into_iter().zip(results) {
            events.insert(push.index, self.pushed(push, result));
        }
        self.context.round.state.save_results(lock).await;
        events
    }

    /// The update that a record needs. Otherwise, its event.
    fn prepare_push(
        &self,
        target: RecordTarget,
        decision: UpdateDecision,
        together: &BTreeSet<RrSetKey>,
        undecided: &BTreeSet<RrSetKey>,
    ) -> Result<PendingPush, Box<RecordEvent>> {
        let index = target.index;
        let is_forced = self.repeats.forced.contains(&target.desired.key);
        let is_only_forced = is_forced && matches!(decision, UpdateDecision::Keep(_));

        let mut planned = match decision {
            UpdateDecision::Change(planned) => planned,
            UpdateDecision::Keep(kept) if is_forced => {
                let step = plan_forced_push(
                    &target.desired,
                    Some(&target.desired.values),
                    RepeatCause::Outage,
                );
                PlannedChange::of_push(step, kept.current, kept.notes)
            }
            // The record is up to date now, but the next address would not be sent. A task has
            // nothing to send, and failing would only undo the user's change.
            UpdateDecision::Keep(_)
                if !target.desired.values.is_empty()
                    && !self.context.round.state.is_for_task
                    && self.wait(index, &target.desired.values) == Some(Wait::ForUser) =>
            {
                let event = self.held_event(index, &target.desired.values, Some(Wait::ForUser));
                return Err(Box::new(event));
            }
            decision => {
                let event = self.event_without_write(target, decision);
                let is_unchanged = matches!(event.outcome, RecordOutcome::Unchanged(_));
                return Err(Box::new(if is_unchanged { from_saved_state(event) } else { event }));
            }
        };
        let Steps::Push(step) = planned.steps.clone() else { unreachable!("planned as a push") };

        if let Some((family, other)) = self.replaces_unknown_values(&step)
            && !together.contains(&other)
        {
            if undecided.contains(&other) {
                // A refusal is the more important news, and lasts longer.
                let wait = self.wait(index, &step.values);
                return Err(Box::new(if wait == Some(Wait::ForUser) {
                    self.held_event(index, &step.values, wait)
                } else {
                    self.event(index, RecordOutcome::NotAgreed(family))
                }));
            }
            planned.notes.push(PlanNote::Replaces(family));
        }

        let last_failure = self.state().failed_update(&self.account_rrset_key(&step.key)).cloned();
        Ok(PendingPush { index, planned, step, previous: None, last_failure, is_only_forced })
    }

    /// The values that the account last accepted for a record. Values that another account
    /// accepted, or the same one with other settings, do not count.
    pub(super) fn accepted_values<'m>(
        &self,
        state: &'m SavedState,
        record_key: &AccountRrSetKey,
    ) -> Option<&'m [String]> {
        let seal = state.accepting_account(record_key)?;
        let values = state.published(record_key)?;
        if self.settings_digest(seal.salt, None) == seal.mark { Some(values) } else { None }
    }

    /// The address family whose unknown value an update may delete, because one call replaces both
    /// families.
    fn replaces_unknown_values(&self, step: &PushStep) -> Option<(Family, RrSetKey)> {
        let (family, key) = other_family(&step.key)?;
        let record_key = self.account_rrset_key(&key);
        let state = self.state();
        let unclear =
            state.last_push(&record_key).is_some_and(|sent| sent.outcome == PushCertainty::No);
        // An earlier call has already replaced the unknown value.
        let known =
            step.reason != PushReason::First || self.accepted_values(&state, &record_key).is_some();
        let is_whole_name = self.push().limits().per_call == PushFamilyScope::WholeName;
        (is_whole_name && (unclear || !known)).then_some((family, key))
    }

    /// Notes that the provider has these values.
    fn note_accepted(&self, PendingPush { step, is_only_forced, .. }: &PendingPush) {
        let record_key = self.account_rrset_key(&step.key);
        let now = self.context.round.now;
        let mut state = self.state();

        state.note_accepted_push(&record_key, &step.values, now, self.fingerprint());
        if !is_only_forced {
            state.note_push_reason(&record_key, &step.reason, now);
        }
        refusals::forget_disproved_failures(&record_key, &mut state);
    }

    /// Processes the response to an update.
    fn pushed(&self, push: PendingPush, result: PushResult) -> RecordEvent {
        let PendingPush { index, planned, step, previous: earlier, .. } = push;
        let record_key = self.account_rrset_key(&step.key);
        let now = self.context.round.now;

        if self.repeats.forced.contains(&step.key) {
            self.note_forced_repeat(&record_key, result.as_ref().err());
        }

        let event = match result {
            Ok(outcome) => {
                let is_changed = outcome == PushOutcome::Updated || step.is_refresh();
                // The provider may have accepted the same update from a run that was interrupted.
                let was_unconfirmed =
                    earlier.is_some_and(|earlier| earlier.outcome == PushCertainty::No);
                if is_changed || was_unconfirmed {
                    self.state().note_change(&record_key, &planned.effect, now);
                }
                if is_changed {
                    self.event(index, RecordOutcome::Changed(planned.steps, planned.effect))
                } else {
                    self.event(index, RecordOutcome::Unchanged(step.values))
                }
            }
            Err(error) => {
                let open = error.may_have_been_taken();
                if !error.may_have_been_sent {
                    self.state().note_push_not_sent(&record_key, earlier);
                } else if !open {
                    self.state().note_push_refused(&record_key, earlier);
                }

                let wait = error.requested_wait();
                let fault = error.fault.with_retry_after(wait);
                if open {
                    from_saved_state(self.event(index, RecordOutcome::Unconfirmed(fault)))
                } else {
                    self.refused_event(index, &step.values, fault)
                }
            }
        };
        RecordEvent { notes: planned.notes, ..event }
    }

    /// Counts a forced repeat. One that has failed stays due, so that the next run does not take
    /// the record for up to date.
    fn note_forced_repeat(&self, record_key: &AccountRrSetKey, error: Option<&PushUpdateError>) {
        let mut state = self.state();
        if error.is_some() {
            state.note_repeat_due(record_key);
        }

        if error.is_none_or(|error| error.may_have_been_sent) {
            let mut dns = state.dns_state(record_key);
            dns.note_forced_repeat(self.context.round.now);
            state.note_dns_state(record_key, dns);
        }
    }

    /// The fingerprint with which the saved state remembers that this account has accepted an
    /// update.
    fn fingerprint(&self) -> SettingsFingerprint {
        let salt = self.context.round.detection.seed;
        SettingsFingerprint { salt, mark: self.settings_digest(salt, None) }
    }

    /// A fingerprint of the account's settings. For a single name, it includes the zone of the
    /// record.
    fn settings_digest(&self, salt: u64, record: Option<usize>) -> [u8; 3] {
        let zone = record.and_then(|index| self.context.round.records[index].zone.as_ref());
        let salted = zone.map_or(salt, |zone| {
            // FNV-1a is sufficient: the hash only has to differ for different zones.
            zone.as_str().bytes().fold(salt ^ 0xcbf2_9ce4_8422_2325, |hash, octet| {
                (hash ^ u64::from(octet)).wrapping_mul(0x0100_0000_01b3)
            })
        });
        self.push().settings_digest(salted)
    }
}

/// Marks an event as not based on an answer of the provider.
fn from_saved_state(event: RecordEvent) -> RecordEvent {
    RecordEvent { knowledge_origin: KnowledgeOrigin::EarlierRound, ..event }
}

/// The same name in the other address family.
fn other_family(key: &RrSetKey) -> Option<(Family, RrSetKey)> {
    let other = match key.rtype.family()? {
        Family::V4 => Family::V6,
        Family::V6 => Family::V4,
    };
    Some((other, RrSetKey { name: key.name.clone(), rtype: RecordType::from(other) }))
}

impl crate::round::Round {
    /// The limits of an account, if its provider does not return records.
    pub(super) fn push_limits(&self, key: &str) -> Option<PushLimits> {
        if let Some(Adapter::Push(adapter)) = self.accounts.get(key) {
            Some(adapter.limits())
        } else {
            None
        }
    }

    /// Whether unchanged values must be written again, as configured by the user or required by the
    /// provider.
    pub(super) fn refresh_state(
        &self,
        managed: &crate::round::ManagedRecord,
        state: &SavedState,
    ) -> RefreshState {
        let has_values =
            managed.up_to_date_rrset.as_ref().is_none_or(|rrset| !rrset.values.is_empty());
        let after = if has_values { self.policy(managed).refresh_after } else { None };
        RefreshState::of(after, state.last_written(&managed.account_rrset_key()), self.now)
    }

    /// The policy of a record, with the refresh interval that the provider requires.
    pub(super) fn policy(&self, managed: &crate::round::ManagedRecord) -> RecordPolicy {
        let by_provider =
            self.push_limits(&managed.adapter_key()).and_then(|limits| limits.refresh);
        let refresh_after =
            managed.policy.refresh_after.or(by_provider.map(|after| after.as_secs()));
        RecordPolicy { refresh_after, ..managed.policy }
    }
}
