//! Answers to queries: RFC 1034 §4.3.2, RFC 2308, RFC 4592, RFC 6891, RFC 8482.

use crate::asking::{
    ask, client_address, name, octets, question, question_with, server, set, text, zone,
};
use domain::base::Rtype;
use dynflare_authoritative_dns::{
    ChangeError, DnsRequestOutcome, DnsTransport, NameServer, ServedZoneSettings,
    TransferPermission, ZoneRrSetChange,
};
use dynflare_core::record::RecordType;
use std::assert_matches;

const SOA: &str = "~ example.org 5 SOA ns.example.org. hostmaster.example.org. 1 3600 600 86400 5";

fn house() -> NameServer {
    server(vec![zone(vec![
        set("home.example.org", RecordType::A, &["203.0.113.7"]),
        set("home.example.org", RecordType::Txt, &["hello"]),
        set("alias.example.org", RecordType::Cname, &["home.example.org"]),
        set("away.example.org", RecordType::Cname, &["www.example.com"]),
        set("lost.example.org", RecordType::Cname, &["nothing.example.org"]),
        set("one.example.org", RecordType::Cname, &["two.example.org"]),
        set("two.example.org", RecordType::Cname, &["one.example.org"]),
        set("*.wild.example.org", RecordType::A, &["203.0.113.9"]),
        set("text.wild.example.org", RecordType::Txt, &["here"]),
        set("*.round.example.org", RecordType::Cname, &["home.example.org"]),
        set("a.b.example.org", RecordType::Aaaa, &["2001:db8::1"]),
        set("mail.example.org", RecordType::Mx, &["10 home.example.org", "20 mail.example.com"]),
        set("_sip._tcp.example.org", RecordType::Srv, &["0 5 5060 home.example.org"]),
        set("example.org", RecordType::Caa, &["0 issue \"ca.example.com\""]),
        set("web.example.org", RecordType::Https, &["1 . alpn=h2 ipv4hint=203.0.113.7"]),
        set("svc.example.org", RecordType::Svcb, &["1 home.example.org port=8443"]),
    ])])
}

fn lines(lines: &[&str]) -> String {
    lines.join("\n")
}

