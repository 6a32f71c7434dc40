//! Passes on what the records contain, in case the round must
//! [decide about a new VPN](crate::round::new_vpn).

use crate::round::readable::existing_records::ExistingRecords;
use crate::round::record::RoundRecord;
use dynflare_core::address::parse_addresses;
use dynflare_core::desired::Ownership;
use dynflare_core::desired::app_rules::ExistingNamePolicy;
use dynflare_core::fault::{Fault, FaultClass};
use dynflare_core::quorum::uplink::new_vpn::ExistingAddresses;

/// For records that have just been listed.
pub(super) fn note_listed(listing: &ExistingRecords, records: &[RoundRecord]) {
    note(records, |record| match listing.observed(record.key()) {
        Ok(_) => in_listing(listing, record),
        Err(fault) => after_failure(&fault),
    });
}

/// For records whose zone was not found.
pub(super) fn note_failed(fault: &Fault, records: &[RoundRecord]) {
    note(records, |_| after_failure(fault));
}

/// For records that are only read if they need other values.
pub(super) fn note_unread(records: &[RoundRecord]) {
    note(records, |record| match &record.up_to_date_rrset {
        Some(rrset) => ExistingAddresses::own(parse_addresses(&rrset.values).into_iter().collect()),
        None => ExistingAddresses::Unavailable,
    });
}

fn note(records: &[RoundRecord], existing: impl Fn(RoundRecord) -> ExistingAddresses) {
    let Some(first) = records.first() else { return };
    first.context.existing_addresses.send_modify(|all| {
        all.extend(records.iter().map(|record| (record.index, existing(*record))));
    });
}

/// An app only replaces the values that Dynflare manages, unless it may take over others.
fn in_listing(listing: &ExistingRecords, record: RoundRecord) -> ExistingAddresses {
    let owner = record.template.owner();
    let is_careful_app =
        record.template.app_rules().is_some_and(|app| app.policy != ExistingNamePolicy::TakeOver);
    let managed = parse_addresses(&record.state().managed_values(&record.account_rrset_key()));

    let mut all = Vec::new();
    let mut replaceable = Vec::new();
    for existing in listing.addresses(record.name()).iter().filter(|one| one.key == record.key()) {
        let Ok(address) = existing.content.parse() else { continue };
        all.push(address);

        let is_replaced = match owner.ownership_of(existing.comment.unwrap_or_default()) {
            Ownership::Ours => true,
            Ownership::Others => false,
            Ownership::None => {
                !owner.is_marked_as_other(existing.comment.unwrap_or_default())
                    && (!is_careful_app || managed.contains(&address))
            }
        };
        if is_replaced {
            replaceable.push(address);
        }
    }
    ExistingAddresses::Known { all, replaceable }
}

/// A zone that does not exist has no record that could lose its address.
fn after_failure(fault: &Fault) -> ExistingAddresses {
    if fault.class == FaultClass::NoSuchZone {
        ExistingAddresses::own(Vec::new())
    } else if fault.class.policy().is_temporary() {
        ExistingAddresses::Unavailable
    } else {
        ExistingAddresses::Inaccessible
    }
}
