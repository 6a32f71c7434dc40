//! The number of round trips for requests. The servers simulate the latency, and the paused clock
//! advances only while all tasks are waiting. The limits allow for timers, which have a resolution
//! of a millisecond.

use crate::support::http_client::{client, get, network};
use dynflare_net::http::Client;
use dynflare_testkit::echo::{EchoAnswer, FakeEcho};
use dynflare_testkit::http_server::{TestHttpServer, handler, reply};
use dynflare_testkit::slow;
use dynflare_testkit::tls::{CertificateAuthority, TestCertificate};
use std::time::Duration;
use tokio::time::Instant;

const R: Duration = Duration::from_millis(50);

/// Checks that this many round trips have passed on the paused clock since `began`.
fn took(began: Instant, round_trips: u32) {
    let (least, passed) = (R * round_trips, began.elapsed());
    assert!(
        least <= passed && passed <= least + Duration::from_millis(6),
        "{passed:?} for {round_trips} R"
    );
}

async fn far_server(identity: &TestCertificate) -> TestHttpServer {
    slow::https(identity, R, handler(|_| async { reply(200, "ok") })).await
}

async fn ask(client: &Client) {
    client.send(get("/")).await.expect("the server answers");
}

#[dynflare_testkit::test(start_paused)]
async fn a_new_connection_needs_three_round_trips_and_the_next_request_one() {
    let authority = CertificateAuthority::new();
    let identity = authority.loopback();
    for identity in [identity.clone(), identity.http1_only()] {
        let server = far_server(&identity).await;
        let client = client(&network(&authority), server.base());
        let began = Instant::now();
        ask(&client).await;
        took(began, 3);
        let began = Instant::now();
        ask(&client).await;
        took(began, 1);
    }
}

#[dynflare_testkit::test(start_paused)]
async fn a_server_without_post_quantum_key_exchange_needs_no_additional_round_trip() {
    let authority = CertificateAuthority::new();
    let server = far_server(&authority.loopback().x25519_only()).await;
    let client = client(&network(&authority), server.base());
    let began = Instant::now();
    ask(&client).await;
    took(began, 3);
}

#[dynflare_testkit::test(start_paused)]
async fn a_connection_opened_in_advance_saves_two_round_trips() {
    let authority = CertificateAuthority::new();
    let server = far_server(&authority.loopback()).await;
    let client = client(&network(&authority), server.base());
    let began = Instant::now();
    client.preconnect().await;
    took(began, 2);
    let began = Instant::now();
    ask(&client).await;
    took(began, 1);
}

#[dynflare_testkit::test(start_paused)]
async fn concurrent_requests_on_one_connection_need_no_additional_round_trips() {
    let authority = CertificateAuthority::new();
    let server = far_server(&authority.loopback()).await;
    let client = client(&network(&authority), server.base());
    let began = Instant::now();
    tokio::join!(ask(&client), ask(&client), ask(&client), ask(&client), ask(&client));
    took(began, 3);
    let began = Instant::now();
    tokio::join!(ask(&client), ask(&client), ask(&client), ask(&client), ask(&client));
    took(began, 1);
    assert_eq!(server.connection_count(), 1);
}

#[dynflare_testkit::test(start_paused)]
async fn the_echo_server_of_the_testkit_returns_the_configured_answers() {
    let authority = CertificateAuthority::new();
    let echo = FakeEcho::slow(&authority.loopback(), R, EchoAnswer::address("192.0.2.7")).await;
    let client = client(&network(&authority), echo.base());
    let answer = client.send(get("/")).await.expect("the server answers");
    assert_eq!((answer.status, answer.body.as_slice()), (200, b"192.0.2.7\n".as_slice()));
    echo.set_answer(EchoAnswer::After(
        Duration::from_secs(5),
        Box::new(EchoAnswer::Reply(503, b"busy".to_vec())),
    ));
    let began = Instant::now();
    let answer = client.send(get("/")).await.expect("the server answers");
    assert_eq!(
        (answer.status, answer.body.as_slice(), echo.request_count()),
        (503, b"busy".as_slice(), 2)
    );
    assert!(began.elapsed() >= Duration::from_secs(5));
}
