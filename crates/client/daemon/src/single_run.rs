//! Evaluates a single run, for example from a crontab, like the first round of a daemon: which
//! notifications to send, and what the next run must know.

use crate::record_tracker::{RecordTracker, has_notified_incident};
use crate::recorder::{Recorder, alarms};
use crate::translate;
use dynflare_config::Settings;
use dynflare_core::Timestamp;
use dynflare_core::pacing::MonotonicTime;
use dynflare_core::saved_state::SavedState;
use dynflare_core::scheduler::{CurrentTime, DaemonEvent, RoundReport};
use dynflare_messages::clean::Cleaner;
use dynflare_report::address_notes;
use dynflare_report::event::RecordEvent;
use dynflare_report::history_event::HistoryEvent;
use dynflare_report::status::DaemonStatus;
use dynflare_round_setup::RoundSetup;
use itertools::{Itertools as _, izip};
use std::sync::Arc;

/// The result of the evaluation.
pub struct SingleRunOutcome {
    /// The events for notifications: the changes of this run, warnings, and the start of incidents.
    pub events: Vec<HistoryEvent>,
    /// Those that every run would send again if the state cannot be saved: changes that were only
    /// found, recoveries, differences in DNS, and outdated records.
    pub remembered_events: Vec<HistoryEvent>,
    /// The ends of problems and incidents that are only for the history. They precede the other events there.
    pub problem_ends: Vec<HistoryEvent>,
    /// The status after the run.
    pub status: Arc<DaemonStatus>,
    /// Whether a monitor must learn of a failure now, even if the next run has the state of this
    /// one.
    pub has_urgent_failure: bool,
}

/// Evaluates a run, and updates its saved state for the next one.
pub fn evaluate_single_run(
    settings: &Settings,
    setup: &RoundSetup,
    records: &[RecordEvent],
    state: &mut SavedState,
    now: Timestamp,
    cleaner: &Cleaner,
) -> SingleRunOutcome {
    let now = CurrentTime { at: MonotonicTime::START, wall: now };
    let mut recorder =
        Recorder::new(settings, setup, state, now, dynflare_engine::seed()).for_single_run();
    // The scheduler first requests a round for all records, which is the run that has just ended.
    recorder.scheduler.handle_event(now, DaemonEvent::Tick);

    // Records with the same address share their detection.
    let detections = records.iter().flat_map(|event| &event.detections);
    let detections = detections.unique_by(|detection| Arc::as_ptr(detection)).collect_vec();
    recorder.lines.note(detections.iter().copied(), state);
    for detection in detections {
        recorder.note_detection(detection, now.wall, cleaner);
    }

    let mut report = RoundReport::default();
    let mut events = Vec::new();
    let mut remembered_events = Vec::new();
    let mut problem_ends = Vec::new();
    for (record, event) in records.iter().enumerate() {
        let wait = translate::wait_outcome(event);
        report.endings.push((record, recorder.records[record].note_attempt(event, wait)));
        let configured = &settings.records[record];
        address_notes::saving::note_event(state, event, configured, settings, cleaner);
        let news = recorder.note_result(record, event, state, now.wall, cleaner);
        if event.outcome.is_changed() {
            events.extend(news.changes);
        } else {
            remembered_events.extend(news.changes);
        }
        problem_ends.extend(news.ends);
        events.extend(news.warnings);
        remembered_events.extend(news.dns.into_iter().chain(news.outdated));
    }
    let actions = recorder.scheduler.handle_event(now, DaemonEvent::RoundEnded(report));
    let news = recorder.note_incidents(&alarms::notifications(&actions), state, now);
    for event in news.events {
        if event.details.is_alarm() {
            events.push(event);
        } else {
            remembered_events.push(event);
        }
    }
    remembered_events.extend(news.outdated_alarms);
    problem_ends.extend(news.ends);

    let status = recorder.status(now);
    let has_urgent_failure =
        izip!(records, &recorder.records, &status.records).any(|(event, tracker, status)| {
            status.condition().is_failure() && !can_wait(event, tracker, state)
        });
    SingleRunOutcome { events, remembered_events, problem_ends, status, has_urgent_failure }
}

/// Whether a failure may end before it does harm: it is temporary and not notified yet, and the
/// record has the address.
fn can_wait(event: &RecordEvent, tracker: &RecordTracker, state: &SavedState) -> bool {
    let is_notified = has_notified_incident(state, &event.account_rrset_key());

    tracker.is_harmless_failure(event, state) && !is_notified && event.dns.error().is_none()
}

#[cfg(test)]
mod tests;
