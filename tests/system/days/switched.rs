//! A container with another client's variables, and with Dynflare's built-in IP lookup services.
//!
//! Such a container only speaks TLS with the real hostnames, so the servers are the asynchronous
//! ones. They run on the test's thread, and are at rest when they cause no more packets.

use super::clock::{ClockLibrary, HOUR, MINUTE, SteppedProcess, Time};
use crate::advice::assert_no_file_syntax;
use crate::support::lab::TOKEN;
use crate::support::program::dynflare;
use dynflare_source::SOURCES;
use dynflare_testkit::cloudflare::{FakeCloudflare, FakePermissions, FakeRecord, FakeZone};
use dynflare_testkit::folder::Folder;
use dynflare_testkit::http_server::{TestHttpServer, handler, reply};
use dynflare_testkit::lab::{LabHost, LabTopology, NetworkLab, PacketAction, PublicServices};
use dynflare_testkit::tls::{CertificateAuthority, CertificateValidity};
use std::fs::{self, File};
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use tokio::runtime::{Builder, Runtime};

const API: (&str, &str) = ("api.cloudflare.com", "198.51.100.20");
const MONITOR: &str = "198.51.100.30";
const CLOUDFLARE_LOOKUPS: &str = "198.51.100.80";
/// The address of all other IP lookup services. Nothing listens there.
const OTHER_LOOKUPS: &str = "198.51.100.90";

const NAME: &str = "home.example.org";
const ADDRESSES: [&str; 2] = ["11.22.33.44", "2a00:1:2:3::50"];
const FAVONIA: [(&str, &str); 2] = [("CLOUDFLARE_API_TOKEN", TOKEN), ("DOMAINS", NAME)];

/// Counts the packets that leave the home, except those for Cloudflare's API and the monitor.
const COUNTERS: &str = "table inet lookups {
    counter cloudflare {}
    counter others {}
    chain output {
        type filter hook output priority 0
        meta l4proto != { tcp, udp } accept
        ip daddr { 127.0.0.0/8, 192.168.77.0/24, 224.0.0.0/4, 198.51.100.20, 198.51.100.30 } accept
        ip6 daddr != 2000::/3 accept
        ip daddr { 198.51.100.80, 1.1.1.1 } counter name cloudflare accept
        ip6 daddr { 2001:db8:cafe::80, 2606:4700:4700::1111 } counter name cloudflare accept
        counter name others
    }
}";

struct SwitchedHome {
    now: Time,
    /// The time of each ping.
    pings: Vec<Time>,
    ping_count: Arc<AtomicUsize>,
    cloudflare: FakeCloudflare,
    folder: Folder,
    authority: CertificateAuthority,
    clock: ClockLibrary,
    _servers: (PublicServices, [TestHttpServer; 2]),
    runtime: Runtime,
    lab: NetworkLab,
}

/// The hostnames of all built-in services, each with its addresses in the lab.
fn lookup_hosts() -> Vec<(&'static str, &'static str)> {
    let mut hosts = vec![API];
    for source in SOURCES {
        for url in [source.v4, source.v6].into_iter().flatten() {
            let server = url.split('/').nth(2).unwrap_or(url);
            let name = server.rsplit('#').next().and_then(|name| name.split(':').next());
            let Some(name) = name.filter(|name| name.ends_with(char::is_alphabetic)) else {
                continue;
            };

            if source.operator != "cloudflare" {
                hosts.push((name, OTHER_LOOKUPS));
            } else if name != API.0 {
                hosts.extend([(name, CLOUDFLARE_LOOKUPS), (name, "2001:db8:cafe::80")]);
            }
        }
    }
    hosts
}

