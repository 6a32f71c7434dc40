//! Which entries a series of checks leaves for the history.

use super::*;
use crate::Timestamp;
use crate::fault::FaultClass;
use crate::name::DomainName;
use crate::record::{RecordType, RrSetKey};
use alloc::format;

const START: Timestamp = Timestamp::from_secs(1_800_000_000);
const DAY: u64 = 24 * HOUR.as_secs();
const LINE: ProblemKey = ProblemKey::Connection { uplink: None };

fn token() -> ProblemKey {
    ProblemKey::Fault { account: "account".into(), class: FaultClass::Denied }
}

fn record(label: &str) -> AccountRrSetKey {
    let name = DomainName::parse(&format!("{label}.test")).expect("a name");
    AccountRrSetKey { account: "account".into(), key: RrSetKey { name, rtype: RecordType::A } }
}

/// Lets a record fail long enough for an entry.
fn fail(problems: &mut OpenProblems, label: &str, key: &ProblemKey, now: Timestamp) {
    problems.join(&record(label), key, ProblemText::default(), now);
    problems.note_reported(key);
    assert_eq!(problems.take_ended(now), []);
}

fn recover(problems: &mut OpenProblems, label: &str, now: Timestamp) -> Vec<EndedProblem> {
    problems.leave(&record(label), |_| true, ProblemEnd::Resolved, now);
    problems.take_ended(now)
}

/// The times since [`START`], and the hostnames.
fn describe(ended: &[EndedProblem]) -> Vec<String> {
    let describe = |(_, one): &EndedProblem| {
        format!(
            "{}..{} {:?}",
            one.since.since(START).as_secs(),
            one.last_seen.since(START).as_secs(),
            one.hostnames
        )
    };
    ended.iter().map(describe).collect()
}

