//! Tests which messages are answered, and the exact responses.

use super::*;
use dynflare_net::echo::stun::COOKIE;

const ID: [u8; 12] = [0xb7, 0xe7, 0xa7, 0x01, 0xbc, 0x34, 0xd6, 0x86, 0xfa, 0x87, 0xdf, 0xae];

/// RFC 5769 §2.1: SOFTWARE, PRIORITY, ICE-CONTROLLED, USERNAME, MESSAGE-INTEGRITY, FINGERPRINT.
const ICE: &str = "000100582112a442b7e7a701bc34d686fa87dfae802200105354554e207465737420636c69656e74\
    002400046e0001ff80290008932ff9b151263b36000600096576746a3a68367659202020000800149aeaa70cbfd8cb5\
    6781ef2b5b2d3f249c1b571a280280004e57a3bcf";

fn octets(hex: &str) -> Vec<u8> {
    let pair = |at: usize| u8::from_str_radix(&hex[at..at + 2], 16).expect("hexadecimal");
    (0..hex.len()).step_by(2).map(pair).collect()
}

fn request(attributes: &[(u16, &[u8])]) -> Vec<u8> {
    let mut message = REQUEST.to_be_bytes().to_vec();
    message.extend([0, 0]);
    message.extend(COOKIE);
    message.extend(ID);
    for (kind, value) in attributes {
        push(&mut message, *kind, value);
    }
    message
}

fn from(address: &str) -> SocketAddr {
    address.parse().expect("an address")
}

fn kinds(message: &[u8]) -> Vec<u16> {
    attributes(message).map(|attribute| attribute.expect("the message is valid").kind).collect()
}

#[test]
fn returns_the_address_as_in_rfc_5769() {
    let v4 = answer(&request(&[]), from("192.0.2.1:32853")).expect("it is answered");
    assert_eq!(v4, octets("0101000c2112a442b7e7a701bc34d686fa87dfae002000080001a147e112a643"));
    let v6 = answer(&request(&[]), from("[2001:db8:1234:5678:11:2233:4455:6677]:32853"))
        .expect("answered");
    let expected =
        "010100182112a442b7e7a701bc34d686fa87dfae002000140002a1470113a9faa5d3f179bc25f4b5bed2b9d9";
    assert_eq!(v6, octets(expected));
}

#[test]
fn a_request_with_a_fingerprint_gets_a_response_with_one() {
    let mut signed = request(&[]);
    append_fingerprint(&mut signed);
    let good = answer(&signed, from("192.0.2.1:32853")).expect("it is answered");
    assert_eq!(kinds(&good), [XOR_MAPPED_ADDRESS, 0x8028]);
    *signed.last_mut().expect("the message is not empty") ^= 1;
    assert_eq!(answer(&signed, from("192.0.2.1:1")), None, "a wrong checksum");
}

#[test]
fn unknown_mandatory_attributes_are_listed_in_the_response() {
    // CHANGE-REQUEST, RESPONSE-ADDRESS (which would redirect the response to another host), and an
    // optional one.
    let request = request(&[
        (0x0003, &[0, 0, 0, 2]),
        (0x0002, &[0; 8]),
        (0x0003, &[0, 0, 0, 2]),
        (0x8022, b"client"),
    ]);
    let response = answer(&request, from("192.0.2.1:1")).expect("it is answered");
    assert_eq!(response[..2], ERROR.to_be_bytes());
    let values: Vec<Vec<u8>> =
        attributes(&response).map(|attribute| attribute.expect("whole").value.to_vec()).collect();
    assert_eq!(values, [vec![0, 0, 4, 20], vec![0, 3, 0, 2]]);
}

