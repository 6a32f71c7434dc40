//! `dynflare status` and `dynflare kick`, with and without a running daemon.

use crate::support::daemon::{Daemon, Start};
use crate::support::lab::{Lab, TOKEN};
use crate::support::program::dynflare;
use crate::support::scripted_status::{Played, ask, now};
use crate::support::state::pass_time;
use dynflare_daemon::trigger::Trigger;
use dynflare_report::status::DaemonStatus;
use dynflare_testkit::cloudflare::{FakePermissions, FakeZone};
use dynflare_testkit::folder::Folder;
use dynflare_testkit::harness::wait_for;
use dynflare_testkit::signal::Signal;
use std::fs;
use std::sync::Arc;
use std::time::Duration;

/// The line of the record in the short list.
const ROW: &str = "  home.example.org  A  203.0.113.7  changed 2 hours ago";

#[dynflare_testkit::test]
async fn shows_the_status_of_a_daemon_as_text_and_as_json() {
    let daemon = Played::new();
    let shown = daemon.asked(&["status"]).await.exits(0).warns("");
    let lines: Vec<&str> = shown.stdout.lines().collect();
    assert_eq!(
        lines,
        ["up to date: 1 hostname · last checked 3 minutes ago, next check in 2 minutes", ROW]
    );
    let json = daemon.asked(&["status", "--json"]).await.exits(0);
    let value: serde_json::Value = serde_json::from_str(&json.stdout).expect("one value");
    assert_eq!(
        (&value["running"], &value["healthy"], &value["exit"]),
        (&true.into(), &true.into(), &0.into())
    );
    let status: DaemonStatus = serde_json::from_value(value["status"].clone()).expect("a snapshot");
    assert_eq!(status, **daemon.status.borrow());
}

#[dynflare_testkit::test]
async fn status_check_prints_one_line_and_sets_the_exit_code() {
    let daemon = Played::new();
    let healthy = daemon.asked(&["status", "--check"]).await.exits(0);
    assert!(
        healthy.stdout.starts_with("healthy: ") && healthy.stdout.lines().count() == 1,
        "{healthy:?}"
    );
    daemon.status.send_modify(|status| {
        Arc::make_mut(status).healthy_until = now().minus(Duration::from_secs(1));
    });
    let sick = daemon.asked(&["status", "--check"]).await.exits(1);
    assert!(sick.stdout.starts_with("not healthy: last successful check "), "{sick:?}");
    daemon.asked(&["status"]).await.exits(0);
    let json = daemon.asked(&["status", "--check", "--json"]).await.exits(1);
    let value: serde_json::Value = serde_json::from_str(&json.stdout).expect("one value");
    assert_eq!((&value["healthy"], &value["exit"]), (&false.into(), &1.into()));
}

#[dynflare_testkit::test]
async fn status_and_kick_work_with_an_invalid_configuration() {
    let daemon = Played::new();
    let folder = Folder::new();
    let config = folder.file("dynflare.toml", "version = 1\npanel = \"many\"\nnosuch = [\n");
    let config = config.display().to_string();
    daemon.asked(&["status", "--check", "--config", &config]).await.exits(0);
    daemon.asked(&["kick", "--config", &config]).await.exits(0);
}

#[dynflare_testkit::test]
async fn kick_starts_a_round_immediately() {
    let mut daemon = Played::new();
    daemon.asked(&["kick"]).await.exits(0).says("Dynflare is checking now\n");
    assert_eq!(daemon.triggers.recv().await, Some(Trigger::Kick));
    let json = daemon.asked(&["kick", "--json"]).await.exits(0);
    assert!(json.stdout.contains("\"taken\": true"), "{json:?}");
}

