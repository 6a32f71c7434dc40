//! DNS messages: queries, updates and their responses, signed with TSIG (RFC 1035 §4, RFC 2136 §2,
//! RFC 8945).
//!
//! An [`Rfc2136Request`] recognizes its response and ignores all other messages. This module opens
//! no socket. `refusal` interprets error codes, and the adapter decides what to do next.

use domain::base::iana::{Class, Opcode, Rcode, TsigRcode};
use domain::base::message_builder::{AdditionalBuilder, AnswerBuilder, PushError};
use domain::base::name::FlattenInto;
use domain::base::{Message, MessageBuilder, Question, Rtype, Ttl, UnknownRecordData};
use domain::rdata::tsig::{Time48, Tsig};
use domain::tsig::{ClientTransaction, Key, ValidationError};
use dynflare_core::fault::Fault;
use dynflare_core::plan::RrSetReplacement;
use dynflare_core::record::{RecordType, RrSet};
use dynflare_net::dns::{EncodedName, encode_name};
use dynflare_record_data::to_wire;
use std::sync::Arc;

/// An RRset with its data in wire format.
pub(super) struct WireRrSet {
    owner: EncodedName,
    rtype: Rtype,
    values: Vec<Vec<u8>>,
}

/// The replacement of an RRset.
pub(super) struct WireReplacement {
    /// The values that it must still have.
    expect: WireRrSet,
    /// The new values.
    pub(super) values: Vec<Vec<u8>>,
    ttl: Ttl,
}

impl WireRrSet {
    pub(super) fn encode(set: &RrSet) -> Result<Self, Fault> {
        let (owner, rtype) = (encode_name(&set.key.name), Rtype::from_int(set.key.rtype.code()));
        Ok(Self { owner, rtype, values: encoded(set.key.rtype, &set.values)? })
    }

    /// Adds the prerequisites that the RRset has exactly these values.
    fn add_prerequisites(&self, builder: &mut AnswerBuilder<Vec<u8>>) -> Result<(), PushError> {
        if self.values.is_empty() {
            builder.push((&self.owner, Class::NONE, Ttl::ZERO, rdata(self.rtype, &[])))?;
        }
        // The TTL must be zero (RFC 2136 §2.4.2), because a prerequisite only compares data.
        for value in &self.values {
            builder.push((&self.owner, Class::IN, Ttl::ZERO, rdata(self.rtype, value)))?;
        }
        Ok(())
    }
}

impl WireReplacement {
    pub(super) fn encode(
        RrSetReplacement { expect, values, ttl }: &RrSetReplacement,
    ) -> Result<Self, Fault> {
        let ttl = Ttl::from_secs(*ttl);
        Ok(Self {
            expect: WireRrSet::encode(expect)?,
            values: encoded(expect.key.rtype, values)?,
            ttl,
        })
    }
}

/// Converts values to wire format.
pub(super) fn encoded(rtype: RecordType, values: &[String]) -> Result<Vec<Vec<u8>>, Fault> {
    let encode = |value: &String| {
        to_wire(rtype, value).map_err(|error| {
            Fault::invalid(format!("{value:?} is not a valid {rtype} record: {error}"))
        })
    };
    values.iter().map(encode).collect()
}

/// An encoded message. It can be sent several times.
pub(super) struct Rfc2136Request {
    pub(super) octets: Vec<u8>,
    id: u16,
    opcode: Opcode,
    question: Question<EncodedName>,
    transaction: Option<ClientTransaction<Arc<Key>>>,
}

/// How a received message relates to a request.
pub(super) enum Rfc2136ResponseMatch {
    /// It is not the response. The real one may still arrive.
    Unrelated,
    /// It looks like the response to a signed request, but fails verification. The real one may
    /// still arrive.
    Unverified(TsigVerifyError),
    /// It is the response.
    Answer(Rfc2136Response),
}

/// Why a response fails verification.
#[derive(Clone, Copy)]
pub(super) enum TsigVerifyError {
    /// It reports success but is not signed.
    Unsigned,
    /// Its signature is invalid.
    Signature,
}

