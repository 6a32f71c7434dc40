//! How the Cloudflare adapter classifies and reports failures.

use crate::cloudflare::fixture::{Setting, TOKEN, create, key, name, update};
use dynflare_core::fault::{Fault, FaultClass};
use dynflare_core::record::RecordType;
use dynflare_net::secret::Secret;
use dynflare_provider::cloudflare::CloudflareCredential;
use dynflare_provider::{RecordAdapter, RecordFilter};
use dynflare_testkit::cloudflare::{
    FakeCloudflare, FakePermissions, FakeRecord, FakeZone, RequestFilter, ScriptedFailure,
};
use dynflare_testkit::deadline::LoopDeadline;
use std::time::Duration;

async fn read(setting: &Setting, trouble: ScriptedFailure) -> Fault {
    let zone = setting.zone().await;
    setting.fake.fail_next(RequestFilter::Read, trouble);
    let keys = [key("www.example.org", RecordType::A)];
    setting.cloudflare.list_records(&zone, RecordFilter::Keys(&keys)).await.expect_err("scripted")
}

async fn write(setting: &Setting, trouble: ScriptedFailure) -> Fault {
    let zone = setting.zone().await;
    setting.fake.fail_next(RequestFilter::Write, trouble);
    let change = create("www.example.org", "192.0.2.1");
    setting.cloudflare.apply(&zone, &[change]).await.remove(0).expect_err("scripted")
}

#[dynflare_testkit::test]
async fn a_created_record_without_a_response_is_unconfirmed() {
    for trouble in [ScriptedFailure::AppliedThenSilence, ScriptedFailure::AppliedThenCut] {
        let setting = Setting::new().await;
        let zone = setting.zone().await;
        setting.fake.fail_next(RequestFilter::Write, trouble.clone());
        let change = [create("www.example.org", "192.0.2.1")];
        let patience = Box::pin(setting.cloudflare.apply(&zone, &change));
        let outcome = skip_time(&setting.fake, patience).await.remove(0);
        assert_eq!(outcome.expect_err("no answer").class, FaultClass::Unconfirmed, "{trouble:?}");
        assert_eq!(setting.fake.writes().len(), 1, "it is not repeated");
        assert_eq!(setting.fake.contents("example.org", "www.example.org", "A"), ["192.0.2.1"]);
    }
}

/// Pauses the clock once the fake has received the request, so that a timeout passes without real
/// waiting.
async fn skip_time<T>(fake: &FakeCloudflare, mut work: impl Future<Output = T> + Unpin) -> T {
    let deadline = LoopDeadline::start();
    while fake.writes().is_empty() {
        deadline.check();
        tokio::select! {
            biased;
            done = &mut work => return done,
            () = tokio::task::yield_now() => {}
        }
    }
    tokio::time::pause();
    let done = work.await;
    tokio::time::resume();
    done
}

#[dynflare_testkit::test]
async fn an_update_answered_with_500_is_unconfirmed_and_not_repeated() {
    let setting = Setting::new().await;
    let record = setting.listed(FakeRecord::new("A", "www.example.org", "192.0.2.1")).await;
    let zone = setting.zone().await;
    setting.fake.fail_next(
        RequestFilter::Write,
        ScriptedFailure::refusal(500, 1000, "Internal Server Error"),
    );
    let fault = setting
        .cloudflare
        .apply(&zone, &[update(&record, "192.0.2.2")])
        .await
        .remove(0)
        .expect_err("500");
    assert_eq!(fault.class, FaultClass::Unconfirmed);
    assert_eq!(setting.fake.writes().len(), 1);
    assert_eq!(setting.fake.contents("example.org", "www.example.org", "A"), ["192.0.2.1"]);
}

#[dynflare_testkit::test]
async fn every_change_of_a_batch_without_a_response_is_unconfirmed_and_not_repeated() {
    let setting = Setting::new().await;
    let zone = setting.zone().await;
    setting.fake.fail_next(RequestFilter::Write, ScriptedFailure::AppliedThenCut);
    let changes = [create("a.example.org", "192.0.2.1"), create("b.example.org", "192.0.2.1")];
    let outcomes = setting.cloudflare.apply(&zone, &changes).await;
    for outcome in outcomes {
        assert_eq!(outcome.expect_err("no answer").class, FaultClass::Unconfirmed);
    }
    assert_eq!(setting.fake.writes().len(), 1);
}

