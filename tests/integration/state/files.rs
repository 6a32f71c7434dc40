//! Files in the state directory: from a newer version, of another type, or left by a killed
//! process.

use crate::support::lab::{Lab, TOKEN};
use crate::support::program::dynflare;
use dynflare_testkit::cloudflare::{FakeZone, RequestFilter, ScriptedFailure};
use dynflare_testkit::deadline::LoopDeadline;
use dynflare_testkit::harness::wait_until;
use dynflare_testkit::signal::{Signal, send_signal};
use std::fs;
use std::io::Write;
use std::time::{Duration, Instant};

const RECORDS: &[&str] = &["cloudflare:example.org:A:home", "cloudflare:example.com:A:home"];

/// The longest time for a step on a busy machine.
const PATIENCE: Duration = Duration::from_secs(60);

async fn world() -> Lab {
    let lab = Lab::new().await;
    lab.cloudflare.add_zone(FakeZone::new("example.org"));
    lab.cloudflare.add_zone(FakeZone::new("example.com"));
    lab
}

#[dynflare_testkit::test]
async fn every_command_reports_the_state_of_a_newer_version_and_keeps_it() {
    let lab = world().await;
    let state = lab.folder.path().join("state");
    let newer = "{\"version\": 2, \"places\": {}}";
    fs::create_dir_all(&state).expect("a folder");
    fs::write(state.join("memory.json"), newer).expect("the file can be written");
    for arguments in
        [&["status"][..], &["records"], &["plan"], &["--dry-run"], &["sources"], &["update"]]
    {
        let ran = lab.update(RECORDS, arguments).await;
        assert!(
            ran.stderr.contains("it is from a newer version of Dynflare"),
            "{arguments:?}: {ran:?}"
        );
        assert_eq!(
            fs::read_to_string(state.join("memory.json")).expect("the file"),
            newer,
            "{arguments:?}"
        );
        assert!(!state.join("memory.json.bad").exists(), "{arguments:?}");
    }
    assert_eq!(lab.cloudflare.contents("example.org", "home.example.org", "A"), ["203.0.113.7"]);
}

/// A named pipe in place of the configuration keeps the daemon in the phase in which it reads it.
#[dynflare_testkit::test]
async fn signals_do_not_end_a_daemon_that_reads_its_configuration() {
    let lab = world().await;
    let config = lab.folder.path().join("dynflare.toml");
    let made = std::process::Command::new("mkfifo").arg(&config).status();
    assert!(made.expect("mkfifo runs").success());
    let mut daemon =
        dynflare(["run", "--config"]).arg(&config).env("CLOUDFLARE_API_TOKEN", TOKEN).spawn();
    let text =
        lab.config(&format!("records = [{:?}]\nconfirm = false\nsentinel = \"off\"", RECORDS[0]));
    let id = daemon.id();
    // Opening the pipe waits for the daemon. The reload that SIGHUP requests reads it a second
    // time.
    let write = move || {
        for signals in [&[Signal::USR1, Signal::HUP][..], &[]] {
            let mut pipe =
                fs::File::options().write(true).open(&config).expect("the daemon reads the pipe");
            for signal in signals {
                send_signal(id, *signal);
            }
            pipe.write_all(text.as_bytes()).expect("the daemon reads the pipe");
        }
    };
    let written = tokio::time::timeout(PATIENCE, tokio::task::spawn_blocking(write)).await;
    written.expect("the daemon reloads its configuration").expect("the daemon still runs");
    daemon.kill();
}

#[cfg(target_os = "linux")]
#[dynflare_testkit::test]
async fn the_daemon_is_healthy_without_a_writable_state_directory() {
    use crate::support::daemon::{Daemon, Start};
    let lab = world().await;
    let config = lab.config(&format!("records = [{:?}]\nconfirm = false", RECORDS[0]));
    // Not even root can create a directory there.
    let state = format!("/proc/dynflare-{}", std::process::id());
    let variables = [("STATE_DIRECTORY", state.clone())];
    let mut daemon = Daemon::start_in(
        lab,
        &Start {
            config: &config,
            arguments: &["--json"],
            variables: &variables,
            ..Start::default()
        },
    );
    let note = daemon.says("cannot save").await;
    assert!(note.contains(&format!("cannot save the state file {state}/memory.json")), "{note}");
    let asked =
        async |arguments: &[&str]| dynflare(arguments).env("STATE_DIRECTORY", &state).run().await;
    let start = Instant::now();
    while asked(&["status", "--check"]).await.code != 0 {
        assert!(start.elapsed() < PATIENCE, "{:?}", asked(&["status", "--check"]).await);
    }
    (0..5).for_each(|source| daemon.lab.say(source, "203.0.113.8"));
    asked(&["kick"]).await.exits(0);
    let shown = async {
        let deadline = LoopDeadline::start();
        loop {
            deadline.check();
            let line = daemon.says("").await;
            assert!(!line.contains("cannot save"), "the problem is reported once: {line}");
            if line.contains("203.0.113.8") {
                return;
            }
        }
    };
    shown.await;
    daemon.process.kill();
}

