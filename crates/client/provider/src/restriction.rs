//! Some providers accept a record that has no effect, or that even stops their name server. Their
//! adapters recognize that in the listing, so that such a record is reported instead of written.

use dynflare_core::fault::Fault;
use dynflare_core::name::DomainName;
use dynflare_core::plan::RrSetReplacement;

/// What prevents certain changes of a record. Its values can always be read.
#[derive(Clone, Debug)]
pub enum RecordRestriction {
    /// The wildcard with this name answers for the hostname, and allows no exception.
    BelowWildcard(DomainName, Fault),
    /// Another entry or a setting at the provider is in the way.
    Conflict(Fault),
    /// The record is a new wildcard. It can be created, but no hostname below it can afterwards.
    ExcludesHostnames,
    /// Other records depend on this one. It can get new values, but cannot be deleted.
    Required(Fault),
}

impl RecordRestriction {
    /// Why the record cannot get values now. `None` if it can.
    pub fn into_fault(self) -> Option<Fault> {
        match self {
            Self::BelowWildcard(_, fault) | Self::Conflict(fault) => Some(fault),
            Self::ExcludesHostnames | Self::Required(_) => None,
        }
    }

    /// Why this write must not be sent. `None` if it may.
    pub(crate) fn into_fault_for(self, step: &RrSetReplacement) -> Option<Fault> {
        let adds_value = step.values.iter().any(|value| !step.expect.values.contains(value));
        match self {
            Self::Required(fault) if step.values.is_empty() => Some(fault),
            _ if adds_value => self.into_fault(),
            _ => None,
        }
    }
}

/// Whether `wildcard` is a wildcard, and `name` is another name at any depth below its domain.
pub fn is_below_wildcard(name: &DomainName, wildcard: &DomainName) -> bool {
    wildcard.is_wildcard()
        && name != wildcard
        && wildcard.parent().is_some_and(|domain| name.relative_to(&domain).is_some())
}