#[dynflare_testkit::test]
async fn sends_no_further_changes_after_one_without_a_response() {
    let setting = Setting::new().await;
    let zone = setting.zone().await;
    setting.fake.refuse_batches();
    setting.fake.fail_next(
        RequestFilter::Write,
        ScriptedFailure::refusal(405, 7001, "Method POST not available for that URI."),
    );
    setting.fake.fail_next(
        RequestFilter::Write,
        ScriptedFailure::html(520, "<p>Web server returned an unknown error</p>"),
    );
    let at_one_name: Vec<_> =
        (1..=3).map(|number| create("www.example.org", &format!("192.0.2.{number}"))).collect();
    let outcomes = setting.cloudflare.apply(&zone, &at_one_name).await;
    let classes: Vec<_> =
        outcomes.into_iter().map(|outcome| outcome.expect_err("520").class).collect();
    assert_eq!(
        classes,
        [FaultClass::Unconfirmed, FaultClass::Unavailable, FaultClass::Unavailable]
    );
    assert_eq!(setting.fake.writes().len(), 2);
}

#[dynflare_testkit::test]
async fn repeats_a_request_after_a_short_retry_after() {
    let setting = Setting::new().await;
    let zone = setting.zone().await;
    setting
        .fake
        .fail_next(RequestFilter::Write, ScriptedFailure::RateLimited { retry_after: Some(0) });
    let outcomes = setting.cloudflare.apply(&zone, &[create("www.example.org", "192.0.2.1")]).await;
    assert_eq!(outcomes, [Ok(())]);
    assert_eq!(setting.fake.contents("example.org", "www.example.org", "A"), ["192.0.2.1"]);
}

#[dynflare_testkit::test]
async fn reports_the_wait_of_a_rate_limit_and_sends_nothing_more() {
    let setting = Setting::new().await;
    let fault = read(&setting, ScriptedFailure::RateLimited { retry_after: Some(37) }).await;
    assert_eq!(
        (fault.class, fault.retry_after),
        (FaultClass::RateLimited, Some(Duration::from_secs(37)))
    );
    assert_eq!(fault.status.as_deref(), Some("HTTP 429, 971"));

    let setting = Setting::new().await;
    let zone = setting.zone().await;
    setting.fake.refuse_batches();
    setting.fake.fail_next(
        RequestFilter::Write,
        ScriptedFailure::refusal(405, 7001, "Method POST not available for that URI."),
    );
    setting
        .fake
        .fail_next(RequestFilter::Write, ScriptedFailure::RateLimited { retry_after: None });
    let at_one_name: Vec<_> =
        (1..=9).map(|number| create("www.example.org", &format!("192.0.2.{number}"))).collect();
    let outcomes = setting.cloudflare.apply(&zone, &at_one_name).await;
    for outcome in outcomes {
        let fault = outcome.expect_err("limited");
        assert_eq!(
            (fault.class, fault.retry_after),
            (FaultClass::RateLimited, Some(Duration::from_secs(240)))
        );
    }
    assert_eq!(setting.fake.writes().len(), 2, "the batch and one single change");
}

#[dynflare_testkit::test]
async fn does_not_repeat_a_request_with_refused_credentials() {
    let setting = Setting::with(FakePermissions::all().read_only()).await;
    let zone = setting.zone().await;
    let changes: Vec<_> =
        (0..20).map(|number| create(&format!("host{number}.example.org"), "192.0.2.1")).collect();
    for outcome in setting.cloudflare.apply(&zone, &changes).await {
        let fault = outcome.expect_err("read only");
        assert_eq!(fault.class, FaultClass::Denied);
        assert_eq!(
            fault.hint.as_deref(),
            Some(
                "give the token the permission Zone.DNS:Edit on example.org \
                 (https://dash.cloudflare.com/profile/api-tokens)"
            )
        );
    }
    assert_eq!(setting.fake.writes().len(), 1);
}

#[dynflare_testkit::test]
async fn explains_the_address_filter_of_a_token() {
    let setting = Setting::with(FakePermissions::all().refused_from("203.0.113.7")).await;
    let zone = name("example.org");
    let fault = setting.cloudflare.find_zone(Some(&zone), &zone).await.expect_err("filtered");
    assert_eq!(
        fault.to_string(),
        "the token is not allowed from this machine's IP address (HTTP 403, 9109 \"Cannot use the \
         access token from location: 203.0.113.7\")"
    );
    assert!(
        fault.hint.is_some_and(
            |hint| hint.starts_with("remove the client IP address filter of the token")
        )
    );
}

