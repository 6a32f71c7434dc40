//! `dynflare notify test`: output, exit codes and masked secrets. Also a daemon whose notification
//! target refuses messages or does not answer.

use crate::support::daemon::{Daemon, Start};
use crate::support::lab::Lab;
use crate::support::program::dynflare;
use dynflare_testkit::cloudflare::FakeZone;
use dynflare_testkit::folder::Folder;
use dynflare_testkit::harness::wait_for;
use dynflare_testkit::http_server::{ResponseFuture, TestHttpServer, handler, reply};
use rustix::process::Signal;
use serde_json::{Value, json};
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;
use tokio::sync::mpsc;
use tokio::time::timeout;

/// Arguments for `notify test` with this configuration.
fn arguments(folder: &Folder, file: &str, more: &[&str]) -> Vec<String> {
    use std::os::unix::fs::PermissionsExt as _;
    let path = folder.file("dynflare.toml", &format!("version = 1\n{file}"));
    std::fs::set_permissions(&path, std::fs::Permissions::from_mode(0o600))
        .expect("the test owns the file");
    let first =
        ["--config".to_owned(), path.display().to_string(), "notify".to_owned(), "test".to_owned()];
    first.into_iter().chain(more.iter().map(|word| (*word).to_owned())).collect()
}

/// A server that accepts requests to `/good` and refuses others with a message that repeats their
/// path.
async fn server() -> TestHttpServer {
    TestHttpServer::http(handler(|request: hyper::Request<hyper::body::Bytes>| async move {
        match request.uri().path() {
            "/good" => reply(204, ""),
            path => reply(403, format!("no_such_hook: {path}")),
        }
    }))
    .await
}

fn targets(server: &TestHttpServer) -> String {
    let base = server.base();
    format!(
        "[notify.chat]\ntype = \"slack\"\nwebhook_url = \"{base}/s3cret-s3cret\"\n\n\
         [notify.webhook]\nwebhook_url = \"{base}/good\"\n"
    )
}

#[dynflare_testkit::test]
async fn tests_every_target_and_reports_the_cause_of_a_failure() {
    let (folder, server) = (Folder::new(), server().await);
    let ran = dynflare(arguments(&folder, &targets(&server), &[])).run().await;
    ran.exits(1).says("webhook: any HTTP endpoint accepted the test message\n").warns(
        "error: cannot notify chat (Slack)\n  cause: the server does not allow this message (HTTP \
         403 \"no_such_hook: /***\")\n  hint: check that the sender may write to this receiver, \
         and that the URL is still valid\n",
    );
}

#[dynflare_testkit::test]
async fn can_test_a_single_target_and_print_json() {
    let (folder, server) = (Folder::new(), server().await);
    let ran = dynflare(arguments(&folder, &targets(&server), &["webhook", "--json"]))
        .run()
        .await
        .exits(0);
    let result: Value = serde_json::from_str(&ran.stdout).expect("JSON");
    assert_eq!(
        result,
        json!({
            "targets": [{
                "name": "webhook", "type": "webhook", "delivered": true, "class": null,
                "cause": null, "hint": null,
                "retry_after_seconds": null,
            }],
            "exit": 0,
        })
    );
    let ran = dynflare(arguments(&folder, &targets(&server), &["--json"])).run().await.exits(1);
    let result: Value = serde_json::from_str(&ran.stdout).expect("JSON");
    assert_eq!((&result["targets"][0]["class"], &result["exit"]), (&json!("denied"), &json!(1)));
    assert!(!ran.stdout.contains("s3cret"), "{}", ran.stdout);
}

#[dynflare_testkit::test]
async fn an_unknown_target_and_a_configuration_without_targets_are_errors() {
    let (folder, server) = (Folder::new(), server().await);
    let ran = dynflare(arguments(&folder, &targets(&server), &["phone"])).run().await;
    ran.exits(2).warns(
        "error: unknown notification target `phone`\n  hint: the configured notification targets \
         are chat, webhook\n",
    );
    let ran = dynflare(arguments(&folder, "", &[])).run().await;
    ran.exits(2).warns(&format!(
        "error: no notification targets are configured\n  hint: add one with `dynflare notify add \
         --config {}`, which asks for a URL such as ntfy://TOPIC\n",
        folder.path().join("dynflare.toml").display()
    ));
}

