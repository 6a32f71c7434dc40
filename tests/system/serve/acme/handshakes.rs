//! TLS handshakes with hostile or faulty clients. These tests need no certificate authority.

use super::site::Place;
use crate::support::echo_server::body;
use dynflare_ddns_server::echo::EchoHandler;
use dynflare_net::http_server::listen::{HttpServer, HttpServerLimits};
use dynflare_net::http_server::tls::{FileCertificate, TlsIdentity};
use rustls::crypto::{CryptoProvider, SupportedKxGroup};
use rustls::pki_types::pem::PemObject;
use rustls::pki_types::{CertificateDer, ServerName};
use rustls::{AlertDescription, ClientConfig, HandshakeKind, NamedGroup, RootCertStore, version};
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream};
use tokio_rustls::TlsConnector;
use tokio_rustls::client::TlsStream;

async fn serve(identity: Arc<dyn TlsIdentity>, limits: HttpServerLimits) -> HttpServer {
    let listener = TcpListener::bind("127.0.0.1:0").await.expect("loopback has free ports");
    let echo = EchoHandler::default();
    HttpServer::start(listener, Some(identity), limits, Arc::new(echo)).expect("the server starts")
}

/// Connects and offers these protocols in the handshake.
async fn shake(
    place: &Place,
    to: SocketAddr,
    offered: &[&str],
) -> std::io::Result<TlsStream<TcpStream>> {
    shake_with(dynflare_tls::crypto_provider(), place, to, offered).await
}

async fn shake_with(
    provider: CryptoProvider,
    place: &Place,
    to: SocketAddr,
    offered: &[&str],
) -> std::io::Result<TlsStream<TcpStream>> {
    let mut roots = RootCertStore::empty();
    let root =
        CertificateDer::from_pem_slice(place.authority.pem().as_bytes()).expect("a certificate");
    roots.add(root).expect("a root");
    let mut config = ClientConfig::builder_with_provider(Arc::new(provider))
        .with_protocol_versions(&[&version::TLS13, &version::TLS12])
        .expect("ring supports both versions")
        .with_root_certificates(roots)
        .with_no_client_auth();
    config.alpn_protocols = offered.iter().map(|protocol| protocol.as_bytes().to_vec()).collect();
    let tcp = TcpStream::connect(to).await.expect("the server listens");
    let name = ServerName::try_from("localhost").expect("a name");
    TlsConnector::from(Arc::new(config)).connect(name, tcp).await
}

fn alert(shaken: std::io::Result<TlsStream<TcpStream>>) -> Option<AlertDescription> {
    let error = shaken.err()?;
    match error.get_ref()?.downcast_ref::<rustls::Error>()? {
        rustls::Error::AlertReceived(alert) => Some(*alert),
        _ => None,
    }
}

#[dynflare_testkit::test]
async fn no_client_needs_a_second_hello() {
    let place = Place::new();
    let (chain, key) = place.own_files();
    let certificate = Arc::new(FileCertificate::load(&chain, &key).expect("both files are there"));
    let server = serve(certificate, HttpServerLimits::default()).await;
    let modern = dynflare_tls::crypto_provider();
    let mut older = modern.clone();
    older.kx_groups.retain(|group| !group.name().post_quantum_secure());
    for (provider, group) in [(modern, NamedGroup::X25519MLKEM768), (older, NamedGroup::X25519)] {
        let stream =
            shake_with(provider, &place, server.address(), &[]).await.expect("this is served");
        let connection = stream.get_ref().1;
        assert_eq!(
            connection.negotiated_key_exchange_group().map(SupportedKxGroup::name),
            Some(group)
        );
        assert_eq!(connection.handshake_kind(), Some(HandshakeKind::Full), "{group:?}");
    }
}

