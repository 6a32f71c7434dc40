//! The limits of an adoption, and what a new source does to the records of an app.

use super::homelab::{FIRST, Homelab, SECOND};
use super::zone::HostedZone;
use dynflare_testkit::cloudflare::FakeRecord;

/// The container `app`, whose A record was made by hand.
async fn with_hand_made_record(zone: HostedZone) -> Homelab {
    let lab = Homelab::new(zone).await;
    lab.zone.set(&format!("app A {FIRST}"));
    lab.set_containers(["app"]);
    lab
}

#[dynflare_testkit::test]
async fn an_adopted_record_gets_no_options_no_mark_and_no_further_family() {
    let mut lab = with_hand_made_record(HostedZone::at_cloudflare().await).await;
    lab.domains.push_str("?source=wan&proxied=true&enforce=true");
    lab.settings = "owner = 'nas'\n".to_owned();

    let first = lab.run("update", 0).await;
    assert!(first.contains("app.example.org at cloudflare: adopted"));
    assert!(first.contains("the proxy is off at the provider"));
    assert_eq!(lab.run("update", 0).await, "");

    lab.change_address();
    lab.run("update", 0).await;
    assert_eq!(lab.zone.visit("app"), SECOND);
    let records = lab.zone.cloudflare().records("example.org");
    let adopted = records.iter().find(|record| record.name == "app.example.org");
    assert_eq!(adopted.expect("it exists").comment, None);

    lab.settings.push_str("discovery.take_over = true");
    lab.run("update", 0).await;
    assert_eq!(lab.zone.visit("app"), format!("{SECOND} 2001:db8::2 proxied"));
}

#[dynflare_testkit::test]
async fn a_plan_saves_no_adoption() {
    let lab = with_hand_made_record(HostedZone::at_cloudflare().await).await;
    assert!(
        lab.run("update --dry-run", 0).await.contains("app.example.org at cloudflare: adopt (")
    );

    lab.change_address();
    lab.run("update", 1).await;
    assert_eq!(lab.zone.visit("app"), FIRST);
}

#[dynflare_testkit::test]
async fn a_new_source_label_does_not_redirect_an_adopted_record() {
    let lab = with_hand_made_record(HostedZone::at("pihole").await).await;
    lab.run("update", 0).await;

    lab.set_containers(["app source=vpn"]);
    for _ in 0..2 {
        lab.run("update", 1).await;
        assert_eq!(lab.zone.visit("app"), FIRST);
    }
}

#[dynflare_testkit::test]
async fn the_previous_client_may_write_first_and_the_state_may_get_lost() {
    let lab = with_hand_made_record(HostedZone::at("pihole").await).await;
    lab.run("update", 0).await;
    std::fs::remove_dir_all(lab.folder.path().join("state")).expect("an own folder");
    assert!(
        lab.run("update", 0)
            .await
            .contains("always.example.org and app.example.org at pihole: adopted")
    );

    lab.change_address();
    lab.zone.set(&format!("app A {SECOND}"));
    assert!(!lab.run("update", 0).await.contains("adopted"));
    assert_eq!(lab.zone.visit("always"), SECOND);
}

#[dynflare_testkit::test]
async fn the_record_of_another_owner_is_not_adopted() {
    let lab = Homelab::new(HostedZone::at_cloudflare().await).await;
    let record = FakeRecord::new("A", "app.example.org", FIRST).comment("dynflare:other");
    lab.zone.cloudflare().add_record("example.org", record);
    lab.set_sites(["app"]);

    let error = lab.run("update", 1).await;
    assert!(error.contains("hint: to leave it as it is, add `cloudflare:app.example.org` to"));
}

#[dynflare_testkit::test]
async fn only_a_change_of_source_deletes_the_family_that_is_missing() {
    for zone in [HostedZone::at_cloudflare().await, HostedZone::at("netlify").await] {
        let lab = Homelab::new(zone).await;
        lab.set_containers(["private source=wan", "public source=wan"]);
        lab.run("update", 0).await;

        // The new source does not work at once.
        lab.set_containers(["private source=vpn", "public source=wan"]);
        lab.set_source("vpn", "");
        lab.update().await;
        assert_eq!(lab.zone.visit("private"), format!("{FIRST} 2001:db8::1"));

        lab.set_source("vpn", "100.64.0.1");
        lab.set_source("wan", FIRST);
        lab.run("update", 0).await;
        assert_eq!(lab.zone.visit("private"), "100.64.0.1");
        assert_eq!(lab.zone.visit("public"), format!("{FIRST} 2001:db8::1"));
    }
}
