//! Starts a round in a task of its own, and turns its outcome into a report for the scheduler.

use crate::record_tracker::SavedWrite;
use crate::run::{Daemon, RoundTask};
use crate::translate;
use dynflare_core::Timestamp;
use dynflare_core::pacing::millis;
use dynflare_core::scheduler::lease::LeaseRole;
use dynflare_core::scheduler::{AttemptOutcome, CurrentTime, ReadPolicy, RoundCause, RoundReport};
use dynflare_engine::round::{ManagedRecord, Round, RoundOutcome};
use dynflare_report::breakers::describe_open_breaker;
use dynflare_report::history::{CheckResults, note_public_addresses};
use dynflare_report::status::RoundStatus;
use std::collections::BTreeMap;
use std::collections::btree_map::Entry;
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

        // Another process may have written the record in the meantime, or found that it is not up
        // to date.
        let tracker = &self.recorder.records[record];
        let is_known = may_skip_reading
            && self.recorder.scheduler.incident(record).is_none()
            && tracker.saved == SavedWrite::of(&self.state.lock(), &key);

        managed.up_to_date_rrset = if is_known { tracker.known_values(&managed) } else { None };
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

    /// Stores the outcome of the running round, and returns the report for the scheduler.
    pub(super) fn round_ended(&mut self, result: Result<RoundOutcome, JoinError>) -> RoundReport {
        let Some(running) = self.running.take() else { return RoundReport::default() };
        let now = self.clock.now().wall;
        self.round_report_due = true;
        // A round that panicked reports nothing, which the scheduler handles.
        let Ok(round) = result else { return RoundReport::default() };

        // The machine may have slept during the round.
        self.give_sign_of_life_if_due();
        let mut report = self.store_detections(&round, now);
        self.with_unlisted(|unlisted, context| unlisted.note_round(context, &round, now));
        let was_interrupted = running.interrupt.is_set();
        let mut endings = self.store_results(round.records, |_, _| was_interrupted);
        self.add_unanswered(&mut endings, &running.records, now);
        self.forget_deleted_apps(&endings);
        self.report_stranded_records(&round.detections);
        self.start_unlisted_work(now);

        let lacks_address = endings.values().any(|outcome| *outcome == AttemptOutcome::NotAgreed);
        if was_interrupted && lacks_address {
            // Another round or the shutdown follows immediately.
            self.round_report_due = false;
        } else {
            self.count_round(&running, &endings, now);
        }

        report.endings = endings.into_iter().collect();
        report
    }

    /// Stores the detected addresses, and returns a report that only has those.
    fn store_detections(&mut self, round: &RoundOutcome, now: Timestamp) -> RoundReport {
        if self.role() == LeaseRole::Writer {
            let RoundOutcome { started, detections, records, .. } = round;
            let check = CheckResults { started: *started, detections, records };
            let events = note_public_addresses(check, &self.settings, &mut self.state.lock());
            self.publish_events(&events);
        }

        self.recorder.lines.note(&round.detections, &self.state.lock());

        let mut report = RoundReport::default();
        for detection in &round.detections {
            self.recorder.note_detection(detection, now, &self.cleaner);
            report.agreed.extend(translate::agreed_opinion(detection));
        }

        for breaker in &round.open_breakers {
            self.log_notice(describe_open_breaker(breaker, &self.cleaner));
        }
        report
    }

    /// Adds the records whose provider is so slow that the round has ended without them.
    fn add_unanswered(
        &mut self,
        endings: &mut BTreeMap<usize, AttemptOutcome>,
        records: &[usize],
        now: Timestamp,
    ) {
        for &record in records {
            if let Entry::Vacant(ending) = endings.entry(record) {
                ending.insert(AttemptOutcome::Unanswered);
                self.recorder.records[record].status.unanswered = Some(now);
            }
        }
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
            self.detect_for_first_screen();
        }
        is_due
    }
}
