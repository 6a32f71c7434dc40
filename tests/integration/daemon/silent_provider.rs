//! A provider that does not answer: it must not delay others, and an unfinished update must survive
//! the end of the daemon.

use crate::support::daemon::{Daemon, Start};
use crate::support::lab::Lab;
use dynflare_testkit::cloudflare::FakeZone;
use dynflare_testkit::dyndns2::{Dyndns2Behaviour, FakeDyndns2};
use dynflare_testkit::harness::wait_for;
use rustix::process::Signal;
use std::time::Duration;
use tokio::time::timeout;

/// The credentials `somebody:password` in Base64.
const BASIC: &str = "Basic c29tZWJvZHk6cGFzc3dvcmQ=";

/// Starts a daemon with these records, one of them at a dyndns2 server, and waits until that one is
/// written.
async fn daemon(records: &str) -> (Daemon, FakeDyndns2) {
    let (lab, server) = (Lab::new().await, FakeDyndns2::start(BASIC, &["home.example.org"]).await);
    lab.cloudflare.add_zone(FakeZone::new("example.org"));
    let account = format!(
        "base_url = \"{}\"\nusername = \"somebody\"\npassword = \"password\"",
        server.base()
    );
    let config = lab.config(&format!("records = [{records}]\nsentinel = \"off\""));
    let config = format!("{config}\n[providers.noip]\n{account}\n");
    let mut daemon = Daemon::start_in(lab, &Start { config: &config, ..Start::default() });
    daemon.says("noip: set to 203.0.113.7").await;
    (daemon, server)
}

#[dynflare_testkit::test]
async fn an_unresponsive_provider_does_not_delay_others() {
    let records = "\"cloudflare:example.org:A:home\", \"noip:example.org:A:home\"";
    let (mut daemon, server) = daemon(records).await;
    server.set_behaviour(Dyndns2Behaviour::Mute);
    let notified = async {
        for address in ["203.0.113.8", "203.0.113.9"] {
            (0..5).for_each(|source| daemon.lab.say(source, address));
            daemon.signal(Signal::USR1);
            daemon.says(&format!("-> {address}")).await;
        }
    };
    // A request times out after 20 s, and each round waits 1 s for this one.
    timeout(Duration::from_secs(18), notified).await.expect("the other provider answers");
    assert_eq!(
        server.address("home.example.org"),
        "203.0.113.8",
        "requests to one provider are sent one after the other"
    );
    daemon.stop().await;
}

#[dynflare_testkit::test]
async fn status_and_shutdown_report_an_update_without_an_answer() {
    let (daemon, server) = daemon("\"noip:example.org:A:home\"").await;
    server.set_behaviour(Dyndns2Behaviour::Mute);
    (0..5).for_each(|source| daemon.lab.say(source, "203.0.113.8"));
    daemon.signal(Signal::USR1);
    let shown = async {
        let waits = "  203.0.113.7  waiting for the provider for ";
        daemon.shows(waits).await;
    };
    // A request times out after 20 s.
    timeout(Duration::from_secs(18), shown).await.expect("status shows the record as waiting");
    let output = daemon.stop().await;
    let doubt = "home.example.org A at noip: could not confirm the last update";
    assert!(output.contains(doubt), "{output}");
}

#[dynflare_testkit::test]
async fn a_write_whose_answer_is_missing_stays_in_the_status_until_the_next_daemon_repeats_it() {
    let (mut daemon, server) = daemon("\"noip:example.org:A:home\"").await;

    server.set_behaviour(Dyndns2Behaviour::Mute);
    (0..5).for_each(|source| daemon.lab.say(source, "203.0.113.8"));
    daemon.signal(Signal::USR1);
    wait_for(async || server.address("home.example.org"), |address| address == "203.0.113.8").await;
    daemon.signal(Signal::TERM);
    // If the daemon waited for the answer, it would report a timeout instead.
    let ended = daemon.process.finish().await.exits(0);
    assert!(ended.stderr.contains("could not confirm the last update: it was not sent yet, or"));

    let status = daemon.asked(&["status"]).await.stdout;
    assert!(status.starts_with("1 hostname failing"), "{status}");
    assert!(status.contains("could not confirm the last update"), "{status}");

    // The address has changed back to the last one that the provider confirmed.
    server.set_behaviour(Dyndns2Behaviour::Protocol);
    (0..5).for_each(|source| daemon.lab.say(source, "203.0.113.7"));
    daemon.again(&["-v"]);
    daemon.says("203.0.113.7").await;
    assert_eq!(server.address("home.example.org"), "203.0.113.7");
    daemon.shows("up to date: 1 hostname").await;
    daemon.stop().await;
}
