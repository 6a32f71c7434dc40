//! Finds both addresses of a hostname, for the rules that judge A and AAAA together.

use crate::round::desired::absence::may_get_address;
use crate::round::desired::evidence::{KnownAddresses, UplinkSelector};
use crate::round::desired::waiting_records::{WaitingRecords, preferred_addresses};
use crate::round::readable::existing_records::ExistingRecords;
use crate::round::record::RoundRecord;
use dynflare_core::address::Family;
use dynflare_core::decision::admission::HostAddress;
use dynflare_core::desired::DesiredRrSetOutcome;

/// The addresses of a hostname for one of its two records, as far as they are known now.
pub(super) struct NameAddresses {
    family: Family,
    pub(super) own: HostAddress,
    pub(super) other: HostAddress,
}

impl NameAddresses {
    /// `known` is the result of the record's own detection.
    pub(super) fn of(
        record: RoundRecord,
        known: &KnownAddresses,
        listing: &ExistingRecords,
    ) -> Self {
        Self {
            family: record.key().rtype.family().expect("invariant: it is an address record"),
            own: own_address(record, known),
            other: other_address(record, listing),
        }
    }

    pub(super) fn of_family(&self, family: Family) -> &HostAddress {
        if family == self.family { &self.own } else { &self.other }
    }
}

/// Waits until the detection for the hostname's other record has ended.
pub(super) async fn wait_for_other_family(record: RoundRecord<'_>) {
    let mut waiting = WaitingRecords::new(other_record(record).as_slice());
    while waiting.next().await.is_some() {}
}

/// The address of a record whose detection has ended.
pub(super) fn own_address(record: RoundRecord, known: &KnownAddresses) -> HostAddress {
    match record.template.derive_for_uplinks(&known.addresses) {
        DesiredRrSetOutcome::Desired(desired) => HostAddress::Known(desired.values),
        DesiredRrSetOutcome::Unknown(family) if may_get_address(record, family, &known.reports) => {
            HostAddress::Unknown
        }
        DesiredRrSetOutcome::Unknown(_) | DesiredRrSetOutcome::Absent(_) => HostAddress::Absent,
    }
}

/// The address of the hostname's other record, as far as it is known now.
fn other_address(record: RoundRecord, listing: &ExistingRecords) -> HostAddress {
    let Some(other) = other_record(record) else { return address_outside_of_round(record) };

    let listed = listing.values(&other.template).map(|existing| existing.values);
    let selector = UplinkSelector { record: other, preferred: &preferred_addresses(other, listed) };
    selector.known_addresses().map_or(HostAddress::Pending, |known| own_address(other, &known))
}

/// The hostname's record of the other family, if this round has it.
fn other_record(record: RoundRecord<'_>) -> Option<RoundRecord<'_>> {
    let family = record.key().rtype.family()?;
    let key = record.account_rrset_key().with_type(family.other().into());
    Some(RoundRecord { index: record.context.index_of(&key)?, ..record })
}

/// A retry only has the records that have failed, so the last result of the other one counts.
fn address_outside_of_round(record: RoundRecord) -> HostAddress {
    let Some(key) = record.other_family_key() else { return HostAddress::Absent };

    let was_skipped = record.state().details(&key).is_some_and(|details| details.skipped);
    if was_skipped { HostAddress::Absent } else { HostAddress::Unknown }
}
