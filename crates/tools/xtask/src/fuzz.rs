//! `cargo xtask fuzz [SECONDS]`: runs every target in `fuzz/` for this long, on the stable
//! toolchain.
//!
//! libFuzzer needs to know which branches were taken. `cargo fuzz` requires a nightly compiler for
//! this and for the address sanitizer. The sanitizer is not needed, because this program has no
//! unsafe code. Inputs that cause a failure are saved in `fuzz/artifacts`.
//!
//! Building the program with coverage takes longer than all other tests together. `cargo test`
//! therefore only repeats the inputs in `fuzz/seeds`, and changed copies of them.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

/// The compiler flags of cargo-fuzz, without those of the sanitizer.
const COVERAGE: &[&str] = &[
    "--cfg=fuzzing",
    "-Cpasses=sancov-module",
    "-Cllvm-args=-sanitizer-coverage-level=4",
    "-Cllvm-args=-sanitizer-coverage-inline-8bit-counters",
    "-Cllvm-args=-sanitizer-coverage-pc-table",
    "-Cllvm-args=-sanitizer-coverage-trace-compares",
    "-Ccodegen-units=1",
];

/// The built fuzz targets.
struct FuzzTargets {
    /// The folder `fuzz`.
    folder: PathBuf,
    /// The folder with the programs.
    programs: PathBuf,
    names: Vec<String>,
}

impl FuzzTargets {
    fn build() -> Result<Self, String> {
        let folder = PathBuf::from(env!("CARGO_MANIFEST_DIR")).join("../../../fuzz");
        let host = host()?;
        let build = Command::new("cargo")
            // With an explicit `--target`, cargo does not apply the flags to build scripts.
            .args(["build", "--quiet", "--bins", "--target", &host])
            .env("RUSTFLAGS", COVERAGE.join(" "))
            .current_dir(&folder)
            .status();
        if !build.is_ok_and(|status| status.success()) {
            return Err("the fuzz targets do not build".to_owned());
        }
        let names = target_names(&folder)?;
        Ok(Self { programs: folder.join(format!("target/{host}/debug")), names, folder })
    }
}

/// Runs all targets. The error names those that failed.
pub(crate) fn run(seconds: u32) -> Result<(), String> {
    let targets = FuzzTargets::build()?;
    let workers = std::thread::available_parallelism().map_or(1, usize::from);
    let run_some = |worker: usize| -> Result<Vec<&str>, String> {
        let mut failed = Vec::new();
        for target in targets.names.iter().skip(worker).step_by(workers) {
            if !run_target(&targets, target, seconds)? {
                failed.push(target.as_str());
            }
        }
        Ok(failed)
    };
    let results: Result<Vec<Vec<&str>>, String> = std::thread::scope(|scope| {
        let run_some = &run_some;
        let threads: Vec<_> =
            (0..workers).map(|worker| scope.spawn(move || run_some(worker))).collect();
        threads.into_iter().map(|thread| thread.join().expect("no worker panics")).collect()
    });
    let failed = results?.concat();
    if failed.is_empty() {
        Ok(())
    } else {
        Err(format!("failed fuzz targets: {}", failed.join(", ")))
    }
}

/// Runs one target and prints a summary. Returns whether it found nothing.
fn run_target(targets: &FuzzTargets, target: &str, seconds: u32) -> Result<bool, String> {
    let artifacts = format!("artifacts/{target}/");
    let corpus = format!("target/corpus/{target}");
    for folder in [&artifacts, &corpus] {
        fs::create_dir_all(targets.folder.join(folder))
            .map_err(|error| format!("{folder}: {error}"))?;
    }

    let output = Command::new(targets.programs.join(target))
        // libFuzzer writes new inputs to the first folder, which git ignores. It only reads the
        // seeds.
        .args([corpus, format!("seeds/{target}"), format!("-artifact_prefix={artifacts}")])
        .arg(format!("-max_total_time={seconds}"))
        .args(["-max_len=8192", "-timeout=5"])
        .args(["-print_final_stats=1", "-rss_limit_mb=512", "-verbosity=0"])
        .current_dir(&targets.folder)
        .stdin(Stdio::null())
        .output()
        .map_err(|error| format!("{target}: {error}"))?;
    let log = String::from_utf8_lossy(&output.stderr);
    let stat = |name: &str| {
        let line = log.lines().find_map(|line| line.strip_prefix(&format!("stat::{name}:")));
        line.map_or("?", str::trim).to_owned()
    };
    let (runs, new) = (stat("number_of_executed_units"), stat("new_units_added"));
    println!("{target}: {runs} executions, {new} new inputs");
    if !output.status.success() {
        println!("{log}");
    }
    Ok(output.status.success())
}

/// The names of the targets, sorted.
fn target_names(folder: &Path) -> Result<Vec<String>, String> {
    let entries = fs::read_dir(folder.join("fuzz_targets")).map_err(|error| error.to_string())?;
    let mut names: Vec<String> = entries
        .flatten()
        .filter_map(|entry| Some(entry.path().file_stem()?.to_str()?.to_owned()))
        .collect();
    names.sort();
    Ok(names)
}

/// The target triple of this machine.
fn host() -> Result<String, String> {
    let output = Command::new("rustc").arg("-vV").output().map_err(|error| error.to_string())?;
    let output_text = String::from_utf8_lossy(&output.stdout).into_owned();
    let host = output_text.lines().find_map(|line| line.strip_prefix("host: "));
    host.map(str::to_owned).ok_or_else(|| "rustc does not show its host".to_owned())
}
