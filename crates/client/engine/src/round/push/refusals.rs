//! Decides which records a refusal of a write-only provider suspends. That spares the records that
//! have worked:
//!
//! | refusal | suspends |
//! |---|---|
//! | with a waiting time, or for abuse | the name or the account, as the provider says |
//! | of a name | the records that were sent |
//! | of the credentials, sent with new records | these, and other new ones while these are listed |
//! | any other of the account | the account |

use crate::round::push::PendingPush;
use crate::round::push::order::PushResult;
use crate::round::reconcile::ZoneReconciler;
use dynflare_core::fault::FaultClass;
use dynflare_core::record::AccountRrSetKey;
use dynflare_core::saved_state::{RecordRefusal, SavedRrSetState, SavedState};
use dynflare_core::suspension::{Suspension, SuspensionPeriod, SuspensionScope};
use dynflare_provider::push::{PushFamilyScope, PushUpdateError, ReplyScope};
use std::collections::BTreeMap;

/// The maximum length of a saved provider message, in characters.
const MAX_REPLY_LENGTH: usize = 200;

impl ZoneReconciler<'_> {
    /// Saves the suspensions that follow from the responses to these updates.
    pub(super) fn note_refusals(&self, pushes: &[PendingPush], results: &[PushResult]) {
        if self.context.round.state.is_for_task {
            return;
        }

        let mut state = self.state();
        let mut refusals: BTreeMap<SuspensionScope, (Suspension, Vec<AccountRrSetKey>)> =
            BTreeMap::new();
        for (push, result) in pushes.iter().zip(results) {
            let Err(error) = result else { continue };
            let Some(suspension) = self.suspension_after(push, error, &state) else { continue };

            let name = (error.scope == ReplyScope::Name).then(|| push.step.key.name.clone());
            let scope = SuspensionScope { account: self.account.to_owned(), name };
            let (_, records) = refusals.entry(scope).or_insert((suspension, Vec::new()));
            records.push(self.account_rrset_key(&push.step.key));
        }

        for (scope, (suspension, records)) in refusals {
            self.suspend(scope, suspension, records, &mut state);
        }

        // DNS may have the name again before the next look.
        for (key, _) in self.repeats.in_dns.iter().filter(|(_, answer)| answer.values.is_empty()) {
            state.note_refused_record_missing(&self.account_rrset_key(key));
        }
    }

    /// Applies the same rules to the suspensions that an earlier version has saved for a whole name
    /// or account.
    pub(super) fn narrow_earlier_suspensions(&self) {
        let mut state = self.state();
        let own = state.stops.all().filter(|(scope, suspension)| {
            scope.account == self.account && is_about_records(suspension)
        });
        let own: Vec<_> =
            own.map(|(scope, suspension)| (scope.clone(), suspension.clone())).collect();

        for (scope, suspension) in own {
            let was_refused = |(key, entry): &(&AccountRrSetKey, &SavedRrSetState)| {
                let is_in_scope = key.account == self.account
                    && scope.name.as_ref().is_none_or(|name| *name == key.key.name);
                let was_sent = entry.sent.is_some_and(|sent| {
                    sent.at >= suspension.since
                        && entry.written.is_none_or(|written| written < sent.at)
                });
                is_in_scope && was_sent && state.refusal(key).is_none()
            };
            let records: Vec<_> =
                state.entries().filter(was_refused).map(|(key, _)| key.clone()).collect();

            if !records.is_empty() {
                state.stops.lift(&scope);
                self.suspend(scope, suspension, records, &mut state);
            }
        }
    }

    /// Saves a suspension after a refusal of these records.
    fn suspend(
        &self,
        scope: SuspensionScope,
        suspension: Suspension,
        refused: Vec<AccountRrSetKey>,
        state: &mut SavedState,
    ) {
        let new: Vec<_> = refused.iter().filter(|key| self.is_new(key, state)).cloned().collect();
        let is_about_account = scope.name.is_none();
        let holds_new_records =
            is_about_account && suspension.class == FaultClass::Denied && !new.is_empty();
        if !is_about_records(&suspension) || (is_about_account && !holds_new_records) {
            return state.stops.put(scope, suspension);
        }

        // In a request with both families, the new one is the likely cause, unless the name is
        // unknown.
        let is_joint = self.push().limits().per_call != PushFamilyScope::OneFamily;
        let blames_new = is_joint && !new.is_empty() && suspension.class != FaultClass::NoSuchName;

        let refusal = RecordRefusal { suspension, holds_new_records, was_missing: false };
        for key in if holds_new_records || blames_new { new } else { refused } {
            state.note_refusal(&key, refusal.clone());
        }
    }

    /// The suspension that the response to an update requires, if any.
    fn suspension_after(
        &self,
        push: &PendingPush,
        error: &PushUpdateError,
        state: &SavedState,
    ) -> Option<Suspension> {
        if !error.may_have_been_sent {
            return None;
        }

        let now = self.context.round.now;
        let fault = &error.fault;
        let (since, until) = match (error.suspension?, push.refused_since) {
            (SuspensionPeriod::For(wait), _) => (now, Some(now.saturating_add(wait.as_secs()))),
            (SuspensionPeriod::UntilChanged, Some(since))
                if self.retries(fault, state).is_some() =>
            {
                (since.min(now), None)
            }
            (SuspensionPeriod::UntilChanged, _) => (now, None),
        };

        let salt = self.context.round.detection.seed;
        let mark =
            self.settings_digest(salt, (error.scope == ReplyScope::Name).then_some(push.index));
        let shorten = |reply: &str| {
            reply.chars().filter(|c| !c.is_control()).take(MAX_REPLY_LENGTH).collect()
        };
        let said = fault.said.as_deref().map(shorten);
        Some(Suspension {
            class: fault.class,
            what: fault.what.clone(),
            said,
            since,
            until,
            salt,
            mark,
        })
    }
}

/// Whether the cause of a suspension can be a single record.
fn is_about_records(suspension: &Suspension) -> bool {
    suspension.until.is_none() && suspension.class != FaultClass::Barred
}
