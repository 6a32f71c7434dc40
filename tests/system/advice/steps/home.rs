//! An installation for each kind of reader, with Cloudflare and Duck DNS at their real names.

use crate::advice::assert_no_file_syntax;
use crate::support::lab::TOKEN;
use crate::support::program::dynflare;
use dynflare_testkit::cloudflare::{FakeCloudflare, FakePermissions, FakeRecord, FakeZone};
use dynflare_testkit::folder::Folder;
use dynflare_testkit::harness::{TestCommand, TestOutput, TestProcess, wait_until_blocking};
use dynflare_testkit::http_server::{TestHttpServer, handler, reply};
use dynflare_testkit::lab::{LabHost, LabTopology, NetworkLab};
use dynflare_testkit::signal::Signal;
use dynflare_testkit::tls::{CertificateAuthority, CertificateValidity};
use serde_json::Value;
use std::collections::BTreeMap;
use std::fs;
use std::path::PathBuf;

const CLOUDFLARE: (&str, &str) = ("api.cloudflare.com", "198.51.100.40");
const DUCKDNS: (&str, &str) = ("www.duckdns.org", "198.51.100.50");

pub(super) const IPV4: &str = "11.22.33.44";
pub(super) const IPV6: &str = "2a00:1:2::44";

/// Where the user has the hostnames.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Reader {
    Terminal,
    Records,
    Favonia,
    Oznu,
    Duckdns,
}

pub(super) struct Home {
    pub(super) reader: Reader,
    pub(super) variables: BTreeMap<String, String>,
    pub(super) cloudflare: FakeCloudflare,
    pub(super) folder: Folder,
    _authority: CertificateAuthority,
    _servers: [TestHttpServer; 2],
    pub(super) lab: NetworkLab,
}

impl Home {
    /// A machine with only IPv4, and the hostname `home`, which has no record yet.
    pub(super) fn new(reader: Reader) -> Option<Self> {
        Self::with_topology(reader, LabTopology::Plain)
    }

    pub(super) fn with_topology(reader: Reader, topology: LabTopology) -> Option<Self> {
        let lab = NetworkLab::new(topology)?;
        lab.hosts(LabHost::HOME, &[CLOUDFLARE, DUCKDNS]);

        let cloudflare = FakeCloudflare::new();
        cloudflare.add_token(TOKEN, FakePermissions::all());
        cloudflare.add_zone(FakeZone::new("example.org"));
        let duckdns = handler(|request| {
            let query = request.uri().query().unwrap_or_default().replace("%3A", ":");
            let value = |key| query.split('&').find_map(|pair| pair.strip_prefix(key));
            let [ipv4, ipv6] = ["ip=", "ipv6="].map(|key| value(key).unwrap_or_default());
            let answer = format!("OK\n{ipv4}\n{ipv6}\nUPDATED");
            async { reply(200, answer) }
        });

        let authority = CertificateAuthority::new();
        let identity = authority.issue(&[CLOUDFLARE.0, DUCKDNS.0], CertificateValidity::Current);
        let servers =
            [(CLOUDFLARE.1, cloudflare.handler()), (DUCKDNS.1, duckdns)].map(|(address, api)| {
                let listener = lab.listen(LabHost::INTERNET, &format!("{address}:443"));
                TestHttpServer::https_on(listener, &identity, api)
            });

        let certificate = authority.file().display().to_string();
        let mut home = Self {
            reader,
            variables: BTreeMap::from([("SSL_CERT_FILE".to_owned(), certificate)]),
            cloudflare,
            folder: Folder::new(),
            _authority: authority,
            _servers: servers,
            lab,
        };
        home.install();
        Some(home)
    }

    fn install(&mut self) {
        let folder = self.folder.path().display().to_string();
        let addresses = self.set_addresses(&[IPV4]).display().to_string();
        self.set(&format!(
            "DYNFLARE_STATE_DIR={folder}; XDG_CONFIG_HOME={folder}; DYNFLARE_POOL=file:{addresses}; \
             DYNFLARE_PANEL=1; DYNFLARE_PRIVACY=open; DYNFLARE_CONFIRM=false; \
             DYNFLARE_NO_ADDRESS_GRACE=0s; DYNFLARE_ROUTER_EVENTS=off; DYNFLARE_IN_CONTAINER=true"
        ));

        let variables = match self.reader {
            Reader::Terminal => "CLOUDFLARE_API_TOKEN=SECRET; DYNFLARE_IN_CONTAINER=false",
            Reader::Records => "CLOUDFLARE_API_TOKEN=SECRET; RECORDS=home.example.org",
            Reader::Favonia => "CLOUDFLARE_API_TOKEN=SECRET; DOMAINS=home.example.org",
            Reader::Oznu => "API_KEY=SECRET; ZONE=example.org; SUBDOMAIN=home",
            Reader::Duckdns => "TOKEN=SECRET; SUBDOMAINS=home; UPDATE_IP=both",
        };
        self.set(&variables.replace("SECRET", TOKEN));

        if self.reader == Reader::Terminal {
            self.folder.file("own.toml", "version = 1\nrecords = [\"home.example.org\"]\n");
            self.set(&format!("DYNFLARE_CONFIG={folder}/own.toml"));
        }
    }

