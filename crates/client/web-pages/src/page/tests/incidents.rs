//! Tests of the history with the alarms of earlier versions, which have saved no problems.

use super::*;
use dynflare_core::Timestamp;
use std::time::Duration;

fn alarm(name: &str, since: Timestamp, cause: &str) -> HistoryEvent {
    let details = HistoryEventDetails::Failing { times: 3, since, cause: cause.into(), hint: None };
    HistoryEvent::new(since.plus(Duration::from_mins(1)), subject(name), details)
}

fn refusal(name: &str, at: Timestamp, cause: &str) -> HistoryEvent {
    let details = HistoryEventDetails::Refused { cause: cause.into(), hint: None };
    HistoryEvent::new(at, subject(name), details)
}

fn recovery(name: &str, since: Timestamp, at: Timestamp) -> HistoryEvent {
    let details = HistoryEventDetails::Recovered { since, skipped: false, left_alone: false };
    HistoryEvent::new(at, subject(name), details)
}

fn change(name: &str, at: Timestamp, to: &str) -> HistoryEvent {
    let details = HistoryEventDetails::Changed { from: None, to: vec![to.into()] };
    HistoryEvent::new(at, subject(name), details)
}

/// The text of each entry, without its time.
fn entries(record: RecordStatus, events: &[HistoryEvent]) -> Vec<String> {
    let page = shown_to(PageViewer::Reader, &checked(vec![record]), events, history_page);
    let entry = |markup: &str| {
        let (content, _) = markup.split_once("</span></li>").expect("an end tag");
        visible_text(&format!("<body>{content}")).replace(" .", ".")
    };
    page.split("<div class=\"event\">").skip(1).map(entry).collect()
}

#[test]
fn an_outage_with_a_new_address_is_one_problem_and_one_address() {
    let events = [
        alarm("a", Timestamp::from_secs(100), "it is down"),
        alarm("b", Timestamp::from_secs(105), "it is down"),
        change("a", Timestamp::from_secs(230), "203.0.113.7"),
        change("b", Timestamp::from_secs(230), "203.0.113.7"),
        recovery("a", Timestamp::from_secs(100), Timestamp::from_secs(230)),
        recovery("b", Timestamp::from_secs(105), Timestamp::from_secs(230)),
        alarm("a", Timestamp::from_secs(300), "it is locked"),
        recovery("a", Timestamp::from_secs(300), Timestamp::from_secs(900)),
    ];

    assert_eq!(
        entries(up_to_date("a"), &events),
        [
            "Updates failed for 10 minutes. It is locked. a.example.org",
            "203.0.113.7 0 seconds so far 2 hostnames",
            "Updates failed for 2 minutes. It is down. 2 hostnames"
        ]
    );
}

#[test]
fn a_further_alarm_adds_its_cause_and_no_entry() {
    let events = [
        alarm("a", Timestamp::EPOCH, "the line is down"),
        alarm("b", Timestamp::EPOCH, "the line is down"),
        refusal("a", Timestamp::from_secs(1200), "the token was rejected"),
        refusal("b", Timestamp::from_secs(1201), "the token was rejected"),
        recovery("a", Timestamp::EPOCH, Timestamp::from_secs(30_000)),
        recovery("b", Timestamp::EPOCH, Timestamp::from_secs(30_000)),
    ];

    assert_eq!(
        entries(up_to_date("a"), &events),
        ["Updates failed for 8 hours. The line is down; the token was rejected. 2 hostnames"]
    );
}

#[test]
fn a_refusal_is_an_incident_that_starts_when_its_recovery_says() {
    let events = [
        refusal("a", Timestamp::from_secs(20), "it is an alias"),
        recovery("a", Timestamp::from_secs(10), Timestamp::from_secs(610)),
    ];

    assert_eq!(
        entries(up_to_date("a"), &events),
        ["Updates failed for 10 minutes. It is an alias. a.example.org"]
    );
}

#[test]
fn an_alarm_without_an_end_has_no_duration() {
    assert_eq!(
        entries(up_to_date("a"), &[alarm("a", Timestamp::from_secs(10), "it is down")]),
        ["Updates failed. It is down. a.example.org"]
    );
}

#[test]
fn a_recovery_without_an_alarm_ends_a_warning() {
    let warning = HistoryEventDetails::warning("DNS differs".into(), None);
    let events = [
        alarm("a", Timestamp::EPOCH, "it is down"),
        HistoryEvent::new(Timestamp::from_secs(400), subject("a"), warning),
        recovery("a", Timestamp::from_secs(300), Timestamp::from_secs(900)),
    ];

    assert_eq!(
        entries(up_to_date("a"), &events),
        [
            "DNS was not up to date for 10 minutes. DNS differs. a.example.org",
            "Updates failed. It is down. a.example.org"
        ]
    );
}

