//! Tests of decisions: the evidence for managed records, the proof for deletions, policies and
//! safety checks.

use crate::Timestamp;
use crate::decision::safety::{SafetyLimits, SafetyRefusal};
use crate::decision::{DecisionInput, RemovalCause, UpdateDecision, decide};
use crate::desired::record_policy::{CleanupPolicy, RecordPolicy};
use crate::desired::{DesiredRrSet, OwnerMark};
use crate::plan::tests::{
    OTHERS, OURS, after_all, contents, desired, key, record, rrset, spf, txt,
};
use crate::plan::{
    KnownValues, ObservedRecords, ObservedValue, PlanNote, PlanRefusal, PlannedChange,
    RecordChange, Steps, plan_record_changes, plan_replacement,
};
use crate::record::{AccountRrSetKey, Record, RecordType};
use crate::saved_state::SavedState;
use alloc::borrow::ToOwned;
use alloc::string::{String, ToString};
use alloc::vec;
use alloc::vec::Vec;
use core::assert_matches;
use core::time::Duration;

const NOW: Timestamp = Timestamp::from_secs(1_800_000_000);

fn strings(values: &[&str]) -> Vec<String> {
    values.iter().map(ToString::to_string).collect()
}

fn known(managed: &[&str], created: &[&str]) -> KnownValues {
    KnownValues::new(strings(managed), strings(created))
}

fn account_key() -> AccountRrSetKey {
    AccountRrSetKey { account: "home".to_owned(), key: key(RecordType::A) }
}

fn state(known: &KnownValues) -> SavedState {
    let mut state = SavedState::default();
    state.note_known(&account_key(), known, NOW.minus(Duration::from_hours(24)));
    state
}

/// Decides with permissive limits, because the tests use addresses from documentation blocks.
fn decide_with(
    observed: ObservedRecords<'_>,
    desired: &DesiredRrSet,
    state: &SavedState,
    (removal, policy): (Option<RemovalCause>, RecordPolicy),
) -> UpdateDecision {
    let allow =
        ["192.0.2.0/24", "198.51.100.0/24"].map(|block| block.parse().expect("a prefix")).to_vec();
    decide(&DecisionInput {
        key: &account_key(),
        observed,
        desired,
        removal,
        state,
        policy,
        limits: &SafetyLimits { allow, ..SafetyLimits::default() },
        last_attempt: None,
        now: NOW,
    })
}

fn deleting() -> RecordPolicy {
    RecordPolicy {
        on_no_address: CleanupPolicy::Delete,
        grace: Duration::ZERO,
        on_stop: CleanupPolicy::Delete,
        ..RecordPolicy::default()
    }
}

fn changes(plan: &crate::plan::RecordsPlan) -> Vec<(&str, Option<&str>)> {
    let changes = plan.steps.iter().map(|change| match change {
        RecordChange::Update { record, content, .. } => (record.id.as_str(), content.as_deref()),
        RecordChange::Create { content, .. } => ("new", Some(content.as_str())),
        RecordChange::Delete { record } => (record.id.as_str(), None),
    });
    changes.collect()
}

#[test]
fn a_saved_value_identifies_the_managed_record_among_unmarked_ones() {
    let records = [record("1", "192.0.2.1", "web server"), record("2", "192.0.2.2", "")];
    let wanted = desired(&["192.0.2.7"]);
    let plan = plan_record_changes(&records, &wanted, &known(&["192.0.2.1"], &[])).expect("a plan");
    assert_eq!(changes(&plan), [("1", Some("192.0.2.7"))]);
    let nothing_known = plan_record_changes(&records, &wanted, &KnownValues::default());
    assert_matches!(nothing_known, Err(PlanRefusal::NoneOurs(seen)) if seen.len() == 2);
    let set = rrset(300, &["192.0.2.1", "192.0.2.2"]);
    let plan = plan_replacement(&set, &wanted, &known(&["192.0.2.1"], &[])).expect("a plan");
    assert_eq!(plan.step.expect("a step").values, ["192.0.2.2", "192.0.2.7"]);
}

