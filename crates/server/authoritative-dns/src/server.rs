//! The name server: answers requests, and lets the rest of the program read and change its zones.

use crate::answer::{self, AnswerWriter, PAYLOAD};
use crate::change::{ChangeError, EncodedRrSetChange, ZoneRrSetChange};
use crate::commit::{
    self, DnsAnswerTemplate, MAX_WAITING, PreparedDnsUpdate, ZoneWriterCommand, ZoneWriterJob,
};
use crate::message::{self, ParsedDnsRequest, Rcode};
use crate::name::{self, NameKey, WireName};
use crate::rdata::{self, code};
use crate::settings::{KeySettings, NameServerSettings, NameServerSetupError, ServedZoneSettings};
use crate::state::{AuthoritativeZone, SharedZoneTable, ZoneSerials, ZoneTable};
use crate::transfer::{self, MAX_TRANSFERS, Transfer, TransferRecord, TransferRecords};
use crate::tsig::{self, TsigSigner, TsigVerification};
use crate::update::DnsUpdateRequest;
use crate::{open, rrsets};
use dynflare_core::name::DomainName;
use dynflare_core::record::{RecordType, RrSet, RrSetKey};
use dynflare_datagram::JoinedThread;
use std::io;
use std::net::SocketAddr;
use std::sync::Arc;
use tokio::sync::{Semaphore, mpsc, oneshot, watch};

/// The transport over which a request arrived.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum DnsTransport {
    /// In a UDP datagram.
    Udp,
    /// Over a TCP connection.
    Tcp,
}

/// The result of handling a request.
#[must_use]
#[expect(
    clippy::large_enum_variant,
    reason = "created once per request on the stack and matched immediately"
)]
pub enum DnsRequestOutcome {
    /// The answer was appended to the output. If nothing was appended, the request gets no answer.
    Done,
    /// The answer follows when the change is durable: submit the update.
    Update(PreparedDnsUpdate),
    /// The answer consists of several messages, to be sent in this order. Only over TCP.
    Transfer(Transfer),
}

/// An authoritative name server without sockets. Clones share the same server, which stops when the
/// last one is dropped.
#[derive(Clone)]
pub struct NameServer {
    // Fields are dropped in this order. The commit thread ends when its last sender is dropped.
    pub(crate) shared: Arc<SharedZoneTable>,
    /// The slots for transfers.
    transfers: Arc<Semaphore>,
    jobs: mpsc::Sender<ZoneWriterCommand>,
    /// The store is closed when this thread has ended.
    _committer: Arc<JoinedThread>,
}

/// The current state of a zone.
#[derive(Debug)]
pub struct ServedZoneInfo {
    /// Its name.
    pub name: DomainName,
    /// Its serial number.
    pub serial: u32,
    /// How many names in it have records.
    pub names: usize,
}

impl NameServer {
    /// Opens the store and applies the settings to its zones.
    pub fn open(settings: NameServerSettings) -> Result<Self, NameServerSetupError> {
        let (state, journal) = open::load_zones(settings)?;
        let shared = Arc::new(SharedZoneTable::new(state));
        let (jobs, waiting) = mpsc::channel(MAX_WAITING);
        let writer_state = Arc::clone(&shared);
        let write = move || commit::run_zone_writer(&writer_state, journal, waiting);
        let committer =
            JoinedThread::spawn("dns-commit", write).map_err(NameServerSetupError::Thread)?;
        let transfers = Arc::new(Semaphore::new(MAX_TRANSFERS));
        Ok(Self { shared, transfers, jobs, _committer: Arc::new(committer) })
    }

