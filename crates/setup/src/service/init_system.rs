//! The init systems that `dynflare service` supports: where their files are, and their commands.

use crate::generate::DeploymentKind;
use std::path::Path;
use std::process::{Command, Stdio};

/// An init system.
#[derive(Debug)]
pub(super) struct InitSystem {
    /// Its kind in `dynflare generate`, whose first file is the definition of the service.
    pub(super) kind: DeploymentKind,
    /// Where the program is installed.
    pub(super) program: &'static str,
    /// The path and the permissions of the definition.
    pub(super) definition: (&'static str, u32),
    /// Starts the service now and with the system. A running service is restarted.
    pub(super) start: &'static [InitSystemCommand],
    /// The opposite of `start`.
    pub(super) stop: &'static [InitSystemCommand],
    /// Run after the definition has been deleted.
    pub(super) forget: &'static [InitSystemCommand],
    /// Succeeds if the service is running.
    pub(super) is_running: &'static [&'static str],
    /// Succeeds if the service starts with the system.
    pub(super) is_enabled: Option<&'static [&'static str]>,
    /// Shows the end of the log.
    pub(super) show_log: &'static [&'static str],
    /// The argument with which this command waits for new messages.
    pub(super) follow_argument: &'static str,
    /// The log, if it belongs to the service alone.
    pub(super) log_file: Option<&'static str>,
    /// The state directory, and the directory behind it if it is a link.
    pub(super) state_dirs: &'static [&'static str],
}

/// A command of the init system.
#[derive(Debug)]
pub(super) struct InitSystemCommand {
    words: &'static [&'static str],
    /// Whether to continue if it fails, because there may be nothing to do.
    may_fail: bool,
}

const fn must(words: &'static [&'static str]) -> InitSystemCommand {
    InitSystemCommand { words, may_fail: false }
}

const fn may(words: &'static [&'static str]) -> InitSystemCommand {
    InitSystemCommand { words, may_fail: true }
}

/// Where the program is installed, except on routers, whose `PATH` does not contain this directory.
const PROGRAM: &str = "/usr/local/bin/dynflare";

const LOG_FILE: &str = "/var/log/dynflare.log";

const SHOW_LOG_FILE: &[&str] = &["tail", "-n", "50", LOG_FILE];

pub(super) const SYSTEMD: InitSystem = InitSystem {
    kind: DeploymentKind::Systemd,
    program: PROGRAM,
    definition: ("/etc/systemd/system/dynflare.service", 0o644),
    start: &[
        must(&["systemctl", "daemon-reload"]),
        must(&["systemctl", "--quiet", "enable", "dynflare.service"]),
        must(&["systemctl", "restart", "dynflare.service"]),
        // Without it, new secrets are used after the next restart.
        may(&["systemctl", "--quiet", "enable", "--now", "dynflare-secrets.path"]),
    ],
    stop: &[
        may(&["systemctl", "--quiet", "disable", "--now", "dynflare-secrets.path"]),
        may(&["systemctl", "--quiet", "disable", "dynflare.service"]),
        must(&["systemctl", "stop", "dynflare.service"]),
    ],
    forget: &[must(&["systemctl", "daemon-reload"]), may(&["systemctl", "reset-failed", "dynflare.service"])],
    is_running: &["systemctl", "--quiet", "is-active", "dynflare.service"],
    is_enabled: Some(&["systemctl", "--quiet", "is-enabled", "dynflare.service"]),
    show_log: &["journalctl", "--unit=dynflare.service", "--lines=50", "--no-pager"],
    follow_argument: "--follow",
    log_file: None,
    // With `DynamicUser`, systemd creates the directory in /var/lib/private and a link to it.
    state_dirs: &["/var/lib/dynflare", "/var/lib/private/dynflare"],
};

const OPENRC: InitSystem = InitSystem {
    kind: DeploymentKind::Openrc,
    program: PROGRAM,
    definition: ("/etc/init.d/dynflare", 0o755),
    start: &[
        must(&["rc-update", "--quiet", "add", "dynflare", "default"]),
        must(&["rc-service", "dynflare", "restart"]),
    ],
    stop: &[
        may(&["rc-service", "dynflare", "stop"]),
        may(&["rc-update", "--quiet", "delete", "dynflare", "default"]),
    ],
    forget: &[],
    is_running: &["rc-service", "--quiet", "dynflare", "status"],
    is_enabled: None,
    show_log: SHOW_LOG_FILE,
    follow_argument: "-F",
    log_file: Some(LOG_FILE),
    state_dirs: &["/var/lib/dynflare"],
};

