//! Notification services with an HTTP API: the exact requests, and the handling of responses.

use crate::support::notifications::{
    WithValue, changed, deliver, failing, network, of, secret, target, tested, text,
};
use dynflare_core::Timestamp;
use dynflare_core::fault::FaultClass;
use dynflare_messages::clean::Cleaner;
use dynflare_net::NetError;
use dynflare_notification_services::settings::{ChannelFieldValue as Field, NotificationSettings};
use dynflare_notify::{DeliveryOutcome, Notifier};
use dynflare_report::history_event::HistoryEventDetails;
use dynflare_testkit::http_server::{TestHttpServer, handler, loopback, reply};
use dynflare_testkit::port;
use hyper::header::{HeaderName, HeaderValue};
use serde_json::{Value, json};
use std::sync::{Arc, Mutex};
use std::time::Duration;
use tokio::sync::mpsc;

/// A recorded request.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
struct Seen {
    line: String,
    headers: Vec<(String, String)>,
    body: String,
}

impl Seen {
    fn json(&self) -> Value {
        serde_json::from_str(&self.body).unwrap_or_else(|error| panic!("{error}: {}", self.body))
    }

    fn header(&self, name: &str) -> Option<&str> {
        self.headers.iter().find(|(other, _)| other == name).map(|(_, value)| value.as_str())
    }
}

/// A server that accepts and records all requests.
async fn recorder() -> (TestHttpServer, mpsc::UnboundedReceiver<Seen>) {
    let (sender, receiver) = mpsc::unbounded_channel();
    let server =
        TestHttpServer::http(handler(move |request: hyper::Request<hyper::body::Bytes>| {
            let header = |(name, value): (&HeaderName, &HeaderValue)| {
                (name.to_string(), String::from_utf8_lossy(value.as_bytes()).into_owned())
            };
            let seen = Seen {
                line: format!(
                    "{} {}",
                    request.method(),
                    request.uri().path_and_query().map_or("", |path| path.as_str())
                ),
                headers: request.headers().iter().map(header).collect(),
                body: String::from_utf8_lossy(request.body()).into_owned(),
            };
            let _ = sender.send(seen);
            async { reply(200, "{}") }
        }));
    (server.await, receiver)
}

/// The request that a target with these settings receives for an event.
async fn seen(
    settings: impl FnOnce(&str) -> NotificationSettings,
    event: dynflare_report::history_event::HistoryEvent,
) -> Seen {
    let (server, mut requests) = recorder().await;
    deliver(settings(server.base()), &network(), &event)
        .await
        .expect("the notification is delivered");
    let seen = requests.recv().await.expect("a request");
    assert!(requests.try_recv().is_err(), "one request for one message");
    assert_eq!(seen.header("user-agent"), Some("dynflare/test"));
    seen
}

const CHANGED_TITLE: &str = "New IP address: 203.0.113.7";
const CHANGED: &str = "Updated home.example.org. The previous address was 203.0.113.5.";
const FAILING_TITLE: &str = "Cannot update home.example.org";
const FAILING: &str = "The token was rejected (HTTP 403, \"<no> & *never*\"). Run `dynflare \
                       status` to see whether the problem continues.";

/// A chat has no titles, so the title is the first line.
fn failing_in_chat() -> String {
    format!("{FAILING_TITLE}\n{FAILING}")
}

#[dynflare_testkit::test]
async fn ntfy_receives_json_at_the_root_path() {
    let sent = seen(
        |base| {
            of("ntfy")
                .with_value("base_url", text(base))
                .with_value("topic", secret("t0pic"))
                .with_value("token", secret("tk_1"))
        },
        failing(),
    );
    let sent = sent.await;
    assert_eq!(sent.line, "POST /");
    assert_eq!(sent.header("authorization"), Some("Bearer tk_1"));
    assert_eq!(sent.header("content-type"), Some("application/json"));
    let body = json!({
        "topic": "t0pic", "title": FAILING_TITLE, "message": FAILING,
        "priority": 4
    });
    assert_eq!(sent.json(), body);
    let sent = seen(
        |base| {
            let ntfy = of("ntfy")
                .with_value("base_url", text(base))
                .with_value("topic", secret("t"))
                .with_value("priority", text("1"));
            ntfy.with_value("username", text("me")).with_value("password", secret("pw"))
        },
        changed(),
    );
    let sent = sent.await;
    assert_eq!(sent.header("authorization"), Some("Basic bWU6cHc="));
    assert_eq!(sent.json()["priority"], 1);
    let sent = seen(
        |base| of("ntfy").with_value("base_url", text(base)).with_value("topic", secret("t")),
        changed(),
    )
    .await;
    assert_eq!((sent.header("authorization"), &sent.json()["priority"]), (None, &json!(3)));
}