    /// Answers one request: appends the answer to `out`, or nothing if the request must be ignored.
    pub fn answer(
        &self,
        request: &[u8],
        from: SocketAddr,
        transport: DnsTransport,
        out: &mut Vec<u8>,
    ) -> DnsRequestOutcome {
        let Some(header) =
            message::MessageHeader::read(request).filter(|header| !header.is_response())
        else {
            // Responses are ignored: two servers that answer each other would never stop.
            return DnsRequestOutcome::Done;
        };
        if !matches!(header.opcode(), message::QUERY | message::UPDATE) {
            return bare(request, Rcode::NotImp, out);
        }
        let Some(request) = ParsedDnsRequest::read(request) else {
            return bare(request, Rcode::FormErr, out);
        };
        let mut context = RequestContext { request, from, transport, key: None, signer: None };
        let state = self.shared.read();
        if request.tsig.is_some() {
            match tsig::check(
                &request,
                state.keys.iter().map(|settings| &settings.key),
                tsig::now(),
            ) {
                TsigVerification::Verified(number, signer) => {
                    (context.key, context.signer) = (Some(&state.keys[number]), Some(signer));
                }
                TsigVerification::Refused(signer) => {
                    return RequestContext { signer: Some(signer), ..context }
                        .reply(out, |_| Rcode::NotAuth);
                }
                TsigVerification::Malformed => return bare(request.octets, Rcode::FormErr, out),
            }
        }
        let outcome = match (request.edns, request.question.class, request.question.rtype) {
            (Some(edns), ..) if edns.version > 0 => Err(Rcode::BadVers),
            (Some(edns), ..) if !edns.has_valid_options => Err(Rcode::FormErr),
            _ if header.opcode() == message::UPDATE => {
                self.update(&state, &context).map(DnsRequestOutcome::Update)
            }
            (_, message::IN, code::AXFR | code::IXFR) => self.transfer(&state, &context, out),
            _ => return context.reply(out, |writer| query(&state, &context, writer)),
        };
        outcome.unwrap_or_else(|rcode| context.reply(out, |_| rcode))
    }

    /// Handles an update (RFC 2136 §3.1): checks the zone, and requires a signature.
    fn update(
        &self,
        state: &ZoneTable,
        context: &RequestContext<'_>,
    ) -> Result<PreparedDnsUpdate, Rcode> {
        let (request, question) = (&context.request, &context.request.question);
        let (Some(key), Some(signer)) = (context.key, &context.signer) else {
            return Err(Rcode::Refused);
        };
        if question.rtype != code::SOA {
            return Err(Rcode::FormErr);
        }
        let zone = NameKey::from_wire(&question.name);
        if question.class != message::IN || state.served_zone(&zone).is_none() {
            return Err(Rcode::NotAuth);
        }
        let update = DnsUpdateRequest::read(request, &zone, Arc::clone(key))?;
        let answer = DnsAnswerTemplate::new(request, signer.clone());
        Ok(PreparedDnsUpdate { jobs: self.jobs.clone(), zone: (*zone).into(), update, answer })
    }

    /// Handles a zone transfer (RFC 5936 §2, RFC 1995 §2).
    fn transfer(
        &self,
        state: &ZoneTable,
        context: &RequestContext<'_>,
        out: &mut Vec<u8>,
    ) -> Result<DnsRequestOutcome, Rcode> {
        let (request, is_tcp) = (&context.request, context.transport == DnsTransport::Tcp);
        let zone =
            state.served_zone(&NameKey::from_wire(&request.question.name)).ok_or(Rcode::NotAuth)?;
        let key = context.key.map(|settings| &settings.key.name);
        if !zone.transfer.iter().any(|permission| permission.is_permitted(context.from.ip(), key)) {
            return Err(Rcode::Refused);
        }
        let differences = match request.question.rtype {
            code::IXFR => {
                transfer::since(zone, transfer::serial_of(request).ok_or(Rcode::FormErr)?)
            }
            // AXFR requires TCP (RFC 5936 §4.2).
            _ if !is_tcp => return Err(Rcode::FormErr),
            _ => None,
        };
        if !is_tcp {
            let records =
                differences.or_else(|| Some(vec![transfer::soa(zone)?])).ok_or(Rcode::ServFail)?;
            return Ok(context
                .reply(out, |writer| datagram(&records, zone.zone.origin(), context, writer)));
        }
        let slot = Arc::clone(&self.transfers).try_acquire_owned().map_err(|_| Rcode::ServFail)?;
        let records: TransferRecords = match differences {
            Some(records) => Box::new(records.into_iter()),
            None => transfer::whole(zone).ok_or(Rcode::ServFail)?,
        };
        Ok(DnsRequestOutcome::Transfer(Transfer::new(
            request,
            zone,
            records,
            context.signer.clone(),
            slot,
        )))
    }

