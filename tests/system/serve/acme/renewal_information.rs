//! Renewal at the time suggested by the authority (RFC 9773). Debian's Pebble does not support
//! this, so the test adds it to the directory.

use super::site::{NAME, Place};
use dynflare_ddns_server::acme::ChallengeKind;
use dynflare_net::http_server::listen::{HttpServer, HttpServerLimits};
use dynflare_net::http_server::tls::FileCertificate;
use dynflare_net::http_server::{EventualResponse, HttpHandler, IncomingRequest, ServerResponse};
use hyper::header::{HeaderValue, RETRY_AFTER};
use serde_json::json;
use std::sync::{Arc, Mutex};
use tokio::net::TcpListener;

/// Serves Pebble's directory with an additional URL for renewal information, and answers requests
/// to that URL.
struct Front {
    directory: String,
    window: Mutex<(&'static str, &'static str)>,
    asked: Mutex<Vec<String>>,
}

impl HttpHandler for Front {
    fn answer<'a>(&'a self, asked: &'a IncomingRequest<'a>) -> EventualResponse<'a> {
        let Some(identifier) = asked.path.strip_prefix("/renewal/") else {
            return ServerResponse::new(200, "application/json", self.directory.clone()).into();
        };
        self.asked.lock().expect("the mutex is not poisoned").push(identifier.to_owned());
        let (start, end) = *self.window.lock().expect("the mutex is not poisoned");
        let window = json!({ "suggestedWindow": { "start": start, "end": end } });
        ServerResponse::new(200, "application/json", window.to_string())
            .with_header(RETRY_AFTER, HeaderValue::from_static("21600"))
            .into()
    }
}

#[dynflare_testkit::test]
async fn renews_a_certificate_when_the_authority_suggests_it() {
    let place = Place::new();
    let Some(pebble) = place.authority(&place.options()) else { return };
    let mut settings = place.settings(&pebble, NAME, &[ChallengeKind::TlsAlpn]);
    let listener = TcpListener::bind("127.0.0.1:0").await.expect("loopback has free ports");
    let there =
        format!("https://{}", listener.local_addr().expect("a bound listener has an address"));
    let directory = place.fetch(pebble.address(), "/dir").await;
    let mut directory: serde_json::Value = serde_json::from_slice(&directory).expect("a directory");
    directory["renewalInfo"] = format!("{there}/renewal").into();
    let front = Arc::new(Front {
        directory: directory.to_string(),
        window: Mutex::new(("2100-01-01T00:00:00Z", "2100-01-02T00:00:00Z")),
        asked: Mutex::default(),
    });
    let (chain, key) = place.own_files();
    let identity = Arc::new(FileCertificate::load(&chain, &key).expect("both files are there"));
    let _server =
        HttpServer::start(listener, Some(identity), HttpServerLimits::default(), front.clone())
            .expect("the server starts");

    settings.directory = format!("{there}/dir");
    let site = place.open(settings).await;
    site.issued(1).await;
    let first = place.ask(&pebble, NAME, "127.0.0.1").await.expect("a certificate");
    site.until("the suggestion is known", |_| {
        front.asked.lock().expect("the mutex is not poisoned").len() == 1
    })
    .await;
    place.days_pass(1);
    *front.window.lock().expect("the mutex is not poisoned") =
        ("2020-01-01T00:00:00Z", "2020-01-02T00:00:00Z");
    site.acme.retry_now();
    // Pebble does not support the `replaces` field of an order, so the order is placed without it.
    site.issued(2).await;
    assert!(place.ask(&pebble, NAME, "127.0.0.1").await.is_ok_and(|second| second != first));
    // RFC 9773 identifies a certificate by its key identifier and serial number.
    let asked = front.asked.lock().expect("the mutex is not poisoned").clone();
    assert!(asked[0] == asked[1] && asked[0].matches('.').count() == 1, "{asked:?}");
    // The suggested time for the second certificate is in the past too, but this must not cause
    // endless orders.
    assert_eq!(site.acme.status().borrow().issued, 2);
}