#[dynflare_testkit::test]
async fn gotify_receives_json_with_its_token_in_a_header() {
    let sent = seen(
        |base| {
            of("gotify")
                .with_value("base_url", text(format!("{base}/gotify/")))
                .with_value("token", secret("A.key"))
        },
        changed(),
    );
    let sent = sent.await;
    assert_eq!(
        (sent.line.as_str(), sent.header("x-gotify-key")),
        ("POST /gotify/message", Some("A.key"))
    );
    assert_eq!(sent.json(), json!({ "title": CHANGED_TITLE, "message": CHANGED, "priority": 5 }));
}

#[dynflare_testkit::test]
async fn telegram_receives_the_token_in_the_path() {
    let sent = seen(
        |base| {
            let bot = of("telegram")
                .with_value("base_url", text(base))
                .with_value("token", secret("123:AbC-d_e"));
            bot.with_value("chat_id", text("-100123"))
        },
        failing(),
    );
    let sent = sent.await;
    assert_eq!(sent.line, "POST /bot123:AbC-d_e/sendMessage");
    let body = json!({
        "chat_id": "-100123", "text": failing_in_chat(),
        "link_preview_options": { "is_disabled": true }
    });
    assert_eq!(sent.json(), body);
}

#[dynflare_testkit::test]
async fn discord_receives_escaped_text_without_mentions() {
    let webhook = |base: &str| {
        of("discord")
            .with_value("webhook_url", secret(format!("{base}/api/webhooks/1/t0ken?thread_id=2")))
    };
    let sent = seen(webhook, failing()).await;
    assert_eq!(sent.line, "POST /api/v10/webhooks/1/t0ken?thread_id=2&wait=true");
    let body = sent.json();
    assert_eq!((&body["allowed_mentions"], &body["flags"]), (&json!({ "parse": [] }), &json!(4)));
    let content = body["content"].as_str().expect("text");
    assert!(content.contains("\"\\<no\\> & \\*never\\*\""), "{content}");
    assert_eq!(content.replace('\\', ""), failing_in_chat());
}

#[dynflare_testkit::test]
async fn slack_receives_text_with_escaped_html_entities() {
    let sent = seen(
        |base| of("slack").with_value("webhook_url", secret(format!("{base}/services/T/B/x"))),
        failing(),
    )
    .await;
    assert_eq!(sent.line, "POST /services/T/B/x");
    let escaped = failing_in_chat().replace('&', "&amp;").replace('<', "&lt;").replace('>', "&gt;");
    assert_eq!(sent.json(), json!({ "text": escaped, "mrkdwn": false, "unfurl_links": false }));
}

#[dynflare_testkit::test]
async fn pushover_receives_its_keys_in_the_body() {
    let sent = seen(
        |base| {
            let app = of("pushover")
                .with_value("base_url", text(base))
                .with_value("token", secret("app"));
            app.with_value("user_key", secret("user")).with_value("priority", text("-1"))
        },
        changed(),
    );
    let sent = sent.await;
    assert_eq!(sent.line, "POST /1/messages.json");
    let body = json!({
        "token": "app", "user": "user", "title": CHANGED_TITLE, "message": CHANGED,
        "priority": -1,
        "timestamp": crate::support::notifications::THEN,
    });
    assert_eq!(sent.json(), body);
}

#[dynflare_testkit::test]
async fn matrix_receives_a_notice_with_a_unique_transaction_id() {
    let sent = seen(
        |base| {
            let member = of("matrix")
                .with_value("base_url", text(base))
                .with_value("token", secret("syt_1"));
            member.with_value("room_id", text("!room:example.org"))
        },
        changed(),
    );
    let sent = sent.await;
    let (start, id) = sent.line.rsplit_once("/dynflare-").expect("Dynflare's transaction ID");
    assert_eq!(start, "PUT /_matrix/client/v3/rooms/!room:example.org/send/m.room.message");
    assert_eq!(id.len(), 32);
    assert_eq!(sent.header("authorization"), Some("Bearer syt_1"));
    let body = format!("{CHANGED_TITLE}\n{CHANGED}");
    assert_eq!(sent.json(), json!({ "msgtype": "m.notice", "body": body }));
}

