//! Merges the changes of two processes that have read the same file.

use dynflare_core::saved_state::SavedState;

/// Applies the changes between `base` and `current` to `merged`.
pub(super) fn merge(mut merged: SavedState, base: &SavedState, current: &SavedState) -> SavedState {
    merged.merge_records(base, current);
    merged.merge_details(base, current);
    merged.zones.merge(&base.zones, &current.zones);
    merged.services.merge(&base.services, &current.services);
    merged.routes_mut().merge(base.routes(), current.routes());
    merged.wide_votes_mut().merge(base.wide_votes(), current.wide_votes());
    merged.notices.merge(&base.notices, &current.notices);

    for (uplink, family, last_seen) in current.uplinks.observations() {
        if base.uplinks.observation(uplink, family) != Some(last_seen) {
            merged.uplinks.restore(uplink.to_owned(), family, last_seen);
        }
    }
    for (list, family, uplink) in current.uplinks.selected_uplinks() {
        if base.uplinks.selected_uplink(list, family) != Some(uplink) {
            merged.uplinks.note_selected(list, family, uplink);
        }
    }
    for (source, family, breaker) in current.tracks.all() {
        if base.tracks.of(source, family) != *breaker {
            merged.tracks.restore(source.to_owned(), family, *breaker);
        }
    }
    merged
}
