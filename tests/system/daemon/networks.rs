//! A running daemon in a small simulated Internet with one kind of problem per file.

mod broken_ipv6;
mod broken_resolver;
mod cgnat;
mod confirmation;
mod regular_checks;
mod slow_network;
mod start_without_network;

use crate::support::program::dynflare;
use dynflare_testkit::cloudflare::{FakeCloudflare, FakePermissions, FakeRecord, FakeZone};
use dynflare_testkit::folder::Folder;
use dynflare_testkit::harness::{TestProcess, wait_until_blocking};
use dynflare_testkit::http_server::TestHttpServer;
use dynflare_testkit::lab::{LabHost, LabTopology, NetworkLab, echo};
use std::fs::Permissions;
use std::os::unix::fs::PermissionsExt;
use std::time::Duration;

/// How long to wait for a packet or a request on a busy machine.
pub(crate) const PATIENCE: Duration = Duration::from_secs(60);

pub(crate) const TOKEN: &str = "cfut_loopbackTokenOfTheTests0123456789abcdefghijklmno";

/// Three operators and the provider. The number is the last part of their IPv4 and IPv6 addresses.
pub(crate) const SOURCES: [u8; 3] = [10, 20, 30];
pub(crate) const PROVIDER: u8 = 40;

pub(crate) fn v4(server: u8) -> String {
    format!("198.51.100.{server}")
}

pub(crate) fn v6(server: u8) -> String {
    format!("2001:db8:cafe::{server}")
}

/// A lab with correct sources, and a provider with an outdated record that Dynflare manages.
pub(crate) struct DaemonNetwork {
    pub(crate) lab: NetworkLab,
    pub(crate) fake: FakeCloudflare,
    pub(crate) folder: Folder,
    _servers: Vec<TestHttpServer>,
}

impl DaemonNetwork {
    pub(crate) fn new() -> Option<Self> {
        Self::with_topology(LabTopology::Plain)
    }

    fn with_topology(topology: LabTopology) -> Option<Self> {
        let lab = NetworkLab::new(topology)?;
        let fake = FakeCloudflare::new();
        fake.add_token(TOKEN, FakePermissions::all());
        fake.add_zone(FakeZone::new("example.com"));
        let stale = FakeRecord::new("A", "home.example.com", "203.0.113.99").comment("dynflare");
        fake.add_record("example.com", stale);
        let listen = |address: String| lab.listen(LabHost::INTERNET, &address);
        let mut servers: Vec<TestHttpServer> =
            SOURCES.iter().map(|source| echo(listen(format!("{}:80", v4(*source))))).collect();
        for address in [format!("{}:80", v4(PROVIDER)), format!("[{}]:80", v6(PROVIDER))] {
            servers.push(TestHttpServer::http_on(listen(address), fake.handler()));
        }
        let folder = Folder::new();
        Some(Self { lab, fake, folder, _servers: servers })
    }

    /// Starts the daemon on a host with these sources and this provider.
    fn run(&self, place: LabHost, sources: [&str; 3], provider: &str) -> TestProcess {
        self.run_with(place, &self.config(sources, provider))
    }

    /// The configuration with these sources and this provider.
    pub(crate) fn config(&self, sources: [&str; 3], provider: &str) -> String {
        let pool = sources.map(|host| format!("\"url:http://{host}/\"")).join(", ");
        format!(
            "version = 1\n\
             records = [\"cloudflare:example.com:A:home\"]\n\
             pool = [{pool}]\n\
             panel = 3\n\
             allow = [\"203.0.113.0/24\", \"192.0.2.0/24\"]\n\
             confirm = false\n\
             router_events = \"off\"\n\
             state_dir = \"{}\"\n\
             [providers.cloudflare]\n\
             base_url = \"http://{provider}/client/v4\"\n\
             token = \"{TOKEN}\"\n",
            self.folder.path().join("state").display()
        )
    }

    /// The configuration with the addresses of the usual sources and of the provider.
    pub(crate) fn usual_config(&self) -> String {
        self.config(SOURCES.map(v4).each_ref().map(String::as_str), &v4(PROVIDER))
    }

    /// Runs a command at home with this configuration, checks its exit code, and returns its
    /// output.
    #[track_caller]
    pub(crate) fn command(&self, arguments: &[&str], config: &str, exit: i32) -> String {
        let file = self.folder.path().join("command.toml").display().to_string();
        std::fs::write(&file, config).expect("the file can be written");
        std::fs::set_permissions(&file, Permissions::from_mode(0o600)).expect("a new file");
        let output =
            self.lab.run(LabHost::HOME, dynflare([arguments, &["--config", &file]].concat()));
        let text = output.text();
        assert_eq!(output.code, exit, "{arguments:?}: {text}");
        text
    }

    /// Starts the daemon on a host with this configuration.
    pub(crate) fn run_with(&self, place: LabHost, config: &str) -> TestProcess {
        let file = self.folder.path().join("dynflare.toml").display().to_string();
        std::fs::write(&file, config).expect("the file can be written");
        self.lab.spawn(place, dynflare(["run", "--config", &file]))
    }

    pub(crate) fn contents(&self) -> Vec<String> {
        self.fake.contents("example.com", "home.example.com", "A")
    }

    /// Waits until the provider has received a request.
    fn until_asked(&self) {
        wait_until_blocking("the provider is asked", || !self.fake.log().is_empty());
    }
}
