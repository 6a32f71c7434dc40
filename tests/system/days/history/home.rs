//! Runs the program through the steps of a day, and shows the referee its reports.

use super::referee::HistoryReferee;
use super::script::{HOME, Hostnames, NAS, Step, Trouble};
use crate::days::accounts::{Account, Name};
use crate::days::clock::{HOUR, MINUTE, SECOND, SteppedProcess, Time};
use crate::days::labs::set_ipv6;
use crate::days::processes::DayProcesses;
use crate::days::program::{Installation, Operation, TestedProgram, send_get};
use crate::days::providers::{AddressRecord, Providers};
use crate::days::script::{FaultKind, ProviderFault};
use crate::days::servers::{DnsBehavior, PARKING_ADDRESS, Servers, WebService};
use crate::days::timeline::DayOutcome;
use crate::days::transcript::{self, write_transcript};
use dynflare_core::address::Family;
use dynflare_testkit::cloudflare::{FakeRecord, FakeZone};
use dynflare_testkit::folder::Folder;
use dynflare_testkit::lab::{LabHost, NetworkLab};
use std::collections::BTreeSet;
use std::io::Read as _;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr};
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::path::PathBuf;
use std::rc::Rc;

/// With fewer silent services, the program does not blame the connection.
const SOURCES: [&str; 3] = ["one", "two", "three"];

/// The address of the services for IPv6. Unlike `::1`, it has no route while the home has no IPv6.
const IPV6_SERVICE: &str = "2001:db8:cafe::6";

const PAGE_ADDRESS: &str = "127.0.0.1:9153";

/// A further domain, and its only hostname, which the configuration does not list.
const OTHER_ZONE: &str = "example.com";
pub(super) const UNLISTED: &str = "shop.example.com";

/// The time between two runs from cron.
const TICK: Time = 5 * MINUTE;

/// The time in which the daemon must warn of an outage.
const WARNING_TIME: Time = 90 * SECOND;

pub(super) struct HomeOptions<'a> {
    pub(super) program: &'a TestedProgram,
    pub(super) lab: &'a NetworkLab,
    pub(super) seed: u64,
    pub(super) operation: Operation,
    pub(super) hostnames: Hostnames,
}

pub(super) struct HistoryHome<'a> {
    options: &'a HomeOptions<'a>,
    pub(super) installation: Rc<Installation>,
    /// The job of the second cron line.
    pub(super) second_job: Option<Installation>,
    pub(super) processes: DayProcesses<HistoryReferee>,
    /// Further lines of the configuration, before its tables.
    settings: String,
    troubles: BTreeSet<Trouble>,
    /// How many addresses the home has had.
    address_count: u8,
    other_zone_id: String,
    /// The daemon's log, and its length when the status was last read.
    log: Option<(PathBuf, u64)>,
    next_run: Time,
    /// When the daemon must have warned of the current outage.
    warning_due: Option<Time>,
    /// Whether the referee reads the status after each check.
    is_watched: bool,
}

impl<'a> HistoryHome<'a> {
    /// `suite` is a part of the transcript's name.
    pub(super) fn run(suite: &str, options: &HomeOptions, steps: &[Step]) -> DayOutcome {
        options.lab.enter(LabHost::HOME, || {
            let mut home = HistoryHome::new(options, "update_unlisted = true");
            home.is_watched = true;
            let result = catch_unwind(AssertUnwindSafe(|| home.live_through(steps)));

            let HomeOptions { hostnames, seed, operation, .. } = options;
            let name = format!("{suite}-{hostnames:?}-{seed}-{operation:?}");
            write_transcript(&name, &home.processes.servers, [&*home.installation]);

            let mut outcome = home.processes.observer.finish();
            outcome.note_panic(home.processes.now, result);
            outcome
        })
    }

    /// Must be called on the lab's home machine. The A records are right from the start.
    pub(super) fn new(options: &'a HomeOptions<'a>, settings: &str) -> Self {
        let mut servers = Servers::start(options.lab, Providers::new(Vec::new()));
        for name in [HOME, NAS] {
            let address = home_address(Family::V4, 1);
            servers.providers.add(AddressRecord { name, address, comment: None });
        }
        servers.providers.turn_on_proxy(NAS);
        let other_zone_id = servers.providers.cloudflare().add_zone(FakeZone::new(OTHER_ZONE));

        let mut home = Self {
            options,
            installation: Rc::new(Installation::new("", Rc::new(Folder::new()))),
            second_job: None,
            processes: DayProcesses::new(servers, HistoryReferee::new(options.operation)),
            settings: settings.to_owned(),
            troubles: BTreeSet::new(),
            address_count: 0,
            other_zone_id,
            log: None,
            next_run: 0,
            warning_due: None,
            is_watched: false,
        };
        home.write_config(false);
        home.set_ipv6(true);
        home.change_addresses();
        home.correct_unlisted();
        home
    }