#[test]
fn answers_each_kind_of_query() {
    let server = house();
    let cname = "+ alias.example.org 60 CNAME home.example.org.";
    let table: &[(&str, Rtype, &[&str])] = &[
        ("home.example.org", Rtype::A, &["NOERROR aa", "+ home.example.org 60 A 203.0.113.7"]),
        ("HoMe.eXample.ORG", Rtype::A, &["NOERROR aa", "+ HoMe.eXample.ORG 60 A 203.0.113.7"]),
        ("home.example.org", Rtype::TXT, &["NOERROR aa", "+ home.example.org 60 TXT \"hello\""]),
        ("home.example.org", Rtype::AAAA, &["NOERROR aa", SOA]),
        ("nothing.example.org", Rtype::A, &["NXDOMAIN aa", SOA]),
        ("below.home.example.org", Rtype::A, &["NXDOMAIN aa", SOA]),
        ("b.example.org", Rtype::AAAA, &["NOERROR aa", SOA]),
        ("_tcp.example.org", Rtype::A, &["NOERROR aa", SOA]),
        (
            "alias.example.org",
            Rtype::A,
            &["NOERROR aa", cname, "+ home.example.org 60 A 203.0.113.7"],
        ),
        ("alias.example.org", Rtype::AAAA, &["NOERROR aa", cname, SOA]),
        ("alias.example.org", Rtype::CNAME, &["NOERROR aa", cname]),
        (
            "away.example.org",
            Rtype::A,
            &["NOERROR aa", "+ away.example.org 60 CNAME www.example.com."],
        ),
        (
            "lost.example.org",
            Rtype::A,
            &["NXDOMAIN aa", "+ lost.example.org 60 CNAME nothing.example.org.", SOA],
        ),
        (
            "x.y.wild.example.org",
            Rtype::A,
            &["NOERROR aa", "+ x.y.wild.example.org 60 A 203.0.113.9"],
        ),
        ("*.wild.example.org", Rtype::A, &["NOERROR aa", "+ *.wild.example.org 60 A 203.0.113.9"]),
        ("x.wild.example.org", Rtype::TXT, &["NOERROR aa", SOA]),
        ("wild.example.org", Rtype::A, &["NOERROR aa", SOA]),
        ("text.wild.example.org", Rtype::A, &["NOERROR aa", SOA]),
        ("below.text.wild.example.org", Rtype::A, &["NXDOMAIN aa", SOA]),
        (
            "x.round.example.org",
            Rtype::A,
            &[
                "NOERROR aa",
                "+ x.round.example.org 60 CNAME home.example.org.",
                "+ home.example.org 60 A 203.0.113.7",
            ],
        ),
        (
            "mail.example.org",
            Rtype::MX,
            &[
                "NOERROR aa",
                "+ mail.example.org 60 MX 10 home.example.org.",
                "+ mail.example.org 60 MX 20 mail.example.com.",
            ],
        ),
        (
            "_sip._tcp.example.org",
            Rtype::SRV,
            &["NOERROR aa", "+ _sip._tcp.example.org 60 SRV 0 5 5060 home.example.org"],
        ),
        (
            "example.org",
            Rtype::CAA,
            &["NOERROR aa", "+ example.org 60 CAA 0 issue \"ca.example.com\""],
        ),
        ("example.org", Rtype::NS, &["NOERROR aa", "+ example.org 60 NS ns.example.org."]),
        (
            "example.org",
            Rtype::SOA,
            &[
                "NOERROR aa",
                "+ example.org 60 SOA ns.example.org. hostmaster.example.org. 1 3600 600 86400 5",
            ],
        ),
        ("example.org", Rtype::A, &["NOERROR aa", SOA]),
        ("www.example.com", Rtype::A, &["REFUSED"]),
        ("org", Rtype::NS, &["REFUSED"]),
        (".", Rtype::NS, &["REFUSED"]),
        ("notexample.org", Rtype::A, &["REFUSED"]),
        ("example.org", Rtype::AXFR, &["REFUSED"]),
        ("example.org", Rtype::OPT, &["FORMERR"]),
        ("home.example.org", Rtype::MAILA, &["NOTIMP"]),
    ];
    for (name, rtype, expected) in table {
        assert_eq!(ask(&server, name, *rtype), lines(expected), "{name} {rtype}");
    }
    let web = ask(&server, "web.example.org", Rtype::HTTPS);
    assert!(web.starts_with("NOERROR aa\n+ web.example.org 60 HTTPS 1 . alpn"), "{web}");
    let svc = ask(&server, "svc.example.org", Rtype::SVCB);
    assert!(
        svc.starts_with("NOERROR aa\n+ svc.example.org 60 SVCB 1 home.example.org. port"),
        "{svc}"
    );
}

#[test]
fn stops_following_a_cname_loop() {
    let output = ask(&house(), "one.example.org", Rtype::A);
    assert!(
        output.starts_with("NOERROR aa\n+ one.example.org 60 CNAME two.example.org.\n+ two"),
        "{output}"
    );
    assert_eq!(output.lines().count(), 10);
}

#[test]
fn an_any_query_gets_one_set_over_udp_and_all_over_tcp() {
    let server = house();
    assert_eq!(
        ask(&server, "home.example.org", Rtype::ANY),
        "NOERROR aa\n+ home.example.org 60 A 203.0.113.7",
        "RFC 8482 §4.1"
    );
    let tcp = text(&octets(&server, &question("home.example.org", Rtype::ANY), DnsTransport::Tcp));
    assert_eq!(
        tcp,
        "NOERROR aa\n+ home.example.org 60 A 203.0.113.7\n+ home.example.org 60 TXT \"hello\""
    );
    assert_eq!(ask(&server, "b.example.org", Rtype::ANY), lines(&["NOERROR aa", SOA]));
    assert_eq!(ask(&server, "no.example.org", Rtype::ANY), lines(&["NXDOMAIN aa", SOA]));
}

