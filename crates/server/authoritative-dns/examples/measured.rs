//! Runs the name server alone, for measurements: `measured ADDRESS NAMES [STORE]`.
//!
//! It serves `dyn.example.org` with this number of names, starting at `h0`, each with one address,
//! and accepts updates signed with the key `k256`. Without a store, changes are only kept in
//! memory. It runs until it is killed.

use dynflare_authoritative_dns::net::{
    DnsListener, DnsListenerSettings, ResponseRateLimits, TcpLimits, bind,
};
use dynflare_authoritative_dns::{
    DnsUpdateGrant, KeySettings, NameMatcher, NameServer, NameServerSettings, ServedZoneSettings,
    StorageLocation, TsigAlgorithm, TsigHmacKey,
};
use dynflare_core::name::DomainName;
use dynflare_core::record::{RecordType, RrSet, RrSetKey};
use std::error::Error;

/// In base64: `MDEyMzQ1Njc4OTAxMjM0NTY3ODkwMTIzNDU2Nzg5MDE=`.
const SECRET: &[u8] = b"01234567890123456789012345678901";

fn main() -> Result<(), Box<dyn Error>> {
    let mut arguments = std::env::args().skip(1);
    let mut next = || arguments.next().ok_or("measured ADDRESS NAMES [STORE]");
    let address = next()?.parse()?;
    let count: u32 = next()?.parse()?;
    let store = next().map_or(StorageLocation::Memory, |path| StorageLocation::File(path.into()));
    let name = DomainName::parse("dyn.example.org")?;
    let mut zone = ServedZoneSettings::new(name.clone(), DomainName::parse("ns1.dyn.example.org")?);
    let set = |owner: DomainName, address: String| RrSet {
        key: RrSetKey { name: owner, rtype: RecordType::A },
        ttl: Some(60),
        values: vec![address],
    };
    zone.fixed = vec![set(DomainName::parse("ns1.dyn.example.org")?, "127.0.0.1".to_owned())];
    for number in 0..count {
        let owner = DomainName::parse(&format!("h{number}.dyn.example.org"))?;
        zone.initial.push(set(owner, format!("203.0.{}.{}", number % 113, number % 250 + 1)));
    }
    let key = TsigHmacKey::new(DomainName::parse("k256")?, TsigAlgorithm::Sha256, SECRET)
        .ok_or("no secret")?;
    let keys = vec![KeySettings {
        key,
        grants: vec![DnsUpdateGrant { names: NameMatcher::Within(name), types: None }],
    }];
    let server = NameServer::open(NameServerSettings { zones: vec![zone], keys, store })?;
    // The default settings: the rate limiter is active, but exempts loopback addresses.
    let settings = DnsListenerSettings {
        rate: Some(ResponseRateLimits::default()),
        whoami: Some(DomainName::parse("whoami.dyn.example.org")?),
        secondaries: Vec::new(),
    };
    let _server = DnsListener::start(server, bind(address)?, TcpLimits::default(), settings)?;
    loop {
        std::thread::park();
    }
}
