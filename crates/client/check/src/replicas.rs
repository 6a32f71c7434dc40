//! Which of its own failures a replica keeps when it adopts the state of another one.

use crate::saved_health::health;
use dynflare_core::saved_state::SavedState;
use std::mem::take;

/// Adopts the state of the current writer. A replica on standby observes the apps itself, and has
/// problems of its own.
pub fn follow_writer(state: &mut SavedState, mut writer: SavedState) {
    writer.apps = take(&mut state.apps);
    health(&mut writer).problems = take(&mut health(state).problems);
    state.adopt_shared_part(writer);
}

/// Continues with the state of the previous writer. If this replica has sent an alarm of which no
/// other one has learned, it keeps its failures, so that it reports their end.
pub fn succeed_writer(state: &mut SavedState, mut writer: SavedState, has_own_alarm: bool) {
    if has_own_alarm {
        health(&mut writer).incidents = take(&mut health(state).incidents);
        health(&mut writer).problems = take(&mut health(state).problems);
    }
    state.adopt_shared_part(writer);
}
