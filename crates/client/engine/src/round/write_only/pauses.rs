//! After a provider has refused an update, further requests can get the account blocked. Depending
//! on the reply, the refusal of one record must therefore also pause others.
//!
//! This module finds the saved failure that pauses a record. `refusals.rs` has saved it as one of
//! these:
//!
//! | failure | pauses |
//! |---|---|
//! | a final refusal of a whole account or name | all of its records |
//! | the failed update of a record | that record |
//! | the same, if the reply is about the account or the name | also its other records |
//! | the same, if the credentials were rejected for a new record | also the other new records |
//!
//! A record is new until the provider has accepted it with the current settings of the account.
//! `removed_records.rs` has the exceptions for records that the user has removed.

use crate::round::write_only::pass::PushTarget;
use dynflare_core::Timestamp;
use dynflare_core::failure::suspension::waits::{
    FailedAttempt, FailureKind, WaitFacts, decide_wait,
};
use dynflare_core::fault::Fault;
use dynflare_core::name::DomainName;
use dynflare_core::record::{AccountRrSetKey, RecordType};
use dynflare_core::saved_state::{FailedUpdate, FailureSubject, SavedState};
use std::cmp::Reverse;

/// A failure that applies to a record: its own, or that of its account or of another record.
pub(super) struct Pause {
    pub(super) fault: Fault,
    /// The failed request. Its kind and time determine the end of the pause.
    pub(super) attempt: FailedAttempt,
    pub(super) reach: PauseReach,
}

/// Which records a failure applies to.
pub(super) enum PauseReach {
    Account,
    /// One name, or one of its records.
    Name,
    /// The new records, because the credentials were rejected for this name.
    NewRecords(DomainName),
}

impl Pause {
    /// Whether the provider has refused the update with a reply that Dynflare understands.
    pub(super) fn is_known_refusal(&self) -> bool {
        !matches!(self.attempt.kind, FailureKind::Outage | FailureKind::UnknownReply)
    }

    /// The same pause, as if these values had failed. [`decide_wait`] ignores a failure of other
    /// values, so this makes the failure of an A record pause an AAAA record, too.
    fn for_values(mut self, values: &[String]) -> Self {
        self.attempt.values = values.to_vec();
        self
    }
}

/// The pause that keeps a record waiting longest. `None` if nothing keeps it waiting.
pub(super) fn find_pause(target: &PushTarget, state: &SavedState) -> Option<Pause> {
    let PushTarget { account, key, values, .. } = target;
    if let Some((scope, refusal)) = state.suspensions.lasting(account.name, &key.key.name) {
        let reach = if scope.name.is_some() { PauseReach::Name } else { PauseReach::Account };
        return Some(Pause {
            fault: refusal.fault(),
            attempt: final_attempt(refusal.since),
            reach,
        });
    }

    let mut pauses = Vec::from_iter(own_pause(target, state));
    pauses.extend(pauses_from_other_records(target, state));

    // A task, such as `add` or `login`, is the user's request, so only a final refusal pauses it.
    if account.round().state.is_for_task {
        pauses.retain(|pause| pause.attempt.kind == FailureKind::Final);
    }

    // Of those that have not ended, the longest counts. With equal ends, the own one comes first.
    let facts = WaitFacts { values, now: account.now(), ..WaitFacts::default() };
    let wait = |pause: &Pause| decide_wait(&WaitFacts { failure: Some(&pause.attempt), ..facts });
    pauses.retain(|pause| wait(pause).is_some());
    pauses.into_iter().min_by_key(|pause| Reverse(wait(pause)))
}

/// The pause after the failed update of the target itself.
fn own_pause(target: &PushTarget, state: &SavedState) -> Option<Pause> {
    let failure = state.failed_update(&target.key)?;
    let own = SavedFailure { target, state, owner: &target.key, failure };
    if own.has_removed_companion() {
        return None;
    }
    Some(own.to_pause())
}

