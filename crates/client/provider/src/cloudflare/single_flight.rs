//! Fetches a value once for several concurrent callers.

use dynflare_core::fault::Fault;
use parking_lot::Mutex;

/// Keeps a successful result. A failure is only returned to callers that were already waiting;
/// later callers fetch again.
#[derive(Default)]
pub(super) struct SingleFlight<T> {
    lock: tokio::sync::Mutex<()>,
    state: Mutex<FetchState<T>>,
}

#[derive(Default)]
struct FetchState<T> {
    attempts: u64,
    last: Option<Result<T, Fault>>,
}

impl<T: Clone> SingleFlight<T> {
    /// Returns the stored value, otherwise that of [`Self::refetch`].
    pub(super) async fn get(
        &self,
        fetch: impl Future<Output = Result<T, Fault>>,
    ) -> Result<T, Fault> {
        match self.peek() {
            Some(value) => Ok(value),
            None => self.refetch(fetch).await,
        }
    }

    /// Returns the result of a running fetch, otherwise runs `fetch`. An earlier value is never
    /// returned. If the caller drops the future during its fetch, the next waiting caller fetches.
    pub(super) async fn refetch(
        &self,
        fetch: impl Future<Output = Result<T, Fault>>,
    ) -> Result<T, Fault> {
        let attempts_before = self.state.lock().attempts;
        let _guard = self.lock.lock().await;

        // Another caller may have finished a fetch while this one was waiting for the lock.
        if let FetchState { attempts, last: Some(shared) } = &*self.state.lock()
            && *attempts > attempts_before
        {
            return shared.clone();
        }

        let result = fetch.await;
        let mut state = self.state.lock();
        state.attempts += 1;
        state.last.insert(result).clone()
    }

    /// The stored value, if there is one.
    pub(super) fn peek(&self) -> Option<T> {
        self.state.lock().last.as_ref()?.as_ref().ok().cloned()
    }

    /// Stores a value that was fetched elsewhere.
    pub(super) fn store(&self, value: T) {
        self.state.lock().last = Some(Ok(value));
    }

    /// Forgets the value.
    pub(super) fn forget(&self) {
        self.state.lock().last = None;
    }
}

#[cfg(test)]
mod tests {
    use super::SingleFlight;
    use dynflare_core::fault::{Fault, FaultClass};
    use std::cell::Cell;

    fn failure() -> Fault {
        Fault::new(FaultClass::Unavailable, "down")
    }

    #[dynflare_testkit::test]
    async fn a_success_is_fetched_once() {
        let (flight, fetched) = (SingleFlight::default(), Cell::new(0));
        let fetch = || async {
            fetched.set(fetched.get() + 1);
            tokio::task::yield_now().await;
            Ok(7)
        };
        let (a, b) = tokio::join!(flight.get(fetch()), flight.get(fetch()));
        assert_eq!((a.ok(), b.ok(), flight.get(fetch()).await.ok()), (Some(7), Some(7), Some(7)));
        assert_eq!(fetched.get(), 1);
    }

    #[dynflare_testkit::test]
    async fn a_failure_is_shared_with_waiting_callers_and_retried_for_later_ones() {
        let (flight, fetched) = (SingleFlight::<u8>::default(), Cell::new(0));
        let fetch = || async {
            fetched.set(fetched.get() + 1);
            tokio::task::yield_now().await;
            Err(failure())
        };
        let (a, b) = tokio::join!(flight.get(fetch()), flight.get(fetch()));
        assert!(a.is_err() && b.is_err());
        assert_eq!(fetched.get(), 1);
        assert!(flight.get(fetch()).await.is_err());
        assert_eq!(fetched.get(), 2);
    }

    #[dynflare_testkit::test]
    async fn concurrent_refetches_share_one_new_fetch() {
        let (flight, fetched) = (SingleFlight::default(), Cell::new(0));
        let fetch = || async {
            fetched.set(fetched.get() + 1);
            tokio::task::yield_now().await;
            Ok(fetched.get())
        };
        assert_eq!(flight.get(fetch()).await.ok(), Some(1));
        let (a, b) = tokio::join!(flight.refetch(fetch()), flight.refetch(fetch()));
        assert_eq!((a.ok(), b.ok(), flight.peek()), (Some(2), Some(2), Some(2)));
    }
}
