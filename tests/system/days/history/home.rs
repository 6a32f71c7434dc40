//! Runs the program through troubles, and shows the referee its history.

use super::referee::HistoryReferee;
use super::script::{HOME, Hostnames, NAS, Trouble, TroubleKind};
use crate::days::accounts::{Account, Name};
use crate::days::clock::{HOUR, MINUTE, SteppedProcess, Time};
use crate::days::labs::set_ipv6;
use crate::days::processes::DayProcesses;
use crate::days::program::{Installation, Operation, TestedProgram};
use crate::days::providers::{AddressRecord, Providers};
use crate::days::script::ProviderFault;
use crate::days::servers::{PARKING_ADDRESS, Servers, WebService};
use crate::days::timeline::DayOutcome;
use crate::days::transcript::write_transcript;
use dynflare_core::address::Family;
use dynflare_testkit::folder::Folder;
use dynflare_testkit::lab::{LabHost, NetworkLab};
use std::collections::BTreeMap;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr};
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::rc::Rc;

const MACHINE: &str = "home";

/// The address of the service for IPv6. Unlike `::1`, it has no route while the home has no IPv6.
const IPV6_SERVICE: &str = "2001:db8:cafe::6";

/// The time between two runs from cron.
const TICK: Time = 5 * MINUTE;

pub(super) struct HomeOptions<'a> {
    pub(super) program: &'a TestedProgram,
    pub(super) lab: &'a NetworkLab,
    pub(super) seed: u64,
    pub(super) operation: Operation,
    pub(super) hostnames: Hostnames,
}

pub(super) struct HistoryHome<'a> {
    options: &'a HomeOptions<'a>,
    installation: Rc<Installation>,
    processes: DayProcesses<HistoryReferee>,
    /// How many addresses of each family the home has had.
    address_counts: BTreeMap<Family, u8>,
}

impl<'a> HistoryHome<'a> {
    /// The A records are right from the start.
    pub(super) fn run(options: &HomeOptions, troubles: &[Trouble]) -> DayOutcome {
        options.lab.enter(LabHost::HOME, || {
            let mut home = HistoryHome::new(options);
            let result = catch_unwind(AssertUnwindSafe(|| home.live_through(troubles)));

            let HomeOptions { hostnames, seed, operation, .. } = options;
            let name = format!("history-{hostnames:?}-{seed}-{operation:?}");
            write_transcript(&name, &home.processes.servers, [&*home.installation]);

            let mut outcome = home.processes.observer.finish();
            outcome.note_panic(home.processes.now, result);
            outcome
        })
    }

    fn new(options: &'a HomeOptions<'a>) -> Self {
        let mut servers = Servers::start(options.lab, Providers::new(Vec::new()));
        for name in [HOME, NAS] {
            let address = home_address(Family::V4, 1);
            servers.providers.add(AddressRecord { name, address, comment: None });
        }

        let config = config(options.hostnames, false, &servers);
        let mut home = Self {
            options,
            installation: Rc::new(Installation::new(&config, Rc::new(Folder::new()))),
            processes: DayProcesses::new(servers, HistoryReferee::new()),
            address_counts: BTreeMap::new(),
        };
        home.set_ipv6(true);
        home.change_addresses(&Family::BOTH);
        home
    }

    fn live_through(&mut self, troubles: &[Trouble]) {
        self.pass(TICK);
        for trouble in troubles {
            self.suffer(*trouble);

            // The safety limits count the changes in an hour.
            self.processes.now += 2 * HOUR;
            self.pass(TICK);
        }

        let before = self.history();
        self.processes.observer.judge(self.processes.now, &before);

        self.restart();
        self.pass(TICK);
        let after = self.history();
        self.processes.observer.judge_restart(self.processes.now, &before, &after);
    }

    fn suffer(&mut self, trouble: Trouble) {
        self.processes.observer.note_start(trouble, self.processes.now);
        self.start_trouble(trouble.kind);
        self.pass(3 * TICK);

        if matches!(trouble.kind, TroubleKind::Provider(_)) {
            self.change_addresses(self.options.hostnames.families());
        }
        self.pass(2 * TICK);

        if trouble.has_pause {
            self.set_paused(true);
        }
        if trouble.has_restart {
            self.restart();
        }
        self.pass(2 * TICK);

        self.end_trouble(trouble);
        self.processes.observer.note_repair(self.processes.now);
        self.pass(2 * TICK);

        if trouble.has_pause {
            self.set_paused(false);
            self.pass(TICK);
        }
    }

