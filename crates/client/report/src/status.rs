//! The status report of the daemon.
//!
//! The daemon creates one after each iteration of its loop, for the control socket, the status
//! pages and `dynflare status`.

use crate::address_notes::AddressNote;
use crate::detection::{DetectionReport, LocalRoute};
use crate::follow_status::FollowStatus;
use crate::history_event::{HistoryEvent, StoredBallot, family_number};
use crate::left_behind::LeftBehindNote;
use crate::nat::CgnatNote;
use crate::network_state::has_error_reply;
use crate::style::Style;
use crate::{time_format, words};
use dynflare_core::Timestamp;
use dynflare_core::failure::problem::ProblemKey;
use dynflare_core::pacing::millis;
use dynflare_core::saved_state::RecordWarning;
use dynflare_core::saved_state::dns_finding::DnsFinding;
use dynflare_messages::clean::Cleaner;
use dynflare_messages::explanation::Explanation;
use dynflare_messages::record::RecordIdentity;
use dynflare_net::files::file_versions::FileVersions;
use serde::{Deserialize, Serialize};
use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;
use std::path::PathBuf;
use std::time::Duration;

mod condition;
mod current_problems;
mod impact;
mod name_rows;
mod problem;
pub mod problem_text;
mod states;
#[cfg(test)]
mod tests;
pub mod text;

pub use crate::impact::{AddressMismatch, ImpactGroup, IpVersions, RecordImpact};
pub use condition::RecordCondition;
pub use current_problems::{CurrentProblem, ProblemSeverity, ProblemStatus, SharedCause};
pub use dynflare_core::failure::incident::impact::FailureImpact;
pub use dynflare_engine::confirm::{Confirmation, ConfirmationState};
pub use impact::record_impacts;
pub use problem::DaemonProblem;
pub use states::{AddressVerdict, RecordState, ReplicaRole};

/// The status report.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct DaemonStatus {
    /// The program version.
    pub version: String,
    /// The process ID.
    pub pid: u32,
    /// When the daemon started.
    pub started: Timestamp,
    /// The time of this report.
    pub at: Timestamp,
    /// Whether a round is running.
    pub in_round: bool,
    /// The regular interval between rounds, in seconds. `None` if rounds are started by a cron
    /// expression or only by events.
    pub interval: Option<u64>,
    /// The longest time between two lookups of the sentinel, in seconds. `None` without one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub sentinel_interval: Option<u64>,
    /// When the last round ended in which every record was up to date or updated.
    pub fine: Option<Timestamp>,
    /// Until when the daemon counts as healthy without another such round.
    pub healthy_until: Timestamp,
    /// When monitors get a failure, if an address cannot be found or published until then.
    #[serde(skip)]
    pub failure_ping_at: Option<Timestamp>,
    /// The last round.
    pub round: Option<RoundStatus>,
    /// The next planned round.
    pub next: Option<NextRound>,
    /// The public addresses of this machine.
    pub addresses: Vec<AddressStatus>,
    /// The records, in the order of the configuration. The paused ones are last.
    pub records: Vec<RecordStatus>,
    /// The triggers.
    pub triggers: Vec<TriggerStatus>,
    /// Why the configuration on disk is not in use, if it is invalid.
    pub config_mistake: Option<String>,
    /// What the user can do about it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub config_hint: Option<String>,
    /// The configuration that the daemon has read last. The control socket has its own request for
    /// it.
    #[serde(skip)]
    pub config: ConfigStatus,
    /// The counters since the start.
    pub counters: DaemonCounters,
    /// Which of several replicas writes the records. `None` if the daemon is the only one.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub lease: Option<LeaseStatus>,
    /// Further problems that do not concern a single record.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub problems: Vec<DaemonProblem>,
    /// The problems in the saved state, including those of other jobs.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub open_problems: Vec<ProblemStatus>,
    /// The addresses that visitors may get besides those in `records`.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub other_addresses: Vec<AddressNote>,
    /// The hostnames that are not in `records`, and still have a previous address.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub left_behind: Option<LeftBehindNote>,
    /// The note that the router is behind carrier-grade NAT.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub cgnat: Option<CgnatNote>,
    /// Whether hostnames that are not in `records` follow the address (`update_unlisted`).
    #[serde(flatten)]
    pub following: FollowStatus,
    /// Whether such hostnames are being updated now. The message about a change waits for them.
    #[serde(skip)]
    pub awaits_unlisted: bool,
}

