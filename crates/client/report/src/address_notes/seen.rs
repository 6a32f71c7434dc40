//! Describes the other addresses that a check has seen, in the form in which the state has them.
//!
//! One record can have them for three reasons at once: a second ordinary record, an entry of the
//! provider such as a forwarding, and an address that only DNS shows. They share one note.

use crate::address_notes::advice;
use crate::event::{OtherAddresses, RecordEvent};
use crate::words::join_some;
use dynflare_config::{RecordSettings, Settings};
use dynflare_core::saved_state::SeenAddresses;
use dynflare_messages::clean::Cleaner;
use dynflare_provider::{ProviderEntry, update_url};
use std::net::IpAddr;

/// The term for values that the user may not find among the A or AAAA records.
const ANY_ADDRESS: &str = "IP address";

/// The values with their hint. There are no values if the hostname has no other address.
pub(super) fn of_event(
    event: &RecordEvent,
    other: &OtherAddresses,
    record: &RecordSettings,
    settings: &Settings,
    cleaner: &Cleaner,
) -> SeenAddresses {
    let mut addresses = &other.values | &other.unlisted;
    addresses.extend(other.entries.iter().filter_map(|entry| entry.value.parse::<IpAddr>().ok()));

    let mut seen = if addresses.is_empty() {
        of_entries(&other.entries, cleaner).unwrap_or_default()
    } else {
        let is_ordinary = addresses == other.values && forwarding_term(event, settings).is_none();
        SeenAddresses {
            values: addresses.iter().map(ToString::to_string).collect(),
            unlisted: other.unlisted.iter().map(ToString::to_string).collect(),
            term: (!is_ordinary).then(|| ANY_ADDRESS.to_owned()),
            hint: cleaner.clean(&hint(event, other, record, settings)),
            ..SeenAddresses::default()
        }
    };
    seen.is_skipped = event.desired_values().is_empty();
    seen.is_proxied = event.is_proxied() == Some(true);
    seen
}

/// The values of the provider's entries, if there are any. The note has one term, so it only shows
/// the values of the first kind, and its hint names all kinds.
pub(super) fn of_entries(entries: &[ProviderEntry], cleaner: &Cleaner) -> Option<SeenAddresses> {
    let term = entries.first()?.term;
    let of_kind = entries.iter().filter(|entry| entry.term == term);
    Some(SeenAddresses {
        values: of_kind.map(|entry| cleaner.excerpt(&entry.value)).collect(),
        term: Some(term.to_owned()),
        hint: advice::for_provider_entries(entries),
        ..SeenAddresses::default()
    })
}

fn hint(
    event: &RecordEvent,
    other: &OtherAddresses,
    record: &RecordSettings,
    settings: &Settings,
) -> String {
    if let Some(term) = forwarding_term(event, settings) {
        return advice::for_possible_forwarding(term);
    }

    let mut hints = Vec::new();
    if !other.entries.is_empty() {
        // A forwarding explains the addresses that only DNS shows.
        hints.push(advice::for_provider_entries(&other.entries));
    } else if !other.unlisted.is_empty() {
        hints.push(advice::for_unlisted_addresses());
    }
    if !other.values.is_empty() {
        let ordinary = hint_for_records(event, other, record, settings);
        if hints.is_empty() {
            return ordinary;
        }
        let listed = other.values.iter().map(ToString::to_string).collect::<Vec<_>>();
        hints.push(format!("as for {}, {ordinary}", join_some(&listed)));
    }
    hints.join("; ")
}

/// The hint for further ordinary records.
fn hint_for_records(
    event: &RecordEvent,
    other: &OtherAddresses,
    record: &RecordSettings,
    settings: &Settings,
) -> String {
    let mark = other.can_be_marked.then_some(record.template.owner());
    if event.desired_values().is_empty() {
        advice::for_skipped_record(record, settings)
    } else if other.values.iter().all(|address| is_on_source_interface(*address, event)) {
        advice::for_address_of_interface(mark)
    } else {
        advice::for_unmanaged_value(mark)
    }
}

/// What the record's write-only provider calls a forwarding, if it is known to have them.
fn forwarding_term(event: &RecordEvent, settings: &Settings) -> Option<&'static str> {
    update_url::forwarding_term(settings.provider_ids.get(&event.account)?)
}

/// Whether a source of the record is an interface that also has this address.
fn is_on_source_interface(address: IpAddr, event: &RecordEvent) -> bool {
    let mut answers = event.detections.iter().flat_map(|report| &report.detection.answers);
    answers.any(|answer| answer.details.equivalent_addresses.contains(&address))
}
