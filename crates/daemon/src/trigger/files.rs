//! Watches the configuration files for changes.
//!
//! On Linux, the folders of the files are watched with inotify(7), so that a file replaced by an editor is
//! noticed. All folders with symbolic links on the path are watched, too, because Kubernetes replaces a
//! `ConfigMap` by changing one link (`..data`). An event in a folder only causes a comparison. A file has
//! changed if it was replaced, or if its size, time, owner or mode is different.
//!
//! Some changes are not noticed: those by another machine on a network file system, those of a single file
//! mounted into a container, and moving a whole folder. On other systems, the files are compared every few
//! seconds.

#[cfg(target_os = "linux")]
mod folders;
#[cfg(target_os = "linux")]
mod inotify;
#[cfg(any(not(target_os = "linux"), test))]
mod polling;

use super::watcher::{WatcherExit, WatcherOutcome, WatcherReporter};
use std::path::PathBuf;

/// Watches these files until an error occurs.
pub(super) async fn watch(reporter: WatcherReporter, files: Vec<PathBuf>) -> WatcherOutcome {
    if files.is_empty() {
        return Err(WatcherExit::NotNeeded("there is no configuration file".to_owned()));
    }
    #[cfg(target_os = "linux")]
    let result = inotify::watch_files(&reporter, &files).await;
    #[cfg(not(target_os = "linux"))]
    let result = polling::watch_files(&reporter, &files).await;
    Ok(result?)
}
