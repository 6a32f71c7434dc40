//! A task leaves records alone that are not its own, and says what that means.
//! [`dynflare_testkit::home_zones`] explains the notation of the records.

use super::owner::{ZoneOwner, default_answers};
use crate::support::configured_user::assert_says;
use dynflare_testkit::cloudflare::FakeRecord;
use itertools::Itertools as _;

fn addresses(owner: &ZoneOwner) -> Vec<String> {
    owner.records().into_iter().map(|record| record.content).sorted().collect()
}

#[dynflare_testkit::test]
async fn the_web_ui_says_first_that_a_foreign_address_has_stayed() {
    let owner = ZoneOwner::new("home=4").await;
    owner.run("add home.example.org").await.exits(0);
    let foreign = FakeRecord::new("A", "home.example.org", "198.51.100.4");
    owner.lab.cloudflare.add_record("example.org", foreign);
    let (_daemon, mut visitor, first) = owner.open_web_ui().await;

    let question = visitor.submit(&first, "/name", "name=home.example.org&task=delete").await;
    let result = visitor.submit(&question, "/confirm", &default_answers(&question)).await;
    result.shows(&["Removed home.example.org, but DNS still has 198.51.100.4"]);
    assert_eq!(owner.zone(), "home=VPS");
}

#[dynflare_testkit::test]
async fn a_deletion_names_the_mx_and_srv_records_that_lead_to_the_hostname() {
    let owner = ZoneOwner::new("home=4 mail=4").await;
    owner.run("add home.example.org mail.example.org").await.exits(0);
    for entry in [
        "MX:@?content=10%20mail.example.org",
        "SRV:_imaps._tcp?content=0%205%20993%20mail.example.org",
    ] {
        owner.run(&format!("add cloudflare:example.org:{entry}")).await.exits(0);
    }

    let preview = owner.run("remove mail.example.org --delete-records --dry-run").await.exits(0);
    for text in ["lead to mail.example.org", "example.org MX", "_imaps._tcp.example.org SRV"] {
        assert_says(&preview, text);
    }

    let other = owner.run("remove home.example.org --delete-records --dry-run").await.exits(0);
    assert!(!other.stderr.contains("stop working"), "{other:?}");
}

#[dynflare_testkit::test]
async fn a_device_with_a_host_id_keeps_its_lan_address() {
    let owner = ZoneOwner::new("nas=LAN").await;

    let added = owner.run("add nas.example.org?host_id=::10").await.exits(0);
    assert!(!added.stderr.contains("warning"), "{added:?}");
    assert_eq!(addresses(&owner), ["192.168.1.2", "2001:db8:1::10"]);

    let report = owner.run("doctor").await;
    assert!(!report.stdout.contains("192.168.1.2"), "{report:?}");
}

#[dynflare_testkit::test]
async fn a_device_with_a_host_id_still_gets_ipv4_if_that_is_public_or_typed() {
    for (zone, entry) in
        [("nas=4", "nas.example.org"), ("nas=LAN", "cloudflare:example.org:A+AAAA:nas")]
    {
        let owner = ZoneOwner::new(zone).await;
        owner.run(&format!("add {entry}?host_id=::10 --yes")).await.exits(0);
        assert_eq!(addresses(&owner), ["2001:db8:1::10", "203.0.113.7"]);
    }
}

#[dynflare_testkit::test]
async fn a_script_reads_each_remark_about_a_wildcard_once() {
    let owner = ZoneOwner::new("*=4").await;
    assert_says(&owner.run("add new.example.org").await.exits(0), "no AAAA record is added");
    assert_eq!(owner.run("update").await.exits(0).stdout, "");

    let owner = ZoneOwner::new("*=VPS+ home=4,6").await;
    let added = owner.run("add new.example.org?proxied=false").await.exits(0);
    let warnings: Vec<_> = added.stderr.split("warning: ").skip(1).collect();
    assert_eq!(warnings.len(), 1, "{added:?}");
    assert!(warnings[0].contains("will no longer point to"), "{added:?}");
}

#[dynflare_testkit::test]
async fn accepting_the_target_of_a_wildcard_promises_no_further_ip_version() {
    if !dynflare_testkit::requirements::installed(&["/usr/bin/python3"]) {
        return;
    }

    let owner = ZoneOwner::new("*=>@ @=4").await;
    let offer = ("Update them too? [y/n, or numbers]: ", "y");
    let shown = owner.talk("add nas.example.org", &[offer], 0).await;

    assert_eq!(owner.zone(), "*=>@ @=4 nas=4");
    assert!(shown.contains("no AAAA record is added"), "{shown}");
    assert!(!shown.contains("2001:db8:1::7"), "{shown}");
}

#[dynflare_testkit::test]
async fn a_deletion_names_an_unlisted_record_but_not_one_that_is_still_updated() {
    let owner = ZoneOwner::new("home=4,VPS6 nas=4,6").await;
    owner.list("'cloudflare:example.org:A:home', 'cloudflare:example.org:A+AAAA:nas'");
    owner.run("update").await.exits(0);

    let removed = owner.run("remove home.example.org --delete-records").await.exits(0);
    assert_says(&removed, "home.example.org AAAA: 2001:db8:5::4 stays, because");
    let narrowed = owner.run("set nas.example.org type=A --yes").await.exits(0);
    assert!(!narrowed.text().contains("stays, because"), "{narrowed:?}");
    assert_eq!(owner.zone(), "home=VPS6 nas=4");
}
