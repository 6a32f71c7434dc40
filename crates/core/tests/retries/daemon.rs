//! A loop with simulated time that calls the scheduler in the same order as the daemon (`run.rs`
//! and `recorder/waits.rs` in its crate):
//!
//! 1. Before a round: `sync_incidents`, and `is_waiting` for each record.
//! 2. After a round or a late answer: the event, in which each failure has its wait.

use crate::promises::Promises;
use crate::records::{READABLE, RECORDS, RecordResult, Records, WRITE_ONLY, is_readable};
use crate::{MINUTE, SECOND, pick};
use dynflare_core::Timestamp;
use dynflare_core::address::Family;
use dynflare_core::desired::record_policy::CleanupPolicy;
use dynflare_core::failure::incident::Incidents;
use dynflare_core::name::DomainName;
use dynflare_core::pacing::MonotonicTime;
use dynflare_core::pacing::random::Random;
use dynflare_core::quorum::Opinion;
use dynflare_core::record::{AccountRrSetKey, RecordType, RrSetKey};
use dynflare_core::scheduler::{
    AttemptOutcome, CurrentTime, DaemonEvent, DetectionPath, RegularSchedule, RoundCause,
    RoundReport, RoundTrigger, ScheduledRecord, Scheduler, SchedulerAction, SchedulerSettings,
    SchedulerTiming,
};
use std::net::{IpAddr, Ipv4Addr};
use std::time::Duration;

const PATH: DetectionPath = DetectionPath { family: Family::V4, uplink: None };

/// The results that a running round, or a slow provider, is going to report.
struct PendingResults {
    due: u64,
    results: Vec<RecordResult>,
    kind: PendingKind,
}

enum PendingKind {
    /// A round, with the address that it has detected.
    Round(Option<IpAddr>),
    LateAnswer,
}

pub(crate) struct SimulatedDaemon {
    pub(crate) time: u64,
    pub(crate) address: IpAddr,
    /// Until this time, rounds find no address.
    pub(crate) offline_until: u64,
    /// Whether providers sometimes answer after the end of the round.
    pub(crate) has_slow_providers: bool,
    pub(crate) records: Records,
    pub(crate) rounds: u32,
    scheduler: Scheduler,
    saved_incidents: Incidents,
    pending: Vec<PendingResults>,
    /// The schedule in a changed configuration that is not loaded yet.
    new_schedule: Option<RegularSchedule>,
    address_changes: u8,
    promises: Promises,
    random: Random,
}

impl SimulatedDaemon {
    pub(crate) fn new(schedule: RegularSchedule, seed: u64) -> Self {
        let mut daemon = Self {
            time: 0,
            address: address(0),
            offline_until: 0,
            has_slow_providers: false,
            records: Records::new(),
            rounds: 0,
            scheduler: Scheduler::new(settings(schedule), clock(0), seed),
            saved_incidents: Incidents::default(),
            pending: Vec::new(),
            new_schedule: None,
            address_changes: 0,
            promises: Promises::default(),
            random: Random::new(!seed),
        };
        daemon.handle(DaemonEvent::Tick);
        daemon
    }

    pub(crate) fn kick(&mut self) {
        self.handle(DaemonEvent::Noticed(RoundTrigger::Kick));
    }

    pub(crate) fn reload(&mut self, schedule: RegularSchedule) {
        self.new_schedule = Some(schedule);
        self.handle(DaemonEvent::ConfigChanged);
    }

    pub(crate) fn change_address(&mut self) {
        self.address_changes = self.address_changes.wrapping_add(1);
        self.address = address(self.address_changes);
        self.promises.note_new_address(self.time);
        self.handle(DaemonEvent::Noticed(RoundTrigger::Interfaces));
    }

    pub(crate) fn run_for(&mut self, duration: u64) {
        let end = self.time + duration;
        loop {
            let wake_up = self.scheduler.next_wake_up().map_or(u64::MAX, MonotonicTime::millis);
            let report = self.pending.iter().map(|pending| pending.due).min().unwrap_or(u64::MAX);
            self.sleep_until(wake_up.min(report).min(end));

            if let Some(at) = self.pending.iter().position(|pending| pending.due <= self.time) {
                let pending = self.pending.remove(at);
                self.report(pending);
            } else if wake_up <= self.time {
                self.handle(DaemonEvent::Tick);
                let sleeps = self.scheduler.next_wake_up().is_none_or(|at| at.millis() > self.time);
                assert!(sleeps, "the loop is busy at {}", self.time);
            } else {
                return;
            }
        }
    }

    fn sleep_until(&mut self, time: u64) {
        if time <= self.time {
            return;
        }

        for index in 0..RECORDS {
            let blocks = |pending: &PendingResults| match pending.kind {
                PendingKind::Round(_) => true,
                PendingKind::LateAnswer => {
                    is_readable(pending.results[0].index) == is_readable(index)
                }
            };
            if !self.pending.iter().any(blocks) {
                self.promises.check_sleep(index, time);
            }
        }
        self.time = time;
    }