#[dynflare_testkit::test]
async fn a_failure_makes_matrix_ring() {
    let member = |base: &str| {
        let member =
            of("matrix").with_value("base_url", text(base)).with_value("token", secret("syt_1"));
        member.with_value("room_id", text("!room:example.org"))
    };
    assert_eq!(seen(member, failing()).await.json()["msgtype"], "m.text");
}

#[dynflare_testkit::test]
async fn healthchecks_gets_five_pings_a_minute_and_no_start_without_its_result() {
    let (server, mut requests) = recorder().await;
    let settings =
        of("healthchecks").with_value("ping_url", secret(format!("{}/check", server.base())));
    let (notifier, mut outcomes) =
        Notifier::start(&target(settings), &network(), Cleaner::default());
    for pings in [2, 2, 1] {
        notifier.round_started();
        tokio::task::yield_now().await;
        notifier.round_ended(Some("it fails"));
        for _ in 0..pings {
            crate::support::notifications::ended(&mut outcomes).await.expect("the ping arrives");
        }
    }
    notifier.round_started();
    notifier.round_ended(None);
    notifier.stop().await;

    let lines: Vec<String> = std::iter::from_fn(|| Some(requests.try_recv().ok()?.line)).collect();
    let paths: Vec<&str> =
        lines.iter().map(|line| line.trim_start_matches("POST /check/")).collect();
    assert_eq!(paths, ["start", "fail", "start", "fail", "fail"]);
}

#[dynflare_testkit::test]
async fn a_webhook_receives_the_complete_event_as_json() {
    let sent = seen(
        |base| of("webhook").with_value("webhook_url", secret(format!("{base}/hook"))),
        changed(),
    )
    .await;
    assert_eq!(
        (sent.line.as_str(), sent.header("content-type")),
        ("POST /hook", Some("application/json"))
    );
    let body = sent.json();
    assert_eq!(
        (&body["kind"], &body["record"]["name"], &body["from"], &body["to"], &body["text"]),
        (
            &json!("changed"),
            &json!("home.example.org"),
            &json!(["203.0.113.5"]),
            &json!(["203.0.113.7"]),
            &json!("home.example.org A at cloudflare is now 203.0.113.7; it was 203.0.113.5")
        )
    );
}

#[dynflare_testkit::test]
async fn a_webhook_receives_a_request_from_its_templates() {
    let headers = Field::Headers(vec![
        (HeaderName::from_static("x-key"), HeaderValue::from_static("k3y")),
        (
            HeaderName::from_static("content-type"),
            HeaderValue::from_static("application/vnd.example+json"),
        ),
    ]);
    let sent = seen(
        |base| {
            let hook = of("webhook")
                .with_value("webhook_url", secret(format!("{base}/{{kind}}?t={{title}}")));
            let hook = hook
                .with_value("method", text("PUT"))
                .with_value("token", secret("a\"b"))
                .with_value("headers", headers);
            hook.with_value(
                "body",
                text(
                    "[{\"why\": \"{cause}\", \"to\": \"{token}\", \"n\": \"{name} {type} {account} \
                     {time}\"}]",
                ),
            )
        },
        failing(),
    );
    let sent = sent.await;
    assert_eq!(sent.line, "PUT /failing?t=cannot%20update%20home.example.org%20A");
    assert_eq!(
        (sent.header("x-key"), sent.header("content-type")),
        (Some("k3y"), Some("application/vnd.example+json"))
    );
    let body = json!([{
        "why": "the token was rejected (HTTP 403, \"<no> & *never*\")",
        "to": "a\"b",
        "n": "home.example.org A cloudflare 2026-11-23 08:00 UTC",
    }]);
    assert_eq!(sent.json(), body);
    let plain = |base: &str| {
        of("webhook")
            .with_value("webhook_url", secret(base))
            .with_value("body", text("{title}: {from} -> {to}"))
    };
    let sent = seen(plain, changed()).await;
    assert_eq!(sent.body, "home.example.org A changed: 203.0.113.5 -> 203.0.113.7");
    assert_eq!(sent.header("content-type"), Some("text/plain; charset=utf-8"));
    let bare = |base: &str| {
        of("webhook").with_value("webhook_url", secret(base)).with_value("method", text("GET"))
    };
    let sent = seen(bare, changed()).await;
    assert_eq!(
        (sent.line.as_str(), sent.body.as_str(), sent.header("content-type")),
        ("GET /", "", None)
    );
}

