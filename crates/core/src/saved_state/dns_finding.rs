//! What the public name servers show about a record. [`dns_rule`](crate::decision::dns_rule) decides what
//! follows from it.

use crate::Timestamp;
use crate::record::RrSet;
use alloc::string::String;
use alloc::vec::Vec;

/// The answers of the public name servers for one record. An answer without values means that the
/// record is missing.
pub type DnsAnswers = Result<Vec<RrSet>, DnsObstacle>;

/// Why DNS cannot tell what visitors get.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
#[cfg_attr(
    feature = "serde",
    derive(serde::Serialize, serde::Deserialize),
    serde(rename_all = "kebab-case")
)]
pub enum DnsObstacle {
    /// The user has turned off the queries.
    NotAsked,
    /// The provider's proxy answers for the name.
    Proxy,
    /// The name is an alias.
    Alias,
    /// Public DNS need not show this record, such as a group of names, a record in a private zone,
    /// or one of several routing lines.
    NotPublic,
    /// The local network has answered in place of the name servers.
    LocalAnswer,
    /// The resolver has not named any servers.
    NoServers,
    /// No name server has answered for the zone.
    #[cfg_attr(feature = "serde", serde(other))]
    Silence,
}

/// What DNS shows about a record.
#[derive(Clone, Debug, PartialEq, Eq)]
#[cfg_attr(
    feature = "serde",
    derive(serde::Serialize, serde::Deserialize),
    serde(tag = "result", rename_all = "kebab-case")
)]
pub enum DnsFinding {
    /// All servers that have answered return its values.
    Agrees,
    /// A server returns something else, but that proves no error. If it is overdue,
    /// `DnsState::warning` says why.
    Publishing {
        /// What that server returns.
        values: Vec<String>,
    },
    /// No server returns the values of a proven record, although the provider has had time to
    /// publish them.
    Differs(DnsDifference),
    /// DNS cannot tell.
    Unknown {
        /// Why not.
        reason: DnsObstacle,
    },
}

/// What visitors get instead of the values of a record.
#[derive(Clone, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub struct DnsDifference {
    /// The values in DNS. Empty if the record is missing.
    pub values: Vec<String>,
    /// When this was first seen.
    pub since: Timestamp,
    /// Whether Dynflare sends the update again, because the provider does not return records.
    pub is_sent_again: bool,
}

impl DnsFinding {
    /// The difference, if visitors get a wrong value or none.
    pub fn difference(&self) -> Option<&DnsDifference> {
        if let Self::Differs(difference) = self { Some(difference) } else { None }
    }

    /// What a server returns instead of the record's values.
    pub fn other_values(&self) -> Option<&[String]> {
        match self {
            Self::Publishing { values } | Self::Differs(DnsDifference { values, .. }) => {
                Some(values)
            }
            Self::Agrees | Self::Unknown { .. } => None,
        }
    }
}

impl From<DnsObstacle> for DnsFinding {
    fn from(reason: DnsObstacle) -> Self {
        Self::Unknown { reason }
    }
}
