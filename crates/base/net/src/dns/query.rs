//! Encodes a DNS query and checks which messages answer it (RFC 1035 §4).
//!
//! No I/O. A [`DnsQuery`] only accepts a message that repeats its ID, question and letter case. ID
//! and case are random, so that an attacker who does not see the query can hardly forge an answer
//! (RFC 5452 §4.3; draft-vixie-dnsext-dns0x20).

use crate::dns::EncodedName;
use domain::base::iana::{Class, Opcode, Rcode, Rtype};
use domain::base::{Message, MessageBuilder};

/// The length of the header in bytes (RFC 1035 §4.1.1).
pub const HEADER: usize = 12;

/// The number of random bytes in a query: two for the ID, and one bit for the case of each byte of
/// the name.
const RANDOM: usize = 34;

/// Whether the answer must repeat the letter case of the query.
#[derive(Clone, Copy, Debug)]
pub enum CaseMatching {
    /// Required, because answers could be forged.
    Exact,
    /// Not required, because the server is authenticated or known to change the case.
    Any,
}

/// Whether the server may query other servers (the RD bit).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Recursion {
    /// Recursion is requested.
    Desired,
    /// Only the server's own data is requested.
    Unwanted,
}

/// The parameters of a query.
#[derive(Debug)]
pub struct DnsLookup<'a> {
    /// The domain name.
    pub name: &'a EncodedName,
    /// The record type.
    pub rtype: Rtype,
    /// The class.
    pub class: Class,
    /// Whether the server may query other servers.
    pub recursion: Recursion,
    /// Whether the answer must repeat the letter case.
    pub case: CaseMatching,
    /// The UDP payload size for EDNS (RFC 6891 §6.2.3), in bytes. `None` sends no EDNS record.
    pub payload: Option<u16>,
}

/// An encoded query, which can be sent several times.
#[derive(Clone, Debug)]
pub struct DnsQuery {
    octets: Vec<u8>,
    /// The end of the question section.
    end: usize,
    case: CaseMatching,
}

/// How a message relates to a query.
#[derive(Debug)]
pub enum DnsResponseMatch<'a> {
    /// It does not answer the query. The answer may still arrive.
    Foreign,
    /// The answer is truncated, so the query must be repeated over TCP.
    Truncated,
    /// The answer.
    Answer(Message<&'a [u8]>),
}

impl DnsQuery {
    /// Creates a query with a random ID and random letter case.
    pub fn new(lookup: &DnsLookup<'_>) -> Self {
        let mut random = [0; RANDOM];
        getrandom::fill(&mut random).expect("the operating system provides random bytes");
        Self::with_random_bytes(lookup, &random)
    }

    /// Like [`Self::new`], with the given random bytes.
    pub fn with_random_bytes(lookup: &DnsLookup<'_>, random: &[u8; RANDOM]) -> Self {
        let has_room = "invariant: a vector has room for the query";
        let mut message = MessageBuilder::new_vec();
        message.header_mut().set_id(u16::from_be_bytes([random[0], random[1]]));
        message.header_mut().set_rd(lookup.recursion == Recursion::Desired);
        let mut section = message.question();
        section.push((lookup.name, lookup.rtype, lookup.class)).expect(has_room);
        let mut additional = section.additional();
        let end = additional.as_slice().len();
        if let Some(payload) = lookup.payload {
            additional
                .opt(|opt| {
                    opt.set_udp_payload_size(payload);
                    Ok(())
                })
                .expect(has_room);
        }
        let mut octets = additional.finish();
        for (index, octet) in octets[HEADER..end - 4].iter_mut().enumerate() {
            // Length bytes are at most 63 and therefore never letters.
            if octet.is_ascii_alphabetic() && random[2 + index / 8] >> (index % 8) & 1 == 1 {
                *octet ^= 0x20;
            }
        }
        Self { octets, end, case: lookup.case }
    }

    /// The encoded message.
    pub fn octets(&self) -> &[u8] {
        &self.octets
    }

    /// The same query without EDNS. `None` if it has none.
    pub(super) fn without_edns(&self) -> Option<Self> {
        let mut octets =
            self.octets.get(..self.end).filter(|_| self.octets.len() > self.end)?.to_vec();
        // The number of additional records.
        octets[10..HEADER].fill(0);
        Some(Self { octets, ..*self })
    }

    /// The same query for a connection. Only the server can answer there, and an answer may have
    /// any length, so neither the letter case nor EDNS matters.
    #[must_use]
    pub fn for_stream(&self) -> Self {
        let query = self.without_edns().unwrap_or_else(|| self.clone());
        Self { case: CaseMatching::Any, ..query }
    }

    /// Checks whether a message answers this query.
    pub fn match_response<'a>(&self, octets: &'a [u8]) -> DnsResponseMatch<'a> {
        let Ok(message) = Message::from_octets(octets) else { return DnsResponseMatch::Foreign };
        if !self.is_answered_by(message) {
            return DnsResponseMatch::Foreign;
        }
        if message.header().tc() {
            DnsResponseMatch::Truncated
        } else {
            DnsResponseMatch::Answer(message)
        }
    }

    /// Whether the message is a response to this query.
    fn is_answered_by(&self, message: Message<&[u8]>) -> bool {
        let header = message.header();
        let id = u16::from_be_bytes([self.octets[0], self.octets[1]]);
        if !header.qr() || header.id() != id || header.opcode() != Opcode::QUERY {
            return false;
        }
        match message.header_counts().qdcount() {
            1 => {}
            // A server that does not understand a query may not repeat its question.
            0 => return header.rcode() == Rcode::FORMERR,
            _ => return false,
        }
        // The name in the question cannot be compressed, because nothing precedes it.
        let sent = &self.octets[HEADER..self.end];
        let Some(question) = message.as_octets().get(HEADER..self.end) else { return false };
        let type_and_class = sent.len() - 4;
        let same_name = match self.case {
            CaseMatching::Exact => question[..type_and_class] == sent[..type_and_class],
            CaseMatching::Any => {
                question[..type_and_class].eq_ignore_ascii_case(&sent[..type_and_class])
            }
        };
        same_name && question[type_and_class..] == sent[type_and_class..]
    }
}