    /// Replaces sets of a zone together. Returns the serial number of the zone when the changes are
    /// durable and visible.
    pub async fn change(
        &self,
        zone: &DomainName,
        changes: Vec<ZoneRrSetChange>,
    ) -> Result<u32, ChangeError> {
        let key = NameKey::from_name(zone);
        if self.shared.read().served_zone(&key).is_none() {
            return Err(ChangeError::NoZone(zone.clone()));
        }
        let changes = changes
            .into_iter()
            .map(|change| EncodedRrSetChange::encode(&key, change))
            .collect::<Result<Vec<_>, _>>()?;
        let (sender, receiver) = oneshot::channel();
        let job =
            ZoneWriterCommand::Job(key.as_ref().into(), ZoneWriterJob::Change(changes, sender));
        self.jobs.send(job).await.map_err(|_| ChangeError::Stopped)?;
        receiver.await.unwrap_or(Err(ChangeError::Stopped))
    }

    /// Replaces the zones and keys. Returns when the change is durable and visible. Zones that are
    /// missing from the new settings stay in the store, but are not served. After an error, nothing
    /// has changed.
    pub async fn reconfigure(
        &self,
        zones: Vec<ServedZoneSettings>,
        keys: Vec<KeySettings>,
    ) -> Result<(), NameServerSetupError> {
        let ended = || NameServerSetupError::Thread(io::Error::other("it has ended"));
        let (sender, receiver) = oneshot::channel();
        self.jobs
            .send(ZoneWriterCommand::Settings(zones, keys, sender))
            .await
            .map_err(|_| ended())?;
        receiver.await.unwrap_or_else(|_| Err(ended()))
    }

    /// The set with exactly this name and type, without wildcards.
    pub fn rrset(&self, name: &DomainName, rtype: RecordType) -> Option<RrSet> {
        let key = NameKey::from_name(name);
        let state = self.shared.read();
        let (zone, key) = state.closest_zone(&key)?;
        let set = rrsets::find(zone.sets(key)?, rtype.code())?;
        let text = |data| {
            let text = dynflare_record_data::to_text(rtype, data)
                .and_then(|text| dynflare_record_data::canonical_rdata(rtype, &text));
            text.expect("invariant: data is checked before it is stored")
        };
        let mut values: Vec<String> = set.records().map(text).collect();
        values.sort();
        values.dedup();
        Some(RrSet { key: RrSetKey { name: name.clone(), rtype }, ttl: Some(set.ttl), values })
    }

    /// How many names below `above` have records in its zone. Stops counting at `max`.
    pub fn count_names_below(&self, above: &DomainName, max: usize) -> usize {
        let key = NameKey::from_name(above);
        let state = self.shared.read();
        state.closest_zone(&key).map_or(0, |(zone, key)| zone.below(key).take(max).count())
    }

    /// The zones that the server answers for.
    pub fn zones(&self) -> Vec<ServedZoneInfo> {
        let state = self.shared.read();
        let info = |zone: &AuthoritativeZone| {
            let (serial, names) = (zone.zone.serial(), zone.zone.name_count());
            zone.name.clone().map(|name| ServedZoneInfo { name, serial, names })
        };
        state.zones.values().filter_map(info).collect()
    }

    /// The serial numbers of all zones. The receiver is notified when one of them changes.
    pub fn subscribe(&self) -> watch::Receiver<ZoneSerials> {
        self.shared.subscribe()
    }
}

