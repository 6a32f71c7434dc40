//! What the checks of a daemon do if nothing changes.

use crate::support::daemon::{Daemon, Start};
use crate::support::lab::Lab;
use dynflare_testkit::cloudflare::FakeZone;
use dynflare_testkit::harness::wait_for;
use serde_json::Value;

async fn new_lab() -> Lab {
    let lab = Lab::new().await;
    lab.cloudflare.add_zone(FakeZone::new("example.org"));
    lab
}

/// Waits until the daemon has completed this many checks.
pub(super) async fn wait_for_checks(daemon: &Daemon, count: u64) {
    let completed = async || {
        let status: Value =
            serde_json::from_str(&daemon.asked(&["status", "--json"]).await.stdout).ok()?;
        status["status"]["counters"]["rounds"].as_u64()
    };
    wait_for(completed, |completed| *completed >= Some(count)).await;
}

#[dynflare_testkit::test]
async fn a_daemon_without_ipv6_only_reads_the_provider_once_it_has_an_address() {
    let check = async |name: &str, before: &str, policy: &str| {
        let lab = new_lab().await;
        let file = lab.folder.file("address", before);
        let config = format!(
            "version = 1\n\
             records = [\"cloudflare:example.org:A+AAAA:home\"]\n\
             pool = [\"file:{}\"]\n\
             quorum = 1\n\
             allow = [\"203.0.113.0/24\", \"2001:db8::/32\"]\n\
             interval = \"10s\"\n\
             sentinel = \"off\"\n\
             confirm = false\n\
             router_events = \"off\"\n\
             on_no_address = {policy:?}\n\
             [providers.cloudflare]\n\
             base_url = \"{}/client/v4\"\n",
            file.display(),
            lab.api()
        );
        let mut daemon = Daemon::start_in(lab, &Start { config: &config, ..Start::default() });
        wait_for_checks(&daemon, 1).await;
        daemon.lab.folder.file("address", "203.0.113.7\n");
        daemon.has_verified_token().await;
        daemon.lab.cloudflare.clear_log();
        wait_for_checks(&daemon, 3).await;
        assert_eq!(
            daemon.lab.cloudflare.log().len(),
            0,
            "{name}: {:?}",
            daemon.lab.cloudflare.log()
        );
        daemon.lab.folder.file("address", "203.0.113.7\n2001:db8::8\n");
        daemon.says("2001:db8::8").await;
        assert_eq!(
            daemon.lab.cloudflare.contents("example.org", "home.example.org", "AAAA"),
            ["2001:db8::8"]
        );
        daemon.stop().await;
    };
    tokio::join!(
        check("never-ipv6", "203.0.113.7\n", "keep"),
        check("lost-ipv6", "203.0.113.7\n2001:db8::7\n", "keep"),
        check("deleted-ipv6", "203.0.113.7\n", "delete"),
    );
}
