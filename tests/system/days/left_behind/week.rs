//! A machine with a zone at Cloudflare and a phone. Its clock jumps from one check to the next.

use crate::days::accounts::Account;
use crate::days::clock::{HOUR, MINUTE, SteppedProcess, Time};
use crate::days::labs::new_lab;
use crate::days::processes::{CHECK_TIME, DayProcesses, ServerObserver};
use crate::days::program::{Installation, Operation, TestedProgram};
use crate::days::providers::Providers;
use crate::days::servers::{ServerEvent, Servers, WebService};
use dynflare_core::address::Family;
use dynflare_testkit::cloudflare::FakeRecord;
use dynflare_testkit::folder::Folder;
use dynflare_testkit::lab::{LabHost, NetworkLab};
use serde_json::Value;
use std::net::IpAddr;
use std::rc::Rc;

pub(super) const DAYS: u8 = 7;
pub(super) const SOURCES: [&str; 5] = ["one", "two", "three", "four", "five"];

const DAY: Time = 24 * HOUR;
const ZONE: &str = "example.org";

/// The IP lookup services seem to be on the Internet, because a VPN does not affect local ones.
const SERVICES: &str = "198.51.100.10";

/// An A record.
pub(super) fn host(label: &str, address: IpAddr) -> FakeRecord {
    FakeRecord::new("A", &format!("{label}.{ZONE}"), &address.to_string())
}

/// Runs a week with the daemon, and another one from cron.
pub(super) fn for_each_operation(run: impl Fn(Week<'_>) + Sync) {
    let Some(program) = &TestedProgram::new() else { return };

    for operation in Operation::ALL {
        let Some(lab) = &new_lab() else { return };
        lab.enter(LabHost::HOME, || run(Week::new(program, lab, operation)));
    }
}

/// The messages that the phone has received, with their times.
#[derive(Default)]
struct Phone(Vec<(Time, Value)>);

impl ServerObserver for Phone {
    fn note_server_event(&mut self, event: ServerEvent, now: Time, _: &Providers) {
        if let ServerEvent::Notification(body) = event {
            self.0.push((now, serde_json::from_str(&body).expect("JSON")));
        }
    }
}

pub(super) struct Week<'a> {
    pub(super) lab: &'a NetworkLab,
    program: &'a TestedProgram,
    operation: Operation,
    installation: Rc<Installation>,
    processes: DayProcesses<Phone>,
}

impl<'a> Week<'a> {
    fn new(program: &'a TestedProgram, lab: &'a NetworkLab, operation: Operation) -> Self {
        lab.nft(
            LabHost::HOME,
            &format!(
                "add table ip services
                 add chain ip services output {{ type nat hook output priority -100; }}
                 add rule ip services output ip daddr {SERVICES} meta l4proto tcp redirect"
            ),
        );

        let servers = Servers::start(lab, Providers::new(Vec::new()));
        let installation = Rc::new(Installation::new("", Rc::new(Folder::new())));
        let processes = DayProcesses::new(servers, Phone::default());
        Self { lab, program, operation, installation, processes }
    }

    /// Runs the first check, with these settings and this address.
    pub(super) fn start(&mut self, settings: &str, address: IpAddr) {
        self.installation.write_config(&config(settings, &self.processes.servers));
        self.set_address(address);
        self.restart();
        self.check_at(0, &[0]);
    }

    /// Starts a new daemon. Cron needs none.
    pub(super) fn restart(&mut self) {
        if self.operation == Operation::Daemon {
            assert!(matches!(self.processes.stop_daemon(0), None | Some(0)));
            self.processes.add_daemon(0, self.start_process("run"), Rc::clone(&self.installation));
            self.processes.wait(CHECK_TIME);
        }
    }

    /// Runs a check at each of these minutes of a day.
    pub(super) fn check_at(&mut self, day: u8, minutes: &[u64]) {
        for minute in minutes {
            self.processes.now = self.processes.now.max(u64::from(day) * DAY + minute * MINUTE);
            match self.operation {
                Operation::Daemon => self.processes.wait(CHECK_TIME),
                // It fails while a VPN is on.
                Operation::Cron => _ = self.processes.wait_for_end(self.start_process("update")),
            }
        }
    }

    /// Runs a command that must succeed, and returns its output.
    pub(super) fn run(&mut self, command: &str) -> String {
        let code = self.processes.wait_for_end(self.start_process(command));
        assert_eq!(code, 0, "{command}: {}", self.installation.errors());
        self.installation.output()
    }

    /// Lets all IP lookup services report this address.
    pub(super) fn set_address(&mut self, address: IpAddr) {
        for source in SOURCES {
            self.set_answer(source, address);
        }
    }

    pub(super) fn set_answer(&mut self, source: &str, address: IpAddr) {
        self.processes.servers.set_address(source, address);
    }

    /// Adds a record, like the user in Cloudflare's dashboard.
    pub(super) fn add(&self, record: FakeRecord) {
        self.processes.servers.providers.cloudflare().add_record(ZONE, record);
    }

    /// Replaces the records of a hostname, like another client.
    pub(super) fn replace(&self, record: FakeRecord) {
        let cloudflare = self.processes.servers.providers.cloudflare();
        for old in cloudflare.records(ZONE).iter().filter(|old| old.name == record.name) {
            cloudflare.remove_record(&old.id);
        }
        self.add(record);
    }

    pub(super) fn records(&self, label: &str) -> Vec<FakeRecord> {
        let mut records = self.processes.servers.providers.cloudflare().records(ZONE);
        records.retain(|record| record.name == format!("{label}.{ZONE}"));
        records
    }

    pub(super) fn addresses(&self, label: &str) -> Vec<IpAddr> {
        let records = self.records(label).into_iter();
        records.map(|record| record.content.parse().expect("an address")).collect()
    }

    /// The messages about old addresses, each with its day and title. None of them may be urgent.
    pub(super) fn announcements(&self) -> Vec<String> {
        let mut announcements = Vec::new();
        for (at, message) in &self.processes.observer.0 {
            let [title, text] = ["title", "message"].map(|key| message[key].as_str().expect(key));
            if title.contains("old IP address") {
                assert_eq!(message["priority"], 3, "{message}");
                let (text, _) = text.split_once(" --config ").expect("a command for this file");
                announcements.push(format!("day {}: {title}: {text}`.", at / DAY));
            }
        }
        announcements
    }

    fn start_process(&self, command: &str) -> SteppedProcess {
        let arguments: Vec<&str> = command.split(' ').collect();
        self.program.start(self.lab, &self.installation, &arguments, self.processes.now, 0)
    }
}

/// All intervals are the default ones.
fn config(settings: &str, servers: &Servers) -> String {
    let phone = servers.address_of(WebService::PushService);
    let mut parts = vec![format!(
        "version = 1\n\
         {settings}\n\
         pool = {SOURCES:?}\n\
         allow = ['203.0.113.0/24']\n\
         confirm = false\n\
         notify.phone = {{ type = 'ntfy', base_url = 'http://{phone}', topic = 'phone' }}"
    )];

    let port = servers.address_of(WebService::Address(Family::V4)).port();
    for id in SOURCES {
        parts.push(format!(
            "[sources.{id}]\nspec = 'url:http://{SERVICES}:{port}/{id}'\noperator = '{id}'"
        ));
    }
    parts.push(servers.account_table(Account::Cloudflare));
    parts.join("\n")
}
