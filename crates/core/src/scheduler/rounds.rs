//! Rounds: when one starts, which records it includes, and how its results are processed.

use crate::Timestamp;
use crate::fault::FaultClass;
use crate::pacing::{MonotonicTime, jitter};
use crate::scheduler::events::{
    AttemptOutcome, CurrentTime, DetectionPath, IncidentNotification, ReadPolicy, RoundCause,
    RoundReport, RoundTrigger, ScheduledRecord, SchedulerAction, WaitOutcome,
};
use crate::scheduler::timing::{self, LATE, RegularSchedule};
use crate::scheduler::tracked_record::{IncidentChange, RecordSchedule};
use crate::scheduler::{ActiveRound, Phase, Scheduler, ShutdownPhase};
use alloc::collections::{BTreeMap, BTreeSet};
use alloc::string::String;
use alloc::vec::Vec;
use core::time::Duration;

impl Scheduler {
    /// Processes a change that may require a round.
    pub(super) fn notice(&mut self, notice: RoundTrigger, now: CurrentTime) {
        let cause = match notice {
            RoundTrigger::Interfaces => RoundCause::Interfaces,
            RoundTrigger::Router(Some(reported)) => {
                if !self.detection.note_router_address(reported, now.at, &mut self.random) {
                    return;
                }
                RoundCause::Router
            }
            RoundTrigger::Router(None) => RoundCause::Router,
            RoundTrigger::Resumed => RoundCause::Resumed,
            RoundTrigger::ClockSet => {
                // The times of the schedule were computed with the old clock.
                self.plan_regular(now);
                RoundCause::ClockSet
            }
            RoundTrigger::WriterChanged => RoundCause::WriterChanged,
            RoundTrigger::Kick => RoundCause::Kick,
        };
        self.requests.ask(cause, now.at);
    }

    /// Performs all steps that are due.
    pub(super) fn advance(&mut self, now: CurrentTime, actions: &mut Vec<SchedulerAction>) {
        let is_load_due = self.load_due().is_some_and(|due| due <= now.at);
        match &mut self.phase {
            Phase::Round(round) if round.until <= now.at => {
                actions.push(SchedulerAction::DropRound);
                // All of its records count as not processed.
                self.round_ended(&RoundReport::default(), now, actions);
                self.advance(now, actions);
            }
            Phase::Round(round) => {
                if !round.stopped_asking && (is_load_due || self.requests.is_due(now.at)) {
                    round.stopped_asking = true;
                    actions.push(SchedulerAction::StopAsking);
                }
            }
            Phase::Idle => self.idle(now, actions),
            Phase::Stopping(ShutdownPhase::Writes { until, round }) if *until <= now.at => {
                if *round {
                    actions.push(SchedulerAction::DropRound);
                }
                self.apply_stop_policy(now.at + timing::LAST_DELETIONS, actions);
            }
            Phase::Stopping(ShutdownPhase::Deletions(until)) if *until <= now.at => {
                self.end_process(actions);
            }
            Phase::New | Phase::Loading | Phase::Stopping(_) | Phase::Ended => {}
        }
    }

    fn idle(&mut self, now: CurrentTime, actions: &mut Vec<SchedulerAction>) {
        if self.load_due().is_some_and(|due| due <= now.at) {
            self.file.clear();
            self.is_task_load = self.saved_by_task.take().is_some();
            self.phase = Phase::Loading;
            actions.push(SchedulerAction::Load);
            return;
        }
        let regular = self.regular.is_some_and(|due| due <= now.at);
        let cause = match self.requests.start_due_round(now.at) {
            Some(cause) => Some(cause),
            None if regular => {
                self.requests.clear();
                Some(RoundCause::Schedule)
            }
            None => None,
        };
        let records = match cause {
            Some(cause) => self.all(cause, now.at),
            None => self.overdue(now.at),
        };
        if cause.is_some() {
            self.plan_regular(now);
            self.postpone(&BTreeSet::new(), now.at);
        }
        if !records.is_empty() {
            let cause = cause.unwrap_or(RoundCause::Retry);
            for (record, policy) in &records {
                self.jobs[*record].note_started(*policy);
            }
            self.phase = Phase::Round(ActiveRound {
                records: records.iter().map(|(record, _)| *record).collect(),
                cause,
                until: now.at + timing::ROUND_LIMIT,
                stopped_asking: false,
            });
            // While IPv6 is broken, the retries of an AAAA record say nothing about IPv4.
            if cause != RoundCause::Retry || self.covers_all_paths(&records) {
                self.plan_sentinel(now);
            }
            actions.push(SchedulerAction::Round { records, cause });
        } else if self.sentinel.is_some_and(|due| due <= now.at) {
            self.plan_sentinel(now);
            actions.extend(self.detection.0.keys().cloned().map(SchedulerAction::Ask));
        }
    }

