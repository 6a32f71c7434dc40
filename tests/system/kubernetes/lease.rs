//! Two replicas with a lease: only one of them writes, and the other one takes over without
//! forgetting anything.

use crate::kubernetes::replica::{Replica, prepare_namespace};
use crate::support::lab::{Lab, TOKEN};
use crate::support::receiver::{receiver, wait_for_request};
use dynflare_testkit::api_server::TestCluster;
use dynflare_testkit::cloudflare::{FakePermissions, FakeZone};
use dynflare_testkit::dyndns2::FakeDyndns2;
use dynflare_testkit::harness::{wait_for, wait_until};
use dynflare_testkit::http_server::{TestHttpServer, loopback};
use rustix::fs::inotify::{self, CreateFlags, WatchFlags};
use rustix::process::Signal;
use serde_json::json;
use std::fs::{self, File};
use std::io::Read;
use std::path::Path;
use std::time::{Duration, Instant};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;
use tokio::time::sleep;

/// The token of the second replica, so that its requests can be distinguished.
const OTHER_TOKEN: &str = "cfut_otherReplicaOfTheTests0123456789abcdefghijklmno";

/// The settings of all replicas.
const SETTINGS: &str = "records = [\"cloudflare:example.org:A:home\"]\n\
                        confirm = false\n\
                        router_events = \"off\"\n\
                        sentinel = \"10s\"\n\
                        max_changes_per_hour = 3";

const IS_WRITER: &str = "this replica writes the records now";

async fn world() -> Lab {
    let lab = Lab::new().await;
    lab.cloudflare.add_zone(FakeZone::new("example.org"));
    lab.cloudflare.add_token(OTHER_TOKEN, FakePermissions::all());
    lab.folder.file("dynflare.toml", &lab.config(SETTINGS));
    lab
}

/// Makes all sources report an address.
fn say(lab: &Lab, address: &str) {
    (0..5).for_each(|source| lab.say(source, address));
}

/// Starts a dyndns2 server, and writes a configuration whose record is there.
async fn write_only_provider(lab: &Lab, settings: &str) -> FakeDyndns2 {
    let provider = FakeDyndns2::start("Basic dXNlcjpzZWNyZXQ=", &["home.example.org"]).await;
    let account = format!(
        "[providers.home]\n\
         type = \"dyndns2\"\n\
         server = \"dyn.example.org\"\n\
         base_url = \"{}\"\n\
         username = \"user\"\n\
         password = \"secret\"\n",
        provider.base()
    );
    let settings = settings.replace("cloudflare:", "home:");
    lab.folder.file("dynflare.toml", &(lab.config(&settings) + &account));
    provider
}

/// Waits until the record at Cloudflare has this address.
async fn published(lab: &Lab, address: &str) {
    let values = || lab.cloudflare.contents("example.org", "home.example.org", "A");
    wait_until(&format!("{address} is published"), async || values() == [address]).await;
}

#[dynflare_testkit::test]
async fn another_replica_takes_over_with_the_knowledge_of_the_writer() {
    let Some(cluster) = TestCluster::shared() else { return };
    prepare_namespace(&cluster, "takeover");
    let lab = world().await;
    let mut first = Replica::start(&lab, &cluster, ("takeover", "pod-1"), TOKEN);
    first.says(IS_WRITER).await;
    published(&lab, "203.0.113.7").await;
    let mut second = Replica::start(&lab, &cluster, ("takeover", "pod-2"), OTHER_TOKEN);
    let line = second.says("standby").await;
    assert!(
        line.ends_with("standby: `pod-1` writes the records (lease `dynflare-writer`)"),
        "{line}"
    );

    // Both detect the new address, and only the first one publishes it.
    say(&lab, "203.0.113.8");
    first.signal(Signal::USR1);
    second.signal(Signal::USR1);
    published(&lab, "203.0.113.8").await;
    first.says("203.0.113.7 -> 203.0.113.8").await;
    let (status, code) = second.ask(&["status"]).await;
    assert!(
        code == 0 && status.contains("standby: pod-1 writes the records (lease dynflare-writer)"),
        "{status}"
    );
    let (health, code) = second.ask(&["status", "--check"]).await;
    assert_eq!(code, 0, "{health}");

    first.signal(Signal::KILL);
    let killed = Instant::now();
    say(&lab, "203.0.113.9");
    published(&lab, "203.0.113.9").await;
    let duration = killed.elapsed();
    assert!(duration >= Duration::from_secs(10), "the lease was still valid after {duration:?}");
    second.says(IS_WRITER).await;
    second.says("203.0.113.8 -> 203.0.113.9").await;

    // Two of the three changes in this hour were made by the first replica.
    say(&lab, "203.0.113.10");
    second.signal(Signal::USR1);
    second.says("was already changed 3 times").await;

    // A replica that ends in order gives up the lease.
    let mut third = Replica::start(&lab, &cluster, ("takeover", "pod-3"), TOKEN);
    third.says("standby: `pod-2`").await;
    let stopped = Instant::now();
    second.signal(Signal::TERM);
    second.ended().await;
    third.says(IS_WRITER).await;
    let duration = stopped.elapsed();
    assert!(duration < Duration::from_secs(10), "{duration:?}");
}

