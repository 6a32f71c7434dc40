//! Compares a change with the options and the addresses of a running daemon.

use crate::later_checks::{PlannedRecord, gets_values, planned_records, writes_comment};
use crate::plan::DnsEffect;
use crate::prepared::PreparedEdit;
use dynflare_command::daemon_config::{DaemonConfig, ReloadMode};
use dynflare_command::kick::send_kick;
use dynflare_command::options::StepMode;
use dynflare_command::status::query_status;
use dynflare_config::DecidingValues;
use dynflare_core::address::Family;
use dynflare_engine::detection::DetectionReport;
use dynflare_report::status::{AddressVerdict, DaemonStatus};
use itertools::Itertools as _;
use std::net::IpAddr;
use std::path::Path;
use std::time::Duration;
use tokio::time::{sleep, timeout};

/// How long a command waits for the daemon's answer, or for its check.
const TIME_LIMIT: Duration = Duration::from_secs(3);

const RETRY_INTERVAL: Duration = Duration::from_millis(100);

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
    pub address: Option<DifferingAddress>,
}

/// An address that the daemon has detected, and this command has not.
#[derive(Clone, Copy, Debug)]
pub enum DifferingAddress {
    /// It has just detected it again.
    Current(IpAddr),
    /// It may only have missed a change so far.
    LastSeen(IpAddr),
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
        steps: StepMode,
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
            && let Some(address) = compare_addresses(&votes, state_dir, steps).await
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

impl DaemonDifference {
    /// Whether the daemon's next check cannot end it.
    pub fn is_confirmed(&self) -> bool {
        !matches!(self.address, Some(DifferingAddress::LastSeen(_)))
    }
}

/// The daemon may not have noticed a new address yet, so it checks again if it has another one.
/// That check can write records, which a dry run must not cause.
async fn compare_addresses(
    votes: &[&DetectionReport],
    state_dir: &Path,
    steps: StepMode,
) -> Option<DifferingAddress> {
    let before = query_status(state_dir).await.ok()?;
    let (DifferingAddress::Current(address) | DifferingAddress::LastSeen(address)) =
        differing_address(votes, &before)?;

    if steps == StepMode::Apply
        && can_check_in_time(&before)
        && let Ok(Some(after)) = timeout(TIME_LIMIT, check_again(state_dir, &before)).await
    {
        return differing_address(votes, &after);
    }
    Some(DifferingAddress::LastSeen(address))
}

/// Without records, a daemon has no checks. Slow sources will probably be slow again.
fn can_check_in_time(status: &DaemonStatus) -> bool {
    let mut detections = status.addresses.iter().filter_map(|address| address.recent.last());
    !status.records.is_empty()
        && detections.all(|detection| Duration::from_millis(detection.took_ms) < TIME_LIMIT)
}

/// The status after a new check. A check does not wait for slow providers.
async fn check_again(state_dir: &Path, before: &DaemonStatus) -> Option<DaemonStatus> {
    send_kick(state_dir).await.ok()?;
    loop {
        sleep(RETRY_INTERVAL).await;
        let status = query_status(state_dir).await.ok()?;
        if status.counters.rounds > before.counters.rounds && !status.in_round {
            return Some(status);
        }
    }
}

/// The first address of the daemon that differs from the vote for the same family and uplink, as
/// of its last check.
fn differing_address(
    votes: &[&DetectionReport],
    status: &DaemonStatus,
) -> Option<DifferingAddress> {
    let last_check = status.round.as_ref().map(|round| round.at);

    status.addresses.iter().find_map(|detected| {
        let address = detected.address?;
        let vote = votes.iter().find(|vote| {
            vote.family() == Family::of(address)
                && vote.uplink.as_deref() == detected.uplink.as_deref()
        })?;

        if vote.address()? == address {
            None
        } else if detected.verdict == AddressVerdict::Agreed && detected.agreed_at == last_check {
            Some(DifferingAddress::Current(address))
        } else {
            Some(DifferingAddress::LastSeen(address))
        }
    })
}
