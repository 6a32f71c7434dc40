//! Finds the events that belong to one task, such as adding ten hostnames.
//!
//! A task saves its events together: first the changes of its records, and then a summary for each
//! hostname, so that the history of a single hostname is complete. The summaries all have the same
//! time and wording.

use crate::history_entries::{ONE_CHECK, ShownEvents};
use crate::history_event::{HistoryEvent, HistoryEventDetails};
use crate::words::join_some;
use dynflare_core::Timestamp;
use itertools::Itertools as _;
use std::collections::BTreeSet;
use std::ops::Range;

/// The events of one task.
pub struct HistoryTask<'a> {
    pub(super) at: Timestamp,
    /// The position of its first summary among the events.
    pub(super) position: usize,
    /// The summaries, one for each hostname.
    summaries: Vec<&'a HistoryEvent>,
    /// The changes of values and options.
    changes: Vec<&'a HistoryEvent>,
}

impl<'a> HistoryTask<'a> {
    /// `own` has the positions of the summaries, and `earlier` those since the previous task.
    fn new(
        events: &'a [HistoryEvent],
        own: Range<usize>,
        earlier: Range<usize>,
        shown: &mut ShownEvents,
    ) -> Self {
        let summaries = &events[own.clone()];
        let at = summaries[0].at;
        let records: BTreeSet<_> = summaries.iter().flat_map(HistoryEvent::records).collect();

        // A change has the time of its request, which can be a little earlier. A check may have
        // changed the same record in that time, but it also saves its vote.
        let is_own = |position: &usize| {
            let event = &events[*position];
            let is_change = event.details.is_changed() || event.details.is_options();
            let is_in_time =
                event.at == at || (at.distance(event.at) <= ONE_CHECK && !event.has_vote());
            is_change && is_in_time && event.records().any(|record| records.contains(record))
        };
        let positions = earlier.filter(is_own).collect_vec();
        let changes = positions.iter().map(|position| &events[*position]).collect();

        shown.extend(own.clone().chain(positions));
        Self { at, position: own.start, summaries: summaries.iter().collect(), changes }
    }

    pub(super) fn names(&self) -> BTreeSet<&'a str> {
        let records = self.summaries.iter().flat_map(|summary| summary.records());
        records.map(|record| record.name.as_str()).collect()
    }

    /// The changes of values. The summary says itself which options have changed.
    pub fn value_changes(&self) -> impl Iterator<Item = &'a HistoryEvent> {
        self.changes.iter().copied().filter(|change| change.details.is_changed())
    }

    /// What was done: `added a.example.org and b.example.org`.
    pub fn sentence(&self) -> String {
        let parts = self.summaries.iter().filter_map(|event| split_at_name(event)).collect_vec();
        let (start, end) = parts.first().map_or_default(|(wording, _)| *wording);

        let names = parts.iter().map(|(_, name)| *name).unique().collect_vec();
        format!("{start}{}{end}", join_some(&names))
    }
}

/// The parts of a summary before and after its hostname, and the hostname if it has one.
fn split_at_name(event: &HistoryEvent) -> Option<((&str, &str), &str)> {
    let HistoryEventDetails::Task { summary, .. } = &event.details else { return None };
    let name = event.records().next().map_or("", |record| record.name.as_str());

    Some(summary.split_once(name).map_or(((summary.as_str(), ""), ""), |parts| (parts, name)))
}

/// The tasks among these events, oldest first.
pub(super) fn find_tasks<'a>(
    events: &'a [HistoryEvent],
    shown: &mut ShownEvents,
) -> Vec<HistoryTask<'a>> {
    // A script can run several tasks within one second.
    let is_same_task = |first: &HistoryEvent, second: &HistoryEvent| {
        let [first, second] = [first, second]
            .map(|event| split_at_name(event).map(|(wording, _)| (event.at, wording)));
        first == second
    };

    let mut tasks = Vec::new();
    let mut start = 0;
    let mut end_of_previous = 0;
    for run in events.chunk_by(is_same_task) {
        let end = start + run.len();
        if run[0].details.is_task() {
            tasks.push(HistoryTask::new(events, start..end, end_of_previous..start, shown));
            end_of_previous = end;
        }
        start = end;
    }
    tasks
}
