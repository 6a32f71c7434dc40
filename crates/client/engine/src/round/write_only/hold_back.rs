//! Removes the updates from a pass that are not sent now:
//!
//! | update | then |
//! |---|---|
//! | its last result was unclear, and DNS shows it | it counts as accepted |
//! | its last result was unclear, and DNS may show it | it is left to the second pass |
//! | it has a wait (`waits.rs`) | it repeats its failure |
//! | it is one of these two, but the other family of its name is due | see [`joins_other_family`] |
//! | the round is only a plan | it is shown as pending |
//! | it was refused, and would share a request with a record that was not | it waits a round |

use crate::event::{RecordEvent, RecordOutcome};
use crate::round::write_only::pass::{PendingPush, PushPass, PushTarget, from_saved_state};
use crate::round::write_only::{failure_events, responses, unclear_updates, waits};
use dynflare_core::plan::Steps;
use dynflare_core::saved_state::FailureSubject;
use dynflare_core::waits::{Wait, WaitReason};
use dynflare_provider::push::PushOutcome;
use std::collections::BTreeSet;

/// Applies the table above to the due updates.
pub(super) fn hold_back(pass: &mut PushPass) {
    let mut held = Vec::new();
    for push in std::mem::take(&mut pass.due) {
        let wait = waits::find_wait(&push.target);
        let awaits_look =
            !pass.input.has_looked_up_unclear && unclear_updates::can_settle_in_dns(&push.target);

        if pass.input.applied.contains(&push.target.record) {
            pass.events.insert(push.target.record, applied_event(push));
        } else if wait.is_some() || awaits_look {
            held.push((push, wait));
        } else {
            pass.due.push(push);
        }
    }

    let due_names: BTreeSet<_> = pass.due.iter().map(|push| push.target.record.name()).collect();
    for (push, wait) in held {
        if due_names.contains(push.target.record.name()) && joins_other_family(&push, wait) {
            pass.due.push(push);
        } else {
            pass.events.insert(push.target.record, waiting_event(pass, push, wait));
        }
    }

    if pass.account.round().mode.writes() {
        postpone_retries(pass);
    } else {
        pass.finish_all(pending_event);
    }
}

/// Whether a held update is sent after all, in the request for the other family of its name. That
/// request might otherwise bring back the old address.
fn joins_other_family(push: &PendingPush, wait: Option<Wait>) -> bool {
    let PushTarget { account, key, .. } = &push.target;
    let is_harmless = push.last_failure.is_some() && !may_be_refused(push);
    account.joins_families()
        && (is_harmless || account.state().has_unclear_push(key))
        && wait.is_none_or(|wait| wait.reason() == Some(WaitReason::Failure))
}

/// Whether the record itself may have caused its last failure.
fn may_be_refused(push: &PendingPush) -> bool {
    let Some(failure) = &push.last_failure else { return false };
    let PushTarget { account, key, .. } = &push.target;
    if account.is_new(key, &account.state()) {
        return !failure.is_outage();
    }
    failure.is_known_refusal() && failure.subject != FailureSubject::Account
}

/// Removes the retries that could make the request for the other family of their name fail. With a
/// minimum interval, they cannot get a request of their own.
fn postpone_retries(pass: &mut PushPass) {
    if !pass.account.joins_families() || pass.account.adapter.limits().cooldown.is_zero() {
        return;
    }

    let unrefused = pass.due.iter().filter(|push| !may_be_refused(push));
    let names: BTreeSet<_> = unrefused.map(|push| push.target.record.name()).collect();

    let is_postponed =
        |push: &mut PendingPush| may_be_refused(push) && names.contains(push.target.record.name());
    for PendingPush { target, .. } in pass.due.extract_if(.., is_postponed) {
        pass.events.insert(target.record, failure_events::held_event(&target, None));
    }
}

/// The event of an update that is not sent now. A minimum interval is no failure for a plan, nor
/// for values that the provider has accepted before.
fn waiting_event(pass: &PushPass, push: PendingPush, wait: Option<Wait>) -> RecordEvent {
    if wait.and_then(Wait::reason) == Some(WaitReason::MinimumInterval) {
        if !pass.account.round().mode.writes() {
            return pending_event(push);
        }
        if push.step.reason.can_wait() && !pass.input.forced.contains(&push.target.record) {
            let event = from_saved_state(push.target.unchanged_event());
            return RecordEvent { notes: push.notes, ..event };
        }
    }
    failure_events::held_event(&push.target, wait)
}

fn pending_event(PendingPush { target, step, effect, notes, .. }: PendingPush) -> RecordEvent {
    RecordEvent { notes, ..target.record.event(RecordOutcome::Pending(Steps::Push(step), effect)) }
}

/// The event of an unclear update that DNS shows.
fn applied_event(push: PendingPush) -> RecordEvent {
    if !push.target.account.round().mode.writes() {
        return push.target.unchanged_event();
    }

    responses::note_accepted(&push);

    // The record has the same values as before, and this round has not sent them again.
    if push.step.is_refresh() {
        return from_saved_state(push.target.unchanged_event());
    }
    responses::accepted_event(push, PushOutcome::Updated)
}
