//! Runs work in separate tasks, so that a panic only affects one piece. The tasks end when their results are
//! no longer awaited, because a cancelled round must not overwrite the changes of a later one.

use dynflare_core::fault::{Fault, FaultClass};
use std::collections::HashMap;
use std::future::Future;
use tokio::task::{Id, JoinError, JoinSet};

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
        let mut tasks = JoinSet::new();
        let keys = pieces.into_iter().map(|(key, task)| (tasks.spawn(task).id(), key)).collect();
        Self { tasks, keys }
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

/// Runs all pieces in parallel. Returns the results with their keys, in the order of completion.
pub(super) async fn run_all<K, T, W>(tasks: impl IntoIterator<Item = (K, W)>) -> Vec<(K, Result<T, Fault>)>
where
    T: Send + 'static,
    W: Future<Output = T> + Send + 'static,
{
    let mut tasks = IsolatedTasks::start(tasks);
    let mut results = Vec::with_capacity(tasks.keys.len());
    while let Some(result) = tasks.next().await {
        results.push(result);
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