    fn start_trouble(&mut self, kind: TroubleKind) {
        let servers = &mut self.processes.servers;
        match kind {
            TroubleKind::Outage(families) => servers.broken_families.extend(families),
            TroubleKind::Ipv6Loss => {
                servers.close_connections(WebService::Address(Family::V6));
                self.set_ipv6(false);
            }
            TroubleKind::Provider(kind) => {
                let account = Account::Cloudflare;
                let fault = ProviderFault { account, name: None, kind, start: 0, end: Time::MAX };
                servers.providers.add_fault(fault);
            }
            TroubleKind::Edits => {
                servers.providers.set_address(HOME, PARKING_ADDRESS.into());
                servers.providers.delete(NAS, Family::V4);
            }
        }
    }

    fn end_trouble(&mut self, trouble: Trouble) {
        let reconnected: &[Family] = match trouble.kind {
            TroubleKind::Outage(families) => {
                self.processes.servers.broken_families.clear();
                families
            }
            TroubleKind::Ipv6Loss => {
                self.set_ipv6(true);
                &[Family::V6]
            }
            TroubleKind::Provider(_) => {
                self.processes.servers.providers.end_faults(Account::Cloudflare);
                self.reload();
                &[]
            }
            TroubleKind::Edits => &[],
        };

        if trouble.ends_with_new_address {
            self.change_addresses(reconnected);
        }
    }

    fn change_addresses(&mut self, families: &[Family]) {
        for &family in families {
            let count = self.address_counts.entry(family).or_default();
            *count += 1;
            self.processes.servers.set_address(MACHINE, home_address(family, *count));
        }
    }

    fn set_ipv6(&self, has_ipv6: bool) {
        let lab = self.options.lab;
        set_ipv6(lab, has_ipv6);

        let action = if has_ipv6 { "replace" } else { "del" };
        lab.ip(LabHost::HOME, &format!("addr {action} {IPV6_SERVICE}/128 dev lo nodad"));
    }

    fn set_paused(&mut self, is_paused: bool) {
        let config = config(self.options.hostnames, is_paused, &self.processes.servers);
        self.installation.write_config(&config);
        self.reload();
    }

    fn reload(&self) {
        if let Some(daemon) = self.processes.daemon(0) {
            daemon.reload();
        }
    }

    /// The daemon starts again when time passes.
    fn restart(&mut self) {
        assert!(matches!(self.processes.stop_daemon(0), None | Some(0)));
    }

    fn pass(&mut self, duration: Time) {
        let end = self.processes.now + duration;
        if self.options.operation == Operation::Daemon {
            if self.processes.daemon(0).is_none() {
                self.processes.add_daemon(0, self.start("run"), Rc::clone(&self.installation));
            }
            return self.processes.wait(duration);
        }

        while self.processes.now < end {
            let next = self.processes.now + TICK;
            self.processes.wait_for_end(self.start("update"));
            self.processes.now = next;
        }
    }

    fn history(&mut self) -> String {
        assert_eq!(self.processes.wait_for_end(self.start("history")), 0);
        self.installation.output()
    }

    fn start(&self, command: &str) -> SteppedProcess {
        let HomeOptions { program, lab, seed, .. } = self.options;
        program.start(lab, &self.installation, &[command], self.processes.now, *seed)
    }
}

fn home_address(family: Family, number: u8) -> IpAddr {
    match family {
        Family::V4 => Ipv4Addr::new(203, 0, 113, number).into(),
        Family::V6 => Ipv6Addr::new(0x2001, 0xdb8, number.into(), 0, 0, 0, 0, 0x50).into(),
    }
}

/// All intervals and limits are the default ones.
fn config(hostnames: Hostnames, is_nas_paused: bool, servers: &Servers) -> String {
    let entry = |name: Name| {
        let options = if name == NAS && is_nas_paused { "?paused=true" } else { "" };
        format!("cloudflare:example.org:{}:{}{options}", hostnames.types(name), name.label)
    };
    let entries = [HOME, NAS].map(entry);

    let ipv4_url = servers.address_url(MACHINE, Family::V4);
    let port = servers.address_of(WebService::Address(Family::V6)).port();
    let ipv6_url = format!("http://[{IPV6_SERVICE}]:{port}/{MACHINE}");
    let webhook = servers.address_of(WebService::Webhook);
    let account = servers.account_table(Account::Cloudflare);

    format!(
        "version = 1\n\
         records = {entries:?}\n\
         pool = ['service']\n\
         quorum = 1\n\
         allow = ['203.0.113.0/24', '2001:db8::/32']\n\
         sources.service = {{ spec = 'url:{ipv4_url}', ipv6 = '{ipv6_url}', trust = 'vote' }}\n\
         notify.webhook.webhook_url = 'http://{webhook}/events'\n\
         {account}"
    )
}
