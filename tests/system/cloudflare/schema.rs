//! Checks every kind of request that the Cloudflare adapter sends, and every kind of response of
//! the fake, against the published schema. A validating proxy between the two does this.

use dynflare_core::fault::{Fault, FaultClass};
use dynflare_core::name::DomainName;
use dynflare_core::plan::RecordChange;
use dynflare_core::record::{Record, RecordAttributes, RecordType, RrSetKey};
use dynflare_net::http::{BaseUrl, Client, HttpRequest, Method, header};
use dynflare_net::secret::Secret;
use dynflare_net::{ConnectionRoute, Network, NetworkSettings};
use dynflare_provider::cloudflare::{Cloudflare, CloudflareCredential, CloudflareSettings};
use dynflare_provider::{ProviderZone, RecordAdapter, RecordFilter, RequestBudgets};
use dynflare_testkit::cloudflare::{
    FakeCloudflare, FakePermissions, FakeRecord, FakeZone, RequestFilter, ScriptedFailure, schema,
};
use dynflare_testkit::http_server::TestHttpServer;
use dynflare_testkit::prism::{self, Prism, Tap};
use serde_json::Value;
use std::time::Duration;

const DOCUMENT: &str = "cloudflare-dns-subset.json";
const TOKEN: &str = "cfut_Sn3lZJTBX6kkg7OdcBUAxOO963GEIyGQqnFTOFYY12345678";
const EMAIL: &str = "someone@example.org";
const KEY: &str = "0123456789abcdef0123456789abcdef01234";

/// The fake, behind Prism as the validating proxy, behind a tap that records Prism's objections.
struct Chain {
    fake: FakeCloudflare,
    tap: Tap,
    _prism: Prism,
    _server: TestHttpServer,
}

impl Chain {
    async fn new(document: &Value, fake: FakeCloudflare) -> Option<Self> {
        let server = fake.serve().await;
        let prism = Prism::start(document, server.base())?;
        let tap = Tap::before(&prism, None).await;
        Some(Self { fake, tap, _prism: prism, _server: server })
    }

    fn adapter(&self, credential: CloudflareCredential) -> Cloudflare {
        let base = self.tap.base().parse().expect("a loopback URL");
        Cloudflare::new(
            CloudflareSettings { base, credential },
            &Network::new(NetworkSettings::default()),
            &RequestBudgets::new(),
        )
    }
}

fn name(text: &str) -> DomainName {
    DomainName::parse(text).expect("a name")
}

fn key(text: &str, rtype: RecordType) -> RrSetKey {
    RrSetKey { name: name(text), rtype }
}

fn wish(at: &str, rtype: RecordType, content: &str) -> RecordChange {
    RecordChange::Create {
        key: key(at, rtype),
        content: content.to_owned(),
        attributes: everything(300),
    }
}

fn everything(ttl: u32) -> RecordAttributes {
    RecordAttributes {
        ttl: Some(ttl),
        proxied: Some(false),
        comment: Some("dynflare".to_owned()),
        tags: Some(vec!["owner:dynflare".to_owned()]),
    }
}

fn content(record: &Record, content: &str) -> RecordChange {
    let attributes = RecordAttributes::default();
    RecordChange::Update { record: record.clone(), content: Some(content.to_owned()), attributes }
}

fn classes(outcomes: &[Result<(), Fault>]) -> Vec<Option<FaultClass>> {
    outcomes.iter().map(|outcome| outcome.as_ref().err().map(|fault| fault.class)).collect()
}

