//! The record option `paused`.

use crate::support::daemon::{Daemon, Start};
use crate::support::lab::Lab;
use dynflare_testkit::cloudflare::{FakeRecord, FakeZone, RequestFilter, ScriptedFailure};
use rustix::process::Signal;
use serde_json::{Value, json};

const HOME: &str = "cloudflare:example.org:A:home";
const PAUSED: &str = "cloudflare:example.org:A:home?paused=true";
const WWW: &str = "cloudflare:example.org:A:www";

async fn lab() -> Lab {
    let lab = Lab::new().await;
    lab.cloudflare.add_zone(FakeZone::new("example.org"));
    lab
}

fn move_to(lab: &Lab, address: &str) {
    (0..5).for_each(|source| lab.say(source, address));
}

fn contents(lab: &Lab, host: &str) -> Vec<String> {
    lab.cloudflare.contents("example.org", &format!("{host}.example.org"), "A")
}

fn parse(text: &str) -> Value {
    serde_json::from_str(text).expect("the output is JSON")
}

#[dynflare_testkit::test]
async fn a_paused_record_is_shown_but_not_updated() {
    let lab = lab().await;
    lab.update(&[HOME, WWW], &[]).await.exits(0);
    move_to(&lab, "203.0.113.8");
    let records = &[PAUSED, WWW];

    lab.update(records, &["plan"]).await.exits(4).says(
        "1 hostname will change, 1 is paused\n\
         www.example.org A: 203.0.113.7 -> 203.0.113.8\n\
         home.example.org A: paused\n\
         to apply them, run the same command with `update` instead of `plan`\n",
    );
    let updated = parse(&lab.update(records, &["--json"]).await.exits(0).warns("").stdout);
    let paused = &updated["records"][1];
    assert_eq!(
        (&paused["name"], &paused["outcome"]),
        (&json!("home.example.org"), &json!("paused"))
    );
    assert_eq!([contents(&lab, "home"), contents(&lab, "www")], [["203.0.113.7"], ["203.0.113.8"]]);

    let status = lab.update(records, &["status"]).await.exits(0).stdout;
    assert!(status.starts_with("up to date: 1 hostname, 1 paused"), "{status}");
    assert!(status.contains("  home.example.org  A  203.0.113.7  paused\n"), "{status}");
    let status = parse(&lab.update(records, &["status", "--json"]).await.stdout);
    assert_eq!([0, 1].map(|index| status["records"][index]["paused"].clone()), [true, false]);
    let check = lab.update(records, &["check"]).await.exits(0).stdout;
    assert!(check.ends_with("\npaused: home.example.org A\n"), "{check}");
    let check = parse(&lab.update(records, &["check", "--json"]).await.stdout);
    assert_eq!((&check["records"], &check["paused"]), (&json!(2), &json!(1)));
}

#[dynflare_testkit::test]
async fn only_paused_records_need_no_request_and_do_not_fail() {
    let lab = lab().await;
    lab.cloudflare.fail_next(RequestFilter::Any, ScriptedFailure::json(403, "{}".to_owned()));
    lab.update(&[HOME], &[]).await.exits(1);
    lab.cloudflare.clear_log();
    lab.update(&[PAUSED], &[]).await.exits(0).says("").warns("");
    assert_eq!(lab.cloudflare.log(), []);
    let status = lab.update(&[PAUSED], &["status"]).await.exits(0).stdout;
    assert!(status.starts_with("1 hostname paused") && !status.contains("failing"), "{status}");
}

#[dynflare_testkit::test]
async fn a_record_cannot_be_listed_as_paused_and_as_active() {
    let refused = lab().await.update(&[HOME, PAUSED], &["check"]).await.exits(2);
    assert!(refused.stderr.contains("is listed twice with different settings"), "{refused:?}");
}

#[dynflare_testkit::test]
async fn a_paused_record_outlasts_the_daemon_and_is_still_managed_afterwards() {
    let lab = lab().await;
    let config =
        |record: &str| lab.config(&format!("records = [{record:?}]\non_stop = \"delete\""));
    let (active, paused) = (config(HOME), config(PAUSED));
    let mut daemon = Daemon::start_in(lab, &Start { config: &active, ..Start::default() });
    daemon.says("created 203.0.113.7").await;

    daemon.lab.folder.file("dynflare.toml", &paused);
    daemon.signal(Signal::HUP);
    daemon.shows("1 hostname paused").await;
    daemon.signal(Signal::TERM);
    let log = daemon.process.finish().await.stderr;
    assert!(!log.contains("was last set to"), "{log}");
    assert_eq!(contents(&daemon.lab, "home"), ["203.0.113.7"]);

    daemon.lab.cloudflare.clear_log();
    daemon.again(&[]);
    let status = daemon.shows("next check").await;
    assert!(
        status.starts_with("1 hostname paused") && status.contains("203.0.113.7  paused"),
        "{status}"
    );
    daemon.asked(&["status", "--check"]).await.exits(0);
    assert_eq!(daemon.lab.cloudflare.log(), []);

    // Only the saved state proves that Dynflare has created its value, and may delete it.
    daemon
        .lab
        .cloudflare
        .add_record("example.org", FakeRecord::new("A", "home.example.org", "198.51.100.4"));
    move_to(&daemon.lab, "203.0.113.8");
    daemon.lab.folder.file("dynflare.toml", &active);
    daemon.signal(Signal::HUP);
    daemon.says("203.0.113.7 -> 203.0.113.8").await;
    let cloudflare = daemon.lab.cloudflare.clone();
    daemon.stop().await;
    assert_eq!(cloudflare.contents("example.org", "home.example.org", "A"), ["198.51.100.4"]);
}
