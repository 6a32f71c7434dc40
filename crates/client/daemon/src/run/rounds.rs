//! Starts a round in a task of its own, and closes the check when its results arrive.

use crate::run::{Daemon, RoundTask};
use dynflare_check::ResultArrival;
use dynflare_core::Timestamp;
use dynflare_core::pacing::millis;
use dynflare_core::scheduler::{
    AttemptOutcome, CurrentTime, ReadPolicy, RoundCause, SchedulerAction,
};
use dynflare_engine::round::{ManagedRecord, Round, RoundOutcome};
use dynflare_report::breakers::describe_open_breaker;
use dynflare_report::event::RecordEvent;
use dynflare_report::status::RoundStatus;
use std::collections::BTreeMap;
use std::sync::Arc;
use tokio::task::JoinError;
use tokio::time::Instant;

impl Daemon {
    /// Starts a round for the records with these indexes.
    pub(super) fn start_round(&mut self, records: Vec<(usize, ReadPolicy)>, cause: RoundCause) {
        self.unconfirmed.clear();
        self.refresh_state();

        let now = self.clock.now();
        let mut indexes = Vec::new();
        let mut managed = Vec::new();
        for (record, policy) in records {
            indexes.push(record);
            managed.push(self.prepare_record(record, policy, cause, now));
        }

        self.lift_suspensions_if_requested();
        self.adopt_writer_state();
        let round = self.prepare_round(managed, &indexes, cause);

        self.report_round_start();
        let interrupt = round.interrupt.clone();
        let task =
            tokio::spawn(self.dependencies.actions.round(round, cause, self.late_sender.clone()));
        self.running =
            Some(RoundTask { task, interrupt, records: indexes, cause, started: Instant::now() });
    }

    /// The record for a round. If it has known values, the provider is only asked when they differ
    /// from the desired ones.
    fn prepare_record(
        &mut self,
        record: usize,
        policy: ReadPolicy,
        cause: RoundCause,
        now: CurrentTime,
    ) -> ManagedRecord {
        let mut managed = self.setup.records[record].clone();
        let key = managed.account_rrset_key();
        self.recorder.release_if_due(record, &key, cause, now);

        // While its account waits, a record only fails if it needs other values.
        let may_skip_reading =
            policy == ReadPolicy::IfChanged || self.recorder.failures.is_waiting(&key, now.wall);

        let known = || self.recorder.known_values(record, &managed, &self.state.lock());
        managed.up_to_date_rrset = may_skip_reading.then(known).flatten();
        managed
    }

    /// Creates the round, with what the daemon knows from earlier ones.
    fn prepare_round(
        &mut self,
        records: Vec<ManagedRecord>,
        indexes: &[usize],
        cause: RoundCause,
    ) -> Round {
        let mut round =
            self.setup.round(&self.settings, records, self.guarded_state(), self.round_mode());
        round.failures = self.recorder.failures.clone();

        if cause == RoundCause::Schedule {
            round.regular_check = Some(self.regular_check(indexes));
        }
        if self.recorder.scheduler.expects_new_address(cause) {
            round.detection.scope = round.detection.scope.for_expected_change();
        }

        if self.may_have_other_name_servers(cause) {
            self.name_servers.forget_servers();
        }
        if let Some(dns) = &mut round.dns {
            dns.name_servers = Arc::new(self.name_servers.clone());
        }
        round
    }

    /// Closes the check of the running round, and returns the next actions.
    pub(super) fn close_round(
        &mut self,
        result: Result<RoundOutcome, JoinError>,
    ) -> Vec<SchedulerAction> {
        let Some(running) = self.running.take() else { return Vec::new() };
        let now = self.clock.now();
        self.round_report_due = true;

        let Ok(round) = result else {
            // The round has panicked. The scheduler counts records without a result as failed.
            let arrival = ResultArrival::EndOfRound { records: &[], was_interrupted: false };
            return self.close_check(now.wall, &[], Vec::new(), arrival).0;
        };

        for breaker in &round.open_breakers {
            self.log_notice(describe_open_breaker(breaker, &self.cleaner));
        }
        self.with_unlisted(|unlisted, context| unlisted.note_round(context, &round, now.wall));

        let was_interrupted = running.interrupt.is_set();
        let arrival = ResultArrival::EndOfRound { records: &running.records, was_interrupted };
        let (actions, outcomes) =
            self.close_check(round.started, &round.detections, round.records, arrival);

        let lacks_address = outcomes.values().any(|outcome| *outcome == AttemptOutcome::NotAgreed);
        if was_interrupted && lacks_address {
            // Another round or the shutdown follows immediately.
            self.round_report_due = false;
        } else {
            self.count_round(&running, &outcomes, now.wall);
        }
        actions
    }

    /// Closes the check for the records of a slow provider, and returns the next actions.
    pub(super) fn close_late_results(&mut self, events: Vec<RecordEvent>) -> Vec<SchedulerAction> {
        self.round_report_due = true;
        let now = self.clock.now().wall;

        self.with_unlisted(|unlisted, context| unlisted.note_late_results(context, &events, now));
        self.close_check(now, &[], events, ResultArrival::Late).0
    }

    /// Adds a completed round to the status and the metrics.
    fn count_round(
        &mut self,
        round: &RoundTask,
        endings: &BTreeMap<usize, AttemptOutcome>,
        now: Timestamp,
    ) {
        let took_ms = millis(round.started.elapsed());
        let cause = round.cause.as_str().to_owned();

        let status = &mut self.recorder.daemon;
        status.counters.rounds += 1;
        status.counters.add_round(took_ms);
        status.round = Some(RoundStatus { at: now, took_ms, cause, fine: true });

        let is_failure = |outcome: &AttemptOutcome| {
            !outcome.is_up_to_date() && *outcome != AttemptOutcome::Unanswered
        };
        if endings.values().any(is_failure) {
            self.recorder.note_round_failure();
        }
    }

    /// Without records, no round starts. But monitors still wait for their ping, and the web UI
    /// shows the address. Returns whether such a check was due.
    pub(super) fn check_without_records_if_due(&mut self, now: CurrentTime) -> bool {
        let is_due = self.setup.records.is_empty()
            && self.recorder.scheduler.next_round().is_some_and(|(due, _)| due <= now.at);
        if is_due {
            self.round_report_due = true;
            self.forget_cgnat();
            self.detect_for_first_screen();
        }
        is_due
    }
}
