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
pub(super) mod referee;
mod reports;
pub(super) mod script;

use super::accounts::{HOME, NAS};
use super::home::config::{HomeConfig, LISTEN, NameConfig};
use super::home::lookups::LookupServices;
use super::home::{HomeReport, SimulatedHome};
use super::selected_seeds;
use super::step::Step::{CorrectUnlisted, Review, Wait};
use super::suite::{Day, run_seeds};
use super::timeline::DayOutcome;
use dynflare_testkit::length::length;
use referee::HistoryReferee;
use script::{Hostnames, random_day};

type HistoryHome<'a> = SimulatedHome<'a, HistoryReferee>;

const TARGETS: &str = "notify.webhook.webhook_url = 'WEBHOOK/events'\n\
                       notify.healthchecks.ping_url = 'MONITOR/ping'";

/// [`NAS`] is behind Cloudflare's proxy.
pub(super) fn config(hostnames: Hostnames, settings: &str) -> HomeConfig {
    let [home, nas] = match hostnames {
        Hostnames::Ipv4 => [HOME, NAS].map(NameConfig::ipv4),
        Hostnames::DualStack => [HOME, NAS].map(NameConfig::new),
        Hostnames::Mixed => [NameConfig::new(HOME), NameConfig::ipv4(NAS)],
    };
    let names = [home, NameConfig { is_proxied: true, ..nas }];

    let config = HomeConfig::of(names, &format!("{LISTEN}\n{TARGETS}\n{settings}"));
    HomeConfig { lookups: LookupServices::Three, ..config }
}

/// The A records are right from the start.
fn run_day(day: &Day, config: HomeConfig, script: impl Fn(&mut HistoryHome) + Sync) -> DayOutcome {
    day.run(config, HistoryReferee::new(day.operation), |home| {
        home.add_records(None);
        home.apply(CorrectUnlisted);
        script(home);
    })
}

/// One day has every kind of episode, so a quick run needs only one.
fn run_days(hostnames: Hostnames) {
    let seeds = selected_seeds().unwrap_or(length(0..1, 0..15));
    run_seeds(&format!("history-{hostnames:?}"), seeds, |day| {
        run_day(day, config(hostnames, "update_unlisted = true"), |home| {
            home.reports = &[HomeReport::StatusText];
            home.apply(Wait(5));
            home.take(&random_day(day.seed, hostnames));
            home.apply(Review);
        })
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
