//! The user of the service.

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

    /// Whether the file or directory belongs to this user.
    pub fn owns(self, path: &Path) -> bool {
        path.metadata().is_ok_and(|metadata| metadata.uid() == self.id)
    }
}
