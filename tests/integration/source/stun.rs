//! STUN sources with servers that misbehave in all known ways.

use crate::source::dns::datagrams;
use crate::support::detection::TRUE;
use crate::support::dns_source::ask;
use dynflare_testkit::http_server::{TestHttpServer, loopback};
use dynflare_testkit::port;
use tokio::io::{AsyncReadExt, AsyncWriteExt};

/// A successful response to a request with this address.
fn success(request: &[u8], address: [u8; 4]) -> Vec<u8> {
    let mut octets = request.to_vec();
    octets[..4].copy_from_slice(&[0x01, 0x01, 0, 12]);
    octets.extend([0x00, 0x20, 0, 8, 0, 1, 0x11, 0x22]);
    octets.extend(address.iter().zip([0x21, 0x12, 0xa4, 0x42]).map(|(octet, key)| octet ^ key));
    octets
}

const GOOD: [u8; 4] = [203, 0, 113, 7];
const BAD: [u8; 4] = [198, 51, 100, 66];

#[dynflare_testkit::test]
async fn ignores_forged_datagrams_before_the_real_response() {
    let server = datagrams(|request| {
        let mut sent = Vec::new();
        for place in [4, 7, 8, 19] {
            let mut forged = success(request, BAD);
            forged[place] ^= 1;
            sent.push(forged);
        }
        sent.push(request.to_vec());
        sent.push(success(request, BAD)[..28].to_vec());
        sent.push(success(request, GOOD));
        sent
    })
    .await;
    assert_eq!(ask(&format!("stun:{server}")).await, TRUE);
}

#[dynflare_testkit::test(start_paused)]
async fn repeats_a_request_at_growing_intervals_until_the_timeout() {
    let times = std::sync::Arc::new(std::sync::Mutex::new(Vec::new()));
    let (taken, began) = (times.clone(), tokio::time::Instant::now());
    let silent = datagrams(move |request| {
        taken
            .lock()
            .expect("the mutex is not poisoned")
            .push((began.elapsed().as_millis() / 100, request.to_vec()));
        Vec::new()
    })
    .await;
    assert_eq!(ask(&format!("stun:{silent}")).await, format!("{silent} did not answer within 5 s"));
    let times = times.lock().expect("the mutex is not poisoned");
    assert_eq!(times.iter().map(|(time, _)| *time).collect::<Vec<_>>(), [0, 5, 15, 35]);
    assert!(
        times.iter().all(|(_, request)| *request == times[0].1),
        "repeated requests have the same ID (RFC 8489 section 6.2.1)"
    );
}

#[dynflare_testkit::test]
async fn reports_an_error_response_and_an_address_of_the_wrong_family() {
    let refusing = datagrams(|request| {
        let mut octets = request.to_vec();
        octets[..4].copy_from_slice(&[0x01, 0x11, 0, 16]);
        octets.extend([0x00, 0x09, 0, 10, 0, 0, 4, 1]);
        octets.extend(b"No way  ");
        vec![octets]
    })
    .await;
    assert_eq!(
        ask(&format!("stun:{refusing}")).await,
        "requires authentication (STUN 401 \"No way\")"
    );
    let v6 = datagrams(|request| {
        let mut octets = request.to_vec();
        octets[..4].copy_from_slice(&[0x01, 0x01, 0, 24]);
        octets.extend([0x00, 0x20, 0, 20, 0, 2, 0, 0]);
        octets.extend([7; 16]);
        vec![octets]
    })
    .await;
    assert!(
        ask(&format!("stun:{v6}"))
            .await
            .starts_with("answered with an IPv6 address instead of IPv4")
    );
}

#[dynflare_testkit::test]
async fn rejects_an_incomplete_or_invalid_tcp_response() {
    for (sent, expected) in [
        (vec![], "closed the connection"),
        (b"HTTP/1.1 400 Bad Request\r\n\r\n".to_vec(), "answered with something other than STUN"),
        (
            [&[1, 1, 0xff, 0xfc, 0x21, 0x12, 0xa4, 0x42], [0; 12].as_slice()].concat(),
            "is larger than 4096 bytes",
        ),
        (
            [&[1, 1, 0, 0, 0x21, 0x12, 0xa4, 0x42], [0; 12].as_slice()].concat(),
            "the answer does not match the request",
        ),
        (
            [&[1, 1, 0, 12, 0x21, 0x12, 0xa4, 0x42], [0; 12].as_slice()].concat(),
            "closed the connection",
        ),
    ] {
        let server =
            TestHttpServer::with_connection_handler("tcp", loopback().await, move |mut stream| {
                let sent = sent.clone();
                async move {
                    let _ = stream.read(&mut [0; 64]).await;
                    let _ = stream.write_all(&sent).await;
                    let _ = stream.shutdown().await;
                }
            });
        let answer = ask(&format!("stun:tcp://{}", server.address())).await;
        assert!(answer.contains(expected), "{answer}");
    }
}

#[dynflare_testkit::test]
async fn reports_a_refused_connection_immediately() {
    let address = port::refusing_udp();
    assert_eq!(ask(&format!("stun:{address}")).await, format!("{address} refused the connection"));
}
