//! The history of single runs, and how `dynflare history` shows it.

use crate::cli::terminal::at_terminal;
use crate::support::daemon::{Daemon, Start};
use crate::support::lab::Lab;
use dynflare_testkit::cloudflare::{FakeZone, RequestFilter, ScriptedFailure};
use dynflare_testkit::harness::wait_for;
use std::fs;

const RECORDS: &[&str] = &["cloudflare:example.org:A:home", "cloudflare:example.org:A:other"];

async fn world() -> Lab {
    let lab = Lab::new().await;
    lab.cloudflare.add_zone(FakeZone::new("example.org"));
    lab
}

/// Each line without its time.
fn sentences(text: &str) -> Vec<&str> {
    text.lines().map(|line| line.split_once("  ").map_or(line, |(_, sentence)| sentence)).collect()
}

#[tokio::test]
async fn history_contains_every_change_with_its_votes_and_nothing_else() {
    let lab = world().await;
    let nothing = lab.run("", &["history"]).await.exits(0).says("");
    assert!(nothing.stderr.starts_with("no events are recorded in "), "{}", nothing.stderr);
    lab.update(RECORDS, &["--dry-run"]).await.exits(0);
    lab.update(RECORDS, &[]).await.exits(0);
    lab.update(RECORDS, &[]).await.exits(0);
    (0..5).for_each(|source| lab.say(source, "203.0.113.8"));
    lab.update(&RECORDS[..1], &[]).await.exits(0);
    let shown = lab.run("", &["history"]).await.exits(0).warns("");
    assert_eq!(
        sentences(&shown.stdout),
        [
            "home.example.org A at cloudflare: created 203.0.113.7",
            "other.example.org A at cloudflare: created 203.0.113.7",
            "home.example.org A at cloudflare: 203.0.113.7 -> 203.0.113.8",
        ]
    );
    let state = lab.folder.path().join("state").display().to_string();
    let asked = ["history", "--state-dir", &state];
    if let Some((columns, code)) = at_terminal(120, &asked, &[("NO_COLOR", "1")]).await {
        assert_eq!(code, 0);
        assert_eq!(
            sentences(&columns),
            [
                "home.example.org A: created 203.0.113.7",
                "other.example.org A: created 203.0.113.7",
                "home.example.org A: 203.0.113.7 -> 203.0.113.8",
            ]
        );
    }
    let one = lab.run("", &["history", "--name", "other.example.org", "-v"]).await.exits(0);
    let lines = sentences(&one.stdout);
    assert_eq!(lines.len(), 4, "the change and the three answers that decided it: {lines:?}");
    assert!(
        lines[1..].iter().all(|line| line.trim().ends_with(" (IPv4): 203.0.113.7")),
        "{lines:?}"
    );
    let json = lab.run("", &["history", "--json", "--since", "1h"]).await.exits(0);
    let values: Vec<serde_json::Value> = json
        .stdout
        .lines()
        .map(|line| serde_json::from_str(line).expect("an object a line"))
        .collect();
    assert_eq!(values.len(), 3);
    assert_eq!(values[2]["kind"], "changed");
    assert_eq!(values[2]["record"]["name"], "home.example.org");
    assert_eq!(
        (&values[2]["from"][0], &values[2]["to"][0]),
        (&"203.0.113.7".into(), &"203.0.113.8".into())
    );
    assert!(values[2]["ballots"].as_array().is_some_and(|ballots| ballots.len() == 3));
    let none = lab.run("", &["history", "--since", "2100-01-01"]).await.exits(0).says("");
    assert!(none.stderr.starts_with("no matching events are recorded in "), "{}", none.stderr);
}

/// The beginning of the message about both records.
const FAILURE: &str = "error: cannot update 2 records at cloudflare: home.example.org A and \
                       other.example.org A\n  cause: ";

/// Lets the provider fail for longer than any test.
fn begin_outage(lab: &Lab) {
    for _ in 0..1_000 {
        lab.cloudflare
            .fail_next(RequestFilter::Any, ScriptedFailure::refusal(503, 1000, "unavailable"));
    }
}

#[tokio::test]
async fn shows_what_fails_since_the_last_run_although_it_may_end_soon() {
    let lab = world().await;
    begin_outage(&lab);
    lab.update(RECORDS, &[]).await.exits(75);
    let shown = lab.run("", &["history"]).await.exits(0).says("");
    assert!(shown.stderr.contains(FAILURE), "{}", shown.stderr);
    let one = lab.run("", &["history", "--name", "other.example.org"]).await.exits(0);
    assert!(
        one.stderr.contains("error: cannot update other.example.org A at cloudflare\n"),
        "{}",
        one.stderr
    );
    lab.run("", &["history", "--json"]).await.exits(0).says("").warns("");
}

#[tokio::test]
async fn shows_what_a_running_daemon_cannot_update() {
    let lab = world().await;
    begin_outage(&lab);
    let config = lab.config(&format!("records = {RECORDS:?}"));
    let daemon = Daemon::start_in(lab, &Start { config: &config, ..Start::default() });
    let errors = async || daemon.asked(&["history"]).await.stderr;
    wait_for(errors, |errors| errors.contains(FAILURE)).await;
    daemon.stop().await;
}

#[tokio::test]
async fn rejects_an_invalid_time() {
    let lab = world().await;
    let ran = lab.run("", &["history", "--since", "yesterday"]).await.exits(2).says("");
    assert_eq!(
        ran.stderr,
        "error: cannot use --since\n  cause: expected a time such as `2h`, `7d`, `2026-11-23` or \
         `2026-11-23 05:49`, found `yesterday`\n"
    );
}

#[tokio::test]
async fn an_unwritable_history_does_not_fail_the_run() {
    let lab = world().await;
    // A directory in place of the file prevents writing even for root.
    fs::create_dir_all(lab.folder.path().join("state/history.jsonl")).expect("a folder");
    let ran = lab.update(RECORDS, &[]).await.exits(0);
    let notes: Vec<&str> = ran.stderr.lines().filter(|line| line.contains("history")).collect();
    assert_eq!(notes.len(), 1, "{}", ran.stderr);
    assert!(notes[0].starts_with("note: cannot save the history to "), "{}", ran.stderr);
    assert_eq!(lab.cloudflare.contents("example.org", "home.example.org", "A"), ["203.0.113.7"]);
    let shown = lab.run("", &["history"]).await.exits(1).says("");
    assert!(
        shown.stderr.starts_with("error: cannot read the history\n  cause: "),
        "{}",
        shown.stderr
    );
}

#[tokio::test]
async fn removes_control_characters_from_the_stored_history() {
    let lab = world().await;
    let line = r#"{"at":1,"kind":"refused","cause":"\u001b[2Jgone\nerror: nothing"}"#;
    fs::create_dir_all(lab.folder.path().join("state")).expect("a folder");
    fs::write(lab.folder.path().join("state/history.jsonl"), format!("{line}\n{{\"at\":\n"))
        .expect("a file");
    let ran = lab.run("", &["history"]).await.exits(0);
    assert_eq!(sentences(&ran.stdout), ["not updated: [2Jgone error: nothing"]);
    assert_eq!(ran.stderr, "note: skipped 1 line of the history that could not be read\n");
}
