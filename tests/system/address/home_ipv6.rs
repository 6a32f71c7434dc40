//! IPv6 at home, from the advertisement of a real router to the published record.
//!
//! The daemon has no schedule: it only reacts to changes that the kernel reports.

use crate::daemon::networks::{DaemonNetwork, PROVIDER, SOURCES, TOKEN, v4, v6};
use crate::support::program::dynflare;
use dynflare_testkit::cloudflare::FakeRecord;
use dynflare_testkit::harness::{TestProcess, wait_for_blocking};
use dynflare_testkit::http_server::TestHttpServer;
use dynflare_testkit::lab::{LabHost, echo};
use dynflare_testkit::requirements::installed;
use std::sync::atomic::{AtomicU32, Ordering};
use std::time::{Duration, Instant};

/// The first half of the addresses at home, before and after the prefix changes.
const OLD: &str = "2001:db8:1:100";
const NEW: &str = "2001:db8:1:200";

/// The second half of the stable addresses at home. It follows from the hardware address (RFC 4291,
/// appendix A).
const STABLE: &str = "0:ff:fe00:50";

/// Prepares the home machine: all of its IPv6 addresses and routes come from advertisements, and it
/// has temporary addresses, too.
const HOME: &str =
    "cd /proc/sys/net/ipv6/conf/lan0 && echo 1 > accept_ra && echo 2 > use_tempaddr &&
    ip link set lan0 down && ip link set lan0 address 02:00:00:00:00:50 && ip link set lan0 up &&
    ip route add default via 192.168.77.1";

/// A second router in the home network.
const SECOND: LabHost = LabHost("second");

/// A home network and a provider.
struct Ipv6Home {
    world: DaemonNetwork,
}

/// The number of routers that were started.
static STARTS: AtomicU32 = AtomicU32::new(0);

impl Ipv6Home {
    fn new() -> Option<Self> {
        if !installed(&["radvd"]) {
            return None;
        }
        let world = DaemonNetwork::new()?;
        world.lab.run_in(LabHost::HOME, &["sh", "-c", HOME]).exits(0);
        Some(Self { world })
    }

    /// Starts a router that advertises prefixes with these preferred lifetimes in seconds. Dropping
    /// it is a power failure: it cannot withdraw anything.
    fn advertise(&self, host: LabHost, prefixes: &[(&str, u32)]) -> TestProcess {
        // A part of the previous radvd may still lock its file for a moment.
        let start = STARTS.fetch_add(1, Ordering::Relaxed);
        let file = |name: &str| {
            self.world
                .folder
                .path()
                .join(format!("{}-{start}-{name}", host.0))
                .display()
                .to_string()
        };
        let (config, pid) = (file("radvd.conf"), file("radvd.pid"));
        let prefix = |(prefix, preferred): &(&str, u32)| {
            format!(
                "prefix {prefix}::/64 {{ AdvValidLifetime 7200; AdvPreferredLifetime {preferred}; \
                 }};\n"
            )
        };
        let text = format!(
            "interface lan0 {{ AdvSendAdvert on; MinRtrAdvInterval 3; MaxRtrAdvInterval 4;\n\
             AdvDefaultLifetime 1800;\n{}}};\n",
            prefixes.iter().map(prefix).collect::<String>()
        );
        std::fs::write(&config, text).expect("the file can be written");
        self.world.lab.spawn_in(host, &["radvd", "-n", "-m", "stderr", "-C", &config, "-p", &pid])
    }

    /// Starts the daemon.
    fn run(&self) -> TestProcess {
        let text = format!(
            "version = 1\n\
             records = [\"cloudflare:example.com:AAAA:home\"]\n\
             update_unlisted = true\n\
             pool = [\"interface\"]\n\
             quorum = 1\n\
             allow = [\"2001:db8::/32\"]\n\
             schedule = \"on events only\"\n\
             confirm = false\n\
             router_events = \"off\"\n\
             state_dir = \"{}\"\n\
             [providers.cloudflare]\n\
             base_url = \"http://{}/client/v4\"\n\
             token = \"{TOKEN}\"\n",
            self.world.folder.path().join("state").display(),
            v4(PROVIDER),
        );
        self.world.run_with(LabHost::HOME, &text)
    }

    fn published(&self) -> Vec<String> {
        self.world.fake.contents("example.com", "home.example.com", "AAAA")
    }

    /// Waits until the record contains an address that starts with this text, and returns it.
    #[track_caller]
    fn wait_until_published(&self, start: &str) -> String {
        let is_wanted =
            |published: &Vec<String>| published.len() == 1 && published[0].starts_with(start);
        wait_for_blocking(|| self.published(), is_wanted).remove(0)
    }

    /// The addresses of the home machine, as shown by `ip`.
    fn addresses(&self) -> String {
        self.world.lab.run_in(LabHost::HOME, &["ip", "-6", "address"]).text()
    }

