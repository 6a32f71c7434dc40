//! After a failed update, a record waits before its next request. The user may correct the password
//! or the name in the meantime, and then the wait would only delay a request that works.
//!
//! This module forgets the saved failures that no longer apply, and converts those that earlier
//! versions have saved.

use crate::round::write_only::account::WriteOnlyAccount;
use crate::round::write_only::refusals::PausedRecords;
use dynflare_core::incident::FORGOTTEN_AFTER;
use dynflare_core::record::AccountRrSetKey;
use dynflare_core::saved_state::{FailedUpdate, FailureSubject, SavedState};
use dynflare_core::suspension::{Suspension, SuspensionScope};

/// Removes the failures of this account that have ended, or whose settings have changed.
pub(super) fn forget(account: WriteOnlyAccount) {
    let now = account.now();
    let mut state = account.state();

    state.stops.retain(|scope, suspension| {
        let has_ended = suspension.remaining(now).is_none();
        scope.account != account.name
            || (!has_ended && account.has_same_settings(suspension, scope.name.as_ref()))
    });
    state.retain_failed_updates(|key, update| {
        let is_about_name = update.subject != FailureSubject::Account && !update.holds_new_records;
        let name = is_about_name.then_some(&key.key.name);
        let is_old = update
            .attempt
            .as_ref()
            .is_some_and(|attempt| attempt.at.abs_diff(now) > FORGOTTEN_AFTER);
        key.account != account.name
            || (!is_old && account.has_same_settings(&update.suspension, name))
    });

    convert_earlier_refusals(account, &mut state);
}

fn convert_earlier_refusals(account: WriteOnlyAccount, state: &mut SavedState) {
    let earlier = state.stops.clone();
    for (scope, refusal) in earlier.all() {
        if scope.account == account.name && refusal.until.is_none() {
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
        state.stops.lift(scope);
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

    state.stops.lift(scope);
    let update = FailedUpdate { holds_new_records, ..FailedUpdate::new(suspension) };
    for key in keys {
        state.note_failed_update(&key, update.clone());
    }
}

/// The records that have got the refusal of a name or an account, and have no failure of their own.
fn refused_records(
    scope: &SuspensionScope,
    since: u64,
    state: &SavedState,
) -> Vec<AccountRrSetKey> {
    let mut keys = Vec::new();
    for (key, entry) in state.entries() {
        let is_in_scope = key.account == scope.account
            && scope.name.as_ref().is_none_or(|name| *name == key.key.name);
        let was_refused = entry.sent.is_some_and(|sent| {
            sent.at >= since && entry.written.is_none_or(|written| written < sent.at)
        });
        if is_in_scope && was_refused && state.failed_update(key).is_none() {
            keys.push(key.clone());
        }
    }
    keys
}
