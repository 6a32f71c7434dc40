//! Finds out when each record has had a problem.
//!
//! Each end says when its problem began, and the reports since then give the causes. A *report* is
//! an alarm or a warning. After the last end, a record only has a problem if the status says so. An
//! alarm that belongs to neither has an unknown end, as in earlier versions or another job.
//!
//! | time | event of the record | failure |
//! |---|---|---|
//! | 9:05 | alarm: offline since 9:00 | 9:00 to 11:00, with two causes |
//! | 9:30 | alarm: the token was rejected | the same |
//! | 11:00 | recovery from the failure since 9:00 | the same |
//! | 14:05 | alarm: offline since 14:00 | since 14:00, if the record still fails |
//!
//! The search for apps is treated like a record: its events are those without one.

use crate::history_entries::ONE_CHECK;
use crate::history_entries::causes::{ProblemCause, read_causes};
use crate::history_event::{HistoryEvent, HistoryEventDetails, ProblemEnd};
use crate::status::{DaemonStatus, FailureImpact, RecordCondition, RecordStatus};
use crate::words::group;
use dynflare_messages::record::RecordIdentity;
use itertools::Itertools as _;
use std::collections::{BTreeMap, BTreeSet};
use std::num::NonZeroU64;
use std::ops::Range;

/// The worst first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum HistoryProblemKind {
    FailedUpdates,
    /// A platform such as Docker does not answer.
    FailedSearch,
    /// No update fails, but DNS has other values.
    WrongRecords,
}

/// Whether a problem is over. If its records differ, the first of these applies.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum ProblemState {
    /// The status still shows it.
    Lasts,
    /// The history has its end.
    Ended,
    /// Neither, because an earlier version has not saved the end, or it belongs to another job.
    EndUnknown,
}

/// The problem of one record, or of the search for apps.
pub(super) struct RecordFailure<'a> {
    pub(super) record: Option<&'a RecordIdentity>,
    pub(super) kind: HistoryProblemKind,
    pub(super) state: ProblemState,
    /// What has ended it, unless that was a recovery.
    pub(super) end: Option<ProblemEnd>,
    pub(super) time: Range<u64>,
    /// For how many seconds of that time the record was outdated.
    pub(super) outdated_seconds: u64,
    /// Whether it has ended without an update. The user may then have corrected the record earlier.
    pub(super) lacks_update: bool,
    pub(super) causes: Vec<ProblemCause<'a>>,
    /// The events that it stands for.
    pub(super) events: Vec<&'a HistoryEvent>,
}

/// The reports about one record that no end has followed yet, oldest first.
#[derive(Default)]
struct OpenReports<'a>(Vec<&'a HistoryEvent>);

impl<'a> OpenReports<'a> {
    /// Removes those since this time that fulfil a condition.
    fn take_since(
        &mut self,
        since: u64,
        is_taken: impl Fn(&HistoryEvent) -> bool,
    ) -> Vec<&'a HistoryEvent> {
        let first = self.0.iter().rposition(|report| report.at < since).map_or(0, |last| last + 1);
        self.0.extract_if(first.., |report| is_taken(report)).collect()
    }
}

/// The failures of all records.
pub(super) fn find_failures<'a>(
    events: &'a [HistoryEvent],
    status: &'a DaemonStatus,
    now: u64,
) -> Vec<RecordFailure<'a>> {
    let changes = events.iter().filter(|event| event.details.is_changed());
    let changes: BTreeSet<_> = changes.map(|change| (change.record.as_ref(), change.at)).collect();

    let mut failures = Vec::new();
    let mut open: BTreeMap<Option<&RecordIdentity>, OpenReports<'a>> = BTreeMap::new();
    for event in events {
        if let Some(since) = event.details.ended_since() {
            let reports = open.entry(event.record.as_ref()).or_default();
            let own = reports.take_since(since, |report| belongs_to(report, since));
            let mut failure = ended_failure(event, since, &own);

            let first_change = changes.range((failure.record, since)..).next();
            failure.lacks_update = first_change.is_none_or(|&(record, at)| {
                record != failure.record || at.saturating_sub(event.at) > ONE_CHECK
            });
            failures.push(failure);
        } else if event.details.is_alarm() || event.details.is_warning() {
            open.entry(event.record.as_ref()).or_default().0.push(event);
        }
    }

    for record in &status.records {
        let condition = record.condition();
        if condition.is_failure() || condition == RecordCondition::Outdated {
            let reports = open.entry(Some(&record.record)).or_default();
            failures.extend(lasting_failure(record, reports, now));
        }
    }
    if status.failure().is_some() {
        failures.extend(lasting_search_failure(open.entry(None).or_default(), now));
    }

    for (record, reports) in open {
        let alarms = reports.0.into_iter().filter(|report| report.details.is_alarm());
        for (start, alarms) in group(alarms.map(|alarm| (report_start(alarm), alarm))) {
            let time = start..alarms.last().map_or(start, |last| last.at);
            failures.push(RecordFailure::new(record, ProblemState::EndUnknown, time, &alarms));
        }
    }
    failures
}

