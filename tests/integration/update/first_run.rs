//! The first runs for a new hostname.

use crate::support::lab::Lab;
use dynflare_testkit::cloudflare::FakeZone;

#[dynflare_testkit::test]
async fn creates_a_record_and_then_leaves_it_alone() {
    let lab = Lab::new().await;
    lab.cloudflare.add_zone(FakeZone::new("example.org"));
    let records = ["cloudflare:example.org:A:home"];

    lab.update(&records, &[]).await.exits(0).says("home.example.org A: created 203.0.113.7\n");
    lab.update(&records, &[]).await.exits(0).says("");

    assert_eq!(lab.cloudflare.contents("example.org", "home.example.org", "A"), ["203.0.113.7"]);
    assert_eq!(lab.cloudflare.writes().len(), 1);
}
