//! Tests of the scheduler, one situation each. The tests in `tests/walk` use random events.

use super::*;
use crate::Timestamp;
use crate::address::Family;
use crate::desired::record_policy::CleanupPolicy;
use crate::failure::incident::{Incident, Incidents, SentNotification};
use crate::failure::suspension::waits::{Wait, WaitReason};
use crate::fault::FaultClass;
use crate::name::DomainName;
use crate::quorum::Opinion;
use crate::record::{AccountRrSetKey, RecordType, RrSetKey};
use alloc::borrow::ToOwned;
use alloc::boxed::Box;
use alloc::string::String;
use alloc::vec;
use core::assert_matches;
use core::net::IpAddr;
use core::time::Duration;

mod broken_ipv6;
mod passing_failures;
mod recovery;
mod replicas;
mod second_alarm;

const MINUTES_5: Duration = Duration::from_secs(300);

/// A failure after which the record waits until the user acts.
const FOR_USER: WaitOutcome = WaitOutcome::Failed(Some(Wait::ForUser));

/// A wait of five minutes after a failure at this time.
fn waiting_from(seconds: u64) -> WaitOutcome {
    let until = now(seconds).wall.plus(Duration::from_mins(5));
    WaitOutcome::Failed(Some(Wait::Timed {
        until,
        remaining: Duration::from_mins(5),
        reason: WaitReason::Failure,
    }))
}

fn now(seconds: u64) -> CurrentTime {
    CurrentTime {
        at: MonotonicTime::from_millis(seconds * 1_000),
        wall: Timestamp::from_secs(1_000_000 + seconds),
    }
}

fn line() -> DetectionPath {
    DetectionPath { family: Family::V4, uplink: None }
}

fn want(account: &str, name: &str) -> ScheduledRecord {
    let key = RrSetKey { name: DomainName::parse(name).expect("a name"), rtype: RecordType::A };
    ScheduledRecord {
        place: AccountRrSetKey { account: account.to_owned(), key },
        lines: [line()].into(),
        together: false,
    }
}

fn timing() -> SchedulerTiming {
    SchedulerTiming {
        regular: RegularSchedule::Every(MINUTES_5),
        audit: Duration::from_secs(3_600),
        sentinel: Some(Duration::from_secs(30)),
        failing_after: 3,
        on_stop: CleanupPolicy::Keep,
    }
}

fn wants(timing: SchedulerTiming) -> SchedulerSettings {
    SchedulerSettings {
        records: vec![want("one", "a.example.org"), want("other", "b.example.org")],
        timing,
    }
}

fn new_scheduler() -> Scheduler {
    Scheduler::new(wants(timing()), now(0), 1)
}

fn ip(text: &str) -> IpAddr {
    text.parse().expect("an address")
}

fn report(outcomes: &[AttemptOutcome], address: &str) -> DaemonEvent {
    DaemonEvent::RoundEnded(RoundReport {
        endings: outcomes.iter().copied().enumerate().collect(),
        agreed: vec![(line(), Opinion::Address(ip(address)))],
    })
}

fn round(policy: ReadPolicy, cause: RoundCause) -> SchedulerAction {
    SchedulerAction::Round { records: vec![(0, policy), (1, policy)], cause }
}

#[test]
fn a_daemon_without_records_stays_healthy_when_a_reload_adds_some() {
    let mut scheduler =
        Scheduler::new(SchedulerSettings { records: vec![], timing: timing() }, now(0), 1);
    scheduler.handle_event(now(90_000), DaemonEvent::ConfigChanged);
    assert_eq!(scheduler.handle_event(now(90_005), DaemonEvent::Tick), [SchedulerAction::Load]);
    scheduler.handle_event(now(90_006), DaemonEvent::Loaded(Ok(Box::new(wants(timing())))));
    assert!(scheduler.healthy_until() > now(90_006).wall);
}

