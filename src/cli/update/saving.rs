//! Saves the outcome of an update, and finds out whether a running daemon must learn of it.

use crate::cli::update::{CommandOutcome, SingleRun, app_notes, note, replicas};
use dynflare_check::{CheckFacts, SingleRunOutcome, close_single_run};
use dynflare_core::saved_state::SavedState;
use dynflare_core::saved_state::dns_finding::DnsFinding;
use dynflare_report::event::{OutcomeSeverity, RecordEvent};
use dynflare_report::history::History;
use dynflare_report::history_event::HistoryEvent;

/// Closes the check, and writes the history and the state. Adds a note for each file that cannot be
/// written. `unlisted` are the warnings about hostnames that the run does not update.
pub(super) fn save(
    run: &SingleRun,
    outcome: &mut CommandOutcome,
    unlisted: Vec<HistoryEvent>,
) -> SingleRunOutcome {
    let SingleRun { settings, setup, state, output, app_problems, .. } = run;
    let now = dynflare_engine::now();
    let is_state_usable = state.is_usable();
    let mut saved_state = state.lock();

    let facts = CheckFacts::of_single_round(settings, &output.cleaner, &mut outcome.round, now);
    let mut evaluation =
        close_single_run(setup, &mut saved_state, facts, is_state_usable, &app_problems.failures);
    outcome.notes.extend(app_notes::warning_texts(&evaluation.stranded));
    evaluation.remembered_events.extend(unlisted);

    // The state contains which changes are in the history, so the history is written first.
    let state_dir = settings.state_dir.value.as_deref();
    let mut events = std::mem::take(&mut evaluation.history);
    events.extend(evaluation.events.iter().chain(&evaluation.remembered_events).cloned());
    if !is_state_usable {
        // No later run will know the problem, so its alarms must get an entry of their own.
        events.retain(|event| !event.details.is_problem());
        for event in &mut events {
            event.key = None;
        }
    }
    let history_warning = state_dir.and_then(|folder| History::open(folder).extend(&events));
    drop(saved_state);
    let state_warning = state.finish_run(now);

    if let Some(warning) = state_warning {
        outcome.notes.push(note(warning));
    }
    if let Some(warning) = history_warning {
        outcome.notes.push(note(warning));
    }

    let is_new_failure = |record: &RecordEvent| {
        record.provider.is_write_only()
            && record.outcome.fault().is_some()
            && !record.retry.was_held
    };
    if !state.is_usable() && outcome.round.records.iter().any(is_new_failure) {
        outcome.notes.push(note(
            "without a state file, each run sends a failed update again, and providers ban \
             clients for that; make `state_dir` writable",
        ));
    }
    evaluation
}

/// Whether a daemon with the same state directory should check at once.
pub(super) fn has_news_for_daemon(run: &SingleRun, records: &[RecordEvent]) -> bool {
    replicas::have_missed_change(&run.settings, records)
        || records.iter().any(|record| changes_verdict(record, &run.state.lock()))
}

/// Whether an outcome starts a wait, ends a saved problem, or is the first to show a difference in
/// DNS. A daemon would otherwise report something else until its next check.
fn changes_verdict(record: &RecordEvent, saved: &SavedState) -> bool {
    if record.retry.wait.is_some() && !record.retry.was_held {
        return true;
    }

    let key = record.account_rrset_key();
    let was_wrong = saved.dns_finding(&key).and_then(DnsFinding::difference).is_some();
    let was_failing = saved.incidents().of(&key).is_some();
    is_up_to_date(record) && (was_failing || was_wrong != record.dns.error().is_some())
}

fn is_up_to_date(record: &RecordEvent) -> bool {
    matches!(record.outcome.severity(), OutcomeSeverity::UpToDate | OutcomeSeverity::Updated)
}
