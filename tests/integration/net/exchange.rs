//! HTTP requests and responses: what is sent, which connection is used, and how errors of the
//! server are handled.

use crate::support::http_client::{client, get, network, request};
use dynflare_core::address::Family;
use dynflare_core::fault::FaultClass;
use dynflare_net::http::{Client, HttpRequest, HttpResponse, Method};
use dynflare_net::{
    ConnectionRoute, NetError, Network, NetworkSettings, RequestEffect, RequestPhase,
};
use dynflare_testkit::http_server::{Handler, TestHttpServer, handler, loopback, reply};
use dynflare_testkit::port;
use dynflare_testkit::tls::CertificateAuthority;
use std::sync::Arc;
use std::time::Duration;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;
use tokio::sync::{Barrier, Notify};

/// Returns the request as text: version, method, path, host, some headers and body.
fn mirror() -> Handler {
    handler(|request: hyper::Request<hyper::body::Bytes>| async move {
        let header = |name: &str| {
            let value = request.headers().get(name).and_then(|value| value.to_str().ok());
            value.unwrap_or("-").to_owned()
        };
        let authority =
            request.uri().authority().map_or_else(|| header("host"), ToString::to_string);
        let path = request.uri().path_and_query().map_or("-", |path| path.as_str());
        let body = String::from_utf8_lossy(request.body()).into_owned();
        let lines = [
            format!("{:?} {} {path}", request.version(), request.method()),
            format!("host {authority}"),
            format!("user-agent {}", header("user-agent")),
            format!("accept-encoding {}", header("accept-encoding")),
            format!("length {}", header("content-length")),
            body,
        ];
        reply(200, lines.join("\n"))
    })
}

/// Answers no request until `count` requests have arrived.
fn together(count: usize) -> Handler {
    let barrier = Arc::new(Barrier::new(count));
    handler(move |_| {
        let barrier = Arc::clone(&barrier);
        async move {
            barrier.wait().await;
            reply(200, "")
        }
    })
}

/// A plain HTTP server that reads the head of a request, writes `answer`, and then closes the
/// connection or leaves it open.
async fn scripted(answer: &'static str, then: Then) -> TestHttpServer {
    TestHttpServer::with_connection_handler("http", loopback().await, move |mut tcp| async move {
        head(&mut tcp).await;
        let _ = tcp.write_all(answer.as_bytes()).await;
        match then {
            Then::HangUp => {}
            Then::Idle => std::future::pending().await,
        }
    })
}

#[derive(Clone, Copy)]
enum Then {
    HangUp,
    Idle,
}

/// Reads up to the empty line after the head.
async fn head(tcp: &mut TcpStream) {
    let mut seen = Vec::new();
    while !seen.ends_with(b"\r\n\r\n") {
        match tcp.read_u8().await {
            Ok(byte) => seen.push(byte),
            Err(_) => return,
        }
    }
}

fn plain_network() -> Network {
    Network::new(NetworkSettings::default())
}

async fn send_together(client: &Client, count: usize) -> Vec<Result<HttpResponse, NetError>> {
    let mut sends: Vec<_> = (0..count).map(|_| Box::pin(client.send(get("/")))).collect();
    let mut answers = Vec::new();
    std::future::poll_fn(|context| {
        sends.retain_mut(|send| match send.as_mut().poll(context) {
            std::task::Poll::Ready(answer) => {
                answers.push(answer);
                false
            }
            std::task::Poll::Pending => true,
        });
        if sends.is_empty() { std::task::Poll::Ready(()) } else { std::task::Poll::Pending }
    })
    .await;
    answers
}

