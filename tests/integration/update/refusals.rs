//! Refusals that may end by themselves, tested with the real binary: when updates are tried again.

use crate::support::daemon::{Daemon, Start};
use crate::support::lab::Lab;
use crate::support::state::pass_time;
use dynflare_testkit::cloudflare::{FakeZone, RequestFilter, ScriptedFailure};
use dynflare_testkit::harness::TestOutput;
use dynflare_testkit::http_server::{TestHttpServer, handler, reply};
use rustix::process::Signal;
use serde_json::{Value, json};
use std::fs;
use std::path::Path;
use std::sync::{Arc, Mutex, MutexGuard};

const HOUR: u64 = 60 * 60;

const DUCK_DNS: &str =
    "records = [\"duckdns:duckdns.org:A:home\", \"duckdns:duckdns.org:A:office\"]";

/// A provider with the protocol of Duck DNS.
struct Provider {
    account: Arc<Mutex<Account>>,
    server: TestHttpServer,
}

#[derive(Default)]
struct Account {
    /// The names that are refused, with every request that contains them.
    refused: &'static [&'static str],
    /// The status and text of all responses, if the provider does not follow its protocol.
    response: Option<(u16, &'static str)>,
    /// The names in each request.
    requests: Vec<String>,
}

impl Provider {
    async fn start() -> Self {
        let account = Arc::new(Mutex::new(Account::default()));
        let shared = Arc::clone(&account);
        let server = TestHttpServer::http(handler(move |request| {
            let query = request.uri().query().unwrap_or_default();
            let value = |key: &str| {
                query.split('&').find_map(|pair| pair.strip_prefix(key)).unwrap_or_default()
            };
            let (names, mut account) = (value("domains="), shared.lock().expect("no panic"));
            account.requests.push(names.to_owned());
            std::future::ready(match account.response {
                Some((status, text)) => reply(status, text),
                None if names.split(',').any(|name| account.refused.contains(&name)) => {
                    reply(200, "KO")
                }
                None => reply(200, format!("OK\n{}\n\nUPDATED", value("ip="))),
            })
        }))
        .await;
        Self { account, server }
    }

    fn account(&self) -> MutexGuard<'_, Account> {
        self.account.lock().expect("no panic")
    }

    fn take_requests(&self) -> Vec<String> {
        std::mem::take(&mut self.account().requests)
    }

    /// The settings with this provider as the account of `id`.
    fn settings(&self, records: &str, id: &str, credentials: &str) -> String {
        format!(
            "{records}\nconfirm = false\nproviders.{id} = {{ base_url = {:?}, {credentials} }}",
            self.server.base()
        )
    }

    fn duck_dns(&self) -> String {
        self.settings(DUCK_DNS, "duckdns", "token = \"token of the test\"")
    }
}

async fn update(lab: &Lab, settings: &str) -> TestOutput {
    lab.run(settings, &[]).await
}

fn change_address(lab: &Lab, address: &str) {
    (0..5).for_each(|source| lab.say(source, address));
}

fn edit_state(directory: &Path, edit: impl FnOnce(&mut Value)) {
    let path = directory.join("memory.json");
    let mut state = serde_json::from_slice(&fs::read(&path).expect("a saved state")).expect("JSON");
    edit(&mut state);
    fs::write(path, state.to_string()).expect("the file can be written");
}

/// Runs an update at each of these intervals, and returns the times at which a request was sent.
async fn retry_times(
    lab: &Lab,
    provider: &Provider,
    settings: &str,
    (interval, runs): (u64, u64),
) -> Vec<u64> {
    provider.take_requests();
    let mut times = Vec::new();
    for run in 1..=runs {
        pass_time(&lab.folder.path().join("state"), interval);
        update(lab, settings).await.exits(1);
        times.extend((!provider.take_requests().is_empty()).then_some(run * interval));
    }
    times
}

/// A lab in which both names were updated, and whose address has changed since.
async fn after_change() -> (Lab, Provider) {
    let (lab, provider) = (Lab::new().await, Provider::start().await);
    update(&lab, &provider.duck_dns()).await.exits(0);
    assert_eq!(provider.take_requests(), ["home,office"]);
    change_address(&lab, "203.0.113.8");
    (lab, provider)
}

#[dynflare_testkit::test]
async fn a_deleted_name_does_not_stop_the_others() {
    let (lab, provider) = after_change().await;
    provider.account().refused = &["home"];
    let ran = update(&lab, &provider.duck_dns()).await.exits(1);
    assert_eq!(provider.take_requests(), ["home,office", "home", "office"]);
    assert!(ran.stdout.contains("office.duckdns.org A: 203.0.113.7 -> 203.0.113.8"), "{ran:?}");
    assert!(ran.stderr.contains("cannot update home.duckdns.org A"), "{ran:?}");
    assert!(ran.stderr.contains("the credentials or the hostname (HTTP 200 \"KO\")"), "{ran:?}");
    assert!(ran.stderr.contains("hint: check the hostname in your account"), "{ran:?}");
    change_address(&lab, "203.0.113.9");
    update(&lab, &provider.duck_dns()).await.exits(1);
    assert_eq!(provider.take_requests(), ["office", "home"], "a new address does not wait");
    update(&lab, &provider.duck_dns()).await.exits(1);
    assert_eq!(provider.take_requests(), [""; 0]);
}

