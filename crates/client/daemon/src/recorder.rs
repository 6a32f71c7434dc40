//! Turns the results of rounds into the status, and into events for the history and the
//! notifications. The daemon and single runs both use this, so they report the same.

pub(super) mod alarms;
mod log_notes;
mod problems;
mod silences;
mod waits;

use crate::clock::DaemonClock;
use crate::record_tracker::{RecordTracker, paused_status};
use crate::translate;
use crate::trigger::{SentinelAnswer, TriggerKind, sentinel};
use dynflare_config::calendar::Schedule;
use dynflare_config::{RecordSettings, Settings};
use dynflare_core::Timestamp;
use dynflare_core::decision::PUBLICATION_TIME;
use dynflare_core::failure::problem::ProblemKey;
use dynflare_core::quorum::Opinion;
use dynflare_core::record::AccountRrSetKey;
use dynflare_core::saved_state::SavedState;
use dynflare_core::scheduler::{CurrentTime, DetectionPath, Scheduler};
use dynflare_engine::round::{DnsSightings, ManagedRecord, UnsavedFailures};
use dynflare_messages::clean::Cleaner;
use dynflare_report::detection::{DetectionReport, SourceOutcome};
use dynflare_report::event::RecordEvent;
use dynflare_report::fault_text::waiting_hint;
use dynflare_report::history;
use dynflare_report::history_event::{HistoryEvent, HistoryEventDetails};
use dynflare_report::line_state::{LineReports, is_line_up};
use dynflare_report::status::{
    AddressStatus, AddressVerdict, Confirmation, DaemonStatus, NextRound, RecordState,
    RecordStatus, TriggerStatus,
};
use dynflare_report::time_format::format_until;
use dynflare_round_setup::RoundSetup;
use problems::{EarlierFailure, note_report};
use silences::Silences;
use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;
use std::sync::Arc;

/// What a result adds to the earlier ones.
pub(super) struct RecordNews {
    /// Whether the result is more than a repeated problem.
    pub(super) is_new: bool,
    /// The changes that are not in the history yet.
    pub(super) changes: Vec<HistoryEvent>,
    /// The warnings that were not reported yet.
    pub(super) warnings: Vec<HistoryEvent>,
    /// The start or the end of a difference in DNS.
    pub(super) dns: Option<HistoryEvent>,
    /// The warning that the record is outdated, or its end. The log says that in its own words.
    pub(super) outdated: Option<HistoryEvent>,
    /// The ends of problems that these events do not contain. They are only for the history.
    pub(super) ends: Vec<HistoryEvent>,
}

impl RecordNews {
    pub(super) fn into_history_events(self) -> Vec<HistoryEvent> {
        let mut events = self.ends;
        events.extend(self.changes);
        events.extend(self.warnings);
        events.extend(self.dns);
        events.extend(self.outdated);
        events
    }
}

/// What the rounds of this process have shown.
#[derive(Debug)]
pub(super) struct Recorder {
    /// Counts the failures of each record, and decides when they are reported.
    pub(super) scheduler: Scheduler,
    /// The records, in the order of the settings and of the scheduler.
    pub(super) records: Vec<RecordTracker>,
    /// The position of each record in `records`.
    pub(super) positions: BTreeMap<AccountRrSetKey, usize>,
    paused: Vec<RecordStatus>,
    addresses: BTreeMap<DetectionPath, AddressStatus>,
    /// The addresses on which the last votes have agreed, as the sources see them.
    pub(super) agreed: BTreeMap<DetectionPath, IpAddr>,
    /// Whether the connection works.
    pub(super) lines: LineReports,
    pub(super) silences: Silences,
    /// The events for problems of other jobs that have ended during the current check.
    abandoned_problems: Vec<HistoryEvent>,
    pub(super) sightings: DnsSightings,
    /// The failures at providers that can be read.
    pub(super) failures: UnsavedFailures,
    pub(super) triggers: BTreeMap<TriggerKind, TriggerStatus>,
    /// The parts of the status that do not follow from the other fields.
    pub(super) daemon: DaemonStatus,
    is_single_run: bool,
    has_logged_first_check: bool,
}

