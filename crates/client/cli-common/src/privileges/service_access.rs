//! Lets the service's user read and change files. Root must only name files that it has chosen
//! itself.
//!
//! `/etc/dynflare` stays root's, so the service can neither create nor replace anything in it. With
//! the page, the service owns the configuration and its secrets, overwrites them in place, and
//! saves new files in a directory of its own.

use dynflare_config::{SERVICE_CONFIG_DIR, SERVICE_STATE_DIR, ServiceControl, ServiceUser};
use dynflare_net::files::atomic_file;
use std::fs::{self, Metadata, Permissions};
use std::io;
use std::os::unix::fs::{MetadataExt, PermissionsExt, chown, lchown};
use std::path::{Path, PathBuf};

/// The permission bits of one class of users.
pub(crate) const READ: u32 = 0o4;
pub(crate) const WRITE: u32 = 0o2;
pub(crate) const EXECUTE: u32 = 0o1;

/// Fails unless the user has these rights, or can get them because the path belongs to Dynflare.
pub(crate) fn grant(user: ServiceUser, path: &Path, rights: u32) -> io::Result<()> {
    if path == Path::new(SERVICE_STATE_DIR) {
        take_over_state(user, path)?;
    }

    let is_roots_choice = ServiceControl::of_user(user, path) != ServiceControl::Target;
    let (written, real) = (std::path::absolute(path)?, path.canonicalize()?);
    let directories = written.ancestors().skip(1).chain(real.ancestors().skip(1));
    for (path, rights) in
        directories.map(|directory| (directory, EXECUTE)).chain([(&*real, rights)])
    {
        let metadata = fs::metadata(path)?;
        if rights_of(user, &metadata) & rights == rights {
            continue;
        }

        if rights & WRITE != 0 || !is_roots_choice || !can_share(path, Some(user)) {
            return Err(io::ErrorKind::PermissionDenied.into());
        }
        chown(path, None, Some(user.group))?;
        fs::set_permissions(
            path,
            Permissions::from_mode(metadata.mode() & 0o707 | (READ | rights) << 3),
        )?;
    }
    Ok(())
}

/// Lets the user read those of the files that [can be shared](can_share).
pub fn share<'p>(user: ServiceUser, paths: impl IntoIterator<Item = &'p PathBuf>) {
    for path in paths {
        // The service reports the files that it cannot read.
        grant(user, path, READ).ok();
    }
}

/// Whether root can give the service's group access to a file, without taking it from another
/// group.
pub fn can_share(path: &Path, user: Option<ServiceUser>) -> bool {
    let own_group = user.map_or(0, |user| user.group);
    let has_free_group = |metadata: Metadata| {
        [0, own_group].contains(&metadata.gid()) || metadata.mode() & 0o070 == 0
    };
    is_in_config_dir(path) && path.metadata().is_ok_and(has_free_group)
}

pub(crate) fn is_in_config_dir(path: &Path) -> bool {
    let directory = Path::new(SERVICE_CONFIG_DIR).canonicalize();
    path.canonicalize()
        .is_ok_and(|path| directory.is_ok_and(|directory| path.starts_with(directory)))
}

/// Gives the user the state that the service has saved as root. The directory changes last and only
/// once, so the user cannot have put anything into it.
fn take_over_state(user: ServiceUser, directory: &Path) -> io::Result<()> {
    atomic_file::make_directory(directory)?;
    if fs::metadata(directory)?.uid() != 0 {
        return Ok(());
    }

    for entry in fs::read_dir(directory)? {
        let entry = entry?;
        // Root can follow a link to places that the user cannot reach.
        if entry.file_type()?.is_symlink() {
            grant(user, &entry.path(), READ | WRITE)?;
        } else if !entry.file_type()?.is_dir() {
            lchown(entry.path(), Some(user.id), Some(user.group))?;
        }
    }
    chown(directory, Some(user.id), Some(user.group))
}

/// The permission bits that apply to the user, in the lowest three bits.
fn rights_of(user: ServiceUser, metadata: &Metadata) -> u32 {
    match (metadata.uid() == user.id, metadata.gid() == user.group) {
        (true, _) => metadata.mode() >> 6,
        (false, true) => metadata.mode() >> 3,
        (false, false) => metadata.mode(),
    }
}
