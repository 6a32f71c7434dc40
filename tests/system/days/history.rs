//! Days that judge `dynflare history`. The connection or one IP version is down, the provider fails
//! while the address changes, and the user pauses a hostname and edits records in the dashboard.
//! The program must keep these promises:
//!
//! 1. Each change of address that it has seen appears once, dated by the check that saw it. No
//!    other change does.
//! 2. Each problem that it has reported appears once, with its cause, and ends at the first check
//!    after it is over. It says for how long the records had an old address.
//! 3. A restart changes neither.

mod home;
mod referee;
mod script;

use super::run_random_days;
use home::{HistoryHome, HomeOptions};
use script::{Hostnames, random_troubles};

fn run_days(hostnames: Hostnames) {
    run_random_days(|program, lab, seed, operation| {
        let options = HomeOptions { program, lab, seed, operation, hostnames };
        HistoryHome::run(&options, &random_troubles(seed, hostnames))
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