    fn handle(&mut self, event: DaemonEvent) {
        let now = clock(self.time);
        let is_report = matches!(event, DaemonEvent::RoundEnded(_) | DaemonEvent::Answered(_));
        let is_kick = matches!(event, DaemonEvent::Noticed(RoundTrigger::Kick));
        let is_tick = matches!(event, DaemonEvent::Tick);
        if is_kick || (is_tick && self.scheduler.has_suspended_record()) {
            self.scheduler.sync_incidents(&self.saved_incidents, now);
        }

        let actions = self.scheduler.handle_event(now, event);
        if is_report {
            self.save_incidents(now);
        }

        for action in actions {
            match action {
                SchedulerAction::Round { records, cause } => {
                    let indices: Vec<usize> = records.iter().map(|(index, _)| *index).collect();
                    self.start_round(&indices, cause);
                }
                SchedulerAction::Load => self.load(),
                // The simulated rounds have their address from the start.
                SchedulerAction::StopAsking | SchedulerAction::Tell(_) => {}
                SchedulerAction::DropRound
                | SchedulerAction::Ask(_)
                | SchedulerAction::Withdraw
                | SchedulerAction::End => panic!("there is no reason for {action:?}"),
            }
        }
    }

    fn save_incidents(&mut self, now: CurrentTime) {
        self.saved_incidents = Incidents::default();
        for (index, record) in self.scheduler.settings().records.iter().enumerate() {
            if let Some(incident) = self.scheduler.incident(index) {
                self.saved_incidents.note(&record.place, incident, "", now.wall);
            }
        }
    }

    fn load(&mut self) {
        let schedule = self.new_schedule.take().expect("the configuration has changed");
        self.records.lift_suspensions();
        self.promises.note_reload(self.time);
        self.handle(DaemonEvent::Loaded(Ok(Box::new(settings(schedule)))));
    }

    fn start_round(&mut self, indices: &[usize], cause: RoundCause) {
        let now = clock(self.time);
        self.rounds += 1;
        self.scheduler.sync_incidents(&self.saved_incidents, now);

        for &index in indices {
            self.promises.note_round(index, cause, now);
            // The waits at a write-only provider are saved, so the scheduler cannot end them.
            let is_due = cause == RoundCause::Kick || !self.scheduler.is_waiting(index, now);
            if is_due && is_readable(index) {
                self.records.release(index);
            }
        }

        let address = (self.time >= self.offline_until).then_some(self.address);
        let mut results: Vec<_> =
            indices.iter().map(|index| self.process(*index, address)).collect();
        let due = self.time + 100 + self.random.below(2 * SECOND);
        if self.has_slow_providers && self.random.chance(1, 30) {
            self.delay_one_account(&mut results, due);
        }
        self.pending.push(PendingResults { due, results, kind: PendingKind::Round(address) });
    }

    fn process(&mut self, index: usize, address: Option<IpAddr>) -> RecordResult {
        let now = clock(self.time);
        let Some(address) = address else {
            return RecordResult::new(index, AttemptOutcome::NotAgreed);
        };
        if let Some(result) = self.records.skip(index, address, now.wall) {
            return result;
        }

        self.promises.check_attempt(index, now);
        self.records.send(index, address, now)
    }

    /// Moves the results of one account from a round to a late answer.
    fn delay_one_account(&mut self, results: &mut [RecordResult], round_end: u64) {
        let slow = pick(&mut self.random, &[READABLE, WRITE_ONLY]);
        let mut late = Vec::new();
        for result in results {
            if is_readable(result.index) == is_readable(slow) {
                late.push(*result);
                *result = RecordResult::new(result.index, AttemptOutcome::Unanswered);
            }
        }

        if !late.is_empty() {
            let due = round_end + 1 + self.random.below(MINUTE);
            self.pending.push(PendingResults { due, results: late, kind: PendingKind::LateAnswer });
        }
    }

    fn report(&mut self, PendingResults { results, kind, .. }: PendingResults) {
        let endings = results.iter().map(|result| (result.index, result.outcome)).collect();
        self.promises.note_results(&results, clock(self.time));

        match kind {
            PendingKind::Round(address) => {
                let agreed = Vec::from_iter(address.map(|one| (PATH, Opinion::Address(one))));
                self.handle(DaemonEvent::RoundEnded(RoundReport { endings, agreed }));
            }
            PendingKind::LateAnswer => {
                self.promises.note_late_answer(results[0].index, self.time);
                self.handle(DaemonEvent::Answered(endings));
            }
        }
    }
}

fn clock(time: u64) -> CurrentTime {
    CurrentTime {
        at: MonotonicTime::from_millis(time),
        wall: Timestamp::from_secs(1_750_000_000 + time / SECOND),
    }
}

fn address(number: u8) -> IpAddr {
    Ipv4Addr::new(203, 0, 113, number).into()
}

fn settings(regular: RegularSchedule) -> SchedulerSettings {
    let record = |index: usize| {
        let account = if is_readable(index) { "readable" } else { "write-only" }.to_owned();
        let name = DomainName::parse(&format!("host{index}.example.org")).expect("a name");
        let place = AccountRrSetKey { account, key: RrSetKey { name, rtype: RecordType::A } };
        ScheduledRecord { place, lines: [PATH].into(), together: !is_readable(index) }
    };
    let timing = SchedulerTiming {
        regular,
        audit: Duration::from_secs(3_600),
        sentinel: None,
        failing_after: 3,
        on_stop: CleanupPolicy::Keep,
    };
    SchedulerSettings { records: (0..RECORDS).map(record).collect(), timing }
}
