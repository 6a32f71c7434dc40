//! Reads a record once after its creation.
//!
//! If an API lists names in another form than its adapter expects, the record always seems to be missing. Each check would
//! create another one, and report a success.

use super::existing_records::ExistingRecords;
use super::reconcile::{RecordTarget, ZoneReconciler};
use dynflare_core::fault::{Fault, FaultClass};
use std::collections::BTreeSet;

/// The fault of a record that was created, but not found.
pub(super) fn unlisted_fault() -> Fault {
    let cause = "the provider has accepted the new record, but does not list it";
    Fault::new(FaultClass::Unconfirmed, cause).with_hint(
        "look at the provider: if the record exists, report this as a bug; otherwise, run `dynflare update \
         --retry-stopped` to create it again",
    )
}

impl ZoneReconciler<'_> {
    /// Whether a record needs values, and had none when it was read.
    pub(super) fn is_missing(&self, listing: &ExistingRecords, target: &RecordTarget) -> bool {
        let existing = listing.values(&self.context.round.records[target.index].template);
        !target.desired.values.is_empty() && existing.is_some_and(|existing| existing.values.is_empty())
    }

    /// Notes the records that the provider lists after all.
    pub(super) fn note_listed(&self, listing: &ExistingRecords, indices: &[usize]) {
        for managed in indices.iter().map(|index| &self.context.round.records[*index]) {
            let key = managed.account_rrset_key();
            let is_listed =
                || listing.values(&managed.template).is_some_and(|existing| !existing.values.is_empty());
            if self.state().is_unlisted(&key) && is_listed() {
                self.context.note(|state| state.note_unlisted(&key, false));
            }
        }
    }

    /// The written records that were missing `before`, and still are. If reading fails, the response to the write counts.
    pub(super) async fn find_unlisted(
        &self,
        before: &ExistingRecords,
        written: Vec<&RecordTarget>,
    ) -> BTreeSet<usize> {
        let created: Vec<_> = written.into_iter().filter(|target| self.is_missing(before, target)).collect();
        if created.is_empty() {
            return BTreeSet::new();
        }

        let after = self.read(created.iter().map(|target| target.desired.key.clone()).collect()).await;
        created
            .into_iter()
            .filter(|target| self.is_missing(&after, target))
            .map(|target| target.index)
            .collect()
    }
}
