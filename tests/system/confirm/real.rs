//! Confirmation with real servers: BIND as the primary of a zone, Knot and PowerDNS as its
//! secondaries, which receive a change late.

use crate::support::scripted_dns::{NEW, OLD, Place, question};
use dynflare_report::status::{ConfirmationState, confirmation_text};
use dynflare_testkit::nameserver::{NameServerKind, TestNameServer, ZONE, read};
use std::net::{Ipv4Addr, SocketAddr};
use std::time::Duration;
use tokio::net::UdpSocket;
use tokio::sync::mpsc::unbounded_channel;

const SECONDARIES: [(NameServerKind, Ipv4Addr); 2] = [
    (NameServerKind::Knot, Ipv4Addr::new(127, 0, 0, 3)),
    (NameServerKind::PowerDns, Ipv4Addr::new(127, 0, 0, 4)),
];

/// Notifies a secondary that the zone has changed (RFC 1996 section 3.7), like the primary.
async fn notify(secondary: SocketAddr, server: &TestNameServer) {
    let mut message = vec![0x12, 0x34, 0x24, 0, 0, 1, 0, 0, 0, 0, 0, 0];
    for label in ZONE.split('.') {
        message.push(u8::try_from(label.len()).expect("a short label"));
        message.extend(label.as_bytes());
    }
    message.extend([0, 0, 6, 0, 1]);
    let socket = UdpSocket::bind("127.0.0.1:0").await.expect("loopback has free ports");
    socket.send_to(&message, secondary).await.expect("loopback delivers");
    let mut answer = [0; 512];
    let heard = tokio::time::timeout(Duration::from_secs(5), socket.recv(&mut answer)).await;
    assert!(
        heard.is_ok_and(|heard| heard.is_ok()),
        "{secondary} does not respond to the NOTIFY: {}",
        server.log()
    );
}

#[dynflare_testkit::test]
async fn confirms_a_change_once_the_secondaries_have_it() {
    let Some(primary) = TestNameServer::start(NameServerKind::Bind) else { return };
    primary.change(&format!("update add home.{ZONE} 60 A {OLD}\nsend\n"));
    let mut place = Place::at(primary.v4().port());
    place.list(Ipv4Addr::LOCALHOST);
    let mut secondaries = Vec::new();
    for (kind, address) in SECONDARIES {
        let Some(server) = TestNameServer::start_secondary(kind, &primary, address) else { return };
        place.list(address);
        secondaries.push((SocketAddr::new(address.into(), primary.v4().port()), server));
    }
    // Notifies the secondaries until they have transferred the zone for the first time.
    for (at, server) in &secondaries {
        let mut rounds = 0;
        while read(*at, &format!("home.{ZONE}"), "A").is_empty() {
            rounds += 1;
            assert!(rounds < 100, "{:?} has no zone: {}", server.kind(), server.log());
            notify(*at, server).await;
            tokio::time::sleep(Duration::from_millis(100)).await;
        }
    }
    primary
        .change(&format!("update delete home.{ZONE} A\nupdate add home.{ZONE} 60 A {NEW}\nsend\n"));
    let confirming = place.confirming().await;
    let (sender, mut seen) = unbounded_channel();
    let asking = tokio::spawn(async move {
        confirming.confirm(question(&[NEW], &[]), |so_far| drop(sender.send(so_far.clone()))).await
    });
    // The secondaries do not have the change until they are notified.
    let lagging = loop {
        let so_far = seen.recv().await.expect("the program continues");
        if so_far
            .why
            .as_ref()
            .is_some_and(|why| why.contains("does not return the new values, and 1 more"))
        {
            break so_far;
        }
    };
    assert_eq!(
        (&lagging.state, lagging.right, lagging.servers),
        (&ConfirmationState::Waiting, 1, 3)
    );
    for (at, server) in &secondaries {
        notify(*at, server).await;
    }
    let confirmation = asking.await.expect("the task does not panic");
    assert_eq!(
        (&confirmation.state, confirmation.right, confirmation.servers),
        (&ConfirmationState::Confirmed, 3, 3),
        "{}",
        confirmation_text(&confirmation)
    );
}
