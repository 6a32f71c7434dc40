//! Decides what the results of a round mean. The caller saves the events.
//!
//! Discovery and the search for unlisted hostnames hand their facts to this module, too. A task
//! sends no notification, and uses none up.

use crate::facts::{CheckFacts, Closer};
use crate::recorder::Recorder;
use crate::recorder::alarms::IncidentNews;
use crate::recorder::results::{RecordNews, RecordOutcomes};
use crate::{apps, platforms, problem_ends, public_addresses, zone_problems};
use dynflare_core::saved_state::SavedState;
use dynflare_core::scheduler::SchedulerAction;
use dynflare_report::history_event::HistoryEvent;

/// What a check has to report. The history gets the events in the order of these fields.
#[derive(Default)]
pub struct CheckNews {
    /// New public addresses, and all events of a task. No notification is sent for them.
    pub history: Vec<HistoryEvent>,
    /// What is new about each result. `None` if it is not reported, for example because another
    /// round follows at once.
    pub results: Vec<Option<RecordNews>>,
    /// The warnings about the records that ended apps have left behind.
    pub stranded: Vec<HistoryEvent>,
    /// The ends of problems, the alarms and the recoveries.
    pub incidents: IncidentNews,
    /// How the scheduler sees the results.
    pub outcomes: RecordOutcomes,
    /// What the daemon does next.
    pub actions: Vec<SchedulerAction>,
}

/// Notes the results of a round in the recorder and in the state, and returns what is new.
///
/// The state then counts the news as reported, so write the history before you save it.
pub fn close_check(
    recorder: &mut Recorder,
    state: &mut SavedState,
    mut facts: CheckFacts<'_>,
    by: Closer<'_>,
) -> CheckNews {
    let CheckFacts { settings, detections, now, .. } = facts;
    let mut news = CheckNews::default();

    // 1. Note the public addresses, and whether the connection works. That decides who is blamed
    //    for a failed record.
    if by.has_lasting_state() {
        news.history = public_addresses::note(&facts, state);
    }
    recorder.note_detections(&facts, state);

    // A task ends here. It sends no notifications, so it only saves what the status shows, and ends
    // the problems that it has solved. The next check reports the changes and the recoveries.
    if let Closer::Task { removed } = by {
        news.history.extend(problem_ends::after_task(state, settings, removed, now.wall));
        news.history.extend(recorder.note_task_results(&facts, state));
        news.history.extend(problem_ends::take_events(state, now.wall));
        return news;
    }

    // 2. Note each result: its changes, its warnings, and the problems that it joins or leaves.
    (news.results, news.outcomes) = recorder.note_results(&mut facts, by, state);

    // 3. Forget the apps whose records are deleted, and warn about the records that had to stay.
    if !by.has_late_results() && apps::forget_deleted(settings, state, &news.outcomes) {
        recorder.scheduler.note_apps_changed(now);
    }
    if !by.is_standby() {
        news.stranded = apps::take_stranded_warnings(settings, state, detections, now.wall);
    }

    // 4. Let the scheduler count the failures. It decides which alarms and recoveries are due.
    news.actions = recorder.count_outcomes(&news.outcomes, &facts, by);

    // 5. Note whether discovery works. The daemon watches its platforms between the checks.
    if let Closer::Cron { silent_platforms, .. } = by {
        platforms::note_search(silent_platforms, settings, state, now.wall);
    }

    // 6. End the problems that no result will end, because the user has turned a setting off, or
    //    has paused or removed a record.
    let mut abandoned = Vec::new();
    if by.has_lasting_state() {
        zone_problems::end_obsolete(state, settings, now.wall);
        abandoned = problem_ends::of_unchecked_records(state, settings, now.wall);
    }

    // 7. Take the problems that are over, save the incidents, and create the alarms.
    news.incidents = recorder.note_incidents(&news.actions, state, now);
    news.incidents.ends.splice(..0, abandoned);
    news
}
