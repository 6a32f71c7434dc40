//! The user of a life, who carries out its steps and knows what they have chosen.

use super::life::{Life, LifeStep};
use crate::homes::defaults::installation::{API, CONFIG, Installation};
use crate::homes::defaults::network::Connection;
use crate::homes::defaults::random_home::Wish;
use dynflare_testkit::home_zones::{self, ZONES, full_name, value, zone_of};
use itertools::Itertools as _;
use std::collections::{BTreeMap, BTreeSet};
use std::fs;

pub(super) struct User {
    pub(super) connection: Connection,
    /// What they have written about each listed hostname.
    pub(super) wishes: BTreeMap<String, Wish>,
    /// The hostnames of the running apps.
    pub(super) apps: BTreeSet<String>,
    allows_vpn: bool,
    /// What follows each domain in `domains`.
    app_options: &'static str,
}

impl User {
    /// Sets Dynflare up. A daemon gets a hostname for the LAN, because it would make no checks
    /// without any.
    pub(super) fn move_in(life: &Life, installation: &mut Installation) -> Self {
        let user = Self {
            connection: life.connection,
            wishes: BTreeMap::new(),
            apps: BTreeSet::new(),
            allows_vpn: false,
            app_options: "",
        };

        installation.job.is_daemon = life.is_daemon;
        installation.line.connect(user.connection);
        fs::create_dir(installation.path("nginx")).expect("a new folder");
        user.write_sites(installation);
        let printer = format!("cloudflare:{}:A:printer?source={}", ZONES[0], value("LAN"));
        user.write_config(life.is_daemon.then_some(printer).as_slice(), installation);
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
        for record in records {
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
            LifeStep::AppGoes(label) => drop(self.apps.remove(&full_name(label))),
            LifeStep::NewAddress => self.connection.changes += 1,
            LifeStep::VpnStarts => self.connection.has_vpn = true,
            LifeStep::VpnEnds => self.connection.has_vpn = false,
            LifeStep::Restart => drop(installation.stop_daemon().await),
            LifeStep::EditDashboard(_) | LifeStep::Fail(..) => {}
        }

        self.write_sites(installation);
        installation.line.connect(self.connection);
    }

    /// Writes `allow_vpn`, or `proxied=false` for a hostname.
    pub(super) fn write_option(&mut self, name: &str, option: &str, installation: &Installation) {
        let mut entries = entries(installation);
        if option == "allow_vpn" {
            self.allows_vpn = true;
        } else if self.wishes.contains_key(name) {
            for entry in entries.iter_mut().filter(|entry| name_in(entry) == name) {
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
             [discovery]\ndomains = {:?}\ngrace = '0s'\nnginx = {:?}\n",
            self.allows_vpn,
            ZONES.map(|zone| format!("{zone}{}", self.app_options)),
            installation.path("nginx").display().to_string(),
        );
        installation.folder.file(CONFIG, "");
        installation.append(&text);
    }

    /// nginx always has a further site, because a platform without any deletes nothing.
    fn write_sites(&self, installation: &Installation) {
        let names = self.apps.iter().map(String::as_str).chain(["other.example.com"]);
        let sites = names.map(|name| format!("server {{ server_name {name}; }}")).join("\n");
        installation.folder.file("nginx/sites.conf", &sites);
    }
}

/// The list `records`, which tasks also change.
fn entries(installation: &Installation) -> Vec<String> {
    let text = fs::read_to_string(installation.path(CONFIG)).expect("the configuration");
    let config: toml::Table = text.parse().expect("TOML");

    let list = config.get("records").and_then(toml::Value::as_array).into_iter().flatten();
    list.map(|entry| entry.as_str().expect("a text").to_owned()).collect()
}

fn entries_without(name: &str, installation: &Installation) -> Vec<String> {
    entries(installation).into_iter().filter(|entry| name_in(entry) != name).collect()
}

fn name_in(entry: &str) -> String {
    let head = entry.split('?').next().unwrap_or_default();
    match head.split(':').collect_vec()[..] {
        [_, zone, _, "@"] => zone.to_owned(),
        [_, zone, _, label] if zone != "auto" => format!("{label}.{zone}"),
        [.., name] => name.to_owned(),
        [] => unreachable!("a text has at least one part"),
    }
}
