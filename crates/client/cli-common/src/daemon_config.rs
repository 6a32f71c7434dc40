//! Compares the configuration of a running daemon with the file that a command uses.

use crate::output::Output;
use crate::state_dirs::StateDirs;
use dynflare_config::{self as config, ConfigArguments, Environment, Installation};
use dynflare_daemon::control::ConfigReport;
use dynflare_daemon::control::{ControlRequest, ControlRequestError, ask};
use dynflare_messages::clean::Cleaner;
use dynflare_messages::problem::Problem;
use dynflare_net::files::file_versions::file_version;
use dynflare_report::status::ConfigStatus;
use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

/// How the daemon in a state directory relates to a configuration file.
#[derive(Debug)]
pub enum DaemonConfig {
    /// No daemon is running.
    NoDaemon,
    /// This user may not ask it, or it has an earlier version. Contains the reason and the remedy.
    Unknown(String),
    /// It does not answer. Contains the reason.
    Silent(String),
    /// It uses another file, or none.
    OtherFile(Option<PathBuf>),
    /// It has not read the current files.
    Outdated,
    /// It has read them, and continues with the previous configuration.
    Rejected {
        /// The errors in one line.
        reason: String,
        /// What the user can do.
        hint: Option<String>,
    },
    /// It uses them.
    Active(ConfigStatus),
}

/// Whether the daemon loads changed files before it answers.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ReloadMode {
    /// It only answers.
    Keep,
    /// It loads them first, which can take longer than the request.
    Reload,
}

impl DaemonConfig {
    /// Asks the daemon that has the state directory of this command.
    pub async fn find(environment: &Environment, arguments: &ConfigArguments) -> Self {
        let (state_dir, _) = config::state_dir(environment, arguments);
        match state_dir.value.zip(config::config_path(environment, arguments)) {
            Some((state_dir, path)) => Self::ask(&state_dir, &path, ReloadMode::Keep).await,
            None => Self::NoDaemon,
        }
    }

    /// Asks the first daemon that runs in one of these directories. That can be the system service,
    /// although the command has a state directory of its own.
    pub async fn find_in(folders: &StateDirs, config_file: Option<&Path>) -> Self {
        let Some(path) = config_file else { return Self::NoDaemon };
        for folder in &folders.all {
            let config = Self::ask(folder, path, ReloadMode::Keep).await;
            if !matches!(config, Self::NoDaemon) {
                return config;
            }
        }
        Self::NoDaemon
    }

    /// The configuration file of the daemon in a state directory.
    pub(crate) async fn file_of(state_dir: &Path) -> Option<PathBuf> {
        request_report(state_dir, ReloadMode::Keep).await.ok()?.config.path
    }

    /// The accounts for which the daemon in a state directory has credentials in variables. Empty
    /// if it uses another file than `path`.
    pub async fn variable_accounts(state_dir: &Path, path: &Path) -> BTreeSet<String> {
        match request_report(state_dir, ReloadMode::Keep).await {
            Ok(ConfigReport { config, .. }) if config.path.is_none() || has_path(&config, path) => {
                config.variable_accounts
            }
            Ok(_) | Err(_) => BTreeSet::new(),
        }
    }

    /// Asks the daemon in a state directory about the file at `path`.
    pub async fn ask(state_dir: &Path, path: &Path, mode: ReloadMode) -> Self {
        let ConfigReport { config, is_outdated, mistake, hint } =
            match request_report(state_dir, mode).await {
                Ok(report) => report,
                Err(other) => return other,
            };

        // In a container, the same file has another path.
        let has_version = config.version.is_some() && config.version == file_version(path);
        match mistake {
            _ if !has_version && !has_path(&config, path) => Self::OtherFile(config.path),
            // The file is hidden from the daemon.
            Some(reason) if config.version.is_none() && !is_outdated => {
                Self::Rejected { reason, hint }
            }
            _ if !has_version || is_outdated => Self::Outdated,
            Some(reason) => Self::Rejected { reason, hint },
            None => Self::Active(config),
        }
    }

