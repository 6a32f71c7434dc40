//! Each command only reads the secrets that it needs.

use crate::keys::reader::SecretAccess;

/// Which secrets are read.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SecretsToRead {
    /// All secrets, for a check of the complete configuration.
    All,
    /// The secrets of accounts that a record uses, and of notifications, for the daemon.
    Run,
    /// The same for a single run, which skips notification targets whose secrets cannot be read.
    Update,
    /// The secrets of `[serve]` and of the accounts that its zones use.
    Serve,
    /// The secrets of accounts that a record uses.
    ReadRecords,
    /// Only the secrets of notifications.
    Notifications,
    /// Only the secrets of the sources in the pool, for commands that query sources but no
    /// provider.
    Sources,
    /// No secrets, for commands that send no requests. Accounts are not opened.
    None,
}

impl SecretsToRead {
    /// Whether the command needs at least one record, and the secrets of its account.
    pub fn requires_records(self) -> bool {
        matches!(self, Self::All | Self::Run | Self::Update | Self::ReadRecords)
    }

    pub(super) fn for_sources(self) -> SecretAccess {
        match self {
            Self::All | Self::Run | Self::Update | Self::ReadRecords | Self::Sources => {
                SecretAccess::Read
            }
            Self::Serve | Self::Notifications | Self::None => SecretAccess::Skip,
        }
    }

    pub(super) fn for_notifications(self) -> SecretAccess {
        match self {
            Self::All | Self::Run | Self::Update | Self::Notifications => SecretAccess::Read,
            Self::Serve | Self::ReadRecords | Self::Sources | Self::None => SecretAccess::Skip,
        }
    }

    pub(super) fn for_serve(self) -> SecretAccess {
        if matches!(self, Self::All | Self::Serve) {
            SecretAccess::Read
        } else {
            SecretAccess::Skip
        }
    }

    pub(super) fn for_page(self) -> SecretAccess {
        if matches!(self, Self::All | Self::Run) { SecretAccess::Read } else { SecretAccess::Skip }
    }

    pub(super) fn skips_unreadable_targets(self) -> bool {
        self == Self::Update
    }
}
