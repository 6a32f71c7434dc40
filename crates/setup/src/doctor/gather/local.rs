//! Checks of the local disk: the permissions of the configuration files, and the state that earlier runs
//! saved.

use crate::findings::Finding;
use crate::findings::files::{self, FileFacts, FilePermissions, SecretReadState, StateDirStatus};
use dynflare_config::round_setup;
use dynflare_config::{Diagnostic, Settings};
use dynflare_core::saved_state::SavedState;
use dynflare_engine::state_file::LoadedState;
use dynflare_report::clean::Cleaner;
use dynflare_report::history::{self, HistoryContents};
use std::io::ErrorKind;
use std::path::{Path, PathBuf};

/// The state that earlier runs saved, or the reason why it cannot be read.
pub(super) fn read_saved_state(settings: &Settings) -> (SavedState, Vec<String>) {
    let LoadedState { saved_state, warning, .. } = round_setup::read_saved_state(settings);
    (saved_state, warning.iter().map(ToString::to_string).collect())
}

/// The history of the records.
pub(super) fn history(settings: &Settings) -> Result<HistoryContents, String> {
    let Some(folder) = settings.state_dir.value.as_deref() else { return Ok(HistoryContents::default()) };
    history::read(folder).map_err(|error| format!("cannot read the history: {error}"))
}

/// The findings about the files.
pub(super) fn check_files(
    settings: &Settings,
    (notices, coverage): (&[Diagnostic], SecretReadState),
    read_errors: &[String],
    cleaner: &Cleaner,
) -> Vec<Finding> {
    let files: Vec<FilePermissions> =
        settings.files().into_iter().map(|path| FilePermissions { mode: mode(&path), path }).collect();
    let state = settings.state_dir.value.as_deref().map_or(StateDirStatus::NotConfigured, state);
    files::judge(&FileFacts { files: &files, notices, coverage, state: &state, read_errors }, cleaner)
}

#[cfg(unix)]
fn mode(path: &Path) -> Option<u32> {
    use std::os::unix::fs::MetadataExt;
    // The permissions of a pipe or a device (`/dev/fd/3`) have another meaning.
    let metadata = std::fs::metadata(path).ok().filter(std::fs::Metadata::is_file)?;
    Some(metadata.mode())
}

/// Other systems have no such permission bits.
#[cfg(not(unix))]
fn mode(_: &Path) -> Option<u32> {
    None
}

/// Whether the state directory is usable. The check does not write to it.
fn state(path: &Path) -> StateDirStatus {
    let folder = path.to_owned();
    match std::fs::metadata(path) {
        Ok(metadata) if !metadata.is_dir() => {
            StateDirStatus::Unusable(folder, "it is not a directory".to_owned())
        }
        Ok(_) => match writable(path) {
            Ok(()) => StateDirStatus::Ready(folder),
            Err(reason) => StateDirStatus::Unusable(folder, reason),
        },
        Err(error) if error.kind() == ErrorKind::NotFound => {
            // The daemon creates a missing directory, including missing parents.
            let parent = path.ancestors().skip(1).find(|parent| parent.exists()).map(Path::to_owned);
            let parent =
                parent.filter(|parent| !parent.as_os_str().is_empty()).unwrap_or_else(|| PathBuf::from("."));
            match writable(&parent) {
                Ok(()) => StateDirStatus::Missing(folder),
                Err(reason) => StateDirStatus::Unusable(
                    folder,
                    format!("it cannot be created in {}: {reason}", parent.display()),
                ),
            }
        }
        Err(error) => StateDirStatus::Unusable(folder, error_text(&error)),
    }
}

#[cfg(unix)]
fn writable(folder: &Path) -> Result<(), String> {
    use rustix::fs::{Access, access};
    access(folder, Access::WRITE_OK | Access::EXEC_OK).map_err(|error| error_text(&error.into()))
}

#[cfg(not(unix))]
fn writable(folder: &Path) -> Result<(), String> {
    match std::fs::metadata(folder) {
        Ok(metadata) if metadata.permissions().readonly() => Err("it is read-only".to_owned()),
        Ok(_) => Ok(()),
        Err(error) => Err(error_text(&error)),
    }
}

/// The error message of the system, without the error number.
fn error_text(error: &std::io::Error) -> String {
    let text = error.to_string();
    text.split(" (os error").next().unwrap_or(&text).to_lowercase()
}
