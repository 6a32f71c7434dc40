//! Checks that real secondaries accept every record that a key can add. A single unreadable record
//! would make them reject the whole zone.

use crate::bad::spoil;
use crate::secondaries::until;
use crate::{SECRET, ZONE, serve};
use domain::base::iana::{Class, Opcode};
use domain::base::{MessageBuilder, Name, Question, Rtype, Ttl, UnknownRecordData};
use domain::rdata::tsig::Time48;
use domain::tsig::{self, ClientTransaction};
use dynflare_authoritative_dns::{DnsRequestOutcome, DnsTransport, NameServer as Engine};
use dynflare_core::pacing::random::Random;
use dynflare_testkit::nameserver::{KEYS, NameServerKind, PrimaryZone, TestNameServer};
use std::str::FromStr;
use std::sync::Arc;

/// Valid data for every type that a key can add by default.
const GOOD: &[(u16, &[u8])] = &[
    (1, &[203, 0, 113, 7]),
    (5, b"\x04home\x00"),
    (12, b"\x04home\x00"),
    (13, b"\x03ARM\x05Linux"),
    (15, b"\x00\x0a\x04mail\x00"),
    (16, b"\x05hello\x00"),
    (17, b"\x03box\x00\x00"),
    (18, b"\x00\x01\x03afs\x00"),
    (28, &[0x20, 1, 0xd, 0xb8, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 7]),
    (29, b"\x00\x12\x16\x13\x8b\x0d\x2c\x8c\x7f\xf8\xfc\xa5\x00\x98\x96\x80"),
    (33, b"\x00\x00\x00\x00\x13\xc4\x03sip\x00"),
    (35, b"\x00\x64\x00\x0a\x01s\x07SIP+D2U\x00\x03sip\x00"),
    (44, b"\x04\x01aaaaabbbbbcccccddddd"),
    (44, b"\x04\x02aaaaaaaabbbbbbbbccccccccdddddddd"),
    (49, b"\x00\x01\x01digest"),
    (52, b"\x03\x01\x01digest"),
    (53, b"\x03\x00\x00certificate"),
    (61, b"key"),
    (64, b"\x00\x00\x04home\x00"),
    (
        65,
        b"\x00\x01\x00\x00\x00\x00\x04\x00\x01\x00\x03\x00\x01\x00\x03\x02h2\x00\x02\x00\x00\x00\
        \x03\x00\x02\x01\xbb",
    ),
    (
        65,
        b"\x00\x01\x00\x00\x04\x00\x04\xcb\x00\x71\x07\x00\x05\x00\x01e\x00\x06\x00\
        \x10aaaabbbbccccdddd",
    ),
    (99, b"\x06v=spf1"),
    (256, b"\x00\x0a\x00\x01https://example.org/"),
    (257, b"\x00\x05issueca.example.org"),
];

/// Adds one record in a signed update and returns the response code.
async fn add(server: &Engine, owner: &str, rtype: u16, data: &[u8]) -> u8 {
    let name = |text: &str| Name::<Vec<u8>>::from_str(text).expect("a name");
    let mut request = MessageBuilder::new_vec();
    request.header_mut().set_opcode(Opcode::UPDATE);
    let mut request = request.question();
    request.push(Question::new(name(ZONE), Rtype::SOA, Class::IN)).expect("it fits");
    let mut request = request.authority();
    let data =
        UnknownRecordData::from_octets(Rtype::from_int(rtype), data).expect("the length fits");
    request.push((name(owner), Class::IN, Ttl::from_secs(60), data)).expect("it fits");
    let mut request = request.additional();
    let key = tsig::Key::new(
        tsig::Algorithm::Sha256,
        SECRET,
        Name::from_str(KEYS[0].name).expect("a name"),
        None,
        None,
    );
    let key = Arc::new(key.expect("a key"));
    ClientTransaction::request(key, &mut request, Time48::now()).expect("it fits");
    let (from, mut out) = (([127, 0, 0, 1], 5353).into(), Vec::new());
    let message = match server.answer(&request.finish(), from, DnsTransport::Tcp, &mut out) {
        DnsRequestOutcome::Update(prepared) => prepared.submit_and_wait().await.expect("it runs"),
        DnsRequestOutcome::Done | DnsRequestOutcome::Transfer(_) => out,
    };
    message[3] & 15
}

/// Adds valid data of every type, then randomly damaged data of these types, and a few values for
/// all other types.
async fn add_all(server: &Engine) {
    let mut number = 0;
    let mut next = || {
        number += 1;
        format!("r{number}.{ZONE}")
    };
    for (rtype, data) in GOOD {
        assert_eq!(add(server, &next(), *rtype, data).await, 0, "type {rtype}");
    }
    let mut random = Random::new(7);
    for _ in 0..100 {
        for (rtype, data) in GOOD {
            add(server, &next(), *rtype, &spoil(data, &mut random)).await;
        }
    }
    for rtype in (1..300).chain(32_760..32_780).chain(65_270..=65_535) {
        for data in [&b""[..], b"a", b"\x01a\x01b\x00"] {
            add(server, &next(), rtype, data).await;
        }
    }
}

fn takes_all(kind: NameServerKind) {
    let served = serve(None, Vec::new());
    let runtime = tokio::runtime::Builder::new_current_thread().build().expect("a runtime");
    runtime.block_on(add_all(&served.name_server));
    let primary = PrimaryZone { address: served.v4, zone: ZONE, key: None };
    let Some(secondary) = TestNameServer::start_secondary_of(kind, primary) else { return };
    let serial = served.name_server.zones()[0].serial;
    until("the zone is transferred", || secondary.serial(ZONE) == Some(serial), || secondary.log());
}

#[test]
#[ignore = "needs a real name server"]
fn bind_accepts_every_record_that_a_key_can_add() {
    takes_all(NameServerKind::Bind);
}

#[test]
#[ignore = "needs a real name server"]
fn knot_accepts_every_record_that_a_key_can_add() {
    takes_all(NameServerKind::Knot);
}