#[dynflare_testkit::test]
async fn an_account_token_works_without_verification() {
    let setting = Setting::with(FakePermissions::all().account_owned()).await;
    setting.apply(create("www.example.org", "192.0.2.1")).await.expect("the record is created");
    assert!(
        setting.fake.log().iter().all(|seen| !seen.path.contains("verify")),
        "the verification endpoint is never used"
    );
}

#[dynflare_testkit::test]
async fn a_global_key_works_with_its_email_address_and_a_wrong_one_is_reported() {
    let fake = FakeCloudflare::new();
    fake.add_zone(FakeZone::new("example.org"));
    let (email, good) = ("someone@example.org", "0123456789abcdef0123456789abcdef01234");
    fake.global_key(email, good, FakePermissions::all());
    let key = |key: &str| CloudflareCredential::GlobalKey {
        email: email.to_owned(),
        key: Secret::new(key),
    };
    let setting = Setting::around(fake, key(good)).await;
    setting.apply(create("www.example.org", "192.0.2.1")).await.expect("the record is created");

    let zone = name("example.org");
    let wrong = setting.another(key("9123456789abcdef0123456789abcdef01234"));
    let fault = wrong.find_zone(Some(&zone), &zone).await.expect_err("unknown pair");
    assert_eq!(fault.what, "the e-mail address and the global API key do not belong together");
    let short = setting.another(key("short"));
    let fault = short.find_zone(Some(&zone), &zone).await.expect_err("malformed");
    assert_eq!(fault.what, "the global API key has an invalid format");
    let unknown = setting.another(CloudflareCredential::Token(Secret::new("x")));
    let fault = unknown.find_zone(Some(&zone), &zone).await.expect_err("malformed");
    assert_eq!(fault.what, "the token has an invalid format");
}

