//! BIND and Knot as secondaries: they transfer the zone by AXFR, are notified of changes by NOTIFY,
//! and transfer these by IXFR.

use crate::secondaries::{self, expect_answer_to_be_accepted, until};
use crate::{ZONE, key, name, name_server, serve};
use dynflare_authoritative_dns::net::{DnsListenerSettings, SecondaryServer};
use dynflare_testkit::harness::uninterrupted;
use dynflare_testkit::nameserver::{KEYS, NameServerKind, PrimaryZone, TestNameServer, dig};
use std::net::UdpSocket;
use std::time::Duration;

/// Whether a line of the log reports an incremental transfer.
fn is_part(kind: NameServerKind, line: &str) -> bool {
    let records = || {
        let (before, _) = line.split_once("Transfer completed:")?.1.split_once(" records")?;
        before.rsplit(' ').next()?.parse::<u32>().ok()
    };
    match kind {
        // BIND does not log the kind of transfer. The whole zone has about a hundred records.
        NameServerKind::Bind => records().is_some_and(|records| records < 20),
        NameServerKind::Knot | NameServerKind::PowerDns => {
            line.contains("IXFR, incoming") && line.contains("finished")
        }
    }
}

fn follows(kind: NameServerKind, signed: bool) {
    let mut served = serve(None, Vec::new());
    let key_of_both = signed.then_some(KEYS[0]);
    let primary = PrimaryZone { address: served.v4, zone: ZONE, key: key_of_both };
    let Some(secondary) = TestNameServer::start_secondary_of(kind, primary) else { return };
    let first = served.name_server.zones()[0].serial;
    until("the zone is transferred", || secondary.serial(ZONE) == Some(first), || secondary.log());
    assert_eq!(secondary.read("many.dyn.example.org", "A").len(), 90);
    // The secondary has not been notified yet, and its refresh interval is an hour. So it learns of
    // the following changes only through NOTIFY.
    let server =
        SecondaryServer { address: secondary.v4(), zones: vec![name(ZONE)], key: signed.then(key) };
    served.server.replace_name_server(
        served.name_server.clone(),
        DnsListenerSettings { secondaries: vec![server], ..DnsListenerSettings::default() },
    );
    for round in 1..=5 {
        let address = format!("203.0.113.{round}");
        let serial = served.change(&address);
        until(
            "the secondary has the change",
            || secondary.serial(ZONE) == Some(serial),
            || secondary.log(),
        );
        assert_eq!(secondary.read("home.dyn.example.org", "A"), [address]);
        assert_eq!(secondary.read("many.dyn.example.org", "A").len(), 90);
    }
    // After many changes in a row, the secondary must have the last one.
    let last = (1..=200).map(|round| served.change(&format!("203.0.113.{round}"))).max();
    until(
        "the secondary has the last change",
        || secondary.serial(ZONE) == last,
        || secondary.log(),
    );

    let log = secondary.log();
    let parts = log.lines().filter(|line| is_part(kind, line)).count();
    assert!(parts >= 5, "changes are transferred incrementally:\n{log}");
    // A relay shows that the secondary accepts the notification, and that the server accepts its
    // answer.
    let (relay, settings) = secondaries::secondary();
    let settings = SecondaryServer { key: signed.then(key), ..settings };
    served.server.replace_name_server(
        served.name_server.clone(),
        DnsListenerSettings { secondaries: vec![settings], ..DnsListenerSettings::default() },
    );
    expect_answer_to_be_accepted(&relay, |notification| {
        let (socket, mut answer) =
            (UdpSocket::bind("127.0.0.1:0").expect("loopback has free ports"), [0; 512]);
        socket.set_read_timeout(Some(Duration::from_secs(60))).expect("a time-out");
        socket.send_to(notification, secondary.v4()).expect("sending on loopback works");
        let length = uninterrupted(|| socket.recv(&mut answer)).expect("the secondary answers");
        assert_eq!(answer[3] & 15, 0, "{}", secondary.log());
        answer[..length].to_vec()
    });
    drop(secondary);
    served.name_server = name_server();
}

#[test]
#[ignore = "needs a real name server"]
fn bind_follows_every_change() {
    follows(NameServerKind::Bind, false);
}

#[test]
#[ignore = "needs a real name server"]
fn bind_follows_every_change_signed() {
    follows(NameServerKind::Bind, true);
}

#[test]
#[ignore = "needs a real name server"]
fn knot_follows_every_change() {
    follows(NameServerKind::Knot, false);
}

#[test]
#[ignore = "needs a real name server"]
fn knot_follows_every_change_signed() {
    follows(NameServerKind::Knot, true);
}

#[test]
#[ignore = "needs a real DNS client"]
fn dig_can_transfer_the_zone_with_axfr_and_ixfr() {
    if !dynflare_testkit::nameserver::clients_installed() {
        return;
    }
    let served = serve(None, Vec::new());
    let complete = dig(served.v4, &["+tcp", "+noall", "+answer", ZONE, "AXFR"]);
    assert_eq!(complete.matches("many.dyn.example.org.").count(), 90, "{complete}");
    assert_eq!(
        complete.matches("\tSOA\t").count(),
        2,
        "the transfer begins and ends with the SOA record: {complete}"
    );
    let before = served.name_server.zones()[0].serial;
    let after = served.change("203.0.113.66");
    let part = dig(served.v4, &["+tcp", "+noall", "+answer", ZONE, &format!("IXFR={before}")]);
    assert!(
        part.contains("203.0.113.66") && part.contains("203.0.113.7") && !part.contains("many"),
        "{part}"
    );
    assert!(part.contains(&after.to_string()), "{part}");
    let Some(v6) = served.v6() else { return };
    let refused = dig(v6, &["+tcp", ZONE, "AXFR"]);
    assert!(
        refused.contains("Transfer failed") || refused.contains("REFUSED"),
        "this address has no permission: {refused}"
    );
}
