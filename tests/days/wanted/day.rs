//! Runs the jobs of a set-up through its day.
//!
//! The daemon varies its intervals at random, and each build draws other numbers. So the clock
//! jumps in steps that are longer than any such interval, and each step has one regular check.
//! A shorter interval therefore goes unnoticed.

use super::setup::{Job, Machine, Setup, SetupAction};
use super::summary::PeriodSummary;
use crate::days::clock::{HOUR, MINUTE, SECOND, SteppedProcess, Time, format_time};
use crate::days::program::{Installation, Operation, TestedProgram, send_get};
use crate::days::providers::Providers;
use crate::days::seeds;
use crate::days::servers::Servers;
use dynflare_testkit::folder::Folder;
use dynflare_testkit::lab::{Lab, LabHost};
use std::io::Read as _;
use std::rc::Rc;

const STEP: Time = 10 * MINUTE;

/// How long all timers run after a check, so that its notifications arrive.
const CHECK_TIME: Time = 20 * SECOND;

/// How long all timers run after an event, so that the daemon notices it before its next check.
/// The limit of pings per minute has recovered by then, and two events still end before that check.
const EVENT_TIME: Time = 100 * SECOND;

/// How long after an event cron runs in each step. After that, it runs hourly.
const BUSY_TIME: Time = 2 * STEP;

/// The longest time that a command may take.
const COMMAND_TIME: Time = MINUTE;

const FIRST_STATUS_PORT: usize = 9153;

/// Returns the summary of each period. `periods` has their ends.
pub(super) fn run_day(
    program: &TestedProgram,
    lab: &Lab,
    setup: &Setup,
    operation: Operation,
    periods: &[Time],
) -> Vec<String> {
    assert!(
        setup.events.iter().all(|event| event.time().is_multiple_of(STEP)),
        "an event is between steps"
    );
    set_ipv6(lab, setup.has_ipv6());

    lab.enter(LabHost::HOME, || {
        let mut day = Day::new(program, lab, setup, operation);
        let mut steps = (0..).map(|number| number * STEP).peekable();
        let mut summaries = Vec::new();
        for end in periods {
            while let Some(step) = steps.next_if(|step| step < end) {
                day.run_step(step);
            }
            summaries.push(day.finish_period(*end));
        }
        summaries
    })
}

/// The previous day in this lab may have removed IPv6.
fn set_ipv6(lab: &Lab, has_ipv6: bool) {
    lab.set_wan(lab.wan6());
    if !has_ipv6 {
        lab.ip(LabHost::HOME, &format!("route del ::/0\naddr del {}/64 dev wan0", lab.wan6()));
    }
}

struct JobState<'a> {
    machine: &'a Machine,
    job: &'a Job,
    operation: Operation,
    status_address: String,
    daemon: Option<SteppedProcess>,
    installation: Installation,
    /// How many lines of its machine's history are in earlier summaries. Only the first job of a
    /// machine has this number.
    history_length: Option<usize>,
}

struct Day<'a> {
    program: &'a TestedProgram,
    lab: &'a Lab,
    setup: &'a Setup,
    now: Time,
    last_event: Time,
    jobs: Vec<JobState<'a>>,
    servers: Servers,
    summary: PeriodSummary,
}

impl<'a> Day<'a> {
    fn new(
        program: &'a TestedProgram,
        lab: &'a Lab,
        setup: &'a Setup,
        operation: Operation,
    ) -> Self {
        let mut servers = Servers::start(lab, Providers::new(Vec::new()));
        for record in setup.records() {
            servers.providers.add(record);
        }

        let mut jobs = Vec::new();
        for machine in &setup.machines {
            for address in &machine.addresses {
                servers.set_address(&machine.name, *address);
            }

            let state = Rc::new(Folder::new());
            for (index, job) in machine.jobs.iter().enumerate() {
                let config = setup.config(machine, job, &servers);
                jobs.push(JobState {
                    machine,
                    job,
                    operation: if index == 0 { operation } else { Operation::Cron },
                    status_address: format!("127.0.0.1:{}", FIRST_STATUS_PORT + jobs.len()),
                    daemon: None,
                    installation: Installation::new(&config, Rc::clone(&state)),
                    history_length: (index == 0).then_some(0),
                });
            }
        }

        let summary = PeriodSummary::default();
        Self { program, lab, setup, now: 0, last_event: 0, jobs, servers, summary }
    }

    fn run_step(&mut self, step: Time) {
        self.now = step;
        self.work(None);

        let is_cron_due = step <= self.last_event + BUSY_TIME || step.is_multiple_of(HOUR);
        for index in 0..self.jobs.len() {
            match self.jobs[index].operation {
                Operation::Daemon => self.watch_daemon(index),
                Operation::Cron if is_cron_due => self.run_from_cron(index),
                Operation::Cron => {}
            }
        }
        self.wait(CHECK_TIME);
        self.summary.end_step(step);

        for event in self.setup.events.iter().filter(|event| event.time() == step) {
            self.last_event = step;
            self.apply(&event.action);
            self.summary.end_step(step);

            self.wait(EVENT_TIME);
            self.summary.end_step(step);
        }
        assert!(self.now < step + STEP, "the step at {} is too long", format_time(step));
    }

