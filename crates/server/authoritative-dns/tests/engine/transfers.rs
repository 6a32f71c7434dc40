//! Zone transfers: RFC 5936, RFC 1995, with a signature in each message (RFC 8945 §5.3.1).

use crate::asking::{asking, client_address, name, octets, server_with, set, zone};
use crate::signed::{good, key, rcode};
use domain::base::iana::Class;
use domain::base::message_builder::AdditionalBuilder;
use domain::base::{
    Message, MessageBuilder, Name, ParsedName, Question, Rtype, Ttl, UnknownRecordData,
};
use domain::rdata::AllRecordData;
use domain::rdata::tsig::{Time48, Tsig};
use domain::tsig::ClientSequence;
use dynflare_authoritative_dns::{
    DnsRequestOutcome, DnsTransport, NameServer, ServedZoneSettings, Transfer, TransferPermission,
    TsigAlgorithm, ZoneRrSetChange,
};
use dynflare_core::address::Prefix;
use dynflare_core::record::RecordType;
use dynflare_testkit::deadline::LoopDeadline;
use std::str::FromStr;

fn house(permission: TransferPermission, names: usize) -> NameServer {
    let initial = (0..names).map(|number| {
        set(&format!("n{number:05}.example.org"), RecordType::A, &["203.0.113.7", "203.0.113.8"])
    });
    let zone = ServedZoneSettings { transfer: vec![permission], ..zone(initial.collect()) };
    server_with(vec![zone], vec![key("laptop", TsigAlgorithm::Sha256)])
}

fn near() -> TransferPermission {
    TransferPermission {
        key: None,
        from: Some(Prefix::covering(client_address().ip(), 24).expect("a valid prefix length")),
    }
}

/// An IXFR query with the SOA record of the client.
fn increment(serial: u32) -> AdditionalBuilder<Vec<u8>> {
    let mut builder = MessageBuilder::new_vec().question();
    let origin = Name::<Vec<u8>>::from_str("example.org").expect("a name");
    builder.push(Question::new(origin.clone(), Rtype::IXFR, Class::IN)).expect("it fits");
    let mut builder = builder.authority();
    let data = [&[0, 0], &serial.to_be_bytes()[..], &[0; 16]].concat();
    let soa = UnknownRecordData::from_octets(Rtype::SOA, data).expect("the length fits");
    builder.push((origin, Class::IN, Ttl::ZERO, soa)).expect("it fits");
    builder.additional()
}

fn begin(server: &NameServer, request: &[u8]) -> Result<Transfer, String> {
    let mut out = Vec::new();
    match server.answer(request, client_address(), DnsTransport::Tcp, &mut out) {
        DnsRequestOutcome::Transfer(transfer) => Ok(transfer),
        DnsRequestOutcome::Done => Err(rcode(&out)),
        DnsRequestOutcome::Update(_) => panic!("the request is not an update"),
    }
}

/// The records of all messages as `owner TTL type data`, and SOA records as `SOA serial`.
fn lines(messages: impl Iterator<Item = Vec<u8>>) -> Vec<String> {
    let mut lines = Vec::new();
    for octets in messages {
        let message = Message::from_octets(octets).expect("a complete header");
        assert!(message.header().aa() && !message.header().tc());
        for record in message.answer().expect("a section") {
            let record = record.expect("a complete record");
            let record = record.into_record::<AllRecordData<_, ParsedName<_>>>();
            let record = record.expect("valid record data").expect("all types are supported");
            lines.push(match record.data() {
                AllRecordData::Soa(soa) => format!("SOA {}", soa.serial()),
                data => format!(
                    "{} {} {} {data}",
                    record.owner(),
                    record.ttl().as_secs(),
                    record.rtype()
                ),
            });
        }
    }
    lines
}

async fn change(server: &NameServer, text: &str, values: &[&str]) -> u32 {
    let change = ZoneRrSetChange::unconditional(set(text, RecordType::A, values));
    server.change(&name("example.org"), vec![change]).await.expect("the change is valid")
}

