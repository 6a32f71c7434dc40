//! The log shows how the daemon is doing, without the status.

use crate::support::daemon::{Daemon, Start};
use crate::support::lab::Lab;
use dynflare_testkit::cloudflare::{FakeRecord, FakeZone, RequestFilter, ScriptedFailure};
use dynflare_testkit::harness::wait_for;
use rustix::process::Signal;

/// A lab whose record already has the current address.
async fn correct_record() -> Lab {
    let lab = Lab::new().await;
    lab.cloudflare.add_zone(FakeZone::new("example.org"));
    let record = FakeRecord::new("A", "home.example.org", "203.0.113.7").comment("dynflare");
    lab.cloudflare.add_record("example.org", record);
    lab
}

fn start(lab: Lab, settings: &str) -> Daemon {
    let config = lab.config(&format!(
        "records = [\"cloudflare:example.org:A:home\"]\nconfirm = false\n{settings}"
    ));
    Daemon::start_in(lab, &Start { config: &config, ..Start::default() })
}

#[dynflare_testkit::test]
async fn has_the_result_of_the_first_check_only() {
    let mut daemon = start(correct_record().await, "");
    daemon.shows("up to date: 1 hostname").await;

    (0..5).for_each(|source| daemon.lab.say(source, "203.0.113.8"));
    daemon.signal(Signal::USR1);
    daemon.says("-> 203.0.113.8").await;

    let log = daemon.stop().await;
    assert!(
        log.contains("note: first check: up to date: 1 hostname · IPv4 203.0.113.7\n"),
        "{log}"
    );
    assert_eq!(log.matches("first check").count(), 1, "{log}");
}

#[dynflare_testkit::test]
async fn has_a_new_address_that_the_provider_already_had() {
    let mut daemon = start(correct_record().await, "");
    daemon.shows("up to date: 1 hostname").await;

    let cloudflare = &daemon.lab.cloudflare;
    cloudflare.remove_record(&cloudflare.records("example.org")[0].id);
    let record = FakeRecord::new("A", "home.example.org", "203.0.113.8").comment("dynflare");
    cloudflare.add_record("example.org", record);
    (0..5).for_each(|source| daemon.lab.say(source, "203.0.113.8"));
    daemon.signal(Signal::USR1);

    daemon.says("203.0.113.7 -> 203.0.113.8").await;
    assert_eq!(daemon.lab.cloudflare.writes(), []);
}

#[dynflare_testkit::test]
async fn does_not_repeat_what_a_command_has_written() {
    let mut daemon = start(correct_record().await, "");
    daemon.shows("up to date: 1 hostname").await;

    daemon.task(&["add", "nas.example.org"]).await.exits(0);
    daemon.shows("up to date: 2 hostnames").await;

    (0..5).for_each(|source| daemon.lab.say(source, "203.0.113.8"));
    daemon.signal(Signal::USR1);
    let first = daemon.says("nas.example.org").await;
    assert!(first.contains("203.0.113.7 -> 203.0.113.8"), "{first}");

    // Only the first record with an address names the services that have reported it.
    let log = wait_for(
        async || daemon.process.log(),
        |log| log.matches("203.0.113.7 -> 203.0.113.8").count() == 2,
    )
    .await;
    assert_eq!(log.matches("(reported by ").count(), 1, "{log}");

    (0..5).for_each(|source| daemon.lab.say(source, "203.0.113.9"));
    daemon.signal(Signal::USR1);
    daemon.says("-> 203.0.113.9 (reported by ").await;
}

#[dynflare_testkit::test]
async fn has_the_end_of_a_brief_error_that_the_history_lacks() {
    let lab = correct_record().await;
    lab.cloudflare.fail_next(RequestFilter::Read, ScriptedFailure::html(502, "Bad Gateway"));
    let daemon = start(lab, "");
    daemon.shows("up to date: 1 hostname").await;

    let history = daemon.asked(&["history", "home.example.org"]).await.exits(0).stdout;
    assert!(!history.contains("home.example.org"), "{history}");

    let log = daemon.stop().await;
    let (_, after_error) = log.split_once("HTTP 502").unwrap_or_else(|| panic!("{log}"));
    let end = "note: home.example.org A at cloudflare: up to date again after ";
    assert_eq!(after_error.matches(end).count(), 1, "{log}");
}

#[dynflare_testkit::test]
async fn has_the_end_of_a_notified_error_only_once() {
    let lab = correct_record().await;
    let refusal = ScriptedFailure::refusal(403, 9109, "Invalid access token");
    lab.cloudflare.fail_next(RequestFilter::Read, refusal);
    let mut daemon = start(lab, "");
    daemon.shows("1 hostname failing").await;

    daemon.asked(&["kick"]).await.exits(0);
    daemon.says("home.example.org A at cloudflare: up to date again after ").await;

    let errors = daemon.stop().await;
    assert!(!errors.contains("up to date again"), "{errors}");
}