#[test]
fn the_last_record_to_leave_ends_the_problem_for_its_reason() {
    let mut problems = OpenProblems::default();
    fail(&mut problems, "a", &token(), START);
    fail(&mut problems, "b", &token(), START.plus(Duration::from_secs(100)));
    assert_eq!(recover(&mut problems, "a", START.plus(Duration::from_secs(200))), []);

    problems.leave(&record("b"), |_| true, ProblemEnd::Paused, START.plus(Duration::from_mins(5)));
    let ended = problems.take_ended(START.plus(Duration::from_mins(5)));
    assert_eq!(describe(&ended), [r#"0..300 {"a.test", "b.test"}"#]);
    assert_eq!(ended[0].1.end, Some(ProblemEnd::Paused));
    assert_eq!(problems, OpenProblems::default());
}

#[test]
fn a_brief_problem_leaves_no_entry() {
    let mut problems = OpenProblems::default();
    problems.join(&record("a"), &LINE, ProblemText::default(), START);
    let age = problems.join(
        &record("a"),
        &LINE,
        ProblemText::default(),
        START.plus(Duration::from_secs(20)),
    );
    assert_eq!(age, ProblemAge { checks: 2, duration: Duration::from_secs(20) });

    assert_eq!(recover(&mut problems, "a", START.plus(Duration::from_secs(30))), []);
    assert_eq!(problems, OpenProblems::default());
}

/// The provider fails, and then a check only sees that the line is down.
fn with_hidden_outage() -> (OpenProblems, ProblemKey) {
    let provider = ProblemKey::ProviderOutage { account: "account".into() };
    let mut problems = OpenProblems::default();
    fail(&mut problems, "a", &provider, START);

    problems.hide(&record("a"), |_| true, START.plus(Duration::from_secs(100)));
    problems.join(
        &record("a"),
        &LINE,
        ProblemText::default(),
        START.plus(Duration::from_secs(100)),
    );
    assert_eq!(problems.take_ended(START.plus(Duration::from_secs(100))), []);
    (problems, provider)
}

#[test]
fn a_problem_that_returns_after_a_brief_one_continues() {
    let (mut problems, provider) = with_hidden_outage();
    problems.hide(&record("a"), |_| true, START.plus(Duration::from_secs(200)));
    problems.join(
        &record("a"),
        &provider,
        ProblemText::default(),
        START.plus(Duration::from_secs(200)),
    );
    assert_eq!(problems.take_ended(START.plus(Duration::from_secs(200))), []);

    assert_eq!(
        describe(&recover(&mut problems, "a", START.plus(Duration::from_mins(5)))),
        [r#"0..300 {"a.test"}"#]
    );
    assert_eq!(problems, OpenProblems::default());
}

#[test]
fn a_hidden_problem_that_does_not_return_has_ended_when_it_was_hidden() {
    let endings: [fn(&mut OpenProblems, Timestamp) -> Vec<EndedProblem>; 3] = [
        |problems, now| recover(problems, "a", now),
        |problems, now| problems.split_at_gap(now, now.plus(Duration::from_hours(24))),
        |problems, now| {
            problems.note_reported(&LINE);
            problems.take_ended(now)
        },
    ];

    for end in endings {
        let ended = end(&mut with_hidden_outage().0, START.plus(Duration::from_mins(5)));
        assert_eq!(describe(&ended), [r#"0..100 {"a.test"}"#]);
        assert_eq!(ended[0].1.end, Some(ProblemEnd::Resolved));
    }
}

#[test]
fn a_problem_is_not_hidden_if_another_record_has_recovered_from_it() {
    for labels in [["a", "b"], ["b", "a"]] {
        let mut problems = OpenProblems::default();
        fail(&mut problems, "a", &LINE, START);
        fail(&mut problems, "b", &LINE, START);

        let now = START.plus(Duration::from_secs(100));
        for label in labels {
            if label == "a" {
                problems.leave(&record(label), |_| true, ProblemEnd::Resolved, now);
            } else {
                problems.hide(&record(label), |_| true, now);
                problems.join(&record(label), &token(), ProblemText::default(), now);
            }
        }
        assert_eq!(problems.take_ended(now).len(), 1, "{labels:?}");
    }
}

#[test]
fn two_jobs_share_a_problem_until_both_have_recovered() {
    let before = OpenProblems::default();
    let mut saved = before.clone();
    for label in ["a", "b"] {
        let mut job = before.clone();
        fail(&mut job, label, &LINE, START);
        saved.merge(&before, &job);
    }

    assert_eq!(recover(&mut saved, "a", START.plus(Duration::from_mins(5))), []);
    assert_eq!(
        describe(&recover(&mut saved, "b", START.plus(Duration::from_mins(10)))),
        [r#"0..600 {"a.test", "b.test"}"#]
    );
}

#[test]
fn a_record_that_no_job_checks_does_not_date_the_next_outage() {
    let mut problems = OpenProblems::default();
    fail(&mut problems, "old", &LINE, START);
    let next_day = START.plus(24 * HOUR);

    // A daily job has the same problem as at its last run.
    assert_eq!(problems.take_abandoned(&LINE, |_| true, next_day), None);
    assert_eq!(problems.take_abandoned(&LINE, |_| false, START.plus(HOUR)), None);

    let abandoned = problems.take_abandoned(&LINE, |_| false, next_day);
    assert_eq!(describe(abandoned.as_slice()), [r#"0..0 {"old.test"}"#]);
    assert_eq!(problems, OpenProblems::default());
}

#[test]
fn the_part_after_a_gap_only_has_an_entry_if_a_check_sees_the_problem_again() {
    for (is_seen_again, expected) in [(true, &[r#"20000..20300 {"a.test"}"#][..]), (false, &[])] {
        let mut problems = OpenProblems::default();
        fail(&mut problems, "a", &token(), START);

        let before = problems.split_at_gap(
            START.plus(Duration::from_secs(500)),
            START.plus(Duration::from_secs(20_000)),
        );
        assert_eq!(describe(&before), [r#"0..500 {"a.test"}"#]);
        assert_eq!(before[0].1.end, Some(ProblemEnd::Stopped));

        if is_seen_again {
            problems.join(
                &record("a"),
                &token(),
                ProblemText::default(),
                START.plus(Duration::from_secs(20_010)),
            );
        }
        assert_eq!(
            describe(&recover(&mut problems, "a", START.plus(Duration::from_secs(20_300)))),
            expected
        );
    }
}

#[test]
fn a_gap_counts_as_outdated_if_the_checks_before_and_after_it_say_so() {
    for (verdicts, expected) in [([true, true], DAY + 60), ([true, false], 0), ([false, true], 60)]
    {
        let mut problems = OpenProblems::default();
        let check = |problems: &mut OpenProblems, is_outdated, now| {
            problems.join(&record("a"), &token(), ProblemText::default(), now);
            problems.note_outdated(&record("a"), is_outdated, false);
            fail(problems, "a", &token(), now);
        };

        check(&mut problems, verdicts[0], START);
        problems.split_at_gap(START, START.plus(Duration::from_hours(24)));
        assert_eq!(problems.take_ended(START.plus(Duration::from_hours(24))), []);
        check(&mut problems, verdicts[1], START.plus(Duration::from_hours(24)));

        let outdated = problems.get(&token()).expect("it is open").outdated;
        assert_eq!(
            outdated.seconds(START.plus(Duration::from_secs(DAY + 60))),
            expected,
            "{verdicts:?}"
        );
    }
}

#[test]
fn a_problem_of_a_boot_in_1970_starts_when_the_clock_is_set() {
    let mut problems = OpenProblems::default();
    fail(&mut problems, "a", &LINE, Timestamp::from_secs(60));
    assert_eq!(recover(&mut problems.clone(), "a", START), []);

    fail(&mut problems, "a", &LINE, START);
    problems.note_earlier_start(&LINE, Timestamp::from_secs(30), 0);
    assert_eq!(
        describe(&recover(&mut problems, "a", START.plus(Duration::from_secs(90)))),
        [r#"0..90 {"a.test"}"#]
    );
}

#[test]
fn the_outdated_time_counts_each_second_once_and_ends_with_a_correction() {
    let mut problems = OpenProblems::default();
    for (seconds, are_outdated) in
        [(0, [false, false]), (100, [true, true]), (200, [false, true]), (300, [false, false])]
    {
        for (label, is_outdated) in ["a", "b"].into_iter().zip(are_outdated) {
            problems.note_outdated(&record(label), is_outdated, false);
            fail(&mut problems, label, &token(), START.plus(Duration::from_secs(seconds)));
        }
    }

    let outdated = problems.get(&token()).expect("it is open").outdated;
    assert_eq!(
        (outdated.seconds(START.plus(Duration::from_mins(15))), outdated.may_be_shorter),
        (200, true)
    );
}
