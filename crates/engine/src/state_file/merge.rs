//! Merges the changes of two processes that have read the same file.

use super::StateFile;
use dynflare_core::incident::Incidents;
use dynflare_core::notice::ShownNotices;
use dynflare_core::saved_state::SavedState;
use dynflare_core::suspension::Suspensions;
use std::collections::BTreeMap;

impl StateFile {
    /// Applies the changes between `base` and `current` to `merged`.
    pub(super) fn merge(mut merged: SavedState, base: &SavedState, current: &SavedState) -> SavedState {
        let (before, after): (BTreeMap<_, _>, BTreeMap<_, _>) =
            (base.entries().collect(), current.entries().collect());
        for (key, entry) in &after {
            if before.get(key) != Some(entry) {
                merged.restore((*key).clone(), (*entry).clone());
            }
        }
        for key in before.keys().filter(|key| !after.contains_key(*key)) {
            merged.forget(key);
        }
        merge_suspensions(&mut merged.stops, &base.stops, &current.stops);
        merge_incidents(&mut merged.troubles, &base.troubles, &current.troubles);
        merge_notices(&mut merged.notices, &base.notices, &current.notices);
        merged.merge_details(base, current);
        merged.zones.merge(&base.zones, &current.zones);
        merged.services.merge(&base.services, &current.services);
        merged.routes_mut().merge(base.routes(), current.routes());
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
}

/// Applies the changes of suspensions.
fn merge_suspensions(merged: &mut Suspensions, base: &Suspensions, current: &Suspensions) {
    let (before, after): (BTreeMap<_, _>, BTreeMap<_, _>) = (base.all().collect(), current.all().collect());
    for (subject, suspension) in &after {
        if before.get(subject) != Some(suspension) {
            merged.put((*subject).clone(), (*suspension).clone());
        }
    }
    for subject in before.keys().filter(|subject| !after.contains_key(*subject)) {
        merged.lift(subject);
    }
}

/// Applies the changes of incidents.
fn merge_incidents(merged: &mut Incidents, base: &Incidents, current: &Incidents) {
    for (key, incident) in current.all().filter(|(key, incident)| base.of(key) != Some(incident)) {
        merged.put(key.clone(), incident.clone());
    }
    base.all().filter(|(key, _)| current.of(key).is_none()).for_each(|(key, _)| merged.end(key));
}

/// Applies the changes of the shown hints. Removals are not applied: a removed hint has not applied for a long time, so
/// every other process removes it as well.
fn merge_notices(merged: &mut ShownNotices, base: &ShownNotices, current: &ShownNotices) {
    for (text, last) in current.all().filter(|(text, last)| base.last_applied_at(text) != Some(*last)) {
        merged.put(text.to_owned(), last);
    }
}
