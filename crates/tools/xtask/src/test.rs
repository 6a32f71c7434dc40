//! `cargo xtask test`: installs what the tests need and runs all tests and checks. Needs only
//! Debian and Rust.
//!
//! If something cannot be installed (no root, no apt), the tests that need it are listed and
//! skipped. With `CI=true`, this is a failure. The output ends with the reasons of all failures,
//! because CI may only show its end.
//!
//! Building the program for Windows takes many minutes, and only serves the test under Wine. So
//! only a long run has that test, and a usual one checks that the program compiles.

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
mod packages;
mod slowest;
mod suites;

use crate::command::is_installed;
use crate::cross::without_package_variables;
use crate::files::root;
use length::is_long_run;
use output::{read_output, show_output};
use packages::PackageInstaller;
use std::path::PathBuf;
use std::process::Command;
use std::sync::mpsc;
use std::time::{Duration, Instant};
use suites::TestSuite;

/// The arguments of `cargo-deny`. The graphs of duplicate dependencies would fill thousands of
/// lines.
const DENY: &[&str] =
    &["--workspace", "check", "--hide-inclusion-graph", "bans", "licenses", "sources"];

/// Builds the tests of all suites. The pattern also selects the system tests.
const BUILD: &[&str] = &["test", "--workspace", "--no-run", "--lib", "--bins", "--test=*"];

/// Builds or checks the program for Windows, if this machine can.
const WINDOWS_BUILD: &str = "tests/system/install/windows/build.sh";

/// The packages that can replace a part of the C compiler.
const BUILD_PACKAGES: [&str; 2] = ["binutils", "g++"];

/// The packages that only the test under Wine needs.
const WINE_PACKAGES: [&str; 3] = ["wine", "wine64", "wine64-preloader"];

/// Installs what the tests need; the error names what could not be installed.
pub(crate) fn install() -> Result<(), String> {
    let mut missing = install_all(PackageInstaller::after_question(|_| true));
    // The tests have no network, in which cargo could download the crates for Windows.
    missing.extend(show_output(build_command(WINDOWS_BUILD).arg("--fetch")).err());

    if missing.is_empty() { Ok(()) } else { Err(missing.join("\n")) }
}

/// Returns what is still missing.
fn install_all(installer: PackageInstaller) -> Vec<String> {
    [installer.install(|_| true), downloads::download_all()].concat()
}

/// Runs everything; the error names what failed.
pub(crate) fn run() -> Result<(), String> {
    let installer = PackageInstaller::after_question(|package| {
        is_long_run() || !WINE_PACKAGES.contains(&package)
    });
    let mut report = Report::default();

    // Installing and downloading mostly wait, so the build runs at the same time. Its compiler must
    // not be replaced.
    report.time("compiler", || installer.install(|package| BUILD_PACKAGES.contains(&package)));
    let installation = std::thread::spawn(move || install_all(installer));

    // The lints use the time in which the other steps wait.
    let checks = std::thread::spawn(run_checks_in_background);
    report.build();
    let missing =
        report.time("packages and downloads", || installation.join().expect("it does not panic"));

    if is_installed("podman") {
        report.check(
            "small program",
            build_command("tests/system/install/small-program.sh").arg(target_folder()),
        );
    }

    let mut windows_build = build_command(WINDOWS_BUILD);
    windows_build.arg(target_folder());
    if !is_long_run() {
        windows_build.arg("--check");
    }
    report.check("program for Windows", &mut windows_build);

    if downloads::cargo_deny().exists() {
        report.check("dependencies", Command::new(downloads::cargo_deny()).args(DENY));
    }

    report.run_all_tests();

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

/// Runs the checks and plain `cargo test`; the error names what failed.
pub(crate) fn run_quick() -> Result<(), String> {
    let mut report = Report::default();
    for (name, arguments) in lints::enforced_steps() {
        report.run(name, arguments);
    }
    report.run_suite(&TestSuite::plain());

    report.print();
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
        cargo.args(BUILD);
        cargo.env("RUSTC_WRAPPER", root().join("crates/tools/xtask/src/test/compiler-options.sh"));

        println!("== build: cargo {}", BUILD.join(" "));
        self.check("build", &mut cargo);
    }

    /// Runs the system tests next to the other suites, and shows their output afterwards.
    fn run_all_tests(&mut self) {
        let system = TestSuite::system();
        let mut cargo = system.command();
        let (sender, lines) = mpsc::channel();
        let background = std::thread::spawn(move || {
            let start = Instant::now();
            read_output(&mut cargo, |line| drop(sender.send((line.to_owned(), start.elapsed()))))
        });

        for suite in
            [TestSuite::plain(), TestSuite::tools(), TestSuite::testkit(), TestSuite::ignored()]
        {
            self.run_suite(&suite);
        }

        println!("== {system}");
        let start = Instant::now();
        for (line, time) in lines {
            println!("{line}");
            self.test_times.note(&line, time, system.threads);
        }
        self.times.push(("rest of the system tests", start.elapsed()));

        if let Err(output) = background.join().expect("it does not panic") {
            self.note_failure(system.name, &output);
        }
        self.run_suite(&TestSuite::skipped());
    }

    fn run_suite(&mut self, suite: &TestSuite) {
        println!("== {suite}");
        let start = Instant::now();
        let result = read_output(&mut suite.command(), |line| {
            println!("{line}");
            self.test_times.note(line, start.elapsed(), suite.threads);
        });
        self.times.push((suite.name, start.elapsed()));

        if let Err(output) = result {
            self.note_failure(suite.name, &output);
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

#[expect(
    clippy::disallowed_methods,
    reason = "`CI` describes the environment and is not a setting of the program"
)]
fn in_ci() -> bool {
    std::env::var_os("CI").is_some_and(|value| value == "true")
}