/// A scheduler after a successful first round.
fn settled() -> Scheduler {
    let mut scheduler = new_scheduler();
    assert_eq!(
        scheduler.handle_event(now(0), DaemonEvent::Tick),
        [round(ReadPolicy::Always, RoundCause::Start)]
    );
    assert_eq!(
        scheduler.handle_event(
            now(1),
            report(&[AttemptOutcome::Right, AttemptOutcome::Changed], "203.0.113.7")
        ),
        []
    );
    scheduler
}

#[test]
fn the_first_event_starts_a_round_and_the_next_follows_after_an_interval() {
    let mut scheduler = settled();
    let (at, cause) = scheduler.next_round().expect("a round is planned");
    assert_eq!(cause, RoundCause::Schedule);
    assert!((261_000..=291_000).contains(&at.millis()), "{at:?}");
    assert_eq!(
        scheduler.next_wake_up(),
        Some(MonotonicTime::from_millis(30_000)),
        "the single source is asked before that"
    );
    assert_eq!(scheduler.handle_event(now(30), DaemonEvent::Tick), [SchedulerAction::Ask(line())]);
    assert_eq!(
        scheduler.handle_event(now(292), DaemonEvent::Tick),
        [round(ReadPolicy::IfChanged, RoundCause::Schedule)]
    );
}

#[test]
fn a_record_without_an_address_is_only_read_once_per_audit_interval() {
    for outcome in [AttemptOutcome::Absent, AttemptOutcome::LeftOver] {
        let mut scheduler =
            Scheduler::new(wants(SchedulerTiming { sentinel: None, ..timing() }), now(0), 1);
        let mut reads = Vec::new();
        for at in (0..8_400).step_by(400) {
            let actions = scheduler.handle_event(now(at), DaemonEvent::Tick);
            if actions != [round(ReadPolicy::IfChanged, RoundCause::Schedule)] {
                reads.push(at);
            }
            scheduler.handle_event(now(at), report(&[outcome; 2], "203.0.113.7"));
        }
        assert_eq!(reads, [0, 3_600, 7_200], "{outcome:?}");
    }
}

#[test]
fn only_a_different_reported_address_starts_a_round() {
    let mut scheduler = settled();
    assert_eq!(scheduler.handle_event(now(30), DaemonEvent::Tick), [SchedulerAction::Ask(line())]);
    assert_eq!(
        scheduler.handle_event(now(31), DaemonEvent::Sighted(line(), Some(ip("203.0.113.7")))),
        []
    );
    assert_eq!(scheduler.handle_event(now(31), DaemonEvent::Sighted(line(), None)), []);
    let other = || DaemonEvent::Sighted(line(), Some(ip("203.0.113.8")));
    assert_eq!(
        scheduler.handle_event(now(32), other()),
        [round(ReadPolicy::Always, RoundCause::Sentinel)]
    );
    assert!(scheduler.expects_new_address(RoundCause::Sentinel));
    // The quorum did not accept this address, so it is ignored for a while.
    scheduler.handle_event(
        now(33),
        report(&[AttemptOutcome::AsBefore, AttemptOutcome::AsBefore], "203.0.113.7"),
    );
    assert_eq!(scheduler.handle_event(now(34), other()), []);
    assert_eq!(
        scheduler.handle_event(now(50), other()),
        [round(ReadPolicy::Always, RoundCause::Sentinel)]
    );
    assert!(!scheduler.expects_new_address(RoundCause::Sentinel));
}

#[test]
fn a_repeated_wrong_address_does_not_delay_a_new_one() {
    for seed in 0..50 {
        let mut scheduler = Scheduler::new(wants(timing()), now(0), seed);
        scheduler.handle_event(now(0), DaemonEvent::Tick);
        scheduler.handle_event(
            now(1),
            report(&[AttemptOutcome::Right, AttemptOutcome::Changed], "203.0.113.7"),
        );
        for half_minute in 1..=17 {
            scheduler.handle_event(
                now(half_minute * 30),
                DaemonEvent::Sighted(line(), Some(ip("198.51.100.66"))),
            );
            scheduler.handle_event(
                now(half_minute * 30 + 1),
                report(&[AttemptOutcome::AsBefore, AttemptOutcome::AsBefore], "203.0.113.7"),
            );
        }
        let changed =
            scheduler.handle_event(now(512), DaemonEvent::Sighted(line(), Some(ip("203.0.113.9"))));
        assert_eq!(changed, [round(ReadPolicy::Always, RoundCause::Sentinel)], "seed {seed}");
        assert!(scheduler.expects_new_address(RoundCause::Sentinel));
    }
}

