//! Closes the check of a single run, for example from a crontab, and sorts its news by what happens
//! to them if the state cannot be saved.

use crate::close::close_check;
use crate::facts::{CheckFacts, Closer};
use crate::record_tracker::{RecordTracker, has_notified_incident};
use crate::recorder::Recorder;
use dynflare_core::saved_state::SavedState;
use dynflare_report::event::RecordEvent;
use dynflare_report::history_event::HistoryEvent;
use dynflare_report::left_behind;
use dynflare_report::status::{DaemonProblem, DaemonStatus};
use dynflare_round_setup::RoundSetup;
use itertools::izip;
use std::sync::Arc;

/// What a single run has to report. The history gets the events in the order of these fields.
pub struct SingleRunOutcome {
    /// The events that are only for the history: new addresses, and the ends of problems.
    pub history: Vec<HistoryEvent>,
    /// The events for notifications: the changes of this run, warnings, and the start of incidents.
    pub events: Vec<HistoryEvent>,
    /// Those that every run would send again if the state cannot be saved: changes that were only
    /// found, recoveries, differences in DNS, and outdated records.
    pub remembered_events: Vec<HistoryEvent>,
    /// The warnings about the records of ended apps. They are also among the remembered events.
    pub stranded: Vec<HistoryEvent>,
    /// The status after the run.
    pub status: DaemonStatus,
    /// Whether a monitor must learn of a failure now, even if the next run has the state of this
    /// one.
    pub has_urgent_failure: bool,
}

/// Closes the check as [`Closer::Cron`]. It must have a result for each record.
pub fn close_single_run(
    setup: &RoundSetup,
    state: &mut SavedState,
    facts: CheckFacts<'_>,
    has_state_file: bool,
    silent_platforms: &[DaemonProblem],
) -> SingleRunOutcome {
    let CheckFacts { settings, now, records, .. } = facts;
    let mut recorder =
        Recorder::new(settings, setup, state, now, dynflare_engine::seed()).for_single_run();
    let by = Closer::Cron { has_state_file, silent_platforms };
    let news =
        close_check(&mut recorder, state, CheckFacts { records: &mut *records, ..facts }, by);

    let mut history = news.history;
    let mut events = Vec::new();
    let mut remembered_events = Vec::new();
    for (event, result) in records.iter().zip(news.results) {
        let Some(result) = result else { continue };
        if event.outcome.is_changed() {
            events.extend(result.changes);
        } else {
            remembered_events.extend(result.changes);
        }
        history.extend(result.ends);
        events.extend(result.warnings);
        remembered_events.extend(result.dns.into_iter().chain(result.outdated));
    }

    history.extend(news.incidents.ends);
    for event in news.incidents.events {
        if event.details.is_alarm() {
            events.push(event);
        } else {
            remembered_events.push(event);
        }
    }
    remembered_events.extend(news.incidents.outdated_alarms);
    remembered_events.extend_from_slice(&news.stranded);

    let mut status = Arc::unwrap_or_clone(recorder.status(now));
    status.left_behind = left_behind::find(state, Some(settings));
    let has_urgent_failure =
        izip!(&*records, &recorder.records, &status.records).any(|(event, tracker, status)| {
            status.condition().is_failure() && !can_wait(event, tracker, state)
        });

    let stranded = news.stranded;
    SingleRunOutcome { history, events, remembered_events, stranded, status, has_urgent_failure }
}

/// Whether a failure may end before it does harm: it is temporary and not notified yet, and the
/// record has the address.
fn can_wait(event: &RecordEvent, tracker: &RecordTracker, state: &SavedState) -> bool {
    let is_notified = has_notified_incident(state, &event.account_rrset_key());

    tracker.is_harmless_failure(event, state) && !is_notified && event.dns.error().is_none()
}

#[cfg(test)]
mod tests;
