//! Single runs for Cloudflare accounts: the zones are remembered, and an account with more zones
//! than the API's request limit allows is completed by the next run.

use crate::support::lab::Lab;
use dynflare_testkit::cloudflare::{FakeRecord, FakeZone};

/// The number of lookups of zones since the log was cleared.
fn lookups(lab: &Lab) -> usize {
    lab.cloudflare.log().iter().filter(|request| request.path.starts_with("/zones?")).count()
}

/// Cloudflare allows 1,200 requests in five minutes, and a zone needs a read and a write request.
#[dynflare_testkit::test]
async fn two_runs_update_one_thousand_zones() {
    let lab = Lab::new().await;
    let zones: Vec<String> = (0..1_000).map(|number| format!("zone-{number}.example")).collect();
    for zone in &zones {
        lab.cloudflare.add_zone(FakeZone::new(zone));
        lab.cloudflare
            .add_record(zone, FakeRecord::new("A", &format!("home.{zone}"), "203.0.113.6"));
    }
    let records: Vec<String> =
        zones.iter().map(|zone| format!("cloudflare:{zone}:A:home")).collect();
    let records: Vec<&str> = records.iter().map(String::as_str).collect();
    let count_updated = || {
        let is_updated = |zone: &&String| {
            lab.cloudflare.contents(zone, &format!("home.{zone}"), "A") == ["203.0.113.7"]
        };
        zones.iter().filter(is_updated).count()
    };
    lab.update(&records, &[]).await.exits(75);
    assert!(count_updated() > 500, "{}", count_updated());
    assert_eq!(lookups(&lab), 20, "the zones are listed in pages of 50");
    lab.cloudflare.clear_log();
    lab.update(&records, &[]).await.exits(75);
    assert_eq!((count_updated(), lookups(&lab)), (1_000, 0));
}

#[dynflare_testkit::test]
async fn a_remembered_zone_needs_no_lookup_until_it_is_recreated() {
    for zone in ["example.org", "auto"] {
        let lab = Lab::new().await;
        lab.cloudflare.add_zone(FakeZone::new("example.org"));
        let name = if zone == "auto" { "home.example.org" } else { "home" };
        let record = format!("cloudflare:{zone}:A:{name}");
        lab.update(&[&record], &[]).await.exits(0);
        assert_eq!(lookups(&lab), 1);
        lab.cloudflare.clear_log();
        (0..5).for_each(|source| lab.say(source, "203.0.113.8"));
        lab.update(&[&record], &[]).await.exits(0);
        assert_eq!(
            (lookups(&lab), lab.cloudflare.log().len()),
            (0, 2),
            "one read and one write request"
        );

        lab.cloudflare.remove_zone("example.org");
        lab.cloudflare.add_zone(FakeZone::new("example.org"));
        lab.update(&[&record], &[]).await.exits(0);
        assert_eq!(
            lab.cloudflare.contents("example.org", "home.example.org", "A"),
            ["203.0.113.8"]
        );
    }
}

#[dynflare_testkit::test]
async fn explains_that_a_subdomain_is_not_a_zone() {
    let lab = Lab::new().await;
    lab.cloudflare.add_zone(FakeZone::new("example.org"));
    let cause = "home.example.org is not a zone, but a subdomain in the zone example.org";
    for (name, corrected) in [("@", "home"), ("nas", "nas.home")] {
        let record = format!("cloudflare:home.example.org:A:{name}");
        let hint = format!(
            "write the zone example.org in the record, such as \
             `cloudflare:example.org:A:{corrected}`"
        );
        for command in ["update", "plan", "doctor", "records"] {
            let ran = lab.update(&[&record], &[command]).await;
            let output = ran.stdout + &ran.stderr;
            assert!(output.contains(cause) && output.contains(&hint), "{command}: {output}");
        }
    }
}

#[dynflare_testkit::test]
async fn many_unknown_zones_cause_only_a_few_searches_for_the_correct_ones() {
    let lab = Lab::new().await;
    (0..60).for_each(|number| {
        drop(lab.cloudflare.add_zone(FakeZone::new(&format!("zone-{number}.example"))));
    });
    let records: Vec<String> =
        (0..40).map(|number| format!("cloudflare:moved-{number}.example:A:home")).collect();
    let records: Vec<&str> = records.iter().map(String::as_str).collect();
    lab.update(&records, &[]).await.exits(1);
    let second_pages =
        lab.cloudflare.log().iter().filter(|request| request.path.contains("page=2")).count();
    assert!((1..=10).contains(&second_pages), "{second_pages}");
}