#[test]
fn a_new_address_found_by_a_retry_affects_the_other_records() {
    let mut scheduler = settled();
    scheduler.handle_event(now(10), DaemonEvent::Noticed(RoundTrigger::Kick));
    let down = AttemptOutcome::Failed(FaultClass::Unavailable, WaitOutcome::OUTAGE);
    scheduler.handle_event(now(11), report(&[AttemptOutcome::Right, down], "203.0.113.7"));
    let retry =
        SchedulerAction::Round { records: vec![(1, ReadPolicy::Always)], cause: RoundCause::Retry };
    assert_eq!(scheduler.handle_event(now(13), DaemonEvent::Tick), [retry]);
    let found = |outcome, address| {
        let agreed = vec![(line(), Opinion::Address(ip(address)))];
        DaemonEvent::RoundEnded(RoundReport { endings: vec![(1, outcome)], agreed })
    };
    assert_eq!(
        scheduler.handle_event(now(14), found(down, "203.0.113.8")),
        [round(ReadPolicy::Always, RoundCause::Address)]
    );
}

#[test]
fn records_set_by_one_request_are_retried_together() {
    let of = |rtype| {
        let mut scheduled = ScheduledRecord { together: true, ..want("one", "a.example.org") };
        scheduled.place.key.rtype = rtype;
        scheduled
    };
    let records = vec![of(RecordType::A), of(RecordType::Aaaa), want("one", "b.example.org")];
    let mut scheduler = Scheduler::new(SchedulerSettings { records, timing: timing() }, now(0), 1);
    scheduler.handle_event(now(0), DaemonEvent::Tick);
    scheduler.handle_event(now(1), report(&[AttemptOutcome::NotAgreed; 3], "203.0.113.7"));
    let first = scheduler.next_try(0).min(scheduler.next_try(1)).expect("retries are planned");
    let actions = scheduler.handle_event(
        CurrentTime { at: first, wall: Timestamp::from_secs(1_000_002) },
        DaemonEvent::Tick,
    );
    let [SchedulerAction::Round { records, cause: RoundCause::Retry }] = &actions[..] else {
        panic!("{actions:?}")
    };
    assert!(
        records.starts_with(&[(0, ReadPolicy::Always), (1, ReadPolicy::Always)]),
        "{records:?}"
    );
}

#[test]
fn interface_changes_are_combined_before_a_round_starts() {
    let mut scheduler = settled();
    let at = |millis: u64| CurrentTime {
        at: MonotonicTime::from_millis(millis),
        wall: Timestamp::from_secs(1_000_000),
    };
    assert_eq!(
        scheduler.handle_event(at(10_000), DaemonEvent::Noticed(RoundTrigger::Interfaces)),
        []
    );
    assert_eq!(
        scheduler.handle_event(at(10_050), DaemonEvent::Noticed(RoundTrigger::Interfaces)),
        []
    );
    assert_eq!(scheduler.next_wake_up(), Some(MonotonicTime::from_millis(10_150)));
    assert_eq!(
        scheduler.handle_event(at(10_150), DaemonEvent::Tick),
        [round(ReadPolicy::Always, RoundCause::Interfaces)]
    );
}

#[test]
fn a_change_during_a_round_interrupts_it_and_starts_another() {
    let mut scheduler = settled();
    scheduler.handle_event(now(10), DaemonEvent::Noticed(RoundTrigger::Router(None)));
    assert_eq!(
        scheduler.handle_event(now(11), DaemonEvent::Noticed(RoundTrigger::Resumed)),
        [SchedulerAction::StopAsking]
    );
    assert_eq!(
        scheduler.handle_event(
            now(11),
            report(&[AttemptOutcome::NotAgreed, AttemptOutcome::NotAgreed], "203.0.113.7")
        ),
        [round(ReadPolicy::Always, RoundCause::Resumed)]
    );
    assert_eq!(scheduler.failures(0), 0, "an interruption is no failure");
}

