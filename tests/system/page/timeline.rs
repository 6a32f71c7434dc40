//! The timeline in a real browser: its tooltips by mouse, by touch and by keyboard, and a month
//! with three bad days and a power cut.

use crate::page::fixture::{Stage, now, ordinary, past};
use dynflare_core::Timestamp;
use dynflare_report::history_event::HistoryEvent;
use dynflare_testkit::browser::Browser;
use serde_json::{Value, json};
use std::num::NonZeroU64;
use std::ops::Range;
use std::time::Duration;

const FAILURE: &str = "Updates failed for 43 minutes\nThe provider is not available (HTTP 503)\n";

/// The text of the tooltips that are open and fit into the window's width.
async fn open_tooltips(browser: &mut Browser) -> String {
    let code = "[...document.querySelectorAll('.tip')].filter(tip => { \
                const box = tip.getBoundingClientRect(); \
                return box.width > 100 && box.left >= 0 && box.right <= innerWidth; \
                }).map(tip => tip.innerText).join(' | ')";
    browser.evaluate(code).await.as_str().expect("a text").to_owned()
}

#[dynflare_testkit::test]
async fn a_part_names_its_cause_by_mouse_and_by_touch_without_scripts() {
    let Some(mut browser) = Browser::start() else { return };
    let stage = Stage::showing(ordinary(now()), &past(now()));

    browser.open(&stage.url(), json!({ "script": false })).await;
    assert_eq!(open_tooltips(&mut browser).await, "");
    browser.hover(".bars .failed").await;
    let tooltip = open_tooltips(&mut browser).await;
    assert!(tooltip.starts_with(FAILURE) && tooltip.contains("203.0.113.130"), "{tooltip}");

    browser.open(&stage.url(), json!({ "script": false, "touch": true, "width": 390 })).await;
    browser.tap(".bars .failed").await;
    assert_eq!(open_tooltips(&mut browser).await, tooltip);
    browser.picture("timeline-touch").await;
}

#[dynflare_testkit::test]
async fn the_arrow_keys_move_through_the_parts() {
    let Some(mut browser) = Browser::start() else { return };
    let stage = Stage::showing(ordinary(now()), &past(now()));
    browser.open(&stage.url(), json!({})).await;

    browser.evaluate("document.querySelector('.bars li').focus()").await;
    for (key, expected) in [
        ("End", "203.0.113.77\nSince"),
        ("ArrowLeft", "203.0.113.130\n"),
        ("ArrowLeft", FAILURE),
        ("Home", "203.0.113.41\n"),
        ("ArrowRight", "203.0.113.5\n"),
    ] {
        browser.press(key).await;
        let tooltip = open_tooltips(&mut browser).await;
        assert!(tooltip.contains(expected) && !tooltip.contains('|'), "{key}: {tooltip}");
    }
    assert_eq!(browser.axe().await["violations"], json!([]));

    browser.press("Escape").await;
    assert_eq!(open_tooltips(&mut browser).await, "");
}

const HOSTNAMES: [&str; 2] = ["home.example.org", "www.example.org"];

const MINUTE: u64 = 60;

/// The events of a month, as they are saved.
#[derive(Default)]
struct Month(Vec<HistoryEvent>);

impl Month {
    fn add(&mut self, at: Timestamp, mut event: Value) {
        event["at"] = json!(at);
        self.0.push(serde_json::from_value(event).expect("an event"));
    }

    /// Adds an event for the record of this type of each hostname.
    fn add_for(&mut self, rtype: &str, at: Timestamp, event: &Value) {
        for name in HOSTNAMES {
            let mut event = event.clone();
            event["record"] = json!({ "account": "cloudflare", "name": name, "type": rtype });
            self.add(at, event);
        }
    }

