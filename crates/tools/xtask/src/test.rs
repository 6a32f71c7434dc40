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
#[path = "../../testkit/src/length.rs"]
#[expect(unreachable_pub, dead_code, reason = "the testkit exports the same file")]
mod length;
mod lints;
mod output;
mod slowest;

use crate::command::is_installed;
use crate::cross::without_package_variables;
use crate::files::root;
use debian::{FILES, PROGRAMS};
use output::{read_output, show_output};
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::sync::mpsc;
use std::time::{Duration, Instant};

/// The arguments of `cargo-deny`. The graphs of duplicate dependencies would fill thousands of
/// lines.
const DENY: &[&str] =
    &["--workspace", "check", "--hide-inclusion-graph", "bans", "licenses", "sources"];

/// Runs a command that installs packages, and keeps their services stopped and disabled.
const WITHOUT_SERVICES: &str = include_str!("test/without-services.sh");

/// The packages that can replace a part of the C compiler.
const BUILD_PACKAGES: [&str; 2] = ["binutils", "g++"];

/// Most tests that start machines, containers, browsers or large servers. The harness runs tests in
/// the order of their names, so these would overload the processors for minutes, and the others,
/// which mostly wait, would leave them idle. They therefore run next to the others, in a second
/// process, which should take about as long as the first.
const HEAVY_TESTS: &[&str] = &[
    "doctor::",
    "install::",
    "kubernetes::",
    "page::",
    "rfc2136::",
    "serve::",
    "service::",
    "source::",
    "tasks::",
    "update::",
];

/// The end of the names of the tests that are ignored because they wait for the long run.
const LONG_RUN_FILTER: &str = "::long_run";

/// How many heavy tests run at once, and how many others.
const HEAVY_THREADS: usize = 3;
const OTHER_THREADS: usize = 4;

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
            build_command("tests/system/install/small-program.sh").arg(target_folder()),
        );
    }
    if downloads::cargo_deny().exists() {
        report.check("dependencies", Command::new(downloads::cargo_deny()).args(DENY));
    }

    let level = if in_ci() { "complete" } else { "" };
    report.run_all_tests(level);
    if length::is_long_run() {
        let mut cargo = test_command(&["--tests"], level, OTHER_THREADS);
        println!("== tests of the long run");
        report.check("tests of the long run", cargo.args(["--ignored", LONG_RUN_FILTER]));
    }
    if has_api_description() {
        let mut cargo = test_command(&["--tests"], level, HEAVY_THREADS);
        report.check("schema tests", cargo.args(["--ignored", "cloudflare::schema::"]));
    }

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

    let mut failures = Vec::new();
    for &(name, arguments) in lints::enforced_steps() {
        let mut cargo = build_command("nice");
        cargo.args(["-n", "19", "cargo"]).args(arguments).env("CARGO_TERM_QUIET", "true");

        if let Err(output) = show_output(cargo.env("CARGO_TARGET_DIR", &folder)) {
            failures.push((name, output));
        }
    }
    failures
}

/// `cargo test` with these options. Further arguments go to the harness.
/// `crates/tools/testkit/src/skipped.rs` describes the levels.
fn test_command(options: &[&str], level: &str, threads: usize) -> Command {
    let mut cargo = build_command("cargo");
    cargo.args(["test", "--workspace", "--no-fail-fast"]).args(options);
    cargo.args(["--", &format!("--test-threads={threads}")]).env("TEST_LEVEL", level);
    cargo
}

/// A command that compiles, in the repository. Huge pages make the compiler faster.
fn build_command(program: &str) -> Command {
    let mut command = without_package_variables(Command::new(program));
    command.current_dir(root()).env("MALLOC_CONF", "thp:always,metadata_thp:always");

    command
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
    for (name, arguments) in lints::enforced_steps() {
        report.run(name, arguments);
    }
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
        if let Err(output) = self.time(name, || show_output(command)) {
            self.note_failure(name, &output);
        }
    }

    fn note_failure(&mut self, name: &'static str, output: &str) {
        self.failed.push(name);
        self.reasons.push(format!("== failed: {name}\n{}", failures::summary(output)));
    }

    fn run(&mut self, name: &'static str, arguments: &[&str]) {
        println!("== {name}: cargo {}", arguments.join(" "));
        self.check(name, build_command("cargo").args(arguments));
    }

    fn build(&mut self) {
        let mut cargo = build_command("cargo");
        cargo.args(["test", "--workspace", "--no-run"]);
        cargo.env("RUSTC_WRAPPER", root().join("crates/tools/xtask/src/test/fixed-address.sh"));

        println!("== build: cargo test --workspace --no-run");
        self.check("build", &mut cargo);
    }

    /// Runs the heavy tests next to the others, and shows their output afterwards.
    fn run_all_tests(&mut self, level: &str) {
        // Each process has its own list of skipped tests.
        let mut cargo = test_command(&["--tests"], level, HEAVY_THREADS);
        cargo.args(HEAVY_TESTS).arg("lists_the_skipped_tests");

        let (sender, lines) = mpsc::channel();
        let heavy = std::thread::spawn(move || {
            let start = Instant::now();
            read_output(&mut cargo, |line| drop(sender.send((line.to_owned(), start.elapsed()))))
        });
        self.run_tests(level, HEAVY_TESTS);

        println!("== heavy tests: {}", HEAVY_TESTS.join(" "));
        let start = Instant::now();
        for (line, time) in lines {
            println!("{line}");
            self.test_times.note(&line, time, HEAVY_THREADS);
        }
        self.times.push(("rest of the heavy tests", start.elapsed()));

        if let Err(output) = heavy.join().expect("it does not panic") {
            self.note_failure("heavy tests", &output);
        }
    }

    fn run_tests(&mut self, level: &str, left_out: &[&str]) {
        let mut cargo = test_command(&[], level, OTHER_THREADS);
        cargo.args(left_out.iter().flat_map(|name| ["--skip", name]));

        println!("== tests: cargo test --workspace");
        let start = Instant::now();
        let result = read_output(&mut cargo, |line| {
            println!("{line}");
            self.test_times.note(line, start.elapsed(), OTHER_THREADS);
        });
        self.times.push(("tests", start.elapsed()));

        if let Err(output) = result {
            self.note_failure("tests", &output);
        }
    }

    fn print(&self) {
        println!("== slowest tests");
        for (time, name) in self.test_times.slowest() {
            println!("{:5} s  {name}", time.as_secs());
        }

        println!("== time");
        for (name, time) in &self.times {
            println!("{:5} s  {name}", time.as_secs());
        }

        if lints::enforced_steps().is_empty() {
            println!("lints and format were not enforced, because CI uses Rust {}", lints::CI_RUST);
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

#[expect(clippy::disallowed_methods, reason = "this variable is a setting of the tests")]
fn has_api_description() -> bool {
    std::env::var_os("DYNFLARE_SPECS").is_some()
}
