//! Tests of the attempts during an outage and after its end.

use super::*;
use crate::Timestamp;

const DOWN: AttemptOutcome = AttemptOutcome::Failed(FaultClass::Unavailable, WaitOutcome::OUTAGE);

/// A scheduler for two records of one account, during the first round.
fn started(seed: u64) -> Scheduler {
    let records = vec![want("one", "a.example.org"), want("one", "b.example.org")];
    let timing = SchedulerTiming { regular: RegularSchedule::EventsOnly, ..timing() };
    let mut scheduler = Scheduler::new(SchedulerSettings { records, timing }, now(0), seed);
    scheduler.handle_event(now(0), DaemonEvent::Tick);
    scheduler
}

/// The end of a round that only included one record.
fn ended(record: usize, outcome: AttemptOutcome) -> DaemonEvent {
    DaemonEvent::RoundEnded(RoundReport { endings: vec![(record, outcome)], agreed: Vec::new() })
}

#[test]
fn records_that_fail_together_are_retried_together() {
    for seed in 0..50 {
        for outcome in [DOWN, AttemptOutcome::NotAgreed] {
            let mut scheduler = started(seed);
            scheduler.handle_event(now(1), report(&[outcome; 2], "203.0.113.7"));
            for _ in 0..5 {
                let due = scheduler.next_try(0).expect("a retry is planned");
                assert_eq!(scheduler.next_try(1), Some(due), "{outcome:?} with seed {seed}");
                let at = CurrentTime { at: due, wall: Timestamp::from_secs(1_000_000) };
                assert_eq!(
                    scheduler.handle_event(at, DaemonEvent::Tick),
                    [round(ReadPolicy::Always, RoundCause::Retry)]
                );
                scheduler.handle_event(at, report(&[outcome; 2], "203.0.113.7"));
            }
        }
    }
}

/// A scheduler in which the first record has failed often, so that its next attempt is minutes
/// away, and the second one only once. Returns it with the time of this failure.
fn long_and_short_failure(first: AttemptOutcome, second: AttemptOutcome) -> (Scheduler, u64) {
    let mut scheduler = started(1);
    let mut at = 1;
    for _ in 0..12 {
        scheduler.handle_event(now(at), report(&[first, AttemptOutcome::Right], "203.0.113.7"));
        at += 400;
        scheduler.handle_event(now(at), DaemonEvent::Noticed(RoundTrigger::Kick));
    }
    scheduler.handle_event(now(at), report(&[first, second], "203.0.113.7"));
    let (long, short) = (scheduler.next_try(0), scheduler.next_try(1));
    assert!(long > Some(now(at + 60).at) && short <= long, "{long:?}, {short:?}");
    (scheduler, at)
}

#[test]
fn a_permanent_problem_after_a_reported_outage_is_reported_once() {
    let denied = AttemptOutcome::Failed(FaultClass::Denied, FOR_USER);
    let limited = AttemptOutcome::Failed(FaultClass::RateLimited, WaitOutcome::OUTAGE);
    let mut scheduler = started(1);
    let mut notifications = Vec::new();
    for (number, outcome) in
        [DOWN, DOWN, DOWN, limited, denied, denied, DOWN, denied].into_iter().enumerate()
    {
        let at = now(1 + number as u64 * 400);
        let mut actions =
            scheduler.handle_event(at, report(&[outcome, AttemptOutcome::Right], "203.0.113.7"));
        actions.retain(|action| matches!(action, SchedulerAction::Tell(_)));
        notifications.push(actions);
        scheduler.handle_event(at, DaemonEvent::Noticed(RoundTrigger::Kick));
    }
    let failing = IncidentNotification::Failing {
        record: 0,
        times: 3,
        since: Timestamp::from_secs(1_000_001),
    };
    let mut expected = vec![Vec::new(); 8];
    expected[2].push(SchedulerAction::Tell(failing));
    expected[4].push(SchedulerAction::Tell(IncidentNotification::Refused { record: 0 }));
    assert_eq!(notifications, expected);
}

#[test]
fn if_an_account_works_again_its_other_records_are_processed_at_once() {
    let (mut scheduler, failed) = long_and_short_failure(DOWN, DOWN);
    // The second record is retried alone until the account works again.
    let mut at = failed;
    while at < failed + 10 {
        at = scheduler.next_try(1).expect("a retry is planned").millis().div_ceil(1_000);
        scheduler.handle_event(now(at), DaemonEvent::Tick);
        if at < failed + 10 {
            scheduler.handle_event(now(at), ended(1, DOWN));
        }
    }
    let other =
        SchedulerAction::Round { records: vec![(0, ReadPolicy::Always)], cause: RoundCause::Retry };
    assert_eq!(scheduler.handle_event(now(at), ended(1, AttemptOutcome::Changed)), [other]);
}

#[test]
fn a_recovery_does_not_cause_attempts_in_quick_succession() {
    let (mut scheduler, failed) = long_and_short_failure(DOWN, DOWN);
    let at = scheduler.next_try(1).expect("a retry is planned").millis().div_ceil(1_000);
    scheduler.handle_event(now(at), DaemonEvent::Tick);
    assert_eq!(scheduler.handle_event(now(at), ended(1, AttemptOutcome::Changed)), []);
    assert_eq!(scheduler.next_try(0), Some(now(failed + 10).at));
}

#[test]
fn a_recovery_does_not_affect_records_that_fail_for_another_reason() {
    // The first record waits beyond the end of the test.
    let wait = waiting_from(10_000);
    for outcome in [
        AttemptOutcome::Refused(wait),
        AttemptOutcome::Failed(FaultClass::RateLimited, WaitOutcome::OUTAGE),
        AttemptOutcome::Failed(FaultClass::Denied, wait),
        AttemptOutcome::Failed(FaultClass::Invalid, wait),
    ] {
        let (mut scheduler, _) = long_and_short_failure(outcome, DOWN);
        let before = scheduler.next_try(0);
        let at = scheduler.next_try(1).expect("a retry is planned").millis().div_ceil(1_000);
        scheduler.handle_event(now(at), DaemonEvent::Tick);
        scheduler.handle_event(now(at), ended(1, AttemptOutcome::Changed));
        assert_eq!(scheduler.next_try(0), before, "{outcome:?}");
    }
}
