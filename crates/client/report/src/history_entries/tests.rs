//! Which entries the events of a bad day become.

use super::*;
use crate::history_event::{HistoryEventDetails, ProblemEnd};
use crate::status::{ProblemStatus, RecordState, RecordStatus};
use dynflare_core::Timestamp;
use dynflare_core::failure::problem::{OpenProblem, ProblemKey, ProblemStage, ProblemText};
use dynflare_messages::record::RecordIdentity;
use std::num::NonZeroU64;

const OLD: &str = "203.0.113.7";
const NEW: &str = "203.0.113.8";
const NO_IPV4: &str = "cannot reach the Internet over IPv4";
const NOW: Timestamp = Timestamp::from_secs(100_000);

/// Reads `a A`.
fn record(text: &str) -> RecordIdentity {
    let (name, rtype) = text.split_once(' ').expect("a name and a type");
    RecordIdentity { account: "cloudflare".into(), name: name.into(), rtype: rtype.into() }
}

fn address(at: Timestamp, previous: Option<&str>, address: &str) -> HistoryEvent {
    let parse = |text: &str| text.parse().expect("an address");
    let details = HistoryEventDetails::Address {
        address: parse(address),
        previous: previous.map(parse),
        uplink: None,
    };
    HistoryEvent::new(at, None, details)
}

fn change(of: &str, at: Timestamp, from: &[&str], to: &str) -> HistoryEvent {
    let from = Some(from.iter().map(|value| (*value).to_owned()).collect());
    HistoryEvent::new(at, record(of), HistoryEventDetails::Changed { from, to: vec![to.into()] })
}

fn alarm(of: &str, since: Timestamp, cause: &str) -> HistoryEvent {
    let details = HistoryEventDetails::Failing { times: 3, since, cause: cause.into(), hint: None };
    HistoryEvent::new(since.plus(Duration::from_mins(2)), record(of), details)
}

fn lost_address(of: &str, at: Timestamp) -> HistoryEvent {
    let details = HistoryEventDetails::warning(format!("probably outdated: {NO_IPV4}"), None);
    HistoryEvent { short_cause: Some(NO_IPV4.into()), ..HistoryEvent::new(at, record(of), details) }
}

fn recovery(of: &str, since: Timestamp, at: Timestamp) -> HistoryEvent {
    let details = HistoryEventDetails::Recovered { since, skipped: false, left_alone: false };
    HistoryEvent::new(at, record(of), details)
}

fn end(of: &str, since: Timestamp, at: Timestamp, reason: ProblemEnd) -> HistoryEvent {
    HistoryEvent::new(at, record(of), HistoryEventDetails::Ended { since, reason })
}

/// Each entry with its start.
fn lines_with(status: &DaemonStatus, events: &[HistoryEvent]) -> Vec<String> {
    let entries = history_entries(events, status, EntryScope::All, NOW);
    let line = |entry: &HistoryEntry<'_>| {
        format!("{} {}", entry.start().as_secs(), entry.sentence(HistoryEvent::sentence))
    };
    entries.iter().map(line).collect()
}

fn lines(events: &[HistoryEvent]) -> Vec<String> {
    lines_with(&DaemonStatus::default(), events)
}

const LINE: ProblemKey = ProblemKey::Connection { uplink: None };

/// An outage that has had its alarm.
fn outage(since: Timestamp, last_seen: Timestamp) -> OpenProblem {
    let mut problem = OpenProblem::default();
    (problem.since, problem.last_seen) = (since, last_seen);
    problem.text = ProblemText { cause: NO_IPV4.into(), ..ProblemText::default() };
    problem.stage = ProblemStage::Reported;
    problem
}

fn end_of_outage(since: Timestamp, at: Timestamp) -> HistoryEvent {
    let mut problem = outage(since, at);
    problem.hostnames.insert("a".into());
    problem.end = Some(ProblemEnd::Resolved);
    HistoryEvent::of_problem((LINE, problem))
}

