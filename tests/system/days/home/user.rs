//! What the user does on the machine besides tasks: edits the file, asks for a check, and reads the
//! program's reports.

use super::config::UsageChange;
use super::{CHECK_TIME, MAIN, SimulatedHome, TICK};
use crate::days::accounts::{Account, Name};
use crate::days::clock::{MINUTE, SECOND};
use crate::days::program::Operation;
use crate::days::referee::{Observation, Referee};

impl<R: Referee> SimulatedHome<'_, R> {
    /// Adds a cron line for this entry. It has no notifications. A daemon gets no such neighbour.
    pub(crate) fn add_job(&mut self, entry: &str) {
        if self.day.operation == Operation::Daemon {
            return;
        }

        let own = ["records = ", "notify.", "update_unlisted"];
        let config = self.installation().config();
        let shared = config.lines().filter(|line| !own.iter().any(|key| line.starts_with(key)));
        let config = format!("records = ['{entry}']\n{}", shared.collect::<Vec<_>>().join("\n"));
        self.jobs.push(self.installation().with_same_state(&config));
    }

    pub(super) fn pause(&mut self, name: Name, is_paused: bool) {
        self.config.find_mut(name).is_paused = is_paused;
        self.write_config();
        self.reload();
    }

    pub(super) fn edit(&mut self, change: UsageChange) {
        self.config.apply(change);
        self.observe(Observation::Edit(change));
        self.write_config();
        self.reload_and_wait();
    }

    pub(super) fn change_password(&mut self, account: Account) {
        self.observe(Observation::NewPassword(account));
        self.config.password_changes.push(account);
        self.write_config();
        self.reload_and_wait();
    }

    pub(super) fn retry(&mut self) {
        match self.day.operation {
            Operation::Daemon => self.reload_and_wait(),
            Operation::Cron => {
                self.observe(Observation::Retry);
                self.run_command(&["update", "--retry-stopped"]);
                self.read_reports();
            }
        }
    }

    fn reload_and_wait(&mut self) {
        if self.has_daemon(MAIN) {
            self.reload();
            self.wait(CHECK_TIME);
        }
    }

    pub(super) fn check_now(&mut self) {
        if self.day.operation == Operation::Cron {
            return self.run_jobs(&["update", "--force"]);
        }

        self.pass(SECOND);
        self.run_command(&["kick"]);
        self.watch_daemon();
    }

    pub(super) fn correct_and_read_status(&mut self, name: Name) {
        self.correct_records(|own| own == name);
        self.pass(TICK + MINUTE);

        let status = self.command(&["status", &name.to_string()]);
        self.observe(Observation::StatusAfterCorrection(&status));
    }

    pub(super) fn diagnose(&mut self) {
        for own in self.config.names.clone() {
            let name = own.name.to_string();
            let status = self.command(&["status", &name]);

            self.is_diagnosing = true;
            let diagnosis =
                self.run_for_report(MAIN, &["doctor", &format!("{name}:443"), "--json"]);
            self.is_diagnosing = false;

            self.observe(Observation::Diagnosis(&status, &diagnosis));
        }
    }

    pub(super) fn review(&mut self) {
        let before = self.command(&["history"]);

        // A cron job has no web UI, so a daemon takes over.
        self.reports = &[];
        self.restart_daemon();
        self.ensure_daemon();
        self.wait(MINUTE);

        let after = self.command(&["history"]);
        self.observe(Observation::History { before: &before, after: &after });

        let page = self.page("/");
        self.observe(Observation::Page(&page));
    }
}