/// Cloudflare applies the change of one zone, but does not answer. The other zone is finished when
/// the process is killed.
#[dynflare_testkit::test]
async fn the_history_contains_the_changes_of_a_killed_run() {
    let lab = world().await;
    lab.update(RECORDS, &[]).await.exits(0);
    (0..5).for_each(|source| lab.say(source, "203.0.113.8"));
    lab.cloudflare.fail_next(RequestFilter::Write, ScriptedFailure::AppliedThenSilence);
    let state = lab.folder.path().join("state");
    let mut killed = dynflare(["--config"])
        .arg(lab.folder.path().join("dynflare.toml"))
        .env("CLOUDFLARE_API_TOKEN", TOKEN)
        .env("STATE_DIRECTORY", &state)
        .spawn();
    let is_finished = async || {
        let text = fs::read_to_string(state.join("memory.json")).expect("the state");
        let state: serde_json::Value = serde_json::from_str(&text).expect("JSON");
        let places = state["places"].as_array().expect("a list");
        places.iter().any(|place| place["published"][0] == "203.0.113.8")
    };
    wait_until("the other zone is finished", is_finished).await;
    killed.kill();
    lab.update(RECORDS, &[]).await.exits(0);
    lab.update(RECORDS, &[]).await.exits(0);
    let shown = lab.run("", &["history", "-v"]).await.exits(0).stdout;
    for zone in ["example.org", "example.com"] {
        let change = format!("home.{zone} A at cloudflare: 203.0.113.7 -> 203.0.113.8");
        assert_eq!(shown.matches(&change).count(), 1, "{shown}");
    }
}

/// The clock was two years ahead during the first run.
#[dynflare_testkit::test]
async fn status_shows_the_last_address_even_if_the_clock_was_ahead() {
    fn move_ahead(value: &mut serde_json::Value) {
        match value {
            serde_json::Value::Array(items) => items.iter_mut().for_each(move_ahead),
            serde_json::Value::Object(fields) => fields.values_mut().for_each(move_ahead),
            serde_json::Value::Number(number) => {
                if let Some(time) = number.as_u64().filter(|number| *number > 1_000_000_000) {
                    *value = (time + 2 * 365 * 86_400).into();
                }
            }
            _ => {}
        }
    }
    let lab = world().await;
    lab.update(&RECORDS[..1], &[]).await.exits(0);
    for file in ["memory.json", "history.jsonl"] {
        let path = lab.folder.path().join("state").join(file);
        let text = fs::read_to_string(&path).expect("the file");
        let mut lines = Vec::new();
        for value in serde_json::Deserializer::from_str(&text).into_iter::<serde_json::Value>() {
            let mut value = value.expect("JSON");
            move_ahead(&mut value);
            lines.push(format!("{value}\n"));
        }
        fs::write(&path, lines.concat()).expect("the file can be written");
    }
    (0..5).for_each(|source| lab.say(source, "203.0.113.8"));
    lab.update(&RECORDS[..1], &[]).await.exits(0);
    let shown = lab.run("", &["status"]).await.exits(0).stdout;
    assert!(shown.contains("203.0.113.8") && !shown.contains("203.0.113.7"), "{shown}");
}

#[dynflare_testkit::test]
async fn reports_a_time_zone_that_the_system_does_not_know() {
    let text = "version = 1\nrecords = [\"duckdns:duckdns.org:A:home\"]\nschedule = \"0 5 * * *\"\n\
                [providers.duckdns]\ntoken = \"a\"\n";
    let lab = world().await;
    let config = lab.folder.file("zone.toml", text).display().to_string();
    let check =
        async |zone: &str| dynflare(["check", "--config", &config]).env("TZ", zone).run().await;
    let ran = check("Europe/Atlantis").await.exits(2);
    assert!(
        ran.stderr.starts_with("error: `schedule`: unknown time zone `Europe/Atlantis`\n"),
        "{ran:?}"
    );
    assert!(ran.stderr.contains("--> $TZ") && ran.stderr.contains("tzdata"), "{ran:?}");
    // A rule needs no time zone files.
    check("CET-1CEST,M3.5.0,M10.5.0/3").await.exits(0);
}
