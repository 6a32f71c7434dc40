//! Runs the jobs of a set-up through its day.

use super::setup::{Job, Machine, SetupAction, WantedSetup};
use super::summary::PeriodSummary;
use crate::days::clock::{HOUR, Time, format_time};
use crate::days::home::config::HomeConfig;
use crate::days::home::{CHECK_TIME, EVENT_TIME, STEP, SimulatedHome};
use crate::days::program::{Installation, Operation, read_status, send_get};
use crate::days::step::{Step, Trouble};
use crate::days::suite::Day;
use dynflare_testkit::folder::Folder;
use std::io::Read as _;
use std::rc::Rc;

/// How long after an event cron runs in each step. After that, it runs hourly.
const BUSY_TIME: Time = 2 * STEP;

const FIRST_STATUS_PORT: usize = 9153;

/// Returns the summary of each period. `periods` has their ends.
pub(super) fn run_day(day: &Day, setup: &WantedSetup, periods: &[Time]) -> Vec<String> {
    assert!(
        setup.events.iter().all(|event| event.time().is_multiple_of(STEP)),
        "an event is between steps"
    );

    let mut summaries = Vec::new();
    let outcome = day.run(HomeConfig::new(&[]), PeriodSummary::default(), |home| {
        let mut pace = Pace::new(home, setup);
        let mut steps = (0..).map(|number| number * STEP).peekable();
        for end in periods {
            while let Some(step) = steps.next_if(|step| step < end) {
                pace.run_step(step);
            }
            summaries.push(pace.finish_period(*end));
        }
    });
    outcome.assert_kept(&day.name);
    summaries
}

struct JobState<'a> {
    machine: &'a Machine,
    job: &'a Job,
    operation: Operation,
    status_address: String,
    /// How many lines of its machine's history are in earlier summaries. Only the first job of a
    /// machine has this number.
    history_length: Option<usize>,
}

struct Pace<'a, 'd> {
    home: &'a mut SimulatedHome<'d, PeriodSummary>,
    setup: &'a WantedSetup,
    last_event: Time,
    /// Each has the same index in the home.
    jobs: Vec<JobState<'a>>,
}

impl<'a, 'd> Pace<'a, 'd> {
    fn new(home: &'a mut SimulatedHome<'d, PeriodSummary>, setup: &'a WantedSetup) -> Self {
        if !setup.has_ipv6() {
            home.apply(Step::Begin(Trouble::Ipv6Loss));
        }

        let servers = &mut home.servers;
        for record in setup.records() {
            servers.providers.add(record);
        }
        for name in setup.proxied_names() {
            servers.providers.turn_on_proxy(name);
        }
        servers.dns_behavior = setup.dns_behavior();

        home.jobs.clear();
        let mut jobs = Vec::new();
        for machine in &setup.machines {
            for address in &machine.addresses {
                servers.set_address(&machine.name, *address);
            }

            let state = Rc::new(Folder::new());
            for (index, job) in machine.jobs.iter().enumerate() {
                home.jobs.push(Installation::new(&job.config(machine, servers), Rc::clone(&state)));
                jobs.push(JobState {
                    machine,
                    job,
                    operation: if index == 0 { home.day.operation } else { Operation::Cron },
                    status_address: format!("127.0.0.1:{}", FIRST_STATUS_PORT + jobs.len()),
                    history_length: (index == 0).then_some(0),
                });
            }
        }

        Self { home, setup, last_event: 0, jobs }
    }

    fn run_step(&mut self, step: Time) {
        self.home.now = step;
        self.home.work(None);

        let is_cron_due = step <= self.last_event + BUSY_TIME || step.is_multiple_of(HOUR);
        for index in 0..self.jobs.len() {
            match self.jobs[index].operation {
                Operation::Daemon => self.watch_daemon(index),
                Operation::Cron if is_cron_due => self.run_from_cron(index),
                Operation::Cron => {}
            }
        }
        self.home.wait(CHECK_TIME);
        self.home.referee.end_step(step);

        for event in self.setup.events.iter().filter(|event| event.time() == step) {
            self.last_event = step;
            self.apply(&event.action);
            self.home.referee.end_step(step);

            self.home.wait(EVENT_TIME);
            self.home.referee.end_step(step);
        }
        assert!(self.home.now < step + STEP, "the step at {} is too long", format_time(step));
    }