#[test]
fn splits_a_large_zone_into_several_messages() {
    let server = house(near(), 3000);
    let messages: Vec<Vec<u8>> =
        begin(&server, &asking("example.org", Rtype::AXFR).finish()).expect("permitted").collect();
    assert!(messages.len() > 5 && messages.iter().all(|octets| octets.len() < 17_000));
    let lines = lines(messages.into_iter());
    assert_eq!((lines[0].as_str(), lines.last().map(String::as_str)), ("SOA 1", Some("SOA 1")));
    assert_eq!(
        lines.len(),
        2 + 2 + 6000,
        "the NS record and its address, two records for each name, two SOA records"
    );
    assert!(lines.contains(&"example.org 60 NS ns.example.org.".to_owned()));
    assert_eq!(lines.iter().filter(|line| line.starts_with("n02999.example.org 60 A")).count(), 2);
}

#[dynflare_testkit::test]
async fn a_transfer_contains_the_zone_as_it_was_at_the_start() {
    let server = house(near(), 2000);
    let mut transfer =
        begin(&server, &asking("example.org", Rtype::AXFR).finish()).expect("permitted");
    let first = transfer.next().expect("the transfer has several messages");
    assert_eq!(change(&server, "n01999.example.org", &["203.0.113.99"]).await, 2);
    let lines = lines(std::iter::once(first).chain(transfer));
    assert_eq!(lines.last().map(String::as_str), Some("SOA 1"));
    assert!(!lines.iter().any(|line| line.contains("203.0.113.99")));
}

#[test]
fn refuses_transfers_without_permission() {
    let request = || asking("example.org", Rtype::AXFR).finish();
    let far = TransferPermission {
        key: None,
        from: Some(Prefix::covering([198, 51, 100, 0].into(), 24).expect("a valid prefix length")),
    };
    let keyed = TransferPermission { key: Some(name("laptop")), from: None };
    let other = TransferPermission { key: Some(name("desk")), from: None };
    for permission in [far, keyed.clone(), TransferPermission { key: None, from: None }] {
        assert_eq!(begin(&house(permission, 1), &request()).err().as_deref(), Some("REFUSED"));
    }
    let near = house(near(), 1);
    assert_eq!(
        begin(&near, &asking("www.example.org", Rtype::AXFR).finish()).err().as_deref(),
        Some("NOTAUTH")
    );
    assert_eq!(rcode(&octets(&near, &request(), DnsTransport::Udp)), "FORMERR", "not over UDP");
    for (permission, permitted) in [(keyed, true), (other, false)] {
        let (signed, _) = crate::signed::sign(asking("example.org", Rtype::AXFR), &good(), 0);
        assert_eq!(begin(&house(permission, 1), &signed).is_ok(), permitted);
    }
}

#[test]
fn signs_each_message_of_a_transfer() {
    let server = house(TransferPermission { key: Some(name("laptop")), from: None }, 3000);
    let mut request = asking("example.org", Rtype::AXFR);
    let mut sequence =
        ClientSequence::request(good(), &mut request, Time48::now()).expect("it fits");
    let mut messages = 0;
    for octets in begin(&server, &request.finish()).expect("permitted") {
        let mut message = Message::from_octets(octets).expect("a complete header");
        sequence.answer(&mut message, Time48::now()).expect("a valid signature");
        messages += 1;
    }
    sequence.done().expect("the last one is signed");
    assert!(messages > 5);
}

#[test]
fn each_message_of_a_transfer_has_the_current_signing_time() {
    let server = house(TransferPermission { key: Some(name("laptop")), from: None }, 3000);
    let mut request = asking("example.org", Rtype::AXFR);
    ClientSequence::request(good(), &mut request, Time48::now()).expect("it fits");
    let mut transfer = begin(&server, &request.finish()).expect("permitted");
    let signed_at = |octets: Option<Vec<u8>>| {
        let message =
            Message::from_octets(octets.expect("there are several messages")).expect("a header");
        let last =
            message.additional().expect("a section").last().expect("a record").expect("complete");
        let tsig =
            last.into_record::<Tsig<_, ParsedName<_>>>().expect("valid data").expect("a signature");
        u64::from(tsig.data().time_signed())
    };
    let first = signed_at(transfer.next());
    let deadline = LoopDeadline::start();
    // A slow secondary requests the next message at least a second later.
    while u64::from(Time48::now()) == first {
        deadline.check();
        std::thread::yield_now();
    }
    assert!(signed_at(transfer.next()) > first);
}