#[test]
fn the_record_with_the_current_address_becomes_managed_among_several() {
    let (wanted, found) = (desired(&["192.0.2.7"]), known(&["192.0.2.7"], &[]));
    let records = [record("1", "192.0.2.1", ""), record("2", "192.0.2.7", "")];
    let plan = plan_record_changes(&records, &wanted, &KnownValues::default()).expect("a plan");
    assert_eq!((&plan.steps, &plan.current), (&vec![], &found));
    let moved =
        plan_record_changes(&records, &desired(&["192.0.2.8"]), &plan.current).expect("a plan");
    assert_eq!(changes(&moved), [("2", Some("192.0.2.8"))]);

    let set = rrset(300, &["192.0.2.1", "192.0.2.7"]);
    let plan = plan_replacement(&set, &wanted, &KnownValues::default()).expect("a plan");
    assert_eq!((&plan.step, &plan.current), (&None, &found));
    let moved = plan_replacement(&set, &desired(&["192.0.2.8"]), &plan.current).expect("a plan");
    assert_eq!(moved.step.expect("a step").values, ["192.0.2.1", "192.0.2.8"]);
}

#[test]
fn a_saved_value_does_not_identify_a_record_of_another_owner() {
    let records = [record("1", "192.0.2.1", OTHERS)];
    let plan = plan_record_changes(
        &records,
        &desired(&["192.0.2.7"]),
        &known(&["192.0.2.1"], &["192.0.2.1"]),
    )
    .expect("a plan");
    assert_eq!(changes(&plan), [("new", Some("192.0.2.7"))]);
}

#[test]
fn a_correct_single_value_becomes_managed_but_not_deletable() {
    let found = known(&["192.0.2.7"], &[]);
    let wanted = desired(&["192.0.2.7"]);
    let records = [record("1", "192.0.2.7", "")];
    let plan = plan_record_changes(&records, &wanted, &KnownValues::default()).expect("a plan");
    assert_eq!((plan.steps, plan.current), (vec![], found.clone()));
    let plan = plan_replacement(&rrset(300, &["192.0.2.7"]), &wanted, &KnownValues::default())
        .expect("a plan");
    assert_eq!((plan.step, plan.current), (None, found));
}

#[test]
fn only_created_records_are_deleted_and_the_others_are_reported() {
    let records = [
        record("1", "192.0.2.1", OURS),
        record("2", "192.0.2.2", OURS),
        record("3", "192.0.2.3", ""),
        record("4", "192.0.2.7", OURS),
    ];
    let evidence = known(&["192.0.2.1", "192.0.2.3", "192.0.2.7"], &["192.0.2.1", "192.0.2.3"]);
    let plan = plan_record_changes(&records, &desired(&["192.0.2.7"]), &evidence).expect("a plan");
    assert_eq!(changes(&plan), [("1", None)]);
    let kept = |record: &Record| PlanNote::NotCreated(ObservedValue::from(record));
    assert!(plan.notes.contains(&kept(&records[1])), "a mark alone is no proof: {plan:?}");
    assert!(
        plan.notes.contains(&kept(&records[2])),
        "records created by Dynflare have a mark: {plan:?}"
    );
    assert_eq!(plan.notes.len(), 3);
}

#[test]
fn an_update_reuses_records_that_must_be_kept_and_deletes_the_others() {
    let records = [record("1", "192.0.2.1", OURS), record("2", "192.0.2.2", OURS)];
    let evidence = known(&["192.0.2.1", "192.0.2.2"], &["192.0.2.1"]);
    let plan = plan_record_changes(&records, &desired(&["192.0.2.7"]), &evidence).expect("a plan");
    assert_eq!(changes(&plan), [("2", Some("192.0.2.7")), ("1", None)]);
    let set = rrset(300, &["192.0.2.1", "192.0.2.2"]);
    let plan = plan_replacement(&set, &desired(&["192.0.2.7"]), &evidence).expect("a plan");
    assert_eq!(plan.step.expect("a step").values, ["192.0.2.7"]);
    assert_eq!((plan.ours, plan.created), (strings(&["192.0.2.7"]), strings(&[])));
}

#[test]
fn an_updated_record_keeps_its_origin() {
    for (created, expected) in [(&["192.0.2.1"][..], &["192.0.2.7"][..]), (&[], &[])] {
        let evidence = known(&["192.0.2.1"], created);
        let (records, wanted) = ([record("1", "192.0.2.1", OURS)], desired(&["192.0.2.7"]));
        let policy = (None, RecordPolicy::default());
        let set = rrset(300, &["192.0.2.1"]);
        for observed in [ObservedRecords::Records(&records), ObservedRecords::RrSet(&set)] {
            let UpdateDecision::Change(change) =
                decide_with(observed, &wanted, &state(&evidence), policy)
            else {
                panic!("the address has changed");
            };
            assert_eq!(change.after, known(&["192.0.2.7"], expected));
            assert_eq!(change.after_some(&[false]), evidence);
            assert_eq!(change.after_some(&[true]), change.after);
            assert_eq!(change.after.are_all_created(), !created.is_empty());
        }
    }
}

