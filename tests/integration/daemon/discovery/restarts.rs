//! A Docker that restarts between two lists, and then has fewer apps.

use crate::support::discovery::{daemon, keeps, lab, reaches};
use crate::support::fake_docker::FakeDocker;

const BOTH: [&str; 2] = ["a.example.org", "b.example.org"];

#[dynflare_testkit::test]
async fn the_daemon_notices_a_restart_of_docker_without_a_failed_request() {
    let docker = FakeDocker::start().await;
    docker.run("a", &[("dynflare.name", BOTH[0])]);
    docker.run("b", &[("dynflare.name", BOTH[1])]);
    let daemon = daemon(lab().await, &docker.setting());
    reaches(&daemon.lab, &BOTH).await;
    docker.restart_without("b");
    daemon.shows("no longer requested by container b").await;
    keeps(&daemon.lab, &BOTH).await;
    docker.stop("a");
    reaches(&daemon.lab, &BOTH[1..]).await;
    let log = daemon.stop().await;
    assert!(!log.contains("cannot ask"), "{log}");
}
