//! The file of a set-up: its records, its machines, and what happens in its day.

use crate::days::accounts::Name;
use crate::days::clock::{MINUTE, Time};
use crate::days::home::config::HomeConfig;
use crate::days::home::lookups::LookupServices;
use crate::days::providers::AddressRecord;
use crate::days::servers::{DnsBehavior, Servers};
use dynflare_core::address::Family;
use serde::Deserialize;
use std::fs;
use std::net::IpAddr;
use std::path::Path;

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct WantedSetup {
    /// The records before the day, each as `NAME ADDRESS` or `NAME ADDRESS COMMENT`.
    records: Vec<String>,
    /// The names whose records are behind Cloudflare's proxy.
    #[serde(default)]
    proxied: Vec<String>,
    /// The minutes that the name servers need to publish an update.
    dns_delay: Option<u64>,
    pub(super) machines: Vec<Machine>,
    pub(super) events: Vec<SetupEvent>,
}

/// It has its own public addresses and one state directory.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Machine {
    pub(super) name: String,
    /// Those at the start of the day.
    pub(super) addresses: Vec<IpAddr>,
    /// A state directory allows one daemon, so all jobs but the first always run from cron.
    pub(super) jobs: Vec<Job>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Job {
    pub(super) name: String,
    /// Lines for the top of its configuration.
    #[serde(default)]
    settings: String,
    #[serde(default)]
    pub(super) arguments: Vec<String>,
}

#[derive(Deserialize)]
pub(super) struct SetupEvent {
    /// The hour and the minute.
    at: (Time, Time),
    #[serde(flatten)]
    pub(super) action: SetupAction,
}

#[derive(Deserialize)]
#[serde(untagged, deny_unknown_fields)]
pub(super) enum SetupAction {
    /// One family at a time. Otherwise, chance decides whether one check or two publish them.
    NewAddress { machine: String, address: IpAddr },
    /// Another client changes its records.
    Replacement { replace: IpAddr, with: IpAddr },
    /// The user runs a command with the configuration of a job.
    Command { job: String, command: String },
    /// The job's daemon restarts, if it has one.
    Restart { restart: String },
}

impl WantedSetup {
    pub(super) fn read(file: &Path) -> Self {
        let text = fs::read_to_string(file).expect("a file of the checkout");
        toml::from_str(&text).unwrap_or_else(|error| panic!("{}: {error}", file.display()))
    }

    pub(super) fn records(&self) -> impl Iterator<Item = AddressRecord> {
        let parse = |line: &str| {
            let mut words = line.splitn(3, ' ');
            let name = Name::find(words.next()?)?;
            let address = words.next()?.parse().ok()?;
            Some(AddressRecord { name, address, comment: words.next().map(str::to_owned) })
        };
        self.records.iter().map(move |line| parse(line).unwrap_or_else(|| panic!("{line}")))
    }

    pub(super) fn proxied_names(&self) -> impl Iterator<Item = Name> {
        self.proxied.iter().map(|text| Name::find(text).unwrap_or_else(|| panic!("{text}")))
    }

    pub(super) fn dns_behavior(&self) -> DnsBehavior {
        let delayed = |minutes| DnsBehavior::Delayed(minutes * MINUTE);
        self.dns_delay.map_or(DnsBehavior::Current, delayed)
    }

    /// The machines share the network of the lab, so all of them have IPv6, or none.
    pub(super) fn has_ipv6(&self) -> bool {
        self.machines.iter().any(|machine| machine.addresses.iter().any(IpAddr::is_ipv6))
    }
}

impl Job {
    /// The comment with the arguments gives their accounts a table, too.
    pub(super) fn config(&self, machine: &Machine, servers: &Servers) -> String {
        let Self { name, settings, arguments } = self;
        let settings = format!(
            "# {arguments:?}\n\
             {settings}\n\
             notify.webhook.webhook_url = 'WEBHOOK/'\n\
             notify.webhook.body = '{name} notifies ({{kind}}): {{message}}'\n\
             notify.webhook.headers = {{ content-type = 'text/plain' }}\n\
             notify.healthchecks.ping_url = 'MONITOR/{name}'"
        );

        let lookups = LookupServices::One(machine.name.clone());
        HomeConfig { lookups, ..HomeConfig::of([], &settings) }.file(&Family::BOTH, servers)
    }
}

impl SetupEvent {
    pub(super) fn time(&self) -> Time {
        let (hour, minute) = self.at;
        (hour * 60 + minute) * MINUTE
    }
}
