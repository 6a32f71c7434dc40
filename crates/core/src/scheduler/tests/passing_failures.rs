//! Tests of failures that end by themselves or through another process, and of their notifications.

use super::super::{
    AttemptOutcome, DaemonEvent, IncidentNotification, ReadPolicy, RegularSchedule, RoundCause,
    RoundReport, RoundTrigger, Scheduler, SchedulerAction, SchedulerTiming, WaitOutcome,
};
use super::{FOR_USER, new_scheduler, now, report, settled, timing, wants};
use crate::Timestamp;
use crate::failure::incident::Incidents;
use crate::failure::suspension::waits::{Wait, WaitReason};
use crate::fault::FaultClass;
use alloc::vec;
use alloc::vec::Vec;
use core::time::Duration;

fn kicked(
    scheduler: &mut Scheduler,
    seconds: u64,
    outcomes: &[AttemptOutcome],
) -> Vec<SchedulerAction> {
    scheduler.handle_event(now(seconds), DaemonEvent::Noticed(RoundTrigger::Kick));
    scheduler.handle_event(now(seconds + 1), report(outcomes, "203.0.113.7"))
}

fn of_first(outcome: AttemptOutcome) -> DaemonEvent {
    DaemonEvent::RoundEnded(RoundReport { endings: vec![(0, outcome)], agreed: Vec::new() })
}

#[test]
fn a_record_updated_by_another_process_is_checked_at_once() {
    for class in [FaultClass::Barred, FaultClass::Denied] {
        let mut scheduler = settled();
        kicked(
            &mut scheduler,
            10,
            &[AttemptOutcome::Failed(class, FOR_USER), AttemptOutcome::Right],
        );
        assert!(scheduler.has_suspended_record());
        let before = scheduler.next_try(0);

        let mut incidents = Incidents::default();
        let incident = scheduler.incident(0).expect("the record fails");
        incidents.note(
            &scheduler.settings().records[0].place,
            incident,
            "refused",
            Timestamp::from_secs(1_000_011),
        );
        scheduler.sync_incidents(&incidents, now(20));
        assert_eq!(scheduler.next_try(0), before, "no other process has found it up to date");

        scheduler.sync_incidents(&Incidents::default(), now(20));
        let again = SchedulerAction::Round {
            records: vec![(0, ReadPolicy::Always)],
            cause: RoundCause::Retry,
        };
        assert_eq!(scheduler.handle_event(now(20), DaemonEvent::Tick), [again], "{class}");
        assert_eq!(
            scheduler.handle_event(now(21), of_first(AttemptOutcome::AsBefore)),
            [],
            "the other process has reported the recovery"
        );
        assert_eq!(
            (scheduler.is_up_to_date(0), scheduler.has_suspended_record()),
            (Some(true), false)
        );
    }
}

#[test]
fn a_record_that_only_another_process_can_update_is_only_retried_once() {
    let mut scheduler = settled();
    kicked(
        &mut scheduler,
        10,
        &[AttemptOutcome::Failed(FaultClass::Barred, FOR_USER), AttemptOutcome::Right],
    );

    scheduler.sync_incidents(&Incidents::default(), now(20));
    assert_eq!(scheduler.handle_event(now(20), DaemonEvent::Tick).len(), 1);
    scheduler.handle_event(now(21), of_first(AttemptOutcome::Failed(FaultClass::Barred, FOR_USER)));

    scheduler.sync_incidents(&Incidents::default(), now(30));
    assert_eq!(scheduler.next_try(0), None);
}

