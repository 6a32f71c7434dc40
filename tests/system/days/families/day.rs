//! Runs the program through a day with both families, and shows the referee what it does.

mod tasks;

use super::config::{FamilyConfig, TaskCommand, UsageChange};
use super::referee::FamilyReferee;
use super::script::{FamilyEvent, ipv4, ipv6};
use crate::days::accounts::{Account, Name};
use crate::days::clock::{SteppedProcess, Time, format_time};
use crate::days::labs::set_ipv6;
use crate::days::processes::{CHECK_TIME, DayProcesses, EVENT_TIME, STEP};
use crate::days::program::{Installation, Operation, TestedProgram, read_status, send_get};
use crate::days::providers::Providers;
use crate::days::script::ProviderFault;
use crate::days::servers::{Servers, WebService};
use crate::days::timeline::DayOutcome;
use crate::days::transcript::write_transcript;
use dynflare_core::address::Family;
use dynflare_testkit::folder::Folder;
use dynflare_testkit::lab::{LabHost, NetworkLab};
use serde_json::Value;
use std::net::{IpAddr, Ipv4Addr};
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::rc::Rc;

const MACHINE: &str = "home";
const STATUS_ADDRESS: &str = "127.0.0.1:9153";

/// The number of the only daemon, and the index of its installation.
const MAIN: usize = 0;

/// The address of the service for IPv6. Unlike `::1`, it has no route while the home has no IPv6.
const IPV6_SERVICE: &str = "2001:db8:cafe::6";

pub(super) struct DayOptions<'a> {
    pub(super) program: &'a TestedProgram,
    pub(super) lab: &'a NetworkLab,
    pub(super) seed: u64,
    pub(super) operation: Operation,
    /// For the transcript.
    pub(super) name: String,
}

pub(super) struct FamilyDay<'a> {
    options: &'a DayOptions<'a>,
    config: FamilyConfig,
    installations: Vec<Rc<Installation>>,
    processes: DayProcesses<FamilyReferee>,
    /// The start of the current step.
    step: Time,
    has_ipv6: bool,
    /// The records in the report of the last run from cron.
    last_results: Value,
    /// The line of a task that has just succeeded and can be repeated, with its account.
    last_task: Option<(String, Account)>,
}

impl<'a> FamilyDay<'a> {
    /// The home starts with its first addresses, and the providers without records. The program
    /// first runs when time passes.
    pub(super) fn run(
        options: &DayOptions,
        config: &FamilyConfig,
        script: impl Fn(&mut FamilyDay) + Sync,
    ) -> DayOutcome {
        options.lab.enter(LabHost::HOME, || {
            let mut day = FamilyDay::new(options, config.clone());
            let result = catch_unwind(AssertUnwindSafe(|| script(&mut day)));

            let name = format!("{}-{:?}", options.name, options.operation);
            let installations = day.installations.iter().map(Rc::as_ref);
            write_transcript(&name, &day.processes.servers, installations);

            let mut outcome = day.processes.observer.finish();
            outcome.note_panic(day.processes.now, result);
            outcome
        })
    }

    fn new(options: &'a DayOptions<'a>, config: FamilyConfig) -> Self {
        let servers = Servers::start(options.lab, Providers::new(Vec::new()));
        let state = Rc::new(Folder::new());
        let install = |file: &String| Rc::new(Installation::new(file, Rc::clone(&state)));
        let installations = files(&config, &servers).iter().map(install).collect();
        let processes = DayProcesses::new(servers, FamilyReferee::new(&config));

        let mut day = Self {
            options,
            config,
            installations,
            processes,
            step: 0,
            has_ipv6: false,
            last_results: Value::Null,
            last_task: None,
        };
        day.apply(FamilyEvent::NewAddress(ipv4(1)));
        day.apply(FamilyEvent::NewAddress(ipv6(1)));
        day
    }