/// The response to a request.
pub(super) struct Rfc2136Response {
    pub(super) message: Message<Vec<u8>>,
    pub(super) rcode: Rcode,
    /// The error code of the TSIG record, if it has one.
    pub(super) tsig: Option<TsigRcode>,
    pub(super) signature: ResponseAuthentication,
}

/// Whether a response is authenticated.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum ResponseAuthentication {
    /// It is signed with the configured key.
    Valid,
    /// The request was signed, but the response is not. Only refusals are accepted in this case.
    Missing,
    /// No key is configured.
    NoKey,
}

impl Rfc2136Request {
    /// A query without recursion. `payload` is the UDP payload size for EDNS; `None` sends no EDNS
    /// record.
    pub(super) fn question(
        name: &EncodedName,
        rtype: Rtype,
        payload: Option<u16>,
        signer: Option<&Arc<Key>>,
    ) -> Self {
        let question = Question::new(name.clone(), rtype, Class::IN);
        Self::build(Opcode::QUERY, question, signer, |builder| {
            let mut additional = builder.additional();
            if let Some(payload) = payload {
                additional.opt(|opt| {
                    opt.set_udp_payload_size(payload);
                    Ok(())
                })?;
            }
            Ok(additional)
        })
    }

    /// An update that replaces RRsets if they still have exactly the values in `expect` (RFC 2136
    /// §2.4.2, or §2.4.3 if `expect` is empty). One message deletes the old RRsets (§2.5.2) and
    /// adds the new ones (§2.5.1); the server applies it completely or not (§3.4).
    pub(super) fn replace(
        zone: &EncodedName,
        replacements: &[WireReplacement],
        signer: Option<&Arc<Key>>,
    ) -> Self {
        let question = Question::new(zone.clone(), Rtype::SOA, Class::IN);
        Self::build(Opcode::UPDATE, question, signer, |mut builder| {
            for replacement in replacements {
                replacement.expect.add_prerequisites(&mut builder)?;
            }
            let mut update = builder.authority();
            for WireReplacement { expect, values, ttl } in replacements {
                if !expect.values.is_empty() {
                    update.push((
                        &expect.owner,
                        Class::ANY,
                        Ttl::ZERO,
                        rdata(expect.rtype, &[]),
                    ))?;
                }
                for value in values {
                    update.push((&expect.owner, Class::IN, *ttl, rdata(expect.rtype, value)))?;
                }
            }
            Ok(update.additional())
        })
    }

    /// An update that only contains prerequisites. It changes nothing, but shows whether the name
    /// itself, and not just a wildcard, has the values in `expect`.
    pub(super) fn prerequisites_only(
        zone: &EncodedName,
        expect: &WireRrSet,
        signer: Option<&Arc<Key>>,
    ) -> Self {
        let question = Question::new(zone.clone(), Rtype::SOA, Class::IN);
        Self::build(Opcode::UPDATE, question, signer, |mut builder| {
            expect.add_prerequisites(&mut builder)?;
            Ok(builder.additional())
        })
    }

    fn build(
        opcode: Opcode,
        question: Question<EncodedName>,
        signer: Option<&Arc<Key>>,
        fill: impl FnOnce(AnswerBuilder<Vec<u8>>) -> Result<AdditionalBuilder<Vec<u8>>, PushError>,
    ) -> Self {
        let id = random_id();
        let mut message = MessageBuilder::new_vec();
        message.header_mut().set_id(id);
        message.header_mut().set_opcode(opcode);

        let mut section = message.question();
        let has_room = "a vector has room for every message";
        section.push(&question).expect(has_room);
        let mut message = fill(section.answer()).expect(has_room);

        let transaction = signer.map(|signer| {
            ClientTransaction::request(Arc::clone(signer), &mut message, Time48::now())
                .expect(has_room)
        });
        Self { octets: message.finish(), id, opcode, question, transaction }
    }

