//! `dynflare doctor NAME` for a hostname that is not in `records`.

use super::homelab::{FIRST, Homelab};
use super::zone::HostedZone;
use itertools::Itertools;

#[dynflare_testkit::test]
async fn only_a_wrong_hostname_that_nothing_updates_gets_the_advice_to_add_it() {
    let mut lab = Homelab::new(HostedZone::at_cloudflare().await).await;
    lab.settings = "records = ['*.apps.example.org']\n\
                    discovery.exclude = ['admin.example.org']"
        .to_owned();
    lab.zone.set("vpn A 198.51.100.4");
    lab.zone.set(&format!("right A {FIRST}"));
    lab.set_sites(["admin", "shop"]);

    let hosts = ["vpn", "missing", "right", "admin", "shop", "new.apps"];
    let names = hosts.iter().map(|host| format!("{host}.example.org")).join(" ");
    let report = lab.run(&format!("doctor {names}"), 5).await;

    assert!(report.contains("vpn.example.org is not in the configuration, and its record is not"));
    assert!(report.contains("missing.example.org is not in the configuration, and has no record"));
    let is_advised = |host: &&str| report.contains(&format!("dynflare add {host}."));
    assert_eq!(hosts.into_iter().filter(is_advised).collect_vec(), ["vpn", "missing"]);
}
