//! Tests of pushes, which only compare with the saved state.

use super::super::{
    PlanEffect, PushReason, PushStep, RefreshState, RepeatCause, Steps, plan_forced_push, plan_push,
};
use super::{desired, key};
use crate::record::RecordType;
use alloc::string::{String, ToString};
use alloc::vec::Vec;

fn strings(values: &[&str]) -> Vec<String> {
    values.iter().map(ToString::to_string).collect()
}

fn step(values: &[&str], reason: PushReason) -> PushStep {
    PushStep { key: key(RecordType::A), values: strings(values), reason }
}

#[test]
fn pushes_if_no_earlier_push_is_known() {
    let plan = plan_push(&desired(&["192.0.2.7"]), None, RefreshState::NotDue);
    assert_eq!(plan, Some(step(&["192.0.2.7"], PushReason::First)));
}

#[test]
fn repeats_equal_values_only_when_a_refresh_is_due() {
    let before = strings(&["192.0.2.7"]);
    let wanted = desired(&["192.0.2.7"]);
    assert_eq!(plan_push(&wanted, Some(&before), RefreshState::NotDue), None);
    let plan = plan_push(&wanted, Some(&before), RefreshState::Due).expect("a push");
    assert_eq!(plan, step(&["192.0.2.7"], PushReason::Refresh(before)));
    assert!(PlanEffect::of_push(&plan).is_empty());
}

#[test]
fn pushes_changed_values_at_once() {
    let before = strings(&["192.0.2.1"]);
    for refresh in [RefreshState::Due, RefreshState::NotDue] {
        let plan = plan_push(&desired(&["192.0.2.7"]), Some(&before), refresh).expect("a push");
        assert_eq!(plan, step(&["192.0.2.7"], PushReason::Changed(before.clone())));
        let effect = PlanEffect::of_push(&plan);
        assert_eq!((effect.added, effect.removed), (strings(&["192.0.2.7"]), before.clone()));
    }
}

#[test]
fn ignores_order_and_duplicates() {
    let before = strings(&["192.0.2.8", "192.0.2.7", "192.0.2.8"]);
    assert_eq!(
        plan_push(&desired(&["192.0.2.7", "192.0.2.8"]), Some(&before), RefreshState::NotDue),
        None
    );
}

#[test]
fn deletes_only_what_was_pushed() {
    assert_eq!(plan_push(&desired(&[]), None, RefreshState::Due), None);
    assert_eq!(plan_push(&desired(&[]), Some(&[]), RefreshState::Due), None);
    let before = strings(&["192.0.2.7"]);
    let plan = plan_push(&desired(&[]), Some(&before), RefreshState::NotDue).expect("a push");
    assert_eq!(PlanEffect::of_push(&plan).deletions, 1);
}

#[test]
fn repeats_a_failed_push() {
    // Only confirmed pushes are saved, so after a failure the state still contains the old address.
    let before = strings(&["192.0.2.1"]);
    let wanted = desired(&["192.0.2.7"]);
    let first = plan_push(&wanted, Some(&before), RefreshState::NotDue);
    assert!(first.is_some());
    assert_eq!(plan_push(&wanted, Some(&before), RefreshState::NotDue), first);
}

#[test]
fn a_forced_push_is_only_a_repeat_if_it_has_the_last_values() {
    use RepeatCause::{Outage, Overwritten, Unclear};

    // Whether it is a refresh, can wait, and is a correction.
    for (before, cause, expected) in [
        (None, Overwritten, [false, false, false]),
        (Some("192.0.2.1"), Overwritten, [false, false, false]),
        (Some("192.0.2.7"), Unclear, [true, false, false]),
        (Some("192.0.2.7"), Outage, [true, true, false]),
        (Some("192.0.2.7"), Overwritten, [true, true, true]),
    ] {
        let before = before.map(|value| strings(&[value]));
        let step = plan_forced_push(&desired(&["192.0.2.7"]), before.as_deref(), cause);
        let (reason, steps) = (step.reason.clone(), Steps::Push(step));
        assert_eq!([steps.is_refresh(), reason.can_wait(), reason.is_correction()], expected);
        assert_eq!(steps.knows_previous(), before.is_some());
    }
}
