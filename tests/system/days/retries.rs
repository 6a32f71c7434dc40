//! Random days: the real program, as the daemon and from cron, with providers that refuse names,
//! ask for waits, answer slowly or with unknown text, fail, and recover. The address changes, and
//! the daemon restarts. The user does nothing. The program must keep these promises:
//!
//! 1. A healthy name follows within two minutes, or in the second run from cron, unless the
//!    provider has told the whole account to wait, or has a minimum interval.
//! 2. After the provider has recovered, each name follows within the time in the table of retries,
//!    or the status says that it waits for the user.
//! 3. After an unclear reply, a name that has worked gets its new address at most three times an
//!    hour once DNS shows it. A write-only provider gets nothing after a final refusal.
//! 4. The next attempt comes when the status has said; from cron, in the first run after that.
//! 5. No report of a run, and none of the daemon two minutes after a change, calls a name up to
//!    date while it has an old address.

mod pace;
pub(super) mod referee;
mod script;

use super::accounts::names_with_faults;
use super::home::config::{HomeConfig, LISTEN, NameConfig};
use super::seeds;
use super::suite::run_seeds;
use referee::RetryReferee;
use script::DayScript;

#[test]
fn the_program_keeps_its_promises_in_random_days() {
    run_seeds("faults", seeds(), |day| {
        let config = HomeConfig::of(names_with_faults().map(NameConfig::ipv4), LISTEN);
        let referee = RetryReferee::new(day.operation, names_with_faults());
        day.run(config, referee, |home| home.live_through(DayScript::new(day.seed)))
    });
}