#[dynflare_testkit::test]
async fn config_shows_target_settings_without_secrets() {
    let (folder, server) = (Folder::new(), server().await);
    let mut words = arguments(&folder, &targets(&server), &[]);
    words.truncate(2);
    words.push("config".to_owned());
    let ran = dynflare(words).run().await.exits(0);
    assert!(!ran.stdout.contains("s3cret"), "{}", ran.stdout);
    let row = |name: &str| {
        ran.stdout.lines().find(|line| line.starts_with(name)).unwrap_or_default().to_owned()
    };
    assert!(row("notify.chat.webhook_url").contains("***"), "{}", ran.stdout);
    assert!(row("notify.chat.type").contains("slack"), "{}", ran.stdout);
}

/// The arguments for `notify add` with a configuration that has no targets.
fn adding(folder: &Folder, url: &str) -> Vec<String> {
    let account =
        "records = [\"cloudflare:example.org:A:home\"]\nproviders.cloudflare.token = \"t\"\n";
    let mut words = arguments(folder, account, &[url]);
    "add".clone_into(&mut words[3]);
    words
}

#[dynflare_testkit::test]
async fn the_pasted_url_of_a_monitor_can_be_added() {
    let server = TestHttpServer::http(handler(|_| async { reply(200, r#"{"ok":true}"#) })).await;
    for (path, name, interval) in [
        (
            "ping/00000000-0000-4000-8000-000000000000",
            "healthchecks",
            "set the Period to 7 minutes",
        ),
        (
            "api/push/s3cret?status=up&msg=OK&ping=",
            "kuma",
            "set the Heartbeat Interval to 420 seconds",
        ),
    ] {
        let folder = Folder::new();
        let ran =
            dynflare(adding(&folder, &format!("{}/{path}", server.base()))).run().await.exits(0);
        assert!(ran.stdout.contains(&format!("target `{name}`")), "{}", ran.stdout);
        let output = format!("{}{}", ran.stdout, ran.stderr);
        assert!(
            output.contains(interval) && output.contains("longer than your cron interval"),
            "{output}"
        );
    }
}

#[dynflare_testkit::test]
async fn the_error_for_a_server_without_tls_has_the_url_that_works() {
    let (folder, server) = (Folder::new(), server().await);
    let url = format!("{}/s3cret/", server.base().replace("http:", "gotify:"));
    let ran = dynflare(adding(&folder, &url)).run().await.exits(1);
    assert!(ran.stderr.contains("write `gotify://SERVER/TOKEN?disabletls=yes`"), "{}", ran.stderr);
}

#[dynflare_testkit::test]
async fn the_example_topic_cannot_be_added_but_stays_valid_in_the_variable() {
    let (folder, server) = (Folder::new(), server().await);
    for topic in ["TOPIC", "A-SECRET-TOPIC"] {
        let url = format!("{}/{topic}?disabletls=yes", server.base().replace("http:", "ntfy:"));
        let mut words = adding(&folder, &url);
        let added = dynflare(&words).run().await.exits(2);

        words.truncate(2);
        words.push("check".to_owned());
        let checked = dynflare(words).env("DYNFLARE_NOTIFY", url).run().await.exits(0);
        for ran in [added, checked] {
            assert!(
                ran.stderr.contains("the topic is the example from the manual"),
                "{}",
                ran.stderr
            );
        }
    }
}

/// Starts a daemon that sends notifications to this server.
async fn telling(server: &TestHttpServer) -> Daemon {
    let lab = Lab::new().await;
    lab.cloudflare.add_zone(FakeZone::new("example.org"));
    let config = lab.config("records = [\"cloudflare:example.org:A:home\"]");
    let config =
        format!("{config}\n[notify.webhook]\nwebhook_url = \"{}/s3cret-s3cret\"\n", server.base());
    Daemon::start_in(lab, &Start { config: &config, ..Start::default() })
}

/// A server whose response depends on the number of earlier requests, and its request counter.
async fn counting(
    answer: impl Fn(usize) -> ResponseFuture + Send + Sync + 'static,
) -> (TestHttpServer, Arc<AtomicUsize>) {
    let count = Arc::new(AtomicUsize::new(0));
    let counter = Arc::clone(&count);
    let server =
        TestHttpServer::http(handler(move |_| answer(counter.fetch_add(1, Ordering::SeqCst))));
    (server.await, count)
}

async fn until(told: &AtomicUsize, count: usize) {
    wait_for(async || told.load(Ordering::SeqCst), |told| *told >= count).await;
}

#[dynflare_testkit::test]
async fn an_unresponsive_target_does_not_delay_updates() {
    // The server drops a request with its receiver when the daemon stops waiting for the response.
    let open_requests = tokio::sync::watch::Sender::new(());
    let requests = open_requests.clone();
    let (mute, count) = counting(move |_| {
        let request = requests.subscribe();
        Box::pin(async move {
            let _open = request;
            std::future::pending().await
        })
    })
    .await;
    let mut daemon = telling(&mute).await;
    daemon.says("created 203.0.113.7").await;
    until(&count, 1).await;

    (0..5).for_each(|source| daemon.lab.say(source, "203.0.113.8"));
    daemon.signal(Signal::USR1);
    daemon.says("203.0.113.7 -> 203.0.113.8").await;
    assert_eq!(count.load(Ordering::SeqCst), 1, "the notification has not been repeated");
    assert_eq!(open_requests.receiver_count(), 1, "the first request is still waiting");
    assert_eq!(
        daemon.lab.cloudflare.contents("example.org", "home.example.org", "A"),
        ["203.0.113.8"]
    );
    daemon.stop().await;
}

#[dynflare_testkit::test]
async fn a_daemon_reports_a_refusing_target_once() {
    let (server, count) = counting(|_| Box::pin(async { reply(401, "") })).await;
    let mut daemon = telling(&server).await;
    daemon.says("created 203.0.113.7").await;
    until(&count, 1).await;
    (0..5).for_each(|source| daemon.lab.say(source, "203.0.113.8"));
    daemon.signal(Signal::USR1);
    daemon.says("203.0.113.7 -> 203.0.113.8").await;
    until(&count, 2).await;
    let output = daemon.stop().await;
    let refused = "note: cannot notify webhook (any HTTP endpoint): the credentials were rejected \
                   (HTTP 401); check the token";
    assert_eq!(output.matches(refused).count(), 1, "{output}");
    assert!(!output.contains("s3cret"), "{output}");
}

#[dynflare_testkit::test]
async fn a_notification_waiting_for_its_retry_survives_a_configuration_reload() {
    let broken_at_first = |earlier: usize| -> ResponseFuture {
        let mut answer = reply(if earlier == 0 { 503 } else { 200 }, "");
        answer.headers_mut().insert("retry-after", "3".parse().expect("a header value"));
        Box::pin(async move { answer })
    };
    let (server, count) = counting(broken_at_first).await;
    let daemon = telling(&server).await;
    until(&count, 1).await;
    daemon.signal(Signal::HUP);
    timeout(Duration::from_secs(30), until(&count, 2)).await.expect("the notification is repeated");
    let output = daemon.stop().await;
    assert!(output.contains("the configuration was reloaded"), "{output}");
}

#[dynflare_testkit::test]
async fn a_restarted_daemon_reports_once_that_the_configuration_is_valid_again() {
    let (sender, mut messages) = mpsc::unbounded_channel();
    let server =
        TestHttpServer::http(handler(move |request: hyper::Request<hyper::body::Bytes>| {
            let _ended = sender.send(String::from_utf8_lossy(request.body()).into_owned());
            async { reply(204, "") }
        }))
        .await;
    let mut next =
        async || timeout(Duration::from_secs(60), messages.recv()).await.expect("a notification");
    let mut daemon = telling(&server).await;
    assert!(next().await.is_some_and(|message| message.contains("203.0.113.7")));
    let path = daemon.lab.folder.path().join("dynflare.toml");
    let config = std::fs::read_to_string(&path).expect("the daemon has loaded it");
    daemon.lab.folder.file("dynflare.toml", &config.replace("records", "recrods"));
    daemon.signal(Signal::HUP);
    assert!(
        next().await.is_some_and(|message| message.contains("the new configuration is invalid"))
    );
    daemon.process.kill();

    daemon.lab.folder.file("dynflare.toml", &config);
    let valid = "the configuration is valid again and active";
    daemon.again(&[]);
    assert!(next().await.is_some_and(|message| message.contains(valid)));
    daemon.says(valid).await;
    daemon.process.kill();
    (0..5).for_each(|source| daemon.lab.say(source, "203.0.113.8"));
    daemon.again(&[]);
    daemon.says("203.0.113.7 -> 203.0.113.8").await;
    let history = daemon.asked(&["history"]).await.exits(0).stdout;
    assert_eq!(history.matches(valid).count(), 1, "{history}");
    daemon.stop().await;
}
