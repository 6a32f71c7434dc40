//! Reads a record after its creation, until the provider lists it.
//!
//! If an API lists names in another form than its adapter expects, the record always seems to be
//! missing. Each check would create another one, and report a success.

use crate::round::readable::existing_records::ExistingRecords;
use crate::round::readable::reconcile::{RecordTarget, ZoneReconciler};
use dynflare_core::fault::{Fault, FaultClass};
use dynflare_provider::Adapter;
use std::collections::BTreeSet;
use std::time::Duration;
use tokio::time::timeout;

/// The seconds before each further read. Together, they exceed the 30 seconds that Tencent Cloud
/// documents for its lists.
const READ_INTERVALS: [u64; 4] = [2, 4, 10, 20];

/// The fault of a record that was created, but not found.
pub(crate) fn unlisted_fault() -> Fault {
    let cause = "the provider has accepted the new record, but does not list it";
    Fault::new(FaultClass::Unconfirmed, cause).with_hint(
        "look at the provider: if the record exists, report this as a bug; otherwise, run \
         `dynflare update --retry-stopped` to create it again",
    )
}

impl ZoneReconciler<'_> {
    /// Whether a record needs values, and had none when it was read.
    pub(crate) fn is_missing(&self, listing: &ExistingRecords, target: &RecordTarget) -> bool {
        let existing = listing.values(&self.context.round.records[target.index].template);
        !target.desired.values.is_empty()
            && existing.is_some_and(|existing| existing.values.is_empty())
    }

    /// Notes the records that the provider lists after all.
    pub(crate) fn note_listed(&self, listing: &ExistingRecords, indices: &[usize]) {
        for managed in indices.iter().map(|index| &self.context.round.records[*index]) {
            let key = managed.account_rrset_key();
            let is_listed = || {
                listing
                    .values(&managed.template)
                    .is_some_and(|existing| !existing.values.is_empty())
            };
            if self.state().is_unlisted(&key) && is_listed() {
                self.context.note(|state| state.note_unlisted(&key, false));
            }
        }
    }

    /// The written records that were missing `before`, and stay missing. If the first read fails,
    /// the response to the write counts.
    pub(crate) async fn find_unlisted(
        &self,
        before: &ExistingRecords,
        mut targets: Vec<&RecordTarget>,
    ) -> BTreeSet<usize> {
        targets.retain(|target| self.is_missing(before, target));
        if targets.is_empty() {
            return BTreeSet::new();
        }

        let after = self.read_targets(&targets).await;
        targets.retain(|target| self.is_missing(&after, target));

        let may_list_late =
            matches!(self.adapter, Adapter::RrSets(adapter) if adapter.may_list_late());
        if may_list_late && !targets.is_empty() {
            self.wait_until_listed(&mut targets).await;
        }
        targets.iter().map(|target| target.index).collect()
    }

    /// Reads the records again at growing intervals, and removes those that appear.
    async fn wait_until_listed(&self, targets: &mut Vec<&RecordTarget>) {
        // If this process ends while it waits, the next one must not create them again.
        for target in &*targets {
            self.state().note_unlisted(&self.account_rrset_key(&target.desired.key), true);
        }
        self.context.round.state.save().await;

        for seconds in READ_INTERVALS {
            let interrupt = self.context.round.interrupt.wait();
            if targets.is_empty() || timeout(Duration::from_secs(seconds), interrupt).await.is_ok()
            {
                return;
            }

            let listing = self.read_targets(targets).await;
            let indices: Vec<usize> = targets.iter().map(|target| target.index).collect();
            self.note_listed(&listing, &indices);
            targets.retain(|target| {
                self.state().is_unlisted(&self.account_rrset_key(&target.desired.key))
            });
        }
    }

    async fn read_targets(&self, targets: &[&RecordTarget]) -> ExistingRecords {
        self.read(targets.iter().map(|target| target.desired.key.clone()).collect()).await
    }
}
