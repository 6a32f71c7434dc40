//! Keeps checks from writing to DNS while a task changes the configuration, or with one that was
//! replaced.
//!
//! A check holds the lock shared for each write, and a task holds it exclusively for its whole
//! change. The lock alone is not enough, because a check that has waited for it still has the old
//! configuration. So [`ConfigGuard`] also compares the files.

use dynflare_core::fault::{Fault, FaultClass};
use dynflare_net::files::atomic_file;
use dynflare_net::files::file_versions::FileVersions;
use parking_lot::Mutex;
use std::fs::{File, TryLockError};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;
use thiserror::Error;
use tokio::time::{Instant, sleep};

/// The name of the lock in the state directory.
const FILE_NAME: &str = "config.lock";

/// How long to wait for the lock. A task can wait for a slow provider and for the daemon.
const TIMEOUT: Duration = Duration::from_secs(120);

/// The interval between attempts. A blocking call could not be cancelled.
const RETRY_INTERVAL: Duration = Duration::from_millis(10);

/// The lock, until it is dropped. It is empty if there is no state directory, or if that cannot be
/// locked: updating the records is more important, and the files are still compared.
#[derive(Debug, Default)]
pub struct ConfigLock {
    _file: Option<File>,
}

/// The lock was not released in time.
#[derive(Debug, Error)]
#[error("another Dynflare process has locked the configuration for {} s", TIMEOUT.as_secs())]
pub struct LockTimeoutError;

impl LockTimeoutError {
    /// What the user can do.
    pub const HINT: &str = "if a Dynflare command is suspended, continue it with `fg`, or end it";
}

impl ConfigLock {
    /// Waits until no check writes and no other task runs.
    pub async fn for_task(state_dir: Option<&Path>) -> Result<Self, LockTimeoutError> {
        Self::wait(state_dir, File::try_lock).await
    }

    /// The same for a command that must not create a state directory. If the lock does not exist,
    /// no process holds it.
    pub async fn if_used(state_dir: Option<&Path>) -> Result<Self, LockTimeoutError> {
        Self::for_task(state_dir.filter(|directory| directory.join(FILE_NAME).exists())).await
    }

    async fn wait(
        state_dir: Option<&Path>,
        try_lock: fn(&File) -> Result<(), TryLockError>,
    ) -> Result<Self, LockTimeoutError> {
        let open = |directory: &Path| {
            atomic_file::make_directory(directory).ok()?;
            atomic_file::open_lock(&directory.join(FILE_NAME)).ok()
        };
        let Some(file) = state_dir.and_then(open) else { return Ok(Self::default()) };

        let end = Instant::now() + TIMEOUT;
        while matches!(try_lock(&file), Err(TryLockError::WouldBlock)) {
            if Instant::now() >= end {
                return Err(LockTimeoutError);
            }
            sleep(RETRY_INTERVAL).await;
        }
        Ok(Self { _file: Some(file) })
    }
}

/// Permits the writes of checks with one configuration. The default permits all. Clones share the
/// versions of the files.
#[derive(Clone, Debug, Default)]
pub struct ConfigGuard {
    state_dir: Option<PathBuf>,
    files: Arc<Mutex<FileVersions>>,
}

impl ConfigGuard {
    /// The guard for the configuration that was read from these files.
    pub fn new(state_dir: Option<PathBuf>, files: FileVersions) -> Self {
        Self { state_dir, files: Arc::new(Mutex::new(files)) }
    }

    /// The versions of the files that were read last.
    pub fn files(&self) -> FileVersions {
        self.files.lock().clone()
    }

    /// Notes that these versions were read and are invalid, so that the configuration stays active.
    pub fn note_rejected(&self, files: FileVersions) {
        *self.files.lock() = files;
    }

    /// Whether the files were changed since they were read.
    pub fn is_outdated(&self) -> bool {
        self.files.lock().have_changed()
    }

    /// Waits until no task runs. The caller may write as long as it keeps the lock.
    pub(crate) async fn permit_write(&self) -> Result<ConfigLock, Fault> {
        let fault = |description: String| Fault::new(FaultClass::Unavailable, description);
        let lock = ConfigLock::wait(self.state_dir.as_deref(), File::try_lock_shared).await;
        let lock =
            lock.map_err(|error| fault(error.to_string()).with_hint(LockTimeoutError::HINT))?;

        if self.is_outdated() {
            let description = "the configuration was changed during this update check".to_owned();
            return Err(fault(description).with_hint("the next check uses the new configuration"));
        }
        Ok(lock)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::fs;
    use tokio::time::timeout;

    #[test]
    fn checks_and_tasks_exclude_each_other_and_a_replaced_configuration_writes_nothing() {
        // The harness would wait for the network after each of 30,000 attempts to get the lock.
        let mut builder = tokio::runtime::Builder::new_current_thread();
        let runtime = builder.enable_time().start_paused(true).build().expect("a runtime");
        runtime.block_on(compete_for_the_lock());
    }

    async fn compete_for_the_lock() {
        let parent = tempfile::tempdir().expect("a temporary folder");
        let folder = parent.path().join("state");
        let (config, mut files) = (folder.join("dynflare.toml"), FileVersions::default());
        files.note(&config);
        let guard = ConfigGuard::new(Some(folder.clone()), files);

        let writes = (guard.permit_write().await, guard.permit_write().await);
        assert!(writes.0.is_ok() && writes.1.is_ok(), "checks can write at the same time");
        assert!(ConfigLock::for_task(Some(&folder)).await.is_err());
        drop(writes);

        let task = ConfigLock::for_task(Some(&folder)).await.expect("no check writes");
        assert!(timeout(TIMEOUT / 2, guard.permit_write()).await.is_err(), "the check waits");
        assert!(
            guard.permit_write().await.is_err(),
            "the check does not continue after its time limit"
        );
        fs::write(&config, "version = 1").expect("the folder exists");
        drop(task);
        assert!(guard.permit_write().await.is_err());

        guard.note_rejected(guard.files().current());
        assert!(guard.permit_write().await.is_ok());
    }
}