#[dynflare_testkit::test]
async fn without_a_daemon_status_shows_the_last_run_and_the_check_fails() {
    let lab = Lab::new().await;
    lab.cloudflare.add_zone(FakeZone::new("example.org"));
    lab.update(&["cloudflare:example.org:A:home"], &[]).await.exits(0);
    let state = lab.folder.path().join("state");
    let shown = ask(&state, &["status"]).await.exits(0).warns("");
    let none = format!("no daemon is running (state directory {})", state.display());
    let lines: Vec<&str> = shown.stdout.lines().collect();
    assert!(lines[0].starts_with("up to date: 1 hostname · last run "), "{lines:?}");
    assert!(lines[1].starts_with("  home.example.org  A  203.0.113.7  changed "), "{lines:?}");
    assert_eq!(
        lines[2],
        "without a daemon, records are only updated when you or a cron job run Dynflare"
    );
    ask(&state, &["status", "--check"]).await.exits(1).says(&format!("not healthy: {none}\n"));
    let kicked = ask(&state, &["kick"]).await.exits(1).says("");
    let option = format!("--state-dir {}", state.display());
    let hint = format!(
        "start the daemon with `dynflare run {option}`, or update the records once with `dynflare \
         update {option}`"
    );
    assert_eq!(
        kicked.stderr,
        format!("error: cannot start an update check\n  cause: {none}\n  hint: {hint}\n")
    );
    let json = ask(&state, &["status", "--json"]).await.exits(0);
    let value: serde_json::Value = serde_json::from_str(&json.stdout).expect("one value");
    assert_eq!(
        (&value["running"], &value["records"][0]["values"][0]),
        (&false.into(), &"203.0.113.7".into())
    );
}

#[dynflare_testkit::test]
async fn status_says_when_the_address_changes_while_the_token_is_revoked() {
    let lab = Lab::new().await;
    lab.cloudflare.add_zone(FakeZone::new("example.org"));
    let records = ["cloudflare:example.org:A:home"];
    let set_address = |lab: &Lab, address| (0..5).for_each(|source| lab.say(source, address));

    // Another client has left an outdated address.
    lab.update(&records, &[]).await.exits(0);
    set_address(&lab, "203.0.113.8");
    let config = lab.config(&format!("records = {records:?}"));
    let mut daemon = Daemon::start_in(lab, &Start { config: &config, ..Start::default() });
    daemon.says("203.0.113.7 -> 203.0.113.8").await;

    daemon.lab.cloudflare.remove_token(TOKEN);
    daemon.asked(&["kick"]).await.exits(0);
    daemon.shows("\nyour IP address is the same as at the last update").await;

    set_address(&daemon.lab, "203.0.113.9");
    daemon.asked(&["kick"]).await.exits(0);
    daemon.shows("\nhome.example.org should have 203.0.113.9, but last had 203.0.113.8").await;
    let shown = daemon.asked(&["status", "--json"]).await.stdout;
    assert!(!shown.contains("or_earlier"), "the daemon has seen the change: {shown}");

    let history = daemon.asked(&["history", "--json"]).await.stdout;
    assert_eq!(history.matches("\"is_correction\":true").count(), 1, "{history}");
    let short_cause = "\"short_cause\":\"your Cloudflare token has expired or is invalid\"";
    assert!(history.contains(short_cause), "{history}");
}

#[dynflare_testkit::test]
async fn a_restart_keeps_the_time_since_when_the_address_is_wrong() {
    let mut daemon = Daemon::start(&[]).await;
    daemon.says("created").await;
    daemon.lab.cloudflare.remove_token(TOKEN);
    (0..5).for_each(|source| daemon.lab.say(source, "203.0.113.8"));
    daemon.asked(&["kick"]).await.exits(0);

    let file = daemon.state.join("memory.json");
    let is_saved = |state: &String| state.contains("wrong-address");
    wait_for(async || fs::read_to_string(&file).unwrap_or_default(), is_saved).await;
    daemon.signal(Signal::TERM);
    daemon.process.finish().await.exits(0);

    pass_time(&daemon.state, 3 * 60 * 60);
    daemon.again(&[]);
    daemon.shows("IPv4 203.0.113.8").await;
    let shown = daemon.shows("\nhome.example.org should have 203.0.113.8").await;
    assert!(shown.contains("last had 203.0.113.7 (outdated for 3 hours)\n"), "{shown}");
}