#[test]
fn a_problem_has_one_entry_from_the_status_and_later_from_its_event() {
    let failing = RecordStatus {
        record: record("a A"),
        state: RecordState::NotAgreed,
        cause: Some(NO_IPV4.into()),
        problem_keys: vec![LINE],
        ..RecordStatus::default()
    };
    let status = DaemonStatus {
        records: vec![failing],
        open_problems: vec![ProblemStatus {
            key: LINE,
            problem: outage(Timestamp::from_secs(500), Timestamp::from_secs(900)),
        }],
        ..DaemonStatus::default()
    };
    let mut events = vec![HistoryEvent {
        key: Some(LINE),
        ..alarm("a A", Timestamp::from_secs(600), "older words")
    }];
    assert_eq!(
        lines_with(&status, &events),
        [format!("500 a: updates have been failing for 27 hours: {NO_IPV4}")]
    );

    // The status can be a moment older than the history.
    events.extend([
        end_of_outage(Timestamp::from_secs(500), Timestamp::from_secs(2_900)),
        recovery("a A", Timestamp::from_secs(600), Timestamp::from_secs(2_900)),
    ]);
    let ended = [format!("500 a: updates failed for 40 minutes: {NO_IPV4}")];
    assert_eq!(lines_with(&status, &events), ended);
    assert_eq!(lines(&events), ended);

    // A rotation has removed the alarm.
    assert_eq!(lines(&events[1..]), ended);
}

#[test]
fn an_alarm_from_before_an_upgrade_adds_no_entry_to_its_problem() {
    let events = [
        alarm("a A", Timestamp::from_secs(600), NO_IPV4),
        end_of_outage(Timestamp::from_secs(600), Timestamp::from_secs(3_000)),
        recovery("a A", Timestamp::from_secs(600), Timestamp::from_secs(3_000)),
    ];
    assert_eq!(lines(&events), [format!("600 a: updates failed for 40 minutes: {NO_IPV4}")]);
}

#[test]
fn the_older_alarms_of_one_minute_are_one_problem_from_its_first_check() {
    let events = [
        alarm("only-ipv4 A", Timestamp::from_secs(600), NO_IPV4),
        lost_address("dual A", Timestamp::from_secs(1_800)),
        address(Timestamp::from_secs(3_000), Some(OLD), NEW),
        end("dual A", Timestamp::from_secs(600), Timestamp::from_secs(3_000), ProblemEnd::Resolved),
        change("dual A", Timestamp::from_secs(3_000), &[OLD], NEW),
        change("only-ipv4 A", Timestamp::from_secs(3_000), &[OLD], NEW),
        recovery("only-ipv4 A", Timestamp::from_secs(600), Timestamp::from_secs(3_000)),
    ];
    assert_eq!(
        lines(&events),
        [
            format!("600 2 hostnames: updates failed for 40 minutes: {NO_IPV4}"),
            format!("3000 new IPv4 address: {OLD} -> {NEW} (2 hostnames)"),
        ]
    );
}

#[test]
fn older_alarms_that_start_in_different_minutes_are_not_joined() {
    let events = [
        alarm("a A", Timestamp::EPOCH, NO_IPV4),
        alarm("b AAAA", Timestamp::from_secs(100), "no token"),
        recovery("b AAAA", Timestamp::from_secs(100), Timestamp::from_secs(2_500)),
        recovery("a A", Timestamp::EPOCH, Timestamp::from_secs(2_700)),
    ];
    assert_eq!(
        lines(&events),
        [
            format!("0 a: updates failed for 45 minutes: {NO_IPV4}"),
            "100 b: updates failed for 40 minutes: no token".to_owned(),
        ]
    );
}

