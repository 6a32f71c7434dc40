//! Decides which records of a write-only provider need an update, by comparing their values with
//! those that it has last accepted.

use crate::event::RecordOutcome;
use crate::round::desired::target::RecordTarget;
use crate::round::shared::decision::{DecisionBasis, event_without_write, update_or_fault};
use crate::round::write_only::account::{WriteOnlyAccount, other_family};
use crate::round::write_only::other_family::{FamilyAddress, FamilyRisk, GoneAddressAction};
use crate::round::write_only::pass::{
    FamilyInDns, PendingPush, PushPass, PushTarget, from_saved_state,
};
use crate::round::write_only::{failure_events, family_from_dns, gone_records, waits};
use dynflare_core::address::Family;
use dynflare_core::decision::{RecordDecision, UpdateDecision, decide_record};
use dynflare_core::failure::suspension::waits::Wait;
use dynflare_core::plan::{
    ObservedRecords, PlanNote, PlannedChange, RepeatCause, Steps, plan_forced_push,
};
use dynflare_core::record::RrSet;
use dynflare_provider::push::OmittedFamily;

/// Asks core about a record. `in_dns` is what the name servers return instead of its values.
pub(super) fn decide(
    account: WriteOnlyAccount,
    basis: &DecisionBasis,
    in_dns: Option<&RrSet>,
) -> RecordDecision {
    let state = account.state();

    // New settings must be tried with each address, but they do not change what the name holds.
    let values = if basis.target.desired.values.is_empty() {
        state.published(&basis.key)
    } else {
        account.accepted_values(&basis.key, &state)
    };
    decide_record(&basis.facts(ObservedRecords::Accepted { values, in_dns }, &state))
}

/// Puts each target of a pass into `due` if it needs an update, and otherwise into `events`.
pub(super) fn plan_updates(pass: &mut PushPass) {
    for target in &pass.input.targets {
        let basis = DecisionBasis::new(target);
        let decision = decide(pass.account, &basis, pass.input.in_dns.get(&target.record));
        let decision =
            update_or_fault(decision).expect("invariant: only a listing needs more checks");

        let address = match decision {
            UpdateDecision::Keep(_) | UpdateDecision::Change(_) | UpdateDecision::Refuse(_) => {
                FamilyAddress::Planned
            }
            UpdateDecision::Block(_) => FamilyAddress::Blocked,
            UpdateDecision::DeleteLater(_) => FamilyAddress::Missing,
        };
        pass.addresses.insert(target.desired.key.clone(), address);
        queue_or_finish(pass, target, decision);
    }

    for push in std::mem::take(&mut pass.due) {
        check_other_family(pass, push);
    }
}

/// Creates the update of a record, or else its event. `--force` turns "keep" into an update.
fn queue_or_finish<'a>(
    pass: &mut PushPass<'a, '_>,
    derived: &RecordTarget<'a>,
    decision: UpdateDecision,
) {
    let RecordTarget { record, desired, .. } = derived;
    let target = PushTarget::new(pass.account, derived);
    let is_up_to_date = matches!(decision, UpdateDecision::Keep(_));
    let is_only_forced = is_up_to_date && pass.input.forced.contains(record);

    let decision = match decision {
        UpdateDecision::Keep(kept) if is_only_forced => {
            let step = plan_forced_push(desired, Some(&desired.values), RepeatCause::Outage);
            UpdateDecision::Change(PlannedChange::of_push(step, kept.current, kept.notes))
        }
        decision => decision,
    };

    if let UpdateDecision::Change(PlannedChange {
        steps: Steps::Push(step), effect, notes, ..
    }) = decision
    {
        let last_failure = record.state().failed_update(&target.key).cloned();
        pass.due.push(PendingPush {
            target,
            step,
            effect,
            notes,

            changed_family: None,
            other_in_dns: FamilyInDns::NoNews,
            previous: None,
            last_failure,
            is_only_forced,
        });
    } else if is_up_to_date && waits_for_user(&target) {
        pass.events.insert(*record, failure_events::held_event(&target, Some(Wait::ForUser)));
    } else {
        let mut event = event_without_write(derived.clone(), decision);
        if event.outcome.is_unchanged() {
            event = from_saved_state(event);
        }
        pass.events.insert(*record, event);
    }
}