fn filled() -> FakeCloudflare {
    let fake = FakeCloudflare::new();
    fake.add_token(TOKEN, FakePermissions::all());
    fake.global_key(EMAIL, KEY, FakePermissions::all());
    fake.add_zone(FakeZone::new("example.org").paid());
    for number in 0..60 {
        fake.add_zone(FakeZone::new(&format!("zone{number}.example")).status("pending"));
    }
    fake.add_record(
        "example.org",
        FakeRecord::new("A", "www.example.org", "192.0.2.1").proxied().comment("mine"),
    );
    fake.add_record(
        "example.org",
        FakeRecord::new("AAAA", "www.example.org", "2001:db8::1").ttl(300).comment("mine"),
    );
    fake.add_record(
        "example.org",
        FakeRecord::new("TXT", "www.example.org", "v=spf1 -all").comment("mine"),
    );
    fake.add_record("example.org", FakeRecord::new("MX", "example.org", "mail.example.org"));
    fake.add_record(
        "example.org",
        FakeRecord::new("CNAME", "alias.example.org", "www.example.org"),
    );
    for number in 1..=101 {
        let address = format!("198.51.100.{number}");
        fake.add_record("example.org", FakeRecord::new("A", "many.example.org", &address));
    }
    fake
}

async fn read_everything(cloudflare: &Cloudflare) -> (ProviderZone, Vec<Record>) {
    let zone = cloudflare
        .find_zone(Some(&name("example.org")), &name("www.example.org"))
        .await
        .expect("a zone");
    cloudflare
        .find_zone(None, &name("www.zone59.example"))
        .await
        .expect("a zone on the second page");
    let one = [key("many.example.org", RecordType::A)];
    assert_eq!(
        cloudflare.list_records(&zone, RecordFilter::Keys(&one)).await.expect("two pages").len(),
        101
    );
    let two = [key("www.example.org", RecordType::A), key("*.example.org", RecordType::Aaaa)];
    assert_eq!(
        cloudflare.list_records(&zone, RecordFilter::Keys(&two)).await.expect("two lists").len(),
        1
    );
    let all = cloudflare.list_records(&zone, RecordFilter::All).await.expect("the whole zone");
    assert_eq!(all.len(), 106);
    (zone, all)
}

async fn write_everything(cloudflare: &Cloudflare, zone: &ProviderZone, all: &[Record]) {
    let at = |at: &str, rtype| {
        all.iter().find(|record| record.key == key(at, rtype)).expect("the record is there").clone()
    };
    let a = at("www.example.org", RecordType::A);
    let aaaa = at("www.example.org", RecordType::Aaaa);
    let txt = at("www.example.org", RecordType::Txt);
    let mx = at("example.org", RecordType::Mx);
    let alone = [
        wish("new.example.org", RecordType::A, "192.0.2.7"),
        wish("new.example.org", RecordType::Aaaa, "2001:db8::7"),
        wish("new.example.org", RecordType::Txt, "\"v=spf1 ip4:192.0.2.7 -all\""),
        wish("new.example.org", RecordType::Mx, "10 mail.example.org"),
        wish("*.example.org", RecordType::A, "192.0.2.7"),
        content(&a, "192.0.2.2"),
        content(&aaaa, "2001:db8::2"),
        content(&txt, "\"v=spf1 +all\""),
        content(&mx, "20 mail.example.org"),
        RecordChange::Update { record: a.clone(), content: None, attributes: everything(600) },
        RecordChange::Delete { record: txt },
    ];
    for change in alone {
        let outcome = cloudflare.apply(zone, std::slice::from_ref(&change)).await.remove(0);
        assert_eq!(outcome, Ok(()), "{change:?}");
    }
    let many: Vec<Record> =
        all.iter().filter(|record| record.key.name == name("many.example.org")).cloned().collect();
    let together = [
        content(&a, "192.0.2.3"),
        content(&aaaa, "2001:db8::3"),
        wish("both.example.org", RecordType::A, "192.0.2.8"),
        RecordChange::Delete { record: many[0].clone() },
    ];
    assert_eq!(cloudflare.apply(zone, &together).await, [Ok(()), Ok(()), Ok(()), Ok(())]);
    let refused = [
        wish("alias.example.org", RecordType::A, "192.0.2.9"),
        wish("both.example.org", RecordType::A, "192.0.2.8"),
        RecordChange::Delete { record: many[0].clone() },
        content(&many[1], "198.51.100.201"),
    ];
    assert_eq!(
        classes(&cloudflare.apply(zone, &refused).await),
        [
            Some(FaultClass::Invalid),
            Some(FaultClass::Unconfirmed),
            Some(FaultClass::Unconfirmed),
            None
        ]
    );
}

