//! Finds out when each record has failed.
//!
//! **The rule:** each recovery ends one failure, and says when that began. The alarms since then
//! give its causes. After the last recovery, a record only fails if the status says so. An alarm
//! that belongs to neither is a failure with an unknown end.
//!
//! | time | event of the record | failure |
//! |---|---|---|
//! | 9:05 | alarm: offline since 9:00 | 9:00 to 11:00, with two causes |
//! | 9:30 | alarm: the token was rejected | the same |
//! | 11:00 | recovery from the failure since 9:00 | the same |
//! | 14:05 | alarm: offline since 14:00 | since 14:00, if the record still fails |
//!
//! An *alarm* is the event for a notification that updates fail or are refused. If DNS is wrong
//! although no update fails, there is a warning in its place. The search for apps is treated like a
//! record: its events are those without one.

use crate::page::PageContent;
use crate::page::incidents::causes::{IncidentCause, read_causes};
use crate::page::incidents::{IncidentKind, IncidentState};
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

/// The failures of all records.
pub(super) fn find_failures(page: PageContent<'_>) -> Vec<RecordFailure<'_>> {
    let mut failures = Vec::new();

    // The events of each record since its last recovery.
    let mut latest = BTreeMap::new();
    for (record, events) in group(page.events.iter().map(|event| (event.record.as_ref(), event))) {
        let mut earlier = Vec::new();
        for event in events {
            if let HistoryEventDetails::Recovered { since, .. } = event.details {
                failures.push(ended_failure(event, since, &earlier));
                failures.extend(unfinished_failures(&earlier, Some(since)));
                earlier.clear();
            } else {
                earlier.push(event);
            }
        }
        latest.insert(record, earlier);
    }

    let events_of = |record| latest.get(&record).map_or(&[][..], Vec::as_slice);
    let mut lasting = Vec::new();
    for status in &page.status.records {
        lasting.extend(lasting_failure(page, status, events_of(Some(&status.record))));
    }
    lasting.extend(lasting_search_failure(page, events_of(None)));

    let starts: BTreeMap<_, _> = lasting.iter().map(|one| (one.record, one.time.start)).collect();
    for (record, events) in &latest {
        failures.extend(unfinished_failures(events, starts.get(record).copied()));
    }

    failures.extend(lasting);
    failures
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
        let alarms = own.clone().filter(|event| event.details.is_alarm()).collect_vec();
        let first_warning = own.filter(|event| event.details.is_warning()).take(1).collect_vec();

        let (kind, reports) = match record {
            None => (IncidentKind::FailedSearch, alarms),
            Some(_) if alarms.is_empty() => (IncidentKind::WrongRecords, first_warning),
            Some(_) => (IncidentKind::FailedUpdates, alarms),
        };
        let causes = read_causes(&reports, &time);
        Self { record, kind, state, time, causes, events: reports }
    }
}

/// The failure that this recovery has ended. `earlier` are the record's events before it.
fn ended_failure<'a>(
    recovery: &'a HistoryEvent,
    since: u64,
    earlier: &[&'a HistoryEvent],
) -> RecordFailure<'a> {
    let record = recovery.record.as_ref();
    let mut failure = RecordFailure::new(record, IncidentState::Ended, since..recovery.at, earlier);

    // A connection often returns with a new address, which is part of the same story.
    let is_own_alarm = |event: &HistoryEvent| event.details.is_alarm() && belongs_to(event, since);
    let since_alarm = earlier.iter().skip_while(|event| !is_own_alarm(event));
    failure.events.extend(since_alarm.filter(|event| event.new_address().is_some()));

    // If the record is skipped now, the user would otherwise think that it is updated again.
    let is_skipped =
        matches!(recovery.details, HistoryEventDetails::Recovered { skipped: true, .. });
    if !is_skipped {
        failure.events.push(recovery);
    }
    failure
}

/// The failure that the status shows. `events` are those since the record's last recovery.
fn lasting_failure<'a>(
    page: PageContent<'_>,
    status: &'a RecordStatus,
    events: &[&'a HistoryEvent],
) -> Option<RecordFailure<'a>> {
    let condition = status.condition();
    if !condition.is_failure() && condition != RecordCondition::Outdated {
        return None;
    }

    let time = start_of_lasting_failure(page, status, events)?..page.now;
    let mut failure = RecordFailure::new(Some(&status.record), IncidentState::Lasts, time, events);

    // The alarm only follows after several attempts, but the status knows at once.
    let is_line_down = page.status.addresses.iter().any(|address| address.is_down_for(status));
    if condition == RecordCondition::Failing || is_line_down {
        failure.kind = IncidentKind::FailedUpdates;
    }
    add_latest_cause(&mut failure, status);
    Some(failure)
}

/// When the failure in the status began. The status only knows the time since the daemon's start,
/// so an alarm can know an earlier one.
fn start_of_lasting_failure(
    page: PageContent<'_>,
    status: &RecordStatus,
    events: &[&HistoryEvent],
) -> Option<u64> {
    // An alarm is about an earlier failure if the record has been changed or up to date since.
    let since_last_change = events.iter().rev().take_while(|event| !event.details.is_changed());
    let still_applies = |alarm: &HistoryEvent| status.since <= alarm.at.max(page.status.started);
    let alarms = since_last_change.filter(|event| event.details.is_alarm() && still_applies(event));

    // A refusal does not say when its failure began, so the earliest known time counts.
    let known_start = alarms.clone().find(|alarm| alarm.details.is_failing());
    let in_status = Some(status.since).filter(|since| *since > 0);
    let earliest = alarms.map(|alarm| alarm.at).chain(in_status).min();
    known_start.map(|alarm| alarm_start(alarm)).or(earliest)
}

/// Adds the cause from the status, if no alarm has it. One temporary error can give way to another
/// without a second alarm.
fn add_latest_cause<'a>(failure: &mut RecordFailure<'a>, status: &'a RecordStatus) {
    let Some((text, _)) = status.problems().next() else { return };
    let Range { start, end: now } = failure.time;
    let latest = IncidentCause { text, short: status.short_cause(text), time: now..now };

    match failure.causes.last() {
        None => failure.causes.push(IncidentCause { time: start..now, ..latest }),
        Some(last) if !last.is_like(&latest) => failure.causes.push(latest),
        Some(_) => {}
    }
}

/// The search for apps, if it still fails after these events.
fn lasting_search_failure<'a>(
    page: PageContent<'_>,
    events: &[&'a HistoryEvent],
) -> Option<RecordFailure<'a>> {
    page.status.failure()?;
    let alarm = events.iter().rfind(|event| event.details.is_alarm())?;
    Some(RecordFailure::new(None, IncidentState::Lasts, alarm_start(alarm)..page.now, events))
}

/// One failure for each alarm that does not belong to the failure with the start `known`. Its
/// recovery is missing, for example because the user has removed the hostname.
fn unfinished_failures<'a>(
    events: &[&'a HistoryEvent],
    known: Option<u64>,
) -> Vec<RecordFailure<'a>> {
    let mut failures = Vec::new();
    for &event in events {
        if event.details.is_alarm() && !known.is_some_and(|start| belongs_to(event, start)) {
            let record = event.record.as_ref();
            let time = alarm_start(event)..event.at;
            failures.push(RecordFailure::new(record, IncidentState::EndUnknown, time, &[event]));
        }
    }
    failures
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
