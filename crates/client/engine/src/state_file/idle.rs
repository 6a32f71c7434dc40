//! Recognizes runs that change nothing, so that they need not replace the state file.
//!
//! The times and counters in the file change in every run, and flash memory wears out. They are
//! saved once an hour. In between, a run only sets the modification time of the directory's lock
//! file, which `dynflare status` reads.

use dynflare_core::Timestamp;
use dynflare_core::failure::incident::{SentNotification, cause_without_details};
use dynflare_core::quorum::breaker::{BreakerState, PATIENCE, SourceBreaker};
use dynflare_core::quorum::uplink::UplinkObservation;
use dynflare_core::saved_state::SavedState;
use dynflare_net::files::atomic_file::{LOCK_FILE, open_lock};
use std::path::Path;
use std::time::{Duration, SystemTime};

/// The time after which a run saves its state even if only times and counters have changed.
const SAVE_INTERVAL: Duration = Duration::from_hours(1);

/// Whether a run that ends with the `current` state may leave the `saved` one in the file.
pub(super) fn is_idle(saved: &SavedState, current: &SavedState, now: Timestamp) -> bool {
    let age = saved_run(saved, now).and_then(|at| now.checked_since(at));
    let has_same_rest = || {
        let mut refreshed = with_uplink_times(saved, current);
        refreshed.breakers.clone_from(&current.breakers);
        refreshed.only_differs_in_failures(current)
    };
    age.is_some_and(|age| age < SAVE_INTERVAL)
        && has_same_breakers(saved, current, now)
        && has_same_incidents(saved, current)
        && saved.problems().has_same_progress(current.problems())
        && has_same_rest()
}

/// Like [`SavedState::is_equivalent_to`], but also ignores when each uplink last worked.
pub(super) fn is_equivalent(saved: &SavedState, current: &SavedState) -> bool {
    saved.is_equivalent_to(current) || with_uplink_times(saved, current).is_equivalent_to(current)
}

/// The saved state with the current times at which the uplinks last worked. No decision depends on
/// them.
fn with_uplink_times(saved: &SavedState, current: &SavedState) -> SavedState {
    let mut refreshed = saved.clone();
    for (uplink, family, observation) in saved.uplinks.observations() {
        if let Some(UplinkObservation { last, .. }) = current.uplinks.observation(uplink, family) {
            refreshed.uplinks.restore(
                uplink.to_owned(),
                family,
                UplinkObservation { last, ..observation },
            );
        }
    }
    refreshed
}

/// Whether the same sources are avoided, about to be avoided, or known to disagree.
fn has_same_breakers(saved: &SavedState, current: &SavedState, now: Timestamp) -> bool {
    let essence = |breaker: &SourceBreaker| {
        let is_open = matches!(breaker.state(now), BreakerState::Open(_));
        (is_open, breaker.failures.min(PATIENCE), breaker.dissents > 0)
    };
    current.breakers.all().all(|(source, family, breaker)| {
        essence(breaker) == essence(&saved.breakers.of(source, family))
    })
}

/// Whether the same records fail in the same way.
fn has_same_incidents(saved: &SavedState, current: &SavedState) -> bool {
    let [saved, current] = [saved, current].map(|state| {
        state.incidents().all().map(|(key, entry)| {
            // The number of failures only decides when the user is notified.
            let times = (entry.known == SentNotification::Nothing).then_some(entry.times);
            let causes = [&entry.cause, entry.overall_cause()].map(cause_without_details);
            let effect = (entry.impact, entry.probably_outdated_since, entry.is_repaired);
            (key, entry.since, entry.sent_alarms(), times, causes, effect)
        })
    });
    saved.eq(current)
}

/// Notes the time of an idle run, without waiting for the disk.
pub(super) fn note_run(directory: &Path, now: Timestamp) {
    let time = SystemTime::UNIX_EPOCH + Duration::from_secs(now.as_secs());
    // If this fails, the time in the state file is used, which is less than an hour old.
    open_lock(&directory.join(LOCK_FILE)).and_then(|file| file.set_modified(time)).ok();
}

/// When the last run with this state directory was. `saved` is the content of its file.
pub fn last_run(directory: &Path, saved: &SavedState, now: Timestamp) -> Option<Timestamp> {
    let saved_at = saved_run(saved, now)?;
    let modified =
        directory.join(LOCK_FILE).metadata().and_then(|metadata| metadata.modified()).ok();
    let noted = modified
        .and_then(|time| time.duration_since(SystemTime::UNIX_EPOCH).ok())
        .map(|time| Timestamp::from_secs(time.as_secs()));
    // A run at any other time would have saved its state, so the time is from something else, such
    // as copying the files.
    let idle_times = saved_at..saved_at.plus(SAVE_INTERVAL);
    Some(noted.filter(|at| idle_times.contains(at) && *at <= now).unwrap_or(saved_at))
}

/// The time of the run that saved this state.
fn saved_run(saved: &SavedState, now: Timestamp) -> Option<Timestamp> {
    let requests = saved.breakers.all().filter_map(|(_, _, breaker)| breaker.asked);
    let times = requests.chain(saved.incidents().all().map(|(_, incident)| incident.last));
    // While the clock was ahead, later times were saved.
    times.max_by_key(|at| (*at <= now, *at))
}
