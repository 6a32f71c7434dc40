//! `cargo xtask bench`: measures the duration and the CPU time of a run with simulated network
//! latency, and the size of the program. Prints the figures, and writes the most important ones
//! into `docs/performance.md`.

mod blocked;
mod child;
mod cluster;
mod daemon;
mod dns;
mod home;
mod lab_home;
mod lookup_services;
mod minimal;
mod name_servers;
mod page;
mod previous_release;
mod probe;
mod reaction;
mod scale;
mod servers;
pub(crate) mod soak;
mod tasks;
mod traffic;

pub(crate) use child::measure_for_parent;
use child::{DurationStats, RunMeasurement};
use lookup_services::Reachable;
pub(crate) use scale::confirm_for_parent;
use servers::{BenchServers, InitialRecords};
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Duration;

/// The simulated round trip of the distant servers.
const ROUND_TRIP: Duration = Duration::from_millis(50);

/// The most API requests that a single run may send.
const REQUEST_LIMIT: usize = 16;

/// A case to measure.
struct BenchCase {
    title: &'static str,
    start: InitialRecords,
    records: BenchRecords,
    /// The number of round trips that the protocols require. A first run without a change needs
    /// three of them to look at DNS.
    floor: u32,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum BenchRecords {
    One,
    OneWithZoneId,
    Hundred,
}

/// All runs of one case.
struct BenchOutcome {
    title: &'static str,
    runs: Vec<RunMeasurement>,
    requests: usize,
    /// The most IP lookup services that a run has asked.
    lookups: usize,
    floor: Duration,
    limit: Duration,
}

const REMOTE_CASES: [BenchCase; 7] = [
    BenchCase {
        title: "one record, no change",
        start: InitialRecords::Correct,
        records: BenchRecords::One,
        floor: 7,
    },
    BenchCase {
        title: "one record, no change, repeated",
        start: InitialRecords::Known,
        records: BenchRecords::One,
        floor: 3,
    },
    BenchCase {
        title: "one record, change",
        start: InitialRecords::Stale,
        records: BenchRecords::One,
        floor: 5,
    },
    BenchCase {
        title: "one record, change, repeated",
        start: InitialRecords::KnownStale,
        records: BenchRecords::One,
        floor: 7,
    },
    BenchCase {
        title: "one record, `zone_id`, no change",
        start: InitialRecords::Correct,
        records: BenchRecords::OneWithZoneId,
        floor: 6,
    },
    BenchCase {
        title: "one record, `zone_id`, change",
        start: InitialRecords::Stale,
        records: BenchRecords::OneWithZoneId,
        floor: 4,
    },
    BenchCase {
        title: "100 records in 5 zones, all change",
        start: InitialRecords::Stale,
        records: BenchRecords::Hundred,
        floor: 5,
    },
];

/// How often each of the [`LOCAL_CASES`] is run.
const LOCAL_RUNS: usize = 100;

const LOCAL_CASES: [BenchCase; 2] = [
    BenchCase {
        title: "one record, no change",
        start: InitialRecords::Correct,
        records: BenchRecords::One,
        floor: 0,
    },
    BenchCase {
        title: "one record, change",
        start: InitialRecords::Stale,
        records: BenchRecords::One,
        floor: 0,
    },
];

/// Builds the program, measures it, prints the figures and writes the page. `previous` is the
/// program of the previous release.
pub(crate) fn run(previous: Option<&str>) -> Result<(), String> {
    let program = build(root()?)?;
    build_minimal_client()?;
    name_servers::run_in_lab(&["measure-runs", &program.display().to_string(), "update"])?;
    compare_in_lab(&program.display().to_string(), previous)?;
    home(&program)?;
    traffic(&program)
}

/// Measures single runs on the host of the lab, prints the figures and writes the page.
pub(crate) fn update_single_runs(program: &str) -> Result<(), String> {
    let program = Path::new(program);
    let (probe, remote, local) = measured(program)?;
    println!("{}", page::section(&probe, &remote, &local));
    println!("{}", minimal_section(&remote)?);
    println!("{}", blocked::section(program)?);
    page::update(&root()?.join("docs/performance.md"), &page::rows(&remote, &local, size(program)?))
}

/// Measures with an existing program what visitors see, and updates the page.
pub(crate) fn home(program: &Path) -> Result<(), String> {
    page::update(&root()?.join("docs/performance.md"), &[home::measure(program)?])
}

/// Measures how much traffic an existing program causes, and updates the page.
pub(crate) fn traffic(program: &Path) -> Result<(), String> {
    page::update(&root()?.join("docs/performance.md"), &traffic::measure(program)?)
}

/// Measures an existing program and prints the figures.
pub(crate) fn run_on(program: &str, previous: Option<&str>) -> Result<(), String> {
    build_minimal_client()?;
    name_servers::run_in_lab(&["measure-runs", program])?;
    compare_in_lab(program, previous)
}

fn compare_in_lab(program: &str, previous: Option<&str>) -> Result<(), String> {
    let Some(previous) = previous else {
        println!("\nTo check the CPU time and the size, add `--previous` with the last release.");
        return Ok(());
    };
    name_servers::run_in_lab(&["compare-runs", program, previous])
}

/// Compares a program with the previous release on the host of the lab, and prints the figures.
pub(crate) fn print_comparison(program: &str, previous: &str) -> Result<(), String> {
    println!("\n{}", previous_release::section(Path::new(program), Path::new(previous))?);
    Ok(())
}

/// Measures single runs on the host of the lab, and prints the figures.
pub(crate) fn print_single_runs(program: &str) -> Result<(), String> {
    let (probe, remote, local) = measured(Path::new(program))?;
    println!("{}", page::section(&probe, &remote, &local));
    println!("{}", minimal_section(&remote)?);
    println!("{}", blocked::section(Path::new(program))?);
    Ok(())
}

/// Compares the minimal client with the full program's first update.
fn minimal_section(remote: &[BenchOutcome]) -> Result<String, String> {
    let is_first_update =
        |case: &BenchCase| case.start == InitialRecords::Stale && case.records == BenchRecords::One;
    let position = REMOTE_CASES.iter().position(is_first_update).expect("there is such a case");

    let client = root()?.join("target/minimal/dynflare-minimal");
    Ok(minimal::section(&client, remote[position].wall().median)? + "\n")
}

/// Measures the tasks, the reports and the web UI of an existing program, and prints the figures.
pub(crate) fn tasks(program: &str, options: &[&str]) -> Result<(), String> {
    name_servers::run_behind_upnp_router(&[&["measure-tasks", program], options].concat())
}

/// The same on the host of the lab. The options are the round trip in milliseconds, and the numbers
/// of hostnames.
pub(crate) fn print_tasks(program: &str, options: &[&str]) -> Result<(), String> {
    let parse = |text: &&str| text.parse().map_err(|_| format!("`{text}` is not a number"));
    let numbers: Vec<u32> = options.iter().map(parse).collect::<Result<_, _>>()?;
    let (round_trip, sizes) = match numbers.split_first() {
        Some((milliseconds, sizes)) => (Duration::from_millis((*milliseconds).into()), sizes),
        None => (ROUND_TRIP, &[][..]),
    };

    println!("Measured on {}.", page::machine());
    for hostnames in if sizes.is_empty() { &tasks::SIZES } else { sizes } {
        println!("\n{}", tasks::section(Path::new(program), *hostnames, round_trip)?);
    }
    Ok(())
}

/// Measures with an existing program how soon DNS follows an address change, and updates the page.
pub(crate) fn react(program: &str) -> Result<(), String> {
    let reactions = reaction::measure(Path::new(program))?;
    println!("Measured on {}.\n\n{}", page::machine(), reaction::section(&reactions));
    page::update(&root()?.join("docs/performance.md"), &reaction::rows(&reactions))
}

/// Measures with an existing program how time and memory grow with the size, and prints the
/// figures.
pub(crate) fn scale(program: &str, filter: &str) -> Result<(), String> {
    let results = scale::measure(Path::new(program), filter)?;
    println!("Measured on {}.\n\n{}", page::machine(), scale::section(&results));
    Ok(())
}

/// Compares the name server with others, and prints the figures.
pub(crate) fn dns() -> Result<(), String> {
    let mut measurements = dns::measure()?;
    println!("Measured on {}.\n\n{}", page::machine(), dns::section(&mut measurements));
    Ok(())
}

/// Measures with an existing program how many updates instances with a shared database process.
/// Only prints the figures, because they mainly depend on PowerDNS and on the disk of the database.
pub(crate) fn cluster(program: &str) -> Result<(), String> {
    let guide = root()?.join("docs/reference/several-servers.md");
    let guide =
        std::fs::read_to_string(&guide).map_err(|error| format!("{}: {error}", guide.display()))?;
    let rates = cluster::measure(Path::new(program), &guide)?;
    println!("Measured on {}.\n\n{}", page::machine(), cluster::section(&rates));
    Ok(())
}

/// Measures the costs of an existing program in long-term operation. Only prints the figures,
/// because a measurement takes a quarter of an hour on an idle machine.
pub(crate) fn soak(program: &str, rounds: u32) -> Result<(), String> {
    println!("{}", soak::measure(Path::new(program), rounds)?);
    Ok(())
}

fn size(program: &Path) -> Result<u64, String> {
    let metadata = std::fs::metadata(program);
    Ok(metadata.map_err(|error| format!("{}: {error}", program.display()))?.len())
}

fn root() -> Result<&'static Path, String> {
    Path::new(env!("CARGO_MANIFEST_DIR"))
        .ancestors()
        .nth(3)
        .ok_or_else(|| "cannot find the root of the repository".to_owned())
}

