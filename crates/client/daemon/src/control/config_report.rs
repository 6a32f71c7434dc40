//! What the daemon reports about its configuration, so that commands can compare it with the file.

use dynflare_report::status::{ConfigStatus, DaemonStatus};
use serde::{Deserialize, Serialize};

/// The configuration that the daemon has read last.
#[derive(Debug, Serialize, Deserialize)]
pub struct ConfigReport {
    /// Where it comes from.
    pub config: ConfigStatus,
    /// Whether the daemon can see that one of its files has changed since then.
    pub is_outdated: bool,
    /// Why the daemon has rejected it.
    pub mistake: Option<String>,
    /// What the user can do about that.
    pub hint: Option<String>,
}

impl ConfigReport {
    /// Compares the files of this status with those on the disk.
    pub fn of(status: &DaemonStatus) -> Self {
        Self {
            config: status.config.clone(),
            is_outdated: status.config.files.have_changed(),
            mistake: status.config_mistake.clone(),
            hint: status.config_hint.clone(),
        }
    }
}
