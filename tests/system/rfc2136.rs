//! The RFC 2136 adapter with BIND, Knot and PowerDNS, over UDP and TCP, IPv4 and IPv6.
//!
//! Each test runs with every installed server, and usually with all combinations of transport and
//! address family.

use dynflare_core::fault::Fault;
use dynflare_core::name::DomainName;
use dynflare_core::plan::RrSetReplacement;
use dynflare_core::record::{RecordType, RrSet, RrSetKey};
use dynflare_net::secret::Secret;
use dynflare_net::{Network, NetworkSettings};
use dynflare_provider::rfc2136::Rfc2136;
use dynflare_provider::rfc2136::settings::{Rfc2136Settings, Rfc2136Transport, TsigKey};
use dynflare_provider::{ProviderZone, RrSetAdapter};
use dynflare_testkit::nameserver::{self, KEYS, NameServerKind, TestNameServer};
use std::net::SocketAddr;

mod change;
mod locate;
mod race;
mod refusal;
mod tls_and_proxy;
mod untrusted_responses;

/// A server with one transport and address family.
struct TestCase<'s> {
    server: &'s TestNameServer,
    adapter: Rfc2136,
    /// A label that only this test uses.
    label: String,
}

impl TestCase<'_> {
    fn name(&self, prefix: &str) -> String {
        format!("{prefix}{}.example.org", self.label)
    }

    async fn get(&self, name: &str, rtype: RecordType) -> Result<RrSet, Fault> {
        RrSetAdapter::get(&self.adapter, &zone("example.org"), &key(name, rtype)).await
    }

    /// Reads the RRset and replaces it with `values`.
    async fn set(&self, name: &str, rtype: RecordType, values: &[&str]) -> Result<(), Fault> {
        let expect = self.get(name, rtype).await?;
        self.replace(expect, values).await
    }

    async fn replace(&self, expect: RrSet, values: &[&str]) -> Result<(), Fault> {
        let step = RrSetReplacement {
            expect,
            values: values.iter().map(ToString::to_string).collect(),
            ttl: 60,
        };
        RrSetAdapter::replace(&self.adapter, &zone("example.org"), &step).await
    }
}

/// Runs a test with every server over UDP and TCP, IPv4 and IPv6. The keys alternate, so that each
/// algorithm is used.
async fn every_transport(test: impl AsyncFn(&TestCase<'_>)) {
    for server in NameServerKind::ALL.into_iter().filter_map(TestNameServer::start) {
        let cases = [
            (server.v4(), Rfc2136Transport::Udp),
            (server.v6(), Rfc2136Transport::Udp),
            (server.v4(), Rfc2136Transport::Tcp),
            (server.v6(), Rfc2136Transport::Tcp),
            (server.v4(), Rfc2136Transport::Auto),
        ];
        for (number, (address, transport)) in cases.into_iter().enumerate() {
            let adapter = adapter(address, transport, Some(KEYS[number % KEYS.len()]));
            test(&TestCase { server: &server, adapter, label: format!("way{number}") }).await;
        }
    }
}

/// Runs a test once with every server.
async fn every_server(test: impl AsyncFn(&TestCase<'_>)) {
    for server in NameServerKind::ALL.into_iter().filter_map(TestNameServer::start) {
        let adapter = adapter(server.v4(), Rfc2136Transport::Auto, Some(KEYS[0]));
        test(&TestCase { server: &server, adapter, label: "home".into() }).await;
    }
}

fn adapter(
    address: SocketAddr,
    transport: Rfc2136Transport,
    key: Option<nameserver::TestTsigKey>,
) -> Rfc2136 {
    let key = key.map(|key| TsigKey {
        name: key.name.into(),
        algorithm: key.algorithm.parse().expect("a supported algorithm"),
        secret: Secret::new(key.secret),
    });
    let settings = Rfc2136Settings { server: address.to_string(), key, transport };
    Rfc2136::new(settings, &Network::new(NetworkSettings::default())).expect("valid settings")
}

fn name(text: &str) -> DomainName {
    DomainName::parse(text).expect("a name")
}

fn zone(text: &str) -> ProviderZone {
    ProviderZone { name: name(text), id: text.into() }
}

fn key(text: &str, rtype: RecordType) -> RrSetKey {
    RrSetKey { name: name(text), rtype }
}

fn set(text: &str, rtype: RecordType, values: &[&str]) -> RrSet {
    let ttl = (!values.is_empty()).then_some(60);
    RrSet { key: key(text, rtype), ttl, values: values.iter().map(ToString::to_string).collect() }
}