/// The configuration that a daemon has read last, whether it has accepted it or not.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct ConfigStatus {
    /// The absolute path of the file, if there is one.
    pub path: Option<PathBuf>,
    /// The [version](dynflare_net::files::file_versions::file_version) of this file.
    pub version: Option<String>,
    /// The variable or argument that sets the records instead of the file.
    pub records_override: Option<String>,
    /// Whether the file lists no records that this could replace.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub has_no_saved_records: bool,
    /// For each account, the variable or argument that sets its credentials instead of the file.
    pub credential_overrides: BTreeMap<String, String>,
    /// The accounts whose credentials are in its variables or arguments, even unused ones.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub variable_accounts: BTreeSet<String>,
    /// The variable or argument that sets the address of the page instead of the file.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub listen_override: Option<String>,
    /// The settings that decide what it writes. Its arguments can differ from the file.
    #[serde(default)]
    pub deciding_values: dynflare_config::DecidingValues,
    /// Why the daemon can only use all of it after a restart.
    pub restart_reason: Option<String>,
    /// All files that were read, including those with secrets.
    #[serde(skip)]
    pub files: FileVersions,
}

/// Which of several replicas writes the records.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct LeaseStatus {
    /// The name of the lease.
    pub name: String,
    /// The name of this replica.
    pub replica: String,
    /// What this replica does.
    pub role: ReplicaRole,
    /// The replica that writes the records. `None` if it is unknown.
    pub writer: Option<String>,
    /// Since when this replica has its role.
    pub since: Timestamp,
    /// Why the lease cannot be used.
    pub cause: Option<String>,
}

impl LeaseStatus {
    /// Which replica writes the records, as a clause.
    pub fn description(&self) -> String {
        let Self { name, role, writer, .. } = self;
        match (role, writer) {
            (ReplicaRole::Writer, _) => format!("this replica writes the records (lease {name})"),
            (ReplicaRole::Standby, Some(writer)) => {
                format!("standby: {writer} writes the records (lease {name})")
            }
            _ => format!("this replica changes no records, because it cannot use the lease {name}"),
        }
    }
}

/// How late a round may start before the loop counts as stuck.
const MAX_ROUND_DELAY: Duration = Duration::from_mins(2);

/// How long a round may take. Longer than any configurable time limit, with room for listing and
/// writing.
const MAX_ROUND_DURATION: Duration = Duration::from_mins(30);

impl DaemonStatus {
    /// Adds the times of changes by tasks and before the start of the daemon, from the history.
    pub fn add_earlier_changes(&mut self, events: &[HistoryEvent]) {
        // The last event counts, because the clock may have been wrong.
        let changes: BTreeMap<&RecordIdentity, Timestamp> = events
            .iter()
            .filter(|event| event.details.is_changed())
            .filter_map(|event| Some((event.record.as_ref()?, event.at)))
            .collect();
        for record in &mut self.records {
            let saved = changes.get(&record.record).copied();
            record.changed =
                record.changed.max(saved.filter(|at| record.changed.is_none() || *at <= self.at));
        }
    }