impl<'a> RecordFailure<'a> {
    /// The failure during this time, with the causes from these reports.
    fn new(
        record: Option<&'a RecordIdentity>,
        state: ProblemState,
        time: Range<u64>,
        reports: &[&'a HistoryEvent],
    ) -> Self {
        // Among the warnings, only that about a lost address has a short cause.
        let prevents_updates =
            |report: &&HistoryEvent| report.details.is_alarm() || report.short_cause.is_some();
        let alarms = reports.iter().copied().filter(prevents_updates).collect_vec();

        let (kind, events) = match record {
            None => (HistoryProblemKind::FailedSearch, alarms),
            Some(_) if alarms.is_empty() => {
                (HistoryProblemKind::WrongRecords, reports.iter().copied().take(1).collect())
            }
            Some(_) => (HistoryProblemKind::FailedUpdates, alarms),
        };
        let causes = read_causes(&events, &time);
        Self {
            record,
            kind,
            state,
            end: None,
            time,
            outdated_seconds: 0,
            lacks_update: false,
            causes,
            events,
        }
    }

    /// For how many seconds the record was outdated, if it has stayed so since this was seen.
    fn outdated_until_end(&self, impact: Option<FailureImpact>) -> Option<u64> {
        let FailureImpact::WrongAddress { since, .. } = impact? else { return None };
        Some(self.time.end.saturating_sub(since.max(self.time.start)))
    }
}

fn ended_failure<'a>(
    end: &'a HistoryEvent,
    since: u64,
    reports: &[&'a HistoryEvent],
) -> RecordFailure<'a> {
    let record = end.record.as_ref();
    let mut failure = RecordFailure::new(record, ProblemState::Ended, since..end.at, reports);

    // Earlier versions only say with an alarm that the record is outdated.
    let in_alarms = reports.iter().find_map(|report| failure.outdated_until_end(report.impact));
    failure.outdated_seconds = end.outdated_for.map(NonZeroU64::get).or(in_alarms).unwrap_or(0);

    match end.details {
        // This keeps its own entry, or the user would think that the record is updated again.
        HistoryEventDetails::Recovered { skipped: true, .. } => return failure,
        HistoryEventDetails::Ended { reason, .. } => failure.end = Some(reason),
        _ => {}
    }
    failure.events.push(end);
    failure
}

/// The failure that the status shows. `None` if its start is unknown.
fn lasting_failure<'a>(
    status: &'a RecordStatus,
    open: &mut OpenReports<'a>,
    now: u64,
) -> Option<RecordFailure<'a>> {
    // The state of an earlier version does not say since when an address has been gone.
    let since =
        Some(status.since).filter(|since| *since > 0).or(open.0.last().map(|one| one.at))?;
    let reports = open.take_since(since, |_| true);
    let start = reports.iter().copied().map(report_start).fold(since, u64::min);

    let mut failure =
        RecordFailure::new(Some(&status.record), ProblemState::Lasts, start..now, &reports);
    failure.outdated_seconds = failure.outdated_until_end(status.impact).unwrap_or(0);

    // The alarm only follows after several attempts, but the status knows at once.
    if status.condition() != RecordCondition::WrongInDns {
        failure.kind = HistoryProblemKind::FailedUpdates;
    }
    add_latest_cause(&mut failure, status);
    Some(failure)
}

/// Adds the cause from the status, if no report has it. One temporary error can give way to another
/// without a second alarm.
fn add_latest_cause<'a>(failure: &mut RecordFailure<'a>, status: &'a RecordStatus) {
    let Some((text, _)) = status.problems().next() else { return };
    let Range { start, end: now } = failure.time;
    let cause_since = |start| ProblemCause::new(text, status.short_cause(text), start..now);

    // The status has other words for a lost address than its warning.
    let is_failing = status.condition() == RecordCondition::Failing;
    match failure.causes.last() {
        None => failure.causes.push(cause_since(start)),
        Some(last) if is_failing && !last.is_like(&cause_since(now)) => {
            failure.causes.push(cause_since(now));
        }
        Some(_) => {}
    }
}

/// The search for apps, if its last alarm has no end.
fn lasting_search_failure<'a>(open: &mut OpenReports<'a>, now: u64) -> Option<RecordFailure<'a>> {
    let start = report_start(open.0.iter().rfind(|report| report.details.is_alarm())?);
    let reports = open.take_since(start, |report| belongs_to(report, start));
    Some(RecordFailure::new(None, ProblemState::Lasts, start..now, &reports))
}

fn report_start(report: &HistoryEvent) -> u64 {
    match report.details {
        HistoryEventDetails::Failing { since, .. } => since,
        _ => report.at,
    }
}

/// Whether a report that is not older than a failure is part of it.
fn belongs_to(report: &HistoryEvent, start: u64) -> bool {
    !report.details.is_failing() || report_start(report) == start
}