#[test]
fn a_slow_provider_does_not_delay_others_and_is_retried_after_its_answer() {
    let mut scheduler = settled();
    scheduler.handle_event(now(10), DaemonEvent::Noticed(RoundTrigger::Kick));
    assert_eq!(
        scheduler.handle_event(
            now(11),
            report(&[AttemptOutcome::Unanswered, AttemptOutcome::Changed], "203.0.113.8")
        ),
        []
    );
    let other = || SchedulerAction::Round {
        records: vec![(1, ReadPolicy::Always)],
        cause: RoundCause::Kick,
    };
    assert_eq!(
        scheduler.handle_event(now(12), DaemonEvent::Noticed(RoundTrigger::Kick)),
        [other()]
    );
    let changed = vec![(line(), Opinion::Address(ip("203.0.113.9")))];
    scheduler.handle_event(
        now(13),
        DaemonEvent::RoundEnded(RoundReport {
            endings: vec![(1, AttemptOutcome::Changed)],
            agreed: changed,
        }),
    );
    let missed =
        SchedulerAction::Round { records: vec![(0, ReadPolicy::Always)], cause: RoundCause::Retry };
    assert_eq!(
        scheduler.handle_event(now(20), DaemonEvent::Answered(vec![(0, AttemptOutcome::Changed)])),
        [missed]
    );
    // No round has skipped this record, so it is not processed again.
    scheduler.handle_event(
        now(21),
        DaemonEvent::RoundEnded(RoundReport {
            endings: vec![(0, AttemptOutcome::Unanswered)],
            agreed: vec![],
        }),
    );
    assert_eq!(
        (
            scheduler
                .handle_event(now(30), DaemonEvent::Answered(vec![(0, AttemptOutcome::Changed)])),
            scheduler.next_try(0)
        ),
        (vec![], None)
    );
    assert_eq!(scheduler.last_healthy(), Some(Timestamp::from_secs(1_000_030)));
}

#[test]
fn shutdown_waits_briefly_for_a_slow_provider() {
    let mut scheduler = settled();
    scheduler.handle_event(now(10), DaemonEvent::Noticed(RoundTrigger::Kick));
    scheduler.handle_event(
        now(11),
        report(&[AttemptOutcome::Unanswered, AttemptOutcome::Changed], "203.0.113.8"),
    );
    assert_eq!(scheduler.handle_event(now(12), DaemonEvent::Stop), []);
    assert_eq!(scheduler.next_wake_up(), Some(MonotonicTime::from_millis(13_500)));
    assert_eq!(
        scheduler.handle_event(now(13), DaemonEvent::Answered(vec![(0, AttemptOutcome::Changed)])),
        [SchedulerAction::End]
    );
}

#[test]
fn a_waiting_record_takes_part_in_other_rounds_because_it_may_need_other_values() {
    let mut scheduler = settled();
    scheduler.handle_event(now(10), DaemonEvent::Noticed(RoundTrigger::Kick));
    let denied = AttemptOutcome::Failed(FaultClass::Denied, waiting_from(11));
    scheduler.handle_event(now(11), report(&[denied, AttemptOutcome::Right], "203.0.113.7"));

    assert!(scheduler.is_waiting(0, now(12)) && !scheduler.is_waiting(1, now(12)));
    assert_eq!(
        scheduler.handle_event(now(12), DaemonEvent::Noticed(RoundTrigger::Resumed)),
        [round(ReadPolicy::Always, RoundCause::Resumed)]
    );
}