    /// Why the daemon does not do what the file says, and what the user can do.
    pub fn problem(&self) -> Option<(String, String)> {
        let daemon = Installation::current().daemon_name();
        let restart = Installation::current().restart_hint();

        let (message, hint) = match self {
            Self::NoDaemon | Self::Unknown(_) | Self::Silent(_) => return None,
            Self::OtherFile(Some(path)) => (
                format!("{daemon} uses a different configuration file: {}", path.display()),
                "to use that one, give this command the same `--config`".to_owned(),
            ),
            Self::OtherFile(None) => (
                format!("{daemon} was started without a configuration file"),
                format!("{restart}, or give this command the same environment variables"),
            ),
            Self::Outdated => (
                format!("{daemon} has not loaded the current configuration"),
                format!("run `dynflare kick`; if this does not help, {restart}"),
            ),
            Self::Rejected { reason, hint } => (
                format!(
                    "{daemon} has rejected the configuration, and uses the previous one: {reason}"
                ),
                hint.clone().unwrap_or_else(|| {
                    format!(
                        "correct this; {daemon} may have different environment variables and \
                         permissions than this command"
                    )
                }),
            ),
            Self::Active(ConfigStatus { restart_reason: Some(reason), .. }) => {
                (reason.clone(), restart.to_owned())
            }
            Self::Active(config) => {
                if config.has_no_saved_records {
                    return None;
                }

                let origin = config.records_override.as_ref()?;
                let setting = origin.trim_start_matches('$');
                (
                    format!(
                        "{daemon} takes its hostnames from {origin}, not from the configuration \
                         file"
                    ),
                    format!("to use the saved hostnames, remove {setting}"),
                )
            }
        };
        let cleaner = Cleaner::default();
        Some((cleaner.clean(&message), cleaner.clean(&hint)))
    }

    /// The problem and its hint, if the daemon uses another file.
    pub fn other_file_problem(&self) -> Option<(String, String)> {
        self.problem().filter(|_| matches!(self, Self::OtherFile(_)))
    }

    /// Whether the daemon can only use all of the file after a restart.
    pub fn needs_restart(&self) -> bool {
        matches!(self, Self::Active(ConfigStatus { restart_reason: Some(_), .. }))
    }

    /// Prints the problem, if there is one.
    pub fn warn(&self, output: &Output) {
        if let Some((message, hint)) = self.problem() {
            output.problem(&Problem::warning(message).with_hint(hint));
        }
    }
}

fn has_path(config: &ConfigStatus, path: &Path) -> bool {
    config.path.as_ref().is_some_and(|own| own.canonicalize().ok() == path.canonicalize().ok())
}

async fn request_report(state_dir: &Path, mode: ReloadMode) -> Result<ConfigReport, DaemonConfig> {
    let request =
        if mode == ReloadMode::Reload { ControlRequest::Reload } else { ControlRequest::Config };
    let other_version =
        || DaemonConfig::Unknown("it runs a different version of Dynflare; restart it".to_owned());
    match ask(state_dir, request).await {
        Ok(value) => serde_json::from_value(value).map_err(|_| other_version()),
        Err(ControlRequestError::Refused(_)) => Err(other_version()),
        Err(ControlRequestError::NoDaemon { .. } | ControlRequestError::TooLong { .. }) => {
            Err(DaemonConfig::NoDaemon)
        }
        Err(
            error @ (ControlRequestError::Forbidden { .. } | ControlRequestError::SilentService),
        ) => Err(DaemonConfig::Unknown(error.to_string())),
        Err(error @ (ControlRequestError::TimedOut | ControlRequestError::InvalidResponse(_))) => {
            Err(DaemonConfig::Silent(error.to_string()))
        }
    }
}
