//! Runs work in separate tasks, so that a panic only affects one piece. The tasks end when their results are
//! no longer awaited, because a cancelled round must not overwrite the changes of a later one.

use dynflare_core::fault::{Fault, FaultClass};
use std::collections::HashMap;
use std::convert::identity;
use std::future::Future;
use tokio::task::{Id, JoinError, JoinSet};

/// How many pieces of a list run at the same time. Each needs memory and sockets, and a zone can have thousands of names.
const MAX_PARALLEL: usize = 32;

/// Runs one piece of work. A panic becomes a fault.
pub(super) async fn run_one<T: Send + 'static>(
    work: impl Future<Output = T> + Send + 'static,
) -> Result<T, Fault> {
    let mut task = JoinSet::new();
    task.spawn(work);
    task.join_next().await.expect("invariant: a task was spawned").map_err(panic_fault)
}

/// Pieces of work that run in parallel, each with a key.
pub(super) struct IsolatedTasks<K, T> {
    tasks: JoinSet<T>,
    keys: HashMap<Id, K>,
}

impl<K, T: Send + 'static> IsolatedTasks<K, T> {
    /// Starts all pieces.
    pub(super) fn start<W>(pieces: impl IntoIterator<Item = (K, W)>) -> Self
    where
        W: Future<Output = T> + Send + 'static,
    {
        let mut started = Self { tasks: JoinSet::new(), keys: HashMap::new() };
        started.add(pieces);
        started
    }

    fn add<W>(&mut self, pieces: impl IntoIterator<Item = (K, W)>)
    where
        W: Future<Output = T> + Send + 'static,
    {
        self.keys.extend(pieces.into_iter().map(|(key, task)| (self.tasks.spawn(task).id(), key)));
    }

    /// The next finished piece. `None` after the last one. The future can be dropped without losing a result.
    pub(super) async fn next(&mut self) -> Option<(K, Result<T, Fault>)> {
        let (id, result) = match self.tasks.join_next_with_id().await? {
            Ok((id, value)) => (id, Ok(value)),
            Err(error) => (error.id(), Err(panic_fault(error))),
        };
        let key = self.keys.remove(&id).expect("invariant: each task has a key and finishes once");
        Some((key, result))
    }
}

/// Runs all pieces, [`MAX_PARALLEL`] at a time. Returns the results with their keys, in the order of completion.
pub(super) async fn run_all<K, T, W>(pieces: impl IntoIterator<Item = (K, W)>) -> Vec<(K, Result<T, Fault>)>
where
    T: Send + 'static,
    W: Future<Output = T> + Send + 'static,
{
    run_until_outage(pieces.into_iter().collect(), |_| None).await
}

/// Like [`run_all`], for pieces that read from one provider. If it has stopped answering, the remaining pieces fail at
/// once, because waiting for all their timeouts could take hours.
pub(super) async fn read_all<K, T, W>(pieces: impl IntoIterator<Item = (K, W)>) -> Vec<(K, Result<T, Fault>)>
where
    T: Send + 'static,
    W: Future<Output = Result<T, Fault>> + Send + 'static,
{
    let results = run_until_outage(pieces.into_iter().collect(), unanswered).await;
    results.into_iter().map(|(key, result)| (key, result.and_then(identity))).collect()
}

/// The fault of a request without a response. An error in a response may only concern one name.
fn unanswered<T>(result: &Result<T, Fault>) -> Option<&Fault> {
    result.as_ref().err().filter(|fault| fault.class == FaultClass::Unavailable && fault.status.is_none())
}

/// Starts no more pieces after `outage` has found a fault in [`MAX_PARALLEL`] consecutive results.
async fn run_until_outage<K, T, W>(
    pieces: Vec<(K, W)>,
    outage: fn(&T) -> Option<&Fault>,
) -> Vec<(K, Result<T, Fault>)>
where
    T: Send + 'static,
    W: Future<Output = T> + Send + 'static,
{
    let mut results = Vec::with_capacity(pieces.len());
    let mut waiting = pieces.into_iter();
    let mut tasks = IsolatedTasks::start(waiting.by_ref().take(MAX_PARALLEL));
    let mut failures = 0;
    while let Some((key, result)) = tasks.next().await {
        let fault = result.as_ref().ok().and_then(outage);
        failures = if fault.is_some() { failures + 1 } else { 0 };
        if let Some(fault) = fault.filter(|_| failures == MAX_PARALLEL) {
            results.extend(waiting.by_ref().map(|(key, _)| (key, Err(fault.clone()))));
        }
        tasks.add(waiting.next());
        results.push((key, result));
    }
    results
}

/// Converts a panic to a fault.
fn panic_fault(error: JoinError) -> Fault {
    let fault = Fault::new(FaultClass::Unexpected, "an internal error interrupted the work on this record")
        .with_hint("check the record with `dynflare plan`, and please report this as a bug");
    let Ok(panic) = error.try_into_panic() else { return fault };
    let message = panic.downcast_ref::<&str>().map(|text| (*text).to_owned());
    match message.or_else(|| panic.downcast_ref::<String>().cloned()) {
        Some(message) => fault.with_reply(message),
        None => fault,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::sync::Arc;
    use std::sync::atomic::{AtomicUsize, Ordering};
    use tokio::task::yield_now;

    #[tokio::test]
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
        let counts: Vec<usize> = run_all(pieces).await.into_iter().flat_map(|(_, count)| count).collect();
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
        let results = read_all(pieces).await;
        assert_eq!(results.iter().filter(|(_, result)| result.as_ref() == Err(&fault)).count(), 1_000);
        started.load(Ordering::SeqCst)
    }

    #[tokio::test]
    async fn reading_ends_early_only_if_the_provider_does_not_answer() {
        let fault = Fault::new(FaultClass::Unavailable, "it failed");
        assert_eq!(started_reads(fault.clone()).await, 2 * MAX_PARALLEL - 1);
        assert_eq!(started_reads(fault.with_status("SERVFAIL")).await, 1_000);
    }
}
