//! BIND and Knot as secondaries: they transfer the zone by AXFR, are notified of changes by NOTIFY,
//! and transfer these by IXFR.

use crate::secondaries::{self, expect_answer_to_be_accepted, until};
use crate::{ZONE, key, name, name_server, question, serve, set, sockets};
use dynflare_authoritative_dns::net::{
    DnsListener, DnsListenerSettings, SecondaryServer, TcpLimits,
};
use dynflare_authoritative_dns::{
    NameServer, NameServerSettings, ServedZoneSettings, StorageLocation, TransferPermission,
};
use dynflare_core::record::RecordType;
use dynflare_testkit::nameserver::{KEYS, NameServerKind, PrimaryZone, TestNameServer, dig};
use std::io::{Read, Write};
use std::net::{SocketAddr, TcpStream, UdpSocket};
use std::time::{Duration, Instant};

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
        let length = socket.recv(&mut answer).expect("the secondary answers");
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

/// A name server with a zone of 6 MB.
fn large_server(limits: TcpLimits) -> DnsListener {
    let mut zone = ServedZoneSettings::new(name(ZONE), name("ns1.example.net"));
    let texts: Vec<String> = (0..100).map(|number| format!("{number:0500}")).collect();
    let texts: Vec<&str> = texts.iter().map(String::as_str).collect();
    zone.initial =
        (0..120).map(|number| set(&format!("n{number}.{ZONE}"), RecordType::Txt, &texts)).collect();
    zone.transfer = vec![TransferPermission { key: None, from: "127.0.0.0/8".parse().ok() }];
    let settings =
        NameServerSettings { zones: vec![zone], keys: Vec::new(), store: StorageLocation::Memory };
    let server = NameServer::open(settings).expect("it opens");
    DnsListener::start(server, sockets(), limits, DnsListenerSettings::default())
        .expect("it starts")
}

/// Requests the zone and reads it slowly for this long, then fast. Returns the number of bytes.
fn transfer_slowly(server: SocketAddr, duration: Duration) -> usize {
    let socket =
        socket2::Socket::new(socket2::Domain::IPV4, socket2::Type::STREAM, None).expect("a socket");
    socket.set_recv_buffer_size(1 << 14).expect("the option is supported");
    socket.connect(&server.into()).expect("it listens");
    let mut stream = TcpStream::from(socket);
    let request = question(ZONE, 252);
    let length = u8::try_from(request.len()).expect("the length fits");
    stream.write_all(&[&[0, length], request.as_slice()].concat()).expect("the server reads");
    stream.shutdown(std::net::Shutdown::Write).expect("it is open");
    let (start, mut count, mut buffer) = (Instant::now(), 0, [0; 8192]);
    while start.elapsed() < duration {
        count += stream.read(&mut buffer).expect("the server sends");
        std::thread::sleep(Duration::from_millis(50));
    }
    let mut rest = Vec::new();
    stream.read_to_end(&mut rest).expect("the server sends");
    count + rest.len()
}

#[test]
fn a_transfer_continues_as_long_as_the_client_reads() {
    let timeout = Duration::from_secs(2);
    let limits =
        TcpLimits { progress_timeout: timeout, transfer_timeout: timeout, ..TcpLimits::default() };
    let server = large_server(limits);
    let address = server.addresses()[0];
    let complete = transfer_slowly(address, Duration::ZERO);
    assert!(complete > 6_000_000, "{complete}");
    // At this speed, a third of the largest default send buffer takes longer than the time limit.
    assert_eq!(transfer_slowly(address, timeout * 3), complete);
}
