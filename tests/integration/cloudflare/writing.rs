//! Writing records to Cloudflare: the exact requests, and the attributes that stay unchanged.

use crate::cloudflare::fixture::{Setting, TOKEN, create, key, name, update};
use dynflare_core::fault::{Fault, FaultClass};
use dynflare_core::plan::RecordChange;
use dynflare_core::record::{RecordAttributes, RecordType};
use dynflare_net::secret::Secret;
use dynflare_provider::cloudflare::CloudflareCredential;
use dynflare_provider::{RecordAdapter, RecordFilter};
use dynflare_testkit::cloudflare::{
    FakeCloudflare, FakePermissions, FakeRecord, FakeZone, RequestFilter, ScriptedFailure,
};
use serde_json::{Value, json};

fn decorated(at: &str, content: &str) -> FakeRecord {
    FakeRecord::new("A", at, content)
        .proxied()
        .comment("the door camera")
        .settings(json!({ "ipv4_only": true }))
}

/// Method, path below the zone's records, and body of each write request.
fn writes(setting: &Setting) -> Vec<(String, String, String)> {
    let shown = setting.fake.writes().into_iter().map(|seen| {
        let path = seen.path.split_once("/dns_records").expect("a record's path").1.to_owned();
        (seen.method.to_string(), path, seen.body)
    });
    shown.collect()
}

fn body(text: &str) -> Value {
    serde_json::from_str(text).expect("JSON")
}

async fn apply(setting: &Setting, changes: &[RecordChange]) -> Vec<Result<(), Fault>> {
    let zone = setting.zone().await;
    setting.cloudflare.apply(&zone, changes).await
}

