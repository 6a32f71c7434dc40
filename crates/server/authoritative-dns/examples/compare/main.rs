//! `cargo xtask dns compare`: sends the same queries and random updates to this name server and to
//! BIND, prints every difference, and explains the intended ones. Fails if there are others.
#![expect(
    clippy::print_stdout,
    clippy::print_stderr,
    reason = "a command-line tool for developers"
)]

mod client;
mod queries;
mod updates;

pub(crate) use client::{Answer, DnsServerClient};
use dynflare_authoritative_dns::net::{DnsListener, DnsListenerSettings, TcpLimits, bind};
use dynflare_authoritative_dns::{
    DnsUpdateGrant, KeySettings, NameMatcher, NameServer, NameServerSettings, ServedZoneSettings,
    Soa, StorageLocation, TransferPermission, TsigAlgorithm, TsigHmacKey,
};
use dynflare_core::name::DomainName;
use dynflare_core::record::{RecordType, RrSet, RrSetKey};
use dynflare_testkit::nameserver::{KEYS, NameServerKind, SUBZONE, TestNameServer, ZONE};
use std::collections::BTreeMap;
use std::process::ExitCode;

/// The decoded secret of the first of [`KEYS`].
const SECRET: &[u8] = b"01234567890123456789012345678901";

/// The two servers. Both have the same zones.
struct Servers {
    dynflare: DnsServerClient,
    bind: DnsServerClient,
}

/// Differences between the servers.
#[derive(Default)]
struct Report {
    /// How many answers were compared.
    compared: usize,
    /// The number of differences for each explanation.
    intended: BTreeMap<&'static str, usize>,
    /// Descriptions of all others.
    unexplained: Vec<String>,
}

impl Report {
    fn note(&mut self, question: &str, answers: [&Answer; 2], explanation: Option<&'static str>) {
        if let Some(explanation) = explanation {
            *self.intended.entry(explanation).or_default() += 1;
        } else {
            let [dynflare, bind] = answers;
            self.unexplained
                .push(format!("{question}\n  Dynflare: {dynflare}\n  BIND:     {bind}"));
        }
    }

    fn print(&self) {
        println!("{} answers compared", self.compared);
        for (explanation, count) in &self.intended {
            println!("{count:6} intended differences: {explanation}");
        }
        for difference in &self.unexplained {
            println!("\nunexplained: {difference}");
        }
        println!("\n{} unexplained differences", self.unexplained.len());
    }
}

fn main() -> ExitCode {
    let Some(bind) = TestNameServer::start(NameServerKind::Bind) else {
        eprintln!("BIND is not installed (apt-get install bind9 bind9-dnsutils)");
        return ExitCode::FAILURE;
    };
    let dynflare = start();
    let servers = Servers {
        dynflare: DnsServerClient::new(dynflare.addresses()[0]),
        bind: DnsServerClient::new(bind.v4()),
    };
    let mut report = Report::default();
    updates::fill(&servers);
    queries::compare(&servers, &mut report);
    if updates::compare(&servers, &mut report) {
        // Once more, with random contents.
        queries::compare(&servers, &mut report);
    } else {
        let log = bind.log();
        let last: Vec<&str> =
            log.lines().rev().filter(|line| line.contains("updat")).take(5).collect();
        println!(
            "the last messages of BIND about updates, the newest first:\n{}\n",
            last.join("\n")
        );
    }
    report.print();
    if report.unexplained.is_empty() { ExitCode::SUCCESS } else { ExitCode::FAILURE }
}

fn name(text: &str) -> DomainName {
    DomainName::parse(text).expect("a name")
}

/// A zone with the same records as in the zone file of BIND.
fn zone(zone: &str) -> ServedZoneSettings {
    let host = format!("ns1.{zone}");
    let settings = ServedZoneSettings::new(name(zone), name(&host));
    let address = RrSet {
        key: RrSetKey { name: name(&host), rtype: RecordType::A },
        ttl: Some(3600),
        values: vec!["127.0.0.1".to_owned()],
    };
    ServedZoneSettings {
        soa: Soa {
            refresh: 3600,
            retry: 600,
            expire: 86_400,
            minimum: 60,
            ttl: 3600,
            ..settings.soa
        },
        fixed: vec![address],
        first_serial: Some(1),
        transfer: vec![TransferPermission { key: None, from: "127.0.0.0/8".parse().ok() }],
        ..settings
    }
}

/// Starts the name server with a key that can change everything.
fn start() -> DnsListener {
    let key =
        TsigHmacKey::new(name(KEYS[0].name), TsigAlgorithm::Sha256, SECRET).expect("a secret");
    let grant = DnsUpdateGrant {
        names: NameMatcher::Within(name(ZONE)),
        types: Some((1..=u16::MAX).collect()),
    };
    let settings = NameServerSettings {
        zones: vec![zone(ZONE), zone(SUBZONE)],
        keys: vec![KeySettings { key, grants: vec![grant] }],
        store: StorageLocation::Memory,
    };
    let server = NameServer::open(settings).expect("the settings are valid");
    let sockets =
        bind("127.0.0.1:0".parse().expect("an address")).expect("loopback has free ports");
    DnsListener::start(server, sockets, TcpLimits::default(), DnsListenerSettings::default())
        .expect("the server starts")
}