#[dynflare_testkit::test]
async fn sends_a_request_unchanged_over_http_1_and_http_2() {
    let authority = CertificateAuthority::new();
    let (network, identity) = (network(&authority), authority.loopback());
    let two = TestHttpServer::https(&identity, mirror()).await;
    let one = TestHttpServer::https(&identity.http1_only(), mirror()).await;
    let plain = TestHttpServer::http(mirror()).await;
    for (server, version) in [(&two, "HTTP/2.0"), (&one, "HTTP/1.1"), (&plain, "HTTP/1.1")] {
        let client = client(&network, &format!("{}/client/v4/", server.base()));
        let body = Some(b"{}".to_vec());
        let answer =
            client.send(HttpRequest { body, ..request(Method::PATCH, "/zones?page=1") }).await;
        let answer = answer.expect("the server answers");
        let expected = format!(
            "{version} PATCH /client/v4/zones?page=1\n\
             host {}\n\
             user-agent dynflare/test\n\
             accept-encoding -\n\
             length 2\n\
             {{}}",
            server.address()
        );
        assert_eq!(
            (answer.status, String::from_utf8_lossy(&answer.body).into_owned()),
            (200, expected)
        );
    }
}

#[dynflare_testkit::test]
async fn a_write_without_a_body_has_the_length_0() {
    let server = TestHttpServer::http(mirror()).await;
    let client = client(&plain_network(), server.base());
    for (method, length) in [(Method::POST, "\nlength 0\n"), (Method::GET, "\nlength -\n")] {
        let answer = client.send(request(method, "/refresh")).await.expect("the server answers");
        assert!(answer.body.ends_with(length.as_bytes()), "{length}");
    }
}

#[dynflare_testkit::test]
async fn concurrent_requests_share_one_http2_connection() {
    let authority = CertificateAuthority::new();
    let server = TestHttpServer::https(&authority.loopback(), together(20)).await;
    let client = client(&network(&authority), server.base());
    let answers = send_together(&client, 20).await;
    assert!(answers.iter().all(Result::is_ok), "{answers:?}");
    assert_eq!(server.connection_count(), 1);
}

#[dynflare_testkit::test]
async fn uses_at_most_four_http1_connections_and_reuses_them() {
    let authority = CertificateAuthority::new();
    let server = TestHttpServer::https(&authority.loopback().http1_only(), together(4)).await;
    let client = client(&network(&authority), server.base());
    for _ in 0..2 {
        let answers = send_together(&client, 12).await;
        assert!(answers.iter().all(Result::is_ok), "{answers:?}");
    }
    assert_eq!(server.connection_count(), 4);
}

#[dynflare_testkit::test]
async fn uses_the_connection_that_was_opened_in_advance() {
    let authority = CertificateAuthority::new();
    let identity = authority.loopback();
    for identity in [identity.clone(), identity.http1_only()] {
        let server = TestHttpServer::https(&identity, mirror()).await;
        let client = client(&network(&authority), server.base());
        client.preconnect().await;
        assert_eq!(server.connection_count(), 1);
        client.preconnect().await;
        for _ in 0..3 {
            client.send(get("/")).await.expect("the server answers");
        }
        assert_eq!(server.connection_count(), 1);
    }
}

#[dynflare_testkit::test]
async fn a_request_waits_for_the_connection_that_is_being_opened() {
    let authority = CertificateAuthority::new();
    let server = TestHttpServer::https(&authority.loopback(), mirror()).await;
    let client = client(&network(&authority), server.base());
    let ((), answer) = tokio::join!(client.preconnect(), client.send(get("/")));
    answer.expect("the server answers");
    assert_eq!(server.connection_count(), 1);
}

#[dynflare_testkit::test]
async fn does_not_follow_redirects() {
    let server =
        scripted("HTTP/1.1 302 Found\r\nlocation: /x\r\ncontent-length: 0\r\n\r\n", Then::Idle)
            .await;
    let answer =
        client(&plain_network(), server.base()).send(get("/")).await.expect("the server answers");
    assert_eq!((answer.status, server.connection_count()), (302, 1));
}

