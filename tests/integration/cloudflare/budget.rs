//! The request budget of a credential, which all adapters with this credential share. The clock is
//! paused and advances only when a test moves it.

use crate::cloudflare::fixture::{Setting, TOKEN, create, key, name};
use dynflare_core::fault::{Fault, FaultClass};
use dynflare_core::record::RecordType;
use dynflare_net::secret::Secret;
use dynflare_net::{Network, NetworkSettings};
use dynflare_provider::cloudflare::{Cloudflare, CloudflareCredential, CloudflareSettings};
use dynflare_provider::{ProviderZone, RecordAdapter, RecordFilter, RequestBudgets};
use dynflare_testkit::cloudflare::{FakePermissions, RequestFilter, ScriptedFailure};
use std::time::Duration;
use tokio::time::Instant;

const ANOTHER: &str = "cfut_another0000000000000000000000000000012345678";

/// Pauses the clock completely. Without a busy task, tokio would advance it whenever all tasks wait
/// for a socket.
fn stop_the_clock() {
    tokio::time::pause();
    tokio::spawn(async {
        loop {
            tokio::task::yield_now().await;
        }
    });
}

fn adapter(setting: &Setting, token: &str, budgets: &RequestBudgets) -> Cloudflare {
    let base = format!("{}/client/v4", setting.base()).parse().expect("a loopback URL");
    let credential = CloudflareCredential::Token(Secret::new(token));
    Cloudflare::new(
        CloudflareSettings { base, credential },
        &Network::new(NetworkSettings::default()),
        budgets,
    )
}

async fn read(cloudflare: &Cloudflare, zone: &ProviderZone) -> Result<(), Fault> {
    let keys = [key("www.example.org", RecordType::A)];
    cloudflare.list_records(zone, RecordFilter::Keys(&keys)).await.map(drop)
}

async fn locate(cloudflare: &Cloudflare) -> ProviderZone {
    let name = name("example.org");
    cloudflare.find_zone(Some(&name), &name).await.expect("the zone is there")
}

/// The waiting time reported for a request that was not sent.
fn wait(fault: &Fault) -> Duration {
    assert_eq!(fault.class, FaultClass::RateLimited, "{fault}");
    fault.retry_after.expect("the error contains the waiting time")
}

#[dynflare_testkit::test]
async fn never_sends_more_than_1_200_requests_in_five_minutes() {
    let setting = Setting::new().await;
    stop_the_clock();
    let (start, budgets) = (Instant::now(), RequestBudgets::new());
    // Two adapters with one credential, as for two accounts or uplinks. A configuration reload adds
    // a third one.
    let mut adapters = vec![adapter(&setting, TOKEN, &budgets), adapter(&setting, TOKEN, &budgets)];
    let zone = locate(&adapters[0]).await;
    let mut sent = vec![start.elapsed()];
    let mut waited = Vec::new();
    while sent.len() < 1_300 {
        if sent.len() == 700 {
            adapters.push(adapter(&setting, TOKEN, &budgets));
        }
        let turn = sent.len() % adapters.len();
        match read(&adapters[turn], &zone).await {
            Ok(()) => sent.push(start.elapsed()),
            Err(fault) => {
                let wait = wait(&fault);
                waited.push(wait);
                tokio::time::advance(wait).await;
            }
        }
        tokio::time::advance(Duration::from_millis(50)).await;
    }
    assert_eq!(setting.fake.log().len(), 1_300, "requests over the budget were not sent");
    for window in sent.windows(1_201) {
        assert!(window[1_200].abs_diff(window[0]) >= Duration::from_secs(300));
    }
    // 1,100 reads take 55 s. The first of them leaves the window after 310 s.
    assert_eq!(waited.len(), 1, "{waited:?}");
    assert!(waited[0].abs_diff(Duration::from_secs(255)) < Duration::from_secs(1), "{waited:?}");
}

#[dynflare_testkit::test]
async fn a_write_is_possible_after_reads_have_used_their_share() {
    let setting = Setting::new().await;
    stop_the_clock();
    let cloudflare = adapter(&setting, TOKEN, &RequestBudgets::new());
    let zone = locate(&cloudflare).await;
    while read(&cloudflare, &zone).await.is_ok() {}
    let fault = read(&cloudflare, &zone).await.expect_err("the budget is used up");
    assert_eq!(
        fault.what,
        "nothing was sent, because the limit of 1,200 requests in five minutes is reached"
    );
    let before = setting.fake.log().len();
    assert_eq!(before, 1_100);
    let outcome =
        cloudflare.apply(&zone, &[create("www.example.org", "192.0.2.1")]).await.remove(0);
    outcome.expect("writes may use the reserved requests");
    assert_eq!(setting.fake.writes().len(), 1);
}

#[dynflare_testkit::test]
async fn after_429_a_credential_waits_as_requested_and_others_continue() {
    let setting = Setting::new().await;
    setting.fake.add_token(ANOTHER, FakePermissions::all());
    stop_the_clock();
    let budgets = RequestBudgets::new();
    let (one, two) = (adapter(&setting, TOKEN, &budgets), adapter(&setting, TOKEN, &budgets));
    let other = adapter(&setting, ANOTHER, &budgets);
    let zone = locate(&one).await;
    setting.fake.clear_log();
    setting
        .fake
        .fail_next(RequestFilter::Any, ScriptedFailure::RateLimited { retry_after: Some(37) });
    assert_eq!(wait(&read(&one, &zone).await.expect_err("scripted")), Duration::from_secs(37));
    for _ in 0..37 {
        let fault = read(&two, &zone).await.expect_err("the credential has to wait");
        assert_eq!(
            fault.what,
            "nothing was sent, because Cloudflare has paused requests with this token"
        );
        let write = one.apply(&zone, &[create("www.example.org", "192.0.2.1")]).await.remove(0);
        assert_eq!(write.expect_err("the credential has to wait").class, FaultClass::RateLimited);
        assert!(wait(&fault) > Duration::ZERO);
        tokio::time::advance(Duration::from_millis(999)).await;
    }
    assert_eq!(setting.fake.log().len(), 1, "no request was sent earlier");
    read(&other, &zone).await.expect("another credential is unaffected");
    let rest = wait(&read(&two, &zone).await.expect_err("a few milliseconds are left"));
    tokio::time::advance(rest).await;
    read(&two, &zone).await.expect("requests are allowed again");
}

#[dynflare_testkit::test]
async fn the_five_minute_block_also_applies_to_adapters_created_by_a_reload() {
    let setting = Setting::new().await;
    stop_the_clock();
    let budgets = RequestBudgets::new();
    let before = adapter(&setting, TOKEN, &budgets);
    let zone = locate(&before).await;
    setting.fake.fail_next(RequestFilter::Any, ScriptedFailure::html(429, "error code: 1015"));
    assert_eq!(wait(&read(&before, &zone).await.expect_err("blocked")), Duration::from_secs(300));
    drop(before);
    setting.fake.clear_log();
    tokio::time::advance(Duration::from_secs(299)).await;
    let after = adapter(&setting, TOKEN, &budgets);
    assert_eq!(
        wait(&read(&after, &zone).await.expect_err("the credential has to wait")),
        Duration::from_secs(1)
    );
    assert!(setting.fake.log().is_empty(), "no request was sent earlier");
    tokio::time::advance(Duration::from_secs(1)).await;
    read(&after, &zone).await.expect("requests are allowed again");
}
