//! The echo service: its responses, trusted proxies, and limits for clients.

use crate::support::echo_server::{body, exchange, get, serve, start};
use dynflare_ddns_server::echo::EchoHandler;
use dynflare_net::http_server::client_address::ForwardingMethod;
use dynflare_net::http_server::listen::HttpServerLimits;
use dynflare_testkit::requirements::ipv6_loopback;
use std::time::Duration;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;

#[dynflare_testkit::test]
async fn every_path_returns_the_clients_address() {
    let server = serve(None, &[], ForwardingMethod::default()).await;
    let to = server.address();
    for path in ["/", "/ip", "/?x=y"] {
        let answer = get(to, path, "").await;
        assert!(answer.starts_with("HTTP/1.1 200 OK\r\n"), "{answer}");
        assert_eq!(body(&answer), "127.0.0.1");
        assert!(answer.contains("cache-control: no-store\r\n"), "{answer}");
    }
    assert_eq!(body(&get(to, "/json", "").await), r#"{"family":4,"ip":"127.0.0.1"}"#);
    assert!(get(to, "/other", "").await.starts_with("HTTP/1.1 404 "));
    assert!(get(to, "/json?nonce=short", "").await.starts_with("HTTP/1.1 400 "));
    let posted =
        exchange(to, b"POST / HTTP/1.1\r\nHost: h\r\nContent-Length: 100000\r\n\r\n").await;
    assert!(
        posted.starts_with("HTTP/1.1 405 ") && posted.contains("allow: GET, HEAD\r\n"),
        "{posted}"
    );
    let head = exchange(to, b"HEAD / HTTP/1.1\r\nHost: h\r\n\r\n").await;
    assert!(head.starts_with("HTTP/1.1 200 ") && body(&head).is_empty(), "{head}");
}

#[dynflare_testkit::test]
async fn reports_ipv6_addresses_as_ipv6() {
    if !ipv6_loopback() {
        return;
    }
    let echo = EchoHandler::default();
    let server = start("[::1]:0", echo, HttpServerLimits::default()).await;
    assert_eq!(body(&get(server.address(), "/json", "").await), r#"{"family":6,"ip":"::1"}"#);
}

#[dynflare_testkit::test]
async fn ignores_forwarding_headers_without_a_trusted_proxy() {
    let server = serve(None, &[], ForwardingMethod::default()).await;
    let forged = "X-Forwarded-For: 203.0.113.9\r\n\
                  Forwarded: for=203.0.113.9\r\n\
                  CF-Connecting-IP: 203.0.113.9\r\n";
    assert_eq!(body(&get(server.address(), "/", forged).await), "127.0.0.1");
}

#[dynflare_testkit::test]
async fn uses_only_the_address_added_by_the_trusted_proxy() {
    let server = serve(None, &["127.0.0.1/32"], ForwardingMethod::XForwardedFor).await;
    let header = "X-Forwarded-For: 198.51.100.66, 203.0.113.7\r\nForwarded: for=198.51.100.66\r\n";
    assert_eq!(body(&get(server.address(), "/", header).await), "203.0.113.7");
    let unknown = "X-Forwarded-For: 198.51.100.66, unknown\r\n";
    assert!(get(server.address(), "/", unknown).await.starts_with("HTTP/1.1 400 "));
    let server = serve(None, &["127.0.0.1/32"], ForwardingMethod::Forwarded).await;
    let header =
        "X-Forwarded-For: 198.51.100.66\r\nForwarded: for=\"[2001:db8::7]:4711\";proto=https\r\n";
    assert_eq!(body(&get(server.address(), "/", header).await), "2001:db8::7");
}

#[dynflare_testkit::test]
async fn requires_a_proxy_header_from_trusted_proxies_only() {
    let request = "GET / HTTP/1.1\r\nHost: h\r\n\r\n";
    let with = format!("PROXY TCP4 203.0.113.7 192.0.2.1 4711 80\r\n{request}");
    let server = serve(None, &["127.0.0.1/32"], ForwardingMethod::ProxyProtocol).await;
    assert_eq!(body(&exchange(server.address(), with.as_bytes()).await), "203.0.113.7");
    assert_eq!(exchange(server.address(), request.as_bytes()).await, "");
    // From other clients, a PROXY header is an invalid HTTP request.
    let server = serve(None, &["192.0.2.0/24"], ForwardingMethod::ProxyProtocol).await;
    assert!(!exchange(server.address(), with.as_bytes()).await.contains("203.0.113.7"));
    assert_eq!(body(&exchange(server.address(), request.as_bytes()).await), "127.0.0.1");
}

#[dynflare_testkit::test]
async fn refuses_a_request_whose_head_is_too_large() {
    let server = serve(None, &[], ForwardingMethod::default()).await;
    let large = get(server.address(), "/", &format!("X: {}\r\n", "x".repeat(20_000))).await;
    assert!(!large.starts_with("HTTP/1.1 200"), "{large}");
    let many = get(server.address(), "/", &"X: y\r\n".repeat(100)).await;
    assert!(!many.starts_with("HTTP/1.1 200"), "{many}");
}

#[dynflare_testkit::test(start_paused)]
async fn disconnects_idle_and_slow_clients_in_favour_of_others() {
    let limits = HttpServerLimits {
        connections: 2,
        step_timeout: Duration::from_millis(200),
        connection_timeout: Duration::from_millis(400),
        ..HttpServerLimits::default()
    };
    let echo = EchoHandler::default();
    let server = start("127.0.0.1:0", echo, limits).await;
    let mut quiet = TcpStream::connect(server.address()).await.expect("the server listens");
    let mut slow = TcpStream::connect(server.address()).await.expect("the server listens");
    slow.write_all(b"GET / HTTP/1.1\r\nHost").await.expect("the connection is open");
    // Both slots are in use, and this client waits until one is free.
    assert_eq!(body(&get(server.address(), "/", "").await), "127.0.0.1");
    for stream in [&mut quiet, &mut slow] {
        let mut rest = Vec::new();
        let _ = stream.read_to_end(&mut rest).await;
        assert!(!rest.starts_with(b"HTTP/1.1 200"));
    }
}

#[dynflare_testkit::test]
async fn serves_one_request_per_connection_by_default() {
    let server = serve(None, &[], ForwardingMethod::default()).await;
    let twice = "GET / HTTP/1.1\r\nHost: h\r\n\r\n".repeat(2);
    let answer = exchange(server.address(), twice.as_bytes()).await;
    assert_eq!(answer.matches("HTTP/1.1 200").count(), 1, "{answer}");
}
