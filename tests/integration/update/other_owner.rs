//! A listed hostname that the user has marked with `dynflare:other` belongs to another server.

use super::home::{FileHome, IPV4, IPV6, record};

const SHOP: &str = "shop.example.org";
const ELSEWHERE: &str = "198.51.100.4";

#[dynflare_testkit::test]
async fn a_marked_hostname_is_refused_in_any_spelling() {
    for mark in ["dynflare:other", "Dynflare: other", "VPS, dynflare: other"] {
        let home = FileHome::new([record("shop", ELSEWHERE).comment(mark)]).await;

        for command in ["plan", "update", "update"] {
            let ran = home.run(&[SHOP], &[command]).await.exits(1);
            assert!(ran.stderr.contains("is marked `dynflare:other`"), "{mark}: {ran:?}");
        }
        assert_eq!(home.lab.cloudflare.writes().len(), 0, "{mark}");
    }
}

#[dynflare_testkit::test]
async fn a_marked_record_is_not_taken_over_while_it_has_our_address_or_a_neighbour() {
    let marked = |address| record("shop", address).comment("dynflare: other");
    for existing in [vec![marked(IPV4)], vec![marked(ELSEWHERE), record("shop", "198.51.100.5")]] {
        let home = FileHome::new(existing).await;

        for address in [IPV4, "203.0.113.8"] {
            home.set_addresses(&[address]);
            home.run(&[SHOP], &[]).await.exits(1);
        }
        assert_eq!(home.lab.cloudflare.writes().len(), 0);
    }
}

#[dynflare_testkit::test]
async fn named_owners_and_unlisted_types_still_share_a_hostname() {
    for (mark, entry, ours) in [
        ("dynflare:office", "cloudflare:example.org:A:shop", IPV4),
        ("dynflare:other", "cloudflare:example.org:AAAA:shop", IPV6),
    ] {
        let home = FileHome::new([record("shop", ELSEWHERE).comment(mark)]).await;
        home.run(&[entry], &[]).await.exits(0);
        assert_eq!(home.addresses("shop"), [ELSEWHERE, ours]);
    }
}

#[dynflare_testkit::test]
async fn a_listed_site_that_moves_to_another_server_gets_no_second_record() {
    let home = FileHome::with_zones("").await;
    home.run(&[SHOP], &[]).await.exits(0);

    home.replace_records("");
    let moved = record("shop", ELSEWHERE).comment("dynflare:other");
    home.lab.cloudflare.add_record("example.org", moved);

    for command in ["plan", "update", "update"] {
        let ran = home.run(&[SHOP], &[command]).await.exits(1);
        assert!(ran.stderr.contains("is marked `dynflare:other`"), "{ran:?}");
    }
    assert_eq!(home.zones(), "shop=VPS");
}

#[dynflare_testkit::test]
async fn a_published_record_is_still_updated_beside_a_marked_one() {
    for (marked, expected) in [("2001:db8:5::4", "shop=44,VPS6"), (ELSEWHERE, "shop=44,VPS")] {
        let home = FileHome::with_zones("").await;
        home.connect("4");
        home.run(&[SHOP], &[]).await.exits(0);

        let neighbour = record("shop", marked).comment("dynflare:other");
        home.lab.cloudflare.add_record("example.org", neighbour);
        home.connect("44");
        home.run(&[SHOP], &[]).await.exits(0);
        assert_eq!(home.zones(), expected);
    }
}
