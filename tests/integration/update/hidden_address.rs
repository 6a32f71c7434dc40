//! A new record without Cloudflare's proxy would reveal an address that the proxy has hidden.

use super::home::{FileHome, IPV4, IPV6, NONE, addresses_of, record, set_votes};
use dynflare_testkit::cloudflare::{FakeRecord, RequestFilter, ScriptedFailure};
use dynflare_testkit::harness::wait_until;
use dynflare_testkit::signal::Signal;

const VPN: &str = "vpn.example.org";
const NAS: &str = "nas.example.org";
const WWW: &str = "www.example.org";
const CAUSE: &str = "uses Cloudflare's proxy, and a record without the proxy would make your IP \
                     address public";
const OLD: &str = "203.0.113.1";
const ELSEWHERE: &str = "198.51.100.4";

fn hidden_site() -> FakeRecord {
    record("www", IPV4).proxied()
}

#[dynflare_testkit::test]
async fn a_new_hostname_is_refused_until_the_user_decides_and_the_others_are_updated() {
    for (option, is_proxied) in [("proxied=true", true), ("proxied=false", false)] {
        let home = FileHome::new([record("www", OLD).proxied()]).await;

        for command in ["plan", "update", "update"] {
            let ran = home.run(&[WWW, VPN], &[command]).await.exits(1);
            assert_eq!(ran.text().matches(CAUSE).count(), 1, "{ran:?}");
            assert!(ran.text().contains("`proxied=true`"), "{ran:?}");
            assert!(ran.text().contains("`proxied=false`"), "{ran:?}");
        }
        assert_eq!(home.addresses("www"), [IPV4]);
        assert_eq!(home.addresses("vpn"), NONE);

        home.run(&[WWW, &format!("{VPN}?{option}")], &[]).await.exits(0);
        assert_eq!(home.addresses("vpn"), [IPV4, IPV6]);
        let records = home.lab.cloudflare.records("example.org");
        let mut created = records.iter().filter(|record| record.name == VPN);
        assert!(created.all(|record| record.proxied == is_proxied), "{option}");
    }
}

#[dynflare_testkit::test]
async fn the_proxy_can_hide_the_address_in_several_ways() {
    for (existing, other_entry) in [
        (vec![hidden_site()], "www.example.org?paused=true"),
        (vec![record("www", IPV6).proxied()], "www.example.org?paused=true"),
        (vec![hidden_site(), record("nas", "192.168.1.2")], WWW),
        (vec![hidden_site(), record("shop", ELSEWHERE)], WWW),
        (vec![record("*", ELSEWHERE).proxied()], "www.example.org?paused=true"),
        (vec![], "www.example.org?proxied=true"),
    ] {
        let home = FileHome::new(existing.clone()).await;
        let ran = home.run(&[VPN, other_entry], &[]).await.exits(1);

        assert!(ran.text().contains(CAUSE), "{existing:?}: {ran:?}");
        assert_eq!(home.addresses("vpn"), NONE, "{existing:?}");
    }
}

#[dynflare_testkit::test]
async fn a_new_hostname_needs_no_option_if_the_zone_does_not_hide_its_address() {
    for existing in [
        vec![],
        vec![record("*", IPV4), record("*", IPV6)],
        vec![record("www", ELSEWHERE).proxied()],
        vec![hidden_site(), record("ssh", IPV4)],
    ] {
        let home = FileHome::new(existing.clone()).await;
        home.run(&[VPN], &[]).await.exits(0).warns("");
        assert_eq!(home.addresses("vpn"), [IPV4, IPV6], "{existing:?}");

        home.lab.cloudflare.clear_log();
        home.run(&[VPN], &[]).await.exits(0).warns("");
        assert_eq!(home.lab.cloudflare.log().len(), 1, "the zone is not listed again");
    }
}

#[dynflare_testkit::test]
async fn a_site_stays_behind_its_proxied_wildcard_even_if_the_address_is_public() {
    for zone in ["*=4+ vpn=4", "*=>@ @=4+ vpn=4"] {
        let home = FileHome::with_zones(zone).await;
        home.connect("4");

        for command in ["plan", "update", "update"] {
            let ran = home.run(&[NAS], &[command]).await.exits(1);
            assert!(ran.stderr.contains("visitors reach this hostname through"), "{ran:?}");
            assert!(ran.stderr.contains("`proxied=true`"), "{ran:?}");
        }
        home.run(&[], &["add", NAS, "--yes"]).await.exits(1);
        assert_eq!(home.zones(), zone);

        home.run(&["nas.example.org?proxied=false"], &[]).await.exits(0).warns("");
        assert_eq!(home.addresses("nas"), [IPV4]);
    }
}

