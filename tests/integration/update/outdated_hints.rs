//! The advice about an AAAA record whose source has no IPv6 address any more.

use crate::support::lab::Lab;
use dynflare_testkit::cloudflare::FakeZone;

const BOTH: &str = "source=static:203.0.113.7,2001:db8::7";
const ONLY_IPV4: &str = "source=static:203.0.113.7";
const NO_GRACE: &str = "no_address_grace = \"0s\"";

async fn world() -> Lab {
    let lab = Lab::new().await;
    lab.cloudflare.add_zone(FakeZone::new("example.org"));
    lab
}

fn two_hostnames(source: &str) -> String {
    format!("records = [\"home.example.org?{source}\", \"www.example.org?{source}\"]")
}

#[dynflare_testkit::test]
async fn set_is_not_recommended_for_a_hostname_on_the_command_line() {
    let lab = world().await;
    for source in [BOTH, ONLY_IPV4] {
        lab.run(NO_GRACE, &[&format!("home.example.org?{source}")]).await.exits(0);
    }

    // The history has the event that the notification targets get.
    let history = lab.run(NO_GRACE, &["history", "--json"]).await.exits(0);
    assert!(history.stdout.contains("delete the record at the provider"), "{history:?}");
    assert!(!history.stdout.contains("type=A"), "{history:?}");
}

#[dynflare_testkit::test]
async fn hostnames_in_the_file_share_one_warning_that_recommends_set() {
    let lab = world().await;
    lab.run(&two_hostnames(BOTH), &[]).await.exits(0);

    let config = format!("{NO_GRACE}\n{}", two_hostnames(ONLY_IPV4));
    let update = lab.run(&config, &[]).await.exits(0);
    let status = lab.run(&config, &["status"]).await.exits(0);

    for text in [&update.stderr, &status.stdout] {
        assert_eq!(text.matches("warning:").count(), 1, "{text}");
        assert!(text.contains("set home.example.org type=A"), "{text}");
    }
}

#[dynflare_testkit::test]
async fn the_router_is_not_blamed_for_a_fixed_address() {
    let lab = world().await;
    for source in [BOTH, ONLY_IPV4] {
        lab.run(&two_hostnames(source), &[]).await.exits(0);
    }

    let status = lab.run(&two_hostnames(ONLY_IPV4), &["status"]).await.exits(0);
    assert!(status.stdout.contains("hint: if that is intended, delete the record"), "{status:?}");
    assert!(!status.stdout.contains("check the router"), "{status:?}");
}
