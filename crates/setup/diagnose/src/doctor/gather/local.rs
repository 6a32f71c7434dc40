//! Checks of the local disk: the permissions of the configuration files, and the state directory.

use crate::findings::{Finding, files};
use dynflare_config::{Diagnostic, Settings};
use dynflare_messages::clean::Cleaner;
use dynflare_net::error::os_error_text;
#[cfg(windows)]
use dynflare_net::system::windows::access::{FileAccess, FileAudience};
use std::io::ErrorKind;
use std::path::Path;

/// The findings about the files.
pub(super) fn check_files(
    settings: &Settings,
    notices: &[Diagnostic],
    has_all_secrets: bool,
    cleaner: &Cleaner,
) -> Vec<Finding> {
    let modes: Vec<_> = settings.files().iter().map(|path| (path.clone(), mode(path))).collect();
    // An access list can name any other account, which is neither private nor public.
    #[cfg(windows)]
    let has_all_secrets =
        has_all_secrets && modes.iter().all(|(path, _)| FileAccess::is_private(path));
    let mut findings = files::judge_permissions(&modes, notices, has_all_secrets, cleaner);

    findings.push(match &settings.state_dir.value {
        Some(path) => files::judge_state_dir(path, check_state_dir(path), cleaner),
        None => files::describe_unset_state_dir(),
    });
    findings
}

#[cfg(unix)]
fn mode(path: &Path) -> Option<u32> {
    use std::os::unix::fs::MetadataExt;
    // The permissions of a pipe or a device (`/dev/fd/3`) have another meaning.
    let metadata = std::fs::metadata(path).ok().filter(std::fs::Metadata::is_file)?;
    Some(metadata.mode())
}

/// The permission bit that lets every user write, according to the access list.
#[cfg(windows)]
fn mode(path: &Path) -> Option<u32> {
    let access = FileAccess::of(&std::fs::File::open(path).ok()?).ok()?;
    Some(if access.writers == FileAudience::Everyone { 0o002 } else { 0 })
}

/// Whether the state directory exists, or why it cannot be used. The check does not write to it.
fn check_state_dir(path: &Path) -> Result<bool, String> {
    match std::fs::metadata(path) {
        Ok(metadata) if !metadata.is_dir() => Err("it is not a directory".to_owned()),
        Ok(_) => check_writable(path).map(|()| true),
        Err(error) if error.kind() == ErrorKind::NotFound => {
            // The daemon creates a missing directory, including missing parents.
            let parent =
                path.ancestors().skip(1).find(|parent| parent.exists()).unwrap_or(Path::new("."));
            check_writable(parent).map_err(|reason| {
                format!("it cannot be created in {}: {reason}", parent.display())
            })?;
            Ok(false)
        }
        Err(error) => Err(os_error_text(&error)),
    }
}

#[cfg(unix)]
fn check_writable(folder: &Path) -> Result<(), String> {
    use rustix::fs::{Access, access};
    access(folder, Access::WRITE_OK | Access::EXEC_OK).map_err(|error| os_error_text(&error.into()))
}

#[cfg(not(unix))]
fn check_writable(folder: &Path) -> Result<(), String> {
    match std::fs::metadata(folder) {
        Ok(metadata) if metadata.permissions().readonly() => Err("it is read-only".to_owned()),
        Ok(_) => Ok(()),
        Err(error) => Err(os_error_text(&error)),
    }
}
