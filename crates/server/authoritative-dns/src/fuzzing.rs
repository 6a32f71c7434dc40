//! Entry point for the fuzz target: handles any bytes as a request, and as an update from a client
//! with all permissions.

use crate::draft::{PendingNames, ZoneDraft, ZoneDraftOutcome};
use crate::message::{DnsMessageRecord, HEADER_SIZE, MessageHeader, ParsedDnsRequest};
use crate::name::{self, WireName};
use crate::rdata::code;
use crate::settings::{
    DnsUpdateGrant, KeySettings, NameMatcher, NameServerSettings, ServedZoneSettings,
    StorageLocation, TransferPermission,
};
use crate::tsig::TsigHmacKey;
use crate::update::DnsUpdateRequest;
use crate::{DnsRequestOutcome, DnsTransport, NameServer, rrsets};
use dynflare_core::address::Prefix;
use dynflare_core::name::DomainName;
use dynflare_core::record::{RecordType, RrSet, RrSetKey};
use dynflare_record_data::TsigAlgorithm;
use std::net::SocketAddr;
use std::sync::{Arc, OnceLock};

/// Answers one request over UDP and over TCP, then applies it as a permitted update.
pub fn answer(octets: &[u8]) {
    static SERVER: OnceLock<NameServer> = OnceLock::new();
    let server = SERVER.get_or_init(server);
    let from = SocketAddr::from(([192, 0, 2, 7], 5353));
    for transport in [DnsTransport::Udp, DnsTransport::Tcp] {
        let mut out = Vec::new();
        match server.answer(octets, from, transport, &mut out) {
            DnsRequestOutcome::Done => check(octets, &out),
            DnsRequestOutcome::Update(_) => panic!("random bytes have a valid signature"),
            DnsRequestOutcome::Transfer(transfer) => {
                transfer.for_each(|message| check(octets, &message));
            }
        }
    }
    update(server, octets);
}

fn name(text: &str) -> DomainName {
    DomainName::parse(text).expect("a name")
}

fn server() -> NameServer {
    let set = |text, rtype, value: &str| RrSet {
        key: RrSetKey { name: name(text), rtype },
        ttl: Some(60),
        values: vec![value.to_owned()],
    };
    let zone = ServedZoneSettings {
        first_serial: Some(1),
        initial: vec![
            set("home.example.org", RecordType::A, "203.0.113.7"),
            set("alias.example.org", RecordType::Cname, "home.example.org"),
            set("*.wild.example.org", RecordType::Txt, "hello"),
            set("a.b.example.org", RecordType::Https, "1 . alpn=h2"),
        ],
        transfer: vec![TransferPermission {
            key: None,
            from: Prefix::new([192, 0, 2, 0].into(), 24).ok(),
        }],
        ..ServedZoneSettings::new(name("example.org"), name("ns.example.org"))
    };
    let keys = vec![sender()];
    NameServer::open(NameServerSettings { zones: vec![zone], keys, store: StorageLocation::Memory })
        .expect("it opens")
}

fn sender() -> KeySettings {
    let all = DnsUpdateGrant {
        names: NameMatcher::Within(name("example.org")),
        types: Some((0..=u16::MAX).collect()),
    };
    let key = TsigHmacKey::new(name("key"), TsigAlgorithm::Sha256, b"secret").expect("a secret");
    KeySettings { key, grants: vec![all] }
}

/// The answer must be a complete message that belongs to the request.
fn check(request: &[u8], answer: &[u8]) {
    let Some(header) = MessageHeader::read(answer) else {
        assert!(answer.is_empty(), "the answer has an incomplete header");
        return;
    };
    assert!(
        header.is_response() && answer[..2] == request[..2] && u16::try_from(answer.len()).is_ok()
    );
    let mut at = HEADER_SIZE;
    for _ in 0..header.counts[0] {
        let (_, next) = WireName::read(answer, at).expect("a question");
        at = next + 4;
    }
    for _ in 0..header.counts[1..].iter().map(|count| u32::from(*count)).sum::<u32>() {
        at = DnsMessageRecord::read(answer, at)
            .expect("fewer records than the header counts")
            .data_end;
    }
    assert_eq!(at, answer.len(), "there are bytes after the last record");
}

/// After any update, the server must be able to serve the zone.
fn update(server: &NameServer, octets: &[u8]) {
    let Some(request) = ParsedDnsRequest::read(octets) else { return };
    let state = server.shared.read();
    let zone = &state.zones.values().next().expect("a zone").zone;
    let Ok(update) = DnsUpdateRequest::read(&request, zone.origin_key(), Arc::new(sender())) else {
        return;
    };
    let no_changes = PendingNames::new();
    let Ok(ZoneDraftOutcome { names, serial }) = update.apply(ZoneDraft::new(zone, &no_changes))
    else {
        return;
    };
    assert_eq!(
        names.is_empty(),
        serial == zone.serial(),
        "the serial number must increase if and only if the update changes the zone"
    );
    for (key, piece) in &names {
        assert!(rrsets::is_valid(piece) && name::is_valid_name_key(key));
        if let Some(alias) = rrsets::find(piece, code::CNAME) {
            assert!(
                alias.records().count() == 1 && rrsets::iter(piece).count() == 1,
                "a name with a CNAME record has other records"
            );
        }
        if key.is_empty() {
            let soa = rrsets::find(piece, code::SOA).expect("a zone has a SOA record");
            assert!(soa.records().count() == 1 && rrsets::find(piece, code::NS).is_some());
        }
    }
}
