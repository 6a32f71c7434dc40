//! Finds the events that belong to one task, such as adding ten hostnames.
//!
//! A task saves its events together: first the changes of its records, and then a summary for each
//! hostname, so that the history of a single hostname is complete. The summaries all have the same
//! time and wording.

use crate::history_entries::ONE_CHECK;
use crate::history_event::{HistoryEvent, HistoryEventDetails};
use crate::words::join_some;
use itertools::Itertools as _;
use std::collections::BTreeSet;

/// The events of one task.
pub struct HistoryTask<'a> {
    /// In seconds since 1970-01-01 UTC.
    pub(super) at: u64,
    /// The summaries, one for each hostname.
    pub(super) summaries: Vec<&'a HistoryEvent>,
    /// The changes of values and options.
    pub(super) changes: Vec<&'a HistoryEvent>,
}

impl<'a> HistoryTask<'a> {
    /// `earlier` are the events between the previous task and these summaries.
    fn new(summaries: &'a [HistoryEvent], earlier: &'a [HistoryEvent]) -> Self {
        let at = summaries[0].at;
        let records: BTreeSet<_> = summaries.iter().flat_map(HistoryEvent::records).collect();

        // A change has the time of its request, which can be a little earlier. A check may have
        // changed the same record in that time, but it also saves its vote.
        let is_own = |event: &&HistoryEvent| {
            let is_change = event.details.is_changed() || event.details.is_options();
            let is_in_time =
                event.at == at || (at.abs_diff(event.at) <= ONE_CHECK && !event.has_vote());
            is_change && is_in_time && event.records().any(|record| records.contains(record))
        };
        let changes = earlier.iter().filter(is_own).collect();
        Self { at, summaries: summaries.iter().collect(), changes }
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
        let (start, end) = parts.first().map(|(wording, _)| *wording).unwrap_or_default();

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
pub(super) fn find_tasks(events: &[HistoryEvent]) -> Vec<HistoryTask<'_>> {
    // A script can run several tasks within one second.
    let is_same_task = |first: &HistoryEvent, second: &HistoryEvent| {
        let [first, second] = [first, second]
            .map(|event| split_at_name(event).map(|(wording, _)| (event.at, wording)));
        first == second
    };

    let mut tasks = Vec::new();
    let mut earlier: &[HistoryEvent] = &[];
    for run in events.chunk_by(is_same_task) {
        if run[0].details.is_task() {
            tasks.push(HistoryTask::new(run, std::mem::take(&mut earlier)));
        } else {
            earlier = run;
        }
    }
    tasks
}
