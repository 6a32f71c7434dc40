//! A running daemon can have other options than the command that changes a name, such as its own
//! `--owner`. It would then undo the change at its next check.
//!
//! This module compares a change with the options and the addresses that the daemon reports.

use crate::later_checks::facts::local_addresses;
use crate::later_checks::planned_record::{
    PlannedRecord, gets_values, planned_records, writes_comment,
};
use crate::plan::DnsEffect;
use crate::prepared::PreparedEdit;
use dynflare_cli_common::daemon_config::{DaemonConfig, ReloadMode};
use dynflare_cli_common::status::query_status;
use dynflare_config::DecidingValues;
use dynflare_core::address::Family;
use dynflare_engine::detection::DetectionReport;
use dynflare_report::status::DaemonStatus;
use itertools::Itertools as _;
use std::collections::BTreeSet;
use std::net::IpAddr;
use std::time::Duration;
use tokio::time::timeout;

/// How long a command waits for the daemon's answer.
const TIME_LIMIT: Duration = Duration::from_secs(3);

/// The options with which a daemon checks the records of a configuration.
#[derive(Debug, PartialEq, Eq)]
pub enum DaemonOptions {
    /// No daemon uses this configuration.
    NoDaemon,
    /// It has an earlier version, does not answer, or has not accepted the current files.
    Unknown,
    /// The values of its settings.
    Known(DecidingValues),
}

/// Why a daemon may undo a change.
#[derive(Debug)]
pub struct DaemonDifference {
    /// The keys of the settings in which it differs.
    pub keys: Vec<&'static str>,
    /// The other address that these settings give it.
    pub address: Option<IpAddr>,
}

impl DaemonOptions {
    /// Asks the daemon with the state directory of this change.
    pub async fn ask(edit: &PreparedEdit) -> Self {
        let settings = edit.draft.settings_without_secrets().ok();
        let Some(state_dir) = settings.and_then(|settings| settings.state_dir.value.clone()) else {
            return Self::NoDaemon;
        };

        let answer = DaemonConfig::ask(&state_dir, &edit.draft.path, ReloadMode::Keep);
        match timeout(TIME_LIMIT, answer).await {
            Ok(DaemonConfig::NoDaemon | DaemonConfig::OtherFile(_)) => Self::NoDaemon,
            Ok(DaemonConfig::Active(status)) if !status.deciding_values.is_empty() => {
                Self::Known(status.deciding_values)
            }
            Ok(_) | Err(_) => Self::Unknown,
        }
    }

    pub(super) fn values(&self) -> Option<&DecidingValues> {
        match self {
            Self::Known(values) => Some(values),
            Self::NoDaemon | Self::Unknown => None,
        }
    }

    /// Why the daemon may undo the change. Leaves out the settings in `reported`.
    pub async fn differences(
        &self,
        edit: &PreparedEdit,
        planned: &DnsEffect,
        reported: &[&str],
    ) -> Vec<DaemonDifference> {
        let Some(of_daemon) = self.values() else { return Vec::new() };
        let Ok(given) = edit.draft.settings_without_secrets() else { return Vec::new() };
        let own = given.deciding_values();
        let differs = |key: &&str| !reported.contains(key) && of_daemon.get(*key) != own.get(*key);

        let mut records = planned_records(edit, planned, &given);
        records.retain(|record| record.is_decided);

        // Other sources usually see the same address.
        let mut differences = Vec::new();
        let keys = ["pool", "allow", "deny"].into_iter().filter(differs).collect_vec();
        let votes = records.iter().flat_map(PlannedRecord::votes).collect_vec();
        if !keys.is_empty()
            && let Some(state_dir) = &given.state_dir.value
            && let Some(pool) = of_daemon.get("pool")
            && let Ok(status) = query_status(state_dir).await
            && let Some(address) = differing_address(&votes, &status, pool)
        {
            differences.push(DaemonDifference { keys, address: Some(address) });
        }

        let writes_mark = |record: &PlannedRecord<'_>| {
            writes_comment(record.event) || record.has_mark && gets_values(record.event)
        };
        if differs(&"owner") && records.iter().any(writes_mark) {
            differences.push(DaemonDifference { keys: vec!["owner"], address: None });
        }
        differences
    }
}

/// Whether a source of this pool certainly still has the address. With other sources, the daemon
/// may only have missed a change so far, and the command would have to wait for them.
fn is_current(address: IpAddr, pool: &BTreeSet<String>) -> bool {
    pool.iter().any(|source| match source.split_once(':') {
        Some(("static", fixed)) => fixed.split(',').any(|text| text.parse() == Ok(address)),
        Some(("interface", _)) => local_addresses().contains(&address),
        _ => false,
    })
}

/// The first current address of the daemon that differs from the vote for the same family and
/// uplink.
fn differing_address(
    votes: &[&DetectionReport],
    status: &DaemonStatus,
    pool: &BTreeSet<String>,
) -> Option<IpAddr> {
    status.addresses.iter().find_map(|detected| {
        let address = detected.address?;
        let vote = votes.iter().find(|vote| {
            vote.family() == Family::of(address)
                && vote.uplink.as_deref() == detected.uplink.as_deref()
        })?;
        (vote.address()? != address && is_current(address, pool)).then_some(address)
    })
}

#[cfg(test)]
mod tests {
    use super::{is_current, local_addresses};

    #[test]
    fn a_static_source_counts_for_each_of_its_addresses() {
        let pool = ["ipify", "static:2001:db8::1,203.0.113.9"].map(str::to_owned).into();

        assert!(is_current([203, 0, 113, 9].into(), &pool));
        assert!(!is_current([203, 0, 113, 8].into(), &pool));
    }

    #[test]
    fn an_interface_source_only_counts_while_this_machine_has_the_address() {
        let pool = ["interface:eth0".to_owned()].into();

        assert!(local_addresses().into_iter().all(|address| is_current(address, &pool)));
        assert!(!is_current([203, 0, 113, 9].into(), &pool));
    }
}
