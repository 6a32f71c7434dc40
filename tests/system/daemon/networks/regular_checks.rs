//! Regular checks of the daemon with its default sources, and real name servers that differ from
//! the provider.

use super::{DaemonNetwork, PROVIDER, TOKEN, v4};
use crate::support::program::dynflare;
use dynflare_source::SOURCES;
use dynflare_testkit::cloudflare::{FakeRecord, FakeZone};
use dynflare_testkit::harness::{TestProcess, wait_for_blocking, wait_until_blocking};
use dynflare_testkit::lab::{LabBind, LabHost, LabUnbound, PublicServices};
use dynflare_testkit::nameserver::{KEYS, ZONE};
use dynflare_testkit::tls::{CertificateAuthority, CertificateValidity};
use serde_json::Value;

const ADDRESS: &str = "11.22.33.44";

struct CheckingDaemon {
    world: DaemonNetwork,
    bind: LabBind,
    authority: CertificateAuthority,
    _servers: (PublicServices, LabUnbound),
}

impl CheckingDaemon {
    fn new() -> Option<Self> {
        let world = DaemonNetwork::new()?;
        let (lab, authority) = (&world.lab, CertificateAuthority::new());
        lab.set_wan(ADDRESS.parse().expect("an address"));
        lab.resolver(LabHost::HOME, LabBind::RESOLVER);
        world.fake.add_zone(FakeZone::new(ZONE));

        let bind = LabBind::start(lab)?;
        bind.change(
            lab,
            &format!("update delete ns1.{ZONE} A\nupdate add ns1.{ZONE} 3600 A {}", LabBind::V4),
        );
        let hosts: Vec<&str> = SOURCES
            .iter()
            .filter_map(|source| source.v4?.split('/').nth(2)?.rsplit('#').next())
            .collect();
        let services =
            PublicServices::start(lab, &authority.issue(&hosts, CertificateValidity::Current));
        let servers = (services, LabUnbound::start(lab)?);
        Some(Self { world, bind, authority, _servers: servers })
    }

    /// Starts the daemon, and waits for its first check.
    fn run(&self, records: &[&str], account: &str) -> TestProcess {
        let config = format!(
            "version = 1\n\
             records = {records:?}\n\
             interval = \"10s\"\n\
             ca_file = {:?}\n\
             state_dir = {:?}\n\
             {account}",
            self.authority.file().display().to_string(),
            self.world.folder.path().join("state").display().to_string(),
        );
        let daemon = self.world.run_with(LabHost::HOME, &config);
        self.wait_for_check(1);
        daemon
    }

    fn status(&self, arguments: &[&str]) -> String {
        let state = self.world.folder.path().join("state").display().to_string();
        self.world
            .lab
            .run(LabHost::HOME, dynflare([&["status", "--state-dir", &state], arguments].concat()))
            .text()
    }

    /// Returns how many answers the sources have given in all checks.
    fn wait_for_check(&self, number: u64) -> u64 {
        let read = || {
            let status: Value = serde_json::from_str(&self.status(&["--json"])).unwrap_or_default();
            status["status"]["counters"].clone()
        };
        let counters =
            wait_for_blocking(read, |counters| counters["rounds"].as_u64() >= Some(number));

        let sources = counters["sources"].as_object().expect("a map").values();
        sources.filter_map(|counts| counts[0].as_u64()).sum()
    }

    fn set_in_dns(&self, label: &str, address: Option<&str>) {
        let addition =
            address.map_or_default(|address| format!("update add {label}.{ZONE} 60 A {address}"));
        self.bind.change(
            &self.world.lab,
            format!("update delete {label}.{ZONE} A\n{addition}").trim_end(),
        );
    }
}

