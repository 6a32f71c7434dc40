//! Two replicas announce a forgotten hostname once in a week, even if the writer changes. With
//! `update_unlisted`, only the writer lets hostnames follow.

use crate::kubernetes::lease::opened;
use crate::kubernetes::replica::{Replica, prepare_namespace};
use crate::support::lab::{Lab, TOKEN};
use crate::support::receiver::{receiver, wait_for_request};
use crate::support::state::pass_time;
use dynflare_testkit::api_server::TestCluster;
use dynflare_testkit::cloudflare::{FakeRecord, FakeZone};
use dynflare_testkit::harness::{wait_for, wait_until};
use dynflare_testkit::http_server::{TestHttpServer, handler};
use dynflare_testkit::signal::Signal;
use std::fs::{self, File};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use tokio::sync::mpsc;

const NAMESPACE: &str = "left-behind";
const IS_WRITER: &str = "this replica writes the records now";
const ANNOUNCEMENT: &str = "still has your old IP address";

/// Gives the connection a new address, and lets the writer list the zone a day later.
async fn change_address(lab: &Lab, writer: &mut Replica, address: &str) {
    (0..5).for_each(|source| lab.say(source, address));
    writer.signal(Signal::USR1);
    writer.says(&format!("-> {address}")).await;

    // The writer saves its state before it logs a change, and reads it again before each round.
    let file = writer.state_file("memory.json");
    pass_time(file.parent().expect("a folder"), 24 * 60 * 60);
    let listed = || {
        let text = fs::read_to_string(&file).expect("a saved state");
        let state: serde_json::Value = serde_json::from_str(&text).expect("JSON");
        state["watch"]["zones"][0]["listed"].as_u64()
    };
    let before = listed();

    writer.signal(Signal::USR1);
    wait_until("the zone is listed", async || listed() > before).await;
}

#[dynflare_testkit::test]
async fn both_replicas_show_a_forgotten_hostname_and_it_is_announced_once() {
    let Some(cluster) = TestCluster::shared() else { return };
    prepare_namespace(&cluster, NAMESPACE);
    let lab = Lab::new().await;
    lab.cloudflare.add_zone(FakeZone::new("example.org"));
    lab.cloudflare.add_record("example.org", FakeRecord::new("A", "mc.example.org", "203.0.113.7"));
    let (server, mut messages) = receiver().await;
    let settings = format!(
        "records = ['cloudflare:example.org:A:home']\n\
         router_events = 'off'\n\
         notify.webhook.webhook_url = '{}/events'",
        server.base()
    );
    lab.folder.file("dynflare.toml", &lab.config(&settings));

    let mut first = Replica::start(&lab, &cluster, (NAMESPACE, "pod-1"), TOKEN);
    first.says("created 203.0.113.7").await;
    let mut second = Replica::start(&lab, &cluster, (NAMESPACE, "pod-2"), TOKEN);
    second.says("standby").await;

    change_address(&lab, &mut first, "203.0.113.11").await;
    wait_for_request(&mut messages, ANNOUNCEMENT).await;
    let check_standby = async || {
        second.signal(Signal::USR1);
        second.ask(&["status"]).await.0
    };
    wait_for(check_standby, |status| status.contains("mc.example.org")).await;

    first.signal(Signal::TERM);
    first.ended().await;
    second.says(IS_WRITER).await;
    for day in 2..=7 {
        change_address(&lab, &mut second, &format!("203.0.113.1{day}")).await;
    }

    assert!(second.ask(&["status"]).await.0.contains("mc.example.org"));
    second.signal(Signal::TERM);
    second.ended().await;
    while let Ok(message) = messages.try_recv() {
        assert!(!message.contains(ANNOUNCEMENT), "{message}");
    }
}

#[dynflare_testkit::test]
async fn a_writer_that_loses_the_lease_leaves_the_unlisted_hostnames_to_the_next_one() {
    const NAMESPACE: &str = "unlisted";
    const VPS: &str = "198.51.100.80";
    let Some(cluster) = TestCluster::shared() else { return };
    prepare_namespace(&cluster, NAMESPACE);
    let lab = Lab::new().await;
    lab.cloudflare.add_zone(FakeZone::new("example.org"));
    for (name, address) in [("mc.example.org", "203.0.113.7"), ("shop.example.org", VPS)] {
        lab.cloudflare.add_record("example.org", FakeRecord::new("A", name, address));
    }

    // The first read of the unlisted hostname waits until the test has locked the configuration.
    let (reads, mut has_read) = mpsc::unbounded_channel();
    let cloudflare = lab.cloudflare.handler();
    let is_first = Arc::new(AtomicBool::new(true));
    let api = TestHttpServer::http(handler(move |request| {
        let is_held = request.uri().to_string().contains("name.exact=mc.")
            && is_first.swap(false, Ordering::SeqCst);
        let (hold, mut released) = mpsc::channel::<()>(1);
        if is_held {
            reads.send(hold).ok();
        }
        let response = cloudflare(request);
        async move {
            released.recv().await;
            response.await
        }
    }))
    .await;
    let settings = "records = ['cloudflare:example.org:A:home']\n\
                    router_events = 'off'\n\
                    update_unlisted = true";
    lab.folder.file("dynflare.toml", &lab.config_at(settings, api.base()));

    let mut first = Replica::start(&lab, &cluster, (NAMESPACE, "pod-1"), TOKEN);
    first.says("created 203.0.113.7").await;
    let mut second = Replica::start(&lab, &cluster, (NAMESPACE, "pod-2"), TOKEN);
    second.says("standby").await;

    (0..5).for_each(|source| lab.say(source, VPS));
    first.signal(Signal::USR1);
    let hold = has_read.recv().await;
    let lock_path = first.state_file("config.lock");
    let lock = File::open(&lock_path).expect("the first write has created it");
    lock.lock().expect("the file can be locked");
    let is_waiting = opened(&lock_path);
    drop(hold);
    is_waiting.await;
    first.signal(Signal::STOP);

    (0..5).for_each(|source| lab.say(source, "203.0.113.9"));
    second.says(IS_WRITER).await;
    second.says("mc.example.org A at cloudflare: 203.0.113.7 -> 203.0.113.9").await;

    lab.cloudflare.clear_log();
    drop(lock);
    first.signal(Signal::CONT);
    first.says("cannot update the unlisted hostnames of example.org").await;
    assert_eq!(lab.cloudflare.writes(), []);
    assert_eq!(lab.cloudflare.contents("example.org", "shop.example.org", "A"), [VPS]);
}
