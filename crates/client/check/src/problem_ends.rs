//! Ends the problems of records that are no longer updated, and creates the events for all problems
//! that have ended.
//!
//! A user pauses or removes a hostname whose updates fail. No check will ever report a recovery, so
//! its problem would last forever. It gets an event with the reason instead, which is not sent to
//! the notification targets.

use crate::saved_health::health;
use dynflare_config::{Origin, RecordSettings, Settings};
use dynflare_core::Timestamp;
use dynflare_core::record::AccountRrSetKey;
use dynflare_core::saved_state::{OpenReport, SavedState};
use dynflare_messages::record::RecordIdentity;
use dynflare_report::address_notes::may_have_other_job;
use dynflare_report::history_event::{HistoryEvent, HistoryEventDetails, ProblemEnd};
use std::collections::{BTreeMap, BTreeSet};
use std::num::NonZeroU64;
use std::time::Duration;

/// Removes the problems that are over from the state, and returns their events. The state must only
/// be saved after them.
pub fn take_events(state: &mut SavedState, now: Timestamp) -> Vec<HistoryEvent> {
    health(state).problems.take_ended(now).into_iter().map(HistoryEvent::of_problem).collect()
}

/// Ends the problems of the records that this job has paused, or no longer has.
pub fn of_unchecked_records(
    state: &mut SavedState,
    settings: &Settings,
    now: Timestamp,
) -> Vec<HistoryEvent> {
    let mut keys = state.records_with_problems();
    if keys.is_empty() {
        return Vec::new();
    }
    for record in settings.records.iter().chain(&settings.unselected) {
        keys.remove(&record.account_rrset_key());
    }

    // Other cron lines may have other arguments, and an app may only be missing for a moment.
    let has_arguments = matches!(settings.records_origin, Origin::Argument(_));
    let apps = state.apps.requests(Duration::MAX);
    let stranded = settings.stranded_records(state);
    let is_removed = |key: &AccountRrSetKey| {
        let name = &key.key.name;
        let is_of_app = settings.discovery.as_ref().is_some_and(|discovery| {
            let is_excluded =
                discovery.is_excluded(name) || discovery.is_excluded_at(&key.account, name);
            apps.contains_key(name) && !is_excluded
        });
        let was_argument = state.job(key).is_some_and(|job| job.is_argument);
        !has_arguments
            && !was_argument
            && !is_of_app
            && !stranded.contains_key(name)
            && !may_have_other_job(key, state, settings)
    };

    let ends = find_ends(keys, settings, is_removed);
    take_problems(state, ends, now)
}

/// Ends the problems of the records that a task has paused or removed.
pub(crate) fn after_task(
    state: &mut SavedState,
    settings: &Settings,
    removed: &BTreeSet<AccountRrSetKey>,
    now: Timestamp,
) -> Vec<HistoryEvent> {
    let ends = find_ends(state.records_with_problems(), settings, |key| removed.contains(key));
    take_problems(state, ends, now)
}

fn find_ends(
    keys: BTreeSet<AccountRrSetKey>,
    settings: &Settings,
    is_removed: impl Fn(&AccountRrSetKey) -> bool,
) -> Vec<(AccountRrSetKey, ProblemEnd)> {
    // The records of a stopped app count as paused, although the user has not asked for that.
    let pause = |record: &RecordSettings| {
        let reason = if record.app.is_some() { ProblemEnd::AppStopped } else { ProblemEnd::Paused };
        (record.account_rrset_key(), reason)
    };
    let paused: BTreeMap<_, _> = settings.paused.iter().map(pause).collect();

    let mut ends = Vec::new();
    for key in keys {
        if let Some(reason) = paused.get(&key) {
            ends.push((key, *reason));
        } else if is_removed(&key) {
            ends.push((key, ProblemEnd::Removed));
        }
    }
    ends
}

#[expect(clippy::disallowed_methods, reason = "this crate owns the failures")]
fn take_problems(
    state: &mut SavedState,
    ends: Vec<(AccountRrSetKey, ProblemEnd)>,
    now: Timestamp,
) -> Vec<HistoryEvent> {
    let mut events = Vec::new();
    for (key, reason) in ends {
        health(state).problems.leave(&key, |_| true, reason, now);
        for OpenReport { since, outdated_seconds } in state.take_open_reports(&key, now) {
            let details = HistoryEventDetails::Ended { since, reason };
            let event = HistoryEvent::new(now, RecordIdentity::from(&key), details);
            events.push(HistoryEvent { outdated_for: NonZeroU64::new(outdated_seconds), ..event });
        }
    }

    events.extend(take_events(state, now));
    events
}
