//! How often a run waits for the disk, as strace shows it.

use crate::support::lab::{Lab, TOKEN};
use dynflare_testkit::cloudflare::{FakePermissions, FakeZone};
use dynflare_testkit::dyndns2::FakeDyndns2;
use dynflare_testkit::requirements::installed;
use serde_json::Value;
use std::fs;
use std::time::Duration;
use tokio::time::sleep;

const HOME: &str = "records = [\"cloudflare:example.org:A:home\"]";

async fn new_lab() -> Lab {
    let lab = Lab::new().await;
    lab.cloudflare.add_zone(FakeZone::new("example.org"));
    lab
}

/// Runs an update, and returns its calls that wait for the disk or replace a file.
async fn disk_calls(lab: &Lab, settings: &str, exit_code: i32) -> Vec<&'static str> {
    let trace = lab.folder.path().join("trace");
    let file = trace.to_str().expect("UTF-8");
    let strace = ["strace", "--follow-forks", "--trace=/sync,/^rename", "--output", file];
    lab.command(&lab.config(settings), &[]).behind(strace).run().await.exits(exit_code);
    let trace = fs::read_to_string(trace).expect("strace has written the file");
    let names = trace.lines().filter_map(|line| Some(line.split_once('(')?.0));
    names
        .filter_map(|name| ["sync", "rename"].into_iter().find(|call| name.contains(call)))
        .collect()
}

async fn last_run(lab: &Lab) -> u64 {
    let status: Value =
        serde_json::from_str(&lab.run(HOME, &["status", "--json"]).await.stdout).expect("JSON");
    status["last_run"].as_u64().expect("a time")
}

#[dynflare_testkit::test]
async fn an_idle_run_does_not_wait_for_the_disk_and_status_knows_its_time() {
    if !installed(&["strace"]) {
        return;
    }
    let lab = new_lab().await;
    assert_eq!(disk_calls(&lab, HOME, 0).await, ["sync", "rename"]);
    let first = last_run(&lab).await;
    sleep(Duration::from_secs(1)).await;
    assert_eq!(disk_calls(&lab, HOME, 0).await, [""; 0]);
    assert!(last_run(&lab).await > first);

    (0..5).for_each(|source| lab.say(source, "203.0.113.8"));
    assert_eq!(disk_calls(&lab, HOME, 0).await, ["sync", "rename"]);
}

#[dynflare_testkit::test]
async fn a_run_that_fails_as_before_does_not_wait_for_the_disk() {
    if !installed(&["strace"]) {
        return;
    }
    let lab = new_lab().await;
    lab.cloudflare.add_token(TOKEN, FakePermissions::all().read_only());
    assert_eq!(disk_calls(&lab, HOME, 1).await, ["sync", "rename"]);
    assert_eq!(disk_calls(&lab, HOME, 1).await, [""; 0]);
}

/// After a power failure, the next run must know that the provider may have another address.
#[dynflare_testkit::test]
async fn an_update_that_cannot_be_read_back_is_durable_before_it_is_sent() {
    if !installed(&["strace"]) {
        return;
    }
    let (lab, server) = (
        new_lab().await,
        FakeDyndns2::start("Basic dXNlcjpzZWNyZXQ=", &["home.example.org"]).await,
    );
    let settings = format!(
        "records = [\"noip:example.org:A:home\"]\nconfirm = false\n\
         providers.noip = {{ base_url = {:?}, username = \"user\", password = \"secret\" }}",
        server.base()
    );
    assert_eq!(disk_calls(&lab, &settings, 0).await, ["sync", "rename", "sync", "sync", "rename"]);
    assert_eq!(disk_calls(&lab, &settings, 0).await, [""; 0]);
}