#[dynflare_testkit::test]
async fn the_receiver_of_a_form_reads_the_text_unchanged() {
    let cause = "Terms & Conditions: A+AAAA at 100%41";
    let details = HistoryEventDetails::Failing {
        times: 1,
        since: Timestamp::EPOCH,
        cause: cause.to_owned(),
        hint: None,
    };
    let form = HeaderValue::from_static("application/x-www-form-urlencoded");
    let hook = of("webhook")
        .with_value("headers", Field::Headers(vec![(hyper::header::CONTENT_TYPE, form)]));
    let hook = |base: &str| {
        hook.with_value("webhook_url", secret(base)).with_value("body", text("text={cause}"))
    };
    let sent = seen(hook, crate::support::notifications::event(details)).await;
    let fields: Vec<String> =
        sent.body.split('&').map(dynflare_net::text::encoding::from_form).collect();
    assert_eq!(fields, [format!("text={cause}")]);
}

#[dynflare_testkit::test]
async fn a_message_goes_to_the_selected_topic_device_channel_or_thread() {
    let api = |kind: &str, base: &str| {
        of(kind).with_value("base_url", text(base)).with_value("token", secret("1:a"))
    };
    let telegram = |base: &str| {
        api("telegram", base).with_value("chat_id", text("-1")).with_value("thread_id", text("7"))
    };
    assert_eq!(seen(telegram, changed()).await.json()["message_thread_id"], 7);
    let pushover = |base: &str| {
        api("pushover", base).with_value("user_key", secret("u")).with_value("device", text("a,b"))
    };
    assert_eq!(seen(pushover, changed()).await.json()["device"], "a,b");
    let slack = |base: &str| {
        of("slack").with_value("webhook_url", secret(base)).with_value("channel", text("#dns"))
    };
    assert_eq!(seen(slack, changed()).await.json()["channel"], "#dns");
    let discord = |base: &str| {
        of("discord")
            .with_value("webhook_url", secret(format!("{base}/api/webhooks/1/a?thread_id=9")))
    };
    assert_eq!(
        seen(discord, changed()).await.line,
        "POST /api/v10/webhooks/1/a?thread_id=9&wait=true"
    );
}

#[dynflare_testkit::test]
async fn a_target_receives_only_the_selected_kinds_of_events() {
    let (server, mut requests) = recorder().await;
    let mut settings = of("webhook").with_value("webhook_url", secret(server.base()));
    settings.event_kinds = vec![dynflare_messages::event_kind::HistoryEventKind::Changed];
    let (notifier, mut outcomes) =
        Notifier::start(&target(settings), &network(), Cleaner::default());
    notifier.notify(&[failing()]);
    notifier.notify(&[changed()]);
    crate::support::notifications::ended(&mut outcomes).await.expect("delivered");
    assert_eq!(requests.recv().await.expect("a request").json()["kind"], "changed");
    notifier.stop().await;
    assert!(requests.try_recv().is_err());
}

#[dynflare_testkit::test]
async fn a_target_can_select_the_changes_of_one_family() {
    use dynflare_messages::event_kind::HistoryEventKind::{ChangedIpv4, ChangedIpv6};

    for (kind, wanted) in [(ChangedIpv4, "A"), (ChangedIpv6, "AAAA")] {
        let (server, mut requests) = recorder().await;
        let mut settings = of("webhook").with_value("webhook_url", secret(server.base()));
        settings.event_kinds = vec![kind];
        let (notifier, _outcomes) =
            Notifier::start(&target(settings), &network(), Cleaner::default());

        let mut ipv6 = changed();
        ipv6.record.as_mut().expect("it has a record").rtype = "AAAA".into();
        notifier.notify(&[failing(), changed(), ipv6]);
        assert!(notifier.finish().await.is_empty());

        let sent = requests.try_recv().expect("a request").json();
        assert_eq!([&sent["kind"], &sent["record"]["type"]], ["changed", wanted], "{sent}");
        assert!(requests.try_recv().is_err());
    }
}