#[dynflare_testkit::test]
async fn no_error_contains_the_credential() {
    let setting = Setting::new().await;
    let body = format!("<html>you sent {TOKEN}</html>");
    let faults = [
        read(&setting, ScriptedFailure::html(200, body.clone())).await,
        read(&setting, ScriptedFailure::html(503, body.clone())).await,
        write(&setting, ScriptedFailure::html(403, body)).await,
        write(&setting, ScriptedFailure::refusal(400, 6003, &format!("bad {TOKEN}"))).await,
        read(
            &setting,
            ScriptedFailure::json(
                200,
                format!(r#"{{"success":true,"errors":[],"result":"{TOKEN}"}}"#),
            ),
        )
        .await,
        read(
            &setting,
            ScriptedFailure::refusal(403, 9109, &format!("Invalid access token {TOKEN}")),
        )
        .await,
    ];
    for fault in faults {
        let shown = format!("{fault} {fault:?}");
        assert!(!shown.contains(TOKEN) && !shown.contains("Sn3lZ"), "{shown}");
    }
}

#[dynflare_testkit::test]
async fn describes_every_kind_of_invalid_response() {
    let setting = Setting::new().await;
    for (trouble, class, text) in [
        (
            ScriptedFailure::html(200, "<p>Log in</p>"),
            FaultClass::Unexpected,
            "the response is text/html; charset=UTF-8 and does not come from the API (HTTP 200 \
             \"Log in\")",
        ),
        (
            ScriptedFailure::html(403, "error code: 1006"),
            FaultClass::Barred,
            "Cloudflare blocks all requests from this machine's IP address (HTTP 403, error 1006 \
             \"error code: 1006\")",
        ),
        (
            ScriptedFailure::html(502, "<h1>Bad gateway</h1>"),
            FaultClass::Unavailable,
            "Cloudflare is temporarily unavailable (HTTP 502 \"Bad gateway\")",
        ),
        (
            ScriptedFailure::json(200, "[]"),
            FaultClass::Unexpected,
            "unexpected response from Cloudflare: it is JSON without `success` and `result` (HTTP \
             200)",
        ),
        (
            ScriptedFailure::json(200, r#"{"success":false,"errors":[],"result":null}"#),
            FaultClass::Unexpected,
            "Cloudflare reported neither success nor an error (HTTP 200)",
        ),
        (
            ScriptedFailure::json(200, r#"{"success":true,"errors":[],"result":null}"#),
            FaultClass::Unexpected,
            "unexpected response from Cloudflare: the list is missing",
        ),
        (
            ScriptedFailure::json(200, r#"{"success":true}"#),
            FaultClass::Unexpected,
            "unexpected response from Cloudflare: the list is missing",
        ),
        (
            ScriptedFailure::json(200, r#"{"success":true,"errors":[],"result":[{"id":7}]}"#),
            FaultClass::Unexpected,
            "unexpected response from Cloudflare: invalid type: integer `7`, expected a string at \
             line 1 column 45 (HTTP 200)",
        ),
    ] {
        let fault = read(&setting, trouble).await;
        assert_eq!((fault.class, fault.to_string().as_str()), (class, text));
    }
    // The client repeats a read once if a persistent connection closes.
    setting.fake.fail_next(RequestFilter::Read, ScriptedFailure::Cut);
    assert_eq!(read(&setting, ScriptedFailure::Cut).await.class, FaultClass::Unavailable);
}

#[dynflare_testkit::test]
async fn a_write_with_an_invalid_response_is_unconfirmed() {
    let setting = Setting::new().await;
    for trouble in [
        ScriptedFailure::Cut,
        ScriptedFailure::html(200, "<p>Log in</p>"),
        ScriptedFailure::html(524, "<p>A timeout occurred</p>"),
        ScriptedFailure::json(200, "{}"),
        ScriptedFailure::json(200, r#"{"success":"yes"}"#),
        ScriptedFailure::json(200, r#"{"success":false,"errors":[]}"#),
    ] {
        assert_eq!(
            write(&setting, trouble.clone()).await.class,
            FaultClass::Unconfirmed,
            "{trouble:?}"
        );
    }
}

#[dynflare_testkit::test]
async fn a_top_level_domain_without_api_support_is_a_permanent_error() {
    let fake = FakeCloudflare::new();
    fake.add_token(TOKEN, FakePermissions::all());
    fake.add_zone(FakeZone::new("example.tk"));
    let setting = Setting::around(fake, CloudflareCredential::Token(Secret::new(TOKEN))).await;
    let at = name("example.tk");
    let zone = setting.cloudflare.find_zone(Some(&at), &at).await.expect("the zone can be read");
    let outcome =
        setting.cloudflare.apply(&zone, &[create("www.example.tk", "192.0.2.1")]).await.remove(0);
    let fault = outcome.expect_err("refused");
    assert_eq!(fault.class, FaultClass::Invalid);
    assert_eq!(
        fault.what,
        "Cloudflare cannot change records in zones under .cf, .ga, .gq, .ml and .tk"
    );
    assert_eq!(setting.fake.writes().len(), 1, "the request is not repeated in another form");
}

#[dynflare_testkit::test]
async fn a_response_with_too_many_values_is_not_parsed() {
    let objects = "{\"a\":1},".repeat(250_000);
    let flood = ScriptedFailure::json(200, format!("{{\"success\":true,\"result\":[{objects}0]}}"));
    let setting = Setting::new().await;

    let faults = [read(&setting, flood.clone()).await, write(&setting, flood).await];

    let cause = "the response has more than 500000 JSON values".to_owned();
    assert_eq!(
        faults.map(|fault| (fault.class, fault.what)),
        [(FaultClass::Unexpected, cause.clone()), (FaultClass::Unconfirmed, cause)]
    );
}

#[dynflare_testkit::test]
async fn a_full_page_of_records_with_many_tags_is_not_too_large() {
    let fields = serde_json::json!({
        "name": "www.example.org", "type": "A", "content": "192.0.2.1", "ttl": 1,
        "proxiable": true, "proxied": false, "comment": "text", "tags": vec!["key:value"; 20],
        "settings": { "ipv4_only": false, "ipv6_only": false }, "meta": {},
        "created_on": "2025-08-27T20:36:17Z", "modified_on": "2025-08-27T20:36:17Z",
        "comment_modified_on": "2025-08-27T20:36:17Z", "tags_modified_on": "2025-08-27T20:36:17Z",
    })
    .to_string();
    let records: Vec<_> =
        (0..5_000).map(|id| format!(r#"{{"id":"{id}",{}"#, &fields[1..])).collect();
    let info = r#""result_info":{"per_page":5000,"total_count":5000}"#;
    let page = format!(r#"{{"success":true,{info},"result":[{}]}}"#, records.join(","));
    let setting = Setting::new().await;
    let zone = setting.zone().await;
    setting.fake.fail_next(RequestFilter::Read, ScriptedFailure::json(200, page));

    let listed = setting.cloudflare.list_records(&zone, RecordFilter::All).await;

    assert_eq!(listed.map(|records| records.len()), Ok(5_000));
}
