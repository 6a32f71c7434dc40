//! The status pages of the daemon: their contents and formats, and the requests that they refuse.

use crate::support::echo_server::{body, exchange, get};
use crate::support::status_pages::{Stage, now, page_data, snapshot};
use dynflare_report::status::{Confirmation, ConfirmationState, DaemonStatus};
use dynflare_testkit::requirements::ipv6_loopback;
use dynflare_web_pages::status_server::{metrics, status_pages};
use std::sync::Arc;
use std::time::Duration;
use tokio::io::AsyncWriteExt;
use tokio::net::TcpSocket;
use tokio::sync::watch;
use tokio::time::Instant;

#[dynflare_testkit::test]
async fn healthz_returns_200_for_a_healthy_daemon_and_503_with_the_reason_otherwise() {
    let stage = Stage::new("127.0.0.1:0");
    let answer = stage.get("/healthz", "").await;
    assert!(answer.starts_with("HTTP/1.1 200 OK\r\n"), "{answer}");
    let value: serde_json::Value = serde_json::from_str(body(&answer)).expect("JSON");
    assert_eq!((&value["healthy"], &value["why"]), (&true.into(), &serde_json::Value::Null));
    stage.status.send_modify(|status| {
        Arc::make_mut(status).healthy_until = now().minus(Duration::from_secs(1));
    });
    let answer = stage.get("/healthz", "").await;
    assert!(answer.starts_with("HTTP/1.1 503 "), "{answer}");
    let value: serde_json::Value = serde_json::from_str(body(&answer)).expect("JSON");
    let why = value["why"].as_str().expect("a reason");
    assert!(why.starts_with("last successful check "), "{why}");
    assert!(why.ends_with("; 1 hostname failing"), "{why}");
}

#[dynflare_testkit::test(start_paused)]
async fn health_checks_are_answered_quickly_despite_many_slow_connections() {
    // Only Linux assigns all addresses in 127.0.0.0/8 to the loopback interface by default.
    let addresses: &[&str] =
        if cfg!(target_os = "linux") { &["127.0.0.1:0", "127.0.0.2:0"] } else { &["127.0.0.1:0"] };
    for from in addresses {
        let stage = Stage::new("127.0.0.1:0");
        let mut slow = Vec::new();
        for _ in 0..150 {
            let socket = TcpSocket::new_v4().expect("a socket");
            socket
                .bind(from.parse().expect("an address"))
                .expect("the address belongs to this machine");
            let mut stream =
                socket.connect(stage.server.address()).await.expect("the server listens");
            // The write fails if the server has closed this connection in favour of another one.
            let _ = stream.write_all(b"GET / HTTP/1.1\r\nHost").await;
            slow.push(stream);
        }
        let asked = Instant::now();
        for _ in 0..10 {
            let answer = stage.get("/healthz", "").await;
            assert!(answer.starts_with("HTTP/1.1 200 OK\r\n"), "{from}: {answer}");
        }
        // A slow connection has five seconds for its request.
        assert!(asked.elapsed() < Duration::from_secs(4), "{from}: {:?}", asked.elapsed());
    }
}

#[dynflare_testkit::test]
async fn a_name_that_resolves_to_another_address_is_still_healthy() {
    let stage = Stage::new("127.0.0.1:0");
    stage.status.send_modify(|status| {
        let confirmation = Confirmation {
            servers: 4,
            right: 0,
            state: ConfirmationState::Partly,
            ..Confirmation::default()
        };
        Arc::make_mut(status).records[0].confirmation = Some(confirmation);
    });
    assert!(stage.get("/healthz", "").await.starts_with("HTTP/1.1 200 "));
}

#[dynflare_testkit::test]
async fn returns_the_status_as_json() {
    if !ipv6_loopback() {
        return;
    }
    let stage = Stage::new("[::1]:0");
    let answer = stage.get("/status", "").await;
    assert!(answer.contains("content-type: application/json\r\n"), "{answer}");
    let status: DaemonStatus = serde_json::from_str(body(&answer)).expect("a snapshot");
    assert_eq!(status, **stage.status.borrow());
    assert!(stage.get("/else", "").await.starts_with("HTTP/1.1 404 "));
}

