//! A hostname that was made by hand only gains its other IP version if the user asks for that.
//! [`dynflare_testkit::home_zones`] explains the notation of the records.

use super::owner::ZoneOwner;
use crate::support::configured_user::assert_says;
use dynflare_testkit::cloudflare::FakeRecord;
use dynflare_testkit::home_zones::value;

/// An owner whose file lists `vpn.example.org` without types.
async fn with_bare_entry(zone: &str) -> ZoneOwner {
    let owner = ZoneOwner::new(zone).await;
    owner.list("'vpn.example.org'");
    owner
}

#[dynflare_testkit::test]
async fn a_script_gives_no_hostname_its_other_ip_version() {
    for (zone, options, expected) in [
        ("vpn=OLD4", "", "vpn=4"),
        ("vpn=6+", "", "vpn=6+"),
        ("vpn=6", "?host_id=::7", "vpn=6"),
        ("vpn=4", "?host_id=::7", "vpn=4,6"),
    ] {
        for is_setup in [false, true] {
            let owner = ZoneOwner::new(zone).await;
            let name = format!("vpn.example.org{options} --yes");
            let line = if is_setup { owner.init_line(&name) } else { format!("add {name}") };

            owner.run(&line).await.exits(0);
            owner.run("update").await.exits(0);
            assert_eq!(owner.zone(), expected, "{line}");
        }
    }
}

#[dynflare_testkit::test]
async fn the_types_of_other_hostnames_and_of_a_hand_made_one_do_not_affect_each_other() {
    let owner = ZoneOwner::new("vpn=6").await;
    owner.run("add mail.example.org --type A").await.exits(0);
    owner.run("add vpn.example.org").await.exits(0);
    assert_eq!(owner.zone(), "mail=4 vpn=6");

    let owner = ZoneOwner::new("vpn=4").await;
    assert_says(&owner.run("add vpn.example.org").await.exits(0), "no AAAA record is added");
    owner.run("add new.example.org").await.exits(0);
    assert_eq!(owner.zone(), "new=4,6 vpn=4");
}

#[dynflare_testkit::test]
async fn a_script_fails_if_the_machine_lacks_the_ip_version_of_a_hand_made_hostname() {
    let owner = ZoneOwner::new("vpn=OLD6").await;
    owner.lab.folder.file("addresses", value("4"));

    let ran = owner.run("add vpn.example.org --yes").await;
    assert!(ran.code != 0 && owner.zone() == "vpn=OLD6", "{ran:?}");
}

#[dynflare_testkit::test]
async fn a_hostname_that_dynflare_has_created_gains_ipv6() {
    let record = FakeRecord::new("A", "vpn.example.org", value("4")).comment("dynflare");
    let owner = ZoneOwner::with_records(vec![record]).await;
    owner.run("add vpn.example.org").await.exits(0);
    assert_eq!(owner.zone(), "vpn=4,6");
}

#[dynflare_testkit::test]
async fn both_types_are_saved_if_the_user_asks_for_them() {
    let owner = ZoneOwner::new("vpn=4").await;
    owner.run(&owner.init_line("vpn.example.org --type A+AAAA")).await.exits(0);
    owner.run("update").await.exits(0);
    assert_eq!(owner.zone(), "vpn=4,6");

    let owner = ZoneOwner::new("").await;
    owner.run("add vpn.example.org --type A+AAAA").await.exits(0);
    assert!(owner.config().contains(":A+AAAA:vpn"), "{}", owner.config());

    for line in ["set vpn.example.org type=A+AAAA", "add vpn.example.org --type A+AAAA"] {
        let owner = with_bare_entry("vpn=4").await;
        owner.run("update").await.exits(0);

        owner.run(line).await.exits(0);
        assert!(owner.config().contains(":A+AAAA:vpn"), "{}", owner.config());
        assert_eq!(owner.zone(), "vpn=4,6", "{line}");
    }
}

#[dynflare_testkit::test]
async fn the_web_ui_can_give_an_entry_without_types_both() {
    let owner = with_bare_entry("vpn=4").await;
    let (_daemon, mut visitor, _) = owner.open_web_ui().await;

    let page = visitor.get("/name?name=cloudflare:vpn.example.org").await;
    page.shows(&["name=\"shown.type\" value=\"Automatic\""]);
    let fields = "name=cloudflare:vpn.example.org&shown.type=Automatic&type=A%2BAAAA";
    visitor.submit(&page, "/name", fields).await.shows(&["IPv4 and IPv6 are updated"]);
    assert_eq!(owner.zone(), "vpn=4,6");
}

#[dynflare_testkit::test]
async fn adding_one_type_to_an_entry_without_types_keeps_the_other_record() {
    for (zone, words, expected) in [
        ("vpn=4", "vpn.example.org --type AAAA", "vpn=44,66"),
        ("vpn=4,6", "vpn.example.org --type AAAA", "vpn=44,66"),
        ("vpn=4", "cloudflare:example.org:AAAA:vpn", "vpn=44,66"),
        ("vpn=6", "vpn.example.org --type A", "vpn=44,66"),
        ("vpn=6", "vpn.example.org --type AAAA", "vpn=66"),
    ] {
        let owner = with_bare_entry(zone).await;
        owner.run("update").await.exits(0);

        for _ in 0..2 {
            owner.run(&format!("add {words} --yes")).await.exits(0);
        }
        owner.change_addresses().await;
        assert_eq!(owner.zone(), expected, "{zone}: {words}");
    }
}
