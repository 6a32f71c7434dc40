//! Collects what the saved state knows about a record of a write-only provider, asks
//! [`decide_wait`] whether it may be sent, and explains a wait. `refusals.rs` saves these facts.

use crate::event::{RecordEvent, RecordOutcome, RepeatObstacle};
use crate::round::readable::reconcile::ZoneReconciler;
use crate::round::write_only::{from_saved_state, other_family};
use dynflare_core::fault::{Fault, FaultClass};
use dynflare_core::name::DomainName;
use dynflare_core::record::{AccountRrSetKey, RecordType};
use dynflare_core::saved_state::{FailedUpdate, FailureSubject, PushCertainty, SavedState};
use dynflare_core::suspension::Suspension;
use dynflare_core::waits::{
    FailedAttempt, FailureKind, Wait, WaitFacts, WaitPeriod, WaitReason, decide_wait,
};
use dynflare_net::http_date;
use dynflare_provider::push::{PushFamilyScope, PushLimits, RefusalKind};
use std::collections::BTreeSet;
use std::time::Duration;

/// A failure that applies to a record: its own, or that of its account or of another record.
struct Pause {
    fault: Fault,
    attempt: FailedAttempt,
    reach: PauseReach,
}

/// Which records a failure applies to.
enum PauseReach {
    Account,
    /// One name, or one of its records.
    Name,
    /// The new records, because the credentials were rejected for this name.
    NewRecords(DomainName),
}

impl Pause {
    /// Whether the provider has refused the update with a reply that Dynflare understands.
    fn is_known_refusal(&self) -> bool {
        !matches!(self.attempt.kind, FailureKind::Outage | FailureKind::UnknownReply)
    }
}

