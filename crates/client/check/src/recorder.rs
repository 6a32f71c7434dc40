//! Remembers what the checks of this process have shown, and creates the status report from that.

pub(crate) mod alarms;
mod log_notes;
mod problems;
pub(crate) mod results;
mod silences;
mod waits;

use crate::facts::CheckFacts;
use crate::record_tracker::{RecordTracker, SavedWrite, paused_status};
use crate::translate;
use dynflare_config::calendar::Schedule;
use dynflare_config::{RecordSettings, Settings};
use dynflare_core::Timestamp;
use dynflare_core::decision::PUBLICATION_TIME;
use dynflare_core::desired::DesiredRrSet;
use dynflare_core::quorum::Opinion;
use dynflare_core::record::AccountRrSetKey;
use dynflare_core::saved_state::SavedState;
use dynflare_core::scheduler::{CurrentTime, DetectionPath, Scheduler};
use dynflare_engine::round::{DnsSightings, ManagedRecord, UnsavedFailures};
use dynflare_messages::clean::Cleaner;
use dynflare_report::detection::{DetectionReport, SourceOutcome};
use dynflare_report::fault_text::waiting_hint;
use dynflare_report::history_event::HistoryEvent;
use dynflare_report::line_state::{LineReports, is_line_up};
use dynflare_report::status::{
    AddressStatus, AddressVerdict, Confirmation, DaemonStatus, NextRound, RecordCondition,
    RecordState, RecordStatus,
};
use dynflare_report::time_format::format_until;
use dynflare_round_setup::RoundSetup;
use silences::Silences;
use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;
use std::sync::Arc;

/// What the rounds of this process have shown.
#[derive(Debug)]
pub struct Recorder {
    /// Counts the failures of each record, and decides when they are reported.
    pub scheduler: Scheduler,
    /// The records, in the order of the settings and of the scheduler.
    pub(crate) records: Vec<RecordTracker>,
    /// The position of each record in `records`.
    positions: BTreeMap<AccountRrSetKey, usize>,
    paused: Vec<RecordStatus>,
    addresses: BTreeMap<DetectionPath, AddressStatus>,
    /// The addresses on which the last votes have agreed, as the sources see them.
    pub agreed: BTreeMap<DetectionPath, IpAddr>,
    /// Whether the connection works.
    lines: LineReports,
    pub(crate) silences: Silences,
    /// The events for problems of other jobs that have ended during the current check.
    abandoned_problems: Vec<HistoryEvent>,
    /// What the name servers have returned for each record.
    pub sightings: DnsSightings,
    /// The failures at providers that can be read.
    pub failures: UnsavedFailures,
    /// The parts of the status that do not follow from the other fields.
    pub daemon: DaemonStatus,
    is_single_run: bool,
    has_logged_first_check: bool,
}

impl Recorder {
    /// Continues the incidents in the state of earlier runs.
    pub fn new(
        settings: &Settings,
        setup: &RoundSetup,
        state: &SavedState,
        now: CurrentTime,
        seed: u64,
    ) -> Self {
        let scheduler = Scheduler::new(translate::scheduler_settings(settings, setup), now, seed);
        let version = env!("CARGO_PKG_VERSION").to_owned();
        let pid = std::process::id();
        let mut recorder = Self {
            scheduler: scheduler.with_incidents(state.incidents(), now),
            records: Vec::new(),
            positions: BTreeMap::new(),
            paused: Vec::new(),
            addresses: BTreeMap::new(),
            agreed: BTreeMap::new(),
            lines: LineReports::default(),
            silences: Silences::default(),
            abandoned_problems: Vec::new(),
            sightings: DnsSightings::default(),
            failures: UnsavedFailures::default(),
            daemon: DaemonStatus { version, pid, started: now.wall, ..DaemonStatus::default() },
            is_single_run: false,
            has_logged_first_check: false,
        };
        recorder.configure(settings, setup, state, now.wall);
        recorder
    }

    /// The same for a process that ends after one round.
    pub(crate) fn for_single_run(self) -> Self {
        Self { scheduler: self.scheduler.for_single_run(), is_single_run: true, ..self }
    }

