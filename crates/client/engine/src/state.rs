//! The current state of a process, which rounds and their caller share, and the places where it is
//! saved.
//!
//! Values in a record set have no comments, so only the state shows which of them Dynflare manages.
//! If it was saved only at the end, a process that is killed after a write would leave values that
//! the next run does not recognize and cannot replace. A round therefore saves new values as
//! intended before a write, and as managed after it. An error does not stop the round, because
//! updating a record is more important than recording the update.

use crate::config_lock::{ConfigGuard, ConfigLock};
use crate::state_file::{StateFile, StateFileWarning};
use dynflare_core::Timestamp;
use dynflare_core::fault::Fault;
use dynflare_core::saved_state::SavedState;
use dynflare_net::BoxFuture;
use parking_lot::{Mutex, MutexGuard};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::time::Duration;

/// How long a single run waits for its end before it saves the results that it has so far.
const RESULT_DELAY: Duration = Duration::from_millis(500);

/// A place other than the file where the state is saved, such as a database.
pub trait StateStore: Send + Sync {
    /// Replaces the saved state, and completes when it is durable. Calls do not overlap, and later
    /// calls contain later states.
    fn save(&self, state: SavedState) -> BoxFuture<'_, ()>;

    /// Why no record may be written now, if another process may have taken over this state.
    fn write_refusal(&self) -> Option<Fault> {
        None
    }
}

/// A handle for the state. Its clones refer to the same state.
#[derive(Clone, Default)]
pub struct StateHandle {
    shared: Arc<Shared>,
    store: Option<Arc<dyn StateStore>>,
    pub(crate) guard: ConfigGuard,
    pub(crate) is_single_run: bool,
    pub(crate) is_for_task: bool,
    /// Whether a round may only replace the values that this state knows.
    pub(crate) only_replaces: bool,
}

/// Refuses writes like another store, and saves nothing.
struct WritePermission(Arc<dyn StateStore>);

impl StateStore for WritePermission {
    fn save(&self, _: SavedState) -> BoxFuture<'_, ()> {
        Box::pin(async {})
    }

    fn write_refusal(&self) -> Option<Fault> {
        self.0.write_refusal()
    }
}

#[derive(Default)]
struct Shared {
    /// Must be locked before `current`, if both are needed.
    file: Mutex<Option<StateFile>>,
    current: Mutex<SavedState>,
    /// The last error of the file, if it was not reported yet.
    warning: Mutex<Option<StateFileWarning>>,
    /// Whether there is a file, and it could be read and written so far.
    has_working_file: AtomicBool,
    /// How often saving was requested.
    requests: AtomicU64,
    /// How many of these requests are done. Locked while the state is being saved.
    saved_requests: tokio::sync::Mutex<u64>,
}

impl StateHandle {
    /// Creates a state. Without a file or a store, it is lost when the process ends.
    pub fn new(state: SavedState, file: Option<StateFile>) -> Self {
        let has_working_file = file.as_ref().is_some_and(|file| file.failure.is_none()).into();
        let shared = Shared {
            file: Mutex::new(file),
            current: Mutex::new(state),
            has_working_file,
            ..Shared::default()
        };
        Self { shared: Arc::new(shared), ..Self::default() }
    }

    /// Saves the state in `store`, too.
    #[must_use]
    pub fn with_store(self, store: Arc<dyn StateStore>) -> Self {
        Self { store: Some(store), ..self }
    }

    /// Lets rounds only write while `guard` permits it.
    #[must_use]
    pub fn with_guard(self, guard: ConfigGuard) -> Self {
        Self { guard, ..self }
    }

    /// Delays saving the results of writes. Most single runs end right after their last request,
    /// and then [`Self::finish_run`] saves all results at once.
    #[must_use]
    pub fn for_single_run(self) -> Self {
        Self { is_single_run: true, ..self }
    }

