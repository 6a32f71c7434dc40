//! Collects the status of records and addresses over all rounds, and creates the status report from it.

use super::clock::DaemonClock;
use dynflare_config::calendar::Schedule;
use dynflare_config::{RecordSettings, Settings};
use dynflare_core::address::Family;
use dynflare_core::desired::DesiredRrSet;
use dynflare_core::fault::FaultClass;
use dynflare_core::incident::Incidents;
use dynflare_core::quorum::Opinion;
use dynflare_core::record::AccountRrSetKey;
use dynflare_core::record_policy::GraceState;
use dynflare_core::saved_state::{RecordDetails, SavedState};
use dynflare_core::scheduler::{CurrentTime, DetectionPath, IncidentNotification, Scheduler};
use dynflare_core::service_names::{ServiceNeed, ServiceRequest};
use dynflare_engine::round::ManagedRecord;
use dynflare_report::cause;
use dynflare_report::clean::Cleaner;
use dynflare_report::detection::{self, DetectionReport};
use dynflare_report::event::{KnowledgeOrigin, RecordEvent, RecordOutcome};
use dynflare_report::history_event::{HistoryEvent, HistoryEventDetails, RecordIdentity, StoredBallot};
use dynflare_report::status::{
    AddressStatus, Confirmation, DaemonCounters, DaemonStatus, DetectionSummary, LeaseStatus, NextRound,
    PAUSED, RecordStatus, RoundStatus, ServiceStatus, TriggerStatus,
};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

/// The status of one record.
#[derive(Clone, Debug, Default)]
struct Entry {
    up_to_date_values: Option<DesiredRrSet>,
    status: RecordStatus,
    details: RecordDetails,
    /// The problem that was logged last, so that it is not logged after each attempt: the outcome and its
    /// fault class. The message is not compared, because it may name a different server each time.
    reported: Option<(&'static str, Option<FaultClass>)>,
    /// The answers of the sources when the record was last found not to be up to date. Empty while it is.
    ballots: Vec<StoredBallot>,
}

/// The state of a record before its first round.
const NEW: &str = "new";

fn family_number(family: Family) -> u8 {
    match family {
        Family::V4 => 4,
        Family::V6 => 6,
    }
}

fn service_status(request: &ServiceRequest) -> ServiceStatus {
    ServiceStatus { title: request.service.clone(), running: request.need == ServiceNeed::Running }
}

/// The status of a paused record, with the values of its last update.
fn paused_status(record: &RecordSettings, state: &SavedState, now: u64) -> RecordStatus {
    let record_key = record.account_rrset_key();
    RecordStatus {
        record: RecordIdentity::from(&record_key),
        values: state.published(&record_key).map(<[String]>::to_vec),
        state: PAUSED.to_owned(),
        service: record.service.as_ref().map(service_status),
        right: true,
        since: now,
        proxied: state.details(&record_key).is_some_and(|details| details.proxied),
        ..RecordStatus::default()
    }
}

/// The collected status.
#[derive(Debug, Default)]
pub(super) struct StatusTracker {
    keys: Vec<AccountRrSetKey>,
    /// The position of each record in `keys` and `entries`.
    positions: BTreeMap<AccountRrSetKey, usize>,
    entries: Vec<Entry>,
    addresses: BTreeMap<DetectionPath, AddressStatus>,
    pub(super) triggers: BTreeMap<&'static str, TriggerStatus>,
    pub(super) counters: DaemonCounters,
    pub(super) round: Option<RoundStatus>,
    pub(super) config_mistake: Option<String>,
    /// What the user can do about it.
    pub(super) config_hint: Option<String>,
    pub(super) started: u64,
    /// The regular interval between rounds, in seconds.
    interval: Option<u64>,
    paused: Vec<RecordStatus>,
    pub(super) lease: Option<LeaseStatus>,
}

impl StatusTracker {
    /// Creates an empty status. `started` is the start time of the daemon.
    pub(super) fn new(started: u64) -> Self {
        Self { started, ..Self::default() }
    }

