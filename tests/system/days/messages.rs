//! Days that judge the alarms and the status. Tokens die and are ignored for days, zones are
//! deleted, one IP version breaks, and a provider serves a further address. The user corrects
//! records in the dashboard, and others overwrite them. The program must keep these promises:
//!
//! 1. If it has detected an address and failed to publish it, an alarm says so within 15 minutes;
//!    from cron, by the third run (`failing_after`). The daemon may wait longer while a provider's
//!    waits keep it from its third attempt.
//! 2. `impact`, and its sentence in `status` and in alarms, agree with what the program could see.
//!
//! An alarm about everything would keep both, so a record must also have failed before an alarm,
//! and must not get the same alarm about the same address twice in one incident.
//!
//! Besides the random days, [`scenarios`] has scripted ones with the same referee.

mod alarms;
mod home;
mod knowledge;
mod referee;
mod scenarios;
mod script;
mod statements;

use super::run_random_days;
use home::{HomeOptions, MessageHome};
use script::{RECORDS, random_episodes};

#[test]
fn the_user_is_told_the_truth_in_random_days() {
    run_random_days(|program, lab, seed, operation| {
        let name = format!("messages-{seed}");
        let options = HomeOptions { program, lab, seed, operation, name, records: &RECORDS };
        MessageHome::run(&options, |home| {
            for (events, duration) in random_episodes(seed) {
                home.live_through(&events, duration);
            }
        })
    });
}
