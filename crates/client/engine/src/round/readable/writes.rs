//! Sends planned changes to the adapter, and assigns its results to the records.

use crate::round::isolation::run_all;
use crate::round::readable::zone::{ReadableAdapter, ReadableZone};
use crate::round::shared::write_permit::send_write;
use dynflare_core::fault::{Fault, FaultClass};
use dynflare_core::plan::{RrSetReplacement, Steps};
use dynflare_provider::RrSetAdapter;
use futures_util::future::OptionFuture;

/// The result of the changes for one record.
pub(super) enum RecordWriteOutcome {
    Done,
    Failed {
        fault: Fault,
        /// For each change, whether it was made.
        is_done: Vec<bool>,
    },
}

impl RecordWriteOutcome {
    /// Combines the results. A fault that requires listing the records again takes precedence over
    /// a final one.
    fn of(results: Vec<Result<(), Fault>>) -> Self {
        assert!(!results.is_empty(), "invariant: a planned change has at least one step");
        let is_done = results.iter().map(Result::is_ok).collect();
        let faults = results.into_iter().filter_map(Result::err);
        match faults.min_by_key(|fault| !fault.class.policy().relist) {
            Some(fault) => Self::Failed { fault, is_done },
            None => Self::Done,
        }
    }
}

/// Applies the steps of several records. Returns one outcome for each record, in the same
/// order.
pub(super) async fn apply(zone: &ReadableZone<'_>, plans: &[&Steps]) -> Vec<RecordWriteOutcome> {
    if plans.is_empty() {
        return Vec::new();
    }

    // The adapter's response may not mention every change.
    let unknown = Fault::new(FaultClass::Unconfirmed, "the result of this change is unknown");
    let (reported, fault_of_rest) = match send_steps(zone, plans).await {
        Ok(reported) => (reported, unknown),
        Err(fault) => (Vec::new(), fault),
    };
    let mut results = reported.into_iter().chain(std::iter::repeat(Err(fault_of_rest)));

    let mut outcomes = Vec::new();
    for steps in plans {
        // A whole set is one change.
        let count = if let Steps::Records(changes) = steps { changes.len() } else { 1 };
        outcomes.push(RecordWriteOutcome::of(results.by_ref().take(count).collect()));
    }
    outcomes
}

/// Calls the adapter. Returns the result of each change that it reports.
async fn send_steps(
    zone: &ReadableZone<'_>,
    plans: &[&Steps],
) -> Result<Vec<Result<(), Fault>>, Fault> {
    match zone.adapter {
        ReadableAdapter::Records(adapter) => {
            let changes: Vec<_> = plans.iter().flat_map(|steps| steps.changes()).cloned().collect();
            let write = async { adapter.apply(&zone.identity, &changes).await };
            send_write(&zone.context.round.state, write).await
        }
        ReadableAdapter::RrSets(adapter) => {
            let replacement = |steps: &&Steps| {
                steps.replace().cloned().expect("invariant: this adapter replaces sets")
            };
            let replacements: Vec<_> = plans.iter().map(replacement).collect();
            replace(zone, adapter, &replacements).await
        }
    }
}

/// Replaces whole sets, in one call if the provider supports that. Returns the results in the
/// same order.
async fn replace(
    zone: &ReadableZone<'_>,
    adapter: &dyn RrSetAdapter,
    steps: &[RrSetReplacement],
) -> Result<Vec<Result<(), Fault>>, Fault> {
    let state = &zone.context.round.state;
    let zone = &zone.identity;
    let in_one_call = async { OptionFuture::from(adapter.replace_all(zone, steps)).await };
    if let Some(results) = send_write(state, in_one_call).await? {
        return Ok(results);
    }

    let replace = |step| async move {
        send_write(state, async { adapter.replace(zone, step).await }).await.flatten()
    };
    let mut results = run_all(steps.iter().map(replace).enumerate().collect()).await;
    results.sort_by_key(|(position, _)| *position);
    Ok(results.into_iter().map(|(_, result)| result.flatten()).collect())
}
