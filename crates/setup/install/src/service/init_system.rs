//! The init systems that `dynflare service` supports: where their files are, and their commands.

use crate::generate::DeploymentKind;
use crate::service::daemon::wait_until;
use crate::service::systemd::PACKAGED_UNITS;
use InitSystemCommand::{May, Must, Repeat};
use std::path::Path;
use std::process::{Command, Stdio};
use std::time::Duration;

/// An init system.
pub(super) struct InitSystem {
    /// Its kind in `dynflare generate`, whose first file is the definition of the service.
    pub(super) kind: DeploymentKind,
    /// Where the program is installed.
    pub(super) program: &'static str,
    /// Where the definition is installed.
    pub(super) definition_path: &'static str,
    /// The permissions of the definition.
    pub(super) definition_mode: u32,
    /// Run after the definition was changed or deleted.
    pub(super) reload: &'static [InitSystemCommand],
    /// Lets the service start with the system.
    pub(super) enable: &'static [InitSystemCommand],
    /// Starts the service, and stops it before if it is running.
    pub(super) restart: &'static [InitSystemCommand],
    /// Stops the service, and no longer starts it with the system.
    pub(super) stop: &'static [InitSystemCommand],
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

/// A command of the init system with its words, by what happens if it fails.
#[derive(PartialEq, Eq)]
pub(super) enum InitSystemCommand {
    /// It must succeed.
    Must(&'static [&'static str]),
    /// It may fail, because there may be nothing to do.
    May(&'static [&'static str]),
    /// It is run again for some time.
    Repeat(&'static [&'static str]),
}

/// How long a daemon may need to end or to start. Each program for a secret can take ten seconds.
pub(super) const START_TIMEOUT: Duration = Duration::from_secs(15);

/// Where the program is installed, except on routers, whose `PATH` does not contain this directory.
const PROGRAM: &str = "/usr/local/bin/dynflare";

const LOG_FILE: &str = "/var/log/dynflare.log";

const SHOW_LOG_FILE: &[&str] = &["tail", "-n", "50", LOG_FILE];

const SYSTEMD: InitSystem = InitSystem {
    kind: DeploymentKind::Systemd,
    program: PROGRAM,
    definition_path: "/etc/systemd/system/dynflare.service",
    definition_mode: 0o644,
    // Without the second one, systemd gives up after five starts in ten seconds.
    reload: &[
        Must(&["systemctl", "daemon-reload"]),
        May(&["systemctl", "reset-failed", "dynflare.service"]),
    ],
    enable: &[Must(&["systemctl", "--quiet", "enable", "dynflare.service"])],
    restart: &[Must(&["systemctl", "restart", "dynflare.service"])],
    stop: &[
        // A request would start the service again.
        May(&["systemctl", "--quiet", "disable", "--now", "dynflare.socket"]),
        May(&["systemctl", "stop", "dynflare-access.path"]),
        // Earlier versions have this unit.
        May(&["systemctl", "--quiet", "disable", "--now", "dynflare-secrets.path"]),
        May(&["systemctl", "--quiet", "disable", "dynflare.service"]),
        Must(&["systemctl", "stop", "dynflare.service"]),
    ],
    is_running: &["systemctl", "--quiet", "is-active", "dynflare.service"],
    is_enabled: Some(&["systemctl", "--quiet", "is-enabled", "dynflare.service"]),
    show_log: &["journalctl", "--unit=dynflare.service", "--lines=50", "--no-pager"],
    follow_argument: "--follow",
    log_file: None,
    // For earlier versions, systemd has created the directory in /var/lib/private and a link to it.
    state_dirs: &["/var/lib/dynflare", "/var/lib/private/dynflare"],
};

