//! The state directory on a full disk, and the history at a terminal.

#[cfg(target_os = "linux")]
mod full_disk;
mod history;
