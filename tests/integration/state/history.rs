//! The history of single runs, and how `dynflare history` shows it.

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

#[dynflare_testkit::test]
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

#[dynflare_testkit::test]
async fn shows_what_a_running_daemon_cannot_update() {
    let lab = world().await;
    begin_outage(&lab);
    let config = lab.config(&format!("records = {RECORDS:?}"));
    let daemon = Daemon::start_in(lab, &Start { config: &config, ..Start::default() });
    let errors = async || daemon.asked(&["history"]).await.stderr;
    wait_for(errors, |errors| errors.contains(FAILURE)).await;
    daemon.stop().await;
}

#[dynflare_testkit::test]
async fn rejects_an_invalid_time() {
    let lab = world().await;
    let ran = lab.run("", &["history", "--since", "yesterday"]).await.exits(2).says("");
    assert_eq!(
        ran.stderr,
        "error: cannot use --since\n  cause: expected a time such as `2h`, `7d`, `2026-11-23` or \
         `2026-11-23 05:49`, found `yesterday`\n"
    );
}

#[dynflare_testkit::test]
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

#[dynflare_testkit::test]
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