#[dynflare_testkit::test]
async fn a_suspended_writer_does_not_publish_its_old_address() {
    let Some(cluster) = TestCluster::shared() else { return };
    prepare_namespace(&cluster, "suspended");
    let lab = world().await;
    let mut first = Replica::start(&lab, &cluster, ("suspended", "pod-1"), TOKEN);
    first.says(IS_WRITER).await;
    first.says("created 203.0.113.7").await;
    let mut second = Replica::start(&lab, &cluster, ("suspended", "pod-2"), OTHER_TOKEN);
    second.says("standby").await;

    // The lock holds back a change that is already decided. Unlike a request, this wait does not
    // run into a time limit while the replica is suspended.
    let lock_path = first.state_file("config.lock");
    let lock = File::open(&lock_path).expect("the first write has created it");
    lock.lock().expect("the file can be locked");
    let is_waiting = opened(&lock_path);
    say(&lab, "203.0.113.8");
    first.signal(Signal::USR1);
    is_waiting.await;
    first.signal(Signal::STOP);

    say(&lab, "203.0.113.9");
    second.says(IS_WRITER).await;
    published(&lab, "203.0.113.9").await;

    lab.cloudflare.clear_log();
    drop(lock);
    first.signal(Signal::CONT);
    first.says("standby: `pod-2`").await;
    first.signal(Signal::USR1);
    // The next round of the first replica shows that its interrupted one has ended.
    sleep_until_checked(&first).await;
    assert_eq!(lab.cloudflare.writes().len(), 0, "{:?}", lab.cloudflare.writes());
    published(&lab, "203.0.113.9").await;
}

/// Completes when a process has opened the file after this call.
pub(super) fn opened(path: &Path) -> impl Future<Output = ()> + use<> {
    let events = inotify::init(CreateFlags::NONBLOCK | CreateFlags::CLOEXEC).expect("inotify");
    inotify::add_watch(&events, path, WatchFlags::OPEN).expect("the file exists");

    let mut events = File::from(events);
    wait_until("the file is opened", async move || events.read(&mut [0; 64]).is_ok())
}

/// Waits until the replica has found the record to be up to date.
async fn sleep_until_checked(replica: &Replica) {
    let status = async || replica.ask(&["status"]).await.0;
    wait_for(status, |status| status.contains("up to date: 1 hostname")).await;
}