    /// Waits until the home machine can use an address that begins with this text.
    #[track_caller]
    fn wait_until_usable(&self, start: &str) {
        let is_usable = |line: &str| line.contains(start) && !line.contains("tentative");
        wait_for_blocking(|| self.addresses(), |addresses| addresses.lines().any(is_usable));
    }

    /// Waits until advertisements have renewed this address several times.
    #[track_caller]
    fn wait_for_renewals(&self, address: &str, count: u32) {
        let monitor = self.world.lab.spawn_in(LabHost::HOME, &["ip", "-6", "monitor", "address"]);
        for _ in 0..count {
            monitor.logs_blocking(address);
        }
    }
}

#[dynflare_testkit::test(multi_thread)]
async fn publishes_the_stable_address_once_although_advertisements_renew_it() {
    let Some(home) = Ipv6Home::new() else { return };
    let _router = home.advertise(LabHost::ROUTER, &[(OLD, 3600)]);
    let daemon = home.run();
    let stable = format!("{OLD}:{STABLE}");
    home.wait_until_published(&stable);
    home.wait_for_renewals(&stable, 3);
    let addresses = home.addresses();
    assert!(addresses.contains("temporary"), "{addresses}");
    assert_eq!(home.published(), [stable]);
    assert_eq!(home.world.fake.writes().len(), 1, "{}", daemon.log());
}

#[dynflare_testkit::test(multi_thread)]
async fn publishes_the_stable_address_although_services_see_the_temporary_one() {
    let Some(home) = Ipv6Home::new() else { return };
    let world = &home.world;
    let _router = home.advertise(LabHost::ROUTER, &[(OLD, 3600)]);
    let stable = format!("{OLD}:{STABLE}");
    home.wait_until_usable(&stable);
    home.wait_until_usable("temporary");
    let hosts = SOURCES.map(|source| format!("[{}]", v6(source)));
    let services = hosts
        .each_ref()
        .map(|host| echo(world.lab.listen(LabHost::INTERNET, &format!("{host}:80"))));
    let config = world.config(hosts.each_ref().map(String::as_str), &v4(PROVIDER));
    let config = config.replace(":A:", ":AAAA:").replace("192.0.2.0/24", "2001:db8::/32");

    let daemon = world.run_with(LabHost::HOME, &format!("sentinel = \"10s\"\n{config}"));
    daemon.logs_blocking(&format!("created {stable}"));
    let record_requests =
        || world.fake.log().iter().filter(|request| !request.path.contains("/verify")).count();
    let requests = record_requests();

    // The sentinel sees the temporary address. If it took that for a change, a check would read the
    // record before the sentinel asks again.
    let questions = || services.iter().map(TestHttpServer::connection_count).sum::<usize>();
    for _ in 0..2 {
        let before = questions();
        wait_for_blocking(questions, |count| *count != before);
    }
    assert_eq!(record_requests(), requests, "the sentinel has started a check: {}", daemon.log());
    drop(daemon);

    let output = world.command(&["detect"], &config, 0);
    assert!(output.contains(&format!("IPv6: {stable} (3 services agree)")), "{output}");
    let output = world.command(&["doctor", "-v"], &config, 0);
    assert!(output.contains(&format!("the permanent address {stable} is published")), "{output}");

    // Another address of the same network could be that of another machine, so nothing follows.
    world.fake.add_record("example.com", FakeRecord::new("AAAA", "nas.example.com", &stable));
    let config = format!("update_unlisted = true\n{config}");
    world.command(&["update"], &config, 0);
    world.command(&["update"], &format!("temporary_ipv6 = true\n{config}"), 0);
    assert_eq!(world.fake.contents("example.com", "nas.example.com", "AAAA"), [stable]);
    let temporary = format!("{}/64 scope global temporary", home.published().concat());
    assert!(home.addresses().contains(&temporary), "{temporary}: {}", home.addresses());
}

#[dynflare_testkit::test(multi_thread)]
async fn publishes_the_new_address_when_the_router_deprecates_the_old_prefix() {
    let Some(home) = Ipv6Home::new() else { return };
    let router = home.advertise(LabHost::ROUTER, &[(OLD, 3600)]);
    let daemon = home.run();
    let old = home.wait_until_published(&format!("{OLD}:{STABLE}"));
    let fake = &home.world.fake;
    fake.add_record("example.com", FakeRecord::new("AAAA", "unlisted.example.com", &old));
    drop(router);

    let _router = home.advertise(LabHost::ROUTER, &[(OLD, 0), (NEW, 3600)]);
    let new = [home.wait_until_published(&format!("{NEW}:{STABLE}"))];
    let unlisted = || fake.contents("example.com", "unlisted.example.com", "AAAA");
    wait_for_blocking(unlisted, |values| *values == new);
    assert_eq!(fake.writes().len(), 3, "{}", daemon.log());
}

