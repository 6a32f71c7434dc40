//! Tests which parts the timeline has, and what they say.

use super::*;
use crate::page::tests::{save_problem, visible_text};
use crate::page::{PageFrame, TimeFormatter};
use dynflare_core::Timestamp;
use dynflare_core::failure::problem::{ProblemEnd, ProblemKey};
use dynflare_messages::explanation::Explanation;
use dynflare_messages::record::RecordIdentity;
use dynflare_report::history_event::{HistoryEvent, HistoryEventDetails};
use dynflare_report::status::{
    AddressStatus, AddressVerdict, DaemonStatus, RecordState, RecordStatus,
};

const HOUR: u64 = 3600;
const DAY: u64 = 24 * HOUR;
/// 1970-04-11 00:00 UTC.
const NOW: Timestamp = Timestamp::from_secs(100 * DAY);

fn event(at: Timestamp, details: HistoryEventDetails) -> HistoryEvent {
    HistoryEvent::new(at, record().record, details)
}

fn record() -> RecordStatus {
    let name = "home.example.org".into();
    RecordStatus {
        record: RecordIdentity { account: "cloudflare".into(), name, rtype: "A".into() },
        values: Some(vec!["203.0.113.7".into()]),
        state: RecordState::Unchanged,
        right: true,
        ..RecordStatus::default()
    }
}

/// A daemon that has started at this time, and has not seen a change.
fn started_at(started: Timestamp) -> DaemonStatus {
    let address = AddressStatus {
        family: 4,
        address: "203.0.113.7".parse().ok(),
        since: Some(started),
        verdict: AddressVerdict::Agreed,
        ..AddressStatus::default()
    };
    DaemonStatus {
        started,
        addresses: vec![address],
        records: vec![record()],
        ..DaemonStatus::default()
    }
}

/// The changes of one record, which was created at the first time.
fn changes(times: impl IntoIterator<Item = Timestamp>) -> Vec<HistoryEvent> {
    let address = |number: usize| vec![format!("11.0.{}.{}", number / 256, number % 256)];
    let change = |(number, at): (usize, Timestamp)| {
        let from = Some(number.checked_sub(1).map_or_default(address));
        event(at, HistoryEventDetails::Changed { from, to: address(number) })
    };
    times.into_iter().enumerate().map(change).collect()
}

fn alarm(since: Timestamp, cause: &str) -> HistoryEvent {
    let details = HistoryEventDetails::Failing { times: 3, since, cause: cause.into(), hint: None };
    event(since.plus(Duration::from_mins(1)), details)
}

fn recovery(since: Timestamp, at: Timestamp) -> HistoryEvent {
    event(at, HistoryEventDetails::Recovered { since, skipped: false, left_alone: false })
}

fn timeline_of(status: &DaemonStatus, events: &[HistoryEvent]) -> String {
    let (clock, frame) = (&TimeFormatter::utc(), &PageFrame::default());
    render_timeline(PageContent { status, events, now: NOW, clock, frame }).into_string()
}

/// The timeline of these events alone.
fn timeline(events: &[HistoryEvent]) -> String {
    timeline_of(&DaemonStatus { addresses: Vec::new(), ..started_at(NOW) }, events)
}

fn parts(timeline: &str) -> impl Iterator<Item = &str> {
    let (bars, _) = timeline.split_once("</ol>").expect("a list of parts");
    bars.split("<li class=\"").skip(1)
}

/// The class of each part, and the number of its bars.
fn shapes(timeline: &str) -> Vec<String> {
    let shape = |part: &str| {
        let class = part.split([' ', '"']).next().expect("a class");
        format!("{class} {}", part.matches("<i>").count())
    };
    parts(timeline).map(shape).collect()
}

fn tooltips(timeline: &str) -> Vec<String> {
    let tooltip = |part: &str| {
        let (_, tooltip) = part.split_once("<div class=\"tip\">").expect("a tooltip");
        visible_text(&format!("<body>{tooltip}"))
    };
    parts(timeline).map(tooltip).collect()
}

#[test]
fn a_new_installation_shows_its_address_in_the_last_hour() {
    let timeline = timeline_of(&started_at(NOW.minus(Duration::from_mins(5))), &[]);

    assert_eq!(shapes(&timeline), ["unknown 55", "published 5"]);
    assert_eq!(tooltips(&timeline)[1], "203.0.113.7 Since 1970-04-10 23:55 UTC");
    for text in ["Last 60 minutes", "The IP address has not changed", "No problems reported"] {
        assert!(timeline.contains(text), "{text}: {timeline}");
    }
}

#[test]
fn an_address_that_cannot_be_published_is_not_called_unchanged() {
    let mut status = started_at(NOW.minus(Duration::from_mins(5)));
    status.records[0].impact = Some(FailureImpact::WrongAddress { since: NOW, or_earlier: false });

    let timeline = timeline_of(&status, &[]);
    assert!(timeline.contains("No new IP address has been published"), "{timeline}");
}

