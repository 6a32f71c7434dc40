//! Simulates the daemon's scheduler for many days with random faults, and checks its invariants
//! after each step.
//!
//! A simulation only depends on its seed, which is part of the failure message.

mod laws;
mod walker;
mod world;

use walker::{Habit, Walker};

/// The number of days that each simulation covers.
const DAYS: u64 = 100;

/// Simulates every fifth seed, or all of them in a long run.
#[expect(clippy::disallowed_methods, reason = "a variable sets the length of the test")]
fn walk(habit: Habit, seeds: std::ops::Range<u64>) {
    let is_long_run = std::env::var("DYNFLARE_TEST_LONG").is_ok_and(|value| value == "true");
    for seed in seeds.step_by(if is_long_run { 1 } else { 5 }) {
        let walked = std::panic::catch_unwind(|| Walker::new(habit, seed).walk(DAYS));
        assert!(
            walked.is_ok(),
            "the simulation with seed {seed} and {habit:?} violates an invariant"
        );
    }
}

#[test]
#[ignore = "slow"]
fn keeps_all_invariants_for_calm_years() {
    walk(Habit::Calm, 0..485);
}

#[test]
#[ignore = "slow"]
fn keeps_all_invariants_for_further_calm_years() {
    walk(Habit::Calm, 485..970);
}

#[test]
#[ignore = "slow"]
fn keeps_all_invariants_for_years_with_the_default_intervals() {
    walk(Habit::Default, 0..25);
}

#[test]
#[ignore = "slow"]
fn keeps_all_invariants_for_months_with_faults_every_few_minutes() {
    walk(Habit::Wild, 0..5);
}
