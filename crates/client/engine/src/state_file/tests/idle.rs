//! Tests of which single runs replace the state file.

use super::*;
use crate::state_file::{last_run, load_read_only};
use dynflare_core::Timestamp;
use dynflare_core::failure::incident::IncidentEntry;
use dynflare_core::failure::incident::SentNotification;
use dynflare_core::failure::incident::impact::FailureImpact;

const START: Timestamp = Timestamp::from_secs(1_800_000_000);

/// Runs `change` like a single run this many seconds after [`START`], and returns whether the file
/// was replaced.
fn is_saved(
    directory: &TempDir,
    seconds: u64,
    change: impl FnOnce(&mut SavedState, Timestamp),
) -> bool {
    let before = fs::read(state_path(directory)).ok();
    let LoadedState { file, mut saved_state, .. } = StateFile::open(directory.path());
    saved_state.breakers.note(
        "ipify",
        Family::V4,
        SourceRequestOutcome::Answered,
        START.plus(Duration::from_secs(seconds)),
    );
    change(&mut saved_state, START.plus(Duration::from_secs(seconds)));
    assert!(
        file.expect("a file")
            .save_after_run(&saved_state, START.plus(Duration::from_secs(seconds)))
            .is_none()
    );
    fs::read(state_path(directory)).ok() != before
}

/// The minutes at which runs every five minutes replace the file, during two hours.
fn saved_minutes(change: impl Fn(&mut SavedState, Timestamp)) -> Vec<u64> {
    let directory = tempfile::tempdir().expect("a temporary folder");
    (0..=120).step_by(5).filter(|minute| is_saved(&directory, minute * 60, &change)).collect()
}

fn home() -> AccountRrSetKey {
    let name = DomainName::parse("home.example.org").expect("a name");
    AccountRrSetKey {
        account: "cloudflare".to_owned(),
        key: RrSetKey { name, rtype: RecordType::A },
    }
}

/// Notes a failure. The user is notified of the third one.
fn fail(state: &mut SavedState, cause: &str, now: Timestamp) {
    let times = state.incidents().of(&home()).map_or(1, |entry| entry.times + 1);
    let known = if times < 3 { SentNotification::Nothing } else { SentNotification::Failing };
    let incident = Incident { times, known, needs_user: true, ..Incident::begin(START) };
    incidents(state).note(&home(), incident, cause, now);
}

#[test]
fn idle_runs_replace_the_file_once_an_hour() {
    assert_eq!(saved_minutes(|_, _| {}), [0, 60, 120]);
    let address = "203.0.113.7".parse().ok();
    assert_eq!(
        saved_minutes(|state, now| state.uplinks.note("fibre", Family::V4, address, now)),
        [0, 60, 120]
    );
}

#[test]
fn a_repeated_failure_is_saved_until_the_user_is_notified() {
    let failures = saved_minutes(|state, now| {
        let number = now.as_secs();
        fail(state, &format!("no answer for {number} s (ID {number:x})"), now);
    });
    assert_eq!(failures, [0, 5, 10, 70]);
}

#[test]
fn another_cause_and_a_recovery_are_saved_at_once() {
    let minutes = saved_minutes(|state, now| match now.since(START).as_secs() / 60 {
        0..30 => fail(state, "the API is unavailable", now),
        30..45 => fail(state, "the token was rejected", now),
        _ => incidents(state).end(&home()),
    });
    assert_eq!(minutes, [0, 5, 10, 30, 45, 105]);
}

#[test]
fn a_failing_record_that_loses_its_address_is_saved_at_once() {
    let minutes = saved_minutes(|state, now| {
        let impact = match now.since(START).as_secs() / 60 {
            0..30 => FailureImpact::RightAddress,
            _ => FailureImpact::WrongAddress {
                since: START.plus(Duration::from_mins(30)),
                or_earlier: true,
            },
        };
        fail(state, "the token was rejected", now);
        let entry = state.incidents().of(&home()).cloned().expect("the record fails");
        incidents(state).put(home(), IncidentEntry { impact: Some(impact), ..entry });
    });
    assert_eq!(minutes, [0, 5, 10, 30, 90]);
}

#[test]
fn a_source_that_always_fails_is_saved_when_its_breaker_opens() {
    let failures = saved_minutes(|state, now| {
        state.breakers.note("amazon", Family::V4, SourceRequestOutcome::Failed, now);
    });
    assert_eq!(failures, [0, 5, 10, 15, 25, 45, 85]);
}

#[test]
fn a_run_after_the_clock_was_set_back_is_saved() {
    let directory = tempfile::tempdir().expect("a temporary folder");
    assert!(is_saved(&directory, 600, |_, _| {}));
    assert!(is_saved(&directory, 0, |_, _| {}));
}

#[test]
fn the_time_of_an_idle_run_is_known() {
    let directory = tempfile::tempdir().expect("a temporary folder");
    let last = || {
        last_run(
            directory.path(),
            &load_read_only(directory.path()).saved_state,
            START.plus(Duration::from_secs(100_000)),
        )
    };
    assert_eq!(last(), None);
    for seconds in [0, 300, 3_599, 3_600, 3_900] {
        is_saved(&directory, seconds, |_, _| {});
        assert!(last() >= Some(START.plus(Duration::from_secs(seconds))), "{seconds}");
    }
    assert_eq!(last(), Some(START.plus(Duration::from_mins(65))));
    crate::state_file::idle::note_run(directory.path(), START.plus(Duration::from_hours(25)));
    assert_eq!(
        last(),
        Some(START.plus(Duration::from_hours(1))),
        "a run at this time would have replaced the file"
    );
}
