//! Signed requests (RFC 8945), tested against another implementation of TSIG.

use crate::asking::{client_address, name, text};
use domain::base::message_builder::AdditionalBuilder;
use domain::base::{Message, Name};
use domain::rdata::tsig::Time48;
use domain::tsig::{self, ClientTransaction};
use dynflare_authoritative_dns::{
    DnsRequestOutcome, DnsTransport, DnsUpdateGrant, KeySettings, NameMatcher, NameServer,
    TsigAlgorithm, TsigHmacKey,
};
use std::str::FromStr;
use std::sync::Arc;

/// The secret of all valid keys in these tests.
pub(crate) const SECRET: &[u8] = b"thirty-two octets for the tests!";

/// The server's settings for a key that can change all of example.org.
pub(crate) fn key(text: &str, algorithm: TsigAlgorithm) -> KeySettings {
    let key = TsigHmacKey::new(name(text), algorithm, SECRET).expect("a secret");
    KeySettings {
        key,
        grants: vec![DnsUpdateGrant {
            names: NameMatcher::Within(name("example.org")),
            types: None,
        }],
    }
}

/// The client's side of a key.
pub(crate) fn signer(text: &str, algorithm: tsig::Algorithm, secret: &[u8]) -> Arc<tsig::Key> {
    let name = Name::from_str(text).expect("a name");
    Arc::new(tsig::Key::new(algorithm, secret, name, None, None).expect("a key"))
}

/// The default key of the client.
pub(crate) fn good() -> Arc<tsig::Key> {
    signer("laptop", tsig::Algorithm::Sha256, SECRET)
}

/// Signs a request. `seconds` shifts the signing time from now.
pub(crate) fn sign(
    mut request: AdditionalBuilder<Vec<u8>>,
    key: &Arc<tsig::Key>,
    seconds: i64,
) -> (Vec<u8>, ClientTransaction<Arc<tsig::Key>>) {
    let now = i64::try_from(u64::from(Time48::now())).expect("a time");
    let at = Time48::from_u64(u64::try_from(now + seconds).expect("a time"));
    let transaction =
        ClientTransaction::request(Arc::clone(key), &mut request, at).expect("it fits");
    (request.finish(), transaction)
}

/// The server's answer to a signed request, and the error that the client finds in the signature of
/// the answer.
pub(crate) async fn say(
    server: &NameServer,
    (request, transaction): (Vec<u8>, ClientTransaction<Arc<tsig::Key>>),
) -> (Vec<u8>, Option<String>) {
    let mut out = Vec::new();
    let out = match server.answer(&request, client_address(), DnsTransport::Tcp, &mut out) {
        DnsRequestOutcome::Done => out,
        DnsRequestOutcome::Update(prepared) => {
            prepared.submit_and_wait().await.expect("the server runs")
        }
        DnsRequestOutcome::Transfer(_) => panic!("the request is not a transfer"),
    };
    let mut message = Message::from_octets(out.clone()).expect("a complete header");
    let opinion = transaction.answer(&mut message, Time48::now());
    (out, opinion.err().map(|error| error.to_string()))
}

/// The RCODE of an answer, as text.
pub(crate) fn rcode(octets: &[u8]) -> String {
    let output = text(octets);
    output.split([' ', '\n']).next().unwrap_or_default().to_owned()
}

mod tests {
    use super::*;
    use crate::asking::{asking, server_with, set, zone};
    use domain::base::Rtype;
    use domain::rdata::tsig::Tsig;
    use dynflare_core::record::RecordType;

    fn house(algorithm: TsigAlgorithm) -> NameServer {
        let zone = zone(vec![set("home.example.org", RecordType::A, &["203.0.113.7"])]);
        server_with(vec![zone], vec![key("laptop", algorithm)])
    }

    /// The error of the TSIG record, and the lengths of its signature and other data.
    fn error(octets: &[u8]) -> Option<(String, usize, usize)> {
        let message = Message::from_octets(octets).expect("a complete header");
        let last = message.additional().expect("a section").last()?.expect("a complete record");
        let tsig = last.into_record::<Tsig<_, _>>().expect("valid record data")?;
        let data = tsig.data();
        Some((
            data.error()
                .to_mnemonic()
                .map_or(String::new(), |word| String::from_utf8_lossy(word).into_owned()),
            data.mac().len(),
            data.other().len(),
        ))
    }

    #[dynflare_testkit::test]
    async fn answers_signed_queries_with_signed_answers() {
        for (ours, theirs) in [
            (TsigAlgorithm::Sha256, tsig::Algorithm::Sha256),
            (TsigAlgorithm::Sha384, tsig::Algorithm::Sha384),
            (TsigAlgorithm::Sha512, tsig::Algorithm::Sha512),
        ] {
            let server = house(ours);
            let request = asking("home.example.org", Rtype::A);
            let (message, opinion) =
                say(&server, sign(request.clone(), &signer("LapTop", theirs, SECRET), 0)).await;
            assert_eq!((rcode(&message).as_str(), opinion), ("NOERROR", None));
        }
    }

    #[dynflare_testkit::test]
    async fn an_invalid_signature_gets_only_an_error() {
        let server = house(TsigAlgorithm::Sha256);
        let request = asking("home.example.org", Rtype::A);
        let table = [
            (signer("stranger", tsig::Algorithm::Sha256, SECRET), 0, "BADKEY", 0, 0),
            (signer("laptop", tsig::Algorithm::Sha512, SECRET), 0, "BADKEY", 0, 0),
            (
                signer("laptop", tsig::Algorithm::Sha256, b"another secret of thirty-two oct"),
                0,
                "BADSIG",
                0,
                0,
            ),
            // These answers are signed and contain the server's time in six octets (RFC 8945
            // §5.2.3).
            (good(), -400, "BADTIME", 32, 6),
            (good(), 400, "BADTIME", 32, 6),
        ];
        for (key, seconds, expected, mac, other) in table {
            let (message, _) = say(&server, sign(request.clone(), &key, seconds)).await;
            assert_eq!(rcode(&message), "NOTAUTH", "{expected}");
            let (error, signature, clock) = error(&message).expect("a TSIG record");
            assert_eq!((error.as_str(), signature, clock), (expected, mac, other));
            assert_eq!(message[6..8], [0, 0], "the answer has no records");
        }
        let (message, opinion) = say(&server, sign(request.clone(), &good(), -299)).await;
        assert_eq!((rcode(&message).as_str(), opinion), ("NOERROR", None));
    }

    #[dynflare_testkit::test]
    async fn refuses_requests_that_were_modified_in_transit() {
        let server = house(TsigAlgorithm::Sha256);
        let request = asking("home.example.org", Rtype::A);
        let (signed, _) = sign(request.clone(), &good(), 0);
        // Changes the name, the type, or the signature. The message ID may change, since the TSIG
        // record contains the original one.
        for at in [14, request.as_slice().len() - 3, signed.len() - 10] {
            let mut changed = signed.clone();
            changed[at] ^= 1;
            let mut out = Vec::new();
            let DnsRequestOutcome::Done =
                server.answer(&changed, client_address(), DnsTransport::Udp, &mut out)
            else {
                panic!("an answer is due");
            };
            assert_eq!(
                (rcode(&out).as_str(), error(&out).map(|error| error.0).as_deref()),
                ("NOTAUTH", Some("BADSIG"))
            );
        }
    }
}
