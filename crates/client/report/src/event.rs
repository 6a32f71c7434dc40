//! The events that can be logged. They contain data, and the renderers create the text.

use crate::history_event::HistoryEvent;
pub use dynflare_engine::event::*;

/// An event for the output.
#[derive(Debug, strum::EnumIs)]
pub enum LogEvent {
    /// A problem that does not concern a record, such as an unwritable state file.
    Notice(String),
    /// Normal progress of the program, such as its start and end.
    Lifecycle(String),
    /// The outcome of a record.
    Record(Box<RecordEvent>),
    /// The outcome of a record with a problem that was already reported, possibly in other words.
    RepeatedProblem(Box<RecordEvent>),
    /// The start or end of an incident.
    Incident(Box<HistoryEvent>),
}

impl LogEvent {
    /// The outcome of a record, whether it is repeated or not.
    pub fn record(&self) -> Option<&RecordEvent> {
        if let Self::Record(record) | Self::RepeatedProblem(record) = self {
            Some(record)
        } else {
            None
        }
    }
}