const PROCD: InitSystem = InitSystem {
    kind: DeploymentKind::Procd,
    program: "/usr/bin/dynflare",
    definition: ("/etc/init.d/dynflare", 0o755),
    start: &[must(&["/etc/init.d/dynflare", "enable"]), must(&["/etc/init.d/dynflare", "restart"])],
    stop: &[may(&["/etc/init.d/dynflare", "stop"]), may(&["/etc/init.d/dynflare", "disable"])],
    forget: &[],
    is_running: &["/etc/init.d/dynflare", "running"],
    is_enabled: Some(&["/etc/init.d/dynflare", "enabled"]),
    show_log: &["logread", "-e", "dynflare"],
    follow_argument: "-f",
    log_file: None,
    state_dirs: &["/var/lib/dynflare"],
};

const LAUNCHD: InitSystem = InitSystem {
    kind: DeploymentKind::Launchd,
    program: PROGRAM,
    definition: ("/Library/LaunchDaemons/io.github.dynflare.plist", 0o644),
    start: &[
        may(&["launchctl", "bootout", "system/io.github.dynflare"]),
        must(&["launchctl", "bootstrap", "system", "/Library/LaunchDaemons/io.github.dynflare.plist"]),
    ],
    stop: &[may(&["launchctl", "bootout", "system/io.github.dynflare"])],
    forget: &[],
    is_running: &["launchctl", "print", "system/io.github.dynflare"],
    is_enabled: None,
    show_log: SHOW_LOG_FILE,
    follow_argument: "-F",
    log_file: Some(LOG_FILE),
    state_dirs: &["/var/db/dynflare"],
};

impl InitSystem {
    /// The init system of this system.
    pub(super) fn find() -> Option<&'static Self> {
        let exists = |path: &str| Path::new(path).exists();
        if cfg!(target_os = "macos") {
            Some(&LAUNCHD)
        } else if exists("/run/systemd/system") {
            // This directory exists if systemd is running (sd_booted(3)).
            Some(&SYSTEMD)
        } else if exists("/run/openrc") {
            Some(&OPENRC)
        } else if exists("/etc/rc.common") && exists("/sbin/procd") {
            Some(&PROCD)
        } else {
            None
        }
    }

    /// Whether `start` returns only after the daemon is ready (`Type=notify`).
    pub(super) fn waits_until_ready(&self) -> bool {
        self.kind == DeploymentKind::Systemd
    }

    /// Whether the service can only read public files and the secrets that the init system passes to it.
    pub(super) fn passes_secrets(&self) -> bool {
        self.kind == DeploymentKind::Systemd
    }

    /// The command that restarts a service with `run --user`, which only gets access to new secrets when it starts.
    pub(super) fn restart_for_secrets(&self) -> Option<&InitSystemCommand> {
        self.start.last().filter(|_| matches!(self.kind, DeploymentKind::Openrc | DeploymentKind::Procd))
    }
}

impl InitSystemCommand {
    /// The command line.
    pub(super) fn text(&self) -> String {
        self.words.join(" ")
    }

    /// Runs the command to its end. The error is the reason for its failure.
    pub(super) fn run(&self) -> Result<(), String> {
        match output(self.words) {
            _ if self.may_fail => Ok(()),
            Ok(output) if output.status.success() => Ok(()),
            Ok(output) => {
                let text = String::from_utf8_lossy(&output.stderr);
                let last = text.lines().map(str::trim).rfind(|line| !line.is_empty());
                Err(last.map_or_else(|| output.status.to_string(), str::to_owned))
            }
            Err(reason) => Err(reason),
        }
    }
}

/// Whether a command succeeds.
pub(super) fn succeeds(words: &[&str]) -> bool {
    output(words).is_ok_and(|output| output.status.success())
}

fn output(words: &[&str]) -> Result<std::process::Output, String> {
    let (program, arguments) = words.split_first().expect("invariant: a command has a first word");
    let output = Command::new(program).args(arguments).stdin(Stdio::null()).output();
    output.map_err(|error| format!("cannot start {program}: {error}"))
}

#[cfg(test)]
mod tests {
    use super::*;
    #[test]
    fn reports_the_last_line_of_a_failed_command() {
        let failing = &["sh", "-c", "echo first >&2; echo 'the reason' >&2; exit 3"];
        assert_eq!(must(failing).run(), Err("the reason".to_owned()));
        assert_eq!(may(failing).run(), Ok(()));
        assert_eq!(must(&["sh", "-c", "exit 3"]).run(), Err("exit status: 3".to_owned()));
        let missing = must(&["/nowhere/systemctl"]).run().expect_err("there is no such program");
        assert!(missing.starts_with("cannot start /nowhere/systemctl: "), "{missing}");
    }
}