#[test]
fn a_pause_ends_a_problem_only_for_its_hostname() {
    let paused = [
        alarm("a A", Timestamp::EPOCH, "no token"),
        end("a A", Timestamp::EPOCH, Timestamp::from_secs(600), ProblemEnd::Paused),
    ];
    assert_eq!(
        lines(&paused),
        ["0 a: updates failed for 10 minutes, until it was paused: no token"]
    );

    let other = [
        alarm("b A", Timestamp::EPOCH, "no token"),
        recovery("b A", Timestamp::EPOCH, Timestamp::from_secs(1_800)),
    ];
    assert_eq!(
        lines(&[paused, other].concat()),
        ["0 2 hostnames: updates failed for 30 minutes: no token"]
    );
}

#[test]
fn a_change_during_a_failure_has_the_time_of_its_check() {
    let outdated_for = NonZeroU64::new(1_560);
    let events = [
        alarm("a A", Timestamp::EPOCH, "it is down"),
        address(Timestamp::from_secs(3_900), Some(OLD), NEW),
        change("a A", Timestamp::from_secs(5_460), &[OLD], NEW),
        HistoryEvent {
            outdated_for,
            ..recovery("a A", Timestamp::EPOCH, Timestamp::from_secs(5_460))
        },
    ];
    assert_eq!(
        lines(&events),
        [
            "0 a: updates failed for 91 minutes: it is down; the record had an old address for up \
             to 26 minutes"
                .to_owned(),
            format!("3900 new IPv4 address: {OLD} -> {NEW} (a)"),
        ]
    );
}

#[test]
fn both_alarms_of_another_job_are_one_problem() {
    let first = alarm("a A", Timestamp::EPOCH, "no token");
    let second = HistoryEvent { at: Timestamp::from_secs(9_000), ..first.clone() };
    assert_eq!(lines(&[first, second]), ["0 a: updates failed: no token"]);
}

#[test]
fn tasks_within_one_second_keep_their_own_changes() {
    let task = |summary: &str, of| {
        let records = vec![record(of)];
        let summary = summary.to_owned();
        HistoryEvent::new(
            Timestamp::EPOCH,
            None,
            HistoryEventDetails::Task { summary, records, removed: vec![] },
        )
    };
    let events = [
        address(Timestamp::EPOCH, None, OLD),
        change("far A", Timestamp::EPOCH, &["198.51.100.9"], OLD),
        task("added far", "far A"),
        task("removed far", "far A"),
        task("removed www", "www A"),
    ];
    assert_eq!(
        lines(&events)[1..],
        [format!("0 added far: 198.51.100.9 -> {OLD}"), "0 removed far and www".to_owned()]
    );
}

#[test]
fn neither_a_repaired_record_nor_a_second_job_starts_an_address() {
    let events = [
        address(Timestamp::EPOCH, None, OLD),
        change("a A", Timestamp::from_secs(100), &[], OLD),
        change("b A", Timestamp::from_secs(200), &["198.51.100.9"], OLD),
        address(Timestamp::from_secs(300), Some(OLD), NEW),
        address(Timestamp::from_secs(400), Some(OLD), NEW),
    ];
    assert_eq!(
        lines(&events),
        [
            format!("0 IPv4 address: {OLD}"),
            format!("100 a A at cloudflare: created {OLD}"),
            format!("200 b A at cloudflare: 198.51.100.9 -> {OLD}"),
            format!("300 new IPv4 address: {OLD} -> {NEW}"),
        ]
    );
}

#[test]
fn an_address_only_counts_the_hostnames_that_have_followed_it() {
    let at = Timestamp::from_secs;
    let task = HistoryEventDetails::Task {
        summary: "added outdated".to_owned(),
        records: vec![record("outdated A")],
        removed: vec![],
    };
    let events = [
        address(at(0), None, OLD),
        change("a A", at(0), &[], OLD),
        change("slow A", at(0), &["198.51.100.9"], OLD),
        address(at(1_000), Some(OLD), NEW),
        change("a A", at(1_000), &[OLD], NEW),
        change("new A", at(1_010), &[], NEW),
        change("slow A", at(2_000), &[OLD], NEW),
        change("outdated A", at(3_000), &[OLD], NEW),
        HistoryEvent::new(at(3_000), None, task),
    ];
    assert_eq!(lines(&events)[0], format!("0 IPv4 address: {OLD} (2 hostnames)"));
    assert_eq!(lines(&events)[3], format!("1000 new IPv4 address: {OLD} -> {NEW} (2 hostnames)"));
}

