//! Sends planned changes to the adapter, and assigns its results to the records.

use crate::round::isolation::{isolate, run_all};
use crate::round::readable::reconcile::ZoneReconciler;
use crate::round::shared::write_permit::while_permitted;
use dynflare_core::fault::{Fault, FaultClass};
use dynflare_core::plan::{RrSetReplacement, Steps};
use dynflare_provider::{Adapter, RrSetAdapter};
use futures_util::future::OptionFuture;
use std::convert::identity;

/// The result of the changes for one record.
pub(crate) enum RecordWriteOutcome {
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

impl ZoneReconciler<'_> {
    /// Sends a write as long as it is permitted. After a panic, its result is unknown and the
    /// records must be listed again. Callers pass an `async` block, so that the adapter is not
    /// called before the permission is checked.
    pub(crate) async fn write<T>(&self, request: impl Future<Output = T>) -> Result<T, Fault> {
        match isolate(while_permitted(&self.context.round.state, request)).await {
            Ok(result) => result,
            Err(panic) => Err(Fault { class: FaultClass::Unconfirmed, ..panic }),
        }
    }

    /// Applies the steps of several records. Returns one outcome for each record, in the same
    /// order.
    pub(crate) async fn apply(&self, plans: &[&Steps]) -> Vec<RecordWriteOutcome> {
        if plans.is_empty() {
            return Vec::new();
        }

        // The adapter's response may not mention every change.
        let unknown = Fault::new(FaultClass::Unconfirmed, "the result of this change is unknown");
        let (reported, fault_of_rest) = match self.send_steps(plans).await {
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
    async fn send_steps(&self, plans: &[&Steps]) -> Result<Vec<Result<(), Fault>>, Fault> {
        match self.adapter {
            Adapter::Records(adapter) => {
                let changes: Vec<_> =
                    plans.iter().flat_map(|steps| steps.changes()).cloned().collect();
                self.write(async { adapter.apply(self.required_zone(), &changes).await }).await
            }
            Adapter::RrSets(adapter) => {
                let replacements: Vec<_> = plans
                    .iter()
                    .map(|steps| {
                        steps.replace().expect("invariant: this adapter replaces sets").clone()
                    })
                    .collect();
                self.replace(&**adapter, &replacements).await
            }
            Adapter::Push(_) => unreachable!("pushed, not applied"),
        }
    }

    /// Replaces whole sets, in one call if the provider supports that. Returns the results in the
    /// same order.
    async fn replace(
        &self,
        adapter: &dyn RrSetAdapter,
        steps: &[RrSetReplacement],
    ) -> Result<Vec<Result<(), Fault>>, Fault> {
        let zone = self.required_zone();
        let in_one_call = async { OptionFuture::from(adapter.replace_all(zone, steps)).await };
        if let Some(results) = self.write(in_one_call).await? {
            return Ok(results);
        }

        let replace = |step| async move {
            self.write(async { adapter.replace(zone, step).await }).await.and_then(identity)
        };
        let mut results = run_all(steps.iter().map(replace).enumerate().collect()).await;
        results.sort_by_key(|(position, _)| *position);
        Ok(results.into_iter().map(|(_, result)| result.and_then(identity)).collect())
    }
}
