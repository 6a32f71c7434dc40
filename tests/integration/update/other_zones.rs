//! The listing of a hostname's own zone does not show that the user hides their address.
//! [`dynflare_testkit::home_zones`] explains the notation of the records.

use super::home::FileHome;
use dynflare_testkit::cloudflare::{RequestFilter, ScriptedFailure};

const WWW: &str = "www.example.org";
const VPN: &str = "vpn.example.org";
const IN_SECOND_DOMAIN: &str = "vpn.example.net";

#[dynflare_testkit::test]
async fn a_hostname_in_a_second_domain_is_refused_until_the_user_decides() {
    for (zone, site) in [
        ("www=4+", WWW),
        ("www=OLD4+", WWW),
        ("", "www.example.org?proxied=true"),
        ("", "www.example.org?proxied=new"),
    ] {
        let home = FileHome::with_zones(zone).await;
        for command in ["plan", "update", "update"] {
            let ran = home.run(&[site, IN_SECOND_DOMAIN], &[command]).await.exits(1);
            assert!(ran.text().contains("`proxied=false`"), "{ran:?}");
        }
        assert!(!home.zones().contains(".net"), "{zone} {site}: {}", home.zones());

        home.run(&[site, "vpn.example.net?proxied=false"], &[]).await.exits(0);
        assert!(home.zones().contains("vpn.net=4,6 "), "{}", home.zones());
    }
}

#[dynflare_testkit::test]
async fn add_follows_the_same_rule() {
    let home = FileHome::with_zones("www=4+").await;
    let ran = home.run(&[WWW], &["add", IN_SECOND_DOMAIN, "--yes"]).await.exits(1);

    assert!(ran.stderr.contains("www.example.org uses Cloudflare's proxy"), "{ran:?}");
    assert_eq!(home.zones(), "www=4+");
}

#[dynflare_testkit::test]
async fn a_second_domain_needs_no_option_if_the_address_is_public_or_another_one_is_hidden() {
    for (zone, entries) in [
        ("vpn=4 www=4+", &[WWW, VPN][..]),
        ("vpn=OLD4 www=OLD4+", &[WWW, VPN]),
        ("mail=4 www=4+", &[WWW]),
        ("mail.net=4 www=4+", &[WWW]),
        ("www=VPS+", &["cloudflare:example.org:A:www?source=static:198.51.100.4"]),
    ] {
        let home = FileHome::with_zones(zone).await;
        home.run(&[entries, &["new.example.net"]].concat(), &[]).await.exits(0);
        assert!(home.zones().contains("new.net=4,6"), "{zone}: {}", home.zones());
    }
}

#[dynflare_testkit::test]
async fn a_proxied_site_with_another_source_hides_nothing_in_its_first_round() {
    let home = FileHome::with_zones("").await;
    let site = "cloudflare:example.org:A:www?source=static:198.51.100.4&proxied=true";

    home.run(&[site, VPN], &[]).await.exits(0);
    assert_eq!(home.zones(), "vpn=4,6 www=VPS+");
}

#[dynflare_testkit::test]
async fn a_proxied_site_whose_update_fails_still_hides_the_new_address() {
    let home = FileHome::with_zones("www=OLD4+").await;
    home.lab.cloudflare.fail_next(RequestFilter::Write, ScriptedFailure::refusal(400, 9000, "no"));

    let ran = home.run(&[WWW, VPN], &[]).await.exits(1);
    assert!(ran.stderr.contains("www.example.org uses Cloudflare's proxy"), "{ran:?}");
    assert_eq!(home.zones(), "www=OLD4+");
}

#[dynflare_testkit::test]
async fn a_zone_hides_the_address_after_its_last_site_has_gone_until_a_record_shows_it() {
    let home = FileHome::with_zones("").await;
    home.run(&["www.example.org?proxied=true"], &[]).await.exits(0);
    home.run(&["www.example.org?proxied=true"], &["remove", WWW, "--delete-records"])
        .await
        .exits(0);
    assert_eq!(home.zones(), "");

    for arguments in [&["add", WWW, "--yes"][..], &[VPN], &[IN_SECOND_DOMAIN]] {
        let ran = home.run(&[], arguments).await.exits(1);
        assert!(ran.stderr.contains("behind Cloudflare's proxy before, as for www"), "{ran:?}");
    }

    home.run(&["vpn.example.org?proxied=false"], &[]).await.exits(0);
    home.replace_records("");
    home.run(&["new.example.org"], &[]).await.exits(0);
    assert_eq!(home.zones(), "new=4,6");
}

#[dynflare_testkit::test]
async fn a_zone_whose_hostnames_are_known_to_be_direct_is_not_listed() {
    let home = FileHome::with_zones("vpn=4").await;
    home.run(&[VPN], &[]).await.exits(0);

    home.lab.cloudflare.clear_log();
    home.run(&[VPN, IN_SECOND_DOMAIN], &[]).await.exits(0);
    let log = home.lab.cloudflare.log();
    let is_whole_zone = |request: &&_| format!("{request:?}").contains("5000");
    assert_eq!(log.iter().filter(is_whole_zone).count(), 1, "{log:?}");
}

#[dynflare_testkit::test]
async fn a_lan_hostname_does_not_get_the_hidden_address_with_a_new_source() {
    let home = FileHome::with_zones("www=4+").await;
    let entries = [WWW, "cloudflare:example.org:A:nas?source=static:192.168.1.2"];
    home.run(&entries, &[]).await.exits(0);

    home.run(&entries, &["set", "nas.example.org", "source=", "--yes"]).await.exits(1);
    assert_eq!(home.zones(), "nas=LAN www=4+");

    let arguments = ["set", "nas.example.org", "source=", "proxied=false", "--yes"];
    home.run(&entries, &arguments).await.exits(0);
    assert_eq!(home.zones(), "nas=4 www=4+");
}
