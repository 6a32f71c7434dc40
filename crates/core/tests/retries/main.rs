//! Simulates the retries of the daemon, which gives the scheduler the wait of each failure.
//! `tests/walk` covers the scheduler's own delays, for callers that give none.
//!
//! A simulation only depends on its seed, which is part of the failure message.

mod daemon;
mod promises;
mod records;

use daemon::SimulatedDaemon;
use dynflare_core::failure::suspension::waits::RefusalKind;
use dynflare_core::fault::FaultClass;
use dynflare_core::pacing::random::Random;
use dynflare_core::scheduler::RegularSchedule;
use records::{READABLE, RECORDS, Reply, WRITE_ONLY};
use std::time::Duration;

/// Times are in milliseconds since the start of the daemon.
const SECOND: u64 = 1_000;
const MINUTE: u64 = 60 * SECOND;
const HOUR: u64 = 60 * MINUTE;
const DAY: u64 = 24 * HOUR;

const DEFAULT_SCHEDULE: RegularSchedule = RegularSchedule::Every(Duration::from_secs(300));

fn pick<T: Copy>(random: &mut Random, choices: &[T]) -> T {
    choices[usize::try_from(random.below(choices.len() as u64)).expect("an index")]
}

fn random_reply(random: &mut Random) -> Reply {
    let replies = [
        Reply::Success,
        Reply::Success,
        Reply::Success,
        Reply::Error(FaultClass::Unavailable),
        Reply::Error(FaultClass::Unexpected),
        Reply::Refusal(RefusalKind::Unexplained),
        Reply::Refusal(RefusalKind::Explained),
        Reply::Refusal(RefusalKind::Final),
        Reply::RetryAfter { seconds: 1 + random.below(60) },
        Reply::RetryAfter { seconds: 1 + random.below(7_200) },
    ];
    pick(random, &replies)
}

/// Runs the daemon for three days with random faults, and then without any.
fn simulate(seed: u64) {
    let mut random = Random::new(seed);
    // Without regular checks, only the scheduler's retries can keep the promises.
    let has_checks = seed.is_multiple_of(2);
    let schedule = || if has_checks { DEFAULT_SCHEDULE } else { RegularSchedule::EventsOnly };
    let mut daemon = SimulatedDaemon::new(schedule(), seed);
    daemon.has_slow_providers = true;

    while daemon.time < 3 * DAY {
        match random.below(10) {
            0 => daemon.kick(),
            1 => daemon.reload(schedule()),
            2 | 3 => daemon.change_address(),
            4 => daemon.offline_until = daemon.time + random.below(10 * MINUTE),
            _ => {
                let index = pick(&mut random, &[0, 1, 2, 3]);
                daemon.records.replies[index] = random_reply(&mut random);
            }
        }
        let longest_pause = pick(&mut random, &[5 * SECOND, 10 * MINUTE, 2 * HOUR]);
        daemon.run_for(random.below(longest_pause));
    }

    // A final refusal needs the reload. The longest wait that a provider names is two hours.
    daemon.records.replies.fill(Reply::Success);
    daemon.run_for(2 * MINUTE);
    daemon.reload(schedule());
    daemon.run_for(3 * HOUR);
    assert_eq!(daemon.records.published, [Some(daemon.address); RECORDS]);
}

#[test]
fn keeps_all_promises_on_days_with_random_faults() {
    for seed in 0..40 {
        let simulated = std::panic::catch_unwind(|| simulate(seed));
        assert!(simulated.is_ok(), "the simulation with seed {seed} breaks a promise");
    }
}

/// A daemon after a day on which a record that had worked always got this reply.
fn after_a_day_of(reply: Reply, index: usize, schedule: RegularSchedule) -> SimulatedDaemon {
    let mut daemon = SimulatedDaemon::new(schedule, 1);
    // The minimum interval after the first update ends.
    daemon.run_for(HOUR);

    daemon.records.replies[index] = reply;
    daemon.records.requests[index].clear();
    daemon.rounds = 0;
    daemon.change_address();
    daemon.run_for(DAY);
    daemon
}

#[test]
fn the_waits_after_a_refusal_double_up_to_an_hour() {
    for index in [READABLE, WRITE_ONLY] {
        let refusal = Reply::Refusal(RefusalKind::Unexplained);
        let daemon = after_a_day_of(refusal, index, DEFAULT_SCHEDULE);

        let requests = &daemon.records.requests[index];
        let minutes = requests.windows(2).map(|pair| (pair[1] - pair[0] + 30 * SECOND) / MINUTE);
        let minutes: Vec<u64> = minutes.collect();
        assert_eq!(minutes[..5], [2, 2, 4, 8, 16], "record {index}");
        assert!((32..=34).contains(&minutes[5]), "record {index}: {minutes:?}");
        assert_eq!(minutes[6..], [60; 22], "record {index}");
    }
}

#[test]
fn a_final_refusal_causes_no_further_round() {
    let refusal = Reply::Refusal(RefusalKind::Final);
    let daemon = after_a_day_of(refusal, WRITE_ONLY, RegularSchedule::EventsOnly);
    assert_eq!(daemon.rounds, 1);
}

#[test]
fn an_outage_or_a_recurring_brief_wait_causes_a_round_every_few_minutes() {
    for reply in [Reply::Error(FaultClass::Unavailable), Reply::RetryAfter { seconds: 1 }] {
        for index in [READABLE, WRITE_ONLY] {
            let rounds = after_a_day_of(reply, index, RegularSchedule::EventsOnly).rounds;
            // The delays are evenly distributed up to five minutes, which gives about 576.
            assert!((500..700).contains(&rounds), "{reply:?} for record {index}: {rounds}");
        }
    }
}