    /// Starts the daemon unless it runs, and notes its health.
    fn watch_daemon(&mut self, index: usize) {
        if self.jobs[index].daemon.is_none() {
            self.start_daemon(index);
        }

        let mut stream = send_get(&self.jobs[index].status_address, "/healthz");
        self.work(None);
        let mut response = String::new();
        stream.read_to_string(&mut response).expect("the daemon answers");

        let status = response.split(' ').nth(1).expect("a response has a status");
        self.summary.count(&format!("health of {}", self.jobs[index].job.name), status);
    }

    fn start_daemon(&mut self, index: usize) {
        let JobState { job, status_address, .. } = &self.jobs[index];
        let mut arguments = vec!["run", "--listen", status_address];
        arguments.extend(job.arguments.iter().map(String::as_str));

        self.jobs[index].daemon = Some(self.start(index, &arguments));
        self.wait(CHECK_TIME);
    }

    fn run_from_cron(&mut self, index: usize) {
        let Job { name, arguments, .. } = self.jobs[index].job;
        let arguments: Vec<&str> = arguments.iter().map(String::as_str).collect();
        let code = self.wait_for_end(self.start(index, &arguments));
        self.summary.count(&format!("runs of {name}"), &format!("exit code {code}"));

        let installation = &self.jobs[index].installation;
        for (stream, text) in [("stdout", installation.output()), ("stderr", installation.errors())]
        {
            for line in text.lines() {
                self.summary.note(format!("{name} prints ({stream}): {line}").trim_end());
            }
        }
    }

    fn apply(&mut self, action: &SetupAction) {
        match action {
            SetupAction::NewAddress { machine, address } => {
                self.servers.set_address(machine, *address);
                self.summary.note(&format!("* {machine} gets {address}"));
            }
            SetupAction::Replacement { replace, with } => {
                self.servers.providers.replace(*replace, *with);
                self.summary.note(&format!("* another client replaces {replace} with {with}"));
            }
            SetupAction::Command { job, command } => {
                let index = self.find_job(job);
                let arguments: Vec<&str> = command.split(' ').collect();
                let code = self.wait_for_end(self.start(index, &arguments));
                assert_eq!(code, 0, "{command}: {}", self.jobs[index].installation.errors());
                self.summary.note(&format!("* the user runs `dynflare {command}`"));
            }
            SetupAction::Restart { restart } => {
                let index = self.find_job(restart);
                let Some(daemon) = self.jobs[index].daemon.take() else { return };
                daemon.terminate();
                let code = self.wait_for_end(daemon);
                self.summary.note(&format!("* {restart} restarts after exit code {code}"));
                self.start_daemon(index);
            }
        }
    }

    fn finish_period(&mut self, end: Time) -> String {
        let mut summary = std::mem::take(&mut self.summary);
        for JobState { machine, installation, history_length, .. } in &mut self.jobs {
            let Some(length) = history_length else { continue };
            for line in installation.history().lines().skip(*length) {
                summary.note_history(&machine.name, line);
                *length += 1;
            }
        }
        summary.finish(end, &self.servers.providers)
    }

    fn find_job(&self, name: &str) -> usize {
        let index = self.jobs.iter().position(|state| state.job.name == name);
        index.unwrap_or_else(|| panic!("there is no job {name}"))
    }

    fn start(&self, index: usize, arguments: &[&str]) -> SteppedProcess {
        self.program.start(
            self.lab,
            &self.jobs[index].installation,
            arguments,
            self.now,
            seeds().start,
        )
    }

    /// Lets all timers of the daemons run for this time.
    fn wait(&mut self, duration: Time) {
        let end = self.now + duration;
        while self.now < end {
            self.now = self.work(None).map_or(end, |next_timer| next_timer.min(end));
        }
    }

    /// Returns the exit code.
    fn wait_for_end(&mut self, mut process: SteppedProcess) -> i32 {
        let limit = self.now + COMMAND_TIME;
        while let Some(next_timer) = self.work(Some(&mut process)) {
            assert!(next_timer < limit, "the program does not end at {}", format_time(self.now));
            self.now = next_timer;
        }

        let status = process.exit_status();
        status.code().unwrap_or_else(|| panic!("{status}"))
    }

    /// Lets the daemons and a command work until all of them rest. Returns the time of their next
    /// timer, or `None` if the command has ended.
    fn work(&mut self, mut command: Option<&mut SteppedProcess>) -> Option<Time> {
        let Self { now, jobs, servers, summary, .. } = self;
        let mut serve = || servers.serve(*now, |event, _| summary.note_server_event(event));
        loop {
            let mut next_timer = Time::MAX;
            let mut has_worked = false;
            let mut work = |process: &mut SteppedProcess| {
                let count = process.work_count();
                next_timer = next_timer.min(process.work(*now, &mut serve)?);
                has_worked |= process.work_count() > count;
                Some(())
            };

            for JobState { daemon, installation, .. } in &mut *jobs {
                let has_ended = daemon.as_mut().is_some_and(|daemon| work(daemon).is_none());
                assert!(!has_ended, "the daemon has ended: {}", installation.errors());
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