    /// Adds the events of a problem of both hostnames.
    fn add_problem(&mut self, time: Range<Timestamp>, key: &Value, cause: &str, outdated_for: u64) {
        let since = time.start;
        let alarm =
            json!({ "kind": "failing", "key": key, "times": 3, "since": since, "cause": cause });
        self.add_for("A", since.plus(Duration::from_mins(2)), &alarm);

        let problem = json!({
            "kind": "problem", "key": key, "since": since, "cause": cause, "hostnames": HOSTNAMES,
            "reason": "resolved", "outdated_for": NonZeroU64::new(outdated_for),
        });
        self.add(time.end, problem);
        self.add_for("A", time.end, &json!({ "kind": "recovered", "since": since }));
    }

    /// Adds a new IPv4 address that was seen at one time, and published at another.
    fn add_change(&mut self, seen: Timestamp, published: Timestamp, from: &str, to: &str) {
        self.add(seen, json!({ "kind": "address", "address": to, "previous": from }));
        self.add_for("A", published, &json!({ "kind": "changed", "from": [from], "to": [to] }));
    }
}

fn three_bad_days(now: Timestamp) -> Vec<HistoryEvent> {
    let mut month = Month::default();
    for address in ["203.0.113.5", "2001:db8:77:1:21f:5bff:fe3c:9d02"] {
        month.add(
            now.minus(Duration::from_hours(29 * 24)),
            json!({ "kind": "address", "address": address }),
        );
    }

    let since = now.minus(Duration::from_hours(22 * 24));
    let end = since.plus(Duration::from_mins(45));
    let cause = "this machine cannot reach the Internet";
    month.add_problem(since..end, &json!({ "kind": "connection" }), cause, 0);
    month.add_change(end, end, "203.0.113.5", "203.0.113.41");

    let end = now.minus(Duration::from_hours(14 * 24));
    let key = json!({ "kind": "provider-outage", "account": "cloudflare" });
    let cause = "Cloudflare is temporarily unavailable";
    month.add_problem(end.minus(Duration::from_mins(91))..end, &key, cause, 26 * MINUTE);
    month.add_change(end.minus(Duration::from_mins(26)), end, "203.0.113.41", "203.0.113.9");

    month.add(
        now.minus(Duration::from_hours(9 * 24)),
        json!({ "kind": "gap", "since": now.minus(Duration::from_hours(12 * 24)) }),
    );

    let end = now.minus(Duration::from_hours(5 * 24));
    let key = json!({ "kind": "fault", "account": "cloudflare", "class": "denied" });
    let cause = "your Cloudflare token has expired";
    month.add_problem(end.minus(Duration::from_hours(30))..end, &key, cause, 26 * MINUTE);
    month.add_change(end.minus(Duration::from_mins(26)), end, "203.0.113.9", "203.0.113.77");

    month.0.sort_by_key(|event| event.at);
    month.0
}

#[dynflare_testkit::test]
async fn the_timeline_and_the_history_show_the_same_three_bad_days() {
    let Some(mut browser) = Browser::start() else { return };
    let stage = Stage::showing(ordinary(now()), &three_bad_days(now()));
    let headlines = [
        "Updates failed for 30 hours.",
        "Updates failed for 91 minutes.",
        "Updates failed for 45 minutes.",
    ];

    let pages = [
        ("", ".incidents", "Dynflare was not running for about 3 days"),
        ("history", ".events", "last seen running at this time, and ran again 3 days later"),
    ];

    for (path, list, gap) in pages {
        for width in [390, 1280] {
            browser.open(&(stage.url() + path), json!({ "width": width })).await;
            browser.picture(&format!("bad-days{path}-{width}")).await;

            assert_eq!(browser.text(&format!("{list} strong")).await, headlines);
            let text = browser.text(list).await.concat();
            assert!(text.contains("This machine cannot reach the Internet."), "{text}");
            assert_eq!(text.matches("had an old address for 26 minutes.").count(), 2, "{text}");
            let page = browser.text("main").await.concat();
            assert!(page.contains(gap), "{page}");

            let page_width = browser.evaluate("document.documentElement.scrollWidth").await;
            assert!(page_width.as_u64() <= Some(width), "{path} {width}: {page_width}");
        }
    }
}
