//! Saves what the status shows about a record in addition to its outcome, and reports each warning once.
//!
//! A check does not always learn everything: the provider may fail, or need not be asked. What is not learned stays as
//! it was, so that a warning neither disappears too early nor is reported again.

use dynflare_core::saved_state::{RecordDetails, RecordWarning, SavedState};
use dynflare_report::cause::explain;
use dynflare_report::clean::Cleaner;
use dynflare_report::event::{OutcomeSeverity, RecordEvent, RecordOutcome};
use dynflare_report::history_event::{HistoryEvent, HistoryEventDetails, RecordIdentity};
use dynflare_report::warning::warnings;

/// How many seconds must be between two notifications that a change waits. An address can alternate for hours.
const DELAY_NOTIFICATION_INTERVAL: u64 = 60 * 60;

/// Updates the details of a record. Returns the events for the history and the notifications.
pub(super) fn note_details(
    event: &RecordEvent,
    state: &mut SavedState,
    now: u64,
    cleaner: &Cleaner,
) -> Vec<HistoryEvent> {
    let details = state.details_mut(&event.account_rrset_key());
    details.proxied = event.is_proxied().unwrap_or(details.proxied);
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
