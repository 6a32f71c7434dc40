//! The authoritative name server of the demo: one zone on loopback, which is changed by signed RFC
//! 2136 updates.
//!
//! This is the name server of `dynflare serve`, without a file. Queries may be signed, and updates
//! must be. The answer to a signed message is signed.

use dynflare_authoritative_dns::net::{DnsListener, DnsListenerSettings, TcpLimits, bind};
use dynflare_authoritative_dns::{
    self as nameserver, DnsUpdateGrant, KeySettings, NameMatcher, ServedZoneSettings, Soa,
    StorageLocation, TsigHmacKey,
};
use dynflare_core::name::DomainName;
use dynflare_core::record::{RecordType, RrSet, RrSetKey};
use dynflare_provider::rfc2136::settings::TsigKey;
use std::fmt::Display;
use std::io;
use std::net::{Ipv4Addr, SocketAddr};

/// The TTL of the zone's own records, in seconds.
const TTL: u32 = 60;
/// How long negative answers may be cached, in seconds. The user of the demo should not have to
/// wait.
const MINIMUM: u32 = 5;

/// The codes of the record types that every zone needs.
const NS_TYPE: u16 = 2;
const SOA_TYPE: u16 = 6;

/// A running name server; it stops when dropped.
pub struct DemoNameServer(DnsListener);

impl DemoNameServer {
    /// Serves a zone on a free port of 127.0.0.1, UDP and TCP.
    ///
    /// In addition to `initial`, the zone contains its SOA and NS records and the address of the
    /// name server.
    pub fn start(zone: &DomainName, key: &TsigKey, initial: &[RrSet]) -> io::Result<Self> {
        let primary = DomainName::parse_in("ns", zone).map_err(invalid)?;
        let set_key = RrSetKey { name: primary.clone(), rtype: RecordType::A };
        let address =
            RrSet { key: set_key, ttl: Some(TTL), values: vec![Ipv4Addr::LOCALHOST.to_string()] };
        let settings = ServedZoneSettings::new(zone.clone(), primary);
        let soa = Soa { expire: 86_400, minimum: MINIMUM, ttl: TTL, ..settings.soa };
        let zones = vec![ServedZoneSettings {
            soa,
            fixed: vec![address],
            initial: initial.to_vec(),
            first_serial: Some(1),
            ..settings
        }];
        // The key may change all records, including NS and SOA, because the demo has only one user.
        let grant = |types| DnsUpdateGrant { names: NameMatcher::Within(zone.clone()), types };
        let keys = vec![KeySettings {
            key: tsig_key(key)?,
            grants: vec![grant(None), grant(Some(vec![NS_TYPE, SOA_TYPE]))],
        }];
        let settings =
            nameserver::NameServerSettings { zones, keys, store: StorageLocation::Memory };
        let engine = nameserver::NameServer::open(settings).map_err(invalid)?;
        let sockets = bind((Ipv4Addr::LOCALHOST, 0).into())
            .map_err(|error| io::Error::other(format!("cannot listen on 127.0.0.1:0: {error}")))?;
        DnsListener::start(engine, sockets, TcpLimits::default(), DnsListenerSettings::default())
            .map(Self)
    }

    /// The address on which it listens.
    pub fn address(&self) -> SocketAddr {
        *self.0.addresses().first().expect("invariant: the server has one socket")
    }
}

/// Converts the key to the type of the name server.
fn tsig_key(key: &TsigKey) -> io::Result<TsigHmacKey> {
    let name = DomainName::parse(&key.name).map_err(invalid)?;
    let secret = key.octets().map_err(invalid)?;
    TsigHmacKey::new(name, key.algorithm, &secret).ok_or_else(|| invalid("the secret is empty"))
}

fn invalid(error: impl Display) -> io::Error {
    io::Error::new(io::ErrorKind::InvalidInput, error.to_string())
}
