//! Evaluates a single run, for example from a crontab, like the first round of a daemon: which notifications
//! to send, and what the next run must know.

use super::recorder;
use super::status_tracker::StatusTracker;
use super::translate;
use dynflare_config::Settings;
use dynflare_config::round_setup::RoundSetup;
use dynflare_core::pacing::MonotonicTime;
use dynflare_core::saved_state::SavedState;
use dynflare_core::scheduler::{CurrentTime, DaemonEvent, RoundReport, Scheduler, SchedulerAction};
use dynflare_report::clean::Cleaner;
use dynflare_report::event::RecordEvent;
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
    records: &[RecordEvent],
    state: &mut SavedState,
    now: u64,
    cleaner: &Cleaner,
) -> SingleRunOutcome {
    let now = CurrentTime { at: MonotonicTime::START, wall: now };
    let scheduler =
        Scheduler::new(translate::scheduler_settings(settings, setup), now, dynflare_engine::seed());
    let mut scheduler = scheduler.with_incidents(&state.troubles, now).for_single_run();
    // The scheduler first requests a round for all records, which is the run that has just ended.
    scheduler.handle_event(now, DaemonEvent::Tick);
    let (mut tracker, mut report, mut events) =
        (StatusTracker::new(now.wall), RoundReport::default(), Vec::new());
    tracker.configure(settings, &setup.records, state, now.wall);
    for (record, event) in records.iter().enumerate() {
        report.endings.push((record, translate::attempt_outcome(event)));
        let news = recorder::record(&mut tracker, state, record, event, now.wall, cleaner);
        events.extend(news.changes.into_iter().chain(news.warnings));
    }
    for action in scheduler.handle_event(now, DaemonEvent::RoundEnded(report)) {
        if let SchedulerAction::Tell(notification) = action {
            events.push(tracker.create_history_event(&notification, now.wall));
        }
    }
    tracker.update_saved_incidents(&scheduler, &mut state.troubles, now.wall);
    SingleRunOutcome { events, status: tracker.status(&scheduler, now) }
}