#[test]
fn a_partly_applied_change_keeps_the_proof_for_what_was_created() {
    let records = [record("1", "192.0.2.1", OURS)];
    let wanted = desired(&["192.0.2.7", "192.0.2.8"]);
    let policy = (None, RecordPolicy::default());
    let decision = decide_with(
        ObservedRecords::Records(&records),
        &wanted,
        &state(&known(&["192.0.2.1"], &[])),
        policy,
    );
    let UpdateDecision::Change(change) = decision else { panic!("{decision:?}") };
    assert_eq!(change.after, known(&["192.0.2.7", "192.0.2.8"], &["192.0.2.8"]));
    assert_eq!(
        change.after_some(&[false, true]),
        known(&["192.0.2.1", "192.0.2.8"], &["192.0.2.8"])
    );
    assert_eq!(change.after_some(&[true, false]), known(&["192.0.2.7"], &[]));
}

#[test]
fn deletes_only_if_the_policy_allows_it_and_only_created_records() {
    let records = [record("1", "192.0.2.1", OURS), record("2", "192.0.2.2", OURS)];
    let set = rrset(300, &["192.0.2.1", "192.0.2.2"]);
    let evidence = known(&["192.0.2.1", "192.0.2.2"], &["192.0.2.1"]);
    for removal in [RemovalCause::NoAddress, RemovalCause::Stop] {
        for observed in [ObservedRecords::Records(&records), ObservedRecords::RrSet(&set)] {
            let decision = |policy| {
                decide_with(observed, &desired(&[]), &state(&evidence), (Some(removal), policy))
            };
            assert_eq!(decision(RecordPolicy::default()), UpdateDecision::keep(evidence.clone()));
            let UpdateDecision::Change(change) = decision(deleting()) else {
                panic!("one record is deleted")
            };
            assert_eq!(change.effect.removed, ["192.0.2.1"]);
            assert_eq!(change.after, known(&["192.0.2.2"], &[]));
            assert_matches!(
                change.notes.as_slice(), [
                    PlanNote::NotCreated(kept)
                ] if kept.content == "192.0.2.2"
            );
        }
    }
}

#[test]
fn waits_for_the_grace_period_before_it_deletes() {
    let records = [record("1", "192.0.2.1", OURS)];
    let mut state = state(&known(&["192.0.2.1"], &["192.0.2.1"]));
    let policy = RecordPolicy { grace: Duration::from_mins(10), ..deleting() };
    let decide = |state: &SavedState, removal| {
        decide_with(
            ObservedRecords::Records(&records),
            &desired(&[]),
            state,
            (Some(removal), policy),
        )
    };
    assert_eq!(
        decide(&state, RemovalCause::NoAddress),
        UpdateDecision::DeleteLater(Duration::from_mins(10))
    );
    assert_matches!(decide(&state, RemovalCause::Stop), UpdateDecision::Change(_));
    for at in [600, 300, 0] {
        state.note_absence(
            &account_key(),
            NOW.minus(Duration::from_secs(at)),
            Duration::from_mins(10),
        );
    }
    assert_matches!(decide(&state, RemovalCause::NoAddress), UpdateDecision::Change(_));
}

#[test]
fn a_safety_check_blocks_the_change() {
    let records = [record("1", "192.0.2.1", OURS)];
    let wanted = desired(&["10.0.0.1"]);
    let decision = decide_with(
        ObservedRecords::Records(&records),
        &wanted,
        &SavedState::default(),
        (None, RecordPolicy::default()),
    );
    assert_matches!(decision, UpdateDecision::Block(SafetyRefusal::Address { .. }));
}

#[test]
fn a_marked_value_of_an_unclear_attempt_is_created_by_dynflare() {
    let (wanted, policy) = (desired(&["192.0.2.7"]), RecordPolicy::default());
    let first =
        decide_with(ObservedRecords::Records(&[]), &wanted, &SavedState::default(), (None, policy));
    let UpdateDecision::Change(attempt) = first else { panic!("{first:?}") };
    let second = |comment: &str| {
        let records = [record("1", "192.0.2.7", comment)];
        decide(&DecisionInput {
            key: &account_key(),
            observed: ObservedRecords::Records(&records),
            desired: &wanted,
            removal: None,
            state: &SavedState::default(),
            policy,
            limits: &SafetyLimits::default(),
            last_attempt: Some(&attempt),
            now: NOW,
        })
    };
    assert_matches!(second(OURS), UpdateDecision::Keep(kept) if kept.current.created == ["192.0.2.7"]);
    assert!(
        matches!(second(""), UpdateDecision::Keep(kept) if kept.current.created.is_empty()),
        "the provider refused a duplicate of another client's record"
    );
}

