//! Parses requests (RFC 1035 §4.1, RFC 6891, RFC 8945 §4.2) in one pass. Only the name in the
//! question is copied.
//!
//! Other modules decide whether a request is permitted and how it is answered.

use crate::counted::{take, take_fixed};
use crate::edns_options;
use crate::name::WireName;
use crate::rdata::code;

/// Size of the message header, in octets (RFC 1035 §4.1.1).
pub(crate) const HEADER_SIZE: usize = 12;

/// Class IN.
pub(crate) const IN: u16 = 1;
/// Class NONE (RFC 2136 §2.4).
pub(crate) const NONE: u16 = 254;
/// Class ANY.
pub(crate) const ANY: u16 = 255;

/// Opcodes (IANA registry "DNS `OpCodes`").
pub(crate) const QUERY: u8 = 0;
/// See RFC 2136 §1.3.
pub(crate) const UPDATE: u8 = 5;

/// Response codes (IANA registry "DNS RCODEs").
#[derive(Clone, Copy, Debug)]
#[repr(u16)]
pub(crate) enum Rcode {
    NoError = 0,
    FormErr = 1,
    ServFail = 2,
    NxDomain = 3,
    NotImp = 4,
    Refused = 5,
    YxDomain = 6,
    YxRrSet = 7,
    NxRrSet = 8,
    NotAuth = 9,
    NotZone = 10,
    BadVers = 16,
}

/// The header of a message.
#[derive(Clone, Copy)]
pub(crate) struct MessageHeader {
    pub(crate) id: u16,
    /// Opcode and flags: octets 2 and 3 of the header.
    pub(crate) flags: u16,
    /// Number of entries in each of the four sections.
    pub(crate) counts: [u16; 4],
}

impl MessageHeader {
    /// `None` if the message is too short.
    pub(crate) fn read(octets: &[u8]) -> Option<Self> {
        let head = octets.first_chunk::<HEADER_SIZE>()?;
        let number = |at: usize| u16::from_be_bytes([head[at], head[at + 1]]);
        Some(Self {
            id: number(0),
            flags: number(2),
            counts: [number(4), number(6), number(8), number(10)],
        })
    }

    pub(crate) fn is_response(&self) -> bool {
        self.flags & 0x8000 != 0
    }

    pub(crate) fn opcode(&self) -> u8 {
        u8::try_from(self.flags >> 11 & 15).expect("invariant: four bits")
    }
}

/// The question, or the zone section of an update.
#[derive(Clone, Copy)]
pub(crate) struct QuestionSection {
    pub(crate) name: WireName,
    pub(crate) rtype: u16,
    pub(crate) class: u16,
    /// Offset after it in the message.
    pub(crate) end: usize,
}

/// The EDNS parameters of a request (RFC 6891 §6.1.3).
#[derive(Clone, Copy)]
pub(crate) struct Edns {
    pub(crate) payload: u16,
    pub(crate) version: u8,
    /// The DO flag: the client accepts DNSSEC records (RFC 3225). The server has none, but copies
    /// the flag to its answer.
    pub(crate) dnssec: bool,
    /// Whether the options are well-formed. Otherwise the answer is FORMERR with an OPT record.
    /// Without that record, the client would assume that the server does not support EDNS (§7).
    pub(crate) has_valid_options: bool,
}

/// A record and its position in the message.
#[derive(Clone, Copy)]
pub(crate) struct DnsMessageRecord {
    pub(crate) name: WireName,
    pub(crate) rtype: u16,
    pub(crate) class: u16,
    pub(crate) ttl: u32,
    /// Offset of the record.
    pub(crate) start: usize,
    /// Offset of its data.
    pub(crate) data_start: usize,
    /// Offset after its data, which ends the record.
    pub(crate) data_end: usize,
}

impl DnsMessageRecord {
    pub(crate) fn read(octets: &[u8], start: usize) -> Option<Self> {
        let (name, at) = WireName::read(octets, start)?;
        let mut rest = octets.get(at..)?;
        let [rtype, class] =
            [take_fixed(&mut rest)?, take_fixed(&mut rest)?].map(u16::from_be_bytes);
        let ttl = u32::from_be_bytes(take_fixed(&mut rest)?);
        let length = take(&mut rest)?.len();
        let data_end = octets.len() - rest.len();
        Some(Self { name, rtype, class, ttl, start, data_start: data_end - length, data_end })
    }
}

/// A request that was parsed completely.
#[derive(Clone, Copy)]
pub(crate) struct ParsedDnsRequest<'m> {
    pub(crate) octets: &'m [u8],
    pub(crate) header: MessageHeader,
    pub(crate) question: QuestionSection,
    pub(crate) edns: Option<Edns>,
    /// The TSIG record, which is the last (RFC 8945 §5.1).
    pub(crate) tsig: Option<DnsMessageRecord>,
}

