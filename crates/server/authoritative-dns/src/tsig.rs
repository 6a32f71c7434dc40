//! Transaction signatures (TSIG, RFC 8945): verifies requests, and signs answers that consist of
//! one or more messages.
//!
//! Truncated signatures are rejected (§5.2.2.1 leaves that to local policy).

mod client;

pub(crate) use client::{has_valid_signature, sign_request};

use crate::counted::{push, take, take_fixed};
use crate::message::{ANY, DnsMessageRecord, HEADER_SIZE, ParsedDnsRequest};
use crate::name::WireName;
use crate::rdata::code;
use dynflare_core::Timestamp;
use dynflare_core::name::DomainName;
use dynflare_record_data::TsigAlgorithm;
use ring::hmac;
use std::time::Duration;
use std::time::SystemTime;

/// The permitted difference between the clocks, in seconds (§10).
const FUDGE: u16 = 300;

/// A shared key. Its debug output does not contain the secret, which the library omits.
#[derive(Clone, Debug)]
pub struct TsigHmacKey {
    /// The name by which both sides refer to the key.
    pub(crate) name: DomainName,
    wire: WireName,
    algorithm: TsigAlgorithm,
    secret: hmac::Key,
}

/// Two keys are equal if they sign in the same way.
impl PartialEq for TsigHmacKey {
    fn eq(&self, other: &Self) -> bool {
        let signature = |key: &Self| hmac::sign(&key.secret, &[]);
        let same_name = (&self.name, self.algorithm) == (&other.name, other.algorithm);
        same_name && signature(self).as_ref() == signature(other).as_ref()
    }
}

impl Eq for TsigHmacKey {}

impl TsigHmacKey {
    /// Creates a key from the bytes of its secret. `None` if the secret is empty.
    pub fn new(name: DomainName, algorithm: TsigAlgorithm, secret: &[u8]) -> Option<Self> {
        let wire = WireName::from_name(&name).lower();
        let hmac_algorithm = match algorithm {
            TsigAlgorithm::Sha256 => hmac::HMAC_SHA256,
            TsigAlgorithm::Sha384 => hmac::HMAC_SHA384,
            TsigAlgorithm::Sha512 => hmac::HMAC_SHA512,
            TsigAlgorithm::Sha1 => hmac::HMAC_SHA1_FOR_LEGACY_USE_ONLY,
        };
        (!secret.is_empty()).then(|| Self {
            name,
            wire,
            algorithm,
            secret: hmac::Key::new(hmac_algorithm, secret),
        })
    }

    /// Length of a signature, in octets.
    fn signature_length(&self) -> usize {
        self.secret.algorithm().digest_algorithm().output_len()
    }
}

// Errors in a TSIG record (IANA registry "TSIG Error").
const NO_ERROR: u16 = 0;
const BAD_SIG: u16 = 16;
const BAD_KEY: u16 = 17;
const BAD_TIME: u16 = 18;
const BAD_TRUNC: u16 = 22;

/// The data of a TSIG record (§4.2).
#[derive(Clone)]
struct TsigRdata {
    algorithm: WireName,
    time: Timestamp,
    fudge: u16,
    mac: Vec<u8>,
    id: u16,
    error: u16,
    other: Vec<u8>,
}

impl TsigRdata {
    /// The data of a record that has no signature yet.
    fn unsigned(algorithm: WireName, id: u16, time: Timestamp) -> Self {
        Self {
            algorithm,
            time,
            fudge: FUDGE,
            mac: Vec::new(),
            id,
            error: NO_ERROR,
            other: Vec::new(),
        }
    }

    fn read(octets: &[u8], record: &DnsMessageRecord) -> Option<Self> {
        let (algorithm, at) = WireName::read(octets, record.data_start)?;
        let mut rest = octets.get(at..record.data_end)?;
        let time =
            take_fixed::<6>(&mut rest)?.iter().fold(0, |time, octet| time << 8 | u64::from(*octet));
        let time = Timestamp::from_secs(time);
        let fudge = u16::from_be_bytes(take_fixed(&mut rest)?);
        let mac = take(&mut rest)?.to_vec();
        let [id, error] = [take_fixed(&mut rest)?, take_fixed(&mut rest)?].map(u16::from_be_bytes);
        let other = take(&mut rest)?.to_vec();
        rest.is_empty().then_some(Self { algorithm, time, fudge, mac, id, error, other })
    }

    fn encode(&self) -> Vec<u8> {
        let mut data =
            [&*self.algorithm, &self.time.as_secs().to_be_bytes()[2..], &self.fudge.to_be_bytes()]
                .concat();
        push(&mut data, &self.mac);
        data.extend([self.id, self.error].map(u16::to_be_bytes).as_flattened());
        push(&mut data, &self.other);
        data
    }

    /// Whether the record, which has this owner name, refers to this key.
    fn is_for(&self, key: &TsigHmacKey, owner: &WireName) -> bool {
        key.wire == *owner && self.algorithm.eq_ignore_ascii_case(key.algorithm.wire())
    }

    /// The signature of a message that does not contain this record (§4.3). A request has no
    /// previous signature. Unless the message is the first of an answer, only the time of the
    /// record is signed (§5.3.1).
    fn signature(
        &self,
        key: &TsigHmacKey,
        previous_mac: &[u8],
        message: &[u8],
        is_first: bool,
    ) -> hmac::Tag {
        let mut signed = Vec::with_capacity(message.len() + 256);
        if !previous_mac.is_empty() {
            push(&mut signed, previous_mac);
        }
        // The original ID replaces that of the message.
        signed.extend(self.id.to_be_bytes());
        signed.extend_from_slice(&message[2..]);
        let (time, fudge) = (&self.time.as_secs().to_be_bytes()[2..], &self.fudge.to_be_bytes());
        if is_first {
            // The TSIG variables (§4.3.3).
            let (class, ttl, error) = (&ANY.to_be_bytes(), &[0; 4], &self.error.to_be_bytes());
            signed.extend(
                [&*key.wire, class, ttl, key.algorithm.wire(), time, fudge, error].concat(),
            );
            push(&mut signed, &self.other);
        } else {
            signed.extend([time, fudge].concat());
        }
        hmac::sign(&key.secret, &signed)
    }