#[test]
fn the_changes_of_records_only_start_addresses_until_the_first_event() {
    let events = [
        change("a A", Timestamp::EPOCH, &["203.0.113.6"], OLD),
        address(Timestamp::from_secs(100), Some(OLD), NEW),
        change("b A", Timestamp::from_secs(200), &["198.51.100.8"], "198.51.100.9"),
    ];
    assert_eq!(
        lines(&events),
        [
            format!("0 new IPv4 address: 203.0.113.6 -> {OLD} (a)"),
            format!("100 new IPv4 address: {OLD} -> {NEW}"),
            "200 b A at cloudflare: 198.51.100.8 -> 198.51.100.9".to_owned(),
        ]
    );
}

#[test]
fn two_jobs_with_different_sources_only_have_their_own_changes() {
    let events = [
        address(Timestamp::EPOCH, None, OLD),
        address(Timestamp::from_secs(100), None, "198.51.100.1"),
        address(Timestamp::from_secs(200), Some(OLD), NEW),
        address(Timestamp::from_secs(300), Some("198.51.100.1"), "198.51.100.2"),
    ];
    assert_eq!(
        lines(&events),
        [
            format!("0 IPv4 address: {OLD}"),
            "100 IPv4 address: 198.51.100.1".to_owned(),
            format!("200 new IPv4 address: {OLD} -> {NEW}"),
            "300 new IPv4 address: 198.51.100.1 -> 198.51.100.2".to_owned(),
        ]
    );
}

#[test]
fn a_lost_address_ends_its_period_and_has_no_entry() {
    let at = Timestamp::from_secs;
    let lost = HistoryEventDetails::AddressLost { address: "2001:db8::1".parse().expect("valid") };
    let events = [address(at(100), None, "2001:db8::1"), HistoryEvent::new(at(200), None, lost)];

    let status = DaemonStatus::default();
    let entries = history_entries(&events, &status, EntryScope::All, NOW);
    let [HistoryEntry::Address(period)] = &entries[..] else { panic!("{:?}", lines(&events)) };
    assert_eq!((period.start, period.end), (at(100), Some(at(200))));
}

#[test]
fn a_clock_that_was_ahead_leaves_no_gap() {
    let since = Timestamp::from_secs(100);
    let gap = |end| HistoryEvent::new(end, None, HistoryEventDetails::Gap { since });
    let count = |events: &[HistoryEvent], now| {
        history_entries(events, &DaemonStatus::default(), EntryScope::All, now).len()
    };
    let ahead = since.plus(Duration::from_hours(9));

    assert_eq!(count(&[gap(ahead)], ahead), 1);
    assert_eq!(
        count(&[gap(ahead)], since.plus(Duration::from_mins(1))),
        0,
        "it ends in the future"
    );
    assert_eq!(
        count(&[gap(ahead), gap(since.plus(Duration::from_mins(1)))], ahead),
        0,
        "it was corrected"
    );
}

#[test]
fn a_power_cut_leaves_open_how_long_a_record_had_an_old_address() {
    let mut problem = outage(Timestamp::EPOCH, Timestamp::from_secs(600));
    problem.end = Some(ProblemEnd::Stopped);
    let event = HistoryEvent::of_problem((LINE, problem));

    let lines = lines(&[HistoryEvent { outdated_for: NonZeroU64::new(300), ..event }]);
    assert!(lines[0].ends_with("had an old address for at least 5 minutes"), "{lines:?}");
}