#[test]
fn notifies_once_of_an_incident_and_once_of_its_end() {
    let mut scheduler = settled();
    let (mut actions, mut at) = (Vec::new(), 400);
    scheduler.handle_event(now(at), DaemonEvent::Tick);
    let down = AttemptOutcome::Failed(FaultClass::Unavailable, WaitOutcome::OUTAGE);
    for _ in 0..12 {
        actions.extend(
            scheduler.handle_event(now(at), report(&[down, AttemptOutcome::Right], "203.0.113.7")),
        );
        at += 400;
        actions.extend(scheduler.handle_event(now(at), DaemonEvent::Tick));
    }
    actions.extend(scheduler.handle_event(
        now(at),
        report(&[AttemptOutcome::Right, AttemptOutcome::Right], "203.0.113.7"),
    ));
    actions.retain(|action| matches!(action, SchedulerAction::Tell(_)));
    let since = Timestamp::from_secs(1_000_400);
    assert_eq!(
        actions,
        [
            SchedulerAction::Tell(IncidentNotification::Failing { record: 0, times: 3, since }),
            SchedulerAction::Tell(IncidentNotification::Recovered { record: 0, since })
        ]
    );
}

/// How long the first record waits after these successive results.
fn wait_after(endings: impl Iterator<Item = AttemptOutcome>, seed: u64) -> Duration {
    let mut scheduler = Scheduler::new(wants(timing()), now(0), seed);
    scheduler.handle_event(now(0), DaemonEvent::Tick);
    let (mut at, mut wait) = (1, Duration::ZERO);
    for outcome in endings {
        let outcomes = vec![(0, outcome), (1, outcome)];
        scheduler.handle_event(
            now(at),
            DaemonEvent::RoundEnded(RoundReport { endings: outcomes, agreed: Vec::new() }),
        );
        wait = now(at).at.until(scheduler.next_try(0).expect("a retry is planned"));
        at += 400;
        scheduler.handle_event(now(at), DaemonEvent::Noticed(RoundTrigger::Kick));
    }
    wait
}

#[test]
fn each_kind_of_failure_has_its_own_increasing_delay() {
    let down = AttemptOutcome::Failed(FaultClass::Unavailable, WaitOutcome::OUTAGE);
    let outage = || core::iter::repeat_n(AttemptOutcome::NotAgreed, 28);
    let longest = |wait: &dyn Fn(u64) -> Duration| {
        (0..50).map(wait).max().expect("there is at least one seed")
    };
    assert!(longest(&|seed| wait_after(outage().chain([down]), seed)) <= Duration::from_secs(2));
    let in_turn = || outage().flat_map(|undecided| [undecided, down]);
    assert!(longest(&|seed| wait_after(in_turn(), seed)) > Duration::from_secs(200));
}

#[test]
fn incidents_of_earlier_processes_are_not_reported_again() {
    let mut incidents = Incidents::default();
    let down = AttemptOutcome::Failed(FaultClass::Unavailable, WaitOutcome::OUTAGE);
    let mut actions = Vec::new();
    // Single runs at an interval of an hour. Two failures are not enough for a notification,
    // regardless of the time.
    for hour in 0..6 {
        let at = now(hour * 3_600);
        let mut scheduler =
            Scheduler::new(wants(timing()), at, 1).with_incidents(&incidents, at).for_single_run();
        scheduler.handle_event(at, DaemonEvent::Tick);
        let outcome = if hour == 5 { AttemptOutcome::Right } else { down };
        actions.push(
            scheduler.handle_event(at, report(&[outcome, AttemptOutcome::Right], "203.0.113.7")),
        );
        incidents = Incidents::default();
        if let Some(incident) = scheduler.incident(0) {
            incidents.note(&want("one", "a.example.org").place, incident, "", at.wall);
        }
    }
    let since = Timestamp::from_secs(1_000_000);
    let failing =
        SchedulerAction::Tell(IncidentNotification::Failing { record: 0, times: 3, since });
    let recovered = SchedulerAction::Tell(IncidentNotification::Recovered { record: 0, since });
    assert_eq!(actions, [vec![], vec![], vec![failing], vec![], vec![], vec![recovered]]);
}

