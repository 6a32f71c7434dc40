//! Evaluates a single run, for example from a crontab, like the first round of a daemon: which notifications
//! to send, and what the next run must know.

use super::record_details::note_details;
use super::status_tracker::StatusTracker;
use super::translate;
use dynflare_config::Settings;
use dynflare_config::round_setup::RoundSetup;
use dynflare_core::pacing::MonotonicTime;
use dynflare_core::scheduler::{CurrentTime, DaemonEvent, RoundReport, Scheduler, SchedulerAction};
use dynflare_engine::round::RoundOutcome;
use dynflare_report::clean::Cleaner;
use dynflare_report::history;
use dynflare_report::history_event::HistoryEvent;
use dynflare_report::status::DaemonStatus;
use std::sync::Arc;

/// The result of the evaluation.
pub struct SingleRunOutcome {
    /// The events for notifications: changes, and the start and end of incidents.
    pub events: Vec<HistoryEvent>,
    /// The status after the run.
    pub status: Arc<DaemonStatus>,
}

/// Evaluates a run, and updates its saved state for the next one. `now` is in seconds since 1970-01-01 UTC.
pub fn evaluate_single_run(
    settings: &Settings,
    setup: &RoundSetup,
    outcome: &mut RoundOutcome,
    now: u64,
    cleaner: &Cleaner,
) -> SingleRunOutcome {
    let now = CurrentTime { at: MonotonicTime::START, wall: now };
    let scheduler =
        Scheduler::new(translate::scheduler_settings(settings, setup), now, dynflare_engine::seed());
    let mut scheduler = scheduler.with_incidents(&outcome.saved_state.troubles, now).for_single_run();
    // The scheduler first requests a round for all records, which is the run that has just ended.
    scheduler.handle_event(now, DaemonEvent::Tick);
    let (mut tracker, mut report, mut events) =
        (StatusTracker::new(now.wall), RoundReport::default(), Vec::new());
    tracker.set_records(&setup.records, now.wall);
    for (record, event) in outcome.records.iter().enumerate() {
        tracker.note(record, event, now.wall, cleaner);
        report.endings.push((record, translate::attempt_outcome(event)));
        events.extend(history::unreported_changes(event, &mut outcome.saved_state, now.wall, cleaner));
        events.extend(note_details(event, &mut outcome.saved_state, now.wall, cleaner));
        tracker.note_details(record, &outcome.saved_state);
    }
    for action in scheduler.handle_event(now, DaemonEvent::RoundEnded(report)) {
        if let SchedulerAction::Tell(notification) = action {
            events.push(tracker.create_history_event(&notification, now.wall));
        }
    }
    tracker.update_saved_incidents(&scheduler, &mut outcome.saved_state.troubles, now.wall);
    SingleRunOutcome { events, status: tracker.status(&scheduler, now) }
}
