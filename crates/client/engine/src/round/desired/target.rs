//! The values that a record should have.

use crate::event::{RecordEvent, RecordOutcome};
use crate::round::desired::absence::{note_absent, note_present};
use crate::round::desired::evidence::KnownAddresses;
use crate::round::record::RoundRecord;
use dynflare_core::address::Family;
use dynflare_core::desired::{DesiredRrSet, DesiredRrSetOutcome};
use dynflare_core::record_policy::CleanupPolicy;

/// A record with the values that it should have.
#[derive(Clone)]
pub(crate) struct RecordTarget<'a> {
    pub(crate) record: RoundRecord<'a>,
    pub(crate) desired: DesiredRrSet,
    /// The address family that the machine certainly does not have, if the record has no values for
    /// this reason.
    pub(crate) absent: Option<Family>,
}

/// A record stays as it is, because the address of this family is unknown, or absent without a
/// policy to delete it.
pub(crate) struct MissingAddress(pub(crate) Family);

impl<'a> RecordTarget<'a> {
    pub(crate) fn new(record: RoundRecord<'a>, desired: DesiredRrSet) -> Self {
        Self { record, desired, absent: None }
    }

    pub(crate) fn without_address(record: RoundRecord<'a>, family: Family) -> Self {
        Self { record, desired: record.template.empty_rrset(), absent: Some(family) }
    }

    /// The target of a record with these addresses. Also ends or starts its grace period.
    pub(crate) fn derive(
        record: RoundRecord<'a>,
        known: &KnownAddresses,
    ) -> Result<Self, MissingAddress> {
        match record.template.derive_for_uplinks(&known.addresses) {
            DesiredRrSetOutcome::Desired(desired) => {
                note_present(record);
                Ok(Self::new(record, desired))
            }
            DesiredRrSetOutcome::Absent(family)
                if record.policy.on_no_address == CleanupPolicy::Delete =>
            {
                note_absent(record);
                Ok(Self::without_address(record, family))
            }
            DesiredRrSetOutcome::Unknown(family) | DesiredRrSetOutcome::Absent(family) => {
                Err(MissingAddress(family))
            }
        }
    }
}

/// Adds to an event which values the record should have, and the detections from which they follow.
pub(crate) fn add_evidence(event: &mut RecordEvent, desired: DesiredRrSet, known: KnownAddresses) {
    let has_outdated_values =
        matches!(event.outcome, RecordOutcome::Grace(..) | RecordOutcome::LeftOver(..));
    event.desired = if has_outdated_values { None } else { Some(desired) };
    event.detections = known.reports;
}