#[test]
fn a_restart_does_not_shorten_a_quiet_month() {
    let records = vec![record().record];
    let task = HistoryEventDetails::Task { summary: "added".into(), records, removed: vec![] };
    let events = [HistoryEvent::new(NOW.minus(Duration::from_hours(40 * 24)), None, task)];

    let timeline = timeline_of(&started_at(NOW.minus(Duration::from_mins(5))), &events);
    assert_eq!(shapes(&timeline), ["published 60"]);
    assert!(timeline.contains("Last 30 days"), "{timeline}");
}

#[test]
fn each_address_has_a_part_and_older_ones_are_left_out() {
    let timeline = timeline(&changes([
        NOW.minus(Duration::from_hours(60 * 24)),
        NOW.minus(Duration::from_hours(40 * 24)),
        NOW.minus(Duration::from_hours(6 * 24)),
    ]));

    assert_eq!(shapes(&timeline), ["alternate 48", "published 12"]);
    assert_eq!(
        tooltips(&timeline),
        [
            "11.0.0.1 1970-03-02 00:00 UTC to 1970-04-05 00:00 UTC",
            "11.0.0.2 Since 1970-04-05 00:00 UTC"
        ]
    );
    assert!(timeline.contains(">The IP address has changed once<"), "{timeline}");
}

#[test]
fn the_first_change_of_an_existing_record_has_a_part_for_both_addresses() {
    let from = Some(vec!["203.0.113.5".into()]);
    let events = [event(
        NOW.minus(Duration::from_mins(10)),
        HistoryEventDetails::Changed { from, to: vec!["203.0.113.7".into()] },
    )];

    // After a restart, it is unknown for how long the old address was watched.
    for (started, expected) in [
        (NOW.minus(Duration::from_mins(30)), ["unknown 30", "alternate 20", "published 10"]),
        (NOW.minus(Duration::from_mins(1)), ["unknown 49", "alternate 1", "published 10"]),
    ] {
        let timeline = timeline_of(&started_at(started), &events);
        assert_eq!(shapes(&timeline), expected);
        assert_eq!(tooltips(&timeline)[1], "203.0.113.5 Until 1970-04-10 23:50 UTC");
        assert!(timeline.contains(">The IP address has changed once<"), "{timeline}");
    }
}

#[test]
fn the_correction_of_an_outdated_record_is_no_change_of_address() {
    let from = Some(vec!["203.0.113.5".into()]);
    let change = HistoryEventDetails::Changed { from, to: vec!["203.0.113.7".into()] };
    let events =
        [HistoryEvent { is_correction: true, ..event(NOW.minus(Duration::from_mins(10)), change) }];

    let timeline = timeline_of(&started_at(NOW.minus(Duration::from_mins(10))), &events);
    assert_eq!(shapes(&timeline), ["unknown 50", "published 10"]);
    assert!(timeline.contains("The IP address has not changed"), "{timeline}");
}

#[test]
fn a_new_address_begins_with_its_check_even_if_no_record_has_received_it() {
    let details = HistoryEventDetails::Address {
        address: [203, 0, 113, 7].into(),
        previous: Some([203, 0, 113, 5].into()),
        uplink: None,
    };

    let timeline = timeline_of(
        &started_at(NOW.minus(Duration::from_mins(50))),
        &[HistoryEvent::new(NOW.minus(Duration::from_mins(10)), None, details)],
    );
    assert_eq!(shapes(&timeline), ["unknown 10", "alternate 40", "published 10"]);
    assert!(timeline.contains(">The IP address has changed once<"), "{timeline}");
}

#[test]
fn hostnames_with_other_addresses_neither_appear_nor_hide_a_change() {
    // The first hostname is no longer configured, so only its address shows what it was.
    for (source, address) in [
        (None, "192.168.1.2"),
        (Some("static:198.51.100.9"), "198.51.100.9"),
        (Some("interface:wg0"), "198.51.100.9"),
    ] {
        let other = RecordIdentity { name: "other.example.org".into(), ..record().record };
        let created = HistoryEventDetails::Changed { from: Some(vec![]), to: vec![address.into()] };
        let mut events =
            vec![HistoryEvent::new(NOW.minus(Duration::from_mins(50)), other.clone(), created)];
        events.extend(changes([
            NOW.minus(Duration::from_mins(50)),
            NOW.minus(Duration::from_mins(10)),
        ]));

        let mut status = DaemonStatus { addresses: Vec::new(), ..started_at(NOW) };
        if let Some(source) = source {
            status.records.push(RecordStatus {
                record: other,
                source: Some(source.into()),
                ..record()
            });
        }

        let timeline = timeline_of(&status, &events);
        assert_eq!(shapes(&timeline), ["unknown 10", "alternate 40", "published 10"]);
        assert!(!timeline.contains(address), "{timeline}");
    }
}

#[test]
fn a_source_that_all_records_have_stands_for_the_connection() {
    let records = vec![RecordStatus { source: Some("interface:ppp0".into()), ..record() }];
    let status = DaemonStatus { records, ..DaemonStatus::default() };

    let timeline = timeline_of(
        &status,
        &changes([NOW.minus(Duration::from_mins(50)), NOW.minus(Duration::from_mins(10))]),
    );
    assert!(timeline.contains("The IP address has changed once"), "{timeline}");
}