    pub(super) fn apply(&mut self, event: FamilyEvent) {
        let DayProcesses { now, servers, observer: referee, .. } = &mut self.processes;
        let now = *now;
        let last_task = self.last_task.take();
        match event {
            FamilyEvent::NewAddress(address) => {
                servers.set_address(MACHINE, address);
                referee.note_address(now, Family::of(address), Some(address));
                if address.is_ipv6() {
                    self.set_ipv6(true);
                }
            }
            FamilyEvent::Ipv6Loss => {
                servers.close_connections(WebService::Address(Family::V6));
                referee.note_address(now, Family::V6, None);
                self.set_ipv6(false);
            }
            FamilyEvent::Restart => self.restart(),
            FamilyEvent::Edit(name, family, usage) => {
                self.edit(UsageChange { name, family, usage });
            }
            FamilyEvent::Set(name, family, usage) => {
                self.change_with_task(UsageChange { name, family, usage }, TaskCommand::Set);
            }
            FamilyEvent::Task(change, command) => self.change_with_task(change, command),
            FamilyEvent::Login(account) => self.log_in(account),
            FamilyEvent::NewPassword(account) => {
                referee.note_password(now, account, "in the file");
                self.config.password_changes.push(account);
                self.save_config();
            }
            FamilyEvent::Repeat => {
                if let Some((line, account)) = last_task {
                    self.repeat(&line, account);
                }
            }
            FamilyEvent::Retry => self.retry(),
            FamilyEvent::Deletion(name, family) => {
                servers.providers.delete(name, family);
                referee.note_outside_change(now, name, family, None);
            }
            FamilyEvent::Replacement(name, address) => {
                servers.providers.update(name, address);
                referee.note_outside_change(now, name, Family::of(address), Some(address));
            }
            FamilyEvent::Fault(name, kind, duration) => {
                let Name { account, .. } = name;
                let end = now + duration;
                let fault = ProviderFault { account, name: Some(name), kind, start: now, end };
                servers.providers.add_fault(fault);
                referee.timeline.note_fault(fault);
            }
            FamilyEvent::Dns(behavior) => {
                servers.dns_behavior = behavior;
                referee.note_dns(now, behavior);
            }
            FamilyEvent::ReadOnlyState => {
                self.installations[MAIN].make_state_read_only();
                referee.timeline.note(now, None, "the state becomes read-only".to_owned());
            }
        }
    }

    /// Lets whole steps pass. The first and the last one end with a check. The others only do as
    /// long as the program sends requests, because one check stands for a quiet time.
    pub(super) fn pass(&mut self, duration: Time) {
        let end = self.step + duration;
        let mut known_requests = self.referee().requests.len();
        self.processes.wait(EVENT_TIME);
        self.check_at(self.step + STEP);

        while self.step < end {
            let is_quiet = self.referee().requests.len() == known_requests;
            known_requests = self.referee().requests.len();
            self.check_at(if is_quiet { end } else { self.step + STEP });
        }
    }

    /// Lets a daemon react, long before its next regular check.
    pub(super) fn wait_a_moment(&mut self) {
        self.processes.wait(CHECK_TIME);
    }

    fn check_at(&mut self, step: Time) {
        self.step = step;
        assert!(self.processes.now < self.step, "the step is too long");
        self.processes.now = self.step;

        match self.options.operation {
            Operation::Daemon => self.watch_daemon(),
            Operation::Cron => self.run_from_cron(),
        }
    }

    /// Runs the second cron line after the first one has read the state, and before it goes on.
    pub(super) fn run_lines_at_once(&mut self) {
        let mut first = self.start(MAIN, &["update"]);
        first.work(self.processes.now, || false).expect("it waits for its address");

        assert_eq!(self.processes.wait_for_end(self.start(MAIN + 1, &["update"])), 0);
        assert_eq!(self.processes.wait_for_end(first), 0);
    }

    /// Lets the service for IPv4 return a useless answer, until the next address.
    pub(super) fn break_ipv4_detection(&mut self) {
        self.processes.servers.set_address(MACHINE, Ipv4Addr::UNSPECIFIED.into());
        self.processes.observer.note_address(self.processes.now, Family::V4, None);
    }

    /// Runs a command, of which the referee only sees the requests. Returns its exit code.
    pub(super) fn run_command(&mut self, arguments: &[&str]) -> i32 {
        self.processes.wait_for_end(self.start(MAIN, arguments))
    }

    /// The standard output of the last command.
    pub(super) fn output(&self) -> String {
        self.installations[MAIN].output()
    }

    /// The errors and notes of the last command.
    pub(super) fn errors(&self) -> String {
        self.installations[MAIN].errors()
    }

    /// The time of the last check.
    pub(super) fn step(&self) -> Time {
        self.step
    }

    pub(super) fn referee(&self) -> &FamilyReferee {
        &self.processes.observer
    }