    /// Applies new settings with their records, and keeps the status of the records that remain.
    pub(super) fn configure(
        &mut self,
        settings: &Settings,
        records: &[ManagedRecord],
        state: &SavedState,
        now: u64,
    ) {
        self.interval = match settings.schedule.value {
            Schedule::Every(interval) => Some(interval.as_secs()),
            Schedule::Times(_) | Schedule::EventsOnly => None,
        };
        self.paused = settings.paused.iter().map(|record| paused_status(record, state, now)).collect();
        let old = std::mem::take(&mut self.keys).into_iter().zip(std::mem::take(&mut self.entries));
        let mut old: BTreeMap<AccountRrSetKey, Entry> = old.collect();
        for record in &settings.records {
            let record_key = record.account_rrset_key();
            let mut entry = old.remove(&record_key).unwrap_or_else(|| Entry {
                status: RecordStatus {
                    record: RecordIdentity::from(&record_key),
                    state: NEW.to_owned(),
                    since: now,
                    ..RecordStatus::default()
                },
                ..Entry::default()
            });
            // The record may have new settings, so it must be checked again.
            entry.up_to_date_values = None;
            entry.reported = None;
            entry.status.service = record.service.as_ref().map(service_status);
            self.keys.push(record_key);
            self.entries.push(entry);
        }
        self.positions = self.keys.iter().cloned().zip(0..).collect();
        let paths: BTreeSet<DetectionPath> = records.iter().flat_map(ManagedRecord::pool_paths).collect();
        self.addresses.retain(|path, _| paths.contains(path));
    }

    /// Whether an event belongs to this record.
    pub(super) fn is_event_of_record(&self, record: usize, event: &RecordEvent) -> bool {
        self.keys
            .get(record)
            .is_some_and(|record_key| record_key.account == event.account && record_key.key == event.key)
    }

    /// The record that an event belongs to. `None` if it is no longer configured.
    pub(super) fn record_of_event(&self, event: &RecordEvent) -> Option<usize> {
        self.positions.get(&event.account_rrset_key()).copied()
    }

    /// Whether every record has been processed at least once. Otherwise, a provider has not responded yet,
    /// which is not a failure.
    pub(super) fn is_complete(&self) -> bool {
        self.entries.iter().all(|entry| entry.status.state != NEW)
    }

    /// The values with which the record was last found to be up to date.
    pub(super) fn up_to_date_values(&self, record: usize) -> Option<DesiredRrSet> {
        self.entries.get(record)?.up_to_date_values.clone()
    }

    /// Forgets these values, because another replica may have changed the records.
    pub(super) fn forget_up_to_date_values(&mut self) {
        self.entries.iter_mut().for_each(|entry| entry.up_to_date_values = None);
    }

    /// Converts a notification of the scheduler to an event for the history.
    pub(super) fn create_history_event(&self, notification: &IncidentNotification, at: u64) -> HistoryEvent {
        let cause = |record: &usize| self.status_of(*record).and_then(|status| status.cause.clone());
        let (record, details) = match notification {
            IncidentNotification::Failing { record, times, since } => {
                let cause = cause(record).unwrap_or_default();
                (Some(*record), HistoryEventDetails::Failing { times: *times, since: *since, cause })
            }
            IncidentNotification::Refused { record } => {
                (Some(*record), HistoryEventDetails::Refused { cause: cause(record).unwrap_or_default() })
            }
            IncidentNotification::Recovered { record, since } => {
                let mut warnings =
                    self.entries.get(*record).into_iter().flat_map(|entry| &entry.details.warnings);
                let details = match warnings.find(|warning| warning.differs) {
                    None => HistoryEventDetails::Recovered { since: *since },
                    Some(warning) => HistoryEventDetails::Warning {
                        cause: format!("updates work again, but {}", warning.cause),
                        hint: warning.hint.clone(),
                    },
                };
                (Some(*record), details)
            }
            IncidentNotification::ConfigWrong(reason) => {
                (None, HistoryEventDetails::Config { cause: reason.clone() })
            }
            IncidentNotification::ConfigRight => (None, HistoryEventDetails::ConfigRight),
        };
        let subject = |record| self.status_of(record).map(|status| status.record.clone()).unwrap_or_default();
        let ballots = match &details {
            HistoryEventDetails::Failing { .. } | HistoryEventDetails::Refused { .. } => {
                record.and_then(|record| self.entries.get(record)).map(|entry| entry.ballots.clone())
            }
            HistoryEventDetails::Changed { .. }
            | HistoryEventDetails::Options { .. }
            | HistoryEventDetails::Warning { .. }
            | HistoryEventDetails::Recovered { .. }
            | HistoryEventDetails::Config { .. }
            | HistoryEventDetails::ConfigRight => None,
        };
        HistoryEvent { at, record: record.map(subject), details, ballots: ballots.unwrap_or_default() }
    }

