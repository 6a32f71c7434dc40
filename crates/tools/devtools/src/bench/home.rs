//! Measures a home with default settings behind a router that announces nothing: how long visitors
//! keep an old address, and how much traffic the idle daemon causes.

use crate::bench::page::{PageRow, verdict};
use dynflare_source::SOURCES;
use dynflare_testkit::cloudflare::{FakeCloudflare, FakePermissions, FakeRecord, FakeZone};
use dynflare_testkit::folder::Folder;
use dynflare_testkit::harness::TestProcess;
use dynflare_testkit::http_server::TestHttpServer;
use dynflare_testkit::lab::{
    DnsHierarchy, LabBind, LabHost, LabTopology, LabUnbound, NetworkLab, PublicServices,
};
use dynflare_testkit::nameserver::{KEYS, ZONE};
use dynflare_testkit::tls::{CertificateAuthority, CertificateValidity, TestCertificate};
use std::net::IpAddr;
use std::path::Path;
use std::thread::sleep;
use std::time::{Duration, Instant};

pub(super) const ROWS: [&str; 2] = [
    "New address at a visitor's resolver, default settings",
    "Daemon, traffic per month with IPv4 and default settings",
];

const VISITOR_LIMIT: Duration = Duration::from_secs(50);
const TRAFFIC_LIMIT: u64 = 150_000_000;

/// How many homes run side by side, and how often the address of each one changes.
const HOMES: u8 = 16;
const CHANGES: u8 = 6;

/// The default of `audit_interval`, after which everything repeats.
const IDLE_TIME: Duration = Duration::from_secs(60 * 60);
const HOURS_PER_MONTH: u64 = 30 * 24;

/// Further names make the certificate about 4 KB large, like the chain of a real service.
const FILLER_NAMES: usize = 110;

const TOKEN: &str = "cfut_loopbackTokenOfTheTests0123456789abcdefghijklmno";
const API: (&str, &str) = ("api.example.com", "198.51.100.20");

/// Measures both with this program, which takes an hour. Prints the figures.
pub(super) fn measure(program: &Path) -> Result<Vec<PageRow>, String> {
    let runtime =
        tokio::runtime::Runtime::new().map_err(|error| format!("cannot start: {error}"))?;
    std::thread::scope(|threads| {
        let runtime = &runtime;
        let idle = threads.spawn(move || idle_traffic(&Home::new(runtime, program)?));
        let visit =
            |number| threads.spawn(move || visitor_times(&Home::new(runtime, program)?, number));
        let homes: Vec<_> = (0..HOMES).map(visit).collect();

        let mut times = Vec::new();
        for home in homes {
            times.extend(home.join().map_err(|_| "a home has failed")??);
        }
        times.sort();
        let median = times[times.len() / 2];
        println!(
            "visitor: {} changes, median {median:.1?}, {:.1?} to {:.1?}; target {VISITOR_LIMIT:?}: \
             {}",
            times.len(),
            times[0],
            times[times.len() - 1],
            verdict(median <= VISITOR_LIMIT)
        );

        let per_month = idle.join().map_err(|_| "the idle home has failed")?? * HOURS_PER_MONTH;
        println!(
            "idle: {per_month} bytes per month; target {TRAFFIC_LIMIT}: {}",
            verdict(per_month <= TRAFFIC_LIMIT)
        );
        Ok(vec![
            PageRow::new(ROWS[0], format!("{:.0} s", median.as_secs_f64())),
            PageRow::new(ROWS[1], format!("{} MB", per_month / 1_000_000)),
        ])
    })
}

/// The times from a change until a resolver that has the name in its cache returns the new address.
fn visitor_times(home: &Home<'_>, number: u8) -> Result<Vec<Duration>, String> {
    let (name, key) = (format!("home.{ZONE}"), KEYS[0]);
    let variables = [
        format!("RFC2136_SERVER={}", LabBind::V4),
        format!("RFC2136_KEY={}:{}:{}", key.algorithm, key.name, key.secret),
    ];
    let mut resolver = LabUnbound::start(&home.lab);
    home.start(&variables, &[&name]).logs_blocking("created");
    let daemon = home.start(&variables, &["run", &name]);

    let visit = || {
        sleep(Duration::from_millis(500));
        DnsHierarchy::resolve(&home.lab, LabHost::INTERNET, (&name, "A"))
    };
    let mut times = Vec::new();
    for change in 1..=CHANGES {
        // The changes are spread evenly and independently over the daemon's 30 s and the cache's 60
        // s.
        let sample = f64::from(number * CHANGES + change);
        drop(resolver.take());
        resolver = Some(LabUnbound::start(&home.lab).ok_or("Unbound is not installed")?);
        sleep(Duration::from_secs(30).mul_f64((sample * 0.618_034).fract()));

        let change_at =
            Instant::now() + Duration::from_secs(60).mul_f64(sample / f64::from(HOMES * CHANGES));
        while !visit().is_empty() && Instant::now() < change_at {}

        let changed = Instant::now();
        home.lab.set_wan(wan(change));
        while visit() != [wan(change).to_string()] {
            if changed.elapsed() > Duration::from_secs(400) {
                return Err(format!(
                    "the resolver did not return the new address: {}",
                    daemon.log()
                ));
            }
        }
        times.push(changed.elapsed());
    }
    Ok(times)
}

