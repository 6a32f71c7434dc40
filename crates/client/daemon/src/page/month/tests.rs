//! Tests which segments and marks the picture has.

use super::*;
use crate::page::{PageFrame, TimeFormatter};
use dynflare_messages::record::RecordIdentity;
use dynflare_report::status::{DaemonStatus, RecordState, RecordStatus};

const DAY: u64 = 24 * 3600;
const NOW: u64 = 100 * DAY;

fn record() -> RecordIdentity {
    RecordIdentity {
        account: "cloudflare".into(),
        name: "home.example.org".into(),
        rtype: "A".into(),
    }
}

/// The changes of one record, which has got a new address at each of these times.
fn changes(times: impl IntoIterator<Item = u64>) -> Vec<HistoryEvent> {
    let address = |number: usize| vec![format!("10.0.{}.{}", number / 256, number % 256)];
    let change = |(number, at): (usize, u64)| {
        let from = Some(number.checked_sub(1).map(address).unwrap_or_default());
        HistoryEvent::new(
            at,
            Some(record()),
            HistoryEventDetails::Changed { from, to: address(number) },
        )
    };
    times.into_iter().enumerate().map(change).collect()
}

fn picture(events: &[HistoryEvent]) -> String {
    let record = RecordStatus {
        record: record(),
        state: RecordState::Unchanged,
        right: true,
        ..RecordStatus::default()
    };
    let status = &DaemonStatus { records: vec![record], ..DaemonStatus::default() };
    let (clock, frame) = (&TimeFormatter::utc(), &PageFrame::default());

    let page = PageContent { status, events, now: NOW, clock, frame };
    render_month(page).into_string()
}

/// The class, the position and the width of each rectangle.
fn shapes(picture: &str) -> Vec<String> {
    let values = |tag: &str| tag.split('"').skip(1).step_by(2).take(3).join(" ");
    picture.split("<rect").skip(1).map(values).collect()
}

#[test]
fn each_address_has_a_segment_and_a_short_history_fills_the_picture() {
    let picture = picture(&changes([NOW - 15 * DAY, NOW - 3 * DAY]));

    assert_eq!(shapes(&picture), ["even 0.00% 80.00%", "odd 80.00% 20.00%"]);
    assert!(picture.contains("Last 15 days") && picture.contains("15 days ago"), "{picture}");
    assert!(picture.contains("changed once. The history begins at "), "{picture}");
}

#[test]
fn older_addresses_are_left_out_or_cut() {
    let picture = picture(&changes([NOW - 60 * DAY, NOW - 40 * DAY, NOW - 6 * DAY]));

    assert_eq!(shapes(&picture), ["even 0.00% 80.00%", "odd 80.00% 20.00%"]);
    assert!(picture.contains(">The IP address has changed once.<"), "{picture}");
}

#[test]
fn a_failure_and_its_recovery_are_one_mark() {
    let since = NOW - 6 * DAY;
    let failing =
        HistoryEventDetails::Failing { times: 3, since, cause: "HTTP 503".into(), hint: None };
    let events = [
        HistoryEvent::new(since + 900, Some(record()), failing),
        HistoryEvent::new(
            since + 3 * DAY,
            Some(record()),
            HistoryEventDetails::Recovered { since, skipped: false, left_alone: false },
        ),
    ];

    let picture = picture(&events);
    assert_eq!(shapes(&picture), ["mark 0.00% 50.00%"]);
    assert!(picture.contains(">Dynflare has reported 1 problem. "), "{picture}");
}

#[test]
fn a_new_address_is_visible_and_one_from_the_future_stays_inside() {
    for at in [NOW - 1, NOW + DAY] {
        assert_eq!(shapes(&picture(&changes([NOW - MONTH, at])))[1], "odd 99.16% 0.83%");
    }
}

#[test]
fn addresses_that_are_too_short_to_be_seen_share_a_segment() {
    let picture = picture(&changes((0..2000).map(|number| NOW - MONTH + number * 1200)));

    assert!(shapes(&picture).len() < 130, "{picture}");
    assert!(picture.contains("The IP address has changed 1999 times."), "{picture}");
}

#[test]
fn without_a_change_or_a_problem_there_is_no_picture() {
    for times in [&[][..], &[NOW - 5], &[NOW - 60 * DAY, NOW - 40 * DAY]] {
        assert_eq!(picture(&changes(times.iter().copied())), "");
    }
}
