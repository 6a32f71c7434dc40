//! Tests of replacing whole sets: which values are kept, taken over or refused, and the TTL.

use super::super::{
    DEFAULT_TTL, ObservedValue, PlanNote, PlanRefusal, RrSetPlan, RrSetReplacement, UnmanagedReason,
};
use super::{desired, key, plan_rrset, rrset, spf};
use crate::desired::{DesiredRrSet, DriftPolicy};
use crate::record::{RecordType, RrSet};
use alloc::borrow::ToOwned;
use alloc::string::{String, ToString};
use alloc::vec::Vec;

fn strings(values: &[&str]) -> Vec<String> {
    values.iter().map(ToString::to_string).collect()
}

fn seen(value: &str) -> ObservedValue {
    ObservedValue { content: value.to_owned(), id: None }
}

fn plan(observed: &RrSet, desired: &DesiredRrSet, published: &[&str]) -> RrSetPlan {
    plan_rrset(observed, desired, &strings(published)).expect("a plan")
}

#[test]
fn keeps_other_values_of_the_set() {
    let observed = rrset(300, &["192.0.2.1", "198.51.100.1", "203.0.113.1"]);
    let plan = plan(&observed, &desired(&["192.0.2.7"]), &["192.0.2.1"]);
    let values = strings(&["192.0.2.7", "198.51.100.1", "203.0.113.1"]);
    assert_eq!(plan.step, Some(RrSetReplacement { expect: observed, values, ttl: 300 }));
    assert_eq!(plan.ours, ["192.0.2.7"]);
    assert_eq!(
        plan.notes,
        [
            PlanNote::Left(seen("198.51.100.1"), UnmanagedReason::Unmarked),
            PlanNote::Left(seen("203.0.113.1"), UnmanagedReason::Unmarked)
        ]
    );
}

#[test]
fn creates_a_missing_set() {
    let plan = plan(&rrset(0, &[]), &desired(&["192.0.2.7"]), &[]);
    let values = strings(&["192.0.2.7"]);
    assert_eq!(
        plan.step,
        Some(RrSetReplacement { expect: rrset(0, &[]), values, ttl: DEFAULT_TTL })
    );
    assert_eq!(plan.notes, []);
}

#[test]
fn a_new_set_uses_the_ttl_of_the_user_or_the_provider() {
    let observed = RrSet { ttl: Some(3600), ..rrset(0, &[]) };
    let mut desired = desired(&["192.0.2.7"]);
    let ttl = |desired: &DesiredRrSet| plan(&observed, desired, &[]).step.map(|step| step.ttl);
    assert_eq!(ttl(&desired), Some(3600));
    desired.attributes.ttl = Some(60);
    assert_eq!(ttl(&desired), Some(60));
}

#[test]
fn takes_over_a_single_value_and_reports_it() {
    let plan = plan(&rrset(60, &["192.0.2.1"]), &desired(&["192.0.2.7"]), &[]);
    assert_eq!(plan.step.expect("a step").values, ["192.0.2.7"]);
    assert_eq!(plan.notes, [PlanNote::Adopted(seen("192.0.2.1"))]);
    assert_eq!(plan.ours, ["192.0.2.7"]);
}

#[test]
fn refuses_several_values_if_none_is_managed() {
    let observed = rrset(60, &["192.0.2.2", "192.0.2.1"]);
    let refusal = plan_rrset(&observed, &desired(&["192.0.2.7"]), &strings(&["192.0.2.9"]));
    assert_eq!(refusal, Err(PlanRefusal::NoneOurs([seen("192.0.2.1"), seen("192.0.2.2")].into())));
}

#[test]
fn keeps_values_that_do_not_match_without_a_note() {
    let mut observed = rrset(60, &["\"site-verification=abc\"", "\"v=spf1 ip4:192.0.2.1 -all\""]);
    observed.key = key(RecordType::Txt);
    let plan = plan(&observed, &spf("192.0.2.7"), &[]);
    let step = plan.step.expect("a step");
    assert_eq!(step.values, ["\"site-verification=abc\"", "\"v=spf1 ip4:192.0.2.7 -all\""]);
    assert_eq!(plan.notes, [PlanNote::Adopted(seen("\"v=spf1 ip4:192.0.2.1 -all\""))]);
}