impl SwitchedHome {
    /// A home whose records are up to date.
    fn new() -> Option<Self> {
        let lab = NetworkLab::new(LabTopology::Plain)?;
        let clock = ClockLibrary::new()?;
        let hosts = lookup_hosts();
        lab.hosts(LabHost::HOME, &hosts);
        lab.resolver(LabHost::HOME, "127.0.0.1");
        lab.nft(LabHost::HOME, COUNTERS);

        let cloudflare = FakeCloudflare::new();
        cloudflare.add_token(TOKEN, FakePermissions::all());
        cloudflare.add_zone(FakeZone::new("example.org"));
        for (rtype, address) in ["A", "AAAA"].into_iter().zip(ADDRESSES) {
            lab.set_wan(address.parse().expect("an address"));
            cloudflare.add_record("example.org", FakeRecord::new(rtype, NAME, address));
        }

        let authority = CertificateAuthority::new();
        let names: Vec<&str> = hosts.iter().map(|(name, _)| *name).collect();
        let identity = authority.issue(&names, CertificateValidity::Current);
        let ping_count = Arc::<AtomicUsize>::default();
        let count = Arc::clone(&ping_count);
        let count_ping = handler(move |_| {
            count.fetch_add(1, Ordering::Relaxed);
            async { reply(200, "{\"ok\":true}") }
        });

        let runtime = Builder::new_current_thread().enable_all().build().expect("a runtime");
        let servers = runtime.block_on(async {
            let listen =
                |address: &str, port| lab.listen(LabHost::INTERNET, &format!("{address}:{port}"));
            let api = TestHttpServer::https_on(listen(API.1, 443), &identity, cloudflare.handler());
            let monitor = TestHttpServer::http_on(listen(MONITOR, 80), count_ping);
            (PublicServices::start(&lab, &identity), [api, monitor])
        });

        Some(Self {
            now: 0,
            pings: Vec::new(),
            ping_count,
            cloudflare,
            folder: Folder::new(),
            authority,
            clock,
            _servers: servers,
            runtime,
            lab,
        })
    }

    /// Starts a new container, which has a new volume.
    fn start(&mut self, client: &[(&str, &str)], more: &[(&str, &str)]) -> SteppedProcess {
        self.folder = Folder::new();
        let log = File::create(self.folder.path().join("log")).expect("an own folder");

        let command = dynflare(["run"])
            .envs(&self.clock.variables(self.now, 1))
            .env("DYNFLARE_IN_CONTAINER", "true")
            .env("DYNFLARE_STATE_DIR", self.folder.path().join("state"))
            .env("XDG_CONFIG_HOME", self.folder.path())
            .env("SSL_CERT_FILE", self.authority.file())
            .env("DYNFLARE_CONFIRM", "false")
            .envs(client)
            .envs(more);
        let mut command = command.behind(self.lab.wrapper(LabHost::HOME)).into_command();
        command.stdout(log.try_clone().expect("an open file")).stderr(log);
        SteppedProcess::start(command)
    }

    /// Lets this time pass. Returns whether the process still runs.
    fn wait(&mut self, process: &mut SteppedProcess, duration: Time) -> bool {
        let Self { now, pings, ping_count, runtime, lab, .. } = self;
        let end = *now + duration;

        lab.enter(LabHost::HOME, || {
            let mut packets = String::new();
            let mut serve = || {
                runtime.block_on(async {
                    for _ in 0..20 {
                        tokio::task::yield_now().await;
                    }
                });
                let counters = fs::read_to_string("/proc/thread-self/net/dev").expect("Linux");
                std::mem::replace(&mut packets, counters) != packets
            };

            while *now < end {
                let Some(next_timer) = process.work(*now, &mut serve) else { return false };
                pings.resize(ping_count.load(Ordering::Relaxed), *now);
                *now = next_timer.min(end);
            }
            true
        })
    }

    fn log(&self) -> String {
        let log = fs::read_to_string(self.folder.path().join("log")).expect("the file was created");
        assert_no_file_syntax(&log);
        log
    }

    /// Whether any packet has gone to the IP lookup services of `cloudflare`, or to `others`.
    fn has_asked(&self, operators: &str) -> bool {
        let command = ["nft", "list", "counter", "inet", "lookups", operators];
        !self.lab.run_in(LabHost::HOME, &command).exits(0).stdout.contains("packets 0 ")
    }

    fn ipv4_record(&self) -> Vec<String> {
        self.cloudflare.contents("example.org", NAME, "A")
    }
}

#[test]
fn a_day_with_favonias_settings_only_involves_cloudflare_and_has_no_late_ping() {
    let Some(mut home) = SwitchedHome::new() else { return };
    let monitor = format!("http://{MONITOR}/api/push/id");
    let mut daemon =
        home.start(&FAVONIA, &[("UPDATE_CRON", "@every 5m"), ("UPTIMEKUMA", &monitor)]);

    assert!(home.wait(&mut daemon, 12 * HOUR), "{}", home.log());
    home.lab.set_wan([11, 22, 33, 45].into());
    assert!(home.wait(&mut daemon, MINUTE), "{}", home.log());
    assert_eq!(home.ipv4_record(), ["11.22.33.45"], "{}", home.log());
    assert!(home.wait(&mut daemon, 12 * HOUR), "{}", home.log());

    let log = home.log();
    assert!(home.has_asked("cloudflare") && !home.has_asked("others"), "{log}");
    assert!(log.lines().next().is_some_and(|line| line.contains("DYNFLARE_PRIVACY=open")), "{log}");
    assert!(!log.contains("single source determines") && !log.contains("warning"), "{log}");

    let longest_gap = home.pings.array_windows::<2>().map(|[ping, next]| next - ping).max();
    assert!(home.pings.len() >= 288 && longest_gap <= Some(5 * MINUTE), "{:?}", home.pings);
}