/// Whether a record counts as failing although it is up to date, because its next address would not
/// be sent. A task has nothing to send, and failing would only undo the user's change.
fn waits_for_user(target: &PushTarget) -> bool {
    !target.values.is_empty()
        && !target.account.round().state.is_for_task
        && waits::find_wait(target) == Some(Wait::ForUser)
}

/// Makes an update due again, unless it must wait for the other family of its name.
fn check_other_family<'a>(pass: &mut PushPass<'a, '_>, push: PendingPush<'a>) {
    let Some((family, mut risk)) = family_risk(pass, &push) else { return pass.due.push(push) };

    // The record is only at risk if the later lookup fails.
    if risk == FamilyRisk::MayBeDeleted && family_from_dns::unknown_record(pass, &push).is_some() {
        risk = FamilyRisk::None;
    }
    follow_risk(pass, push, family, risk);
}

/// The other family of an update's name, and what the request can do to it.
fn family_risk(pass: &PushPass, push: &PendingPush) -> Option<(Family, FamilyRisk)> {
    let (family, other) = other_family(&push.target.key)?;
    let state = pass.account.state();
    let is_first = state.published(&push.target.key).is_none();
    Some((family, pass.family_facts(&other, &state).risk(is_first)))
}

/// Adds the addresses that DNS shows to the due requests that would otherwise reset them.
pub(super) async fn add_families_from_dns(pass: &mut PushPass<'_, '_>) {
    if pass.account.adapter.omitted_family() != OmittedFamily::Reset {
        return;
    }

    let mut answers = family_from_dns::look_up(pass).await;
    for mut push in std::mem::take(&mut pass.due) {
        let Some((family, planned_risk)) = family_risk(pass, &push) else {
            pass.due.push(push);
            continue;
        };

        let answer = answers.remove(&push.target.record);
        push.other_in_dns = answer.unwrap_or(FamilyInDns::NoNews);
        match answer {
            Some(FamilyInDns::Address(_)) => {
                push.notes.retain(|note| *note != PlanNote::Replaces(family));
            }
            Some(FamilyInDns::Missing) if family == Family::V4 => {
                push.notes.push(PlanNote::CreatesIpv4);
            }
            _ => {}
        }

        let is_still_unknown = answer.is_none() && planned_risk == FamilyRisk::MayBeDeleted;
        let risk = if is_still_unknown || push.loses_other_family() {
            FamilyRisk::MayBeDeleted
        } else {
            FamilyRisk::None
        };
        follow_risk(pass, push, family, risk);
    }
}

/// Keeps gone addresses out of the due requests for whole names.
pub(super) async fn leave_out_gone_addresses(pass: &mut PushPass<'_, '_>) {
    let gone = gone_records::find_in_requests(pass).await;

    for mut push in std::mem::take(&mut pass.due) {
        let other = other_family(&push.target.key).filter(|(_, key)| gone.contains_key(key));
        let Some((family, key)) = other else {
            pass.due.push(push);
            continue;
        };

        let action = pass.family_facts(&key, &pass.account.state()).after_look(gone[&key]);
        let risk = match action {
            GoneAddressAction::Forget => {
                pass.account.context.note(|state| state.note_record_gone(&key));
                FamilyRisk::None
            }
            GoneAddressAction::LeaveOut => {
                push.changed_family = Some(key);
                FamilyRisk::MayBeDeleted
            }
            GoneAddressAction::Repeat => FamilyRisk::None,
            GoneAddressAction::AwaitDetection => FamilyRisk::AwaitsDetection,
        };
        follow_risk(pass, push, family, risk);
    }
}

/// Makes an update due, or finishes it, according to its risk for the other `family`.
fn follow_risk<'a>(
    pass: &mut PushPass<'a, '_>,
    mut push: PendingPush<'a>,
    family: Family,
    risk: FamilyRisk,
) {
    match risk {
        FamilyRisk::None => pass.due.push(push),
        FamilyRisk::MayBeDeleted => {
            if !push.notes.contains(&PlanNote::Replaces(family)) {
                push.notes.push(PlanNote::Replaces(family));
            }
            pass.due.push(push);
        }
        FamilyRisk::AwaitsDetection => {
            // A refusal is the more important news, and lasts longer.
            let event = match waits::find_wait(&push.target) {
                wait @ Some(Wait::ForUser) => failure_events::held_event(&push.target, wait),
                Some(Wait::Timed { .. }) | None => {
                    push.target.record.event(RecordOutcome::NotAgreed(family))
                }
            };
            pass.events.insert(push.target.record, event);
        }
    }
}