fn problem(time: Range<Timestamp>, cause: &str) -> HistoryEvent {
    let details = HistoryEventDetails::Problem {
        since: time.start,
        cause: cause.into(),
        hostnames: vec![record().record.name],
        reason: ProblemEnd::Resolved,
        outdated_at_most: false,
    };
    HistoryEvent { key: Some(ProblemKey::Other), ..HistoryEvent::new(time.end, None, details) }
}

#[test]
fn each_problem_has_a_part_with_its_cause() {
    let since = NOW.minus(Duration::from_hours(10));
    let events = [
        problem(since..since.plus(Duration::from_hours(1)), "the line is down"),
        problem(
            since.plus(Duration::from_hours(1))..since.plus(Duration::from_hours(9)),
            "the token was rejected",
        ),
    ];

    let timeline = timeline_of(&started_at(NOW.minus(Duration::from_hours(12))), &events);
    assert_eq!(shapes(&timeline), ["published 10", "failed 5", "failed 40", "published 5"]);
    let address = "home.example.org 203.0.113.7 Since 1970-04-10 12:00 UTC";
    assert_eq!(
        tooltips(&timeline)[1..3],
        [
            "60 minutes The line is down 1970-04-10 14:00 UTC to 1970-04-10 15:00 UTC",
            "8 hours The token was rejected 1970-04-10 15:00 UTC to 1970-04-10 23:00 UTC"
        ]
        .map(|text| format!("Updates failed for {text} {address}"))
    );
    assert!(timeline.contains(">2 problems reported<"), "{timeline}");
}

#[test]
fn three_days_without_power_are_grey() {
    let gap = HistoryEventDetails::Gap { since: NOW.minus(Duration::from_hours(13 * 24)) };
    let events = [
        changes([NOW.minus(MONTH)]),
        vec![HistoryEvent::new(NOW.minus(Duration::from_hours(10 * 24)), None, gap)],
    ];

    let timeline = timeline(&events.concat());
    assert_eq!(shapes(&timeline), ["published 34", "off 6", "published 20"]);
    assert!(tooltips(&timeline)[1].starts_with("Dynflare was not running for about 3 days"));
}

#[test]
fn a_short_failure_has_a_whole_bar_and_a_current_one_needs_no_event() {
    let since = NOW.minus(Duration::from_hours(10 * 24));
    let mut status = started_at(NOW.minus(MONTH));
    status.records[0] = RecordStatus {
        right: false,
        since: NOW.minus(Duration::from_secs(30)),
        cause: Some("it is locked".into()),
        ..record()
    };
    save_problem(
        &mut status,
        ProblemKey::Other,
        0..1,
        &Explanation::of_texts("it is locked", None),
    );

    let timeline = timeline_of(
        &status,
        &[alarm(since, "it is down"), recovery(since, since.plus(Duration::from_secs(90)))],
    );
    assert_eq!(shapes(&timeline), ["published 40", "failed 1", "published 18", "failed 1"]);
    let current = &tooltips(&timeline)[3];
    assert!(current.starts_with("Updates have been failing for 30 seconds It is locked Since"));
}

#[test]
fn a_new_address_is_visible_and_one_from_the_future_stays_inside() {
    for at in
        [NOW.minus(Duration::from_secs(1)), NOW.plus(Duration::from_hours(24)), Timestamp::MAX]
    {
        let timeline = timeline(&changes([NOW.minus(MONTH), at]));
        assert_eq!(shapes(&timeline), ["alternate 59", "published 1"]);
    }
}

#[test]
fn many_changes_share_the_bars_and_are_all_counted() {
    let timeline = timeline(&changes(
        (0..2000).map(|number| NOW.minus(MONTH).plus(Duration::from_secs(number * 1200))),
    ));

    assert_eq!(timeline.matches("<i>").count(), 60);
    assert!(tooltips(&timeline)[0].ends_with("And 33 earlier changes"), "{timeline}");
    assert!(timeline.contains("The IP address has changed 1999 times"), "{timeline}");
}

#[test]
fn a_new_prefix_for_several_hosts_is_one_change() {
    let change = |at, prefix: u8, host: u8| {
        let address = |prefix| vec![format!("2001:db8:{prefix}::{host}")];
        let name = format!("host{host}.example.org");
        let record = RecordIdentity { name, rtype: "AAAA".into(), ..record().record };
        let details =
            HistoryEventDetails::Changed { from: Some(address(prefix - 1)), to: address(prefix) };
        HistoryEvent::new(at, record, details)
    };
    let changes =
        [(NOW.minus(Duration::from_hours(2 * 24)), 2), (NOW.minus(Duration::from_hours(24)), 3)]
            .into_iter()
            .cartesian_product(1..=3);
    let events = changes.map(|((at, prefix), host)| change(at, prefix, host)).collect_vec();

    assert!(timeline(&events).contains("The IP address has changed 2 times"));
}

#[test]
fn without_an_address_or_a_problem_there_is_no_timeline() {
    assert_eq!(timeline(&[]), "<div id=\"timeline\"></div>");
}