#[test]
fn incidents_reported_by_a_concurrent_process_are_not_reported_again() {
    let key = |scheduler: &Scheduler| scheduler.settings().records[0].place.clone();
    let refused =
        || report(&[AttemptOutcome::Refused(FOR_USER), AttemptOutcome::Right], "203.0.113.7");
    let right = || report(&[AttemptOutcome::Right, AttemptOutcome::Right], "203.0.113.7");
    let notifications = |actions: Vec<SchedulerAction>| {
        actions.iter().any(|action| matches!(action, SchedulerAction::Tell(_)))
    };

    let mut scheduler = new_scheduler();
    scheduler.handle_event(now(0), DaemonEvent::Tick);
    assert!(notifications(scheduler.handle_event(now(1), refused())));
    // The other process found the record up to date and reported that.
    scheduler.sync_incidents(&Incidents::default(), now(2));
    scheduler.handle_event(now(2), DaemonEvent::Noticed(RoundTrigger::Kick));
    assert!(!notifications(scheduler.handle_event(now(3), right())));

    // The other process found another failure and reported it. This process must report the
    // recovery.
    let incident = Incident {
        known: SentNotification::Refused,
        ..Incident::begin(Timestamp::from_secs(1_000_004))
    };
    let mut incidents = Incidents::default();
    incidents.note(&key(&scheduler), incident, "refused", Timestamp::from_secs(1_000_004));
    scheduler.sync_incidents(&incidents, now(20));
    scheduler.handle_event(now(20), DaemonEvent::Noticed(RoundTrigger::Kick));
    let since = Timestamp::from_secs(1_000_004);
    let actions = scheduler.handle_event(now(21), right());
    assert!(
        actions
            .contains(&SchedulerAction::Tell(IncidentNotification::Recovered { record: 0, since })),
        "{actions:?}"
    );
}

#[test]
fn a_new_process_starts_with_short_delays() {
    let mut incidents = Incidents::default();
    let incident = Incident {
        times: 1_000,
        known: SentNotification::Failing,
        ..Incident::begin(Timestamp::from_secs(900_000))
    };
    incidents.note(
        &want("one", "a.example.org").place,
        incident,
        "",
        Timestamp::from_secs(900_000),
    );
    let mut scheduler = new_scheduler().with_incidents(&incidents, now(0));
    scheduler.handle_event(now(0), DaemonEvent::Tick);
    scheduler.handle_event(
        now(1),
        report(&[AttemptOutcome::NotAgreed, AttemptOutcome::Right], "203.0.113.7"),
    );
    assert_eq!(scheduler.failures(0), 1_001);
    assert!(
        scheduler.next_try(0) <= Some(MonotonicTime::from_millis(3_000)),
        "{:?}",
        scheduler.next_try(0)
    );
}

#[test]
fn a_refused_credential_is_reported_at_once_and_retried_after_its_wait() {
    let mut scheduler = settled();
    scheduler.handle_event(now(10), DaemonEvent::Noticed(RoundTrigger::Kick));
    let denied = AttemptOutcome::Failed(FaultClass::Denied, waiting_from(11));
    let actions =
        scheduler.handle_event(now(11), report(&[denied, AttemptOutcome::Right], "203.0.113.7"));
    assert_eq!(
        actions,
        [SchedulerAction::Tell(IncidentNotification::Failing {
            record: 0,
            times: 1,
            since: Timestamp::from_secs(1_000_011)
        })]
    );
    assert_eq!(scheduler.next_try(0), Some(now(311).at));
}

#[test]
fn each_change_by_a_task_is_loaded_and_checked_at_once() {
    let mut scheduler = settled();
    for _ in 0..20 {
        assert_eq!(scheduler.handle_event(now(10), DaemonEvent::ConfigChanged), []);
        let actions = scheduler.handle_event(now(10), DaemonEvent::ConfigSaved);
        assert_eq!(actions, [SchedulerAction::Load]);

        let loaded = DaemonEvent::Loaded(Ok(Box::new(wants(timing()))));
        let actions = scheduler.handle_event(now(10), loaded);
        assert_matches!(actions[..], [SchedulerAction::Round { cause: RoundCause::Reload, .. }]);
        scheduler.handle_event(now(10), DaemonEvent::RoundEnded(RoundReport::default()));
    }
}

