//! One home. The program keeps its default intervals, so the test moves its clocks.

use super::clock::FakeClock;
use super::network::HomeNetwork;
use super::provider::{NAME, PROXY, Provider, ProviderKind};
use super::state::StateDirectory;
use crate::support::program::dynflare;
use dynflare_source::SOURCES;
use dynflare_testkit::folder::Folder;
use dynflare_testkit::harness::{TestCommand, TestOutput, TestProcess, wait_until_blocking};
use dynflare_testkit::lab::{LabBind, LabHost, LabUnbound, NetworkLab, PublicServices};
use dynflare_testkit::requirements::installed;
use dynflare_testkit::tls::{CertificateAuthority, CertificateValidity};
use regex_lite::Regex;
use serde_json::Value;
use std::fs::{self, Permissions};
use std::io::{self, Write as _};
use std::net::TcpStream;
use std::os::unix::fs::PermissionsExt as _;
use std::time::{Duration, Instant};

/// The seconds from one check to the next: more than the default interval with its jitter, and than
/// the time that a provider gets to publish a record with a TTL of one minute.
pub(super) const INTERVAL: u32 = 370;

pub(super) const HOUR: u32 = 60 * 60;
pub(super) const DAY: u32 = 24 * HOUR;

/// A generous time limit for busy machines.
const PATIENCE: Duration = Duration::from_secs(90);

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Operation {
    Daemon,
    Cron,
}

/// Whether an output has a warning about the name.
pub(super) fn has_warning(output: &TestOutput) -> bool {
    output.text().lines().any(|line| line.starts_with("warning:") && line.contains(NAME))
}

pub(super) struct SimulatedHome {
    pub(super) network: HomeNetwork,
    pub(super) operation: Operation,
    pub(super) cron_runs: Vec<TestOutput>,
    /// Further environment variables of the program.
    pub(super) variables: Vec<(&'static str, &'static str)>,
    daemon: Option<TestProcess>,
    pub(super) provider: Provider,
    servers: (PublicServices, LabUnbound, TestProcess, CertificateAuthority),
    pub(super) lab: NetworkLab,
    pub(super) clock: FakeClock,
    pub(super) state: StateDirectory,
    folder: Folder,
}

impl SimulatedHome {
    pub(super) fn new(
        network: HomeNetwork,
        kind: ProviderKind,
        operation: Operation,
    ) -> Option<Self> {
        let lab = NetworkLab::new(network.topology())?;
        if !installed(&["curl", "dnsmasq", "mount", "unshare"]) {
            return None;
        }

        let folder = Folder::new();
        // BIND refuses signatures with another time.
        let clock = FakeClock::new(kind != ProviderKind::NameServer)?;
        let authority = CertificateAuthority::new();
        let provider = Provider::start(kind, &lab, &authority)?;

        let urls = SOURCES.iter().flat_map(|source| [source.v4, source.v6]).flatten();
        let hosts: Vec<&str> =
            urls.filter_map(|url| url.split('/').nth(2)?.rsplit('#').next()).collect();
        let services =
            PublicServices::start(&lab, &authority.issue(&hosts, CertificateValidity::Current));

        let record = match kind {
            // It cannot look up the zone.
            ProviderKind::Namecheap => "namecheap-dynamic:example.org:A:home",
            ProviderKind::DuckDns => "home.duckdns.org",
            _ => NAME,
        };

        // The further settings only connect the program with the test.
        let config = format!(
            "version = 1\nrecords = [\"{record}\"]\nca_file = {:?}\n\
             listen = \"127.0.0.1:9153\"\n{}",
            authority.file().display().to_string(),
            provider.settings()
        );
        fs::set_permissions(folder.file("dynflare.toml", &config), Permissions::from_mode(0o600))
            .expect("a new file");

        let servers = (services, LabUnbound::without_cache(&lab)?, network.build(&lab), authority);
        let cron_runs = Vec::new();
        Some(Self {
            network,
            operation,
            cron_runs,
            variables: Vec::new(),
            daemon: None,
            provider,
            servers,
            lab,
            clock,
            state: StateDirectory::new(folder.path()),
            folder,
        })
    }

    /// Runs the first update, and starts the daemon if the home has one.
    pub(super) fn add_name(&mut self) {
        if self.provider.kind == ProviderKind::Proxied {
            let existing = self.provider.records();
            for address in self.network.addresses(&self.lab).iter().map(ToString::to_string) {
                if existing.iter().all(|record| record.content != address) {
                    self.provider.add_proxied_record(&address);
                }
            }
        }

        let added = self.run(&["update"]);
        assert_eq!(added.code, 0, "{}", added.text());
        self.provider.publish(&self.lab);

        if self.operation == Operation::Daemon {
            self.start_daemon();
        }
    }