impl Recorder {
    /// Continues the incidents in the state of earlier runs.
    pub(super) fn new(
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
            scheduler: scheduler.with_incidents(&state.incidents, now),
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
            triggers: BTreeMap::new(),
            daemon: DaemonStatus { version, pid, started: now.wall, ..DaemonStatus::default() },
            is_single_run: false,
            has_logged_first_check: false,
        };
        recorder.configure(settings, setup, state, now.wall);
        recorder
    }

    /// The same for a process that ends after one round.
    pub(super) fn for_single_run(self) -> Self {
        Self { scheduler: self.scheduler.for_single_run(), is_single_run: true, ..self }
    }

    /// Applies new settings, and keeps the status of the records that remain. The caller informs
    /// the scheduler.
    pub(super) fn configure(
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
        self.daemon.sentinel_interval =
            sentinel::longest_pause(settings).map(|pause| pause.as_secs());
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
    pub(super) fn is_complete(&self) -> bool {
        self.records.iter().all(|record| record.status.state != RecordState::New)
    }

    /// Notes the result for the record with this index in the status and in the state.
    pub(super) fn note_result(
        &mut self,
        index: usize,
        event: &RecordEvent,
        state: &mut SavedState,
        now: Timestamp,
        cleaner: &Cleaner,
    ) -> RecordNews {
        let counters = &mut self.daemon.counters;
        counters.changes += u64::from(event.outcome.is_changed());
        if let Some(fault) = event.outcome.fault() {
            *counters.failures.entry(fault.class.as_str().to_owned()).or_default() += 1;
        }
        let tracker = &mut self.records[index];
        let has_proxy_changed =
            event.is_proxied().is_some_and(|now| now != tracker.details.proxied);
        if has_proxy_changed || event.outcome.is_changed() {
            self.sightings.lock().entry(event.account_rrset_key()).or_default().reset();
        }

        let mut changes = history::unreported_changes(event, state, now, cleaner);
        for change in &mut changes {
            change.is_correction = is_correction(change, &tracker.status, state);
        }

        let key = event.account_rrset_key();
        let mut ended = state.open_warnings(&key);
        let earlier_failure = EarlierFailure::find(&key, state, now);

        let is_new = tracker.note_outcome(event, now, cleaner);
        tracker.note_ended_failure(event, &changes, state);
        let warnings = tracker.note_details(event, state, now, cleaner);
        let mut dns = tracker.note_dns(event, state, now, cleaner);
        let has_other_news = !changes.is_empty() || dns.is_some();
        let mut outdated = tracker.note_outdated(event, has_other_news, state, now, cleaner);
        tracker.note_problem_start(&key, state);

        let recoveries = dns.iter().chain(&outdated).filter_map(|one| one.details.ended_since());
        for since in recoveries.chain(state.open_warnings(&key)) {
            ended.remove(&since);
        }
        let ends = ended.into_iter().map(|since| tracker.silent_end_event(now, since)).collect();
        let is_wrong_in_dns = tracker.dns_error_since().is_some();

        self.note_problems(event, earlier_failure, state, now, cleaner);
        if let Some(error) = dns.as_mut().filter(|_| is_wrong_in_dns) {
            note_report(error, Some(ProblemKey::WrongDns), state);
        }
        if let Some(warning) = outdated.as_mut().filter(|one| one.details.is_warning()) {
            let problem = state.problems.of_record(&key).next().cloned();
            note_report(warning, problem, state);
        }
        RecordNews { is_new, changes, warnings, dns, outdated, ends }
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
    pub(super) fn note_round_failure(&mut self) {
        if let Some(round) = self.daemon.round.as_mut().filter(|round| round.fine) {
            round.fine = false;
            self.daemon.counters.rounds_failed += 1;
        }
    }

    /// Stores the confirmation of a record by the authoritative name servers.
    pub(super) fn note_confirmation(
        &mut self,
        record_key: &AccountRrSetKey,
        confirmation: Confirmation,
    ) {
        if let Some(index) = self.positions.get(record_key) {
            self.records[*index].status.confirmation = Some(confirmation);
        }
    }

    /// Stores what has become of a question that the sentinel has asked at this time.
    pub(super) fn note_sentinel_answer(
        &mut self,
        path: &DetectionPath,
        answer: SentinelAnswer,
        asked: Timestamp,
    ) {
        // A check may have found the address while the question was waiting for its timeout.
        let is_about_known_address = self.addresses.get(path).is_some_and(|status| {
            is_known(status) && status.agreed_at.is_some_and(|at| at <= asked)
        });

        match answer {
            SentinelAnswer::Silence if is_about_known_address => {
                self.silences.note_question(path.clone(), asked);
            }
            SentinelAnswer::Silence | SentinelAnswer::NotAsked => {}
            SentinelAnswer::Address(_) | SentinelAnswer::Unusable => self.silences.end(path),
        }
    }

    /// Stores the result of a detection.
    pub(super) fn note_detection(
        &mut self,
        report: &DetectionReport,
        now: Timestamp,
        cleaner: &Cleaner,
    ) {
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
    pub(super) fn status(&self, now: CurrentTime) -> Arc<DaemonStatus> {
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
                at: DaemonClock::wall_of(now, at),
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
            triggers: self.triggers.values().cloned().collect(),
            ..self.daemon.clone()
        })
    }
}

/// Whether the last check has found an address.
fn is_known(status: &AddressStatus) -> bool {
    status.verdict == AddressVerdict::Agreed
}

/// Whether a change has replaced an address that this machine is not known to have had. `earlier`
/// is the status of the record before the change.
fn is_correction(change: &HistoryEvent, earlier: &RecordStatus, state: &SavedState) -> bool {
    let HistoryEventDetails::Changed { from: Some(from), .. } = &change.details else {
        return false;
    };
    let [replaced] = from.as_slice() else { return false };
    let Ok(address) = replaced.parse::<IpAddr>() else { return false };

    let was_up_to_date = earlier.values.iter().flatten().any(|value| value == replaced);
    let unlisted = state.unlisted();
    !was_up_to_date
        && !unlisted.current_addresses().contains(&address)
        && !unlisted.previous_addresses().contains(&address)
}