#[dynflare_testkit::test(multi_thread)]
async fn publishes_the_new_address_after_the_router_has_forgotten_the_old_prefix() {
    let Some(home) = Ipv6Home::new() else { return };
    let router = home.advertise(LabHost::ROUTER, &[(OLD, 3600)]);
    let _daemon = home.run();
    let old = home.wait_until_published(&format!("{OLD}:{STABLE}"));
    drop(router);
    let _router = home.advertise(LabHost::ROUTER, &[(NEW, 1800)]);
    home.wait_until_published(&format!("{NEW}:{STABLE}"));
    assert!(
        !home.addresses().contains("deprecated"),
        "the old address is still valid: {}",
        home.addresses()
    );
    let arguments =
        ["detect", "-v", "--quorum", "1", "--allow", "2001:db8::/32", "-s", "interface"];
    let output = home.world.lab.run(LabHost::HOME, dynflare(arguments)).text();
    assert!(
        output.contains(&format!("{old} skipped: the router no longer advertises its prefix")),
        "{output}"
    );
}

#[dynflare_testkit::test(multi_thread)]
async fn keeps_the_published_address_if_one_of_two_routers_is_silent() {
    let Some(mut home) = Ipv6Home::new() else { return };
    let lab = &mut home.world.lab;
    lab.add(SECOND);
    let second = lab.name(SECOND);
    lab.ip(
        LabHost::ROUTER,
        &format!("link add link lan0 name other0 netns {second} type macvlan mode bridge"),
    );
    lab.ip(SECOND, "link set other0 name lan0\nlink set lan0 up");
    lab.forward(SECOND);
    let first = home.advertise(LabHost::ROUTER, &[(OLD, 1800)]);
    let daemon = home.run();
    let published = home.wait_until_published(&format!("{OLD}:{STABLE}"));
    let _second = home.advertise(SECOND, &[(NEW, 3600)]);
    let other = format!("{NEW}:{STABLE}");
    home.wait_for_renewals(&other, 1);
    drop(first);
    let silence = Instant::now();
    // If there was only one router, the first prefix would be stale after 10 s.
    while silence.elapsed() < Duration::from_secs(12) {
        home.wait_for_renewals(&other, 1);
    }
    assert_eq!(home.published(), [published]);
    assert_eq!(home.world.fake.writes().len(), 1, "{}", daemon.log());
}

/// Sets the address that dhclient(8) has received. Unlike Debian's script, it changes nothing
/// outside of the lab.
const DHCLIENT_SCRIPT: &str = "#!/bin/sh
case $reason in
BOUND6 | RENEW6 | REBIND6)
    ip address replace \"$new_ip6_address/$new_ip6_prefixlen\" dev \"$interface\" \
        valid_lft \"$new_max_life\" preferred_lft \"$new_preferred_life\" ;;
esac
";

#[dynflare_testkit::test(multi_thread)]
async fn a_dhcpv6_address_stays_published_until_its_prefix_is_no_longer_advertised() {
    if !installed(&["dhclient", "dnsmasq"]) {
        return;
    }
    let Some(home) = Ipv6Home::new() else { return };
    let lab = &home.world.lab;
    let file = |name: &str| home.world.folder.path().join(name).display().to_string();
    let range = format!("--dhcp-range={OLD}::1000,{OLD}::1fff,64,2h");
    let leases = format!("--dhcp-leasefile={}", file("leases"));
    let server = [
        "dnsmasq",
        "--keep-in-foreground",
        "--conf-file=/dev/null",
        "--port=0",
        "--interface=lan0",
    ];
    let server = lab.spawn_in(
        LabHost::ROUTER,
        &[server.as_slice(), &["--bind-interfaces", "--log-facility=-", &range, &leases]].concat(),
    );
    server.logs_blocking("sockets bound");
    let router = home.advertise(LabHost::ROUTER, &[(OLD, 3600)]);
    home.wait_for_renewals(&format!("{OLD}:{STABLE}"), 1);
    // Another process creates the executable file. Otherwise, a program that another test starts at
    // the same time could keep it open for writing, and it could not be executed.
    let (text, script, lease, pid) =
        (file("script.txt"), file("script"), file("lease"), file("client.pid"));
    std::fs::write(&text, DHCLIENT_SCRIPT).expect("the file can be written");
    lab.run_in(LabHost::HOME, &["install", "-m", "700", &text, &script]).exits(0);
    let client = [
        "dhclient",
        "-6",
        "-d",
        "-cf",
        "/dev/null",
        "-sf",
        &script,
        "-lf",
        &lease,
        "-pf",
        &pid,
        "lan0",
    ];
    let client = lab.spawn_in(LabHost::HOME, &client);
    client.logs_blocking("Bound to lease");
    // The kernel first checks whether another machine uses the address.
    home.wait_until_usable(&format!("{OLD}::1"));

    let daemon = home.run();
    let published = home.wait_until_published(&format!("{OLD}::1"));
    home.wait_for_renewals(&format!("{OLD}:{STABLE}"), 2);
    assert_eq!(home.published(), [published]);
    drop((router, server));
    let _router = home.advertise(LabHost::ROUTER, &[(NEW, 1800)]);
    home.wait_until_published(&format!("{NEW}:{STABLE}"));
    assert_eq!(home.world.fake.writes().len(), 2, "{}", daemon.log());
}
