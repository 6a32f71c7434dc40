//! What the end of an app means for its saved records and their failures.

use crate::recorder::results::RecordOutcomes;
use crate::saved_health::health;
use dynflare_config::{DiscoverySettings, Settings};
use dynflare_core::Timestamp;
use dynflare_core::desired::apps::AppNeed;
use dynflare_core::failure::problem::ProblemEnd;
use dynflare_core::saved_state::SavedState;
use dynflare_core::scheduler::AttemptOutcome;
use dynflare_report::address_notes::stranded;
use dynflare_report::detection::DetectionReport;
use dynflare_report::history_event::HistoryEvent;
use std::collections::BTreeSet;
use std::sync::Arc;

/// Forgets the excluded records that Dynflare has never written. If the user excludes a hostname
/// because of a conflict, the status would otherwise keep showing that failure.
pub fn forget_excluded(settings: &Settings, state: &mut SavedState, now: Timestamp) {
    for key in settings.unwritten_excluded_records(state) {
        state.reset_record(&key, &SavedState::default());
        state.note_left_name(&key, None);
        health(state).incidents.end(&key);
        health(state).problems.leave(&key, |_| true, ProblemEnd::Removed, now);
    }
}

/// Returns the warnings about stranded records that the user has not got yet, and notes that they
/// are sent.
pub(crate) fn take_stranded_warnings(
    settings: &Settings,
    state: &mut SavedState,
    detections: &[Arc<DetectionReport>],
    now: Timestamp,
) -> Vec<HistoryEvent> {
    let mut warnings = Vec::new();
    for (key, warning) in stranded::new_warnings(settings, state, detections, now) {
        health(state).note_outdated_warning(&key, now);
        warnings.push(warning);
    }
    warnings
}

/// Forgets the names of apps that have ended, after a round has deleted their records. Records that
/// existed before are kept, so a record that is as desired also counts. Returns whether the records
/// of apps have changed.
pub(crate) fn forget_deleted(
    settings: &Settings,
    state: &mut SavedState,
    outcomes: &RecordOutcomes,
) -> bool {
    let Some(DiscoverySettings { grace, .. }) = settings.discovery else { return false };
    let before = state.apps.clone();
    state.forget_ended_apps(grace);
    let requests = state.apps.requests(grace);

    let mut done = BTreeSet::new();
    let mut open = BTreeSet::new();
    let mut has_deleted_unwanted = false;
    for (index, record) in settings.records.iter().enumerate().filter(|(_, one)| one.has_ended()) {
        // The app still has the name, but the configuration no longer wants this record.
        if requests.get(record.name()).is_some_and(|request| request.need != AppNeed::Ended) {
            has_deleted_unwanted |= state.managed_values(&record.account_rrset_key()).is_empty();
        } else if let Some(AttemptOutcome::Right | AttemptOutcome::Changed) = outcomes.get(&index) {
            done.insert(record.name());
        } else {
            open.insert(record.name());
        }
    }

    for name in done.difference(&open) {
        state.apps.forget_ended(name, grace);
    }
    state.apps != before || has_deleted_unwanted
}