    /// Whether a round with these records detects every address that the sentinel asks for.
    fn covers_all_paths(&self, records: &[(usize, ReadPolicy)]) -> bool {
        let paths = records.iter().flat_map(|(record, _)| &self.settings.records[*record].lines);
        let detected: BTreeSet<&DetectionPath> = paths.collect();
        self.detection.0.keys().all(|path| detected.contains(path))
    }

    /// The records of a full round.
    fn all(&self, cause: RoundCause, now: MonotonicTime) -> Vec<(usize, ReadPolicy)> {
        let is_ready = |record: &usize| !self.is_account_busy(*record);
        let audit = self.settings.timing.audit;
        let read_policy = |record: usize| match cause {
            RoundCause::Schedule => self.jobs[record].read_policy(now, audit),
            // There is a reason to expect differences, so the records are always read.
            RoundCause::Start
            | RoundCause::Retry
            | RoundCause::Address
            | RoundCause::Sentinel
            | RoundCause::Interfaces
            | RoundCause::Router
            | RoundCause::Resumed
            | RoundCause::ClockSet
            | RoundCause::Reload
            | RoundCause::WriterChanged
            | RoundCause::Kick => ReadPolicy::Always,
        };
        (0..self.jobs.len()).filter(is_ready).map(|record| (record, read_policy(record))).collect()
    }

    /// Records that a full round skips, because their provider has not answered, are processed as
    /// soon as it has.
    fn postpone(&mut self, round: &BTreeSet<usize>, now: MonotonicTime) {
        for record in 0..self.jobs.len() {
            if !self.is_account_busy(record) || round.contains(&record) {
                continue;
            }
            match &mut self.jobs[record].schedule {
                schedule @ (RecordSchedule::Usual | RecordSchedule::Waiting(_)) => {
                    *schedule = RecordSchedule::Soon(now);
                }
                RecordSchedule::Unanswered { missed } => *missed = true,
                RecordSchedule::Soon(_) => {}
            }
        }
    }

    /// The records whose own time has come, and others that must be processed with them.
    fn overdue(&self, now: MonotonicTime) -> Vec<(usize, ReadPolicy)> {
        let due = |record: &usize| self.next_try(*record).is_some_and(|at| at <= now);
        let name = |record: usize| {
            let ScheduledRecord { place: key, together, .. } = &self.settings.records[record];
            together.then_some((&key.account, &key.key.name))
        };
        let names: BTreeSet<_> = (0..self.jobs.len()).filter(due).filter_map(name).collect();
        let goes_along = |record: usize| {
            !self.is_awaiting_answer(record)
                && name(record).is_some_and(|name| names.contains(&name))
        };
        let is_included = |record: &usize| due(record) || goes_along(*record);
        (0..self.jobs.len())
            .filter(is_included)
            .map(|record| (record, ReadPolicy::Always))
            .collect()
    }

    /// When a record is retried. `None` if it is just processed with the others, or while its
    /// provider has not answered.
    pub fn next_try(&self, record: usize) -> Option<MonotonicTime> {
        let job = self.jobs.get(record)?;
        if self.is_account_busy(record) {
            return None;
        }

        match job.schedule {
            RecordSchedule::Usual | RecordSchedule::Unanswered { .. } => None,
            // After an outage, each regular round is another attempt.
            RecordSchedule::Soon(at) if job.fault().is_some() => {
                Some(at.min(self.regular.unwrap_or(at)))
            }
            RecordSchedule::Soon(at) => Some(at),
            RecordSchedule::Waiting(end) => end,
        }
    }

