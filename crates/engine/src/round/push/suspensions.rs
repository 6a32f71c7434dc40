//! Suspends the updates that a write-only provider has refused, and decides when they are tried again.
//!
//! A suspension without an end lasts until the settings change. Meanwhile, the update is tried again at growing intervals,
//! unless the provider forbids that, or has explained the refusal of credentials that have never worked.

use super::PendingPush;
use crate::event::RecordEvent;
use crate::round::reconcile::ZoneReconciler;
use dynflare_core::fault::Fault;
use dynflare_core::name::DomainName;
use dynflare_core::pacing::Backoff;
use dynflare_core::saved_state::{SavedRrSetState, SavedState};
use dynflare_core::suspension::{Suspension, SuspensionPeriod, SuspensionScope};
use dynflare_net::http_date;
use dynflare_provider::push::{PushUpdateError, RefusalKind, ReplyScope};
use std::collections::BTreeSet;
use std::time::Duration;

/// The maximum length of a saved provider message, in characters.
const MAX_REPLY_LENGTH: usize = 200;

/// The intervals after a refusal that is probably a temporary failure.
const FREQUENT_RETRIES: Backoff =
    Backoff { first: Duration::from_secs(120), cap: Duration::from_secs(3_600) };

/// The intervals after a refusal that probably needs the user. With half a day, every schedule that runs at least daily
/// also retries at least daily.
const RARE_RETRIES: Backoff =
    Backoff { first: Duration::from_secs(3_600), cap: Duration::from_secs(12 * 3_600) };

