//! Measures first updates while one IP lookup service is blocked.
//!
//! Only some runs draw that service, so the median could hide a delay. The target therefore applies
//! to the slowest quarter of the runs.

use crate::bench::lookup_services::Reachable;
use crate::bench::page::{milliseconds, verdict};
use crate::bench::servers::InitialRecords;
use crate::bench::{BenchCase, BenchOutcome, BenchRecords, ROUND_TRIP, measure, runtime};
use std::path::Path;
use std::time::Duration;

const FIRST_UPDATE: BenchCase = BenchCase {
    title: "first update",
    start: InitialRecords::Stale,
    records: BenchRecords::One,
    floor: 5,
};

/// The number of runs with the block, and without it.
const RUNS: usize = 48;

/// The target for the slowest quarter, as a multiple of the median without a block.
const LIMIT: f64 = 1.05;

/// Measures the program, and returns the figures as Markdown.
pub(super) fn section(program: &Path) -> Result<String, String> {
    let usual = first_updates(program, Reachable::All)?;
    let blocked = first_updates(program, Reachable::AllButOne)?;

    let limit = usual.wall().median.mul_f64(LIMIT);
    let is_met = mean_of_slowest_quarter(&blocked) <= limit;
    Ok(format!(
        "### First updates with one service blocked, {RUNS} runs each\n\n\
         | port 853 | median | mean of the slowest quarter |\n\
         |---|--:|--:|\n\
         | open | {} |\n\
         | closed | {} |\n\n\
         The target for the slowest quarter with a closed port is {}: {}.",
        cells(&usual),
        cells(&blocked),
        milliseconds(limit),
        verdict(is_met)
    ))
}

fn first_updates(program: &Path, reachable: Reachable) -> Result<BenchOutcome, String> {
    let measurement = measure(program, ROUND_TRIP, reachable, &[FIRST_UPDATE], RUNS);
    Ok(runtime()?.block_on(measurement)?.remove(0))
}

fn cells(outcome: &BenchOutcome) -> String {
    [outcome.wall().median, mean_of_slowest_quarter(outcome)].map(milliseconds).join(" | ")
}

fn mean_of_slowest_quarter(outcome: &BenchOutcome) -> Duration {
    let mut times: Vec<Duration> = outcome.runs.iter().map(|run| run.wall).collect();
    times.sort_unstable();

    let slowest = &times[times.len() * 3 / 4..];
    let count = u32::try_from(slowest.len()).expect("there are few runs");
    slowest.iter().sum::<Duration>() / count
}
