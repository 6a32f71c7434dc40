//! Tests which messages are accepted as answers.

use super::*;
use crate::dns::query::parse_spec;
use crate::random_input::{damage, noise};
use domain::base::iana::Class as DnsClass;
use domain::base::name::Name;
use domain::base::{MessageBuilder, Record, Ttl};
use dynflare_core::pacing::random::Random;
use dynflare_net::dns::query::HEADER;
use std::collections::BTreeSet;

fn query(text: &str) -> WhoamiQuestion {
    parse_spec(&format!("udp://192.0.2.53/{text}")).expect("a question").1
}

/// A query with inverted letter case and the ID 0x1234.
fn asked(text: &str, family: Family) -> WhoamiQuery {
    let mut random = [0xff; 34];
    random[..2].copy_from_slice(&[0x12, 0x34]);
    asked_with(&query(text), family, CaseMatching::Exact, &random)
}

fn asked_with(
    query: &WhoamiQuestion,
    family: Family,
    case: CaseMatching,
    random: &[u8; 34],
) -> WhoamiQuery {
    let question = dns::DnsQuery::with_random_bytes(&dns_lookup(query, family, case), random);
    WhoamiQuery { question, query: query.clone(), family }
}

/// The answer to a query, with these records of (owner, class, data).
fn answer<D: domain::base::rdata::ComposeRecordData>(
    query: &WhoamiQuery,
    records: &[(&str, DnsClass, D)],
) -> Vec<u8> {
    let message = Message::from_octets(query.octets().to_vec()).expect("a message");
    let mut section =
        MessageBuilder::new_vec().start_answer(&message, Rcode::NOERROR).expect("room");
    for (owner, class, data) in records {
        let owner: Name<Vec<u8>> = owner.parse().expect("a name");
        section.push(Record::new(owner, *class, Ttl::ZERO, data)).expect("room");
    }
    // The builder writes the name in lower case, so the question is copied from the query.
    let mut octets = section.finish();
    octets[HEADER..query.octets().len()].copy_from_slice(&query.octets()[HEADER..]);
    octets
}

fn a(address: &str) -> A {
    A::new(address.parse().expect("an address"))
}

fn txt(text: &str) -> Txt<Vec<u8>> {
    Txt::build_from_slice(text.as_bytes()).expect("short")
}

fn interpret(query: &WhoamiQuery, octets: &[u8]) -> String {
    match query.match_response(octets) {
        ServerResponseMatch::Foreign => "foreign".to_owned(),
        ServerResponseMatch::Truncated => "truncated".to_owned(),
        ServerResponseMatch::Answer(Ok(address)) => address.to_string(),
        ServerResponseMatch::Answer(Err(fault)) => fault.to_string(),
    }
}

const NAME: &str = "myip.example.net";

fn good() -> (WhoamiQuery, Vec<u8>) {
    let query = asked(NAME, Family::V4);
    let octets = answer(&query, &[(NAME, DnsClass::IN, a("203.0.113.7"))]);
    (query, octets)
}

#[test]
fn a_query_has_random_id_and_letter_case() {
    let question = query(NAME);
    let name = b"\x04myip\x07example\x03net\x00";

    let mut ids = BTreeSet::new();
    let mut spellings = BTreeSet::new();
    for _ in 0..8 {
        let query = WhoamiQuery::new(&question, Family::V4, CaseMatching::Exact);
        let spelling = &query.octets()[HEADER..][..name.len()];
        assert!(spelling.eq_ignore_ascii_case(name), "{}", spelling.escape_ascii());
        ids.insert(query.octets()[..2].to_vec());
        spellings.insert(spelling.to_vec());
    }

    assert!(ids.len() > 1, "{ids:?}");
    assert!(spellings.len() > 1, "{spellings:?}");
    assert_eq!(&asked(NAME, Family::V4).octets()[13..17], b"MYIP");
}

#[test]
fn the_record_type_follows_the_family_and_the_class_follows_the_query() {
    for (text, family, rtype, class) in [
        (NAME, Family::V4, Rtype::A, DnsClass::IN),
        (NAME, Family::V6, Rtype::AAAA, DnsClass::IN),
        ("whoami.cloudflare/TXT/CH", Family::V6, Rtype::TXT, DnsClass::CH),
    ] {
        let query = asked(text, family);
        let message = Message::from_octets(query.octets()).expect("a message");
        let question = message.sole_question().expect("one question");
        assert_eq!((question.qtype(), question.qclass()), (rtype, class));
        assert!(message.header().rd());
    }
}

#[test]
fn reads_the_address_from_the_only_record() {
    let (query, octets) = good();
    assert_eq!(interpret(&query, &octets), "203.0.113.7");
    let v6 = self::asked(NAME, Family::V6);
    let data = Aaaa::new("2001:db8::7".parse().expect("an address"));
    assert_eq!(interpret(&v6, &answer(&v6, &[(NAME, DnsClass::IN, data)])), "2001:db8::7");
    let chaos = self::asked("whoami.cloudflare/TXT/CH", Family::V4);
    let octets = answer(&chaos, &[("whoami.cloudflare", DnsClass::CH, txt("203.0.113.7"))]);
    assert_eq!(interpret(&chaos, &octets), "203.0.113.7");
}

