//! Notifications to secondaries: repeated until there is an answer, and not after that.

use crate::{ZONE, name, name_server, sockets};
use dynflare_authoritative_dns::net::{
    DnsListener, DnsListenerSettings, SecondaryServer, TcpLimits,
};
use dynflare_testkit::harness::uninterrupted;
use std::net::{SocketAddr, UdpSocket};
use std::thread::sleep;
use std::time::{Duration, Instant};

/// How long an expected notification may take on a busy machine.
const PATIENCE: Duration = Duration::from_secs(60);

/// After this time without a notification, the server counts as silent.
const SILENCE: Duration = Duration::from_secs(3);

/// Waits until a condition holds, long enough for a busy machine.
pub(crate) fn until(description: &str, mut so: impl FnMut() -> bool, log: impl Fn() -> String) {
    let end = Instant::now() + Duration::from_secs(60);
    while !so() {
        assert!(Instant::now() < end, "timed out waiting until: {description}\n{}", log());
        sleep(Duration::from_millis(20));
    }
}

/// A socket that receives the notifications of the test zone, with its settings.
pub(crate) fn secondary() -> (UdpSocket, SecondaryServer) {
    let socket = UdpSocket::bind("127.0.0.1:0").expect("loopback has free ports");
    let address = socket.local_addr().expect("bound");
    (socket, SecondaryServer { address, zones: vec![name(ZONE)], key: None })
}

/// The next notification and its sender. An interruption does not start the time again.
fn receive(socket: &UdpSocket, limit: Duration) -> Option<(Vec<u8>, SocketAddr)> {
    let start = Instant::now();
    let mut octets = [0; 512];
    let received = uninterrupted(|| {
        let rest = limit.saturating_sub(start.elapsed()).max(Duration::from_millis(1));
        socket.set_read_timeout(Some(rest)).expect("a time-out");
        socket.recv_from(&mut octets)
    });
    received.ok().map(|(length, from)| (octets[..length].to_vec(), from))
}

/// Answers notifications until none arrives for three seconds, and fails unless the server accepts
/// the answers. The waits between unanswered notifications only exceed that time after the fourth.
pub(crate) fn expect_answer_to_be_accepted(socket: &UdpSocket, respond: impl Fn(&[u8]) -> Vec<u8>) {
    let mut count = 0;
    let mut limit = PATIENCE;
    while let Some((notification, from)) = receive(socket, limit) {
        socket.send_to(&respond(&notification), from).expect("sending on loopback works");
        limit = SILENCE;
        count += 1;
    }
    assert!((1..4).contains(&count), "{count} notifications");
}

fn start(secondary: SecondaryServer) -> DnsListener {
    let settings =
        DnsListenerSettings { secondaries: vec![secondary], ..DnsListenerSettings::default() };
    DnsListener::start(name_server(), sockets(), TcpLimits::default(), settings).expect("it starts")
}

#[test]
fn repeats_unanswered_notifications_until_the_secondary_is_removed() {
    let (socket, settings) = secondary();
    let server = start(settings);
    let (first, _) = receive(&socket, PATIENCE).expect("a notification is sent at the start");
    assert_eq!(first[2..4], [0x24, 0]);
    let (second, _) = receive(&socket, PATIENCE).expect("the notification is repeated");
    assert_eq!(second, first, "the same message");

    server.replace_name_server(name_server(), DnsListenerSettings::default());
    // On a busy machine, one more may have been sent before. Otherwise, two would follow.
    assert!(std::iter::from_fn(|| receive(&socket, SILENCE)).count() <= 1);
}

#[test]
fn stops_notifying_a_secondary_that_refuses() {
    let (socket, settings) = secondary();
    let _server = start(settings);
    expect_answer_to_be_accepted(&socket, |notification| {
        let mut refusal = notification.to_vec();
        refusal[2] |= 0x80;
        refusal[3] = 5;
        refusal
    });
}