#[dynflare_testkit::test]
async fn the_hint_below_the_wildcard_of_a_tunnel_does_not_advise_the_proxy() {
    for zone in ["*=TUNNEL+", "*=TUNNEL+ vpn=4"] {
        let home = FileHome::with_zones(zone).await;

        let added = home.run(&[], &["add", NAS, "--yes"]).await.exits(1);
        let listed = home.run(&[NAS], &[]).await.exits(1);
        for ran in [&added, &listed] {
            assert!(ran.stderr.contains("uses Cloudflare Tunnel"), "{ran:?}");
            assert!(ran.stderr.contains("`proxied=false`"), "{ran:?}");
            assert!(!ran.stderr.contains("proxied=true"), "{ran:?}");
        }
        assert!(listed.stderr.contains("remove nas.example.org --keep-records"), "{listed:?}");
        assert!(!added.stderr.contains("remove"), "{added:?}");
        assert_eq!(home.zones(), zone);
    }
}

#[dynflare_testkit::test]
async fn a_direct_hostname_below_a_proxied_wildcard_is_updated_and_restored() {
    let home = FileHome::with_zones("*=4+ ssh=4 vpn=OLD4").await;
    home.connect("4");
    home.run(&[VPN], &[]).await.exits(0).warns("");

    home.replace_records("*=4+ ssh=4");
    home.run(&[VPN], &[]).await.exits(0);
    assert_eq!(home.zones(), "*=4+ ssh=4 vpn=4");
}

#[dynflare_testkit::test]
async fn proxied_sites_with_the_previous_address_hide_the_current_one() {
    let home = FileHome::new([hidden_site(), record("blog", IPV4).proxied()]).await;
    home.run(&[WWW], &[]).await.exits(0);

    home.set_addresses(&["203.0.113.8"]);
    let ran = home.run(&["www.example.org?paused=true", VPN], &[]).await.exits(1);
    assert!(ran.text().contains(CAUSE), "{ran:?}");
    assert_eq!(home.addresses("vpn"), NONE);
}

#[dynflare_testkit::test]
async fn a_refused_hostname_stays_refused_while_the_sites_keep_an_old_address() {
    let home = FileHome::new([hidden_site()]).await;

    for address in [IPV4, "203.0.113.8", "203.0.113.9"] {
        home.set_addresses(&[address]);
        home.run(&[VPN], &[]).await.exits(1);
    }
    assert_eq!(home.addresses("vpn"), NONE);
}

#[dynflare_testkit::test]
async fn a_saved_address_hides_neither_another_server_nor_the_other_ip_version() {
    for (entry, address) in [
        ("cloudflare:example.org:A:vpn?source=198.51.100.4", ELSEWHERE),
        ("cloudflare:example.org:AAAA:vpn", IPV6),
    ] {
        let home = FileHome::new([hidden_site()]).await;
        home.run(&[WWW], &[]).await.exits(0);

        home.run(&[WWW, entry], &[]).await.exits(0);
        assert_eq!(home.addresses("vpn"), [address]);
    }
}

#[dynflare_testkit::test]
async fn the_aaaa_record_does_not_slip_through_while_ipv4_is_unknown() {
    let home = FileHome::new([hidden_site()]).await;
    set_votes(&home.lab, &[IPV4, IPV6], &[OLD, IPV6]);

    let ran = home.run(&[VPN], &[]).await;
    assert!(ran.text().contains("the IPv4 address is unknown, so Dynflare cannot"), "{ran:?}");
    assert_eq!(home.addresses("vpn"), NONE);

    let without_proxy = FileHome::new([]).await;
    set_votes(&without_proxy.lab, &[IPV4, IPV6], &[OLD, IPV6]);
    without_proxy.run(&[VPN], &[]).await;
    assert_eq!(without_proxy.addresses("vpn"), [IPV6]);
}

