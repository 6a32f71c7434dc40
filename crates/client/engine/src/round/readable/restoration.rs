//! Remembers which values of a record belong to others. If the managed value is deleted at the
//! provider, the decision then creates it again instead of taking over one of theirs.

use crate::event::RecordEvent;
use dynflare_core::plan::PlanNote;
use dynflare_core::saved_state::SavedState;

/// The values of others after this event. They are remembered for as long as they exist.
pub(crate) fn unmanaged_values(event: &RecordEvent, state: &SavedState) -> Option<Vec<String>> {
    let key = event.account_rrset_key();
    let earlier = state.unmanaged_values(&key);
    let managed = state.managed_values(&key);
    let is_left = |value| {
        event
            .notes
            .iter()
            .any(|note| matches!(note, PlanNote::Left(left, _) if left.content == value))
    };

    let existing = event.existing.as_ref()?.values.iter().filter(|value| !managed.contains(value));
    let mut values: Vec<String> = existing
        .filter(|value| earlier.contains(value) || is_left(value.as_str()))
        .cloned()
        .collect();
    values.sort();
    (values != earlier).then_some(values)
}