    fn live_through(&mut self, steps: &[Step]) {
        self.pass(TICK);
        self.take(steps);

        let before = self.command(&["history"]);
        self.processes.observer.judge_history(self.processes.now, &before);

        // A cron job has no web UI, so a daemon takes over.
        self.stop_daemon();
        self.start_daemon();
        self.processes.wait(MINUTE);
        let after = self.command(&["history"]);
        self.processes.observer.judge_restart(self.processes.now, &before, &after);

        let page = self.page("/");
        self.processes.observer.judge_timeline(self.processes.now, &page);
    }

    pub(super) fn take(&mut self, steps: &[Step]) {
        for &step in steps {
            self.processes.observer.note_step(step, self.processes.now);
            self.take_step(step);
        }
    }

    fn take_step(&mut self, step: Step) {
        match step {
            Step::Begin(trouble) => self.set_trouble(trouble, true),
            Step::End(trouble) => self.set_trouble(trouble, false),
            Step::Wait(minutes) => self.pass(minutes * MINUTE),
            Step::Rest => {
                self.processes.now += 50 * MINUTE;
                self.pass(TICK);
            }
            Step::NewAddresses => self.change_addresses(),
            Step::Restart => self.stop_daemon(),
            Step::PowerCut(hours) => {
                self.processes.kill_daemon(0);
                self.processes.now += hours * HOUR;
            }
            Step::Pause(is_paused) => {
                self.write_config(is_paused);
                self.reload();
            }
            Step::CorrectListed => self.correct_listed(),
            Step::CorrectUnlisted => self.correct_unlisted(),
            Step::Overwrite => {
                self.processes.servers.providers.set_address(HOME, PARKING_ADDRESS.into());
            }
            Step::CheckNow => self.check_now(),
            Step::Diagnose => self.diagnose(),
            Step::Task(ttl) => {
                self.command(&["set", &HOME.to_string(), &format!("ttl={ttl}"), "--yes"]);
                self.read_status();
            }
            // The name server does not know this hostname.
            Step::SecondCronLine => {
                self.add_second_job("cloudflare:example.org:A:office?confirm=false");
            }
        }
    }

    /// The job has no notifications, and a daemon has no such neighbour.
    pub(super) fn add_second_job(&mut self, entry: &str) {
        if self.options.operation == Operation::Daemon {
            return;
        }

        let own = ["records = ", "notify.", "update_unlisted"];
        let config = self.installation.config();
        let shared = config.lines().filter(|line| !own.iter().any(|key| line.starts_with(key)));
        let config = format!("records = ['{entry}']\n{}", shared.collect::<Vec<_>>().join("\n"));
        self.second_job = Some(self.installation.with_same_state(&config));
    }

    fn set_trouble(&mut self, trouble: Trouble, is_present: bool) {
        if is_present {
            self.troubles.insert(trouble);
        } else {
            self.troubles.remove(&trouble);
        }
        self.apply_troubles();

        if trouble.is_outage() {
            self.warning_due = is_present.then_some(self.processes.now + WARNING_TIME);
        } else if trouble == Trouble::Ipv6Loss {
            self.processes.servers.close_connections(WebService::Address(Family::V6));
            self.set_ipv6(!is_present);
        } else if trouble == Trouble::RevokedToken && !is_present {
            // The user has entered a new token.
            self.reload();
        }
    }

