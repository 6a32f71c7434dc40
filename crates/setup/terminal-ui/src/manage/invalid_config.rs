//! Replaces or removes the password of the page in a configuration that cannot be loaded, because
//! the password may have leaked. Only its line is read and changed.

use crate::manage::page;
use crate::terminal::TerminalSession;
use dynflare_cli_common::daemon_config::DaemonConfig;
use dynflare_cli_common::output_file::{self, FileToWrite};
use dynflare_config::{self as config, ConfigEditor, Installation, SecretsToRead};
use dynflare_edit::EditError;
use dynflare_edit::draft::ConfigDraft;
use dynflare_edit::prepared::PreparedEdit;
use dynflare_edit::transaction::daemon::{confirm_change, reload_daemon};
use dynflare_edit::transaction::{TaskResult, lock_for_saving};
use dynflare_messages::problem::Problem;
use dynflare_web_forms::password::KEY;
use std::path::PathBuf;

/// The text of a configuration that cannot be loaded, split at the line with the password.
pub(super) struct InvalidConfig {
    path: PathBuf,
    before: Vec<u8>,
    password_line: ConfigEditor,
    after: Vec<u8>,
}

impl InvalidConfig {
    /// `None` if the configuration is valid, or has no password. The usual task then reports all
    /// errors.
    pub(super) fn find(terminal: &TerminalSession<'_>) -> Option<Self> {
        let environment = terminal.environment;
        let arguments = &terminal.invocation.arguments;
        if config::load(environment, arguments, SecretsToRead::None).is_ok() {
            return None;
        }
        let path = config::config_path(environment, arguments)?;
        let bytes = config::read_config_bytes(&path).ok()?;

        let lines: Vec<&[u8]> = bytes.split_inclusive(|byte| *byte == b'\n').collect();
        let parse = |line| ConfigEditor::from_bytes(line).filter(|line| line.get(&[KEY]).is_some());
        let (index, password_line) =
            lines.iter().enumerate().find_map(|(index, line)| Some((index, parse(line)?)))?;
        let others = lines[index + 1..].iter().copied().filter(|line| parse(line).is_none());
        let after = others.flatten().copied().collect();
        Some(Self { path, before: lines[..index].concat(), password_line, after })
    }

    pub(super) async fn change_password(
        self,
        arguments: &page::Args,
        terminal: &TerminalSession<'_>,
    ) -> Result<(PreparedEdit, TaskResult), EditError> {
        let environment = terminal.environment;
        let general_arguments = &terminal.invocation.arguments;
        if arguments.listen.is_some() || terminal.is_dry_run() {
            // These options need a valid configuration, so this reports its errors.
            ConfigDraft::open(environment, general_arguments)?;
        }

        let mut edit =
            PreparedEdit::new(ConfigDraft::new(self.path.clone(), environment, general_arguments));
        edit.draft.check_user()?;
        edit.draft.file = self.password_line;
        page::change_password(&mut edit, arguments, terminal).await?;

        edit.draft.check_encoding()?;
        let text = [self.before, edit.draft.file.to_string().into_bytes(), self.after].concat();
        let mut files = edit.draft.files();
        files.retain(|file| file.path != self.path);
        files.push(FileToWrite::usual(self.path.clone(), text).without_backup());

        let _lock = lock_for_saving(environment, general_arguments).await?;
        edit.draft.check_unchanged()?;
        output_file::write(&files)?;

        let (state_dir, _) = config::state_dir(environment, general_arguments);
        let daemon = reload_daemon(state_dir.value.as_deref(), &self.path).await;
        if let DaemonConfig::Unknown(_) = daemon {
            let title =
                "the change is saved, but the web UI may still accept the previous password";
            let restart = Installation::current().restart_hint();
            let hint =
                format!("correct the errors that `dynflare check` shows, and then {restart}");
            return Err(EditError::Incomplete(vec![Problem::error(title).with_hint(hint)]));
        }

        let note = confirm_change(&daemon, edit.kind)
            .map_err(|error| EditError::Incomplete(error.problems()))?;
        let note = note.unwrap_or_else(|| {
            "the rest of the configuration is invalid; `dynflare check` shows why".to_owned()
        });
        Ok((
            edit,
            TaskResult {
                notes: vec![note.into()],
                has_changed_config: true,
                has_changed_anything: true,
                ..TaskResult::default()
            },
        ))
    }
}
