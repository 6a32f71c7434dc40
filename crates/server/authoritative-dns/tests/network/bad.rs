//! Clients that misbehave: floods of malformed messages, idle connections, and answers that are
//! never read.

use crate::{ZONE, question, serve, serve_with};
use dynflare_authoritative_dns::net::TcpLimits;
use dynflare_core::pacing::random::Random;
use std::io::{Read, Write};
use std::net::{SocketAddr, TcpStream, UdpSocket};
use std::time::Duration;

/// Returns the message with a few random octets changed, and possibly truncated.
pub(crate) fn spoil(good: &[u8], random: &mut Random) -> Vec<u8> {
    let mut below = |bound: usize| usize::try_from(random.below(bound as u64)).expect("a usize");

    let mut bad = good.to_vec();
    for _ in 0..=below(4) {
        bad[below(good.len())] = u8::try_from(below(256)).expect("an octet");
    }
    bad.truncate(below(good.len() + 1));
    bad
}

fn is_answered(server: SocketAddr) -> bool {
    let socket = UdpSocket::bind("127.0.0.1:0").expect("loopback has free ports");
    socket.connect(server).expect("connecting on loopback works");
    socket.set_read_timeout(Some(Duration::from_secs(1))).expect("a time-out");
    let question = question("home.dyn.example.org", 1);
    let mut answer = [0; 512];
    // Datagrams may be lost after a flood.
    (0..300).any(|_| {
        socket.send(&question).expect("sending on loopback works");
        socket
            .recv(&mut answer)
            .is_ok_and(|length| length > question.len() && answer[..2] == question[..2])
    })
}

#[test]
fn keeps_answering_during_a_flood_of_malformed_messages() {
    let served = serve(None, Vec::new());
    let mut random = Random::new(7);
    let socket = UdpSocket::bind("127.0.0.1:0").expect("loopback has free ports");
    let update = {
        let mut octets = question(ZONE, 6);
        octets[2] = 0x28;
        octets[11] = 1;
        octets.extend(b"\x04k256\x00\x00\xfa\x00\xff\x00\x00\x00\x00\x00\x1d\x0bhmac-sha256\x00");
        octets.extend([0; 16]);
        octets
    };
    for round in 0..50_000 {
        let good =
            if round % 2 == 0 { question("home.dyn.example.org", 1) } else { update.clone() };
        socket.send_to(&spoil(&good, &mut random), served.v4).expect("sending on loopback works");
    }
    assert!(is_answered(served.v4));
    for _ in 0..200 {
        let mut stream = TcpStream::connect(served.v4).expect("it listens");
        let bad = spoil(&update, &mut random);
        let length = u16::try_from(bad.len()).expect("the length fits").to_be_bytes();
        // The server may close the connection in between.
        let _sent = stream.write_all(&length).and_then(|()| stream.write_all(&bad));
    }
    assert!(is_answered(served.v4));
}

/// Reads until the server closes the connection, and returns the number of bytes.
fn rest(mut stream: TcpStream) -> usize {
    stream.set_read_timeout(Some(Duration::from_secs(60))).expect("a time-out");
    let mut all = Vec::new();
    match stream.read_to_end(&mut all) {
        Ok(length) => length,
        Err(error) => {
            assert_eq!(
                error.kind(),
                std::io::ErrorKind::ConnectionReset,
                "the server did not close the connection"
            );
            all.len()
        }
    }
}

fn hasty() -> TcpLimits {
    let (idle, step) = (Duration::from_millis(300), Duration::from_millis(300));
    TcpLimits { idle, progress_timeout: step, transfer_timeout: step, ..TcpLimits::default() }
}

#[test]
fn closes_idle_connections_and_incomplete_messages() {
    let served = serve_with(hasty(), None, Vec::new());
    let quiet = TcpStream::connect(served.v4).expect("it listens");
    assert_eq!(rest(quiet), 0);
    let mut half = TcpStream::connect(served.v4).expect("it listens");
    half.write_all(&[0, 100, 1, 2, 3]).expect("the server reads");
    assert_eq!(rest(half), 0);
    // Sending single bytes does not extend the timeout: the message must be complete in time.
    let mut slow = TcpStream::connect(served.v4).expect("it listens");
    slow.set_nodelay(true).expect("the option is supported");
    let mut sent = 0;
    while slow.write_all(&[1]).is_ok() {
        sent += 1;
        assert!(sent < 3000, "the server did not close the connection");
        std::thread::sleep(Duration::from_millis(20));
    }
}

#[test]
fn closes_connections_that_do_not_read_their_answers() {
    let served = serve_with(hasty(), None, Vec::new());
    let mut stream = TcpStream::connect(served.v4).expect("it listens");
    let request = question("many.dyn.example.org", 1);
    let framed =
        [&u16::try_from(request.len()).expect("the length fits").to_be_bytes()[..], &request]
            .concat();
    stream.set_write_timeout(Some(Duration::from_secs(60))).expect("a time-out");
    // First the answers fill the buffers, then the queries do. Then the server closes the
    // connection.
    let mut sent = 0;
    while stream.write_all(&framed).is_ok() {
        sent += 1;
        assert!(sent < 10_000_000, "the server did not close the connection");
    }
    assert!(is_answered(served.v4), "other clients are still answered");
}

#[test]
fn accepts_new_connections_after_all_slots_were_in_use() {
    let streams = TcpLimits { connections: 4, ..hasty() };
    let served = serve_with(streams, None, Vec::new());
    let held: Vec<TcpStream> = (0..16)
        .map(|_| TcpStream::connect(served.v4).expect("the kernel queues the connection"))
        .collect();
    assert!(is_answered(served.v4), "UDP is not affected");
    for stream in held {
        assert_eq!(rest(stream), 0);
    }
    let mut stream = TcpStream::connect(served.v4).expect("it listens");
    let request = question("home.dyn.example.org", 1);
    stream
        .write_all(
            &[&[0, u8::try_from(request.len()).expect("the length fits")], request.as_slice()]
                .concat(),
        )
        .expect("the server reads");
    assert!(rest(stream) > request.len());
}
