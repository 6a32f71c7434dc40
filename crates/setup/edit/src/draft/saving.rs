//! Saves a draft, or explains why it cannot be saved.

use crate::EditError;
use crate::draft::{BackupPolicy, ConfigDraft};
use dynflare_cli_common::exit::Exit;
use dynflare_cli_common::output_file::{self, FileError, FileToWrite, StagedFiles};
use dynflare_config::{self as config, Installation};
use dynflare_engine::config_lock::ConfigLock;
use dynflare_messages::problem::Problem;
#[cfg(unix)]
use dynflare_messages::shell::chmod_command;
use dynflare_messages::shell::{ADMINISTRATOR, quote_path};
use dynflare_net::error::os_error_text;
use dynflare_net::text::encoding::UNREADABLE;
use std::io::ErrorKind;
use std::path::Path;

/// Why the configuration is read-only.
#[derive(Clone, Copy)]
enum Obstacle<'p> {
    /// The records are in a variable.
    Variables,
    /// This file or directory cannot be written.
    File { path: &'p Path, kind: ErrorKind },
}

impl ConfigDraft {
    /// The secrets and the configuration, in this order, so that the configuration never refers to
    /// missing files.
    pub fn files(&self) -> Vec<FileToWrite> {
        let mut files = self.secret_files();
        if self.has_changed_text() {
            let needs_backup = match self.backups {
                BackupPolicy::Secrets => self.has_other_encoding(),
                BackupPolicy::SecretsAndConfig => true,
                BackupPolicy::Nothing => false,
            };
            files.push(FileToWrite {
                needs_backup,
                ..FileToWrite::usual(self.path.clone(), self.file.to_string().into_bytes())
            });
        }

        let backup_dir = self.new_files_dir();
        if backup_dir != Path::new("") {
            for file in &mut files {
                file.backup_dir = Some(self.path.with_file_name(backup_dir));
            }
        }
        files
    }

    /// Whether saving would change a file. A secret may be the one that its file already has.
    pub fn differs_from_files(&self) -> bool {
        let is_saved = |file: &FileToWrite| {
            std::fs::read(&file.path).is_ok_and(|content| content == file.content)
        };
        !self.files().iter().all(is_saved)
    }

    /// Fails if only root can change the file, and the user is another one.
    pub fn check_user(&self) -> Result<(), EditError> {
        let is_denied = output_file::check_writable(&self.path)
            .is_err_and(|error| error.kind() == ErrorKind::PermissionDenied);
        if !is_denied || !self.is_of_service() || self.records_variable.is_some() {
            return Ok(());
        }

        #[cfg(unix)]
        if self.environment.is_for_service() {
            let user = Installation::current().service_user;
            let (cause, hint) = if user.is_some_and(|user| user.owns(&self.path)) {
                let hint = format!("run {}", chmod_command("u+w", &self.path));
                ("the file is read-only, even for its owner", hint)
            } else {
                let cause = "root does not trust it, because the user `dynflare` can replace it";
                (cause, config::take_back_steps())
            };
            return Err(EditError::failed(&self.cannot_change(), cause, Some(&hint)));
        }

        let cause = format!(
            "it is the configuration of the service, which only {ADMINISTRATOR} can change"
        );
        Err(EditError::failed(&self.cannot_change(), &cause, Some("run the command with `sudo`")))
    }

    /// Fails if the file was changed since it was read.
    pub fn check_unchanged(&self) -> Result<(), EditError> {
        if config::read_config_bytes(&self.path).ok() == self.previous {
            return Ok(());
        }
        Err(EditError::failed(
            &self.cannot_change(),
            "it was edited in the meantime",
            Some("try again"),
        ))
    }

    /// Fails if the text has changed and cannot be saved. The message says what the user must
    /// change instead.
    pub fn check_writable(&self) -> Result<(), EditError> {
        if self.has_changed_text() { self.check_can_change() } else { Ok(()) }
    }

    /// Fails if a new secret could not be saved, which also needs a new file or a backup. Call this
    /// before asking for one.
    pub fn check_can_save_secret(&self) -> Result<(), EditError> {
        self.check_can_change()?;
        self.check_path(&Path::new(".").join(&self.path).with_file_name(self.new_files_dir()))
    }

    /// Fails if no change of the text could be saved.
    pub fn check_can_change(&self) -> Result<(), EditError> {
        if self.is_converted {
            return Err(self.other_client_error());
        }
        if let Some(name) = self.records_variable {
            return Err(self.read_only_error(
                &format!("Dynflare is configured with environment variables, such as {name}"),
                Obstacle::Variables,
            ));
        }

        self.check_path(&self.path)?;
        self.check_encoding()
    }

