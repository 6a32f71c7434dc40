//! Turns the events of single records into the entries that people read. `dynflare history`, the
//! web UI's History and its timeline all show these, so they agree.
//!
//! An outage of 15 hostnames that ends with a new address has 45 events of records. Its entries are
//! one problem and one address. Each event belongs to one entry.

use crate::history_event::HistoryEvent;
use crate::status::DaemonStatus;
use std::collections::{BTreeMap, BTreeSet};
use std::ptr;

mod addresses;
mod causes;
mod failures;
mod problems;
mod tasks;
#[cfg(test)]
mod tests;
pub mod text;

pub use addresses::AddressPeriod;
pub use causes::ProblemCause;
pub use failures::ProblemState;
pub use problems::HistoryProblem;
pub use tasks::HistoryTask;

/// How many seconds the events of one check can be apart.
const ONE_CHECK: u64 = 60;

/// The maximum number of causes or changes that an entry shows.
pub const MAX_DETAILS: usize = 3;

/// Events are told apart by their place in the list, because two of them can be equal.
type EventSet = BTreeSet<*const HistoryEvent>;

/// One thing that has happened.
pub enum HistoryEntry<'a> {
    /// The connection has had a public address.
    Address(AddressPeriod<'a>),
    /// Updates have failed, or DNS was wrong.
    Problem(HistoryProblem<'a>),
    /// The user has changed the configuration.
    Task(HistoryTask<'a>),
    /// Anything else, such as a warning or a repaired record.
    Other(SimilarEvents<'a>),
}

/// What the events are about.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum EntryScope {
    /// Everything.
    All,
    /// One hostname. Its changes say nothing about the connection, so they are listed themselves.
    Hostname,
}

/// The entries for these events, oldest first. `status` says which problems still last at `now`,
/// which is in seconds since 1970-01-01 UTC.
pub fn history_entries<'a>(
    events: &'a [HistoryEvent],
    status: &'a DaemonStatus,
    scope: EntryScope,
    now: u64,
) -> Vec<HistoryEntry<'a>> {
    let tasks = tasks::find_tasks(events);
    let of_tasks = tasks.iter().flat_map(|task| task.summaries.iter().chain(&task.changes));
    let mut shown: EventSet = of_tasks.copied().map(ptr::from_ref).collect();

    let periods = match scope {
        EntryScope::All => addresses::find_periods(events, status, &shown),
        EntryScope::Hostname => Vec::new(),
    };
    shown.extend(periods.iter().flat_map(|period| &period.events).copied().map(ptr::from_ref));

    let problems = problems::find_problems(events, status, now);
    shown.extend(problems.iter().flat_map(HistoryProblem::events).map(ptr::from_ref));

    let others = events.iter().filter(|event| !shown.contains(&ptr::from_ref(*event)));
    let mut entries: Vec<_> = group_similar(others).into_iter().map(HistoryEntry::Other).collect();
    entries.extend(tasks.into_iter().map(HistoryEntry::Task));
    entries.extend(periods.into_iter().map(HistoryEntry::Address));
    entries.extend(problems.into_iter().map(HistoryEntry::Problem));

    // Within one second, the entries keep the order of their events.
    entries.sort_by_cached_key(|entry| {
        let first = entry.first_event();
        (entry.start(), first.is_none(), first.map(ptr::from_ref))
    });
    entries
}

impl<'a> HistoryEntry<'a> {
    /// When it began, in seconds since 1970-01-01 UTC.
    pub fn start(&self) -> u64 {
        match self {
            Self::Address(period) => period.start,
            Self::Problem(problem) => problem.time.start,
            Self::Task(task) => task.at,
            Self::Other(similar) => similar.first().at,
        }
    }

    /// The hostnames that it concerns.
    pub fn names(&self) -> BTreeSet<&'a str> {
        match self {
            Self::Address(period) => period.names(),
            Self::Problem(problem) => problem.names(),
            Self::Task(task) => task.names(),
            Self::Other(similar) => {
                let records = similar.0.iter().flat_map(|event| event.records());
                records.map(|record| record.name.as_str()).collect()
            }
        }
    }

    /// `None` for a problem that only the status has so far.
    pub fn first_event(&self) -> Option<&'a HistoryEvent> {
        match self {
            Self::Address(period) => Some(period.origin),
            Self::Problem(problem) => problem.events().next(),
            Self::Task(task) => task.summaries.first().copied(),
            Self::Other(similar) => Some(similar.first()),
        }
    }
}

/// The same event for one or more records.
pub struct SimilarEvents<'a>(Vec<&'a HistoryEvent>);

impl<'a> SimilarEvents<'a> {
    /// The event that stands for all.
    pub fn first(&self) -> &'a HistoryEvent {
        self.0[0]
    }
}

/// Combines the events of one check that have the same text.
fn group_similar<'a>(events: impl Iterator<Item = &'a HistoryEvent>) -> Vec<SimilarEvents<'a>> {
    let mut groups: Vec<SimilarEvents<'a>> = Vec::new();
    let mut last_with_sentence: BTreeMap<String, (usize, BTreeSet<_>)> = BTreeMap::new();

    for event in events {
        let sentence = event.details.sentence(event.at);
        if let (Some((index, records)), Some(record)) =
            (last_with_sentence.get_mut(&sentence), &event.record)
            && event.at.abs_diff(groups[*index].first().at) <= ONE_CHECK
            && records.insert(record)
        {
            groups[*index].0.push(event);
        } else {
            last_with_sentence.insert(sentence, (groups.len(), event.record.iter().collect()));
            groups.push(SimilarEvents(vec![event]));
        }
    }
    groups
}
