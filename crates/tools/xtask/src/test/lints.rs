//! The checks of format and lints. Each version of Rust has other lints, so only that of CI runs
//! them.

use crate::command::command_output;
use std::process::Command;

/// The version of Rust that CI uses.
pub(super) const CI_RUST: &str = "1.100";

/// The name of a step, and the arguments of cargo.
type LintStep = (&'static str, &'static [&'static str]);

const STEPS: &[LintStep] = &[
    ("format", &["fmt", "--all", "--check"]),
    ("lints", &["clippy", "--workspace", "--all-targets", "--", "-Dwarnings"]),
];

/// All steps with the Rust of CI or with `TEST_LINTS=always`, and otherwise none.
#[expect(clippy::disallowed_methods, reason = "this variable is not a setting of the program")]
pub(super) fn enforced_steps() -> &'static [LintStep] {
    let is_forced = std::env::var_os("TEST_LINTS").is_some_and(|value| value == "always");
    let version = command_output(Command::new("rustc").arg("--version")).unwrap_or_default();
    if is_forced || is_rust_of_ci(&version) { STEPS } else { &[] }
}

fn is_rust_of_ci(version: &str) -> bool {
    version.starts_with(&format!("rustc {CI_RUST}."))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::files::root;

    #[test]
    fn only_the_rust_of_ci_enforces_the_lints_and_ci_always_does() {
        assert!(is_rust_of_ci(&format!("rustc {CI_RUST}.1 (59807616e 2026-04-14)")));
        assert!(!is_rust_of_ci("rustc 1.10.0") && !is_rust_of_ci("rustc 1.101.0"));

        let read = |path| std::fs::read_to_string(root().join(path)).expect(path);
        assert!(read(".github/in-container.sh").contains(&format!("/rust:{CI_RUST}-")));
        assert!(read("etc/container/Containerfile").contains(&format!("/rust:{CI_RUST}\n")));
        assert!(read(".ci/run").contains("TEST_LINTS=always"));
    }
}
