//! `cargo xtask test`: installs what the tests need and runs all tests and checks. Needs only Debian and
//! Rust.
//!
//! If something cannot be installed (no root, no apt), the tests that need it are listed and skipped. With
//! `CI=true`, this is a failure.

#[path = "../../testkit/src/requirements/debian.rs"]
#[expect(unreachable_pub, reason = "the testkit exports the same file")]
mod debian;
mod downloads;

use debian::{FILES, PROGRAMS};
use std::ffi::OsStr;
use std::path::Path;
use std::process::{Command, Stdio};
use std::time::{Duration, Instant};

/// One step of the tests: its name and the arguments of cargo.
type Step = (&'static str, &'static [&'static str]);

/// Steps that need only cargo. The packages for the tests are downloaded at the same time.
const CHECKS: &[Step] = &[
    ("format", &["fmt", "--all", "--check"]),
    ("lints", &["clippy", "--workspace", "--all-targets", "--", "-D", "warnings"]),
    ("lints without features", &["clippy", "--no-default-features", "--", "-D", "warnings"]),
];

const TESTS: &[Step] = &[
    // Most tests wait for servers, so more of them run at once than there are processors.
    ("tests", &["test", "--workspace", "--no-fail-fast", "--", "--test-threads=6"]),
];

/// Installs what the tests need; the error names what could not be installed.
pub(crate) fn install() -> Result<(), String> {
    let missing = [install_packages(), downloads::download_all()].concat();
    if missing.is_empty() { Ok(()) } else { Err(missing.join("\n")) }
}

/// Runs everything; the error names what failed.
pub(crate) fn run() -> Result<(), String> {
    let mut report = Report::default();
    let mut missing = report.time("Debian packages", install_packages);
    let downloads = std::thread::spawn(downloads::download_all);
    report.run(CHECKS);
    missing.extend(report.time("downloads", || downloads.join().expect("downloads do not panic")));
    report.run(TESTS);
    report.check("dependencies", || {
        succeeds(downloads::cargo_deny(), &["--workspace", "check", "bans", "licenses", "sources"])
    });
    report.print();
    for part in &missing {
        println!("not run: {part}");
    }
    if in_ci() && !missing.is_empty() {
        report.failed.push("set-up (with CI=true, every part must run)");
    }
    if report.failed.is_empty() { Ok(()) } else { Err(format!("failed: {}", report.failed.join(", "))) }
}

/// The completed steps with their durations, and the failed ones.
#[derive(Default)]
struct Report {
    times: Vec<(&'static str, Duration)>,
    failed: Vec<&'static str>,
}

impl Report {
    fn time<T>(&mut self, name: &'static str, work: impl FnOnce() -> T) -> T {
        let start = Instant::now();
        let result = work();
        self.times.push((name, start.elapsed()));
        result
    }

    fn check(&mut self, name: &'static str, work: impl FnOnce() -> bool) {
        if !self.time(name, work) {
            self.failed.push(name);
        }
    }

    fn run(&mut self, steps: &[Step]) {
        for (name, arguments) in steps {
            println!("== {name}: cargo {}", arguments.join(" "));
            self.check(name, || succeeds("cargo", arguments));
        }
    }

    fn print(&self) {
        println!("== time");
        for (name, time) in &self.times {
            println!("{:5} s  {name}", time.as_secs());
        }
    }
}

fn install_packages() -> Vec<String> {
    let missing = || -> Vec<&'static str> {
        let mut packages: Vec<&str> =
            PROGRAMS.iter().chain(FILES).filter(|row| !Path::new(row.0).exists()).map(|row| row.1).collect();
        packages.sort_unstable();
        packages.dedup();
        packages
    };
    if !missing().is_empty() && has("apt-get") {
        let packages = missing();
        println!("== installing {}", packages.join(" "));
        let mut install = vec!["install", "-y", "--no-install-recommends"];
        install.extend(packages);
        // This fails without root. Missing packages are listed below.
        let _installed = succeeds("apt-get", &["update", "-qq"]) && succeeds("apt-get", &install);
    }
    missing()
        .iter()
        .map(|package| format!("the tests that need {package} (apt-get install {package})"))
        .collect()
}

fn has(program: &str) -> bool {
    Command::new(program)
        .arg("--version")
        .stdin(Stdio::null())
        .stdout(Stdio::null())
        .stderr(Stdio::null())
        .status()
        .is_ok_and(|status| status.success())
}

fn succeeds(program: impl AsRef<OsStr>, arguments: &[&str]) -> bool {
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
