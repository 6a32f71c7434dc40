//! The client side of TSIG: signs outgoing requests and verifies their answers.

use crate::message::ParsedDnsRequest;
use crate::name::WireName;
use crate::tsig::{TsigHmacKey, TsigRdata, TsigSigner};
use dynflare_core::Timestamp;
use std::time::Duration;

/// Signs a request by adding its TSIG record. Returns the signature, which is needed to verify the
/// answer.
pub(crate) fn sign_request(key: &TsigHmacKey, octets: &mut Vec<u8>, now: Timestamp) -> Vec<u8> {
    let algorithm = WireName::read(key.algorithm.wire(), 0).expect("invariant: a constant name").0;
    let fields = TsigRdata::unsigned(algorithm, u16::from_be_bytes([octets[0], octets[1]]), now);
    let mut signer = TsigSigner { owner: key.wire, key: Some(key.clone()), fields, first: true };
    signer.sign(octets, 0);
    signer.fields.mac
}

/// Whether an answer has a valid signature for the request with the signature `mac` (RFC 8945
/// §5.3).
pub(crate) fn has_valid_signature(
    key: &TsigHmacKey,
    mac: &[u8],
    octets: &[u8],
    now: Timestamp,
) -> bool {
    let Some(answer) = ParsedDnsRequest::read(octets) else { return false };
    let Some(record) = &answer.tsig else { return false };
    let Some(fields) = TsigRdata::read(octets, record) else { return false };
    if !fields.is_for(key, &record.name)
        || fields.error != 0
        || fields.mac.len() != key.signature_length()
    {
        return false;
    }
    fields.is_signed(key, mac, &answer, record)
        && now.distance(fields.time) <= Duration::from_secs(fields.fudge.into())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::tsig::{TsigVerification, check};
    use dynflare_core::name::DomainName;
    use dynflare_record_data::TsigAlgorithm;

    const NOW: Timestamp = Timestamp::from_secs(1_700_000_000);

    fn key(secret: &[u8]) -> TsigHmacKey {
        TsigHmacKey::new(
            DomainName::parse("k.example.org").expect("a name"),
            TsigAlgorithm::Sha256,
            secret,
        )
        .expect("a secret")
    }

    fn message(flags: u8) -> Vec<u8> {
        let mut octets = vec![7, 7, flags, 0, 0, 1, 0, 0, 0, 0, 0, 0];
        octets.extend(b"\x03dyn\x07example\x03org\x00\x00\x06\x00\x01");
        octets
    }

    #[test]
    fn keys_are_equal_if_they_have_the_same_name_algorithm_and_secret() {
        let name = |text| DomainName::parse(text).expect("a name");
        let one = key(b"secret");
        assert_eq!(one, key(b"secret"));
        assert_ne!(one, key(b"another"));
        assert_ne!(
            one,
            TsigHmacKey::new(name("k.example.net"), TsigAlgorithm::Sha256, b"secret")
                .expect("a secret")
        );
        assert_ne!(
            one,
            TsigHmacKey::new(name("k.example.org"), TsigAlgorithm::Sha512, b"secret")
                .expect("a secret")
        );
    }

    #[test]
    fn the_other_data_of_a_request_is_signed() {
        let key = key(b"secret");
        let mut request = message(0x24);
        let algorithm = WireName::read(key.algorithm.wire(), 0).expect("a constant name").0;
        let fields = TsigRdata {
            other: vec![1, 2, 3, 4, 5, 6],
            ..TsigRdata::unsigned(algorithm, 0x0707, NOW)
        };
        let mut signer =
            TsigSigner { owner: key.wire, key: Some(key.clone()), fields, first: true };
        signer.sign(&mut request, 0);
        let is_valid = |octets: &[u8]| {
            let read = ParsedDnsRequest::read(octets).expect("well-formed");
            matches!(check(&read, [&key].into_iter(), NOW), TsigVerification::Verified(..))
        };
        assert!(is_valid(&request), "RFC 8945 §4.3.3");
        *request.last_mut().expect("the other data is at the end") ^= 1;
        assert!(!is_valid(&request));
    }

    #[test]
    fn signed_requests_and_answers_can_be_verified() {
        let key = key(b"secret");
        let mut request = message(0x24);
        let mac = sign_request(&key, &mut request, NOW);
        let read = ParsedDnsRequest::read(&request).expect("well-formed");
        let TsigVerification::Verified(0, mut signing) = check(&read, [&key].into_iter(), NOW)
        else {
            panic!("the request has a valid signature")
        };
        let mut answer = message(0xa4);
        assert!(!has_valid_signature(&key, &mac, &answer, NOW), "not signed");
        signing.sign(&mut answer, 0);
        assert!(has_valid_signature(&key, &mac, &answer, NOW));
        assert!(
            !has_valid_signature(&key, &mac, &answer, NOW.plus(Duration::from_secs(301))),
            "too late"
        );
        assert!(!has_valid_signature(&self::key(b"other"), &mac, &answer, NOW), "another secret");
        assert!(
            !has_valid_signature(&key, &mac[1..], &answer, NOW),
            "the answer belongs to another request"
        );
        for index in 2..answer.len() {
            let mut changed = answer.clone();
            changed[index] ^= 1;
            // The message ID in the header is not signed. Class and TTL of the TSIG record have
            // fixed values, and names are compared without regard to case.
            assert!(!has_valid_signature(&key, &mac, &changed, NOW), "octet {index} changed");
        }
    }
}