    /// Whether the provider has not answered a request of the record's account.
    fn is_account_busy(&self, record: usize) -> bool {
        self.unanswered.contains(&self.settings.records[record].place.account)
    }

    pub(super) fn update_unanswered_accounts(&mut self) {
        let records = self.jobs.iter().zip(&self.settings.records);
        let unanswered =
            records.filter(|(job, _)| matches!(job.schedule, RecordSchedule::Unanswered { .. }));
        self.unanswered =
            unanswered.map(|(_, scheduled)| scheduled.place.account.clone()).collect();
    }

    pub(super) fn plan_regular(&mut self, now: CurrentTime) {
        self.regular = match &self.settings.timing.regular {
            RegularSchedule::Every(interval) => {
                Some(now.at + jitter::shortened_interval(*interval, self.random.next_u64()))
            }
            RegularSchedule::Times(calendar) => {
                let delay = jitter::random_delay(LATE, self.random.next_u64());
                let wait = |time: Timestamp| time.since(now.wall).max(Duration::from_secs(1));
                calendar.next(now.wall).map(|time| now.at + wait(time) + delay)
            }
            RegularSchedule::EventsOnly => None,
        };
    }

    pub(super) fn plan_sentinel(&mut self, now: CurrentTime) {
        self.sentinel = self.settings.timing.sentinel.map(|every| now.at + every);
    }

    pub(super) fn round_ended(
        &mut self,
        report: &RoundReport,
        now: CurrentTime,
        actions: &mut Vec<SchedulerAction>,
    ) {
        let (records, stopped) = match &mut self.phase {
            Phase::Round(round) => (core::mem::take(&mut round.records), round.stopped_asking),
            Phase::Stopping(ShutdownPhase::Writes { round, .. }) => {
                *round = false;
                let unanswered = report
                    .endings
                    .iter()
                    .filter(|(_, outcome)| *outcome == AttemptOutcome::Unanswered);
                for (record, _) in unanswered {
                    self.jobs[*record].schedule = RecordSchedule::Unanswered { missed: false };
                }
                self.note_writes_finished(now, actions);
                return;
            }
            Phase::New | Phase::Idle | Phase::Loading | Phase::Stopping(_) | Phase::Ended => return,
        };
        self.phase = Phase::Idle;
        let others = report
            .agreed
            .iter()
            .filter(|(line, agreement)| self.detection.note_agreed(line, *agreement));
        let others: Vec<&DetectionPath> = others.map(|(line, _)| line).collect();
        let endings: BTreeMap<usize, AttemptOutcome> = report.endings.iter().copied().collect();
        // A record that is missing in the report was not processed.
        let unprocessed = AttemptOutcome::Failed(FaultClass::Unexpected, WaitOutcome::OUTAGE);
        let outcome = |record: usize| endings.get(&record).copied().unwrap_or(unprocessed);
        let outcomes = records.iter().map(|record| (*record, outcome(*record), stopped)).collect();
        self.process_outcomes(outcomes, now, actions);
        self.update_unanswered_accounts();
        self.note_fine(now);
        if !others.is_empty() {
            self.request_other_records(&others, &records, now.at);
        }
    }

    /// Whether the provider of a record has not answered yet and no round waits for it.
    pub fn is_awaiting_answer(&self, record: usize) -> bool {
        self.jobs
            .get(record)
            .is_some_and(|job| matches!(job.schedule, RecordSchedule::Unanswered { .. }))
    }

    /// Whether rounds have skipped a record because its provider has not answered yet.
    pub fn has_been_skipped(&self, record: usize) -> bool {
        self.jobs
            .get(record)
            .is_some_and(|job| job.schedule == RecordSchedule::Unanswered { missed: true })
    }

