//! Compares the CPU time of a single run, and the size of the program, with the previous release.
//!
//! A fixed target for CPU time would only fit one processor. Here, both programs take turns on the
//! same machine, so that its speed and its load affect them equally.

use crate::bench::child::DurationStats;
use crate::bench::lookup_services::Reachable;
use crate::bench::page::{fine, verdict};
use crate::bench::servers::BenchServers;
use crate::bench::{BenchCase, LOCAL_CASES, LOCAL_RUNS, runtime, size};
use std::path::Path;
use std::time::Duration;

/// By how many percent a figure may exceed that of the previous release.
const TOLERANCE: u32 = 10;

/// Measures both programs, and returns the figures as Markdown.
pub(super) fn section(program: &Path, previous: &Path) -> Result<String, String> {
    let old_size = size(previous)?;
    let new_size = size(program)?;

    let runtime = runtime()?;
    let servers = runtime.block_on(BenchServers::new(Duration::ZERO, Reachable::All))?;
    let mut rows = Vec::new();
    for case in &LOCAL_CASES {
        let [old, new] = runtime.block_on(median_cpu_times(&servers, case, [previous, program]))?;
        let result = verdict(is_within_tolerance(old.as_micros(), new.as_micros()));
        rows.push(format!(
            "| CPU time, {} | {} | {} | {result} |",
            case.title,
            fine(old),
            fine(new)
        ));
    }

    let result = verdict(is_within_tolerance(old_size.into(), new_size.into()));
    rows.push(format!("| size in bytes | {old_size} | {new_size} | {result} |"));

    Ok(format!(
        "### Compared with the previous release, medians of {LOCAL_RUNS} runs\n\n\
         | what | previous release | this program | at most {TOLERANCE} % more |\n\
         |---|--:|--:|---|\n\
         {}",
        rows.join("\n")
    ))
}

async fn median_cpu_times(
    servers: &BenchServers,
    case: &BenchCase,
    programs: [&Path; 2],
) -> Result<[Duration; 2], String> {
    let mut times = [Vec::new(), Vec::new()];
    for _ in 0..LOCAL_RUNS {
        for (program, times) in programs.iter().zip(&mut times) {
            // Only cases with saved state can require a look at DNS.
            let run = servers.run(program, case, false).await;
            let (run, _) = run.map_err(|error| format!("{}: {error}", program.display()))?;
            times.push(run.cpu);
        }
    }
    Ok(times.map(|times| DurationStats::of(times.into_iter()).median))
}

fn is_within_tolerance(previous: u128, current: u128) -> bool {
    current * 100 <= previous * u128::from(100 + TOLERANCE)
}

#[cfg(test)]
mod tests {
    use super::is_within_tolerance;

    #[test]
    fn a_program_may_need_a_tenth_more_than_the_previous_release() {
        assert!(is_within_tolerance(22_000, 8_000));
        assert!(is_within_tolerance(22_000, 24_200));
        assert!(!is_within_tolerance(22_000, 24_201));
    }
}
