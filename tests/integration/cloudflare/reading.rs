//! Reading records from Cloudflare: the number of requests and the results.

use crate::cloudflare::fixture::{Setting, key};
use dynflare_core::record::{RecordType, RrSetKey};
use dynflare_provider::{RecordAdapter, RecordFilter};
use dynflare_testkit::cloudflare::{FakeRecord, RequestFilter, ScriptedFailure};

fn paths(setting: &Setting) -> Vec<String> {
    let mut paths: Vec<String> = setting
        .fake
        .log()
        .into_iter()
        .map(|seen| seen.path.split_once('?').expect("a query").1.to_owned())
        .collect();
    paths.sort();
    paths
}

async fn keys_at(setting: &Setting, keys: &[RrSetKey]) -> Vec<String> {
    let zone = setting.zone().await;
    let records =
        setting.cloudflare.list_records(&zone, RecordFilter::Keys(keys)).await.expect("a list");
    let mut shown: Vec<String> =
        records.iter().map(|record| format!("{} {}", record.key, record.content)).collect();
    shown.sort();
    shown
}

#[dynflare_testkit::test]
async fn reads_all_keys_of_a_name_with_one_request() {
    let setting = Setting::new().await;
    setting.fake.add_record("example.org", FakeRecord::new("A", "www.example.org", "192.0.2.1"));
    setting
        .fake
        .add_record("example.org", FakeRecord::new("AAAA", "www.example.org", "2001:DB8::0:1"));
    setting.fake.add_record("example.org", FakeRecord::new("A", "mail.example.org", "192.0.2.2"));
    let shown = keys_at(&setting, &[key("www.example.org", RecordType::A)]).await;
    assert_eq!(shown, ["www.example.org A 192.0.2.1"]);
    assert_eq!(paths(&setting), ["name.exact=www.example.org&page=1&per_page=100"]);

    let both = [key("www.example.org", RecordType::A), key("www.example.org", RecordType::Aaaa)];
    let shown = keys_at(&setting, &both).await;
    assert_eq!(shown, ["www.example.org A 192.0.2.1", "www.example.org AAAA 2001:db8::1"]);
    assert_eq!(paths(&setting), ["name.exact=www.example.org&page=1&per_page=100"]);
}

#[dynflare_testkit::test]
async fn reads_many_keys_of_a_zone_with_one_request() {
    let setting = Setting::new().await;
    let names: Vec<String> = (0..20).map(|number| format!("host{number}.example.org")).collect();
    for at in &names {
        setting.fake.add_record("example.org", FakeRecord::new("A", at, "192.0.2.1"));
    }
    setting
        .fake
        .add_record("example.org", FakeRecord::new("TXT", "host1.example.org", "\"kept apart\""));
    setting
        .fake
        .add_record("example.org", FakeRecord::new("MX", "example.org", "mail.example.org"));
    let keys: Vec<RrSetKey> = names.iter().map(|at| key(at, RecordType::A)).collect();
    assert_eq!(keys_at(&setting, &keys).await.len(), 20);
    assert_eq!(paths(&setting), ["page=1&per_page=5000"]);
}

#[dynflare_testkit::test]
async fn reading_a_name_or_the_whole_zone_returns_a_conflicting_cname() {
    let setting = Setting::new().await;
    setting.fake.add_record(
        "example.org",
        FakeRecord::new("CNAME", "a.example.org", "elsewhere.example.com"),
    );
    setting.fake.add_record(
        "example.org",
        FakeRecord::new("CNAME", "other.example.org", "elsewhere.example.com"),
    );
    let keys = ["a", "b", "c"].map(|label| key(&format!("{label}.example.org"), RecordType::A));
    assert_eq!(keys_at(&setting, &keys).await, ["a.example.org CNAME elsewhere.example.com"]);
    assert_eq!(keys_at(&setting, &keys[..1]).await, ["a.example.org CNAME elsewhere.example.com"]);
}