    /// Whether the next check will know what this one has done. A daemon remembers that even
    /// without a file. A file that cannot be written only shows once there was something to save.
    pub fn is_usable(&self) -> bool {
        !self.is_single_run || self.shared.has_working_file.load(Ordering::SeqCst)
    }

    /// Whether the next process will know it, too.
    pub fn is_durable(&self) -> bool {
        self.store.is_some() || self.shared.has_working_file.load(Ordering::SeqCst)
    }

    /// A state that is never saved, for a round that only replaces the values in `known`, and
    /// creates nothing. That round may write as long as a round with this state may.
    #[must_use]
    pub fn for_replacing(&self, known: SavedState) -> Self {
        let permission = |store: &Arc<dyn StateStore>| -> Arc<dyn StateStore> {
            Arc::new(WritePermission(Arc::clone(store)))
        };
        Self {
            store: self.store.as_ref().map(permission),
            guard: self.guard.clone(),
            only_replaces: true,
            ..Self::new(known, None)
        }
    }

    /// Notes no refusals of providers. A task tries names and credentials that the configuration
    /// may never get, and their refusal must not stop those that it has.
    #[must_use]
    pub fn for_task(self) -> Self {
        Self { is_for_task: true, ..self }
    }

    /// Continues with a copy of the state, which takes over the file. Rounds that are still running
    /// change neither.
    #[must_use]
    pub fn detach_rounds(&self) -> Self {
        let file = self.shared.file.lock().take();
        Self::new(self.lock().clone(), file)
    }

