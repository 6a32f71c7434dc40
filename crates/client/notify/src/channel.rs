//! The jobs for notification targets, and the trait that all channels implement.

use crate::message::NotificationMessage;
use async_trait::async_trait;
use dynflare_core::fault::{Fault, FaultClass};
use dynflare_messages::record::RecordIdentity;
use std::sync::Arc;
use std::time::Duration;

/// The state of one record.
#[derive(Clone, Debug)]
pub struct RecordHealth {
    /// The record.
    pub record: RecordIdentity,
    /// Its values, or `None` if they are unknown.
    pub values: Option<Vec<String>>,
    /// Whether it fails, or the user has to act.
    pub has_problem: bool,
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

/// What a job sends.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum NotificationJobKind {
    /// A message.
    Message,
    /// The ping at the start of a round.
    StartPing,
    /// The ping at the end of a round, or a test.
    OtherPing,
    /// The state of all records.
    RecordStates,
}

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
            (Self::Ping(Ping::Started), Self::Ping(older)) => *older == Ping::Started,
            (Self::Ping(_), Self::Ping(_)) | (Self::RecordStates(_), Self::RecordStates(_)) => true,
            (Self::Message(_) | Self::Ping(_) | Self::RecordStates(_), _) => false,
        }
    }

    pub(super) fn message(&self) -> Option<&NotificationMessage> {
        if let Self::Message(message) = self { Some(message) } else { None }
    }

    pub(super) fn kind(&self) -> NotificationJobKind {
        match self {
            Self::Message(_) => NotificationJobKind::Message,
            Self::Ping(Ping::Started) => NotificationJobKind::StartPing,
            Self::Ping(Ping::Succeeded | Ping::Failed(_) | Ping::Test) => {
                NotificationJobKind::OtherPing
            }
            Self::RecordStates(_) => NotificationJobKind::RecordStates,
        }
    }

    /// The name by which tests recognize the job.
    #[cfg(test)]
    pub(super) fn title(&self) -> &str {
        match self {
            Self::Message(message) => &message.title,
            Self::Ping(Ping::Started) => "the ping at the start of an update check",
            Self::Ping(Ping::Succeeded | Ping::Failed(_)) => {
                "the ping at the end of an update check"
            }
            Self::Ping(Ping::Test) => "a test",
            Self::RecordStates(_) => "the state of the records",
        }
    }
}

/// Delivers jobs to a target.
#[async_trait]
pub(super) trait NotificationChannel: Send + Sync {
    /// Sends the job once, with its own timeout.
    async fn send(&self, job: &NotificationJob) -> Result<(), Fault>;

    /// Whether sending the job twice has the same effect as sending it once.
    fn is_idempotent(&self, _job: &NotificationJob) -> bool {
        false
    }

    /// Whether the target may have the job despite this failure.
    fn may_have_arrived(&self, fault: &Fault) -> bool {
        fault.class == FaultClass::Unconfirmed
    }

    /// Counts a job that is about to be sent. The error is how long the limits of the service make
    /// it wait.
    fn admit(&self, _job: &NotificationJob) -> Result<(), Duration> {
        Ok(())
    }

    /// Keeps an open connection alive between jobs. Never ends.
    async fn keep_alive(&self) {
        std::future::pending::<()>().await;
    }

    /// Ends an open connection because the work is done. Without this, the target learns that
    /// Dynflare has stopped.
    fn finish(&self) {}
}
