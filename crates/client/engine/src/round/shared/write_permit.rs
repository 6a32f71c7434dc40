//! Permission to write, if another process may take over the records at any time.
//!
//! The permission is checked each time a write continues, and not only at its start: one write can
//! consist of several requests, and the machine may be suspended between them.

use crate::round::isolation::isolate;
use crate::state::StateHandle;
use dynflare_core::fault::{Fault, FaultClass};
use std::future::poll_fn;
use std::pin::pin;
use std::task::Poll;

/// Sends a write as long as it is permitted. After a panic, its result is unknown. Callers pass an
/// `async` block, so that the adapter is not called before the permission is checked.
pub(crate) async fn send_write<T>(
    state: &StateHandle,
    write: impl Future<Output = T>,
) -> Result<T, Fault> {
    match isolate(while_permitted(state, write)).await {
        Ok(result) => result,
        Err(panic) => Err(Fault { class: FaultClass::Unconfirmed, ..panic }),
    }
}

/// Continues a write only while the store of the state permits it.
pub(crate) async fn while_permitted<T>(
    state: &StateHandle,
    write: impl Future<Output = T>,
) -> Result<T, Fault> {
    if let Some(fault) = state.write_refusal() {
        return Err(fault);
    }
    let mut write = pin!(write);
    poll_fn(|context| match state.write_refusal() {
        // The provider may have received a part of the write.
        Some(fault) => Poll::Ready(Err(Fault { class: FaultClass::Unconfirmed, ..fault })),
        None => write.as_mut().poll(context).map(Ok),
    })
    .await
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::state::StateStore;
    use dynflare_core::saved_state::SavedState;
    use dynflare_net::BoxFuture;
    use std::sync::Arc;
    use std::sync::atomic::{AtomicUsize, Ordering};
    use tokio::task::yield_now;

    /// Permits this many checks.
    struct Limited(AtomicUsize);

    impl StateStore for Limited {
        fn save(&self, _: SavedState) -> BoxFuture<'_, ()> {
            Box::pin(async {})
        }

        fn write_refusal(&self) -> Option<Fault> {
            let left =
                self.0.try_update(Ordering::SeqCst, Ordering::SeqCst, |left| left.checked_sub(1));
            left.is_err().then(|| Fault::new(FaultClass::Unavailable, "it has ended"))
        }
    }

    /// A write with three requests. Returns how many were sent.
    async fn sent(permitted: usize) -> (usize, Result<(), FaultClass>) {
        let count = Arc::new(AtomicUsize::new(0));
        let state =
            StateHandle::default().with_store(Arc::new(Limited(AtomicUsize::new(permitted))));
        let requests = Arc::clone(&count);
        let write = async move {
            for _ in 0..3 {
                requests.fetch_add(1, Ordering::SeqCst);
                yield_now().await;
            }
        };
        let result = while_permitted(&state, write).await.map_err(|fault| fault.class);
        (count.load(Ordering::SeqCst), result)
    }

    #[dynflare_testkit::test]
    async fn a_write_stops_as_soon_as_it_is_no_longer_permitted() {
        assert_eq!(sent(0).await, (0, Err(FaultClass::Unavailable)), "nothing was sent");
        assert_eq!(sent(2).await, (1, Err(FaultClass::Unconfirmed)));
        assert_eq!(sent(3).await, (2, Err(FaultClass::Unconfirmed)));
        assert_eq!(sent(5).await, (3, Ok(())));
    }
}
