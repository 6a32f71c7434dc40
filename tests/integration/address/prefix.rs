//! AAAA records of other machines: the agreed prefix combined with their host IDs.

use crate::support::lab::Lab;
use dynflare_testkit::cloudflare::{FakeRecord, FakeZone};

/// Sources that report different temporary addresses of this machine within one /56 network.
const TEMPORARY: [&str; 6] = [
    "-s",
    "static:2001:db8:0:1101:a:b:c:1",
    "-s",
    "static:2001:db8:0:1101:a:b:c:2",
    "-s",
    "static:2001:db8:0:1102:a:b:c:3",
];
const PRINTER: &str = "cloudflare:example.org:AAAA:printer?host_id=::3:0:0:0:1234&prefix_len=56";

async fn world() -> Lab {
    let lab = Lab::new().await;
    lab.cloudflare.add_zone(FakeZone::new("example.org"));
    let old = FakeRecord::new("AAAA", "printer.example.org", "2001:db8:0:2203::1234");
    lab.cloudflare.add_record("example.org", old);
    lab
}

fn contents(lab: &Lab, name: &str) -> Vec<String> {
    lab.cloudflare.contents("example.org", &format!("{name}.example.org"), "AAAA")
}

#[dynflare_testkit::test]
async fn records_with_host_ids_follow_a_prefix_seen_in_different_addresses() {
    let lab = world().await;
    let ran = lab
        .update(&[PRINTER], &[&["-v", "--panel", "3"], TEMPORARY.as_slice()].concat())
        .await
        .exits(0);
    assert_eq!(contents(&lab, "printer"), ["2001:db8:0:1103::1234"]);
    assert!(
        ran.stdout.contains("IPv6 2001:db8:0:1100::/56 (network only, reported by static:"),
        "{}",
        ran.stdout
    );
    assert_eq!(lab.cloudflare.writes().len(), 1, "the existing record is updated, none is created");
}

#[dynflare_testkit::test]
async fn does_not_publish_this_machines_address_if_only_the_prefix_is_agreed() {
    let lab = world().await;
    let records = [PRINTER, "cloudflare:example.org:AAAA:home"];
    lab.update(&records, &[&["--panel", "3"], TEMPORARY.as_slice()].concat()).await.exits(75);
    assert_eq!(contents(&lab, "printer"), ["2001:db8:0:1103::1234"]);
    assert_eq!(contents(&lab, "home"), [""; 0]);
}

#[dynflare_testkit::test]
async fn a_prefix_without_a_majority_changes_nothing() {
    let lab = world().await;
    let longer =
        PRINTER.replace("prefix_len=56", "prefix_len=64").replace("::3:0:0:0:1234", "::1234");
    lab.update(&[&longer], &[&["--quorum", "3"], TEMPORARY.as_slice()].concat()).await.exits(3);
    assert_eq!(contents(&lab, "printer"), ["2001:db8:0:2203::1234"]);
}
