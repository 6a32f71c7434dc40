//! Tests of the incidents in the history.

use super::*;

fn alarm(name: &str, since: u64, cause: &str) -> HistoryEvent {
    let details = HistoryEventDetails::Failing { times: 3, since, cause: cause.into(), hint: None };
    HistoryEvent::new(since + 60, subject(name), details)
}

fn recovery(name: &str, since: u64, at: u64) -> HistoryEvent {
    let details = HistoryEventDetails::Recovered { since, skipped: false, left_alone: false };
    HistoryEvent::new(at, subject(name), details)
}

fn change(name: &str, at: u64, to: &str) -> HistoryEvent {
    let details = HistoryEventDetails::Changed { from: None, to: vec![to.into()] };
    HistoryEvent::new(at, subject(name), details)
}

/// The text of each entry, without its time.
fn entries(record: RecordStatus, events: &[HistoryEvent]) -> Vec<String> {
    let page = shown_to(PageViewer::Reader, &checked(vec![record]), events, history_page);
    let entry = |markup: &str| {
        let (content, _) = markup.split_once("</li>").expect("an end tag");
        visible_text(&format!("<body>{content}")).replace(" .", ".")
    };
    page.split("<div class=\"event\">").skip(1).map(entry).collect()
}

#[test]
fn the_failures_changes_and_recoveries_of_an_outage_are_one_entry() {
    let events = [
        alarm("a", 100, "it is down"),
        alarm("b", 105, "it is down"),
        change("a", 230, "203.0.113.7"),
        change("b", 230, "203.0.113.7"),
        recovery("a", 100, 230),
        recovery("b", 105, 230),
        alarm("a", 300, "it is locked"),
        recovery("a", 300, 900),
    ];

    assert_eq!(
        entries(up_to_date("a"), &events),
        [
            "Updates failed for 10 minutes. First error: it is locked. a.example.org",
            "Updates failed for 2 minutes. First error: it is down. New IP address: 203.0.113.7. \
             2 hostnames"
        ]
    );
}

#[test]
fn an_incident_only_lasts_if_the_status_agrees() {
    let failing_again = RecordStatus { since: 900, ..failing("a") };
    for (record, headline) in [
        (failing("a"), "Updates are still failing."),
        (failing_again, "Updates failed."),
        (failing("b"), "Updates failed."),
        (up_to_date("a"), "Updates failed."),
    ] {
        let expected = format!("{headline} First error: it is down. a.example.org");
        assert_eq!(entries(record, &[alarm("a", 40, "it is down")]), [expected]);
    }
}

#[test]
fn the_recovery_from_another_failure_has_its_own_entry() {
    let entries = entries(up_to_date("a"), &[alarm("a", 0, "it is down"), recovery("a", 300, 900)]);

    assert!(entries[0].starts_with("Up to date again after 10 min"), "{entries:?}");
    assert!(entries[1].starts_with("Updates failed. "), "{entries:?}");
}

#[test]
fn only_the_reply_of_a_server_is_folded_away() {
    for (cause, visible) in [
        ("it is locked (HTTP 403 \"go \"away\"\")", "it is locked (HTTP 403).<details>"),
        ("it is locked (\"go away\")", "it is locked.<details>"),
        ("it is locked (HTTP 403)", "it is locked (HTTP 403).</div>"),
    ] {
        let events = [alarm("a", 0, cause)];
        let page = shown_to(PageViewer::Reader, &checked(Vec::new()), &events, history_page);
        assert!(page.contains(&format!("First error: {visible}")), "{page}");
    }
}
