//! Dynamic updates (RFC 2136), with keys that are limited to names and types.

use crate::asking::{ask, name, octets, server_with, set, zone};
use crate::signed::{SECRET, good, key, rcode, say, sign, signer};
use domain::base::iana::{Class, Opcode};
use domain::base::message_builder::AdditionalBuilder;
use domain::base::{MessageBuilder, Name, Question, Rtype, Ttl, UnknownRecordData};
use domain::tsig;
use dynflare_authoritative_dns::{
    DnsTransport, DnsUpdateGrant, KeySettings, NameMatcher, NameServer, TsigAlgorithm,
};
use dynflare_core::record::RecordType;
use std::str::FromStr;

/// One record of an update: name, class, TTL, type, data.
pub(crate) type Line<'l> = (&'l str, Class, u32, Rtype, &'l [u8]);

const HOME: &str = "home.example.org";
const ONE: &[u8] = &[203, 0, 113, 1];
const TWO: &[u8] = &[203, 0, 113, 2];

pub(crate) fn update(
    zone: (&str, Rtype),
    prerequisites: &[Line<'_>],
    updates: &[Line<'_>],
) -> AdditionalBuilder<Vec<u8>> {
    let mut builder = MessageBuilder::new_vec();
    builder.header_mut().set_opcode(Opcode::UPDATE);
    let mut builder = builder.question();
    let wire = |text: &str| Name::<Vec<u8>>::from_str(text).expect("a name");
    builder.push(Question::new(wire(zone.0), zone.1, Class::IN)).expect("it fits");
    let record = |line: &Line<'_>| {
        let data =
            UnknownRecordData::from_octets(line.3, line.4.to_vec()).expect("the length fits");
        (wire(line.0), line.1, Ttl::from_secs(line.2), data)
    };
    let mut builder = builder.answer();
    for line in prerequisites {
        builder.push(record(line)).expect("it fits");
    }
    let mut builder = builder.authority();
    for line in updates {
        builder.push(record(line)).expect("it fits");
    }
    builder.additional()
}

fn house(keys: Vec<KeySettings>) -> NameServer {
    let initial = vec![
        set(HOME, RecordType::A, &["203.0.113.1"]),
        set("alias.example.org", RecordType::Cname, &[HOME]),
        set("a.b.example.org", RecordType::Aaaa, &["2001:db8::1"]),
    ];
    server_with(vec![zone(initial)], keys)
}

fn open_house() -> NameServer {
    house(vec![key("laptop", TsigAlgorithm::Sha256)])
}

async fn change(server: &NameServer, prerequisites: &[Line<'_>], updates: &[Line<'_>]) -> String {
    let request = update(("example.org", Rtype::SOA), prerequisites, updates);
    let (message, opinion) = say(server, sign(request, &good(), 0)).await;
    assert_eq!(opinion, None, "the answer is signed");
    rcode(&message)
}

fn serial(server: &NameServer) -> u32 {
    server.zones()[0].serial
}

#[dynflare_testkit::test]
async fn adds_and_deletes_records() {
    let server = open_house();
    let a = |text: &str| {
        let output = ask(&server, text, Rtype::A);
        output
            .lines()
            .skip(1)
            .filter_map(|line| line.strip_prefix("+ "))
            .map(str::to_owned)
            .collect::<Vec<_>>()
    };
    let line = |octet: u8, ttl: u32| format!("{HOME} {ttl} A 203.0.113.{octet}");
    assert_eq!(change(&server, &[], &[(HOME, Class::IN, 30, Rtype::A, TWO)]).await, "NOERROR");
    assert_eq!(
        (a(HOME), serial(&server)),
        (vec![line(1, 30), line(2, 30)], 2),
        "one TTL per set (RFC 2181 §5.2)"
    );
    assert_eq!(change(&server, &[], &[(HOME, Class::IN, 30, Rtype::A, TWO)]).await, "NOERROR");
    assert_eq!(serial(&server), 2, "the record already existed");
    assert_eq!(change(&server, &[], &[(HOME, Class::NONE, 0, Rtype::A, ONE)]).await, "NOERROR");
    assert_eq!((a(HOME), serial(&server)), (vec![line(2, 30)], 3));
    assert_eq!(change(&server, &[], &[(HOME, Class::ANY, 0, Rtype::A, &[])]).await, "NOERROR");
    assert_eq!((ask(&server, HOME, Rtype::A).starts_with("NXDOMAIN"), serial(&server)), (true, 4));
    let replace = [(HOME, Class::ANY, 0, Rtype::A, &[][..]), (HOME, Class::IN, 60, Rtype::A, ONE)];
    assert_eq!(change(&server, &[], &replace).await, "NOERROR");
    assert_eq!(a(HOME), vec![line(1, 60)]);
    assert_eq!(change(&server, &[], &replace).await, "NOERROR");
    assert_eq!(serial(&server), 5, "deleting and adding the same record changes nothing");
    assert_eq!(change(&server, &[], &[(HOME, Class::ANY, 0, Rtype::ANY, &[])]).await, "NOERROR");
    assert!(ask(&server, HOME, Rtype::A).starts_with("NXDOMAIN"));
}

#[dynflare_testkit::test]
async fn ignores_updates_that_conflict_or_would_break_the_zone() {
    let server = open_house();
    let target: &[u8] = b"\x04home\x07example\x03org\x00";
    let old_soa = [b"\x02ns\x00", &b"\x02ns\x00"[..], &[0; 20]].concat();
    let silently: [Line<'_>; 7] = [
        (HOME, Class::IN, 60, Rtype::CNAME, target),
        ("alias.example.org", Class::IN, 60, Rtype::A, ONE),
        ("example.org", Class::ANY, 0, Rtype::ANY, &[]),
        ("example.org", Class::ANY, 0, Rtype::from_int(6), &[]),
        ("gone.example.org", Class::ANY, 0, Rtype::A, &[]),
        ("gone.example.org", Class::NONE, 0, Rtype::A, ONE),
        ("alias.example.org", Class::IN, 60, Rtype::CNAME, b"\x04HOME\x07example\x03org\x00"),
    ];
    for (number, line) in silently.into_iter().enumerate() {
        // The key may not change SOA records.
        let expected = if number == 3 { "REFUSED" } else { "NOERROR" };
        assert_eq!(change(&server, &[], &[line]).await, expected, "{line:?}");
    }
    assert_eq!(serial(&server), 2, "only the case of the CNAME target has changed");
    let everything = KeySettings {
        grants: vec![DnsUpdateGrant {
            names: NameMatcher::Within(name("example.org")),
            types: Some(vec![2, 6]),
        }],
        ..key("laptop", TsigAlgorithm::Sha256)
    };
    let server = house(vec![everything]);
    let ns: &[u8] = b"\x02ns\x07example\x03org\x00";
    for line in [
        ("example.org", Class::NONE, 0, Rtype::NS, ns),
        ("example.org", Class::ANY, 0, Rtype::NS, &[]),
        ("example.org", Class::ANY, 0, Rtype::SOA, &[]),
        ("example.org", Class::IN, 60, Rtype::SOA, &old_soa),
        (HOME, Class::IN, 60, Rtype::SOA, &old_soa),
        ("*.example.org", Class::IN, 60, Rtype::NS, ns),
    ] {
        assert_eq!(change(&server, &[], &[line]).await, "NOERROR", "{line:?}");
    }
    assert_eq!(serial(&server), 1);
    assert!(ask(&server, "example.org", Rtype::NS).contains("NS ns.example.org."));
    let newer = [b"\x02ns\x00", &b"\x02ns\x00"[..], &[0, 0, 0, 9], &[0; 16]].concat();
    assert_eq!(
        change(&server, &[], &[("example.org", Class::IN, 60, Rtype::SOA, &newer)]).await,
        "NOERROR"
    );
    assert_eq!(serial(&server), 9);
}

#[dynflare_testkit::test]
async fn applies_an_update_only_if_all_prerequisites_are_met() {
    let server = open_house();
    let nothing: &[u8] = &[];
    let table: &[(Line<'_>, &str)] = &[
        ((HOME, Class::ANY, 0, Rtype::ANY, nothing), "NOERROR"),
        ((HOME, Class::ANY, 0, Rtype::A, nothing), "NOERROR"),
        ((HOME, Class::IN, 0, Rtype::A, ONE), "NOERROR"),
        ((HOME, Class::NONE, 0, Rtype::AAAA, nothing), "NOERROR"),
        (("no.example.org", Class::NONE, 0, Rtype::ANY, nothing), "NOERROR"),
        (("b.example.org", Class::NONE, 0, Rtype::ANY, nothing), "NOERROR"),
        (("b.example.org", Class::ANY, 0, Rtype::ANY, nothing), "NXDOMAIN"),
        (("no.example.org", Class::ANY, 0, Rtype::ANY, nothing), "NXDOMAIN"),
        ((HOME, Class::NONE, 0, Rtype::ANY, nothing), "YXDOMAIN"),
        ((HOME, Class::NONE, 0, Rtype::A, nothing), "YXRRSET"),
        ((HOME, Class::ANY, 0, Rtype::AAAA, nothing), "NXRRSET"),
        ((HOME, Class::IN, 0, Rtype::A, TWO), "NXRRSET"),
        ((HOME, Class::ANY, 1, Rtype::A, nothing), "FORMERR"),
        ((HOME, Class::ANY, 0, Rtype::A, ONE), "FORMERR"),
        ((HOME, Class::NONE, 0, Rtype::A, ONE), "FORMERR"),
        ((HOME, Class::CH, 0, Rtype::A, ONE), "FORMERR"),
        (("www.example.com", Class::ANY, 0, Rtype::A, nothing), "NOTZONE"),
    ];
    for (number, (line, expected)) in table.iter().enumerate() {
        let text = format!("new{number}.example.org");
        let before = serial(&server);
        assert_eq!(
            change(&server, &[*line], &[(&text, Class::IN, 60, Rtype::A, ONE)]).await,
            *expected,
            "{line:?}"
        );
        let made = ask(&server, &text, Rtype::A).starts_with("NOERROR");
        assert_eq!(
            (made, serial(&server) - before),
            (*expected == "NOERROR", u32::from(*expected == "NOERROR"))
        );
    }
    let both = [(HOME, Class::IN, 0, Rtype::A, ONE), (HOME, Class::IN, 0, Rtype::A, TWO)];
    assert_eq!(
        change(&server, &both, &[]).await,
        "NXRRSET",
        "the prerequisite must list the whole set"
    );
}

#[dynflare_testkit::test]
async fn invalid_updates_change_nothing() {
    let server = open_house();
    let good_one: Line<'_> = ("new.example.org", Class::IN, 60, Rtype::A, ONE);
    let table: &[(Line<'_>, &str)] = &[
        (("www.example.com", Class::IN, 60, Rtype::A, ONE), "NOTZONE"),
        ((HOME, Class::IN, 60, Rtype::A, &[1, 2, 3]), "FORMERR"),
        ((HOME, Class::IN, 60, Rtype::A, &[]), "FORMERR"),
        ((HOME, Class::IN, 60, Rtype::TXT, &[]), "FORMERR"),
        // BIND rejects a zone with such a fingerprint.
        ((HOME, Class::IN, 60, Rtype::SSHFP, &[1, 1]), "FORMERR"),
        ((HOME, Class::ANY, 60, Rtype::A, &[]), "FORMERR"),
        ((HOME, Class::ANY, 0, Rtype::A, ONE), "FORMERR"),
        ((HOME, Class::NONE, 60, Rtype::A, ONE), "FORMERR"),
        ((HOME, Class::CH, 60, Rtype::A, ONE), "FORMERR"),
        ((HOME, Class::IN, 60, Rtype::ANY, &[]), "FORMERR"),
        ((HOME, Class::IN, 60, Rtype::from_int(251), ONE), "REFUSED"),
        ((HOME, Class::ANY, 0, Rtype::from_int(251), &[]), "FORMERR"),
    ];
    for (line, expected) in table {
        assert_eq!(change(&server, &[], &[good_one, *line]).await, *expected, "{line:?}");
        assert_eq!(serial(&server), 1, "all or nothing");
    }
    let elsewhere = [
        (("example.com", Rtype::SOA), "NOTAUTH"),
        (("example.org", Rtype::A), "FORMERR"),
        ((HOME, Rtype::SOA), "NOTAUTH"),
    ];
    for (zone, expected) in elsewhere {
        let request = update(zone, &[], &[good_one]);
        let (message, opinion) = say(&server, sign(request, &good(), 0)).await;
        assert_eq!((rcode(&message).as_str(), opinion), (expected, None));
    }
    let unsigned = update(("example.org", Rtype::SOA), &[], &[good_one]);
    assert_eq!(rcode(&octets(&server, &unsigned.finish(), DnsTransport::Udp)), "REFUSED");
    assert_eq!(serial(&server), 1);
}

#[dynflare_testkit::test]
async fn a_key_can_change_only_what_it_was_granted() {
    let grants = vec![
        DnsUpdateGrant { names: NameMatcher::Exactly(name(HOME)), types: Some(vec![1, 28]) },
        DnsUpdateGrant {
            names: NameMatcher::Below {
                above: name("lab.example.org"),
                except: vec![name("ns.lab.example.org")],
            },
            types: None,
        },
    ];
    let server = house(vec![KeySettings { grants, ..key("laptop", TsigAlgorithm::Sha256) }]);
    let text: &[u8] = b"\x02hi";
    let ns: &[u8] = b"\x02ns\x07example\x03org\x00";
    let table: &[(Line<'_>, &str)] = &[
        ((HOME, Class::IN, 60, Rtype::A, TWO), "NOERROR"),
        (("HOME.Example.org", Class::NONE, 0, Rtype::A, TWO), "NOERROR"),
        ((HOME, Class::IN, 60, Rtype::TXT, text), "REFUSED"),
        (("below.home.example.org", Class::IN, 60, Rtype::A, ONE), "REFUSED"),
        (("other.example.org", Class::IN, 60, Rtype::A, ONE), "REFUSED"),
        (("other.example.org", Class::ANY, 0, Rtype::ANY, &[]), "REFUSED"),
        (("example.org", Class::IN, 60, Rtype::A, ONE), "REFUSED"),
        (("lab.example.org", Class::IN, 60, Rtype::A, ONE), "REFUSED"),
        (("x.y.lab.example.org", Class::IN, 60, Rtype::TXT, text), "NOERROR"),
        (("*.lab.example.org", Class::IN, 60, Rtype::A, ONE), "NOERROR"),
        (("NS.lab.example.org", Class::IN, 60, Rtype::A, ONE), "REFUSED"),
        (("ns.lab.example.org", Class::ANY, 0, Rtype::ANY, &[]), "REFUSED"),
        (("x.ns.lab.example.org", Class::IN, 60, Rtype::A, ONE), "NOERROR"),
        (("x.lab.example.org", Class::IN, 60, Rtype::NS, ns), "REFUSED"),
        (("x.lab.example.org", Class::IN, 60, Rtype::from_int(39), ns), "REFUSED"),
        ((HOME, Class::ANY, 0, Rtype::ANY, &[]), "NOERROR"),
    ];
    for (line, expected) in table {
        assert_eq!(change(&server, &[], &[*line]).await, *expected, "{line:?}");
    }
    // All sets of a name are deleted only if the key may change each of their types.
    let both = set(HOME, RecordType::Txt, &["mine"]);
    let a = set(HOME, RecordType::A, &["203.0.113.1"]);
    let changes =
        [both, a].map(dynflare_authoritative_dns::ZoneRrSetChange::unconditional).to_vec();
    server.change(&name("example.org"), changes).await.expect("the change has no conflict");
    assert_eq!(change(&server, &[], &[(HOME, Class::ANY, 0, Rtype::ANY, &[])]).await, "REFUSED");
    assert_eq!(change(&server, &[], &[(HOME, Class::ANY, 0, Rtype::A, &[])]).await, "NOERROR");
}

#[dynflare_testkit::test]
async fn unknown_types_can_be_added_only_if_granted_explicitly() {
    let unknown = Rtype::from_int(65_280);
    let grants =
        vec![DnsUpdateGrant { names: NameMatcher::Exactly(name(HOME)), types: Some(vec![65_280]) }];
    let named = KeySettings { grants, ..key("desk", TsigAlgorithm::Sha256) };
    let server = house(vec![named, key("laptop", TsigAlgorithm::Sha256)]);
    let add: Line<'_> = (HOME, Class::IN, 60, unknown, b"anything");
    assert_eq!(change(&server, &[], &[add]).await, "REFUSED");
    let signer_key = signer("desk", tsig::Algorithm::Sha256, SECRET);
    let request = update(("example.org", Rtype::SOA), &[], &[add]);
    assert_eq!(rcode(&say(&server, sign(request, &signer_key, 0)).await.0), "NOERROR");
    assert!(ask(&server, HOME, unknown).starts_with("NOERROR aa\n+ "));
    assert_eq!(change(&server, &[], &[(HOME, Class::ANY, 0, Rtype::ANY, &[])]).await, "NOERROR");
    assert!(ask(&server, HOME, unknown).starts_with("NXDOMAIN"));
}

#[dynflare_testkit::test]
async fn a_set_has_at_most_100_records() {
    let server = open_house();
    let addresses: Vec<[u8; 4]> = (0..=100).map(|last| [198, 51, 100, last]).collect();
    let lines: Vec<Line<'_>> = addresses
        .iter()
        .map(|address| ("many.example.org", Class::IN, 60, Rtype::A, &address[..]))
        .collect();
    assert_eq!(change(&server, &[], &lines).await, "REFUSED");
    assert!(ask(&server, "many.example.org", Rtype::A).starts_with("NXDOMAIN"), "all or nothing");
    assert_eq!(change(&server, &[], &lines[..100]).await, "NOERROR");
    assert_eq!(
        change(&server, &[], &lines[..100]).await,
        "NOERROR",
        "adding existing records is permitted"
    );
    assert_eq!(change(&server, &[], &lines[100..]).await, "REFUSED");
}

#[dynflare_testkit::test]
async fn applies_concurrent_updates_one_after_the_other() {
    let server = open_house();
    let texts: Vec<String> = (0..50).map(|number| format!("n{number}.example.org")).collect();
    let mut waiting = Vec::new();
    for text in &texts {
        // Each update requires that the name does not exist, so only one can succeed.
        let lines = [
            ("race.example.org", Class::IN, 60, Rtype::TXT, &b"\x02me"[..]),
            (text.as_str(), Class::IN, 60, Rtype::A, ONE),
        ];
        let request = update(
            ("example.org", Rtype::SOA),
            &[("race.example.org", Class::NONE, 0, Rtype::ANY, &[])],
            &lines,
        );
        let (server, signed) = (server.clone(), sign(request, &good(), 0));
        waiting.push(tokio::spawn(async move { rcode(&say(&server, signed).await.0) }));
    }
    let mut made = 0;
    for (text, one) in texts.iter().zip(waiting) {
        let output = one.await.expect("no panic");
        assert!(matches!(output.as_str(), "NOERROR" | "YXDOMAIN"), "{output}");
        made += u32::from(output == "NOERROR");
        assert_eq!(ask(&server, text, Rtype::A).starts_with("NOERROR"), output == "NOERROR");
    }
    assert_eq!((made, serial(&server)), (1, 2));
}

#[dynflare_testkit::test]
async fn a_delegation_answers_with_a_referral_for_all_names_below() {
    let grants = vec![DnsUpdateGrant {
        names: NameMatcher::Within(name("example.org")),
        types: Some(vec![1, 2, 16, 43]),
    }];
    let server = house(vec![KeySettings { grants, ..key("laptop", TsigAlgorithm::Sha256) }]);
    let inside: &[u8] = b"\x02ns\x03sub\x07example\x03org\x00";
    let outside: &[u8] = b"\x02ns\x07example\x03com\x00";
    let digest = [&[0, 1, 13, 2][..], &[0xAB; 32]].concat();
    let lines = [
        ("sub.example.org", Class::IN, 60, Rtype::NS, inside),
        ("sub.example.org", Class::IN, 60, Rtype::NS, outside),
        ("ns.sub.example.org", Class::IN, 60, Rtype::A, ONE),
        ("hidden.sub.example.org", Class::IN, 60, Rtype::A, TWO),
        ("sub.example.org", Class::IN, 60, Rtype::TXT, &b"\x02hi"[..]),
        ("sub.example.org", Class::IN, 60, Rtype::DS, &digest),
        ("way.example.org", Class::IN, 60, Rtype::A, ONE),
    ];
    assert_eq!(change(&server, &[], &lines).await, "NOERROR");
    let referral = "NOERROR\n\
                    ~ sub.example.org 60 NS ns.sub.example.org.\n\
                    ~ sub.example.org 60 NS ns.example.com.\n\
                    . ns.sub.example.org 60 A 203.0.113.1";
    for text in
        ["sub.example.org", "hidden.sub.example.org", "ns.sub.example.org", "a.b.sub.example.org"]
    {
        for rtype in [Rtype::A, Rtype::TXT, Rtype::NS, Rtype::ANY] {
            assert_eq!(ask(&server, text, rtype), referral, "{text} {rtype}");
        }
    }
    // The parent zone answers DS queries for the delegated name, but not for names below it (RFC
    // 4035 §3.1.4.1).
    let signed = format!("NOERROR aa\n+ sub.example.org 60 DS 1 13 2 {}", "ab".repeat(32));
    assert_eq!(ask(&server, "sub.example.org", Rtype::DS), signed);
    assert_eq!(ask(&server, "x.sub.example.org", Rtype::DS), referral);
    assert!(ask(&server, "way.example.org", Rtype::A).starts_with("NOERROR aa"));
    assert_eq!(
        change(&server, &[], &[("sub.example.org", Class::ANY, 0, Rtype::NS, &[])]).await,
        "NOERROR"
    );
    assert!(
        ask(&server, "hidden.sub.example.org", Rtype::A).contains("203.0.113.2"),
        "the delegation no longer hides the name"
    );
}

#[dynflare_testkit::test]
async fn a_wildcard_without_records_exists_if_a_name_below_it_does() {
    let server = open_house();
    let below = ("a.*.went.example.org", Class::IN, 60, Rtype::A, ONE);
    assert_eq!(change(&server, &[], &[below]).await, "NOERROR");
    // RFC 4592 §4.9.
    for text in
        ["went.example.org", "*.went.example.org", "x.went.example.org", "x.y.went.example.org"]
    {
        assert!(ask(&server, text, Rtype::A).starts_with("NOERROR aa\n~"), "{text}");
    }
    assert!(ask(&server, "x.*.went.example.org", Rtype::A).starts_with("NXDOMAIN aa"));
}
