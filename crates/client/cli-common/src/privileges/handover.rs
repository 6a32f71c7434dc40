//! Gives the configuration to the service when the page is turned on.

use crate::privileges::service_access::is_in_config_dir;
use crate::privileges::service_secrets::repair;
use dynflare_config::{MANAGED_DIR, SERVICE_CONFIG, ServiceControl, ServiceUser};
use dynflare_net::error::os_error_text;
use dynflare_net::files::atomic_file;
use std::os::unix::fs::chown;
use std::path::{Path, PathBuf};

/// Lets the service change its configuration, and these secrets if they are next to it. From then
/// on, root no longer loads the configuration.
pub fn hand_over(
    user: ServiceUser,
    secrets: impl IntoIterator<Item = PathBuf>,
) -> Result<(), String> {
    let secrets = secrets.into_iter().filter(|path| path.is_file() && is_in_config_dir(path));
    let files: Vec<PathBuf> = secrets.chain([SERVICE_CONFIG.into()]).collect();

    let error = |error| {
        format!("cannot let the service change {SERVICE_CONFIG}: {}", os_error_text(&error))
    };
    atomic_file::make_directory(Path::new(MANAGED_DIR)).map_err(error)?;
    for path in files.iter().map(PathBuf::as_path).chain([Path::new(MANAGED_DIR)]) {
        if ServiceControl::of_user(user, path) != ServiceControl::Target {
            chown(path, Some(user.id), Some(user.group)).map_err(error)?;
        }
    }

    // This adds them to root's list.
    repair();
    if user.owns(Path::new(SERVICE_CONFIG)) {
        return Ok(());
    }
    Err(format!(
        "cannot let the service change {SERVICE_CONFIG}: it can replace a directory or link on the \
         way to the file; check where the path leads, and give that file to the user {} yourself",
        ServiceUser::NAME
    ))
}