#[dynflare_testkit::test]
async fn metrics_have_the_format_that_the_client_accepts() {
    let stage = Stage::new("127.0.0.1:0");
    let plain = stage.get("/metrics", "").await;
    assert!(
        plain.contains("content-type: text/plain; version=0.0.4; charset=utf-8\r\n"),
        "{plain}"
    );
    for line in [
        "# TYPE dynflare_rounds_total counter",
        "dynflare_rounds_total 12",
        "dynflare_record_right{account=\"cloudflare\",name=\"home.example.org\",type=\"A\"} 1",
        "dynflare_record_right{account=\"cloudflare\",name=\"www.example.org\",type=\"A\"} 0",
        "dynflare_address_info{family=\"ipv4\",uplink=\"\",address=\"203.0.113.7\"} 1",
        "dynflare_source_answers_total{source=\"url:http://\\\"odd\\\"\\\\\\n.example.org\"} 9",
        "dynflare_round_duration_seconds_bucket{le=\"0.1\"} 1",
        "dynflare_round_duration_seconds_bucket{le=\"30\"} 3",
        "dynflare_round_duration_seconds_bucket{le=\"+Inf\"} 4",
        "dynflare_round_duration_seconds_sum 712.98",
        "dynflare_round_duration_seconds_count 4",
    ] {
        assert!(plain.lines().any(|one| one == line), "no {line} in:\n{plain}");
    }
    let open = stage
        .get("/metrics", "Accept: application/openmetrics-text; version=1.0.0,text/plain;q=0.5\r\n")
        .await;
    assert!(
        open.contains(
            "content-type: application/openmetrics-text; version=1.0.0; charset=utf-8\r\n"
        ),
        "{open}"
    );
    for line in [
        "# TYPE dynflare_rounds counter",
        "# TYPE dynflare_build info",
        "# UNIT dynflare_round_duration_seconds seconds",
        "dynflare_round_duration_seconds_bucket{le=\"30.0\"} 3",
        "dynflare_rounds_total 12",
    ] {
        assert!(open.lines().any(|one| one == line), "no {line} in:\n{open}");
    }
    assert!(open.ends_with("\n# EOF\n"), "{open}");
}

#[test]
fn metrics_are_sorted_and_their_names_contain_the_unit() {
    assert!(metrics::METRICS.is_sorted_by_key(|metric| metric.name));
    for metric in metrics::METRICS {
        assert!(metric.name.starts_with("dynflare_"), "{}", metric.name);
        assert!(metric.help.ends_with('.'), "{}", metric.name);
        assert_eq!(metric.help.contains("Unix time"), metric.name.ends_with("_timestamp_seconds"));
    }
}

#[dynflare_testkit::test]
async fn on_loopback_accepts_only_host_names_that_cannot_be_rebound() {
    let stage = Stage::new("127.0.0.1:0");
    for host in ["Host: localhost:9000\r\n", "Host: 127.0.0.1\r\n", "Host: [::1]:9000\r\n"] {
        assert!(stage.of_host(host).await.starts_with("HTTP/1.1 200 "), "{host}");
    }
    for host in [
        "Host: rebound.example.org\r\n",
        "Host: rebound.example.org:9000\r\n",
        "Host: localhost\r\nHost: rebound.example.org\r\n",
        "Host: 127.0.0.1.example.org\r\n",
        "Host: \r\n",
        "Host: \u{e4}\r\n",
    ] {
        let answer = stage.of_host(host).await;
        assert!(answer.starts_with("HTTP/1.1 4"), "{host}: {answer}");
        assert!(!answer.contains("healthy"), "{host}: {answer}");
    }
}

#[dynflare_testkit::test]
async fn on_other_addresses_accepts_only_configured_host_names() {
    let (_status, seen) = watch::channel(Arc::new(snapshot(now())));
    let shown = page_data(seen);
    let names = shown.allowed_hosts.clone();
    let listener = std::net::TcpListener::bind("0.0.0.0:0").expect("the socket can be bound");
    let server = status_pages::serve_on_listener(listener, shown).expect("the server starts");
    let to = ([127, 0, 0, 1], server.address().port()).into();
    let ask = async |host: &str| {
        exchange(to, format!("GET /healthz HTTP/1.1\r\nHost: {host}\r\n\r\n").as_bytes()).await
    };
    assert!(ask("192.0.2.7:9153").await.starts_with("HTTP/1.1 200 "));
    let away = ask("nas.example.org:9153").await;
    assert!(away.starts_with("HTTP/1.1 421 ") && away.contains("listen_names = "), "{away}");
    names.set(&["nas.example.org".to_owned()]);
    for host in ["nas.example.org", "NAS.example.org.:9153"] {
        let answer = ask(host).await;
        assert!(answer.starts_with("HTTP/1.1 200 "), "{host}: {answer}");
    }
    for host in ["example.org", "evil.nas.example.org", "nas.example.org.example.com"] {
        assert!(ask(host).await.starts_with("HTTP/1.1 421 "), "{host}");
    }
}

#[dynflare_testkit::test]
async fn refuses_post_requests_and_large_headers() {
    let stage = Stage::new("127.0.0.1:0");
    let to = stage.server.address();
    let posted =
        exchange(to, b"POST /status HTTP/1.1\r\nHost: localhost\r\nContent-Length: 5\r\n\r\nabcde")
            .await;
    assert!(posted.starts_with("HTTP/1.1 405 "), "{posted}");
    let large = stage.get("/status", &format!("X: {}\r\n", "x".repeat(20_000))).await;
    assert!(!large.starts_with("HTTP/1.1 200"), "{large}");
}

#[dynflare_testkit::test]
async fn serves_the_pages_on_an_inherited_listener() {
    let listener = std::net::TcpListener::bind("127.0.0.1:0").expect("loopback has free ports");
    let (_status, seen) = watch::channel(Arc::new(snapshot(now())));
    let server =
        status_pages::serve_on_listener(listener, page_data(seen)).expect("the server starts");
    assert!(get(server.address(), "/healthz", "").await.starts_with("HTTP/1.1 200 "));
}