#[dynflare_testkit::test(multi_thread)]
async fn the_provider_is_only_read_after_a_new_answer_of_a_name_server() {
    let Some(home) = CheckingDaemon::new() else { return };
    let fake = &home.world.fake;
    let record =
        |label: &str| FakeRecord::new("A", &format!("{label}.{ZONE}"), ADDRESS).comment("dynflare");
    let id = fake.add_record(ZONE, record("home"));
    let proxied = fake.add_record(ZONE, record("www").proxied());
    home.set_in_dns("home", Some(ADDRESS));
    home.set_in_dns("www", Some("104.16.0.1"));
    let account = format!(
        "[providers.cloudflare]\nbase_url = \"http://{}/client/v4\"\ntoken = \"{TOKEN}\"\n",
        v4(PROVIDER)
    );
    let daemon = home.run(
        &[&format!("cloudflare:{ZONE}:A:home"), &format!("cloudflare:{ZONE}:A:www")],
        &account,
    );

    let answers = home.wait_for_check(1);
    wait_until_blocking("the token is verified", || {
        fake.log().iter().any(|request| request.path.contains("/verify"))
    });
    fake.clear_log();
    assert_eq!(
        (home.wait_for_check(2) - answers, fake.log().len()),
        (1, 0),
        "one source, and no request"
    );
    let status = home.status(&[]);
    assert_eq!(status.matches("last verified").count(), 1, "{status}");
    assert!(status.contains("(proxied)  last verified "), "{status}");

    // The name server lags.
    home.set_in_dns("home", Some("11.22.33.1"));
    home.wait_for_check(4);
    assert_eq!((fake.log().len(), fake.writes().len()), (1, 0));
    let status = home.status(&[]);
    assert!(status.starts_with("1 of 2 hostnames not confirmed by DNS"), "{status}");
    assert!(status.contains("a name server returns 11.22.33.1"), "{status}");

    fake.remove_record(&id);
    home.set_in_dns("home", None);
    let answers = home.wait_for_check(4);
    assert!(home.wait_for_check(5) - answers >= 3, "a write needs a complete vote");
    assert_eq!(fake.contents(ZONE, &format!("home.{ZONE}"), "A"), [ADDRESS], "{}", daemon.log());

    // The proxy is turned off. That explains the answer.
    fake.remove_record(&proxied);
    let direct = fake.add_record(ZONE, record("www"));
    home.set_in_dns("www", Some(ADDRESS));
    home.wait_for_check(6);
    assert!(!home.status(&[]).contains("(proxied)"));

    // The same holds if it is turned on again.
    fake.remove_record(&direct);
    let proxied = fake.add_record(ZONE, record("www").proxied());
    home.set_in_dns("www", Some("104.16.0.1"));
    home.wait_for_check(7);
    let status = home.status(&[]);
    assert!(status.contains("(proxied)") && !status.contains("returns 104.16.0.1"), "{status}");

    fake.remove_record(&proxied);
    home.set_in_dns("www", None);
    home.wait_for_check(8);
    assert!(home.status(&[]).contains("(proxied)"));
    assert_eq!(fake.contents(ZONE, &format!("www.{ZONE}"), "A"), [ADDRESS], "{}", daemon.log());
}

#[dynflare_testkit::test(multi_thread)]
async fn a_record_that_is_changed_at_the_own_name_server_is_restored_by_the_next_check() {
    let Some(home) = CheckingDaemon::new() else { return };
    let (server, key) = (LabBind::V4, KEYS[0]);
    let account = format!(
        "[providers.rfc2136]\nserver = \"{server}\"\nkey = \"{}:{}:{}\"\n",
        key.algorithm, key.name, key.secret
    );
    let daemon = home.run(&[&format!("rfc2136:{ZONE}:A:home")], &account);

    for (check, address) in [(2, None), (3, Some("11.22.33.1"))] {
        home.set_in_dns("home", address);
        home.wait_for_check(check);
        let answer = home.world.lab.dig(LabHost::INTERNET, server, &[&format!("home.{ZONE}"), "A"]);
        let words: Vec<&str> = answer.split_whitespace().collect();
        assert!(
            words.windows(4).any(|words| words == ["60", "IN", "A", ADDRESS]),
            "{answer}{}",
            daemon.log()
        );
    }
    assert!(
        home.status(&[]).contains("had to be corrected more than once"),
        "{}",
        home.status(&[])
    );

    home.bind.change(&home.world.lab, &format!("update add home.{ZONE} 60 A 11.22.33.2"));
    home.wait_for_check(4);
    let state = std::fs::read_to_string(home.world.folder.path().join("state/memory.json"))
        .expect("the state");
    assert!(state.contains("11.22.33.2"), "the value of others is remembered: {state}");
}

#[dynflare_testkit::test(multi_thread)]
async fn no_names_are_looked_up_for_a_family_without_a_route() {
    let Some(home) = CheckingDaemon::new() else { return };
    let (lab, key) = (&home.world.lab, KEYS[0]);
    lab.ip(LabHost::HOME, "route del ::/0\naddr flush dev lan0 to ::/0");
    let hosts =
        SOURCES.iter().filter_map(|source| source.v4?.strip_prefix("https://")?.split('/').next());
    lab.hosts(LabHost::HOME, &hosts.map(|host| (host, "198.51.100.80")).collect::<Vec<_>>());

    let config = format!(
        "version = 1\n\
         records = [\"home.{ZONE}\"]\n\
         interval = \"10s\"\n\
         sentinel = \"10s\"\n\
         pool = [\"ipify\", \"ipinfo\", \"dynu\"]\n\
         panel = 3\n\
         confirm = false\n\
         ca_file = {:?}\n\
         state_dir = {:?}\n\
         [providers.rfc2136]\n\
         server = \"{}\"\n\
         key = \"{}:{}:{}\"\n",
        home.authority.file().display().to_string(),
        home.world.folder.path().join("state").display().to_string(),
        LabBind::V4,
        key.algorithm,
        key.name,
        key.secret
    );
    let _daemon = home.world.run_with(LabHost::HOME, &config);
    home.wait_for_check(1);

    let rules = format!("tcp dport 443 counter; ip daddr {} counter;", LabBind::RESOLVER);
    lab.nft(
        LabHost::HOME,
        &format!(
            "table ip count {{ chain out {{ type filter hook output priority 0; {rules} }}; }}"
        ),
    );
    // A lookup of a name would come before the next request over IPv4.
    let list = || lab.run_in(LabHost::HOME, &["nft", "list", "table", "ip", "count"]).text();
    let counters = wait_for_blocking(list, |list| !list.contains("443 counter packets 0 "));
    assert!(counters.contains(&format!("{} counter packets 0 ", LabBind::RESOLVER)), "{counters}");
}
