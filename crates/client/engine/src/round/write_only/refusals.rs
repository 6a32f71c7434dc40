//! Saves the failed updates at a write-only provider. `waits.rs` derives the time of the next
//! request from them. Each failure gets a [`FailureKind`], which limits the length of its wait:
//!
//! | reply | kind | who waits |
//! |---|---|---|
//! | names a waiting time | `Outage`, so only that time counts | the name or the account |
//! | is missing, or not understood | [`FailureKind::at_write_only`] | the record |
//! | is a known refusal | [`FailureKind::of_refusal`] | see [`PausedRecords::of_refusal`] |
//!
//! Each record has at most one failed update in the saved state. [`SavedState::stops`] has named
//! times, and the final refusals of whole names and accounts.

use crate::round::shared::saved_reply::saved_reply;
use crate::round::write_only::account::WriteOnlyAccount;
use crate::round::write_only::pass::{PendingPush, PushResult};
use dynflare_core::failure::suspension::waits::{FailureKind, WaitPeriod};
use dynflare_core::failure::suspension::{Suspension, SuspensionPeriod, SuspensionScope};
use dynflare_core::fault::FaultClass;
use dynflare_core::record::AccountRrSetKey;
use dynflare_core::saved_state::{FailedUpdate, FailureSubject, SavedState};
use dynflare_provider::push::{PushUpdateError, ReplyScope};
use std::collections::BTreeMap;
use std::time::Duration;

/// Saves the failures among the results of these updates.
pub(super) fn note_failures(
    pushes: &[PendingPush],
    results: &[PushResult],
    state: &mut SavedState,
) {
    let mut refusals: BTreeMap<SuspensionScope, Vec<FailedPush>> = BTreeMap::new();
    for (push, result) in pushes.iter().zip(results) {
        let Err(error) = result else { continue };
        let failed = FailedPush { push, error };
        if failed.is_known_refusal() {
            refusals.entry(failed.scope()).or_default().push(failed);
        } else if error.may_have_been_sent {
            note_other_failure(&failed, state);
        }
    }

    for (scope, refused) in refusals {
        note_refusal(scope, &refused, state);
    }
}

/// Saves a wait that the provider names, an outage, or a reply that Dynflare does not understand.
fn note_other_failure(failed: &FailedPush, state: &mut SavedState) {
    let mut kind = FailureKind::at_write_only(failed.error.fault.class);

    if let Some(wait) = failed.error.requested_wait() {
        let scope = failed.scope();
        let context = failed.push.target.account.context;
        let since = context.round.now.plus(context.started.elapsed());
        let until = Some(since.plus(wait));
        let reply = failed.saved_reply(scope.name.is_some());
        state.suspensions.put(scope, Suspension { since, until, ..reply });

        // The provider's wait replaces Dynflare's own.
        kind = FailureKind::Outage;
    }

    failed.save(kind, &PausedRecords::Only(vec![failed.push.target.key.clone()]), state);
}

/// Saves the refusal of one name or account. `refused` includes the updates that were not sent
/// because of it.
fn note_refusal(scope: SuspensionScope, refused: &[FailedPush], state: &mut SavedState) {
    let sent: Vec<_> = refused.iter().filter(|failed| failed.error.may_have_been_sent).collect();
    let Some(first) = sent.first() else { return };
    let account = first.push.target.account;
    let fault = &first.error.fault;

    // The refusal replaces the earlier failures of the records that were sent. Their waits still
    // grow, because each `FailedPush` has a copy of its last attempt.
    let sent_keys: Vec<_> = sent.iter().map(|failed| failed.push.target.key.clone()).collect();
    for key in &sent_keys {
        state.lift_refusal(key);
    }

    let kind = account.kind_of_refusal(fault, state);
    let paused = PausedRecords::of_refusal(account, &scope, fault.class, sent_keys, state);

    // A final refusal of a whole name or account is saved once, and any other for each record.
    let is_whole_scope = matches!(paused, PausedRecords::Account | PausedRecords::Name);
    if kind == FailureKind::Final && is_whole_scope {
        let reply = first.saved_reply(scope.name.is_some());
        state.suspensions.put(scope, reply);
        return;
    }
    for failed in refused.iter().filter(|failed| paused.includes(&failed.push.target.key)) {
        failed.save(kind, &paused, state);
    }
}

