//! The servers that the machine's service uses: three correct sources and a provider on the
//! simulated Internet.

use crate::support::program::BINARY;
use dynflare_testkit::cloudflare::{FakeCloudflare, FakePermissions, FakeZone};
use dynflare_testkit::http_server::TestHttpServer;
use dynflare_testkit::lab::{LabHost, LabTopology, NetworkLab, echo};
use dynflare_testkit::machine::{MachineBuilder, PROGRAM, SystemdMachine};
use std::sync::atomic::{AtomicU8, Ordering};

pub(crate) const SERVICE: &str = include_str!("../../../etc/systemd/dynflare.service");
pub(crate) const SOCKET: &str = include_str!("../../../etc/systemd/dynflare.socket");
const USER: &str = include_str!("../../../etc/systemd/dynflare.sysusers");

/// A token with all permissions.
const TOKEN: &str = "cfut_loopbackTokenOfTheTests0123456789abcdefghijklmno";

/// The addresses of the sources and the provider.
const SOURCES: [&str; 3] = ["198.51.100.10", "198.51.100.20", "198.51.100.30"];
pub(crate) const PROVIDER: &str = "198.51.100.40";

/// The unit with the path of the program in the machine.
pub(crate) fn inside(unit: &str) -> String {
    unit.replace("/usr/bin/dynflare", PROGRAM)
}

/// The lab and its servers.
pub(crate) struct ServiceNetwork {
    pub(crate) lab: NetworkLab,
    pub(crate) cloudflare: FakeCloudflare,
    address_changes: AtomicU8,
    _servers: Vec<TestHttpServer>,
}

impl ServiceNetwork {
    /// The token of the provider.
    pub(crate) const TOKEN: &str = TOKEN;

    /// Creates a home behind a router with the public address 203.0.113.5, and the zone
    /// `example.org`.
    pub(crate) fn new() -> Option<Self> {
        let lab = NetworkLab::new(LabTopology::Plain)?;
        let cloudflare = FakeCloudflare::new();
        cloudflare.add_token(TOKEN, FakePermissions::all());
        cloudflare.add_zone(FakeZone::new("example.org"));
        let listen = |address: &str| lab.listen(LabHost::INTERNET, &format!("{address}:80"));
        let mut servers: Vec<TestHttpServer> =
            SOURCES.iter().map(|source| echo(listen(source))).collect();
        servers.push(TestHttpServer::http_on(listen(PROVIDER), cloudflare.handler()));
        Some(Self { lab, cloudflare, address_changes: AtomicU8::new(0), _servers: servers })
    }

    /// The configuration for these servers and records, with `more` at the top.
    pub(crate) fn config(records: &[&str], more: &str) -> String {
        let records: Vec<String> =
            records.iter().map(|name| format!("\"cloudflare:example.org:A:{name}\"")).collect();
        let sources: Vec<String> = SOURCES
            .iter()
            .zip(["one", "two", "three"])
            .map(|(address, name)| format!("[sources.{name}]\nspec = \"url:http://{address}/\"\n"))
            .collect();
        format!(
            "version = 1\nrecords = [{}]\npool = [\"one\", \"two\", \"three\"]\npanel = 3\n\
             allow = [\"203.0.113.0/24\"]\n{more}\n\
             [providers.cloudflare]\nbase_url = \"http://{PROVIDER}/client/v4\"\n\
             token = \"credential:cloudflare-token\"\n\n{}",
            records.join(", "),
            sources.join("\n")
        )
    }

    /// Starts a machine at home with the systemd units, a token, this configuration and additional
    /// lines for the service.
    pub(crate) fn machine(&self, config: &str, service: &str) -> Option<SystemdMachine> {
        let machine = Self::configured(config, service)?;
        machine.write("etc/systemd/system/dynflare.service", &inside(SERVICE));
        machine.write("etc/systemd/system/dynflare.socket", SOCKET);
        let machine = self.start(machine)?;
        machine.run_checked(&["systemd-sysusers", "--inline", USER.trim()]);
        Some(machine)
    }

    /// Prepares a machine with a token, this configuration and additional lines for the service,
    /// but without the unit itself.
    pub(crate) fn configured(config: &str, service: &str) -> Option<MachineBuilder> {
        let machine = MachineBuilder::new()?;
        machine.write("etc/dynflare/dynflare.toml", config);
        machine.write("etc/dynflare/cloudflare-token", TOKEN);
        let credential = "LoadCredential=cloudflare-token:/etc/dynflare/cloudflare-token";
        let lines = format!("[Service]\n{credential}\n{service}\n");
        machine.write("etc/systemd/system/dynflare.service.d/test.conf", &lines);
        Some(machine)
    }

    /// Gives the home a new address, and returns it.
    pub(crate) fn change_address(&self) -> String {
        let address =
            format!("203.0.113.{}", 10 + self.address_changes.fetch_add(1, Ordering::Relaxed));
        self.lab.set_wan(address.parse().expect("an address"));
        address
    }

    /// Changes the address, and waits until the service has updated these full names.
    #[track_caller]
    pub(crate) fn follow_new_address(&self, machine: &SystemdMachine, names: &[&str]) {
        let address = self.change_address();
        machine.run_checked(&["systemctl", "kill", "--signal=USR1", "dynflare.service"]);

        let contents = |name: &str| {
            self.cloudflare.contents(name.split_once('.').expect("a full name").1, name, "A")
        };
        machine.wait_until(&format!("{names:?} have {address}"), |_| {
            names.iter().all(|name| contents(name) == [&*address])
        });
    }

    /// Starts a machine at home.
    pub(crate) fn start(&self, machine: MachineBuilder) -> Option<SystemdMachine> {
        machine.start(&self.lab, LabHost::HOME, BINARY)
    }

    /// The contents of the A records of a name at the provider.
    pub(crate) fn contents(&self, name: &str) -> Vec<String> {
        self.cloudflare.contents("example.org", &format!("{name}.example.org"), "A")
    }
}