    /// Starts the daemon unless it runs, and notes its health and its notes about other addresses.
    fn watch_daemon(&mut self, index: usize) {
        if !self.home.has_daemon(index) {
            self.start_daemon(index);
        }

        let JobState { job, status_address, .. } = &self.jobs[index];
        let mut stream = send_get(status_address, "/healthz");
        let status_stream = send_get(status_address, "/status");
        self.home.work(None);
        self.home.referee.note_status(&job.name, &read_status(status_stream));

        let mut response = String::new();
        stream.read_to_string(&mut response).expect("the daemon answers");

        let status = response.split(' ').nth(1).expect("a response has a status");
        self.home.referee.count(&format!("health of {}", job.name), status);
    }

    fn start_daemon(&mut self, index: usize) {
        let JobState { job, status_address, .. } = &self.jobs[index];
        let mut arguments = vec!["run", "--listen", status_address];
        arguments.extend(job.arguments.iter().map(String::as_str));

        self.home.start_daemon(index, &arguments);
        self.home.wait(CHECK_TIME);
    }

    fn run_from_cron(&mut self, index: usize) {
        let Job { name, arguments, .. } = self.jobs[index].job;
        let arguments: Vec<&str> = arguments.iter().map(String::as_str).collect();
        let code = self.home.wait_for_end(self.home.start(index, &arguments));
        self.home.referee.count(&format!("runs of {name}"), &format!("exit code {code}"));

        let installation = &self.home.jobs[index];
        for (stream, text) in [("stdout", installation.output()), ("stderr", installation.errors())]
        {
            for line in text.lines() {
                self.home.referee.note(format!("{name} prints ({stream}): {line}").trim_end());
            }
        }
    }

    fn apply(&mut self, action: &SetupAction) {
        match action {
            SetupAction::NewAddress { machine, address } => {
                self.home.servers.set_address(machine, *address);
                self.home.referee.note(&format!("* {machine} gets {address}"));
            }
            SetupAction::Replacement { replace, with } => {
                self.home.servers.providers.replace(*replace, *with);
                self.home.referee.note(&format!("* another client replaces {replace} with {with}"));
            }
            SetupAction::Command { job, command } => {
                let index = self.find_job(job);
                let arguments: Vec<&str> = command.split(' ').collect();
                let code = self.home.wait_for_end(self.home.start(index, &arguments));
                assert_eq!(code, 0, "{command}: {}", self.home.jobs[index].errors());
                self.home.referee.note(&format!("* the user runs `dynflare {command}`"));
            }
            SetupAction::Restart { restart } => {
                let index = self.find_job(restart);
                let Some(code) = self.home.stop_daemon(index) else { return };
                self.home.referee.note(&format!("* {restart} restarts after exit code {code}"));
                self.start_daemon(index);
            }
        }
    }

    fn finish_period(&mut self, end: Time) -> String {
        let mut summary = std::mem::take(&mut self.home.referee);
        for (job, installation) in self.jobs.iter_mut().zip(&self.home.jobs) {
            let JobState { machine, history_length, .. } = job;
            let Some(length) = history_length else { continue };
            for line in installation.history().lines().skip(*length) {
                summary.note_history(&machine.name, line);
                *length += 1;
            }
        }
        summary.into_text(end, &self.home.servers.providers)
    }

    fn find_job(&self, name: &str) -> usize {
        let index = self.jobs.iter().position(|state| state.job.name == name);
        index.unwrap_or_else(|| panic!("there is no job {name}"))
    }
}