#[test]
fn saves_new_values_before_a_change_only_if_nothing_else_marks_them() {
    let policy = (None, RecordPolicy::default());
    for (comment, owner, unmarked) in [
        (OURS, OwnerMark::unnamed(), &[][..]),
        ("web server", OwnerMark::unnamed(), &["192.0.2.7"]),
        ("web server", OwnerMark::of("x").expect("an owner"), &[]),
    ] {
        let wanted = DesiredRrSet { owner, ..desired(&["192.0.2.7"]) };
        let records = [record("1", "192.0.2.1", comment)];
        let decision = decide_with(
            ObservedRecords::Records(&records),
            &wanted,
            &SavedState::default(),
            policy,
        );
        let UpdateDecision::Change(PlannedChange {
            unmarked: found,
            steps: Steps::Records(steps),
            ..
        }) = decision
        else {
            panic!("the address has changed");
        };
        assert_eq!(found, unmarked, "{comment:?}");
        let plan = crate::plan::RecordsPlan { steps, ..crate::plan::RecordsPlan::default() };
        assert_eq!(contents(&after_all(&records, &plan)), ["192.0.2.7"]);
    }
}

#[test]
fn a_value_that_stays_in_a_set_does_not_count_as_added() {
    let set = rrset(300, &["192.0.2.1", "192.0.2.7"]);
    let decision = decide_with(
        ObservedRecords::RrSet(&set),
        &desired(&["192.0.2.7", "192.0.2.8"]),
        &state(&known(&["192.0.2.1", "192.0.2.7"], &[])),
        (None, RecordPolicy::default()),
    );
    let UpdateDecision::Change(change) = decision else { panic!("{decision:?}") };
    assert_eq!(change.effect.added, ["192.0.2.8"]);
}

#[test]
fn an_update_prefers_the_record_that_has_both_the_mark_and_the_saved_value() {
    for other in [record("1", "192.0.2.2", ""), record("1", "192.0.2.1", OURS)] {
        let records = [other, record("2", "192.0.2.2", OURS)];
        let evidence = known(&["192.0.2.2"], &[]);
        let plan =
            plan_record_changes(&records, &desired(&["192.0.2.7"]), &evidence).expect("a plan");
        assert_eq!(changes(&plan), [("2", Some("192.0.2.7"))], "{records:?}");
    }
}

#[test]
fn a_correct_record_is_only_taken_over_if_no_managed_one_remains() {
    let records = [record("1", "192.0.2.1", OURS), record("2", "192.0.2.7", "")];
    for (created, takes_over) in [(&["192.0.2.1"][..], true), (&[], false)] {
        let evidence = known(&["192.0.2.1"], created);
        let plan =
            plan_record_changes(&records, &desired(&["192.0.2.7"]), &evidence).expect("a plan");
        assert_eq!(plan.takes_over, takes_over);
    }
}

#[test]
fn a_named_owner_only_takes_over_a_single_record_and_its_mark_is_no_drift() {
    let owner = OwnerMark::of("x").expect("an owner");
    let mut wanted = DesiredRrSet { owner, ..desired(&["192.0.2.7"]) };
    wanted.attributes.comment = Some("dynflare:x".into());
    let records = [record("1", "192.0.2.7", ""), record("2", "192.0.2.1", "")];
    let plan = |records| plan_record_changes(records, &wanted, &known(&[], &[])).expect("a plan");

    assert!(!plan(&records).takes_over);
    let notes = plan(&records[..1]).notes;
    assert!(matches!(notes[..], [PlanNote::Satisfied(_), PlanNote::Adopted(_)]), "{notes:?}");
}

#[test]
fn the_spf_record_of_another_owner_is_a_conflict_also_next_to_a_managed_text() {
    let mut wanted = spf("192.0.2.7");
    wanted.values.push("\"hello\"".into());
    let records = [txt("1", "\"hello\"", OURS), txt("2", "\"v=spf1 -all\"", OTHERS)];
    let plan = plan_record_changes(&records, &wanted, &known(&[], &[]));
    assert_eq!(plan, Err(PlanRefusal::OnlyOne((&records[1]).into())));
}