#[dynflare_testkit::test]
async fn accepts_connections_with_http_1_1_or_without_alpn_and_no_other_protocol() {
    let place = Place::new();
    let (chain, key) = place.own_files();
    let certificate = Arc::new(FileCertificate::load(&chain, &key).expect("both files are there"));
    let server = serve(certificate, HttpServerLimits::default()).await;
    let offers: [&[&str]; 3] = [&[], &["http/1.1"], &["h2", "acme-tls/1", "http/1.1"]];
    for offered in offers {
        let mut stream =
            shake(&place, server.address(), offered).await.expect("the handshake succeeds");
        stream
            .write_all(b"GET /ip HTTP/1.1\r\nHost: localhost\r\n\r\n")
            .await
            .expect("the connection is open");
        let mut answer = Vec::new();
        let _ = stream.read_to_end(&mut answer).await;
        assert_eq!(body(&String::from_utf8_lossy(&answer)), "127.0.0.1", "{offered:?}");
    }
    let refused: [&[&str]; 4] = [&["h2"], &["acme-tls/1"], &["dot", "smtp"], &["http/1.0"]];
    for offered in refused {
        let alert = alert(shake(&place, server.address(), offered).await);
        assert_eq!(alert, Some(AlertDescription::NoApplicationProtocol), "{offered:?}");
    }
}

#[dynflare_testkit::test]
async fn refuses_handshakes_with_an_alert_until_there_is_a_certificate() {
    let place = Place::new();
    let site = place.without_an_authority();
    let server = serve(site.acme.tls_identity(), HttpServerLimits::default()).await;
    for offered in [&["http/1.1"][..], &[], &["acme-tls/1", "http/1.1"]] {
        let alert = alert(shake(&place, server.address(), offered).await);
        assert_eq!(alert, Some(AlertDescription::AccessDenied), "{offered:?}");
    }
    // A validation request without an order.
    let alert = alert(shake(&place, server.address(), &["acme-tls/1"]).await);
    assert!(alert.is_some(), "there is no validation certificate for the name");
}

#[dynflare_testkit::test]
async fn closes_a_connection_whose_handshake_is_too_slow() {
    let place = Place::new();
    let (chain, key) = place.own_files();
    let certificate = Arc::new(FileCertificate::load(&chain, &key).expect("both files are there"));
    let limits = HttpServerLimits {
        connections: 1,
        step_timeout: Duration::from_millis(200),
        ..HttpServerLimits::default()
    };
    let server = serve(certificate, limits).await;
    let mut slow = TcpStream::connect(server.address()).await.expect("the server listens");
    // The header of a TLS record without its content.
    slow.write_all(&[0x16, 0x03, 0x01, 0x02, 0x00, 0x01]).await.expect("the connection is open");
    let shaken = shake(&place, server.address(), &["http/1.1"]).await;
    assert!(shaken.is_ok(), "the slot is free again");
    let mut rest = Vec::new();
    let _ = slow.read_to_end(&mut rest).await;
    assert!(rest.len() < 16, "nothing but an alert: {rest:?}");
}

#[dynflare_testkit::test]
async fn answers_invalid_tls_with_an_alert_at_most() {
    let place = Place::new();
    let (chain, key) = place.own_files();
    let certificate = Arc::new(FileCertificate::load(&chain, &key).expect("both files are there"));
    let server = serve(certificate, HttpServerLimits::default()).await;
    for hostile in [
        &b"GET / HTTP/1.1\r\nHost: localhost\r\n\r\n"[..],
        b"\x16\x03\x01\xff\xff",
        b"\x80\x2e\x01\x00\x02",
        &[0; 64],
    ] {
        let answer = crate::support::echo_server::exchange(server.address(), hostile).await;
        assert!(!answer.contains("HTTP/1.1 200") && answer.len() < 16, "{hostile:?}: {answer:?}");
    }
    // SSL 3.0 to TLS 1.1, from a client that supports no later version.
    for old in 0..=2 {
        let hello = [
            &[0x16, 3, old, 0, 45, 1, 0, 0, 41, 3, old][..],
            &[7; 32],
            &[0, 0, 2, 0xc0, 0x13, 1, 0],
        ]
        .concat();
        let mut stream = TcpStream::connect(server.address()).await.expect("the server listens");
        stream.write_all(&hello).await.expect("the connection is open");
        let mut answer = Vec::new();
        let _ = stream.read_to_end(&mut answer).await;
        // A fatal alert: protocol_version (70) or handshake_failure (40).
        assert!(matches!(answer[..], [0x15, 3, _, 0, 2, 2, 70 | 40]), "3.{old}: {answer:?}");
    }
}
