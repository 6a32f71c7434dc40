//! Tests of each limit at its boundary.

use super::{SafetyLimits, SafetyRefusal, check, corrections, has_returned};
use crate::Timestamp;
use crate::name::DomainName;
use crate::plan::PlanEffect;
use crate::quorum;
use crate::record::{RecordType, RrSetKey};
use crate::saved_state::PastChange;
use alloc::borrow::ToOwned;
use alloc::string::{String, ToString};
use alloc::vec;
use alloc::vec::Vec;
use core::assert_matches;
use core::time::Duration;

const NOW: Timestamp = Timestamp::from_secs(1_800_000_000);
const A: &str = "198.51.100.1";
const B: &str = "198.51.100.2";
const C: &str = "198.51.100.3";

fn strings(values: &[&str]) -> Vec<String> {
    values.iter().map(ToString::to_string).collect()
}

fn effect(rtype: RecordType, removed: &[&str], added: &[&str]) -> PlanEffect {
    let deletions = removed.len().saturating_sub(added.len());
    let key = RrSetKey { name: DomainName::parse("www.example.org").expect("a name"), rtype };
    PlanEffect { key, added: strings(added), removed: strings(removed), deletions }
}

fn flip(from: &str, to: &str) -> PlanEffect {
    effect(RecordType::A, &[from], &[to])
}

fn past(at: Timestamp, from: &[&str], to: &[&str]) -> PastChange {
    PastChange { at, from: strings(from), to: strings(to) }
}

/// The default limits, with the documentation addresses allowed.
fn limits() -> SafetyLimits {
    let allow = ["198.51.100.0/24", "203.0.113.0/24", "2001:db8::/32"];
    SafetyLimits {
        allow: allow.iter().map(|block| block.parse().expect("a valid prefix")).collect(),
        ..SafetyLimits::default()
    }
}

#[test]
fn the_default_limits_are_as_documented() {
    let SafetyLimits { deletions, changes_per_hour, flap_window, allow, deny } =
        SafetyLimits::default();
    assert_eq!((deletions, changes_per_hour, flap_window.as_secs()), (1, 10, 900));
    assert!(allow.is_empty() && deny.is_empty());
}

#[test]
fn permits_an_ordinary_change() {
    assert_eq!(check(&flip(A, B), &[], NOW, &limits()), Ok(()));
    assert_eq!(check(&effect(RecordType::A, &[], &[]), &[], NOW, &limits()), Ok(()));
}

#[test]
fn refuses_addresses_that_are_not_public() {
    for (rtype, value) in
        [(RecordType::A, "10.0.0.1"), (RecordType::A, "104.18.0.0"), (RecordType::Aaaa, "fd00::1")]
    {
        let refusal = check(&effect(rtype, &[], &[value]), &[], NOW, &limits());
        let Err(SafetyRefusal::Address { address, why: quorum::AddressRefusal::Special(_) }) =
            refusal
        else {
            panic!("{value}: {refusal:?}")
        };
        assert_eq!(address.to_string(), value);
    }
    assert!(
        check(&flip(A, B), &[], NOW, &SafetyLimits::default()).is_err(),
        "documentation addresses are refused unless allowed"
    );
}

#[test]
fn refuses_a_set_with_one_invalid_address() {
    let effect = effect(RecordType::A, &[], &[A, B, "127.0.0.1"]);
    assert_matches!(check(&effect, &[], NOW, &limits()), Err(SafetyRefusal::Address { .. }));
}

#[test]
fn deny_has_priority_over_allow() {
    let block = "198.51.100.2/31".parse().expect("a valid prefix");
    let limits = SafetyLimits { deny: vec![block], ..limits() };
    let denied = SafetyRefusal::Address {
        address: B.parse().expect("an address"),
        why: quorum::AddressRefusal::Denied(block),
    };
    assert_eq!(check(&flip(A, B), &[], NOW, &limits), Err(denied));
    assert_eq!(check(&effect(RecordType::A, &[], &[A]), &[], NOW, &limits), Ok(()));
}