/// Measures the servers alone, runs with distant servers, and runs with servers on this machine.
fn measured(
    program: &Path,
) -> Result<(probe::Probe, Vec<BenchOutcome>, Vec<BenchOutcome>), String> {
    let probe = runtime()?.block_on(Box::pin(probe::measure(ROUND_TRIP)))?;
    let remote =
        runtime()?.block_on(measure(program, ROUND_TRIP, Reachable::All, &REMOTE_CASES, 25))?;
    let local = runtime()?.block_on(measure(
        program,
        Duration::ZERO,
        Reachable::All,
        &LOCAL_CASES,
        LOCAL_RUNS,
    ))?;
    Ok((probe, remote, local))
}

/// Each part of a measurement has its own runtime, whose end frees port 53.
fn runtime() -> Result<tokio::runtime::Runtime, String> {
    tokio::runtime::Runtime::new().map_err(|error| format!("cannot start: {error}"))
}

/// Builds the program with the release profile.
fn build(root: &Path) -> Result<PathBuf, String> {
    build_package(root, "dynflare", "release")?;
    Ok(root.join("target/release/dynflare"))
}

fn build_minimal_client() -> Result<(), String> {
    build_package(root()?, "dynflare-minimal", "minimal")
}

fn build_package(root: &Path, package: &str, profile: &str) -> Result<(), String> {
    let mut command = Command::new(option_env!("CARGO").unwrap_or("cargo"));
    command.current_dir(root).args(["build", "--package", package, "--profile", profile]);

    let status = command.args(["--target-dir", "target"]).status();
    if !status.map_err(|error| format!("cannot run cargo: {error}"))?.success() {
        return Err(format!("cannot build {package}"));
    }
    Ok(())
}

