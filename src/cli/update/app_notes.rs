//! Selects the notes about apps that a single run prints. Cron mails all output, so an unattended
//! run must not repeat a note about a label every five minutes.

use crate::cli::update::note;
use dynflare_config::Settings;
use dynflare_core::saved_state::SavedState;
use dynflare_daemon::discovery::AppProblems;
use dynflare_engine::round::RoundOutcome;
use dynflare_report::history_event::{HistoryEvent, HistoryEventDetails};
use dynflare_report::warning::record_warning;
use std::hash::{DefaultHasher, Hash as _, Hasher as _};

/// The complete texts of the notes.
pub(super) fn select(
    problems: &AppProblems,
    round: &RoundOutcome,
    settings: &Settings,
    state: &mut SavedState,
    is_interactive: bool,
) -> Vec<String> {
    let are_new = note_shown(&problems.notes, state);
    let has_changes = round.records.iter().any(|record| record.outcome.is_changed());
    // Such a hostname is not updated, and nothing else in the output says so.
    let has_refused_name = !settings.refused_app_names.is_empty();

    let mut notes: Vec<String> = problems.stops.iter().map(note).collect();
    if is_interactive || are_new || has_changes || has_refused_name {
        notes.extend(problems.notes.iter().map(note));
    }
    if is_interactive {
        notes.extend(problems.empty_platforms.iter().map(ToString::to_string));
        notes.extend(settings.missing_local_records(state).iter().map(note));
    }
    notes
}

/// The warnings about the records of ended apps, for a user whose only notification is cron's mail.
pub(super) fn warning_texts(warnings: &[HistoryEvent]) -> Vec<String> {
    let mut texts = Vec::new();
    for warning in warnings {
        if let Some(record) = &warning.record
            && let HistoryEventDetails::Warning { cause, hint, .. } = &warning.details
        {
            texts.push(record_warning(&record.to_string(), cause, hint.clone()).to_string());
        }
    }
    texts
}

/// Remembers the notes, and returns whether they are new. Each app can have some, so only their
/// hash is saved.
fn note_shown(notes: &[String], state: &mut SavedState) -> bool {
    if notes.is_empty() {
        return false;
    }

    let mut hasher = DefaultHasher::new();
    notes.hash(&mut hasher);
    state.notices.note_app_hints(hasher.finish(), dynflare_engine::now())
}
