//! The challenge types, over IPv4 and IPv6, and the server's behaviour during and after validation.

use super::site::{NAME, Place};
use crate::support::echo_server::{body, exchange};
use dynflare_ddns_server::acme::ChallengeKind;
use dynflare_testkit::pebble::PebbleOptions;
use std::net::SocketAddr;

const BOTH: [ChallengeKind; 2] = [ChallengeKind::TlsAlpn, ChallengeKind::Http];

#[dynflare_testkit::test]
async fn validates_a_name_on_the_https_port_over_ipv4() {
    let place = Place::new();
    // No server listens on the port for HTTP-01.
    let options = PebbleOptions { v6: "", http_port: 1, ..place.options() };
    let Some(pebble) = place.authority(&options) else { return };
    let site = place.open(place.settings(&pebble, NAME, &BOTH)).await;
    site.issued(1).await;
    assert!(place.ask(&pebble, NAME, "127.0.0.1").await.is_ok(), "{}", site.told());
    // The certificate is not valid for another name, so the client refuses it.
    let other =
        place.ask(&pebble, "other.example.org", "127.0.0.1").await.expect_err("another name");
    assert!(other.contains("other.example.org"), "{other}");
    assert_eq!(pebble.orders(), 1);
}

#[dynflare_testkit::test]
async fn the_certificate_has_a_key_with_the_curve_p256() {
    /// The curve's object identifier in DER (RFC 5480 §2.1.1.1).
    const P256: &[u8] = &[6, 8, 0x2a, 0x86, 0x48, 0xce, 0x3d, 3, 1, 7];

    let place = Place::new();
    let options = PebbleOptions { v6: "", ..place.options() };
    let Some(pebble) = place.authority(&options) else { return };
    let site = place.open(place.settings(&pebble, NAME, &BOTH)).await;
    site.issued(1).await;

    let certificate = place.ask(&pebble, NAME, "127.0.0.1").await.expect("a handshake");
    assert!(certificate.windows(P256.len()).any(|bytes| bytes == P256));
}

#[dynflare_testkit::test]
async fn validates_a_name_on_the_https_port_over_ipv6() {
    let place = Place::new();
    let options = PebbleOptions { v4: "", http_port: 1, ..place.options() };
    let Some(pebble) = place.authority(&options) else { return };
    let site = place.open(place.settings(&pebble, NAME, &BOTH)).await;
    site.issued(1).await;
    assert!(place.ask(&pebble, NAME, "::1").await.is_ok(), "{}", site.told());
}

#[dynflare_testkit::test]
async fn validates_a_name_on_the_http_port() {
    let place = Place::new();
    let options = PebbleOptions { tls_port: 1, ..place.options() };
    let Some(pebble) = place.authority(&options) else { return };
    let site = place.open(place.settings(&pebble, NAME, &[ChallengeKind::Http])).await;
    site.issued(1).await;
    assert!(place.ask(&pebble, NAME, "127.0.0.1").await.is_ok(), "{}", site.told());
    // The challenge response is deleted after the order, and all other requests are redirected to
    // HTTPS.
    let to = SocketAddr::from(([127, 0, 0, 1], place.http_port));
    let there = format!("location: https://{NAME}/ip\r\n");
    let sent_on =
        exchange(to, format!("GET /ip HTTP/1.1\r\nHost: {NAME}\r\n\r\n").as_bytes()).await;
    assert!(sent_on.starts_with("HTTP/1.1 308 ") && sent_on.contains(&there), "{sent_on}");
    // A request with a password is refused instead, because the password was already sent
    // unencrypted.
    for asked in
        ["/ip HTTP/1.1\r\nAuthorization: Basic dXNlcjpzM2NyZXQ=", "/ip?password=s3cret HTTP/1.1"]
    {
        let refused = exchange(to, format!("GET {asked}\r\nHost: {NAME}\r\n\r\n").as_bytes()).await;
        assert!(
            refused.starts_with("HTTP/1.1 403 ") && body(&refused).starts_with("use https://"),
            "{refused}"
        );
        assert!(!refused.contains("s3cret"), "{refused}");
    }
}
