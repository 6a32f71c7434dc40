//! Finds the incidents in the events of single records. The timeline and the history both show
//! these, so they agree.
//!
//! If the connection is down for a while and returns with another address, the history gets a
//! failure, a change and a recovery for each record. To the user, all of that is one incident. If
//! the provider rejects the token after that outage, the incident continues with a second cause.

mod causes;
mod failures;

pub(super) use causes::IncidentCause;

use crate::page::PageContent;
use causes::join_causes;
use dynflare_messages::duration::format_rounded_duration;
use dynflare_report::history_event::HistoryEvent;
use dynflare_report::words::{failure_duration, group};
use failures::{RecordFailure, find_failures};
use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

/// How many seconds the events of one check can be apart.
pub(super) const ONE_CHECK: u64 = 60;

/// The worst first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum IncidentKind {
    FailedUpdates,
    /// A platform such as Docker does not answer.
    FailedSearch,
    /// No update fails, but DNS has other values, or the address is gone.
    WrongRecords,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum IncidentState {
    Ended,
    /// The status still shows the failure.
    Lasts,
    /// The history has no recovery, for example because the hostname was removed.
    EndUnknown,
}

/// Failures that belong together.
pub(super) struct HistoryIncident<'a> {
    /// From the first failed check to the last time at which a record is known to have failed, in
    /// seconds since 1970-01-01 UTC.
    pub(super) time: Range<u64>,
    pub(super) state: IncidentState,
    kind: IncidentKind,
    failures: Vec<RecordFailure<'a>>,
}

impl<'a> HistoryIncident<'a> {
    fn of(failure: RecordFailure<'a>) -> Self {
        let RecordFailure { state, kind, .. } = failure;
        Self { time: failure.time.clone(), state, kind, failures: vec![failure] }
    }

    /// Adds an incident that has not begun earlier.
    fn add(&mut self, later: Self) {
        self.time.end = self.time.end.max(later.time.end);
        self.kind = self.kind.min(later.kind);
        self.failures.extend(later.failures);
    }

    fn has_ended_with(&self, other: &Self) -> bool {
        self.state == IncidentState::Ended && self.time.end.abs_diff(other.time.end) <= ONE_CHECK
    }

    pub(super) fn names(&self) -> BTreeSet<&'a str> {
        let records = self.failures.iter().filter_map(|failure| failure.record);
        records.map(|record| record.name.as_str()).collect()
    }

    /// What has happened, and for how long: `Updates failed for 3 hours`.
    pub(super) fn headline(&self) -> String {
        let (past, present) = match self.kind {
            IncidentKind::FailedUpdates => ("Updates failed", "Updates have been failing"),
            IncidentKind::FailedSearch => {
                ("The search for apps failed", "The search for apps has been failing")
            }
            IncidentKind::WrongRecords => ("DNS was not up to date", "DNS has not been up to date"),
        };
        let seconds = |time: &Range<u64>| time.end.saturating_sub(time.start);

        match self.state {
            IncidentState::Ended => {
                let durations = self.failures.iter().map(|failure| seconds(&failure.time));
                format!("{past} for {}", failure_duration(durations))
            }
            IncidentState::Lasts => {
                format!("{present} for {}", format_rounded_duration(seconds(&self.time)))
            }
            IncidentState::EndUnknown => past.to_owned(),
        }
    }

    /// The known causes, oldest first. Records with the same cause share it.
    pub(super) fn causes(&self) -> Vec<IncidentCause<'a>> {
        join_causes(self.failures.iter().flat_map(|failure| failure.causes.iter().cloned()))
    }

    /// Whether one of these causes has replaced an earlier one.
    pub(super) fn has_later_cause(&self, causes: &[IncidentCause<'_>]) -> bool {
        causes.iter().any(|cause| cause.time.start.saturating_sub(self.time.start) > ONE_CHECK)
    }

    /// The events that need no entry of their own.
    pub(super) fn events(&self) -> impl Iterator<Item = &'a HistoryEvent> {
        self.failures.iter().flat_map(|failure| &failure.events).copied()
    }

    /// The new addresses that records have received between their alarm and their recovery.
    pub(super) fn changes(&self) -> impl Iterator<Item = &'a HistoryEvent> {
        self.events().filter(|event| event.new_address().is_some())
    }
}

/// The incidents of the history and the status, oldest first.
pub(super) fn find_incidents(page: PageContent<'_>) -> Vec<HistoryIncident<'_>> {
    let mut failures = find_failures(page);
    failures.sort_by_key(|failure| failure.time.start);

    // The search for apps has nothing to do with the updates.
    let key = |failure: &RecordFailure<'_>| (failure.state, failure.record.is_some());
    let groups = group(failures.into_iter().map(|failure| (key(&failure), failure)));

    let mut incidents = Vec::new();
    for (_, failures) in groups {
        incidents.extend(join_overlapping(join_simultaneous(failures)));
    }
    incidents.sort_by_key(|incident| incident.time.start);
    incidents
}

/// Joins the failures that began in one check. They are sorted by their start.
fn join_simultaneous(failures: Vec<RecordFailure<'_>>) -> Vec<HistoryIncident<'_>> {
    let mut incidents: Vec<HistoryIncident<'_>> = Vec::new();
    for incident in failures.into_iter().map(HistoryIncident::of) {
        match incidents.last_mut() {
            Some(last) if incident.time.start - last.time.start <= ONE_CHECK => last.add(incident),
            _ => incidents.push(incident),
        }
    }
    incidents
}

/// Joins an incident with an earlier one that was not over yet, if both concern the same hostname
/// or have ended in one check. If IPv4 is down first and IPv6 follows, that is one outage.
fn join_overlapping(incidents: Vec<HistoryIncident<'_>>) -> Vec<HistoryIncident<'_>> {
    let mut joined: Vec<HistoryIncident<'_>> = Vec::new();
    let mut latest_of_name: BTreeMap<&str, usize> = BTreeMap::new();

    for incident in incidents {
        let names = incident.names();
        let with_same_name = names.iter().filter_map(|name| latest_of_name.get(name)).copied();
        let previous = joined.len().checked_sub(1);
        let with_same_end = previous.filter(|index| joined[*index].has_ended_with(&incident));
        let mut related = with_same_name.chain(with_same_end);

        let found = related.find(|index| incident.time.start < joined[*index].time.end);
        let index = found.unwrap_or(joined.len());
        match joined.get_mut(index) {
            Some(earlier) => earlier.add(incident),
            None => joined.push(incident),
        }
        latest_of_name.extend(names.into_iter().map(|name| (name, index)));
    }
    joined
}
