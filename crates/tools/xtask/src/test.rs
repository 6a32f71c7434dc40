//! `cargo xtask test`: installs what the tests need and runs all tests and checks. Needs only
//! Debian and Rust.
//!
//! If something cannot be installed (no root, no apt), the tests that need it are listed and
//! skipped. With `CI=true`, this is a failure. The output ends with the reasons of all failures,
//! because CI may only show its end.

#[path = "../../testkit/src/requirements/debian.rs"]
#[expect(unreachable_pub, reason = "the testkit exports the same file")]
mod debian;
mod downloads;
mod failures;
mod slowest;

use crate::command::is_installed;
use crate::cross::without_package_variables;
use crate::files::root;
use debian::{FILES, PROGRAMS};
use std::io::{BufRead, BufReader};
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::sync::mpsc::{self, RecvTimeoutError};
use std::time::{Duration, Instant};

/// One step of the tests: its name and the arguments of cargo.
type Step = (&'static str, &'static [&'static str]);

/// Steps that need only cargo.
const CHECKS: &[Step] = &[
    ("format", &["fmt", "--all", "--check"]),
    ("lints", &["clippy", "--workspace", "--all-targets", "--", "-Dwarnings"]),
    // With the workspace and a test, the dependencies have the same features as in the step before,
    // and are not checked again.
    (
        "lints without features",
        &[
            "clippy",
            "--workspace",
            "--exclude=devtools",
            "--no-default-features",
            "--bin=dynflare",
            "--test=skipped",
            "--",
            "-Dwarnings",
        ],
    ),
];

/// The arguments of `cargo-deny`. The graphs of duplicate dependencies would fill thousands of
/// lines.
const DENY: &[&str] =
    &["--workspace", "check", "--hide-inclusion-graph", "bans", "licenses", "sources"];

/// Runs a command that installs packages, and keeps their services stopped and disabled.
const WITHOUT_SERVICES: &str = include_str!("test/without-services.sh");

/// Gives the lints the macros and build scripts that were compiled for the tests. The lints cannot
/// use the other libraries, but links to them need no space.
const SHARE_MACROS: &str = "mkdir -p lints/debug/deps
    cp -a debug/build debug/.fingerprint lints/debug
    ln debug/deps/*.so debug/deps/*.rlib debug/deps/*.rmeta lints/debug/deps";

/// The packages that can replace a part of the C compiler.
const BUILD_PACKAGES: [&str; 2] = ["binutils", "g++"];

/// Most tests wait for servers, so more of them run at once than there are processors.
const TEST_THREADS: usize = 6;

/// The tests that a quick run leaves out although they need no installed program, because they are
/// slow.
const LONG_TESTS: &[&str] = &[
    // Very large inputs
    "cli::limits::",
    "tests::large::",
    "the_time_grows_only_linearly",
    // Simulations
    "tasks::random::",
    "keeps_all_invariants_for",
    "homes::month::",
    // Further builds
    "install::",
];

/// Installs what the tests need; the error names what could not be installed.
pub(crate) fn install() -> Result<(), String> {
    let missing = install_all();
    if missing.is_empty() { Ok(()) } else { Err(missing.join("\n")) }
}

/// Returns what is still missing.
fn install_all() -> Vec<String> {
    [install_packages(|_| true), downloads::download_all()].concat()
}

/// Runs everything; the error names what failed.
pub(crate) fn run() -> Result<(), String> {
    let mut report = Report::default();

    // Installing and downloading mostly wait, so the build runs at the same time. Its compiler must
    // not be replaced.
    report.time("compiler", || install_packages(|package| BUILD_PACKAGES.contains(&package)));
    let installation = std::thread::spawn(install_all);
    report.build();

    // The lints use the time in which the other steps wait.
    let checks = std::thread::spawn(run_checks_in_background);
    let missing =
        report.time("packages and downloads", || installation.join().expect("it does not panic"));

    if is_installed("podman") {
        report.check(
            "small program",
            build_command("tests/install/small-program.sh").arg(target_folder()),
        );
    }
    if downloads::cargo_deny().exists() {
        report.check("dependencies", Command::new(downloads::cargo_deny()).args(DENY));
    }

    report.run_tests(if in_ci() { "complete" } else { "" }, &[]);
    for (name, output) in
        report.time("rest of the lints", || checks.join().expect("they do not panic"))
    {
        report.note_failure(name, &output);
    }

    report.print();
    for part in &missing {
        println!("not run: {part}");
    }
    if in_ci() && !missing.is_empty() {
        report.failed.push("set-up (with CI=true, every part must run)");
    }
    report.result()
}

/// Runs the checks with the lowest priority, and returns the output of the failed ones. They have
/// their own folder, because some tests run cargo, which would wait for their lock.
fn run_checks_in_background() -> Vec<(&'static str, String)> {
    let folder = target_folder().join("lints");
    if !folder.exists() {
        // If this fails, cargo compiles what is missing.
        let mut share = Command::new("sh");
        share.args(["-ec", SHARE_MACROS]).current_dir(target_folder()).status().ok();
    }

    let mut failures = Vec::new();
    for (name, arguments) in CHECKS {
        let mut cargo = build_command("nice");
        cargo.args(["-n", "19", "cargo", "--quiet"]).args(*arguments);
        if let Err(output) = show_output(cargo.env("CARGO_TARGET_DIR", &folder), |_| {}) {
            failures.push((*name, output));
        }
    }
    failures
}

/// A command that compiles, in the repository. Huge pages make the compiler faster.
fn build_command(program: &str) -> Command {
    let mut command = without_package_variables(Command::new(program));
    command.current_dir(root()).env("MALLOC_CONF", "thp:always,metadata_thp:always");

    // Preparing for later changes makes a first build slower. Switching to it would build
    // everything again.
    if !has_incremental_build() {
        command.env("CARGO_INCREMENTAL", "0");
    }
    command
}

/// Whether a developer has built the project with cargo's defaults.
fn has_incremental_build() -> bool {
    let mut crates = std::fs::read_dir(target_folder().join("debug/incremental"))
        .into_iter()
        .flatten()
        .flatten();
    crates.any(|entry| entry.file_name().to_string_lossy().starts_with("dynflare"))
}

/// The folder that contains `debug/xtask`.
fn target_folder() -> PathBuf {
    let program = PathBuf::from(std::env::args_os().next().unwrap_or_default());
    let folder = program.ancestors().nth(2).and_then(|folder| folder.canonicalize().ok());
    folder.unwrap_or_else(|| root().join("target"))
}

/// Runs the checks and tests that need only Rust; the error names what failed.
pub(crate) fn run_quick() -> Result<(), String> {
    let mut report = Report::default();
    report.run(CHECKS);
    report.run_tests("quick", LONG_TESTS);

    report.print();
    println!("not run: {}", LONG_TESTS.join(" "));
    report.result()
}

/// The completed steps with their durations, and the failed ones.
#[derive(Default)]
struct Report {
    times: Vec<(&'static str, Duration)>,
    failed: Vec<&'static str>,
    /// The important part of the output of each failed step.
    reasons: Vec<String>,
    test_times: slowest::TestTimes,
}

impl Report {
    fn time<T>(&mut self, name: &'static str, work: impl FnOnce() -> T) -> T {
        let start = Instant::now();
        let result = work();
        self.times.push((name, start.elapsed()));
        result
    }

    fn check(&mut self, name: &'static str, command: &mut Command) {
        let start = Instant::now();
        let result = show_output(command, |line| self.test_times.note(line, start.elapsed()));
        self.times.push((name, start.elapsed()));

        if let Err(output) = result {
            self.note_failure(name, &output);
        }
    }

    fn note_failure(&mut self, name: &'static str, output: &str) {
        self.failed.push(name);
        self.reasons.push(format!("== failed: {name}\n{}", failures::summary(output)));
    }

    fn run(&mut self, steps: &[Step]) {
        for (name, arguments) in steps {
            println!("== {name}: cargo {}", arguments.join(" "));
            self.check(name, build_command("cargo").args(*arguments));
        }
    }

    fn build(&mut self) {
        let mut cargo = build_command("cargo");
        cargo.args(["test", "--workspace", "--no-run"]);
        cargo.env("RUSTC_WRAPPER", root().join("crates/tools/xtask/src/test/fixed-address.sh"));

        println!("== build: cargo test --workspace --no-run");
        self.check("build", &mut cargo);
    }

    /// `crates/tools/testkit/src/skipped.rs` describes the levels.
    fn run_tests(&mut self, level: &str, left_out: &[&str]) {
        let mut cargo = build_command("cargo");
        cargo.args([
            "test",
            "--workspace",
            "--no-fail-fast",
            "--",
            &format!("--test-threads={TEST_THREADS}"),
        ]);
        cargo.args(left_out.iter().flat_map(|name| ["--skip", name]));

        println!("== tests: cargo test --workspace");
        self.check("tests", cargo.env("TEST_LEVEL", level));
    }

    fn print(&self) {
        println!("== slowest tests");
        for (time, name) in self.test_times.slowest(TEST_THREADS) {
            println!("{:5} s  {name}", time.as_secs());
        }

        println!("== time");
        for (name, time) in &self.times {
            println!("{:5} s  {name}", time.as_secs());
        }
    }

    /// Prints the reasons of all failures; the error names the failed steps.
    fn result(&self) -> Result<(), String> {
        for reason in &self.reasons {
            println!("{reason}");
        }
        if self.failed.is_empty() {
            Ok(())
        } else {
            Err(format!("failed: {}", self.failed.join(", ")))
        }
    }
}

/// Installs the wanted packages that are missing, and returns what still cannot run.
fn install_packages(is_wanted: impl Fn(&str) -> bool) -> Vec<String> {
    let missing = || -> Vec<&'static str> {
        let mut packages: Vec<&str> = PROGRAMS
            .iter()
            .chain(FILES)
            .filter(|row| !Path::new(row.0).exists())
            .map(|row| row.1)
            .collect();
        packages.retain(|package| is_wanted(package));
        packages.sort_unstable();
        packages.dedup();
        packages
    };
    if !missing().is_empty() && is_installed("apt-get") {
        let packages = missing();
        println!("== installing {}", packages.join(" "));
        let install =
            ["-c", WITHOUT_SERVICES, "sh", "apt-get", "install", "-y", "--no-install-recommends"];
        // This fails without root. Missing packages are listed below.
        let _installed = succeeds("apt-get", &["update", "-qq"])
            && succeeds("sh", &[&install[..], &packages].concat());
    }
    missing()
        .iter()
        .map(|package| format!("the tests that need {package} (apt-get install {package})"))
        .collect()
}

/// Runs a command and shows its output. If it fails, the error is the output.
fn show_output(command: &mut Command, mut on_line: impl FnMut(&str)) -> Result<(), String> {
    let name = command.get_program().to_string_lossy().into_owned();
    let failed = |error: std::io::Error| format!("cannot run {name}: {error}");
    // One pipe for both streams keeps the order of their lines.
    let (reader, writer) = std::io::pipe().map_err(failed)?;
    command.stdin(Stdio::null()).stdout(writer.try_clone().map_err(failed)?).stderr(writer);
    let mut child = command.spawn().map_err(failed)?;
    // The pipe only ends when this process has closed its copies.
    command.stdout(Stdio::null()).stderr(Stdio::null());
    let (sender, lines) = mpsc::channel();
    std::thread::spawn(move || {
        BufReader::new(reader)
            .split(b'\n')
            .map_while(Result::ok)
            .try_for_each(|line| sender.send(line))
    });
    let mut output = String::new();
    loop {
        match lines.recv_timeout(Duration::from_secs(2)) {
            Ok(line) => {
                let line = String::from_utf8_lossy(&line);
                println!("{line}");
                on_line(&line);
                output.extend([&line, "\n"]);
            }
            Err(RecvTimeoutError::Timeout) if child.try_wait().map_err(failed)?.is_none() => {}
            // A server that a crashed test has left behind keeps the pipe open.
            Err(_) => break,
        }
    }
    if child.wait().map_err(failed)?.success() { Ok(()) } else { Err(output) }
}

fn succeeds(program: &str, arguments: &[&str]) -> bool {
    Command::new(program)
        .args(arguments)
        .env("DEBIAN_FRONTEND", "noninteractive")
        .stdin(Stdio::null())
        .status()
        .is_ok_and(|status| status.success())
}

#[expect(
    clippy::disallowed_methods,
    reason = "`CI` describes the environment and is not a setting of the program"
)]
fn in_ci() -> bool {
    std::env::var_os("CI").is_some_and(|value| value == "true")
}

#[cfg(test)]
mod tests {
    use super::{Command, show_output};

    #[test]
    fn keeps_both_streams_of_a_failed_command_in_their_order() {
        let run = |script: &str| show_output(Command::new("sh").args(["-c", script]), |_| {});
        assert_eq!(
            run("echo one; echo two >&2; echo three; exit 1"),
            Err("one\ntwo\nthree\n".to_owned())
        );
        assert_eq!(run("echo one"), Ok(()));
    }
}
