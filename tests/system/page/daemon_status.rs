//! The status page of a daemon in a real browser, compared with the output of `status --json`.

use crate::page::visitor::wait_for_text;
use crate::support::daemon::Daemon;
use dynflare_testkit::browser::Browser;
use serde_json::{Value, json};

#[dynflare_testkit::test]
async fn page_matches_status_and_updates_live() {
    let Some(mut browser) = Browser::start() else { return };
    let mut daemon = Daemon::start(&["--json", "--listen", "127.0.0.1:0"]).await;
    let note = daemon.says("web UI at http://").await;
    let note: Value = serde_json::from_str(&note).expect("an object a line");
    let at =
        note["text"].as_str().expect("a text").rsplit('/').next().expect("an address").to_owned();
    daemon.says("\"outcome\":\"changed\"").await;
    browser.open(&format!("http://{at}/"), json!({})).await;
    browser.wait_until("document.getElementById('live').textContent === 'Live'").await;
    browser.wait_until("document.title === 'Up to date · Dynflare'").await;
    // The sentinel asks each of the five public services of this pool only every 5 minutes.
    wait_for_text(&mut browser, "Watching your IP address every 3 minutes").await;
    let text = browser.text("#overview, #records").await.concat();
    assert_eq!(text.matches("203.0.113.7").count(), 2, "the machine and the name: {text}");

    let said = daemon.asked(&["status", "--json"]).await.exits(0).stdout;
    let said: Value = serde_json::from_str(&said).expect("JSON");
    let status = &said["status"];
    let record = &status["records"][0];
    let row = browser.text("#records tbody tr").await.join(" ");
    for word in [&record["name"], &record["values"][0]] {
        assert!(row.contains(word.as_str().expect("a text")), "{word} in {row}");
    }
    assert!(row.contains("Up to date"), "{row}");
    assert_eq!(browser.text("#overview code").await, ["203.0.113.7"]);
    let address = &status["addresses"][0];
    assert_eq!((&address["panel"], &address["quorum"]), (&json!(5), &json!(3)));
    let ballots = address["ballots"].as_array().expect("a list");
    browser.open(&format!("http://{at}/diagnosis"), json!({})).await;
    browser.evaluate("document.getElementById('detection-0').open = true").await;
    let rows = browser.text("#detection-0 tbody tr").await;
    assert_eq!(rows.len(), ballots.len());
    for ballot in ballots {
        let shown = |row: &&String| row.contains(ballot["operator"].as_str().expect("a text"));
        let row = rows.iter().find(shown).unwrap_or_else(|| panic!("{ballot} in {rows:?}"));
        assert!(row.contains("203.0.113.7"), "{row}");
        assert!(ballot["took_ms"].is_u64(), "{ballot}");
    }
    assert_eq!(address["recent"].as_array().map(Vec::len), Some(1));

    browser.open(&format!("http://{at}/"), json!({})).await;
    browser.wait_until("document.getElementById('live').textContent === 'Live'").await;
    browser.evaluate("window.same = true").await;
    (0..5).for_each(|source| daemon.lab.say(source, "203.0.113.8"));
    daemon.asked(&["kick"]).await.exits(0);
    browser
        .wait_until("document.querySelector('#records tbody tr').innerText.includes('203.0.113.8')")
        .await;
    wait_for_text(&mut browser, "The IP address has changed once").await;
    assert_eq!(browser.evaluate("window.same").await, json!(true), "the page was not reloaded");
    assert_eq!(browser.reported_problems().await, json!([]));
    daemon.stop().await;
}