    /// The status for readers without a login. It has none of the other addresses that a proxy
    /// hides.
    pub fn without_hidden_addresses(&self) -> Cow<'_, Self> {
        let mut status = Cow::Borrowed(self);
        for (index, note) in self.other_addresses.iter().enumerate() {
            if note.proxied {
                let note = &mut status.to_mut().other_addresses[index];
                note.values.clear();
                note.replaced = None;
            }
        }
        status
    }

    /// Whether the daemon is healthy at `now`: its loop is running, no record is wrong in DNS, and
    /// the last successful round is recent enough. The error is the reason, as the end of a
    /// sentence.
    pub fn health(&self, now: Timestamp) -> Result<(), String> {
        if self.is_stuck(now) {
            let last = time_format::format_ago(self.at, now);
            return Err(format!("Dynflare does not respond, its last activity was {last}"));
        }
        if let Some(problem) = self.failure() {
            return Err(problem.sentence());
        }
        if let Some(record) = self.records.iter().find(|record| record.is_wrong_in_dns()) {
            let (cause, _) = record.problems().next().unwrap_or_default();
            return Err(format!("DNS is wrong for {}: {cause}", record.record));
        }
        if now <= self.healthy_until {
            return Ok(());
        }
        let failing = match self.count_names(&[RecordCondition::Failing]) {
            0 => String::new(),
            failing => format!("; {} failing", words::pluralize(failing, "hostname")),
        };
        Err(format!("{}{failing}", self.last_success(now)))
    }

    /// Whether the first round has not ended yet. There is none as long as no record needs an
    /// update.
    pub fn is_starting(&self) -> bool {
        self.round.is_none()
            && self.records.iter().any(|record| record.state != RecordState::Paused)
    }

    /// The condition of each name, which is the worst one of its records. Users think of names:
    /// they rarely know that one has two records.
    pub fn name_conditions(&self) -> Vec<RecordCondition> {
        let names = words::group(
            self.records.iter().map(|record| (&record.record.name, record.condition())),
        );
        names.into_iter().filter_map(|(_, conditions)| conditions.into_iter().min()).collect()
    }

    /// How many names have one of these conditions.
    pub fn count_names(&self, counted: &[RecordCondition]) -> usize {
        self.name_conditions().iter().filter(|condition| counted.contains(condition)).count()
    }

    /// The records that lists show. One that needs no value is left out if its name has another
    /// one.
    pub fn shown_records(&self) -> Vec<&RecordStatus> {
        let is_active = |record: &&RecordStatus| match record.condition() {
            RecordCondition::Skipped => false,
            RecordCondition::Paused => record.has_values() || record.changed.is_some(),
            _ => true,
        };
        let names: BTreeSet<&String> =
            self.records.iter().filter(is_active).map(|record| &record.record.name).collect();
        let is_shown =
            |record: &&RecordStatus| is_active(record) || !names.contains(&record.record.name);
        let written =
            self.records.iter().filter(|record| record.condition() != RecordCondition::LeftAlone);
        written.filter(is_shown).collect()
    }

    /// The records of the hostnames that are left alone, each with the reason. Lists show them in
    /// groups, after the [others](Self::shown_records).
    pub fn left_records(&self) -> impl Iterator<Item = (&String, &RecordIdentity)> {
        let left = self.records.iter().filter(|record| record.state == RecordState::LeftAlone);
        left.filter_map(|record| Some((record.left_alone.as_ref()?, &record.record)))
    }

    /// Whether any source has answered in its last vote.
    pub fn has_source_answer(&self) -> bool {
        self.addresses.iter().flat_map(|address| &address.ballots).any(StoredBallot::is_opinion)
    }

    /// Whether the connection should have this address: a source has answered, or a record fails
    /// without it.
    pub fn expects(&self, address: &AddressStatus) -> bool {
        let other_type = if address.family == 6 { "A" } else { "AAAA" };
        let mut records = self.records.iter().filter(|record| record.source.is_none());
        address.ballots.iter().any(StoredBallot::is_opinion)
            || address.has_error_reply
            || records.any(|record| {
                (record.state == RecordState::NotAgreed && record.record.rtype != other_type)
                    || address.is_down_for(record)
            })
    }

    /// Says that the questions between two checks get no answer, if that is so.
    pub fn silence(&self, now: Timestamp) -> Option<String> {
        let silent: Vec<_> =
            self.addresses.iter().filter(|one| one.silent_since.is_some()).collect();
        let since = silent.iter().filter_map(|address| address.silent_since).min()?;

        let has_other_line = self.addresses.iter().any(|address| {
            address.silent_since.is_none() && address.verdict == AddressVerdict::Agreed
        });
        let labels: Vec<_> = silent.iter().map(|address| address.label()).collect();
        let scope = if has_other_line {
            format!(" about {}", words::join_and(&labels))
        } else {
            String::new()
        };

        let duration = words::format_rounded_duration(now.since(since));
        Some(format!("no IP lookup service has answered{scope} for {duration}"))
    }

    /// Whether the loop of the daemon has stopped, because a round has not started or ended in
    /// time.
    pub fn is_stuck(&self, now: Timestamp) -> bool {
        let deadline = match (&self.next, self.in_round) {
            (_, true) => Some(self.at.plus(MAX_ROUND_DURATION)),
            (Some(next), false) => Some(next.at.max(self.at).plus(MAX_ROUND_DELAY)),
            // Rounds are only started by events, so none can be late.
            (None, false) => None,
        };
        deadline.is_some_and(|deadline| now > deadline)
    }

    /// The seconds between two lookups of the public address, if those happen more often than the
    /// checks. Without a public address, all records have sources of their own.
    pub fn watch_interval(&self) -> Option<u64> {
        let watch = self.sentinel_interval.filter(|_| !self.addresses.is_empty())?;
        self.interval.is_none_or(|checks| watch < checks).then_some(watch)
    }

    /// When the next check starts, as a clause with this subject: `next check in 5 minutes`.
    pub fn next_check(&self, subject: &str, now: Timestamp) -> String {
        let time = match &self.next {
            _ if self.in_round => None,
            Some(next) => time_format::format_until(next.at, now),
            None => Some("when the network changes".to_owned()),
        };
        time.map_or_else(|| "checking now".to_owned(), |time| format!("{subject} {time}"))
    }

    /// When all records were last up to date, as a clause.
    fn last_success(&self, now: Timestamp) -> String {
        match self.fine {
            Some(at) => format!("last successful check {}", time_format::format_ago(at, now)),
            None => {
                format!(
                    "no successful check since the start {}",
                    time_format::format_ago(self.started, now)
                )
            }
        }
    }

    /// The health in one line, which starts with `healthy:` or `not healthy:`.
    pub fn health_text(&self, now: Timestamp) -> String {
        let healthy = Style::Good.paint("healthy:");
        let uptime = now.since(self.started);
        match self.health(now) {
            Ok(()) if self.fine.is_some() => format!("{healthy} {}", self.last_success(now)),
            Ok(()) => {
                format!(
                    "{healthy} starting, no successful check yet (up {})",
                    words::format_rounded_duration(uptime)
                )
            }
            Err(reason) => format!("{} {reason}", Style::Bad.paint("not healthy:")),
        }
    }
}