#[dynflare_testkit::test(start_paused)]
async fn a_single_run_gives_a_webhook_every_change_of_many_unlisted_hostnames() {
    let server = TestHttpServer::http(handler(|_| async {
        tokio::time::sleep(Duration::from_millis(400)).await;
        reply(200, "{}")
    }));
    let server = server.await;
    let webhook = of("webhook").with_value("webhook_url", secret(server.base()));
    let (notifier, mut outcomes) =
        Notifier::start(&target(webhook), &network(), Cleaner::default());

    // These are more than a queue has room for by default, and they take more than 15 seconds.
    for zone in ["example.org", "example.net"] {
        let event = |number| {
            let mut event = changed();
            event.record.as_mut().expect("it has a record").name = format!("site{number}.{zone}");
            event
        };
        notifier.notify(&(0..25).map(event).collect::<Vec<_>>());
    }
    assert!(notifier.finish().await.is_empty());

    let reports = std::iter::from_fn(|| outcomes.try_recv().ok());
    let delivered =
        reports.filter(|report| matches!(report.outcome, DeliveryOutcome::Delivered(_)));
    assert_eq!(delivered.count(), 50);
}

/// The number of requests for four records that fail for the same cause.
async fn requests_for_four(settings: impl FnOnce(&str) -> NotificationSettings) -> usize {
    let (server, mut requests) = recorder().await;
    let targets = target(settings(server.base()));
    let (notifier, _outcomes) = Notifier::start(&targets, &network(), Cleaner::default());
    let names = ["a.example.org", "b.example.org", "c.example.org", "d.example.org"];
    let events = names.map(|name| {
        let mut event = failing();
        event.record.as_mut().expect("it has a record").name.replace_range(.., name);
        event
    });
    // Providers answer one after the other.
    notifier.notify(&events[..3]);
    notifier.notify(&events[3..]);
    assert!(notifier.finish().await.is_empty());
    std::iter::from_fn(|| requests.try_recv().ok()).count()
}

#[dynflare_testkit::test]
async fn people_get_one_message_for_a_cause_and_programs_one_for_each_record() {
    let webhook = |url: &'static str, body: Option<&'static str>, method: &'static str| {
        move |base: &str| {
            let settings = of("webhook")
                .with_value("webhook_url", secret(format!("{base}{url}")))
                .with_value("method", text(method));
            match body {
                Some(body) => settings.with_value("body", text(body)),
                None => settings,
            }
        }
    };
    let ntfy = |base: &str| {
        of("ntfy").with_value("base_url", text(base)).with_value("topic", secret("alerts"))
    };
    assert_eq!(requests_for_four(ntfy).await, 1);
    assert_eq!(requests_for_four(webhook("", Some("{\"text\": \"{message}\"}"), "POST")).await, 1);
    assert_eq!(requests_for_four(webhook("/?title={title}", None, "GET")).await, 1);
    assert_eq!(requests_for_four(webhook("", None, "POST")).await, 4);
    assert_eq!(requests_for_four(webhook("", Some("{name} {cause}"), "POST")).await, 4);
    assert_eq!(requests_for_four(webhook("/{name}", None, "GET")).await, 4);
}

/// The requests of a target for a round that starts, one that succeeds, one that fails, and a test.
async fn pinged(kind: &str, path: &str) -> Vec<(String, String)> {
    let (server, mut requests) = recorder().await;
    let settings = of(kind).with_value("ping_url", secret(format!("{}{path}", server.base())));
    let (notifier, mut outcomes) =
        Notifier::start(&target(settings.clone()), &network(), Cleaner::default());
    notifier.notify(&[changed()]);
    notifier.round_started();
    crate::support::notifications::ended(&mut outcomes).await.expect("delivered");
    for ended in [None, Some("no address was agreed on")] {
        notifier.round_ended(ended);
        crate::support::notifications::ended(&mut outcomes).await.expect("delivered");
    }
    tested(settings, &network()).await.expect("delivered");
    let mut seen = Vec::new();
    while let Ok(request) = requests.try_recv() {
        seen.push((request.line, request.body));
    }
    seen
}

#[dynflare_testkit::test]
async fn healthchecks_is_pinged_at_the_start_and_the_end_of_rounds() {
    let test = "this is a test notification from dynflare";
    assert_eq!(
        pinged("healthchecks", "/ping/key/slug?create=1").await,
        [
            ("POST /ping/key/slug/start?create=1", ""),
            ("POST /ping/key/slug?create=1", "OK"),
            ("POST /ping/key/slug/fail?create=1", "no address was agreed on"),
            ("POST /ping/key/slug/log?create=1", test),
        ]
        .map(|(line, body)| (line.to_owned(), body.to_owned()))
    );
}