/// The pauses after the failed updates of other records of the account.
fn pauses_from_other_records(target: &PushTarget, state: &SavedState) -> Vec<Pause> {
    let mut pauses = Vec::new();
    for (owner, failure) in state.failed_updates() {
        if owner.account != target.account.name || *owner == target.key {
            continue;
        }

        let other = SavedFailure { target, state, owner, failure };
        let pauses_target = if failure.holds_new_records {
            other.pauses_new_target()
        } else {
            other.pauses_related_target()
        };
        if pauses_target {
            pauses.push(other.to_pause().for_values(&target.values));
        }
    }
    pauses
}

/// The request of a final refusal. It needs no values, because it stops all of them.
fn final_attempt(at: Timestamp) -> FailedAttempt {
    FailedAttempt::new(FailureKind::Final, &[], None, at)
}

/// The failed update of the record `owner`, as the record `target` sees it. They can be the same.
pub(super) struct SavedFailure<'a> {
    pub(super) target: &'a PushTarget<'a>,
    pub(super) state: &'a SavedState,
    pub(super) owner: &'a AccountRrSetKey,
    pub(super) failure: &'a FailedUpdate,
}

impl SavedFailure<'_> {
    /// The pause that it has started, which may have ended.
    pub(super) fn to_pause(&self) -> Pause {
        Pause { fault: self.failure.fault(), attempt: self.attempt(), reach: self.reach() }
    }

    fn reach(&self) -> PauseReach {
        if self.failure.holds_new_records {
            return PauseReach::NewRecords(self.owner.key.name.clone());
        }
        match self.failure.subject {
            FailureSubject::Account => PauseReach::Account,
            FailureSubject::Name | FailureSubject::Record => PauseReach::Name,
        }
    }

    /// The failed request. Final refusals and those of earlier versions are saved without it.
    fn attempt(&self) -> FailedAttempt {
        if let Some(attempt) = &self.failure.attempt {
            return attempt.clone();
        }

        let refusal = &self.failure.suspension;
        if self.target.account.is_final(refusal, self.state) {
            return final_attempt(refusal.since);
        }

        // Its wait is unknown, so the retry is due at once.
        let attempt = FailedAttempt::new(FailureKind::Refusal, &[], None, refusal.since);
        FailedAttempt { is_released: true, ..attempt }
    }

    /// Whether the target must wait because the reply is about it, too.
    fn pauses_related_target(&self) -> bool {
        let Self { target, state, owner, failure } = self;
        let is_about_target = match failure.subject {
            // Another job may have got the reply with other credentials.
            FailureSubject::Account => target.account.has_same_settings(&failure.suspension, None),
            FailureSubject::Name => owner.key.name == *target.record.name(),
            FailureSubject::Record => false,
        };
        if !is_about_target {
            return false;
        }
        if self.attempt().kind == FailureKind::Final {
            return true;
        }

        // After its own refusal or unknown reply, the target has a growing wait of its own.
        let has_own_wait = state.failed_update(&target.key).is_some_and(|own| !own.is_outage());

        // A new address is worth a request. A new record has no address to compare, so it waits.
        let accepted = target.account.accepted_values(&target.key, state);
        let has_new_address = accepted.is_some_and(|accepted| accepted != target.values);

        !has_own_wait && !has_new_address
    }

    /// Whether the target must wait because the credentials were rejected for another new record.
    fn pauses_new_target(&self) -> bool {
        let Self { target, state, owner, .. } = self;

        // A task tries its new names even if the refusal of the other one was final.
        if target.account.round().state.is_for_task || !target.account.is_new(&target.key, state) {
            return false;
        }

        // The user has removed the record that may have caused the refusal.
        if !self.is_configured(owner) || self.has_removed_companion() {
            return false;
        }

        // A refused AAAA record says nothing about A records.
        if owner.key.rtype == RecordType::Aaaa && target.record.key().rtype != RecordType::Aaaa {
            return false;
        }

        // If the provider has named another reason for the target, such as `nohost`, the
        // credentials are not its problem. An unknown reply does not show that.
        let own = state.failed_update(&target.key);
        !own.is_some_and(|own| own.is_known_refusal() && !own.holds_new_records)
    }
}
