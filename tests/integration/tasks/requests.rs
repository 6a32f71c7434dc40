//! Commands ask their zones at the same time. The provider of these tests only answers a request
//! about records once it has one for each zone, so a command that asks them in turn fails.

use crate::support::lab::Lab;
use dynflare_testkit::cloudflare::{FakeRecord, FakeZone};
use dynflare_testkit::http_server::{Handler, TestHttpServer};
use std::sync::Arc;
use tokio::sync::Barrier;

/// The provider uses HTTP/1.1, for which Dynflare opens at most four connections.
const ZONES: [&str; 4] = ["a.example", "b.example", "c.example", "d.example"];

/// Runs a command with one hostname in each zone, and returns the number of requests for zones.
async fn run_with_barrier(lab: &Lab, arguments: &[&str]) -> usize {
    let barrier = Arc::new(Barrier::new(ZONES.len()));
    let cloudflare = lab.cloudflare.handler();
    let handler: Handler = Arc::new(move |request| {
        let barrier = Arc::clone(&barrier);
        let cloudflare = Arc::clone(&cloudflare);
        Box::pin(async move {
            if request.uri().path().contains("/dns_records") {
                barrier.wait().await;
            }
            cloudflare(request).await
        })
    });
    let api = TestHttpServer::http(handler).await;

    for zone in ZONES {
        lab.cloudflare.add_zone(FakeZone::new(zone));
        let record = FakeRecord::new("A", zone, "203.0.113.7").comment("dynflare");
        lab.cloudflare.add_record(zone, record);
    }
    let records = ZONES.map(|zone| format!("cloudflare:{zone}:A:@"));
    let config = lab.config_at(&format!("records = {records:?}"), api.base());
    lab.command(&config, arguments).run().await.exits(0);

    let log = lab.cloudflare.log();
    log.iter().filter(|request| !request.path.contains("/dns_records")).count()
}

#[dynflare_testkit::test]
async fn removing_hostnames_reads_and_writes_all_zones_at_once() {
    let lab = Lab::new().await;
    let arguments = [&["remove", "--delete-records", "--yes"][..], &ZONES].concat();

    assert_eq!(run_with_barrier(&lab, &arguments).await, 1);
    assert_eq!(ZONES.iter().flat_map(|zone| lab.cloudflare.records(zone)).count(), 0);
}

#[dynflare_testkit::test]
async fn listing_the_records_reads_all_zones_at_once() {
    assert_eq!(run_with_barrier(&Lab::new().await, &["records"]).await, 1);
}
