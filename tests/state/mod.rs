//! The files in the state directory.

#[cfg(unix)]
mod files;
#[cfg(target_os = "linux")]
mod full_disk;
mod history;
mod released;
