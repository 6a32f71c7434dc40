//! Saves that `sudo` does not find the installed program, so that all hints can name its path.

use crate::service::init_system::InitSystem;
use dynflare_cli_common::output_file::FileToWrite;
use dynflare_config::Environment;
use dynflare_messages::shell::{CommandReader, ProgramNames, SUDO_PATH_MARKER};
use dynflare_net::files::atomic_file::check_writable;
use std::path::Path;

const TEXT: &str = "While this file exists, Dynflare's hints have the program's path after sudo.\n";

/// The file for that, if it is needed. `sudo` passes the folders that it searches in `PATH`.
pub(super) fn find(init_system: &InitSystem, environment: &Environment) -> Option<FileToWrite> {
    environment.get("SUDO_USER")?;
    let folder = Path::new(init_system.program).parent()?;

    // The service also works without the file.
    check_writable(Path::new(SUDO_PATH_MARKER)).ok()?;

    let is_searched = std::env::split_paths(environment.get("PATH")?).any(|path| path == folder);
    let is_found =
        CommandReader::current().program.after_sudo == ProgramNames::default().after_sudo;
    (!is_searched && !is_found).then(|| FileToWrite::installed(SUDO_PATH_MARKER, TEXT, 0o644))
}
