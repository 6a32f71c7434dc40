//! Whether a configuration belongs to the service's user.
//!
//! A configuration can name programs, files and servers. If the service can change it, root must therefore not load it.

use super::default_paths::{MANAGED_DIR, SERVICE_CONFIG, SERVICE_CONFIG_DIR};
use super::installation::Installation;
use super::service_user::ServiceUser;
use std::fs;
use std::os::unix::fs::MetadataExt;
use std::path::Path;

/// Whether the service can change its configuration, or could on the machine that the files come from.
pub fn is_handed_over() -> bool {
    let installation = Installation::current();
    if !cfg!(target_os = "linux") || installation.container().is_some() {
        return false;
    }

    // Root takes the files back with `chown -R root`, which keeps their group. A copy without owners loses that, too.
    let is_taken_back = |managed: fs::Metadata| managed.uid() == 0 && managed.gid() != 0;
    fs::metadata(MANAGED_DIR).is_ok_and(|managed| !is_taken_back(managed))
        || belongs_to_service(Path::new(SERVICE_CONFIG))
}

/// Whether this process is root, and the service may have written this configuration. The process must then become the
/// service's user before it loads the file.
pub fn is_forbidden_for_root(config: &Path) -> bool {
    if !rustix::process::geteuid().is_root() {
        return false;
    }

    let real = config.canonicalize().unwrap_or_else(|_| config.to_owned());
    let is_linked = Path::new(SERVICE_CONFIG).canonicalize().is_ok_and(|target| target == real);
    if is_linked || config == Path::new(SERVICE_CONFIG) || config.starts_with(MANAGED_DIR) {
        return is_handed_over();
    }
    real.starts_with(SERVICE_CONFIG_DIR) && belongs_to_service(config)
}

/// The user is looked up now, because a daemon of root may have run since before it existed.
fn belongs_to_service(path: &Path) -> bool {
    ServiceUser::find(ServiceUser::NAME).is_some_and(|user| user.id != 0 && user.owns(path))
}
