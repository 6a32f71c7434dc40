//! Ends the problems of records that are no longer updated.
//!
//! A user pauses or removes a hostname whose updates fail. No check will ever report a recovery, so
//! the history would show the problem without an end. It gets an event with the reason instead,
//! which is not sent to the notification targets.

use crate::address_notes::may_have_other_job;
use crate::history_event::{HistoryEvent, HistoryEventDetails, ProblemEnd};
use dynflare_config::{Origin, RecordSettings, Settings};
use dynflare_core::record::AccountRrSetKey;
use dynflare_core::saved_state::{OpenProblem, SavedState};
use dynflare_messages::record::RecordIdentity;
use std::collections::BTreeSet;
use std::num::NonZeroU64;

/// Ends the problems of the records that this job has paused, or no longer has.
pub fn after_check(state: &mut SavedState, settings: &Settings, now: u64) -> Vec<HistoryEvent> {
    let mut keys = state.records_with_problems();
    if keys.is_empty() {
        return Vec::new();
    }
    for record in settings.records.iter().chain(&settings.unselected) {
        keys.remove(&record.account_rrset_key());
    }

    // Other cron lines may have other arguments, and an app may only be missing for a moment.
    let has_arguments = matches!(settings.records_origin, Origin::Argument(_));
    let apps = state.services.requests(u64::MAX);
    let stranded = settings.stranded_records(state);
    let is_removed = |key: &AccountRrSetKey| {
        let is_of_app = settings.discovery.is_some() && apps.contains_key(&key.key.name);
        let was_argument = state.job(key).is_some_and(|job| job.is_argument);
        !has_arguments
            && !was_argument
            && !is_of_app
            && !stranded.contains_key(&key.key.name)
            && !may_have_other_job(key, state, settings)
    };

    let ends = find_ends(keys, settings, is_removed);
    take_problems(state, ends, now)
}

/// Ends the problems of the records that a task has paused or removed.
pub fn after_task(
    state: &mut SavedState,
    settings: &Settings,
    removed: &BTreeSet<AccountRrSetKey>,
    now: u64,
) -> Vec<HistoryEvent> {
    let ends = find_ends(state.records_with_problems(), settings, |key| removed.contains(key));
    take_problems(state, ends, now)
}

fn find_ends(
    keys: BTreeSet<AccountRrSetKey>,
    settings: &Settings,
    is_removed: impl Fn(&AccountRrSetKey) -> bool,
) -> Vec<(AccountRrSetKey, ProblemEnd)> {
    let paused: BTreeSet<_> =
        settings.paused.iter().map(RecordSettings::account_rrset_key).collect();

    let mut ends = Vec::new();
    for key in keys {
        if paused.contains(&key) {
            ends.push((key, ProblemEnd::Paused));
        } else if is_removed(&key) {
            ends.push((key, ProblemEnd::Removed));
        }
    }
    ends
}

fn take_problems(
    state: &mut SavedState,
    ends: Vec<(AccountRrSetKey, ProblemEnd)>,
    now: u64,
) -> Vec<HistoryEvent> {
    let mut events = Vec::new();
    for (key, reason) in ends {
        for OpenProblem { since, outdated_seconds } in state.take_open_problems(&key, now) {
            let details = HistoryEventDetails::Ended { since, reason };
            let event = HistoryEvent::new(now, RecordIdentity::from(&key), details);
            events.push(HistoryEvent { outdated_for: NonZeroU64::new(outdated_seconds), ..event });
        }
    }
    events
}
