//! NOTIFY messages and their responses in wire form (RFC 1996), signed if the secondary has a key
//! (RFC 8945).

use crate::message::{HEADER_SIZE, IN};
use crate::name::WireName;
use crate::rdata::code;
use crate::tsig::{self, TsigHmacKey};
use dynflare_core::Timestamp;
use dynflare_core::name::DomainName;
use std::hash::{BuildHasher, RandomState};

/// The opcode NOTIFY in the third octet of the header.
const NOTIFY: u8 = 4 << 3;
/// Flags in the third octet of the header.
const RESPONSE: u8 = 0x80;
const AUTHORITATIVE: u8 = 0x04;

/// A NOTIFY message.
pub(super) struct DnsNotifyMessage {
    pub(super) octets: Vec<u8>,
    /// Its signature, which is needed to verify the response.
    mac: Vec<u8>,
}

impl DnsNotifyMessage {
    /// Creates the notification that a zone has changed.
    pub(super) fn new(zone: &DomainName, key: Option<&TsigHmacKey>, now: Timestamp) -> Self {
        // The hash has a random key, so the message ID cannot be predicted.
        let [high, low, ..] = RandomState::new().hash_one(now).to_be_bytes();
        let mut octets = vec![high, low, NOTIFY | AUTHORITATIVE, 0, 0, 1, 0, 0, 0, 0, 0, 0];
        octets.extend_from_slice(&WireName::from_name(zone));
        octets.extend_from_slice(&code::SOA.to_be_bytes());
        octets.extend_from_slice(&IN.to_be_bytes());
        let mac = key.map_or_default(|key| tsig::sign_request(key, &mut octets, now));
        Self { octets, mac }
    }

    /// Whether this is the response to the message. It must be signed with the same key, if there
    /// is one, except for NOTAUTH: the secondary then has no valid key to sign with (RFC 8945
    /// §5.3.2).
    pub(super) fn is_response(
        &self,
        octets: &[u8],
        key: Option<&TsigHmacKey>,
        now: Timestamp,
    ) -> bool {
        let Some(head) = octets.first_chunk::<HEADER_SIZE>() else { return false };
        let is_answer = head[..2] == self.octets[..2] && head[2] & 0xf8 == NOTIFY | RESPONSE;
        let rcode = head[3] & 15;
        let is_signed = key
            .is_none_or(|key| rcode == 9 || tsig::has_valid_signature(key, &self.mac, octets, now));
        is_answer && is_signed
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use dynflare_record_data::TsigAlgorithm;

    fn zone() -> DomainName {
        DomainName::parse("dyn.example.org").expect("a name")
    }

    fn key(secret: &[u8]) -> TsigHmacKey {
        TsigHmacKey::new(DomainName::parse("k").expect("a name"), TsigAlgorithm::Sha256, secret)
            .expect("a secret")
    }

    fn answer(to: &DnsNotifyMessage, rcode: u8) -> Vec<u8> {
        let mut octets = to.octets.clone();
        octets[2] |= RESPONSE;
        octets[3] = rcode;
        octets
    }

    #[test]
    fn the_notification_asks_for_the_soa_record() {
        let message = DnsNotifyMessage::new(&zone(), None, Timestamp::EPOCH);
        assert_eq!(message.octets[2..12], [0x24, 0, 0, 1, 0, 0, 0, 0, 0, 0]);
        assert_eq!(&message.octets[12..], b"\x03dyn\x07example\x03org\x00\x00\x06\x00\x01");
        let other = DnsNotifyMessage::new(&zone(), None, Timestamp::EPOCH);
        let third = DnsNotifyMessage::new(&zone(), None, Timestamp::EPOCH);
        assert!(
            [other, third].iter().any(|one| one.octets[..2] != message.octets[..2]),
            "ids differ"
        );
    }

    #[test]
    fn accepts_only_the_response_to_the_message() {
        let message = DnsNotifyMessage::new(&zone(), None, Timestamp::EPOCH);
        assert!(message.is_response(&answer(&message, 0), None, Timestamp::EPOCH));
        assert!(message.is_response(&answer(&message, 5), None, Timestamp::EPOCH));
        let mut other = answer(&message, 0);
        other[0] ^= 1;
        assert!(!message.is_response(&other, None, Timestamp::EPOCH));
        assert!(
            !message.is_response(&message.octets, None, Timestamp::EPOCH),
            "an echo of the message is not a response"
        );
        assert!(!message.is_response(&answer(&message, 0)[..11], None, Timestamp::EPOCH));
    }

    #[test]
    fn ignores_unsigned_responses_except_notauth() {
        let key = key(b"secret");
        let message = DnsNotifyMessage::new(&zone(), Some(&key), Timestamp::from_secs(1_000_000));
        let mut bare = answer(&message, 0);
        assert!(
            !message.is_response(&bare, Some(&key), Timestamp::from_secs(1_000_000)),
            "the signature of the request is not valid for the response"
        );
        bare.truncate(12 + zone().to_string().len() + 2 + 4);
        bare[11] = 0;
        assert!(!message.is_response(&bare, Some(&key), Timestamp::from_secs(1_000_000)));
        bare[3] = 9;
        assert!(
            message.is_response(&bare, Some(&key), Timestamp::from_secs(1_000_000)),
            "the secondary does not know the key"
        );
    }
}
