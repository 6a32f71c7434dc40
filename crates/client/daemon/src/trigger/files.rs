//! Watches the configuration files, or the files of sources, for changes.
//!
//! On Linux, the folders of the files are watched with inotify(7), so that a file replaced by an
//! editor is noticed. All folders with symbolic links on the path are watched, too, because
//! Kubernetes replaces a `ConfigMap` by changing one link (`..data`). An event in a folder only
//! causes a comparison. A file has changed if it was replaced, or if its size, time, owner or mode
//! is different.
//!
//! Some changes are not noticed: those by another machine on a network file system, those of a
//! single file mounted into a container, those in a folder that the daemon may not list, and moving
//! a whole folder. On other systems, the files are compared every few seconds.

#[cfg(target_os = "linux")]
mod folders;
#[cfg(target_os = "linux")]
mod inotify;
#[cfg(any(not(target_os = "linux"), test))]
mod polling;

use crate::trigger::Trigger;
use crate::trigger::watcher::{WatcherExit, WatcherOutcome, WatcherReporter};
use std::path::PathBuf;

/// The size in bytes above which the file of a source is not read. The source rejects much smaller
/// ones.
const MAX_SOURCE_SIZE: u64 = 64 * 1024;

/// Watches these files until an error occurs, and sends `trigger` after each change.
pub(super) async fn watch(
    reporter: WatcherReporter,
    files: Vec<PathBuf>,
    trigger: Trigger,
) -> WatcherOutcome {
    if files.is_empty() {
        return Err(WatcherExit::NotNeeded("there is no configuration file".to_owned()));
    }
    let changes = FileChanges { reporter, trigger, contents: None };
    let Err(error) = cfg_select! {
        target_os = "linux" => inotify::watch_files(changes, &files).await,
        _ => polling::watch_files(changes, &files).await,
    };
    Err(error.into())
}

/// Reports the changes of files.
struct FileChanges {
    reporter: WatcherReporter,
    trigger: Trigger,
    /// The contents of the files of sources at the last report.
    contents: Option<Vec<Option<Vec<u8>>>>,
}

impl FileChanges {
    /// Sends the trigger, unless a program has only written the same addresses again. Some do that
    /// every minute.
    async fn report(&mut self, files: &[PathBuf]) {
        if self.trigger == Trigger::SourceFile {
            let read = |file: &PathBuf| {
                // Reading a pipe or a device could block forever.
                let metadata = file.metadata().ok()?;
                (metadata.is_file() && metadata.len() <= MAX_SOURCE_SIZE)
                    .then(|| std::fs::read(file).ok())?
            };
            let contents = Some(files.iter().map(read).collect());
            if std::mem::replace(&mut self.contents, contents) == self.contents {
                return;
            }
        }
        self.reporter.fire(self.trigger.clone()).await;
    }
}
