//! Runs the program through a day, and shows the referee its requests and reports.

use super::accounts::{Account, names_with_faults};
use super::clock::{HOUR, MINUTE, SECOND, SteppedProcess, Time};
use super::program::{Installation, Operation, TestedProgram, read_status, send_get};
use super::providers::{AddressRecord, Providers};
use super::referee::Referee;
use super::reports::{is_busy, parse_time};
use super::script::{DayEvent, DayScript, OLD_ADDRESS};
use super::servers::{ServerEvent, Servers};
use super::timeline::DayOutcome;
use super::transcript::write_transcript;
use dynflare_core::address::Family;
use dynflare_testkit::folder::Folder;
use dynflare_testkit::lab::{LabHost, NetworkLab};
use serde_json::Value;
use std::collections::VecDeque;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::rc::Rc;

const CRON_INTERVAL: Time = 5 * MINUTE;
const MACHINE: &str = "home";
const STATUS_ADDRESS: &str = "127.0.0.1:9153";

/// How long before an event all timers of the daemon run again, so that it finds them running.
const LEAD_TIME: Time = 40 * SECOND;

/// How long the day goes on after its last event, at least.
const EVENING: Time = 10 * MINUTE;

pub(super) struct Day<'a> {
    pub(super) program: &'a TestedProgram,
    pub(super) seed: u64,
    pub(super) operation: Operation,
}

impl Day<'_> {
    pub(super) fn run(&self, lab: &NetworkLab) -> DayOutcome {
        lab.enter(LabHost::HOME, || {
            let mut home = SimulatedDay::new(self, lab);
            let result = catch_unwind(AssertUnwindSafe(|| match self.operation {
                Operation::Daemon => home.live_with_daemon(),
                Operation::Cron => home.live_with_cron(),
            }));

            let name = format!("faults-{}-{:?}", self.seed, self.operation);
            write_transcript(&name, &home.servers, [&home.installation]);

            let mut outcome = home.referee.finish();
            outcome.note_panic(home.now, result);
            outcome
        })
    }
}

struct SimulatedDay<'a> {
    day: &'a Day<'a>,
    lab: &'a NetworkLab,
    now: Time,
    /// Those that are still to come.
    events: VecDeque<(Time, DayEvent)>,
    end: Time,
    servers: Servers,
    referee: Referee,
    installation: Installation,
}

impl<'a> SimulatedDay<'a> {
    fn new(day: &'a Day<'a>, lab: &'a NetworkLab) -> Self {
        let script = DayScript::new(day.seed);
        let mut providers = Providers::new(script.faults.clone());
        for name in names_with_faults() {
            providers.add(AddressRecord { name, address: OLD_ADDRESS.into(), comment: None });
        }

        let servers = Servers::start(lab, providers);
        let installation = Installation::new(&config(&servers), Rc::new(Folder::new()));

        Self {
            day,
            lab,
            now: 0,
            end: script.end() + EVENING,
            events: script.events.into(),
            servers,
            referee: Referee::new(day.operation, script.faults),
            installation,
        }
    }

    fn is_over(&self) -> bool {
        self.now >= self.end && !self.referee.expects_update()
    }

    fn live_with_cron(&mut self) {
        let mut earlier_outcomes = Vec::new();
        while !self.is_over() {
            while let Some((time, event)) = self.take_due_event() {
                if let DayEvent::NewAddress(address) = event {
                    self.referee.note_address(time, address);
                }
            }

            let start = self.now;
            let report = self.run_to_end(&["update", "--json"]);
            let records = report["records"].as_array().into_iter().flatten();
            let outcomes: Vec<Value> = records.map(|record| record["outcome"].clone()).collect();
            let has_news = self.referee.has_news() || outcomes != earlier_outcomes;
            earlier_outcomes = outcomes;

            let status = has_news.then(|| self.run_to_end(&["status", "--json"]));
            self.referee.judge_run(start..self.now, &report, status.as_ref());

            // The last run of a quiet stretch stands for all of them.
            let mut next_run = self.now + 1;
            if !has_news {
                let quiet_end = self.next_event().min(self.referee.next_announcement());
                next_run = next_run.max(quiet_end.saturating_sub(CRON_INTERVAL));
            }
            self.now = next_run.next_multiple_of(CRON_INTERVAL);
        }
    }