#[dynflare_testkit::test]
async fn uptime_kuma_receives_up_and_down_at_the_end_of_rounds() {
    assert_eq!(
        pinged("kuma", "/api/push/t0ken?status=up&msg=OK&ping=").await,
        [
            "GET /api/push/t0ken?status=up&msg=OK",
            "GET /api/push/t0ken?status=down&msg=no%20address%20was%20agreed%20on",
            "GET \
             /api/push/t0ken?status=up&msg=this%20is%20a%20test%20notification%20from%20dynflare",
        ]
        .map(|line| (line.to_owned(), String::new()))
    );
}

/// A server that always returns the same response.
pub(super) async fn answering(
    status: u16,
    headers: &'static [(&'static str, &'static str)],
    body: &'static str,
) -> TestHttpServer {
    TestHttpServer::http(handler(move |_| async move {
        let mut answer = reply(status, body);
        for (name, value) in headers {
            answer.headers_mut().insert(*name, HeaderValue::from_static(value));
        }
        answer
    }))
    .await
}

#[dynflare_testkit::test]
async fn reads_the_waiting_time_from_the_header_or_the_services_body() {
    for (kind, headers, body, seconds) in [
        ("slack", &[("retry-after", "37")][..], "", 37.0),
        ("slack", &[], "", -1.0),
        ("discord", &[], "{\"message\":\"x\",\"retry_after\":0.65,\"global\":false}", 0.65),
        (
            "telegram",
            &[],
            "{\"ok\":false,\"error_code\":429,\"parameters\":{\"retry_after\":5}}",
            5.0,
        ),
        ("matrix", &[], "{\"errcode\":\"M_LIMIT_EXCEEDED\",\"retry_after_ms\":2000}", 2.0),
    ] {
        let server = answering(429, headers, body).await;
        let settings = of(kind)
            .with_value("base_url", text(server.base()))
            .with_value("webhook_url", secret(server.base()));
        let settings = settings
            .with_value("token", secret("t"))
            .with_value("chat_id", text("1"))
            .with_value("room_id", text("!r"));
        let fault = tested(settings, &network()).await.expect_err("too many requests");
        assert_eq!(fault.class, FaultClass::RateLimited, "{kind}");
        let asked = fault.retry_after.map_or(-1.0, |wait| wait.as_secs_f64());
        assert!((asked - seconds).abs() < 0.001, "{kind}: {asked}");
    }
}

#[dynflare_testkit::test]
async fn error_messages_contain_the_text_of_the_service() {
    for (status, body, shown, class) in [
        (
            400,
            "{\"ok\":false,\"description\":\"chat not found\"}",
            "the server rejected the message (HTTP 400 \"chat not found\")",
            FaultClass::Invalid,
        ),
        (
            401,
            "{\"error\":\"Unauthorized\",\"errorDescription\":\"you need a token\"}",
            "the credentials were rejected (HTTP 401 \"you need a token\")",
            FaultClass::Denied,
        ),
        (
            404,
            "{\"ok\":false,\"msg\":\"Monitor not found\"}",
            "the server did not find this URL (HTTP 404 \"Monitor not found\")",
            FaultClass::NoSuchName,
        ),
        (
            403,
            "invalid_token",
            "the server does not allow this message (HTTP 403 \"invalid_token\")",
            FaultClass::Denied,
        ),
        (
            502,
            "<html>Bad Gateway</html>",
            "the server has a temporary problem (HTTP 502)",
            FaultClass::Unavailable,
        ),
        (
            302,
            "",
            "the server redirects to another URL, which Dynflare does not follow (HTTP 302)",
            FaultClass::Invalid,
        ),
    ] {
        let server =
            answering(status, &[("location", "https://example.org/elsewhere")], body).await;
        let fault =
            tested(of("slack").with_value("webhook_url", secret(server.base())), &network()).await;
        let fault = fault.expect_err("no success");
        assert_eq!((fault.to_string().as_str(), fault.class), (shown, class));
    }
}

