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
//!
//! `DYNFLARE_TEST_SEEDS=0..50` selects other days, and `DYNFLARE_TEST_PROGRAM` is the path of
//! another build to test. [`transcript`] compares two builds.
//!
//! [`families`], [`history`], [`incidents`], [`left_behind`], [`messages`] and [`wanted`] have
//! other days, with the same clock and servers.

mod accounts;
mod clock;
mod families;
mod history;
mod home;
mod incidents;
pub(crate) mod labs;
mod left_behind;
mod messages;
mod processes;
mod program;
mod providers;
mod referee;
mod reports;
mod script;
mod servers;
mod switched;
mod table;
mod timeline;
mod transcript;
mod wanted;

use clock::{SECOND, Time};
use dynflare_testkit::lab::NetworkLab;
use dynflare_testkit::length::length;
use home::Day;
use labs::DayLabs;
use program::{Operation, TestedProgram};
use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;
use timeline::{DayOutcome, Promise};

#[test]
fn the_program_keeps_its_promises_in_random_days() {
    run_random_days(|program, lab, seed, operation| Day { program, seed, operation }.run(lab));
}

/// Runs the day of each seed as the daemon and from cron, and fails if one breaks a promise.
fn run_random_days(run: impl Fn(&TestedProgram, &NetworkLab, u64, Operation) -> DayOutcome + Sync) {
    run_seeds(seeds(), run);
}

#[expect(clippy::print_stdout, reason = "the numbers are compared between versions")]
fn run_seeds(
    seeds: Range<u64>,
    run: impl Fn(&TestedProgram, &NetworkLab, u64, Operation) -> DayOutcome + Sync,
) {
    let Some(labs) = DayLabs::new() else { return };
    let Some(program) = &TestedProgram::new() else { return };

    let days: Vec<(u64, Operation)> =
        seeds.clone().flat_map(|seed| Operation::ALL.map(|operation| (seed, operation))).collect();
    let outcomes =
        labs.run_all(&days, |&(seed, operation), lab| run(program, lab, seed, operation));

    let mut failed_seeds = BTreeSet::new();
    for ((seed, operation), outcome) in &outcomes {
        for (promise, text) in &outcome.breaches {
            println!("seed {seed}, {operation:?}: {promise:?} is broken: {text}\n");
            failed_seeds.insert(seed);
        }
    }
    for operation in Operation::ALL {
        let own = outcomes.iter().filter(|((_, own), _)| *own == operation);
        let own: Vec<&DayOutcome> = own.map(|(_, outcome)| outcome).collect();
        println!("{operation:?}: {}", summary(&own));
    }

    let count = seeds.count();
    println!("{} of {count} seeds kept all promises", count - failed_seeds.len());
    assert!(count > 0 && failed_seeds.is_empty(), "these seeds have failed: {failed_seeds:?}");
}

#[expect(clippy::disallowed_methods, reason = "these variables are no settings of the program")]
pub(crate) fn variable(name: &str) -> Option<String> {
    std::env::var(name).ok()
}

fn seeds() -> Range<u64> {
    selected_seeds().unwrap_or(length(0..2, 0..50))
}

/// The range in `DYNFLARE_TEST_SEEDS`, if that is set.
pub(crate) fn selected_seeds() -> Option<Range<u64>> {
    let text = variable("DYNFLARE_TEST_SEEDS")?;
    let parse = || {
        let (start, end) = text.split_once("..")?;
        Some(start.parse().ok()?..end.parse().ok()?)
    };
    Some(parse().expect("DYNFLARE_TEST_SEEDS is a range, such as 0..50"))
}

fn summary(outcomes: &[&DayOutcome]) -> String {
    let good = outcomes.iter().filter(|outcome| outcome.breaches.is_empty()).count();
    let mut broken: BTreeMap<Promise, usize> = BTreeMap::new();
    for (promise, _) in outcomes.iter().flat_map(|outcome| &outcome.breaches) {
        *broken.entry(*promise).or_default() += 1;
    }

    let count = outcomes.len();
    let days = format!("{good} of {count} days kept all promises; days that broke one: {broken:?}");

    let delays: Vec<Time> =
        outcomes.iter().flat_map(|outcome| &outcome.outage_delays).copied().collect();
    let Some(longest) = delays.iter().max() else { return days };
    let mean = delays.iter().sum::<Time>() / delays.len() as u64;
    format!(
        "{days}\n  after an outage, {} names followed in {} s on average, and in {} s at most",
        delays.len(),
        mean / SECOND,
        longest / SECOND
    )
}
