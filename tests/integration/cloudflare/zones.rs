//! Finding the Cloudflare zone of a name.

use crate::cloudflare::fixture::{Setting, TOKEN, key, name};
use dynflare_core::fault::{Fault, FaultClass};
use dynflare_core::plan::RecordChange;
use dynflare_core::record::{RecordAttributes, RecordType};
use dynflare_net::secret::Secret;
use dynflare_provider::cloudflare::CloudflareCredential;
use dynflare_provider::{ProviderZone, RecordAdapter, RecordFilter};
use dynflare_testkit::cloudflare::{
    FakeCloudflare, FakePermissions, FakeRecord, FakeZone, RequestFilter, ScriptedFailure,
};
use std::time::Duration;

async fn having(zones: &[&str]) -> Setting {
    let fake = FakeCloudflare::new();
    for zone in zones {
        fake.add_zone(FakeZone::new(zone));
    }
    fake.add_token(TOKEN, FakePermissions::all());
    Setting::around(fake, CloudflareCredential::Token(Secret::new(TOKEN))).await
}

async fn zone_of(setting: &Setting, text: &str) -> Result<String, Fault> {
    let zone = setting.cloudflare.find_zone(None, &name(text)).await?;
    Ok(zone.name.to_string())
}

#[dynflare_testkit::test]
async fn matches_zones_only_at_label_boundaries() {
    let setting =
        having(&["example.com", "subexample.com", "mydomain.co.uk", "zone.org", "testzone.org"])
            .await;
    for (at, zone) in [
        ("a.subexample.com", "subexample.com"),
        ("host.mydomain.co.uk", "mydomain.co.uk"),
        ("a.b.c.example.com", "example.com"),
        ("test.zone.org", "zone.org"),
        ("test.testzone.org", "testzone.org"),
        ("example.com", "example.com"),
        ("*.example.com", "example.com"),
    ] {
        assert_eq!(zone_of(&setting, at).await.as_deref(), Ok(zone), "{at}");
    }
    assert_eq!(setting.fake.log().len(), 1, "all names use one list of zones");
}

#[dynflare_testkit::test]
async fn prefers_the_longer_of_two_matching_zones() {
    let setting = having(&["example.com", "b.example.com"]).await;
    assert_eq!(zone_of(&setting, "a.b.example.com").await.as_deref(), Ok("b.example.com"));
    assert_eq!(zone_of(&setting, "a.example.com").await.as_deref(), Ok("example.com"));
}

#[dynflare_testkit::test]
async fn reads_all_pages_of_the_zone_list() {
    for count in [21, 50, 51, 101] {
        let names: Vec<String> = (0..count).map(|number| format!("zone{number}.example")).collect();
        let setting = having(&names.iter().map(String::as_str).collect::<Vec<_>>()).await;
        let last = format!("www.zone{}.example", count - 1);
        assert_eq!(zone_of(&setting, &last).await, Ok(format!("zone{}.example", count - 1)));
        assert_eq!(setting.fake.log().len(), usize::div_ceil(count, 50));
    }
}

#[dynflare_testkit::test]
async fn uses_a_pending_zone_but_prefers_an_active_one_with_the_same_name() {
    for status in ["pending", "initializing"] {
        let fake = FakeCloudflare::new();
        fake.add_token(TOKEN, FakePermissions::all());
        let id = fake.add_zone(FakeZone::new("example.org").status(status));
        let setting = Setting::around(fake, CloudflareCredential::Token(Secret::new(TOKEN))).await;
        assert_eq!(setting.zone().await, ProviderZone { name: name("example.org"), id });

        let active = setting.fake.add_zone(FakeZone::new("example.org").account("Another Account"));
        let another = setting.another(CloudflareCredential::Token(Secret::new(TOKEN)));
        let zone = another.find_zone(None, &name("www.example.org")).await.expect("a zone");
        assert_eq!(zone.id, active);
    }
}

#[dynflare_testkit::test]
async fn with_a_zone_id_sends_no_request_for_zones() {
    let fake = FakeCloudflare::new();
    fake.add_token(TOKEN, FakePermissions::on(["example.org"]).refused_zone_list());
    let id = fake.add_zone(FakeZone::new("example.org"));
    fake.add_record("example.org", FakeRecord::new("A", "www.example.org", "192.0.2.1"));
    let setting = Setting::around(fake, CloudflareCredential::Token(Secret::new(TOKEN))).await;
    let zone = ProviderZone { name: name("example.org"), id: id.clone() };
    let keys = [key("www.example.org", RecordType::A)];
    let records = setting
        .cloudflare
        .list_records(&zone, RecordFilter::Keys(&keys))
        .await
        .expect("Zone:Read is not required");
    assert_eq!(records.len(), 1);
    let log = setting.fake.log();
    assert!(
        log.iter().all(|seen| seen.path.starts_with(&format!("/zones/{id}/dns_records?"))),
        "{log:?}"
    );
}

#[dynflare_testkit::test]
async fn reports_a_token_without_access_to_any_zone() {
    let setting = Setting::with(FakePermissions::all().without_zone_read()).await;
    let zone = name("example.org");
    let wanted = "the token has no access to any zone";
    let hint = "give the token Zone.Zone:Read and Zone.DNS:Edit on the zone \
                (https://dash.cloudflare.com/profile/api-tokens), or set `zone_id`";
    let fault =
        setting.cloudflare.find_zone(Some(&zone), &zone).await.expect_err("nothing is visible");
    assert_eq!((fault.class, fault.what.as_str()), (FaultClass::NoSuchZone, wanted));
    assert_eq!(fault.hint.as_deref(), Some(hint));

    let fault = setting.cloudflare.find_zone(None, &zone).await.expect_err("nothing is visible");
    assert_eq!((fault.class, fault.what.as_str()), (FaultClass::NoSuchZone, wanted));
}

