//! Files that earlier versions have written, unchanged. Later versions must read every value in
//! them.
//!
//! Those without a version in their name are from several runs and a daemon of 0.1.0, with test
//! servers as providers: Cloudflare, Gandi and two that support dyndns2. They contain created and
//! taken-over records, updates that were refused or not confirmed, an account with a wrong
//! password, and an IPv6 address that has disappeared.

use crate::support::program::dynflare;
use crate::support::state::{move_times, pass_time};
use dynflare_core::saved_state::SavedState;
use dynflare_engine::state_file::StateFile;
use dynflare_report::history;
use dynflare_testkit::folder::Folder;
use dynflare_testkit::harness::TestOutput;
use serde_json::Value;

const CONFIG: &str = include_str!("released/dynflare.toml");
const STATE: &str = include_str!("released/memory.json");
const HISTORY: &str = include_str!("released/history.jsonl");

fn json(text: &str) -> Value {
    serde_json::from_str(text).expect("the file contains JSON")
}

fn assert_state_opens_whole(text: &str) -> SavedState {
    let folder = Folder::new();
    folder.file("memory.json", text);
    let loaded = StateFile::open(folder.path());
    assert!(loaded.warning.is_none(), "{:?}", loaded.warning);

    let mut read = serde_json::to_value(&loaded.saved_state).expect("the state can be serialized");
    read["version"] = 1.into();
    assert_eq!(read, json(text));
    loaded.saved_state
}

fn assert_history_opens_whole(text: &str) {
    let folder = Folder::new();
    folder.file("history.jsonl", text);
    let read = history::read(folder.path()).expect("the file can be read");

    let events: Vec<Value> = read
        .events
        .iter()
        .map(|event| serde_json::to_value(event).expect("strings and numbers"))
        .collect();
    assert_eq!((events, read.skipped), (text.lines().map(json).collect(), 0));
}

#[test]
fn reads_every_value_of_the_saved_state() {
    assert_state_opens_whole(STATE);
}

#[test]
fn reads_every_value_of_the_history() {
    assert_history_opens_whole(HISTORY);
}

/// Write-only providers block clients that repeat unchanged addresses.
#[dynflare_testkit::test]
async fn does_not_send_an_address_again_that_the_earlier_version_has_sent() {
    let folder = Folder::new();
    let config = folder.file("dynflare.toml", CONFIG).display().to_string();
    folder.file("memory.json", STATE);
    let state = folder.path().display().to_string();
    let source = ["--source", "static:203.0.113.9", "--panel", "1", "--quorum", "1"];
    let update =
        ["--config", &config, "--state-dir", &state, "--record", "noip:example.org:A:box", "-v"];
    // The update would fail if it sent a request, because no server listens at the address in the
    // configuration.
    let ran = dynflare(update.iter().chain(&source)).run().await.exits(0);
    assert!(ran.stdout.contains("box.example.org A: up to date (203.0.113.9)\n"), "{ran:?}");
}

#[dynflare_testkit::test]
async fn commands_show_the_stored_records_and_events() {
    let folder = Folder::new();
    let config = folder.file("dynflare.toml", CONFIG).display().to_string();
    folder.file("memory.json", STATE);
    folder.file("history.jsonl", HISTORY);
    let state = folder.path().display().to_string();
    let run = async |command: &str| {
        dynflare([command, "--config", &config, "--state-dir", &state]).run().await.exits(0)
    };
    run("check").await;
    let TestOutput { stdout: status, .. } = run("status").await;
    for text in [
        "existing.example.org  A     cloudflare  203.0.113.9",
        "box.example.org       A     noip        203.0.113.9",
        "error: cannot update 2 records at gandi: old.example.org A and www.example.org A",
        "error: cannot update office.example.net A at second",
    ] {
        assert!(status.contains(text), "{text}: {status}");
    }
    // This record was removed from the configuration after it had failed.
    assert!(status.contains("note: www.example.org AAAA is no longer updated"), "{status}");
    assert_eq!(status.matches("www.example.org AAAA").count(), 1, "{status}");
    let TestOutput { stdout: history, .. } = run("history").await;
    for text in [
        "192.0.2.3 -> 203.0.113.7",
        "updates failed",
        "could not confirm",
        "the new configuration is invalid; the previous one stays active",
        "the configuration is valid again and active",
    ] {
        assert!(history.contains(text), "{text}: {history}");
    }
}

#[cfg(unix)]
#[test]
fn uses_a_state_in_a_directory_named_tilde_unless_the_home_directory_has_one() {
    let folder = Folder::new();
    folder.file("dynflare.toml", "version = 1\nstate_dir = \"~\"\n");
    let has_events = || {
        let output = dynflare(["history", "--json", "--config", "dynflare.toml"])
            .current_dir(folder.path())
            .env("HOME", folder.path())
            .run_blocking();
        output.stdout.contains("example.")
    };

    std::fs::create_dir(folder.path().join("~")).expect("the test owns the folder");
    folder.file("~/memory.json", STATE);
    folder.file("~/history.jsonl", HISTORY);
    assert!(has_events());

    folder.file("memory.json", STATE);
    assert!(!has_events());
}

