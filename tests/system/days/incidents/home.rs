//! A home with two hostnames and three notification targets, whose connection can fail.

use crate::days::accounts::Account;
use crate::days::clock::{MINUTE, SteppedProcess, Time, format_time};
use crate::days::processes::{DayProcesses, ServerObserver};
use crate::days::program::{Installation, Operation, TestedProgram};
use crate::days::providers::{AddressRecord, Providers};
use crate::days::script::{FaultKind, OLD_ADDRESS, ProviderFault};
use crate::days::servers::{ServerEvent, Servers, WebService};
use crate::days::transcript::write_transcript;
use dynflare_core::address::Family;
use dynflare_testkit::folder::Folder;
use dynflare_testkit::lab::{LabHost, NetworkLab};
use serde_json::Value;
use std::net::Ipv4Addr;
use std::rc::Rc;

const CRON_INTERVAL: Time = 5 * MINUTE;
const NEW_ADDRESS: Ipv4Addr = Ipv4Addr::new(203, 0, 113, 7);

/// The built-in services are asked for the root path, so the machine has no name.
const MACHINE: &str = "";

/// With fewer IP lookup services, their silence would not prove that the connection is down.
const SOURCES: [&str; 3] = ["akamai", "amazon", "ipify"];

/// The servers on the Internet.
pub(super) const INTERNET: &[WebService] = &[
    WebService::Address(Family::V4),
    WebService::Provider(Account::Cloudflare),
    WebService::PushService,
];

#[derive(Clone, Copy)]
pub(super) enum IncidentStep {
    /// These minutes pass.
    Wait(u64),
    /// The same without any checks, to shorten the test.
    Skip(u64),
    /// These servers become unreachable.
    Block(&'static [WebService]),
    /// All servers can be reached again.
    Unblock,
    NewAddress,
    /// The provider starts to fail for these minutes.
    Fault(FaultKind, u64),
    Stop,
    Start,
}

/// The messages that have arrived, with their times.
#[derive(Default)]
pub(super) struct ReceivedMessages(Vec<(Time, Value)>);

impl ServerObserver for ReceivedMessages {
    fn note_server_event(&mut self, event: ServerEvent, now: Time, _: &Providers) {
        if let ServerEvent::Notification(body) = event {
            self.0.push((now, serde_json::from_str(&body).expect("JSON")));
        }
    }
}

impl ReceivedMessages {
    /// Those for `phone`, `lan` or `webhook`.
    pub(super) fn of(&self, target: &str) -> Vec<&Value> {
        let messages = self.0.iter().map(|(_, message)| message);
        messages.filter(|message| target_of(message) == target).collect()
    }

    pub(super) fn transcript(&self) -> String {
        let line = |(at, message): &(Time, Value)| {
            let text = message.get("message").unwrap_or(&message["text"]);
            format!("{} {} {} {text}", format_time(*at), target_of(message), message["title"])
        };
        self.0.iter().map(line).collect::<Vec<_>>().join("\n")
    }
}

fn target_of(message: &Value) -> &str {
    message["topic"].as_str().unwrap_or("webhook")
}

pub(super) struct IncidentHome<'a> {
    program: &'a TestedProgram,
    lab: &'a NetworkLab,
    operation: Operation,
    installation: Rc<Installation>,
    processes: DayProcesses<ReceivedMessages>,
}

impl<'a> IncidentHome<'a> {
    /// Must be called on the lab's home machine.
    pub(super) fn new(
        program: &'a TestedProgram,
        lab: &'a NetworkLab,
        operation: Operation,
    ) -> Self {
        let mut providers = Providers::new(Vec::new());
        for name in Account::Cloudflare.names() {
            let comment = Some("dynflare".to_owned());
            providers.add(AddressRecord { name, address: OLD_ADDRESS.into(), comment });
        }

        let mut servers = Servers::start(lab, providers);
        servers.set_address(MACHINE, OLD_ADDRESS.into());
        let installation = Rc::new(Installation::new(&config(&servers), Rc::new(Folder::new())));
        let processes = DayProcesses::new(servers, ReceivedMessages::default());
        Self { program, lab, operation, installation, processes }
    }

