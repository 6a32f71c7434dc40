//! Turns the events into the entries that people read. `dynflare history`, the web UI's History and
//! its timeline all show these, so they agree.
//!
//! An outage of 15 hostnames that ends with a new address has 45 events of records. Its entries are
//! one problem and one address. Each event belongs to one entry.

use crate::history_event::{HistoryEvent, HistoryEventDetails};
use crate::status::DaemonStatus;
use dynflare_core::Timestamp;
use dynflare_core::failure::problem::GAP_TIME;
use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;
use std::time::Duration;

mod addresses;
mod older_alarms;
mod problems;
mod tasks;
#[cfg(test)]
mod tests;
pub mod text;

pub use addresses::AddressPeriod;
pub use problems::{HistoryProblem, ProblemCause, ProblemState};
pub use tasks::HistoryTask;

/// How far the events of one check can be apart.
const ONE_CHECK: Duration = Duration::from_mins(1);

/// The maximum number of causes or changes that an entry shows.
pub const MAX_DETAILS: usize = 3;

/// The positions of the events that an entry already shows.
type ShownEvents = BTreeSet<usize>;

/// One thing that has happened.
pub enum HistoryEntry<'a> {
    /// The connection has had a public address.
    Address(AddressPeriod<'a>),
    /// Updates have failed, or DNS was wrong.
    Problem(HistoryProblem<'a>),
    /// The daemon was not running during this time.
    Gap(Range<Timestamp>),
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

/// The entries for these events, oldest first. `status` says which problems still last at `now`.
pub fn history_entries<'a>(
    events: &'a [HistoryEvent],
    status: &'a DaemonStatus,
    scope: EntryScope,
    now: Timestamp,
) -> Vec<HistoryEntry<'a>> {
    let mut shown = ShownEvents::new();
    let tasks = tasks::find_tasks(events, &mut shown);
    let periods = match scope {
        EntryScope::All => addresses::find_periods(events, status, &mut shown),
        EntryScope::Hostname => Vec::new(),
    };
    let problems = problems::list_problems(events, status, now, &mut shown);

    // Each entry has the position of its first event.
    let mut entries = Vec::new();
    entries.extend(tasks.into_iter().map(|one| (one.position, HistoryEntry::Task(one))));
    entries.extend(periods.into_iter().map(|one| (one.position, HistoryEntry::Address(one))));
    entries.extend(problems.into_iter().map(|one| (one.position, HistoryEntry::Problem(one))));

    entries.extend(list_gaps(events, now));

    let others = events.iter().enumerate();
    let others =
        others.filter(|(position, one)| !one.details.is_gap() && !shown.contains(position));
    entries.extend(group_similar(others.collect()));

    // Within one second, the entries keep the order of their events.
    entries.sort_by_key(|(position, entry)| (entry.start(), *position));
    entries.into_iter().map(|(_, entry)| entry).collect()
}

impl<'a> HistoryEntry<'a> {
    /// When it began.
    pub fn start(&self) -> Timestamp {
        match self {
            Self::Address(period) => period.start,
            Self::Problem(problem) => problem.time.start,
            Self::Gap(time) => time.start,
            Self::Task(task) => task.at,
            Self::Other(similar) => similar.first().at,
        }
    }

    /// The hostnames that it concerns.
    pub fn names(&self) -> BTreeSet<&'a str> {
        match self {
            Self::Address(period) => period.names(),
            Self::Problem(problem) => problem.names.clone(),
            Self::Gap(_) => BTreeSet::new(),
            Self::Task(task) => task.names(),
            Self::Other(similar) => {
                let records = similar.0.iter().flat_map(|event| event.records());
                records.map(|record| record.name.as_str()).collect()
            }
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

/// A clock that is briefly ahead looks like the end of a gap. When it is set back, the daemon
/// reports the same gap again with its real end, and the last event counts.
fn list_gaps(events: &[HistoryEvent], now: Timestamp) -> Vec<(usize, HistoryEntry<'_>)> {
    let mut gaps = BTreeMap::new();
    for (position, event) in events.iter().enumerate() {
        if let HistoryEventDetails::Gap { since } = event.details {
            gaps.insert(since, (position, event.at));
        }
    }

    gaps.retain(|since, (_, end)| end.since(*since) > GAP_TIME && *end <= now.plus(ONE_CHECK));
    let entry = |(since, (position, end))| (position, HistoryEntry::Gap(since..end));
    gaps.into_iter().map(entry).collect()
}

/// Combines the events of one check that have the same text.
fn group_similar(events: Vec<(usize, &HistoryEvent)>) -> Vec<(usize, HistoryEntry<'_>)> {
    let mut groups: Vec<(usize, SimilarEvents<'_>)> = Vec::new();
    let mut last_with_sentence: BTreeMap<String, (usize, BTreeSet<_>)> = BTreeMap::new();

    for (position, event) in events {
        let sentence = event.details.sentence(event.at);
        if let (Some((index, records)), Some(record)) =
            (last_with_sentence.get_mut(&sentence), &event.record)
            && let (_, similar) = &mut groups[*index]
            && event.at.distance(similar.first().at) <= ONE_CHECK
            && records.insert(record)
        {
            similar.0.push(event);
        } else {
            last_with_sentence.insert(sentence, (groups.len(), event.record.iter().collect()));
            groups.push((position, SimilarEvents(vec![event])));
        }
    }
    groups.into_iter().map(|(position, similar)| (position, HistoryEntry::Other(similar))).collect()
}