/// The records that a failure pauses.
pub(super) enum PausedRecords {
    /// All of the account.
    Account,
    /// All of the name.
    Name,
    /// These records, which are *new*: not accepted yet with the current settings. Other new
    /// records wait, too, because the credentials may be wrong for all of them.
    New(Vec<AccountRrSetKey>),
    /// These records, and no others.
    Only(Vec<AccountRrSetKey>),
}

impl PausedRecords {
    /// The records that a refusal of the `sent` ones pauses. It spares those that have worked if a
    /// new record is the likely cause.
    pub(super) fn of_refusal(
        account: WriteOnlyAccount,
        scope: &SuspensionScope,
        class: FaultClass,
        sent: Vec<AccountRrSetKey>,
        state: &SavedState,
    ) -> Self {
        let new: Vec<_> = sent.iter().filter(|key| account.is_new(key, state)).cloned().collect();

        match (&scope.name, class) {
            // The credentials may only be wrong for the new names.
            (None, FaultClass::Denied) if !new.is_empty() => Self::New(new),
            (None, _) => Self::Account,
            (Some(_), FaultClass::Barred) => Self::Name,
            (Some(_), FaultClass::NoSuchName) => Self::Only(sent),
            // If the request had both families, the new one is the likely cause.
            (Some(_), _) if account.joins_families() && !new.is_empty() => Self::Only(new),
            (Some(_), _) => Self::Only(sent),
        }
    }

    /// Whether a record of the refused name or account is among them.
    fn includes(&self, key: &AccountRrSetKey) -> bool {
        match self {
            Self::Account | Self::Name => true,
            Self::New(keys) | Self::Only(keys) => keys.contains(key),
        }
    }

    fn subject(&self) -> FailureSubject {
        match self {
            Self::Account => FailureSubject::Account,
            Self::Name => FailureSubject::Name,
            Self::New(_) | Self::Only(_) => FailureSubject::Record,
        }
    }
}

/// An update that was not accepted.
struct FailedPush<'a> {
    push: &'a PendingPush<'a>,
    error: &'a PushUpdateError,
}

impl FailedPush<'_> {
    /// Whether it was refused with a reply that Dynflare understands, and that names no wait.
    fn is_known_refusal(&self) -> bool {
        self.error.suspension == Some(SuspensionPeriod::UntilChanged)
    }

    /// The name or the account that the reply is about.
    fn scope(&self) -> SuspensionScope {
        let name =
            (self.error.scope == ReplyScope::Name).then(|| self.push.target.record.name().clone());
        SuspensionScope { account: self.push.target.account.name.to_owned(), name }
    }

    /// Saves it as the failed update of its record.
    fn save(&self, kind: FailureKind, paused: &PausedRecords, state: &mut SavedState) {
        let now = self.push.target.account.now();
        let is_about_name = matches!(paused, PausedRecords::Name | PausedRecords::Only(_));
        let mut suspension = self.saved_reply(is_about_name);

        // The attempt determines the time of the retry, so a final refusal has none. It continues
        // the previous attempt, which lets the waits grow.
        let mut attempt = None;
        if kind != FailureKind::Final {
            let failed = self.push.failed_attempt(kind, now);
            suspension.since = now.minus(Duration::from_secs(failed.refused_for));
            suspension.until = failed.period().map(WaitPeriod::end);
            attempt = Some(failed);
        }

        let holds_new_records = matches!(paused, PausedRecords::New(_));
        let update = FailedUpdate {
            suspension,
            holds_new_records,
            was_missing: false,
            attempt,
            subject: paused.subject(),
            status: self.error.fault.status.clone(),
            hint: self.error.fault.hint.clone(),
        };
        state.note_failed_update(&self.push.target.key, update);
    }

    /// The reply, with the fingerprint of the settings that it is about.
    fn saved_reply(&self, is_about_name: bool) -> Suspension {
        let zone = if is_about_name { self.push.target.record.zone.as_ref() } else { None };
        let account = self.push.target.account;
        saved_reply(&self.error.fault, account.fingerprint(zone), account.now())
    }
}
