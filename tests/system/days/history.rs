//! Days that judge the history by what the status has said. The connection or one IP version is
//! down, the provider fails, the token is revoked, and the power is cut. These troubles follow each
//! other and overlap. The referee reads the status after each check, and the history at the end:
//!
//! 1. Each change of address that the program has seen appears once, dated by the check that saw
//!    it. No other change does.
//! 2. Each problem that the status has shown long enough for an alarm has one entry, with the same
//!    cause, the times of the checks that saw it begin and end, and the time with an old address.
//!    Silence may start an entry earlier, and a power cut splits it. Another problem that is too
//!    brief for an entry does not. There are no other entries.
//! 3. One outage of the line is one problem, and the daemon warns of it within 90 seconds.
//! 4. No bar of the timeline is green during a problem, or while the daemon was off.
//! 5. No diagnosis of a hostname is better than its status.
//! 6. A record that the user has corrected in the dashboard is no longer called outdated.
//! 7. A restart does not change the history.
//!
//! [`cases`] has single situations in the same home.

mod cases;
mod entries;
mod home;
mod referee;
mod reports;
mod script;

use super::{run_seeds, selected_seeds};
use dynflare_testkit::length::length;
use home::{HistoryHome, HomeOptions};
use script::{Hostnames, mixed_day, random_day};

/// One day has every kind of episode, so a quick run needs only one.
fn run_days(hostnames: Hostnames) {
    let seeds = selected_seeds().unwrap_or(length(0..1, 0..15));
    run_seeds(seeds, |program, lab, seed, operation| {
        let options = HomeOptions { program, lab, seed, operation, hostnames };
        HistoryHome::run("history", &options, &random_day(seed, hostnames))
    });
}

#[test]
fn the_history_is_true_with_ipv4() {
    run_days(Hostnames::Ipv4);
}

#[test]
fn the_history_is_true_with_dual_stack() {
    run_days(Hostnames::DualStack);
}

#[test]
fn the_history_is_true_with_a_mix_of_hostnames() {
    run_days(Hostnames::Mixed);
}

#[test]
fn the_history_is_true_with_short_drops_power_cuts_tasks_and_two_cron_lines() {
    let seeds = selected_seeds().unwrap_or(length(0..1, 0..15));
    run_seeds(seeds, |program, lab, seed, operation| {
        let hostnames = if seed % 2 == 0 { Hostnames::Ipv4 } else { Hostnames::DualStack };
        let options = HomeOptions { program, lab, seed, operation, hostnames };
        HistoryHome::run("mixed", &options, &mixed_day(seed))
    });
}
