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
//! Besides the random days, [`setups`], [`rules`] and [`skipped`] have scripted ones.

mod pace;
pub(super) mod referee;
mod rules;
mod script;
mod setups;
mod skipped;

use super::accounts::{Account, DUCK_DNS, NO_IP, Name};
use super::home::config::HomeConfig;
use super::program::Operation;
use super::selected_seeds;
use super::suite::{Day, run_scripted, run_seeds};
use super::timeline::DayOutcome;
use dynflare_testkit::length::length;
use pace::FamilyDay;
use referee::FamilyReferee;
use script::{FamilyScript, ipv4, ipv6};

const DYNDNS2: Name = Name { account: Account::Dyndns2, label: "home" };
const INWX: Name = Name { account: Account::Inwx, label: "home" };

#[test]
fn the_program_keeps_its_promises_in_random_days_with_both_families() {
    // These days have found faults, so a usual run has more of them than of the other suites.
    run_seeds("families", selected_seeds().unwrap_or(length(0..2, 0..50)), |day| {
        let script = FamilyScript::new(day.seed);
        run_day(day, &script.config, |home| {
            for (steps, duration) in &script.episodes {
                home.take(steps);
                home.advance(*duration);
            }
        })
    });
}

/// The home starts with its first addresses, and the providers without records.
fn run_day(day: &Day, config: &HomeConfig, script: impl Fn(&mut FamilyDay) + Sync) -> DayOutcome {
    day.run(config.clone(), FamilyReferee::new(config), |home| {
        home.set_address(ipv4(1));
        home.set_address(ipv6(1));
        script(home);
    })
}

fn run_scripted_day(
    operations: &[Operation],
    config: &HomeConfig,
    script: impl Fn(&mut FamilyDay) + Sync,
) {
    run_scripted(operations, |day| run_day(day, config, &script));
}
