//! Scripted scenarios of the daemon, one per TOML file. Each runs twice: with the scheduler alone
//! ([`script`]), and with the daemon's event loop and a simulated clock ([`event_loop`]).
//!
//! A step contains a time (`at`, or without it the scheduler's next wake-up), an `event`, and all
//! expected actions (`then`, in the words of [`script`]). `due` limits the time of the next
//! wake-up. The tests of rounds are in `tests/integration/round`.

mod event_loop;
mod round_results;
mod script;

use dynflare_daemon::{ConfigLoader, DaemonActions, DefaultDaemonActions};
use dynflare_report::status::ConfirmationState;
use dynflare_report::status::text::state_text;
use script::Scenario;
use std::panic::AssertUnwindSafe;
use std::sync::{Arc, Mutex, mpsc};
use std::time::Duration;

/// All scenarios with their names.
fn scenarios() -> Vec<(String, Scenario)> {
    let folder =
        std::path::Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/integration/daemon/schedule");
    let mut names: Vec<_> = std::fs::read_dir(folder)
        .expect("the folder of scenarios")
        .map(|entry| entry.expect("an entry").path())
        .filter(|path| path.extension().is_some_and(|extension| extension == "toml"))
        .collect();
    names.sort();
    assert!(names.len() >= 12, "there are scenarios: {names:?}");
    let read = |path: std::path::PathBuf| {
        let text = std::fs::read_to_string(&path).expect("a readable file");
        let scenario =
            toml::from_str(&text).unwrap_or_else(|error| panic!("{}: {error}", path.display()));
        (path.file_stem().unwrap_or_default().to_string_lossy().into_owned(), scenario)
    };
    names.into_iter().map(read).collect()
}

/// The names of the failed scenarios. The reasons are in the panic messages.
fn failed(play: impl Fn(&Scenario, &str)) -> Vec<String> {
    let fails = |(name, scenario): &(String, Scenario)| {
        std::panic::catch_unwind(AssertUnwindSafe(|| play(scenario, name))).is_err()
    };
    scenarios().into_iter().filter(fails).map(|(name, _)| name).collect()
}

#[test]
fn every_scenario_passes_with_the_scheduler() {
    let play = |scenario: &Scenario, name: &str| {
        if !scenario.needs_daemon {
            scenario.play(name);
        }
    };
    assert_eq!(failed(play), Vec::<String>::new());
}

#[test]
fn every_scenario_passes_with_the_event_loop() {
    assert_eq!(failed(event_loop::play), Vec::<String>::new());
}

#[test]
fn a_confirmation_of_an_older_change_does_not_confirm_a_newer_one() {
    let scenario = "about = \"Two changes within the minute for which servers are asked.\"\n\
        setup = { interval = 0, sentinel = 0, confirm = true, accounts = [\"one\"] }\n\
        step = [\n\
          { at = 0, then = [\"round start a!\"] },\n\
          { at = 1, event = \"ended changed agreed 203.0.113.7\" },\n\
          { at = 30, event = \"kick\", then = [\"round kick a!\"] },\n\
          { at = 31, event = \"ended changed agreed 203.0.113.8\" },\n\
          { at = SEEN },\n\
        ]";
    let state = |seen: &str| {
        let scenario = toml::from_str(&scenario.replace("SEEN", seen)).expect("a scenario");
        let status = event_loop::play_with(&scenario, 1, "confirmed");
        status.records[0].confirmation.as_ref().expect("servers are asked").state.clone()
    };
    assert_eq!(state("70"), ConfirmationState::Waiting);
    assert_ne!(state("100"), ConfirmationState::Waiting);
}

#[test]
fn a_round_counts_as_failed_once_if_providers_fail_after_its_end() {
    let scenario = "about = \"Two providers take their time.\"\n\
        setup = { interval = 0, sentinel = 0 }\n\
        step = [\n\
          { at = 0, then = [\"round start a! b!\"] },\n\
          { at = 2, event = \"ended unanswered unanswered agreed 203.0.113.7\" },\n\
          { at = 20, event = \"answered a FIRST\" },\n\
          { at = 20.5, event = \"answered b SECOND\" },\n\
        ]";
    let after = |first: &str, second: &str| {
        let scenario = scenario.replace("FIRST", first).replace("SECOND", second);
        let scenario = toml::from_str(&scenario).expect("a scenario");
        let status = event_loop::play_with(&scenario, 1, "late");
        let round = status.round.as_ref().expect("a round has ended");
        (status.counters.rounds, status.counters.rounds_failed, round.fine)
    };
    assert_eq!(after("changed", "changed"), (1, 0, true));
    assert_eq!(after("changed", "unavailable"), (1, 1, false));
    assert_eq!(after("unavailable", "unavailable"), (1, 1, false));
}

#[test]
fn status_shows_an_unanswered_provider_after_a_configuration_reload() {
    let scenario = "about = \"A provider takes its time while the configuration changes.\"\n\
        setup = { interval = 0, sentinel = 0, accounts = [\"one\"] }\n\
        step = [\n\
          { at = 0, then = [\"round start a!\"] },\n\
          { at = 2, event = \"ended unanswered agreed 203.0.113.7\" },\n\
          { at = 10, event = \"config changed\" },\n\
          { then = [\"load\"] },\n\
          { at = 11, event = \"loaded\" },\n\
        ]";
    let scenario = toml::from_str(scenario).expect("a scenario");
    let status = event_loop::play_with(&scenario, 1, "waiting");
    let shown = state_text(&status.records[0], status.at);
    assert_eq!(shown.as_deref(), Some("waiting for the provider for 9 seconds"));
}

#[dynflare_testkit::test(start_paused)]
async fn stops_waiting_for_a_configuration_that_is_never_loaded() {
    let (end, ended) = mpsc::channel::<()>();
    let ended = Mutex::new(ended);
    let load: ConfigLoader = Arc::new(move || {
        let _gone = ended.lock().expect("the mutex is not poisoned").recv();
        Err("too late".to_owned().into())
    });
    let loading = tokio::spawn(DefaultDaemonActions.load(load));
    tokio::task::yield_now().await;
    tokio::time::advance(Duration::from_secs(100)).await;
    for _ in 0..10 {
        tokio::task::yield_now().await;
    }
    let given_up = loading.is_finished();
    drop(end);
    assert!(given_up);
    assert_eq!(
        loading.await.expect("the task does not panic").err().map(|error| error.reason).as_deref(),
        Some("loading it took longer than 60 s")
    );
}
