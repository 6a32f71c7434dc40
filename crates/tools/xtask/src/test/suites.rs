//! The calls of `cargo test` that together run all tests.
//!
//! They share one build, because the dependencies have the same features with and without
//! `--workspace`. Selecting a single package would compile them again.

use crate::test::length::is_long_run;
use crate::test::{build_command, in_ci};
use std::fmt;
use std::process::Command;

/// The test programs of the packages that plain `cargo test` leaves out.
const TOOL_TARGETS: &[&str] =
    &["--workspace", "--bins", "--test=arguments", "--test=live", "--test=nameserver"];

/// The unit tests of the testkit. `devtools` has no library, and only adds the usual features.
const TESTKIT_TARGETS: &[&str] = &["--package=dynflare-testkit", "--package=devtools", "--lib"];

/// One call of `cargo test`.
pub(super) struct TestSuite {
    pub(super) name: &'static str,
    /// How many tests run at once. With more, two cores miss the program's own time limits.
    pub(super) threads: usize,
    targets: &'static [&'static str],
    filters: Vec<&'static str>,
    /// Whether a test fails if it asks for an installed program or for root.
    needs_only_rust: bool,
}

impl TestSuite {
    fn new(name: &'static str, targets: &'static [&'static str]) -> Self {
        Self { name, threads: 3, targets, filters: Vec::new(), needs_only_rust: false }
    }

    /// The command in the README.
    pub(super) fn plain() -> Self {
        Self { needs_only_rust: true, ..Self::new("tests", &[]) }
    }

    /// The tests of the project's tools and of the example.
    pub(super) fn tools() -> Self {
        Self::new("tests of the tools", TOOL_TARGETS)
    }

    /// The tests of the harness and of the fake servers.
    pub(super) fn testkit() -> Self {
        Self::new("tests of the testkit", TESTKIT_TARGETS)
    }

    /// The tests in `tests/system`. Those that are ignored need Cloudflare's API description.
    #[expect(clippy::disallowed_methods, reason = "this variable is a setting of the tests")]
    pub(super) fn system() -> Self {
        let mut suite = Self { threads: 5, ..Self::new("system tests", &["--test=system"]) };
        if std::env::var_os("DYNFLARE_SPECS").is_some() {
            suite.filters.push("--include-ignored");
        }
        if !is_long_run() {
            suite.filters.push("--skip=install::windows::");
        }
        suite
    }

    /// The system tests that stay next to the code that they share with other tests.
    pub(super) fn ignored() -> Self {
        let mut suite =
            Self { threads: 2, ..Self::new("ignored tests", &["--workspace", "--tests"]) };
        suite.filters.push("--ignored");
        if !is_long_run() {
            suite.filters.push("--skip=::long_run");
        }
        suite
    }

    /// Prints the tests that the other suites have skipped.
    pub(super) fn skipped() -> Self {
        let mut suite = Self::new("list of skipped tests", &["--test=skipped"]);
        suite.filters.push("lists_the_skipped_tests");
        suite
    }

    /// `crates/tools/testkit/src/skipped.rs` describes the variables.
    pub(super) fn command(&self) -> Command {
        let mut cargo = build_command("cargo");
        cargo.args(["test", "--no-fail-fast"]).args(self.targets).arg("--").args(&self.filters);

        cargo.env("RUST_TEST_THREADS", self.threads.to_string());
        cargo.env("TEST_LEVEL", if in_ci() { "complete" } else { "" });
        // Plain `cargo test` prints its own list.
        if !self.needs_only_rust {
            cargo.env("TEST_RUN_ID", std::process::id().to_string());
        }
        cargo.env("TEST_ONLY_RUST", self.needs_only_rust.to_string());
        cargo
    }
}

impl fmt::Display for TestSuite {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mut words = [&["cargo", "test"], self.targets].concat();
        if !self.filters.is_empty() {
            words.push("--");
            words.extend(&self.filters);
        }
        write!(formatter, "{}: {}", self.name, words.join(" "))
    }
}

#[cfg(test)]
mod tests {
    use super::TOOL_TARGETS;
    use crate::command::command_output;
    use crate::files::root;
    use crate::test::build_command;
    use std::collections::BTreeSet;

    #[test]
    fn every_test_program_of_the_tools_is_listed() {
        for package in [
            "crates/tools/devtools",
            "crates/tools/testkit",
            "crates/tools/xtask",
            "examples/minimal",
        ] {
            let entries = root().join(package).join("tests").read_dir().into_iter().flatten();
            for entry in entries {
                let path = entry.expect("a readable folder").path();
                let option = format!("--test={}", path.file_stem().expect("a name").display());
                assert!(TOOL_TARGETS.contains(&option.as_str()), "add {option} to TOOL_TARGETS");
            }
        }
    }

    /// Each dependency with its features.
    fn dependencies(options: &[&str]) -> BTreeSet<String> {
        let mut cargo = build_command("cargo");
        cargo.args(["tree", "--offline", "--prefix=none", "--format={p} {f}"]).args(options);

        let tree = command_output(&mut cargo).expect("the dependencies are downloaded");
        tree.lines().map(|line| line.trim_end_matches("(*)").trim().to_owned()).collect()
    }

    #[test]
    fn the_tools_add_no_feature_to_a_dependency_of_the_plain_tests() {
        let built_twice = &dependencies(&[]) - &dependencies(&["--workspace"]);
        assert_eq!(built_twice, BTreeSet::new());
    }

    #[test]
    fn the_plain_tests_add_no_feature_to_a_dependency_of_the_demo() {
        let built_twice = &dependencies(&["--edges=no-dev"]) - &dependencies(&[]);
        assert_eq!(built_twice, BTreeSet::new(), "add the features to crates/tools/test-features");
    }
}
