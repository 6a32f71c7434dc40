//! Lets daemons and commands work side by side.

use super::config::STATUS_ADDRESS;
use super::{MAIN, SimulatedHome};
use crate::days::clock::{SteppedProcess, Time, format_time};
use crate::days::program::{Operation, read_status, send_get};
use crate::days::referee::{Observation, Referee};
use crate::days::servers::ServerEvent;
use crate::days::suite::Day;
use dynflare_testkit::deadline::LoopDeadline;
use serde_json::Value;
use std::io::Read as _;
use std::path::PathBuf;

pub(super) struct RunningDaemon {
    process: SteppedProcess,
    errors: PathBuf,
    /// The length of its log at the last look.
    log_length: u64,
}

impl RunningDaemon {
    /// Whether its log has grown since the last call.
    pub(super) fn has_logged(&mut self) -> bool {
        let files = [self.errors.clone(), self.errors.with_extension("output")];
        let length = files.iter().map(|file| file.metadata().expect("a log").len()).sum();
        std::mem::replace(&mut self.log_length, length) != length
    }
}

impl<R: Referee> SimulatedHome<'_, R> {
    pub(crate) fn start(&self, job: usize, arguments: &[&str]) -> SteppedProcess {
        let Day { program, lab, seed, .. } = self.day;
        program.start(lab, &self.jobs[job], arguments, self.now, *seed)
    }

    pub(crate) fn has_daemon(&self, job: usize) -> bool {
        self.daemons.contains_key(&job)
    }

    pub(crate) fn start_daemon(&mut self, job: usize, arguments: &[&str]) {
        let process = self.start(job, arguments);
        let errors = self.jobs[job].error_file();
        self.daemons.insert(job, RunningDaemon { process, errors, log_length: 0 });
    }

    /// Starts the main job's daemon unless it runs. With `-v`, each check adds to the log.
    pub(crate) fn ensure_daemon(&mut self) {
        if !self.has_daemon(MAIN) {
            self.start_daemon(MAIN, &["run", "-v"]);
        }
    }

    /// Returns its exit code, or `None` if the job has no daemon.
    pub(crate) fn stop_daemon(&mut self, job: usize) -> Option<i32> {
        let daemon = self.daemons.remove(&job)?.process;
        daemon.terminate();
        Some(self.wait_for_end(daemon))
    }

    pub(super) fn restart_daemon(&mut self) {
        if let Some(code) = self.stop_daemon(MAIN) {
            assert_eq!(code, 0);
            self.ensure_daemon();
        }
    }

    pub(super) fn reload(&mut self) {
        if let Some(daemon) = self.daemons.get(&MAIN) {
            daemon.process.reload();
            self.observe(Observation::Retry);
        }
    }

    /// Returns the exit code.
    pub(crate) fn run_command(&mut self, arguments: &[&str]) -> i32 {
        self.wait_for_end(self.start(MAIN, arguments))
    }

    /// Runs a command that must succeed, and returns its output.
    pub(crate) fn command(&mut self, arguments: &[&str]) -> String {
        let code = self.run_command(arguments);
        assert_eq!(code, 0, "{arguments:?}: {}", self.installation().errors());
        self.installation().output()
    }

    /// Runs a command that prints JSON, and may fail.
    pub(crate) fn run_for_report(&mut self, job: usize, arguments: &[&str]) -> Value {
        self.wait_for_end(self.start(job, arguments));

        let output = self.jobs[job].output();
        serde_json::from_str(&output)
            .unwrap_or_else(|_| panic!("no report: {output}{}", self.jobs[job].errors()))
    }

    /// The status of the daemon, or the saved one.
    pub(crate) fn status(&mut self) -> Value {
        if self.day.operation == Operation::Cron {
            return self.run_for_report(MAIN, &["status", "--json"]);
        }

        let stream = send_get(STATUS_ADDRESS, "/status");
        self.work(None);
        read_status(stream)
    }

    /// A page of the daemon's web UI.
    pub(crate) fn page(&mut self, path: &str) -> String {
        let mut stream = send_get(STATUS_ADDRESS, path);
        self.work(None);

        let mut page = String::new();
        stream.read_to_string(&mut page).expect("the daemon answers");
        page
    }

    /// Returns the exit code.
    pub(crate) fn wait_for_end(&mut self, mut process: SteppedProcess) -> i32 {
        let limit = self.now + self.command_time;
        while let Some(next_timer) = self.work(Some(&mut process)) {
            assert!(next_timer < limit, "the program does not end at {}", format_time(self.now));
            self.now = next_timer;
        }

        let status = process.exit_status();
        status.code().unwrap_or_else(|| panic!("{status}"))
    }

    /// Lets the daemons and a command work until all of them rest. Returns the time of their next
    /// timer, or `None` if the command has ended.
    pub(crate) fn work(&mut self, mut command: Option<&mut SteppedProcess>) -> Option<Time> {
        let Self { now, servers, referee, daemons, jobs, is_diagnosing, .. } = self;
        let mut serve = || {
            servers.serve(*now, |event, providers| {
                let is_message =
                    matches!(event, ServerEvent::Notification(_) | ServerEvent::Ping(_));
                if is_message || !*is_diagnosing {
                    referee.observe(Observation::Server(&event), *now, providers);
                }
            })
        };

        let deadline = LoopDeadline::start();
        loop {
            deadline.check();
            let mut next_timer = Time::MAX;
            let mut has_worked = false;
            let mut work = |process: &mut SteppedProcess| {
                let count = process.work_count();
                next_timer = next_timer.min(process.work(*now, &mut serve)?);
                has_worked |= process.work_count() > count;
                Some(())
            };

            for (job, daemon) in daemons.iter_mut() {
                let is_running = work(&mut daemon.process).is_some();
                assert!(is_running, "the daemon has ended: {}", jobs[*job].errors());
            }
            if let Some(command) = &mut command {
                work(command)?;
            }
            if !has_worked {
                return Some(next_timer);
            }
        }
    }
}
