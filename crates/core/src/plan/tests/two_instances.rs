//! Two instances with different addresses manage the same name in turn, starting from all
//! combinations of up to four records.

use super::super::{ObservedValue, PlanNote, PlanRefusal};
use super::properties::starts;
use super::{OTHERS, OURS, after_all, contents, desired, plan_records, record};
use crate::desired::{DesiredRrSet, OwnerMark, Ownership};
use crate::record::Record;
use alloc::borrow::ToOwned;
use alloc::vec::Vec;

fn owner(name: &str) -> OwnerMark {
    OwnerMark::of(name).expect("an owner")
}

fn of(owner: &OwnerMark, value: &str) -> DesiredRrSet {
    DesiredRrSet { owner: owner.clone(), ..desired(&[value]) }
}

/// The records with the mark of this instance.
fn own(records: &[Record], owner: &OwnerMark) -> Vec<Record> {
    let marked = |record: &&Record| {
        owner.ownership_of(record.attributes.comment.as_deref().unwrap_or_default())
            == Ownership::Ours
    };
    records.iter().filter(marked).cloned().collect()
}

/// All initial states, with marks of `x` and `y`, and with a comment of the user instead of no
/// mark.
fn shared_starts() -> Vec<Vec<Record>> {
    let mut starts = starts();
    for record in starts.iter_mut().flatten() {
        let comment = record.attributes.comment.take();
        record.attributes.comment = match comment.as_deref() {
            Some(OURS) => Some("dynflare:x".to_owned()),
            Some(OTHERS) => Some("dynflare:y".to_owned()),
            _ => Some("web server".to_owned()),
        };
    }
    starts
}

/// Both instances plan in turn until no changes should be left. `None` if a plan is refused and the
/// user must decide.
fn take_turns(mut records: Vec<Record>, templates: &[DesiredRrSet; 2]) -> Option<Vec<Record>> {
    for desired in templates.iter().cycle().take(6) {
        match plan_records(&records, desired) {
            Ok(plan) => records = after_all(&records, &plan),
            Err(PlanRefusal::NoneOurs(seen)) => {
                let shared = seen.len() < records.len();
                assert!(
                    !shared || !desired.owner.is_named(),
                    "it can create its own record: {records:?}"
                );
                return None;
            }
            Err(refusal) => panic!("{refusal:?}"),
        }
    }
    for desired in templates {
        let plan = plan_records(&records, desired).expect("the previous plan succeeded");
        assert_eq!(plan.steps, [], "the instances keep changing the records: {records:?}");
    }
    Some(records)
}

#[test]
fn two_named_instances_end_with_one_record_each() {
    let (x, y) = (owner("x"), owner("y"));
    // First the instances swap their addresses, then both get new ones.
    let moves =
        [("192.0.2.1", "192.0.2.2"), ("192.0.2.2", "192.0.2.1"), ("198.51.100.1", "198.51.100.2")];
    for start in shared_starts() {
        for x_first in [true, false] {
            let mut records = Some(start.clone());
            for (of_x, of_y) in moves {
                let mut desired = [of(&x, of_x), of(&y, of_y)];
                if !x_first {
                    desired.reverse();
                }
                records = records.and_then(|records| take_turns(records, &desired));
                let current = records.as_deref().map_or_default(contents);
                assert!(
                    records.is_none() || desired.iter().all(|one| current.contains(&one.values[0]))
                );
            }
            let Some(records) = records else { continue };
            assert_eq!(contents(&own(&records, &x)), ["198.51.100.1"], "{start:?}");
            assert_eq!(contents(&own(&records, &y)), ["198.51.100.2"], "{start:?}");
        }
    }
}

#[test]
fn an_instance_without_owner_can_share_a_name_with_a_named_one() {
    for start in shared_starts() {
        for plain_first in [true, false] {
            let mut desired =
                [of(&OwnerMark::unnamed(), "198.51.100.1"), of(&owner("x"), "198.51.100.2")];
            if !plain_first {
                desired.reverse();
            }
            let Some(records) = take_turns(start.clone(), &desired) else { continue };
            let current = contents(&records);
            assert!(
                desired.iter().all(|one| current.contains(&one.values[0])),
                "{start:?} {current:?}"
            );
        }
    }
}

#[test]
fn two_instances_with_the_same_address_share_one_record() {
    for start in [Vec::new(), Vec::from([record("1", "192.0.2.1", "")])] {
        let desired = [of(&owner("x"), "192.0.2.7"), of(&owner("y"), "192.0.2.7")];
        assert_eq!(contents(&take_turns(start, &desired).expect("a plan")), ["192.0.2.7"]);
    }
}

#[test]
fn a_named_instance_marks_a_record_that_it_takes_over() {
    for (comment, expected) in [("", "dynflare:x"), ("web server", "web server dynflare:x")] {
        for content in ["192.0.2.1", "192.0.2.7"] {
            let observed = [record("1", content, comment)];
            let plan = plan_records(&observed, &of(&owner("x"), "192.0.2.7")).expect("a plan");
            assert_eq!(plan.steps.len(), 1, "{comment:?} {content}");
            assert!(
                plan.notes.contains(&PlanNote::Adopted(ObservedValue::from(&observed[0]))),
                "{plan:?}"
            );
            let end = after_all(&observed, &plan);
            assert_eq!(end[0].attributes.comment.as_deref(), Some(expected), "{content}");
            assert_eq!(contents(&end), ["192.0.2.7"]);
        }
    }
}

#[test]
fn updates_the_address_even_if_the_comment_has_no_room_for_the_mark() {
    let observed = [record("1", "192.0.2.1", &"c".repeat(95))];
    let plan = plan_records(&observed, &of(&owner("x"), "192.0.2.7")).expect("a plan");
    assert!(
        plan.notes.contains(&PlanNote::Unmarked(ObservedValue::from(&observed[0]))),
        "{plan:?}"
    );
    let end = after_all(&observed, &plan);
    assert_eq!(contents(&end), ["192.0.2.7"]);
    assert_eq!(end[0].attributes, observed[0].attributes, "the comment of the user is unchanged");
    assert_eq!(plan_records(&end, &of(&owner("x"), "192.0.2.7")).expect("a plan").steps, []);
}
