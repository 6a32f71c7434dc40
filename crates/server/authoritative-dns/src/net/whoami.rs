//! Answers for a name that resolves to the address of the client: A, AAAA and TXT records with TTL
//! 0, so that they are not cached.
//!
//! If the query comes through a resolver, the answer is the address of that resolver. The name
//! server answers all other queries for this name, such as A for a client that uses IPv6, from its
//! zones. The name should therefore be a zone of its own: then its secondaries delegate it to this
//! server.

use crate::answer::{AnswerWriter, PAYLOAD};
use crate::message::{self, HEADER_SIZE, ParsedDnsRequest, Rcode};
use crate::name::WireName;
use crate::rdata::code;
use std::net::IpAddr;

/// Answers a query for the address of the client, which has the name `whoami`. For any other
/// request, returns false and writes nothing.
pub(super) fn answer(whoami: &WireName, octets: &[u8], from: IpAddr, out: &mut Vec<u8>) -> bool {
    // Most requests are for other names. This comparison avoids parsing them.
    let name = octets.get(HEADER_SIZE..HEADER_SIZE + whoami.len());
    if !name.is_some_and(|name| name.eq_ignore_ascii_case(whoami)) {
        return false;
    }
    let Some(request) = ParsedDnsRequest::read(octets) else { return false };
    let question = &request.question;
    let is_plain = request.header.opcode() == message::QUERY
        && !request.header.is_response()
        && question.class == message::IN
        && request.tsig.is_none()
        && request.edns.is_none_or(|edns| edns.version == 0 && edns.has_valid_options)
        && !matches!(question.rtype, code::AXFR | code::IXFR);
    if !is_plain {
        return false;
    }
    let data = match (question.rtype, from.to_canonical()) {
        (code::A, IpAddr::V4(address)) => address.octets().to_vec(),
        (code::AAAA, IpAddr::V6(address)) => address.octets().to_vec(),
        (code::TXT, address) => {
            let text = address.to_string();
            let length = u8::try_from(text.len()).expect("invariant: an address is shorter");
            [&[length], text.as_bytes()].concat()
        }
        _ => return false,
    };
    let mut writer = AnswerWriter::answering(&request, out);
    writer.anchor(&question.name, &question.name);
    writer.authoritative();
    writer.record(1, &question.name, (question.rtype, 0), &data);
    debug_assert!(writer.len() < usize::from(PAYLOAD));
    writer.finish(request.edns, Rcode::NoError);
    true
}
