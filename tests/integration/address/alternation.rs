//! An address that returns, and one that keeps alternating.

use crate::support::lab::Lab;
use dynflare_testkit::cloudflare::FakeZone;
use dynflare_testkit::harness::TestOutput;

const HOME: &str = "203.0.113.7";
const BACKUP: &str = "203.0.113.8";

/// Runs an update while all sources report this address.
async fn update(lab: &Lab, address: &str, settings: &str, arguments: &[&str]) -> TestOutput {
    (0..5).for_each(|source| lab.say(source, address));
    lab.run(&format!("records = [\"cloudflare:example.org:A:home\"]\n{settings}"), arguments).await
}

fn published(lab: &Lab) -> Vec<String> {
    lab.cloudflare.contents("example.org", "home.example.org", "A")
}

/// A lab whose router has switched to its second line and back.
async fn after_failover() -> Lab {
    let lab = Lab::new().await;
    lab.cloudflare.add_zone(FakeZone::new("example.org"));
    for address in [HOME, BACKUP, HOME] {
        update(&lab, address, "", &[]).await.exits(0).warns("");
        assert_eq!(published(&lab), [address]);
    }
    lab
}

#[dynflare_testkit::test]
async fn publishes_each_return_from_another_address_at_once() {
    let lab = after_failover().await;
    for address in ["203.0.113.9", HOME] {
        update(&lab, address, "", &[]).await.exits(0).warns("");
        assert_eq!(published(&lab), [address]);
    }
}

#[dynflare_testkit::test]
async fn delays_a_second_return_and_reports_it_once() {
    let lab = after_failover().await;
    let cause = "the IP address has changed back to 203.0.113.8, which was replaced only recently";
    for _ in 0..2 {
        let ran = update(&lab, BACKUP, "", &[]).await.exits(75);
        assert!(
            ran.stderr.contains(cause) && ran.stderr.contains("`dynflare update --force --config "),
            "{ran:?}"
        );
    }
    assert_eq!(published(&lab), [HOME]);
    let status = update(&lab, BACKUP, "", &["status"]).await.stdout;
    assert!(
        status.contains(cause) && status.contains("`dynflare update --force --config "),
        "{status}"
    );
    assert!(status.contains("\n  home.example.org  A  203.0.113.7  failing for "), "{status}");
    let history = update(&lab, BACKUP, "", &["history", "home.example.org"]).await.stdout;
    assert_eq!(history.matches(cause).count(), 1, "{history}");
}

#[dynflare_testkit::test]
async fn flap_window_sets_how_long_an_alternating_address_waits() {
    let lab = after_failover().await;
    let ran = update(&lab, BACKUP, "flap_window = \"40m\"", &[]).await.exits(75);
    assert!(ran.stderr.contains("it is published in 40 minutes"), "{ran:?}");
    update(&lab, BACKUP, "flap_window = \"0s\"", &[]).await.exits(0);
    assert_eq!(published(&lab), [BACKUP]);
}

#[dynflare_testkit::test]
async fn force_overrides_the_waiting_times_but_not_the_quorum() {
    let lab = after_failover().await;
    update(&lab, BACKUP, "max_changes_per_hour = 1", &["update", "--force"]).await.exits(0);
    assert_eq!(published(&lab), [BACKUP]);
    (0..5).for_each(|source| lab.say(source, &format!("203.0.113.{}", 20 + source)));
    lab.update(&["cloudflare:example.org:A:home"], &["update", "--force"]).await.exits(3);
    assert_eq!(published(&lab), [BACKUP]);
}