    /// Applies new settings, and keeps the status of the records that remain. The caller informs
    /// the scheduler.
    pub fn configure(
        &mut self,
        settings: &Settings,
        setup: &RoundSetup,
        state: &SavedState,
        now: Timestamp,
    ) {
        self.daemon.interval = match settings.schedule.value {
            Schedule::Every(interval) => Some(interval.as_secs()),
            Schedule::Times(_) | Schedule::EventsOnly => None,
        };
        self.paused =
            settings.paused.iter().map(|record| paused_status(record, state, now)).collect();
        let mut old: Vec<Option<RecordTracker>> = self.records.drain(..).map(Some).collect();
        self.records.reserve_exact(settings.records.len());
        for (record, managed) in settings.records.iter().zip(setup.records.iter()) {
            let previous = self
                .positions
                .get(&record.account_rrset_key())
                .and_then(|index| old[*index].take());
            let tracker = RecordTracker::new(record, previous, now);
            self.records.push(tracker.with_grace(managed.policy.grace));
        }
        self.positions =
            settings.records.iter().map(RecordSettings::account_rrset_key).zip(0..).collect();
        let paths: BTreeSet<_> = setup.records.iter().flat_map(ManagedRecord::pool_paths).collect();
        self.addresses.retain(|path, _| paths.contains(path));
        self.lines.retain(|path| paths.contains(path));
        self.silences.retain(|path, _| paths.contains(path));
        self.agreed.clear();
        self.sightings.lock().retain(|key, _| self.positions.contains_key(key));
        self.failures.retain(|key| self.positions.contains_key(key));
        self.show_problems(state);
    }

    /// Whether every record has been processed at least once. Otherwise, a provider has not
    /// responded yet, which is not a failure.
    pub fn is_complete(&self) -> bool {
        self.records.iter().all(|record| record.status.state != RecordState::New)
    }

    /// The zone of a record, once a result has named it.
    pub fn zone(&self, index: usize) -> Option<&str> {
        self.records[index].status.zone.as_deref()
    }

    /// The zone of each record, unless that record fails.
    pub fn working_zones(&self) -> Vec<Option<&str>> {
        let working = |(index, record): (usize, &RecordTracker)| {
            self.zone(index).filter(|_| record.status.condition() != RecordCondition::Failing)
        };
        self.records.iter().enumerate().map(working).collect()
    }

    /// The values that a record has at its provider. `None` if another process has written it since
    /// the last result, or has found that it is not up to date.
    pub fn known_values(
        &self,
        index: usize,
        managed: &ManagedRecord,
        state: &SavedState,
    ) -> Option<DesiredRrSet> {
        let tracker = &self.records[index];
        let is_known = self.scheduler.incident(index).is_none()
            && tracker.saved == SavedWrite::of(state, &managed.account_rrset_key());
        if is_known { tracker.known_values(managed) } else { None }
    }

    /// Continues the work of another replica, which may have changed the records.
    pub fn take_over(&mut self, state: &SavedState, now: CurrentTime) {
        self.scheduler.take_over(state.incidents(), now);
        for record in &mut self.records {
            record.up_to_date_values = None;
        }
    }

    /// What the user can do about a failing record.
    fn advice(&self, index: usize, now: CurrentTime) -> String {
        self.records[index].advice().unwrap_or_else(|| {
            // A single run only knows the earliest time.
            let next_try = if self.is_single_run {
                self.records[index].not_before
            } else {
                self.next_try(index, now)
            };
            waiting_hint(next_try.and_then(|at| format_until(at, now.wall)).as_deref()).into()
        })
    }

    /// Marks the last round as failed. A round only counts as failed once, also if late responses
    /// are errors, too.
    pub fn note_round_failure(&mut self) {
        if let Some(round) = self.daemon.round.as_mut().filter(|round| round.fine) {
            round.fine = false;
            self.daemon.counters.rounds_failed += 1;
        }
    }

    /// Stores the confirmation of a record by the authoritative name servers.
    pub fn note_confirmation(&mut self, record_key: &AccountRrSetKey, confirmation: Confirmation) {
        if let Some(index) = self.positions.get(record_key) {
            self.records[*index].status.confirmation = Some(confirmation);
        }
    }

    /// Notes that a question which the sentinel has asked at this time has got no reply.
    pub fn note_silence(&mut self, path: &DetectionPath, asked: Timestamp) {
        // A check may have found the address while the question was waiting for its timeout.
        let is_about_known_address = self.addresses.get(path).is_some_and(|status| {
            is_known(status) && status.agreed_at.is_some_and(|at| at <= asked)
        });
        if is_about_known_address {
            self.silences.note_question(path.clone(), asked);
        }
    }

    /// Notes that a source has replied to the sentinel.
    pub fn note_reply(&mut self, path: &DetectionPath) {
        self.silences.end(path);
    }

    /// Stores the detections of a check.
    pub(crate) fn note_detections(&mut self, facts: &CheckFacts<'_>, state: &SavedState) {
        self.lines.note(facts.detections, state);
        for report in facts.detections {
            self.note_detection(report, facts.now.wall, facts.cleaner);
        }
    }

