//! Compares time and memory at one and ten times the size, up to the largest sizes that the program
//! must support. Both may grow ten times at most.

mod accounts;
mod inputs;
mod name_server;

use crate::bench::child::{self, RunEnd, RunMeasurement};
use crate::bench::page;
use accounts::BenchAccounts;
use dynflare_testkit::folder::Folder;
pub(crate) use name_server::confirm_for_parent;
use std::fmt::Write as _;
use std::path::{Path, PathBuf};
use std::time::Duration;

/// How often each run is measured.
const RUNS: usize = 3;

/// How much larger the second size is.
const FACTOR: u32 = 10;

/// How much more than [`FACTOR`] the costs may grow because of inaccurate measurements.
const TOLERANCE: f64 = 1.2;

/// What the titles of the cases with a name server contain.
const NAME_SERVER: &str = "RFC 2136";

/// Their maximum memory at the smaller size: the limit in the generated files for Kubernetes.
const NAME_SERVER_MEMORY: u64 = 64_000_000;

/// Something to measure at two sizes.
struct ScaleCase {
    /// The title of its row on the page, with the smaller size.
    title: &'static str,
    size: usize,
    measure: fn(&ScaleBench<'_>, usize) -> Result<RunMeasurement, String>,
}

const CASES: [ScaleCase; 13] = [
    ScaleCase {
        title: "Configuration check, 1,000 records",
        size: 1_000,
        measure: |bench, size| bench.check(&inputs::records(size)),
    },
    ScaleCase {
        title: "Configuration check, 100 KB with many accounts",
        size: 100_000,
        measure: |bench, size| bench.check(&inputs::accounts(size)),
    },
    ScaleCase {
        title: "First run, 100 zones",
        size: 100,
        measure: |bench, size| bench.update(&BenchAccounts::with_zones(size)?, RunHistory::None),
    },
    ScaleCase {
        title: "Repeated run, 100 zones",
        size: 100,
        measure: |bench, size| bench.update(&BenchAccounts::with_zones(size)?, RunHistory::OneRun),
    },
    ScaleCase {
        title: "First run, 1,000 records in one zone",
        size: 1_000,
        measure: |bench, size| bench.update(&BenchAccounts::with_records(size)?, RunHistory::None),
    },
    ScaleCase {
        title: "Repeated run, 1,000 records in one zone",
        size: 1_000,
        measure: |bench, size| {
            bench.update(&BenchAccounts::with_records(size)?, RunHistory::OneRun)
        },
    },
    ScaleCase {
        title: "First run, 1,000 names with RFC 2136",
        size: 1_000,
        measure: |bench, size| name_server::update(bench, size, RunHistory::None),
    },
    ScaleCase {
        title: "Address change, 1,000 names with RFC 2136",
        size: 1_000,
        measure: |bench, size| name_server::update(bench, size, RunHistory::OneRun),
    },
    ScaleCase {
        title: "Daemon with `confirm`, 1,000 names with RFC 2136",
        size: 1_000,
        measure: name_server::confirm,
    },
    ScaleCase {
        title: "`dynflare status`, 1,000 records",
        size: 1_000,
        measure: |bench, size| {
            inputs::save_state(&bench.state(), size)?;
            inputs::save_history(&bench.state(), size)?;
            bench.run(&inputs::records(size), &["status"], RunEnd::Exit)
        },
    },
    ScaleCase {
        title: "`dynflare history`, 5,000 events",
        size: 5_000,
        measure: |bench, size| {
            inputs::save_history(&bench.state(), size)?;
            bench.run(&inputs::records(1), &["history"], RunEnd::Exit)
        },
    },
    ScaleCase {
        title: "Import of 3,500 ddclient hosts",
        size: 3_500,
        measure: |bench, size| {
            let file = bench.write("ddclient.conf", &inputs::ddclient(size))?;
            child::run_apart(bench.program, &["import", &file], RunEnd::Exit)
        },
    },
    ScaleCase {
        title: "Start of `dynflare serve`, 1,000 accounts",
        size: 1_000,
        measure: |bench, size| bench.run(&inputs::server(size), &["serve"], RunEnd::Started),
    },
];

/// Whether runs have saved their state before the measurement.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum RunHistory {
    None,
    OneRun,
}

/// The program and a folder for its files.
struct ScaleBench<'a> {
    program: &'a Path,
    folder: Folder,
}

impl<'a> ScaleBench<'a> {
    fn new(program: &'a Path) -> Self {
        Self { program, folder: Folder::new() }
    }