    fn status_of(&self, record: usize) -> Option<&RecordStatus> {
        self.entries.get(record).map(|entry| &entry.status)
    }

    /// Updates the saved incidents, so that a later process knows which records have failed.
    pub(super) fn update_saved_incidents(&self, scheduler: &Scheduler, incidents: &mut Incidents, now: u64) {
        incidents.prune(now);
        for (record, (record_key, entry)) in self.keys.iter().zip(&self.entries).enumerate() {
            match scheduler.incident(record) {
                Some(incident) => {
                    incidents.note(
                        record_key,
                        incident,
                        entry.status.cause.as_deref().unwrap_or_default(),
                        now,
                    );
                }
                None if scheduler.is_up_to_date(record) == Some(true) => incidents.end(record_key),
                // The record has not been checked yet.
                None => {}
            }
        }
    }

    /// Stores the outcome of a record. Returns whether it should be logged: a persistent problem is only
    /// logged once.
    pub(super) fn note(&mut self, record: usize, event: &RecordEvent, now: u64, cleaner: &Cleaner) -> bool {
        let Some(entry) = self.entries.get_mut(record) else { return false };
        let status = &mut entry.status;
        event.outcome.as_str().clone_into(&mut status.state);
        if let Some(zone) = &event.zone {
            status.zone = Some(zone.to_string());
        }
        let (is_up_to_date, values) = match &event.outcome {
            RecordOutcome::Unchanged(values) => (true, Some(values.clone())),
            RecordOutcome::Changed(..) => {
                status.changed = Some(now);
                status.confirmation = None;
                self.counters.changes += 1;
                (true, event.desired.as_ref().map(|desired| desired.values.clone()))
            }
            RecordOutcome::Absent(_) => (true, Some(Vec::new())),
            RecordOutcome::LeftOver(_, outdated_values, grace) => {
                (*grace == GraceState::NotYet, Some(outdated_values.clone()))
            }
            // The record keeps the values with which it was last up to date.
            RecordOutcome::Grace(..) => (true, None),
            RecordOutcome::Failed(fault, _) | RecordOutcome::Unconfirmed(fault) => {
                *self.counters.failures.entry(fault.class.as_str().to_owned()).or_default() += 1;
                (false, None)
            }
            RecordOutcome::Pending(..)
            | RecordOutcome::NotAgreed(_)
            | RecordOutcome::Refused(_)
            | RecordOutcome::Guarded(_) => (false, None),
        };
        if values.is_some() {
            status.values = values;
        }
        if status.right != is_up_to_date {
            (status.right, status.since) = (is_up_to_date, now);
        }
        entry.ballots = if is_up_to_date { Vec::new() } else { StoredBallot::for_event(event, cleaner) };
        entry.up_to_date_values = match (is_up_to_date, event.knowledge_origin) {
            (true, KnowledgeOrigin::Provider) => event.desired.clone(),
            (true, KnowledgeOrigin::EarlierRound) => entry.up_to_date_values.take(),
            (false, _) => None,
        };
        // A pending change is no problem, because another replica makes it.
        let is_pending = matches!(event.outcome, RecordOutcome::Pending(..));
        (status.cause, status.hint) = match cause::explain(event, cleaner).filter(|_| !is_pending) {
            Some(reason) => (Some(reason.cause), reason.hint),
            None => (None, None),
        };
        let class =
            if let RecordOutcome::Failed(fault, _) | RecordOutcome::Unconfirmed(fault) = &event.outcome {
                Some(fault.class)
            } else {
                None
            };
        let failure = status.cause.as_ref().map(|_| (event.outcome.as_str(), class));
        let is_new = failure.is_none() || entry.reported != failure;
        entry.reported = failure;
        is_new
    }

    /// Adopts the saved details of a record. Its saved values count until the provider has been read.
    pub(super) fn note_details(&mut self, record: usize, state: &SavedState) {
        let (Some(record_key), Some(entry)) = (self.keys.get(record), self.entries.get_mut(record)) else {
            return;
        };
        entry.details = state.details(record_key).cloned().unwrap_or_default();
        if entry.status.values.is_none() {
            entry.status.values = state.published(record_key).map(<[String]>::to_vec);
        }
    }

    /// Marks the last round as failed, because a late response of a provider was an error. A round only
    /// counts as failed once.
    pub(super) fn note_round_failure(&mut self) {
        if let Some(round) = self.round.as_mut().filter(|round| round.fine) {
            round.fine = false;
            self.counters.rounds_failed += 1;
        }
    }

