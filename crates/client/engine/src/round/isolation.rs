//! Runs pieces of work so that a panic only affects one of them. They run in the task of their
//! caller, and end when their results are no longer awaited: a cancelled round must not overwrite
//! the changes of a later one.

use dynflare_core::fault::{Fault, FaultClass};
use futures_util::stream::{FuturesUnordered, StreamExt};
use std::any::Any;
use std::future::poll_fn;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::task::Poll;

/// How many pieces of a list run at the same time. Each needs memory and sockets, and a zone can
/// have thousands of names.
const MAX_PARALLEL: usize = 32;

/// Runs one piece of work. A panic becomes a fault.
pub(super) fn isolate<T>(work: impl Future<Output = T>) -> impl Future<Output = Result<T, Fault>> {
    let mut work = Box::pin(work);
    poll_fn(move |context| match catch_unwind(AssertUnwindSafe(|| work.as_mut().poll(context))) {
        Ok(progress) => progress.map(Ok),
        Err(panic) => Poll::Ready(Err(panic_fault(&*panic))),
    })
}

/// Runs all pieces, [`MAX_PARALLEL`] at a time. Returns the results with their keys, in the order
/// of completion.
pub(super) async fn run_all<K, T>(
    pieces: Vec<(K, impl Future<Output = T>)>,
) -> Vec<(K, Result<T, Fault>)> {
    run_until_outage(pieces, |_| None).await
}

/// Like [`run_all`], for pieces that read from one provider. If it has stopped answering, the
/// remaining pieces fail at once, because waiting for all their timeouts could take hours.
pub(super) async fn read_all<K, T>(
    pieces: Vec<(K, impl Future<Output = Result<T, Fault>>)>,
) -> Vec<(K, Result<T, Fault>)> {
    let results = run_until_outage(pieces, unanswered).await;
    results.into_iter().map(|(key, result)| (key, result.flatten())).collect()
}

/// The fault of a request without a response. An error in a response may only concern one name.
fn unanswered<T>(result: &Result<T, Fault>) -> Option<&Fault> {
    result
        .as_ref()
        .err()
        .filter(|fault| fault.class == FaultClass::Unavailable && fault.status.is_none())
}

/// Starts no more pieces after `outage` has found a fault in [`MAX_PARALLEL`] consecutive results.
async fn run_until_outage<K, T, W: Future<Output = T>>(
    pieces: Vec<(K, W)>,
    outage: fn(&T) -> Option<&Fault>,
) -> Vec<(K, Result<T, Fault>)> {
    let start = |(key, work): (K, W)| async move { (key, isolate(work).await) };
    let mut results = Vec::with_capacity(pieces.len());
    let mut waiting = pieces.into_iter();
    let mut running: FuturesUnordered<_> = waiting.by_ref().take(MAX_PARALLEL).map(start).collect();
    let mut failures = 0;
    while let Some((key, result)) = running.next().await {
        let fault = result.as_ref().ok().and_then(outage);
        failures = if fault.is_some() { failures + 1 } else { 0 };
        if let Some(fault) = fault
            && failures == MAX_PARALLEL
        {
            results.extend(waiting.by_ref().map(|(key, _)| (key, Err(fault.clone()))));
        }
        running.extend(waiting.next().map(start));
        results.push((key, result));
    }
    results
}

/// Converts a panic to a fault.
fn panic_fault(panic: &(dyn Any + Send)) -> Fault {
    let message = panic.downcast_ref::<&str>().map(|text| (*text).to_owned());
    let fault = Fault::unexpected("an internal error interrupted the work on this record")
        .with_hint("check the record with `dynflare plan`, and please report this as a bug");
    Fault { said: message.or_else(|| panic.downcast_ref::<String>().cloned()), ..fault }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::sync::Arc;
    use std::sync::atomic::{AtomicUsize, Ordering};
    use tokio::task::yield_now;

    #[dynflare_testkit::test]
    async fn only_a_limited_number_of_pieces_runs_at_the_same_time() {
        let running = Arc::new(AtomicUsize::new(0));
        let pieces = (0..1_000).map(|number| {
            let running = Arc::clone(&running);
            (number, async move {
                running.fetch_add(1, Ordering::SeqCst);
                yield_now().await;
                running.fetch_sub(1, Ordering::SeqCst)
            })
        });
        let counts: Vec<usize> =
            run_all(pieces.collect()).await.into_iter().flat_map(|(_, count)| count).collect();
        assert_eq!((counts.len(), counts.iter().max()), (1_000, Some(&MAX_PARALLEL)));
    }

    /// How many of 1,000 reads are started if each fails with this fault.
    async fn started_reads(fault: Fault) -> usize {
        let started = Arc::new(AtomicUsize::new(0));
        let pieces = (0..1_000).map(|number| {
            let (started, fault) = (Arc::clone(&started), fault.clone());
            (number, async move {
                started.fetch_add(1, Ordering::SeqCst);
                Err::<(), _>(fault)
            })
        });
        let results = read_all(pieces.collect()).await;
        assert_eq!(
            results.iter().filter(|(_, result)| result.as_ref() == Err(&fault)).count(),
            1_000
        );
        started.load(Ordering::SeqCst)
    }

    #[dynflare_testkit::test]
    async fn reading_ends_early_only_if_the_provider_does_not_answer() {
        let fault = Fault::new(FaultClass::Unavailable, "it failed");
        assert_eq!(started_reads(fault.clone()).await, 2 * MAX_PARALLEL - 1);
        assert_eq!(started_reads(fault.with_status("SERVFAIL")).await, 1_000);
    }
}
