//! Compares the files every few seconds, on systems without notifications.

use crate::trigger::files::FileChanges;
use std::convert::Infallible;
use std::fs::Metadata;
use std::io;
use std::path::PathBuf;
use std::time::{Duration, SystemTime};

/// The interval. Each comparison needs one system call per file.
const INTERVAL: Duration = Duration::from_secs(5);

/// Identifies a version of a file by its size and its modification and creation times. `None` if
/// the file does not exist.
type FileFingerprint = Option<(u64, [Option<SystemTime>; 2])>;

pub(super) async fn watch_files(
    mut changes: FileChanges,
    files: &[PathBuf],
) -> io::Result<Infallible> {
    let mut last = fingerprints(files);
    changes.reporter.report_watching();
    loop {
        tokio::time::sleep(INTERVAL).await;
        let current = fingerprints(files);
        if current != last {
            last = current;
            changes.report(files).await;
        }
    }
}

fn fingerprints(files: &[PathBuf]) -> Vec<FileFingerprint> {
    let fingerprint =
        |metadata: Metadata| (metadata.len(), [metadata.modified().ok(), metadata.created().ok()]);
    files.iter().map(|file| std::fs::metadata(file).ok().map(fingerprint)).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::trigger::watcher::WatcherReporter;
    use crate::trigger::{ReloadCause, Trigger, TriggerKind};
    use tokio::sync::mpsc;

    #[dynflare_testkit::test(start_paused)]
    async fn detects_a_created_changed_and_deleted_file() {
        let folder = tempfile::tempdir().expect("a temporary folder");
        let file = folder.path().join("dynflare.toml");
        let (sender, mut triggers) = mpsc::channel(4);
        let reporter = WatcherReporter::new(TriggerKind::Config, sender);
        let mut ready = reporter.states.subscribe();
        let watched = vec![file.clone()];
        let changes =
            FileChanges { reporter, trigger: Trigger::Reload(ReloadCause::File), contents: None };
        let task = tokio::spawn(async move { watch_files(changes, &watched).await.map(|_| ()) });
        ready
            .wait_for(|states| states.contains_key(&TriggerKind::Config))
            .await
            .expect("the watcher is running");
        let changed = Some(Trigger::Reload(ReloadCause::File));
        std::fs::write(&file, "version = 1\n").expect("the file is writable");
        assert_eq!(triggers.recv().await, changed);
        std::fs::write(&file, "version = 1\npanel = 7\n").expect("the file is writable");
        assert_eq!(triggers.recv().await, changed);
        folder.close().expect("the test folder can be removed");
        assert_eq!(triggers.recv().await, changed);
        task.abort();
    }
}
