//! The events of the server, for the log.

use std::sync::Arc;

/// An event. The text is a sentence without the final period.
#[derive(Debug)]
pub enum ServerEvent {
    /// A problem that the user should know about.
    Problem(String),
    /// Something that happens in normal operation, such as a new certificate.
    Progress(String),
}

/// Receives the events.
pub type ServerEventSink = Arc<dyn Fn(ServerEvent) + Send + Sync>;
