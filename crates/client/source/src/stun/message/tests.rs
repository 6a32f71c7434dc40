//! Tests the vectors of RFC 5769 and the rejection of other messages.

use super::*;
use crate::random_input::{damage, noise};
use dynflare_core::pacing::random::Random;
use dynflare_net::echo::stun::{FINGERPRINT_XOR, crc32};

/// The transaction ID of the examples in RFC 5769.
const ID: [u8; 12] = [0xb7, 0xe7, 0xa7, 0x01, 0xbc, 0x34, 0xd6, 0x86, 0xfa, 0x87, 0xdf, 0xae];

/// RFC 5769 §2.2: SOFTWARE, XOR-MAPPED-ADDRESS 192.0.2.1, MESSAGE-INTEGRITY, FINGERPRINT.
const V4: &str = "0101003c2112a442b7e7a701bc34d686fa87dfae8022000b7465737420766563746f7220002000080\
    001a147e112a643000800142b91f599fd9e90c38c7489f92af9ba53f06be7d780280004c07d4c96";

/// RFC 5769 §2.3: the same with 2001:db8:1234:5678:11:2233:4455:6677.
const V6: &str = "010100482112a442b7e7a701bc34d686fa87dfae8022000b7465737420766563746f7220002000140\
    002a1470113a9faa5d3f179bc25f4b5bed2b9d900080014a382954e4be67bf11784c97c8292c275bfe3ed41802800\
    04c8fb0b4c";

fn octets(hex: &str) -> Vec<u8> {
    let digits: Vec<char> = hex.chars().filter(|c| !c.is_whitespace()).collect();
    let pair =
        |pair: &[char]| u8::from_str_radix(&String::from_iter(pair), 16).expect("hexadecimal");
    digits.chunks(2).map(pair).collect()
}

fn binding(family: Family) -> StunRequest {
    StunRequest::with(family, ID)
}

/// A message of this type with these attributes, padded.
fn message(kind: u16, attributes: &[(u16, &[u8])]) -> Vec<u8> {
    let mut body = Vec::new();
    for (kind, value) in attributes {
        body.extend(kind.to_be_bytes());
        body.extend(u16::try_from(value.len()).expect("short").to_be_bytes());
        body.extend(*value);
        body.resize(body.len().next_multiple_of(4), b' ');
    }
    let mut message = kind.to_be_bytes().to_vec();
    message.extend(u16::try_from(body.len()).expect("short").to_be_bytes());
    message.extend(COOKIE);
    message.extend(ID);
    message.extend(body);
    message
}

/// 192.0.2.1, port 32853.
const MAPPED: &[u8] = &[0x00, 0x01, 0xa1, 0x47, 0xe1, 0x12, 0xa6, 0x43];

fn interpret(octets: &[u8]) -> String {
    match binding(Family::V4).match_response(octets) {
        ServerResponseMatch::Foreign => "foreign".to_owned(),
        ServerResponseMatch::Truncated => "truncated".to_owned(),
        ServerResponseMatch::Answer(Ok(address)) => address.to_string(),
        ServerResponseMatch::Answer(Err(fault)) => fault.to_string(),
    }
}

#[test]
fn reads_the_vectors_of_rfc_5769() {
    assert_eq!(interpret(&octets(V4)), "192.0.2.1");
    let v6 = "2001:db8:1234:5678:11:2233:4455:6677".parse().expect("an address");
    assert_eq!(
        binding(Family::V6).match_response(&octets(V6)),
        ServerResponseMatch::Answer(Ok(v6))
    );
}

#[test]
fn a_request_is_a_header_with_a_unique_id() {
    let (one, other) = (StunRequest::new(Family::V4), StunRequest::new(Family::V4));
    assert_eq!(one.octets()[..8], octets("000100002112a442"));
    assert_ne!(one.octets()[8..], other.octets()[8..]);
}

#[test]
fn ignores_messages_of_another_transaction() {
    let good = message(SUCCESS, &[(XOR_MAPPED_ADDRESS, MAPPED)]);
    assert_eq!(interpret(&good), "192.0.2.1");
    for index in 4..HEADER {
        let mut other = good.clone();
        other[index] ^= 1;
        assert_eq!(interpret(&other), "foreign", "octet {index}");
    }
    // A request, an indication, another method, and two types that STUN does not have.
    for kind in [REQUEST, 0x0011, 0x0103, 0x8101, 0x4101] {
        assert_eq!(
            interpret(&message(kind, &[(XOR_MAPPED_ADDRESS, MAPPED)])),
            "foreign",
            "{kind:#x}"
        );
    }
}

#[test]
fn ignores_truncated_and_extended_messages() {
    let good = octets(V4);
    for length in 0..good.len() {
        assert_eq!(interpret(&good[..length]), "foreign", "{length} octets");
    }
    assert_eq!(interpret(&[good.as_slice(), &[0; 4]].concat()), "foreign");
}

#[test]
fn a_mapped_address_without_xor_is_not_used() {
    let plain = [0x00, 0x01, 0x80, 0x55, 192, 0, 2, 1];
    assert_eq!(
        interpret(&message(SUCCESS, &[(0x0001, &plain)])),
        "answered without XOR-MAPPED-ADDRESS"
    );
    let both = message(
        SUCCESS,
        &[(0x0001, &[0, 1, 0, 0, 198, 51, 100, 66]), (XOR_MAPPED_ADDRESS, MAPPED)],
    );
    assert_eq!(interpret(&both), "192.0.2.1");
    // An early type number of XOR-MAPPED-ADDRESS that Microsoft used.
    assert_eq!(
        interpret(&message(SUCCESS, &[(0x8020, MAPPED)])),
        "answered without XOR-MAPPED-ADDRESS"
    );
}

