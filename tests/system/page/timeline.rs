//! The tooltips of the timeline in a real browser: by mouse, by touch and by keyboard.

use crate::page::fixture::{Stage, now, ordinary, past};
use dynflare_testkit::browser::Browser;
use serde_json::json;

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
