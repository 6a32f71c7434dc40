//! Writes the saved state to its file during a round.
//!
//! Writing can be slow on a small machine, so it happens in another thread. An error does not stop the round,
//! because updating a record is more important than recording the update.

use crate::round::StateStore;
use crate::state_file::{StateFile, StateFileWarning};
use dynflare_core::saved_state::SavedState;
use dynflare_net::BoxFuture;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

/// How long a single run waits for its end before it saves the results that it has so far.
const RESULT_DELAY: Duration = Duration::from_millis(500);

/// Writes the saved state to its file.
#[derive(Clone, Debug)]
pub struct StateWriter(Arc<Mutex<Inner>>);

#[derive(Debug)]
struct Inner {
    file: StateFile,
    /// The last error, if it was not reported yet.
    warning: Option<StateFileWarning>,
    /// Whether a single run has saved its final state. A write that was started earlier must not replace it.
    has_ended: bool,
}

impl StateWriter {
    /// Creates the writer for this file.
    pub fn new(file: StateFile) -> Self {
        Self(Arc::new(Mutex::new(Inner { file, warning: None, has_ended: false })))
    }

    /// Writes the state at the end of a round, and returns the last error since the previous call.
    pub fn save_final_state(&self, saved_state: &SavedState) -> Option<StateFileWarning> {
        let mut state = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        let before = state.warning.take();
        state.file.save(saved_state).or(before)
    }

    /// Returns the last error since the previous call.
    pub fn take_warning(&self) -> Option<StateFileWarning> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner).warning.take()
    }

    /// Applies the changes that other processes have made in the file to `saved_state`.
    pub fn refresh(&self, saved_state: SavedState) -> SavedState {
        self.0.lock().unwrap_or_else(PoisonError::into_inner).file.refresh(saved_state)
    }

    /// Whether a later process would act and report in the same way with the file as with `saved_state`.
    pub fn decides_as(&self, saved_state: &SavedState) -> bool {
        self.0.lock().unwrap_or_else(PoisonError::into_inner).file.decides_as(saved_state)
    }
}

impl StateWriter {
    /// Writes the changes of one of several rounds.
    pub fn keep_change(&self, before: SavedState, after: SavedState) -> BoxFuture<'_, ()> {
        self.write(move |store| store.save_change(&before, &after))
    }

    fn write(
        &self,
        save: impl FnOnce(&mut StateFile) -> Option<StateFileWarning> + Send + 'static,
    ) -> BoxFuture<'_, ()> {
        let state = Arc::clone(&self.0);
        let write = move || {
            let mut state = state.lock().unwrap_or_else(PoisonError::into_inner);
            if !state.has_ended
                && let Some(warning) = save(&mut state.file)
            {
                state.warning = Some(warning);
            }
        };
        Box::pin(async move {
            // A panic while writing the file must not prevent the update of a record.
            let _written = tokio::task::spawn_blocking(write).await;
        })
    }
}

impl StateStore for StateWriter {
    fn save(&self, saved_state: SavedState) -> BoxFuture<'_, ()> {
        self.write(move |store| store.save(&saved_state))
    }
}

/// Writes the saved state of a single run. Most runs end right after their last request, and then one write is enough
/// for all results.
#[derive(Debug)]
pub struct SingleRunWriter(StateWriter);

impl SingleRunWriter {
    /// Creates the writer for this file.
    pub fn new(file: StateFile) -> Self {
        Self(StateWriter::new(file))
    }

    /// Writes the state at the end of the run, and returns the last error.
    pub fn finish(&self, saved_state: &SavedState, now: u64) -> Option<StateFileWarning> {
        let mut state = self.0.0.lock().unwrap_or_else(PoisonError::into_inner);
        state.has_ended = true;
        let before = state.warning.take();
        state.file.save_after_run(saved_state, now).or(before)
    }
}

impl StateStore for SingleRunWriter {
    fn save(&self, saved_state: SavedState) -> BoxFuture<'_, ()> {
        self.0.save(saved_state)
    }

    fn result_delay(&self) -> Option<Duration> {
        Some(RESULT_DELAY)
    }
}
