//! The appearance of the status page in both colour schemes and at several widths, and the
//! accessibility check of axe.

use crate::page::fixture::{Stage, all_months, all_states, now, past};
use dynflare_testkit::browser::Browser;
use dynflare_web_pages::page::PageRoute;
use dynflare_web_pages::page::{PageContent, PageFrame, PageViewer, TimeFormatter, status_page};
use serde_json::json;
use std::path::Path;

/// Also writes the documents to `target/status-pages`, where they can be opened without a daemon.
#[test]
fn the_document_is_small_in_every_state() {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("target/status-pages");
    std::fs::create_dir_all(&folder).expect("a folder in the target folder");
    let now = now();
    for (name, status) in all_states(now) {
        let past = if name == "starting" { Vec::new() } else { past(now) };
        let frame = &PageFrame::new(PageViewer::Reader, PageRoute::Home);
        let content = PageContent {
            status: &status,
            events: &past,
            now,
            clock: &TimeFormatter::utc(),
            frame,
        };
        let page = frame.document(&status_page(content));
        std::fs::write(folder.join(format!("{name}.html")), &page).expect("the folder is writable");
        assert!(page.len() < 60_000, "{name}: {} bytes", page.len());
    }
}

#[dynflare_testkit::test]
async fn every_state_is_accessible_and_fits_the_width() {
    let Some(mut browser) = Browser::start() else { return };
    for (name, status) in all_states(now()) {
        let stage = Stage::showing(status, &past(now()));
        let paths: &[&str] = if matches!(name, "troubled" | "crowded") {
            &["", "history", "diagnosis"]
        } else {
            &[""]
        };
        let looks = [("light", 1280), ("dark", 320)];
        for (path, (scheme, width)) in paths.iter().flat_map(|path| looks.map(|look| (path, look)))
        {
            browser.open(&(stage.url() + path), json!({ "scheme": scheme, "width": width })).await;
            browser
                .evaluate("document.querySelectorAll('details').forEach(one => one.open = true)")
                .await;
            browser.picture(&format!("{name}{path}-{scheme}-{width}")).await;
            let axe = browser.axe().await;
            assert_eq!(
                (&axe["violations"], &axe["incomplete"]),
                (&json!([]), &json!([])),
                "{name} {scheme} {width}"
            );
            assert!(axe["passes"].as_u64() > Some(20), "{axe}");
            let page_width = browser.evaluate("document.documentElement.scrollWidth").await;
            assert!(page_width.as_u64() <= Some(width), "{name} {scheme} {width}: {page_width}");
            assert_eq!(browser.reported_problems().await, json!([]));
        }
    }
}

#[dynflare_testkit::test]
async fn the_pictures_work_without_scripts_on_a_phone_and_in_the_dark() {
    let Some(mut browser) = Browser::start() else { return };
    for (name, status, events) in all_months(now()) {
        let stage = Stage::showing(status, &events);
        for (scheme, width) in [("light", 1280), ("dark", 390)] {
            browser
                .open(&stage.url(), json!({ "scheme": scheme, "width": width, "script": false }))
                .await;
            browser.picture(&format!("{name}-{scheme}-{width}")).await;

            let vote = browser.text(".ipv4 .vote").await.join(" ");
            assert!(
                ["Confirmed by 3 services", "1 disagrees", "1 failed"]
                    .iter()
                    .all(|part| vote.contains(part)),
                "{vote}"
            );
            let colours = "(dot => [dot.backgroundColor, dot.color])\
                           (getComputedStyle(document.querySelector('.vote .failed')))";
            let colours = browser.evaluate(colours).await;
            assert_eq!(colours[0], colours[1], "with a majority, a failed service is grey");

            let expected = match name {
                "no-names" => "",
                "first-day" => "The IP address has not changed. No problems reported",
                "daily-changes" => {
                    "The IP address has changed 30 times. A new shade is a new address. \
                     No problems reported"
                }
                _ => {
                    "IPv4 has changed 3 times, and IPv6 once. A new shade is a new address. \
                      3 problems reported"
                }
            };
            assert_eq!(browser.text(".legend li").await.join(". "), expected, "{name}");
            assert_eq!(browser.reported_problems().await, json!([]));
        }
    }
}
