//! Sharing incidents between processes: which records fail, and whether the user was notified.

use crate::failure::incident::{Incident, IncidentEntry, Incidents, SentNotification};
use crate::failure::problem::ProblemAge;
use crate::scheduler::Scheduler;
use crate::scheduler::events::{AttemptOutcome, CurrentTime, SchedulerAction};
use crate::scheduler::tracked_record::{TrackedRecord, alarm_threshold};
use crate::whole_seconds;
use alloc::vec::Vec;
use core::time::Duration;

impl Scheduler {
    /// Continues the incidents of earlier processes.
    #[must_use]
    pub fn with_incidents(mut self, incidents: &Incidents, now: CurrentTime) -> Self {
        for (scheduled, job) in self.settings.records.iter().zip(&mut self.jobs) {
            if let Some(saved) = incidents.of(&scheduled.place).map(IncidentEntry::incident) {
                job.resume_incident(saved, now);
            }
        }
        self
    }

    /// Takes over notifications and successes of concurrent processes, so that the user is not
    /// notified twice.
    pub fn sync_incidents(&mut self, incidents: &Incidents, now: CurrentTime) {
        for (scheduled, job) in self.settings.records.iter().zip(&mut self.jobs) {
            match (incidents.of(&scheduled.place).map(IncidentEntry::incident), job.incident()) {
                (Some(saved), None) => job.resume_incident(saved, now),
                (Some(saved), Some(_)) => {
                    job.note_notified(saved.known, saved.is_known_as_temporary);
                }
                (None, Some(_)) => {
                    job.note_notified(SentNotification::Nothing, false);
                    job.note_external_success(now);
                }
                (None, None) => {}
            }
        }
    }

    /// Continues the work of another replica, with its incidents. All records are read again.
    pub fn take_over(&mut self, incidents: &Incidents, now: CurrentTime) {
        for job in &mut self.jobs {
            *job = core::mem::take(job).reset().without_incident();
        }
        self.sync_incidents(incidents, now);
    }

    /// Whether a record is suspended for a permanent reason. A concurrent process may notice first
    /// that the reason no longer applies.
    pub fn has_suspended_record(&self) -> bool {
        self.jobs.iter().any(TrackedRecord::is_suspended)
    }

    /// Prepares the scheduler for a single round. The next run may be an hour later, so
    /// notifications are not delayed by a minimum duration.
    #[must_use]
    pub fn for_single_run(self) -> Self {
        Self { lasting: Duration::ZERO, ..self }
    }

    /// Processes the results of that round, and returns the notifications that they cause.
    pub fn end_single_run(
        &mut self,
        outcomes: impl IntoIterator<Item = (usize, AttemptOutcome)>,
        now: CurrentTime,
    ) -> Vec<SchedulerAction> {
        let outcomes = outcomes.into_iter().map(|(record, outcome)| (record, outcome, false));

        let mut actions = Vec::new();
        self.process_outcomes(outcomes.collect(), now, &mut actions);
        self.note_fine(now);
        actions
    }

    /// Whether a problem of this age would cause an alarm if it were a record's first one.
    /// `outcome` is that of its latest failure.
    pub fn is_worth_alarm(&self, outcome: AttemptOutcome, age: ProblemAge) -> bool {
        let usual = (self.settings.timing.failing_after, self.lasting);
        let (times, lasting) = alarm_threshold(outcome, usual);
        age.checks >= times && age.duration >= whole_seconds(lasting)
    }

    /// The incident of a record.
    pub fn incident(&self, record: usize) -> Option<Incident> {
        self.jobs.get(record)?.incident()
    }
}
