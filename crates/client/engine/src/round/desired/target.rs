//! The values that a record should have.

use crate::event::RecordEvent;
use crate::round::desired::evidence::KnownAddresses;
use crate::round::record::RoundRecord;
use dynflare_core::address::Family;
use dynflare_core::decision::app_names::AppTreatment;
use dynflare_core::desired::record_policy::CleanupPolicy;
use dynflare_core::desired::{DesiredRrSet, DesiredRrSetOutcome};

/// A record with the values that it should have.
#[derive(Clone)]
pub(crate) struct RecordTarget<'a> {
    pub(crate) record: RoundRecord<'a>,
    pub(crate) desired: DesiredRrSet,
    /// The address family that the machine certainly does not have, if the record has no values for
    /// this reason.
    pub(crate) absent: Option<Family>,
    /// How the changes are planned, if the record belongs to an app at a provider that can be read.
    pub(crate) treatment: Option<AppTreatment>,
}

/// A record stays as it is, because the address of this family is unknown, or absent without a
/// policy to delete it.
pub(crate) struct MissingAddress(pub(crate) Family);

impl<'a> RecordTarget<'a> {
    pub(crate) fn new(record: RoundRecord<'a>, desired: DesiredRrSet) -> Self {
        Self { record, desired, absent: None, treatment: None }
    }

    pub(crate) fn without_address(record: RoundRecord<'a>, family: Family) -> Self {
        Self { absent: Some(family), ..Self::new(record, record.template.empty_rrset()) }
    }

    /// The target of a record that is deleted now. This replaces a deletion after `grace`.
    pub(crate) fn for_deletion(record: RoundRecord<'a>) -> Self {
        cancel_deletion(record);
        Self::new(record, record.template.empty_rrset())
    }

    /// The target of a record with these addresses. Also schedules or cancels its deletion.
    pub(crate) fn derive(
        record: RoundRecord<'a>,
        known: &KnownAddresses,
    ) -> Result<Self, MissingAddress> {
        match record.template.derive_for_uplinks(&known.addresses) {
            DesiredRrSetOutcome::Desired(desired) => {
                cancel_deletion(record);
                Ok(Self::new(record, desired))
            }
            DesiredRrSetOutcome::Absent(family)
                if record.policy.on_no_address == CleanupPolicy::Delete =>
            {
                schedule_deletion(record);
                Ok(Self::without_address(record, family))
            }
            DesiredRrSetOutcome::Unknown(family) | DesiredRrSetOutcome::Absent(family) => {
                Err(MissingAddress(family))
            }
        }
    }
}

/// Starts or continues the time (`grace`) after which a record without an address is deleted.
fn schedule_deletion(record: RoundRecord) {
    let key = record.account_rrset_key();
    record.context.note(|state| {
        state.note_absence(&key, record.now(), record.policy.grace);
    });
}

/// Ends that time, because it is no longer certain that the record has no address.
pub(super) fn cancel_deletion(record: RoundRecord) {
    record.context.note(|state| state.end_absence(&record.account_rrset_key()));
}

/// Adds to an event which values the record should have, and the detections from which they follow.
pub(crate) fn add_evidence(event: &mut RecordEvent, desired: DesiredRrSet, known: KnownAddresses) {
    let has_outdated_values = event.outcome.is_grace() || event.outcome.is_left_over();
    event.desired = if has_outdated_values { None } else { Some(desired) };
    event.detections = known.reports;
}
