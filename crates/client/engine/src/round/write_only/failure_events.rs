//! Explains why a write-only provider has not got the update of a record, or has refused it.
//! Nothing here decides about requests.

use crate::event::{ProviderFacts, SideEffect};
use crate::event::{RecordEvent, RecordOutcome, RepeatObstacle};
use crate::round::write_only::pass::{PushTarget, from_saved_state};
use crate::round::write_only::pauses::{Pause, PauseReach, SavedFailure, find_pause};
use crate::round::write_only::waits::minimum_interval;
use dynflare_core::Timestamp;
use dynflare_core::failure::suspension::waits::{FailureKind, RefusalKind, Wait, WaitReason};
use dynflare_core::fault::{Fault, FaultClass};
use dynflare_core::name::DomainName;
use dynflare_net::time::http_date;

/// The event of a record for which nothing is sent now. Without a `wait`, it is held back because
/// of its last failure.
pub(super) fn held_event(target: &PushTarget, wait: Option<Wait>) -> RecordEvent {
    let PushTarget { account, record, .. } = target;
    let mut event = match wait.and_then(Wait::reason) {
        Some(WaitReason::Requested) => record.failed_event(requested_fault(target)),
        Some(WaitReason::MinimumInterval) => record.failed_event(interval_fault(target)),
        Some(WaitReason::Failure) | None => paused_event(target),
    };

    let forced_wait = record.dns_state().forced_repeat_wait(account.now());
    if account.round().is_forced && !forced_wait.is_zero() && wait.is_some_and(Wait::can_be_lifted)
    {
        event.provider.note_repeat_obstacle(RepeatObstacle::RecentlyForced(forced_wait));
    }
    event.retry.was_held = true;
    from_saved_state(event)
}

/// Repeats the reply with which the provider has asked to wait.
fn requested_fault(PushTarget { account, record, .. }: &PushTarget) -> Fault {
    let state = account.state();
    let reply = state.suspensions.requested(account.name, record.name(), account.now());
    let reply = reply.expect("invariant: it has named a wait");

    let remaining = reply.until.map(|until| until.since(account.now()));
    dated_fault(reply.fault(), reply.since).with_retry_after(remaining)
}

/// Reports an update that would come too soon after the previous one.
fn interval_fault(target: &PushTarget) -> Fault {
    let account = target.account;
    let interval = minimum_interval(target, &account.state());
    let interval = interval.expect("invariant: the record has been sent");

    let what = format!(
        "the last update was {} s ago, but the provider requires {} s between two updates; \
         nothing was sent",
        account.now().since(interval.start).as_secs(),
        interval.length.as_secs()
    );
    let remaining = interval.end().since(account.now());
    Fault::new(FaultClass::RateLimited, what).with_retry_after(Some(remaining))
}

/// Repeats the failure that pauses a record, or else its own last one.
fn paused_event(target: &PushTarget) -> RecordEvent {
    let PushTarget { account, record, key, .. } = target;
    let state = account.state();
    let pause = find_pause(target, &state).unwrap_or_else(|| {
        let failure = state.failed_update(key).expect("invariant: a held record has a failure");
        SavedFailure { target, state: &state, owner: key, failure }.to_pause()
    });
    let may_have_succeeded = state.has_unclear_push(key) && !pause.is_known_refusal();
    drop(state);

    let fault = dated_fault(pause.fault, pause.attempt.at);
    if may_have_succeeded {
        record.event(RecordOutcome::Unconfirmed(fault))
    } else {
        refused_event(target, fault)
    }
}

/// The event of a record whose update the provider has refused, now or earlier.
pub(super) fn refused_event(target: &PushTarget, mut fault: Fault) -> RecordEvent {
    let PushTarget { account, record, key, .. } = target;
    let state = account.state();
    let refusal = find_pause(target, &state).filter(Pause::is_known_refusal);
    if let Some(refusal) = &refusal {
        fault.hint = fault.hint.or_else(|| refusal_hint(refusal, account.has_worked(&state)));
    }

    // Advice to change the credentials would break the other names, with which they work.
    let is_account_paused = matches!(refusal, Some(Pause { reach: PauseReach::Account, .. }));
    let works_for_others =
        !is_account_paused && account.is_new(key, &state) && account.has_worked(&state);
    let blames_credentials = fault.class == FaultClass::Denied
        && account.adapter.refusal_kind(&fault) != RefusalKind::Unexplained;
    if works_for_others && blames_credentials && account.round().state.is_for_task {
        fault.hint.get_or_insert_with(|| own_account_advice(record.name()));
    }

    let mut event = record.failed_event(fault);
    event.provider =
        ProviderFacts::with_side_effect(refusal.is_some().then_some(SideEffect::Suspension));
    if works_for_others {
        event.refusal.rejected_credentials = None;
    }
    event
}

/// How to end the wait after a refusal, if its class does not say that.
fn refusal_hint(pause: &Pause, has_worked: bool) -> Option<String> {
    let is_final = pause.attempt.kind == FailureKind::Final;
    match (&pause.reach, pause.fault.class) {
        (_, FaultClass::Barred) if !is_final => {
            Some("stop other clients that update this hostname, such as the router".to_owned())
        }
        (PauseReach::NewRecords(name), _) if has_worked => Some(format!(
            "{}; until then, new records of this account wait",
            own_account_advice(name)
        )),
        (PauseReach::Name, FaultClass::Denied) => {
            Some("check the hostname in your account".to_owned())
        }
        _ => None,
    }
}

fn own_account_advice(name: &DomainName) -> String {
    format!(
        "check that these credentials are also valid for {name} and have not changed; if that \
         hostname has its own credentials, give it a separate account"
    )
}

/// Adds the time of the last request to an earlier reply. In parentheses, it is no reason to save
/// the state (`state_file/idle.rs`).
fn dated_fault(fault: Fault, at: Timestamp) -> Fault {
    let time = http_date::format_utc_minutes(at);
    Fault { what: format!("{} (as of {time})", fault.what), ..fault }
}