    fn live_with_daemon(&mut self) {
        let mut daemon = self.start(&["run"]);
        let mut next_look = 0;
        while !self.is_over() {
            let event = self.take_due_event();
            match event {
                Some((time, DayEvent::NewAddress(address))) => {
                    self.referee.note_address(time, address);
                }
                Some((time, DayEvent::Restart)) => {
                    self.referee.note_restart(time);
                    daemon.terminate();
                    self.wait_for_end(daemon);
                    daemon = self.start(&["run"]);
                }
                None => {}
            }

            let mut next_step = self.work_as_daemon(&mut daemon);
            if event.is_some() || self.now >= next_look || self.referee.has_news() {
                let status = self.read_status(&mut daemon);
                next_look = self.referee.judge_daemon(self.now, &status);

                // Until its next check, it would only ask for an address that it knows.
                if let Some(check) = self.next_check_if_idle(&status) {
                    let quiet_end = check.min(self.next_event().saturating_sub(LEAD_TIME));
                    next_step = next_step.max(quiet_end);
                    next_look = next_look.min(check.max(self.now) + 2 * SECOND);
                }
            }
            self.now = next_step.min(next_look).min(self.next_event()).max(self.now);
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

    /// The time of the next event. Without one, a time at which the day may be over.
    fn next_event(&self) -> Time {
        let end = if self.now < self.end { self.end } else { self.now + HOUR };
        self.events.front().map_or(end, |(time, _)| *time)
    }

    fn take_due_event(&mut self) -> Option<(Time, DayEvent)> {
        let (time, _) = self.events.front()?;
        if *time <= self.now { self.events.pop_front() } else { None }
    }

    fn start(&self, arguments: &[&str]) -> SteppedProcess {
        self.day.program.start(self.lab, &self.installation, arguments, self.now, self.day.seed)
    }

    /// Returns the time of the process's next timer, or `None` if it has ended.
    fn work(&mut self, process: &mut SteppedProcess) -> Option<Time> {
        let Self { now, servers, referee, .. } = self;
        servers.set_address(MACHINE, referee.address().into());
        process.work(*now, || {
            servers.serve(*now, |event, providers| {
                if let ServerEvent::Provider(request) = event {
                    referee.note_request(request, providers);
                }
            })
        })
    }

    fn work_as_daemon(&mut self, daemon: &mut SteppedProcess) -> Time {
        self.work(daemon).unwrap_or_else(|| panic!("the daemon has ended: {}", self.errors()))
    }

    fn wait_for_end(&mut self, mut process: SteppedProcess) {
        let limit = self.now + CRON_INTERVAL;
        while let Some(next_timer) = self.work(&mut process) {
            assert!(next_timer < limit, "the program does not end: {}", self.errors());
            self.now = next_timer;
        }

        let status = process.exit_status();
        assert!(status.code().is_some(), "{status}: {}", self.errors());
    }

    fn run_to_end(&mut self, arguments: &[&str]) -> Value {
        self.wait_for_end(self.start(arguments));
        let output = self.installation.output();
        serde_json::from_str(&output).unwrap_or_else(|_| panic!("{output}{}", self.errors()))
    }

    fn read_status(&mut self, daemon: &mut SteppedProcess) -> Value {
        let stream = send_get(STATUS_ADDRESS, "/status");
        self.work_as_daemon(daemon);
        read_status(stream)
    }

    fn errors(&self) -> String {
        self.installation.errors()
    }
}

/// All intervals and limits are the default ones.
fn config(servers: &Servers) -> String {
    let records: Vec<String> = names_with_faults()
        .map(|name| format!("{}:{}:A:{}", name.account.provider(), name.account.zone(), name.label))
        .collect();
    let mut tables = vec![format!(
        "version = 1\n\
         records = {records:?}\n\
         pool = [\"url:{}\"]\n\
         quorum = 1\n\
         allow = [\"203.0.113.0/24\"]\n\
         listen = \"{STATUS_ADDRESS}\"",
        servers.address_url(MACHINE, Family::V4)
    )];

    tables.extend(Account::WITH_FAULTS.map(|account| servers.account_table(account)));
    tables.join("\n")
}
