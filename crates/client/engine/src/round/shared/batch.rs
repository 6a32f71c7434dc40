//! The records that a provider gets together, because their detections have ended together.

use crate::round::desired::absence::{may_get_address, missing_address_event};
use crate::round::desired::evidence::KnownAddresses;
use crate::round::desired::target::{MissingAddress, RecordTarget, add_evidence};
use crate::round::desired::waiting_records::ReadyRecords;
use crate::round::record::RecordEvents;
use crate::round::shared::decision::DecisionBasis;
use dynflare_core::decision::{RecordDecision, UpdateDecision};
use dynflare_core::fault::Fault;
use dynflare_core::record::RrSetKey;
use std::collections::BTreeSet;

/// Records whose detections have ended.
#[derive(Default)]
pub(crate) struct UpdateBatch<'a> {
    /// Those that have desired values, with the addresses behind them.
    derived: Vec<(RecordTarget<'a>, KnownAddresses)>,
    /// The others stay as they are.
    without_address: RecordEvents<'a>,
    /// Those of the others that may get an address in a later round.
    pub(crate) undecided: BTreeSet<RrSetKey>,
}

impl<'a> UpdateBatch<'a> {
    /// Derives the values of these records. `decide` shows which managed values a record without an
    /// address still has.
    pub(crate) fn new(
        ready: ReadyRecords<'a>,
        decide: impl Fn(&DecisionBasis) -> Result<RecordDecision, Fault>,
    ) -> Self {
        let mut batch = Self::default();
        for (record, known) in ready {
            match RecordTarget::derive(record, &known) {
                Ok(target) => batch.derived.push((target, known)),
                Err(MissingAddress(family)) => {
                    if may_get_address(record, family, &known.reports) {
                        batch.undecided.insert(record.key().clone());
                    }

                    let left =
                        || left_values(&RecordTarget::without_address(record, family), &decide);
                    let event = missing_address_event(record, family, known.reports, left);
                    batch.without_address.insert(record, event);
                }
            }
        }
        batch
    }

    /// Adds records that lose their created values now, whichever addresses are known.
    pub(crate) fn add_deletions(&mut self, records: ReadyRecords<'a>) {
        for (record, known) in records {
            self.derived.push((RecordTarget::for_deletion(record), known));
        }
    }

    /// The records to update.
    pub(crate) fn targets(&self) -> Vec<RecordTarget<'a>> {
        self.derived.iter().map(|(target, _)| target.clone()).collect()
    }

    /// Completes the events of the targets, and adds those of the other records.
    pub(crate) fn finish(self, mut events: RecordEvents<'a>) -> RecordEvents<'a> {
        for (target, known) in self.derived {
            if let Some(event) = events.get_mut(&target.record) {
                add_evidence(event, target.desired, known);
            }
        }
        events.extend(self.without_address);
        events
    }
}

/// The managed values that a record still has. If the provider does not show that, the saved state
/// does.
fn left_values(
    target: &RecordTarget,
    decide: impl Fn(&DecisionBasis) -> Result<RecordDecision, Fault>,
) -> Vec<String> {
    let basis = DecisionBasis::new(target).without_deletion();
    match decide(&basis) {
        Ok(RecordDecision::Update(UpdateDecision::Keep(kept))) => kept.current.managed,
        _ => target.record.state().managed_values(&basis.key),
    }
}
