//! Gives files back to the service's user, also if they were restored from another machine.
//!
//! A backup stores owners as numbers. If the user `dynflare` had the number 998 on the old machine
//! and has 997 here, the restored files belong to 998. The service's own directory shows what the
//! earlier numbers were.

use crate::output_file::paths_in;
use crate::privileges::service_secrets::trust::has_one_name;
use dynflare_config::{MANAGED_DIR, ServiceUser};
use dynflare_net::files::atomic_file;
use std::fs::Metadata;
use std::os::unix::fs::{MetadataExt, lchown};
use std::path::Path;

/// The numbers that the service's user had when its files were created. Without a restore, these
/// are its current ones.
#[derive(Clone, Copy)]
pub(super) struct EarlierUser(ServiceUser);

impl EarlierUser {
    pub(super) fn find(user: ServiceUser) -> Self {
        match Path::new(MANAGED_DIR).symlink_metadata() {
            Ok(metadata) if metadata.uid() != 0 => {
                Self(ServiceUser { id: metadata.uid(), group: metadata.gid() })
            }
            _ => Self(user),
        }
    }

    /// Whether the user still has these numbers.
    pub(super) fn is_current(self, user: ServiceUser) -> bool {
        self.0 == user
    }

    pub(super) fn owns(self, metadata: &Metadata) -> bool {
        metadata.uid() == self.0.id
    }

    /// Moves a file from the user's earlier group to its current one, and keeps the owner.
    pub(super) fn replace_group(self, user: ServiceUser, path: &Path, metadata: &Metadata) {
        if !self.is_current(user) && metadata.gid() == self.0.group {
            lchown(path, None, Some(user.group)).ok();
        }
    }
}

/// Gives the user its directory and the files in it, if the directory is missing or has another
/// owner.
pub(super) fn recover_managed_dir(user: ServiceUser) {
    let directory = Path::new(MANAGED_DIR);
    if user.owns(directory) || atomic_file::make_directory(directory).is_err() {
        return;
    }

    for path in paths_in(directory) {
        if let Some(metadata) = path.symlink_metadata().ok().filter(has_one_name) {
            give(user, &path, &metadata);
        }
    }

    // The directory changes last, so that the user cannot replace its files in the meantime.
    lchown(directory, Some(user.id), Some(user.group)).ok();
}

/// Makes the user the owner of a file. A file that the user already owns is not touched, because
/// the daemon reloads after each change.
pub(super) fn give(user: ServiceUser, path: &Path, metadata: &Metadata) {
    if metadata.uid() != user.id {
        lchown(path, Some(user.id), Some(user.group)).ok();
    }
}