#[dynflare_testkit::test]
async fn the_log_and_the_history_say_when_the_address_changes_after_an_alarm() {
    let mut daemon = Daemon::start(&[]).await;
    daemon.says("created").await;
    daemon.lab.cloudflare.remove_token(TOKEN);
    daemon.asked(&["kick"]).await.exits(0);
    let history =
        async |daemon: &Daemon| daemon.asked(&["history", "home.example.org"]).await.stdout;
    wait_for(async || history(&daemon).await, |shown| shown.contains(": failing for ")).await;

    (0..5).for_each(|source| daemon.lab.say(source, "203.0.113.8"));
    daemon.asked(&["kick"]).await.exits(0);
    let outdated = "; home.example.org should have 203.0.113.8, but last had 203.0.113.7";
    daemon.process.warns(outdated).await;
    let shown = wait_for(async || history(&daemon).await, |shown| shown.contains(outdated)).await;
    assert_eq!(shown.matches(": failing for ").count(), 2, "{shown}");
}

#[dynflare_testkit::test]
async fn the_same_token_ends_the_failure_once_it_works_again() {
    let lab = Lab::new().await;
    lab.cloudflare.add_zone(FakeZone::new("example.org"));
    let config = lab.config("records = ['cloudflare:example.org:A:home']");
    let config = lab.folder.file("dynflare.toml", &config);
    let state = Daemon::state(&lab);
    let program = |arguments: &[&str]| {
        dynflare(arguments).env("DYNFLARE_CONFIG", &config).env("STATE_DIRECTORY", &state)
    };
    let token_file = lab.folder.file("pasted", TOKEN).display().to_string();
    let login = ["login", "cloudflare", "--token-file", &token_file, "--yes"];
    program(&login).run().await.exits(0);
    let daemon = program(&["run"]).spawn();
    daemon.logs("first check").await;

    lab.cloudflare.remove_token(TOKEN);
    program(&["kick"]).run().await.exits(0);
    daemon.warns("2 times in a row").await;

    lab.cloudflare.add_token(TOKEN, FakePermissions::all());
    program(&login).run().await.exits(0);
    daemon.says("up to date again").await;

    // Its own next attempt would also have ended the failure, but minutes later.
    let shown = program(&["status", "--json"]).run().await.stdout;
    let status: serde_json::Value = serde_json::from_str(&shown).expect("one object");
    assert_ne!(status["status"]["round"]["cause"], "retry", "{shown}");
}

#[dynflare_testkit::test]
async fn without_ipv6_a_rejected_token_fails_one_record_of_a_name() {
    let lab = Lab::new().await;
    lab.cloudflare.add_zone(FakeZone::new("example.org"));
    let source = ["--source", "static:203.0.113.7", "--panel", "1"];
    let run = async |command: &str| {
        lab.update(&["home.example.org"], &[&[command][..], &source].concat()).await
    };
    run("update").await.exits(0);
    lab.cloudflare.add_token(TOKEN, FakePermissions::on([]));
    let failed = run("update").await.exits(1);
    assert!(
        failed.stderr.starts_with("error: cannot update home.example.org A at cloudflare\n"),
        "{failed:?}"
    );
    let shown = run("status").await.stdout;
    assert!(shown.starts_with("1 hostname failing · "), "{shown}");
    assert!(!shown.contains("AAAA") && shown.matches("no IPv6").count() == 1, "{shown}");
}

#[dynflare_testkit::test]
async fn does_not_advise_init_for_an_existing_file_without_records() {
    let folder = Folder::new();
    let file = folder.file("other.toml", "version = 1\n").display().to_string();

    let shown = ask(&folder.path().join("state"), &["status", "--config", &file]).await.exits(0);
    assert!(
        shown.stderr.starts_with(&format!("hint: run `dynflare check --config {file}")),
        "{shown:?}"
    );
}

#[dynflare_testkit::test]
async fn reports_that_there_is_no_saved_state_and_creates_none() {
    let folder = Folder::new();
    let state = folder.path().join("state");
    let none = format!("no daemon is running (state directory {})", state.display());
    let shown = ask(&state, &["status"]).await.exits(0);
    assert_eq!(shown.stdout, format!("{none}; no earlier run is recorded\n"));
    let init = format!("dynflare init --state-dir {}", state.display());
    assert_eq!(shown.stderr, format!("hint: run `{init}` to create a configuration\n"));
    assert!(!state.exists(), "`status` creates no directory");
}