#[test]
fn a_record_without_an_address_recovers_when_there_is_one_again() {
    let mut scheduler = settled();
    let denied = AttemptOutcome::Failed(FaultClass::Denied, FOR_USER);
    assert_eq!(kicked(&mut scheduler, 10, &[denied, denied]).len(), 2);
    let recovered = |record| {
        SchedulerAction::Tell(IncidentNotification::Recovered {
            record,
            since: Timestamp::from_secs(1_000_011),
        })
    };
    assert_eq!(
        kicked(&mut scheduler, 12, &[AttemptOutcome::LeftOver, AttemptOutcome::Absent]),
        [recovered(1)]
    );
    assert_eq!((scheduler.is_up_to_date(0), scheduler.failures(0)), (Some(true), 0));
    assert_eq!(
        scheduler.last_healthy(),
        Some(Timestamp::from_secs(1_000_013)),
        "the user has configured that it is kept"
    );
    assert_eq!(
        kicked(&mut scheduler, 14, &[AttemptOutcome::Right, AttemptOutcome::Right]),
        [recovered(0)]
    );
}

#[test]
fn a_temporary_safety_refusal_is_reported_after_an_hour() {
    let mut scheduler = settled();
    let held = AttemptOutcome::Guarded(Some(Duration::from_secs(600)));
    let mut notifications = Vec::new();
    for minute in (10..=90).step_by(10) {
        let actions = kicked(&mut scheduler, minute * 60, &[held, AttemptOutcome::Right]);
        notifications.extend(actions.into_iter().map(|action| (minute, action)));
    }
    let failing = IncidentNotification::Failing {
        record: 0,
        times: 7,
        since: Timestamp::from_secs(1_000_601),
    };
    assert_eq!(notifications, [(70, SchedulerAction::Tell(failing))]);
    let for_ever =
        kicked(&mut scheduler, 6_000, &[AttemptOutcome::Guarded(None), AttemptOutcome::Right]);
    assert_eq!(for_ever, [SchedulerAction::Tell(IncidentNotification::Refused { record: 0 })]);
}

#[test]
fn single_runs_that_only_wait_cause_an_alarm_after_five_minutes() {
    let wait = Wait::Timed {
        until: Timestamp::from_secs(1_001_800),
        remaining: Duration::from_mins(30),
        reason: WaitReason::Requested,
    };
    let mut incidents = Incidents::default();

    let has_alarm = [0, 60, 120, 299, 300].map(|seconds| {
        let at = now(seconds);
        let mut scheduler = new_scheduler().with_incidents(&incidents, at).for_single_run();
        scheduler.handle_event(at, DaemonEvent::Tick);
        let wait = if seconds > 0 { WaitOutcome::Held(wait) } else { WaitOutcome::OUTAGE };
        let failed = [AttemptOutcome::Failed(FaultClass::Unavailable, wait), AttemptOutcome::Right];
        let actions = scheduler.handle_event(at, report(&failed, "203.0.113.7"));

        let incident = scheduler.incident(0).expect("the record fails");
        incidents.note(&scheduler.settings().records[0].place, incident, "", at.wall);
        actions.iter().any(|action| matches!(action, SchedulerAction::Tell(_)))
    });
    assert_eq!(has_alarm, [false, false, false, false, true]);
}

#[test]
fn a_regular_round_is_the_next_attempt_after_an_outage_but_not_after_a_safety_refusal() {
    let outage = AttemptOutcome::Failed(FaultClass::Unavailable, WaitOutcome::OUTAGE);
    let guarded = AttemptOutcome::Guarded(Some(Duration::from_secs(200)));

    for (outcome, is_regular) in [(outage, true), (guarded, false)] {
        let regular = RegularSchedule::Every(Duration::from_secs(10));
        let mut scheduler =
            Scheduler::new(wants(SchedulerTiming { regular, ..timing() }), now(0), 1);
        for seconds in 0..20 {
            kicked(&mut scheduler, seconds * 2, &[outcome, AttemptOutcome::Right]);
        }

        let (next_round, cause) = scheduler.next_round().expect("a round is planned");
        assert_eq!(cause, RoundCause::Schedule);
        assert_eq!(scheduler.next_try(0) == Some(next_round), is_regular, "{outcome:?}");
    }
}
