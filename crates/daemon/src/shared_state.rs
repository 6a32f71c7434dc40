//! The daemon's state. With several replicas, it is also stored with their lease.

use super::lease::LeaseStateWriter;
use dynflare_core::saved_state::SavedState;
use dynflare_engine::state::StateHandle;
use dynflare_engine::state_file::StateFileWarning;
use std::sync::{Arc, MutexGuard};

/// The state, and the lease of the current term.
pub(super) struct SharedState {
    pub(super) handle: StateHandle,
    /// Stores the state for other replicas.
    lease: Option<LeaseStateWriter>,
}

impl SharedState {
    pub(super) fn new(handle: StateHandle) -> Self {
        Self { handle, lease: None }
    }

    /// Locks the state for reading or changing it.
    pub(super) fn get(&self) -> MutexGuard<'_, SavedState> {
        self.handle.lock()
    }

    /// Continues with the state of the previous writer. Rounds of an earlier term no longer change the state. `grace` is the
    /// grace period of services in seconds.
    pub(super) fn begin_term(&mut self, lease: LeaseStateWriter, grace: u64) {
        self.handle = self.handle.detach_rounds().with_store(Arc::new(lease.clone()));
        if let Some(mut inherited) = lease.inherited() {
            // This replica has observed the services differently, or not yet.
            inherited.services.note_interruption(grace);
            self.get().adopt_shared_part(inherited);
        }
        self.lease = Some(lease);
        // If there was none, the other replicas need the state of this one.
        self.save_with_lease();
    }

    /// Returns the last problem with the state for other replicas.
    pub(super) fn take_lease_warning(&self) -> Option<String> {
        self.lease.as_ref()?.take_warning()
    }

    /// Starts to store the current state for other replicas.
    fn save_with_lease(&self) {
        let _later = self.lease.as_ref().and_then(|lease| lease.start_saving(&self.get()));
    }

    /// Writes the file if its content would lead a later process to different decisions.
    pub(super) fn save_if_changed(&self) -> Option<StateFileWarning> {
        self.save_with_lease();
        if self.handle.is_file_outdated() { self.handle.save_file() } else { None }
    }

    /// Writes the file.
    pub(super) fn save(&self) -> Option<StateFileWarning> {
        self.save_with_lease();
        self.handle.save_file()
    }
}
