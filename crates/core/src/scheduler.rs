//! The scheduler of the daemon. It decides what to do next without using a clock, a socket or a
//! thread.
//!
//! [`Scheduler::handle_event`] takes a [`DaemonEvent`] with the current time and returns the
//! resulting [`SchedulerAction`]s. [`Scheduler::next_wake_up`] returns when to call it again at the
//! latest. This is the only timer of the daemon, so no other one can be forgotten.
//!
//! ```text
//!   Idle    ── the configuration changed: Load ──────────────────▶ Loading
//!   Loading ── Loaded ───────────────────────────────────────────▶ Idle
//!   Idle    ── an event, the schedule or a retry is due: Round ──▶ Round
//!   Round   ── an event, a changed file: StopAsking ─────────────▶ Round
//!   Round   ── RoundEnded, or DropRound ─────────────────────────▶ Idle
//!   any     ── Stop: StopAsking, DropRound after 1.5 s ──────────▶ Stopping
//!   Stopping ─ Withdraw (on_stop), 1.5 s ────────────────────────▶ End
//! ```
//!
//! A round does not wait for slow providers. Until a provider has answered, nothing more is sent to
//! its account, because the provider may process concurrent requests in any order. Other accounts
//! continue with their rounds. The answer arrives as [`DaemonEvent::Answered`], in any state. When
//! the daemon stops, the scheduler also waits 1.5 s for it.
//!
//! The scheduler does not choose how long a failed record waits. Its [`AttemptOutcome`] carries the
//! wait that [`crate::failure::suspension::waits`] has decided.
//!
//! The scheduler writes no records itself. A [`SchedulerAction::Round`] first determines the
//! addresses, and only writes those that a quorum has accepted.

mod apps;
mod detection_state;
mod events;
mod incidents;
pub mod lease;
mod lifecycle;
mod round_requests;
mod rounds;
mod timing;
mod tracked_record;

pub use events::{
    AttemptOutcome, CurrentTime, DaemonEvent, DetectionPath, IncidentNotification, ReadPolicy,
    RoundCause, RoundReport, RoundTrigger, ScheduledRecord, SchedulerAction, SchedulerSettings,
    WaitOutcome,
};
pub use timing::{CalendarSchedule, LATE, RegularSchedule, SchedulerTiming};

use crate::Timestamp;
use crate::pacing::random::Random;
use crate::pacing::{Debounce, MonotonicTime};
use crate::whole_seconds;
use alloc::collections::BTreeSet;
use alloc::string::String;
use alloc::vec;
use alloc::vec::Vec;
use core::time::Duration;
use detection_state::DetectionStates;
use round_requests::RoundRequests;
use tracked_record::{RecordSchedule, TrackedRecord};

/// The current phase of the daemon.
#[derive(Debug)]
enum Phase {
    /// Before the first event.
    New,
    Idle,
    /// A round is running.
    Round(ActiveRound),
    /// The configuration is being loaded.
    Loading,
    /// The process is stopping: first it finishes the writes of the round, then it applies
    /// `on_stop`.
    Stopping(ShutdownPhase),
    Ended,
}

/// A running round.
#[derive(Debug)]
struct ActiveRound {
    records: BTreeSet<usize>,
    cause: RoundCause,
    /// When the round counts as hanging.
    until: MonotonicTime,
    stopped_asking: bool,
}

/// The steps of the shutdown.
#[derive(Clone, Copy, Debug)]
enum ShutdownPhase {
    Writes { until: MonotonicTime, round: bool },
    Deletions(MonotonicTime),
}

/// The scheduler.
#[derive(Debug)]
pub struct Scheduler {
    settings: SchedulerSettings,
    jobs: Vec<TrackedRecord>,
    detection: DetectionStates,
    /// Accounts whose provider has not answered yet.
    unanswered: BTreeSet<String>,
    phase: Phase,
    requests: RoundRequests,
    regular: Option<MonotonicTime>,
    sentinel: Option<MonotonicTime>,
    /// Whether the sentinel has requested its last round for an address that it had not seen yet.
    is_sighting_new: bool,
    file: Debounce,
    /// When a task has saved files that are not being loaded yet.
    saved_by_task: Option<MonotonicTime>,
    /// Whether the last load has been one for a task.
    is_task_load: bool,
    /// Why the configuration file is invalid.
    config_wrong: Option<String>,
    /// How long an incident must have lasted before the user is notified.
    lasting: Duration,
    /// When all records were last up to date.
    last_healthy: Option<Timestamp>,
    started: Timestamp,
    random: Random,
}

impl Scheduler {
    /// Creates a scheduler. Its first event starts the first round.
    pub fn new(settings: SchedulerSettings, now: CurrentTime, seed: u64) -> Self {
        let mut scheduler = Self {
            jobs: vec![TrackedRecord::default(); settings.records.len()],
            settings,
            detection: DetectionStates::default(),
            unanswered: BTreeSet::new(),
            phase: Phase::New,
            requests: RoundRequests::new(),
            regular: None,
            sentinel: None,
            is_sighting_new: false,
            file: Debounce::new(timing::FILE_QUIET, timing::INTERFACE_LIMIT),
            saved_by_task: None,
            is_task_load: false,
            config_wrong: None,
            lasting: timing::INCIDENT_DELAY,
            last_healthy: None,
            started: now.wall,
            random: Random::new(seed),
        };
        scheduler.keep_views();
        scheduler
    }

