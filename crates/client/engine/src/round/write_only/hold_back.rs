//! Write-only providers block clients that send too often, or that repeat a refused update. So an
//! update that is needed may still have to wait.
//!
//! This module takes such updates out of a pass. It gathers the facts about each update, and
//! [`turn`] decides.

mod turn;

use crate::event::{RecordEvent, RecordOutcome};
use crate::round::write_only::pass::{PendingPush, PushPass, PushTarget, from_saved_state};
use crate::round::write_only::{failure_events, responses, unclear_updates, waits};
use dynflare_core::failure::suspension::waits::{Wait, WaitReason};
use dynflare_core::plan::Steps;
use dynflare_core::saved_state::FailureSubject;
use dynflare_provider::push::PushOutcome;
use itertools::Itertools;
use turn::{LastFailure, RequestRules, UpdateFacts, UpdateTurn};

/// Finishes the due updates that DNS already shows, those that must wait, and all in a plan.
pub(super) fn hold_back(pass: &mut PushPass) {
    let mut updates = Vec::new();
    for push in std::mem::take(&mut pass.due) {
        if pass.input.applied.contains(&push.target.record) {
            pass.events.insert(push.target.record, applied_event(push));
        } else {
            updates.push((update_facts(pass, &push), push));
        }
    }

    let rules = request_rules(pass);
    let by_name =
        updates.iter().map(|(facts, push)| (push.target.record.name(), *facts)).into_group_map();

    // An update that only joins a request comes after those that cause one.
    updates.sort_by_key(|(facts, _)| !facts.is_ready());
    for (facts, push) in updates {
        let record = push.target.record;
        let event = match turn::decide(&facts, &by_name[record.name()], rules) {
            UpdateTurn::Now => {
                pass.due.push(push);
                continue;
            }
            UpdateTurn::AfterWait => waiting_event(pass, push, facts.wait),
            UpdateTurn::NextRound => failure_events::held_event(&push.target, None),
        };
        pass.events.insert(record, event);
    }

    if !pass.account.round().mode.writes() {
        pass.finish_all(pending_event);
    }
}

fn request_rules(pass: &PushPass) -> RequestRules {
    let account = pass.account;
    let has_minimum_interval = !account.adapter.limits().cooldown.is_zero();

    // A plan sends nothing, so no request of it can come too soon.
    if !account.joins_families() {
        RequestRules::EachFamilyAlone
    } else if has_minimum_interval && account.round().mode.writes() {
        RequestRules::OneRequestPerName
    } else {
        RequestRules::FamiliesTogether
    }
}

fn update_facts(pass: &PushPass, push: &PendingPush) -> UpdateFacts {
    let target = &push.target;
    let is_unclear = target.account.state().has_unclear_push(&target.key);
    UpdateFacts {
        wait: waits::find_wait(target),
        awaits_look: !pass.input.has_looked_up_unclear
            && unclear_updates::can_settle_in_dns(target),
        last_failure: last_failure(push),
        is_unclear,
    }
}

/// A record that has never worked is suspected of every failure except an outage. Any other record
/// is only suspected of a known refusal that is not about the account.
fn last_failure(push: &PendingPush) -> LastFailure {
    let Some(failure) = &push.last_failure else { return LastFailure::None };
    let PushTarget { account, key, .. } = &push.target;

    let is_suspected = if account.is_new(key, &account.state()) {
        !failure.is_outage()
    } else {
        failure.is_known_refusal() && failure.subject != FailureSubject::Account
    };
    if is_suspected { LastFailure::MayBeOwnFault } else { LastFailure::OtherCause }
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
