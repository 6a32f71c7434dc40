//! The history of single runs, and how `dynflare history` shows it.

use crate::support::daemon::{Daemon, Start};
use crate::support::lab::{Lab, TOKEN};
use crate::support::program::dynflare;
use crate::support::state::pass_time;
use dynflare_testkit::cloudflare::{FakePermissions, FakeZone, RequestFilter, ScriptedFailure};
use dynflare_testkit::harness::wait_for;
use serde_json::Value;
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
    let shown = lab.run("", &["history"]).await.exits(0);
    assert_eq!(sentences(&shown.stdout), ["IPv4 address: 203.0.113.7"]);
    assert!(shown.stderr.contains(FAILURE), "{}", shown.stderr);
    let one = lab.run("", &["history", "--name", "other.example.org"]).await.exits(0);
    assert!(
        one.stderr.contains("error: cannot update other.example.org A at cloudflare\n"),
        "{}",
        one.stderr
    );
    let json = lab.run("", &["history", "--json"]).await.exits(0).warns("").stdout;
    assert_eq!(json.lines().count(), 1, "only the address: {json}");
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
    assert_eq!(sentences(&ran.stdout), ["the search for apps failed: [2Jgone error: nothing"]);
    assert_eq!(ran.stderr, "note: skipped 1 line of the history that could not be read\n");
}

fn set_address(lab: &Lab, address: &str) {
    (0..5).for_each(|source| lab.say(source, address));
}

/// The events of this kind.
async fn events(lab: &Lab, kind: &str) -> Vec<Value> {
    let json = lab.run("", &["history", "--json"]).await.exits(0).stdout;
    let all = json.lines().map(|line| serde_json::from_str::<Value>(line).expect("an object"));
    all.filter(|event| event["kind"] == kind).collect()
}

#[dynflare_testkit::test]
async fn a_bad_day_of_fifteen_hostnames_takes_a_few_lines() {
    let lab = world().await;
    let records: Vec<_> = (1..=15).map(|one| format!("cloudflare:example.org:A:h{one}")).collect();
    let records: Vec<_> = records.iter().map(String::as_str).collect();
    lab.update(&records, &[]).await.exits(0);

    lab.cloudflare.remove_token(TOKEN);
    set_address(&lab, "203.0.113.8");
    lab.update(&records, &[]).await.exits(1);
    let status = lab.update(&records, &["status"]).await.exits(0).stdout;
    assert!(status.lines().count() <= 12, "{status}");
    assert!(status.contains("\n  15 hostnames  A  203.0.113.7  failing for "), "{status}");
    let all = lab.update(&records, &["status", "-v"]).await.exits(0).stdout;
    assert_eq!(all.matches("failing for ").count(), 15, "{all}");

    lab.cloudflare.add_token(TOKEN, FakePermissions::all());
    lab.update(&records, &[]).await.exits(0);
    let history = lab.run("", &["history"]).await.exits(0).stdout;
    let [_, _, address, problem] = sentences(&history)[..] else { panic!("{history}") };
    assert_eq!(address, "new IPv4 address: 203.0.113.7 -> 203.0.113.8 (15 hostnames)");
    assert!(problem.starts_with("15 hostnames: updates failed for "), "{history}");
    assert!(problem.contains(": your Cloudflare token has expired"), "{history}");
}

#[dynflare_testkit::test]
async fn only_an_update_check_with_the_public_address_gets_an_event() {
    let lab = world().await;
    lab.update(RECORDS, &["plan"]).await;
    lab.update(RECORDS, &["doctor"]).await;
    lab.update(&["cloudflare:example.org:A:vps?source=static:203.0.113.80"], &[]).await.exits(0);
    assert_eq!(events(&lab, "address").await.len(), 0);

    for _ in 0..2 {
        lab.update(RECORDS, &[]).await.exits(0);
        assert_eq!(events(&lab, "address").await.len(), 1);
    }

    // An earlier version has not saved the address.
    let directory = lab.folder.path().join("state");
    let file = directory.join("memory.json");
    let state = fs::read_to_string(&file).expect("a saved state");
    fs::write(&file, state.replace("public_addresses", "unknown")).expect("a file");
    pass_time(&directory, 600);
    lab.update(RECORDS, &[]).await.exits(0);
    assert_eq!(events(&lab, "address").await.len(), 1);

    set_address(&lab, "203.0.113.8");
    lab.update(RECORDS, &[]).await.exits(0);
    assert_eq!(events(&lab, "address").await[1]["previous"], "203.0.113.7");
}

#[dynflare_testkit::test]
async fn a_pause_or_a_removal_ends_a_problem_but_another_job_does_not() {
    let lab = world().await;
    lab.cloudflare.remove_token(TOKEN);
    lab.update(RECORDS, &[]).await.exits(1);

    let other_job = lab.config("records = ['cloudflare:example.org:A:third']");
    let other_job = lab.folder.file("other.toml", &other_job);
    let state = lab.folder.path().join("state");
    let command = dynflare(["update", "--config"]).arg(other_job).arg("--state-dir").arg(state);
    command.env("CLOUDFLARE_API_TOKEN", TOKEN).run().await.exits(1);
    assert_eq!(events(&lab, "ended").await.len(), 0);

    let changed = ["cloudflare:example.org:A:home?paused=true", "cloudflare:example.org:A:new"];
    for _ in 0..2 {
        lab.update(&changed, &[]).await.exits(1);
    }
    let ends = events(&lab, "ended").await;
    let describe = |end: &Value| format!("{} {}", end["record"]["name"], end["reason"]);
    assert_eq!(
        ends.iter().map(describe).collect::<Vec<_>>(),
        [r#""home.example.org" "paused""#, r#""other.example.org" "removed""#]
    );
}