#[test]
fn an_invalid_configuration_keeps_the_old_one_and_is_reported_once() {
    let mut scheduler = settled();
    scheduler.handle_event(now(10), DaemonEvent::ConfigChanged);
    assert_eq!(scheduler.handle_event(now(11), DaemonEvent::Tick), [SchedulerAction::Load]);
    let bad = || DaemonEvent::Loaded(Err(String::from("bad")));
    let worse = || DaemonEvent::Loaded(Err(String::from("worse")));
    assert_eq!(
        scheduler.handle_event(now(11), bad()),
        [SchedulerAction::Tell(IncidentNotification::ConfigWrong("bad".into()))]
    );
    scheduler.handle_event(now(20), DaemonEvent::ConfigChanged);
    assert_eq!(scheduler.handle_event(now(21), DaemonEvent::Tick), [SchedulerAction::Load]);
    assert_eq!(scheduler.handle_event(now(21), bad()), []);
    scheduler.handle_event(now(25), DaemonEvent::ConfigChanged);
    scheduler.handle_event(now(26), DaemonEvent::Tick);
    assert_eq!(
        scheduler.handle_event(now(26), worse()),
        [SchedulerAction::Tell(IncidentNotification::ConfigWrong("worse".into()))]
    );
    scheduler.handle_event(now(30), DaemonEvent::ConfigChanged);
    scheduler.handle_event(now(31), DaemonEvent::Tick);
    let good = DaemonEvent::Loaded(Ok(Box::new(wants(timing()))));
    assert_eq!(
        scheduler.handle_event(now(31), good),
        [
            SchedulerAction::Tell(IncidentNotification::ConfigRight),
            round(ReadPolicy::Always, RoundCause::Reload)
        ]
    );
}

#[test]
fn shutdown_finishes_writes_within_five_seconds() {
    let mut timing = timing();
    timing.on_stop = CleanupPolicy::Delete;
    let mut scheduler = Scheduler::new(wants(timing), now(0), 1);
    scheduler.handle_event(now(0), DaemonEvent::Tick);
    assert_eq!(scheduler.handle_event(now(1), DaemonEvent::Stop), [SchedulerAction::StopAsking]);
    let mut actions = Vec::new();
    let mut at = MonotonicTime::from_millis(1_000);
    while let Some(due) = scheduler.next_wake_up() {
        at = due;
        actions.extend(scheduler.handle_event(
            CurrentTime { at, wall: Timestamp::from_secs(1_000_000) },
            DaemonEvent::Tick,
        ));
    }
    assert_eq!(
        actions,
        [SchedulerAction::DropRound, SchedulerAction::Withdraw, SchedulerAction::End]
    );
    assert!(at <= MonotonicTime::from_millis(6_000), "{at:?}");
}

#[test]
fn cancels_a_round_that_hangs() {
    let mut scheduler = new_scheduler();
    scheduler.handle_event(now(0), DaemonEvent::Tick);
    let due = scheduler.next_wake_up().expect("the round has a time limit");
    assert_eq!(
        scheduler
            .handle_event(CurrentTime { at: due, wall: Timestamp::EPOCH }, DaemonEvent::Tick)
            .first(),
        Some(&SchedulerAction::DropRound)
    );
    assert!(scheduler.next_wake_up().is_some());
    assert_eq!(scheduler.failures(0), 1);
}

#[test]
fn stays_healthy_for_three_intervals_after_a_successful_round() {
    let mut scheduler = settled();
    assert_eq!(scheduler.healthy_until(), Timestamp::from_secs(1_000_001 + 900));
    scheduler.handle_event(now(400), DaemonEvent::Tick);
    scheduler.handle_event(
        now(401),
        report(&[AttemptOutcome::NotAgreed, AttemptOutcome::Right], "203.0.113.7"),
    );
    assert_eq!(
        (scheduler.last_healthy(), scheduler.healthy_until()),
        (Some(Timestamp::from_secs(1_000_001)), Timestamp::from_secs(1_000_901))
    );
}

/// A schedule for every full hour.
#[derive(Debug)]
struct Hourly;

impl CalendarSchedule for Hourly {
    fn next(&self, after: Timestamp) -> Option<Timestamp> {
        Some(Timestamp::from_secs((after.as_secs() / 3_600 + 1) * 3_600))
    }
}

