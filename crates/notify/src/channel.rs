//! The jobs for notification targets, and the trait that all channels implement.

use super::http::HttpChannel;
use super::kinds::ChannelTransport;
use super::message::NotificationMessage;
use super::program::ProgramChannel;
use super::settings::NotificationSettings;
use dynflare_core::fault::Fault;
use dynflare_net::BoxFuture;
use dynflare_net::Network;
use dynflare_report::history_event::RecordIdentity;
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

    /// Opens a new channel to the same target with other network settings. It knows what this one has sent.
    fn reopen(&self, settings: &NotificationSettings, network: &Network) -> Box<dyn NotificationChannel> {
        open(settings, network)
    }
}

/// Opens the channel to a target.
pub(super) fn open(settings: &NotificationSettings, network: &Network) -> Box<dyn NotificationChannel> {
    match &settings.kind.transport {
        ChannelTransport::Http(row) => Box::new(HttpChannel::new(row, settings, network)),
        ChannelTransport::Program => Box::new(ProgramChannel::new(settings)),
        ChannelTransport::Mail => Box::new(super::mail::MailChannel::new(settings, network)),
        ChannelTransport::Mqtt => Box::new(super::mqtt::MqttChannel::new(settings, network)),
    }
}