    /// Compares a message that was received from the server's address with this request.
    pub(super) fn match_response(&self, octets: &[u8]) -> Rfc2136ResponseMatch {
        let Ok(mut message) = Message::from_octets(octets.to_vec()) else {
            return Rfc2136ResponseMatch::Unrelated;
        };
        let header = message.header();
        let is_response = header.qr() && header.id() == self.id && header.opcode() == self.opcode;
        if !is_response || !self.repeats_question(&message) {
            return Rfc2136ResponseMatch::Unrelated;
        }

        let rcode = header.rcode();
        let tsig = tsig_error(&message);
        let is_tsig_refusal =
            rcode == Rcode::NOTAUTH && tsig.is_some_and(|error| error != TsigRcode::NOERROR);
        let verified = self
            .transaction
            .as_ref()
            .map(|transaction| transaction.answer(&mut message, Time48::now()));

        let signature = match verified {
            None => ResponseAuthentication::NoKey,
            Some(Ok(())) => ResponseAuthentication::Valid,
            Some(Err(ValidationError::ServerUnsigned)) if self.needs_signature(rcode) => {
                return Rfc2136ResponseMatch::Unverified(TsigVerifyError::Unsigned);
            }
            // A server that cannot verify the request's signature cannot sign its response (RFC
            // 8945 §5.3.2). An unsigned refusal is safe to accept, because it causes no change.
            Some(Err(_)) if is_tsig_refusal => ResponseAuthentication::Missing,
            Some(Err(ValidationError::ServerUnsigned)) => ResponseAuthentication::Missing,
            Some(Err(_)) => return Rfc2136ResponseMatch::Unverified(TsigVerifyError::Signature),
        };
        Rfc2136ResponseMatch::Answer(Rfc2136Response { message, rcode, tsig, signature })
    }

    /// Whether later steps rely on the response: it contains an RRset or confirms a change.
    fn needs_signature(&self, rcode: Rcode) -> bool {
        rcode == Rcode::NOERROR || (rcode == Rcode::NXDOMAIN && self.opcode == Opcode::QUERY)
    }

    /// Whether the message repeats the question. Responses to updates may omit it (RFC 2136 §3.8),
    /// and some servers omit it in refusals.
    fn repeats_question(&self, message: &Message<Vec<u8>>) -> bool {
        let header = message.header();
        match message.header_counts().qdcount() {
            0 => self.opcode == Opcode::UPDATE || header.rcode() != Rcode::NOERROR,
            1 => message.first_question().is_some_and(|question| question == self.question),
            _ => false,
        }
    }
}

fn random_id() -> u16 {
    let mut octets = [0; 2];
    getrandom::fill(&mut octets).expect("the operating system provides random octets");
    u16::from_ne_bytes(octets)
}

fn rdata(rtype: Rtype, octets: &[u8]) -> UnknownRecordData<&[u8]> {
    UnknownRecordData::from_octets(rtype, octets).expect("record data is at most 65535 octets long")
}

fn tsig_error(message: &Message<Vec<u8>>) -> Option<TsigRcode> {
    let last = message.additional().ok()?.filter_map(Result::ok).last()?;
    let record = last.into_record::<Tsig<_, _>>().ok()??;
    Some(record.data().error())
}

impl Rfc2136Response {
    /// The owner of the SOA record in the answer or authority section. It is the zone that contains
    /// the name (RFC 2308 §2). `None` for an alias, because the SOA record then belongs to the zone
    /// of its target.
    pub(super) fn soa_owner(&self) -> Option<EncodedName> {
        let answer = || self.message.answer().into_iter().flatten().filter_map(Result::ok);
        if answer().any(|record| matches!(record.rtype(), Rtype::CNAME | Rtype::DNAME)) {
            return None;
        }

        let authority = self.message.authority().into_iter().flatten().filter_map(Result::ok);
        let soa = answer().chain(authority).find(|record| record.rtype() == Rtype::SOA)?;
        soa.owner().try_flatten_into().ok()
    }
}
