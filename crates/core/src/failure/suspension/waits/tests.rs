//! Tests of the table, row by row.

use super::*;
use crate::Timestamp;
use alloc::string::ToString;
use alloc::vec;

const START: Timestamp = Timestamp::from_secs(1_800_000_000);

fn address(host: u8) -> Vec<String> {
    vec![alloc::format!("203.0.113.{host}")]
}

fn wait_after(failure: &FailedAttempt, values: &[String], now: Timestamp) -> Option<Wait> {
    decide_wait(&WaitFacts { values, failure: Some(failure), now, ..WaitFacts::default() })
}

/// The waits in seconds, if the same values fail in these ways, each time as soon as they may.
fn waits(kinds: &[FailureKind]) -> Vec<u64> {
    let mut now = START;
    let mut last = None;
    let mut waits = Vec::new();
    for kind in kinds {
        let failure = FailedAttempt::new(*kind, &address(1), last.as_ref(), now);
        let end = wait_after(&failure, &address(1), now).and_then(Wait::until).unwrap_or(now);
        assert_eq!(wait_after(&failure, &address(1), end), None);

        waits.push(end.since(now).as_secs());
        now = if *kind == FailureKind::Outage { now.plus(10 * HOUR) } else { end };
        last = Some(failure);
    }
    waits
}

#[test]
fn a_refusal_of_a_write_only_provider_depends_on_its_reason_and_on_the_credentials() {
    use FailureKind::{Final, LastingRefusal, Refusal};

    for (refusal, never_worked, worked) in [
        (RefusalKind::Final, Final, Final),
        (RefusalKind::Explained, Final, LastingRefusal),
        (RefusalKind::Unexplained, LastingRefusal, Refusal),
    ] {
        let kinds = [false, true].map(|has_worked| FailureKind::of_refusal(refusal, has_worked));
        assert_eq!(kinds, [never_worked, worked], "{refusal:?}");
    }
}

#[test]
fn an_unknown_reply_is_only_an_outage_at_a_provider_that_can_be_read() {
    use FailureKind::{Outage, Refusal, UnknownReply};

    for class in FaultClass::ALL {
        let expected = match class.to_string().as_str() {
            "unavailable" | "unconfirmed" | "rate-limited" => [Outage, Outage, Outage],
            "unexpected" => [UnknownReply, Outage, Outage],
            "denied" => [UnknownReply, Outage, Refusal],
            _ => [UnknownReply, Refusal, Refusal],
        };
        let kinds = [
            FailureKind::at_write_only(class),
            FailureKind::at_readable(class, true),
            FailureKind::at_readable(class, false),
        ];
        assert_eq!(kinds, expected, "{class}");
    }
}

#[test]
fn a_wait_is_as_long_as_the_provider_has_been_refusing() {
    for kind in [FailureKind::Refusal, FailureKind::UnknownReply] {
        assert_eq!(waits(&[kind; 8]), [120, 120, 240, 480, 960, 1_920, 3_590, 3_590]);
    }
    assert_eq!(
        waits(&[FailureKind::LastingRefusal; 7]),
        [3_600, 3_600, 7_200, 14_400, 28_800, 43_190, 43_190]
    );
}

#[test]
fn an_outage_neither_starts_a_wait_nor_makes_the_next_one_longer() {
    use FailureKind::{Outage, Refusal};

    assert_eq!(waits(&[Outage, Outage, Refusal]), [0, 0, 120]);
    assert_eq!(waits(&[Refusal, Refusal, Outage, Outage, Refusal]), [120, 120, 0, 0, 240]);
}

#[test]
fn a_new_address_ends_a_wait_and_starts_with_the_shortest_one() {
    let first = FailedAttempt::new(FailureKind::Refusal, &address(1), None, START);
    let second = FailedAttempt::new(
        FailureKind::Refusal,
        &address(1),
        Some(&first),
        START.plus(Duration::from_mins(15)),
    );
    assert_eq!(
        wait_after(&second, &address(1), START.plus(Duration::from_secs(1000))),
        Some(Wait::Timed {
            until: START.plus(Duration::from_mins(30)),
            remaining: Duration::from_secs(800),
            reason: WaitReason::Failure
        })
    );
    assert_eq!(wait_after(&second, &address(2), START.plus(Duration::from_secs(1000))), None);

    let other = FailedAttempt::new(
        FailureKind::Refusal,
        &address(2),
        Some(&second),
        START.plus(Duration::from_secs(1000)),
    );
    assert_eq!(
        other.period(),
        Some(WaitPeriod {
            start: START.plus(Duration::from_secs(1000)),
            length: Duration::from_mins(2)
        })
    );
}