#[dynflare_testkit::test]
async fn refuses_a_body_beyond_the_limit_with_or_without_a_content_length() {
    let announced =
        scripted("HTTP/1.1 200 OK\r\ncontent-length: 1000000000\r\n\r\n", Then::Idle).await;
    let endless =
        TestHttpServer::with_connection_handler("http", loopback().await, |mut tcp| async move {
            head(&mut tcp).await;
            let _ = tcp.write_all(b"HTTP/1.1 200 OK\r\ntransfer-encoding: chunked\r\n\r\n").await;
            while tcp.write_all(b"4\r\nabcd\r\n").await.is_ok() {}
        });
    for server in [announced, endless] {
        let error =
            client(&plain_network(), server.base()).send(get("/")).await.expect_err("too much");
        assert_eq!(error, NetError::TooLarge { to: server.address().to_string(), limit: 4096 });
        assert_eq!(error.into_fault(RequestEffect::Write).class, FaultClass::Unconfirmed);
    }
}

#[dynflare_testkit::test]
async fn accepts_a_body_of_exactly_the_maximum_size() {
    let server = TestHttpServer::http(handler(|_| async { reply(200, vec![b'x'; 4096]) })).await;
    let answer = client(&plain_network(), server.base())
        .send(get("/"))
        .await
        .expect("the body has the maximum size");
    assert_eq!(answer.body.len(), 4096);
}

#[dynflare_testkit::test]
async fn the_timeout_covers_the_whole_exchange() {
    let begun = Arc::new(Notify::new());
    let signal = Arc::clone(&begun);
    let server =
        TestHttpServer::with_connection_handler("http", loopback().await, move |mut tcp| {
            let signal = Arc::clone(&signal);
            async move {
                head(&mut tcp).await;
                let _ = tcp.write_all(b"HTTP/1.1 200 OK\r\ncontent-length: 100\r\n\r\n1").await;
                signal.notify_one();
                std::future::pending::<()>().await;
            }
        });
    let client = client(&plain_network(), server.base());
    let (answer, ()) = tokio::join!(client.send(get("/")), async {
        begun.notified().await;
        tokio::time::pause();
        tokio::time::advance(Duration::from_secs(61)).await;
    });
    let error = answer.expect_err("the deadline passes");
    let (to, after) = (server.address().to_string(), Duration::from_secs(60));
    assert_eq!(error, NetError::TimedOut { to, phase: RequestPhase::Exchange, after });
    assert_eq!(error.into_fault(RequestEffect::Write).class, FaultClass::Unconfirmed);
}

#[dynflare_testkit::test]
async fn a_timeout_during_the_tls_handshake_means_that_nothing_was_sent() {
    let begun = Arc::new(Notify::new());
    let signal = Arc::clone(&begun);
    let server =
        TestHttpServer::with_connection_handler("https", loopback().await, move |mut tcp| {
            let signal = Arc::clone(&signal);
            async move {
                let _ = tcp.read_u8().await;
                signal.notify_one();
                std::future::pending::<()>().await;
            }
        });
    let client = client(&plain_network(), server.base());
    let (answer, ()) = tokio::join!(client.send(get("/")), async {
        begun.notified().await;
        tokio::time::pause();
        tokio::time::advance(Duration::from_secs(61)).await;
    });
    let error = answer.expect_err("the deadline passes");
    let (to, after) = (server.address().to_string(), Duration::from_secs(60));
    assert_eq!(error, NetError::TimedOut { to, phase: RequestPhase::PostQuantumHandshake, after });
    assert_eq!(error.into_fault(RequestEffect::Write).class, FaultClass::Unavailable);
}

#[dynflare_testkit::test]
async fn an_incomplete_response_makes_a_write_unconfirmed() {
    for answer in ["", "HTTP/1.1 200 OK\r\n", "HTTP/1.1 200 OK\r\ncontent-length: 10\r\n\r\nhalf"] {
        let server = scripted(answer, Then::HangUp).await;
        let error = client(&plain_network(), server.base()).send(request(Method::POST, "/")).await;
        let error = error.expect_err("the answer is not whole");
        assert_eq!(
            error,
            NetError::ConnectionClosed { to: server.address().to_string() },
            "{answer:?}"
        );
        assert_eq!(error.clone().into_fault(RequestEffect::Write).class, FaultClass::Unconfirmed);
        assert_eq!(error.into_fault(RequestEffect::Read).class, FaultClass::Unavailable);
    }
}