    /// Lets the servers behave as the current troubles say.
    fn apply_troubles(&mut self) {
        let has = |trouble| self.troubles.contains(&trouble);
        let is_offline = has(Trouble::Ipv4Outage) || has(Trouble::FullOutage);
        let servers = &mut self.processes.servers;

        let families = [(Family::V4, is_offline), (Family::V6, has(Trouble::FullOutage))];
        let broken = families.into_iter().filter(|(_, is_broken)| *is_broken);
        servers.broken_families = broken.map(|(family, _)| family).collect();
        servers.dns_behavior = if is_offline { DnsBehavior::Silent } else { DnsBehavior::Current };

        let account = Account::Cloudflare;
        servers.providers.end_faults(account);
        for (kind, is_present) in [
            (FaultKind::Silence, is_offline),
            (FaultKind::Error(502), has(Trouble::ProviderOutage)),
            (FaultKind::Refusal, has(Trouble::RevokedToken)),
        ] {
            if is_present {
                let fault = ProviderFault { account, name: None, kind, start: 0, end: Time::MAX };
                servers.providers.add_fault(fault);
            }
        }
        servers.providers.read_only_zone =
            has(Trouble::ReadOnlyDomain).then(|| self.other_zone_id.clone());
    }

    fn change_addresses(&mut self) {
        self.address_count += 1;
        for family in Family::BOTH {
            for source in SOURCES {
                self.processes
                    .servers
                    .set_address(source, home_address(family, self.address_count));
            }
        }
    }

    /// Also waits for the next check, which must notice the correction.
    fn correct_listed(&mut self) {
        for &family in self.options.hostnames.families() {
            let address = home_address(family, self.address_count);
            self.processes.servers.providers.set_address(HOME, address);
        }

        self.pass(TICK + MINUTE);
        let status = self.command(&["status", &HOME.to_string()]);
        self.processes.observer.judge_correction(self.processes.now, &status);
    }

    fn correct_unlisted(&self) {
        let cloudflare = self.processes.servers.providers.cloudflare();
        for old in cloudflare.records(OTHER_ZONE) {
            cloudflare.remove_record(&old.id);
        }

        let address = home_address(Family::V4, self.address_count).to_string();
        cloudflare.add_record(OTHER_ZONE, FakeRecord::new("A", UNLISTED, &address));
    }

    fn check_now(&mut self) {
        if self.options.operation == Operation::Cron {
            return self.update(&["update", "--force"]);
        }

        self.pass(SECOND);
        self.processes.wait_for_end(self.start(&["kick"]));
        self.read_status_after_check();
    }

    fn diagnose(&mut self) {
        for name in [HOME, NAS].map(|name| name.to_string()) {
            let status = self.command(&["status", &name]);

            self.processes.observer.is_command_running = true;
            self.processes.wait_for_end(self.start(&["doctor", &format!("{name}:443"), "--json"]));
            self.processes.observer.is_command_running = false;

            let diagnosis = serde_json::from_str(&self.installation.output()).expect("JSON");
            self.processes.observer.judge_diagnosis(self.processes.now, &status, &diagnosis);
        }
    }

    fn set_ipv6(&self, has_ipv6: bool) {
        let lab = self.options.lab;
        set_ipv6(lab, has_ipv6);

        let action = if has_ipv6 { "replace" } else { "del" };
        lab.ip(LabHost::HOME, &format!("addr {action} {IPV6_SERVICE}/128 dev lo nodad"));
    }

    fn write_config(&self, is_nas_paused: bool) {
        let servers = &self.processes.servers;
        let config = config(self.options.hostnames, is_nas_paused, &self.settings, servers);
        self.installation.write_config(&config);
    }

    fn reload(&self) {
        if let Some(daemon) = self.processes.daemon(0) {
            daemon.reload();
        }
    }

    /// With `-v`, each check adds to the log.
    fn start_daemon(&mut self) {
        self.processes.add_daemon(0, self.start(&["run", "-v"]), Rc::clone(&self.installation));
        self.log = Some((self.installation.error_file(), 0));
    }

    /// The daemon starts again when time passes.
    fn stop_daemon(&mut self) {
        assert!(matches!(self.processes.stop_daemon(0), None | Some(0)));
    }

    pub(super) fn pass(&mut self, duration: Time) {
        let end = self.processes.now + duration;
        match self.options.operation {
            Operation::Daemon => self.run_daemon_until(end),
            Operation::Cron => self.run_cron_until(end),
        }
    }

    fn run_daemon_until(&mut self, end: Time) {
        if self.processes.daemon(0).is_none() {
            self.start_daemon();
        }

        while self.processes.now < end {
            self.processes.work(None);
            self.read_status_after_check();
            if self.is_watched && self.warning_due.take_if(|at| *at <= self.processes.now).is_some()
            {
                let status = self.command(&["status"]);
                self.processes.observer.judge_warning(self.processes.now, &status);
            }

            let next_timer = self.processes.work(None).expect("a daemon has timers");
            let warning_due = self.warning_due.filter(|_| self.is_watched);
            self.processes.now = next_timer.min(end).min(warning_due.unwrap_or(end));
        }
    }

