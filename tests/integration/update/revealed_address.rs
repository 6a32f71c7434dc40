//! A new record without Cloudflare's proxy reveals an address that the proxy has hidden.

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
        assert!(text.contains("`proxied=true`") && text.contains("`proxied=false`"), "{text}");
    }

    lab.cloudflare.clear_log();
    lab.update(&[SHOP], &[]).await.exits(0).warns("");
    assert_eq!(lab.cloudflare.log().len(), 1, "the wildcard is not read again");
}

#[dynflare_testkit::test]
async fn no_warning_appears_if_the_proxy_was_chosen_or_has_hidden_nothing() {
    let wildcard = || address_of("*.example.org");
    let elsewhere = |name| FakeRecord::new("A", name, "198.51.100.4").proxied();
    for (existing, options) in [
        (vec![wildcard().proxied()], "?proxied=true"),
        (vec![wildcard().proxied()], "?proxied=false"),
        (vec![wildcard()], ""),
        (vec![wildcard().proxied(), address_of("*.lab.example.org")], ""),
        (vec![elsewhere("*.example.org"), elsewhere("lab.example.org")], ""),
        (vec![address_of("example.org").proxied(), address_of("vpn.example.org")], ""),
    ] {
        let lab = lab_with(existing).await;
        lab.update(&[&format!("{SHOP}{options}")], &[]).await.exits(0).warns("");
        assert_eq!(
            lab.cloudflare.contents("example.org", "shop.lab.example.org", "A"),
            ["203.0.113.7"]
        );
    }
}

#[dynflare_testkit::test]
async fn a_direct_record_gets_a_warning_if_the_zone_only_has_its_address_proxied() {
    let outdated = FakeRecord::new("A", "example.org", "203.0.113.1");
    for (existing, apex) in [
        (vec![address_of("example.org").proxied()], "cloudflare:example.org:A:@"),
        (vec![address_of("example.org").proxied()], "cloudflare:example.org:A:@?paused=true"),
        (vec![outdated.proxied()], "cloudflare:example.org:A:@"),
        (vec![], "cloudflare:example.org:A:@?proxied=true"),
    ] {
        let lab = lab_with(existing).await;
        let records = [apex, "cloudflare:example.org:A:*"];
        for command in ["plan", "update"] {
            let text = lab.update(&records, &[command]).await.text();
            let warning = "*.example.org A: unlike example.org, this hostname does \
                           not use Cloudflare's proxy";
            assert_eq!(text.matches(warning).count(), 1, "{apex}, {command}: {text}");
        }

        assert_eq!(lab.cloudflare.contents("example.org", "*.example.org", "A"), ["203.0.113.7"]);
        lab.update(&records, &[]).await.exits(0).warns("");
    }
}

#[dynflare_testkit::test]
async fn a_new_aaaa_record_only_gets_a_warning_if_its_hostname_has_not_shown_the_home() {
    let hidden_ipv6 = FakeRecord::new("AAAA", "example.org", "2001:db8::7").proxied();
    for (ipv4, hint) in [
        ("203.0.113.7", None),
        ("198.51.100.4", Some("`proxied=false`")),
        ("192.168.1.2", Some("only publish the LAN address")),
    ] {
        let own = FakeRecord::new("A", "vpn.example.org", ipv4);
        let lab = lab_with([address_of("example.org").proxied(), hidden_ipv6.clone(), own]).await;
        let record = "cloudflare:example.org:AAAA:vpn?source=2001:db8::7";

        let ran = lab.update(&[record], &[]).await.exits(0);
        assert!(hint.map_or(ran.stderr.is_empty(), |hint| ran.text().contains(hint)), "{ran:?}");
    }
}

#[dynflare_testkit::test]
async fn a_wildcard_with_another_address_causes_a_warning_too() {
    let lab = lab_with([FakeRecord::new("A", "*.example.org", "198.51.100.4").proxied()]).await;
    let text = lab.update(&[SHOP], &[]).await.exits(0).text();
    assert!(text.contains(WARNING), "{text}");
}
