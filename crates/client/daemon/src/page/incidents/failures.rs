//! Reads from the events and the status of each record when it has failed, and why.

use crate::page::PageContent;
use crate::page::incidents::{IncidentCause, IncidentKind, IncidentState};
use dynflare_messages::record::RecordIdentity;
use dynflare_report::history_event::{HistoryEvent, HistoryEventDetails};
use dynflare_report::status::{RecordCondition, RecordStatus};
use dynflare_report::words::group;
use itertools::Itertools as _;
use std::collections::BTreeMap;
use std::ops::Range;

/// The failure of one record, or of the search for apps.
pub(super) struct RecordFailure<'a> {
    pub(super) record: Option<&'a RecordIdentity>,
    pub(super) kind: IncidentKind,
    pub(super) state: IncidentState,
    pub(super) time: Range<u64>,
    pub(super) causes: Vec<IncidentCause<'a>>,
    /// The events that it stands for.
    pub(super) events: Vec<&'a HistoryEvent>,
}

impl<'a> RecordFailure<'a> {
    /// The failure during this time, with the causes from those events that belong to it.
    fn new(
        record: Option<&'a RecordIdentity>,
        state: IncidentState,
        time: Range<u64>,
        events: &[&'a HistoryEvent],
    ) -> Self {
        let own = events.iter().copied().filter(|event| belongs_to(event, time.start));
        let mut reports = own.clone().filter(|event| is_alarm(event)).collect_vec();

        let kind = match record {
            None => IncidentKind::FailedSearch,
            Some(_) if reports.is_empty() => IncidentKind::WrongRecords,
            Some(_) => IncidentKind::FailedUpdates,
        };
        if reports.is_empty() {
            reports.extend(own.filter(|event| event.details.is_warning()).take(1));
        }

        let causes = read_causes(&reports, &time);
        Self { record, kind, state, time, causes, events: reports }
    }

    /// The failure that this recovery has ended. `earlier` are the record's events before it.
    fn ended(recovery: &'a HistoryEvent, since: u64, earlier: &[&'a HistoryEvent]) -> Self {
        let record = recovery.record.as_ref();
        let mut failure = Self::new(record, IncidentState::Ended, since..recovery.at, earlier);

        let from_alarm =
            earlier.iter().skip_while(|event| !(is_alarm(event) && belongs_to(event, since)));
        failure.events.extend(from_alarm.filter(|event| event.new_address().is_some()));

        // That a record is skipped now needs an entry of its own.
        if matches!(recovery.details, HistoryEventDetails::Recovered { skipped: false, .. }) {
            failure.events.push(recovery);
        }
        failure
    }

    /// The failure that the status shows. `events` are those since the record's last recovery.
    fn current(
        page: PageContent<'_>,
        status: &'a RecordStatus,
        events: &[&'a HistoryEvent],
    ) -> Option<Self> {
        let condition = status.condition();
        if !condition.is_failure() && condition != RecordCondition::Outdated {
            return None;
        }

        let since = start_of_current_failure(page, status, events)?;
        let mut failure =
            Self::new(Some(&status.record), IncidentState::Lasts, since..page.now, events);
        let is_line_down = page.status.addresses.iter().any(|address| address.is_down_for(status));
        if condition == RecordCondition::Failing || is_line_down {
            failure.kind = IncidentKind::FailedUpdates;
        }

        // Not every cause has an event, so the status can know another one.
        if let Some((text, _)) = status.problems().next() {
            let start = if failure.causes.is_empty() { since } else { page.now };
            let cause = IncidentCause { text, time: start..page.now };
            if failure.causes.last().is_none_or(|last| last.short_text() != cause.short_text()) {
                failure.causes.push(cause);
            }
        }
        Some(failure)
    }

    /// The search for apps, if it still fails after these events.
    fn current_search(page: PageContent<'_>, events: &[&'a HistoryEvent]) -> Option<Self> {
        page.status.failure()?;
        let alarm = events.iter().rfind(|event| is_alarm(event))?;
        Some(Self::new(None, IncidentState::Lasts, alarm_start(alarm)..page.now, events))
    }
}

