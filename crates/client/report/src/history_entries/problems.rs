//! Joins the failures of single records to the problems that a user has had.
//!
//! Failures are one problem if they overlap and have the same cause, for whichever IP version. If
//! the provider rejects the token after an outage, the problem continues with a second cause.

use crate::history_entries::causes::{ProblemCause, join_causes};
use crate::history_entries::failures::{
    HistoryProblemKind, ProblemState, RecordFailure, find_failures,
};
use crate::history_entries::{MAX_DETAILS, ONE_CHECK};
use crate::history_event::HistoryEvent;
use crate::status::DaemonStatus;
use crate::words::{failure_duration, format_rounded_duration};
use dynflare_messages::record::RecordIdentity;
use itertools::Itertools as _;
use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

/// Failures that belong together.
pub struct HistoryProblem<'a> {
    /// From the first failed check to the last time at which a record is known to have failed, in
    /// seconds since 1970-01-01 UTC.
    pub time: Range<u64>,
    /// Whether it is over.
    pub state: ProblemState,
    kind: HistoryProblemKind,
    failures: Vec<RecordFailure<'a>>,
}

impl<'a> HistoryProblem<'a> {
    fn of(failure: RecordFailure<'a>) -> Self {
        let RecordFailure { state, kind, .. } = failure;
        Self { time: failure.time.clone(), state, kind, failures: vec![failure] }
    }

    /// Adds a failure that has not begun earlier.
    fn add(&mut self, later: RecordFailure<'a>) {
        self.time.end = self.time.end.max(later.time.end);
        self.state = self.state.min(later.state);
        self.kind = self.kind.min(later.kind);
        self.failures.push(later);
    }

    /// Whether a failure has begun and ended in the same checks. During an outage, each provider
    /// fails with its own words.
    fn coincides_with(&self, failure: &RecordFailure<'_>) -> bool {
        let first = &self.failures[0];
        first.record.is_some() == failure.record.is_some()
            && first.state == failure.state
            && first.time.start.abs_diff(failure.time.start) <= ONE_CHECK
            && first.time.end.abs_diff(failure.time.end) <= ONE_CHECK
    }

    /// The hostnames that it concerns.
    pub fn names(&self) -> BTreeSet<&'a str> {
        let records = self.failures.iter().filter_map(|failure| failure.record);
        records.map(|record| record.name.as_str()).collect()
    }

    /// What has happened, and for how long: `updates failed for 3 hours`.
    pub fn headline(&self) -> String {
        let (past, present) = match self.kind {
            HistoryProblemKind::FailedUpdates => ("updates failed", "updates have been failing"),
            HistoryProblemKind::FailedSearch => {
                ("the search for apps failed", "the search for apps has been failing")
            }
            HistoryProblemKind::WrongRecords => {
                ("DNS was not up to date", "DNS has not been up to date")
            }
        };
        let duration = format_rounded_duration(self.time.end.saturating_sub(self.time.start));

        match (self.state, self.end_clause()) {
            (ProblemState::Lasts, _) => format!("{present} for {duration}"),
            (ProblemState::Ended, None) => format!("{past} for {duration}"),
            (ProblemState::Ended, Some(end)) => format!("{past} for {duration}, until {end}"),
            (ProblemState::EndUnknown, _) => past.to_owned(),
        }
    }

    /// What has ended the last failures, unless that was a recovery.
    fn end_clause(&self) -> Option<&'static str> {
        let last = self.failures.iter().filter(|failure| failure.time.end == self.time.end);
        let end = last.map(|failure| failure.end).all_equal_value().ok()??;
        end.clause(self.names().len() > 1)
    }

    /// For how much of the time the records had an old address, as a sentence without a final
    /// period. `None` if Dynflare has not seen that.
    pub fn outdated_sentence(&self) -> Option<String> {
        let outdated = self.failures.iter().filter(|one| one.outdated_seconds > 0).collect_vec();
        let is_current = outdated.iter().any(|failure| failure.state == ProblemState::Lasts);

        let subject = match (outdated.len(), is_current) {
            (0, _) => return None,
            (1, false) => "the record had",
            (1, true) => "the record has had",
            (_, false) => "the records had",
            (_, true) => "the records have had",
        };
        let at_least =
            |one: &RecordFailure<'_>| if one.lacks_update { 0 } else { one.outdated_seconds };
        let duration =
            failure_duration(outdated.iter().flat_map(|one| [at_least(one), one.outdated_seconds]));
        Some(format!("{subject} an old address for {duration}"))
    }

    /// The known causes, oldest first. Records with the same cause share it.
    pub fn causes(&self) -> Vec<ProblemCause<'a>> {
        join_causes(self.failures.iter().flat_map(|failure| failure.causes.iter().cloned()))
    }

    /// Those that have lasted longest, oldest first.
    pub fn main_causes(&self) -> Vec<ProblemCause<'a>> {
        let mut causes = self.causes();
        causes.sort_by_key(|cause| Reverse(cause.seconds()));
        causes.truncate(MAX_DETAILS);
        causes.sort_by_key(|cause| cause.time.start);
        causes
    }

    /// Whether one of these causes has replaced an earlier one.
    pub fn has_later_cause(&self, causes: &[ProblemCause<'_>]) -> bool {
        causes.iter().any(|cause| cause.time.start.saturating_sub(self.time.start) > ONE_CHECK)
    }

    /// The events that need no entry of their own.
    pub(super) fn events(&self) -> impl Iterator<Item = &'a HistoryEvent> {
        self.failures.iter().flat_map(|failure| &failure.events).copied()
    }
}

/// What overlapping failures have in common if they are one problem.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
enum Link<'a> {
    Cause(String),
    Record(Option<&'a RecordIdentity>),
}

/// The problems of the history and the status, oldest first.
pub(super) fn find_problems<'a>(
    events: &'a [HistoryEvent],
    status: &'a DaemonStatus,
    now: u64,
) -> Vec<HistoryProblem<'a>> {
    let mut failures = find_failures(events, status, now);
    failures.sort_by_key(|failure| failure.time.start);

    let mut problems: Vec<HistoryProblem<'a>> = Vec::new();
    // For each link, the problem that has had it last, and until when.
    let mut latest: BTreeMap<Link<'a>, (usize, u64)> = BTreeMap::new();
    for failure in failures {
        let causes = failure.causes.iter().map(|cause| Link::Cause(cause.for_both_versions()));
        let links = causes.chain([Link::Record(failure.record)]).collect_vec();
        let Range { start, end } = failure.time;

        let mut earlier = links.iter().filter_map(|link| latest.get(link));
        let overlapping = earlier.find(|(_, until)| start < *until).map(|(index, _)| *index);
        let last = problems.len().checked_sub(1);
        let found = overlapping.or(last.filter(|last| problems[*last].coincides_with(&failure)));

        let index = found.unwrap_or(problems.len());
        match problems.get_mut(index) {
            Some(problem) => problem.add(failure),
            None => problems.push(HistoryProblem::of(failure)),
        }
        for link in links {
            let known = latest.entry(link).or_insert((index, end));
            *known = (index, end.max(known.1));
        }
    }
    problems
}