impl<'m> ParsedDnsRequest<'m> {
    /// Parses the whole message. `None` if it is malformed or breaks a rule that requires the
    /// answer FORMERR.
    pub(crate) fn read(octets: &'m [u8]) -> Option<Self> {
        let header = MessageHeader::read(octets)?;
        if header.counts[0] != 1 {
            return None;
        }
        let (name, at) = WireName::read(octets, HEADER_SIZE)?;
        let [t0, t1, c0, c1] = *octets.get(at..)?.first_chunk::<4>()?;
        let (rtype, class) = (u16::from_be_bytes([t0, t1]), u16::from_be_bytes([c0, c1]));
        let question = QuestionSection { name, rtype, class, end: at + 4 };
        let mut request = Self { octets, header, question, edns: None, tsig: None };
        request.read_records()?;
        Some(request)
    }

    /// Checks all records, and notes those for EDNS and TSIG.
    fn read_records(&mut self) -> Option<()> {
        let mut at = self.question.end;
        for section in 1..4 {
            let additional = section == 3;
            for _ in 0..self.header.counts[section] {
                // No record may follow the TSIG record.
                let record =
                    DnsMessageRecord::read(self.octets, at).filter(|_| self.tsig.is_none())?;
                at = record.data_end;
                match record.rtype {
                    code::OPT if !additional || self.edns.is_some() || record.name.len() != 1 => {
                        return None;
                    }
                    code::OPT => {
                        let [_, version, flags, _] = record.ttl.to_be_bytes();
                        let dnssec = flags & 0x80 != 0;
                        let has_valid_options =
                            edns_options::are_valid(&self.octets[record.data_start..at]);
                        self.edns = Some(Edns {
                            payload: record.class,
                            version,
                            dnssec,
                            has_valid_options,
                        });
                    }
                    code::TSIG if !additional || record.class != ANY || record.ttl != 0 => {
                        return None;
                    }
                    code::TSIG => self.tsig = Some(record),
                    _ => {}
                }
            }
        }
        (at == self.octets.len()).then_some(())
    }

    /// The records of a section of an update: prerequisites (1) or updates (2).
    pub(crate) fn section(&self, number: usize) -> impl Iterator<Item = DnsMessageRecord> {
        let (first, count) = match number {
            1 => (0, self.header.counts[1]),
            _ => (self.header.counts[1], self.header.counts[2]),
        };
        let mut at = self.question.end;
        let records = std::iter::from_fn(move || {
            DnsMessageRecord::read(self.octets, at).inspect(|record| at = record.data_end)
        });
        records.skip(first.into()).take(count.into())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn message(counts: [u8; 4], rest: &[&[u8]]) -> Vec<u8> {
        let mut octets = vec![0, 1, 0, 0];
        for count in counts {
            octets.extend([0, count]);
        }
        octets.extend(rest.concat());
        octets
    }

    const QUESTION: &[u8] = b"\x04home\x07example\x03org\x00\x00\x01\x00\x01";
    const OPT: &[u8] = b"\x00\x00\x29\x10\x00\x00\x00\x80\x00\x00\x00";
    const SIGNATURE: &[u8] = b"\x01k\x00\x00\xfa\x00\xff\x00\x00\x00\x00\x00\x00";

    #[test]
    fn parses_a_query_with_edns() {
        let octets = message([1, 0, 0, 1], &[QUESTION, OPT]);
        let request = ParsedDnsRequest::read(&octets).expect("well-formed");
        assert_eq!(request.question.name.to_string(), "home.example.org");
        let edns = request.edns.expect("the query has an OPT record");
        assert_eq!((edns.payload, edns.version, edns.dnssec), (4096, 0, true));
        assert!(request.tsig.is_none());
    }

    #[test]
    fn rejects_malformed_requests() {
        let wrong = [
            message([0, 0, 0, 0], &[]),
            message([2, 0, 0, 0], &[QUESTION, QUESTION]),
            message([1, 0, 0, 0], &[&QUESTION[..10]]),
            message([1, 0, 0, 0], &[QUESTION, b"x"]),
            message([1, 0, 0, 2], &[QUESTION, OPT, OPT]),
            message([1, 1, 0, 0], &[QUESTION, OPT]),
            message([1, 0, 0, 1], &[QUESTION]),
            message([1, 0, 0, 2], &[QUESTION, SIGNATURE, OPT]),
            message([1, 0, 1, 0], &[QUESTION, SIGNATURE]),
        ];
        for octets in wrong {
            assert!(ParsedDnsRequest::read(&octets).is_none(), "{octets:?}");
        }
        assert!(
            ParsedDnsRequest::read(&message([1, 0, 0, 2], &[QUESTION, OPT, SIGNATURE])).is_some()
        );
    }

    #[test]
    fn separates_prerequisites_and_updates() {
        let record = |letter: u8| {
            [&[1, letter, 0, 0, 1, 0, 1, 0, 0, 0, 60, 0, 4], &[192, 0, 2, 1][..]].concat()
        };
        let (a, b, c) = (record(b'a'), record(b'b'), record(b'c'));
        let octets = message([1, 1, 2, 0], &[QUESTION, &a, &b, &c]);
        let request = ParsedDnsRequest::read(&octets).expect("well-formed");
        let names = |section| {
            request
                .section(section)
                .map(|record| record.name.to_string())
                .collect::<Vec<_>>()
                .concat()
        };
        assert_eq!((names(1).as_str(), names(2).as_str()), ("a", "bc"));
    }
}
