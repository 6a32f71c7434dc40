//! Finishes records without asking their provider: those that need the same values as when they
//! were last read, and those that wait after a failure (`input/unsaved_failures.rs`).

use crate::event::{KnowledgeOrigin, RecordEvent, RecordOutcome};
use crate::round::desired::absence::missing_address_event;
use crate::round::desired::evidence::KnownAddresses;
use crate::round::desired::target::{MissingAddress, RecordTarget, add_evidence};
use crate::round::record::RoundRecord;
use dynflare_core::desired::record_policy::CleanupPolicy;
use dynflare_core::desired::{DesiredRrSet, DesiredRrSetOutcome};

/// Whether a record waits after a failure, unless it needs other values than before.
pub(super) fn is_waiting(record: RoundRecord) -> bool {
    record.round().failures.is_waiting(&record.account_rrset_key(), record.now())
}

/// The event of a record with these addresses. `None` if it must be read.
pub(super) fn event_without_request(
    record: RoundRecord,
    known: KnownAddresses,
) -> Option<RecordEvent> {
    // A hostname that is left alone does not depend on the address. The next audit reads it again.
    if record.up_to_date_rrset.is_some()
        && let Some(left) = record.left_name()
    {
        let event = record.event(RecordOutcome::LeftAlone(left));
        return Some(RecordEvent { knowledge_origin: KnowledgeOrigin::EarlierRound, ..event });
    }

    match &record.up_to_date_rrset {
        Some(last_read) if !needs_reading(record, &known, last_read) => {
            Some(unchanged_event(record, known, last_read))
        }
        _ if is_waiting(record) => held_event(record, known),
        _ => None,
    }
}

/// Whether a record needs other values than it had, or DNS suggests that it has changed.
fn needs_reading(record: RoundRecord, known: &KnownAddresses, last_read: &DesiredRrSet) -> bool {
    let needs_other_values = match record.template.derive_for_uplinks(&known.addresses) {
        DesiredRrSetOutcome::Desired(desired) => desired != *last_read,
        DesiredRrSetOutcome::Absent(_) => {
            record.policy.on_no_address == CleanupPolicy::Delete && !last_read.values.is_empty()
        }
        DesiredRrSetOutcome::Unknown(_) => false,
    };
    needs_other_values || record.context.first_look.doubted.contains(&record.index)
}

/// The event of a record that keeps the values with which it was last read.
fn unchanged_event(
    record: RoundRecord,
    known: KnownAddresses,
    last_read: &DesiredRrSet,
) -> RecordEvent {
    let values = last_read.values.clone();
    match RecordTarget::derive(record, &known) {
        Ok(_) => RecordEvent {
            detections: known.reports,
            desired: Some(last_read.clone()),
            knowledge_origin: KnowledgeOrigin::EarlierRound,
            ..record.event(RecordOutcome::Unchanged(values))
        },
        Err(MissingAddress(family)) => {
            missing_address_event(record, family, known.reports, || values)
        }
    }
}

/// The event of a waiting record. `None` if these addresses end its wait.
fn held_event(record: RoundRecord, known: KnownAddresses) -> Option<RecordEvent> {
    let round = record.round();
    let key = record.account_rrset_key();
    match RecordTarget::derive(record, &known) {
        Ok(RecordTarget { desired, .. }) => {
            let create = |outcome| record.event(outcome);
            let mut event = round.failures.held_event(&key, &desired.values, round.now, create)?;
            add_evidence(&mut event, desired, known);
            Some(event)
        }
        Err(MissingAddress(family)) => {
            let left_values = || record.state().managed_values(&key);
            Some(missing_address_event(record, family, known.reports, left_values))
        }
    }
}
