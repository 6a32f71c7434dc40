//! The first lines in the log of a container: what is wrong with its user or its volume.
//!
//! The daemon still starts, because it can update records without saving anything.

use dynflare_cli_common::output::Output;
use dynflare_cli_common::output_file::paths_in;
use dynflare_config::{self as config, ConfigArguments, Environment, Installation};
use dynflare_messages::problem::Problem;
use dynflare_messages::shell;
use dynflare_net::files::atomic_file;
use std::fs::File;
use std::io::ErrorKind;
use std::path::{Path, PathBuf};

pub(super) fn warn_about_ids(environment: &Environment, output: &Output) {
    if let Some(container) = Installation::current().container()
        && let Some((text, hint)) = container.ignored_ids(|name| environment.get(name))
    {
        output.problem(&Problem::warning(text).with_hint(hint));
    }
}

pub(super) fn warn_about_volume(
    arguments: &ConfigArguments,
    environment: &Environment,
    output: &Output,
) {
    if let Some(container) = Installation::current().container()
        && let Some(directory) = config::state_dir(environment, arguments).0.value
        && let Some(path) = denied_path(&directory)
    {
        let text = format!("Dynflare cannot use its state directory {}", directory.display());
        let hint = container.access_hint(&path, &shell::quote_path(&directory));
        output.problem(&Problem::warning(text).with_hint(hint));
    }
}

/// The directory if this user may not write to it, or something in it that another user has left.
fn denied_path(directory: &Path) -> Option<PathBuf> {
    let is_denied = |error: std::io::Error| error.kind() == ErrorKind::PermissionDenied;
    if atomic_file::check_writable(directory).is_err_and(is_denied) {
        return Some(directory.to_owned());
    }

    // Opening a socket or a pipe would fail or wait. Only root can open the `lost+found` of a
    // volume.
    let entries = paths_in(directory).filter(|path| !path.ends_with("lost+found"));
    let mut paths = entries.filter(|path| path.is_file() || path.is_dir());
    paths.find(|path| File::open(path).is_err_and(is_denied))
}