/// A finished round.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct RoundStatus {
    /// When it ended.
    pub at: Timestamp,
    /// The duration in milliseconds.
    pub took_ms: u64,
    /// The cause: `schedule`, `retry`, or the name of a trigger.
    pub cause: String,
    /// Whether every record of the round was up to date or updated.
    pub fine: bool,
}

/// A planned round.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct NextRound {
    /// When it starts.
    pub at: Timestamp,
    /// The cause: `schedule` or `retry`.
    pub cause: String,
}

/// The address of one family and uplink.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct AddressStatus {
    /// The address family: 4 or 6.
    pub family: u8,
    /// The uplink. `None` stands for the default route.
    pub uplink: Option<String>,
    /// The last agreed address. `None` if there was never an agreement, or if there is no address.
    pub address: Option<IpAddr>,
    /// Since when this is the address.
    pub since: Option<Timestamp>,
    /// The time of the last agreement.
    pub agreed_at: Option<Timestamp>,
    /// The outcome of the last detection.
    pub verdict: AddressVerdict,
    /// Whether no source has answered, although this machine has an address and a route.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub line_down: bool,
    /// Since when the questions between two checks have got no answer. Only set after two of them.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub silent_since: Option<Timestamp>,
    /// Whether a service has answered with an error, which shows that the line works after all.
    /// Only the daemon knows this.
    #[serde(skip)]
    pub has_error_reply: bool,
    /// The number of operators on the panel.
    #[serde(default)]
    pub panel: u32,
    /// How many of them must agree.
    #[serde(default)]
    pub quorum: u32,
    /// The answers in the last complete vote.
    pub ballots: Vec<StoredBallot>,
    /// The last detections, the oldest first. [`AddressStatus::note_detection`] limits their
    /// number.
    #[serde(default)]
    pub recent: Vec<DetectionSummary>,
}

impl AddressStatus {
    /// The maximum number of stored detections.
    const RECENT: usize = 120;

