//! The events that the scheduler handles and the actions that it returns.

use crate::Timestamp;
use crate::failure::suspension::waits::Wait;
use crate::fault::FaultClass;
use crate::pacing::MonotonicTime;
use crate::quorum::Opinion;
pub use crate::quorum::uplink::DetectionPath;
use crate::record::AccountRrSetKey;
use alloc::boxed::Box;
use alloc::collections::BTreeSet;
use alloc::string::String;
use alloc::vec::Vec;
use core::net::IpAddr;
use core::time::Duration;

/// The current time on both clocks.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct CurrentTime {
    /// The time since the daemon started. Never decreases.
    pub at: MonotonicTime,
    /// The time on the system clock. Can jump.
    pub wall: Timestamp,
}

/// What happened.
#[derive(Debug)]
pub enum DaemonEvent {
    /// The time returned by [`crate::scheduler::Scheduler::next_wake_up`] has come, or the loop
    /// woke up without a reason.
    Tick,
    /// A change was noticed that may require a round.
    Noticed(RoundTrigger),
    /// The address that a single source reported for this path between rounds. `None` if it did not
    /// answer.
    Sighted(DetectionPath, Option<IpAddr>),
    /// The round has finished.
    RoundEnded(RoundReport),
    /// Providers for which a round did not wait have answered, with the results for these records.
    /// This follows each [`AttemptOutcome::Unanswered`].
    Answered(Vec<(usize, AttemptOutcome)>),
    /// The configuration file has changed, or the user requested a reload.
    ConfigChanged,
    /// A task has replaced the files completely, and the user waits for the result. They are loaded
    /// at once, and the round after that does not count against the limit.
    ConfigSaved,
    /// The configuration was loaded: the new settings, or why they are invalid.
    Loaded(Result<Box<SchedulerSettings>, String>),
    /// The deletions for `on_stop` have finished.
    Withdrawn,
    /// The process was asked to stop.
    Stop,
}

/// Changes other than the passing of time. They only start a round, and are not used as facts.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RoundTrigger {
    /// Addresses, links or routes of this machine changed.
    Interfaces,
    /// The router reported its external address, or lost its state.
    Router(Option<IpAddr>),
    /// The machine resumed from sleep.
    Resumed,
    /// The system clock was set.
    ClockSet,
    /// This replica has become the writer, or another one has.
    WriterChanged,
    /// The user requested a check.
    Kick,
}

/// The settings of the scheduler, from the configuration.
#[derive(Debug)]
pub struct SchedulerSettings {
    /// The records, with their accounts and detection paths.
    pub records: Vec<ScheduledRecord>,
    /// The times at which things happen.
    pub timing: crate::scheduler::SchedulerTiming,
}

/// One record.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ScheduledRecord {
    /// Account, name and type.
    pub place: AccountRrSetKey,
    /// The detection paths whose addresses its values contain.
    pub lines: BTreeSet<DetectionPath>,
    /// Whether a single request sets all addresses of its name. The records of the name are then
    /// retried together.
    pub together: bool,
}

/// The results of a round.
#[derive(Clone, Debug, Default)]
pub struct RoundReport {
    /// Results by the index of the record in [`SchedulerSettings::records`], without records that
    /// the round did not process.
    pub endings: Vec<(usize, AttemptOutcome)>,
    /// The accepted results, without paths for which none was accepted.
    pub agreed: Vec<(DetectionPath, Opinion)>,
}

/// The result of a round for one record.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum AttemptOutcome {
    /// Its provider was read, and the record is up to date.
    Right,
    /// Its address has not changed, so its provider was not read.
    AsBefore,
    /// It was updated.
    Changed,
    /// The machine has no address of this family, which is no error.
    Absent,
    /// The machine has no address of this family, and the record still has the old value. This is
    /// no error, but it does not count as a recovery either.
    LeftOver,
    /// It needs an update, which another replica makes.
    LeftToWriter,
    /// No address was accepted.
    NotAgreed,
    /// The existing records do not allow a safe change. The user must act.
    Refused(WaitOutcome),
    /// A safety check refuses the change. Contains the waiting time if the change is permitted
    /// later.
    Guarded(Option<Duration>),
    /// Its provider is slow, and the round did not wait for it. [`DaemonEvent::Answered`] contains
    /// the result.
    Unanswered,
    /// The attempt failed or could not be confirmed.
    Failed(FaultClass, WaitOutcome),
}