/// A request, its source address, and its transport.
struct RequestContext<'m> {
    request: ParsedDnsRequest<'m>,
    from: SocketAddr,
    transport: DnsTransport,
    /// The key with which the request is signed, if the signature is valid.
    key: Option<&'m Arc<KeySettings>>,
    /// The data for signing the answer.
    signer: Option<TsigSigner>,
}

impl RequestContext<'_> {
    /// The largest permitted answer, in octets.
    fn limit(&self) -> usize {
        match (self.transport, self.request.edns) {
            (DnsTransport::Tcp, _) => usize::from(u16::MAX),
            (DnsTransport::Udp, Some(edns)) => usize::from(edns.payload.clamp(512, PAYLOAD)),
            (DnsTransport::Udp, None) => 512,
        }
    }

    /// How much of that is left besides the OPT record and the signature.
    fn room(&self) -> usize {
        let reserved = self.signer.as_ref().map_or(0, TsigSigner::room)
            + self.request.edns.map_or(0, |_| answer::OPT);
        self.limit().saturating_sub(reserved)
    }

    /// Writes an answer, truncates it if it is too long, and adds EDNS and the signature.
    fn reply(
        &self,
        out: &mut Vec<u8>,
        fill: impl FnOnce(&mut AnswerWriter<'_>) -> Rcode,
    ) -> DnsRequestOutcome {
        let start = out.len();
        let mut writer = AnswerWriter::answering(&self.request, out);
        let rcode = fill(&mut writer);
        if writer.len() > self.room() {
            // Truncated before signing. The client repeats the query over TCP.
            writer.clear_records();
            writer.truncated();
        }
        writer.finish(self.request.edns, rcode);
        if let Some(signer) = &self.signer {
            signer.clone().sign(out, start);
        }
        DnsRequestOutcome::Done
    }
}

/// Answers a request that cannot be parsed.
fn bare(request: &[u8], rcode: Rcode, out: &mut Vec<u8>) -> DnsRequestOutcome {
    answer::bare(request, rcode, out);
    DnsRequestOutcome::Done
}

/// Answers IXFR over UDP: with all records if they fit, otherwise with the first one. That is the
/// SOA record, which makes the client use TCP (RFC 1995 §2).
fn datagram(
    records: &[TransferRecord],
    origin: &WireName,
    context: &RequestContext<'_>,
    writer: &mut AnswerWriter<'_>,
) -> Rcode {
    writer.anchor(&context.request.question.name, origin);
    writer.authoritative();
    for record in records {
        record.write(writer, origin);
    }
    if writer.len() > context.room() {
        writer.clear_records();
        records[0].write(writer, origin);
    }
    Rcode::NoError
}

fn query(state: &ZoneTable, context: &RequestContext<'_>, writer: &mut AnswerWriter<'_>) -> Rcode {
    let request = &context.request;
    let question = &request.question;
    if question.class != message::IN {
        return Rcode::Refused;
    }
    if matches!(question.rtype, code::MAILB | code::MAILA) {
        return Rcode::NotImp;
    }
    if rdata::is_meta(question.rtype) {
        return Rcode::FormErr;
    }
    let name_key = NameKey::from_wire(&question.name);
    let Some((mut zone, mut key)) = state.closest_zone(&name_key) else { return Rcode::Refused };
    if key.is_empty() && question.rtype == code::DS {
        // DS records belong to the parent zone (RFC 4035 §3.1.4.1), which this server may also
        // serve.
        let above = name::parent(&name_key).and_then(|above| state.closest_zone(above));
        if let Some((above, _)) = above {
            (zone, key) =
                (above, name::relative(&name_key, above.origin_key()).unwrap_or_default());
        }
    }
    // The source address of a datagram can be forged, so that a large answer to ANY would hit a
    // victim (RFC 8482 §4.1).
    let max_sets = if context.transport == DnsTransport::Tcp { usize::MAX } else { 1 };
    answer::from_zone(zone, request, key, max_sets, writer)
}
