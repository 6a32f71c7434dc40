//! What it means for the saved failures that the daemon stops, or has not run.

use crate::recorder::Recorder;
use crate::saved_health::health;
use dynflare_core::Timestamp;
use dynflare_core::failure::incident::Incident;
use dynflare_core::record::AccountRrSetKey;
use dynflare_core::saved_state::SavedState;
use dynflare_report::history_event::{HistoryEvent, HistoryEventDetails};

/// Notes that the daemon stops before a write is confirmed, so that `dynflare status` does not call
/// the record up to date.
pub fn note_open_write(key: &AccountRrSetKey, cause: &str, state: &mut SavedState, now: Timestamp) {
    if state.incidents().of(key).is_none() {
        health(state).incidents.note(key, Incident::begin(now), cause, now);
    }
}

/// Returns the events for a gap that has just ended. The problems that were open get an entry until
/// the gap. Their incidents continue, so that no alarm is repeated.
pub fn note_gap(
    recorder: &mut Recorder,
    state: &mut SavedState,
    start: Timestamp,
    now: Timestamp,
) -> Vec<HistoryEvent> {
    let mut parts = health(state).problems.split_at_gap(start, now);
    // These have only lasted while the clock was ahead.
    parts.retain(|(_, part)| part.since <= now);
    recorder.silences.retain(|_, _| false);

    let mut events: Vec<_> = parts.into_iter().map(HistoryEvent::of_problem).collect();
    events.push(HistoryEvent::new(now, None, HistoryEventDetails::Gap { since: start }));
    events
}