    /// Locks the state for reading or changing it. Unlock it before you call another method.
    pub fn lock(&self) -> MutexGuard<'_, SavedState> {
        self.shared.current.lock()
    }

    /// Why no record may be written now. `None` if writing is permitted.
    pub fn write_refusal(&self) -> Option<Fault> {
        self.store.as_ref()?.write_refusal()
    }

    /// Adopts the changes that other processes have made in the file.
    pub fn refresh(&self) {
        if let Some(file) = self.shared.file.lock().as_mut() {
            let mut state = self.lock();
            *state = file.refresh(std::mem::take(&mut *state));
        }
    }

    /// Saves the state, and waits until it is durable. Many zones can request that at the same
    /// time, and one save is enough for all that are waiting.
    pub async fn save(&self) {
        self.save_for_request(self.shared.requests.fetch_add(1, Ordering::SeqCst)).await;
    }

    /// Saves the results of writes. A single run only does so if it is still running after a delay.
    /// The lock is kept until then, because a task must know what was written.
    pub(crate) async fn save_results(&self, lock: ConfigLock) {
        if !self.is_single_run {
            return self.save().await;
        }

        let state = self.clone();
        let request = self.shared.requests.fetch_add(1, Ordering::SeqCst);
        tokio::spawn(async move {
            tokio::time::sleep(RESULT_DELAY).await;
            state.save_for_request(request).await;
            drop(lock);
        });
    }

    async fn save_for_request(&self, request: u64) {
        let mut saved_requests = self.shared.saved_requests.lock().await;
        if request < *saved_requests {
            return;
        }
        let included = self.shared.requests.load(Ordering::SeqCst);
        let in_store = async {
            if let Some(store) = &self.store {
                let state = self.lock().clone();
                store.save(state).await;
            }
        };
        let in_file = async {
            // If the lock is taken, another thread is writing the file.
            if self.shared.file.try_lock().is_some_and(|file| file.is_none()) {
                return;
            }
            // Writing can be slow on a small machine, and a panic must not prevent the update of a
            // record.
            let state = self.clone();
            let _written = tokio::task::spawn_blocking(move || state.write_copy()).await;
        };
        tokio::join!(in_store, in_file);
        *saved_requests = included;
    }

    /// Writes the file at once, and returns its last error.
    pub fn save_file(&self) -> Option<StateFileWarning> {
        self.write_copy();
        self.take_warning()
    }

    /// Whether a later process would act or report differently with the file than with the current
    /// state.
    pub fn is_file_outdated(&self) -> bool {
        self.shared.file.lock().as_ref().is_some_and(|file| !file.decides_as(&self.lock()))
    }

    /// Writes the file at the end of a single run, and returns its last error. Delayed saves then
    /// write nothing.
    pub fn finish_run(&self, now: Timestamp) -> Option<StateFileWarning> {
        // No round waits for the state any more, so it need not be copied.
        self.write_file(|file| file.save_after_run(&self.lock(), now));
        *self.shared.file.lock() = None;
        self.take_warning()
    }

    /// The last error of the file since the previous call.
    pub fn take_warning(&self) -> Option<StateFileWarning> {
        self.shared.warning.lock().take()
    }

    /// Why the file is not up to date. Does not wait for a write that is in progress.
    pub fn failure(&self) -> Option<String> {
        self.shared.file.try_lock()?.as_ref()?.failure.clone()
    }

    /// Writes a copy of the state, so that rounds need not wait for the disk.
    fn write_copy(&self) {
        self.write_file(|file| {
            // The state is copied while the file is locked, so that an older state never replaces a
            // newer one.
            let state = self.lock().clone();
            file.save(&state)
        });
    }

    fn write_file(&self, write: impl FnOnce(&mut StateFile) -> Option<StateFileWarning>) {
        if let Some(file) = self.shared.file.lock().as_mut() {
            if let Some(warning) = write(file) {
                *self.shared.warning.lock() = Some(warning);
            }
            self.shared.has_working_file.store(file.failure.is_none(), Ordering::SeqCst);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use dynflare_core::name::DomainName;
    use dynflare_core::record::{AccountRrSetKey, RecordType, RrSetKey};
    use std::path::Path;

    fn key(name: &str) -> AccountRrSetKey {
        let name = DomainName::parse(&format!("{name}.example.org")).expect("a name");
        AccountRrSetKey {
            account: "account".to_owned(),
            key: RrSetKey { name, rtype: RecordType::A },
        }
    }

    fn open(folder: &Path) -> StateHandle {
        let loaded = StateFile::open(folder);
        StateHandle::new(loaded.saved_state, loaded.file)
    }

    fn publish(state: &StateHandle, name: &str) {
        state.lock().note_published(
            &key(name),
            &["203.0.113.7".to_owned()],
            Timestamp::from_secs(1_800_000_000),
        );
    }

    /// Which of the names are in the file.
    fn saved<const N: usize>(folder: &Path, names: [&str; N]) -> [bool; N] {
        let state = StateFile::open(folder).saved_state;
        names.map(|name| state.published(&key(name)).is_some())
    }

    #[dynflare_testkit::test]
    async fn a_round_keeps_what_its_caller_and_other_processes_have_saved() {
        let folder = tempfile::tempdir().expect("a temporary folder");
        let (caller, other) = (open(folder.path()), open(folder.path()));
        let round = caller.clone();
        publish(&round, "round");
        publish(&other, "other");
        assert!(other.save_file().is_none());
        caller.refresh();
        publish(&caller, "caller");
        assert!(caller.save_file().is_none());
        publish(&round, "late");
        round.save().await;
        assert_eq!(saved(folder.path(), ["round", "other", "caller", "late"]), [true; 4]);
    }

    #[dynflare_testkit::test]
    async fn a_detached_round_changes_neither_the_state_nor_the_file() {
        let folder = tempfile::tempdir().expect("a temporary folder");
        let round = open(folder.path());
        publish(&round, "before");
        let successor = round.detach_rounds();
        publish(&successor, "after");
        successor.save().await;
        publish(&round, "late");
        round.save().await;
        assert!(successor.lock().published(&key("late")).is_none());
        assert_eq!(saved(folder.path(), ["before", "after", "late"]), [true, true, false]);
    }
}
