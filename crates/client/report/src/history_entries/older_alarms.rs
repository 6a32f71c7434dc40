//! The problems in the files of earlier versions, which have only saved the alarms of each record.
//!
//! The alarms that start within a minute are one entry, which lasts until the last of their records
//! has recovered. A further alarm about a record only adds its cause.

use crate::history_entries::problems::{HistoryProblemKind, is_plain_end};
use crate::history_entries::{
    HistoryProblem, MAX_DETAILS, ONE_CHECK, ProblemCause, ProblemState, ShownEvents,
};
use crate::history_event::{HistoryEvent, HistoryEventDetails, ProblemEnd};
use dynflare_core::Timestamp;
use dynflare_messages::record::RecordIdentity;
use std::borrow::Cow;
use std::collections::BTreeMap;
use std::num::NonZeroU64;

/// The entries for the alarms without a key. `newer` are the problems that have one.
pub(super) fn list_problems<'a>(
    events: &'a [HistoryEvent],
    newer: &[HistoryProblem<'_>],
    shown: &mut ShownEvents,
) -> Vec<HistoryProblem<'a>> {
    let mut failures = list_failures(events, shown);
    failures.sort_by_key(|failure| failure.time.start);

    // A failure that has outlasted an upgrade is also a problem with a key.
    let last_start = failures.last().map(|failure| failure.time.start);
    let continued: Vec<_> = newer.iter().filter(|one| Some(one.time.start) <= last_start).collect();
    failures.retain(|failure| {
        !continued.iter().any(|problem| {
            (problem.time.start..=problem.time.end).contains(&failure.time.start)
                && failure.kind == problem.kind
                && failure.names.is_subset(&problem.names)
        })
    });

    let mut problems: Vec<HistoryProblem<'a>> = Vec::new();
    for failure in failures {
        match problems.last_mut() {
            Some(last) if failure.time.start.since(last.time.start) < ONE_CHECK => {
                add(last, failure);
            }
            _ => problems.push(failure),
        }
    }
    problems
}

/// One entry for each incident of each record. The events of the search for apps have no record.
fn list_failures<'a>(
    events: &'a [HistoryEvent],
    shown: &mut ShownEvents,
) -> Vec<HistoryProblem<'a>> {
    let mut failures = Vec::new();
    let mut open: BTreeMap<Option<&RecordIdentity>, HistoryProblem<'a>> = BTreeMap::new();
    // A warning that DNS is wrong looks like any other, until a recovery ends it.
    let mut last_warnings = BTreeMap::new();

    for (position, event) in events.iter().enumerate().filter(|(_, event)| event.key.is_none()) {
        let record = event.record.as_ref();

        // Among the warnings, only that about a lost address has a short cause.
        let is_loss = event.details.is_warning() && event.short_cause.is_some();
        if event.details.is_alarm() || is_loss {
            let failure = start_failure(position, event);
            match open.get_mut(&record) {
                Some(first) if is_further_alarm(event, first) => add(first, failure),
                _ => failures.extend(open.insert(record, failure)),
            }
            shown.insert(position);
        } else if event.details.is_warning() {
            last_warnings.insert(record, (position, event));
        } else if let Some(since) = event.details.ended_since() {
            let mut failure = open.remove(&record);
            failures.extend(failure.take_if(|earlier| earlier.time.end < since));

            let warning = last_warnings.remove(&record).filter(|(_, warning)| warning.at >= since);
            if let (None, Some((warned, warning))) = (&failure, warning)
                && !shown.contains(&position)
            {
                let kind = HistoryProblemKind::WrongRecords;
                failure = Some(HistoryProblem { kind, ..start_failure(warned, warning) });
                shown.insert(warned);
            }

            if let Some(failure) = failure {
                failures.push(end_failure(failure, since, event));
                if is_plain_end(event) {
                    shown.insert(position);
                }
            }
        }
    }

    failures.extend(open.into_values());
    failures
}

/// A refusal does not say when its incident began.
fn is_further_alarm(alarm: &HistoryEvent, first: &HistoryProblem<'_>) -> bool {
    match alarm.details {
        HistoryEventDetails::Failing { since, .. } => since <= first.time.end,
        _ => true,
    }
}

fn start_failure(position: usize, alarm: &HistoryEvent) -> HistoryProblem<'_> {
    let start = match alarm.details {
        HistoryEventDetails::Failing { since, .. } => since,
        _ => alarm.at,
    };
    let text = alarm.details.cause().unwrap_or_default();
    let short_text = alarm.short_cause.as_deref().map_or_else(|| without_reply(text), Cow::from);

    HistoryProblem {
        time: start..alarm.at,
        state: ProblemState::EndUnknown,
        is_brief: false,
        names: alarm.record.iter().map(|record| record.name.as_str()).collect(),
        causes: vec![ProblemCause { text, short_text }],
        kind: match alarm.record {
            Some(_) => HistoryProblemKind::FailedUpdates,
            None => HistoryProblemKind::FailedSearch,
        },
        outdated_seconds: 0,
        // The user may have corrected the record long before its recovery.
        is_outdated_time_uncertain: true,
        position,
    }
}

fn end_failure<'a>(
    failure: HistoryProblem<'a>,
    since: Timestamp,
    end: &HistoryEvent,
) -> HistoryProblem<'a> {
    let reason = match end.details {
        HistoryEventDetails::Ended { reason, .. } => reason,
        _ => ProblemEnd::Resolved,
    };
    HistoryProblem {
        time: since.min(failure.time.start)..end.at,
        state: ProblemState::Ended(reason),
        outdated_seconds: end.outdated_for.map_or(0, NonZeroU64::get),
        ..failure
    }
}

/// Adds a failure to an entry that has not begun later.
fn add<'a>(entry: &mut HistoryProblem<'a>, later: HistoryProblem<'a>) {
    if later.time.end > entry.time.end {
        entry.time.end = later.time.end;
        entry.state = later.state;
    }
    entry.kind = entry.kind.min(later.kind);
    entry.names.extend(later.names);
    entry.outdated_seconds = entry.outdated_seconds.max(later.outdated_seconds);

    for cause in later.causes {
        let is_new = entry.causes.iter().all(|known| known.short_text != cause.short_text);
        if is_new && entry.causes.len() < MAX_DETAILS {
            entry.causes.push(cause);
        }
    }
}

/// Stands in for the short cause, which versions before 0.12 have not saved: `it is locked (HTTP 403
/// "go away")` becomes `it is locked (HTTP 403)`.
fn without_reply(text: &str) -> Cow<'_, str> {
    let Some((before, rest)) = text.split_once('"') else { return text.into() };
    let Some((_, after)) = rest.rsplit_once("\")") else { return text.into() };

    match before.strip_suffix(" (") {
        Some(without_bracket) => format!("{without_bracket}{after}").into(),
        None => format!("{}){after}", before.trim_end_matches([' ', ','])).into(),
    }
}