    pub(super) fn start_daemon(&mut self) {
        self.daemon = Some(self.lab.spawn(LabHost::HOME, self.command(&["run"])));
        self.wait_for_daemon(1);
    }

    pub(super) fn stop_daemon(&mut self) {
        self.daemon = None;
    }

    /// Replaces the list of records in the configuration.
    pub(super) fn set_records(&self, records: &[&str]) {
        let file = self.folder.path().join("dynflare.toml");
        let config = fs::read_to_string(&file).expect("the file exists");
        let list = Regex::new(r"(?s)records = \[.*?\]").expect("a pattern");
        let config = list.replace(&config, format!("records = {records:?}"));
        fs::write(file, config.as_bytes()).expect("the file can be written");
    }

    /// Replaces the record in the configuration.
    pub(super) fn set_record(&self, record: &str) {
        let file = self.folder.path().join("dynflare.toml");
        let config = fs::read_to_string(&file).expect("the file exists");
        fs::write(file, config.replacen(NAME, record, 1)).expect("the file can be written");
    }

    /// The certificate of the simulated servers, which a home without a configuration must name.
    pub(super) fn ca_file(&self) -> String {
        let (.., authority) = &self.servers;
        authority.file().display().to_string()
    }

    pub(super) fn delete_config(&self) {
        fs::remove_file(self.folder.path().join("dynflare.toml")).expect("the file exists");
    }

    /// Lets the time until the next check pass, and waits for the end of that check.
    pub(super) fn check(&mut self) {
        self.check_after(INTERVAL);
    }

    pub(super) fn check_after(&mut self, seconds: u32) {
        if self.operation == Operation::Cron {
            self.run_from_cron(seconds, &[]);
            return;
        }

        // A jump of the clocks would make running requests time out.
        let rounds = self.wait_for_daemon(0);
        self.clock.advance(seconds);
        self.wait_for_daemon(rounds + 1);
    }

    /// Lets this time pass, and runs a line of the crontab.
    pub(super) fn run_from_cron(&mut self, seconds: u32, arguments: &[&str]) -> TestOutput {
        self.clock.advance(seconds);
        if self.provider.kind == ProviderKind::NameServer {
            // The date of this home does not move.
            self.state.move_times(-i64::from(seconds));
        }

        let output = self.run(arguments);
        self.cron_runs.push(output.clone());
        output
    }

    /// Lets this time pass, and expects an exit code from the next run from cron.
    #[track_caller]
    pub(super) fn expect_run(&mut self, seconds: u32, code: i32) -> TestOutput {
        let output = self.run_from_cron(seconds, &[]);
        assert_eq!(output.code, code, "{}\nall runs:\n{}", output.text(), self.log());
        output
    }

    /// How many packets the home sends to the zone's name server during an action.
    pub(super) fn count_queries(&mut self, action: impl FnOnce(&mut Self)) -> u32 {
        let rules = format!(
            "ip daddr {} counter name sent; ip6 daddr {} counter name sent;",
            LabBind::V4,
            LabBind::V6
        );
        let chain = format!("chain out {{ type filter hook output priority 0; {rules} }}");
        self.lab
            .nft(LabHost::HOME, &format!("table inet count {{ counter sent {{ }}; {chain}; }}"));
        action(self);

        let counter = self
            .lab
            .run_in(LabHost::HOME, &["nft", "list", "counter", "inet", "count", "sent"])
            .text();
        self.lab.nft(LabHost::HOME, "delete table inet count");
        counter.split_whitespace().find_map(|word| word.parse().ok()).expect("a number")
    }

    /// Waits for a condition. The requests wake the daemon, so that it notices a jump of its
    /// clocks.
    #[track_caller]
    pub(super) fn wait_until(&self, description: &str, condition: impl Fn() -> bool) {
        wait_until_blocking(description, || {
            let is_met = condition();
            if !is_met {
                self.poll_status();
            }
            is_met
        });
    }

    /// Gives the home other addresses. The daemon notices a new IPv6 address by itself.
    pub(super) fn reconnect(&mut self, number: u8) {
        let rounds = self.wait_for_daemon(0);
        self.network.reconnect(&self.lab, number);
        if self.network != HomeNetwork::OnlyIpv4 {
            self.wait_for_daemon(rounds + 1);
            self.provider.publish(&self.lab);
        }
    }

