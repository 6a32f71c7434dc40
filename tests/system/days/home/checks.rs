//! Lets time pass for the daemon and for cron, and shows the referee the reports of each check.

use super::processes::RunningDaemon;
use super::{MAIN, SimulatedHome};
use crate::days::clock::{MINUTE, SECOND, Time};
use crate::days::program::Operation;
use crate::days::referee::{Observation, Referee};
use crate::days::transcript;
use serde_json::Value;

/// The time between two runs from cron.
pub(crate) const TICK: Time = 5 * MINUTE;

/// A jump of the clock that has exactly one regular check. The daemon varies its intervals at
/// random, and this is longer than any of them. A shorter interval therefore goes unnoticed.
pub(crate) const STEP: Time = 10 * MINUTE;

/// How long all timers run after a check, so that its notifications arrive.
pub(crate) const CHECK_TIME: Time = 20 * SECOND;

/// How long all timers run after an event, so that the daemon notices it before its next check.
/// The limit of pings per minute has recovered by then, and two events still end before that check.
pub(crate) const EVENT_TIME: Time = 100 * SECOND;

#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum HomeReport {
    /// The JSON of the status, and of a run from cron.
    Json,
    StatusText,
}

impl<R: Referee> SimulatedHome<'_, R> {
    /// Lets this time pass with all its checks.
    pub(crate) fn pass(&mut self, duration: Time) {
        match self.day.operation {
            Operation::Daemon => {
                self.ensure_daemon();
                self.wait(duration);
            }
            Operation::Cron => self.run_cron_until(self.now + duration),
        }
        self.observe(Observation::TimePassed);
    }

    /// Lets all timers of the running daemons run for this time. Cron does not run.
    pub(crate) fn wait(&mut self, duration: Time) {
        let end = self.now + duration;
        while self.now < end {
            let mut next_timer = self.work(None);
            if !self.reports.is_empty() && self.has_daemon(MAIN) {
                self.watch_daemon();
                let warning_due = self.warning_due.unwrap_or(end);
                next_timer = self.work(None).map(|timer| timer.min(warning_due));
            }
            self.now = next_timer.map_or(end, |timer| timer.min(end));
        }
    }

    /// Reads the reports if the daemon has finished a check, or must have noticed an outage.
    pub(super) fn watch_daemon(&mut self) {
        if self.daemons.get_mut(&MAIN).is_some_and(RunningDaemon::has_logged) {
            self.read_reports();
        }

        if self.warning_due.take_if(|at| *at <= self.now).is_some() {
            let status = self.command(&["status"]);
            self.observe(Observation::StatusInOutage(&status));
        }
    }

    fn run_cron_until(&mut self, end: Time) {
        self.next_run = self.next_run.max(self.now);
        while self.next_run < end {
            self.now = self.now.max(self.next_run);
            self.next_run += TICK;

            let is_retry = std::mem::take(&mut self.is_retry_due);
            self.run_jobs(if is_retry { &["update", "--retry-stopped"] } else { &["update"] });
        }
        self.now = self.now.max(end);
    }

    /// Runs each cron line once. The referee only gets the reports of the main job.
    pub(super) fn run_jobs(&mut self, arguments: &[&str]) {
        let start = self.now;
        let report = if self.reports.contains(&HomeReport::Json) {
            Some(self.run_for_report(MAIN, &[arguments, &["--json"]].concat()))
        } else {
            self.run_command(arguments);
            None
        };

        let status = self.read_reports();
        self.observe(Observation::Run { start, report: report.as_ref(), status: status.as_ref() });

        for job in MAIN + 1..self.jobs.len() {
            self.wait_for_end(self.start(job, arguments));
        }
    }

    /// Returns the JSON of the status, if it is among the reports.
    pub(super) fn read_reports(&mut self) -> Option<Value> {
        if transcript::is_wanted() && !self.reports.is_empty() {
            self.command(&["status", "--json"]);
        }

        let status = self.reports.contains(&HomeReport::Json).then(|| self.show_status());
        if self.reports.contains(&HomeReport::StatusText) {
            self.show_status_text();
        }
        status
    }

    pub(crate) fn show_status(&mut self) -> Value {
        let status = self.status();
        self.observe(Observation::Status(&status));
        status
    }

    pub(crate) fn show_status_text(&mut self) {
        let text = self.command(&["status"]);
        self.observe(Observation::StatusText(&text));
    }
}
