//! Lets a day with both families pass in jumps from one check to the next.

use super::referee::FamilyReferee;
use crate::days::accounts::Name;
use crate::days::clock::Time;
use crate::days::home::{CHECK_TIME, EVENT_TIME, MAIN, STEP, SimulatedHome};
use crate::days::program::Operation;
use crate::days::referee::Observation;
use dynflare_core::address::Family;
use std::net::{IpAddr, Ipv4Addr};

pub(super) type FamilyDay<'a> = SimulatedHome<'a, FamilyReferee>;

impl FamilyDay<'_> {
    /// Lets whole steps pass. The first and the last one end with a check. The others only do as
    /// long as the program sends requests, because one check stands for a quiet time.
    pub(super) fn advance(&mut self, duration: Time) {
        let start = self.step();
        let end = start + duration;
        let mut known_requests = self.referee.requests.len();
        self.wait(EVENT_TIME);
        self.check_at(start + STEP);

        while self.step() < end {
            let is_quiet = self.referee.requests.len() == known_requests;
            known_requests = self.referee.requests.len();
            self.check_at(if is_quiet { end } else { self.step() + STEP });
        }
    }

    /// The time of the last check.
    pub(super) fn step(&self) -> Time {
        self.now / STEP * STEP
    }

    fn check_at(&mut self, step: Time) {
        assert!(self.now < step, "the step is too long");
        self.now = step;

        match self.day.operation {
            Operation::Daemon => {
                self.pass(CHECK_TIME);
                self.show_status();
            }
            Operation::Cron => self.run_from_cron(),
        }
    }

    fn run_from_cron(&mut self) {
        let earlier_results = self.referee.last_results.take();
        for job in 0..self.jobs.len() {
            let start = self.now;
            let report = self.run_for_report(job, &["update", "--json"]);
            self.observe(Observation::Run { start, report: Some(&report), status: None });
        }

        // The saved status only changes with the results of the runs, and if it can be written.
        let is_saved = !self.installation().is_state_read_only();
        if self.referee.last_results != earlier_results && is_saved {
            self.show_status();
        }
    }

    /// Runs the second cron line after the first one has read the state, and before it goes on.
    pub(super) fn run_lines_at_once(&mut self) {
        let mut first = self.start(MAIN, &["update"]);
        first.work(self.now, || false).expect("it waits for its address");

        assert_eq!(self.wait_for_end(self.start(MAIN + 1, &["update"])), 0);
        assert_eq!(self.wait_for_end(first), 0);
    }

    /// Lets the service for IPv4 return a useless answer, until the next address.
    pub(super) fn break_ipv4_detection(&mut self) {
        self.set_address(Ipv4Addr::UNSPECIFIED.into());
        self.observe(Observation::Address(Family::V4, None));
    }

    /// Checks the addresses of a name at its provider, with IPv4 first.
    pub(super) fn assert_addresses(&self, name: Name, expected: &[IpAddr]) {
        let mut found = self.servers.providers.addresses_of(name);
        found.sort();

        let text = format!("has {found:?} instead of {expected:?}");
        assert!(found == expected, "{}", self.referee.timeline.describe(self.now, name, &text));
    }
}
