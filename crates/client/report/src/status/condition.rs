//! What the status of a record means for the user. All reports use it, so that their headlines
//! agree with their details.

use crate::status::{RecordState, RecordStatus};

/// The condition of a record, the worst first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, strum::VariantArray)]
pub enum RecordCondition {
    /// The update failed, or the address is unknown.
    Failing,
    /// The provider has accepted the values and has had time to publish them, but visitors get
    /// others or none.
    WrongInDns,
    /// Visitors get the address, but the record differs from what the user asked for, for example
    /// in its TTL.
    Different,
    /// The address has disappeared, and the record keeps it.
    Outdated,
    /// The provider has not responded yet.
    AwaitsProvider,
    /// It was not checked yet.
    NotChecked,
    /// Another replica updates it.
    AwaitsWriter,
    /// The address has disappeared a short time ago. The record still contains it.
    AddressGone,
    /// The address has disappeared, and the record will be deleted.
    EndsSoon,
    /// The provider has the values, and some name servers do not have them yet.
    AwaitsDns,
    /// It has the current address and the configured options.
    UpToDate,
    /// The hostname of its app already works without it, for example as an alias.
    LeftAlone,
    /// The user has paused it.
    Paused,
    /// An earlier run with another configuration has updated it.
    NotConfigured,
    /// It needs no value, because this machine has no address for it.
    Skipped,
}

impl RecordCondition {
    pub(super) fn of(record: &RecordStatus) -> Self {
        let has_problem = !record.right && record.cause.is_some();
        match record.state {
            RecordState::LeftOver if has_problem => Self::Outdated,
            _ if has_problem => Self::Failing,
            _ if record.is_wrong_in_dns() => Self::WrongInDns,
            _ if record.warnings.iter().any(|warning| warning.differs) => Self::Different,
            _ if record.unanswered.is_some() => Self::AwaitsProvider,
            RecordState::New => Self::NotChecked,
            RecordState::Pending if !record.right => Self::AwaitsWriter,
            RecordState::LeftOver if !record.right => Self::Outdated,
            _ if !record.right => Self::Failing,
            RecordState::Absent if !record.has_values() => Self::Skipped,
            RecordState::Absent => Self::AddressGone,
            RecordState::Grace => Self::EndsSoon,
            RecordState::LeftAlone => Self::LeftAlone,
            RecordState::Paused => Self::Paused,
            RecordState::NotConfigured => Self::NotConfigured,
            _ if awaits_dns(record) => Self::AwaitsDns,
            RecordState::Unchanged
            | RecordState::Changed
            | RecordState::Pending
            | RecordState::LeftOver
            | RecordState::NotAgreed
            | RecordState::Refused
            | RecordState::Guarded
            | RecordState::Failed
            | RecordState::Unconfirmed
            | RecordState::Other(_) => Self::UpToDate,
        }
    }

    /// Whether the user should know about it. Outdated values that are kept are the user's choice,
    /// but lead nowhere.
    pub fn is_problem(self) -> bool {
        matches!(self, Self::Failing | Self::WrongInDns | Self::Different | Self::Outdated)
    }

    /// Whether monitoring reports it as a failure. Outdated values that are kept after an address
    /// has disappeared are the user's choice, like options that were changed at the provider.
    pub fn is_failure(self) -> bool {
        matches!(self, Self::Failing | Self::WrongInDns)
    }

    /// Whether the provider has what the user asked for, and nothing speaks against it.
    pub fn is_accepted(self) -> bool {
        matches!(self, Self::UpToDate | Self::AwaitsDns)
    }
}

fn awaits_dns(record: &RecordStatus) -> bool {
    // Between a change and the next check, only its confirmation has asked the name servers.
    let is_unconfirmed = record
        .confirmation
        .as_ref()
        .is_some_and(|confirmation| confirmation.has_failed() && confirmation.right == 0);
    record.in_dns.is_some() || (record.dns.is_none() && is_unconfirmed)
}