/// What [`decide_wait`](crate::failure::suspension::waits::decide_wait) has decided about a record
/// that has failed in a round. The scheduler wakes up at the end of the wait.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum WaitOutcome {
    /// Its request has failed. Without a wait, the scheduler retries with growing delays.
    Failed(Option<Wait>),
    /// Nothing was sent, because of this wait.
    Held(Wait),
}

impl WaitOutcome {
    /// A failure after which any round may try again.
    pub const OUTAGE: Self = Self::Failed(None);

    /// Whether nothing was sent.
    pub fn is_held(self) -> bool {
        matches!(self, Self::Held(_))
    }
}

impl AttemptOutcome {
    /// Whether this process has nothing to do for the record.
    pub fn is_up_to_date(self) -> bool {
        matches!(
            self,
            Self::Right
                | Self::AsBefore
                | Self::Changed
                | Self::Absent
                | Self::LeftOver
                | Self::LeftToWriter
        )
    }
}

/// What the daemon must do.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum SchedulerAction {
    /// Start a round.
    Round {
        /// The records, by their index in [`SchedulerSettings::records`], in order.
        records: Vec<(usize, ReadPolicy)>,
        /// The reason.
        cause: RoundCause,
    },
    /// Stop detecting addresses in the current round. Writes that have begun are finished.
    StopAsking,
    /// Cancel the round immediately. It sends no report.
    DropRound,
    /// Ask a single source for the address of this path.
    Ask(DetectionPath),
    /// Load the configuration.
    Load,
    /// Delete the records created by Dynflare (`on_stop`).
    Withdraw,
    /// Send this notification.
    Tell(IncidentNotification),
    /// End the process.
    End,
}

/// Whether the provider of a record is read.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum ReadPolicy {
    /// Only if the address has changed since the record was last up to date.
    IfChanged,
    /// Always.
    Always,
}

/// Why a round starts.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum RoundCause {
    /// The daemon started.
    Start,
    /// The regular time has come.
    Schedule,
    /// A previous attempt failed.
    Retry,
    /// A round for some records detected a new address, which also affects others.
    Address,
    /// A single source reported another address between rounds.
    Sentinel,
    /// Addresses, links or routes of this machine changed.
    Interfaces,
    /// The router reported a change.
    Router,
    /// The machine resumed from sleep.
    Resumed,
    /// The system clock was set.
    ClockSet,
    /// The configuration changed.
    Reload,
    /// This replica has become the writer, or another one has.
    WriterChanged,
    /// The user requested a check.
    Kick,
}

impl RoundCause {
    /// The identifier of the reason.
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Start => "start",
            Self::Schedule => "schedule",
            Self::Retry => "retry",
            Self::Address => "address",
            Self::Sentinel => "sentinel",
            Self::Interfaces => "interfaces",
            Self::Router => "router",
            Self::Resumed => "resume",
            Self::ClockSet => "clock",
            Self::Reload => "reload",
            Self::WriterChanged => "lease",
            Self::Kick => "kick",
        }
    }
}

/// Notifications for the user, sent once per incident.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum IncidentNotification {
    /// A record has failed repeatedly.
    Failing {
        /// The index in [`SchedulerSettings::records`].
        record: usize,
        /// The number of successive failures.
        times: u32,
        /// The time of the first failure.
        since: Timestamp,
    },
    /// A record needs the attention of the user.
    Refused {
        /// The index in [`SchedulerSettings::records`].
        record: usize,
    },
    /// The record is up to date again.
    Recovered {
        /// The index in [`SchedulerSettings::records`].
        record: usize,
        /// The time of the first failure.
        since: Timestamp,
    },
    /// The configuration file is invalid.
    ConfigWrong(String),
    /// The configuration file is valid again.
    ConfigRight,
}