#[dynflare_testkit::test]
async fn an_unexplained_refusal_is_retried_soon_and_then_hourly() {
    let (lab, provider) = after_change().await;
    let settings = provider.duck_dns();
    provider.account().response = Some((200, "KO"));
    update(&lab, &settings).await.exits(1);
    let times = retry_times(&lab, &provider, &settings, (1_000, 12)).await;
    // The runs themselves take some seconds, so an interval can be one run longer.
    assert!(times.starts_with(&[1_000]) && times.len() >= 4 && times.len() <= 5, "{times:?}");
    assert!(times.windows(2).all(|pair| pair[1] - pair[0] <= 4_000), "{times:?}");
    provider.account().response = None;
    pass_time(&lab.folder.path().join("state"), HOUR);
    update(&lab, &settings).await.exits(0);
    assert_eq!(provider.take_requests(), ["home,office"]);
    change_address(&lab, "203.0.113.9");
    update(&lab, &settings).await.exits(0);
}

#[dynflare_testkit::test]
async fn an_unexplained_refusal_of_new_credentials_is_retried_rarely() {
    let (lab, provider) = (Lab::new().await, Provider::start().await);
    let settings = provider.duck_dns();
    provider.account().response = Some((200, "KO"));
    update(&lab, &settings).await.exits(1);
    assert_eq!(retry_times(&lab, &provider, &settings, (1_000, 4)).await, [4_000]);
}

#[dynflare_testkit::test]
async fn an_explained_refusal_is_only_retried_if_the_credentials_have_worked() {
    let (lab, provider) = (Lab::new().await, Provider::start().await);
    let settings = |token: &str| {
        provider.settings(
            "records = [\"dynv6:example.org:A:@\"]",
            "dynv6",
            &format!("token = {token:?}"),
        )
    };
    provider.account().response = Some((200, "addresses updated"));
    update(&lab, &settings("first token")).await.exits(0);
    change_address(&lab, "203.0.113.8");
    provider.account().response = Some((401, "invalid authentication token"));
    let ran = update(&lab, &settings("first token")).await.exits(1);
    assert!(ran.stderr.contains("next attempt in 60 minutes"), "{ran:?}");
    let times = retry_times(&lab, &provider, &settings("first token"), (13 * HOUR, 3)).await;
    assert_eq!(times, [13 * HOUR, 26 * HOUR, 39 * HOUR]);
    assert_eq!(
        retry_times(&lab, &provider, &settings("first token"), (5 * HOUR, 3)).await,
        [15 * HOUR]
    );
    let ran = update(&lab, &settings("other token")).await.exits(1);
    assert!(ran.stderr.contains("no further attempt until you fix this"), "{ran:?}");
    assert_eq!(
        retry_times(&lab, &provider, &settings("other token"), (500 * HOUR, 1)).await,
        [0_u64; 0]
    );
}

#[dynflare_testkit::test]
async fn the_errors_of_dyndns2_are_not_retried_although_the_credentials_have_worked() {
    for error in ["abuse", "badagent", "badauth", "nohost"] {
        let (lab, provider) = (Lab::new().await, Provider::start().await);
        let credentials = "username = \"user\", password = \"password of the test\"";
        let settings =
            provider.settings("records = [\"noip:example.org:A:home\"]", "noip", credentials);
        provider.account().response = Some((200, "good 203.0.113.7"));
        update(&lab, &settings).await.exits(0);
        change_address(&lab, "203.0.113.8");
        provider.account().response = Some((200, error));
        update(&lab, &settings).await.exits(1);
        assert!(
            retry_times(&lab, &provider, &settings, (500 * HOUR, 1)).await.is_empty(),
            "{error}"
        );
    }
}

/// Version 0.1.0 suspended the whole account after `KO`.
#[dynflare_testkit::test]
async fn a_suspension_of_an_earlier_version_is_retried() {
    let (lab, provider) = after_change().await;
    let state = lab.folder.path().join("state");
    edit_state(&state, |state| {
        let (accepted, sent) = (&state["places"][0]["taken_by"], &state["places"][0]["sent"]);
        state["stops"] = json!([{
            "account": "duckdns", "class": "denied", "what": "the credentials were rejected",
            "said": "KO",
            "since": sent["at"], "salt": accepted["salt"], "mark": accepted["mark"],
        }]);
    });
    provider.account().refused = &["home"];
    update(&lab, &provider.duck_dns()).await.exits(1);
    assert_eq!(provider.take_requests(), ["home,office", "home", "office"]);
    change_address(&lab, "203.0.113.9");
    update(&lab, &provider.duck_dns()).await.exits(1);
    assert_eq!(provider.take_requests(), ["office", "home"], "the account is not suspended");
}

