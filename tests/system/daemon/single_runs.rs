//! A daemon and a single run that update the same record at a real name server.

use crate::support::daemon::{Daemon, Start};
use crate::support::lab::{Lab, TOKEN};
use crate::support::program::dynflare;
use dynflare_testkit::nameserver::{KEYS, NameServerKind, TestNameServer, ZONE};
use rustix::process::Signal;
use std::time::Duration;
use tokio::time::timeout;

#[dynflare_testkit::test]
async fn daemon_recognizes_values_written_by_a_single_run() {
    let Some(bind) = TestNameServer::start(NameServerKind::Bind) else { return };
    let (lab, key) = (Lab::new().await, &KEYS[0]);
    let records = format!(
        "records = [\"rfc2136:{ZONE}:A:home\"]\n\
         sentinel = \"off\"\n\
         confirm = false\n\
         on_stop = \"delete\""
    );
    let config = lab.config(&records);
    let variables = [
        ("RFC2136_SERVER", bind.v4().to_string()),
        ("RFC2136_KEY", format!("{}:{}:{}", key.algorithm, key.name, key.secret)),
    ];
    let start = Start { config: &config, variables: &variables, ..Start::default() };
    let mut daemon = Daemon::start_in(lab, &start);
    daemon.says("created 203.0.113.7").await;
    // The name now also has a value of another client, so only the saved state shows which value
    // Dynflare manages.
    bind.change(&format!("update add home.{ZONE} 300 A 198.51.100.200\nsend\n"));

    let config = daemon.lab.folder.path().join("dynflare.toml").display().to_string();
    let state = ("STATE_DIRECTORY", daemon.state.display().to_string());
    let more = [state, ("CLOUDFLARE_API_TOKEN", TOKEN.to_owned())];
    let variables: Vec<_> = variables.into_iter().chain(more).collect();
    let update = async || {
        dynflare(["update", "--config", &config]).envs(&variables).run().await.exits(0);
    };
    (0..5).for_each(|source| daemon.lab.say(source, "203.0.113.8"));
    update().await;

    (0..5).for_each(|source| daemon.lab.say(source, "203.0.113.9"));
    daemon.signal(Signal::USR1);
    let written = timeout(Duration::from_secs(20), daemon.says("203.0.113.8 -> 203.0.113.9")).await;
    assert!(written.is_ok(), "{:?}", bind.read(&format!("home.{ZONE}"), "A"));

    // On shutdown, the daemon deletes the value that the single run wrote last.
    (0..5).for_each(|source| daemon.lab.say(source, "203.0.113.10"));
    update().await;
    daemon.stop().await;
    assert_eq!(bind.read(&format!("home.{ZONE}"), "A"), ["198.51.100.200"]);
}
