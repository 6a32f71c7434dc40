//! The status without a daemon, from the saved state and the history.

use crate::status::record_status;
use dynflare_core::Timestamp;
use dynflare_core::failure::incident::IncidentEntry;
use dynflare_core::failure::problem::{GAP_TIME, ProblemKey};
use dynflare_core::name::DomainName;
use dynflare_core::saved_state::dns_state::DnsState;
use dynflare_core::saved_state::left_name::LeftName;
use dynflare_core::saved_state::{RecordDetails, ReportedWait, SavedState};
use dynflare_messages::clean::Cleaner;
use dynflare_messages::record::RecordIdentity;
use dynflare_report::existing_names::reason_of_hostname;
use dynflare_report::history::TaskRemovals;
use dynflare_report::history_event::{HistoryEvent, HistoryEventDetails};
use dynflare_report::status::{
    DaemonProblem, DaemonStatus, ProblemStatus, RecordState, RecordStatus, RoundStatus,
};
use serde_json::{Value, json};
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

/// The records of a configuration.
#[derive(Debug)]
pub struct ConfiguredRecords {
    /// All records. `None` if the account of one is unknown: only the service may have the
    /// credentials that determine it.
    pub all: Option<BTreeSet<RecordIdentity>>,
    /// The paused records. Their account is empty if it is unknown.
    pub paused: BTreeSet<RecordIdentity>,
}

impl ConfiguredRecords {
    fn is_paused(&self, record: &RecordIdentity) -> bool {
        self.paused.contains(record)
            || self.paused.contains(&RecordIdentity { account: String::new(), ..record.clone() })
    }
}

/// What is known about the records after the last run.
#[derive(Default)]
pub struct LastRunRecords {
    records: BTreeMap<RecordIdentity, KnownRecord>,
    open_problems: Vec<ProblemStatus>,
}

#[derive(Default)]
struct KnownRecord {
    /// The values in the saved state, or those of the last change in the history.
    values: Vec<String>,
    /// Whether the values are from the saved state. They are then more recent than the history.
    is_saved: bool,
    /// When the record was last changed.
    written: Option<Timestamp>,
    /// Whether the machine no longer has this address.
    left_over: bool,
    left_over_since: Option<Timestamp>,
    last: Option<HistoryEvent>,
    incident: Option<IncidentEntry>,
    problem_keys: Vec<ProblemKey>,
    /// Why the machine no longer has the address, if a check has saved that.
    loss: Option<String>,
    wait: Option<ReportedWait>,
    details: RecordDetails,
    dns: DnsState,
    left_name: Option<LeftName>,
    usage: RecordUsage,
}

/// What the configuration says about a record.
#[derive(Clone, Copy, Default, PartialEq, Eq)]
enum RecordUsage {
    #[default]
    Active,
    Paused,
    Removed,
}

