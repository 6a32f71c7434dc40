//! Takes each step of a day at its time, and skips the stretches in which nothing is due.

use super::referee::RetryReferee;
use super::script::{DayScript, OLD_ADDRESS};
use crate::days::accounts::Account;
use crate::days::clock::{HOUR, MINUTE, SECOND, Time};
use crate::days::home::{MAIN, SimulatedHome, TICK};
use crate::days::program::Operation;
use crate::days::referee::Observation;
use crate::days::reports::{is_busy, parse_time};
use crate::days::step::Step;
use serde_json::Value;
use std::collections::VecDeque;

/// How long before a step all timers of the daemon run again, so that it finds them running.
const LEAD_TIME: Time = 40 * SECOND;

/// How long the day goes on after its last step, at least.
const EVENING: Time = 10 * MINUTE;

struct Schedule {
    /// Those that are still to come.
    steps: VecDeque<(Time, Step)>,
    end: Time,
}

impl Schedule {
    /// The time of the next step. Without one, a time at which the day may be over.
    fn next_time(&self, now: Time) -> Time {
        let end = if now < self.end { self.end } else { now + HOUR };
        self.steps.front().map_or(end, |(time, _)| *time)
    }
}

impl SimulatedHome<'_, RetryReferee> {
    pub(super) fn live_through(&mut self, script: DayScript) {
        // A run can wait for several silent providers.
        self.command_time = TICK;
        self.set_address(OLD_ADDRESS.into());
        self.add_records(None);
        for fault in &script.faults {
            self.add_fault(*fault);
        }

        let schedule = Schedule { end: script.end() + EVENING, steps: script.events.into() };
        match self.day.operation {
            Operation::Daemon => self.live_with_daemon(schedule),
            Operation::Cron => self.live_with_cron(schedule),
        }
    }

    /// Returns whether a step was due.
    fn take_due_step(&mut self, schedule: &mut Schedule) -> bool {
        let now = self.now;
        let Some((time, step)) = schedule.steps.pop_front_if(|(time, _)| *time <= now) else {
            return false;
        };

        // An address can have changed while the clock was jumping.
        if let Step::NewAddress(_) = step {
            self.now = time;
        }
        self.apply(step);
        self.now = self.now.max(now);
        true
    }

    fn live_with_cron(&mut self, mut schedule: Schedule) {
        let mut earlier_outcomes = Vec::new();
        while self.now < schedule.end || self.referee.expects_update() {
            while self.take_due_step(&mut schedule) {}

            let start = self.now;
            let report = self.run_for_report(MAIN, &["update", "--json"]);
            let records = report["records"].as_array().into_iter().flatten();
            let outcomes: Vec<Value> = records.map(|record| record["outcome"].clone()).collect();
            let has_news = self.referee.has_news() || outcomes != earlier_outcomes;
            earlier_outcomes = outcomes;

            let status = has_news.then(|| self.status());
            self.observe(Observation::Run {
                start,
                report: Some(&report),
                status: status.as_ref(),
            });

            // The last run of a quiet stretch stands for all of them.
            let mut next_run = self.now + 1;
            if !has_news {
                let quiet_end = schedule.next_time(self.now).min(self.referee.next_announcement());
                next_run = next_run.max(quiet_end.saturating_sub(TICK));
            }
            self.now = next_run.next_multiple_of(TICK);
        }
    }

    fn live_with_daemon(&mut self, mut schedule: Schedule) {
        self.ensure_daemon();
        let mut next_look = 0;
        while self.now < schedule.end || self.referee.expects_update() {
            let has_taken_step = self.take_due_step(&mut schedule);
            let next_step = schedule.next_time(self.now);

            let mut next_timer = self.work(None).expect("a daemon has timers");
            if has_taken_step || self.now >= next_look || self.referee.has_news() {
                let status = self.show_status();
                next_look = self.referee.next_look;

                // Until its next check, it would only ask for an address that it knows.
                if let Some(check) = self.next_check_if_idle(&status) {
                    next_timer = next_timer.max(check.min(next_step.saturating_sub(LEAD_TIME)));
                    next_look = next_look.min(check.max(self.now) + 2 * SECOND);
                }
            }
            self.now = next_timer.min(next_look).min(next_step).max(self.now);
        }
    }

    fn next_check_if_idle(&self, status: &Value) -> Option<Time> {
        if !self.referee.is_known_to(status)
            || Account::WITH_FAULTS.iter().any(|one| is_busy(status, *one))
        {
            return None;
        }
        parse_time(&status["next"]["at"])
    }
}
