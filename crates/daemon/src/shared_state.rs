//! The daemon's current state, shared between the loop and running rounds.
//!
//! A round receives the saved state and returns a changed one. A round that panics or is cancelled returns
//! nothing, although the provider may have accepted its requests. Therefore, each intermediate state that a
//! round saves is stored here immediately, whether or not there is a state file. The next round and the final
//! save then include it. With several replicas, the state is also stored with their lease.

use super::lease::LeaseStateWriter;
use dynflare_core::saved_state::SavedState;
use dynflare_engine::round::StateStore;
use dynflare_engine::state_file::{StateFile, StateFileWarning};
use dynflare_engine::state_writer::StateWriter;
use dynflare_net::BoxFuture;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;
use tokio::sync::oneshot;
use tokio::time::timeout;

/// How long a write waits until the state is stored for other replicas.
const LEASE_TIMEOUT: Duration = Duration::from_secs(1);

/// The current state, with the file that it is saved to.
#[derive(Clone)]
pub(super) struct SharedState {
    state: Arc<Mutex<SavedState>>,
    /// Writes the state file. Without it, the state is lost when the process ends.
    writer: Option<StateWriter>,
    /// Stores the state for other replicas.
    lease: Option<LeaseStateWriter>,
}

impl SharedState {
    pub(super) fn new(state: SavedState, writer: Option<StateWriter>) -> Self {
        Self { state: Arc::new(Mutex::new(state)), writer, lease: None }
    }

    /// Locks the state for reading or changing it.
    pub(super) fn get(&self) -> MutexGuard<'_, SavedState> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Continues with the state of the previous writer. Rounds of an earlier term no longer change the state. `grace` is the
    /// grace period of services in seconds.
    pub(super) fn begin_term(&mut self, lease: LeaseStateWriter, grace: u64) {
        let mut state = self.get().clone();
        if let Some(mut inherited) = lease.inherited() {
            // This replica has observed the services differently, or not yet.
            inherited.services.note_interruption(grace);
            state.adopt_shared_part(inherited);
        }
        // If there was none, the other replicas need the state of this one.
        let _later = lease.save(&state);
        self.state = Arc::new(Mutex::new(state));
        self.lease = Some(lease);
    }

    /// Returns the last problem with the state for other replicas.
    pub(super) fn take_lease_warning(&self) -> Option<String> {
        self.lease.as_ref()?.take_warning()
    }

    /// Starts to store the current state for other replicas.
    fn save_with_lease(&self) -> Option<oneshot::Receiver<()>> {
        self.lease.as_ref()?.save(&self.get())
    }

    /// Adopts changes of other processes. A single run may have changed the state file.
    pub(super) fn refresh(&self) {
        if let Some(writer) = &self.writer {
            // A round must not change the state in between.
            let mut state = self.get();
            *state = writer.refresh(std::mem::take(&mut *state));
        }
    }

    /// Creates the view of one round. Other rounds may run at the same time.
    pub(super) fn new_round_store(&self) -> RoundStateStore {
        RoundStateStore { latest: self.clone(), previous: Arc::new(Mutex::new(self.get().clone())) }
    }

    /// Writes the file if its content would lead a later process to different decisions.
    pub(super) fn save_if_changed(&self) -> Option<StateFileWarning> {
        let _later = self.save_with_lease();
        let has_changed = self.writer.as_ref().is_some_and(|writer| !writer.decides_as(&self.get()));
        if has_changed { self.save() } else { None }
    }

    /// Writes the file.
    pub(super) fn save(&self) -> Option<StateFileWarning> {
        let _later = self.save_with_lease();
        self.writer.as_ref()?.save_final_state(&self.get())
    }
}

/// The state as seen by one round.
#[derive(Clone)]
pub(super) struct RoundStateStore {
    latest: SharedState,
    /// The state that the round returned last.
    previous: Arc<Mutex<SavedState>>,
}

impl RoundStateStore {
    /// Adopts the changes of the round and returns the state that it had before.
    pub(super) fn merge(&self, state: SavedState) -> SavedState {
        let mut previous = self.previous.lock().unwrap_or_else(PoisonError::into_inner);
        let mut latest = self.latest.get();
        *latest = StateFile::merge(std::mem::take(&mut *latest), &previous, &state);
        std::mem::replace(&mut *previous, state)
    }
}

impl StateStore for RoundStateStore {
    fn save(&self, state: SavedState) -> BoxFuture<'_, ()> {
        let previous = self.merge(state.clone());
        let stored = self.latest.save_with_lease();
        let written = self.latest.writer.as_ref().map(|writer| writer.keep_change(previous, state));
        Box::pin(async move {
            if let Some(written) = written {
                written.await;
            }
            if let Some(stored) = stored {
                // Without it, the next writer knows less and changes less. The lease may soon expire, so a write must not
                // wait long.
                let _in_time = timeout(LEASE_TIMEOUT, stored).await;
            }
        })
    }
}
