//! The alarms and all-clears that people get from successive runs, which share a state directory.

use crate::support::lab::{Lab, TOKEN};
use dynflare_testkit::cloudflare::{FakePermissions, FakeZone};
use dynflare_testkit::echo::EchoAnswer;
use dynflare_testkit::harness::TestCommand;
use dynflare_testkit::http_server::{TestHttpServer, handler, reply};
use serde_json::Value;
use std::assert_matches;
use std::path::PathBuf;
use tokio::sync::mpsc;

const RECORDS: &str =
    "records = ['cloudflare:auto:A:home.example.org', 'cloudflare:auto:A:nas.example.org']";

/// Version 0.10.0 has written this after its alarm about a rejected token.
const STATE_AFTER_ALARM: &str = include_str!("../state/released/alarm-0.10.json");

/// An installation with two hostnames and one target.
struct Home {
    lab: Lab,
    config: String,
    messages: mpsc::UnboundedReceiver<String>,
    _server: TestHttpServer,
}

impl Home {
    /// `options` are further lines in the table of the target.
    async fn new(options: &str) -> Self {
        let (sender, messages) = mpsc::unbounded_channel();
        let server = TestHttpServer::http(handler(move |request| {
            let body: Value = serde_json::from_slice(request.body()).expect("JSON");
            sender.send(body["message"].as_str().expect("a text").to_owned()).ok();
            async { reply(200, "{}") }
        }))
        .await;

        let lab = Lab::new().await;
        lab.cloudflare.add_zone(FakeZone::new("example.org"));
        let config = format!(
            "{}\n[notify.ntfy]\nbase_url = '{}'\ntopic = 's3cret-topic'\n{options}",
            lab.config(RECORDS),
            server.base()
        );
        Self { lab, config, messages, _server: server }
    }

    fn state_directory(&self) -> PathBuf {
        self.lab.folder.path().join("state")
    }

    fn command(&self) -> TestCommand {
        self.lab.command(&self.config, &["update"])
    }

    fn take_messages(&mut self) -> Vec<String> {
        std::iter::from_fn(|| self.messages.try_recv().ok()).collect()
    }

    /// Returns the messages of so many runs.
    async fn run(&mut self, times: usize) -> Vec<String> {
        for _ in 0..times {
            self.command().run().await;
        }
        self.take_messages()
    }

    /// The same if no file can grow.
    #[cfg(unix)]
    async fn run_on_full_disk(&mut self, times: usize) -> Vec<String> {
        let script = "trap '' XFSZ; ulimit -f 0; exec \"$0\" \"$@\"";
        for _ in 0..times {
            self.command().behind(["sh", "-c", script]).run().await.exits(0);
        }
        self.take_messages()
    }

    fn set_address(&self, address: &str) {
        for source in 0..self.lab.sources.len() {
            self.lab.say(source, address);
        }
    }

    /// Publishes the records, and lets all sources fail until the user has an alarm.
    async fn start_outage(&mut self) {
        self.run(1).await;
        for source in &self.lab.sources {
            source.set_answer(EchoAnswer::Reply(503, Vec::new()));
        }
        assert_eq!(self.run(3).await.len(), 1);
    }
}

#[track_caller]
fn assert_one_contains(messages: &[String], expected: &str) {
    assert_matches!(messages, [message] if message.contains(expected));
}

#[dynflare_testkit::test]
async fn a_rejected_token_after_an_outage_causes_one_more_alarm() {
    let mut home = Home::new("").await;
    home.start_outage().await;

    home.set_address("203.0.113.7");
    home.lab.cloudflare.remove_token(TOKEN);
    assert_one_contains(&home.run(3).await, "token");
}

#[dynflare_testkit::test]
async fn an_upgrade_during_a_failure_does_not_repeat_the_alarm() {
    let mut home = Home::new("").await;
    std::fs::create_dir_all(home.state_directory()).expect("the directory can be created");
    let file = home.state_directory().join("memory.json");
    std::fs::write(file, STATE_AFTER_ALARM).expect("the file can be written");

    home.lab.cloudflare.remove_token(TOKEN);
    assert_eq!(home.run(2).await, [""; 0]);

    home.lab.cloudflare.add_token(TOKEN, FakePermissions::all());
    assert_one_contains(&home.run(1).await, "The error was: your Cloudflare token");
}

#[dynflare_testkit::test]
async fn a_deleted_zone_causes_one_alarm_for_all_its_hostnames() {
    let mut home = Home::new("").await;
    home.lab.cloudflare.add_zone(FakeZone::new("example.com"));
    home.run(1).await;

    home.lab.cloudflare.remove_zone("example.org");
    assert_one_contains(&home.run(2).await, "Affected: home.example.org and nas.example.org.");
}

#[dynflare_testkit::test]
async fn the_all_clear_only_has_the_address_if_the_target_receives_its_changes() {
    for (events, address) in
        [("changed", " (203.0.113.7)"), ("changed-ipv4", " (203.0.113.7)"), ("changed-ipv6", "")]
    {
        let mut home = Home::new(&format!("on = ['failing', 'recovered', '{events}']")).await;
        home.start_outage().await;

        home.set_address("203.0.113.7");
        let expected = format!(
            "home.example.org and nas.example.org are up to date, with the same IP \
             address{address}."
        );
        assert_one_contains(&home.run(2).await, &expected);
    }
}

#[dynflare_testkit::test]
async fn the_all_clear_only_names_a_later_error_if_that_has_occurred_twice() {
    for (failed_runs, error) in
        [(1, "no IP lookup service"), (2, "the IP lookup services disagree")]
    {
        let mut home = Home::new("").await;
        home.start_outage().await;

        for source in 0..home.lab.sources.len() {
            home.lab.say(source, &format!("198.51.100.{source}"));
        }
        assert_eq!(home.run(failed_runs).await, [""; 0]);

        home.set_address("203.0.113.7");
        assert_one_contains(&home.run(1).await, &format!("The error was: {error}"));
    }
}

#[cfg(unix)]
#[dynflare_testkit::test]
async fn on_a_full_disk_only_the_run_that_publishes_a_new_address_announces_it() {
    let mut home = Home::new("").await;
    home.run(1).await;

    home.set_address("203.0.113.8");
    assert_one_contains(&home.run_on_full_disk(3).await, "The previous address was 203.0.113.7.");
}

#[cfg(unix)]
#[dynflare_testkit::test]
async fn on_a_full_disk_the_all_clear_waits_until_it_can_be_saved() {
    let mut home = Home::new("").await;
    home.start_outage().await;

    home.set_address("203.0.113.7");
    assert_eq!(home.run_on_full_disk(2).await, [""; 0]);
    assert_one_contains(&home.run(2).await, "are up to date");
}
