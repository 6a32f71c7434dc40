//! Some providers accept a record that has no effect, or that even stops their name server. Their
//! adapters recognize that in the listing, so that such a record is reported instead of written.

use dynflare_core::fault::Fault;
use dynflare_core::name::DomainName;

/// What prevents a record from getting values. Its values can always be read and deleted.
#[derive(Clone, Debug)]
pub enum RecordRestriction {
    /// The wildcard with this name answers for the hostname, and allows no exception.
    BelowWildcard(DomainName, Fault),
    /// Another entry or a setting at the provider is in the way.
    Conflict(Fault),
    /// The record is a new wildcard. It can be created, but no hostname below it can afterwards.
    ExcludesHostnames,
}

impl RecordRestriction {
    /// Why the record cannot get values now. `None` if it can.
    pub fn into_fault(self) -> Option<Fault> {
        match self {
            Self::BelowWildcard(_, fault) | Self::Conflict(fault) => Some(fault),
            Self::ExcludesHostnames => None,
        }
    }
}

/// Whether `wildcard` is a wildcard, and `name` is another name at any depth below its domain.
pub fn is_below_wildcard(name: &DomainName, wildcard: &DomainName) -> bool {
    wildcard.is_wildcard()
        && name != wildcard
        && wildcard.parent().is_some_and(|domain| name.relative_to(&domain).is_some())
}