#[test]
fn refuses_more_than_16_transfers_at_once() {
    let server = house(near(), 1);
    let request = asking("example.org", Rtype::AXFR).finish();
    let mut running: Vec<Transfer> =
        (0..16).map(|_| begin(&server, &request).expect("a free transfer slot")).collect();
    assert_eq!(begin(&server, &request).err().as_deref(), Some("SERVFAIL"));
    running.pop();
    assert!(begin(&server, &request).is_ok());
}

#[dynflare_testkit::test]
async fn ixfr_sends_only_the_changes() {
    let server = house(near(), 100);
    assert_eq!(change(&server, "new.example.org", &["203.0.113.1"]).await, 2);
    assert_eq!(change(&server, "n00000.example.org", &["203.0.113.8", "203.0.113.9"]).await, 3);
    assert_eq!(change(&server, "new.example.org", &[]).await, 4);
    let since = |serial| lines(begin(&server, &increment(serial).finish()).expect("permitted"));
    let last = ["SOA 3", "new.example.org 60 A 203.0.113.1", "SOA 4", "SOA 4"];
    assert_eq!(since(3), [&["SOA 4"], &last[..]].concat());
    let middle = [
        "SOA 2",
        "n00000.example.org 60 A 203.0.113.7",
        "SOA 3",
        "n00000.example.org 60 A 203.0.113.9",
    ];
    assert_eq!(since(2), [&["SOA 4"], &middle[..], &last].concat());
    let first = ["SOA 1", "SOA 2", "new.example.org 60 A 203.0.113.1"];
    assert_eq!(since(1), [&["SOA 4"], &first[..], &middle, &last].concat());
    assert_eq!(since(4), ["SOA 4"], "the client is up to date");
    assert_eq!(since(5), ["SOA 4"], "the client has a newer serial number");
    let complete = since(77_000_000_u32.wrapping_neg());
    assert_eq!(
        (complete.len(), complete[1].as_str()),
        (2 + 2 + 200, "example.org 60 NS ns.example.org."),
        "an unknown serial number gets the whole zone"
    );

    let udp = |serial| octets(&server, &increment(serial).finish(), DnsTransport::Udp);
    assert_eq!(lines(std::iter::once(udp(3))), since(3), "the differences fit into a datagram");
    assert_eq!(lines(std::iter::once(udp(4))), ["SOA 4"]);
    assert_eq!(
        lines(std::iter::once(udp(77_000_000_u32.wrapping_neg()))),
        ["SOA 4"],
        "the client must repeat the query over TCP"
    );
    for number in 0..40 {
        change(&server, &format!("m{number}.example.org"), &["203.0.113.1"]).await;
    }
    assert_eq!(
        lines(std::iter::once(udp(4))),
        ["SOA 44"],
        "the differences do not fit into a datagram"
    );
    let without_soa = asking("example.org", Rtype::IXFR).finish();
    assert_eq!(begin(&server, &without_soa).err().as_deref(), Some("FORMERR"));
}

#[dynflare_testkit::test]
async fn drops_old_differences_above_a_size_limit() {
    let server = house(near(), 10);
    for number in 0..1500 {
        change(
            &server,
            &format!("n0000{}.example.org", number % 10),
            &[&format!("198.51.100.{}", number % 250)],
        )
        .await;
    }
    let since =
        |serial| lines(begin(&server, &increment(serial).finish()).expect("permitted")).len();
    assert_eq!(
        since(1),
        2 + 2 + 10,
        "the oldest differences are dropped, so the whole zone is sent"
    );
    assert!(since(1500) == 6 && since(1400) > 300, "the newest differences are kept");
}
