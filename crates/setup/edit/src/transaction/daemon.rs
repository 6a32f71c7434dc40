//! Makes sure that a running daemon has accepted a change.

use crate::EditError;
use crate::prepared::TaskKind;
use crate::transaction::Transaction;
use dynflare_cli_common::daemon_config::{DaemonConfig, ReloadMode};
use dynflare_config::{Installation, InstallationKind};
use dynflare_report::status::ConfigStatus;
use std::path::Path;
use std::time::Duration;
use tokio::time::{Instant, sleep};

/// How long the daemon may need to load the files. It can wait for a slow provider, or for the
/// programs of secrets.
const RELOAD_TIMEOUT: Duration = Duration::from_secs(70);

/// How long it may stay silent, because it is busy or is being restarted.
const ANSWER_TIMEOUT: Duration = Duration::from_secs(8);

const RETRY_INTERVAL: Duration = Duration::from_millis(50);

impl Transaction<'_> {
    /// Fails if the daemon would ignore the change, because its variables or arguments replace that
    /// part of the file.
    pub(super) async fn check_daemon_uses_file(&mut self) -> Result<(), EditError> {
        let Some(state_dir) = &self.settings.state_dir.value else { return Ok(()) };
        let config = DaemonConfig::ask(state_dir, &self.edit.draft.path, ReloadMode::Keep).await;
        self.was_rejected = matches!(config, DaemonConfig::Rejected { .. });
        self.check_overrides(&config)
    }

    fn check_overrides(&self, config: &DaemonConfig) -> Result<(), EditError> {
        let DaemonConfig::Active(status) = config else { return Ok(()) };
        let edit = self.edit;
        let changes_records =
            edit.draft.has_changes() && !(edit.named.is_empty() && edit.removed.is_empty());

        let cause = if changes_records && let Some(origin) = &status.records_override {
            format!("it takes its hostnames from {origin}")
        } else if let Some(account) = &edit.new_credentials
            && let Some(origin) = status.credential_overrides.get(account)
        {
            format!("it takes these credentials from {origin}")
        } else {
            return Ok(());
        };

        let daemon = Installation::current().daemon_name();
        let hint = format!("make the change there, or start {daemon} without it");
        Err(EditError::failed(&format!("{daemon} would ignore this change"), &cause, Some(&hint)))
    }

    /// Lets the daemon load the files, and fails unless it accepts them. Returns what the user
    /// must know about it.
    pub(super) async fn wait_for_daemon(&self) -> Result<Vec<String>, EditError> {
        let config =
            reload_daemon(self.settings.state_dir.value.as_deref(), &self.edit.draft.path).await;
        self.check_overrides(&config)?;

        // Both have only variables, and the change is in the state.
        let draft = &self.edit.draft;
        if matches!(config, DaemonConfig::OtherFile(None)) && draft.is_new() && !draft.has_changes()
        {
            return Ok(Vec::new());
        }

        let mut notes = Vec::from_iter(self.other_page_note(&config));
        notes.extend(self.closed_page_note(&config));
        notes.extend(confirm_change(&config, self.edit.kind)?);
        Ok(notes)
    }

    /// The note if the page was turned on, and nothing shows it.
    fn closed_page_note(&self, config: &DaemonConfig) -> Option<String> {
        let is_closed = self.edit.kind == TaskKind::PagePassword
            && !self.settings.page_addresses().is_empty()
            && matches!(config, DaemonConfig::NoDaemon)
            && Installation::current().kind == InstallationKind::User;
        is_closed.then(|| {
            "the web UI only works while the daemon runs; start the daemon with `dynflare run`"
                .to_owned()
        })
    }

    /// The note if the page of the daemon is not where this command says.
    fn other_page_note(&self, config: &DaemonConfig) -> Option<String> {
        let DaemonConfig::Active(status) = config else { return None };
        let origin = status.listen_override.as_ref()?;
        let is_known = self.settings.listen_override().as_ref() == Some(origin);
        if self.edit.kind != TaskKind::PagePassword || is_known {
            return None;
        }

        let daemon = Installation::current().daemon_name();
        Some(format!(
            "{daemon} takes the address of the web UI from {origin}, and not from the file; to \
             change that, start it without {origin}"
        ))
    }
}

/// Lets the daemon with this state directory load the file, and waits for the result.
pub async fn reload_daemon(state_dir: Option<&Path>, path: &Path) -> DaemonConfig {
    let Some(state_dir) = state_dir else { return DaemonConfig::NoDaemon };
    let start = Instant::now();
    loop {
        match DaemonConfig::ask(state_dir, path, ReloadMode::Reload).await {
            DaemonConfig::Outdated if start.elapsed() < RELOAD_TIMEOUT => {}
            DaemonConfig::Silent(_) if start.elapsed() < ANSWER_TIMEOUT => {}
            config => return config,
        }
        sleep(RETRY_INTERVAL).await;
    }
}

/// Fails unless the daemon has accepted the change. Returns a note if the user must know more.
pub fn confirm_change(config: &DaemonConfig, kind: TaskKind) -> Result<Option<String>, EditError> {
    let daemon = Installation::current().daemon_name();
    let restart = format!("{}, and try again", Installation::current().restart_hint());
    let error = |cause: &str, hint| {
        EditError::failed(&format!("{daemon} has not accepted the change"), cause, hint)
    };

    match config {
        DaemonConfig::NoDaemon
        | DaemonConfig::Active(ConfigStatus { restart_reason: None, .. }) => Ok(None),
        DaemonConfig::Unknown(reason) => {
            Ok(Some(format!("could not confirm that {daemon} has loaded the change: {reason}")))
        }
        DaemonConfig::OtherFile(_) | DaemonConfig::Active(_) => {
            Ok(config.problem().map(|(message, hint)| format!("{message}; {hint}")))
        }
        DaemonConfig::Silent(reason) => Err(error(reason, Some(restart.as_str()))),
        DaemonConfig::Outdated => {
            Err(error("it has not loaded the files in time", Some(restart.as_str())))
        }
        DaemonConfig::Rejected { reason, .. } if kind == TaskKind::PagePassword => {
            Ok(Some(format!(
                "the previous password no longer works, but {daemon} rejects the rest of the \
                 configuration: {reason}"
            )))
        }
        DaemonConfig::Rejected { reason, hint } => Err(error(reason, hint.as_deref())),
    }
}