#[test]
fn a_change_request_without_flags_gets_the_address() {
    let plain = answer(&request(&[(CHANGE_REQUEST, &[0; 4])]), from("192.0.2.1:1"))
        .expect("it is answered");
    assert_eq!(kinds(&plain), [XOR_MAPPED_ADDRESS]);
    // With the flags for another address and port, in the format of RFC 3489.
    let mut old = request(&[(CHANGE_REQUEST, &[0, 0, 0, 6])]);
    old[4..8].copy_from_slice(&[1, 2, 3, 4]);
    let response = answer(&old, from("192.0.2.1:1")).expect("it is answered");
    let values = |response: &[u8]| {
        attributes(response)
            .map(|attribute| attribute.expect("whole").value.to_vec())
            .collect::<Vec<_>>()
    };
    assert_eq!(values(&response), [vec![0, 0, 4, 20], vec![0, 3, 0, 3]], "without padding");
}

#[test]
fn an_ice_request_is_rejected() {
    // PRIORITY is mandatory and unknown. Attributes for credentials alone are accepted.
    let response = answer(&octets(ICE), from("192.0.2.1:1")).expect("it is answered");
    assert_eq!(response[..2], ERROR.to_be_bytes());
    assert_eq!(kinds(&response), [ERROR_CODE, UNKNOWN_ATTRIBUTES, 0x8028]);
    let named =
        request(&[(0x0006, b"somebody"), (MESSAGE_INTEGRITY, &[0; 20]), (0x7fff, b"after it")]);
    assert_eq!(
        answer(&named, from("192.0.2.1:1")).expect("it is answered")[..2],
        SUCCESS.to_be_bytes()
    );
}

#[test]
fn a_request_of_rfc_3489_gets_a_response_in_that_format() {
    let mut old = request(&[]);
    old[4..8].copy_from_slice(&[1, 2, 3, 4]);
    let response = answer(&old, from("192.0.2.1:32853")).expect("it is answered");
    assert_eq!(response[HEADER..], [0, 1, 0, 8, 0, 1, 0x80, 0x55, 192, 0, 2, 1]);
    assert_eq!(response[4..HEADER], old[4..]);
    assert_eq!(answer(&old, from("[2001:db8::1]:1")), None);
}

#[test]
fn ignores_everything_but_binding_requests() {
    let good = request(&[(0x8022, b"client")]);
    for length in 0..good.len() {
        assert_eq!(answer(&good[..length], from("192.0.2.1:1")), None, "{length} octets");
    }
    // An indication, responses, other methods and another protocol.
    for kind in [0x0011, SUCCESS, ERROR, 0x0003, 0x4001, 0x8001_u16] {
        let mut other = good.clone();
        other[..2].copy_from_slice(&kind.to_be_bytes());
        assert_eq!(answer(&other, from("192.0.2.1:1")), None, "{kind:#x}");
    }
    assert_eq!(answer(&request(&[(0x8022, &[0; LIMIT])]), from("192.0.2.1:1")), None, "too long");
}

#[test]
fn a_response_is_hardly_longer_than_its_request() {
    let many: Vec<(u16, &[u8])> = (1000..1200).map(|kind| (kind, &[][..])).collect();
    let long_request = request(&many);
    let response = answer(&long_request, from("[2001:db8::1]:1")).expect("it is answered");
    assert!(response.len() < 64, "{} octets", response.len());
    assert_eq!(answer(&request(&[]), from("[2001:db8::1]:1")).expect("it is answered").len(), 44);
}

#[dynflare_testkit::test]
async fn idle_tcp_connections_do_not_block_other_clients() {
    let address = "127.0.0.1:0".parse().expect("an address");
    let responder = StunResponder::bind(address).expect("loopback has free ports");
    let mut idle = Vec::new();
    for _ in 0..=MAX_CONNECTIONS {
        idle.push(TcpStream::connect(responder.addresses()[0]).await.expect("the server listens"));
    }
    let exchange = async {
        let mut stream =
            TcpStream::connect(responder.addresses()[0]).await.expect("the server listens");
        stream.write_all(&request(&[])).await.expect("the connection is open");
        let mut response = [0; HEADER];
        stream.read_exact(&mut response).await.expect("a response");
        response
    };
    // Long before the idle connections time out.
    let response = tokio::time::timeout(TIMEOUT / 2, exchange).await.expect("a response in time");
    assert_eq!(response[..2], SUCCESS.to_be_bytes());
}
