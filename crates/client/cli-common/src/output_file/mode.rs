//! The permissions of the files that a command creates.

use std::fs::OpenOptions;

/// The permissions of a file. An existing one keeps its own, unless the variant says otherwise.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum FileMode {
    /// The default of the system.
    Usual,
    /// Only the owner can read it.
    Secret,
    /// The same, also if all users can read the existing file.
    Private,
    /// Exactly these, for a program or a service definition. It takes the place of an existing file
    /// or link.
    Installed(u32),
}

impl FileMode {
    /// Sets the permissions that `options` give to a new file. Without Unix permissions, this has
    /// no effect.
    pub(super) fn apply(self, options: &mut OpenOptions) {
        #[cfg(unix)]
        if self != Self::Usual {
            std::os::unix::fs::OpenOptionsExt::mode(options, 0o600);
        }
        #[cfg(not(unix))]
        let _ = (self, options);
    }
}