    /// Stores the result of a detection.
    pub fn note_detection(&mut self, report: &DetectionReport, now: Timestamp, cleaner: &Cleaner) {
        let agreed = report.verdict().outcome.agreed();
        // It is no fault of the sources that this machine lacks an address family.
        let has_route = !report.detection.has_no_route();
        for source in report.source_outcomes() {
            let counts = self.daemon.counters.sources.entry(cleaner.excerpt(&source.source.id));
            let [answers, failures, dissents] = counts.or_default();
            match source.outcome {
                SourceOutcome::Answered(opinion) => {
                    *answers += 1;
                    *dissents += u64::from(agreed.is_some_and(|agreed| agreed != opinion));
                }
                SourceOutcome::Failed(_) if has_route => *failures += 1,
                SourceOutcome::Failed(_) | SourceOutcome::NotNeeded => {}
            }
        }
        // The records show the addresses of named sources, which need not be public.
        if report.named_source.is_none() {
            self.note_public_address(report, now, cleaner);
            if is_line_up(report) {
                self.silences.end(&report.path());
            }

            // A record can switch to another uplink at any time, which needs a complete vote.
            match translate::agreed_opinion(report).filter(|_| report.uplink.is_none()) {
                Some((path, Opinion::Address(address))) => self.agreed.insert(path, address),
                _ => self.agreed.remove(&report.path()),
            };
        }
    }

    /// Stores a detection of the public address, and what it means for the failing records.
    fn note_public_address(&mut self, report: &DetectionReport, now: Timestamp, cleaner: &Cleaner) {
        let status = self.addresses.entry(report.path()).or_default();
        let previous = status.address;
        status.note_detection(report, now, cleaner);
        let is_agreed = status.verdict == AddressVerdict::Agreed;
        let agreed = status.address.filter(|_| is_agreed);
        let Some(previous) = previous.filter(|previous| agreed != Some(*previous)) else { return };

        let rtype = if status.family == 6 { "AAAA" } else { "A" };
        let is_affected = |record: &&mut RecordTracker| {
            !record.status.right
                && record.status.record.rtype == rtype
                && record.details.source.is_none()
        };
        // Only the next result shows which of several uplinks a record uses.
        let has_uplinks = self.addresses.values().any(|address| address.uplink.is_some());
        for record in self.records.iter_mut().filter(is_affected) {
            match agreed {
                Some(address) if !has_uplinks => record.note_new_address(previous, address, now),
                _ => record.impact.note_unknown_address(),
            }
        }
    }

    /// When the first record has been failing for five minutes because of its address. An earlier
    /// process may have seen the start.
    fn failure_ping_at(&self) -> Option<Timestamp> {
        let failing = self.records.iter().enumerate().filter(|(_, record)| record.delays_address);
        let starts = failing.filter_map(|(index, _)| Some(self.scheduler.incident(index)?.since));
        Some(starts.min()?.plus(PUBLICATION_TIME))
    }

    /// Creates the status report.
    pub fn status(&self, now: CurrentTime) -> Arc<DaemonStatus> {
        let scheduler = &self.scheduler;
        let record = |(index, record): (usize, &RecordTracker)| RecordStatus {
            failures: scheduler.failures(index),
            next_try: self.next_try(index, now),
            unanswered: record.status.unanswered.filter(|_| scheduler.is_awaiting_answer(index)),
            ..record.complete_status()
        };
        let address = |(path, status): (&DetectionPath, &AddressStatus)| AddressStatus {
            silent_since: self.silences.shown_since(path).filter(|_| is_known(status)),
            ..status.clone()
        };
        let next = scheduler.next_round();
        Arc::new(DaemonStatus {
            at: now.wall,
            in_round: scheduler.current_round_cause().is_some(),
            fine: scheduler.last_healthy(),
            healthy_until: self
                .records
                .iter()
                .filter_map(RecordTracker::healthy_until)
                .fold(scheduler.healthy_until(), Timestamp::min),
            failure_ping_at: self.failure_ping_at(),
            next: next.map(|(at, cause)| NextRound {
                at: translate::wall_time(now, at),
                cause: cause.as_str().into(),
            }),
            addresses: self.addresses.iter().map(address).collect(),
            records: self
                .records
                .iter()
                .enumerate()
                .map(record)
                .chain(self.paused.clone())
                .collect(),
            ..self.daemon.clone()
        })
    }
}

/// Whether the last check has found an address.
fn is_known(status: &AddressStatus) -> bool {
    status.verdict == AddressVerdict::Agreed
}