    /// The steps begin four minutes after the first check.
    pub(super) fn run(mut self, name: &str, steps: &[IncidentStep]) -> ReceivedMessages {
        use IncidentStep::{Start, Stop, Wait};

        for step in [&[Start, Wait(4)], steps, &[Wait(8), Stop]].concat() {
            self.perform(step);
        }

        let name = format!("incident-{}-{:?}", name.replace(' ', "-"), self.operation);
        write_transcript(&name, &self.processes.servers, [&*self.installation]);
        self.processes.observer
    }

    fn perform(&mut self, step: IncidentStep) {
        let is_daemon = self.operation == Operation::Daemon;
        match step {
            IncidentStep::Wait(minutes) if is_daemon => self.processes.wait(minutes * MINUTE),
            IncidentStep::Wait(minutes) => self.run_from_cron(minutes * MINUTE),
            IncidentStep::Skip(minutes) => self.processes.now += minutes * MINUTE,
            IncidentStep::Block(services) => {
                for service in services {
                    self.block(*service);
                }
            }
            IncidentStep::Unblock => self.lab.unblock(LabHost::HOME),
            IncidentStep::NewAddress => {
                self.processes.servers.set_address(MACHINE, NEW_ADDRESS.into());
            }
            IncidentStep::Fault(kind, minutes) => {
                let start = self.processes.now;
                let end = start + minutes * MINUTE;
                let fault =
                    ProviderFault { account: Account::Cloudflare, name: None, kind, start, end };
                self.processes.servers.providers.add_fault(fault);
            }
            IncidentStep::Stop if is_daemon => assert_eq!(self.processes.stop_daemon(0), Some(0)),
            IncidentStep::Start if is_daemon => {
                let daemon = self.start("run");
                self.processes.add_daemon(0, daemon, Rc::clone(&self.installation));
            }
            IncidentStep::Stop | IncidentStep::Start => {}
        }
    }

    fn run_from_cron(&mut self, duration: Time) {
        let end = self.processes.now + duration;
        let mut next_run = self.processes.now.next_multiple_of(CRON_INTERVAL);
        while next_run < end {
            self.processes.now = next_run;
            let run = self.start("update");
            self.processes.wait_for_end(run);
            next_run += CRON_INTERVAL;
        }
        self.processes.now = end;
    }

    fn start(&self, command: &str) -> SteppedProcess {
        self.program.start(self.lab, &self.installation, &[command], self.processes.now, 0)
    }

    /// Refuses connections. The kernel would repeat dropped packets by the real clock.
    fn block(&mut self, service: WebService) {
        let port = self.processes.servers.address_of(service).port();
        self.processes.servers.close_connections(service);

        let rule = format!("add rule inet lab coming tcp dport {port} reject with tcp reset");
        self.lab.nft(LabHost::HOME, &rule);
    }
}

/// All intervals are the default ones. With this quorum, a lookup only fails after all services.
fn config(servers: &Servers) -> String {
    let internet = servers.address_of(WebService::PushService);
    let lan = servers.address_of(WebService::Webhook);
    let mut parts = vec![format!(
        "version = 1\n\
         records = ['cloudflare:example.org:A:home', 'cloudflare:example.org:A:nas']\n\
         pool = {SOURCES:?}\n\
         quorum = 1\n\
         allow = ['203.0.113.0/24']\n\
         notify.phone = {{ type = 'ntfy', base_url = 'http://{internet}', topic = 'phone' }}\n\
         notify.lan = {{ type = 'ntfy', base_url = 'http://{lan}', topic = 'lan' }}\n\
         notify.webhook.webhook_url = 'http://{lan}/events'"
    )];

    let url = servers.address_url(MACHINE, Family::V4);
    for id in SOURCES {
        parts.push(format!("[sources.{id}]\nurl = '{url}'"));
    }
    parts.push(servers.account_table(Account::Cloudflare));
    parts.join("\n")
}
