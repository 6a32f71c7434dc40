//! Notes in the saved state what was read from a zone, and what was written to it.

use crate::event::{RecordEvent, RecordOutcome};
use crate::round::desired::target::RecordTarget;
use crate::round::readable::existing_records::ExistingRecords;
use crate::round::readable::zone::ReadableZone;
use crate::round::record::RoundRecord;
use dynflare_core::decision::app_names::AppTreatment;
use dynflare_core::decision::new_name_proxy::{note_creation, options_to_save};
use dynflare_core::plan::{KnownValues, PlanNote, PlannedChange};
use dynflare_core::record::{AccountRrSetKey, RecordAttributes, RrSetKey};

/// Forgets that Dynflare has created values which no longer exist. If they return, they belong to
/// another program.
pub(super) async fn forget_deleted_values(
    zone: &ReadableZone<'_>,
    listing: &ExistingRecords,
    keys: Vec<RrSetKey>,
) {
    let mut needs_saving = false;
    for key in keys {
        let Ok(observed) = listing.observed(&key) else { continue };
        let key = AccountRrSetKey { account: zone.account.clone(), key };

        // A task may be deleting this family with its state, which a change would bring back.
        let mut state = zone.context.state();
        if !state.is_kept(&key) || zone.context.round.listed_records.contains(&key) {
            needs_saving |= state.note_observed(&key, observed);
        }
    }
    if needs_saving {
        zone.context.round.state.save().await;
    }
}

/// Notes the changes that were made to a record, and returns its event.
pub(super) fn note_changed(target: &RecordTarget, change: PlannedChange) -> RecordEvent {
    let record = target.record;
    let key = record.account_rrset_key();
    record.context.note(|state| state.note_takeover(&key, &change, record.now()));
    set_managed_values(record, &change.after);
    note_options(target);
    record.state().note_change(&key, &change.effect, record.now());
    note_creation(&key, &target.desired, &change, &mut record.state());

    let event = record.event(RecordOutcome::Changed(change.steps, change.effect));
    RecordEvent { notes: change.notes, ..event }
}

/// Notes the options of a record that has values, so that later changes of them are applied.
pub(super) fn note_options(RecordTarget { record, desired, treatment, .. }: &RecordTarget) {
    if desired.values.is_empty() || record.is_requested() {
        return;
    }

    // An adopted record has got no options, so all of them are new if the user sets `take_over`.
    let is_adopted = *treatment == Some(AppTreatment::AddressOnly);
    let applied = if is_adopted { RecordAttributes::default() } else { options_to_save(desired) };
    record.context.note(|state| state.note_options(&record.account_rrset_key(), &applied));
}

/// Notes the values of a record that needs no change. They are new to the saved state if a run was
/// interrupted after its write, or if another client has written them.
pub(super) fn note_unchanged(record: RoundRecord, existing: &KnownValues) {
    let key = record.account_rrset_key();
    let is_last_confirmed_write =
        record.state().published(&key) == Some(existing.managed.as_slice());
    let has_unconfirmed_values = record.state().managed_values(&key) != existing.managed;
    if is_last_confirmed_write && !has_unconfirmed_values {
        return;
    }

    record.context.note(|state| state.note_found_change(&key, &existing.managed, record.now()));
    set_managed_values(record, existing);
}

/// Replaces the values that the saved state knows as managed, and as created by Dynflare.
pub(super) fn set_managed_values(record: RoundRecord, values: &KnownValues) {
    let key = record.account_rrset_key();
    if values.managed.is_empty() && record.state().managed_values(&key).is_empty() {
        // A record that has never had a value needs no entry.
        return;
    }

    record.context.note(|state| state.note_known(&key, values, record.now()));
}

/// Notes which values of a record belong to others, for as long as they exist. If the managed value
/// is deleted at the provider, the decision then creates it again instead of taking over theirs.
pub(super) fn note_unmanaged_values(record: RoundRecord, event: &RecordEvent) {
    let Some(existing) = &event.existing else { return };
    let key = record.account_rrset_key();
    let earlier = record.state().unmanaged_values(&key).to_vec();
    let managed = record.state().managed_values(&key);
    let was_left = |value: &String| {
        let mut notes = event.notes.iter();
        notes.any(|note| matches!(note, PlanNote::Left(left, _) if left.content == *value))
    };

    let mut values = existing.values.clone();
    values.retain(|value| !managed.contains(value) && (earlier.contains(value) || was_left(value)));
    values.sort();
    if values != earlier {
        record.context.note(|state| state.note_unmanaged(&key, values));
    }
}
