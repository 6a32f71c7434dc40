//! A home with a zone at Cloudflare, whose IPv4 and IPv6 addresses a test sets.

use crate::support::daemon::{Daemon, Start};
use crate::support::lab::Lab;
use dynflare_testkit::cloudflare::{FakeRecord, FakeZone};
use dynflare_testkit::harness::TestOutput;
use dynflare_testkit::home_zones::{self, ZONES, zone_of};
use std::path::PathBuf;

pub(super) const IPV4: &str = "203.0.113.7";
pub(super) const IPV6: &str = "2001:db8::7";
pub(super) const NONE: [&str; 0] = [];

/// Two files are the sources, because they can report both IP versions on every machine.
pub(super) struct FileHome {
    pub(super) lab: Lab,
    /// Further lines of the configuration.
    pub(super) settings: String,
}

impl FileHome {
    /// A home with both IP versions, and with these records in example.org.
    pub(super) async fn new(records: impl IntoIterator<Item = FakeRecord>) -> Self {
        let lab = Lab::new().await;
        lab.cloudflare.add_zone(FakeZone::new("example.org"));
        for record in records {
            lab.cloudflare.add_record("example.org", record);
        }

        let home = Self { lab, settings: String::new() };
        home.set_addresses(&[IPV4, IPV6]);
        home
    }

    /// A home with both IP versions, and with two zones in the notation of [`home_zones`].
    pub(super) async fn with_zones(records: &str) -> Self {
        let home = Self::new([]).await;
        home.lab.cloudflare.add_zone(FakeZone::new(ZONES[1]));
        home.replace_records(records);
        home.connect("4,6");
        home
    }

    /// Edits both zones as in the dashboard. Only the hostnames that differ are replaced.
    pub(super) fn replace_records(&self, records: &str) {
        let [old, new] = [&self.zones(), records]
            .map(|text| text.split(' ').map(str::to_owned).collect::<Vec<_>>());
        let cloudflare = &self.lab.cloudflare;

        for gone in
            old.iter().filter(|one| !new.contains(one)).flat_map(|one| home_zones::parse(one))
        {
            let existing = cloudflare.records(zone_of(&gone.name).expect("a zone"));
            for record in existing.iter().filter(|record| record.name == gone.name) {
                cloudflare.remove_record(&record.id);
            }
        }
        for added in
            new.iter().filter(|one| !old.contains(one)).flat_map(|one| home_zones::parse(one))
        {
            cloudflare.add_record(zone_of(&added.name).expect("a zone"), added);
        }
    }

    /// The records of both zones in that notation.
    pub(super) fn zones(&self) -> String {
        home_zones::describe(&ZONES.map(|zone| self.lab.cloudflare.records(zone)).concat())
    }

    /// Sets the addresses in that notation, such as `44,66`.
    pub(super) fn connect(&self, addresses: &str) {
        self.set_addresses(&addresses.split(',').map(home_zones::value).collect::<Vec<_>>());
    }

    pub(super) fn set_addresses(&self, addresses: &[&str]) {
        set_votes(&self.lab, addresses, addresses);
    }

    /// Runs a command with these entries in the configuration.
    pub(super) async fn run(&self, records: &[&str], arguments: &[&str]) -> TestOutput {
        self.lab.command(&self.config(records), arguments).run().await
    }

    pub(super) fn start_daemon(self, records: &[&str]) -> Daemon {
        let config = self.config(records);
        Daemon::start_in(self.lab, &Start { config: &config, ..Start::default() })
    }

    /// The addresses of a subdomain, IPv4 first.
    pub(super) fn addresses(&self, subdomain: &str) -> Vec<String> {
        addresses_of(&self.lab, subdomain)
    }

    pub(super) fn forget_state(&self) {
        std::fs::remove_dir_all(self.lab.folder.path().join("state")).expect("there is a state");
    }

    fn config(&self, records: &[&str]) -> String {
        let [first, second] = sources(&self.lab).map(|file| file.display().to_string());
        format!(
            "version = 1\n\
             records = {records:?}\n\
             {}\n\
             confirm = false\n\
             quorum = 2\n\
             pool = [\"file:{first}\", \"file:{second}\"]\n\
             allow = [\"203.0.113.0/24\", \"198.51.100.0/24\", \"2001:db8::/32\"]\n\
             [providers.cloudflare]\n\
             base_url = \"{}/client/v4\"\n",
            self.settings,
            self.lab.api()
        )
    }
}

/// Sets what each source reports. The vote of an IP version fails if they differ.
pub(super) fn set_votes(lab: &Lab, first: &[&str], second: &[&str]) {
    for (file, addresses) in sources(lab).iter().zip([first, second]) {
        std::fs::write(file, addresses.join("\n")).expect("the test owns the folder");
    }
}

pub(super) fn addresses_of(lab: &Lab, subdomain: &str) -> Vec<String> {
    let name = format!("{subdomain}.example.org");
    ["A", "AAAA"].map(|rtype| lab.cloudflare.contents("example.org", &name, rtype)).concat()
}

/// The A or AAAA record of a subdomain, as the user would enter it in the dashboard.
pub(super) fn record(subdomain: &str, address: &str) -> FakeRecord {
    let rtype = if address.contains(':') { "AAAA" } else { "A" };
    FakeRecord::new(rtype, &format!("{subdomain}.example.org"), address)
}

fn sources(lab: &Lab) -> [PathBuf; 2] {
    ["first", "second"].map(|name| lab.folder.path().join(name))
}