    /// Processes the answers of providers for which no round waited.
    pub(super) fn handle_late_answers(
        &mut self,
        endings: &[(usize, AttemptOutcome)],
        now: CurrentTime,
        actions: &mut Vec<SchedulerAction>,
    ) {
        if let Phase::Stopping(_) = self.phase {
            for (record, _) in endings {
                self.jobs[*record].schedule = RecordSchedule::Usual;
            }
            self.note_writes_finished(now, actions);
            return;
        }
        // If a round has skipped the record meanwhile, a missing agreement counts as an
        // interruption and not as a failure.
        let outcomes: Vec<(usize, AttemptOutcome, bool)> = endings
            .iter()
            .map(|(record, outcome)| (*record, *outcome, self.has_been_skipped(*record)))
            .collect();
        let skipped: Vec<usize> = outcomes.iter().filter(|one| one.2).map(|one| one.0).collect();
        self.process_outcomes(outcomes, now, actions);
        for record in skipped {
            let schedule = &mut self.jobs[record].schedule;
            if matches!(schedule, RecordSchedule::Usual | RecordSchedule::Waiting(_)) {
                *schedule = RecordSchedule::Soon(now.at);
            }
        }
        self.update_unanswered_accounts();
        self.note_fine(now);
    }

    /// During shutdown: continues once all writes have finished.
    fn note_writes_finished(&mut self, now: CurrentTime, actions: &mut Vec<SchedulerAction>) {
        self.update_unanswered_accounts();
        if let (Phase::Stopping(ShutdownPhase::Writes { round: false, .. }), true) =
            (&self.phase, self.unanswered.is_empty())
        {
            self.apply_stop_policy(now.at + timing::LAST_DELETIONS, actions);
        }
    }

    /// Processes the results of several records, with whether each attempt was interrupted.
    pub(super) fn process_outcomes(
        &mut self,
        outcomes: Vec<(usize, AttemptOutcome, bool)>,
        now: CurrentTime,
        actions: &mut Vec<SchedulerAction>,
    ) {
        // Records that fail together are also retried together. This needs fewer requests, and the
        // user gets one notification.
        let random = self.random.next_u64();
        let mut recovered: BTreeMap<String, BTreeSet<FaultClass>> = BTreeMap::new();
        for (record, outcome, was_interrupted) in outcomes {
            let account = &self.settings.records[record].place.account;
            let job = &mut self.jobs[record];
            if was_interrupted && outcome == AttemptOutcome::NotAgreed {
                job.note_interrupted(now);
                continue;
            }
            if let (AttemptOutcome::Right | AttemptOutcome::Changed, Some(fault)) =
                (outcome, job.fault())
            {
                recovered.entry(account.clone()).or_default().insert(fault);
            }
            let threshold = (self.settings.timing.failing_after, self.lasting);
            let change = job.ended(outcome, now, threshold, random);
            actions.extend(
                change.map(|change| SchedulerAction::Tell(incident_notification(record, change))),
            );
        }
        for (job, scheduled) in self.jobs.iter_mut().zip(&self.settings.records) {
            let ended = recovered.get(&scheduled.place.account).into_iter().flatten();
            ended.for_each(|fault| job.note_account_recovery(*fault, now.at));
        }
    }

    pub(super) fn note_fine(&mut self, now: CurrentTime) {
        if self.unanswered.is_empty() && self.jobs.iter().all(|job| job.up_to_date == Some(true)) {
            self.last_healthy = Some(now.wall);
        }
    }

    /// A changed address also affects records that were not in the round that detected it.
    fn request_other_records(
        &mut self,
        lines: &[&DetectionPath],
        round: &BTreeSet<usize>,
        now: MonotonicTime,
    ) {
        self.postpone(round, now);
        let is_affected = |(record, _): &(usize, ReadPolicy)| {
            !round.contains(record)
                && lines.iter().any(|line| self.settings.records[*record].lines.contains(line))
        };
        if self.all(RoundCause::Address, now).iter().any(is_affected) {
            self.requests.ask(RoundCause::Address, now);
        }
    }
}

fn incident_notification(record: usize, change: IncidentChange) -> IncidentNotification {
    match change {
        IncidentChange::Failing { times, since } => {
            IncidentNotification::Failing { record, times, since }
        }
        IncidentChange::Refused => IncidentNotification::Refused { record },
        IncidentChange::Recovered { since } => IncidentNotification::Recovered { record, since },
    }
}
