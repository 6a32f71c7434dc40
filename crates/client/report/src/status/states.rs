//! The states in the status report.
//!
//! A command may read the report of an older or a newer daemon. Each enum therefore has a variant
//! `Other`, which keeps an unknown value as it came.

use crate::detection::DetectionReport;
use crate::event::RecordOutcome;
use dynflare_core::desired::record_policy::GraceState;
use dynflare_core::quorum::QuorumOutcome;
use dynflare_core::scheduler::lease::LeaseRole;
use serde::{Deserialize, Serialize};

/// The outcome of the last round for a record, or why there is none.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum RecordState {
    /// It was not checked yet.
    New,
    /// It has `paused=true`.
    Paused,
    /// An earlier run with another configuration has updated it.
    NotConfigured,
    /// It was already up to date.
    Unchanged,
    /// It was updated.
    Changed,
    /// It needs an update, which another replica makes.
    Pending,
    /// It was skipped, because the machine has no address for it.
    Absent,
    /// It keeps an address that the machine no longer has.
    LeftOver,
    /// It will be deleted, unless an address reappears.
    Grace,
    /// The hostname of its app already works without it.
    LeftAlone,
    /// There was no agreement on an address.
    NotAgreed,
    /// The existing records do not allow an update.
    Refused,
    /// A safety check prevents the update.
    Guarded,
    /// The update failed.
    Failed,
    /// It is unclear whether the update succeeded.
    Unconfirmed,
    /// A state from a daemon of another version. Empty if none is set.
    #[serde(untagged)]
    Other(String),
}

impl Default for RecordState {
    fn default() -> Self {
        Self::Other(String::new())
    }
}

impl From<&RecordOutcome> for RecordState {
    fn from(outcome: &RecordOutcome) -> Self {
        match outcome {
            RecordOutcome::Unchanged(_) => Self::Unchanged,
            RecordOutcome::Changed(..) => Self::Changed,
            RecordOutcome::Pending(..) => Self::Pending,
            RecordOutcome::Absent(_) | RecordOutcome::LeftOver(_, _, GraceState::NotYet) => {
                Self::Absent
            }
            RecordOutcome::LeftOver(..) => Self::LeftOver,
            RecordOutcome::LeftAlone(_) => Self::LeftAlone,
            RecordOutcome::Grace(..) => Self::Grace,
            RecordOutcome::NotAgreed(_) => Self::NotAgreed,
            RecordOutcome::Refused(_) => Self::Refused,
            RecordOutcome::Guarded(_) => Self::Guarded,
            RecordOutcome::Failed(..) => Self::Failed,
            RecordOutcome::Unconfirmed(_) => Self::Unconfirmed,
        }
    }
}

/// The outcome of the last detection of an address.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum AddressVerdict {
    /// The sources agree on an address.
    Agreed,
    /// The sources agree that there is no address.
    #[serde(rename = "none")]
    NoAddress,
    /// The answers differ, and none has enough votes.
    Split,
    /// The answers do not differ, but there are too few.
    #[serde(rename = "too few")]
    TooFew,
    /// No source answered.
    Unknown,
    /// The answers came through a VPN or a proxy.
    Detour,
    /// A verdict from a daemon of another version. Empty if none is set.
    #[serde(untagged)]
    Other(String),
}

impl Default for AddressVerdict {
    fn default() -> Self {
        Self::Other(String::new())
    }
}

impl From<&DetectionReport> for AddressVerdict {
    fn from(report: &DetectionReport) -> Self {
        if report.is_held() {
            return Self::Detour;
        }
        match report.verdict().outcome {
            QuorumOutcome::Agreed(_) if report.address().is_none() => Self::NoAddress,
            QuorumOutcome::Agreed(_) => Self::Agreed,
            QuorumOutcome::Split => Self::Split,
            QuorumOutcome::TooFew => Self::TooFew,
            QuorumOutcome::Unknown => Self::Unknown,
        }
    }
}

/// What a replica does.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum ReplicaRole {
    /// It writes the records.
    Writer,
    /// Another replica writes the records.
    Standby,
    /// It cannot use the lease.
    Unknown,
    /// A role from a daemon of another version. Empty until the replica has tried to use the lease.
    #[serde(untagged)]
    Other(String),
}

impl Default for ReplicaRole {
    fn default() -> Self {
        Self::Other(String::new())
    }
}

impl From<LeaseRole> for ReplicaRole {
    fn from(role: LeaseRole) -> Self {
        match role {
            LeaseRole::Writer => Self::Writer,
            LeaseRole::Standby => Self::Standby,
            LeaseRole::Unknown => Self::Unknown,
        }
    }
}