    /// Fails if saving the file as UTF-8 would damage a character, for example in a comment that
    /// was written in Windows-1252.
    pub fn check_encoding(&self) -> Result<(), EditError> {
        if !self.has_other_encoding() || !self.file.to_string().contains(UNREADABLE) {
            return Ok(());
        }

        let previous = self.previous_text();
        let line = previous.lines().take_while(|line| !line.contains(UNREADABLE)).count() + 1;
        let cause = format!("line {line} contains characters that are not UTF-8");
        let hint = "open the file in an editor, and save it as UTF-8";
        Err(EditError::failed(&self.cannot_change(), &cause, Some(hint)))
    }

    /// Whether the existing file is not in UTF-8.
    fn has_other_encoding(&self) -> bool {
        self.previous.as_deref().is_some_and(|bytes| str::from_utf8(bytes).is_err())
    }

    fn check_path(&self, path: &Path) -> Result<(), EditError> {
        let Err(error) = output_file::check_writable(path) else { return Ok(()) };

        let cause = format!("{}: {}", path.display(), os_error_text(&error));
        Err(self.read_only_error(&cause, Obstacle::File { path, kind: error.kind() }))
    }

    fn read_only_error(&self, cause: &str, obstacle: Obstacle<'_>) -> EditError {
        let remedy = self.remedy(obstacle);

        // The differences of a new file would be its whole text.
        let is_remedy_enough =
            remedy.is_some() && matches!(obstacle, Obstacle::File { .. }) && self.is_new();
        let shows_differences = self.has_changed_text() && !is_remedy_enough;
        let differences = if shows_differences { self.differences() } else { String::new() };

        let by_hand = "make this change by hand";
        let hint = match remedy {
            _ if shows_differences && self.has_only_variables() => {
                "set these environment variables:".to_owned()
            }
            Some(remedy) if shows_differences => format!("{remedy}; or {by_hand}:"),
            Some(remedy) => remedy,
            None if shows_differences => format!("{by_hand}:"),
            None => by_hand.to_owned(),
        };

        let problem =
            Problem::error("cannot change the configuration").with_cause(cause).with_hint(hint);
        EditError::Failed(vec![problem.with_listing(differences)], Exit::Failed)
    }

    /// How the user can make the configuration writable.
    fn remedy(&self, obstacle: Obstacle<'_>) -> Option<String> {
        let remedy = match (Installation::current().container(), obstacle) {
            (Some(container), Obstacle::File { path, kind: ErrorKind::PermissionDenied }) => {
                // The start of the container has already advised a command for the whole volume.
                let (state_dir, _) = config::state_dir(&self.environment, &self.arguments);
                return Some(match state_dir.value.filter(|volume| path.starts_with(volume)) {
                    Some(volume) => container.access_hint(path, &quote_path(&volume)),
                    None => container.file_hint(path),
                });
            }
            (Some(container), Obstacle::File { .. }) => container.platform.read_only_hint(),
            (Some(container), Obstacle::Variables) => {
                let place = container.platform.variables_place();
                let password =
                    if self.is_for_browser { "" } else { " and set DYNFLARE_PAGE_PASSWORD" };
                return Some(format!(
                    "change RECORDS {place}; to manage your hostnames in the web UI instead, \
                     remove RECORDS{password}"
                ));
            }
            (None, _) if self.is_for_browser && self.is_of_service() => {
                "to let the service save changes, run `sudo dynflare service install`"
            }
            (None, _) => return None,
        };
        Some(remedy.to_owned())
    }

    /// Writes the files under temporary names.
    pub(crate) fn stage(&self) -> Result<StagedFiles, EditError> {
        StagedFiles::prepare(&self.files()).map_err(|failure| self.staging_error(failure))
    }

    fn staging_error(&self, failure: FileError) -> EditError {
        let kind = failure.error.kind();
        if !matches!(kind, ErrorKind::PermissionDenied | ErrorKind::ReadOnlyFilesystem) {
            return failure.into();
        }

        let cause = format!(
            "{} or its directory: {}",
            failure.path.display(),
            os_error_text(&failure.error)
        );
        let directory = failure.path.parent().unwrap_or(&failure.path);
        self.read_only_error(&cause, Obstacle::File { path: directory, kind })
    }

    /// Writes the files, or none of them. This does not involve DNS, and does not wait for the
    /// daemon.
    pub fn save(&self, _lock: &ConfigLock) -> Result<StagedFiles, EditError> {
        self.check_unchanged()?;
        self.check_writable()?;
        Ok(output_file::write(&self.files())?)
    }
}
