//! Finds the address of a hostname's other record, for the rules that judge A and AAAA together.

use crate::round::desired::absence::may_get_address;
use crate::round::desired::evidence::{KnownAddresses, UplinkSelector};
use crate::round::desired::waiting_records::{WaitingRecords, preferred_addresses};
use crate::round::readable::existing_records::ExistingRecords;
use crate::round::record::RoundRecord;
use dynflare_core::decision::app_names::AppAddress;
use dynflare_core::desired::DesiredRrSetOutcome;

/// Waits until the detection for the hostname's other record has ended.
pub(super) async fn wait_for_other_family(record: RoundRecord<'_>) {
    let mut waiting = WaitingRecords::new(other_record(record).as_slice());
    while waiting.next().await.is_some() {}
}

/// The address of a record whose detection has ended.
pub(super) fn own_address(record: RoundRecord, known: &KnownAddresses) -> AppAddress {
    match record.template.derive_for_uplinks(&known.addresses) {
        DesiredRrSetOutcome::Desired(desired) => AppAddress::Known(desired.values),
        DesiredRrSetOutcome::Unknown(family) if may_get_address(record, family, &known.reports) => {
            AppAddress::Unknown
        }
        DesiredRrSetOutcome::Unknown(_) | DesiredRrSetOutcome::Absent(_) => AppAddress::Absent,
    }
}

/// The address of the hostname's other record, as far as it is known now.
pub(super) fn other_address(record: RoundRecord, listing: &ExistingRecords) -> AppAddress {
    let Some(other) = other_record(record) else { return address_outside_of_round(record) };

    let listed = listing.values(&other.template).map(|existing| existing.values);
    let selector = UplinkSelector { record: other, preferred: &preferred_addresses(other, listed) };
    selector.known_addresses().map_or(AppAddress::Unknown, |known| own_address(other, &known))
}

/// The hostname's record of the other family, if this round has it.
fn other_record(record: RoundRecord<'_>) -> Option<RoundRecord<'_>> {
    let family = record.key().rtype.family()?;
    let key = record.account_rrset_key().with_type(family.other().into());
    Some(RoundRecord { index: record.context.index_of(&key)?, ..record })
}

/// A retry only has the records that have failed, so the last result of the other one counts.
fn address_outside_of_round(record: RoundRecord) -> AppAddress {
    let Some(key) = record.other_family_key() else { return AppAddress::Absent };

    let was_skipped = record.state().details(&key).is_some_and(|details| details.skipped);
    if was_skipped { AppAddress::Absent } else { AppAddress::Unknown }
}
