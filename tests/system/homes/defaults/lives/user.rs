//! The user of a life, who carries out its steps and knows what they have chosen.

use super::entry::Entry;
use super::life::{Life, LifeStep, OTHER_OWNER};
use super::person::choices::{Choices, Consent};
use crate::homes::defaults::installation::{API, CONFIG, Installation};
use crate::homes::defaults::network::Connection;
use crate::homes::defaults::random_home::{BOTH_TYPES, OTHER_MARKS, ProxyOption, Wish};
use crate::support::fake_docker::FakeDocker;
use crate::support::web_ui::PASSWORD;
use dynflare_testkit::cloudflare::FakeZone;
use dynflare_testkit::home_zones::{self, ZONES, full_name, zone_of};
use itertools::Itertools as _;
use serde_json::json;
use std::collections::{BTreeMap, BTreeSet};
use std::fs;

/// A daemon's first hostname, which is for the LAN. It has a domain of its own and only IPv6, because
/// tasks treat a zone's first hostname differently, and follow the example of one with only IPv4.
pub(super) const PRINTER: &str = "printer.example.com";
const PRINTER_ZONE: &str = "example.com";
const PRINTER_ENTRY: &str = "cloudflare:example.com:AAAA:printer?source=fd00::2";

/// It is in none of the domains for apps.
const OTHER_APP: &str = "other.example.com";

pub(super) struct User {
    pub(super) connection: Connection,
    /// What they have written about each listed hostname.
    pub(super) wishes: BTreeMap<String, Wish>,
    /// Those of them that do not follow the connection, because they are paused or for the LAN.
    pub(super) idle: BTreeSet<String>,
    /// The hostnames of the running apps.
    pub(super) apps: BTreeSet<String>,
    /// Those of them that come from a label.
    labelled: BTreeSet<String>,
    pub(super) allows_vpn: bool,
    /// What follows each domain in `domains`.
    app_options: &'static str,
}

impl User {
    /// Sets Dynflare up. A daemon gets a hostname for the LAN, because it would make no checks
    /// without any.
    pub(super) async fn move_in(life: &Life, installation: &mut Installation<'_>) -> Self {
        let user = Self {
            connection: life.connection,
            wishes: BTreeMap::new(),
            idle: BTreeSet::new(),
            apps: BTreeSet::new(),
            labelled: BTreeSet::new(),
            allows_vpn: false,
            app_options: "",
        };

        installation.job.is_daemon = life.is_daemon;
        if life.steps.iter().any(|step| matches!(step, LifeStep::Errand(_))) {
            installation.set_variable("DYNFLARE_PAGE_PASSWORD", PASSWORD);
        }
        installation.line.connect(user.connection);
        fs::create_dir(installation.path("nginx")).expect("a new folder");
        installation.docker = Some(FakeDocker::start().await);
        user.run_apps(installation);

        let mut entries = Vec::new();
        if life.is_daemon {
            installation.cloudflare.add_zone(FakeZone::new(PRINTER_ZONE));
            entries.push(PRINTER_ENTRY.to_owned());
        }
        user.write_config(&entries, installation);
        user
    }

    /// Replaces the records of one hostname.
    pub(super) fn edit_dashboard(hostname: &str, installation: &Installation) {
        let (label, values) = hostname.split_once('=').expect("a label");
        let name = full_name(label);
        for record in installation.records().iter().filter(|record| record.name == name) {
            installation.cloudflare.remove_record(&record.id);
        }

        let records = if values.is_empty() { Vec::new() } else { home_zones::parse(hostname) };
        for mut record in records {
            if hostname.ends_with(OTHER_OWNER) {
                record.comment = Some(OTHER_MARKS[0].to_owned());
            }
            installation.cloudflare.add_record(zone_of(&name).expect("a zone"), record);
        }
    }

