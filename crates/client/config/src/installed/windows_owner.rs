//! Who may have written the service's configuration. It could name a program, which the next
//! command of an administrator would start.
//!
//! Every user of Windows can create `C:\ProgramData\dynflare`, and could then also read the secrets
//! that are saved there later, so such a folder is refused. The service itself can change the
//! configuration while the web UI is on, which leaves the [`HANDOVER_MARK`] behind.

use crate::installed::default_paths::{SERVICE_CONFIG, SERVICE_CONFIG_DIR};
use dynflare_net::system::windows::access::{LOCAL_SERVICE, current_account, has_trusted_owner};
use dynflare_net::system::windows::service::HANDOVER_MARK;
use std::io::{self, ErrorKind};
use std::path::Path;

/// Whether the service may have written this configuration, now or at an earlier time.
pub fn may_be_written_by_service(config: &Path) -> bool {
    let Ok(folder) = Path::new(SERVICE_CONFIG_DIR).canonicalize() else { return false };
    let config = std::path::absolute(config).unwrap_or_else(|_| config.to_owned());

    // The file may not exist yet, and a link may lead into the folder or out of it.
    let mut real_paths = config.ancestors().filter_map(|path| path.canonicalize().ok());
    Path::new(HANDOVER_MARK).exists() && real_paths.any(|path| path.starts_with(&folder))
}

/// Fails if this file or directory belongs to another user, or is a link.
pub fn check_owner(path: &Path) -> io::Result<()> {
    match has_trusted_owner(path) {
        Ok(true) => return Ok(()),
        Err(error) if error.kind() != ErrorKind::PermissionDenied => return Err(error),
        // An owner can hide even that from administrators.
        Ok(false) | Err(_) => {}
    }

    let reason = format!(
        "the owner of {} is another user, or it is a link, so Dynflare does not trust it; delete \
         or rename it",
        path.display()
    );
    Err(io::Error::new(ErrorKind::InvalidData, reason))
}

/// Fails if this is the configuration of the service, and another user may have written it.
pub(crate) fn check_config(path: &Path) -> io::Result<()> {
    // An administrator has chosen this file for the task of `dynflare generate windows`.
    let is_task = || current_account().as_deref() == Some(LOCAL_SERVICE);
    if !path.as_os_str().eq_ignore_ascii_case(SERVICE_CONFIG) || is_task() {
        return Ok(());
    }

    check_owner(Path::new(SERVICE_CONFIG_DIR))?;
    check_owner(path)
}