#[test]
fn a_single_run_with_favonias_settings_only_prints_something_with_a_change() {
    let Some(mut home) = SwitchedHome::new() else { return };
    let run_once = |home: &mut SwitchedHome, more: &[(&str, &str)]| {
        let mut process = home.start(&FAVONIA, &[&[("UPDATE_CRON", "@once")], more].concat());
        assert!(!home.wait(&mut process, MINUTE), "{}", home.log());
        (process.exit_status().success(), home.log())
    };

    assert_eq!(run_once(&mut home, &[]), (true, String::new()));
    assert_eq!(run_once(&mut home, &[("PROXIED", "true"), ("QUIET", "1")]), (true, String::new()));

    home.lab.set_wan([11, 22, 33, 45].into());
    let (has_succeeded, log) = run_once(&mut home, &[]);
    assert!(has_succeeded && log.contains("only Cloudflare learns"), "{log}");
    assert_eq!(home.ipv4_record(), ["11.22.33.45"]);

    // Cloudflare's lookups fail, and still nobody else is asked until the user follows the hint.
    let lookups = format!("ip daddr {{ {CLOUDFLARE_LOOKUPS}, 1.1.1.1 }}");
    home.lab.block(LabHost::HOME, &lookups, PacketAction::Drop);
    let (has_succeeded, log) = run_once(&mut home, &[("IP6_PROVIDER", "none")]);
    assert!(!has_succeeded && log.contains("set `DYNFLARE_PRIVACY=open`"), "{log}");
    assert!(!log.contains("`pool`") && !home.has_asked("others"), "{log}");

    run_once(&mut home, &[("IP6_PROVIDER", "none"), ("DYNFLARE_PRIVACY", "open")]);
    assert!(home.has_asked("others"), "{}", home.log());
}

#[test]
fn on_a_bad_day_no_hint_has_the_syntax_of_the_file() {
    let records = [("CLOUDFLARE_API_TOKEN", TOKEN), ("RECORDS", NAME)];
    let oznu = [("API_KEY", TOKEN), ("ZONE", "example.org"), ("SUBDOMAIN", "home")];

    for client in [&records[..], &FAVONIA, &oznu] {
        let Some(mut home) = SwitchedHome::new() else { return };
        let settings =
            [("DYNFLARE_PRIVACY", "provider-only"), ("DYNFLARE_MAX_CHANGES_PER_HOUR", "1")];
        let mut daemon = home.start(client, &settings);
        let mut wait_for_hint = |home: &mut SwitchedHome, hint: &str| {
            assert!(home.wait(&mut daemon, 25 * MINUTE), "{}", home.log());
            assert!(home.log().contains(hint), "{}", home.log());
        };

        wait_for_hint(&mut home, "first check");
        home.lab.set_wan([11, 22, 33, 45].into());
        wait_for_hint(&mut home, "-> 11.22.33.45");
        home.lab.set_wan([11, 22, 33, 46].into());
        wait_for_hint(&mut home, "DYNFLARE_MAX_CHANGES_PER_HOUR");

        home.cloudflare.remove_token(TOKEN);
        wait_for_hint(&mut home, "Dynflare reads the token from");

        let lookups = format!("ip daddr {{ {CLOUDFLARE_LOOKUPS}, 1.1.1.1 }}");
        home.lab.block(LabHost::HOME, &lookups, PacketAction::Drop);
        wait_for_hint(&mut home, "set `DYNFLARE_PRIVACY=open`");
    }
}

#[test]
fn with_an_interface_as_the_source_no_lookup_service_is_asked() {
    let Some(mut home) = SwitchedHome::new() else { return };
    let oznu = [("API_KEY", TOKEN), ("ZONE", "example.org"), ("SUBDOMAIN", "home")];

    let mut daemon = home.start(&oznu, &[("INTERFACE", "lan0")]);
    assert!(home.wait(&mut daemon, 2 * HOUR), "{}", home.log());

    assert_eq!(home.ipv4_record(), ["192.168.77.50"], "{}", home.log());
    assert!(!home.has_asked("cloudflare") && !home.has_asked("others"), "{}", home.log());
}