#[test]
fn rejects_the_other_family_and_malformed_addresses() {
    let mut v6 = octets(V6);
    v6[..2].copy_from_slice(&SUCCESS.to_be_bytes());
    assert_eq!(
        interpret(&v6),
        "answered with an IPv6 address instead of IPv4 (\"2001:db8:1234:5678:11:2233:4455:6677\")"
    );
    for value in [
        &MAPPED[..7],
        &[MAPPED, &[0; 4]].concat(),
        &[],
        &[0, 2, 0, 0, 1, 2, 3, 4],
        &[0, 3, 0, 0, 1, 2, 3, 4],
    ] {
        assert_eq!(
            interpret(&message(SUCCESS, &[(XOR_MAPPED_ADDRESS, value)])),
            "the XOR-MAPPED-ADDRESS is invalid",
            "{value:?}"
        );
    }
}

#[test]
fn rejects_two_different_addresses_but_accepts_a_repeated_one() {
    let other = [0x00, 0x01, 0xa1, 0x47, 0xe1, 0x12, 0xa6, 0x44];
    let two = message(SUCCESS, &[(XOR_MAPPED_ADDRESS, MAPPED), (XOR_MAPPED_ADDRESS, &other)]);
    assert_eq!(interpret(&two), "foreign");
    let twice = message(SUCCESS, &[(XOR_MAPPED_ADDRESS, MAPPED), (XOR_MAPPED_ADDRESS, MAPPED)]);
    assert_eq!(interpret(&twice), "192.0.2.1");
}

#[test]
fn rejects_a_response_with_an_unknown_mandatory_attribute() {
    let spoilt = message(SUCCESS, &[(0x7ffe, b"new"), (XOR_MAPPED_ADDRESS, MAPPED)]);
    assert_eq!(
        interpret(&spoilt),
        "answered with an unknown mandatory attribute (attribute 0x7ffe)"
    );
    let optional =
        message(SUCCESS, &[(0xc0ff, b"new"), (XOR_MAPPED_ADDRESS, MAPPED), (0x802b, MAPPED)]);
    assert_eq!(interpret(&optional), "192.0.2.1");
}

#[test]
fn ignores_attributes_after_the_message_integrity() {
    let after = message(SUCCESS, &[(MESSAGE_INTEGRITY, &[0; 20]), (XOR_MAPPED_ADDRESS, MAPPED)]);
    assert_eq!(interpret(&after), "answered without XOR-MAPPED-ADDRESS");
}

#[test]
fn ignores_a_message_with_a_wrong_fingerprint() {
    let good = octets(V4);
    for bit in 0..good.len() * 8 {
        let mut wrong = good.clone();
        wrong[bit / 8] ^= 1 << (bit % 8);
        if let ServerResponseMatch::Answer(Ok(address)) = binding(Family::V4).match_response(&wrong)
        {
            assert_eq!(address.to_string(), "192.0.2.1", "bit {bit}");
        }
    }
    let mut more = message(SUCCESS, &[(XOR_MAPPED_ADDRESS, MAPPED), (FINGERPRINT, &[0; 4])]);
    let sum = crc32(&more[..more.len() - 8]) ^ FINGERPRINT_XOR;
    let end = more.len();
    more[end - 4..].copy_from_slice(&sum.to_be_bytes());
    assert_eq!(interpret(&more), "192.0.2.1");
}

#[test]
fn an_error_response_is_reported_with_its_code() {
    let error = |class: u8, number: u8, reason: &str| {
        let value = [&[0, 0, class, number], reason.as_bytes()].concat();
        interpret(&message(ERROR, &[(ERROR_CODE, &value), (XOR_MAPPED_ADDRESS, MAPPED)]))
    };
    assert_eq!(error(4, 0, "Bad Request"), "rejected the request (STUN 400 \"Bad Request\")");
    assert_eq!(error(4, 1, ""), "requires authentication (STUN 401)");
    assert_eq!(error(4, 20, "Unknown"), "rejected the request (STUN 420 \"Unknown\")");
    assert_eq!(error(5, 0, "Server Error"), "temporarily unavailable (STUN 500 \"Server Error\")");
    assert_eq!(
        error(3, 0, "Try Alternate"),
        "answered with a redirect, which is not followed (STUN 300 \"Try Alternate\")"
    );
    assert_eq!(interpret(&message(ERROR, &[])), "answered with an error without a code");
}

#[test]
fn random_input_never_panics_and_damaged_messages_are_rejected() {
    let mut random = Random::new(3478);
    let (good, original) = (octets(V4), "192.0.2.1".parse::<IpAddr>().expect("an address"));
    for round in 0..60_000 {
        let mut input = if round % 3 == 0 { noise(&mut random, 200) } else { good.clone() };
        let mut changes = 0;
        if round % 3 != 0 {
            changes = 1 + random.below(4);
            for _ in 0..changes {
                damage(&mut random, &mut input);
            }
        }
        if let ServerResponseMatch::Answer(Ok(address)) = binding(Family::V4).match_response(&input)
        {
            // Two changes can hide the fingerprint and change the address. RFC 8489 accepts that.
            assert!(address == original || changes > 1, "{input:02x?}");
            assert_eq!(input[4..HEADER], good[4..HEADER]);
        }
    }
}