#[dynflare_testkit::test]
async fn a_patch_contains_only_the_content() {
    let setting = Setting::new().await;
    let record = setting.listed(decorated("www.example.org", "192.0.2.1")).await;
    let before = setting.fake.records("example.org");
    setting.apply(update(&record, "192.0.2.2")).await.expect("updated");
    let wanted =
        ("PATCH".to_owned(), format!("/{}", record.id), r#"{"content":"192.0.2.2"}"#.to_owned());
    assert_eq!(writes(&setting), [wanted]);
    let after = setting.fake.records("example.org");
    assert_eq!(after, [FakeRecord { content: "192.0.2.2".to_owned(), ..before[0].clone() }]);
}

#[dynflare_testkit::test]
async fn a_batch_update_contains_only_identifier_and_content() {
    let setting = Setting::new().await;
    let one = setting.listed(decorated("one.example.org", "192.0.2.1")).await;
    let two = setting.listed(decorated("two.example.org", "192.0.2.1")).await;
    let outcomes = apply(&setting, &[update(&one, "192.0.2.2"), update(&two, "192.0.2.3")]).await;
    assert_eq!(outcomes, [Ok(()), Ok(())]);
    let writes = writes(&setting);
    assert_eq!((writes.len(), writes[0].0.as_str(), writes[0].1.as_str()), (1, "POST", "/batch"));
    let wanted = json!({ "patches": [
        { "id": one.id, "content": "192.0.2.2" },
        { "id": two.id, "content": "192.0.2.3" },
    ]});
    assert_eq!(body(&writes[0].2), wanted);
    assert!(
        setting
            .fake
            .records("example.org")
            .iter()
            .all(|record| record.proxied && record.comment.is_some())
    );
}

#[dynflare_testkit::test]
async fn repeats_a_refused_partial_update_once_with_the_complete_record() {
    let setting = Setting::new().await;
    let record = setting.listed(decorated("www.example.org", "192.0.2.1")).await;
    let before = setting.fake.records("example.org");
    setting.fake.refuse_partial_patches();
    setting.apply(update(&record, "192.0.2.2")).await.expect("updated");
    let writes = writes(&setting);
    assert_eq!(writes.len(), 2);
    let wanted = json!({
        "name": "www.example.org", "type": "A", "content": "192.0.2.2", "ttl": 1, "proxied": true,
        "comment": "the door camera", "tags": [],
    });
    assert_eq!(body(&writes[1].2), wanted);
    let after = setting.fake.records("example.org");
    assert_eq!(after, [FakeRecord { content: "192.0.2.2".to_owned(), ..before[0].clone() }]);
}

#[dynflare_testkit::test]
async fn repeats_a_refused_batch_once_with_complete_records() {
    let setting = Setting::new().await;
    let one = setting.listed(decorated("one.example.org", "192.0.2.1")).await;
    let two = setting.listed(decorated("two.example.org", "192.0.2.1")).await;
    setting.fake.refuse_partial_patches();
    let outcomes = apply(&setting, &[update(&one, "192.0.2.2"), update(&two, "192.0.2.3")]).await;
    assert_eq!(outcomes, [Ok(()), Ok(())]);
    let writes = writes(&setting);
    assert_eq!(
        writes.iter().map(|write| write.1.as_str()).collect::<Vec<_>>(),
        ["/batch", "/batch"]
    );
    assert_eq!(body(&writes[1].2)["patches"][0]["ttl"], json!(1));
}

#[dynflare_testkit::test]
async fn sends_only_the_attributes_that_change() {
    let setting = Setting::new().await;
    let record = setting.listed(decorated("www.example.org", "192.0.2.1")).await;
    let attributes =
        RecordAttributes { comment: Some("dynflare".to_owned()), ..RecordAttributes::default() };
    let change = RecordChange::Update { record: record.clone(), content: None, attributes };
    setting.apply(change).await.expect("updated");
    assert_eq!(writes(&setting)[0].2, r#"{"comment":"dynflare"}"#);

    setting.fake.clear_log();
    let nothing =
        RecordChange::Update { record, content: None, attributes: RecordAttributes::default() };
    setting.apply(nothing).await.expect("nothing to do");
    assert_eq!(setting.fake.writes(), []);
}

#[dynflare_testkit::test]
async fn a_new_record_has_the_requested_attributes() {
    let setting = Setting::new().await;
    let attributes = RecordAttributes {
        ttl: Some(300),
        proxied: Some(false),
        comment: Some("dynflare".to_owned()),
        ..RecordAttributes::default()
    };
    let wished = RecordChange::Create {
        key: key("www.example.org", RecordType::Aaaa),
        content: "2001:db8::1".to_owned(),
        attributes,
    };
    setting.apply(wished).await.expect("the record is created");
    setting.apply(create("plain.example.org", "192.0.2.1")).await.expect("the record is created");
    let records = setting.fake.records("example.org");
    assert_eq!((records[0].ttl, records[0].comment.as_deref()), (300, Some("dynflare")));
    assert_eq!((records[1].ttl, records[1].proxied, &records[1].comment), (60, false, &None));
}

#[dynflare_testkit::test]
async fn a_batch_changes_only_the_given_records() {
    let setting = Setting::new().await;
    for (rtype, content) in
        [("TXT", "\"v=spf1 -all\""), ("CAA", "0 issue \"ca.example\""), ("MX", "mail.example.org")]
    {
        setting.fake.add_record("example.org", FakeRecord::new(rtype, "www.example.org", content));
    }
    let kept = setting.listed(FakeRecord::new("A", "www.example.org", "192.0.2.9")).await;
    let stale = setting.listed(FakeRecord::new("A", "www.example.org", "192.0.2.1")).await;
    let leftover = setting.listed(FakeRecord::new("A", "www.example.org", "192.0.2.2")).await;
    let changes = [update(&stale, "192.0.2.3"), RecordChange::Delete { record: leftover.clone() }];
    assert_eq!(apply(&setting, &changes).await, [Ok(()), Ok(())]);
    let writes = writes(&setting);
    assert_eq!(writes.len(), 1);
    let wanted = json!({
        "deletes": [{ "id": leftover.id }],
        "patches": [{ "id": stale.id, "content": "192.0.2.3" }],
    });
    assert_eq!(body(&writes[0].2), wanted);
    assert_eq!(
        setting.fake.contents("example.org", "www.example.org", "A"),
        ["192.0.2.3", kept.content.as_str()]
    );
    assert_eq!(setting.fake.records("example.org").len(), 5);
}

#[dynflare_testkit::test]
async fn splits_many_changes_into_several_batches() {
    let setting = Setting::new().await;
    let changes: Vec<RecordChange> =
        (0..450).map(|number| create(&format!("host{number}.example.org"), "192.0.2.1")).collect();
    let outcomes = apply(&setting, &changes).await;
    assert!(outcomes.len() == 450 && outcomes.iter().all(Result::is_ok));
    let writes = writes(&setting);
    let sizes: Vec<usize> =
        writes.iter().map(|write| body(&write.2)["posts"].as_array().map_or(0, Vec::len)).collect();
    assert_eq!(sizes.iter().sum::<usize>(), 450);
    assert!(sizes.len() == 3 && sizes.iter().all(|&size| size <= 200), "{sizes:?}");
}

#[dynflare_testkit::test]
async fn updates_a_hundred_records_in_five_zones_with_fifteen_requests() {
    let fake = FakeCloudflare::new();
    fake.add_token(TOKEN, FakePermissions::all());
    let names: Vec<String> = (0..5).map(|number| format!("zone{number}.example")).collect();
    for zone in &names {
        fake.add_zone(FakeZone::new(zone));
        for host in 0..20 {
            fake.add_record(zone, FakeRecord::new("A", &format!("host{host}.{zone}"), "192.0.2.1"));
        }
    }
    let setting = Setting::around(fake, CloudflareCredential::Token(Secret::new(TOKEN))).await;
    for zone in &names {
        let keys: Vec<_> =
            (0..20).map(|host| key(&format!("host{host}.{zone}"), RecordType::A)).collect();
        let zone =
            setting.cloudflare.find_zone(Some(&name(zone)), &keys[0].name).await.expect("a zone");
        let records = setting
            .cloudflare
            .list_records(&zone, RecordFilter::Keys(&keys))
            .await
            .expect("a list");
        let changes: Vec<RecordChange> =
            records.iter().map(|record| update(record, "192.0.2.2")).collect();
        assert_eq!(setting.cloudflare.apply(&zone, &changes).await, vec![Ok(()); 20]);
    }
    assert_eq!(setting.fake.log().len(), 15);
    for zone in &names {
        assert!(setting.fake.records(zone).iter().all(|record| record.content == "192.0.2.2"));
    }
}

#[dynflare_testkit::test]
async fn an_invalid_change_does_not_prevent_the_others() {
    let setting = Setting::new().await;
    let changes = [
        create("one.example.org", "192.0.2.1"),
        create("two.example.org", "no address"),
        create("three.example.org", "192.0.2.1"),
    ];
    let outcomes = apply(&setting, &changes).await;
    assert_eq!((&outcomes[0], &outcomes[2]), (&Ok(()), &Ok(())));
    let fault = outcomes[1].as_ref().expect_err("no address");
    assert_eq!(fault.class, FaultClass::Invalid);
    assert_eq!(
        fault.to_string(),
        "the content is not valid for this record type (HTTP 400, 9005 \"Content for A record must \
         be a valid IPv4 address.\")"
    );
    assert_eq!(setting.fake.records("example.org").len(), 2);
}

#[dynflare_testkit::test]
async fn names_a_conflicting_cname_and_applies_the_other_changes() {
    let setting = Setting::new().await;
    setting.fake.add_record(
        "example.org",
        FakeRecord::new("CNAME", "www.example.org", "elsewhere.example.com"),
    );
    let outcomes = apply(
        &setting,
        &[create("www.example.org", "192.0.2.1"), create("mail.example.org", "192.0.2.1")],
    )
    .await;
    let fault = outcomes[0].as_ref().expect_err("a CNAME is there");
    assert_eq!(fault.class, FaultClass::Invalid);
    assert_eq!(
        fault.to_string(),
        "www.example.org has a CNAME record to elsewhere.example.com, which conflicts with A \
         records (HTTP 400, 81054 \"A CNAME record with that host already exists.\")"
    );
    assert_eq!(
        fault.hint.as_deref(),
        Some("delete that record, or remove www.example.org A from the configuration")
    );
    assert_eq!(outcomes[1], Ok(()));
    assert_eq!(setting.fake.contents("example.org", "mail.example.org", "A"), ["192.0.2.1"]);
}

#[dynflare_testkit::test]
async fn explains_that_a_delegated_name_is_updated_at_its_own_name_servers() {
    let setting = Setting::new().await;
    setting
        .fake
        .add_record("example.org", FakeRecord::new("NS", "lab.example.org", "ns.example.net"));
    let refusal =
        ScriptedFailure::refusal(400, 81053, "An NS record with that host already exists.");
    setting.fake.fail_next(RequestFilter::Write, refusal);
    let outcome = apply(&setting, &[create("lab.example.org", "192.0.2.1")]).await.remove(0);
    let fault = outcome.expect_err("the name is delegated");
    assert!(
        fault.what.starts_with("lab.example.org has an NS record to ns.example.net"),
        "{fault}"
    );
    let hint =
        "update lab.example.org at the name servers in its NS records, or delete these records";
    assert_eq!(fault.hint.as_deref(), Some(hint));
}

#[dynflare_testkit::test]
async fn creating_an_existing_record_is_unconfirmed_so_that_the_records_are_listed_again() {
    for (code, words) in
        [(81057, "The record already exists."), (81058, "An identical record already exists.")]
    {
        let setting = Setting::new().await;
        let zone = setting.zone().await;
        setting.fake.fail_next(RequestFilter::Write, ScriptedFailure::refusal(400, code, words));
        let outcome = setting
            .cloudflare
            .apply(&zone, &[create("www.example.org", "192.0.2.1")])
            .await
            .remove(0);
        assert_eq!(outcome.expect_err("the record exists").class, FaultClass::Unconfirmed);
        assert_eq!(setting.fake.writes().len(), 1, "the request is not repeated");
    }
}

#[dynflare_testkit::test]
async fn updating_a_deleted_record_is_unconfirmed_so_that_the_records_are_listed_again() {
    let setting = Setting::new().await;
    let gone = setting.listed(FakeRecord::new("A", "www.example.org", "192.0.2.1")).await;
    let there = setting.listed(FakeRecord::new("A", "mail.example.org", "192.0.2.1")).await;
    setting.fake.remove_record(&gone.id);
    let fault =
        setting.apply(update(&gone, "192.0.2.2")).await.expect_err("the record was deleted");
    assert_eq!(
        (fault.class, fault.status.as_deref()),
        (FaultClass::Unconfirmed, Some("HTTP 404, 81044"))
    );

    let outcomes =
        apply(&setting, &[update(&gone, "192.0.2.2"), update(&there, "192.0.2.2")]).await;
    assert_eq!(
        outcomes[0].as_ref().expect_err("the record was deleted").class,
        FaultClass::Unconfirmed
    );
    assert_eq!(outcomes[1], Ok(()));
}

#[dynflare_testkit::test]
async fn applies_changes_one_by_one_if_there_is_no_batch_endpoint() {
    let setting = Setting::new().await;
    setting.fake.refuse_batches();
    let outcomes = apply(
        &setting,
        &[create("a.example.org", "192.0.2.1"), create("b.example.org", "192.0.2.1")],
    )
    .await;
    assert_eq!(outcomes, [Ok(()), Ok(())]);
    assert_eq!(setting.fake.writes().len(), 3);
}

#[dynflare_testkit::test]
async fn deletes_nothing_more_at_a_name_after_a_failed_change() {
    let setting = Setting::new().await;
    setting.fake.refuse_batches();
    let only = setting.listed(FakeRecord::new("A", "www.example.org", "192.0.2.1")).await;
    let other = setting.listed(FakeRecord::new("A", "mail.example.org", "192.0.2.1")).await;
    let changes = [
        create("www.example.org", "no address"),
        RecordChange::Delete { record: only },
        RecordChange::Delete { record: other },
    ];
    let outcomes = apply(&setting, &changes).await;
    let fault = outcomes[1].as_ref().expect_err("not tried");
    let what =
        "not sent, because another change failed: the content is not valid for this record type";
    assert_eq!((fault.class, fault.what.as_str()), (FaultClass::Invalid, what));
    assert!(outcomes[0].is_err() && outcomes[2].is_ok());
    assert_eq!(setting.fake.contents("example.org", "www.example.org", "A"), ["192.0.2.1"]);
}

#[dynflare_testkit::test]
async fn deletes_nothing_at_a_name_whose_new_record_is_not_sent() {
    let setting = Setting::new().await;
    let only = setting.listed(FakeRecord::new("A", "www.example.org", "192.0.2.1")).await;
    let invalid = RecordChange::Create {
        key: key("www.example.org", RecordType::A),
        content: "192.0.2.2".to_owned(),
        attributes: RecordAttributes {
            comment: Some("x".repeat(101)),
            ..RecordAttributes::default()
        },
    };

    let outcomes = apply(&setting, &[invalid, RecordChange::Delete { record: only }]).await;
    assert!(outcomes.iter().all(Result::is_err), "{outcomes:?}");
    assert_eq!(setting.fake.contents("example.org", "www.example.org", "A"), ["192.0.2.1"]);
}

#[dynflare_testkit::test]
async fn does_not_send_a_comment_that_is_too_long_for_the_plan() {
    let commented = |length| RecordChange::Create {
        key: key("www.example.org", RecordType::A),
        content: "192.0.2.1".to_owned(),
        attributes: RecordAttributes {
            comment: Some("x".repeat(length)),
            ..RecordAttributes::default()
        },
    };
    let setting = Setting::new().await;
    let fault = setting.apply(commented(101)).await.expect_err("too long");
    assert_eq!(fault.class, FaultClass::Invalid);
    assert_eq!(fault.to_string(), "the comment has 101 characters, but the zone's plan allows 100");
    assert_eq!(setting.fake.writes(), []);
    setting.apply(commented(100)).await.expect("fits");

    let fake = FakeCloudflare::new();
    fake.add_token(TOKEN, FakePermissions::all());
    fake.add_zone(FakeZone::new("example.org").paid());
    let setting = Setting::around(fake, CloudflareCredential::Token(Secret::new(TOKEN))).await;
    setting.apply(commented(500)).await.expect("fits");
    setting.apply(commented(501)).await.expect_err("too long");
}

#[dynflare_testkit::test]
async fn creates_and_lists_records_of_every_type_with_the_same_content() {
    let setting = Setting::new().await;
    let zone = setting.zone().await;
    for (rtype, content) in [
        (RecordType::Txt, "\"v=spf1 ip4:192.0.2.1 -all\""),
        (RecordType::Mx, "10 mail.example.org"),
        (RecordType::Srv, "10 5 5060 sip.example.org"),
        (RecordType::Caa, "0 issue \"ca.example\""),
        (RecordType::Https, "1 . alpn=\"h3\""),
        (RecordType::Svcb, "0 www.example.org"),
    ] {
        let key = key("svc.example.org", rtype);
        let (content, attributes) = (content.to_owned(), RecordAttributes::default());
        let wanted = dynflare_record_data::canonical_rdata(rtype, &content).expect("valid");
        setting
            .apply(RecordChange::Create { key: key.clone(), content, attributes })
            .await
            .expect("the record is created");
        let listed = setting
            .cloudflare
            .list_records(&zone, RecordFilter::Keys(std::slice::from_ref(&key)))
            .await
            .expect("a list");
        assert_eq!(
            listed.iter().map(|record| record.content.as_str()).collect::<Vec<_>>(),
            [wanted.as_str()]
        );
        let again = [update(&listed[0], &wanted)];
        assert_eq!(setting.cloudflare.apply(&zone, &again).await, [Ok(())], "{rtype}");
    }
}

#[dynflare_testkit::test]
async fn updates_a_wildcard_record_without_creating_a_duplicate() {
    let setting = Setting::new().await;
    setting.apply(create("*.example.org", "192.0.2.1")).await.expect("the record is created");
    let zone = setting.zone().await;
    let wildcard = [key("*.example.org", RecordType::A)];
    let listed = setting
        .cloudflare
        .list_records(&zone, RecordFilter::Keys(&wildcard))
        .await
        .expect("a list")
        .remove(0);
    assert_eq!(listed.key.name, name("*.example.org"));
    setting.apply(update(&listed, "192.0.2.2")).await.expect("updated");
    assert_eq!(setting.fake.contents("example.org", "*.example.org", "A"), ["192.0.2.2"]);
}