    /// Notes that a round has ended without a response from the record's provider.
    pub(super) fn note_awaiting_provider(&mut self, record: usize, now: u64) {
        if let Some(entry) = self.entries.get_mut(record) {
            entry.status.unanswered = Some(now);
        }
    }

    /// Stores the confirmation of a record by the authoritative name servers.
    pub(super) fn note_confirmation(&mut self, record_key: &AccountRrSetKey, confirmation: Confirmation) {
        let position = self.positions.get(record_key);
        if let Some(entry) = position.and_then(|record| self.entries.get_mut(*record)) {
            entry.status.confirmation = Some(confirmation);
        }
    }

    /// Stores the result of a detection.
    pub(super) fn note_detection(&mut self, report: &DetectionReport, now: u64, cleaner: &Cleaner) {
        for source in report.source_outcomes() {
            let counts = match source.outcome {
                detection::SourceOutcome::Answered(opinion) => {
                    let agreed = report.verdict().outcome.agreed();
                    if agreed.is_some_and(|agreed| agreed != opinion) { [1, 0, 1] } else { [1, 0, 0] }
                }
                detection::SourceOutcome::Failed(_) => [0, 1, 0],
                detection::SourceOutcome::NotNeeded => [0, 0, 0],
            };
            let sum = self.counters.sources.entry(cleaner.excerpt(&source.source.id)).or_default();
            for (total, one) in sum.iter_mut().zip(counts) {
                *total += one;
            }
        }
        // The records show the addresses of named sources, which need not be public.
        if report.named_source.is_some() {
            return;
        }
        let status = self.addresses.entry(report.path()).or_insert_with(|| AddressStatus {
            family: family_number(report.family()),
            uplink: report.uplink.as_deref().map(str::to_owned),
            ..AddressStatus::default()
        });
        let outcome = report.verdict().outcome;
        if report.is_held() { "detour" } else { outcome.as_str() }.clone_into(&mut status.verdict);
        status.ballots = StoredBallot::from_detection(report, cleaner);
        let to_u32 = |count: usize| u32::try_from(count).unwrap_or(u32::MAX);
        (status.panel, status.quorum) = (to_u32(report.verdict().panel), to_u32(report.verdict().quorum));
        let took_ms = u64::try_from(report.detection.duration.as_millis()).unwrap_or(u64::MAX);
        let agreed = report.verdict().outcome.agreed().is_some();
        status.add_detection(DetectionSummary { at: now, took_ms, agreed });
        if let Some(opinion) = outcome.agreed().filter(|_| !report.is_held()) {
            let address = match opinion {
                Opinion::Address(address) => Some(address),
                Opinion::NoAddress => {
                    "none".clone_into(&mut status.verdict);
                    None
                }
            };
            if status.address != address || status.agreed_at.is_none() {
                (status.address, status.since) = (address, Some(now));
            }
            status.agreed_at = Some(now);
        }
    }

    /// Creates the status report.
    pub(super) fn status(&self, scheduler: &Scheduler, now: CurrentTime) -> Arc<DaemonStatus> {
        let to_wall_clock = |moment| DaemonClock::wall_of(now, moment);
        let record = |(index, entry): (usize, &Entry)| RecordStatus {
            failures: scheduler.failures(index),
            next_try: scheduler.next_try(index).map(to_wall_clock),
            unanswered: entry.status.unanswered.filter(|_| scheduler.is_awaiting_answer(index)),
            ..entry.status.clone().with_details(&entry.details)
        };
        let next = scheduler.next_round();
        Arc::new(DaemonStatus {
            version: env!("CARGO_PKG_VERSION").to_owned(),
            pid: std::process::id(),
            started: self.started,
            at: now.wall,
            in_round: scheduler.current_round_cause().is_some(),
            interval: self.interval,
            fine: scheduler.last_healthy(),
            healthy_until: scheduler.healthy_until(),
            round: self.round.clone(),
            next: next
                .map(|(at, cause)| NextRound { at: to_wall_clock(at), cause: cause.as_str().to_owned() }),
            addresses: self.addresses.values().cloned().collect(),
            records: self.entries.iter().enumerate().map(record).chain(self.paused.clone()).collect(),
            triggers: self.triggers.values().cloned().collect(),
            config_mistake: self.config_mistake.clone(),
            config_hint: self.config_hint.clone().filter(|_| self.config_mistake.is_some()),
            counters: self.counters.clone(),
            lease: self.lease.clone(),
        })
    }
}