    pub(super) async fn act(&mut self, mut step: &LifeStep, installation: &mut Installation<'_>) {
        if let LifeStep::Fail(number, failing) = step {
            installation.fail_request(*number);
            step = failing;
        }

        match *step {
            LifeStep::List(wish) => {
                let mut entries = entries_without(&wish.name(), installation);
                entries.push(wish.entry());
                self.write_config(&entries, installation);
                self.wishes.insert(wish.name(), wish);
            }
            LifeStep::Unlist(label) => {
                self.write_config(&entries_without(&full_name(label), installation), installation);
                self.wishes.remove(&full_name(label));
            }
            LifeStep::Add(wish) => {
                if installation.run_program(&["add", &wish.entry(), "--yes"]).await.code == 0 {
                    self.wishes.insert(wish.name(), wish);
                }
            }
            LifeStep::Remove(label) => {
                let name = full_name(label);
                if installation.run_program(&["remove", &name, "--delete-records"]).await.code == 0
                {
                    self.wishes.remove(&name);
                }
            }

            LifeStep::AppComes(label) => drop(self.apps.insert(full_name(label))),
            LifeStep::ContainerComes(label) => {
                self.apps.insert(full_name(label));
                self.labelled.insert(full_name(label));
            }
            LifeStep::AppGoes(label) => {
                self.apps.remove(&full_name(label));
                self.labelled.remove(&full_name(label));
            }
            LifeStep::NewAddress => self.connection.changes += 1,
            LifeStep::VpnStarts => self.connection.has_vpn = true,
            LifeStep::VpnEnds => self.connection.has_vpn = false,
            LifeStep::Restart => drop(installation.stop_daemon().await),
            LifeStep::EditDashboard(_) | LifeStep::Errand(_) | LifeStep::Fail(..) => {}
        }

        self.note_idle(&Entry::all(installation));
        self.run_apps(installation);
        installation.line.connect(self.connection);
    }

    /// Takes over the entries after a task. Their options only count as the user's wishes if the
    /// `choices` allow them.
    pub(super) fn adopt(&mut self, choices: &Choices, entries: &[Entry]) {
        let hostnames = choices.hostnames();
        let earlier = std::mem::take(&mut self.wishes);

        for entry in entries.iter().filter(|entry| entry.name != PRINTER) {
            let allows = |consent| hostnames.contains(&entry.name) && choices.allows(consent);
            let mut wish = earlier.get(&entry.name).copied().unwrap_or_default();

            let may_have_both = wish.types == Some(BOTH_TYPES) || allows(Consent::BothVersions);
            wish.types = entry.types.filter(|types| *types != BOTH_TYPES || may_have_both);
            if allows(Consent::PublicAddress) {
                wish.proxy = ProxyOption::Off;
            }
            self.wishes.insert(entry.name.clone(), wish);
        }

        self.allows_vpn |= choices.allows(Consent::VpnAddress);
        self.note_idle(entries);
    }

    fn note_idle(&mut self, entries: &[Entry]) {
        let idle = entries.iter().filter(|entry| entry.is_paused() || entry.is_for_lan());
        self.idle = idle.map(|entry| entry.name.clone()).collect();
    }

    /// Writes `allow_vpn`, or `proxied=false` for a hostname.
    pub(super) fn write_option(&mut self, name: &str, option: &str, installation: &Installation) {
        let mut entries =
            Entry::all(installation).into_iter().map(|entry| entry.text).collect_vec();
        if option == "allow_vpn" {
            self.allows_vpn = true;
        } else if self.wishes.contains_key(name) {
            for entry in entries.iter_mut().filter(|entry| Entry::parse(entry).name == name) {
                let separator = if entry.contains('?') { '&' } else { '?' };
                *entry = format!("{entry}{separator}{option}");
            }
        } else {
            self.app_options = "?proxied=false";
        }
        self.write_config(&entries, installation);
    }

    fn write_config(&self, entries: &[String], installation: &Installation) {
        let text = format!(
            "version = 1\nallow_vpn = {}\nrecords = {entries:?}\n\n\
             [providers.cloudflare]\nbase_url = 'http://{API}/client/v4'\n\
             token = 'env:CLOUDFLARE_API_TOKEN'\n\n\
             [discovery]\ndomains = {:?}\ngrace = '0s'\nnginx = {:?}\n{}",
            self.allows_vpn,
            ZONES.map(|zone| format!("{zone}{}", self.app_options)),
            installation.path("nginx").display().to_string(),
            installation.docker.as_ref().expect("it runs").setting(),
        );
        installation.folder.file(CONFIG, "");
        installation.append(&text);
    }

    /// Both platforms always have a further app, because one without any deletes nothing.
    fn run_apps(&self, installation: &Installation) {
        let names = self.apps.difference(&self.labelled).map(String::as_str).chain([OTHER_APP]);
        let sites = names.map(|name| format!("server {{ server_name {name}; }}")).join("\n");
        installation.folder.file("nginx/sites.conf", &sites);

        let container = |name| {
            let labels = json!({ "dynflare.name": name });
            json!({ "Id": name, "Names": [name], "State": "running", "Labels": labels })
        };
        let containers = self.labelled.iter().map(String::as_str).chain([OTHER_APP]).map(container);
        let docker = installation.docker.as_ref().expect("it runs");
        docker.state.send_modify(|state| state.containers = containers.collect());
    }
}

fn entries_without(name: &str, installation: &Installation) -> Vec<String> {
    let others = Entry::all(installation).into_iter().filter(|entry| entry.name != name);
    others.map(|entry| entry.text).collect()
}
