//! The jobs for notification targets, and the trait that all channels implement.

use super::message::NotificationMessage;
use dynflare_core::fault::Fault;
use dynflare_net::BoxFuture;
use dynflare_report::history_event::RecordIdentity;
use std::fmt;
use std::sync::Arc;

/// The result of a round.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum RoundHealth {
    /// All records are up to date.
    Healthy,
    /// Something failed. Contains the cause in one line.
    Failed(String),
}

/// The state of one record.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RecordHealth {
    /// The record.
    pub record: RecordIdentity,
    /// Its values, or `None` if they are unknown.
    pub values: Option<Vec<String>>,
    /// Whether it has a problem.
    pub health: RecordHealthState,
}

/// Whether a record has a problem.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RecordHealthState {
    /// It has none.
    Healthy,
    /// It fails, or the user has to act.
    Failing,
}

/// A ping to a service that monitors whether rounds take place.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Ping {
    /// A round has begun.
    Started,
    /// A round was successful.
    Succeeded,
    /// A round has failed. Contains the cause.
    Failed(String),
    /// A test, independent of rounds.
    Test,
}

/// The name of the ping at the start of a round.
pub const START_PING_TITLE: &str = "the ping at the start of a check";

/// A job in the queue of a target.
#[derive(Clone, Debug)]
pub(super) enum NotificationJob {
    /// A message.
    Message(Arc<NotificationMessage>),
    /// A ping.
    Ping(Ping),
    /// The state of all records.
    RecordStates(Arc<[RecordHealth]>),
}

impl NotificationJob {
    /// Whether this job makes an older one obsolete.
    pub(super) fn supersedes(&self, older: &Self) -> bool {
        match (self, older) {
            // The start of a round does not replace the result of the previous round.
            (Self::Ping(Ping::Started), Self::Ping(_)) => matches!(older, Self::Ping(Ping::Started)),
            (Self::Ping(_), Self::Ping(_)) | (Self::RecordStates(_), Self::RecordStates(_)) => true,
            (Self::Message(_) | Self::Ping(_) | Self::RecordStates(_), _) => false,
        }
    }

    /// The name of the job in reports.
    pub(super) fn title(&self) -> &str {
        match self {
            Self::Message(message) => &message.title,
            Self::Ping(Ping::Started) => START_PING_TITLE,
            Self::Ping(Ping::Succeeded | Ping::Failed(_)) => "the ping at the end of a check",
            Self::Ping(Ping::Test) => "a test",
            Self::RecordStates(_) => "the state of the records",
        }
    }
}

/// The effect of sending a job again that may have arrived.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum NotificationResendEffect {
    /// The same as sending it once.
    None,
    /// A duplicate message.
    Duplicate,
}

/// Delivers jobs to a target.
pub(super) trait NotificationChannel: Send + Sync {
    /// Sends the job once, with its own timeout.
    fn send<'a>(&'a self, job: &'a NotificationJob) -> BoxFuture<'a, Result<(), Fault>>;

    /// The effect of sending the job twice.
    fn resend_effect(&self, job: &NotificationJob) -> NotificationResendEffect;

    /// Keeps an open connection alive between jobs. Never ends.
    fn keep_alive(&self) -> BoxFuture<'_, ()> {
        Box::pin(std::future::pending())
    }

    /// Ends an open connection because the work is done. Without this, the target learns that Dynflare has stopped.
    fn finish(&self) {}
}

impl fmt::Debug for dyn NotificationChannel {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("NotificationChannel")
    }
}
