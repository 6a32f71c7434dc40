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
mod knowledge;
mod pace;
pub(super) mod referee;
mod scenarios;
mod script;
mod statements;

use super::accounts::{DUCK_DNS, HOME, NAS, NO_IP, Name};
use super::home::config::{HomeConfig, LISTEN, NameConfig};
use super::seeds;
use super::suite::{Day, run_seeds};
use super::timeline::DayOutcome;
use pace::MessageHome;
use referee::MessageReferee;
use script::random_episodes;

pub(super) const PHONE: &str =
    "notify.phone = { type = 'ntfy', base_url = 'WEBHOOK', topic = 'phone' }";

const OTHER_TARGETS: &str = "notify.webhook.webhook_url = 'WEBHOOK/events'\n\
                             notify.healthchecks.ping_url = 'MONITOR/home'";

/// [`HOME`] has both families, and the other names only IPv4. At first, only the A records exist.
fn run_day(day: &Day, others: &[Name], script: impl Fn(&mut MessageHome) + Sync) -> DayOutcome {
    let mut names = vec![NameConfig { has_shared_entry: false, ..NameConfig::new(HOME) }];
    names.extend(others.iter().copied().map(NameConfig::ipv4));
    let config = HomeConfig::of(names, &format!("{LISTEN}\n{PHONE}\n{OTHER_TARGETS}"));

    let referee = MessageReferee::new(day.operation, &config.active_records());
    day.run(config, referee, |home| {
        home.add_records(None);
        script(home);
    })
}

#[test]
fn the_user_is_told_the_truth_in_random_days() {
    run_seeds("messages", seeds(), |day| {
        run_day(day, &[NAS, DUCK_DNS, NO_IP], |home| {
            for (steps, duration) in random_episodes(day.seed) {
                home.live_through(&steps, duration);
            }
        })
    });
}