    /// Stores the result of a detection that has ended at `now`.
    pub fn note_detection(&mut self, report: &DetectionReport, now: Timestamp, cleaner: &Cleaner) {
        let verdict = report.verdict();
        let to_u32 = |count| u32::try_from(count).unwrap_or(u32::MAX);
        let agreed = verdict.outcome.agreed().is_some();
        self.family = family_number(report.family());
        self.uplink = report.uplink.as_deref().map(str::to_owned);
        self.verdict = AddressVerdict::from(report);
        self.line_down = report.local_route == Some(LocalRoute::Exists);
        self.has_error_reply = has_error_reply(report);
        if !report.is_confirmation {
            self.ballots = StoredBallot::from_detection(report, cleaner);
            self.panel = to_u32(verdict.panel);
            self.quorum = to_u32(verdict.quorum);
        }

        let took_ms = millis(report.detection.duration);
        self.recent.push(DetectionSummary { at: now, took_ms, agreed });
        self.recent.drain(..self.recent.len().saturating_sub(Self::RECENT));
        if agreed && !report.is_held() {
            if self.address != report.address() || self.agreed_at.is_none() {
                self.address = report.address();
                self.since = Some(now);
            }
            self.agreed_at = Some(now);
        }
    }

    /// Whether the line is down, and that explains the record's problem: its provider cannot be
    /// read either, or its address seems to be gone.
    pub fn is_down_for(&self, record: &RecordStatus) -> bool {
        let rtype = if self.family == 6 { "AAAA" } else { "A" };
        let has_problem = match record.state {
            RecordState::Failed => !self.has_error_reply,
            RecordState::LeftOver => true,
            _ => false,
        };
        self.line_down && record.record.rtype == rtype && record.source.is_none() && has_problem
    }

    /// `IPv4`, or `IPv4 over fibre` if there are several uplinks.
    pub fn label(&self) -> String {
        let uplink = self
            .uplink
            .as_ref()
            .map(|uplink| format!(" over {}", Cleaner::default().clean(uplink)));
        format!("IPv{}{}", self.family, uplink.unwrap_or_default())
    }
}

/// A finished detection.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct DetectionSummary {
    /// When it ended.
    pub at: Timestamp,
    /// The duration in milliseconds.
    pub took_ms: u64,
    /// Whether the sources agreed on an address, or that there is none.
    pub agreed: bool,
}

/// The status of one record.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[expect(clippy::struct_excessive_bools, reason = "the facts are independent of each other")]
pub struct RecordStatus {
    /// The record.
    #[serde(flatten)]
    pub record: RecordIdentity,
    /// The zone, if known.
    pub zone: Option<String>,
    /// Whether the provider cannot list its records. Its zone may then be shared with other users.
    #[serde(skip)]
    pub is_write_only: bool,
    /// Whether the router was known to be behind CGNAT at the last result.
    #[serde(skip)]
    pub is_behind_cgnat: bool,
    /// The last known values. `None` if they were never read or written.
    pub values: Option<Vec<String>>,
    /// The addresses that an A or AAAA record should have. Only set while it fails.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub desired: Vec<String>,
    /// The outcome of the last round, or why there is none.
    pub state: RecordState,
    /// Whether the record is up to date, or needs no update.
    pub right: bool,
    /// Since when `right` has its current value.
    pub since: Timestamp,
    /// Why the record is not up to date, in one line.
    pub cause: Option<String>,
    /// A suggestion for the user.
    pub hint: Option<String>,
    /// The same without less likely causes, if it has any.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub short_hint: Option<String>,
    /// Its open problems. If it has a cause, the first one is that of the cause.
    #[serde(rename = "problems", default, skip_serializing_if = "Vec::is_empty")]
    pub problem_keys: Vec<ProblemKey>,
    /// Whether an A or AAAA record still has the right address. Only set while it fails.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub impact: Option<FailureImpact>,
    /// Since when such a record has been outdated, even if `impact` is unknown because of an
    /// unclear write. Only the process that has checked it knows this.
    #[serde(skip)]
    pub outdated_since: Option<Timestamp>,
    /// The number of consecutive failures.
    pub failures: u32,
    /// When the next request is sent after a failure. Without a daemon, the first run after this
    /// time sends it.
    pub next_try: Option<Timestamp>,
    /// Whether nothing is sent until the user acts.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub waits_for_user: bool,
    /// Since when the provider's response is overdue. It is unknown whether the last update was
    /// applied.
    pub unanswered: Option<Timestamp>,
    /// The last change by this process or, according to the history, by an earlier one.
    pub changed: Option<Timestamp>,
    /// When the provider or the name servers last showed the values, or accepted them. Only the
    /// daemon knows this.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub read: Option<Timestamp>,
    /// What a name server has returned instead of the values in the last check.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub in_dns: Option<Vec<String>>,
    /// What DNS has shown since the last change.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub dns: Option<DnsFinding>,
    /// The result of querying the authoritative name servers, if they were queried.
    pub confirmation: Option<Confirmation>,
    /// The app that requests the name. `None` for a configured record.
    #[serde(rename = "service", skip_serializing_if = "Option::is_none")]
    pub app: Option<AppStatus>,
    /// Where the hostname leads, if Dynflare leaves all of it alone.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub left_alone: Option<String>,
    /// The source that the record names. `None` if it has the public address.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub source: Option<String>,
    /// Whether the provider's proxy answers for the record.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub proxied: bool,
    /// What the user should know although nothing has failed.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub warnings: Vec<RecordWarning>,
    /// The problems that this process has found itself, with their actions.
    #[serde(skip)]
    pub explanations: Vec<Explanation>,
    /// The reported failure that the last check has ended, if there was one.
    #[serde(skip)]
    pub ended_failure: Option<EndedFailure>,
}

