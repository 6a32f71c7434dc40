//! Whether the service's user can change what a path leads to. Root asks that before it loads,
//! runs, shares or hands over a file.
//!
//! The answer follows from the owner and mode of the file, and of every directory and link on the
//! way to it. What belongs to other users than root does not count. Neither does the permission of
//! all users outside of Dynflare's own paths: some file systems and mounts give it to every file.
//!
//! Until the page has given it the configuration, the service can only write its state. Any other
//! right is root's own decision then, and does not count.

use crate::installed::default_paths::{
    MANAGED_DIR, SERVICE_CONFIG, SERVICE_CONFIG_DIR, SERVICE_STATE_DIR,
};
use crate::installed::service_user::ServiceUser;
use std::collections::VecDeque;
use std::ffi::OsString;
use std::fs::{self, Metadata};
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};

#[cfg(test)]
mod tests;

/// The number of links after which Linux gives up (`path_resolution(7)`).
const MAX_LINKS: usize = 40;

/// What the service can change.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ServiceControl {
    /// Nothing.
    None,
    /// The content of the file or directory.
    Content,
    /// Also which file the path leads to. Root must not follow it.
    Target,
}

impl ServiceControl {
    /// What the service can change at this path. The user is looked up now, because a daemon of
    /// root may have run since before it existed.
    pub fn of(path: &Path) -> Self {
        ServiceUser::find(ServiceUser::NAME).map_or(Self::None, |user| Self::of_user(user, path))
    }

    /// The same for a service that has this user.
    pub fn of_user(user: ServiceUser, path: &Path) -> Self {
        let has_had_config = has_managed_dir() || user.owns(Path::new(SERVICE_CONFIG));
        if user.id == 0 || !(has_had_config || leads_through(path, SERVICE_STATE_DIR)) {
            return Self::None;
        }

        let own_directories = [SERVICE_CONFIG_DIR, SERVICE_STATE_DIR].map(Path::new);
        find_control(user, &steps(path), &own_directories)
    }
}

/// Whether the page is on, or has been.
pub(crate) fn has_managed_dir() -> bool {
    Path::new(MANAGED_DIR).symlink_metadata().is_ok()
}

/// Whether the system looks at this file or directory to open a path, under its name or its real
/// path.
pub(crate) fn leads_through(path: &Path, station: &str) -> bool {
    let station = Path::new(station);
    let real = station.canonicalize().unwrap_or_else(|_| station.to_owned());
    steps(path).iter().any(|step| step.path == station || step.path == real)
}

/// A directory, link or file that the system looks at to open a path.
struct PathStep {
    /// Its absolute path, in which only the last part can be a link.
    path: PathBuf,
    /// `None` if it does not exist. It is then the last step.
    metadata: Option<Metadata>,
}

/// The steps to a path, in order.
fn steps(path: &Path) -> Vec<PathStep> {
    let parts = |path: &Path| path.iter().map(OsString::from).collect::<VecDeque<_>>();
    let mut remaining = parts(&std::path::absolute(path).unwrap_or_else(|_| path.to_owned()));
    let mut directory = PathBuf::new();
    let mut steps = Vec::new();
    let mut links = 0;

    while let Some(part) = remaining.pop_front() {
        let path = match part.to_str() {
            Some(".") => continue,
            Some("..") => directory.parent().unwrap_or(&directory).to_owned(),
            _ => directory.join(part),
        };
        let metadata = path.symlink_metadata().ok();
        let target = fs::read_link(&path).ok();
        let is_last = metadata.is_none() || links > MAX_LINKS;
        steps.push(PathStep { path: path.clone(), metadata });

        match target {
            _ if is_last => break,
            Some(target) => {
                links += 1;
                remaining = parts(&target).into_iter().chain(remaining).collect();
            }
            None => directory = path,
        }
    }
    steps
}

fn find_control(
    user: ServiceUser,
    steps: &[PathStep],
    own_directories: &[&Path],
) -> ServiceControl {
    let mut is_own_path = false;
    for (index, PathStep { path, metadata }) in steps.iter().enumerate() {
        is_own_path |= own_directories.contains(&path.as_path());

        if metadata.as_ref().is_some_and(|metadata| can_write(user, metadata, is_own_path)) {
            return if index + 1 == steps.len() {
                ServiceControl::Content
            } else {
                ServiceControl::Target
            };
        }
    }
    ServiceControl::None
}

fn can_write(user: ServiceUser, metadata: &Metadata, is_own_path: bool) -> bool {
    if metadata.uid() != 0 {
        return metadata.uid() == user.id;
    }
    // The mode of a link has no meaning. In a sticky directory, only the owner of an entry can
    // replace it.
    if metadata.is_symlink() || metadata.is_dir() && metadata.mode() & 0o1000 != 0 {
        return false;
    }

    // What root has taken back keeps the group and the mode that the service has left.
    let has_group = metadata.gid() == user.group && user.group != 0;
    has_group && metadata.mode() & 0o020 != 0
        || (has_group || is_own_path) && metadata.mode() & 0o002 != 0
}