/// These files are from two runs with `pauses.toml`. In the second one, the address was new, and
/// the providers refused all names but `healthy`.
#[dynflare_testkit::test]
async fn the_states_of_versions_0_3_and_0_4_lose_no_pause_and_gain_none() {
    const FINAL: [&str; 4] =
        ["revoked.example.org", "same-account.example.org", "expired.example.org", "example.net"];

    for state in
        [include_str!("released/pauses-0.3.json"), include_str!("released/pauses-0.4.json")]
    {
        let folder = Folder::new();
        let config = folder.file("dynflare.toml", include_str!("released/pauses.toml"));
        folder.file("memory.json", state);
        let last_run = json(state)["troubles"][0]["last"].as_i64().expect("a time");
        move_times(folder.path(), jiff::Timestamp::now().as_second() - last_run);

        let held_names = async || -> Vec<String> {
            let [config, state] = [&config, folder.path()].map(|path| path.display().to_string());
            let plan = ["plan", "--json", "--config", &config, "--state-dir", &state];
            let source = ["--source", "static:203.0.113.9", "--panel", "1", "--quorum", "1"];

            let report = json(&dynflare(plan.iter().chain(&source)).run().await.stdout);
            let records = report["records"].as_array().expect("records").iter();
            let held = records.filter(|record| record["outcome"] != "pending");
            held.map(|record| record["name"].as_str().expect("a name").to_owned()).collect()
        };

        let mut with_busy = FINAL.to_vec();
        with_busy.insert(3, "busy.example.org");
        assert_eq!(held_names().await, with_busy);

        pass_time(folder.path(), 30 * 60);
        assert_eq!(held_names().await, FINAL);
    }
}

/// Version 0.6.0 has paused one AAAA record, kept one with `set` and one with `remove`, and lost one
/// from the file. No server has the port of the providers, so a request would fail.
#[dynflare_testkit::test]
async fn a_state_with_paused_kept_and_removed_records_opens_whole_and_causes_no_request() {
    let text = include_str!("released/families-0.6.json");
    let folder = Folder::new();
    let config = folder.file("dynflare.toml", include_str!("released/families.toml"));
    folder.file("memory.json", text);

    assert_state_opens_whole(text);

    let written = json(text)["places"][0]["written"].as_i64().expect("a time");
    move_times(folder.path(), jiff::Timestamp::now().as_second() - written - 60);
    let [config, state] = [&config, folder.path()].map(|path| path.display().to_string());
    let report = json(
        &dynflare(["update", "--json", "--config", &config, "--state-dir", &state])
            .run()
            .await
            .exits(0)
            .stdout,
    );

    let records = report["records"].as_array().expect("records");
    assert_eq!(records.iter().filter(|record| record["outcome"] == "unchanged").count(), 4);
}

/// Version 0.13.0 has written these on simulated days, with tasks, refused updates and outages.
#[test]
fn the_states_and_histories_of_version_0_13_open_whole() {
    for (state, events) in [
        (include_str!("released/failures-0.13.json"), include_str!("released/failures-0.13.jsonl")),
        (include_str!("released/kept-0.13.json"), include_str!("released/kept-0.13.jsonl")),
        (include_str!("released/options-0.13.json"), include_str!("released/options-0.13.jsonl")),
        (include_str!("released/paused-0.13.json"), include_str!("released/paused-0.13.jsonl")),
    ] {
        assert_state_opens_whole(state);
        assert_history_opens_whole(events);
    }
}

/// Version 0.14.0 has written these on a simulated day: after three outages, and later while the
/// token was revoked. `CONFIG` replaces the folder of the configuration file.
#[test]
fn the_states_and_histories_of_version_0_14_open_whole() {
    for (state, events) in [
        (
            include_str!("released/recovered-0.14.json"),
            include_str!("released/recovered-0.14.jsonl"),
        ),
        (include_str!("released/failing-0.14.json"), include_str!("released/failing-0.14.jsonl")),
    ] {
        assert_state_opens_whole(state);
        assert_history_opens_whole(events);
    }
}

#[test]
fn each_event_of_an_earlier_version_is_still_shown() {
    for events in [
        HISTORY,
        include_str!("released/failures-0.13.jsonl"),
        include_str!("released/paused-0.13.jsonl"),
        include_str!("released/failing-0.14.jsonl"),
    ] {
        let folder = Folder::new();
        folder.file("history.jsonl", events);
        let history = |option: &[&str]| {
            let command = dynflare(["history"]).args(option).env("STATE_DIRECTORY", folder.path());
            command.run_blocking().exits(0).stdout
        };

        let shown: Vec<_> = history(&["--json"]).lines().map(json).collect();
        assert_eq!(shown, events.lines().map(json).collect::<Vec<_>>());
        assert!(history(&[]).contains("updates failed"), "{events}");
    }
}

/// The commands `import` and `set` of version 0.13.0 have written this file.
#[dynflare_testkit::test]
async fn a_configuration_of_version_0_13_keeps_its_records() {
    let folder = Folder::new();
    let config = folder.file("dynflare.toml", include_str!("released/imported-0.13.toml"));

    let ran = dynflare(["check", "--config"]).arg(config).run().await.exits(0);
    assert!(ran.stdout.contains("3 records at 2 accounts"), "{ran:?}");
    assert!(ran.stdout.contains("paused: vpn.example.org A"), "{ran:?}");
}

#[test]
fn the_largest_count_of_repeats_stands_for_a_record_that_was_never_listed() {
    let mut state = json(STATE);
    state["places"][0]["repeats"] = serde_json::json!({ "without_effect": u32::MAX });

    let read = assert_state_opens_whole(&state.to_string());
    let never_listed = read.entries().map(|(key, _)| read.is_never_listed(key));
    assert_eq!(never_listed.filter(|is_never_listed| *is_never_listed).count(), 1);
}
