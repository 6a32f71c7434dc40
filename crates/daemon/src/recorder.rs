//! Turns the result for a record into its status, and into events for the history and the notifications. The daemon and
//! single runs both use this, so they report the same.
//!
//! A check does not always learn everything: the provider may fail, or need not be asked. What is not learned stays as
//! it was, so that a warning neither disappears too early nor is reported again.

use super::status_tracker::StatusTracker;
use dynflare_core::saved_state::{RecordDetails, RecordWarning, SavedState};
use dynflare_report::cause::explain;
use dynflare_report::clean::Cleaner;
use dynflare_report::event::{OutcomeSeverity, RecordEvent, RecordOutcome};
use dynflare_report::history;
use dynflare_report::history_event::{HistoryEvent, HistoryEventDetails, RecordIdentity};
use dynflare_report::warning::warnings;

/// How many seconds must be between two notifications that a change waits. An address can alternate for hours.
const DELAY_NOTIFICATION_INTERVAL: u64 = 60 * 60;

/// What a result adds to the earlier ones.
pub(super) struct RecordNews {
    /// Whether the result is more than a repeated problem.
    pub(super) is_new: bool,
    /// The changes that are not in the history yet.
    pub(super) changes: Vec<HistoryEvent>,
    /// The warnings that were not reported yet.
    pub(super) warnings: Vec<HistoryEvent>,
}

/// Notes the result for the record with this index in the status and in the state.
pub(super) fn record(
    tracker: &mut StatusTracker,
    state: &mut SavedState,
    index: usize,
    event: &RecordEvent,
    now: u64,
    cleaner: &Cleaner,
) -> RecordNews {
    let is_new = tracker.note(index, event, now, cleaner);
    let changes = history::unreported_changes(event, state, now, cleaner);
    let warnings = note_details(event, state, now, cleaner);
    tracker.note_details(index, state);
    RecordNews { is_new, changes, warnings }
}

/// Saves what the status shows about a record in addition to its outcome. Returns the new warnings.
fn note_details(
    event: &RecordEvent,
    state: &mut SavedState,
    now: u64,
    cleaner: &Cleaner,
) -> Vec<HistoryEvent> {
    let details = state.details_mut(&event.account_rrset_key());
    details.proxied = event.is_proxied().unwrap_or(details.proxied);
    details.source.clone_from(&event.named_source);
    details.skipped = matches!(event.outcome, RecordOutcome::Absent(_));
    let explanation = explain(event, cleaner);
    details.hint = explanation.as_ref().and_then(|explanation| explanation.hint.clone());
    details.values = match (event.outcome.severity(), &event.existing) {
        (OutcomeSeverity::UpToDate | OutcomeSeverity::Updated, _) => None,
        (_, Some(existing)) => Some(existing.values.iter().map(|value| cleaner.clean(value)).collect()),
        (_, None) => details.values.take(),
    };
    let mut news = note_warnings(event, details, cleaner);
    let must_wait = matches!(&event.outcome, RecordOutcome::Guarded(refusal) if refusal.wait().is_some());
    if must_wait && details.delay_notified.is_none_or(|at| at.abs_diff(now) >= DELAY_NOTIFICATION_INTERVAL) {
        details.delay_notified = Some(now);
        news.extend(explanation.map(|why| RecordWarning { cause: why.cause, hint: why.hint, differs: true }));
    }
    let to_event = |RecordWarning { cause, hint, .. }| HistoryEvent {
        at: now,
        record: Some(RecordIdentity::of(event)),
        details: HistoryEventDetails::Warning { cause, hint },
        ballots: Vec::new(),
    };
    news.into_iter().map(to_event).collect()
}

/// Replaces the warnings about which the check has learned something. Returns the new ones.
fn note_warnings(event: &RecordEvent, details: &mut RecordDetails, cleaner: &Cleaner) -> Vec<RecordWarning> {
    let knows_differences = match event.outcome {
        RecordOutcome::Unchanged(_) => event.existing.is_some(),
        RecordOutcome::Changed(..) | RecordOutcome::Absent(_) => true,
        _ => return Vec::new(),
    };
    let mut current = warnings(event, cleaner);
    let is_new = |warning: &&RecordWarning| details.warnings.iter().all(|known| known.cause != warning.cause);
    let new = current.iter().filter(is_new).cloned().collect();
    if !knows_differences && !current.iter().any(|warning| warning.differs) {
        current.splice(..0, details.warnings.iter().filter(|warning| warning.differs).cloned());
    }
    details.warnings = current;
    new
}
