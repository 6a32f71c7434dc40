//! Saves the failures at a write-only provider, and decides which records a refusal pauses. That
//! spares the records that have worked:
//!
//! | refusal | pauses |
//! |---|---|
//! | with a waiting time, or for abuse | the name or the account, as the provider says |
//! | of a name | the records that were sent |
//! | of the credentials, sent with new records | these, and other new ones while these are listed |
//! | any other of the account | the account |

use crate::round::readable::reconcile::ZoneReconciler;
use crate::round::write_only::PendingPush;
use crate::round::write_only::order::PushResult;
use dynflare_core::fault::{Fault, FaultClass};
use dynflare_core::incident::FORGOTTEN_AFTER;
use dynflare_core::name::DomainName;
use dynflare_core::record::AccountRrSetKey;
use dynflare_core::saved_state::{
    FailedUpdate, FailureSubject, RecordRefusal, SavedRrSetState, SavedState,
};
use dynflare_core::suspension::{Suspension, SuspensionPeriod, SuspensionScope};
use dynflare_core::waits::{FailedAttempt, FailureKind, WaitPeriod};
use dynflare_provider::push::{PushFamilyScope, PushUpdateError, ReplyScope};
use std::collections::BTreeMap;

/// The maximum length of a saved provider message, in characters.
const MAX_REPLY_LENGTH: usize = 200;

/// An update that was not accepted.
#[derive(Clone, Copy)]
struct FailedPush<'a> {
    push: &'a PendingPush,
    error: &'a PushUpdateError,
}

/// The records that a failure pauses.
enum PausedRecords {
    /// All of the name or the account that the reply is about.
    WholeScope,
    /// These new ones, and all other new ones.
    New(Vec<AccountRrSetKey>),
    Only(Vec<AccountRrSetKey>),
}

impl FailedPush<'_> {
    /// Whether it was refused with a reply that Dynflare understands, and that names no wait.
    fn is_known_refusal(self) -> bool {
        self.error.suspension == Some(SuspensionPeriod::UntilChanged)
    }
}

