//! Saves the state while a round is running.
//!
//! Values in a record set have no comments, so only the saved state shows which of them are managed by
//! Dynflare. If it was saved only at the end, a process that is killed after a write would leave values that
//! the next run does not recognize and cannot replace. New values are therefore saved as intended before a
//! write, and as managed after it.

use super::RoundContext;
use dynflare_core::saved_state::SavedState;
use dynflare_net::BoxFuture;
use std::sync::atomic::Ordering;
use std::sync::{Arc, PoisonError};
use std::time::Duration;

/// Saves the state. When the future completes, the state must be durable. Errors are reported elsewhere, and
/// the round continues.
pub trait StateStore: Send + Sync {
    /// Replaces the saved state. Calls do not overlap, and later calls contain later states.
    fn save(&self, state: SavedState) -> BoxFuture<'_, ()>;

    /// How long the results of writes may stay unsaved, because the caller saves the state at the end of the round.
    /// `None` if they are saved at once.
    fn result_delay(&self) -> Option<Duration> {
        None
    }
}

impl RoundContext {
    /// Saves the current state, if there is a store. Many zones can request that at the same time, and one save is
    /// enough for all that are waiting.
    pub(super) async fn save_state(&self) {
        self.save_for_request(self.save_requests.fetch_add(1, Ordering::SeqCst)).await;
    }

    /// Saves the results of writes, unless the round ends within the delay that the store allows.
    pub(super) async fn save_results(self: &Arc<Self>) {
        let Some(delay) = self.round.state_store.as_ref().and_then(|store| store.result_delay()) else {
            return self.save_state().await;
        };
        let (context, request) = (Arc::downgrade(self), self.save_requests.fetch_add(1, Ordering::SeqCst));
        tokio::spawn(async move {
            tokio::time::sleep(delay).await;
            if let Some(context) = context.upgrade() {
                context.save_for_request(request).await;
            }
        });
    }

    async fn save_for_request(&self, request: u64) {
        if let Some(store) = &self.round.state_store {
            let mut saved_requests = self.save_lock.lock().await;
            if request < *saved_requests {
                return;
            }
            let included = self.save_requests.load(Ordering::SeqCst);
            let state = self.state.lock().unwrap_or_else(PoisonError::into_inner).clone();
            store.save(state).await;
            *saved_requests = included;
        }
    }
}
