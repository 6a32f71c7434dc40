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
