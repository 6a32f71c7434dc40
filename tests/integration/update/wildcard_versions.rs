//! A site has worked through a wildcard with one IP version, and does not gain the other one.
//! [`dynflare_testkit::home_zones`] explains the notation of the records.

use super::home::{FileHome, set_votes};
use dynflare_testkit::home_zones::value;

const PHOTOS: &str = "photos.example.org";
const DOMAIN: &str = "example.org";
const WILDCARD: &str = "*.example.org";

#[dynflare_testkit::test]
async fn a_listed_site_gets_the_versions_of_its_wildcard() {
    for (zone, entries, expected) in [
        ("*=4", &[PHOTOS][..], "*=4 photos=4"),
        ("*=6+", &["photos.example.org?proxied=true"], "*=6+ photos=6+"),
        ("*=OLD4", &[WILDCARD, PHOTOS], "*=4 photos=4"),
        ("", &["cloudflare:example.org:A:*", PHOTOS], "*=4 photos=4"),
        ("*=>@ @=4", &[DOMAIN, PHOTOS], "*=>@ @=4 photos=4"),
        ("*=>@ @=OLD4", &[DOMAIN, PHOTOS], "*=>@ @=4 photos=4"),
        ("*=>@", &["cloudflare:example.org:A:@", PHOTOS], "*=>@ @=4 photos=4"),
        // These wildcards have both versions, get them, or lead to another server.
        ("*=4,6", &[PHOTOS], "*=4,6 photos=4,6"),
        ("", &[WILDCARD, PHOTOS], "*=4,6 photos=4,6"),
        ("*=4", &["cloudflare:example.org:A+AAAA:*", PHOTOS], "*=4,6 photos=4,6"),
        ("*=>@ @=4,6", &[DOMAIN, PHOTOS], "*=>@ @=4,6 photos=4,6"),
        ("*=>@ @=4", &["cloudflare:example.org:A+AAAA:@", PHOTOS], "*=>@ @=4,6 photos=4,6"),
        ("*=>@ @=VPS", &[PHOTOS], "*=>@ @=VPS photos=4,6"),
        ("*=VPS", &[PHOTOS], "*=VPS photos=4,6"),
        ("*=4", &["cloudflare:example.org:A+AAAA:photos"], "*=4 photos=4,6"),
    ] {
        let home = FileHome::with_zones(zone).await;
        home.run(entries, &[]).await.exits(0);
        assert_eq!(home.zones(), expected, "{zone} {entries:?}");

        home.forget_state();
        home.run(entries, &[]).await.exits(0);
        assert_eq!(home.zones(), expected, "without the state: {zone} {entries:?}");
    }
}

#[dynflare_testkit::test]
async fn the_omission_has_one_note_and_outlasts_the_address_of_an_unlisted_wildcard() {
    let home = FileHome::with_zones("*=4").await;
    for command in ["plan", "update"] {
        let ran = home.run(&[PHOTOS], &[command]).await;
        assert!(ran.stdout.contains("because *.example.org only leads to an A record"), "{ran:?}");
        assert!(ran.stdout.contains("A+AAAA"), "{ran:?}");
    }

    home.lab.cloudflare.clear_log();
    home.run(&[PHOTOS], &[]).await.exits(0).says("");
    assert_eq!(home.lab.cloudflare.log().len(), 1, "{:?}", home.lab.cloudflare.log());

    home.connect("44,66");
    home.run(&[PHOTOS], &[]).await.exits(0);
    assert_eq!(home.zones(), "*=4 photos=44");
}

#[dynflare_testkit::test]
async fn a_site_gains_ipv6_together_with_a_wildcard_that_dynflare_has_created() {
    let home = FileHome::with_zones("").await;
    home.connect("4");
    home.run(&[WILDCARD, PHOTOS], &[]).await.exits(0);

    home.connect("4,6");
    home.run(&[WILDCARD, PHOTOS], &[]).await.exits(0);
    assert_eq!(home.zones(), "*=4,6 photos=4,6");
}

#[dynflare_testkit::test]
async fn a_machine_without_the_version_of_the_wildcard_publishes_its_own() {
    let home = FileHome::with_zones("*=6").await;
    home.connect("4");

    home.run(&[PHOTOS], &[]).await.exits(0);
    assert_eq!(home.zones(), "*=6 photos=4");
}

#[dynflare_testkit::test]
async fn a_failed_vote_only_delays_the_record_that_depends_on_it() {
    for (zone, expected) in [("*=6", "*=6"), ("*=4", "*=4 photos=4"), ("", "photos=4")] {
        let home = FileHome::with_zones(zone).await;
        set_votes(&home.lab, &["4", "6"].map(value), &["4", "66"].map(value));

        home.run(&[PHOTOS], &[]).await;
        assert_eq!(home.zones(), expected);
    }
}

#[dynflare_testkit::test]
async fn add_follows_the_same_rule() {
    let home = FileHome::with_zones("*=4").await;
    home.run(&[], &["add", PHOTOS, "--yes"]).await.exits(0);
    assert_eq!(home.zones(), "*=4 photos=4");
}
