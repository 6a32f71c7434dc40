//! Saves that a platform such as Docker does not answer. All platforms share one problem.

use crate::saved_health::health;
use dynflare_config::Settings;
use dynflare_core::Timestamp;
use dynflare_core::failure::problem::{ProblemAge, ProblemEnd, ProblemKey, ProblemText};
use dynflare_core::saved_state::SavedState;
use dynflare_report::status::DaemonProblem;
use itertools::Itertools as _;

/// Saves that these platforms do not answer, or that all of them do. Returns how long the problem
/// has lasted, if there is one.
pub fn note_silent(
    silent: &[DaemonProblem],
    state: &mut SavedState,
    now: Timestamp,
) -> Option<ProblemAge> {
    let problems = &mut health(state).problems;
    let Some(first) = silent.first() else {
        problems.end(&ProblemKey::Discovery, ProblemEnd::Resolved, now);
        return None;
    };

    let cause = silent.iter().map(DaemonProblem::sentence).join("; ");
    let text = ProblemText { cause, hint: first.hint.clone(), ..ProblemText::default() };
    Some(problems.note_failure(&ProblemKey::Discovery, text, [], now))
}

/// Saves whether the search of a single run has failed. The history gets that after as many runs as
/// a failing record needs for its alarm.
pub(crate) fn note_search(
    silent: &[DaemonProblem],
    settings: &Settings,
    state: &mut SavedState,
    now: Timestamp,
) {
    // Another job with the same state directory may have discovery.
    if settings.discovery.is_none() {
        return;
    }

    let age = note_silent(silent, state, now);
    if age.is_some_and(|age| age.checks >= settings.general.failing_after.value) {
        note_reported(state);
    }
}

/// Notes that the problem has lasted long enough for the history.
pub fn note_reported(state: &mut SavedState) {
    health(state).problems.note_reported(&ProblemKey::Discovery);
}

/// Ends the problem, because the user has turned discovery off.
pub fn note_disabled(state: &mut SavedState, now: Timestamp) {
    health(state).problems.end(&ProblemKey::Discovery, ProblemEnd::Disabled, now);
}
