//! The planned changes in the form that the provider's API requires.

use crate::plan::{PushReason, PushStep, RecordChange, RrSetReplacement};
use alloc::vec::Vec;

/// The changes for one name and type, depending on the kind of provider API.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Steps {
    /// Changes of individual records.
    Records(Vec<RecordChange>),
    /// A replacement of the whole record set.
    RrSet(RrSetReplacement),
    /// An update at a provider that does not return records.
    Push(PushStep),
}

impl Steps {
    /// The changes of individual records. Empty for the other kinds.
    pub fn changes(&self) -> &[RecordChange] {
        if let Self::Records(changes) = self { changes } else { &[] }
    }

    /// The replacement of a record set, if it is one.
    pub fn replace(&self) -> Option<&RrSetReplacement> {
        if let Self::RrSet(step) = self { Some(step) } else { None }
    }

    /// Whether the previous values are known.
    pub fn knows_previous(&self) -> bool {
        !matches!(self, Self::Push(PushStep { reason: PushReason::First, .. }))
    }

    /// Whether unchanged values are written again, so that they do not expire.
    pub fn is_refresh(&self) -> bool {
        match self {
            Self::Records(_) => false,
            Self::RrSet(step) => step.is_refresh(),
            Self::Push(step) => step.is_refresh(),
        }
    }
}