#[test]
fn the_closest_enclosing_zone_answers() {
    let inner = ServedZoneSettings {
        first_serial: Some(7),
        initial: vec![set("www.dyn.example.org", RecordType::A, &["203.0.113.1"])],
        ..ServedZoneSettings::new(name("dyn.example.org"), name("ns.example.org"))
    };
    let other = ServedZoneSettings::new(name("example.com"), name("ns.example.org"));
    let server = server(vec![zone(vec![]), inner, other]);
    assert_eq!(
        ask(&server, "www.dyn.example.org", Rtype::A),
        "NOERROR aa\n+ www.dyn.example.org 60 A 203.0.113.1"
    );
    assert_eq!(ask(&server, "www.example.org", Rtype::A), lines(&["NXDOMAIN aa", SOA]));
    assert!(ask(&server, "www.example.com", Rtype::A).starts_with("NXDOMAIN aa\n~ example.com"));
    assert_eq!(ask(&server, "www.example.net", Rtype::A), "REFUSED");
    // The parent zone answers DS queries (RFC 4035 §3.1.4.1).
    assert_eq!(ask(&server, "dyn.example.org", Rtype::DS), lines(&["NOERROR aa", SOA]));
}

#[dynflare_testkit::test]
async fn a_zone_inside_another_one_is_delegated_while_it_is_served() {
    let inner = || ServedZoneSettings {
        servers: vec![name("ns.dyn.example.org"), name("ns.example.org")],
        fixed: vec![set("ns.dyn.example.org", RecordType::A, &["192.0.2.54"])],
        ..ServedZoneSettings::new(name("dyn.example.org"), name("ns.dyn.example.org"))
    };
    let outer = || zone(vec![set("dyn.example.org", RecordType::Cname, &["home.example.org"])]);
    let server = server(vec![outer(), inner()]);
    let permitted = TransferPermission { key: None, from: "192.0.2.0/24".parse().ok() };
    let records = |server: &NameServer| {
        let mut out = Vec::new();
        let request = question("example.org", Rtype::AXFR);
        let outcome = server.answer(&request, client_address(), DnsTransport::Tcp, &mut out);
        let DnsRequestOutcome::Transfer(transfer) = outcome else {
            panic!("the transfer is permitted")
        };
        transfer.map(|message| text(&message)).collect::<String>()
    };
    let with_transfer = || ServedZoneSettings { transfer: vec![permitted.clone()], ..outer() };
    server
        .reconfigure(vec![with_transfer(), inner()], Vec::new())
        .await
        .expect("the settings are valid");
    let both = records(&server);
    for expected in [
        "dyn.example.org 3600 NS ns.dyn.example.org.",
        "dyn.example.org 3600 NS ns.example.org.",
        "ns.dyn.example.org 60 A 192.0.2.54",
    ] {
        assert!(both.contains(&format!("+ {expected}")), "{expected}\n{both}");
    }
    assert!(!both.contains("CNAME"), "a CNAME record excludes the NS records: {both}");
    let serial = server.zones()[0].serial;
    server
        .reconfigure(vec![inner(), with_transfer()], Vec::new())
        .await
        .expect("the settings are valid");
    assert_eq!(server.zones()[0].serial, serial, "nothing has changed");
    server.reconfigure(vec![with_transfer()], Vec::new()).await.expect("the settings are valid");
    let alone = records(&server);
    assert!(!alone.contains("dyn.example.org"), "{alone}");
    assert!(ask(&server, "dyn.example.org", Rtype::A).starts_with("NXDOMAIN aa"));
}

#[test]
fn answers_edns_queries_with_edns_and_a_size_limit() {
    let server = house();
    let plain = octets(&server, &question("home.example.org", Rtype::A), DnsTransport::Udp);
    assert_eq!(plain[10..12], [0, 0], "a query without OPT gets none (RFC 6891 §7)");
    let edns =
        octets(&server, &question_with("home.example.org", Rtype::A, 4096), DnsTransport::Udp);
    assert_eq!(
        edns[plain.len()..],
        [0, 0, 41, 4, 208, 0, 0, 0, 0, 0, 0],
        "payload size 1232, version 0"
    );
    let mut request = question_with("home.example.org", Rtype::A, 4096);
    let at = request.len() - 4;
    request[at] = 0x80;
    let message = octets(&server, &request, DnsTransport::Udp);
    assert_eq!(message[message.len() - 4], 0x80, "DO is copied to the answer (RFC 3225 §3)");
    request[at - 1] = 1;
    assert_eq!(text(&octets(&server, &request, DnsTransport::Udp)), "BADVERS");
}