#[dynflare_testkit::test]
#[ignore = "needs Cloudflare's API description in DYNFLARE_SPECS"]
async fn every_request_and_response_matches_the_schema() {
    let Some(document) = prism::document(DOCUMENT) else { return };
    let Some(chain) = Chain::new(&schema::reconciled(document), filled()).await else { return };
    let cloudflare = chain.adapter(CloudflareCredential::Token(Secret::new(TOKEN)));
    let (zone, all) = read_everything(&cloudflare).await;
    write_everything(&cloudflare, &zone, &all).await;

    // The adapter sends complete records if the API refuses partial ones.
    chain.fake.refuse_partial_patches();
    let rest: Vec<&Record> =
        all.iter().filter(|record| record.key.name == name("many.example.org")).skip(2).collect();
    let single = [content(rest[0], "198.51.100.202")];
    assert_eq!(cloudflare.apply(&zone, &single).await, [Ok(())]);
    let batch = [content(rest[1], "198.51.100.203"), content(rest[2], "198.51.100.204")];
    assert_eq!(cloudflare.apply(&zone, &batch).await, [Ok(()), Ok(())]);

    let key = chain.adapter(CloudflareCredential::GlobalKey {
        email: EMAIL.to_owned(),
        key: Secret::new(KEY),
    });
    key.find_zone(Some(&zone.name), &zone.name)
        .await
        .expect("the e-mail address and the key are valid");

    assert_eq!(chain.tap.take_objections(), [] as [String; 0]);
    assert_eq!(chain.tap.passed(), chain.fake.log().len());
}

#[dynflare_testkit::test]
#[ignore = "needs Cloudflare's API description in DYNFLARE_SPECS"]
async fn every_error_response_of_the_fake_matches_the_schema() {
    let Some(document) = prism::document(DOCUMENT) else { return };
    let fake = filled();
    let tokens =
        ["plain", "reader", "blind", "listless", "elsewhere"].map(|name| format!("{name:_<40}"));
    let grants = [
        None,
        Some(FakePermissions::all().read_only()),
        Some(FakePermissions::all().without_zone_read()),
        Some(FakePermissions::all().refused_zone_list()),
        Some(FakePermissions::all().refused_from("203.0.113.7")),
    ];
    for (token, grant) in tokens.iter().zip(grants) {
        if let Some(grant) = grant {
            fake.add_token(token, grant);
        }
    }
    let Some(chain) = Chain::new(&schema::reconciled(document), fake).await else { return };
    let at = name("example.org");
    let good = chain.adapter(CloudflareCredential::Token(Secret::new(TOKEN)));
    let zone = good.find_zone(Some(&at), &at).await.expect("a zone");
    good.find_zone(Some(&name("example.net")), &at).await.expect_err("no such zone");
    let reads = [key("www.example.org", RecordType::A)];
    for token in tokens.iter().map(String::as_str).chain(["short"]) {
        let cloudflare = chain.adapter(CloudflareCredential::Token(Secret::new(token)));
        let located = cloudflare.find_zone(Some(&at), &at).await.is_ok();
        let listed = cloudflare.list_records(&zone, RecordFilter::Keys(&reads)).await.is_ok();
        let change = [wish("new.example.org", RecordType::A, "192.0.2.1")];
        let made = cloudflare.apply(&zone, &change).await[0].is_ok();
        let batch = [
            wish("a.example.org", RecordType::A, "192.0.2.1"),
            wish("b.example.org", RecordType::A, "192.0.2.1"),
        ];
        cloudflare.apply(&zone, &batch).await;
        let reader = token.starts_with("reader");
        let sighted = token.starts_with("blind") || token.starts_with("listless");
        assert_eq!((located, listed), (reader, reader || sighted), "{token}");
        assert!(!made || token.starts_with("blind"), "{token}");
    }
    let nowhere = ProviderZone { name: at.clone(), id: "0".repeat(32) };
    good.list_records(&nowhere, RecordFilter::Keys(&reads)).await.expect_err("an unknown zone");
    for change in [
        RecordChange::Create {
            key: reads[0].clone(),
            content: "192.0.2.1".to_owned(),
            attributes: everything(30),
        },
        wish("www.example.org", RecordType::A, "192.0.2.1"),
        wish("alias.example.org", RecordType::A, "192.0.2.1"),
    ] {
        good.apply(&zone, &[change]).await.remove(0).expect_err("refused");
    }
    chain
        .fake
        .fail_next(RequestFilter::Any, ScriptedFailure::RateLimited { retry_after: Some(37) });
    good.list_records(&zone, RecordFilter::All).await.expect_err("limited");
    assert_eq!(chain.tap.take_objections(), [] as [String; 0]);
    assert_eq!(chain.tap.passed(), chain.fake.log().len());
}