impl LastRunRecords {
    /// Collects the records. `configuration` contains those that are configured now, if they are
    /// known.
    pub fn new(
        saved_state: &SavedState,
        history: Vec<HistoryEvent>,
        configuration: Option<&ConfiguredRecords>,
    ) -> Self {
        // An empty list proves nothing: the records may be arguments in a crontab.
        let configured =
            configuration.and_then(|records| records.all.as_ref()).filter(|all| !all.is_empty());
        let mut records: BTreeMap<RecordIdentity, KnownRecord> = BTreeMap::new();
        for (record_key, entry) in saved_state.entries() {
            let known = records.entry(record_key.into()).or_default();
            known.values.clone_from(&entry.published);
            known.is_saved = entry.written.is_some();
            known.written = entry.changes.last().map(|change| change.at);
            known.left_over = entry.left_over.is_some();
            known.left_over_since =
                saved_state.outdated_warning_time(record_key).or(entry.left_over_since);
        }
        let incidents = saved_state.incidents().all();
        for (record_key, incident) in incidents.filter(|(_, incident)| !incident.is_repaired) {
            let known = records.entry(record_key.into()).or_default();
            known.incident = Some(incident.clone());
            known.wait = saved_state.reported_wait(record_key);
        }
        for (record_key, details) in saved_state.all_details() {
            let known = records.entry(record_key.into()).or_default();
            known.details.clone_from(details);
            known.dns = saved_state.dns_state(record_key);
            known.left_name = saved_state.left_name(record_key).cloned();
        }
        for record_key in saved_state.problems().records() {
            let known = records.entry(record_key.into()).or_default();
            known.problem_keys = saved_state.problems().of_record(record_key).cloned().collect();

            let latest = known.problem_keys.first().and_then(|key| saved_state.problems().get(key));
            let text = latest.filter(|_| known.left_over).map(|problem| &problem.text);
            known.loss = text.map(|text| text.short_cause.as_ref().unwrap_or(&text.cause).clone());
        }
        let in_state: BTreeSet<RecordIdentity> = records.keys().cloned().collect();

        let mut removed_by_tasks = TaskRemovals::default();
        for event in history {
            removed_by_tasks.note(&event);

            let Some(record) = &event.record else { continue };
            if event.details.is_only_for_history() {
                continue;
            }
            let entry = records.entry(record.clone()).or_default();
            if let HistoryEventDetails::Changed { to, .. } = &event.details {
                // The events are in the order in which they happened. Their times can be wrong.
                entry.written = Some(event.at);
                if !entry.is_saved {
                    entry.values.clone_from(to);
                }
            }
            entry.last = Some(event);
        }
        // A record that has only ever failed is of no interest once the state has forgotten it.
        records.retain(|record, known| in_state.contains(record) || known.written.is_some());

        for record in configured.into_iter().flatten() {
            records.entry(record.clone()).or_default();
        }
        let apps = saved_state.apps.requests(Duration::MAX);
        let apps: BTreeSet<&str> = apps.keys().map(DomainName::as_str).collect();
        let is_configured = |record: &RecordIdentity| {
            configured.is_some_and(|all| all.contains(record))
                || apps.contains(record.name.as_str())
        };
        for (record, known) in &mut records {
            if configuration.is_some_and(|records| records.is_paused(record)) {
                known.usage = RecordUsage::Paused;
            } else if configured.is_some() && !is_configured(record) {
                known.usage = RecordUsage::Removed;
            }
        }
        records.retain(|record, _| !removed_by_tasks.contains(record) || is_configured(record));
        Self { records, open_problems: ProblemStatus::list(saved_state.problems()) }
    }

    /// The records in the form of a running daemon. `at` is the time of the last run.
    pub fn status(&self, at: Option<Timestamp>) -> DaemonStatus {
        DaemonStatus {
            records: self.records.iter().map(|(record, known)| known.status(record)).collect(),
            round: at.map(|at| RoundStatus { at, ..RoundStatus::default() }),
            healthy_until: Timestamp::MAX,
            problems: self.general_problems(at),
            open_problems: self.open_problems.clone(),
            ..DaemonStatus::default()
        }
    }

    /// The saved problems that concern no configured record. `at` is the time of the last run.
    pub fn general_problems(&self, at: Option<Timestamp>) -> Vec<DaemonProblem> {
        // If the user has turned discovery off, no run ends its problem.
        let is_current = |one: &&ProblemStatus| {
            let age = at.map_or(Duration::ZERO, |at| at.since(one.problem.last_seen));
            one.key != ProblemKey::Discovery || age <= GAP_TIME
        };
        let current = self.open_problems.iter().filter(is_current);
        current.filter_map(|one| DaemonProblem::of_saved(&one.key, &one.problem)).collect()
    }

    /// The saved problems.
    pub fn open_problems(&self) -> &[ProblemStatus] {
        &self.open_problems
    }

    /// Whether a record had no address when it left the configuration.
    pub fn was_skipped_and_removed(&self, record: &RecordIdentity) -> bool {
        let known = self.records.get(record);
        known.is_some_and(|known| {
            known.usage == RecordUsage::Removed && known.details.needs_no_value()
        })
    }

    /// The included records for `--json`.
    pub fn to_json(&self, is_included: impl Fn(&RecordIdentity) -> bool) -> Value {
        let records = self.records.iter().filter(|(record, _)| is_included(record));
        records.map(|(record, known)| known.to_json(record)).collect()
    }
}

impl KnownRecord {
    /// The incident, unless the record is paused or has no address any more, and can therefore no
    /// longer fail. Its recovery is only reported once it is updated again.
    fn current_incident(&self) -> Option<&IncidentEntry> {
        self.incident.as_ref().filter(|_| !self.left_over && self.usage != RecordUsage::Paused)
    }

