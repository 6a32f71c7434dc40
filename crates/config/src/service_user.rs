//! The user of the service, and whether a configuration belongs to that user.
//!
//! A configuration can name programs, files and servers. If the service can change it, root must therefore not load it.

use super::default_paths::{MANAGED_DIR, SERVICE_CONFIG, SERVICE_CONFIG_DIR};
use std::fs;
use std::os::unix::fs::MetadataExt;
use std::path::Path;

/// A user of this machine.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ServiceUser {
    /// Its number.
    pub id: u32,
    /// The number of its primary group.
    pub group: u32,
}

impl ServiceUser {
    /// The name that the service files use.
    pub const NAME: &str = "dynflare";

    /// Finds a user in `/etc/passwd` (passwd(5)). A temporary user of systemd is not there.
    pub fn find(name: &str) -> Option<Self> {
        let users = fs::read("/etc/passwd").ok()?;
        let users = String::from_utf8_lossy(&users);
        let fields = users.lines().find_map(|line| line.strip_prefix(name)?.strip_prefix(':'))?;
        let mut numbers = fields.split(':').skip(1).map(str::parse);
        Some(Self { id: numbers.next()?.ok()?, group: numbers.next()?.ok()? })
    }

    /// The user that this process must become first, if it is root and the service can change this configuration.
    pub fn required_for(config: &Path) -> Option<Self> {
        if !rustix::process::geteuid().is_root() {
            return None;
        }
        let real = config.canonicalize().unwrap_or_else(|_| config.to_owned());
        let is_linked = Path::new(SERVICE_CONFIG).canonicalize().is_ok_and(|target| target == real);
        if !is_linked && !real.starts_with(SERVICE_CONFIG_DIR) && !config.starts_with(MANAGED_DIR) {
            return None;
        }

        // A file of root can be a copy of what the service has written.
        let is_of_service =
            is_linked || config == Path::new(SERVICE_CONFIG) || config.starts_with(MANAGED_DIR);
        let user = Self::find(Self::NAME).filter(|user| user.id != 0)?;
        (user.owns(config) || is_of_service && user.owns(Path::new(MANAGED_DIR))).then_some(user)
    }

    /// Whether the file or directory belongs to this user.
    pub fn owns(self, path: &Path) -> bool {
        path.metadata().is_ok_and(|metadata| metadata.uid() == self.id)
    }
}
