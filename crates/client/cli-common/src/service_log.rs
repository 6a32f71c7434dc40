//! The log of the Windows service. Windows discards the output of a service, so it goes to a file
//! in the state directory instead.

use dynflare_config::SERVICE_STATE_DIR;
use dynflare_net::files::rotating_file::{self, FileRotationPolicy, rotated_path};
use parking_lot::Mutex;
use std::path::{Path, PathBuf};
use std::sync::OnceLock;

/// Two files of 1 MiB. A line that a crash has cut off is still worth reading.
const ROTATION: FileRotationPolicy =
    FileRotationPolicy { max_size: 1024 * 1024, rotated_files: 1, is_complete: |_| true };

/// The file, if this process is the service. The lock keeps two threads from rotating it.
static LOG: OnceLock<Mutex<PathBuf>> = OnceLock::new();

/// The file with the latest lines.
pub fn current_file() -> PathBuf {
    Path::new(SERVICE_STATE_DIR).join("service.log")
}

/// The file with the lines before those.
pub fn previous_file() -> PathBuf {
    rotated_path(&current_file(), 1)
}

/// Sends all later output of this process to the log.
pub fn start() {
    LOG.get_or_init(|| Mutex::new(current_file()));
}

/// Whether this process is the service.
pub(crate) fn is_started() -> bool {
    LOG.get().is_some()
}

/// Logs a text if this process is the service, and returns whether it is.
pub(crate) fn write(text: &str) -> bool {
    let Some(path) = LOG.get() else { return false };
    // There is no other place to report an error.
    rotating_file::append(&path.lock(), &ROTATION, format!("{text}\n").as_bytes()).ok();
    true
}
