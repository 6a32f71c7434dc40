//! Lost, unsigned and forged responses.

use super::*;
use dynflare_core::fault::FaultClass;
use std::net::UdpSocket as StdSocket;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, UdpSocket};

/// How a relay changes the responses.
#[derive(Clone, Copy, PartialEq)]
enum Relay {
    /// It drops the first response to an update.
    LosesOne,
    /// Before each response, it sends a copy with another ID and an invalid message.
    AddsNoise,
}

/// The opcode of a message (RFC 1035 section 4.1.1). 5 is UPDATE.
fn opcode(message: &[u8]) -> u8 {
    message[2] >> 3 & 15
}

/// Starts a relay in front of a server. It runs until the end of the test.
async fn relay(server: SocketAddr, what: Relay) -> SocketAddr {
    let outside = UdpSocket::bind("127.0.0.1:0").await.expect("a free port");
    let address = outside.local_addr().expect("bound");
    tokio::spawn(async move {
        let mut lost = false;
        let mut buffer = vec![0; 65_536];
        while let Ok((length, client)) = outside.recv_from(&mut buffer).await {
            let inside = UdpSocket::bind("127.0.0.1:0").await.expect("a free port");
            inside.send_to(&buffer[..length], server).await.expect("the server is there");
            let length = inside.recv(&mut buffer).await.expect("the server answers");
            let answer = &mut buffer[..length];
            if what == Relay::LosesOne && opcode(answer) == 5 && !lost {
                lost = true;
                continue;
            }
            if what == Relay::AddsNoise {
                answer[0] ^= 1;
                outside.send_to(answer, client).await.expect("the client is there");
                answer[0] ^= 1;
                outside.send_to(b"noise", client).await.expect("the client is there");
            }
            outside.send_to(answer, client).await.expect("the client is there");
        }
    });
    address
}

/// The adapter waits a real second for the lost response, because the clock of a separate server
/// process cannot be paused.
#[dynflare_testkit::test]
async fn an_applied_update_with_a_lost_response_is_found_by_reading_again() {
    every_server(async |case| {
        let name = case.name("");
        let relayed = adapter(
            relay(case.server.v4(), Relay::LosesOne).await,
            Rfc2136Transport::Udp,
            Some(KEYS[0]),
        );
        let zone = zone("example.org");
        let expect = relayed.get(&zone, &key(&name, RecordType::A)).await.expect("asked");
        let step = RrSetReplacement { expect, values: vec!["198.51.100.1".into()], ttl: 60 };
        let fault =
            RrSetAdapter::replace(&relayed, &zone, &step).await.expect_err("the second copy fails");
        assert_eq!(fault.class, FaultClass::Unconfirmed, "{:?} {fault}", case.server.kind());
        assert_eq!(
            case.get(&name, RecordType::A).await,
            Ok(set(&name, RecordType::A, &["198.51.100.1"]))
        );
    })
    .await;
}

#[dynflare_testkit::test]
async fn ignores_responses_with_another_id() {
    every_server(async |case| {
        let name = case.name("");
        let relayed = adapter(
            relay(case.server.v4(), Relay::AddsNoise).await,
            Rfc2136Transport::Udp,
            Some(KEYS[2]),
        );
        let zone = zone("example.org");
        let expect = relayed.get(&zone, &key(&name, RecordType::A)).await.expect("asked");
        let step = RrSetReplacement { expect, values: vec!["198.51.100.1".into()], ttl: 60 };
        assert_eq!(RrSetAdapter::replace(&relayed, &zone, &step).await, Ok(()));
    })
    .await;
}

/// The signature of a forged response.
#[derive(Clone, Copy, PartialEq)]
enum Signed {
    Not,
    /// The signature of the request.
    WithTheRequests,
}

/// A TCP server that answers every request with NOERROR and changes nothing.
async fn yes_man(signed: Signed) -> SocketAddr {
    let listener = TcpListener::bind("127.0.0.1:0").await.expect("a free port");
    let address = listener.local_addr().expect("bound");
    tokio::spawn(async move {
        while let Ok((mut stream, _)) = listener.accept().await {
            let length = stream.read_u16().await.expect("a length");
            let mut message = vec![0; usize::from(length)];
            stream.read_exact(&mut message).await.expect("a message");
            // Sets the flags QR and AA.
            message[2] |= 0x84;
            if signed == Signed::Not {
                // Keeps only the header and the question.
                let question = 12
                    + message[12..].iter().position(|octet| *octet == 0).expect("a name ends")
                    + 5;
                message.truncate(question);
                message[6..12].fill(0);
            }
            stream.write_u16(u16::try_from(message.len()).expect("short")).await.expect("written");
            stream.write_all(&message).await.expect("written");
        }
    });
    address
}

#[dynflare_testkit::test]
async fn does_not_trust_an_unsigned_success() {
    let liar = adapter(yes_man(Signed::Not).await, Rfc2136Transport::Tcp, Some(KEYS[0]));
    let (zone, name) = (zone("example.org"), "home.example.org");
    let fault = liar.get(&zone, &key(name, RecordType::A)).await.expect_err("unsigned");
    assert_eq!(fault.class, FaultClass::Unexpected);
    let step = RrSetReplacement {
        expect: set(name, RecordType::A, &[]),
        values: vec!["198.51.100.1".into()],
        ttl: 60,
    };
    let fault = RrSetAdapter::replace(&liar, &zone, &step).await.expect_err("unsigned");
    assert_eq!(fault.class, FaultClass::Unconfirmed);
    assert!(fault.what.ends_with("is not signed"), "{fault}");
}

#[dynflare_testkit::test]
async fn does_not_trust_a_wrong_signature() {
    let liar =
        adapter(yes_man(Signed::WithTheRequests).await, Rfc2136Transport::Tcp, Some(KEYS[0]));
    let step = RrSetReplacement {
        expect: set("home.example.org", RecordType::A, &[]),
        values: vec!["198.51.100.1".into()],
        ttl: 60,
    };
    let fault =
        RrSetAdapter::replace(&liar, &zone("example.org"), &step).await.expect_err("badly signed");
    assert_eq!(fault.class, FaultClass::Unconfirmed);
    assert!(fault.what.starts_with("the response from 127.0.0.1:"), "{fault}");
}

#[dynflare_testkit::test]
async fn a_write_without_a_response_is_unconfirmed() {
    let silent = StdSocket::bind("127.0.0.1:0").expect("a free port");
    let address = silent.local_addr().expect("bound");
    let unreachable = adapter(address, Rfc2136Transport::Udp, Some(KEYS[0]));
    let step = RrSetReplacement {
        expect: set("home.example.org", RecordType::A, &[]),
        values: vec!["198.51.100.1".into()],
        ttl: 60,
    };
    tokio::time::pause();
    let fault = RrSetAdapter::replace(&unreachable, &zone("example.org"), &step)
        .await
        .expect_err("silence");
    assert_eq!(
        format!("{}: {fault}", fault.class),
        format!("unconfirmed: {address} did not answer within 3 s")
    );
    let fault = unreachable
        .get(&zone("example.org"), &key("example.org", RecordType::A))
        .await
        .expect_err("silence");
    assert_eq!(fault.class, FaultClass::Unavailable);
}
