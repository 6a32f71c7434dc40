//! What the daemon cannot ask, or has no reason to check, must not look like success or like an
//! outage.

use crate::support::daemon::{Daemon, Start};
use crate::support::lab::{Lab, TOKEN};
use crate::support::program::dynflare;
use crate::support::receiver::{receiver, wait_for_request};
use dynflare_testkit::cloudflare::FakeZone;

async fn lab() -> Lab {
    let lab = Lab::new().await;
    lab.cloudflare.add_zone(FakeZone::new("example.org"));
    lab
}

#[dynflare_testkit::test]
async fn a_platform_that_does_not_answer_is_a_failure_everywhere() {
    let (lab, (server, mut requests)) = (lab().await, receiver().await);
    let config = format!(
        "{}\n\
         [discovery]\n\
         domains = [\"example.org\"]\n\
         docker = \"unix:///run/missing.sock\"\n\
         [notify.webhook]\n\
         webhook_url = \"{base}/hook\"\n\
         [notify.healthchecks]\n\
         ping_url = \"{base}/ping\"\n",
        lab.config("interval = \"10s\""),
        base = server.base()
    );
    let daemon = Daemon::start_in(lab, &Start { config: &config, ..Start::default() });
    let cause = "cannot ask docker for its apps";

    let status = daemon.shows(cause).await;
    assert!(
        status.starts_with("some hostnames may not be updated")
            && status.contains("restart this container"),
        "{status}"
    );
    assert!(daemon.asked(&["status", "--check"]).await.exits(1).stdout.contains(cause));
    assert!(wait_for_request(&mut requests, "/ping/fail").await.contains(cause));
    assert!(wait_for_request(&mut requests, "/hook").await.contains(cause));

    let file = daemon.lab.folder.path().join("dynflare.toml").display().to_string();
    let plan = dynflare(["plan", "--config", &file]).env("CLOUDFLARE_API_TOKEN", TOKEN).run();
    assert!(plan.await.exits(75).stderr.contains(cause));

    daemon
        .lab
        .folder
        .file("dynflare.toml", &daemon.lab.config("records = [\"cloudflare:example.org:A:home\"]"));
    daemon.shows("up to date: 1 hostname").await;
    daemon.stop().await;
}

#[dynflare_testkit::test]
async fn monitoring_gets_its_pings_while_all_names_are_paused() {
    let (lab, (server, mut requests)) = (lab().await, receiver().await);
    let settings = "interval = \"10s\"\nrecords = [\"cloudflare:example.org:A:home?paused=true\"]";
    let config = format!(
        "{}\n[notify.healthchecks]\nping_url = \"{}/ping\"\n",
        lab.config(settings),
        server.base()
    );
    let daemon = Daemon::start_in(lab, &Start { config: &config, ..Start::default() });

    wait_for_request(&mut requests, "/ping ").await;
    daemon.stop().await;
}

#[dynflare_testkit::test]
async fn the_next_check_notices_the_write_of_another_process_without_dns() {
    let lab = lab().await;
    let config = lab.config(
        "interval = \"10s\"\nconfirm = false\nrecords = [\"cloudflare:example.org:A:home\"]",
    );
    let mut daemon = Daemon::start_in(lab, &Start { config: &config, ..Start::default() });
    daemon.says("created 203.0.113.7").await;

    let file = daemon.lab.folder.path().join("dynflare.toml").display().to_string();
    let words = ["update", "--config", &file, "--source", "static:203.0.113.9", "--panel", "1"];
    let variables = [
        ("CLOUDFLARE_API_TOKEN", TOKEN.to_owned()),
        ("STATE_DIRECTORY", daemon.state.display().to_string()),
    ];
    dynflare(words).envs(&variables).run().await.exits(0);

    daemon.says("203.0.113.9 -> 203.0.113.7").await;
    daemon.stop().await;
}
