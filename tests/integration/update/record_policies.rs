//! Record policies: deleting a record that has lost its address, refreshing it, and settings that
//! are rejected.

use crate::support::lab::Lab;
use crate::support::program::dynflare;
use crate::support::record_policies::{run, run_command, world};
use dynflare_testkit::cloudflare::FakeRecord;
use std::fs;

const RECORD: &str = "records = [\"cloudflare:example.org:A:home\"]\n";

fn contents(lab: &Lab) -> Vec<String> {
    lab.cloudflare.contents("example.org", "home.example.org", "A")
}

#[dynflare_testkit::test]
async fn deletes_a_record_without_an_address_after_the_grace_period_if_configured() {
    let lab = world().await;
    let delete = format!("{RECORD}on_no_address = \"delete\"");
    run(&lab, &delete, &[]).await.exits(0).warns("");
    assert_eq!(contents(&lab), ["203.0.113.7"]);
    lab.folder.file("address", "# none\n");
    let kept = run(&lab, RECORD, &[]).await.exits(3);
    assert!(kept.stderr.contains("this machine has no IPv4 address"), "{}", kept.stderr);
    assert_eq!(contents(&lab), ["203.0.113.7"], "kept unless asked for");
    run(&lab, &delete, &[]).await.exits(0).says("").warns(
        "warning: home.example.org A: this machine has no IPv4 address; the record will be \
         deleted in 10 minutes unless an address appears\n",
    );
    let saved_state = lab.folder.path().join("state/memory.json");
    let saved_state = fs::read_to_string(saved_state).expect("the runs have saved their state");
    assert!(saved_state.contains("\"absence\""), "{saved_state}");
    let now = format!("{delete}\nno_address_grace = \"0s\"");
    let gone = run(&lab, &now, &[]).await.exits(0).warns("");
    assert_eq!(gone.stdout, "home.example.org A: deleted 203.0.113.7\n");
    assert_eq!(contents(&lab), [""; 0]);
    lab.folder.file("address", "203.0.113.8\n");
    run(&lab, &now, &[]).await.exits(0);
    assert_eq!(contents(&lab), ["203.0.113.8"]);
}

#[dynflare_testkit::test]
async fn reports_a_published_address_that_no_longer_exists_once_and_keeps_it_in_status() {
    let lab = world().await;
    let both = "records = [\"cloudflare:example.org:A+AAAA:home\"]\nno_address_grace = \"0s\"";
    run(&lab, both, &[]).await.exits(0).warns("");
    assert_eq!(lab.cloudflare.contents("example.org", "home.example.org", "AAAA"), [""; 0]);
    lab.folder.file("address", "203.0.113.7\n2001:db8::7\n");
    run(&lab, both, &[]).await.exits(0).warns("");
    lab.folder.file("address", "203.0.113.7\n");
    let config = lab.folder.path().join("dynflare.toml").display().to_string();
    run(&lab, both, &[]).await.exits(0).says("").warns(&format!(
        "warning: home.example.org AAAA: the record still points to 2001:db8::7, but this machine \
         has no IPv6 address\n  hint: if IPv6 does not come back, run `dynflare set \
         home.example.org type=A --config {config}` to publish only IPv4\n",
    ));
    run(&lab, both, &[]).await.exits(0).warns("").says("");
    assert_eq!(lab.cloudflare.contents("example.org", "home.example.org", "AAAA"), ["2001:db8::7"]);
    let state = lab.folder.path().join("state").display().to_string();
    let shown = dynflare(["status"]).env("STATE_DIRECTORY", state).run().await.exits(0);
    let line = shown.stdout.lines().find(|line| line.contains(" AAAA ")).unwrap_or_default();
    assert_eq!(
        line,
        "warning: home.example.org AAAA at cloudflare: the record still has its last IP address, \
         but this machine has no IPv6 address",
        "{shown:?}"
    );
    assert!(
        shown.stdout.contains("\n  home.example.org  AAAA  2001:db8::7  outdated\n"),
        "{shown:?}"
    );
}

