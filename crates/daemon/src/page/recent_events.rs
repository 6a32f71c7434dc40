//! The recent events in memory, for the status page: read from the history once, then added as they happen.

use dynflare_report::history;
use dynflare_report::history_event::HistoryEvent;
use parking_lot::Mutex;
use std::collections::VecDeque;
use std::path::Path;

/// The maximum number of events. The page lists fewer of them, but its picture covers some years of a typical
/// connection.
const MAX_EVENTS: usize = 500;

/// The recent events, shared by the daemon and the page.
#[derive(Debug, Default)]
pub struct RecentEvents(Mutex<VecDeque<HistoryEvent>>);

impl RecentEvents {
    /// Adds an event without its votes.
    pub fn add(&self, event: &HistoryEvent) {
        let mut events = self.0.lock();
        events.push_back(HistoryEvent { ballots: Vec::new(), ..event.clone() });
        drop_oldest(&mut events);
    }

    /// Inserts the events of the history in `folder` before the newer ones. This reads files. A history that
    /// cannot be read is ignored, and `dynflare history` reports why.
    pub fn load_history(&self, folder: &Path) {
        let Ok(history) = history::read(folder) else { return };
        let mut events = self.0.lock();
        let recent = std::mem::take(&mut *events);
        let mut merged: VecDeque<HistoryEvent> =
            history.events.into_iter().map(|event| HistoryEvent { ballots: Vec::new(), ..event }).collect();
        // Newer events may already be in the files.
        drop_oldest(&mut merged);
        merged.extend(recent.into_iter().filter(|event| !merged.contains(event)).collect::<Vec<_>>());
        drop_oldest(&mut merged);
        *events = merged;
    }

    /// All events, oldest first.
    pub fn to_vec(&self) -> Vec<HistoryEvent> {
        self.0.lock().iter().cloned().collect()
    }
}

fn drop_oldest(events: &mut VecDeque<HistoryEvent>) {
    let excess = events.len().saturating_sub(MAX_EVENTS);
    events.drain(..excess);
}
