//! Runs the days of a suite, as the daemon and from cron, and fails if one breaks a promise.

use super::clock::{SECOND, Time};
use super::home::SimulatedHome;
use super::home::config::HomeConfig;
use super::labs::{DayLabs, new_lab};
use super::program::{Operation, TestedProgram};
use super::referee::Referee;
use super::seeds;
use super::timeline::{DayOutcome, Promise};
use super::transcript::write_transcript;
use dynflare_core::pacing::random::Random;
use dynflare_testkit::lab::{LabHost, NetworkLab};
use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::thread;

pub(super) struct Day<'a> {
    pub(super) program: &'a TestedProgram,
    pub(super) lab: &'a NetworkLab,
    pub(super) seed: u64,
    pub(super) operation: Operation,
    /// For the transcript.
    pub(super) name: String,
}

impl Day<'_> {
    /// Runs a script in a new home. A panic becomes a breach, so that the other days continue.
    pub(super) fn run<R: Referee>(
        &self,
        config: HomeConfig,
        referee: R,
        script: impl FnOnce(&mut SimulatedHome<R>) + Send,
    ) -> DayOutcome {
        self.lab.enter(LabHost::HOME, || {
            let mut home = SimulatedHome::new(self, config, referee);
            let result = catch_unwind(AssertUnwindSafe(|| script(&mut home)));

            let name = format!("{}-{:?}", self.name, self.operation);
            write_transcript(&name, &home.servers, &home.jobs);

            let mut outcome = home.referee.finish();
            outcome.note_panic(home.now, result);
            outcome
        })
    }
}

/// Runs the day of each seed in both ways.
#[expect(clippy::print_stdout, reason = "the numbers are compared between versions")]
pub(super) fn run_seeds(suite: &str, seeds: Range<u64>, run: impl Fn(&Day) -> DayOutcome + Sync) {
    let Some(labs) = DayLabs::new() else { return };
    let Some(program) = &TestedProgram::new() else { return };

    let days: Vec<(u64, Operation)> =
        seeds.clone().flat_map(|seed| Operation::ALL.map(|operation| (seed, operation))).collect();
    let outcomes = labs.run_all(&days, |&(seed, operation), lab| {
        run(&Day { program, lab, seed, operation, name: format!("{suite}-{seed}") })
    });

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

/// Runs one day in each of these ways.
pub(super) fn run_scripted(operations: &[Operation], run: impl Fn(&Day) -> DayOutcome) {
    let Some(program) = &TestedProgram::new() else { return };
    let name = thread::current().name().unwrap_or_default().replace("::", "-");

    for &operation in operations {
        let Some(lab) = &new_lab() else { return };
        let day = Day { program, lab, seed: seeds().start, operation, name: name.clone() };
        run(&day).assert_kept(&format!("{operation:?}"));
    }
}

pub(super) fn pick<T: Clone>(items: &[T], random: &mut Random) -> T {
    items[usize::try_from(random.below(items.len() as u64)).expect("a short list")].clone()
}