#[dynflare_testkit::test]
async fn status_and_doctor_both_explain_an_address_that_has_just_disappeared() {
    let lab = world().await;
    let both = "records = [\"cloudflare:example.org:A+AAAA:home\"]";
    lab.folder.file("address", "203.0.113.7\n2001:db8::7\n");
    run(&lab, both, &[]).await.exits(0);
    lab.folder.file("address", "203.0.113.7\n");
    run(&lab, both, &[]).await.exits(0).warns("");

    let status = run_command(&lab, "status", both, &[]).await.exits(0);
    assert!(
        status.stdout.contains("hint: check the router; if the address does not"),
        "{status:?}"
    );
    let doctor = run_command(&lab, "doctor -v", both, &[]).await;
    assert!(!doctor.stdout.contains("warning: record"), "{doctor:?}");
    assert!(doctor.stdout.contains("still points to 2001:db8::7"), "{doctor:?}");
}

#[dynflare_testkit::test]
async fn keeps_an_existing_record_that_was_taken_over() {
    let lab = world().await;
    lab.cloudflare
        .add_record("example.org", FakeRecord::new("A", "home.example.org", "198.51.100.4"));
    let delete = format!("{RECORD}on_no_address = \"delete\"\nno_address_grace = \"0s\"");
    run(&lab, &delete, &[]).await.exits(0);
    lab.folder.file("address", "");
    let kept = run(&lab, &delete, &[]).await.exits(0);
    assert_eq!(contents(&lab), ["203.0.113.7"], "the record existed before");
    assert!(kept.stderr.contains("someone else may have created it"), "{}", kept.stderr);
}

#[dynflare_testkit::test]
async fn a_record_can_override_on_no_address() {
    let lab = world().await;
    let more = "records = [\"cloudflare:example.org:A:home?on_no_address=keep\", \
                \"cloudflare:example.org:A:other\"]\n\
                on_no_address = \"delete\"\nno_address_grace = \"0s\"";
    run(&lab, more, &[]).await.exits(0);
    lab.folder.file("address", "");
    run(&lab, more, &[]).await.exits(75);
    assert_eq!(contents(&lab), ["203.0.113.7"]);
    assert_eq!(lab.cloudflare.contents("example.org", "other.example.org", "A"), [""; 0]);
}

#[dynflare_testkit::test]
async fn rejects_invalid_policies_before_sending_any_request() {
    for (more, message) in [
        (
            "records = [\"cloudflare:example.org:A:home?refresh_after=7d\"]",
            "Cloudflare does not support `refresh_after`",
        ),
        (
            "records = [\"cloudflare:example.org:A:home?on_stop=remove\"]",
            "`on_stop`: expected `delete` or `keep`, found `remove`",
        ),
        (
            "records = [\"cloudflare:example.org:A:home\"]\n\
             max_deletions = 0\n\
             on_stop = \"delete\"",
            "`max_deletions`: 0 allows no deletions, but `on_stop` requires them",
        ),
        (
            "records = [\"cloudflare:example.org:A:home\"]\naudit_interval = \"30s\"",
            "`audit_interval`: expected a duration from 1m to 7d, found 30s",
        ),
        (
            "records = [\"cloudflare:example.org:A:home\"]\nno_address_grace = \"8d\"",
            "`no_address_grace`: expected a duration from 0s to 7d, found 8d",
        ),
        (
            "records = [\"rfc2136:example.org:A:home?refresh_after=5m\"]",
            "`refresh_after`: expected a duration from 1h to 365d, found 5m",
        ),
    ] {
        let lab = world().await;
        let ran = run(&lab, more, &[]).await.exits(2);
        assert!(ran.stderr.contains(message), "{}", ran.stderr);
        assert_eq!(lab.cloudflare.log(), []);
    }
    let lab = world().await;
    let text = lab
        .config(RECORD)
        .replace("[providers.cloudflare]", "[providers.cloudflare]\nrefresh_after = \"7d\"");
    let config = lab.folder.file("dynflare.toml", &text);
    let ran = dynflare(["--config", &config.display().to_string()]).run().await.exits(2);
    assert!(
        ran.stderr.contains("`refresh_after`: records do not expire at Cloudflare"),
        "{}",
        ran.stderr
    );
}

#[dynflare_testkit::test]
async fn notes_that_on_no_address_has_no_effect_with_web_sources_only() {
    let lab = world().await;
    let ran = lab.run(&format!("{RECORD}on_no_address = \"delete\""), &[]).await.exits(0);
    assert!(ran.stderr.contains("`on_no_address` has no effect"), "{}", ran.stderr);
}