#[test]
fn a_malformed_edns_option_gets_formerr() {
    let server = house();
    let with_option = |option: &[u8]| {
        let mut request = question_with("home.example.org", Rtype::A, 1232);
        let at = request.len() - 1;
        request[at] = u8::try_from(option.len()).expect("the length fits");
        let message = octets(&server, &[&request, option].concat(), DnsTransport::Udp);
        assert_eq!(message[11], 1, "without an OPT record, the client would stop using EDNS");
        text(&message)
    };
    assert!(with_option(&[0, 3, 0, 0]).starts_with("NOERROR aa"), "NSID");
    assert_eq!(with_option(&[0, 3, 0, 9]), "FORMERR", "nine octets are missing");
    assert_eq!(with_option(&[0, 10, 0, 1, 7]), "FORMERR", "a cookie has at least eight octets");
}

#[dynflare_testkit::test]
async fn truncates_large_answers_over_udp_but_not_over_tcp() {
    let server = house();
    let values: Vec<String> = (1..=90).map(|number| format!("2001:db8::{number:x}")).collect();
    let values: Vec<&str> = values.iter().map(String::as_str).collect();
    let many = set("many.example.org", RecordType::Aaaa, &values);
    assert_eq!(
        server.change(&name("example.org"), vec![ZoneRrSetChange::unconditional(many)]).await,
        Ok(2)
    );
    let ask = |request: &[u8], transport| octets(&server, request, transport);
    let small = ask(&question("many.example.org", Rtype::AAAA), DnsTransport::Udp);
    assert_eq!(text(&small), "NOERROR aa tc");
    let large = ask(&question_with("many.example.org", Rtype::AAAA, 65_000), DnsTransport::Udp);
    assert_eq!(text(&large), "NOERROR aa tc", "a UDP answer has at most 1232 octets");
    let tcp = ask(&question("many.example.org", Rtype::AAAA), DnsTransport::Tcp);
    assert_eq!(text(&tcp).lines().count(), 91);
    let values: Vec<&str> = values[..16].to_vec();
    let fewer = set("many.example.org", RecordType::Aaaa, &values);
    assert_eq!(
        server.change(&name("example.org"), vec![ZoneRrSetChange::unconditional(fewer)]).await,
        Ok(3)
    );
    // The header and the question take 12 + 22 octets, and each record 28. 16 records make 482, and
    // EDNS makes it 493.
    let fits = ask(&question_with("many.example.org", Rtype::AAAA, 0), DnsTransport::Udp);
    assert_eq!((text(&fits).lines().count(), fits.len()), (17, 493));
}

#[test]
fn answers_malformed_and_unsupported_messages_with_errors() {
    let server = house();
    let ask = |request: &[u8]| octets(&server, request, DnsTransport::Udp);
    let good = question("home.example.org", Rtype::A);
    for short in 0..12 {
        assert!(
            ask(&good[..short]).is_empty(),
            "a message without a complete header gets no answer"
        );
    }
    let mut answer = good.clone();
    answer[2] |= 0x80;
    assert!(ask(&answer).is_empty(), "a response gets no answer");
    for cut in 12..good.len() {
        assert_eq!(text(&ask(&good[..cut])), "FORMERR");
    }
    assert_eq!(text(&ask(&[&good[..], &[0]].concat())), "FORMERR");
    for opcode in [1, 2, 3, 4, 6, 15] {
        let mut other = good.clone();
        other[2] = opcode << 3;
        let message = ask(&other);
        assert_eq!(text(&message), "NOTIMP");
        assert_eq!((message[2] >> 3) & 15, opcode);
    }
    for class in [0, 3, 4, 254, 255] {
        let mut other = good.clone();
        let at = other.len() - 1;
        other[at] = class;
        assert_eq!(text(&ask(&other)), "REFUSED", "class {class}");
    }
    let mut recursion = good;
    recursion[2] |= 1;
    assert_eq!(
        text(&ask(&recursion)),
        "NOERROR aa rd\n+ home.example.org 60 A 203.0.113.7",
        "RA is never set"
    );
    let mut checking = question("home.example.org", Rtype::A);
    checking[3] |= 0x10;
    assert_eq!(ask(&checking)[3], 0x10, "CD is copied to the answer (RFC 4035 §3.1.6)");
}