/// What the message about a recovery says in addition to its event.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct EndedFailure {
    /// The main cause of the failure.
    pub cause: String,
    /// Whether the record has the same values as before the failure.
    pub has_same_values: bool,
    /// Whether the record was outdated, and has its address without an update, for example because
    /// the old one has returned. The provider may still refuse updates then.
    pub needs_no_update: bool,
}

/// An app that requests a name.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct AppStatus {
    /// The app: `container web`.
    pub title: String,
    /// Whether it is running. Otherwise, the record will be deleted.
    pub running: bool,
    /// The stopped container whose labels `source` and `proxied` still apply.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub stopped_container: Option<String>,
}

impl RecordStatus {
    /// Whether the record is fine according to its provider, and only the proxy keeps DNS from
    /// confirming that.
    pub fn is_hidden_by_proxy(&self) -> bool {
        self.condition().is_accepted()
            && self.dns == Some(dynflare_core::saved_state::dns_finding::DnsObstacle::Proxy.into())
    }

    /// Whether it is an A or AAAA record.
    pub fn is_address(&self) -> bool {
        matches!(self.record.rtype.as_str(), "A" | "AAAA")
    }

    /// Whether the record is known to have a value.
    pub fn has_values(&self) -> bool {
        self.values.as_ref().is_some_and(|values| !values.is_empty())
    }

    /// What this status means for the user.
    pub fn condition(&self) -> RecordCondition {
        RecordCondition::of(self)
    }

    /// Whether DNS has shown that visitors get a wrong value or none, whether the correction fails
    /// or not.
    fn is_wrong_in_dns(&self) -> bool {
        matches!(self.dns, Some(DnsFinding::Differs(_)))
    }

    /// The [problems](Self::problems), with their actions if this process has found them.
    pub fn explain_problems(&self) -> impl Iterator<Item = Explanation> {
        self.problems().map(|(cause, hint)| {
            let known = self.explanations.iter().find(|known| known.cause == cause);
            known.cloned().unwrap_or_else(|| Explanation::of_texts(cause, hint))
        })
    }

    /// One of the record's causes without its technical details. `None` unless this process has
    /// found it.
    pub fn short_cause(&self, cause: &str) -> Option<&str> {
        let known = self.explanations.iter().find(|known| known.cause == cause)?;
        Some(known.short_cause.as_deref().unwrap_or(&known.cause))
    }

    /// The cause and the hint of each problem and warning, the worst first.
    pub fn problems(&self) -> impl Iterator<Item = (&str, Option<&str>)> {
        let has_cause =
            matches!(self.condition(), RecordCondition::Failing | RecordCondition::Outdated);
        let problem =
            has_cause.then(|| (self.cause.as_deref().unwrap_or("unknown"), self.hint.as_deref()));
        let warnings =
            self.warnings.iter().map(|warning| (warning.cause.as_str(), warning.hint.as_deref()));
        problem.into_iter().chain(warnings)
    }
}