#[test]
fn the_first_change_of_existing_records_is_one_entry() {
    for (from, expected) in [
        (Some("203.0.113.5"), "203.0.113.7 60 seconds so far (replaced 203.0.113.5 ) 2 hostnames"),
        (None, "203.0.113.7 60 seconds so far 2 hostnames"),
    ] {
        let from = from.map(|address| vec![address.to_owned()]);
        let details = HistoryEventDetails::Changed { from, to: vec!["203.0.113.7".into()] };
        let events = ["a", "b"].map(|name| {
            HistoryEvent::new(Timestamp::from_secs(40), subject(name), details.clone())
        });

        assert_eq!(entries(up_to_date("a"), &events), [expected]);
    }
}

#[test]
fn only_the_reply_of_a_server_is_folded_away() {
    for (cause, visible) in [
        ("it is locked (HTTP 403 \"go \"away\"\")", "It is locked (HTTP 403).<details>"),
        ("it is locked (\"go away\")", "It is locked.<details>"),
        ("it is locked (HTTP 403)", "It is locked (HTTP 403).</div>"),
    ] {
        let events = [alarm("a", Timestamp::EPOCH, cause)];
        let page = shown_to(PageViewer::Reader, &checked(Vec::new()), &events, history_page);
        assert!(page.contains(visible), "{page}");
    }
}

#[test]
fn unrelated_failures_stay_apart_although_they_overlap() {
    let events = [
        alarm("a", Timestamp::EPOCH, "it is locked"),
        alarm("b", Timestamp::from_secs(1200), "it is down"),
        recovery("b", Timestamp::from_secs(1200), Timestamp::from_secs(1800)),
        recovery("a", Timestamp::EPOCH, Timestamp::from_secs(30_000)),
    ];
    assert_eq!(entries(up_to_date("a"), &events).len(), 2);
}

#[test]
fn a_task_for_several_hostnames_is_one_entry_with_its_changes() {
    let added = |name| {
        let summary = format!("added {name}.example.org");
        let details =
            HistoryEventDetails::Task { summary, records: vec![subject(name)], removed: vec![] };
        HistoryEvent::new(Timestamp::from_secs(50), None, details)
    };
    let changes = ["a", "b"].map(|name| change(name, Timestamp::from_secs(48), "192.168.1.2"));
    let events = [changes, ["a", "b"].map(added)].concat();

    assert_eq!(
        entries(up_to_date("a"), &events),
        ["Added a.example.org and b.example.org Set to 192.168.1.2 2 hostnames"]
    );

    // A check has saved its vote, so this change is not the task's.
    let events = [HistoryEvent { had_ballots: true, ..events[0].clone() }, added("a")];
    assert_eq!(entries(up_to_date("a"), &events).len(), 2);
}

/// Version 0.11.0 has written this history: a first run, two tasks, and two changes of the address,
/// of which the second had to wait for a valid token.
#[test]
fn a_history_of_an_earlier_version_keeps_its_past() {
    let folder = tempfile::tempdir().expect("a temporary folder");
    let file = folder.path().join(dynflare_report::history::FILE_NAME);
    std::fs::write(file, include_str!("history-0.11.jsonl")).expect("the folder is writable");
    let recent = RecentEvents::new(Some(folder.path().to_owned()));
    let events = &*recent.read();

    let status = &checked(vec![up_to_date("home")]);
    let now = events.last().expect("an event").at.plus(Duration::from_mins(30));
    let page = PageContent {
        status,
        events,
        now,
        clock: &TimeFormatter::utc(),
        frame: &PageFrame::default(),
    };
    let text = |body: PageBody| visible_text(&format!("<body>{}", body.main.into_string()));

    let overview = text(status_page(page));
    assert!(overview.contains("has changed 2 times 1 problem reported"), "{overview}");
    assert!(!overview.contains("192.168.1.2"), "{overview}");

    let history = text(history_page(page));
    let entries: Vec<_> = history.split(" UTC ").skip(1).collect();
    let expected = [
        "203.0.113.7 30 minutes so far 3 hostnames",
        "Updates failed for 5 seconds. Your Cloudflare token has expired or is \
         invalid (HTTP 403, 9109).",
        "203.0.113.6 used for 7 seconds 3 hostnames",
        "Added lan.example.org Created the record with 192.168.1.2",
        "Added a.example.org and b.example.org Created the record with 203.0.113.5 2 hostnames",
        "Created the record with 203.0.113.5 home.example.org",
        "203.0.113.5 used for 10 seconds 3 hostnames",
    ];
    assert_eq!(entries.len(), expected.len(), "{history}");
    for (entry, start) in entries.into_iter().zip(expected) {
        assert!(entry.starts_with(start), "{entry}");
    }
}
