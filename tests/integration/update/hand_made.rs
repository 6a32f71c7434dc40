//! A hostname that was made by hand with one IP version does not gain the other one.
//! [`dynflare_testkit::home_zones`] explains the notation of the records.

use super::home::{FileHome, IPV4, IPV6, addresses_of, record, set_votes};
use dynflare_testkit::signal::Signal;
use serde_json::Value;

const VPN: &str = "vpn.example.org";
const NOTE: &str = "vpn.example.org at cloudflare: no AAAA record is added, because there was only";
const OTHER_IPV6: &str = "2001:db8:1::8";

#[dynflare_testkit::test]
async fn the_hostname_keeps_its_ip_version_with_one_note_until_both_types_are_written() {
    for (outdated, kept) in [("198.51.100.4", IPV4), (OTHER_IPV6, IPV6)] {
        let home = FileHome::new([record("vpn", outdated)]).await;

        for command in ["plan", "update"] {
            let ran = home.run(&[VPN], &[command]).await;
            assert_eq!(ran.stdout.matches("A+AAAA").count(), 1, "{ran:?}");
            assert!(ran.stdout.contains("CGNAT") && ran.stderr.is_empty(), "{ran:?}");
        }
        home.run(&[VPN], &[]).await.exits(0).says("").warns("");
        for (plan, notes) in [(&["plan"][..], 0), (&["plan", "-v"], 1)] {
            let ran = home.run(&[VPN], plan).await;
            assert_eq!(ran.stdout.matches("record is added").count(), notes, "{ran:?}");
        }

        home.forget_state();
        home.run(&[VPN], &[]).await.exits(0);
        assert_eq!(home.addresses("vpn"), [kept]);

        home.run(&["cloudflare:auto:A+AAAA:vpn.example.org"], &[]).await.exits(0);
        assert_eq!(home.addresses("vpn"), [IPV4, IPV6]);
    }
}

#[dynflare_testkit::test]
async fn the_note_waits_until_the_machine_has_the_other_version_and_outlasts_an_outage() {
    let home = FileHome::new([record("vpn", IPV4)]).await;
    home.set_addresses(&[IPV4]);
    home.run(&[VPN], &[]).await.exits(0).says("").warns("");

    let ran = home.run(&[VPN], &["--json"]).await.exits(0);
    let report: Value = serde_json::from_str(&ran.stdout).expect("JSON");
    assert_eq!(report["records"][1]["outcome"], "absent");

    home.set_addresses(&[IPV4, IPV6]);
    let ran = home.run(&[VPN], &[]).await.exits(0);
    assert!(ran.stdout.contains(NOTE), "{ran:?}");

    for addresses in [&[IPV4][..], &[IPV4, IPV6]] {
        home.set_addresses(addresses);
        home.run(&[VPN], &[]).await.exits(0).says("").warns("");
    }
}

#[dynflare_testkit::test]
async fn only_the_kept_version_must_have_an_address() {
    let home = FileHome::new([record("vpn", IPV4)]).await;

    set_votes(&home.lab, &[IPV4, IPV6], &[IPV4, OTHER_IPV6]);
    home.run(&[VPN], &[]).await.exits(0).says("").warns("");

    home.set_addresses(&[IPV6]);
    let with_type = home.run(&["cloudflare:auto:A:vpn.example.org"], &["plan"]).await;
    assert!(with_type.stderr.contains("vpn.example.org A"), "{with_type:?}");
    assert_eq!(home.run(&[VPN], &["plan"]).await.stderr, with_type.stderr);
    assert_eq!(home.addresses("vpn"), [IPV4]);
}

#[dynflare_testkit::test]
async fn without_ipv6_the_error_about_an_aaaa_hostname_always_names_the_way_to_ipv4() {
    let home = FileHome::new([record("vpn", OTHER_IPV6)]).await;
    home.set_addresses(&[IPV4]);

    for _ in 0..2 {
        let ran = home.run(&[VPN], &[]).await.exits(3);
        assert!(ran.stderr.contains("as `cloudflare:auto:A+AAAA:HOSTNAME`"), "{ran:?}");
    }
}

#[dynflare_testkit::test]
async fn a_hostname_that_dynflare_has_created_gains_ipv6_with_or_without_its_state() {
    for has_state in [true, false] {
        let home = FileHome::new([]).await;
        home.set_addresses(&[IPV4]);
        home.run(&[VPN], &[]).await.exits(0);
        if !has_state {
            home.forget_state();
        }

        home.set_addresses(&[IPV4, IPV6]);
        home.run(&[VPN], &[]).await.exits(0);
        assert_eq!(home.addresses("vpn"), [IPV4, IPV6], "{has_state}");
    }
}

