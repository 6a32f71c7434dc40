//! Adds to the saved state what the notes need: the addresses that a check has seen, which
//! job has a record, and which records the user keeps.

use crate::address_notes::{ConfiguredKeys, jobs, other_family, seen};
use crate::event::{OutcomeSeverity, RecordEvent};
use crate::history::{self, TaskRemovals};
use dynflare_config::{Origin, RecordSettings, Settings};
use dynflare_core::record::AccountRrSetKey;
use dynflare_core::saved_state::{KeptRecord, SavedState, SeenAddresses};
use dynflare_messages::clean::Cleaner;
use std::collections::BTreeMap;
use std::path::Path;

/// Notes the job of a configured record, and the addresses that its event shows.
pub fn note_event(
    state: &mut SavedState,
    event: &RecordEvent,
    record: &RecordSettings,
    settings: &Settings,
    cleaner: &Cleaner,
) {
    // A record that has only ever failed needs its job, which ends the problem after a removal.
    let has_failed = !matches!(
        event.outcome.severity(),
        OutcomeSeverity::UpToDate | OutcomeSeverity::Updated | OutcomeSeverity::Pending
    );
    note_job(state, record, settings, has_failed);

    let Some(other) = &event.other_addresses else { return };
    let seen = seen::of_event(event, other, record, settings, cleaner);
    state.note_seen_addresses(&event.account_rrset_key(), seen);
}

fn note_job(
    state: &mut SavedState,
    record: &RecordSettings,
    settings: &Settings,
    has_failed: bool,
) {
    let key = record.account_rrset_key();
    state.note_in_use(&key);

    if (has_failed || state.published(&key).is_some())
        && let Some(job) = jobs::of_record(record, settings)
    {
        state.note_job(&key, job);
    }
}

/// The same as [`note_event`] for the events of a round, including one that only plans.
pub fn note_events(
    state: &mut SavedState,
    events: &[RecordEvent],
    settings: &Settings,
    cleaner: &Cleaner,
) {
    let records: BTreeMap<_, _> =
        settings.records.iter().map(|record| ((&record.account, record.key()), record)).collect();

    for event in events {
        if let Some(record) = records.get(&(&event.account, &event.key)) {
            note_event(state, event, record, settings, cleaner);
        }
    }
}

/// The user's choice to keep a record that this file lacks. `None` stands for variables.
pub fn kept_record(file: Option<&Path>) -> KeptRecord {
    KeptRecord { file: file.and_then(jobs::absolute_text), is_from_set: false }
}

/// Notes the job of the paused records, which get no events, and forgets what a newly loaded
/// configuration makes outdated.
pub fn note_configuration(state: &mut SavedState, settings: &Settings) {
    for record in &settings.paused {
        note_job(state, record, settings, false);
    }

    if state.kept_records().next().is_none() && state.seen_addresses().next().is_none() {
        return;
    }
    let configured = ConfiguredKeys::new(settings, state);

    // If such a record is removed again, it gets a note. The choice of another job stays.
    let own_choice = own_choice(settings).filter(|_| !configured.may_have_similar_job());
    let mut added_again = Vec::new();
    for (key, kept) in state.kept_records() {
        let is_own_choice = own_choice.as_ref().is_some_and(|own| own.file == kept.file);
        if configured.is_updated(key) && is_own_choice {
            added_again.push(key.clone());
        }
    }

    // Without the configuration, `status` would list a family that is no longer read.
    let mut no_longer_skipped = Vec::new();
    for (key, seen) in state.seen_addresses() {
        let has_other_family = other_family(key).is_some_and(|other| configured.is_updated(&other));
        if seen.is_skipped && has_other_family && !configured.is_updated(key) {
            no_longer_skipped.push(key.clone());
        }
    }

    for key in &added_again {
        state.forget_kept(key);
    }
    for key in &no_longer_skipped {
        state.note_seen_addresses(key, SeenAddresses::default());
    }
}

/// Notes as kept the records that only the history shows as removed by a task, because earlier
/// versions have not saved that in the state. The history is only read if a note depends on it.
pub fn note_earlier_removals(
    state: &mut SavedState,
    settings: &Settings,
    state_dir: Option<&Path>,
) {
    let Some(state_dir) = state_dir else { return };
    let configured = ConfiguredKeys::new(settings, state);
    let mut removed: Vec<AccountRrSetKey> =
        configured.removed_records().map(|(key, _)| key.clone()).collect();
    // Earlier versions save no job, so a record with one was configured after their removals.
    removed.retain(|key| state.job(key).is_none());
    if removed.is_empty() {
        return;
    }

    let mut removals = TaskRemovals::default();
    // `dynflare history` reports why a history cannot be read.
    history::read_each(state_dir, |event| removals.note(&event)).ok();

    let kept = own_choice(settings).unwrap_or_default();
    for key in removed.iter().filter(|key| removals.contains(&(*key).into())) {
        state.note_kept(key, kept.clone());
    }
}

/// What a task with this configuration saves for a kept record. No task takes its records from
/// arguments.
fn own_choice(settings: &Settings) -> Option<KeptRecord> {
    match settings.records_origin {
        Origin::File { .. } | Origin::Default => Some(kept_record(settings.config_file())),
        Origin::Variable(_) => Some(kept_record(None)),
        Origin::Argument(_) => None,
    }
}