#[dynflare_testkit::test]
async fn lists_the_visible_zones_if_the_requested_one_is_missing() {
    let setting = having(&["example.com", "example.net"]).await;
    let zone = name("exmaple.com");
    let wanted = "check the spelling of the hostname, or give the token access to that domain";
    for (asked, named) in [(Some(&zone), "exmaple.com"), (None, "this domain")] {
        let fault = setting.cloudflare.find_zone(asked, &zone).await.expect_err("no such zone");
        let cause =
            format!("the token has no access to {named}, only to example.com and example.net");
        assert_eq!(fault.what, cause);
        assert_eq!(fault.hint.as_deref(), Some(wanted));
    }
}

#[dynflare_testkit::test]
async fn suggests_zone_id_if_the_token_may_not_list_zones() {
    let setting = Setting::with(FakePermissions::all().refused_zone_list()).await;
    let zone = name("example.org");
    let fault =
        setting.cloudflare.find_zone(Some(&zone), &zone).await.expect_err("the list is refused");
    assert_eq!(fault.what, "the token has no permission to list zones");
    let hint = "set `zone_id` for example.org, or give the token Zone.Zone:Read on all zones";
    assert_eq!(fault.hint.as_deref(), Some(hint));
    assert_eq!(fault.status.as_deref(), Some("HTTP 403, 0"));
    assert_eq!(setting.fake.log().len(), 1, "no further request is sent");
}

#[dynflare_testkit::test]
async fn simultaneous_lookups_of_one_zone_share_a_request() {
    let setting = Setting::new().await;
    let (zone, www, mail) =
        (name("example.org"), name("www.example.org"), name("mail.example.org"));
    let at = &setting.cloudflare;
    let (a, b) = tokio::join!(at.find_zone(Some(&zone), &www), at.find_zone(Some(&zone), &mail));
    assert_eq!(a.expect("found"), b.expect("found"));
    assert_eq!(setting.fake.log().len(), 1);

    setting.fake.clear_log();
    let (a, b) = tokio::join!(at.find_zone(None, &www), at.find_zone(None, &mail));
    assert_eq!(a.expect("found"), b.expect("found"));
    assert_eq!(setting.fake.log().len(), 1);
}

#[dynflare_testkit::test]
async fn simultaneous_lookups_share_the_error_of_a_failed_request() {
    let setting = Setting::new().await;
    setting
        .fake
        .fail_next(RequestFilter::Any, ScriptedFailure::refusal(403, 9109, "Invalid access token"));
    let (zone, www, mail) =
        (name("example.org"), name("www.example.org"), name("mail.example.org"));
    let at = &setting.cloudflare;
    let (a, b) = tokio::join!(at.find_zone(Some(&zone), &www), at.find_zone(Some(&zone), &mail));
    assert_eq!(a.expect_err("refused"), b.expect_err("refused"));
    assert_eq!(setting.fake.log().len(), 1);
    assert!(at.find_zone(Some(&zone), &www).await.is_ok(), "the next round asks again");
}

#[dynflare_testkit::test]
async fn finds_a_recreated_zone_with_its_new_identifier() {
    let setting = Setting::new().await;
    let old = setting.zone().await;
    setting.fake.remove_zone("example.org");
    let new = setting.fake.add_zone(FakeZone::new("example.org"));
    let keys = [key("www.example.org", RecordType::A)];
    assert!(setting.cloudflare.list_records(&old, RecordFilter::Keys(&keys)).await.is_err());
    assert_eq!(setting.zone().await.id, new);
}

#[dynflare_testkit::test(start_paused)]
async fn a_later_round_finds_a_zone_that_has_moved_to_another_account() {
    let zone = name("example.org");
    // With several expected lookups, the adapter lists all zones.
    for (configured, expected_lookups) in [(Some(&zone), 1), (Some(&zone), 2), (None, 0)] {
        let setting = having(&[]).await;
        setting.cloudflare.expect_zone_lookups(expected_lookups);
        let find = async || {
            setting.cloudflare.find_zone(configured, &zone).await.expect("the zone exists").id
        };
        let old = setting.fake.add_zone(FakeZone::new("example.org").status("moved"));
        assert_eq!(find().await, old);

        let new = setting.fake.add_zone(FakeZone::new("example.org").account("Another Account"));
        tokio::time::advance(Duration::from_mins(5)).await;

        assert_eq!([find().await, find().await], [new.clone(), new]);
        assert_eq!(setting.fake.log().len(), 2, "the new answer is kept, too");
    }
}

#[dynflare_testkit::test]
async fn deletes_records_that_were_created_in_the_wrong_zone() {
    let setting = Setting::new().await;
    setting.fake.add_zone(FakeZone::new("example.com"));
    let other = name("example.com");
    let id = setting.cloudflare.find_zone(Some(&other), &other).await.expect("the zone exists").id;
    let wrong = ProviderZone { name: name("example.org"), id };
    let create = |at: &str| RecordChange::Create {
        key: key(at, RecordType::A),
        content: "192.0.2.1".to_owned(),
        attributes: RecordAttributes::default(),
    };
    for changes in
        [&[create("www.example.org")][..], &[create("www.example.org"), create("mail.example.org")]]
    {
        for outcome in setting.cloudflare.apply(&wrong, changes).await {
            let fault = outcome.expect_err("the zone is wrong");
            assert_eq!(fault.class, FaultClass::Invalid);
            assert!(
                fault.what.ends_with(".example.org.example.com, which was deleted again"),
                "{fault}"
            );
            assert!(fault.hint.is_some_and(|hint| hint.starts_with("set `zone_id`")));
        }
    }
    assert_eq!(setting.fake.records("example.com"), []);
}