#[dynflare_testkit::test]
async fn a_mark_that_a_takeover_may_have_written_proves_no_creation() {
    for (settings, entry, comment, gains_ipv6) in [
        ("owner = \"pi\"", VPN, "", false),
        ("owner = \"pi\"", VPN, "dynflare:pi", false),
        ("", "vpn.example.org?comment=dynflare", "dynflare", false),
        ("owner = \"pi\"", VPN, "dynflare:nas", true),
        ("", "vpn.example.org?host_id=::7", "", true),
    ] {
        let mut home = FileHome::new([record("vpn", IPV4).comment(comment)]).await;
        home.settings = settings.to_owned();

        for _ in 0..2 {
            home.run(&[entry], &[]).await.exits(0);
            home.forget_state();
        }
        let has_ipv6 = home.addresses("vpn").contains(&IPV6.to_owned());
        assert_eq!(has_ipv6, gains_ipv6, "{settings} {entry} {comment}");
    }
}

#[dynflare_testkit::test]
async fn a_record_that_dynflare_has_published_is_restored() {
    let home = FileHome::new([record("vpn", IPV4)]).await;
    let id = home.lab.cloudflare.add_record("example.org", record("vpn", IPV6));
    home.run(&[VPN], &[]).await.exits(0);

    home.lab.cloudflare.remove_record(&id);
    home.run(&[VPN], &[]).await.exits(0);
    assert_eq!(home.addresses("vpn"), [IPV4, IPV6]);
}

#[dynflare_testkit::test]
async fn a_daemon_ignores_a_failed_vote_for_the_other_version() {
    let mut daemon = FileHome::new([record("vpn", IPV4)]).await.start_daemon(&[VPN]);
    daemon.says(NOTE).await;
    daemon.has_verified_token().await;

    for (ipv4, ipv6) in [("203.0.113.8", [IPV6, OTHER_IPV6]), ("203.0.113.9", [OTHER_IPV6; 2])] {
        set_votes(&daemon.lab, &[ipv4, ipv6[0]], &[ipv4, ipv6[1]]);
        daemon.signal(Signal::USR1);
        daemon.says(&format!("-> {ipv4}")).await;

        assert_eq!(addresses_of(&daemon.lab, "vpn"), [ipv4]);
        daemon.asked(&["status"]).await.exits(0);
    }

    let errors = daemon.stop().await;
    assert!(!errors.contains("AAAA"), "{errors}");
}

#[dynflare_testkit::test]
async fn a_deleted_hostname_returns_with_its_own_version_only() {
    let home = FileHome::with_zones("vpn=4").await;
    home.run(&[VPN], &[]).await.exits(0);

    home.replace_records("");
    home.run(&[VPN], &[]).await.exits(0);
    home.run(&[VPN], &[]).await.exits(0).says("");
    assert_eq!(home.zones(), "vpn=4");

    // A record that the user creates ends the omission.
    home.replace_records("vpn=4,OLD6");
    home.run(&[VPN], &[]).await.exits(0);
    assert_eq!(home.zones(), "vpn=4,6");
}

#[dynflare_testkit::test]
async fn deleting_the_version_that_the_machine_lacks_frees_the_hostname() {
    let home = FileHome::with_zones("vpn=OLD6").await;
    home.connect("4");
    home.run(&[VPN], &[]).await.exits(3);

    home.replace_records("");
    home.run(&[VPN], &[]).await.exits(0);
    assert_eq!(home.zones(), "vpn=4");
}

#[dynflare_testkit::test]
async fn a_placeholder_only_gives_way_if_the_machine_lacks_its_version() {
    for (existing, addresses, expected) in [
        ("100::", &[IPV4][..], &[IPV4, "100::"][..]),
        ("100::", &[IPV4, IPV6], &[IPV6]),
        ("192.0.2.1", &[IPV6], &["192.0.2.1", IPV6]),
        // This address leads to a device in the LAN.
        ("fd00::5", &[IPV4], &["fd00::5"]),
    ] {
        let home = FileHome::new([record("vpn", existing)]).await;
        home.set_addresses(addresses);

        for _ in 0..2 {
            let ran = home.run(&[VPN], &[]).await;
            assert_eq!(ran.code == 0, existing != "fd00::5", "{ran:?}");
            assert_eq!(home.addresses("vpn"), expected, "{existing}");
        }
    }
}
