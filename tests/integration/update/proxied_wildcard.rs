//! A new name below a proxied wildcard reveals its address.

use crate::support::lab::Lab;
use dynflare_testkit::cloudflare::{FakeRecord, FakeZone};

const SHOP: &str = "cloudflare:example.org:A:shop.lab";
const WARNING: &str = "unlike *.example.org, this hostname does not use Cloudflare's proxy, so \
                       its IP address becomes public";

fn address_of(name: &str) -> FakeRecord {
    FakeRecord::new("A", name, "203.0.113.7")
}

async fn lab_with(records: impl IntoIterator<Item = FakeRecord>) -> Lab {
    let lab = Lab::new().await;
    lab.cloudflare.add_zone(FakeZone::new("example.org"));
    for record in records {
        lab.cloudflare.add_record("example.org", record);
    }
    lab
}

#[dynflare_testkit::test]
async fn plan_and_update_warn_until_the_name_exists() {
    let lab = lab_with([address_of("*.example.org").proxied()]).await;
    for ran in [lab.update(&[SHOP], &["plan"]).await, lab.update(&[SHOP], &[]).await.exits(0)] {
        let text = ran.stdout + &ran.stderr;
        assert_eq!(text.matches(WARNING).count(), 1, "{text}");
        assert!(text.contains("`proxied=true`"), "{text}");
    }

    lab.cloudflare.clear_log();
    lab.update(&[SHOP], &[]).await.exits(0).warns("");
    assert_eq!(lab.cloudflare.log().len(), 1, "the wildcard is not read again");
}

#[dynflare_testkit::test]
async fn no_warning_appears_if_the_proxy_was_chosen_or_has_not_answered() {
    let wildcard = || address_of("*.example.org");
    for (existing, options) in [
        (vec![wildcard().proxied()], "?proxied=true"),
        (vec![wildcard().proxied()], "?proxied=false"),
        (vec![wildcard()], ""),
        (vec![wildcard().proxied(), address_of("*.lab.example.org")], ""),
        (vec![wildcard().proxied(), address_of("lab.example.org").proxied()], ""),
    ] {
        let lab = lab_with(existing).await;
        lab.update(&[&format!("{SHOP}{options}")], &[]).await.exits(0).warns("");
        assert_eq!(
            lab.cloudflare.contents("example.org", "shop.lab.example.org", "A"),
            ["203.0.113.7"]
        );
    }
}