impl ZoneReconciler<'_> {
    /// Why and until when these values of a record must wait. `None` if they may be sent now.
    pub(super) fn wait(&self, index: usize, values: &[String]) -> Option<Wait> {
        let state = self.state();
        let key = self.context.round.records[index].account_rrset_key();
        let pause = self.pause(&key, values, &state);

        decide_wait(&WaitFacts {
            values,
            requested: self.requested_wait(&key, &state).and_then(Suspension::period),
            minimum_interval: self.minimum_interval(&key, &state),
            failure: pause.as_ref().map(|pause| &pause.attempt),
            now: self.context.round.now,
        })
    }

    /// The event of a record for which nothing is sent now. Without a `wait`, it is held back
    /// because of its last failure.
    pub(super) fn held_event(
        &self,
        index: usize,
        values: &[String],
        wait: Option<Wait>,
    ) -> RecordEvent {
        let round = &self.context.round;
        let key = round.records[index].account_rrset_key();

        let mut event = match wait.and_then(Wait::reason) {
            Some(WaitReason::Requested) => self.failed_event(index, self.requested_fault(&key)),
            Some(WaitReason::MinimumInterval) => {
                self.failed_event(index, self.interval_fault(&key))
            }
            Some(WaitReason::Failure) | None => self.paused_event(index, values),
        };

        let forced_wait = round.dns_state(index).forced_repeat_wait(round.now);
        if round.is_forced && forced_wait > 0 && wait.is_some_and(Wait::can_be_lifted) {
            event.repeat_obstacle = Some(RepeatObstacle::RecentlyForced(forced_wait));
        }
        from_saved_state(RecordEvent { was_held: true, ..event })
    }

    /// Repeats the failure that applies to a record.
    fn paused_event(&self, index: usize, values: &[String]) -> RecordEvent {
        let key = self.context.round.records[index].account_rrset_key();
        let state = self.state();
        let pause = self.pause(&key, values, &state);
        let pause = pause.or_else(|| Some(self.as_pause(&key, state.failed_update(&key)?, &state)));
        let pause = pause.expect("invariant: a held record has a failure");
        let is_unclear =
            state.last_push(&key).is_some_and(|sent| sent.outcome == PushCertainty::No);
        drop(state);

        let may_have_succeeded = is_unclear && !pause.is_known_refusal();
        let fault = dated_fault(pause.fault, pause.attempt.at);
        if may_have_succeeded {
            self.event(index, RecordOutcome::Unconfirmed(fault))
        } else {
            self.refused_event(index, values, fault)
        }
    }

    /// The event of a record whose update the provider has refused, now or earlier.
    pub(super) fn refused_event(
        &self,
        index: usize,
        values: &[String],
        mut fault: Fault,
    ) -> RecordEvent {
        let state = self.state();
        let key = self.context.round.records[index].account_rrset_key();
        let refusal = self.pause(&key, values, &state).filter(Pause::is_known_refusal);
        if let Some(refusal) = &refusal {
            fault.hint = fault.hint.or_else(|| self.refusal_hint(refusal, &state));
        }

        // New credentials would replace those with which the other names work.
        let is_account_paused = matches!(refusal, Some(Pause { reach: PauseReach::Account, .. }));
        let spares_credentials =
            !is_account_paused && self.is_new(&key, &state) && self.has_worked(&state);
        if spares_credentials
            && self.context.round.state.is_for_task
            && self.rejects_credentials(&fault)
        {
            fault.hint.get_or_insert_with(|| own_account_advice(&key.key.name));
        }
        drop(state);

        let mut event = self.failed_event(index, fault);
        event.is_suspended = refusal.is_some();
        event.rejected_credentials.take_if(|_| spares_credentials);
        event
    }

    /// The failure that keeps these values of a record waiting longest.
    fn pause(&self, key: &AccountRrSetKey, values: &[String], state: &SavedState) -> Option<Pause> {
        if let Some((scope, suspension)) = state.stops.lasting(self.account, &key.key.name) {
            let reach = if scope.name.is_some() { PauseReach::Name } else { PauseReach::Account };
            let attempt = FailedAttempt::new(FailureKind::Final, values, None, suspension.since);
            return Some(Pause { fault: suspension.fault(), attempt, reach });
        }

        let own = state
            .failed_update(key)
            .filter(|update| !self.was_sent_with_removed_record(key, update, state));
        let mut pauses = Vec::from_iter(own.map(|update| self.as_pause(key, update, state)));

        for (holder, update) in state.failed_updates() {
            if holder != key && self.holds(holder, update, key, values, state) {
                let mut pause = self.as_pause(holder, update, state);
                pause.attempt.values = values.to_vec();
                pauses.insert(0, pause);
            }
        }

        // A task is the user's request, so only a final refusal stops it.
        if self.context.round.state.is_for_task {
            pauses.retain(|pause| pause.attempt.kind == FailureKind::Final);
        }

        let facts = WaitFacts { values, now: self.context.round.now, ..WaitFacts::default() };
        let wait =
            |pause: &Pause| decide_wait(&WaitFacts { failure: Some(&pause.attempt), ..facts });
        pauses.into_iter().filter(|pause| wait(pause).is_some()).max_by_key(wait)
    }

    /// The failed update of a record as a pause.
    fn as_pause(&self, key: &AccountRrSetKey, update: &FailedUpdate, state: &SavedState) -> Pause {
        let suspension = &update.refusal.suspension;
        let attempt = update.attempt.clone().unwrap_or_else(|| {
            // An earlier version has saved no time for a retry, so that is due at once.
            let is_final = self.is_final(suspension, state);
            let kind = if is_final { FailureKind::Final } else { FailureKind::Refusal };
            let attempt = FailedAttempt::new(kind, &[], None, suspension.since);
            FailedAttempt { is_released: true, ..attempt }
        });

        let reach = match update.subject {
            _ if update.refusal.holds_new_records => PauseReach::NewRecords(key.key.name.clone()),
            FailureSubject::Account => PauseReach::Account,
            FailureSubject::Name | FailureSubject::Record => PauseReach::Name,
        };
        Pause { fault: update.fault(), attempt, reach }
    }

    /// Whether the failed update of `holder` also applies to these values of another record.
    fn holds(
        &self,
        holder: &AccountRrSetKey,
        update: &FailedUpdate,
        key: &AccountRrSetKey,
        values: &[String],
        state: &SavedState,
    ) -> bool {
        if holder.account != self.account {
            return false;
        }
        if update.refusal.holds_new_records {
            return self.holds_new_record(holder, update, key, state);
        }

        let is_included = match update.subject {
            FailureSubject::Account => true,
            FailureSubject::Name => holder.key.name == key.key.name,
            FailureSubject::Record => false,
        };
        // A record that has failed itself has its own wait, and a new address has none.
        is_included
            && state.failed_update(key).is_none_or(FailedUpdate::is_outage)
            && self.accepted_values(state, key).is_none_or(|accepted| accepted == values)
    }

    /// Whether a record waits for a listed one, because both are new. A refused AAAA record says
    /// nothing about A records, and a task asks the provider for its own names.
    fn holds_new_record(
        &self,
        holder: &AccountRrSetKey,
        update: &FailedUpdate,
        key: &AccountRrSetKey,
        state: &SavedState,
    ) -> bool {
        let has_own_refusal = state
            .failed_update(key)
            .is_some_and(|own| own.is_known_refusal() && !own.refusal.holds_new_records);

        !self.context.round.state.is_for_task
            && !has_own_refusal
            && self.is_new(key, state)
            && (holder.key.rtype != RecordType::Aaaa || key.key.rtype == RecordType::Aaaa)
            && self.is_listed(holder)
            && !self.was_sent_with_removed_record(holder, update, state)
    }

    /// Whether the refused request also contained a record that the user has removed since. That
    /// may have been the cause.
    fn was_sent_with_removed_record(
        &self,
        key: &AccountRrSetKey,
        FailedUpdate { refusal, subject, .. }: &FailedUpdate,
        state: &SavedState,
    ) -> bool {
        let is_removed_companion = |other: &AccountRrSetKey| {
            let has_same_refusal =
                state.refusal(other).is_some_and(|other| other.suspension == refusal.suspension);
            has_same_refusal && other != key && !self.is_listed(other)
        };

        if refusal.holds_new_records {
            return state
                .refusals()
                .any(|(other, _)| other.account == self.account && is_removed_companion(other));
        }
        *subject == FailureSubject::Record
            && self.push().limits().per_call != PushFamilyScope::OneFamily
            && other_family(&key.key)
                .is_some_and(|(_, other)| is_removed_companion(&self.account_rrset_key(&other)))
    }

    fn is_listed(&self, key: &AccountRrSetKey) -> bool {
        let context = self.context;
        let is_in_round =
            || context.round.records.iter().any(|managed| managed.account_rrset_key() == *key);
        context.round.listed_records.contains(key) || is_in_round()
    }

    /// Whether the provider has accepted no update of this record with the current settings of the
    /// account.
    pub(super) fn is_new(&self, key: &AccountRrSetKey, state: &SavedState) -> bool {
        self.accepted_values(state, key).is_none()
    }

    /// Whether a saved refusal waits for the user. That ends if the credentials work for another
    /// name, unless the provider forbids a repeat.
    pub(super) fn is_final(&self, suspension: &Suspension, state: &SavedState) -> bool {
        let refusal = self.push().refusal_kind(&suspension.fault());
        suspension.until.is_none()
            && FailureKind::of_refusal(refusal, self.has_worked(state)) == FailureKind::Final
    }

    /// Whether the provider has accepted an update with the current settings of the account.
    pub(super) fn has_worked(&self, state: &SavedState) -> bool {
        let entries = state.entries().filter(|(key, _)| key.account == self.account);
        let fingerprints = entries.filter_map(|(_, entry)| entry.taken_by);
        let distinct: BTreeSet<_> =
            fingerprints.map(|accepted| (accepted.salt, accepted.mark)).collect();
        distinct.into_iter().any(|(salt, mark)| self.settings_digest(salt, None) == mark)
    }

    /// Whether a fault blames the credentials, and not possibly something else.
    fn rejects_credentials(&self, fault: &Fault) -> bool {
        fault.class == FaultClass::Denied
            && self.push().refusal_kind(fault) != RefusalKind::Unexplained
    }

    fn requested_wait<'s>(
        &self,
        key: &AccountRrSetKey,
        state: &'s SavedState,
    ) -> Option<&'s Suspension> {
        state.stops.requested(self.account, &key.key.name, self.context.round.now)
    }

    /// Repeats the reply with which the provider has asked to wait.
    fn requested_fault(&self, key: &AccountRrSetKey) -> Fault {
        let state = self.state();
        let suspension = self.requested_wait(key, &state).expect("invariant: it has named a wait");
        let remaining = suspension.until.map(|until| self.time_until(until));
        dated_fault(suspension.fault(), suspension.since).with_retry_after(remaining)
    }

    /// The provider's minimum interval, from the last request that has contained the record's name
    /// or family.
    fn minimum_interval(&self, key: &AccountRrSetKey, state: &SavedState) -> Option<WaitPeriod> {
        let PushLimits { cooldown, per_call, .. } = self.push().limits();
        let mut last = state.last_push(key).map(|sent| sent.at);
        if per_call != PushFamilyScope::OneFamily
            && let Some((_, other)) = other_family(&key.key)
        {
            last = last.max(state.last_push(&self.account_rrset_key(&other)).map(|sent| sent.at));
        }

        // If the time is in the future, the clock was set back, and the interval is unknown.
        let start = last.filter(|last| *last <= self.context.round.now)?;
        Some(WaitPeriod { start, seconds: cooldown.as_secs() })
    }

    /// Reports an update that would come too soon after the previous one.
    fn interval_fault(&self, key: &AccountRrSetKey) -> Fault {
        let interval = self.minimum_interval(key, &self.state());
        let interval = interval.expect("invariant: the record has been sent");
        let what = format!(
            "the last update was {} s ago, but the provider requires {} s between two updates; \
             nothing was sent",
            self.context.round.now - interval.start,
            interval.seconds
        );
        let remaining = self.time_until(interval.end());
        Fault::new(FaultClass::RateLimited, what).with_retry_after(Some(remaining))
    }

    fn time_until(&self, time: u64) -> Duration {
        Duration::from_secs(time.saturating_sub(self.context.round.now))
    }

    /// How to end the wait after a refusal, if its class does not say that.
    fn refusal_hint(&self, pause: &Pause, state: &SavedState) -> Option<String> {
        let is_final = pause.attempt.kind == FailureKind::Final;
        match (&pause.reach, pause.fault.class) {
            (_, FaultClass::Barred) if !is_final => {
                Some("stop other clients that update this name, such as the router".to_owned())
            }
            (PauseReach::NewRecords(name), _) if self.has_worked(state) => Some(format!(
                "{}; until then, new records of this account wait",
                own_account_advice(name)
            )),
            (PauseReach::Name, FaultClass::Denied) => Some("check the name".to_owned()),
            _ => None,
        }
    }
}

fn own_account_advice(name: &DomainName) -> String {
    format!(
        "check that these credentials are also for {name} and have not changed; if it has its own, \
         give it a separate account"
    )
}

/// Adds the time of the last request to an earlier reply.
fn dated_fault(fault: Fault, at: u64) -> Fault {
    let time = http_date::format_utc_minutes(at);
    Fault { what: format!("{}, as of {time}", fault.what), ..fault }
}