#[dynflare_testkit::test]
async fn nothing_is_created_while_the_zone_cannot_be_listed() {
    let home = FileHome::new([]).await;
    let entry = "cloudflare:example.org:A:vpn";
    home.run(&["cloudflare:example.org:A:www?proxied=true"], &[]).await.exits(0);

    // The first answer is the empty listing of the hostname itself.
    let empty = r#"{"success":true,"errors":[],"result":[],"result_info":{"total_pages":1}}"#;
    home.lab.cloudflare.fail_next(RequestFilter::Read, ScriptedFailure::json(200, empty));
    home.lab.cloudflare.fail_next(RequestFilter::Read, ScriptedFailure::json(200, "no JSON"));

    let ran = home.run(&[entry], &[]).await;
    assert!(ran.stderr.contains("cannot update vpn.example.org A"), "{ran:?}");
    assert_eq!(home.addresses("vpn"), NONE);
}

#[dynflare_testkit::test]
async fn a_hostname_that_is_or_was_direct_is_never_refused() {
    let home = FileHome::new([hidden_site()]).await;
    let id = home.lab.cloudflare.add_record("example.org", record("vpn", OLD));
    home.run(&[VPN], &[]).await.exits(0).warns("");
    assert_eq!(home.addresses("vpn"), [IPV4]);

    home.lab.cloudflare.remove_record(&id);
    home.run(&[VPN], &[]).await.exits(0);
    assert!(home.addresses("vpn").contains(&IPV4.to_owned()));
}

#[dynflare_testkit::test]
async fn a_lan_hostname_only_gets_its_a_record_and_one_note() {
    let mut home = FileHome::new([hidden_site(), record("www", IPV6).proxied()]).await;
    let lan = home.lab.folder.file("lan", &format!("192.168.1.2\n{IPV6}"));
    home.settings = format!("sources.lan.spec = \"file:{}\"", lan.display());
    let entry = "nas.example.org?source=lan";
    let note = "nas.example.org at cloudflare: no AAAA record is added, because that would reveal";

    let ran = home.run(&[entry], &[]).await.exits(0);
    assert!(ran.stdout.contains(note), "{ran:?}");
    home.lab.cloudflare.clear_log();
    home.run(&[entry], &[]).await.exits(0).says("").warns("");
    assert_eq!(home.lab.cloudflare.log().len(), 1, "the zone is not listed again");
    assert_eq!(home.addresses("nas"), ["192.168.1.2"]);

    let with_types = format!("cloudflare:auto:A+AAAA:{entry}");
    let ran = home.run(&[&with_types], &[]).await.exits(1);
    assert!(ran.stderr.contains("only publish the LAN address"), "{ran:?}");

    home.run(&[&format!("{entry}&proxied=false")], &[]).await.exits(0);
    assert_eq!(home.addresses("nas"), ["192.168.1.2", IPV6]);
}

#[dynflare_testkit::test]
async fn another_task_does_not_create_the_refused_hostname() {
    let home = FileHome::new([hidden_site()]).await;

    home.run(&[VPN], &["set", VPN, "ttl=300", "--yes"]).await.exits(1);
    assert_eq!(home.addresses("vpn"), NONE);

    home.run(&[VPN], &["set", VPN, "proxied=false", "--yes"]).await.exits(0);
    assert_eq!(home.addresses("vpn"), [IPV4, IPV6]);
}

#[dynflare_testkit::test]
async fn a_daemon_keeps_refusing_a_new_address_and_obeys_the_option_at_once() {
    let mut daemon = FileHome::new([hidden_site()]).await.start_daemon(&[WWW, VPN]);
    daemon.shows(CAUSE).await;

    let addresses = ["203.0.113.8", "2001:db8:1::8"];
    set_votes(&daemon.lab, &addresses, &addresses);
    daemon.signal(Signal::USR1);
    daemon.says("203.0.113.7 -> 203.0.113.8").await;
    assert_eq!(addresses_of(&daemon.lab, "vpn"), NONE);

    let file = daemon.lab.folder.path().join("dynflare.toml");
    let config = std::fs::read_to_string(&file).expect("the daemon has a configuration");
    daemon.lab.folder.file("dynflare.toml", &config.replace(VPN, "vpn.example.org?proxied=false"));
    daemon.signal(Signal::HUP);
    wait_until("vpn is created", async || addresses_of(&daemon.lab, "vpn") == addresses).await;
}
