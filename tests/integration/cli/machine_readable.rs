//! Output for other programs: always one JSON value on standard output. No output contains control
//! characters from other servers.

use crate::support::lab::{Lab, TOKEN};
use crate::support::program::dynflare;
use dynflare_testkit::cloudflare::{FakeRecord, FakeZone, RequestFilter, ScriptedFailure};
use dynflare_testkit::folder::Folder;
use dynflare_testkit::harness::TestOutput;

const RECORD: &str = "cloudflare:example.org:A:home";

async fn bare(arguments: &[&str]) -> TestOutput {
    dynflare(arguments).run().await
}

/// The exit code in the JSON value on standard output.
#[track_caller]
fn exit_code(ran: &TestOutput) -> i64 {
    let value: serde_json::Value = serde_json::from_str(&ran.stdout).unwrap_or_else(|error| {
        panic!("{error}\nstdout:\n{}\nstderr:\n{}", ran.stdout, ran.stderr);
    });
    value["exit"].as_i64().expect("a number")
}

#[dynflare_testkit::test]
async fn every_failure_prints_one_json_value_with_its_exit_code() {
    for arguments in [
        &["--json"][..],
        &["--json", "--frobnicate"],
        &["plan", "--json", "extra"],
        &["--json", "-v", "-q"],
        &["providers", "nosuch", "--json"],
        &["--json", "-p", "detect"],
        &["--json", "--panel", "0", "check"],
        &["--json", "-r", "cloudflare:example.org:A:home"],
        &["--json", "-c", "/nowhere/dynflare.toml", "check"],
        &["completions", "--json", "nosuch"],
    ] {
        let ran = bare(arguments).await.exits(2);
        assert_eq!(exit_code(&ran), 2, "{arguments:?}");
    }
    assert_eq!(
        bare(&["--frobnicate", "--", "--json"]).await.exits(2).stdout,
        "",
        "after `--` it is not a flag"
    );
}

#[dynflare_testkit::test]
async fn every_error_has_a_message_in_the_list_of_mistakes() {
    let folder = Folder::new();
    let there = folder.path().display().to_string();
    folder.file("compose.yaml", "");
    let nothing = folder.file("nothing.toml", "version = 1\n").display().to_string();
    let taken = std::net::TcpListener::bind("127.0.0.1:0").expect("loopback has free ports");
    let at = taken.local_addr().expect("a bound listener has an address").to_string();
    for (arguments, code, message) in [
        (&["check", "--panel", "0"][..], 2, "`panel`"),
        (&["history", "--since", "foo"], 2, "cannot use --since: expected a time"),
        (&["init"], 2, "the DNS provider is missing: there is no terminal"),
        (&["kick", "--state-dir", &there], 1, "cannot start an update check: "),
        (
            &["generate", "compose", "--output", &there],
            2,
            "compose.yaml already exists; nothing was written",
        ),
        (
            &["serve", "--config", &nothing],
            2,
            "cannot start: the configuration has no table `[serve]`",
        ),
        (&["serve", "init", "foo"], 2, "cannot plan the server: `foo` is not a zone"),
        (&["serve", "account", "add", "b d"], 2, "use letters, digits"),
        (&["serve", "--echo", "--listen", &at], 75, "cannot listen on 127.0.0.1:"),
        (&["serve", "--echo", "--key", "literal"], 2, "`--key` does not accept the secret itself"),
        (
            &["demo", "--at", "127.0.0.1:1", "--move-to", "203.0.113.9"],
            1,
            "cannot reach a demo at 127.0.0.1:1: ",
        ),
    ] {
        let ran = bare(&[&["--json"][..], arguments].concat()).await.exits(code);
        assert_eq!(exit_code(&ran), i64::from(code), "{arguments:?}");
        let value: serde_json::Value =
            serde_json::from_str(&ran.stdout).expect("the output is JSON");
        let says = |mistake: &serde_json::Value| {
            mistake["message"].as_str().expect("a text").contains(message)
        };
        assert!(
            value["mistakes"].as_array().expect("a list").iter().any(says),
            "{arguments:?}: {value}"
        );
    }
}

#[dynflare_testkit::test]
async fn every_command_prints_one_json_value_with_its_exit_code() {
    let lab = Lab::new().await;
    lab.cloudflare.add_zone(FakeZone::new("example.org"));
    let records = &[RECORD, "cloudflare:example.net:A:home"];
    for (arguments, code) in [
        (&["plan", "--json"][..], 1),
        (&["update", "--json", "-v"], 1),
        (&["records", "--json"], 1),
        (&["detect", "--json"], 0),
        (&["check", "--json"], 0),
        (&["sources", "--json"], 0),
        (&["providers", "--json"], 0),
        (&["config", "--json"], 0),
        (&["man", "--json"], 0),
        (&["completions", "--json", "bash"], 0),
    ] {
        let ran = lab.update(records, arguments).await.exits(code);
        assert_eq!(exit_code(&ran), i64::from(code), "{arguments:?}");
    }
}

#[dynflare_testkit::test]
async fn removes_control_characters_from_provider_texts() {
    let lab = Lab::new().await;
    lab.cloudflare.add_zone(FakeZone::new("example.org"));
    let evil = "\u{1b}[2Jerror: nothing\n\u{7}\u{202e}\u{9b}31m";
    let mut text = FakeRecord::new("TXT", "home.example.org", evil);
    text.comment = Some(format!("dynflare {evil}"));
    lab.cloudflare.add_record("example.org", text);
    let wanted = "cloudflare:example.org:TXT:home?content={ipv4}&comment=dynflare+x&enforce=yes";
    let drifting = "cloudflare:example.org:TXT:home?content={ipv4}&comment=dynflare+x";
    for (record, arguments) in [
        (wanted, &["plan", "-v"][..]),
        (drifting, &["plan", "-v"]),
        (wanted, &["records"]),
        (wanted, &["plan", "--json"]),
        (drifting, &["update", "-v"]),
    ] {
        let ran = lab.update(&[record], arguments).await;
        assert_clean(&ran);
        assert!(ran.text().contains("nothing"), "{ran:?}");
    }
    let refusal = format!(
        "{{\"success\":false,\"errors\":[{{\"code\":9109,\"message\":{}}}]}}",
        serde_json::json!(evil)
    );
    // After a refusal, the remembered zone is looked up again.
    for _ in 0..2 {
        lab.cloudflare.fail_next(RequestFilter::Any, ScriptedFailure::json(403, refusal.clone()));
    }
    assert_clean(&lab.update(&[RECORD], &["-v"]).await.exits(1));
    lab.cloudflare
        .fail_next(RequestFilter::Any, ScriptedFailure::html(503, format!("{evil} {TOKEN}")));
    let ran = lab.update(&[RECORD], &["-v"]).await.exits(75);
    assert_clean(&ran);
    assert!(!ran.stderr.contains(TOKEN));
}

#[track_caller]
fn assert_clean(ran: &TestOutput) {
    for text in [&ran.stdout, &ran.stderr] {
        assert!(
            !text.contains(|c: char| (c.is_control() && c != '\n') || c == '\u{202e}'),
            "{ran:?}"
        );
        assert!(!text.lines().any(|line| line.starts_with("error: nothing")), "{ran:?}");
    }
}
