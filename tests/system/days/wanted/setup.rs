//! The file of a set-up: its records, its machines, and what happens in its day.

use crate::days::accounts::{Account, Name};
use crate::days::clock::{MINUTE, Time};
use crate::days::providers::AddressRecord;
use crate::days::servers::{DnsBehavior, Servers, WebService};
use dynflare_core::address::Family;
use serde::Deserialize;
use std::fs;
use std::net::IpAddr;
use std::path::Path;

/// An address service that a machine without IPv6 has no route to.
const DISTANT_IPV6_URL: &str = "http://[2001:db8:cafe::10]/";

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

    /// A job's configuration. All intervals and limits are the default ones.
    pub(super) fn config(&self, machine: &Machine, job: &Job, servers: &Servers) -> String {
        let ipv4_url = servers.address_url(&machine.name, Family::V4);
        let ipv6_url = if self.has_ipv6() {
            servers.address_url(&machine.name, Family::V6)
        } else {
            DISTANT_IPV6_URL.to_owned()
        };
        let webhook = servers.address_of(WebService::Webhook);
        let monitor = servers.address_of(WebService::Monitor);
        let Job { name, settings, arguments } = job;

        let mut tables = vec![format!(
            r#"version = 1
{settings}
pool = ["service"]
quorum = 1
allow = ["203.0.113.0/24", "2001:db8::/32"]

[sources.service]
spec = "url:{ipv4_url}"
ipv6 = "{ipv6_url}"
trust = "vote"

[notify.webhook]
webhook_url = "http://{webhook}/"
body = "{name} notifies ({{kind}}): {{message}}"
headers = {{ content-type = "text/plain" }}

[notify.healthchecks]
ping_url = "http://{monitor}/{name}""#
        )];

        let text = format!("{settings}{arguments:?}");
        let used = Account::ALL.into_iter().filter(|account| text.contains(account.zone()));
        tables.extend(used.map(|account| servers.account_table(account)));
        tables.join("\n\n") + "\n"
    }
}

impl SetupEvent {
    pub(super) fn time(&self) -> Time {
        let (hour, minute) = self.at;
        (hour * 60 + minute) * MINUTE
    }
}