#[dynflare_testkit::test]
async fn does_not_repeat_a_message_if_the_connection_closes() {
    let count = Arc::new(Mutex::new(0));
    let counter = Arc::clone(&count);
    let server =
        TestHttpServer::with_connection_handler("http", loopback().await, move |mut tcp| {
            *counter.lock().expect("the mutex is not poisoned") += 1;
            async move {
                let mut bytes = [0; 1024];
                let _ = tokio::io::AsyncReadExt::read(&mut tcp, &mut bytes).await;
            }
        });
    let settings = of("webhook").with_value("webhook_url", secret(server.base()));
    let fault = deliver(settings, &network(), &changed()).await.expect_err("cut off");
    let authority = server.base().trim_start_matches("http://").to_owned();
    assert_eq!(fault.class, FaultClass::Unconfirmed);
    assert_eq!(fault.what, NetError::ConnectionClosed { to: authority }.to_string());
    assert_eq!(*count.lock().expect("the mutex is not poisoned"), 1);
}

#[dynflare_testkit::test]
async fn errors_contain_no_secrets() {
    let closed = format!("http://{}", port::refusing_tcp());
    for settings in [
        of("slack")
            .with_value("webhook_url", secret(format!("{closed}/s3cret/s3cret?s3cret=s3cret"))),
        of("telegram")
            .with_value("base_url", text(&closed))
            .with_value("token", secret("s3cret"))
            .with_value("chat_id", text("1")),
        of("kuma").with_value("ping_url", secret(format!("{closed}/api/push/s3cret"))),
        of("slack").with_value("webhook_url", secret("s3cret")),
        of("slack").with_value("webhook_url", secret("https://u:s3cret@example.org/")),
    ] {
        let shown = format!("{settings:?}");
        let fault = tested(settings, &network()).await.expect_err("no server listens");
        assert!(!format!("{fault:?} {fault} {shown}").contains("s3cret"), "{fault:?} {shown}");
    }
}

#[dynflare_testkit::test]
async fn a_ping_for_an_unknown_check_is_a_failure() {
    let server = TestHttpServer::http(handler(|_| async { reply(200, "OK (not found)") })).await;
    let home = crate::support::configured_user::ConfiguredUser::new().await;
    let url = format!("{}/ping/00000000-0000-4000-8000-000000000000", server.base());

    let ran = home.run(&["notify", "add", &url]).await;
    assert!(ran.stderr.contains("does not know this check"), "{ran:?}");
    assert!(!home.read("dynflare.toml").contains("healthchecks"));
}

#[dynflare_testkit::test]
async fn a_web_page_is_no_delivery_except_for_a_webhook() {
    let page = "\n<!DOCTYPE html><html><title>Welcome</title></html>";
    let server = TestHttpServer::http(handler(move |_| async move { reply(200, page) })).await;
    let host = server.base().trim_start_matches("http://");
    let home = crate::support::configured_user::ConfiguredUser::new().await;

    for url in [
        format!("gotify://{host}/AbCdEfGhIjKlMnO?disabletls=yes"),
        format!("ntfy://{host}/k3j4h5g6f7d8s9a0?disabletls=yes"),
        format!("http://{host}/api/push/AbCdEfGhIj?status=up&msg=OK&ping="),
    ] {
        let ran = home.run(&["notify", "add", &url]).await;
        assert!(ran.stderr.contains("answered with a web page"), "{url}: {ran:?}");
        assert!(!home.read("dynflare.toml").contains("[notify"), "{url}");
    }

    home.run(&["notify", "add", &format!("generic+http://{host}/hook")]).await.exits(0);
}

#[dynflare_testkit::test]
async fn a_login_in_front_of_a_target_is_named_as_the_cause() {
    let home = crate::support::configured_user::ConfiguredUser::new().await;

    for (status, body, url) in [
        (200, "<html><input TYPE='password'></html>", "generic+http://HOST/hook"),
        (302, "", "generic+http://HOST/hook"),
        (401, "", "http://HOST/api/push/AbCdEfGhIj?status=up&msg=OK&ping="),
    ] {
        let server =
            TestHttpServer::http(handler(move |_| async move { reply(status, body) })).await;
        let url = url.replace("HOST", server.base().trim_start_matches("http://"));

        let ran = home.run(&["notify", "add", &url]).await;
        assert!(ran.code != 0 && ran.stderr.contains("exempt this URL"), "{status}: {ran:?}");
    }
}

#[dynflare_testkit::test]
async fn a_token_can_have_all_letters() {
    let gotify = |base: &str| {
        of("gotify").with_value("base_url", text(base)).with_value("token", secret("Büro"))
    };
    assert_eq!(seen(gotify, changed()).await.header("x-gotify-key"), Some("Büro"));
}