    /// Sets variables, which are separated by semicolons.
    pub(super) fn set(&mut self, variables: &str) {
        for pair in variables.split("; ") {
            let (name, value) = pair.split_once('=').expect("a value");
            self.variables.insert(name.to_owned(), value.to_owned());
        }
    }

    /// Sets the addresses of the machine, and returns the file of their source.
    pub(super) fn set_addresses(&self, addresses: &[&str]) -> PathBuf {
        self.folder.file("addresses", &addresses.join("\n"))
    }

    /// Replaces the hostnames, for a reader whose list takes full ones.
    pub(super) fn set_hostnames(&mut self, entries: &[&str]) {
        match self.reader {
            Reader::Terminal => {
                self.folder.file("own.toml", &format!("version = 1\nrecords = {entries:?}\n"));
            }
            Reader::Records => self.set(&format!("RECORDS={}", entries.join(","))),
            Reader::Favonia => self.set(&format!("DOMAINS={}", entries.join(","))),
            Reader::Duckdns => self.set(&format!("SUBDOMAINS={}", entries.join(","))),
            Reader::Oznu => panic!("this client has one hostname"),
        }
    }

    pub(super) fn edit_config(&self, change: impl Fn(&str) -> String) {
        let file = &self.variables["DYNFLARE_CONFIG"];
        let text = fs::read_to_string(file).expect("a configuration");
        assert_ne!(change(&text), text);
        fs::write(file, change(&text)).expect("the file can be written");
    }

    pub(super) fn hostname(&self, label: &str) -> String {
        let zone = if self.reader == Reader::Duckdns { "duckdns.org" } else { "example.org" };
        format!("{label}.{zone}")
    }

    pub(super) fn create(&self, record: FakeRecord) {
        self.cloudflare.add_record("example.org", record);
    }

    pub(super) fn records(&self, label: &str) -> Vec<FakeRecord> {
        let mut records = self.cloudflare.records("example.org");
        records.retain(|record| record.name == self.hostname(label));
        records
    }

    pub(super) fn addresses(&self, label: &str) -> Vec<String> {
        let mut addresses: Vec<_> =
            self.records(label).into_iter().map(|one| one.content).collect();
        addresses.sort();
        addresses
    }

    /// Changes the records of a hostname, as in Cloudflare's dashboard.
    pub(super) fn change_records(&self, label: &str, change: impl Fn(FakeRecord) -> FakeRecord) {
        for record in self.records(label) {
            self.cloudflare.remove_record(&record.id);
            self.create(change(record));
        }
    }

    fn command(&self, line: &str) -> TestCommand {
        let words = line.split(' ').map(|word| word.trim_matches('\''));
        dynflare(words).envs(&Vec::from_iter(&self.variables)).current_dir(self.folder.path())
    }

    pub(super) fn run(&self, line: &str) -> TestOutput {
        let output = self.lab.run(LabHost::HOME, self.command(line));
        if self.reader != Reader::Terminal && !line.starts_with("import") {
            assert_no_file_syntax(&output.text());
        }
        output
    }

    pub(super) fn spawn_daemon(&self) -> TestProcess {
        self.lab.spawn(LabHost::HOME, self.command("run"))
    }

    /// Starts the daemon, which must still run after its first check. Returns its log and its
    /// status.
    pub(super) fn start_daemon(&self) -> String {
        let mut daemon = self.spawn_daemon();
        wait_until_blocking("the daemon has checked the records", || {
            assert!(daemon.is_running(), "{:?}: {}", self.variables, daemon.log());
            let status = serde_json::from_str::<Value>(&self.run("status --json").stdout);
            status.is_ok_and(|report| report["status"]["round"].is_object())
        });

        let status = self.run("status -v").text();
        daemon.signal(Signal::TERM);
        daemon.finish_blocking().exits(0).text() + &status
    }
}