#[dynflare_testkit::test]
async fn a_replica_that_cannot_take_over_an_expired_lease_says_why() {
    let Some(cluster) = TestCluster::shared() else { return };
    prepare_namespace(&cluster, "refused");
    let lab = world().await;
    let mut first = Replica::start(&lab, &cluster, ("refused", "pod-1"), TOKEN);
    first.says("created 203.0.113.7").await;
    first.signal(Signal::KILL);

    // The lease can still be read, as in a cluster whose database is full.
    let allow = |verbs: &str| {
        let patch = format!(r#"[{{"op": "replace", "path": "/rules/1/verbs", "value": {verbs}}}]"#);
        let command = ["patch", "role/dynflare", "-n", "refused", "--type=json", "--patch", &patch];
        cluster.kubectl(&command, "");
    };
    allow(r#"["get"]"#);

    let (server, mut pings) = receiver().await;
    let base = server.base();
    let targets = format!(
        "[notify.healthchecks]\nping_url = \"{base}/ping\"\n\
         [notify.webhook]\nwebhook_url = \"{base}/phone\"\n"
    );
    lab.folder.file("dynflare.toml", &(lab.config(SETTINGS) + &targets));
    let mut second = Replica::start(&lab, &cluster, ("refused", "pod-2"), OTHER_TOKEN);
    second.says("standby: `pod-1`").await;
    sleep_until_checked(&second).await;
    while pings.try_recv().is_ok() {}

    let line = second.says("this replica changes no records").await;
    assert!(line.contains("HTTP 403") && line.contains("cannot patch"), "{line}");
    say(&lab, "203.0.113.8");
    second.signal(Signal::USR1);
    second.says("this replica has no valid Kubernetes lease").await;
    let (status, _) = second.ask(&["status"]).await;
    assert!(status.contains("this replica cannot update the records"), "{status}");
    assert!(!status.contains("standby"), "{status}");
    assert_eq!(pings.try_recv().ok(), None, "a success would hide that the writer is gone");

    // No other replica can repeat an alarm of this one that has not arrived. This alarm already
    // reports the outdated address, because it would otherwise be held back for a newer one.
    let record = json!({ "account": "cloudflare", "name": "home.example.org", "type": "A" });
    let event = json!({
        "at": 1, "record": record, "kind": "failing", "times": 3, "since": 1, "cause": "unknown",
        "impact": { "result": "wrong-address", "since": 1 },
    });
    let alarms =
        json!({ "version": 1, "alarms": [{ "target": "webhook", "due": 1, "event": event }] });
    fs::write(second.state_file("notifications.json"), alarms.to_string()).expect("writable");
    second.signal(Signal::USR1);
    let alarm = wait_for_request(&mut pings, "/phone").await;
    assert!(alarm.contains("no valid Kubernetes lease"), "{alarm}");
    assert!(alarm.contains(r#""at":1,"#), "not the repeated alarm: {alarm}");

    allow(r#"["get", "patch"]"#);
    published(&lab, "203.0.113.8").await;
    wait_for_request(&mut pings, "/ping OK").await;
}

#[dynflare_testkit::test]
async fn nothing_is_written_while_the_api_server_does_not_answer() {
    let Some(mut cluster) = TestCluster::start() else { return };
    prepare_namespace(&cluster, "outage");
    let lab = Lab::new().await;
    let provider = write_only_provider(&lab, SETTINGS).await;
    let address = || provider.address("home.example.org");
    let mut replica = Replica::start(&lab, &cluster, ("outage", "pod-1"), TOKEN);
    replica.says("203.0.113.7").await;

    // The lease is still valid, but the next writer would not know of this update.
    cluster.suspend();
    say(&lab, "203.0.113.8");
    replica.signal(Signal::USR1);
    let line = replica.says("this replica changes no records").await;
    assert!(line.contains("within 3 s"), "{line}");
    assert_eq!(address(), "203.0.113.7");
    replica.says("this replica has no valid Kubernetes lease").await;
    assert_eq!(address(), "203.0.113.7");
    cluster.resume();
    wait_until("the new address is sent", async || address() == "203.0.113.8").await;

    // A restart of the server that is shorter than the lease has no effect.
    cluster.kill();
    cluster.restart();
    say(&lab, "203.0.113.9");
    replica.signal(Signal::USR1);
    wait_until("the new address is sent", async || address() == "203.0.113.9").await;
}

#[dynflare_testkit::test]
async fn an_update_gets_through_with_a_slow_api_server() {
    let Some(cluster) = TestCluster::shared() else { return };
    prepare_namespace(&cluster, "slow");
    let lab = Lab::new().await;
    let provider = write_only_provider(&lab, SETTINGS).await;

    // The TLS handshake and the first request together need more than 3 seconds.
    let line = slow_line(cluster.port(), Duration::from_millis(1600)).await;
    let port = line.address().port();
    let mut replica = Replica::start_with_port(&lab, &cluster, ("slow", "pod-1"), TOKEN, port);

    replica.says("within 3 s").await;
    replica.says(IS_WRITER).await;
    wait_until("the address is sent", async || {
        provider.address("home.example.org") == "203.0.113.7"
    })
    .await;
}

/// Forwards connections to a port, and delays what comes back.
async fn slow_line(port: u16, delay: Duration) -> TestHttpServer {
    TestHttpServer::with_connection_handler("tls", loopback().await, move |client| async move {
        let server = TcpStream::connect(("127.0.0.1", port)).await.expect("the server listens");
        let (mut from_client, mut to_client) = tokio::io::split(client);
        let (mut from_server, mut to_server) = server.into_split();

        let delay_answers = async {
            let mut buffer = vec![0; 64 * 1024];
            while let Ok(1..) = from_server.peek(&mut buffer).await {
                sleep(delay).await;
                let length = from_server.read(&mut buffer).await?;
                to_client.write_all(&buffer[..length]).await?;
            }
            std::io::Result::Ok(())
        };
        tokio::select! {
            _ = tokio::io::copy(&mut from_client, &mut to_server) => {}
            _ = delay_answers => {}
        }
    })
}

#[dynflare_testkit::test]
async fn an_update_by_hand_waits_for_a_write_of_the_daemon_and_reaches_the_lease() {
    let Some(cluster) = TestCluster::shared() else { return };
    prepare_namespace(&cluster, "by-hand");
    let lab = Lab::new().await;
    // The daemon does not notice the new address by itself.
    let settings = SETTINGS.replace("\"10s\"", "\"off\"") + "\nlease = \"dynflare-writer\"";
    let provider = write_only_provider(&lab, &settings).await;
    let mut replica = Replica::start(&lab, &cluster, ("by-hand", "pod-1"), TOKEN);
    replica.says("203.0.113.7").await;

    // The daemon holds this lock while its update waits for the API server.
    let lock_path = replica.state_file("config.lock");
    let lock = File::open(&lock_path).expect("the first write has created it");
    lock.lock_shared().expect("the file can be locked");
    let is_waiting = opened(&lock_path);
    let end_of_write = async {
        is_waiting.await;
        say(&lab, "203.0.113.8");
        drop(lock);
    };

    let config = lab.folder.path().join("dynflare.toml").display().to_string();
    let update = ["update", "--config", &config];
    let note = "note: `update` does not use the lease";
    let ((output, code), ()) = tokio::join!(replica.ask(&update), end_of_write);
    assert!(code == 0 && output.contains(note), "{output}");
    assert_eq!(provider.address("home.example.org"), "203.0.113.8");

    let lease = || cluster.kubectl(&["get", "lease", "-n", "by-hand", "--output=json"], "");
    wait_until("the lease has the address", async || lease().contains("203.0.113.8")).await;

    let (output, code) = replica.ask(&update).await;
    assert!(code == 0 && !output.contains(note), "nothing has changed: {output}");
}

#[dynflare_testkit::test]
async fn a_standby_does_not_offer_to_delete_the_records_of_the_writer() {
    let Some(cluster) = TestCluster::shared() else { return };
    prepare_namespace(&cluster, "notes");
    let lab = world().await;
    let mut writer = Replica::start(&lab, &cluster, ("notes", "pod-1"), TOKEN);
    writer.says("created 203.0.113.7").await;

    // The second replica does not know the hostname that the first one has written.
    lab.folder.file("dynflare.toml", &lab.config(&SETTINGS.replace(":home", ":nas")));
    let mut standby = Replica::start(&lab, &cluster, ("notes", "pod-2"), OTHER_TOKEN);
    standby.says("standby").await;
    wait_until("the standby has the writer's state", async || {
        standby.signal(Signal::USR1);
        let state = fs::read_to_string(standby.state_file("memory.json"));
        state.is_ok_and(|state| state.contains("home.example.org"))
    })
    .await;

    let (status, _) = standby.ask(&["status"]).await;
    assert!(status.contains("standby") && !status.contains("no longer updated"), "{status}");

    let (history, _) = standby.ask(&["history", "--json"]).await;
    assert!(!history.contains(r#""kind":"address""#), "only the writer saves it: {history}");
}
