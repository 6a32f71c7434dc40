//! Tests of an outage that turns into a problem that the user must solve.

use super::super::{
    AttemptOutcome, DaemonEvent, IncidentNotification, RoundTrigger, Scheduler, SchedulerAction,
    WaitOutcome,
};
use super::{FOR_USER, new_scheduler, now, report};
use crate::Timestamp;
use crate::failure::incident::{Incident, Incidents, SentNotification};
use crate::fault::FaultClass;
use alloc::vec::Vec;

const OUTAGE: AttemptOutcome = AttemptOutcome::Failed(FaultClass::Unavailable, WaitOutcome::OUTAGE);
const DENIED: AttemptOutcome = AttemptOutcome::Failed(FaultClass::Denied, FOR_USER);

/// Which process makes each check.
#[derive(Clone, Copy, Debug)]
enum Processes {
    OneDaemon,
    NewOneEachTime,
    TwoInTurn,
}

const ALL: [Processes; 3] = [Processes::OneDaemon, Processes::NewOneEachTime, Processes::TwoInTurn];

/// The notifications about the first record, if it has these outcomes five minutes apart.
fn notifications(
    processes: Processes,
    mut saved: Incidents,
    outcomes: &[AttemptOutcome],
) -> Vec<&'static str> {
    let mut schedulers = [new_scheduler(), new_scheduler()];
    let mut actions = Vec::new();

    for (check, outcome) in (0..).zip(outcomes) {
        let at = now(300 * check);
        match processes {
            Processes::OneDaemon => {}
            Processes::NewOneEachTime => schedulers[0] = new_scheduler().with_incidents(&saved, at),
            Processes::TwoInTurn => schedulers.swap(0, 1),
        }

        let scheduler = &mut schedulers[0];
        scheduler.sync_incidents(&saved, at);
        scheduler.handle_event(at, DaemonEvent::Noticed(RoundTrigger::Kick));
        let ended = report(&[*outcome, AttemptOutcome::Right], "203.0.113.7");
        actions.extend(scheduler.handle_event(at, ended));
        save(scheduler, &mut saved, at.wall);
    }
    actions.iter().filter_map(name).collect()
}

fn save(scheduler: &Scheduler, saved: &mut Incidents, now: Timestamp) {
    let key = &scheduler.settings().records[0].place;
    match scheduler.incident(0) {
        Some(incident) => saved.note(key, incident, "", now),
        None => saved.end(key),
    }
}

fn name(action: &SchedulerAction) -> Option<&'static str> {
    match action {
        SchedulerAction::Tell(IncidentNotification::Failing { .. }) => Some("failing"),
        SchedulerAction::Tell(IncidentNotification::Refused { .. }) => Some("refused"),
        _ => None,
    }
}

#[test]
fn a_permanent_fault_after_a_reported_outage_causes_one_more_alarm() {
    let no_zone = AttemptOutcome::Failed(FaultClass::NoSuchZone, FOR_USER);
    for processes in ALL {
        for (outage, rest) in [
            (OUTAGE, [DENIED, DENIED, OUTAGE, DENIED]),
            (AttemptOutcome::NotAgreed, [no_zone; 4]),
            (OUTAGE, [AttemptOutcome::LeftOver, DENIED, DENIED, DENIED]),
        ] {
            let outcomes = [[outage; 4], rest].concat();
            let sent = notifications(processes, Incidents::default(), &outcomes);
            assert_eq!(sent, ["failing", "refused"], "{processes:?}: {outcomes:?}");
        }
    }
}

#[test]
fn an_outage_does_not_repeat_the_alarm_about_a_permanent_fault() {
    for processes in ALL {
        let outcomes = [DENIED, OUTAGE, OUTAGE, OUTAGE, DENIED];
        let sent = notifications(processes, Incidents::default(), &outcomes);
        assert_eq!(sent, ["failing"], "{processes:?}");
    }
}

#[test]
fn an_alarm_of_an_earlier_version_is_not_repeated() {
    let key = new_scheduler().settings().records[0].place.clone();
    let incident = Incident {
        times: 9,
        known: SentNotification::Failing,
        ..Incident::begin(Timestamp::from_secs(900_000))
    };
    let mut saved = Incidents::default();
    saved.note(&key, incident, "the token was rejected", Timestamp::from_secs(900_000));

    for processes in ALL {
        let sent = notifications(processes, saved.clone(), &[DENIED, OUTAGE, DENIED]);
        assert_eq!(sent, [""; 0], "{processes:?}");
    }
}