#[test]
fn another_notation_is_no_change() {
    let mut observed = rrset(60, &["v=spf1 ip4:192.0.2.7 -all"]);
    observed.key = key(RecordType::Txt);
    assert_eq!(plan(&observed, &spf("192.0.2.7"), &[]).step, None);
    assert_eq!(plan(&observed, &spf("192.0.2.7"), &["\"v=spf1 ip4:192.0.2.7 -all\""]).step, None);
}

#[test]
fn an_empty_desired_set_removes_only_managed_values() {
    let nothing = desired(&[]);
    let observed = rrset(60, &["192.0.2.1", "198.51.100.1"]);
    let step = plan(&observed, &nothing, &["192.0.2.1"]).step.expect("a step");
    assert_eq!((step.values, step.ttl), (strings(&["198.51.100.1"]), 60));
    assert_eq!(
        plan(&rrset(60, &["192.0.2.1"]), &nothing, &["192.0.2.1"]).step.expect("a step").values,
        strings(&[])
    );
    assert_eq!(plan(&rrset(60, &["192.0.2.1"]), &nothing, &[]).step, None);
    assert_eq!(plan(&rrset(60, &[]), &nothing, &["192.0.2.1"]).step, None);
}

#[test]
fn keeps_the_ttl_of_an_existing_set_unless_enforced() {
    let mut wanted = desired(&["192.0.2.7"]);
    wanted.attributes.ttl = Some(60);
    let observed = rrset(3600, &["192.0.2.1"]);
    let kept = plan(&observed, &wanted, &["192.0.2.1"]);
    assert_eq!(kept.step.expect("a step").ttl, 3600);
    let [PlanNote::Drift { wanted: configured, there, .. }] = &kept.notes[..] else {
        panic!("{:?}", kept.notes)
    };
    assert_eq!((configured.ttl, there.ttl), (Some(60), Some(3600)));
    assert_eq!(plan(&rrset(0, &[]), &wanted, &[]).step.expect("a step").ttl, 60);

    wanted.on_drift = DriftPolicy::Correct;
    let corrected = plan(&observed, &wanted, &["192.0.2.1"]);
    assert_eq!(corrected.step.expect("a step").ttl, 60);
    let only_ttl =
        plan(&rrset(3600, &["192.0.2.7"]), &wanted, &["192.0.2.7"]).step.expect("a step");
    assert_eq!((only_ttl.values, only_ttl.ttl), (strings(&["192.0.2.7"]), 60));
    assert_eq!(plan(&rrset(60, &["192.0.2.7"]), &wanted, &["192.0.2.7"]).step, None);

    wanted.values.clear();
    let deletion = plan(&rrset(3600, &["192.0.2.1", "192.0.2.7"]), &wanted, &["192.0.2.7"]);
    assert_eq!(deletion.step.expect("a step").ttl, 3600, "the remaining values belong to others");
    assert!(matches!(deletion.notes[..], [PlanNote::Left(..)]), "{:?}", deletion.notes);
}

#[test]
fn the_value_of_an_unconfirmed_write_counts_as_managed() {
    // The published value was .1. A write of .7 got no answer, and then the address changed to .8.
    // The saved state contains both values.
    let observed = rrset(300, &["192.0.2.7", "198.51.100.1"]);
    let plan = plan(&observed, &desired(&["192.0.2.8"]), &["192.0.2.1", "192.0.2.7"]);
    assert_eq!(plan.step.expect("a step").values, ["192.0.2.8", "198.51.100.1"]);
}

#[test]
fn the_effect_of_a_replacement_lists_added_and_removed_values() {
    let observed = rrset(300, &["192.0.2.1", "192.0.2.2", "198.51.100.1"]);
    let plan = plan(&observed, &desired(&["192.0.2.2", "192.0.2.7"]), &["192.0.2.1", "192.0.2.2"]);
    let effect = plan.effect().expect("a step");
    assert_eq!((effect.added, effect.removed), (strings(&["192.0.2.7"]), strings(&["192.0.2.1"])));
    assert_eq!(effect.deletions, 0);
}
