//! Decides which files root may share with the service.
//!
//! An attacker who has taken over the service wants root to share another file, such as
//! `/etc/shadow` or the key of `dynflare serve`. The attacker could put a link in the place of a
//! secret, or name that file in the configuration.

use crate::output_file::paths_in;
use dynflare_config::{
    self as config, MANAGED_DIR, SERVICE_CONFIG, SERVICE_CONFIG_DIR, ServiceControl, ServiceUser,
};
use std::collections::BTreeSet;
use std::fs::Metadata;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};

/// The metadata of a file whose owner and permissions root may change: a regular file below
/// `/etc/dynflare` that is not reached through a link, and that the service cannot replace.
pub(super) fn safe_file(path: &Path) -> Option<Metadata> {
    let relative = path.strip_prefix(SERVICE_CONFIG_DIR).ok()?;
    let directory = Path::new(SERVICE_CONFIG_DIR).canonicalize().ok()?;
    let real = path.canonicalize().ok()?;

    let has_link = real != directory.join(relative);
    if has_link || path.starts_with(MANAGED_DIR) {
        return None;
    }

    let mut parents = real.ancestors().skip(1).take_while(|parent| parent.starts_with(&directory));
    let has_parents_of_root =
        parents.all(|parent| parent.metadata().is_ok_and(|metadata| metadata.uid() == 0));
    if !has_parents_of_root || ServiceControl::of(path) == ServiceControl::Target {
        return None;
    }

    path.symlink_metadata().ok().filter(has_one_name)
}

/// Whether this is a regular file without hard links. A change of the owner would also apply to its
/// other names.
pub(super) fn has_one_name(metadata: &Metadata) -> bool {
    metadata.is_file() && metadata.nlink() == 1
}

/// The secrets that the configuration names, if root has just replaced it. They need not exist yet.
///
/// Root may only have copied a text that the service has written. So a secret must be directly in
/// `/etc/dynflare`, and must not belong to the server.
pub(super) fn secrets_of_replaced_config(user: ServiceUser) -> Vec<PathBuf> {
    if !has_root_replaced_config(user) {
        return Vec::new();
    }

    let of_server = files_of_server();
    let is_shareable = |path: &PathBuf| {
        let is_safe_or_missing = safe_file(path).is_some() || path.symlink_metadata().is_err();
        path.parent() == Some(Path::new(SERVICE_CONFIG_DIR))
            && is_safe_or_missing
            && !of_server.contains(path)
    };

    let config = Path::new(SERVICE_CONFIG);
    let text = config::read_config_text(config).unwrap_or_default();
    config::secret_files(config, &text).into_iter().filter(is_shareable).collect()
}

/// Whether the configuration belongs to root again, and the service cannot change it.
fn has_root_replaced_config(user: ServiceUser) -> bool {
    // A restore can also give root the configuration, but with the service's text. The service has
    // then lost its own directory, too.
    if !user.owns(Path::new(MANAGED_DIR)) {
        return false;
    }

    let config = Path::new(SERVICE_CONFIG);
    safe_file(config).is_some_and(|metadata| metadata.uid() == 0)
        && ServiceControl::of_user(user, config) == ServiceControl::None
}

/// The files next to the configuration that belong to `dynflare serve`: those with the names from
/// the guide, those of its group, its configurations, and the files that these name.
pub fn files_of_server() -> BTreeSet<PathBuf> {
    let directory = Path::new(SERVICE_CONFIG_DIR);
    let group = ServiceUser::find("dynflare-serve").map(|user| user.group);

    let mut files = BTreeSet::from(["echo.key", "serve.toml"].map(|name| directory.join(name)));
    for path in paths_in(SERVICE_CONFIG_DIR) {
        let Some(metadata) = path.metadata().ok().filter(Metadata::is_file) else { continue };

        if path.to_string_lossy().contains(".toml") {
            files.extend(server_files_of_config(&path));
        }
        if Some(metadata.gid()) == group {
            files.insert(path);
        }
    }
    files
}

/// The files that belong to the server according to one configuration. There are none unless it has
/// settings for the server.
fn server_files_of_config(path: &Path) -> BTreeSet<PathBuf> {
    let text = config::read_config_text(path).unwrap_or_default();
    let Some(named) = config::server_files(path, &text) else { return BTreeSet::new() };
    let mut files = BTreeSet::from_iter(named);

    // In the service's configuration and its backups, the service uses the accounts, too.
    let is_of_service = path.to_string_lossy().starts_with(SERVICE_CONFIG);
    if !is_of_service {
        files.extend(config::secret_files(path, &text));
        files.insert(path.to_owned());
    }
    files
}
