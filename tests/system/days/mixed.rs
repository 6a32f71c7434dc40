//! Days that mix all kinds of steps under all referees, so that a fix for one promise cannot break
//! another one unnoticed. The home has two hostnames at Cloudflare, and one at Duck DNS.

use super::accounts::{Account, DUCK_DNS, HOME, NAS};
use super::families::referee::FamilyReferee;
use super::faults::FaultKind;
use super::history::referee::HistoryReferee;
use super::history::script::{self, Hostnames};
use super::home::HomeReport;
use super::home::config::FamilyUsage::{Active, Paused};
use super::home::config::{HomeConfig, NameConfig};
use super::messages::referee::MessageReferee;
use super::referee::Referee;
use super::retries::referee::RetryReferee;
use super::step::Step::{
    self, Begin, CheckNow, CorrectListed, CorrectUnlisted, Deletion, Diagnose, Edit, End, Fault,
    Forwarding, Login, NewAddresses, NewPassword, NextAddress, Parking, Repair, Repeat, Restart,
    Retry, Review, SecondCronLine, Set, SetTtl, Wait,
};
use super::step::Trouble::{FullOutage, ProviderOutage, RevokedToken};
use super::suite::{pick, run_seeds};
use super::{history, messages, selected_seeds};
use dynflare_core::address::Family::{V4, V6};
use dynflare_core::pacing::random::Random;
use dynflare_testkit::length::length;

/// Steps that belong together, and after which the home has no trouble.
type Episode = fn(&mut Random) -> Vec<Step>;

/// The first half of each day has all of these.
const WITH_ONE_JOB: [Episode; 3] =
    [script::short_drop, script::outdated_power_cut, script::repair_by_task];

/// The same for the second half, in which two cron lines share the state.
const WITH_TWO_JOBS: [Episode; 3] = [
    script::short_drop,
    |random| script::chain(random, [FullOutage, ProviderOutage]),
    |_| vec![NewAddresses, SetTtl(HOME, 600)],
];

/// Each half has this many further episodes.
const DRAWS: usize = 2;

/// They are drawn with these weights.
const FURTHER_EPISODES: [(usize, Episode); 10] = [
    (3, |random| script::overlap(random, [RevokedToken, FullOutage])),
    (2, script::power_cut),
    (2, correction),
    (2, outage_of_duck_dns),
    (2, paused_ipv6),
    (2, new_password),
    (1, |_| vec![Parking(HOME), Wait(6), Restart]),
    (1, |_| vec![Deletion(DUCK_DNS, V6), Wait(6), NewAddresses]),
    (1, |_| vec![Forwarding(HOME), CheckNow, Wait(6), NextAddress(V4)]),
    (1, |_| script::read_only_domain()),
];

/// The token is dead, and the user enters the new address by hand.
fn correction(_: &mut Random) -> Vec<Step> {
    let mut steps = vec![Begin(RevokedToken), NewAddresses, Wait(11), Diagnose];
    steps.extend([CorrectListed(HOME), End(RevokedToken)]);
    steps
}

fn outage_of_duck_dns(random: &mut Random) -> Vec<Step> {
    let mut steps = vec![Fault(Account::DuckDns, FaultKind::Error(502)), NewAddresses, Wait(16)];
    steps.extend([pick(&[Restart, Retry], random), Wait(6), Repair(Account::DuckDns)]);
    steps
}

fn paused_ipv6(_: &mut Random) -> Vec<Step> {
    let mut steps = vec![Edit(DUCK_DNS, V6, Paused), NextAddress(V4), Wait(6)];
    steps.extend([Set(DUCK_DNS, V6, Active), Repeat]);
    steps
}

fn new_password(random: &mut Random) -> Vec<Step> {
    vec![pick(&[Login(Account::DuckDns), NewPassword(Account::DuckDns)], random), Repeat]
}

fn half_day(certain: &[Episode], random: &mut Random) -> Vec<Step> {
    let mut tickets = Vec::new();
    for (weight, episode) in FURTHER_EPISODES {
        tickets.extend(std::iter::repeat_n(episode, weight));
    }

    let mut episodes = certain.to_vec();
    episodes.extend((0..DRAWS).map(|_| pick(&tickets, random)));
    script::in_random_order(episodes.iter().map(|episode| episode(random)).collect(), random)
}

fn mixed_day(seed: u64) -> Vec<Step> {
    let random = &mut Random::new(seed);

    let mut steps = vec![CorrectUnlisted, Wait(5)];
    steps.extend(half_day(&WITH_ONE_JOB, random));
    steps.extend([SecondCronLine, Wait(6)]);
    steps.extend(half_day(&WITH_TWO_JOBS, random));
    steps.push(Review);
    steps
}

#[test]
fn all_promises_hold_with_short_drops_power_cuts_tasks_and_two_cron_lines() {
    // Seed 1 has IPv6 at Cloudflare, and has found a fault with the late results of an outage.
    run_seeds("mixed", selected_seeds().unwrap_or(length(1..2, 0..6)), |day| {
        let hostnames = if day.seed % 2 == 0 { Hostnames::Ipv4 } else { Hostnames::DualStack };
        let settings = format!("update_unlisted = true\n{}", messages::PHONE);
        let mut config = history::config(hostnames, &settings);
        config.names.push(NameConfig::new(DUCK_DNS));

        let referees: Vec<Box<dyn Referee>> = vec![
            Box::new(RetryReferee::new(day.operation, [HOME, NAS, DUCK_DNS])),
            Box::new(FamilyReferee::new(&HomeConfig::new(&[DUCK_DNS]))),
            Box::new(MessageReferee::new(day.operation, &config.active_records())),
            Box::new(HistoryReferee::new(day.operation)),
        ];
        day.run(config, referees, |home| {
            home.reports = &[HomeReport::Json, HomeReport::StatusText];
            home.add_records(None);
            home.take(&mixed_day(day.seed));
        })
    });
}
