//! Writes the answer to a query from the zone in memory straight into the message (RFC 1034 §4.3.2,
//! RFC 2308, RFC 4592, RFC 8482). It does not allocate while `out` has capacity.

use crate::message::{self, Edns, HEADER_SIZE, ParsedDnsRequest, Rcode};
use crate::name::{self, NameKey, WireName};
use crate::rdata::{self, code};
use crate::rrsets::{self, RrSetRef};
use crate::zone::{self, ZoneContents, ZoneLookupOutcome};

/// The largest UDP payload that is not fragmented on common paths (RFC 9715 §3).
pub(crate) const PAYLOAD: u16 = 1232;
/// How many CNAME records are followed inside the zone.
const MAX_ALIASES: usize = 8;
/// The last offset that a compression pointer can express (RFC 1035 §4.1.4).
const MAX_POINTER: usize = 0x3FFF;
/// Size of an OPT record without options, in octets.
pub(crate) const OPT: usize = 11;

/// An answer being written.
pub(crate) struct AnswerWriter<'o> {
    out: &'o mut Vec<u8>,
    /// Start of the message in `out`.
    start: usize,
    /// Start of the records in `out`.
    records_start: usize,
    /// A lower-case name that the message already contains, and its offset. Names that end in it
    /// are compressed.
    anchor: Option<(WireName, usize)>,
    counts: [u16; 4],
    flags: u16,
}

impl<'o> AnswerWriter<'o> {
    /// Writes the header and the question section of the answer to a request.
    pub(crate) fn answering(request: &ParsedDnsRequest<'_>, out: &'o mut Vec<u8>) -> Self {
        let start = out.len();
        out.extend_from_slice(&request.octets[..HEADER_SIZE]);
        out.extend_from_slice(&request.question.name);
        out.extend_from_slice(&request.question.rtype.to_be_bytes());
        out.extend_from_slice(&request.question.class.to_be_bytes());
        let records_start = out.len();
        let flags = reply_flags(request.header.flags);
        Self { out, start, records_start, anchor: None, counts: [1, 0, 0, 0], flags }
    }

    /// Compresses names that end in `origin` from here on. `question_name`, the name in the
    /// question, must be in that zone.
    pub(crate) fn anchor(&mut self, question_name: &WireName, origin: &WireName) {
        self.anchor = Some((*origin, HEADER_SIZE + question_name.len() - origin.len()));
    }

    pub(crate) fn authoritative(&mut self) {
        self.flags |= 0x0400;
    }

    /// Length of the message so far, in octets.
    pub(crate) fn len(&self) -> usize {
        self.out.len() - self.start
    }

    /// A compression pointer to an offset.
    fn pointer(at: usize) -> [u8; 2] {
        (0xC000 | u16::try_from(at & MAX_POINTER).expect("invariant: 14 bits")).to_be_bytes()
    }

    /// Writes a name, compressed if it ends in the anchor.
    fn name(&mut self, name: &[u8]) {
        if let Some((origin, at)) = &self.anchor {
            let mut from = 0;
            while name.len() - from > origin.len() {
                from += 1 + usize::from(name[from]);
            }
            if name.len() - from == origin.len() && name[from..].eq_ignore_ascii_case(origin) {
                self.out.extend_from_slice(&name[..from]);
                self.out.extend_from_slice(&Self::pointer(*at));
                return;
            }
        }
        self.out.extend_from_slice(name);
    }

    /// Writes a record after its owner name, which the caller has written. Returns the offset of
    /// the record's data.
    fn body(&mut self, section: usize, rtype: u16, ttl: u32, data: &[u8]) -> usize {
        self.out.extend_from_slice(&rtype.to_be_bytes());
        self.out.extend_from_slice(&message::IN.to_be_bytes());
        self.out.extend_from_slice(&ttl.to_be_bytes());
        self.out.extend_from_slice(&[0, 0]);
        let from = self.out.len();
        match rdata::compressible(rtype) {
            Some(names) => {
                self.out.extend_from_slice(&data[..names.offset]);
                let mut rest = &data[names.offset..];
                for _ in 0..names.count {
                    let length =
                        name::length(rest).expect("invariant: data is checked before it is stored");
                    let (name, after) = rest.split_at(length);
                    self.name(name);
                    rest = after;
                }
                self.out.extend_from_slice(rest);
            }
            None => self.out.extend_from_slice(data),
        }
        let length = u16::try_from(self.out.len() - from)
            .expect("invariant: data is no longer than when stored");
        self.out[from - 2..from].copy_from_slice(&length.to_be_bytes());
        self.counts[section] += 1;
        from - self.start
    }

    /// Writes the records of a set. `owner` is the offset of their owner name.
    fn write_rrset_with_pointer(&mut self, section: usize, owner: usize, set: RrSetRef<'_>) {
        for data in set.records() {
            self.out.extend_from_slice(&Self::pointer(owner));
            self.body(section, set.rtype, set.ttl, data);
        }
    }

    /// Writes the records of a set whose owner name is in the zone.
    fn write_rrset(&mut self, section: usize, owner: &[u8], set: RrSetRef<'_>) {
        for data in set.records() {
            self.record(section, owner, (set.rtype, set.ttl), data);
        }
    }

    /// Writes one record, given as owner name, type and TTL, and data.
    pub(crate) fn record(
        &mut self,
        section: usize,
        owner: &[u8],
        (rtype, ttl): (u16, u32),
        data: &[u8],
    ) {
        self.name(owner);
        self.body(section, rtype, ttl, data);
    }

