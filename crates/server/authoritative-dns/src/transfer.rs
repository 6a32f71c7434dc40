//! Zone transfers to secondaries (RFC 5936, RFC 1995). Each message is created when it is needed.

use crate::answer::AnswerWriter;
use crate::message::{Edns, IN, ParsedDnsRequest, Rcode};
use crate::rdata::code;
use crate::rrsets::{self, RrSetRef};
use crate::state::AuthoritativeZone;
use crate::tsig::TsigSigner;
use crate::{counted, name, zone};
use std::iter::Peekable;
use tokio::sync::OwnedSemaphorePermit;

/// Approximate length of a message, in octets: the range of compression pointers.
const MESSAGE_SIZE: usize = 16 * 1024;
/// The most transfers at the same time. Each holds a copy of its zone.
pub(crate) const MAX_TRANSFERS: usize = 16;

/// The messages of a transfer in wire form, without the length prefix that TCP requires.
///
/// It contains the zone as it was when the transfer began. Later changes do not wait for it and do
/// not appear in it.
pub struct Transfer {
    /// Header and question section of the request.
    request_head: Vec<u8>,
    /// For the OPT record of the answers.
    edns: Option<Edns>,
    origin: name::WireName,
    records: Peekable<TransferRecords>,
    signing: Option<TsigSigner>,
    /// One of [`MAX_TRANSFERS`]; released on drop.
    _slot: OwnedSemaphorePermit,
}

/// The records of a transfer, in order.
pub(crate) type TransferRecords = Box<dyn Iterator<Item = TransferRecord> + Send>;

/// A record to be sent: the relative key of its name, its type and TTL, and its data.
pub(crate) struct TransferRecord {
    key: Box<[u8]>,
    type_and_ttl: (u16, u32),
    data: Box<[u8]>,
}

impl TransferRecord {
    fn of(key: &[u8], set: RrSetRef<'_>, data: &[u8]) -> Self {
        Self { key: key.into(), type_and_ttl: (set.rtype, set.ttl), data: data.into() }
    }

    pub(crate) fn write(&self, writer: &mut AnswerWriter<'_>, origin: &[u8]) {
        writer.record(1, &name::absolute(&self.key, origin), self.type_and_ttl, &self.data);
    }
}

impl Transfer {
    /// Begins a transfer of these records.
    pub(crate) fn new(
        request: &ParsedDnsRequest<'_>,
        zone: &AuthoritativeZone,
        records: TransferRecords,
        signing: Option<TsigSigner>,
        slot: OwnedSemaphorePermit,
    ) -> Self {
        let mut request_head = request.octets[..request.question.end].to_vec();
        request_head[6..12].fill(0);
        Self {
            request_head,
            edns: request.edns.map(|edns| Edns { dnssec: false, ..edns }),
            origin: *zone.zone.origin(),
            records: records.peekable(),
            signing,
            _slot: slot,
        }
    }
}

impl Iterator for Transfer {
    type Item = Vec<u8>;

    fn next(&mut self) -> Option<Vec<u8>> {
        let first = self.records.next()?;
        let mut out = Vec::with_capacity(MESSAGE_SIZE + 512);
        let request =
            ParsedDnsRequest::read(&self.request_head).expect("invariant: it was read before");
        let mut writer = AnswerWriter::answering(&request, &mut out);
        writer.anchor(&request.question.name, &self.origin);
        writer.authoritative();
        // A name and therefore a record takes 60,000 octets at most, so a single record always fits
        // into a message.
        first.write(&mut writer, &self.origin);
        while let Some(record) =
            self.records.next_if(|record| writer.len() + record.data.len() + 300 < MESSAGE_SIZE)
        {
            record.write(&mut writer, &self.origin);
        }
        writer.finish(self.edns, Rcode::NoError);
        if let Some(signing) = &mut self.signing {
            // A long transfer lasts longer than a signature is valid.
            signing.sign_now(&mut out);
        }
        Some(out)
    }
}

/// The SOA record of a zone.
pub(crate) fn soa(zone: &AuthoritativeZone) -> Option<TransferRecord> {
    soa_in(zone.zone.sets(&[])?)
}

/// The SOA record among the sets of a zone's own name.
fn soa_in(sets: &[u8]) -> Option<TransferRecord> {
    rrsets::find(sets, code::SOA).map(|soa| TransferRecord::of(&[], soa, soa.first()))
}

/// The whole zone between two copies of its SOA record (RFC 5936 §2.2). Reads from a copy in one
/// piece of memory.
pub(crate) fn whole(zone: &AuthoritativeZone) -> Option<TransferRecords> {
    let mut copy = Vec::with_capacity(zone.zone.size() + 4 * zone.zone.name_count());
    for (key, sets) in zone.zone.names() {
        counted::push(&mut copy, key);
        counted::push(&mut copy, sets);
    }
    let (first, last) = (soa(zone)?, soa(zone)?);
    let mut at = 0;
    let names = std::iter::from_fn(move || {
        let mut rest = &copy[at..];
        let (key, sets) = (counted::take(&mut rest)?, counted::take(&mut rest)?);
        at = copy.len() - rest.len();
        Some(missing(key, sets, &[]))
    });
    Some(Box::new(std::iter::once(first).chain(names.flatten()).chain([last])))
}

/// The differences from a serial number to the current contents, one after the other (RFC 1995 §4).
/// `None` if they are no longer stored.
pub(crate) fn since(zone: &AuthoritativeZone, serial: u32) -> Option<Vec<TransferRecord>> {
    let mut records = vec![soa(zone)?];
    if !zone::is_newer(zone.zone.serial(), serial) {
        // The client is up to date or newer, and only gets the SOA record (§2).
        return Some(records);
    }
    let first = zone.differences.iter().position(|difference| difference.from == serial)?;
    for difference in zone.differences.iter().skip(first) {
        let apex = difference.names.iter().find(|name| name.key.is_empty())?;
        // The deleted records follow the old SOA record, and the added ones follow the new one.
        records.push(soa_in(&apex.old)?);
        records.extend(
            difference.names.iter().flat_map(|name| missing(&name.key, &name.old, &name.new)),
        );
        records.push(soa_in(&apex.new)?);
        records.extend(
            difference.names.iter().flat_map(|name| missing(&name.key, &name.new, &name.old)),
        );
    }
    records.push(soa(zone)?);
    Some(records)
}

/// The records of one side that the other side does not have, except the SOA record. A record with
/// another TTL counts as a different one.
fn missing(key: &[u8], present: &[u8], other: &[u8]) -> Vec<TransferRecord> {
    let mut records = Vec::new();
    for set in rrsets::iter(present).filter(|set| set.rtype != code::SOA) {
        let current = rrsets::find(other, set.rtype).filter(|current| current.ttl == set.ttl);
        let is_missing = |data: &&[u8]| {
            !current.is_some_and(|current| current.records().any(|one| one == *data))
        };
        records.extend(
            set.records().filter(is_missing).map(|data| TransferRecord::of(key, set, data)),
        );
    }
    records
}

/// The serial number of the client's copy, from the SOA record in the authority section (RFC 1995
/// §3).
pub(crate) fn serial_of(request: &ParsedDnsRequest<'_>) -> Option<u32> {
    let record = request.section(2).next()?;
    let is_valid =
        record.rtype == code::SOA && record.class == IN && record.name == request.question.name;
    let data = crate::rdata::read(request.octets, code::SOA, record.data_start, record.data_end)
        .filter(|_| is_valid)?;
    Some(zone::serial_of(&data))
}