/// The seconds until the next attempt, according to the daemon's status.
async fn seconds_until_next_attempt(daemon: &Daemon) -> u64 {
    daemon.shows("next attempt in").await;
    let json = daemon.asked(&["status", "--json"]).await.stdout;
    let report: Value = serde_json::from_str(&json).expect("JSON");
    let status = report.get("status").unwrap_or(&report);

    let mut records = status["records"].as_array().expect("records").iter();
    let next = records.find_map(|record| record["next_try"].as_u64()).expect("a next attempt");
    next - status["at"].as_u64().expect("a time")
}

#[dynflare_testkit::test]
async fn the_daemon_continues_the_wait_of_an_earlier_run_and_retries_at_its_end() {
    let (lab, provider) = after_change().await;
    provider.account().response = Some((200, "KO"));
    update(&lab, &provider.duck_dns()).await.exits(1);
    provider.account().response = None;

    let state = Daemon::state(&lab);
    fs::rename(lab.folder.path().join("state"), &state).expect("the test owns the folder");
    pass_time(&state, 116);

    let config = lab.config(&format!("sentinel = \"off\"\n{}", provider.duck_dns()));
    let mut daemon = Daemon::start_in(lab, &Start { config: &config, ..Start::default() });
    daemon.says("203.0.113.7 -> 203.0.113.8").await;
    daemon.stop().await;
}

/// A daemon whose first request fails.
async fn daemon_after(failure: ScriptedFailure) -> Daemon {
    let lab = Lab::new().await;
    lab.cloudflare.add_zone(FakeZone::new("example.org"));
    lab.cloudflare.fail_next(RequestFilter::Read, failure);

    let record = "records = [\"cloudflare:example.org:A:home\"]";
    let config = lab.config(&format!("sentinel = \"off\"\n{record}"));
    Daemon::start_in(lab, &Start { config: &config, ..Start::default() })
}

#[dynflare_testkit::test]
async fn a_block_at_the_start_of_the_daemon_has_an_end() {
    let daemon = daemon_after(ScriptedFailure::html(403, "error code: 1006")).await;
    assert!((1..=120).contains(&seconds_until_next_attempt(&daemon).await));
    daemon.stop().await;
}

#[dynflare_testkit::test]
async fn a_kick_sends_nothing_while_the_provider_has_asked_to_wait() {
    let limit = ScriptedFailure::RateLimited { retry_after: Some(1_800) };
    let mut daemon = Daemon::start(&[]).await;
    daemon.says("created 203.0.113.7").await;
    daemon.has_verified_token().await;
    daemon.lab.cloudflare.fail_next(RequestFilter::Read, limit);
    daemon.signal(Signal::USR1);
    assert!((1_700..=1_802).contains(&seconds_until_next_attempt(&daemon).await));

    daemon.lab.cloudflare.clear_log();
    change_address(&daemon.lab, "203.0.113.8");
    daemon.signal(Signal::USR1);
    let status = daemon.shows("203.0.113.8").await;
    assert!(status.contains("too many requests") && !status.contains("up to date"), "{status}");
    assert_eq!(daemon.lab.cloudflare.log(), []);
    daemon.stop().await;
}

#[dynflare_testkit::test]
async fn the_daemon_soon_repeats_a_single_refused_request_of_a_token_that_has_worked() {
    let mut daemon = Daemon::start(&["--json"]).await;
    daemon.says("\"outcome\":\"changed\"").await;
    let refusal = ScriptedFailure::refusal(403, 10000, "Authentication error");
    daemon.lab.cloudflare.fail_next(RequestFilter::Write, refusal);
    change_address(&daemon.lab, "203.0.113.8");
    daemon.signal(Signal::USR1);
    daemon.says("\"class\":\"denied\"").await;
    // The usual delay after a refusal is longer than the time limit for a message.
    daemon.says("\"outcome\":\"changed\"").await;
    assert_eq!(
        daemon.lab.cloudflare.contents("example.org", "home.example.org", "A"),
        ["203.0.113.8"]
    );
    daemon.stop().await;
}

#[dynflare_testkit::test]
async fn the_daemon_tries_again_after_a_block_of_its_address() {
    let mut daemon = Daemon::start(&["--json"]).await;
    daemon.says("\"outcome\":\"changed\"").await;
    daemon.has_verified_token().await;
    daemon
        .lab
        .cloudflare
        .fail_next(RequestFilter::Read, ScriptedFailure::html(403, "error code: 1020"));
    daemon.signal(Signal::USR1);
    daemon.says("\"class\":\"barred\"").await;
    change_address(&daemon.lab, "203.0.113.8");
    daemon.signal(Signal::USR1);
    daemon.says("\"outcome\":\"changed\"").await;
    assert_eq!(
        daemon.lab.cloudflare.contents("example.org", "home.example.org", "A"),
        ["203.0.113.8"]
    );
    daemon.stop().await;
}
