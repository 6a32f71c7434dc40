//! Finds the records that a task has removed, and that no later run has used again.

use crate::history_event::{HistoryEvent, HistoryEventDetails};
use dynflare_messages::record::RecordIdentity;
use std::collections::BTreeSet;

/// These records, according to the events so far. The user knows that they are no longer updated.
#[derive(Default)]
pub struct TaskRemovals(BTreeSet<RecordIdentity>);

impl TaskRemovals {
    /// Notes the next event.
    pub fn note(&mut self, event: &HistoryEvent) {
        if let HistoryEventDetails::Task { records, removed, .. } = &event.details {
            self.0.extend(removed.iter().cloned());
            for record in records {
                self.0.remove(record);
            }
        }
        if let Some(record) = event.record.as_ref().filter(|_| !event.details.is_ended()) {
            self.0.remove(record);
        }
    }

    /// Whether this is one of them.
    pub fn contains(&self, record: &RecordIdentity) -> bool {
        self.0.contains(record)
    }
}
