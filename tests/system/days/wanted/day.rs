//! Runs the jobs of a set-up through its day.

use super::setup::{Job, Machine, SetupAction, WantedSetup};
use super::summary::PeriodSummary;
use crate::days::clock::{HOUR, SteppedProcess, Time, format_time};
use crate::days::labs::set_ipv6;
use crate::days::processes::{CHECK_TIME, DayProcesses, EVENT_TIME, STEP};
use crate::days::program::{Installation, Operation, TestedProgram, read_status, send_get};
use crate::days::providers::Providers;
use crate::days::seeds;
use crate::days::servers::Servers;
use dynflare_testkit::folder::Folder;
use dynflare_testkit::lab::{LabHost, NetworkLab};
use std::io::Read as _;
use std::rc::Rc;

/// How long after an event cron runs in each step. After that, it runs hourly.
const BUSY_TIME: Time = 2 * STEP;

const FIRST_STATUS_PORT: usize = 9153;

/// Returns the summary of each period. `periods` has their ends.
pub(super) fn run_day(
    program: &TestedProgram,
    lab: &NetworkLab,
    setup: &WantedSetup,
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

struct JobState<'a> {
    machine: &'a Machine,
    job: &'a Job,
    operation: Operation,
    status_address: String,
    installation: Rc<Installation>,
    /// How many lines of its machine's history are in earlier summaries. Only the first job of a
    /// machine has this number.
    history_length: Option<usize>,
}

struct Day<'a> {
    program: &'a TestedProgram,
    lab: &'a NetworkLab,
    setup: &'a WantedSetup,
    last_event: Time,
    jobs: Vec<JobState<'a>>,
    /// A daemon has the index of its job.
    processes: DayProcesses<PeriodSummary>,
}

impl<'a> Day<'a> {
    fn new(
        program: &'a TestedProgram,
        lab: &'a NetworkLab,
        setup: &'a WantedSetup,
        operation: Operation,
    ) -> Self {
        let mut servers = Servers::start(lab, Providers::new(Vec::new()));
        for record in setup.records() {
            servers.providers.add(record);
        }
        for name in setup.proxied_names() {
            servers.providers.turn_on_proxy(name);
        }
        servers.dns_behavior = setup.dns_behavior();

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
                    installation: Rc::new(Installation::new(&config, Rc::clone(&state))),
                    history_length: (index == 0).then_some(0),
                });
            }
        }

        let processes = DayProcesses::new(servers, PeriodSummary::default());
        Self { program, lab, setup, last_event: 0, jobs, processes }
    }

    fn run_step(&mut self, step: Time) {
        self.processes.now = step;
        self.processes.work(None);

        let is_cron_due = step <= self.last_event + BUSY_TIME || step.is_multiple_of(HOUR);
        for index in 0..self.jobs.len() {
            match self.jobs[index].operation {
                Operation::Daemon => self.watch_daemon(index),
                Operation::Cron if is_cron_due => self.run_from_cron(index),
                Operation::Cron => {}
            }
        }
        self.processes.wait(CHECK_TIME);
        self.processes.observer.end_step(step);

        for event in self.setup.events.iter().filter(|event| event.time() == step) {
            self.last_event = step;
            self.apply(&event.action);
            self.processes.observer.end_step(step);

            self.processes.wait(EVENT_TIME);
            self.processes.observer.end_step(step);
        }
        assert!(self.processes.now < step + STEP, "the step at {} is too long", format_time(step));
    }

    /// Starts the daemon unless it runs, and notes its health and its notes about other addresses.
    fn watch_daemon(&mut self, index: usize) {
        if self.processes.daemon(index).is_none() {
            self.start_daemon(index);
        }

        let JobState { job, status_address, .. } = &self.jobs[index];
        let mut stream = send_get(status_address, "/healthz");
        let status_stream = send_get(status_address, "/status");
        self.processes.work(None);
        self.processes.observer.note_status(&job.name, &read_status(status_stream));

        let mut response = String::new();
        stream.read_to_string(&mut response).expect("the daemon answers");

        let status = response.split(' ').nth(1).expect("a response has a status");
        self.processes.observer.count(&format!("health of {}", job.name), status);
    }

    fn start_daemon(&mut self, index: usize) {
        let JobState { job, status_address, installation, .. } = &self.jobs[index];
        let mut arguments = vec!["run", "--listen", status_address];
        arguments.extend(job.arguments.iter().map(String::as_str));

        self.processes.add_daemon(index, self.start(index, &arguments), Rc::clone(installation));
        self.processes.wait(CHECK_TIME);
    }

    fn run_from_cron(&mut self, index: usize) {
        let Job { name, arguments, .. } = self.jobs[index].job;
        let arguments: Vec<&str> = arguments.iter().map(String::as_str).collect();
        let code = self.processes.wait_for_end(self.start(index, &arguments));
        self.processes.observer.count(&format!("runs of {name}"), &format!("exit code {code}"));

        let installation = &self.jobs[index].installation;
        for (stream, text) in [("stdout", installation.output()), ("stderr", installation.errors())]
        {
            for line in text.lines() {
                self.processes
                    .observer
                    .note(format!("{name} prints ({stream}): {line}").trim_end());
            }
        }
    }

    fn apply(&mut self, action: &SetupAction) {
        match action {
            SetupAction::NewAddress { machine, address } => {
                self.processes.servers.set_address(machine, *address);
                self.processes.observer.note(&format!("* {machine} gets {address}"));
            }
            SetupAction::Replacement { replace, with } => {
                self.processes.servers.providers.replace(*replace, *with);
                self.processes
                    .observer
                    .note(&format!("* another client replaces {replace} with {with}"));
            }
            SetupAction::Command { job, command } => {
                let index = self.find_job(job);
                let arguments: Vec<&str> = command.split(' ').collect();
                let code = self.processes.wait_for_end(self.start(index, &arguments));
                assert_eq!(code, 0, "{command}: {}", self.jobs[index].installation.errors());
                self.processes.observer.note(&format!("* the user runs `dynflare {command}`"));
            }
            SetupAction::Restart { restart } => {
                let index = self.find_job(restart);
                let Some(code) = self.processes.stop_daemon(index) else { return };
                self.processes
                    .observer
                    .note(&format!("* {restart} restarts after exit code {code}"));
                self.start_daemon(index);
            }
        }
    }

    fn finish_period(&mut self, end: Time) -> String {
        let mut summary = std::mem::take(&mut self.processes.observer);
        for JobState { machine, installation, history_length, .. } in &mut self.jobs {
            let Some(length) = history_length else { continue };
            for line in installation.history().lines().skip(*length) {
                summary.note_history(&machine.name, line);
                *length += 1;
            }
        }
        summary.finish(end, &self.processes.servers.providers)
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
            self.processes.now,
            seeds().start,
        )
    }
}
