//! The permissions of the files that a command creates.

use std::fs::OpenOptions;

/// The permissions of a new file.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum FileMode {
    /// The default of the system.
    Usual,
    /// Only the owner can read it.
    Secret,
}

impl FileMode {
    /// Sets the permissions that `options` give to a new file. Without Unix permissions, this has no effect.
    pub fn apply(self, options: &mut OpenOptions) {
        #[cfg(unix)]
        if self == Self::Secret {
            std::os::unix::fs::OpenOptionsExt::mode(options, 0o600);
        }
        #[cfg(not(unix))]
        let _ = (self, options);
    }
}