    /// Removes all records.
    pub(crate) fn clear_records(&mut self) {
        self.out.truncate(self.records_start);
        self.counts = [1, 0, 0, 0];
    }

    /// Sets the TC flag (RFC 2181 §9).
    pub(crate) fn truncated(&mut self) {
        self.flags |= 0x0200;
    }

    /// Adds an OPT record if the request had one, and completes the header.
    pub(crate) fn finish(mut self, edns: Option<Edns>, rcode: Rcode) {
        self.flags |= rcode as u16 & 15;
        if let Some(edns) = edns {
            let high = (rcode as u16 >> 4).to_be_bytes()[1];
            let flags = if edns.dnssec { 0x80 } else { 0 };
            self.out.extend_from_slice(&[0, 0, 41]);
            self.out.extend_from_slice(&PAYLOAD.to_be_bytes());
            self.out.extend_from_slice(&[high, 0, flags, 0, 0, 0]);
            self.counts[3] += 1;
        }
        let head = &mut self.out[self.start..self.start + HEADER_SIZE];
        head[2..4].copy_from_slice(&self.flags.to_be_bytes());
        for (field, count) in head[4..].as_chunks_mut().0.iter_mut().zip(self.counts) {
            *field = count.to_be_bytes();
        }
    }
}

/// Sets QR and keeps opcode, RD and CD (RFC 4035 §3.1.6). All other flags are off: the server never
/// offers recursion (RA).
fn reply_flags(flags: u16) -> u16 {
    0x8000 | flags & 0x7910
}

/// Answers a request that cannot be parsed: the header alone.
pub(crate) fn bare(octets: &[u8], rcode: Rcode, out: &mut Vec<u8>) {
    let Some(header) = message::MessageHeader::read(octets) else { return };
    out.extend_from_slice(&header.id.to_be_bytes());
    out.extend_from_slice(&(reply_flags(header.flags) | rcode as u16 & 15).to_be_bytes());
    out.extend_from_slice(&[0; 8]);
}

/// Answers from a zone that contains the name. `key` is the key of the name, relative to the zone.
/// A query of type ANY gets at most `max_sets` sets.
pub(crate) fn from_zone(
    zone: &ZoneContents,
    request: &ParsedDnsRequest<'_>,
    key: &[u8],
    max_sets: usize,
    writer: &mut AnswerWriter<'_>,
) -> Rcode {
    let rtype = request.question.rtype;
    writer.anchor(&request.question.name, zone.origin());
    // Offset of the owner name in the message: the name in the question, then the target of each
    // CNAME record.
    let mut owner = HEADER_SIZE;
    let mut followed: Option<NameKey> = None;
    for _ in 0..=MAX_ALIASES {
        let key =
            followed.as_ref().map_or(Some(key), |target| name::relative(target, zone.origin_key()));
        let Some(key) = key else { return Rcode::NoError };
        let sets = match zone.find(key, rtype) {
            ZoneLookupOutcome::Sets(sets) => sets,
            ZoneLookupOutcome::Cut(cut, servers) => {
                if followed.is_some() {
                    writer.authoritative();
                }
                refer(zone, cut, servers, writer);
                return Rcode::NoError;
            }
            ZoneLookupOutcome::NotFound => {
                writer.authoritative();
                deny(zone, writer);
                return Rcode::NxDomain;
            }
        };
        writer.authoritative();
        if rtype == code::ANY {
            if sets.is_empty() {
                deny(zone, writer);
            }
            for set in rrsets::iter(sets).take(max_sets) {
                writer.write_rrset_with_pointer(1, owner, set);
            }
            return Rcode::NoError;
        }
        if let Some(set) = rrsets::find(sets, rtype) {
            writer.write_rrset_with_pointer(1, owner, set);
            return Rcode::NoError;
        }
        let Some(alias) = rrsets::find(sets, code::CNAME) else {
            deny(zone, writer);
            return Rcode::NoError;
        };
        let target = alias.first();
        writer.out.extend_from_slice(&AnswerWriter::pointer(owner));
        owner = writer.body(1, code::CNAME, alias.ttl, target);
        followed = Some(NameKey::from_wire(target));
    }
    Rcode::NoError
}

/// Adds the SOA record of a negative answer (RFC 2308 §3).
fn deny(zone: &ZoneContents, writer: &mut AnswerWriter<'_>) {
    if let Some(mut soa) = zone.soa() {
        soa.ttl = soa.ttl.min(zone::minimum_of(soa.first()));
        let at = writer.anchor.as_ref().map_or(HEADER_SIZE, |anchor| anchor.1);
        writer.write_rrset_with_pointer(2, at, soa);
    }
}

/// Writes a referral: the NS records of a delegation and the glue addresses that the zone contains
/// (RFC 9471 §3).
fn refer(zone: &ZoneContents, cut: &[u8], servers: RrSetRef<'_>, writer: &mut AnswerWriter<'_>) {
    let owner = name::absolute(cut, zone.origin());
    writer.write_rrset(2, &owner, servers);
    for server in servers.records() {
        let key = NameKey::from_wire(server);
        let Some(sets) = name::relative(&key, zone.origin_key()).and_then(|key| zone.sets(key))
        else {
            continue;
        };
        for set in rrsets::iter(sets).filter(|set| matches!(set.rtype, code::A | code::AAAA)) {
            writer.write_rrset(3, server, set);
        }
    }
}