impl ZoneReconciler<'_> {
    /// Saves what follows from the responses to these updates.
    pub(super) fn note_failures(&self, pushes: &[PendingPush], results: &[PushResult]) {
        if self.context.round.state.is_for_task {
            return;
        }

        let mut state = self.state();
        let mut refusals: BTreeMap<SuspensionScope, Vec<FailedPush>> = BTreeMap::new();
        for (push, result) in pushes.iter().zip(results) {
            let Err(error) = result else { continue };
            let failed = FailedPush { push, error };
            if failed.is_known_refusal() {
                refusals.entry(self.scope_of(failed)).or_default().push(failed);
            } else if error.may_have_been_sent {
                self.note_other_failure(failed, &mut state);
            }
        }

        for (scope, refused) in refusals {
            self.note_refusal(scope, &refused, &mut state);
        }

        // DNS may have the name again before the next look.
        for (key, _) in self.repeats.in_dns.iter().filter(|(_, answer)| answer.values.is_empty()) {
            state.note_refused_record_missing(&self.account_rrset_key(key));
        }
    }

    /// Saves an outage, a wait that the provider names, or a reply that Dynflare does not
    /// understand.
    fn note_other_failure(&self, failed: FailedPush, state: &mut SavedState) {
        let mut kind = FailureKind::at_write_only(failed.error.fault.class);

        if let Some(wait) = failed.error.requested_wait() {
            let scope = self.scope_of(failed);
            let since = self.context.round.now + self.context.started.elapsed().as_secs();
            let until = Some(since.saturating_add(wait.as_secs()));
            let reply = self.saved_reply(failed, scope.name.is_some());
            state.stops.put(scope, Suspension { since, until, ..reply });

            // The provider's wait replaces Dynflare's own.
            kind = FailureKind::Outage;
        }

        let update = self.failed_update(failed, kind, FailureSubject::Record, false);
        state.note_failed_update(&self.account_rrset_key(&failed.push.step.key), update);
    }

    /// Saves a refusal. `refused` includes the updates that were not sent because of it.
    fn note_refusal(&self, scope: SuspensionScope, refused: &[FailedPush], state: &mut SavedState) {
        let key_of = |failed: &FailedPush| self.account_rrset_key(&failed.push.step.key);
        let sent = || refused.iter().filter(|failed| failed.error.may_have_been_sent);
        let Some(&first) = sent().next() else { return };
        let fault = &first.error.fault;
        let kind = FailureKind::of_refusal(self.push().refusal_kind(fault), self.has_worked(state));

        let sent_keys: Vec<_> = sent().map(key_of).collect();
        for key in &sent_keys {
            state.lift_refusal(key);
        }

        let paused = self.paused_records(&scope, fault.class, sent_keys, state);
        let (keys, subject) = match &paused {
            PausedRecords::WholeScope if kind == FailureKind::Final => {
                let reply = self.saved_reply(first, scope.name.is_some());
                return state.stops.put(scope, reply);
            }
            PausedRecords::WholeScope if scope.name.is_some() => (None, FailureSubject::Name),
            PausedRecords::WholeScope => (None, FailureSubject::Account),
            PausedRecords::New(keys) | PausedRecords::Only(keys) => {
                (Some(keys), FailureSubject::Record)
            }
        };

        let holds_new_records = matches!(paused, PausedRecords::New(_));
        for failed in refused {
            let key = key_of(failed);
            if keys.is_none_or(|keys| keys.contains(&key)) {
                let update = self.failed_update(*failed, kind, subject, holds_new_records);
                state.note_failed_update(&key, update);
            }
        }
    }

    /// The table at the top of this file, for a refusal of these records without a waiting time.
    fn paused_records(
        &self,
        scope: &SuspensionScope,
        class: FaultClass,
        sent: Vec<AccountRrSetKey>,
        state: &SavedState,
    ) -> PausedRecords {
        let new: Vec<_> = sent.iter().filter(|key| self.is_new(key, state)).cloned().collect();
        let is_about_account = scope.name.is_none();
        if is_about_account && class == FaultClass::Denied && !new.is_empty() {
            return PausedRecords::New(new);
        }
        if is_about_account || class == FaultClass::Barred {
            return PausedRecords::WholeScope;
        }

        // In a request with both families, the new one is the likely cause, unless the name is
        // unknown.
        let is_joint = self.push().limits().per_call != PushFamilyScope::OneFamily;
        let blames_new = is_joint && !new.is_empty() && class != FaultClass::NoSuchName;
        PausedRecords::Only(if blames_new { new } else { sent })
    }

    /// What is saved about a failed update.
    fn failed_update(
        &self,
        failed: FailedPush,
        kind: FailureKind,
        subject: FailureSubject,
        holds_new_records: bool,
    ) -> FailedUpdate {
        let FailedPush { push, error } = failed;
        let now = self.context.round.now;
        let attempt = FailedAttempt::new(kind, &push.step.values, push.last_attempt(), now);

        let is_about_name = subject != FailureSubject::Account && !holds_new_records;
        let suspension = Suspension {
            since: now.saturating_sub(attempt.refused_for),
            until: attempt.period().map(WaitPeriod::end),
            ..self.saved_reply(failed, is_about_name)
        };

        let mut update = FailedUpdate {
            refusal: RecordRefusal { suspension, holds_new_records, was_missing: false },
            attempt: Some(attempt),
            subject,
            status: error.fault.status.clone(),
            hint: error.fault.hint.clone(),
        };
        if kind == FailureKind::Final {
            update.attempt = None;
            update.refusal.suspension.since = now;
        }
        update
    }

    fn scope_of(&self, FailedPush { push, error }: FailedPush) -> SuspensionScope {
        let name = (error.scope == ReplyScope::Name).then(|| push.step.key.name.clone());
        SuspensionScope { account: self.account.to_owned(), name }
    }

    /// The reply to an update, with the fingerprint of the settings that it is about.
    fn saved_reply(
        &self,
        FailedPush { push, error }: FailedPush,
        is_about_name: bool,
    ) -> Suspension {
        let Fault { class, what, said, .. } = &*error.fault;
        let shorten = |reply: &str| {
            reply.chars().filter(|c| !c.is_control()).take(MAX_REPLY_LENGTH).collect()
        };
        let salt = self.context.round.detection.seed;

        Suspension {
            class: *class,
            what: what.clone(),
            said: said.as_deref().map(shorten),
            since: self.context.round.now,
            until: None,
            salt,
            mark: self.settings_digest(salt, is_about_name.then_some(push.index)),
        }
    }

    /// Removes the failures of this account that no longer apply, because they have ended or the
    /// settings have changed.
    pub(super) fn forget_outdated_failures(&self) {
        let now = self.context.round.now;
        let mut state = self.state();

        state.stops.retain(|scope, suspension| {
            scope.account != self.account
                || (suspension.remaining(now).is_some()
                    && self.has_same_settings(suspension, scope.name.as_ref()))
        });
        state.retain_failed_updates(|key, FailedUpdate { refusal, attempt, subject, .. }| {
            let is_about_name = *subject != FailureSubject::Account && !refusal.holds_new_records;
            let name = is_about_name.then_some(&key.key.name);
            let is_old =
                attempt.as_ref().is_some_and(|attempt| attempt.at.abs_diff(now) > FORGOTTEN_AFTER);
            key.account != self.account
                || (!is_old && self.has_same_settings(&refusal.suspension, name))
        });

        self.narrow_earlier_suspensions(&mut state);
    }

    /// Whether the account, or one of its names, has the settings that were refused.
    fn has_same_settings(&self, suspension: &Suspension, name: Option<&DomainName>) -> bool {
        let Some(name) = name else {
            return self.settings_digest(suspension.salt, None) == suspension.mark;
        };

        // A name that is not in this round is checked later.
        let index = self.context.first_records.get(&(self.account.to_owned(), name.clone()));
        index.is_none_or(|index| {
            self.settings_digest(suspension.salt, Some(*index)) == suspension.mark
        })
    }

    /// Applies the same rules to the suspensions that an earlier version has saved for a whole name
    /// or account. Those that are not final have no time for a retry, so that is due at once.
    fn narrow_earlier_suspensions(&self, state: &mut SavedState) {
        let own = state.stops.all().filter(|(scope, suspension)| {
            scope.account == self.account && suspension.until.is_none()
        });
        let own: Vec<_> =
            own.map(|(scope, suspension)| (scope.clone(), suspension.clone())).collect();

        for (scope, suspension) in own {
            if !self.is_final(&suspension, state) {
                state.stops.lift(&scope);
                continue;
            }

            let was_refused = |(key, entry): &(&AccountRrSetKey, &SavedRrSetState)| {
                let is_in_scope = key.account == self.account
                    && scope.name.as_ref().is_none_or(|name| *name == key.key.name);
                let was_sent = entry.sent.is_some_and(|sent| {
                    sent.at >= suspension.since
                        && entry.written.is_none_or(|written| written < sent.at)
                });
                is_in_scope && was_sent && state.refusal(key).is_none()
            };
            let sent: Vec<_> =
                state.entries().filter(was_refused).map(|(key, _)| key.clone()).collect();

            let paused = self.paused_records(&scope, suspension.class, sent, state);
            let holds_new_records = matches!(paused, PausedRecords::New(_));
            let (PausedRecords::New(keys) | PausedRecords::Only(keys)) = paused else { continue };

            let refusal = RecordRefusal { suspension, holds_new_records, was_missing: false };
            for key in keys {
                state.stops.lift(&scope);
                state.note_refusal(&key, refusal.clone());
            }
        }
    }
}

/// Forgets the failures that an accepted update disproves.
pub(super) fn forget_disproved_failures(key: &AccountRrSetKey, state: &mut SavedState) {
    state.lift_refusal(key);
    state.retain_failed_updates(|other, update| match update.subject {
        FailureSubject::Account => other.account != key.account,
        FailureSubject::Name => other.account != key.account || other.key.name != key.key.name,
        FailureSubject::Record => true,
    });
}