    /// Whether `record`, which has this data, contains the signature of its message or the
    /// beginning of it.
    fn is_signed(
        &self,
        key: &TsigHmacKey,
        previous_mac: &[u8],
        message: &ParsedDnsRequest<'_>,
        record: &DnsMessageRecord,
    ) -> bool {
        // Restores the message as it was before signing, without the TSIG record.
        let mut unsigned = message.octets[..record.start].to_vec();
        unsigned[10..HEADER_SIZE].copy_from_slice(&(message.header.counts[3] - 1).to_be_bytes());
        let expected = self.signature(key, previous_mac, &unsigned, true);
        !differs(&expected.as_ref()[..self.mac.len()], &self.mac)
    }
}

/// The data for signing the answer to a signed request.
#[derive(Clone)]
pub(crate) struct TsigSigner {
    owner: WireName,
    /// `None` if the answer cannot be signed: the key is unknown or the signature is wrong.
    key: Option<TsigHmacKey>,
    /// The data of the next record, with the previous signature: the one of the request, then the
    /// one of the last message.
    fields: TsigRdata,
    /// Whether the next message is the first of the answer. Later messages of a transfer only sign
    /// the time (§5.3.1).
    first: bool,
}

/// The result of verifying a request.
pub(crate) enum TsigVerification {
    /// The signature is valid; the key is the one with this index.
    Verified(usize, TsigSigner),
    /// The signature is not valid. The answer is NOTAUTH, signed with this data.
    Refused(TsigSigner),
    /// The TSIG record is malformed. The answer is FORMERR.
    Malformed,
}

/// Verifies a request with a TSIG record: first the key, then the signature, then the time (§5.2).
pub(crate) fn check<'k>(
    request: &ParsedDnsRequest<'_>,
    keys: impl Iterator<Item = &'k TsigHmacKey>,
    now: Timestamp,
) -> TsigVerification {
    let Some(record) = &request.tsig else { return TsigVerification::Malformed };
    let Some(fields) = TsigRdata::read(request.octets, record) else {
        return TsigVerification::Malformed;
    };
    let answer = TsigRdata::unsigned(fields.algorithm, fields.id, fields.time);
    let mut signer = TsigSigner { owner: record.name, key: None, fields: answer, first: true };
    let found = keys.enumerate().find(|(_, key)| fields.is_for(key, &record.name));
    let Some((number, key)) = found else { return signer.refuse(BAD_KEY) };
    let full_length = key.signature_length();
    if fields.mac.len() > full_length || fields.mac.len() < (full_length / 2).max(10) {
        return TsigVerification::Malformed;
    }
    if !fields.is_signed(key, &[], request, record) {
        return signer.refuse(BAD_SIG);
    }
    signer.key = Some(key.clone());
    signer.fields.mac.clone_from(&fields.mac);
    if now.distance(fields.time) > Duration::from_secs(fields.fudge.into()) {
        // The answer has the time of the request, and that of the server as its other data
        // (§5.2.3).
        signer.fields.other = now.as_secs().to_be_bytes()[2..].to_vec();
        return signer.refuse(BAD_TIME);
    }
    signer.fields.time = now;
    if fields.mac.len() < full_length {
        return signer.refuse(BAD_TRUNC);
    }
    TsigVerification::Verified(number, signer)
}

/// The current time.
pub(crate) fn now() -> Timestamp {
    Timestamp::from_secs(SystemTime::UNIX_EPOCH.elapsed().unwrap_or_default().as_secs())
}

/// Compares two slices of the same length in constant time.
fn differs(one: &[u8], other: &[u8]) -> bool {
    one.iter().zip(other).fold(0, |sum, (a, b)| sum | (a ^ b)) != 0
}

impl TsigSigner {
    fn refuse(mut self, error: u16) -> TsigVerification {
        self.fields.error = error;
        TsigVerification::Refused(self)
    }

    /// Length of the TSIG record, in octets.
    pub(crate) fn room(&self) -> usize {
        let mac = self.key.as_ref().map_or(0, TsigHmacKey::signature_length);
        // Type, class, TTL, length; time, fudge, length, ID, error, length.
        self.owner.len() + 10 + self.fields.algorithm.len() + 16 + mac + self.fields.other.len()
    }

    /// Signs a message with the current time, because the time of its request may no longer be
    /// valid. The request must have been verified: the answer to an invalid one keeps its time.
    pub(crate) fn sign_now(&mut self, message: &mut Vec<u8>) {
        self.fields.time = now();
        self.sign(message, 0);
    }

    /// Signs the message that begins at `start`, by adding its TSIG record.
    pub(crate) fn sign(&mut self, out: &mut Vec<u8>, start: usize) {
        if let Some(key) = &self.key {
            let mac = self.fields.signature(key, &self.fields.mac, &out[start..], self.first);
            self.fields.mac = mac.as_ref().to_vec();
        }
        out.extend([&*self.owner, &code::TSIG.to_be_bytes(), &ANY.to_be_bytes(), &[0; 4]].concat());
        push(out, &self.fields.encode());
        let count = u16::from_be_bytes([out[start + 10], out[start + 11]]) + 1;
        out[start + 10..start + HEADER_SIZE].copy_from_slice(&count.to_be_bytes());
        self.first = false;
    }
}