#[test]
fn permits_private_addresses_in_removed_values_and_texts() {
    assert_eq!(check(&flip("10.0.0.1", B), &[], NOW, &limits()), Ok(()));
    let text = effect(RecordType::Txt, &[], &["10.0.0.1"]);
    assert_eq!(check(&text, &[], NOW, &limits()), Ok(()));
}

#[test]
fn permits_one_deletion_by_default() {
    assert_eq!(check(&effect(RecordType::A, &[A], &[]), &[], NOW, &limits()), Ok(()));
    let two = effect(RecordType::A, &[A, B], &[]);
    assert_eq!(
        check(&two, &[], NOW, &limits()),
        Err(SafetyRefusal::Deletions { count: 2, limit: 1 })
    );
    assert_eq!(check(&two, &[], NOW, &SafetyLimits { deletions: 2, ..limits() }), Ok(()));
    let none = SafetyLimits { deletions: 0, ..limits() };
    let refusal = Err(SafetyRefusal::Deletions { count: 1, limit: 0 });
    assert_eq!(check(&effect(RecordType::A, &[A], &[]), &[], NOW, &none), refusal);
}

#[test]
fn replacing_a_whole_set_is_no_deletion() {
    let three = effect(RecordType::A, &[A, B, C], &["203.0.113.1", "203.0.113.2", "203.0.113.3"]);
    assert_eq!(check(&three, &[], NOW, &SafetyLimits { deletions: 0, ..limits() }), Ok(()));
}

#[test]
fn refuses_a_returning_value_until_the_window_ends() {
    let recent = [past(NOW, &[A], &[B])];
    for age in [0, 1, 899] {
        let flapping =
            SafetyRefusal::Flapping { value: A.to_owned(), wait: Duration::from_secs(900 - age) };
        assert_eq!(
            check(&flip(B, A), &recent, NOW.plus(Duration::from_secs(age)), &limits()),
            Err(flapping),
            "{age}"
        );
    }
    for age in [900, 901, 86_400] {
        assert_eq!(
            check(&flip(B, A), &recent, NOW.plus(Duration::from_secs(age)), &limits()),
            Ok(()),
            "{age}"
        );
    }
}

#[test]
fn a_change_to_a_third_address_is_no_flapping() {
    assert_eq!(
        check(&flip(B, C), &[past(NOW, &[A], &[B])], NOW.plus(Duration::from_secs(1)), &limits()),
        Ok(())
    );
}

#[test]
fn a_return_after_a_third_address_is_flapping() {
    let recent = [past(NOW, &[A], &[B]), past(NOW.plus(Duration::from_mins(1)), &[B], &[C])];
    assert_matches!(
        check(&flip(C, A), &recent, NOW.plus(Duration::from_mins(2)), &limits()),
        Err(SafetyRefusal::Flapping { wait, .. }) if wait.as_secs() == 780
    );
}

#[test]
fn the_window_starts_with_the_last_removal_of_the_value() {
    let recent = [
        past(NOW, &[A], &[B]),
        past(NOW.plus(Duration::from_secs(1000)), &[B], &[A]),
        past(NOW.plus(Duration::from_secs(2000)), &[A], &[B]),
    ];
    let refusal =
        Err(SafetyRefusal::Flapping { value: A.to_owned(), wait: Duration::from_secs(800) });
    assert_eq!(check(&flip(B, A), &recent, NOW.plus(Duration::from_mins(35)), &limits()), refusal);
}

#[test]
fn repeating_a_change_that_was_reverted_is_no_flapping() {
    assert_eq!(
        check(&flip(A, B), &[past(NOW, &[A], &[B])], NOW.plus(Duration::from_secs(1)), &limits()),
        Ok(())
    );
}

