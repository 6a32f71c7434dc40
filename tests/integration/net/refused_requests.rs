//! HTTP/2 connections that close during a request, and requests that the server refuses.

use crate::support::http_client::{client, get, network, request};
use dynflare_core::fault::FaultClass;
use dynflare_net::http::Method;
use dynflare_net::{NetError, RequestEffect};
use dynflare_testkit::http_server::{TestHttpServer, loopback};
use dynflare_testkit::tls::{CertificateAuthority, TestCertificate};
use hyper::body::Bytes;
use std::assert_matches;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::Notify;
use tokio_rustls::TlsAcceptor;

/// The server's reaction to the second request of each connection.
#[derive(Clone)]
enum Second {
    /// Resets the stream with `REFUSED_STREAM`, which means that the request was not processed.
    Refuse,
    /// Closes the connection.
    HangUp,
    /// Does not answer, and notifies the test about the request.
    Ignore(Arc<Notify>),
}

/// A server that answers `ok` to the first request of each connection.
async fn server(identity: &TestCertificate, second: Second) -> TestHttpServer {
    let acceptor = TlsAcceptor::from(identity.server_config());
    TestHttpServer::with_connection_handler("https", loopback().await, move |tcp| {
        let (acceptor, second) = (acceptor.clone(), second.clone());
        async move {
            let stream = acceptor.accept(tcp).await.expect("the client speaks TLS");
            let mut connection =
                h2::server::handshake(stream).await.expect("the client speaks HTTP/2");
            let mut ignored = Vec::new();
            let mut count = 0;
            while let Some(Ok((_, mut answer))) = connection.accept().await {
                count += 1;
                match &second {
                    _ if count == 1 => {
                        let mut body = answer
                            .send_response(hyper::Response::new(()), false)
                            .expect("the stream is open");
                        body.send_data(Bytes::from_static(b"ok"), true)
                            .expect("the stream is open");
                    }
                    Second::Refuse => answer.send_reset(h2::Reason::REFUSED_STREAM),
                    Second::HangUp => return,
                    Second::Ignore(come) => {
                        come.notify_one();
                        ignored.push(answer);
                    }
                }
            }
        }
    })
}

#[dynflare_testkit::test]
async fn repeats_even_a_write_if_the_server_did_not_process_it() {
    let authority = CertificateAuthority::new();
    let server = server(&authority.loopback(), Second::Refuse).await;
    let client = client(&network(&authority), server.base());
    for _ in 0..2 {
        let answer =
            client.send(request(Method::POST, "/")).await.expect("the first of a connection");
        assert_eq!(answer.body, b"ok");
    }
    assert_eq!(server.connection_count(), 2);
}

#[dynflare_testkit::test]
async fn a_closed_shared_connection_makes_a_write_unconfirmed_and_a_read_is_repeated() {
    let authority = CertificateAuthority::new();
    let server = server(&authority.loopback(), Second::HangUp).await;
    let client = client(&network(&authority), server.base());
    client.send(get("/")).await.expect("the first of a connection");
    let error = client.send(request(Method::PATCH, "/")).await.expect_err("the server hangs up");
    assert_eq!(error, NetError::ConnectionClosed { to: server.address().to_string() });
    assert_eq!(error.into_fault(RequestEffect::Write).class, FaultClass::Unconfirmed);
    client.send(get("/")).await.expect("the first of a connection");
    client.send(get("/")).await.expect("a read is repeated");
    assert_eq!(server.connection_count(), 3);
}

#[dynflare_testkit::test]
async fn uses_a_new_connection_after_a_timeout() {
    let authority = CertificateAuthority::new();
    let come = Arc::new(Notify::new());
    let server = server(&authority.loopback(), Second::Ignore(Arc::clone(&come))).await;
    let client = client(&network(&authority), server.base());
    client.send(get("/")).await.expect("the first of a connection");
    let (answer, ()) = tokio::join!(client.send(get("/")), async {
        come.notified().await;
        tokio::time::pause();
        tokio::time::advance(Duration::from_secs(61)).await;
        tokio::time::resume();
    });
    assert_matches!(answer, Err(NetError::TimedOut { .. }));
    client.send(get("/")).await.expect("the first of a connection");
    assert_eq!(server.connection_count(), 2);
}
