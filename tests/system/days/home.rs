//! The simulated home of all days: a machine with the program, its connection, and the servers.
//! It takes steps, and shows its referee what happens.
//!
//! A suite whose days are too long for all timers to run has its own *pace*, which decides when the
//! clock may jump.

mod checks;
pub(super) mod config;
mod connection;
pub(super) mod lookups;
mod processes;
mod records;
mod steps;
mod tasks;
mod user;

use super::accounts::Account;
use super::clock::{MINUTE, Time};
use super::program::Installation;
use super::providers::Providers;
use super::referee::{Observation, Referee};
use super::servers::Servers;
use super::step::Trouble;
use super::suite::Day;
pub(super) use checks::{CHECK_TIME, EVENT_TIME, HomeReport, STEP, TICK};
use config::HomeConfig;
pub(super) use connection::home_address;
use dynflare_core::address::Family;
use dynflare_testkit::folder::Folder;
use processes::RunningDaemon;
pub(super) use records::{FURTHER_ADDRESS, UNLISTED};
use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;
use std::rc::Rc;

/// The index of the job that the user works with.
pub(super) const MAIN: usize = 0;

pub(super) struct SimulatedHome<'a, R> {
    pub(super) day: &'a Day<'a>,
    pub(super) now: Time,
    pub(super) servers: Servers,
    pub(super) referee: R,
    /// What the user has configured.
    pub(super) config: HomeConfig,
    pub(super) jobs: Vec<Installation>,
    /// What the referee gets after each check.
    pub(super) reports: &'static [HomeReport],
    /// The longest time that a command may take.
    pub(super) command_time: Time,

    /// Each has the index of its job.
    daemons: BTreeMap<usize, RunningDaemon>,
    next_run: Time,
    /// Whether the next run from cron ends the waits.
    is_retry_due: bool,
    /// When the daemon must have warned of the current outage.
    warning_due: Option<Time>,
    /// Whether the user runs `doctor`, whose requests are no checks.
    is_diagnosing: bool,
    /// The line of a task that has just succeeded and can be repeated, with its account.
    last_task: Option<(String, Account)>,

    troubles: BTreeSet<Trouble>,
    addresses: BTreeMap<Family, IpAddr>,
    /// The numbers for [`home_address`].
    address_numbers: BTreeMap<Family, u8>,
    /// The identifier of the unlisted hostname's zone.
    other_zone_id: Option<String>,
}

impl<'a, R: Referee> SimulatedHome<'a, R> {
    /// Must be called on the lab's home machine. The home has the addresses with the number 1, and
    /// the providers have no records. The program first runs when time passes.
    pub(super) fn new(day: &'a Day<'a>, config: HomeConfig, referee: R) -> Self {
        let servers = Servers::start(day.lab, Providers::new());
        let state = Rc::new(Folder::new());
        let install = |file: &String| Installation::new(file, Rc::clone(&state));
        let jobs = config.files(&servers).iter().map(install).collect();

        let mut home = Self {
            day,
            now: 0,
            servers,
            referee,
            config,
            jobs,
            reports: &[],
            command_time: MINUTE,
            daemons: BTreeMap::new(),
            next_run: 0,
            is_retry_due: false,
            warning_due: None,
            is_diagnosing: false,
            last_task: None,
            troubles: BTreeSet::new(),
            addresses: BTreeMap::new(),
            address_numbers: BTreeMap::new(),
            other_zone_id: None,
        };
        home.set_up_ipv6(true);
        for family in Family::BOTH {
            home.move_address(family, 1);
        }
        home
    }

    pub(super) fn installation(&self) -> &Installation {
        &self.jobs[MAIN]
    }

    pub(super) fn observe(&mut self, observation: Observation) {
        self.referee.observe(observation, self.now, &self.servers.providers);
    }

    /// Writes [`Self::config`] to the files of the jobs.
    pub(super) fn write_config(&self) {
        for (job, file) in self.jobs.iter().zip(self.config.files(&self.servers)) {
            job.write_config(&file);
        }
    }
}
