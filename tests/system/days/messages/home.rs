//! Runs the program through episodes, and shows the referee its messages and its status.

use super::referee::MessageReferee;
use super::script::{FURTHER_ADDRESS, HomeEvent, HomeRecord, home_address};
use crate::days::accounts::{Account, Name};
use crate::days::clock::{HOUR, MINUTE, SteppedProcess, Time};
use crate::days::labs::set_ipv6;
use crate::days::processes::DayProcesses;
use crate::days::program::{Installation, Operation, TestedProgram, read_status, send_get};
use crate::days::providers::{AddressRecord, Providers};
use crate::days::script::{FaultKind, ProviderFault};
use crate::days::servers::{PARKING_ADDRESS, Servers, WebService};
use crate::days::timeline::DayOutcome;
use crate::days::transcript::write_transcript;
use dynflare_core::address::Family;
use dynflare_testkit::folder::Folder;
use dynflare_testkit::lab::{LabHost, NetworkLab};
use serde_json::Value;
use std::collections::BTreeMap;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::rc::Rc;

const MACHINE: &str = "home";
const STATUS_ADDRESS: &str = "127.0.0.1:9153";

/// The time between two runs from cron, and between two looks at the daemon.
const TICK: Time = 5 * MINUTE;

/// In longer episodes, the clock skips the middle.
const LONGEST_FULL_EPISODE: Time = 20 * MINUTE;

pub(super) struct HomeOptions<'a> {
    pub(super) program: &'a TestedProgram,
    pub(super) lab: &'a NetworkLab,
    pub(super) seed: u64,
    pub(super) operation: Operation,
    /// For the transcript.
    pub(super) name: String,
    pub(super) records: &'a [HomeRecord],
}

pub(super) struct MessageHome<'a> {
    pub(super) options: &'a HomeOptions<'a>,
    pub(super) installation: Rc<Installation>,
    processes: DayProcesses<MessageReferee>,
    /// How many addresses of each family the home has had.
    address_counts: BTreeMap<Family, u8>,
    /// Whether the next run from cron ends the waits.
    is_retry_due: bool,
}

impl<'a> MessageHome<'a> {
    /// At first, only the A records exist. The program first runs when time passes.
    pub(super) fn run(
        options: &HomeOptions,
        script: impl Fn(&mut MessageHome) + Sync,
    ) -> DayOutcome {
        set_ipv6(options.lab, true);
        options.lab.enter(LabHost::HOME, || {
            let mut home = MessageHome::new(options);
            let result = catch_unwind(AssertUnwindSafe(|| script(&mut home)));

            let name = format!("{}-{:?}", options.name, options.operation);
            write_transcript(&name, &home.processes.servers, [&*home.installation]);

            let mut outcome = home.processes.observer.finish();
            outcome.note_panic(home.processes.now, result);
            outcome
        })
    }

    fn new(options: &'a HomeOptions<'a>) -> Self {
        let mut servers = Servers::start(options.lab, Providers::new(Vec::new()));
        for family in Family::BOTH {
            servers.set_address(MACHINE, home_address(family, 1));
        }
        for record in options.records.iter().filter(|record| record.family == Family::V4) {
            let name = record.name;
            let address = home_address(Family::V4, 1);
            servers.providers.add(AddressRecord { name, address, comment: None });
        }

        let config = config(options.records, &servers);
        let referee = MessageReferee::new(options.operation, options.records);
        Self {
            options,
            installation: Rc::new(Installation::new(&config, Rc::new(Folder::new()))),
            processes: DayProcesses::new(servers, referee),
            address_counts: Family::BOTH.map(|family| (family, 1)).into(),
            is_retry_due: false,
        }
    }

    /// The messages that the phone has received since the last call.
    pub(super) fn take_messages(&mut self) -> Vec<String> {
        std::mem::take(&mut self.processes.observer.phone)
    }

    /// Applies events, and lets at least this time pass. It never skips the time of an alarm.
    pub(super) fn live_through(&mut self, events: &[HomeEvent], duration: Time) {
        let end = self.processes.now + duration;
        for event in events {
            self.apply(*event);
        }

        if duration <= LONGEST_FULL_EPISODE {
            while self.processes.now < end {
                self.tick();
            }
        } else {
            self.tick();
            self.wait_for_alarms();
            self.judge_status();

            self.skip(end.saturating_sub(self.processes.now + TICK));
            self.tick();
            self.wait_for_alarms();
        }
        self.judge_status();
    }

    /// Lets the daemon work for a time that is shorter than a tick.
    pub(super) fn wait(&mut self, duration: Time) {
        self.processes.wait(duration);
    }

    /// Moves the clock without any checks.
    pub(super) fn skip(&mut self, duration: Time) {
        self.processes.now += duration;
    }