    /// The status of the daemon, or the saved one.
    pub(super) fn status(&mut self) -> Value {
        if self.options.operation == Operation::Cron {
            return self.run_for_report(MAIN, &["status", "--json"]);
        }

        let stream = send_get(STATUS_ADDRESS, "/status");
        self.processes.work(None);
        read_status(stream)
    }

    /// Checks the addresses of a name at its provider, with IPv4 first.
    pub(super) fn assert_addresses(&self, name: Name, expected: &[IpAddr]) {
        let mut found = self.processes.servers.providers.addresses_of(name);
        found.sort();

        let text = format!("has {found:?} instead of {expected:?}");
        let timeline = &self.referee().timeline;
        assert!(found == expected, "{}", timeline.describe(self.processes.now, name, &text));
    }

    fn set_ipv6(&mut self, has_ipv6: bool) {
        if self.has_ipv6 == has_ipv6 {
            return;
        }

        self.has_ipv6 = has_ipv6;
        set_ipv6(self.options.lab, has_ipv6);
        let action = if has_ipv6 { "replace" } else { "del" };
        self.options
            .lab
            .ip(LabHost::HOME, &format!("addr {action} {IPV6_SERVICE}/128 dev lo nodad"));
    }

    fn edit(&mut self, change: UsageChange) {
        self.config.apply(change);
        self.processes.observer.note_usage(self.processes.now, change, "in the file");
        self.save_config();
    }

    fn save_config(&mut self) {
        let files = files(&self.config, &self.processes.servers);
        for (installation, file) in self.installations.iter().zip(files) {
            installation.write_config(&file);
        }
        self.reload();
    }

    fn retry(&mut self) {
        let text = "the user ends the waits".to_owned();
        self.processes.observer.timeline.note(self.processes.now, None, text);
        match self.options.operation {
            Operation::Daemon => self.reload(),
            Operation::Cron => {
                self.processes.observer.note_retry();
                self.processes.wait_for_end(self.start(MAIN, &["update", "--retry-stopped"]));
            }
        }
    }

    fn reload(&mut self) {
        if let Some(daemon) = self.processes.daemon(MAIN) {
            daemon.reload();
            self.processes.observer.note_retry();
            self.processes.wait(CHECK_TIME);
        }
    }

    fn restart(&mut self) {
        if self.processes.stop_daemon(MAIN).is_some() {
            let text = "the daemon restarts".to_owned();
            self.processes.observer.timeline.note(self.processes.now, None, text);
            self.start_daemon();
        }
    }

    fn start_daemon(&mut self) {
        let daemon = self.start(MAIN, &["run", "--listen", STATUS_ADDRESS]);
        self.processes.add_daemon(MAIN, daemon, Rc::clone(&self.installations[MAIN]));
    }

    fn watch_daemon(&mut self) {
        if self.processes.daemon(MAIN).is_none() {
            self.start_daemon();
        }
        self.processes.wait(CHECK_TIME);

        self.judge_status();
    }

    fn run_from_cron(&mut self) {
        let earlier_results = self.last_results.take();
        for index in 0..self.installations.len() {
            let mut report = self.run_for_report(index, &["update", "--json"]);
            self.processes.observer.judge_report(self.processes.now, &report, "the run");
            self.last_results = report["records"].take();
        }

        // The saved status only changes with the results of the runs, and if it can be written.
        if self.last_results != earlier_results && !self.installations[MAIN].is_state_read_only() {
            self.judge_status();
        }
    }

    fn judge_status(&mut self) {
        let status = self.status();
        self.processes.observer.judge_report(self.processes.now, &status, "the status");
    }

    fn run_for_report(&mut self, index: usize, arguments: &[&str]) -> Value {
        self.processes.wait_for_end(self.start(index, arguments));

        let installation = &self.installations[index];
        let output = installation.output();
        serde_json::from_str(&output).unwrap_or_else(|_| {
            panic!("no report at {}: {output}{}", format_time(self.step), installation.errors())
        })
    }

    fn start(&self, index: usize, arguments: &[&str]) -> SteppedProcess {
        let DayOptions { program, lab, seed, .. } = self.options;
        program.start(lab, &self.installations[index], arguments, self.processes.now, *seed)
    }
}

fn files(config: &FamilyConfig, servers: &Servers) -> Vec<String> {
    let port = servers.address_of(WebService::Address(Family::V6)).port();
    let ipv6_url = format!("http://[{IPV6_SERVICE}]:{port}/{MACHINE}");
    config.files(servers, &servers.address_url(MACHINE, Family::V4), &ipv6_url)
}
