//! The recent events for the pages.
//!
//! They come from the history, because tasks and other processes write there, too. As long as it
//! cannot be written, the events of the daemon are kept in memory.

use crate::page::timeline::MONTH;
use dynflare_net::files::file_versions::file_version;
use dynflare_report::history;
use dynflare_report::history_event::HistoryEvent;
use parking_lot::{MappedMutexGuard, Mutex, MutexGuard};
use std::collections::VecDeque;
use std::path::{Path, PathBuf};

/// The number of events that are kept however old they are. It covers a year of daily changes for
/// two records.
const USUAL_EVENTS: usize = 1_000;

/// The maximum number of events. It covers the timeline's month of daily changes for 300 records.
const MAX_EVENTS: usize = 10_000;

/// The recent events, shared by the daemon and the pages.
#[derive(Debug, Default)]
pub struct RecentEvents {
    /// The directory of the history.
    folder: Option<PathBuf>,
    /// The events of the daemon since the last view. They have their own lock, so that the daemon
    /// never waits for a page.
    added: Mutex<VecDeque<HistoryEvent>>,
    shown: Mutex<ShownEvents>,
}

#[derive(Debug, Default)]
struct ShownEvents {
    /// The version of the history's current file that was read last.
    version: Option<String>,
    events: VecDeque<HistoryEvent>,
}

impl RecentEvents {
    /// The events of the history in this directory. It is only read when a page needs them.
    pub fn new(folder: Option<PathBuf>) -> Self {
        Self { folder, ..Self::default() }
    }

    /// Adds an event without its votes.
    pub fn add(&self, event: &HistoryEvent) {
        push(&mut self.added.lock(), event);
    }

    /// All events, oldest first. They are lent, because a copy would double their memory. This
    /// can read files. A history that cannot be read is ignored; `dynflare history` reports why.
    pub fn read(&self) -> MappedMutexGuard<'_, [HistoryEvent]> {
        let mut shown = self.shown.lock();
        let is_reloaded = self.folder.as_deref().is_some_and(|folder| shown.reload(folder));

        let added = std::mem::take(&mut *self.added.lock());
        if !is_reloaded {
            for event in &added {
                push(&mut shown.events, event);
            }
        }
        MutexGuard::map(shown, |shown| shown.events.make_contiguous())
    }
}

impl ShownEvents {
    /// Reads the history if it has changed, and returns whether that has happened.
    fn reload(&mut self, folder: &Path) -> bool {
        let version = file_version(&folder.join(history::FILE_NAME));
        if version == self.version {
            return false;
        }

        // The old events go first, so that there are never two lists in memory.
        let mut is_first = true;
        let result = history::read_each(folder, |event| {
            if std::mem::take(&mut is_first) {
                self.events.clear();
            }
            push(&mut self.events, &event);
        });
        if result.is_ok() && is_first {
            self.events.clear();
        }

        if result.is_ok() {
            self.version = version;
        }
        result.is_ok()
    }
}

/// Appends an event without its votes, and drops the oldest ones if there are too many.
fn push(events: &mut VecDeque<HistoryEvent>, event: &HistoryEvent) {
    let is_old = |oldest: &HistoryEvent| event.at.since(oldest.at) > MONTH;
    while events.len() >= MAX_EVENTS
        || (events.len() >= USUAL_EVENTS && events.front().is_some_and(is_old))
    {
        events.pop_front();
    }
    events.push_back(event.without_ballots());
}
