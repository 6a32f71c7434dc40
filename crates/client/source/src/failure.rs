//! The error of a question to a source.

use dynflare_core::fault::{Fault, FaultClass};
use dynflare_net::{NetError, RequestEffect};

/// Why a source has no answer.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SourceError {
    /// What went wrong.
    pub fault: Fault,
    /// Whether the cause is this machine: it has no route for the family.
    pub no_route: bool,
}

impl SourceError {
    /// A failure because this machine has no route for the family.
    pub(crate) fn unroutable(fault: Fault) -> Self {
        Self { fault, no_route: true }
    }
}

impl From<Fault> for SourceError {
    fn from(fault: Fault) -> Self {
        Self { fault, no_route: false }
    }
}

impl From<NetError> for SourceError {
    fn from(error: NetError) -> Self {
        Self {
            no_route: error.unroutable_family().is_some(),
            fault: error.into_fault(RequestEffect::Read),
        }
    }
}

/// The fault for an answer that a working source would not give.
pub(crate) fn unexpected(description: impl Into<String>) -> Fault {
    Fault::unexpected(description)
}

/// The fault of a source that cannot answer now.
pub(crate) fn unavailable(description: impl Into<String>) -> Fault {
    Fault::new(FaultClass::Unavailable, description)
}