/// The clock is paused, because the fake can need longer for 10,000 records than a request may take.
#[dynflare_testkit::test(start_paused)]
async fn reads_all_pages_of_a_name_and_of_a_zone() {
    let setting = Setting::new().await;
    for number in 1..=101 {
        let address = format!("192.0.2.{number}");
        setting.fake.add_record("example.org", FakeRecord::new("A", "www.example.org", &address));
    }
    assert_eq!(keys_at(&setting, &[key("www.example.org", RecordType::A)]).await.len(), 101);
    assert_eq!(setting.fake.log().len(), 2);

    for number in 0..10_000 {
        let at = format!("host{number}.example.org");
        setting.fake.add_record("example.org", FakeRecord::new("A", &at, "192.0.2.1"));
    }
    let zone = setting.zone().await;
    let all = setting.cloudflare.list_records(&zone, RecordFilter::All).await.expect("a list");
    assert_eq!(all.len(), 10_101);
    assert_eq!(setting.fake.log().len(), 3);
}

#[dynflare_testkit::test]
async fn requests_a_wildcard_and_the_apex_by_their_names() {
    let setting = Setting::new().await;
    setting.fake.add_record("example.org", FakeRecord::new("A", "*.example.org", "192.0.2.1"));
    setting.fake.add_record("example.org", FakeRecord::new("A", "example.org", "192.0.2.2"));
    let keys = [key("*.example.org", RecordType::A), key("Example.ORG.", RecordType::A)];
    assert_eq!(
        keys_at(&setting, &keys).await,
        ["*.example.org A 192.0.2.1", "example.org A 192.0.2.2"]
    );
}

#[dynflare_testkit::test]
async fn a_list_that_changes_between_pages_is_an_error() {
    let setting = Setting::new().await;
    for number in 1..=101 {
        let address = format!("192.0.2.{number}");
        setting.fake.add_record("example.org", FakeRecord::new("A", "www.example.org", &address));
    }
    let zone = setting.zone().await;
    let info =
        r#""result_info":{"page":1,"per_page":100,"count":0,"total_count":250,"total_pages":3}"#;
    let body = format!(r#"{{"result":[],"success":true,"errors":[],"messages":[],{info}}}"#);
    setting.fake.fail_next(RequestFilter::Read, ScriptedFailure::json(200, body));
    let keys = [key("www.example.org", RecordType::A)];
    let fault = setting
        .cloudflare
        .list_records(&zone, RecordFilter::Keys(&keys))
        .await
        .expect_err("not the whole list");
    assert_eq!(fault.to_string(), "the list changed while it was read");
}

#[dynflare_testkit::test]
async fn uses_a_connection_that_was_opened_in_advance() {
    let setting = Setting::new().await;
    setting.cloudflare.preconnect().await;
    setting.zone().await;
    assert_eq!(setting.accepted(), 1);
}

#[dynflare_testkit::test]
async fn reading_sends_only_get_requests() {
    let setting = Setting::new().await;
    let zone = setting.zone().await;
    setting.cloudflare.preconnect().await;
    let keys = ["a", "b", "c"].map(|label| key(&format!("{label}.example.org"), RecordType::A));
    setting.cloudflare.list_records(&zone, RecordFilter::Keys(&keys)).await.expect("a list");
    setting.cloudflare.list_records(&zone, RecordFilter::Keys(&keys[..1])).await.expect("a list");
    setting.cloudflare.list_records(&zone, RecordFilter::All).await.expect("a list");
    assert_eq!(setting.fake.log().len(), 3);
    assert_eq!(setting.fake.writes(), []);
}

#[dynflare_testkit::test]
async fn refuses_a_list_with_an_absurd_number_of_pages() {
    let setting = Setting::new().await;
    let zone = setting.zone().await;
    let body = r#"{"success":true,"errors":[],"messages":[],"result":[],
        "result_info":{"page":1,"per_page":1,"count":0,"total_count":18446744073709551615}}"#;
    setting.fake.fail_next(RequestFilter::Read, ScriptedFailure::json(200, body));
    let fault =
        setting.cloudflare.list_records(&zone, RecordFilter::All).await.expect_err("refused");
    assert_eq!(fault.what, "the list of the API has too many pages: 18446744073709551615");
    assert_eq!(setting.fake.log().len(), 1);
}