/// The failures of all records.
pub(super) fn find_failures(page: PageContent<'_>) -> Vec<RecordFailure<'_>> {
    let mut statuses: BTreeMap<&RecordIdentity, &RecordStatus> =
        page.status.records.iter().map(|record| (&record.record, record)).collect();

    let mut failures = Vec::new();
    for (record, events) in group(page.events.iter().map(|event| (event.record.as_ref(), event))) {
        let mut rest = events.as_slice();
        while let Some((index, since)) = find_recovery(rest) {
            let failure = RecordFailure::ended(rest[index], since, &rest[..index]);
            failures.extend(other_alarms(&rest[..index], Some(since)));
            failures.push(failure);
            rest = &rest[index + 1..];
        }

        let current = match record {
            Some(record) => statuses
                .remove(record)
                .and_then(|status| RecordFailure::current(page, status, rest)),
            None => RecordFailure::current_search(page, rest),
        };
        failures.extend(other_alarms(rest, current.as_ref().map(|failure| failure.time.start)));
        failures.extend(current);
    }

    // These records have no events.
    let others = statuses.into_values();
    failures.extend(others.filter_map(|status| RecordFailure::current(page, status, &[])));
    failures
}

/// The position of the first recovery, and the start of its failure.
fn find_recovery(events: &[&HistoryEvent]) -> Option<(usize, u64)> {
    events.iter().enumerate().find_map(|(index, event)| match event.details {
        HistoryEventDetails::Recovered { since, .. } => Some((index, since)),
        _ => None,
    })
}

/// The alarms that do not belong to the failure with this start. Their end is unknown.
fn other_alarms<'a>(events: &[&'a HistoryEvent], since: Option<u64>) -> Vec<RecordFailure<'a>> {
    let is_other = |event: &HistoryEvent| !since.is_some_and(|since| belongs_to(event, since));
    let failure = |alarm: &'a HistoryEvent| {
        let time = alarm_start(alarm)..alarm.at;
        RecordFailure::new(alarm.record.as_ref(), IncidentState::EndUnknown, time, &[alarm])
    };
    events.iter().copied().filter(|event| is_alarm(event) && is_other(event)).map(failure).collect()
}

/// When the failure in the status began. After a restart, only its alarm knows that.
fn start_of_current_failure(
    page: PageContent<'_>,
    status: &RecordStatus,
    events: &[&HistoryEvent],
) -> Option<u64> {
    let since_last_change = events.iter().rev().take_while(|event| !event.details.is_changed());
    let has_not_worked_since =
        |alarm: &HistoryEvent| status.since <= alarm.at.max(page.status.started);
    let alarms = since_last_change.filter(|event| is_alarm(event) && has_not_worked_since(event));

    let mut start = Some(status.since).filter(|since| *since > 0);
    for alarm in alarms {
        if alarm.details.is_failing() {
            return Some(alarm_start(alarm));
        }
        start = Some(start.unwrap_or(alarm.at).min(alarm.at));
    }
    start
}

/// Each cause lasts until the next report. The first one starts with the failure.
fn read_causes<'a>(reports: &[&'a HistoryEvent], time: &Range<u64>) -> Vec<IncidentCause<'a>> {
    let checks = reports.chunk_by(|first, second| first.at == second.at).collect_vec();

    let mut causes: Vec<IncidentCause<'a>> = Vec::new();
    for (index, check) in checks.iter().enumerate() {
        let start = if index == 0 { time.start } else { check[0].at };
        let end = checks.get(index + 1).map_or(time.end, |next| next[0].at);

        for text in check.iter().copied().filter_map(|report| report.details.cause()) {
            match causes.last_mut() {
                Some(last) if last.text == text => last.time.end = end,
                _ => causes.push(IncidentCause { text, time: start..end }),
            }
        }
    }
    causes
}

/// Whether the event reports a failure, or that it has turned into one that needs the user.
fn is_alarm(event: &HistoryEvent) -> bool {
    event.details.is_failing() || event.details.is_refused()
}

fn alarm_start(alarm: &HistoryEvent) -> u64 {
    match alarm.details {
        HistoryEventDetails::Failing { since, .. } => since,
        _ => alarm.at,
    }
}

/// Whether an event is part of the failure with this start, if that has not ended before.
fn belongs_to(event: &HistoryEvent, start: u64) -> bool {
    match event.details {
        HistoryEventDetails::Failing { since, .. } => since == start,
        _ => event.at >= start,
    }
}
