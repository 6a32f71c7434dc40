//! Tests the name server on the network with dig, kdig, nsupdate, with BIND and Knot as
//! secondaries, and with clients that misbehave. Everything runs on loopback. A test is skipped
//! with a message if its program is not installed.

mod additions;
mod bad;
mod dig;
mod limit;
mod secondaries;
mod transfers;
mod update;

use dynflare_authoritative_dns::net::{
    DnsListener, DnsListenerSettings, ResponseRateLimits, SecondaryServer, Sockets, TcpLimits, bind,
};
use dynflare_authoritative_dns::{
    DnsUpdateGrant, KeySettings, NameMatcher, NameServer, NameServerSettings, ServedZoneSettings,
    StorageLocation, TransferPermission, TsigAlgorithm, TsigHmacKey, ZoneRrSetChange,
};
use dynflare_core::name::DomainName;
use dynflare_core::record::{RecordType, RrSet, RrSetKey};
use dynflare_testkit::nameserver::KEYS;
use dynflare_testkit::requirements::{ipv6_loopback, loopback_addresses};
use std::net::SocketAddr;

pub(crate) const ZONE: &str = "dyn.example.org";
pub(crate) const WHOAMI: &str = "whoami.sub.dyn.example.org";

pub(crate) fn name(text: &str) -> DomainName {
    DomainName::parse(text).expect(text)
}

pub(crate) fn set(owner: &str, rtype: RecordType, values: &[&str]) -> RrSet {
    let values = values.iter().map(|value| (*value).to_owned()).collect();
    RrSet { key: RrSetKey { name: name(owner), rtype }, ttl: Some(60), values }
}

/// The first key of the testkit.
pub(crate) fn key() -> TsigHmacKey {
    TsigHmacKey::new(name(KEYS[0].name), TsigAlgorithm::Sha256, SECRET).expect("a secret")
}

/// The decoded secret of the first of [`KEYS`].
const SECRET: &[u8] = b"01234567890123456789012345678901";

pub(crate) fn name_server() -> NameServer {
    let mut zone = ServedZoneSettings::new(name(ZONE), name("ns1.dyn.example.org"));
    zone.fixed = vec![set("ns1.dyn.example.org", RecordType::A, &["203.0.113.53"])];
    // More than fits into a datagram, but no more than BIND accepts (100).
    let many: Vec<String> = (1..=90).map(|number| format!("203.0.113.{number}")).collect();
    zone.initial = vec![
        set("home.dyn.example.org", RecordType::A, &["203.0.113.7"]),
        set("home.dyn.example.org", RecordType::Aaaa, &["2001:db8::7"]),
        set(
            "many.dyn.example.org",
            RecordType::A,
            &many.iter().map(String::as_str).collect::<Vec<_>>(),
        ),
    ];
    zone.transfer = vec![
        TransferPermission { key: None, from: Some("127.0.0.0/8".parse().expect("a prefix")) },
        TransferPermission { key: Some(name(KEYS[0].name)), from: None },
    ];
    let mut whoami = ServedZoneSettings::new(name(WHOAMI), name("ns1.dyn.example.org"));
    whoami.soa.minimum = 0;
    let keys = vec![KeySettings {
        key: key(),
        grants: vec![DnsUpdateGrant { names: NameMatcher::Within(name(ZONE)), types: None }],
    }];
    NameServer::open(NameServerSettings {
        zones: vec![zone, whoami],
        keys,
        store: StorageLocation::Memory,
    })
    .expect("it opens")
}

pub(crate) fn sockets() -> Sockets {
    let mut all = Sockets::default();
    for address in loopback_addresses() {
        let sockets = bind(SocketAddr::new(address, 0)).expect("loopback has free ports");
        all.udp.extend(sockets.udp);
        all.tcp.extend(sockets.tcp);
    }
    all
}

/// Starts a server with default TCP limits that notifies these secondaries.
pub(crate) fn serve(rate: Option<ResponseRateLimits>, secondaries: Vec<SecondaryServer>) -> Served {
    serve_with(TcpLimits::default(), rate, secondaries)
}

pub(crate) fn serve_with(
    streams: TcpLimits,
    rate: Option<ResponseRateLimits>,
    secondaries: Vec<SecondaryServer>,
) -> Served {
    let name_server = name_server();
    let settings = DnsListenerSettings { rate, whoami: Some(name(WHOAMI)), secondaries };
    let server =
        DnsListener::start(name_server.clone(), sockets(), streams, settings).expect("it starts");
    let v4 = server.addresses()[0];
    Served { name_server, server, v4 }
}

pub(crate) struct Served {
    pub(crate) name_server: NameServer,
    pub(crate) server: DnsListener,
    pub(crate) v4: SocketAddr,
}

impl Served {
    /// Its IPv6 address. Without one, the test is reported as skipped.
    pub(crate) fn v6(&self) -> Option<SocketAddr> {
        ipv6_loopback().then(|| self.server.addresses()[1])
    }

    /// Changes the address of `home` through the program's interface. Returns the serial number.
    pub(crate) fn change(&self, address: &str) -> u32 {
        let change =
            ZoneRrSetChange::unconditional(set("home.dyn.example.org", RecordType::A, &[address]));
        let runtime = tokio::runtime::Builder::new_current_thread().build().expect("a runtime");
        runtime.block_on(self.name_server.change(&name(ZONE), vec![change])).expect("it is made")
    }
}

/// A query for a name and type.
pub(crate) fn question(owner: &str, rtype: u16) -> Vec<u8> {
    let mut octets = vec![0x12, 0x34, 0, 0, 0, 1, 0, 0, 0, 0, 0, 0];
    for label in owner.split('.') {
        octets.push(u8::try_from(label.len()).expect("a label"));
        octets.extend(label.bytes());
    }
    octets.push(0);
    octets.extend(rtype.to_be_bytes());
    octets.extend([0, 1]);
    octets
}