impl ZoneReconciler<'_> {
    /// Why no update may be sent for this name now.
    pub(super) fn suspension_fault(&self, name: &DomainName) -> Option<Fault> {
        let now = self.context.round.now;
        let state = self.state();
        let (scope, suspension) = state.stops.of(self.account, name, now)?;
        let fault = |at: u64| {
            let fault = suspension.fault();
            let time = http_date::format_utc_minutes(at);
            Fault { what: format!("{} ({time}); no update has been sent since", fault.what), ..fault }
        };

        if let SuspensionPeriod::For(remaining) = suspension.remaining(now)? {
            return Some(fault(suspension.since).with_retry_after(Some(remaining)));
        }
        let Some(retries) = self.retries(&suspension.fault(), &state) else {
            return Some(fault(suspension.since).with_hint(hint(scope, None)));
        };

        let attempts = entries(&state, scope).filter_map(|entry| Some(entry.sent?.at));
        let last_attempt = attempts.fold(suspension.since, u64::max);
        // Each interval is as long as all earlier ones together.
        let interval = Duration::from_secs(last_attempt - suspension.since).clamp(retries.first, retries.cap);
        // The fault has no waiting time, because the daemon would apply it to the other names of the account, too.
        let is_due = now.abs_diff(last_attempt) >= interval.as_secs();
        (!is_due).then(|| fault(last_attempt).with_hint(hint(scope, Some(retries))))
    }

    /// The event of a record whose update the provider has refused, now or earlier.
    pub(super) fn refused_event(&self, index: usize, fault: Fault) -> RecordEvent {
        let event = self.failed_event(index, fault);
        let state = self.state();
        let suspension = state.stops.of(self.account, &event.key.name, self.context.round.now);
        RecordEvent {
            is_suspended: suspension.is_some_and(|(_, suspension)| suspension.until.is_none()),
            ..event
        }
    }

    /// Ends the suspensions of updates that are about to be tried again. The response decides about a new one.
    pub(super) fn begin_retries(&self, pushes: &mut [PendingPush]) {
        let mut state = self.state();
        for push in &mut *pushes {
            let suspension = state.stops.of(self.account, &push.step.key.name, self.context.round.now);
            push.refused_since = suspension.map(|(_, suspension)| suspension.since);
        }
        for push in pushes.iter().filter(|push| push.refused_since.is_some()) {
            for name in [None, Some(push.step.key.name.clone())] {
                state.stops.lift(&SuspensionScope { account: self.account.to_owned(), name });
            }
        }
    }

    /// Saves how long a refusal applies, and returns a fault that explains it. `refused_since` is the start of the
    /// suspension that the update was a retry of.
    pub(super) fn note_refusal(
        &self,
        index: usize,
        name: &DomainName,
        error: PushUpdateError,
        refused_since: Option<u64>,
    ) -> Fault {
        let PushUpdateError { fault, scope, suspension, may_have_been_sent } = error;
        let Some(period) = suspension else { return *fault };
        if self.context.round.state.is_for_task {
            return match period {
                SuspensionPeriod::For(wait) => fault.with_retry_after(Some(wait)),
                SuspensionPeriod::UntilChanged => *fault,
            };
        }

        let scope = SuspensionScope {
            account: self.account.to_owned(),
            name: (scope == ReplyScope::Name).then(|| name.clone()),
        };
        let now = self.context.round.now;
        let (since, until, hint) = match period {
            SuspensionPeriod::UntilChanged => {
                let retries = self.retries(&fault, &self.state());
                let since = match refused_since {
                    Some(since) if retries.is_some() => since.min(now),
                    Some(_) | None => now,
                };
                (since, None, Some(hint(&scope, retries)))
            }
            SuspensionPeriod::For(wait) => (now, Some(now.saturating_add(wait.as_secs())), None),
        };

        if may_have_been_sent {
            let salt = self.context.round.detection.seed;
            let mark = self.settings_digest(salt, scope.name.is_some().then_some(index));
            let shorten =
                |reply: &str| reply.chars().filter(|c| !c.is_control()).take(MAX_REPLY_LENGTH).collect();
            let what = fault.what.clone();
            let said = fault.said.as_deref().map(shorten);
            self.state()
                .stops
                .put(scope, Suspension { class: fault.class, what, said, since, until, salt, mark });
        }
        let fault = *fault;
        Fault { hint: fault.hint.or(hint), ..fault }
    }

    /// Removes the suspensions of this account whose settings or record have changed.
    pub(super) fn lift_suspensions(&self) {
        let at = |name: &DomainName| {
            self.context.first_records.get(&(self.account.to_owned(), name.clone())).copied()
        };
        let applies = |scope: &SuspensionScope, suspension: &Suspension| {
            if scope.account != self.account {
                return true;
            }
            match &scope.name {
                None => self.settings_digest(suspension.salt, None) == suspension.mark,
                // A record that is not in this round is checked later.
                Some(name) => at(name).is_none_or(|index| {
                    self.settings_digest(suspension.salt, Some(index)) == suspension.mark
                }),
            }
        };
        self.context.note(|state| state.stops.retain(applies));
    }

    /// The intervals at which a refused update is tried again. `None` if it waits for the user.
    fn retries(&self, refusal: &Fault, state: &SavedState) -> Option<Backoff> {
        match self.push().refusal_kind(refusal) {
            RefusalKind::Final => None,
            RefusalKind::Explained => self.has_worked(state).then_some(RARE_RETRIES),
            RefusalKind::Unexplained if self.has_worked(state) => Some(FREQUENT_RETRIES),
            RefusalKind::Unexplained => Some(RARE_RETRIES),
        }
    }

    /// Whether the provider has accepted an update with the current settings of the account.
    fn has_worked(&self, state: &SavedState) -> bool {
        let account = SuspensionScope { account: self.account.to_owned(), name: None };
        let fingerprints = entries(state, &account).filter_map(|entry| entry.taken_by);
        let distinct: BTreeSet<_> = fingerprints.map(|accepted| (accepted.salt, accepted.mark)).collect();
        distinct.into_iter().any(|(salt, mark)| self.settings_digest(salt, None) == mark)
    }
}

/// The saved state of the records that a suspension applies to.
fn entries<'a>(
    state: &'a SavedState,
    scope: &'a SuspensionScope,
) -> impl Iterator<Item = &'a SavedRrSetState> {
    state.entries().filter_map(|(record, entry)| {
        let has_name = scope.name.as_ref().is_none_or(|name| *name == record.key.name);
        (record.account == scope.account && has_name).then_some(entry)
    })
}

/// How to end a suspension that has no end.
fn hint(scope: &SuspensionScope, retries: Option<Backoff>) -> String {
    let advice = match (retries, &scope.name) {
        (None, None) => "correct the settings of this account: updates are paused until they change",
        (None, Some(_)) => {
            "correct the record or the settings of the account: updates for this name are paused until they change"
        }
        (Some(_), None) => {
            "check the settings of this account: the update is tried again at least once a day"
        }
        (Some(_), Some(_)) => {
            "check the credentials, and whether the account has this name: the update is tried again at least once a day"
        }
    };
    advice.to_owned()
}
