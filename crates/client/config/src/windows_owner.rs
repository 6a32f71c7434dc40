//! Refuses the service's configuration if another user has put it there.
//!
//! Every user of Windows can create `C:\ProgramData\dynflare`. A configuration in it could name a
//! program, which the next command of an administrator would start, and the folder's owner could
//! read the secrets that are saved there later.

use crate::default_paths::{SERVICE_CONFIG, SERVICE_CONFIG_DIR};
use dynflare_net::windows::access::{LOCAL_SERVICE, current_account, has_trusted_owner};
use std::io::{self, ErrorKind};
use std::path::Path;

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
pub(super) fn check_config(path: &Path) -> io::Result<()> {
    // An administrator has chosen this file for the task of `dynflare generate windows`.
    let is_task = || current_account().as_deref() == Some(LOCAL_SERVICE);
    if !path.as_os_str().eq_ignore_ascii_case(SERVICE_CONFIG) || is_task() {
        return Ok(());
    }

    check_owner(Path::new(SERVICE_CONFIG_DIR))?;
    check_owner(path)
}
