//! What commands ask at a terminal while a daemon with options of its own is running.

use crate::support::configured_user::ConfiguredUser;
use crate::support::daemon::{Daemon, Start};
use crate::support::lab::OPERATED;
use crate::tasks::init::{talk, talk_through};
use serde_json::json;
use tokio::io::{AsyncBufReadExt, AsyncWriteExt, BufReader};
use tokio::net::UnixListener;

const QUESTION: &str = "Continue anyway? [y/N]: ";

/// Starts a daemon that only asks this source. Also returns a command that adds a name.
async fn daemon_with_source(source: &str) -> (Daemon, Vec<String>) {
    let home = ConfiguredUser::new().await;
    let config = home.read("dynflare.toml");
    let [file, state] = [home.path("dynflare.toml"), Daemon::state(&home.lab)]
        .map(|path| path.display().to_string());
    let add = ["add", "nas.example.org", "--config", &file, "--state-dir", &state];

    let arguments = &["--source", source, "--panel", "1"];
    let start = Start { config: &config, arguments, ..Start::default() };
    let daemon = Daemon::start_in(home.lab, &start);
    daemon.shows("up to date").await;
    (daemon, add.map(str::to_owned).to_vec())
}

#[dynflare_testkit::test]
async fn a_daemon_with_other_sources_that_has_not_noticed_a_new_address_causes_no_warning() {
    for answer in ["203.0.113.8", "no address"] {
        let (daemon, add) = daemon_with_source(OPERATED[0]).await;
        (1..5).for_each(|source| daemon.lab.say(source, "203.0.113.8"));
        daemon.lab.say(0, answer);

        let Some((shown, code, _)) = talk("dumb", &add, &[]).await else { return };
        assert!(code == 0 && shown.contains("203.0.113.8") && !shown.contains("undo"), "{shown}");
    }
}

#[dynflare_testkit::test]
async fn a_command_asks_if_the_daemon_certainly_has_another_address() {
    let (_daemon, add) = daemon_with_source("static:203.0.113.9").await;

    let Some((shown, code, _)) = talk("dumb", &add, &[(QUESTION, "")]).await else { return };
    assert!(code == 1 && shown.contains("it sees 203.0.113.9"), "{shown}");
}

#[dynflare_testkit::test]
async fn a_script_that_was_started_at_a_terminal_gets_the_warning_without_a_question() {
    for script in [r#""$@" --json"#, r#""$@" > /dev/null"#, r#"timeout 60 "$@"; exit $?"#] {
        let (_daemon, add) = daemon_with_source("static:203.0.113.9").await;

        let shell = ["/bin/sh", "-c", script, "sh"];
        let Some((shown, code, _)) = talk_through(&shell, "dumb", &add, &[]).await else { return };
        assert!(shown.contains("it sees 203.0.113.9"), "{script}: {shown}");
        assert!(code == 0 && !shown.contains(QUESTION), "{script}: {shown}");
    }
}

#[dynflare_testkit::test]
async fn a_command_does_not_ask_about_an_option_that_an_earlier_daemon_may_have() {
    let home = ConfiguredUser::new().await;
    let file = home.path("dynflare.toml");
    let socket = UnixListener::bind(home.path("state/control.sock")).expect("a short path");
    // Answers like version 0.5, whose report has no options.
    tokio::spawn(async move {
        while let Ok((mut stream, _)) = socket.accept().await {
            BufReader::new(&mut stream).read_line(&mut String::new()).await.ok();
            let version = dynflare_net::files::file_versions::file_version(&file);
            let config = json!({ "path": file, "version": version, "credential_overrides": {} });
            let report = json!({ "config": config, "is_outdated": false });
            stream.write_all(report.to_string().as_bytes()).await.ok();
        }
    });

    let add = home.words(&["add", "nas.example.org", "--owner", "office"]);
    let Some((shown, code, _)) = talk("dumb", &add, &[]).await else { return };
    assert!(code == 0 && shown.contains("unless the daemon has it, too"), "{shown}");
}
