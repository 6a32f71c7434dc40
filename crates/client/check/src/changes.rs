//! Creates the events for changed records, including the changes of runs that were killed before
//! they could save them in the history.

use dynflare_core::Timestamp;
use dynflare_core::saved_state::{PastChange, SavedState};
use dynflare_messages::clean::Cleaner;
use dynflare_report::event::RecordEvent;
use dynflare_report::history_event::{HistoryEvent, HistoryEventDetails};
use dynflare_report::words::clean_all;

/// The changes of a record that the history does not contain yet, oldest first. `event` is the
/// outcome of the last round, which ended at `now`. The changes then count as reported, so `state`
/// must only be saved after them.
pub fn take_events(
    event: &RecordEvent,
    state: &mut SavedState,
    now: Timestamp,
    cleaner: &Cleaner,
) -> Vec<HistoryEvent> {
    events_for(state.take_unreported_changes(&event.account_rrset_key()), event, now, cleaner)
}

/// The events for these saved changes, and for the outcome of the last round.
pub(crate) fn events_for(
    mut changes: Vec<PastChange>,
    event: &RecordEvent,
    now: Timestamp,
    cleaner: &Cleaner,
) -> Vec<HistoryEvent> {
    let mut current = HistoryEvent::of_change(event, now, cleaner);
    if event.outcome.is_changed()
        && let (Some(change), Some(current)) = (changes.pop(), &mut current)
    {
        // A killed process may have saved the event already. With the same time, both are
        // recognized as one.
        current.at = change.at;
    }
    let earlier =
        changes.into_iter().filter(|change| !change.from.is_empty() || !change.to.is_empty());
    let options = HistoryEvent::of_options(event, now, cleaner);
    earlier.map(|change| event_for(change, event, cleaner)).chain(current).chain(options).collect()
}

fn event_for(change: PastChange, event: &RecordEvent, cleaner: &Cleaner) -> HistoryEvent {
    let PastChange { at, from, to } = change;
    let from = (!from.is_empty()).then(|| clean_all(&from, cleaner));
    let details = HistoryEventDetails::Changed { from, to: clean_all(&to, cleaner) };
    HistoryEvent::new(at, event.identity(), details)
}