    pub(super) fn apply(&mut self, event: HomeEvent) {
        let DayProcesses { now, servers, observer: referee, .. } = &mut self.processes;
        referee.timeline.note(*now, None, format!("{event:?}"));

        match event {
            HomeEvent::NewAddress(family) => {
                let count = self.address_counts.entry(family).or_default();
                *count += 1;
                servers.set_address(MACHINE, home_address(family, *count));
            }
            HomeEvent::OldAddress(family) => {
                let count = self.address_counts.entry(family).or_default();
                *count -= 1;
                servers.set_address(MACHINE, home_address(family, *count));
            }
            HomeEvent::Break(family) => _ = servers.broken_families.insert(family),
            HomeEvent::Reconnect(family) => _ = servers.broken_families.remove(&family),
            HomeEvent::Fault(account, kind) => self.start_fault(account, None, kind),
            HomeEvent::Lock(name) => self.start_fault(name.account, Some(name), FaultKind::Refusal),
            HomeEvent::Repair(account) => {
                servers.providers.end_faults(account);
                self.retry();
            }
            HomeEvent::Correction(account) => {
                let records = self.options.records.iter();
                for record in records.filter(|record| record.name.account == account) {
                    let address = home_address(record.family, self.address_counts[&record.family]);
                    servers.providers.set_address(record.name, address);
                }
            }
            HomeEvent::Parking(name) => servers.providers.set_address(name, PARKING_ADDRESS.into()),
            HomeEvent::Forwarding(name) => {
                servers.providers.further_addresses.push((name, FURTHER_ADDRESS));
            }
            // The next tick starts the daemon again.
            HomeEvent::Restart => assert!(matches!(self.processes.stop_daemon(0), None | Some(0))),
        }
    }

    /// The status of the daemon, or the saved one.
    pub(super) fn status(&mut self) -> Value {
        if self.options.operation == Operation::Cron {
            let output = self.run_command(&["status", "--json"]);
            return serde_json::from_str(&output).unwrap_or_else(|_| panic!("{output}"));
        }

        let stream = send_get(STATUS_ADDRESS, "/status");
        self.processes.work(None);
        read_status(stream)
    }

    fn start_fault(&mut self, account: Account, name: Option<Name>, kind: FaultKind) {
        let providers = &mut self.processes.servers.providers;
        providers.end_faults(account);
        providers.add_fault(ProviderFault { account, name, kind, start: 0, end: Time::MAX });
    }

    fn retry(&mut self) {
        match self.processes.daemon(0) {
            Some(daemon) => daemon.reload(),
            None => self.is_retry_due = true,
        }
    }

    fn tick(&mut self) {
        let end = self.processes.now + TICK;
        match self.options.operation {
            Operation::Daemon => self.watch_daemon(end),
            Operation::Cron => self.run_from_cron(),
        }

        self.processes.now = end;
        self.processes.observer.judge_silence(end);
    }

    fn watch_daemon(&mut self, end: Time) {
        if self.processes.daemon(0).is_none() {
            self.processes.add_daemon(0, self.start(&["run"]), Rc::clone(&self.installation));
        }
        self.processes.wait(end - self.processes.now);
        self.judge_json();
    }

    fn run_from_cron(&mut self) {
        if std::mem::take(&mut self.is_retry_due) {
            self.run_command(&["update", "--retry-stopped"]);
        } else {
            self.run_command(&["update"]);
        }
        self.processes.observer.note_run();
    }

    fn wait_for_alarms(&mut self) {
        let limit = self.processes.now + 2 * HOUR;
        while self.processes.observer.expects_alarm() {
            assert!(self.processes.now < limit, "the time for an alarm never ends");
            self.tick();
        }
    }

    fn judge_json(&mut self) -> Value {
        let status = self.status();
        let DayProcesses { now, servers, observer: referee, .. } = &mut self.processes;
        referee.judge_status(*now, &status, &servers.providers);
        status
    }

    fn judge_status(&mut self) {
        let status = self.judge_json();
        let text = self.run_command(&["status"]);
        self.processes.observer.judge_status_text(self.processes.now, &status, &text);
    }

    /// Returns its standard output.
    pub(super) fn run_command(&mut self, arguments: &[&str]) -> String {
        self.processes.wait_for_end(self.start(arguments));
        self.installation.output()
    }

    fn start(&self, arguments: &[&str]) -> SteppedProcess {
        let HomeOptions { program, lab, seed, .. } = self.options;
        program.start(lab, &self.installation, arguments, self.processes.now, *seed)
    }
}

/// All intervals and limits are the default ones.
fn config(records: &[HomeRecord], servers: &Servers) -> String {
    let entry = |record: &HomeRecord| {
        let Name { account, label } = record.name;
        format!("{}:{}:{}:{label}", account.provider(), account.zone(), record.record_type())
    };
    let entries: Vec<String> = records.iter().map(entry).collect();
    let [ipv4_url, ipv6_url] = Family::BOTH.map(|family| servers.address_url(MACHINE, family));
    let targets = servers.address_of(WebService::Webhook);
    let monitor = servers.address_of(WebService::Monitor);

    let mut tables = vec![format!(
        "version = 1\n\
         records = {entries:?}\n\
         pool = ['service']\n\
         quorum = 1\n\
         allow = ['203.0.113.0/24', '2001:db8::/32']\n\
         listen = '{STATUS_ADDRESS}'\n\
         sources.service = {{ spec = 'url:{ipv4_url}', ipv6 = '{ipv6_url}', trust = 'vote' }}\n\
         notify.phone = {{ type = 'ntfy', base_url = 'http://{targets}', topic = 'phone' }}\n\
         notify.webhook.webhook_url = 'http://{targets}/events'\n\
         notify.healthchecks.ping_url = 'http://{monitor}/home'"
    )];

    let is_used = |account: &Account| records.iter().any(|record| record.name.account == *account);
    let accounts = Account::ALL.into_iter().filter(is_used);
    tables.extend(accounts.map(|account| servers.account_table(account)));
    tables.join("\n")
}