/// Formats a confirmation as a clause: `confirmed by 4 of 4 name servers in 0.8 s`.
pub fn confirmation_text(confirmation: &Confirmation) -> String {
    describe_confirmation(confirmation, "confirmed by ")
}

/// Formats a confirmation. If it names servers or the provider, `prefix` comes before them.
fn describe_confirmation(confirmation: &Confirmation, prefix: &str) -> String {
    let Confirmation { servers, right, took_ms, state, why: reason } = confirmation;
    let reason = reason.as_ref().map_or_else(String::new, |reason| format!(": {reason}"));
    match state {
        ConfirmationState::ByApi => {
            format!("{prefix}the provider's API only (the record is proxied)")
        }
        ConfirmationState::NotPossible => format!("could not be confirmed{reason}"),
        ConfirmationState::Waiting if *servers == 0 => format!("not confirmed yet{reason}"),
        ConfirmationState::Waiting => {
            format!("{prefix}{right} of {servers} name servers so far{reason}")
        }
        ConfirmationState::Confirmed | ConfirmationState::Partly | ConfirmationState::Other(_) => {
            let duration = took_ms
                .map_or_else(String::new, |duration| format!(" in {} s", format_tenths(duration)));
            format!("{prefix}{right} of {servers} name servers{duration}{reason}")
        }
    }
}

/// Formats seconds with one decimal, rounded up to at least 0.1.
fn format_tenths(milliseconds: u64) -> String {
    let tenths = milliseconds.div_ceil(100).max(1);
    format!("{}.{}", tenths / 10, tenths % 10)
}

/// The status of a trigger.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct TriggerStatus {
    /// The name: `interfaces`, `router`, `source-files`, `resume`, `kick`, `config`.
    pub name: String,
    /// Whether it is active.
    pub watching: bool,
    /// Why it is not active, in one line.
    pub why: Option<String>,
    /// How often it has fired.
    pub fired: u64,
    /// When it last fired.
    pub last: Option<Timestamp>,
}

impl TriggerStatus {
    /// The event in a user's words. A trigger of a newer daemon keeps its name.
    pub fn description(&self) -> &str {
        match self.name.as_str() {
            "config" => "changed configuration",
            "interfaces" => "changed network interface",
            "kick" => "manual request (kick)",
            "resume" => "wake from sleep",
            "router" => "message from the router",
            "source-files" => "changed address file",
            other => other,
        }
    }
}

/// Counters since the start of the daemon.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct DaemonCounters {
    /// Finished rounds.
    pub rounds: u64,
    /// Rounds after which a record was not up to date.
    pub rounds_failed: u64,
    /// Changed records.
    pub changes: u64,
    /// Failed records, by fault class.
    pub failures: BTreeMap<String, u64>,
    /// Results by source: (answered, failed, dissented).
    pub sources: BTreeMap<String, [u64; 3]>,
    /// Sent and failed notifications.
    pub notifications: [u64; 2],
    /// Requests to providers, by account.
    #[serde(default)]
    pub requests: BTreeMap<String, u64>,
    /// A histogram of the round durations: upper bounds in milliseconds, with the number of rounds
    /// between the next lower bound and this one. [`DaemonCounters::add_round`] updates it.
    pub round_ms: BTreeMap<u64, u64>,
    /// The total duration of all rounds in milliseconds.
    #[serde(default)]
    pub round_ms_sum: u64,
}

impl DaemonCounters {
    /// The upper bounds of the histogram in milliseconds, in addition to [`u64::MAX`]. A round
    /// without changes takes some hundred milliseconds. The time limit is twelve seconds by default
    /// and five minutes at most.
    pub const BOUNDS: [u64; 11] =
        [50, 100, 250, 500, 1_000, 2_500, 5_000, 10_000, 30_000, 60_000, 300_000];

    /// Counts a round with this duration.
    pub fn add_round(&mut self, took_ms: u64) {
        let bound = Self::BOUNDS.into_iter().find(|bound| took_ms <= *bound).unwrap_or(u64::MAX);
        *self.round_ms.entry(bound).or_default() += 1;
        self.round_ms_sum = self.round_ms_sum.saturating_add(took_ms);
    }
}