#[dynflare_testkit::test]
async fn reports_a_server_that_does_not_speak_http() {
    let server = scripted("220 mail.example.org ESMTP\r\n", Then::HangUp).await;
    let error = client(&plain_network(), server.base())
        .send(get("/"))
        .await
        .expect_err("the response is not HTTP");
    assert_eq!(error.into_fault(RequestEffect::Read).class, FaultClass::Unexpected);
}

#[dynflare_testkit::test]
async fn reopens_a_closed_persistent_connection() {
    let closed = Arc::new(Notify::new());
    let signal = Arc::clone(&closed);
    let server =
        TestHttpServer::with_connection_handler("http", loopback().await, move |mut tcp| {
            let signal = Arc::clone(&signal);
            async move {
                head(&mut tcp).await;
                let _ = tcp.write_all(b"HTTP/1.1 200 OK\r\ncontent-length: 2\r\n\r\nok").await;
                drop(tcp);
                signal.notify_one();
            }
        });
    let client = client(&plain_network(), server.base());
    for sent in 1..=3 {
        let answer = client.send(get("/")).await.expect("the server answers");
        assert_eq!((answer.body.as_slice(), server.connection_count()), (b"ok".as_slice(), sent));
        closed.notified().await;
    }
}

#[dynflare_testkit::test]
async fn does_not_repeat_a_write_if_its_persistent_connection_closes() {
    let server =
        TestHttpServer::with_connection_handler("http", loopback().await, |mut tcp| async move {
            head(&mut tcp).await;
            let _ = tcp.write_all(b"HTTP/1.1 200 OK\r\ncontent-length: 2\r\n\r\nok").await;
            head(&mut tcp).await;
        });
    let client = client(&plain_network(), server.base());
    client.send(get("/")).await.expect("the server answers");
    let error = client.send(request(Method::POST, "/")).await.expect_err("the server hangs up");
    assert_eq!(
        (error.into_fault(RequestEffect::Write).class, server.connection_count()),
        (FaultClass::Unconfirmed, 1)
    );
    client.send(get("/")).await.expect("the next request has a new connection");
    assert_eq!(client.send(get("/")).await.expect("a read is repeated").body, b"ok");
    assert_eq!(server.connection_count(), 3);
}

#[dynflare_testkit::test]
async fn reports_a_refused_connection() {
    let address = port::refusing_tcp();
    let error = client(&plain_network(), &format!("http://{address}")).send(get("/")).await;
    let error = error.expect_err("no server listens");
    assert_eq!(error.to_string(), format!("{address} refused the connection"));
    assert_eq!(error.into_fault(RequestEffect::Write).class, FaultClass::Unavailable);
}

#[dynflare_testkit::test]
async fn uses_only_the_requested_address_family() {
    let server = TestHttpServer::http(mirror()).await;
    let base = format!("http://localhost:{}", server.address().port());
    let over = |base: &str, family| {
        Client::new(
            &plain_network(),
            base.parse().expect("a valid URL"),
            ConnectionRoute::for_family(family),
        )
    };
    over(&base, Family::V4).send(get("/")).await.expect("the server listens on IPv4");
    over(&base, Family::V6).send(get("/")).await.expect_err("the server does not listen on IPv6");
    let error = over(server.base(), Family::V6).send(get("/")).await.expect_err("an IPv4 address");
    assert_eq!(error.to_string(), "127.0.0.1 has no IPv6 address");
    assert_eq!(server.connection_count(), 1);
}

#[dynflare_testkit::test]
async fn does_not_send_an_invalid_path() {
    let server = TestHttpServer::http(mirror()).await;
    let error =
        client(&plain_network(), server.base()).send(get("/a b")).await.expect_err("a space");
    assert_eq!(
        (error.into_fault(RequestEffect::Write).class, server.connection_count()),
        (FaultClass::Invalid, 0)
    );
}
