//! Installs the Debian packages of the system tests.
//!
//! apt also installs their dependencies, and upgrades packages such as systemd if those require it.
//! A user at a terminal is therefore asked first.

use crate::command::is_installed;
use crate::test::debian::{FILES, PROGRAMS};
use std::io::{BufRead, IsTerminal as _};
use std::path::Path;
use std::process::{Command, Stdio};

/// Runs a command that installs packages, and keeps their services stopped and disabled.
const WITHOUT_SERVICES: &str = include_str!("without-services.sh");

/// Calls apt, unless the user has declined.
#[derive(Clone, Copy)]
pub(super) struct PackageInstaller {
    may_call_apt: bool,
    /// Whether the tests that will run need a package.
    is_needed: fn(&str) -> bool,
}

impl PackageInstaller {
    /// At a terminal, asks whether the missing packages may be installed.
    pub(super) fn after_question(is_needed: fn(&str) -> bool) -> Self {
        let missing = missing_packages(is_needed);
        if missing.is_empty() || !is_installed("apt-get") {
            return Self { may_call_apt: false, is_needed };
        }
        if !std::io::stdin().is_terminal() {
            return Self { may_call_apt: true, is_needed };
        }

        eprint!(
            "The system tests need these Debian packages: {}\n\
             apt needs root. It also installs their dependencies, and may upgrade packages such as \
             systemd.\n\
             Without the packages, their tests are skipped. Install them? [y/N] ",
            missing.join(" ")
        );
        Self { may_call_apt: is_yes(std::io::stdin().lock()), is_needed }
    }

    /// Installs the wanted packages that are missing, and returns what still cannot run.
    pub(super) fn install(self, is_wanted: fn(&str) -> bool) -> Vec<String> {
        let is_selected = |package: &str| (self.is_needed)(package) && is_wanted(package);

        let packages = missing_packages(is_selected);
        if self.may_call_apt && !packages.is_empty() {
            println!("== installing {}", packages.join(" "));
            let install = [
                "-c",
                WITHOUT_SERVICES,
                "sh",
                "apt-get",
                "install",
                "-y",
                "--no-install-recommends",
            ];
            // This fails without root. Missing packages are listed below.
            let _installed = succeeds("apt-get", &["update", "-qq"])
                && succeeds("sh", &[&install[..], &packages].concat());
        }

        missing_packages(is_selected)
            .iter()
            .map(|package| format!("the tests that need {package} (apt-get install {package})"))
            .collect()
    }
}

fn missing_packages(is_wanted: impl Fn(&str) -> bool) -> Vec<&'static str> {
    let missing = PROGRAMS.iter().chain(FILES).filter(|(path, _)| !Path::new(path).exists());
    let mut packages: Vec<&str> = missing.map(|(_, package)| *package).collect();

    packages.retain(|package| is_wanted(package));
    packages.sort_unstable();
    packages.dedup();
    packages
}

fn is_yes(input: impl BufRead) -> bool {
    let answer = input.lines().next().and_then(Result::ok).unwrap_or_default();
    matches!(answer.trim().to_lowercase().as_str(), "y" | "yes")
}

fn succeeds(program: &str, arguments: &[&str]) -> bool {
    Command::new(program)
        .args(arguments)
        .env("DEBIAN_FRONTEND", "noninteractive")
        .stdin(Stdio::null())
        .status()
        .is_ok_and(|status| status.success())
}

#[cfg(test)]
mod tests {
    use super::is_yes;

    #[test]
    fn only_a_clear_answer_allows_the_installation() {
        for answer in ["y\n", "Yes\r\n"] {
            assert!(is_yes(answer.as_bytes()), "{answer:?}");
        }
        for answer in ["", "\n", "n\n", "yesterday\n", "\ny\n"] {
            assert!(!is_yes(answer.as_bytes()), "{answer:?}");
        }
    }
}