#[dynflare_testkit::test]
async fn applies_a_change_completely_or_not_at_all() {
    let server = house();
    let zone = name("example.org");
    let home = |values: &[&str]| set("home.example.org", RecordType::A, values);
    let change = |changes: Vec<ZoneRrSetChange>| server.change(&zone, changes);
    let mut serials = server.subscribe();
    assert_eq!(serials.borrow_and_update()[&zone], 1);

    assert_eq!(change(vec![ZoneRrSetChange::unconditional(home(&["203.0.113.8"]))]).await, Ok(2));
    assert_eq!(serials.borrow_and_update()[&zone], 2);
    assert_eq!(
        change(vec![ZoneRrSetChange::unconditional(home(&["203.0.113.8"]))]).await,
        Ok(2),
        "the set was already up to date"
    );
    assert!(!serials.has_changed().expect("it runs"));
    assert_eq!(
        server.rrset(&name("home.example.org"), RecordType::A),
        Some(home(&["203.0.113.8"]))
    );

    let expecting = |expect: &[&str]| ZoneRrSetChange {
        set: home(&["203.0.113.9"]),
        expect: Some(expect.iter().map(ToString::to_string).collect()),
    };
    let unexpected = ChangeError::Unexpected {
        rrset: "home.example.org A".into(),
        values: vec!["203.0.113.8".into()],
    };
    assert_eq!(change(vec![expecting(&["203.0.113.7"])]).await, Err(unexpected.clone()));
    assert_eq!(change(vec![expecting(&[])]).await, Err(unexpected));
    let other =
        ZoneRrSetChange::unconditional(set("other.example.org", RecordType::A, &["203.0.113.1"]));
    assert!(change(vec![other.clone(), expecting(&[])]).await.is_err());
    assert_eq!(server.rrset(&name("other.example.org"), RecordType::A), None, "all or nothing");
    assert_eq!(
        change(vec![other, expecting(&["203.0.113.8"])]).await,
        Ok(3),
        "both changes share one serial number"
    );

    let alias = ZoneRrSetChange::unconditional(set(
        "home.example.org",
        RecordType::Cname,
        &["other.example.org"],
    ));
    let clash = Err(ChangeError::CnameConflict(name("home.example.org")));
    assert_eq!(change(vec![alias.clone()]).await, clash);
    let gone = [RecordType::A, RecordType::Txt]
        .map(|rtype| ZoneRrSetChange::unconditional(set("home.example.org", rtype, &[])));
    assert_eq!(
        change(gone.into_iter().chain([alias]).collect()).await,
        Ok(4),
        "the same change deletes the conflicting records"
    );

    let outside = change(vec![ZoneRrSetChange::unconditional(set(
        "www.example.com",
        RecordType::A,
        &["203.0.113.1"],
    ))])
    .await;
    assert_eq!(outside, Err(ChangeError::OutsideZone(name("www.example.com"))));
    let wrong = change(vec![ZoneRrSetChange::unconditional(set(
        "www.example.org",
        RecordType::A,
        &["2001:db8::1"],
    ))])
    .await;
    assert_matches!(wrong, Err(ChangeError::Malformed { .. }));
    let nowhere = server.change(&name("example.com"), Vec::new()).await;
    assert_eq!(nowhere, Err(ChangeError::NoZone(name("example.com"))));
    assert_eq!(server.zones()[0].serial, 4);
}
