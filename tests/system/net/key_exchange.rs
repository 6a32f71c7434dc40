//! Tests the key exchange with OpenSSL servers, with and without support for the post-quantum
//! group.

use crate::support::http_client::network;
use dynflare_testkit::openssl::OpenSsl;
use dynflare_testkit::tls::CertificateAuthority;
use rustls::{HandshakeKind, NamedGroup};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;

/// The properties of a successful connection, as client and server report them.
struct Connection {
    group: NamedGroup,
    handshake: HandshakeKind,
    answer: String,
}

/// Connects to a server with these groups and `1.2` or `1.3` as its newest version. `None` if
/// OpenSSL cannot run.
async fn connect(groups: &str, version: &str) -> Option<Connection> {
    let authority = CertificateAuthority::new();
    let server = OpenSsl::start(&authority.loopback(), groups, version)?;
    let tcp = TcpStream::connect(server.address()).await.expect("it listens");
    let network = network(&authority);
    let mut stream = network
        .trust_store()
        .handshake(Box::new(tcp), "127.0.0.1", &[])
        .await
        .expect("they have a group in common");
    stream.write_all(b"GET / HTTP/1.1\r\nHost: localhost\r\n\r\n").await.expect("it is open");
    let mut answer = vec![0; 1024];
    let length = stream.read(&mut answer).await.expect("it answers");
    let answer = String::from_utf8(answer[..length].to_vec()).expect("it answers in ASCII");
    let connection = stream.get_ref().1;
    Some(Connection {
        group: connection
            .negotiated_key_exchange_group()
            .expect("the handshake is complete")
            .name(),
        handshake: connection.handshake_kind().expect("the handshake is complete"),
        answer: answer.rsplit("\r\n").next().unwrap_or_default().to_owned(),
    })
}

/// Asserts the group and version that both sides report, and whether the handshake needed a second
/// `ClientHello`.
async fn assert_connection(
    (groups, version): (&str, &str),
    (group, handshake): (NamedGroup, HandshakeKind),
    answer: &str,
) {
    let Some(connection) = connect(groups, version).await else { return };
    let found = (connection.group, connection.handshake, connection.answer.as_str());
    assert_eq!(found, (group, handshake, answer), "{groups}, TLS {version}");
}

#[dynflare_testkit::test]
async fn a_server_with_the_post_quantum_group_uses_it() {
    let server = ("X25519:X25519MLKEM768:prime256v1", "1.3");
    let expected = (NamedGroup::X25519MLKEM768, HandshakeKind::Full);
    assert_connection(server, expected, "X25519MLKEM768 TLSv1.3").await;
}

#[dynflare_testkit::test]
async fn a_server_with_x25519_alone_needs_no_second_hello() {
    let expected = (NamedGroup::X25519, HandshakeKind::Full);
    assert_connection(("X25519", "1.3"), expected, "x25519 TLSv1.3").await;
}

#[dynflare_testkit::test]
async fn a_server_with_another_group_asks_for_it() {
    for (groups, group) in
        [("secp256r1", NamedGroup::secp256r1), ("secp384r1", NamedGroup::secp384r1)]
    {
        let expected = (group, HandshakeKind::FullWithHelloRetryRequest);
        assert_connection((groups, "1.3"), expected, &format!("{groups} TLSv1.3")).await;
    }
}

#[dynflare_testkit::test]
async fn a_server_with_tls_1_2_uses_a_group_of_that_version() {
    let expected = (NamedGroup::X25519, HandshakeKind::Full);
    assert_connection(("X25519MLKEM768:X25519", "1.2"), expected, "x25519 TLSv1.2").await;
    let expected = (NamedGroup::secp256r1, HandshakeKind::Full);
    assert_connection(("secp256r1", "1.2"), expected, "secp256r1 TLSv1.2").await;
}