#[test]
fn never_delays_adding_a_deleted_value_again() {
    // The value was deleted because there was no address. Now the address is back, and waiting
    // would leave the name without one.
    let recent = [past(NOW, &[A], &[])];
    assert_eq!(
        check(
            &effect(RecordType::A, &[], &[A]),
            &recent,
            NOW.plus(Duration::from_secs(1)),
            &limits()
        ),
        Ok(())
    );
}

#[test]
fn only_a_recent_return_as_the_last_replacement_is_part_of_an_alternation() {
    let (away, back) =
        (past(NOW, &[A], &[B]), past(NOW.plus(Duration::from_secs(899)), &[B], &[A]));
    for (recent, expected) in [
        (vec![], false),
        (vec![away.clone()], false),
        (vec![away.clone(), back.clone()], true),
        (vec![away.clone(), past(NOW.plus(Duration::from_mins(15)), &[B], &[A])], false),
        (vec![away.clone(), back.clone(), past(NOW.plus(Duration::from_mins(15)), &[], &[])], true),
        (vec![away.clone(), back, past(NOW.plus(Duration::from_mins(15)), &[A], &[C])], false),
        (
            vec![
                away,
                past(NOW.plus(Duration::from_secs(1)), &[B], &[C]),
                past(NOW.plus(Duration::from_secs(2)), &[C], &[A]),
            ],
            true,
        ),
        (vec![past(NOW, &[A], &[]), past(NOW.plus(Duration::from_secs(1)), &[], &[A])], false),
    ] {
        assert_eq!(
            has_returned(RecordType::A, &recent, Duration::from_mins(15)),
            expected,
            "{recent:?}"
        );
    }
}

#[test]
fn flap_detection_can_be_disabled() {
    let limits = SafetyLimits { flap_window: Duration::ZERO, ..limits() };
    assert_eq!(check(&flip(B, A), &[past(NOW, &[A], &[B])], NOW, &limits), Ok(()));
}

#[test]
fn alternating_sources_cause_at_most_one_change() {
    let mut recent: Vec<PastChange> = vec![];
    let mut current = A;
    for cycle in 0..10 {
        let now = NOW.plus(Duration::from_secs(cycle * 60));
        let address = if cycle % 2 == 0 { B } else { A };
        if address != current && check(&flip(current, address), &recent, now, &limits()).is_ok() {
            recent.push(past(now, &[current], &[address]));
            current = address;
        }
    }
    assert_eq!(recent.len(), 1);
}

#[test]
fn permits_ten_changes_in_an_hour() {
    let made = |count: u64| {
        (0..count).map(|at| past(NOW.plus(Duration::from_secs(at)), &[A], &[B])).collect::<Vec<_>>()
    };
    assert_eq!(check(&flip(B, C), &made(9), NOW.plus(Duration::from_secs(100)), &limits()), Ok(()));
    let refusal = Err(SafetyRefusal::Rate { limit: 10, wait: Duration::from_secs(3500) });
    assert_eq!(
        check(&flip(B, C), &made(10), NOW.plus(Duration::from_secs(100)), &limits()),
        refusal
    );
    assert_eq!(
        check(&flip(B, C), &made(10), NOW.plus(Duration::from_secs(3599)), &limits()),
        Err(SafetyRefusal::Rate { limit: 10, wait: Duration::from_secs(1) })
    );
    assert_eq!(check(&flip(B, C), &made(10), NOW.plus(Duration::from_hours(1)), &limits()), Ok(()));
}

#[test]
fn above_the_limit_waits_until_enough_changes_are_old() {
    let recent: Vec<_> =
        (0..12).map(|at| past(NOW.plus(Duration::from_secs(at * 10)), &[A], &[B])).collect();
    let now = NOW.plus(Duration::from_secs(200));
    let Err(SafetyRefusal::Rate { wait, .. }) = check(&flip(B, C), &recent, now, &limits()) else {
        panic!("the change is refused")
    };
    assert!(
        check(
            &flip(B, C),
            &recent,
            now.plus(wait.saturating_sub(Duration::from_secs(1))),
            &limits()
        )
        .is_err()
    );
    assert_eq!(check(&flip(B, C), &recent, now.plus(wait), &limits()), Ok(()));
}