/// Runs every case `count` times. The cases alternate, and each starts with one additional run as a
/// warm-up.
async fn measure(
    program: &Path,
    away: Duration,
    reachable: Reachable,
    cases: &[BenchCase],
    count: usize,
) -> Result<Vec<BenchOutcome>, String> {
    let servers = BenchServers::new(away, reachable).await?;
    let looks_at_dns = servers.check_name_servers(program).await?;
    if !looks_at_dns {
        println!("The program does not compare records with DNS.");
    }

    let mut outcomes: Vec<BenchOutcome> = cases.iter().map(|case| outcome(case, away)).collect();
    for round in 0..=count {
        for (case, outcome) in cases.iter().zip(&mut outcomes) {
            let (run, requests) = servers
                .run(program, case, looks_at_dns)
                .await
                .map_err(|error| format!("{}: {error}", case.title))?;
            if round > 0 {
                outcome.runs.push(run);
                outcome.requests = outcome.requests.max(requests);
                outcome.lookups = outcome.lookups.max(servers.sources.lookups());
            }
        }
    }
    Ok(outcomes)
}

fn outcome(case: &BenchCase, away: Duration) -> BenchOutcome {
    let floor = away * case.floor;
    // Leaves time for the program's own work, but not for that and another round trip.
    let limit = match case.records {
        BenchRecords::One | BenchRecords::OneWithZoneId => floor + away,
        BenchRecords::Hundred => floor + away.mul_f64(1.5),
    };
    BenchOutcome { title: case.title, runs: Vec::new(), requests: 0, lookups: 0, floor, limit }
}

impl BenchOutcome {
    fn wall(&self) -> DurationStats {
        DurationStats::of(self.runs.iter().map(|run| run.wall))
    }

    fn cpu(&self) -> DurationStats {
        DurationStats::of(self.runs.iter().map(|run| run.cpu))
    }
}
