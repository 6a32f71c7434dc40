//! Tests of writing unchanged values again, which applies only to managed values.

use super::super::{ObservedValue, PlanNote, RefreshState, RrSetPlan, RrSetReplacement};
use super::properties::{subsets, texts};
use super::{desired, plan_rrset, rrset};
use crate::Timestamp;
use alloc::borrow::ToOwned;
use alloc::string::String;
use alloc::vec::Vec;
use core::time::Duration;

fn refreshed(current: &[&str], expected: &[&str], published: &[String]) -> Option<RrSetPlan> {
    let (set, wanted) = (rrset(300, current), desired(expected));
    Some(plan_rrset(&set, &wanted, published).ok()?.refreshed(&set, &wanted, RefreshState::Due))
}

#[test]
fn a_refresh_is_due_if_the_last_write_is_old_or_unknown() {
    let due = |written, now| RefreshState::of(Some(Duration::from_hours(1)), written, now);
    assert_eq!(
        due(Some(Timestamp::from_secs(1_000)), Timestamp::from_secs(4_599)),
        RefreshState::NotDue
    );
    assert_eq!(
        due(Some(Timestamp::from_secs(1_000)), Timestamp::from_secs(4_600)),
        RefreshState::Due
    );
    assert_eq!(due(None, Timestamp::from_secs(4_600)), RefreshState::Due);
    assert_eq!(
        due(Some(Timestamp::from_secs(9_000)), Timestamp::from_secs(4_600)),
        RefreshState::Due,
        "the clock was set back"
    );
    assert_eq!(
        RefreshState::of(None, Some(Timestamp::EPOCH), Timestamp::MAX),
        RefreshState::NotDue
    );
}

#[test]
fn a_refresh_writes_the_unchanged_set_only_if_there_is_no_other_change() {
    for observed in subsets() {
        for published in subsets() {
            for expected in subsets() {
                let (current, desired_values) = (texts(&observed.values), texts(&expected.values));
                let set = rrset(300, &current);
                let Ok(plain) = plan_rrset(&set, &expected, &published.values) else { continue };
                let again = refreshed(&current, &desired_values, &published.values)
                    .expect("the same plan was not refused before");
                if plain.step.is_some() {
                    assert_eq!(again, plain);
                    continue;
                }
                let Some(step) = &again.step else { continue };
                assert!(step.is_refresh(), "{set:?} {step:?}");
                assert_eq!(step.values, set.values);
                assert!(
                    !again.ours.is_empty()
                        && again.ours.iter().all(|value| expected.values.contains(value))
                );
                let effect = again.effect().expect("there is a step");
                assert!(effect.is_empty(), "{effect:?}");
            }
        }
    }
}

#[test]
fn each_correct_value_of_unknown_origin_becomes_managed() {
    let plan = refreshed(&["192.0.2.1"], &["192.0.2.1"], &[]).expect("a plan");
    assert_eq!(plan.ours, ["192.0.2.1"]);
    let adopted = PlanNote::Adopted(ObservedValue { content: "192.0.2.1".to_owned(), id: None });
    assert!(plan.notes.contains(&adopted));
    let several = refreshed(&["192.0.2.1", "192.0.2.2"], &["192.0.2.1"], &[]).expect("a plan");
    assert_eq!(several.ours, ["192.0.2.1"]);
    let both = ["192.0.2.1", "192.0.2.2"];
    let each = refreshed(&both, &both, &[]).expect("a plan");
    assert_eq!(each.ours, both);
    assert!(each.step.is_some_and(|step| step.is_refresh()));
}

#[test]
fn a_change_of_values_or_ttl_is_no_refresh() {
    let set = rrset(300, &["192.0.2.1"]);
    let same = RrSetReplacement { expect: set.clone(), values: set.values.clone(), ttl: 300 };
    assert!(same.is_refresh());
    assert!(!RrSetReplacement { ttl: 60, ..same.clone() }.is_refresh());
    assert!(!RrSetReplacement { values: Vec::new(), ..same }.is_refresh());
}