    fn status(&self, record: &RecordIdentity) -> RecordStatus {
        // A record that was removed from the configuration is not updated any more, so it cannot
        // fail.
        let incident = self.current_incident().filter(|_| self.usage == RecordUsage::Active);
        let (state, cause) = match incident {
            Some(incident) if incident.cause.is_empty() => {
                (RecordState::Failed, Some("unknown".to_owned()))
            }
            Some(incident) => (RecordState::Failed, Some(incident.cause.clone())),
            None if self.usage == RecordUsage::Paused => (RecordState::Paused, None),
            // No run would end the warning about a removed record.
            None if self.left_over && self.usage == RecordUsage::Active => {
                (RecordState::LeftOver, Some(self.outdated_cause()))
            }
            None if self.left_name.is_some() => (RecordState::LeftAlone, None),
            None if self.details.skipped => (RecordState::Absent, None),
            None if self.usage == RecordUsage::Removed => (RecordState::NotConfigured, None),
            None if self.values.is_empty() && self.written.is_none() => (RecordState::New, None),
            None => (RecordState::Unchanged, None),
        };
        let wait = incident.and(self.wait);
        let status = RecordStatus {
            record: record.clone(),
            values: Some(if self.details.skipped { Vec::new() } else { self.values.clone() }),
            state,
            right: cause.is_none(),
            since: incident
                .map(|incident| incident.since)
                .or(self.left_over_since)
                .unwrap_or_default(),
            cause,
            problem_keys: match self.usage {
                RecordUsage::Active => self.problem_keys.clone(),
                RecordUsage::Paused | RecordUsage::Removed => Vec::new(),
            },
            impact: incident.and_then(|incident| incident.impact),
            next_try: wait.and_then(|wait| wait.until),
            waits_for_user: wait.is_some_and(|wait| wait.until.is_none()),
            changed: self.written,
            left_alone: self
                .left_name
                .as_ref()
                .and_then(|left| reason_of_hostname(left, &Cleaner::default())),
            ..RecordStatus::default()
        };

        let mut status = record_status(status, &self.details, &self.dns, None);
        if status.state == RecordState::LeftOver {
            status.hint.get_or_insert_with(|| self.outdated_hint().to_owned());
        }
        status
    }

    fn outdated_cause(&self) -> String {
        if let Some(loss) = &self.loss {
            return format!("the record still has its last IP address, but {loss}");
        }

        let reason = match &self.details.source {
            Some(source) => format!("the source `{source}` does not report"),
            None => "is gone, or has no Internet connection".to_owned(),
        };
        format!("the record still has an IP address that {reason}")
    }

    /// The hint until a run saves one, which it does after the grace period.
    fn outdated_hint(&self) -> &'static str {
        if self.details.source.is_some() {
            "if that is intended, delete the record at the provider"
        } else {
            "check the router; if the address does not come back, delete the record at the provider"
        }
    }

    fn to_json(&self, record: &RecordIdentity) -> Value {
        let failing =
            self.current_incident().map(|IncidentEntry { since, times, last, cause, .. }| {
                json!({
                    "since": since, "times": times, "last": last, "cause": cause
                })
            });
        let RecordStatus {
            desired,
            state,
            right,
            dns,
            warnings,
            impact,
            next_try,
            waits_for_user,
            left_alone,
            problem_keys,
            ..
        } = self.status(record);
        // The status leaves out the warnings of a record that has another problem.
        let warnings = if warnings.is_empty() { &self.details.warnings } else { &warnings };
        let mut value = json!({
            "state": state, "right": right,
            "account": record.account, "name": record.name, "type": record.rtype,
            "values": self.values, "written": self.written, "left_over": self.left_over,
            "failing": failing, "next_try": next_try, "waits_for_user": waits_for_user,
            "last_news": self.last, "proxied": self.details.proxied, "warnings": warnings,
            "dns": dns,
            "source": self.details.source, "paused": self.usage == RecordUsage::Paused,
        });
        if let Some(reason) = left_alone {
            value["left_alone"] = json!(reason);
        }
        if !problem_keys.is_empty() {
            value["problems"] = json!(problem_keys);
        }
        if !desired.is_empty() {
            value["desired"] = json!(desired);
        }
        if let Some(impact) = impact {
            value["impact"] = json!(impact);
        }
        value
    }
}