    /// Makes a check without waiting for its time.
    pub(super) fn check_now(&mut self) {
        if self.operation == Operation::Cron {
            return self.check_after(0);
        }

        let rounds = self.wait_for_daemon(0);
        assert_eq!(self.run(&["kick"]).code, 0);
        self.wait_for_daemon(rounds + 1);
    }

    pub(super) fn check_and_publish(&mut self) {
        self.check();
        self.provider.publish(&self.lab);
    }

    /// Waits until the daemon has made this many checks and is idle, and returns their number.
    pub(super) fn wait_for_daemon(&self, rounds: u64) -> u64 {
        if self.daemon.is_none() {
            return 0;
        }

        let end = Instant::now() + PATIENCE;
        let mut earlier = Value::Null;
        loop {
            let report = self.poll_status().unwrap_or_default();
            let status = report.get("status").unwrap_or(&report).clone();
            let done = status["counters"]["rounds"].as_u64().unwrap_or_default();
            let mut records = status["records"].as_array().into_iter().flatten();
            let is_idle =
                status["in_round"] == false && records.all(|record| record["unanswered"].is_null());
            if done >= rounds && is_idle && status["counters"] == earlier["counters"] {
                return done;
            }

            assert!(Instant::now() < end, "there is no check {rounds}: {status}\n{}", self.log());
            earlier = status;
            std::thread::sleep(Duration::from_millis(700));
        }
    }

    /// Whether visitors get the current addresses, according to a resolver outside the home.
    pub(super) fn is_reachable(&self) -> bool {
        let resolve = |rtype| {
            self.lab.dig(LabHost::INTERNET, LabBind::RESOLVER, &["+recurse", "+short", NAME, rtype])
        };
        let answers = resolve("A") + &resolve("AAAA");
        let answers: Vec<&str> = answers.lines().collect();
        let current: Vec<String> =
            self.network.addresses(&self.lab).iter().map(ToString::to_string).collect();
        if self.provider.kind != ProviderKind::Proxied {
            return answers == current;
        }

        let records = self.provider.records();
        assert!(
            records.iter().all(|record| record.proxied),
            "an address is not hidden: {records:?}"
        );
        answers == PROXY && records.iter().map(|record| &record.content).eq(&current)
    }

    /// Whether the home can learn from a name server that the name is gone.
    pub(super) fn can_see_loss_in_dns(&self) -> bool {
        self.provider.kind == ProviderKind::NameServer || !self.network.filters_dns()
    }

    /// What the daemon or the runs from cron have printed.
    pub(super) fn log(&self) -> String {
        match &self.daemon {
            Some(daemon) => daemon.log(),
            None => self.cron_runs.iter().map(TestOutput::text).collect(),
        }
    }

    pub(super) fn run(&self, arguments: &[&str]) -> TestOutput {
        self.lab.run(LabHost::HOME, self.command(arguments))
    }

    /// What a command shows at a terminal with this many columns.
    pub(super) fn run_at_terminal(&self, columns: usize, arguments: &[&str]) -> String {
        let script = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/support/at_terminal.py");
        let columns = columns.to_string();
        let command = self.command(arguments).behind(["/usr/bin/python3", script, &columns]);
        let text = self.lab.run(LabHost::HOME, command).stdout.replace("\r\n", "\n");

        // Progress lines are overwritten.
        let hidden = Regex::new(r"[^\n]*\r|\x1b\[[0-9;]*[a-zA-Z]").expect("a pattern");
        hidden.replace_all(&text, "").into_owned()
    }

    /// Requests a page of the daemon. The exit code is 0 for a successful status.
    pub(super) fn get(&self, path: &str) -> TestOutput {
        self.lab.run_in(
            LabHost::HOME,
            &["curl", "--silent", "--fail-with-body", &format!("http://127.0.0.1:9153{path}")],
        )
    }

    /// The daemon's status, if it answers. Starting curl for each request would be slow.
    fn poll_status(&self) -> Option<Value> {
        let mut stream =
            self.lab.enter(LabHost::HOME, || TcpStream::connect("127.0.0.1:9153")).ok()?;
        stream.write_all(b"GET /status HTTP/1.0\r\nHost: 127.0.0.1:9153\r\n\r\n").ok()?;

        let response = io::read_to_string(stream).ok()?;
        serde_json::from_str(response.split_once("\r\n\r\n")?.1).ok()
    }

    pub(super) fn command(&self, arguments: &[&str]) -> TestCommand {
        dynflare(arguments)
            .envs(&self.clock.variables())
            .envs(&self.variables)
            .env("DYNFLARE_CONFIG", self.folder.path().join("dynflare.toml"))
            .env("STATE_DIRECTORY", self.state.path())
            .behind(self.state.wrapper())
    }
}
