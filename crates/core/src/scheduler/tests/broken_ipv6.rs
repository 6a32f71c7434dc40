//! Tests of the sentinel while records are retried, because their address cannot be detected.

use super::super::{
    AttemptOutcome, DaemonEvent, DetectionPath, RoundReport, Scheduler, SchedulerAction,
};
use super::{line, now, report, timing, wants};
use crate::address::Family;
use alloc::vec::Vec;

/// The seconds of an hour in which the first record's IPv4 address is detected or asked for. The
/// second record needs an IPv6 address, and never gets one.
fn ipv4_checks() -> Vec<u64> {
    let mut settings = wants(timing());
    settings.records[1].lines = [DetectionPath { family: Family::V6, uplink: None }].into();
    let mut scheduler = Scheduler::new(settings, now(0), 1);

    let mut checks = Vec::new();
    for second in 0..3_600 {
        let mut actions = scheduler.handle_event(now(second), DaemonEvent::Tick);
        while let Some(action) = actions.pop() {
            if action == SchedulerAction::Ask(line()) {
                checks.push(second);
            }
            let SchedulerAction::Round { records, .. } = action else { continue };
            if records.iter().any(|(record, _)| *record == 0) {
                checks.push(second);
            }

            let outcomes = [AttemptOutcome::Right, AttemptOutcome::NotAgreed];
            let endings = records.iter().map(|(record, _)| (*record, outcomes[*record])).collect();
            let ended = RoundReport { endings, agreed: Vec::new() };
            actions.extend(scheduler.handle_event(now(second), DaemonEvent::RoundEnded(ended)));
        }
    }
    checks
}

#[test]
fn the_retries_of_an_aaaa_record_do_not_postpone_the_check_of_ipv4() {
    let longest_pause = ipv4_checks().windows(2).map(|pair| pair[1] - pair[0]).max();
    assert_eq!(longest_pause, Some(30));
}

#[test]
fn a_retry_that_detects_every_address_replaces_the_question_of_the_sentinel() {
    let mut scheduler = Scheduler::new(wants(timing()), now(0), 1);
    scheduler.handle_event(now(0), DaemonEvent::Tick);
    let outcomes = [AttemptOutcome::Right, AttemptOutcome::NotAgreed];
    scheduler.handle_event(now(1), report(&outcomes, "203.0.113.7"));
    scheduler.handle_event(now(10), DaemonEvent::Tick);
    scheduler.handle_event(now(11), report(&[AttemptOutcome::Right; 2], "203.0.113.7"));
    assert_eq!(scheduler.next_wake_up(), Some(now(40).at));
}
