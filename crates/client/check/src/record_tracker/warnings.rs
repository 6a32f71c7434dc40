//! Saves the warnings about a record, so that each one is only reported once.

use dynflare_core::Timestamp;
use dynflare_core::saved_state::{RecordWarning, SavedState};
use dynflare_messages::clean::Cleaner;
use dynflare_report::event::{RecordEvent, RecordOutcome};
use dynflare_report::warning::{correction_warning, warnings};

/// Replaces the warnings about which the check has learned something. Returns the new ones.
pub(super) fn note_warnings(
    event: &RecordEvent,
    state: &mut SavedState,
    now: Timestamp,
    cleaner: &Cleaner,
) -> Vec<RecordWarning> {
    let knows_differences = match event.outcome {
        RecordOutcome::Unchanged(_) => event.existing.is_some(),
        RecordOutcome::Changed(..) | RecordOutcome::Absent(_) | RecordOutcome::LeftAlone(_) => true,
        _ => return Vec::new(),
    };
    let key = event.account_rrset_key();
    let mut saved = std::mem::take(&mut state.details_mut(&key).warnings);
    let mut current = warnings(event, cleaner);
    current.extend(correction_warning(state.changes(&key), now));

    let mut new = current.clone();
    new.retain(|warning| saved.iter().all(|known| known.cause != warning.cause));
    if !state.has_current_wording(&key) {
        // Another version may have used other words, so only an additional warning is news.
        new.retain(|warning| count_similar(&current, warning) > count_similar(&saved, warning));
    }

    let keeps_differences = !knows_differences && !current.iter().any(|warning| warning.differs);
    saved.retain(|warning| keeps_differences && warning.differs);
    if saved.is_empty() {
        state.note_warnings(&key, current);
    } else {
        // The saved differences still have the wording of their version.
        state.details_mut(&key).warnings = [saved, current].concat();
    }
    new
}

/// Counts the differences from the configuration if `warning` is one, or else the other warnings.
fn count_similar(all: &[RecordWarning], warning: &RecordWarning) -> usize {
    all.iter().filter(|other| other.differs == warning.differs).count()
}
