//! DNS sources with servers that misbehave in all known ways.

use crate::support::detection::TRUE;
use crate::support::dns_source::{ask, ask_over, question, trusting};
use dynflare_core::address::Family;
use dynflare_net::{Network, NetworkSettings};
use dynflare_source::AddressFilters;
use dynflare_source::interception::{
    InterceptionFinding, InterceptionProbes, ProbeAnswer, judge, observe,
};
use dynflare_testkit::echo::{EchoAnswer, FakeEcho};
use dynflare_testkit::http_server::{TestHttpServer, handler, loopback, reply};
use dynflare_testkit::port;
use dynflare_testkit::tls::{CertificateAuthority, CertificateValidity};
use parking_lot::Mutex;
use std::assert_matches;
use std::net::SocketAddr;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::UdpSocket;
use tokio_rustls::TlsAcceptor;

/// A UDP server that answers each query with these datagrams.
pub(crate) async fn datagrams<F>(answers: F) -> SocketAddr
where
    F: Fn(&[u8]) -> Vec<Vec<u8>> + Send + 'static,
{
    let socket = UdpSocket::bind("127.0.0.1:0").await.expect("loopback has free ports");
    let address = socket.local_addr().expect("a bound socket has an address");
    tokio::spawn(async move {
        let mut buffer = [0; 1500];
        while let Ok((length, from)) = socket.recv_from(&mut buffer).await {
            for answer in answers(&buffer[..length]) {
                let _ = socket.send_to(&answer, from).await;
            }
        }
    });
    address
}

/// A response with one A record to a query without additional records.
fn answer(question: &[u8], address: [u8; 4]) -> Vec<u8> {
    let mut octets = question.to_vec();
    octets[2] |= 0x80;
    octets[7] = 1;
    octets.extend([0xc0, 12, 0, 1, 0, 1, 0, 0, 0, 0, 0, 4]);
    octets.extend(address);
    octets
}

const GOOD: [u8; 4] = [203, 0, 113, 7];
const BAD: [u8; 4] = [198, 51, 100, 66];

#[dynflare_testkit::test]
async fn ignores_forged_datagrams_before_the_real_response() {
    let server = datagrams(|question| {
        let other_id = |octets: &mut Vec<u8>| octets[0] ^= 1;
        let other_case = |octets: &mut Vec<u8>| octets[13] ^= 0x20;
        let other_name = |octets: &mut Vec<u8>| octets[13] = b'x';
        let other_class = |octets: &mut Vec<u8>| {
            let place = question.len() - 1;
            octets[place] = 3;
        };
        let mut sent = Vec::new();
        for forge in [&other_id as &dyn Fn(&mut Vec<u8>), &other_case, &other_name, &other_class] {
            let mut forged = answer(question, BAD);
            forge(&mut forged);
            sent.push(forged);
        }
        sent.push(question.to_vec());
        sent.push(vec![0; 3]);
        sent.push(answer(question, GOOD));
        sent
    })
    .await;
    assert_eq!(ask(&format!("dns:udp://{server}/myip.example.net")).await, TRUE);
}

#[dynflare_testkit::test]
async fn ignores_responses_from_another_address() {
    let server = UdpSocket::bind("127.0.0.1:0").await.expect("loopback has free ports");
    let spoofer = UdpSocket::bind("127.0.0.1:0").await.expect("loopback has free ports");
    let address = server.local_addr().expect("a bound socket has an address");
    tokio::spawn(async move {
        let mut buffer = [0; 512];
        let (length, from) = server.recv_from(&mut buffer).await.expect("a question");
        let _ = spoofer.send_to(&answer(&buffer[..length], BAD), from).await;
        let _ = server.send_to(&answer(&buffer[..length], GOOD), from).await;
        // Keeps the socket open. Otherwise the client would get an error instead of no response.
        std::future::pending::<()>().await;
    });
    assert_eq!(ask(&format!("dns:udp://{address}/myip.example.net")).await, TRUE);
}

#[dynflare_testkit::test(start_paused)]
async fn repeats_a_lost_query_and_gives_up_after_the_timeout() {
    let count = std::sync::atomic::AtomicUsize::new(0);
    let lossy = datagrams(move |question| {
        let lost = count.fetch_add(1, std::sync::atomic::Ordering::SeqCst) < 2;
        if lost { Vec::new() } else { vec![answer(question, GOOD)] }
    })
    .await;
    assert_eq!(ask(&format!("dns:udp://{lossy}/myip.example.net")).await, TRUE);
    let silent = datagrams(|_| Vec::new()).await;
    let began = tokio::time::Instant::now();
    assert_eq!(
        ask(&format!("dns:udp://{silent}/myip.example.net")).await,
        format!("{silent} did not answer within 5 s")
    );
    assert_eq!(began.elapsed().as_secs(), 5);
}

#[dynflare_testkit::test]
async fn repeats_a_truncated_query_over_tcp() {
    let address = &format!("127.0.0.1:{}", port::free().expect("loopback has free ports"));
    let tcp = tokio::net::TcpListener::bind(address).await.expect("the port is free for TCP");
    let udp = UdpSocket::bind(address).await.expect("the port is free for UDP");
    tokio::spawn(async move {
        let mut buffer = [0; 512];
        let (length, from) = udp.recv_from(&mut buffer).await.expect("a question");
        let mut part = answer(&buffer[..length], BAD);
        part[2] |= 0x02;
        let _ = udp.send_to(&part, from).await;
    });
    let _server = TestHttpServer::with_connection_handler("tcp", tcp, |mut stream| async move {
        let length = stream.read_u16().await.expect("a length");
        let mut question = vec![0; usize::from(length)];
        stream.read_exact(&mut question).await.expect("a question");
        let octets = answer(&question, GOOD);
        let _ = stream.write_u16(u16::try_from(octets.len()).expect("short")).await;
        let _ = stream.write_all(&octets).await;
    });
    assert_eq!(ask(&format!("dns:udp://{address}/myip.example.net")).await, TRUE);
}