#[test]
fn a_rate_limit_of_zero_refuses_all_changes() {
    let none = SafetyLimits { changes_per_hour: 0, ..limits() };
    assert_eq!(
        check(&flip(A, B), &[], NOW, &none),
        Err(SafetyRefusal::Rate { limit: 0, wait: Duration::from_hours(1) })
    );
}

#[test]
fn a_clock_set_back_does_not_block_changes_forever() {
    let year = 365 * 86_400;
    let ahead: Vec<_> =
        (0..20).map(|at| past(NOW.plus(Duration::from_secs(year + at)), &[B], &[A])).collect();
    assert_eq!(check(&flip(A, B), &ahead, NOW, &limits()), Ok(()));
    let step = [past(NOW.plus(Duration::from_secs(5)), &[B], &[A])];
    assert_matches!(
        check(&flip(A, B), &step, NOW, &limits()),
        Err(SafetyRefusal::Flapping { wait, .. }) if wait.as_secs() == 895
    );
    assert_eq!(check(&flip(A, B), &[past(Timestamp::EPOCH, &[B], &[A])], NOW, &limits()), Ok(()));
    assert_eq!(
        check(&flip(A, B), &[past(Timestamp::MAX, &[B], &[A])], Timestamp::EPOCH, &limits()),
        Ok(())
    );
}

#[test]
fn reports_problems_that_need_the_user_first() {
    let recent: Vec<_> =
        (0..10).map(|at| past(NOW.plus(Duration::from_secs(at)), &["10.0.0.1"], &[B])).collect();
    let bad = effect(RecordType::A, &[A, B, C], &["10.0.0.1"]);
    assert_matches!(
        check(&bad, &recent, NOW.plus(Duration::from_secs(10)), &limits()),
        Err(SafetyRefusal::Address { .. })
    );
    let many = effect(RecordType::A, &[A, B], &[]);
    assert_matches!(
        check(&many, &recent, NOW.plus(Duration::from_secs(10)), &limits()),
        Err(SafetyRefusal::Deletions { .. })
    );
}

#[test]
fn withdrawing_may_delete_all_values_of_the_template() {
    let all = effect(RecordType::A, &[A, B], &[]);
    assert_matches!(
        check(&all, &[], NOW, &limits().for_record_deletion(1)),
        Err(SafetyRefusal::Deletions { .. })
    );
    assert_eq!(check(&all, &[], NOW, &limits().for_record_deletion(2)), Ok(()));
    let none = SafetyLimits { deletions: 0, ..limits() };
    let single = effect(RecordType::A, &[A], &[]);
    let refusal = Err(SafetyRefusal::Deletions { count: 1, limit: 0 });
    assert_eq!(
        check(&single, &[], NOW, &none.for_record_deletion(1)),
        refusal,
        "a limit of 0 also applies when a record is withdrawn"
    );
}

#[test]
fn a_correction_writes_the_values_of_the_change_before_it_and_counts_for_an_hour() {
    for (first, second, age, expected) in
        [(&[A][..], &[A][..], 3599, 1), (&[A], &[A], 3600, 0), (&[A], &[B], 0, 0), (&[], &[], 0, 0)]
    {
        let recent = [past(NOW, &[C], first), past(NOW, &[C], second)];
        assert_eq!(
            corrections(&recent, NOW.plus(Duration::from_secs(age))).count(),
            expected,
            "{recent:?} {age}"
        );
    }
}

#[test]
fn only_a_refusal_that_ends_by_itself_has_a_wait() {
    assert_eq!(
        SafetyRefusal::Rate { limit: 1, wait: Duration::from_secs(5) }.wait(),
        Some(Duration::from_secs(5))
    );
    assert_eq!(SafetyRefusal::Deletions { count: 2, limit: 1 }.wait(), None);
}
