//! Values in an A or AAAA record that are no addresses. Some providers list their own products that
//! way.
//!
//! The provider's parking value is replaced like a single address. Every other one stays, and is
//! reported, because visitors may get what it stands for. So does a parking value next to an
//! address, like any second address.

use crate::event::ProviderFacts;
use crate::event::{RecordEvent, RecordOutcome};
use crate::round::readable::existing_records::ExistingRecords;
use crate::round::readable::zone::ReadableZone;
use dynflare_core::desired::{ContentTemplate, DesiredRrSet};
use std::net::IpAddr;

/// The desired state with a template that matches the parking value, so that the plan can take
/// it over. `None` if there is no parking value to replace.
pub(super) fn with_parking_template(
    zone: &ReadableZone,
    listing: &ExistingRecords,
    desired: &DesiredRrSet,
) -> Option<DesiredRrSet> {
    let template = ContentTemplate::parse(replaced_parking_value(zone, listing, desired)?).ok()?;

    let mut desired = desired.clone();
    desired.templates.push(template);
    Some(desired)
}

/// Adds these values to the event of a record that needs an address.
pub(super) fn add_non_addresses(
    zone: &ReadableZone,
    listing: &ExistingRecords,
    event: &mut RecordEvent,
) {
    let Some(desired) = event.desired.as_ref().filter(|desired| !desired.values.is_empty()) else {
        return;
    };

    if let Some(parking_value) = replaced_parking_value(zone, listing, desired) {
        if let Some(existing) = &mut event.existing {
            existing.values.push(parking_value.to_owned());
        }
        return;
    }

    let removed = match &event.outcome {
        RecordOutcome::Changed(_, effect) | RecordOutcome::Pending(_, effect) => {
            effect.removed.as_slice()
        }
        _ => &[],
    };
    let ProviderFacts::Readable(facts) = &mut event.provider else { return };
    for value in values(listing, desired) {
        if value.parse::<IpAddr>().is_err() && !removed.iter().any(|other| other == value) {
            facts.non_addresses.push(value.to_owned());
        }
    }
}

/// The provider's parking value, if the record has no other value and needs an address.
fn replaced_parking_value(
    zone: &ReadableZone,
    listing: &ExistingRecords,
    desired: &DesiredRrSet,
) -> Option<&'static str> {
    let parking_value = zone.rrset_adapter()?.parking_value()?;

    let is_replaced = !desired.values.is_empty() && values(listing, desired) == [parking_value];
    is_replaced.then_some(parking_value)
}

/// All listed values of a record. Empty unless its type is A or AAAA.
fn values<'l>(listing: &'l ExistingRecords, desired: &DesiredRrSet) -> Vec<&'l str> {
    let of_name = listing.addresses(&desired.key.name);
    of_name
        .iter()
        .filter(|address| *address.key == desired.key)
        .map(|address| address.content)
        .collect()
}
