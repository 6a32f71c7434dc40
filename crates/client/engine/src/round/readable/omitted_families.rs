//! Leaves out the IP version that a [hand-made hostname](dynflare_core::decision::hand_made) lacks.
//!
//! Its vote still takes place, so that the user can get a note once the machine has that version.
//! Until then, the record is skipped like any other without an address (`desired/absence.rs`).

use crate::event::{AppFinding, ProviderFacts, RecordEvent, RecordOutcome};
use crate::round::desired::evidence::KnownAddresses;
use crate::round::desired::waiting_records::ReadyRecords;
use crate::round::readable::existing_records::ExistingRecords;
use crate::round::record::{RecordEvents, RoundRecord};
use dynflare_core::address::is_local_address;
use dynflare_core::decision::ExistingAddress;
use dynflare_core::decision::hand_made::{FamilyFacts, is_family_omitted};
use dynflare_core::desired::DesiredRrSetOutcome;
use dynflare_core::saved_state::left_name::{LeftName, LeftReason};

/// Whether a record can be left out at all. Only then must the other type be read too.
pub(super) fn may_be_omitted(record: RoundRecord) -> bool {
    record.has_automatic_types
        && record.other_family_key().is_some()
        && !record.state().was_published(&record.account_rrset_key())
}

/// Decides which records are left out. This must precede the writes, after which the saved state
/// no longer matches the listing.
pub(super) fn note_listed(listing: &ExistingRecords, records: &[RoundRecord]) {
    for &record in records {
        if let Some(is_omitted) = judge(listing, record) {
            note_omission(record, is_omitted);
        }
    }
}

/// Takes out the records that are left out, and returns their events.
pub(super) fn set_aside<'a>(ready: &mut ReadyRecords<'a>) -> RecordEvents<'a> {
    let mut events = RecordEvents::new();
    ready.retain(|(record, known)| {
        let Some(left) = reason(*record, known) else { return true };
        events.insert(*record, left_event(*record, left));
        false
    });
    events
}

/// The event of a record that is left out. Only the first one is news for the user.
pub(super) fn left_event(record: RoundRecord, left: LeftName) -> RecordEvent {
    // Without a state file, each run from cron would report the hostname again.
    let is_new = record.left_name().as_ref() != Some(&left) && record.round().state.is_usable();

    let mut event = record.event(RecordOutcome::LeftAlone(left));
    if is_new && let ProviderFacts::Readable(facts) = &mut event.provider {
        facts.app_finding = Some(AppFinding::NewlyLeft);
    }
    event
}

/// Saves whether a record is left out, for the rounds that do not read it.
pub(super) fn note_omission(record: RoundRecord, is_omitted: bool) {
    let key = record.account_rrset_key();
    let was_omitted = record.state().details(&key).is_some_and(|details| details.omitted);
    if is_omitted != was_omitted {
        record.context.note(|state| {
            state.details_mut(&key).omitted = is_omitted;
            state.note_left_name(&key, None);
        });
        record.context.omissions.lock().insert(key, is_omitted);
    }
}

/// Whether a record is left out. `None` if its hostname could not be read.
fn judge(listing: &ExistingRecords, record: RoundRecord) -> Option<bool> {
    if !may_be_omitted(record) {
        return Some(false);
    }

    let other_key = record.other_family_key()?;
    listing.observed(record.key()).ok()?;
    listing.observed(&other_key.key).ok()?;

    let existing = listing.addresses(record.name());
    let facts = FamilyFacts {
        template: &record.template,
        was_published: false,
        existing: &existing,
        created: &record.created_values(&other_key),
    };
    Some(is_family_omitted(&facts) || is_still_hidden(record, &existing))
}

/// Whether an earlier round has kept a LAN hostname from revealing an address, and nothing has
/// changed since. That saves a listing of the whole zone in each round.
fn is_still_hidden(record: RoundRecord, existing: &[ExistingAddress]) -> bool {
    let is_other_lan_address = |address: &ExistingAddress| {
        address.key != record.key() && address.content.parse().is_ok_and(is_local_address)
    };

    record.left_name().is_some_and(|left| left.reason == LeftReason::HiddenAddress)
        && record.template.empty_rrset().attributes.proxied.is_none()
        && !existing.is_empty()
        && existing.iter().all(is_other_lan_address)
}

/// Why a record is left alone. The reason outlasts an outage, so that the user only reads it once.
fn reason(record: RoundRecord, known: &KnownAddresses) -> Option<LeftName> {
    if !record.is_omitted() || !record.is_detected() {
        return None;
    }

    let values = record.template.derive_for_uplinks(&known.addresses);
    let has_address = matches!(values, DesiredRrSetOutcome::Desired(_));
    record.left_name().or(has_address.then_some(LeftName::OMITTED_FAMILY))
}