    fn read_status_after_check(&mut self) {
        let Some((errors, known_length)) = &mut self.log else { return };
        let files = [errors.clone(), errors.with_extension("output")];
        let length = files.iter().map(|file| file.metadata().expect("a log").len()).sum();

        if std::mem::replace(known_length, length) != length {
            self.read_status();
        }
    }

    fn run_cron_until(&mut self, end: Time) {
        self.next_run = self.next_run.max(self.processes.now);
        while self.next_run < end {
            self.processes.now = self.processes.now.max(self.next_run);
            self.next_run += TICK;
            self.update(&["update"]);
        }
        self.processes.now = self.processes.now.max(end);
    }

    fn update(&mut self, arguments: &[&str]) {
        self.processes.wait_for_end(self.start(arguments));
        self.read_status();

        if let Some(job) = &self.second_job {
            let HomeOptions { program, lab, seed, .. } = self.options;
            let run = program.start(lab, job, arguments, self.processes.now, *seed);
            self.processes.wait_for_end(run);
        }
    }

    fn read_status(&mut self) {
        if transcript::is_wanted() {
            self.command(&["status", "--json"]);
        }
        if self.is_watched {
            let status = self.command(&["status"]);
            self.processes.observer.note_status(self.processes.now, &status);
        }
    }

    /// Runs a command that must succeed, and returns its output.
    pub(super) fn command(&mut self, arguments: &[&str]) -> String {
        let code = self.processes.wait_for_end(self.start(arguments));
        assert_eq!(code, 0, "{arguments:?}: {}", self.installation.errors());
        self.installation.output()
    }

    /// A page of the daemon's web UI.
    pub(super) fn page(&mut self, path: &str) -> String {
        let mut stream = send_get(PAGE_ADDRESS, path);
        self.processes.work(None);

        let mut page = String::new();
        stream.read_to_string(&mut page).expect("the daemon answers");
        page
    }

    pub(super) fn start(&self, arguments: &[&str]) -> SteppedProcess {
        let HomeOptions { program, lab, seed, .. } = self.options;
        program.start(lab, &self.installation, arguments, self.processes.now, *seed)
    }
}

fn home_address(family: Family, number: u8) -> IpAddr {
    match family {
        Family::V4 => Ipv4Addr::new(203, 0, 113, number).into(),
        Family::V6 => Ipv6Addr::new(0x2001, 0xdb8, number.into(), 0, 0, 0, 0, 0x50).into(),
    }
}

/// All intervals and limits are the default ones.
fn config(hostnames: Hostnames, is_nas_paused: bool, settings: &str, servers: &Servers) -> String {
    let entry = |name: Name| {
        let options = match name {
            NAS if is_nas_paused => "?proxied=true&paused=true",
            NAS => "?proxied=true",
            _ => "",
        };
        format!("cloudflare:example.org:{}:{}{options}", hostnames.types(name), name.label)
    };
    let entries = [HOME, NAS].map(entry);

    let [webhook, monitor] =
        [WebService::Webhook, WebService::Monitor].map(|service| servers.address_of(service));
    let mut lines = vec![format!(
        "version = 1\n\
         records = {entries:?}\n\
         allow = ['203.0.113.0/24', '2001:db8::/32']\n\
         listen = ['{PAGE_ADDRESS}']\n\
         notify.webhook.webhook_url = 'http://{webhook}/events'\n\
         notify.healthchecks.ping_url = 'http://{monitor}/ping'\n\
         {settings}"
    )];
    if !settings.contains("pool = ") {
        lines.push(format!("pool = {SOURCES:?}"));
    }

    let port = servers.address_of(WebService::Address(Family::V6)).port();
    for id in SOURCES {
        let ipv4_url = servers.address_url(id, Family::V4);
        lines.push(format!(
            "[sources.{id}]\nspec = 'url:{ipv4_url}'\nipv6 = 'http://[{IPV6_SERVICE}]:{port}/{id}'\n\
             trust = 'vote'\noperator = '{id}'"
        ));
    }
    lines.push(servers.account_table(Account::Cloudflare));
    lines.join("\n")
}