/// Prism accepts everything if it cannot interpret a schema. This test and the next one make sure
/// that it really checks.
#[dynflare_testkit::test]
#[ignore = "needs Cloudflare's API description in DYNFLARE_SPECS"]
async fn detects_an_invalid_response_to_every_kind_of_request() {
    let Some(document) = prism::document(DOCUMENT) else { return };
    let Some(chain) = Chain::new(&schema::reconciled(document), filled()).await else { return };
    let cloudflare = chain.adapter(CloudflareCredential::Token(Secret::new(TOKEN)));
    let (zone, all) = read_everything(&cloudflare).await;
    let a = all.iter().find(|record| record.key.rtype == RecordType::A).expect("an A record");
    let create = wish("new.example.org", RecordType::A, "192.0.2.1");
    let writes = [
        vec![create.clone()],
        vec![content(a, "192.0.2.2")],
        vec![RecordChange::Delete { record: a.clone() }],
        vec![create, wish("other.example.org", RecordType::A, "192.0.2.1")],
    ];
    assert_eq!(chain.tap.take_objections(), [] as [String; 0]);

    let success = r#"{"success":"maybe","errors":7,"messages":[],"result":{"id":7}}"#;
    let refusal = r#"{"success":false,"errors":[{"code":"10000"}],"messages":[],"result":null}"#;
    for (status, body) in [(200, success), (403, refusal)] {
        for changes in &writes {
            chain.fake.fail_next(RequestFilter::Write, ScriptedFailure::json(status, body));
            cloudflare.apply(&zone, changes).await.remove(0).expect_err("an invalid response");
            assert_eq!(chain.tap.take_objections().len(), 1, "{status} {changes:?}");
        }
        chain.fake.fail_next(RequestFilter::Read, ScriptedFailure::json(status, body));
        cloudflare.list_records(&zone, RecordFilter::All).await.expect_err("an invalid response");
        assert_eq!(chain.tap.take_objections().len(), 1, "{status} list of records");
        let stranger = chain.adapter(CloudflareCredential::Token(Secret::new(TOKEN)));
        chain.fake.fail_next(RequestFilter::Read, ScriptedFailure::json(status, body));
        stranger.find_zone(Some(&zone.name), &zone.name).await.expect_err("an invalid response");
        assert_eq!(chain.tap.take_objections().len(), 1, "{status} list of zones");
    }
}