#[dynflare_testkit::test]
async fn rejects_an_incomplete_or_endless_tcp_response() {
    for (sent, expected) in [
        (vec![], "closed the connection"),
        (vec![0, 40, 1, 2, 3], "closed the connection"),
        (vec![0, 4, 1, 2, 3, 4], "the answer does not match the query"),
        (vec![0xff; 70_000], "is larger than 4096 bytes"),
    ] {
        let server =
            TestHttpServer::with_connection_handler("tcp", loopback().await, move |mut stream| {
                let sent = sent.clone();
                async move {
                    let _ = stream.read(&mut [0; 512]).await;
                    let _ = stream.write_all(&sent).await;
                    let _ = stream.shutdown().await;
                }
            });
        let answer = ask(&format!("dns:tcp://{}/myip.example.net", server.address())).await;
        assert!(answer.contains(expected), "{answer}");
    }
}

#[dynflare_testkit::test]
async fn accepts_only_successful_dns_messages_over_https() {
    let authority = CertificateAuthority::new();
    let network = trusting(&authority);
    let identity = authority.issue(&["127.0.0.1"], CertificateValidity::Current);
    for (status, media, expected) in [
        (200, "application/dns-message", TRUE),
        (200, "text/html", "answered with something other than a DNS message"),
        (
            302,
            "application/dns-message",
            "answered with a redirect, which is not followed (HTTP 302)",
        ),
        (500, "application/dns-message", "temporarily unavailable (HTTP 500)"),
    ] {
        let server = TestHttpServer::https(
            &identity,
            handler(move |request: hyper::Request<hyper::body::Bytes>| async move {
                assert_eq!((request.method().as_str(), request.uri().path()), ("POST", "/who"));
                assert_eq!(request.headers()["content-type"], "application/dns-message");
                assert_eq!(request.uri().query(), None);
                let mut response = reply(status, answer(request.body(), GOOD));
                response
                    .headers_mut()
                    .insert("content-type", media.parse().expect("a header value"));
                response
            }),
        )
        .await;
        let spec = format!("dns:{}/who?name=myip.example.net", server.base());
        let answer = ask_over(&spec, Family::V4, &network).await;
        assert_eq!(answer.unwrap_or_else(|failure| failure.fault.to_string()), expected);
    }
    // The page of a captive portal is not a DNS message.
    let page = FakeEcho::https(&identity, EchoAnswer::Text("<html>log in</html>".to_owned())).await;
    let spec = format!("dns:{}/dns-query?name=myip.example.net", page.base());
    assert!(ask_over(&spec, Family::V4, &network).await.is_err());
}

#[dynflare_testkit::test]
async fn over_tls_the_letter_case_may_differ_but_not_the_id() {
    let authority = CertificateAuthority::new();
    let network = trusting(&authority);
    let acceptor = TlsAcceptor::from(authority.loopback().without_alpn().server_config());
    for (place, expected) in [(None, Some(TRUE)), (Some(2), None)] {
        let acceptor = acceptor.clone();
        let server = TestHttpServer::with_connection_handler("tls", loopback().await, move |tcp| {
            let acceptor = acceptor.clone();
            async move {
                let Ok(mut stream) = acceptor.accept(tcp).await else { return };
                let length = usize::from(stream.read_u16().await.expect("a length"));
                let mut question = vec![0; length];
                stream.read_exact(&mut question).await.expect("a question");
                question[12..].make_ascii_lowercase();
                let octets = answer(&question, GOOD);
                let mut framed = u16::try_from(octets.len()).expect("short").to_be_bytes().to_vec();
                framed.extend(octets);
                if let Some(place) = place {
                    framed[place] ^= 1;
                }
                let _ = stream.write_all(&framed).await;
                let _ = stream.shutdown().await;
            }
        });
        let spec = format!("dns:tls://{}/myip.example.net", server.address());
        assert_eq!(ask_over(&spec, Family::V4, &network).await.ok().as_deref(), expected);
    }
}

#[dynflare_testkit::test(start_paused)]
async fn detects_intercepted_dns_queries() {
    let truth = datagrams(|question| vec![answer(question, GOOD)]).await;
    let lie = datagrams(|question| vec![answer(question, BAD)]).await;
    let silence = datagrams(|_| Vec::new()).await;
    let network = Network::new(NetworkSettings::default());
    let family = Family::V4;
    let (filters, aside) = (AddressFilters::default(), Mutex::default());
    let question = question(family, &network, (&filters, &aside));
    let found = async |servers: [SocketAddr; 3]| {
        let specs = servers.map(|server| format!("udp://{server}/myip.example.net"));
        let specs = specs.each_ref().map(String::as_str);
        let probes = InterceptionProbes::new(specs, specs).expect("questions");
        judge(&observe(&probes, Some(TRUE.parse().expect("an address")), question).await)
    };
    let bad = "198.51.100.66".parse().expect("an address");
    assert_eq!(found([truth, truth, silence]).await, InterceptionFinding::Clear);
    assert_eq!(found([lie, lie, silence]).await, InterceptionFinding::SameWrongAddress(bad));
    assert_eq!(
        found([truth, truth, lie]).await,
        InterceptionFinding::UnusedAddressAnswered(ProbeAnswer::Address(bad))
    );
    assert_eq!(found([silence, silence, silence]).await, InterceptionFinding::Blocked);
    assert_matches!(found([truth, lie, silence]).await, InterceptionFinding::Doubtful(_));
}