    /// Processes an event and returns the resulting actions.
    pub fn handle_event(&mut self, now: CurrentTime, event: DaemonEvent) -> Vec<SchedulerAction> {
        let mut actions = Vec::new();
        if matches!(self.phase, Phase::New) {
            self.phase = Phase::Idle;
            self.requests.ask(RoundCause::Start, now.at);
            self.plan_sentinel(now);
            self.plan_regular(now);
        }
        match event {
            DaemonEvent::Noticed(notice) => self.notice(notice, now),
            DaemonEvent::Sighted(line, Some(address)) => {
                let is_new = !self.detection.is_doubted(&line, address);
                if self.detection.note_sighting(&line, address, now.at, &mut self.random) {
                    self.is_sighting_new = is_new;
                    self.requests.ask(RoundCause::Sentinel, now.at);
                }
            }
            DaemonEvent::Tick | DaemonEvent::Sighted(_, None) => {}
            DaemonEvent::RoundEnded(report) => self.round_ended(&report, now, &mut actions),
            DaemonEvent::Answered(outcomes) => {
                self.handle_late_answers(&outcomes, now, &mut actions);
            }
            DaemonEvent::ConfigChanged => self.file.note(now.at),
            DaemonEvent::ConfigSaved => self.saved_by_task = Some(now.at),
            DaemonEvent::Loaded(loaded) => self.handle_loaded_config(loaded, now, &mut actions),
            DaemonEvent::Withdrawn => {
                if matches!(self.phase, Phase::Stopping(ShutdownPhase::Deletions(_))) {
                    self.end_process(&mut actions);
                }
            }
            DaemonEvent::Stop => self.stop(now, &mut actions),
        }
        self.advance(now, &mut actions);
        actions
    }

    /// When to call `handle_event` again at the latest. `None` if only an event can change
    /// anything.
    pub fn next_wake_up(&self) -> Option<MonotonicTime> {
        match &self.phase {
            Phase::New => Some(MonotonicTime::START),
            Phase::Idle => {
                let others = [self.sentinel, self.load_due()];
                others.into_iter().flatten().chain(self.next_round().map(|(at, _)| at)).min()
            }
            Phase::Round(round) if round.stopped_asking => Some(round.until),
            Phase::Round(round) => [Some(round.until), self.requests.due(), self.load_due()]
                .into_iter()
                .flatten()
                .min(),
            // Loading has its own time limits and always sends an event at the end.
            Phase::Loading | Phase::Ended => None,
            Phase::Stopping(
                ShutdownPhase::Writes { until, .. } | ShutdownPhase::Deletions(until),
            ) => Some(*until),
        }
    }

    /// The time and reason of the next planned round.
    pub fn next_round(&self) -> Option<(MonotonicTime, RoundCause)> {
        let retries = (0..self.jobs.len()).filter_map(|record| self.next_try(record));
        let retry = retries.min().map(|at| (at, RoundCause::Retry));
        [self.requests.next_round(), self.regular.map(|at| (at, RoundCause::Schedule)), retry]
            .into_iter()
            .flatten()
            .min()
    }

    /// Whether a round with this cause will probably find a new address. If the sentinel repeats an
    /// address that the quorum has rejected, its packets probably take another route instead.
    pub fn expects_new_address(&self, cause: RoundCause) -> bool {
        cause == RoundCause::Sentinel && self.is_sighting_new
    }

    /// Whether the wait after the last failure of a record still applies. It also ends with a new
    /// configuration, and with a success of another process, or of another record of the account
    /// that had the same failure.
    pub fn is_waiting(&self, record: usize, now: CurrentTime) -> bool {
        matches!(
            self.jobs[record].schedule,
            RecordSchedule::Waiting(end) if end.is_none_or(|end| now.at < end)
        )
    }

    /// The number of successive failures of a record; 0 if it is up to date.
    pub fn failures(&self, record: usize) -> u32 {
        let failing = self.incident(record).filter(|_| self.is_up_to_date(record) != Some(true));
        failing.map_or(0, |incident| incident.times)
    }

    /// Whether the record was up to date at the last check; `None` before the first one.
    pub fn is_up_to_date(&self, record: usize) -> Option<bool> {
        self.jobs.get(record)?.up_to_date
    }

    /// When all records were last up to date.
    pub fn last_healthy(&self) -> Option<Timestamp> {
        self.last_healthy
    }

    /// Until when the daemon counts as healthy if no further round succeeds completely.
    pub fn healthy_until(&self) -> Timestamp {
        if self.jobs.is_empty() {
            // No app requests a name, so nothing can fail.
            return Timestamp::MAX;
        }
        let since = self.last_healthy.unwrap_or(self.started);
        let minimum = since.plus(timing::HEALTHY_AT_LEAST);
        match &self.settings.timing.regular {
            RegularSchedule::Every(interval) => {
                let spans = whole_seconds(*interval).saturating_mul(timing::HEALTHY_INTERVALS);
                minimum.max(since.plus(spans))
            }
            RegularSchedule::Times(calendar) => {
                let mut until = since;
                for _ in 0..timing::HEALTHY_INTERVALS {
                    until = calendar.next(until).unwrap_or(Timestamp::MAX);
                }
                minimum.max(until.plus(LATE))
            }
            RegularSchedule::EventsOnly
                if self.jobs.iter().all(|job| job.up_to_date != Some(false)) =>
            {
                Timestamp::MAX
            }
            RegularSchedule::EventsOnly => minimum,
        }
    }

    /// Why the current round was started; `None` between rounds.
    pub fn current_round_cause(&self) -> Option<RoundCause> {
        if let Phase::Round(round) = &self.phase { Some(round.cause) } else { None }
    }

    /// The current settings.
    pub fn settings(&self) -> &SchedulerSettings {
        &self.settings
    }

    fn keep_views(&mut self) {
        let lines =
            self.settings.records.iter().flat_map(|scheduled| scheduled.lines.iter().cloned());
        self.detection.keep(lines);
    }
}

#[cfg(test)]
mod tests;
