//! The key under which facts about a zone are kept.

use crate::name::DomainName;
use alloc::string::String;

/// What the provider was asked: the zone of a name in an account.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub struct ZoneQuery {
    /// The account, as in the configuration.
    pub account: String,
    /// The name of a zone, or of a record in it.
    pub name: DomainName,
}