#[dynflare_testkit::test]
#[ignore = "needs Cloudflare's API description in DYNFLARE_SPECS"]
async fn detects_invalid_requests() {
    let Some(document) = prism::document(DOCUMENT) else { return };
    let Some(chain) = Chain::new(&schema::reconciled(document), filled()).await else { return };
    let base: BaseUrl = chain.tap.base().parse().expect("a loopback URL");
    let client =
        Client::new(&Network::new(NetworkSettings::default()), base, ConnectionRoute::default());
    let id = "0".repeat(32);
    let records = format!("/zones/{id}/dns_records");
    for (method, path, body) in [
        (Method::GET, "/zones?per_page=1000".to_owned(), ""),
        (Method::GET, format!("{records}?per_page=0"), ""),
        (
            Method::POST,
            records.clone(),
            r#"{"type":"A","name":"www.example.org","content":"192.0.2.1","ttl":5}"#,
        ),
        (
            Method::POST,
            records.clone(),
            r#"{"name":"www.example.org","content":"192.0.2.1","ttl":60}"#,
        ),
        (
            Method::POST,
            records.clone(),
            r#"{"type":"A","name":"www.example.org","content":"192.0.2.256","ttl":60}"#,
        ),
        (Method::PATCH, format!("{records}/{id}"), r#"{"content":7}"#),
        (Method::PATCH, format!("{records}/{id}"), r#"{"proxied":"yes"}"#),
        (Method::PATCH, format!("{records}/{id}"), r#"{"ttl":5}"#),
        (Method::PATCH, format!("{records}/{id}"), r#"{"contents":"192.0.2.1"}"#),
        (Method::POST, format!("{records}/batch"), r#"{"deletes":["1"]}"#),
        (Method::POST, format!("{records}/batch"), r#"{"patches":[{"content":"192.0.2.1"}]}"#),
        (Method::POST, format!("{records}/batch"), r#"{"posts":[{"content":"192.0.2.1"}]}"#),
    ] {
        let request = HttpRequest {
            method: method.clone(),
            path: path.clone(),
            headers: vec![
                (header::AUTHORIZATION, header::HeaderValue::from_static("Bearer x")),
                (header::CONTENT_TYPE, header::HeaderValue::from_static("application/json")),
            ],
            body: (!body.is_empty()).then(|| body.as_bytes().to_vec()),
            timeout: Duration::from_secs(30),
            limit: 1 << 20,
        };
        let answer = client.send(request).await.expect("the tap answers");
        assert_eq!(
            (answer.status, chain.tap.take_objections().len()),
            (422, 1),
            "{method} {path} {body}"
        );
    }
    assert_eq!(chain.fake.log(), [], "none of them reached the fake");
}

/// If the API ever enforces its schema, it refuses partial updates. The adapter then sends complete
/// records, and nothing else is refused.
#[dynflare_testkit::test]
#[ignore = "needs Cloudflare's API description in DYNFLARE_SPECS"]
async fn sends_complete_records_if_the_published_schema_is_enforced() {
    let Some(document) = prism::document(DOCUMENT) else { return };
    let fake = filled();
    let Some(chain) = Chain::new(&document, fake).await else { return };
    let cloudflare = chain.adapter(CloudflareCredential::Token(Secret::new(TOKEN)));
    // In the published schema, the owner of a zone must have an identifier. The fake has none, so
    // the zone is located without the proxy.
    let direct = {
        let server = chain.fake.serve().await;
        let settings = CloudflareSettings {
            base: server.base().parse().expect("a loopback URL"),
            credential: CloudflareCredential::Token(Secret::new(TOKEN)),
        };
        let direct = Cloudflare::new(
            settings,
            &Network::new(NetworkSettings::default()),
            &RequestBudgets::new(),
        );
        direct.find_zone(Some(&name("example.org")), &name("example.org")).await.expect("a zone")
    };
    let keys = [key("www.example.org", RecordType::A), key("www.example.org", RecordType::Aaaa)];
    let records =
        cloudflare.list_records(&direct, RecordFilter::Keys(&keys)).await.expect("two lists");
    assert_eq!(chain.tap.take_objections(), [] as [String; 0]);

    assert_eq!(cloudflare.apply(&direct, &[content(&records[0], "192.0.2.2")]).await, [Ok(())]);
    let both = [content(&records[0], "192.0.2.3"), content(&records[1], "2001:db8::3")];
    assert_eq!(cloudflare.apply(&direct, &both).await, [Ok(()), Ok(())]);
    let violations = chain.tap.take_objections();
    assert_eq!(violations.len(), 2, "{violations:#?}");
    assert!(violations.iter().all(|line| line.contains("UNPROCESSABLE_ENTITY")), "{violations:#?}");
    assert_eq!(chain.fake.contents("example.org", "www.example.org", "A"), ["192.0.2.3"]);
    assert_eq!(chain.fake.contents("example.org", "www.example.org", "AAAA"), ["2001:db8::3"]);
}