const OPENRC: InitSystem = InitSystem {
    kind: DeploymentKind::Openrc,
    program: PROGRAM,
    definition_path: "/etc/init.d/dynflare",
    definition_mode: 0o755,
    reload: &[],
    enable: &[Must(&["rc-update", "--quiet", "add", "dynflare", "default"])],
    restart: &[Must(&["rc-service", "dynflare", "restart"])],
    stop: &[
        May(&["rc-service", "dynflare", "stop"]),
        May(&["rc-update", "--quiet", "delete", "dynflare", "default"]),
    ],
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
    definition_path: "/etc/init.d/dynflare",
    definition_mode: 0o755,
    reload: &[],
    enable: &[Must(&["/etc/init.d/dynflare", "enable"])],
    restart: &[Must(&["/etc/init.d/dynflare", "restart"])],
    stop: &[May(&["/etc/init.d/dynflare", "stop"]), May(&["/etc/init.d/dynflare", "disable"])],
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
    definition_path: "/Library/LaunchDaemons/io.github.dynflare.plist",
    definition_mode: 0o644,
    reload: &[],
    enable: &[],
    restart: &[
        May(&["launchctl", "bootout", "system/io.github.dynflare"]),
        // This fails until the previous process has ended.
        Repeat(&[
            "launchctl",
            "bootstrap",
            "system",
            "/Library/LaunchDaemons/io.github.dynflare.plist",
        ]),
    ],
    stop: &[May(&["launchctl", "bootout", "system/io.github.dynflare"])],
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

    pub(super) fn is_systemd(&self) -> bool {
        self.kind == DeploymentKind::Systemd
    }

    /// The path of the definition, which can also be that of a package or of the user.
    pub(super) fn existing_definition(&self) -> Option<&'static str> {
        if Path::new(self.definition_path).exists() {
            Some(self.definition_path)
        } else if self.is_systemd() {
            PACKAGED_UNITS.into_iter().find(|path| Path::new(path).exists())
        } else {
            None
        }
    }

    /// The directory with the daemon's control socket.
    pub(super) fn state_dir(&self) -> &'static Path {
        Path::new(self.state_dirs[0])
    }
}

impl InitSystemCommand {
    /// The command line.
    pub(super) fn text(&self) -> String {
        let (Must(words) | May(words) | Repeat(words)) = self;
        words.join(" ")
    }

    /// Runs the command to its end. The error is the reason for its failure.
    pub(super) fn run(&self) -> Result<(), String> {
        let output = match self {
            May(words) => {
                succeeds(words);
                return Ok(());
            }
            Repeat(words) if wait_until(START_TIMEOUT, || succeeds(words)) => return Ok(()),
            Must(words) | Repeat(words) => output(words)?,
        };
        if output.status.success() {
            return Ok(());
        }

        let text = String::from_utf8_lossy(&output.stderr);
        let last = text.lines().map(str::trim).rfind(|line| !line.is_empty());
        Err(last.map_or_else(|| output.status.to_string(), str::to_owned))
    }
}

/// What a command prints, if it succeeds.
pub(super) fn printed_text(words: &[&str]) -> Option<String> {
    let output = output(words).ok().filter(|output| output.status.success())?;
    Some(String::from_utf8_lossy(&output.stdout).into_owned())
}

/// Whether a command succeeds.
pub(super) fn succeeds(words: &[&str]) -> bool {
    printed_text(words).is_some()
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
        assert_eq!(Must(failing).run(), Err("the reason".to_owned()));
        assert_eq!(May(failing).run(), Ok(()));
        assert_eq!(Must(&["sh", "-c", "exit 3"]).run(), Err("exit status: 3".to_owned()));

        // The words of a command must be static.
        let folder = tempfile::tempdir().expect("a temporary folder");
        let marker: &str = folder.path().join("failed").display().to_string().leak();
        let once = vec!["sh", "-c", r#"rm "$0" || { touch "$0"; exit 5; }"#, marker].leak();
        assert_eq!(Repeat(once).run(), Ok(()));

        let missing = Must(&["/nowhere/systemctl"]).run().expect_err("there is no such program");
        assert!(missing.starts_with("cannot start /nowhere/systemctl: "), "{missing}");
    }
}