#[test]
fn rejects_answers_with_another_id_question_case_type_or_class() {
    let (query, octets) = good();
    for index in (0..2).chain(HEADER..query.octets().len()) {
        for bit in [0x01, 0x20, 0x80] {
            let mut other = octets.clone();
            other[index] ^= bit;
            assert_eq!(interpret(&query, &other), "foreign", "octet {index}");
        }
    }
    let mut question = octets.clone();
    question[2] &= 0x7f;
    assert_eq!(interpret(&query, &question), "foreign", "a query is not an answer");
    let mut update = octets.clone();
    update[2] |= 5 << 3;
    assert_eq!(interpret(&query, &update), "foreign", "another opcode");
    for count in [0, 2] {
        let mut counted = octets.clone();
        counted[5] = count;
        assert_eq!(interpret(&query, &counted), "foreign", "{count} questions");
    }
    assert_eq!(interpret(&query, &[]), "foreign");
}

#[test]
fn ignores_letter_case_over_an_authenticated_transport() {
    let (whoami_query, mut octets) = good();
    let mut random = [0xff; 34];
    random[..2].copy_from_slice(&whoami_query.octets()[..2]);
    let whoami_query = asked_with(&query(NAME), Family::V4, CaseMatching::Any, &random);
    octets[HEADER..whoami_query.octets().len() - 4].make_ascii_lowercase();
    assert_eq!(interpret(&whoami_query, &octets), "203.0.113.7");
    octets[HEADER + 1] = b'n';
    assert_eq!(interpret(&whoami_query, &octets), "foreign");
}

#[test]
fn detects_a_truncated_answer() {
    let (query, mut octets) = good();
    octets[2] |= 0x02;
    assert_eq!(interpret(&query, &octets), "truncated");
}

#[test]
fn an_error_response_is_reported_with_its_code() {
    let (query, octets) = good();
    for (code, expected) in [
        (1, "rejected the request (FORMERR)"),
        (2, "temporarily unavailable (SERVFAIL)"),
        (3, "answered that the name does not exist (NXDOMAIN)"),
        (5, "refused the query (REFUSED)"),
    ] {
        let mut refused = octets.clone();
        refused[3] = refused[3] & 0xf0 | code;
        assert_eq!(interpret(&query, &refused), expected);
    }
}

#[test]
fn rejects_answers_without_exactly_one_matching_record() {
    let query = asked(NAME, Family::V4);
    let (one, other) = (a("203.0.113.7"), a("203.0.113.8"));
    assert_eq!(interpret(&query, &answer::<A>(&query, &[])), "answered without a record");
    assert_eq!(
        interpret(
            &query,
            &answer(&query, &[(NAME, DnsClass::IN, one.clone()), (NAME, DnsClass::IN, other)])
        ),
        "answered with 2 records instead of one address"
    );
    assert_eq!(
        interpret(&query, &answer(&query, &[("other.example.net", DnsClass::IN, one.clone())])),
        "answered with a record that was not requested (\"other.example.net IN A\")"
    );
    assert_eq!(
        interpret(&query, &answer(&query, &[(NAME, DnsClass::CH, one)])),
        "answered with a record that was not requested (\"myip.example.net CH A\")"
    );
    assert_eq!(
        interpret(&query, &answer(&query, &[(NAME, DnsClass::IN, txt("203.0.113.7"))])),
        "answered with a record that was not requested (\"myip.example.net IN TXT\")"
    );
}

#[test]
fn a_txt_record_must_contain_one_string_with_one_address() {
    let query = asked("o-o.example.net/TXT", Family::V4);
    let interpret = |data: Txt<Vec<u8>>| {
        interpret(&query, &answer(&query, &[("o-o.example.net", DnsClass::IN, data)]))
    };
    assert_eq!(interpret(txt("203.0.113.7")), "203.0.113.7");
    assert_eq!(
        interpret(txt("2001:db8::7")),
        "answered with an IPv6 address instead of IPv4 (\"2001:db8::7\")"
    );
    assert_eq!(
        interpret(txt("edns0-client-subnet 203.0.113.7/32")),
        "the answer is not an IP address (\"edns0-client-subnet 203.0.113.7/32\")"
    );
    let two = Txt::from_octets([&[11], b"203.0.113.7".as_slice(), &[11], b"203.0.113.8"].concat())
        .expect("two");
    assert_eq!(interpret(two), "answered with several texts instead of one address");
}

#[test]
fn a_cut_off_answer_yields_no_address() {
    let (query, octets) = good();
    for length in 0..octets.len() {
        let result = interpret(&query, &octets[..length]);
        assert!(
            result == "foreign" || result == "the answer is incomplete or malformed",
            "{length}: {result}"
        );
    }
}

#[test]
fn random_input_never_panics_or_yields_an_unrelated_address() {
    let mut random = Random::new(53);
    let (query, octets) = good();
    let text = self::asked("o-o.example.net/TXT", Family::V4);
    let texts = answer(&text, &[("o-o.example.net", DnsClass::IN, txt("203.0.113.7"))]);
    for round in 0..60_000 {
        let (query, octets) = if round % 2 == 0 { (&query, &octets) } else { (&text, &texts) };
        let mut input = octets.clone();
        if round % 3 == 0 {
            // Random data, in half of the cases after a valid header and question.
            let start = if round % 2 == 0 { 0 } else { query.octets().len() };
            input.truncate(start);
            input.extend(noise(&mut random, 150));
        }
        for _ in 0..random.below(5) {
            damage(&mut random, &mut input);
        }
        if let ServerResponseMatch::Answer(Ok(address)) = query.match_response(&input) {
            assert!(address.is_ipv4());
            assert_eq!(input[..2], query.octets()[..2]);
            assert_eq!(input[HEADER..query.octets().len()], query.octets()[HEADER..]);
            assert_eq!((input[2] & 0xfa, input[3] & 0x0f, input[7]), (0x80, 0, 1));
        }
    }
}
