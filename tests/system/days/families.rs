//! Days with both address families at write-only providers, where a request is for a whole name.
//!
//! | account | a family that a request leaves out | the program sends an unchanged family along |
//! |---|---|---|
//! | Duck DNS | stays | no |
//! | No-IP | stays | yes |
//! | dyndns2 | is deleted | yes |
//! | INWX | is deleted, and an A record gets 127.0.0.1 | yes |
//!
//! IPv6 comes and goes, and both addresses change. The user pauses, removes and resumes a family,
//! by hand or with a task, changes passwords, and changes or deletes records at the provider.
//! Providers refuse IPv6, two addresses or a name for a while. The program must keep these
//! promises, within the limits that [`referee`] names:
//!
//! 1. No request writes an address that is neither current nor already there. None restores a
//!    deleted record that the program does not update.
//! 2. No record that the program updates or has paused is lost.
//! 3. No report calls a record up to date that has another address, or none.
//! 4. No warning names a record that was deleted more than an hour ago.
//! 5. A name gets at most three needless requests in an hour.
//! 6. After a task, every other record is updated, kept or paused as before.
//! 7. Repeated at once, with no update due, `add`, `set` and `login` change nothing.
//!
//! Doing nothing would keep all of them, so a record must also follow a new address unless its
//! provider has refused a request.
//!
//! Besides the random days, [`setups`] and [`rules`] have scripted ones with the same referee.

mod config;
mod day;
mod referee;
mod rules;
mod script;
mod setups;

use super::accounts::{Account, Name};
use super::labs::new_lab;
use super::program::{Operation, TestedProgram};
use super::{run_random_days, seeds};
use config::FamilyConfig;
use day::{DayOptions, FamilyDay};
use script::FamilyScript;
use std::thread;

const DUCK_DNS: Name = Name { account: Account::DuckDns, label: "home" };
const NO_IP: Name = Name { account: Account::NoIp, label: "home" };
const DYNDNS2: Name = Name { account: Account::Dyndns2, label: "home" };
const INWX: Name = Name { account: Account::Inwx, label: "home" };

#[test]
fn the_program_keeps_its_promises_in_random_days_with_both_families() {
    run_random_days(|program, lab, seed, operation| {
        let script = FamilyScript::new(seed);
        let options =
            DayOptions { program, lab, seed, operation, name: format!("families-{seed}") };
        FamilyDay::run(&options, &script.config, |day| {
            for (events, duration) in &script.episodes {
                for event in events {
                    day.apply(*event);
                }
                day.pass(*duration);
            }
        })
    });
}

/// Runs a scripted day in each of these ways, and fails if it panics or breaks a promise.
fn run_scripted_day(
    operations: &[Operation],
    config: &FamilyConfig,
    script: impl Fn(&mut FamilyDay) + Sync,
) {
    let Some(lab) = &new_lab() else { return };
    let Some(program) = &TestedProgram::new() else { return };
    let test = thread::current().name().unwrap_or_default().replace("::", "-");

    for &operation in operations {
        let options =
            DayOptions { program, lab, seed: seeds().start, operation, name: test.clone() };
        let outcome = FamilyDay::run(&options, config, &script);

        let breaches: Vec<String> =
            outcome.breaches.iter().map(|(promise, text)| format!("{promise:?}: {text}")).collect();
        assert!(breaches.is_empty(), "{operation:?}: {}", breaches.join("\n\n"));
    }
}