    fn state(&self) -> PathBuf {
        self.folder.path().join("state")
    }

    fn write(&self, name: &str, text: &str) -> Result<String, String> {
        let path = self.folder.path().join(name);
        std::fs::write(&path, text).map_err(|error| format!("{}: {error}", path.display()))?;
        Ok(path.display().to_string())
    }

    /// Runs a command with this configuration and the saved state.
    fn run(&self, config: &str, command: &[&str], end: RunEnd) -> Result<RunMeasurement, String> {
        let config = self.write("dynflare.toml", config)?;
        let state = self.state().display().to_string();
        let options = ["--config", &config, "--state-dir", &state];
        child::run_apart(self.program, &[command, &options].concat(), end)
    }

    fn check(&self, config: &str) -> Result<RunMeasurement, String> {
        self.run(config, &["check"], RunEnd::Exit)
    }

    /// Updates all records of these accounts.
    fn update(
        &self,
        accounts: &BenchAccounts,
        history: RunHistory,
    ) -> Result<RunMeasurement, String> {
        let mut run = self.run(accounts.config(), &["update"], RunEnd::Exit)?;
        accounts.check_records()?;
        if history == RunHistory::OneRun {
            accounts.clear_logs();
            run = self.run(accounts.config(), &["update"], RunEnd::Exit)?;
            accounts.check_no_writes()?;
        }
        Ok(run)
    }
}

/// The median CPU time and the maximum memory.
#[derive(Clone, Copy)]
struct Cost {
    cpu: Duration,
    memory: u64,
}

impl Cost {
    fn text(self) -> String {
        let Self { cpu, memory } = self;
        let time = match cpu.as_secs_f64() {
            seconds if seconds < 1.0 => format!("{:.0} ms", seconds * 1e3),
            seconds => format!("{seconds:.1} s"),
        };
        format!("{time}, {} MB", memory.div_ceil(1_000_000))
    }

    /// Whether the costs have not grown more than the size.
    fn is_proportional_to(self, small: Self) -> bool {
        let limit = f64::from(FACTOR) * TOLERANCE;
        let small_memory = Duration::from_nanos(small.memory);
        self.cpu <= small.cpu.mul_f64(limit)
            && Duration::from_nanos(self.memory) <= small_memory.mul_f64(limit)
    }
}

/// The costs of a case at both sizes.
pub(super) struct Scaling {
    title: &'static str,
    small: Cost,
    large: Cost,
}

/// Measures the cases whose titles contain `filter` with this program.
pub(super) fn measure(program: &Path, filter: &str) -> Result<Vec<Scaling>, String> {
    let mut results = Vec::new();
    for case in CASES.iter().filter(|case| case.title.contains(filter)) {
        let small = cost(program, case, case.size)?;
        let large = cost(program, case, case.size * FACTOR as usize)?;
        let scaling = Scaling { title: case.title, small, large };
        // A failure of a later case does not hide the results.
        println!("{}", scaling.row());
        results.push(scaling);
    }
    if results.is_empty() {
        return Err(format!("no title contains `{filter}`"));
    }
    Ok(results)
}

fn cost(program: &Path, case: &ScaleCase, size: usize) -> Result<Cost, String> {
    let measure = || {
        // Each run starts without saved state.
        let bench = ScaleBench::new(program);
        (case.measure)(&bench, size)
            .map_err(|error| format!("{} (size {size}): {error}", case.title))
    };
    let runs = (0..RUNS).map(|_| measure()).collect::<Result<Vec<RunMeasurement>, String>>()?;
    let cpu = child::DurationStats::of(runs.iter().map(|run| run.cpu)).median;
    Ok(Cost { cpu, memory: runs.iter().map(|run| run.memory).max().unwrap_or_default() })
}

impl Scaling {
    fn meets_targets(&self) -> bool {
        let fits_limit =
            !self.title.contains(NAME_SERVER) || self.small.memory <= NAME_SERVER_MEMORY;
        fits_limit && self.large.is_proportional_to(self.small)
    }

    fn row(&self) -> String {
        format!(
            "| {} | {} | {} | {} |",
            self.title,
            self.small.text(),
            self.large.text(),
            page::verdict(self.meets_targets())
        )
    }
}

/// The results as Markdown.
pub(super) fn section(results: &[Scaling]) -> String {
    let mut text = String::from(
        "| what | CPU time and memory | at ten times the size | |\n|---|--:|--:|---|\n",
    );
    for scaling in results {
        writeln!(text, "{}", scaling.row()).expect("writing to a String");
    }
    text
}