#[test]
fn scheduled_rounds_start_up_to_30_seconds_late_at_random() {
    let (mut first, mut last) = (u64::MAX, 0);
    for seed in 0..300 {
        let regular = RegularSchedule::Times(Box::new(Hourly));
        let timing = SchedulerTiming {
            regular,
            audit: Duration::from_hours(24),
            sentinel: None,
            ..timing()
        };
        // The test starts 10 s after a full hour.
        let at = |millis: u64| CurrentTime {
            at: MonotonicTime::from_millis(millis),
            wall: Timestamp::from_secs(3_600_010 + millis / 1_000),
        };
        let mut scheduler = Scheduler::new(wants(timing), at(0), seed);
        scheduler.handle_event(at(0), DaemonEvent::Tick);
        scheduler.handle_event(
            at(1_000),
            report(&[AttemptOutcome::Right, AttemptOutcome::Right], "203.0.113.7"),
        );
        let due = scheduler.next_wake_up().expect("a round is planned").millis();
        assert!((3_590_000..3_621_000).contains(&due), "{due}");
        (first, last) = (first.min(due), last.max(due));
        // The next round belongs to the next hour, regardless of the delay of this one. The system
        // clock has whole seconds.
        assert_eq!(
            scheduler.handle_event(at(due), DaemonEvent::Tick),
            [round(ReadPolicy::IfChanged, RoundCause::Schedule)]
        );
        scheduler.handle_event(
            at(due + 1_000),
            report(&[AttemptOutcome::AsBefore, AttemptOutcome::AsBefore], "203.0.113.7"),
        );
        let next = scheduler.next_wake_up().expect("a round is planned").millis();
        assert!((7_190_000..7_221_000).contains(&next), "{next}");
    }
    assert!(first < 3_592_000 && last > 3_618_000, "{first} to {last}");
}

/// How many rounds start in an hour if a source reports a different address each minute.
fn heard_in_an_hour(seed: u64) -> usize {
    let mut scheduler = Scheduler::new(wants(timing()), now(0), seed);
    scheduler.handle_event(now(0), DaemonEvent::Tick);
    scheduler.handle_event(
        now(1),
        report(&[AttemptOutcome::Right, AttemptOutcome::Changed], "203.0.113.7"),
    );
    let mut rounds = 0;
    for minute in 1..=60_u64 {
        let reported = ip(&alloc::format!("203.0.113.{}", 100 + minute));
        let mut actions =
            scheduler.handle_event(now(minute * 60), DaemonEvent::Sighted(line(), Some(reported)));
        // If a regular round is running, the round for the reported address follows it.
        actions.extend(scheduler.handle_event(
            now(minute * 60 + 1),
            report(&[AttemptOutcome::AsBefore, AttemptOutcome::AsBefore], "203.0.113.7"),
        ));
        rounds += actions
            .iter()
            .filter(|action| {
                matches!(action, SchedulerAction::Round { cause: RoundCause::Sentinel, .. })
            })
            .count();
    }
    rounds
}

/// The limits follow from the constants.
///
/// Minimum: three addresses can be ignored at the same time (`detection_state::CHANGES`). Each is
/// ignored for at most 5 s, doubled for each earlier one (`DOUBT`). Another address is accepted at
/// the first minute after one of the three delays has ended. So nine reports are accepted in
/// minutes 1 to 9, and others in minutes 13, 19, 31 and 56 at the latest.
///
/// Maximum: from the eleventh report on (5 s * 2^10 is above the limit), a delay is random up to an
/// hour. For thirty accepted reports, sixteen such delays in three sequences would have to end
/// within the hour. `n` of them do so in one sequence with a probability of `1/n!` (Irwin-Hall
/// distribution). For sixteen in three sequences, however divided, it is less than 3^16/16!, which
/// is one in 480,000 hours. This test uses 300 seeds.
#[test]
fn ignores_a_source_that_reports_a_new_address_each_time() {
    for seed in 0..300 {
        let rounds = heard_in_an_hour(seed);
        assert!((13..30).contains(&rounds), "{rounds} with seed {seed}");
    }
}
