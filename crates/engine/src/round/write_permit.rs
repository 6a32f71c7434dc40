//! Permission to write, if another process may take over the records at any time.
//!
//! The permission is checked each time a write continues, and not only at its start: one write can consist of several
//! requests, and the machine may be suspended between them.

use dynflare_core::fault::{Fault, FaultClass};
use std::future::poll_fn;
use std::pin::pin;
use std::sync::Arc;
use std::task::Poll;

/// The permission for the writes of one round.
pub trait WritePermit: Send + Sync {
    /// Why nothing may be written now. `None` if writing is permitted.
    fn refusal(&self) -> Option<Fault>;
}

/// Continues a write only while it is permitted. `None` stands for a permission without an end.
pub(super) async fn while_permitted<T>(
    permit: Option<Arc<dyn WritePermit>>,
    write: impl Future<Output = T>,
) -> Result<T, Fault> {
    let Some(permit) = permit else { return Ok(write.await) };
    if let Some(fault) = permit.refusal() {
        return Err(fault);
    }
    let mut write = pin!(write);
    poll_fn(|context| match permit.refusal() {
        // The provider may have received a part of the write.
        Some(fault) => Poll::Ready(Err(Fault { class: FaultClass::Unconfirmed, ..fault })),
        None => write.as_mut().poll(context).map(Ok),
    })
    .await
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::sync::atomic::{AtomicUsize, Ordering};
    use tokio::task::yield_now;

    /// Permits this many checks.
    struct Limited(AtomicUsize);

    impl WritePermit for Limited {
        fn refusal(&self) -> Option<Fault> {
            let left = self.0.fetch_update(Ordering::SeqCst, Ordering::SeqCst, |left| left.checked_sub(1));
            left.is_err().then(|| Fault::new(FaultClass::Unavailable, "it has ended"))
        }
    }

    /// A write with three requests. Returns how many were sent.
    async fn sent(permitted: usize) -> (usize, Result<(), FaultClass>) {
        let count = Arc::new(AtomicUsize::new(0));
        let permit: Arc<dyn WritePermit> = Arc::new(Limited(AtomicUsize::new(permitted)));
        let requests = Arc::clone(&count);
        let write = async move {
            for _ in 0..3 {
                requests.fetch_add(1, Ordering::SeqCst);
                yield_now().await;
            }
        };
        let result = while_permitted(Some(permit), write).await.map_err(|fault| fault.class);
        (count.load(Ordering::SeqCst), result)
    }

    #[tokio::test]
    async fn a_write_stops_as_soon_as_it_is_no_longer_permitted() {
        assert_eq!(sent(0).await, (0, Err(FaultClass::Unavailable)), "nothing was sent");
        assert_eq!(sent(2).await, (1, Err(FaultClass::Unconfirmed)));
        assert_eq!(sent(3).await, (2, Err(FaultClass::Unconfirmed)));
        assert_eq!(sent(5).await, (3, Ok(())));
    }
}
