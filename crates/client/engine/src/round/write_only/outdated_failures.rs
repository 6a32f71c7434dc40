//! After a failed update, a record waits before its next request. The user may correct the password
//! or the name in the meantime, and then the wait would only delay a request that works.
//!
//! This module forgets the saved failures that no longer apply, and converts those that earlier
//! versions have saved. It keeps those of other jobs: if two cron jobs have different passwords,
//! each would otherwise take its own for the corrected one, and end the other's wait.

use crate::round::record::RoundRecord;
use crate::round::write_only::account::WriteOnlyAccount;
use crate::round::write_only::refusals::PausedRecords;
use dynflare_core::Timestamp;
use dynflare_core::failure::incident::FORGOTTEN_AFTER;
use dynflare_core::failure::suspension::{Suspension, SuspensionScope};
use dynflare_core::record::AccountRrSetKey;
use dynflare_core::saved_state::{FailedUpdate, FailureSubject, SavedState};

/// Removes the failures of this account that have ended, or whose settings have changed.
pub(super) fn forget(account: WriteOnlyAccount) {
    let now = account.now();
    let mut state = account.state();

    move_stop_of_other_settings(account, &mut state);
    state.suspensions.retain(|scope, suspension| {
        let has_ended = suspension.remaining(now).is_none();
        scope.account != account.name || (!has_ended && still_applies(account, scope, suspension))
    });
    state.retain_failed_updates(|key, update| {
        let is_about_name = update.subject != FailureSubject::Account && !update.holds_new_records;
        let name = is_about_name.then_some(&key.key.name);
        let is_old = update
            .attempt
            .as_ref()
            .is_some_and(|attempt| attempt.at.distance(now) > FORGOTTEN_AFTER);
        let still_applies =
            || !account.has_hostname(key) || account.has_same_settings(&update.suspension, name);
        key.account != account.name || (!is_old && still_applies())
    });

    convert_earlier_refusals(account, &mut state);
}

/// Whether the settings of a stop are unchanged. A wait that the provider has named for a name may
/// have been moved there from the account.
fn still_applies(account: WriteOnlyAccount, scope: &SuspensionScope, stop: &Suspension) -> bool {
    account.has_same_settings(stop, scope.name.as_ref())
        || (stop.until.is_some() && account.has_same_settings(stop, None))
}

/// An account has only one stop. If that is about other settings than this job's, it moves to the
/// hostnames that this job does not update.
fn move_stop_of_other_settings(account: WriteOnlyAccount, state: &mut SavedState) {
    let scope = SuspensionScope { account: account.name.to_owned(), name: None };
    let stop =
        state.suspensions.all().find(|(other, _)| **other == scope).map(|(_, stop)| stop.clone());
    let Some(stop) = stop.filter(|stop| !account.has_same_settings(stop, None)) else { return };
    state.suspensions.lift(&scope);

    let mut keys: Vec<AccountRrSetKey> = state.entries().map(|(key, _)| key.clone()).collect();
    keys.retain(|key| key.account == account.name && !account.has_hostname(key));
    for key in keys {
        let name = key.key.name.clone();
        if stop.until.is_none() && was_refused(&key, stop.since, state) {
            state.note_failed_update(&key, refusal_of_account(stop.clone()));
        } else if stop.until.is_some()
            && state.suspensions.of(account.name, &name, stop.since).is_none()
        {
            state
                .suspensions
                .put(SuspensionScope { name: Some(name), ..scope.clone() }, stop.clone());
        }
    }
}

/// A final refusal that pauses all records with the same settings.
fn refusal_of_account(suspension: Suspension) -> FailedUpdate {
    FailedUpdate { subject: FailureSubject::Account, ..FailedUpdate::new(suspension) }
}

fn convert_earlier_refusals(account: WriteOnlyAccount, state: &mut SavedState) {
    let is_in_round = |name| RoundRecord::first(account.context, account.name, name).is_some();

    let earlier = state.suspensions.clone();
    for (scope, refusal) in earlier.all() {
        let is_own = scope.account == account.name && scope.name.as_ref().is_none_or(is_in_round);
        if is_own && refusal.until.is_none() {
            narrow(account, scope, refusal.clone(), state);
        }
    }
}

/// Applies the current rules to the refusal of a whole name or account. Earlier versions have saved
/// every refusal that way, and without a time for a retry.
fn narrow(
    account: WriteOnlyAccount,
    scope: &SuspensionScope,
    suspension: Suspension,
    state: &mut SavedState,
) {
    if !account.is_final(&suspension, state) {
        state.suspensions.lift(scope);
        return;
    }

    let sent = refused_records(scope, suspension.since, state);
    let paused = PausedRecords::of_refusal(account, scope, suspension.class, sent, state);
    let holds_new_records = matches!(paused, PausedRecords::New(_));
    let (PausedRecords::New(keys) | PausedRecords::Only(keys)) = paused else { return };

    // If no record is known to have got the refusal, it stays as it is.
    if keys.is_empty() {
        return;
    }

    state.suspensions.lift(scope);
    let update = FailedUpdate { holds_new_records, ..FailedUpdate::new(suspension) };
    for key in keys {
        state.note_failed_update(&key, update.clone());
    }
}

/// The records that have got the refusal of a name or an account, and have no failure of their own.
fn refused_records(
    scope: &SuspensionScope,
    since: Timestamp,
    state: &SavedState,
) -> Vec<AccountRrSetKey> {
    let mut keys = Vec::new();
    for (key, _) in state.entries() {
        let is_in_scope = key.account == scope.account
            && scope.name.as_ref().is_none_or(|name| *name == key.key.name);
        if is_in_scope && was_refused(key, since, state) && state.failed_update(key).is_none() {
            keys.push(key.clone());
        }
    }
    keys
}

/// Whether a record has been sent since this time, and was not accepted.
fn was_refused(key: &AccountRrSetKey, since: Timestamp, state: &SavedState) -> bool {
    state.last_push(key).is_some_and(|sent| {
        sent.at >= since && state.last_written(key).is_none_or(|written| written < sent.at)
    })
}
