//! Tests of a daemon that is one of several replicas.

use super::super::{
    AttemptOutcome, DaemonEvent, IncidentNotification, ReadPolicy, RoundCause, RoundTrigger,
    SchedulerAction,
};
use super::{FOR_USER, now, report, settled};
use crate::Timestamp;
use crate::failure::incident::{Incident, Incidents, SentNotification};
use crate::fault::FaultClass;
use alloc::vec;

#[test]
fn a_record_that_another_replica_updates_is_no_failure_and_is_read_again_soon() {
    let mut scheduler = settled();
    scheduler.handle_event(now(10), DaemonEvent::Noticed(RoundTrigger::Kick));
    let outcomes = [AttemptOutcome::LeftToWriter, AttemptOutcome::Right];
    assert_eq!(scheduler.handle_event(now(11), report(&outcomes, "203.0.113.7")), []);
    assert_eq!(
        (scheduler.is_up_to_date(0), scheduler.last_healthy()),
        (Some(true), Some(now(11).wall))
    );
    let next = scheduler.next_try(0).expect("another attempt");
    assert!((now(11 + 15).at..=now(11 + 30).at).contains(&next), "{next:?}");
}

#[test]
fn a_new_writer_continues_the_incidents_of_the_previous_one() {
    let mut scheduler = settled();
    scheduler.handle_event(now(10), DaemonEvent::Noticed(RoundTrigger::Kick));
    let denied = AttemptOutcome::Failed(FaultClass::Denied, FOR_USER);
    scheduler.handle_event(now(11), report(&[denied, denied], "203.0.113.7"));

    // The previous writer has only notified the user of the second record.
    let mut incidents = Incidents::default();
    let incident = Incident {
        times: 3,
        known: SentNotification::Failing,
        ..Incident::begin(Timestamp::from_secs(1_000_000))
    };
    incidents.note(
        &scheduler.settings().records[1].place.clone(),
        incident,
        "refused",
        Timestamp::from_secs(1_000_012),
    );
    scheduler.take_over(&incidents, now(20));
    assert_eq!((scheduler.incident(0), scheduler.incident(1)), (None, Some(incident)));

    let all = vec![(0, ReadPolicy::Always), (1, ReadPolicy::Always)];
    let round = SchedulerAction::Round { records: all, cause: RoundCause::WriterChanged };
    assert_eq!(
        scheduler.handle_event(now(20), DaemonEvent::Noticed(RoundTrigger::WriterChanged)),
        [round],
        "suspended records are included"
    );
    let recovered =
        IncidentNotification::Recovered { record: 1, since: Timestamp::from_secs(1_000_000) };
    let outcomes = [AttemptOutcome::Changed, AttemptOutcome::Changed];
    assert_eq!(
        scheduler.handle_event(now(21), report(&outcomes, "203.0.113.7")),
        [SchedulerAction::Tell(recovered)]
    );
}