#[test]
fn an_attempt_knows_the_last_32_other_addresses_that_have_failed() {
    let after = |numbers: &[u8]| {
        let fail = |earlier: Option<FailedAttempt>, number: &u8| {
            Some(FailedAttempt::new(
                FailureKind::Outage,
                &address(*number),
                earlier.as_ref(),
                START,
            ))
        };
        numbers.iter().fold(None, fail).expect("an attempt").other_values
    };
    assert_eq!(after(&[1, 1]), [""; 0]);
    assert_eq!(after(&[1, 1, 2, 3, 3]), [address(2), address(1)].concat());

    let many: Vec<u8> = (1..=40).collect();
    assert_eq!(after(&many), (8..40).rev().flat_map(address).collect::<Vec<_>>());
}

#[test]
fn a_released_wait_ends_at_once_and_the_next_one_continues_to_grow() {
    let mut first = FailedAttempt::new(FailureKind::Refusal, &address(1), None, START);
    first.refused_for = 900;
    first.is_released = true;
    assert_eq!(wait_after(&first, &address(1), START), None);

    let next = FailedAttempt::new(
        FailureKind::Refusal,
        &address(1),
        Some(&first),
        START.plus(Duration::from_secs(100)),
    );
    assert_eq!(next.period().map(|period| period.length.as_secs()), Some(1_000));
}

#[test]
fn a_final_refusal_outlasts_time_and_new_addresses() {
    let failure = FailedAttempt::new(FailureKind::Final, &address(1), None, START);
    assert_eq!(wait_after(&failure, &address(2), Timestamp::MAX), Some(Wait::ForUser));
}

#[test]
fn the_waits_of_the_provider_also_hold_a_new_address_and_the_last_end_counts() {
    let failure = FailedAttempt::new(FailureKind::Refusal, &address(1), None, START);
    let period = |seconds| Some(WaitPeriod { start: START, length: Duration::from_secs(seconds) });

    for (host, requested, interval, expected) in [
        (2, 300, 0, Some((300, WaitReason::Requested))),
        (2, 0, 600, Some((600, WaitReason::MinimumInterval))),
        (2, 10, 10, None),
        (1, 30, 0, Some((120, WaitReason::Requested))),
        (1, 0, 600, Some((600, WaitReason::Failure))),
    ] {
        let wait = decide_wait(&WaitFacts {
            values: &address(host),
            requested: period(requested),
            minimum_interval: period(interval),
            failure: Some(&failure),
            now: START.plus(Duration::from_secs(10)),
        });
        let end_and_reason =
            wait.and_then(|wait| Some((wait.until()?.since(START).as_secs(), wait.reason()?)));
        assert_eq!(end_and_reason, expected, "{host}, {requested}, {interval}");
    }
}

#[test]
fn a_wait_that_began_while_the_clock_was_far_ahead_has_ended() {
    let failure = FailedAttempt::new(FailureKind::Refusal, &address(1), None, START);
    assert_eq!(wait_after(&failure, &address(1), START.minus(48 * HOUR)), None);
    assert!(wait_after(&failure, &address(1), START.minus(Duration::from_secs(5))).is_some());
}

#[test]
fn a_saved_time_that_is_a_year_ahead_does_not_prolong_a_wait() {
    let values = address(1);
    let a_year_ahead = START.plus(365 * 24 * HOUR);
    let period = Some(WaitPeriod { start: a_year_ahead, length: HOUR });
    let failure = FailedAttempt::new(FailureKind::Refusal, &values, None, a_year_ahead);
    let no_wait = WaitFacts { values: &values, now: START, ..WaitFacts::default() };

    for facts in [
        WaitFacts { requested: period, ..no_wait },
        WaitFacts { minimum_interval: period, ..no_wait },
        WaitFacts { failure: Some(&failure), ..no_wait },
    ] {
        assert!(decide_wait(&WaitFacts { now: a_year_ahead, ..facts }).is_some(), "{facts:?}");
        assert_eq!(decide_wait(&facts), None, "{facts:?}");
    }
}

#[test]
fn the_user_can_lift_the_wait_after_a_failure_and_only_other_waits_can_be_brief() {
    let timed = |reason, seconds| Wait::Timed {
        until: START.plus(Duration::from_secs(seconds)),
        remaining: Duration::from_secs(seconds),
        reason,
    };

    for (wait, can_be_lifted, is_brief) in [
        (Wait::ForUser, true, false),
        (timed(WaitReason::Failure, 5), true, false),
        (timed(WaitReason::Requested, 61), false, true),
        (timed(WaitReason::MinimumInterval, 62), false, false),
    ] {
        assert_eq!((wait.can_be_lifted(), wait.is_brief()), (can_be_lifted, is_brief), "{wait:?}");
    }
}