/// The bytes that a daemon with one name at Cloudflare sends and receives in an hour, with all
/// headers.
fn idle_traffic(home: &Home<'_>) -> Result<u64, String> {
    let (name, address) = (format!("home.{ZONE}"), wan(0).to_string());
    let cloudflare = FakeCloudflare::new();
    cloudflare.add_token(TOKEN, FakePermissions::all());
    cloudflare.add_zone(FakeZone::new(ZONE));
    cloudflare.add_record(ZONE, FakeRecord::new("A", &name, &address).ttl(60).comment("dynflare"));
    home.bind.change(&home.lab, &format!("update add {name} 60 A {address}"));

    let listener = home.lab.listen(LabHost::INTERNET, &format!("{}:443", API.1));
    let _api = TestHttpServer::https_on(listener, &home.identity, cloudflare.handler());
    let _resolver = LabUnbound::start(&home.lab).ok_or("Unbound is not installed")?;
    home.lab.hosts(LabHost::HOME, &[API]);

    let file = home.folder.path().join("dynflare.toml");
    let config =
        format!("version = 1\nproviders.cloudflare.base_url = \"https://{}/client/v4\"\n", API.0);
    std::fs::write(&file, config).map_err(|error| error.to_string())?;

    let variables =
        [format!("CLOUDFLARE_API_TOKEN={TOKEN}"), format!("DYNFLARE_CONFIG={}", file.display())];
    let before = home.traffic()?;
    let daemon = home.start(&variables, &["run", &name]);
    sleep(IDLE_TIME);
    let bytes = home.traffic()? - before;

    // A daemon that fails can be quiet, too.
    let status = home.start(&variables, &["status"]).logs_blocking("IPv4");
    if !status.contains(&address) || daemon.log().contains("error") {
        return Err(format!("the daemon was not idle: {status}{}", daemon.log()));
    }
    Ok(bytes)
}

/// Addresses that look public. The lab has no connection to the Internet, so nothing reaches their
/// owners.
fn wan(number: u8) -> IpAddr {
    IpAddr::from([11, 22, 33, 100 + number])
}

/// A home without IPv6, and the servers on its Internet.
struct Home<'r> {
    _services: PublicServices,
    bind: LabBind,
    lab: NetworkLab,
    program: &'r Path,
    folder: Folder,
    authority: CertificateAuthority,
    identity: TestCertificate,
    _inside: tokio::runtime::EnterGuard<'r>,
}

impl<'r> Home<'r> {
    fn new(runtime: &'r tokio::runtime::Runtime, program: &'r Path) -> Result<Self, String> {
        let inside = runtime.enter();
        let lab = NetworkLab::new(LabTopology::Plain)
            .ok_or("cannot create network namespaces on this machine")?;
        lab.set_wan(wan(0));
        lab.ip(LabHost::HOME, "route del ::/0\naddr flush dev lan0 to ::/0");
        lab.resolver(LabHost::HOME, LabBind::RESOLVER);

        let bind = LabBind::start(&lab).ok_or("BIND is not installed")?;
        bind.change(
            &lab,
            &format!("update delete ns1.{ZONE} A\nupdate add ns1.{ZONE} 3600 A {}", LabBind::V4),
        );

        let fillers: Vec<String> =
            (0..FILLER_NAMES).map(|number| format!("filler-{number}.example.com")).collect();
        let hosts =
            SOURCES.iter().filter_map(|source| source.v4?.split('/').nth(2)?.rsplit('#').next());
        let names: Vec<&str> =
            hosts.chain([API.0]).chain(fillers.iter().map(String::as_str)).collect();
        let authority = CertificateAuthority::new();
        let identity = authority.issue(&names, CertificateValidity::Current);

        let folder = Folder::new();
        let services = PublicServices::start(&lab, &identity);
        Ok(Self {
            _services: services,
            bind,
            lab,
            program,
            folder,
            authority,
            identity,
            _inside: inside,
        })
    }

    fn start(&self, variables: &[String], arguments: &[&str]) -> TestProcess {
        let own = [
            format!("DYNFLARE_STATE_DIR={}", self.folder.path().display()),
            format!("DYNFLARE_CA_FILE={}", self.authority.file().display()),
            self.program.display().to_string(),
        ];
        let words =
            variables.iter().chain(&own).map(String::as_str).chain(arguments.iter().copied());
        self.lab
            .spawn_in(LabHost::HOME, &["env", "-i"].into_iter().chain(words).collect::<Vec<_>>())
    }

    /// The bytes that have passed the machine's interface.
    fn traffic(&self) -> Result<u64, String> {
        let output =
            self.lab.run_in(LabHost::HOME, &["ip", "-json", "-stats", "link", "show", "lan0"]);
        let links: serde_json::Value =
            serde_json::from_str(&output.stdout).map_err(|error| error.to_string())?;
        let bytes = ["rx", "tx"].map(|direction| links[0]["stats64"][direction]["bytes"].as_u64());
        bytes
            .into_iter()
            .sum::<Option<u64>>()
            .ok_or_else(|| "the interface has no counters".to_owned())
    }
}
