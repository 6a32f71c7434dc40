//! Finds the incidents in the events of single records.
//!
//! If the connection is down for a while and returns with another address, the history gets a
//! failure, a change and a recovery for each record. To the user, all of that is one incident.

use dynflare_messages::record::RecordIdentity;
use dynflare_report::history_event::{HistoryEvent, HistoryEventDetails};
use dynflare_report::status::{DaemonStatus, RecordCondition, RecordStatus};
use dynflare_report::words::{failure_duration, group};
use itertools::Itertools as _;
use std::collections::{BTreeMap, BTreeSet};

/// How many seconds the events of one check can be apart.
pub(super) const ONE_CHECK: u64 = 60;

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum IncidentState {
    Ended,
    /// The status still shows the failure.
    Lasts,
    /// The history has no recovery, for example because the hostname was removed.
    EndUnknown,
}

/// Failures that began together.
pub(super) struct HistoryIncident<'a> {
    /// The first failed check, in seconds since 1970-01-01 UTC.
    pub(super) since: u64,
    pub(super) state: IncidentState,
    failures: Vec<Failure<'a>>,
}

/// The failure of one record, or of the search for apps.
struct Failure<'a> {
    since: u64,
    state: IncidentState,
    alarm: &'a HistoryEvent,
    /// The new addresses that the record has received between its alarm and its recovery.
    changes: Vec<&'a HistoryEvent>,
    recovery: Option<&'a HistoryEvent>,
}

impl<'a> HistoryIncident<'a> {
    pub(super) fn names(&self) -> BTreeSet<&'a str> {
        let records = self.failures.iter().filter_map(|failure| failure.alarm.record.as_ref());
        records.map(|record| record.name.as_str()).collect()
    }

    /// The different causes of the alarms. The history does not store later ones.
    pub(super) fn causes(&self) -> impl Iterator<Item = &'a str> {
        self.failures.iter().filter_map(|failure| failure.alarm.details.cause()).unique()
    }

    /// How long it has lasted, if it has ended.
    pub(super) fn duration(&self) -> String {
        let seconds =
            |failure: &Failure<'_>| Some(failure.recovery?.at.saturating_sub(failure.since));
        failure_duration(self.failures.iter().filter_map(seconds))
    }

    pub(super) fn changes(&self) -> impl Iterator<Item = &'a HistoryEvent> {
        self.failures.iter().flat_map(|failure| &failure.changes).copied()
    }

    /// The events that need no entry of their own. That a record is skipped now does need one.
    pub(super) fn events(&self) -> impl Iterator<Item = &'a HistoryEvent> {
        let alarms = self.failures.iter().map(|failure| failure.alarm);
        let recoveries = self.failures.iter().filter_map(|failure| failure.recovery);
        let successes = recoveries.filter(|recovery| {
            matches!(recovery.details, HistoryEventDetails::Recovered { skipped: false, .. })
        });
        alarms.chain(self.changes()).chain(successes)
    }
}

/// The incidents in these events, which start with the oldest.
pub(super) fn find_incidents<'a>(
    events: impl Iterator<Item = &'a HistoryEvent>,
    status: &DaemonStatus,
) -> Vec<HistoryIncident<'a>> {
    let mut failures = find_failures(events, status);
    failures.sort_by_key(|failure| failure.since);

    let kind = |failure: &Failure<'_>| (failure.state, failure.alarm.record.is_some());
    let groups = group(failures.into_iter().map(|failure| (kind(&failure), failure)));
    groups.into_iter().flat_map(|(_, failures)| join_failures(failures)).collect()
}

/// Pairs each alarm with the recovery that has the same record and start.
fn find_failures<'a>(
    events: impl Iterator<Item = &'a HistoryEvent>,
    status: &DaemonStatus,
) -> Vec<Failure<'a>> {
    let records: BTreeMap<&RecordIdentity, &RecordStatus> =
        status.records.iter().map(|record| (&record.record, record)).collect();

    let mut failures = Vec::new();
    for (record, events) in group(events.map(|event| (event.record.as_ref(), event))) {
        // Each part starts with an alarm, except possibly the first one.
        let parts = events.chunk_by(|_, next| !next.details.is_failing());
        let mut own = parts.filter_map(read_failure).collect_vec();

        if let Some(last) = own.last_mut().filter(|last| last.recovery.is_none()) {
            let lasts = match record {
                Some(record) => records
                    .get(record)
                    .is_some_and(|record| still_fails(record, last.alarm, status)),
                None => status.failure().is_some(),
            };
            if lasts {
                last.state = IncidentState::Lasts;
            }
        }
        failures.extend(own);
    }
    failures
}

/// Reads the events of one record from an alarm up to the next one.
fn read_failure<'a>(events: &[&'a HistoryEvent]) -> Option<Failure<'a>> {
    let alarm = *events.first()?;
    let HistoryEventDetails::Failing { since, .. } = alarm.details else { return None };
    let mut failure = Failure {
        since,
        state: IncidentState::EndUnknown,
        alarm,
        changes: Vec::new(),
        recovery: None,
    };

    let is_recovery = |event: &&HistoryEvent| match event.details {
        HistoryEventDetails::Recovered { since: start, .. } => start == since,
        _ => false,
    };
    if let Some(end) = events.iter().position(is_recovery) {
        failure.state = IncidentState::Ended;
        failure.recovery = Some(events[end]);
        failure.changes.extend(events[..end].iter().filter(|event| event.new_address().is_some()));
    }
    Some(failure)
}

/// Whether a record fails, and this daemon has not seen it work since the alarm.
fn still_fails(record: &RecordStatus, alarm: &HistoryEvent, status: &DaemonStatus) -> bool {
    record.condition() == RecordCondition::Failing && record.since <= alarm.at.max(status.started)
}

/// Joins the failures that began in one check. They are sorted by their start.
fn join_failures(failures: Vec<Failure<'_>>) -> Vec<HistoryIncident<'_>> {
    let mut incidents: Vec<HistoryIncident<'_>> = Vec::new();
    for failure in failures {
        let Failure { since, state, .. } = failure;
        match incidents.last_mut() {
            Some(last) if since - last.since <= ONE_CHECK => last.failures.push(failure),
            _ => incidents.push(HistoryIncident { since, state, failures: vec![failure] }),
        }
    }
    incidents
}
