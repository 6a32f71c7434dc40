//! What the public name servers show about a record. [`dns_rule`](crate::dns_rule) decides what
//! follows from it.

use crate::record::RrSet;
use alloc::string::String;
use alloc::vec::Vec;
use core::net::IpAddr;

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
    /// When this was first seen, in seconds since 1970-01-01 UTC.
    pub since: u64,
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

/// Whether there are values, and all of them are addresses that only work in a local network.
pub fn has_only_local_addresses(values: &[String]) -> bool {
    !values.is_empty() && values.iter().all(|value| value.parse().is_ok_and(is_local_address))
}

/// Whether an address only works on this machine, in a private network, or in a VPN such as
/// Tailscale.
pub fn is_local_address(address: IpAddr) -> bool {
    let is_private = match address {
        // Also the blocks of RFC 6598, and of RFC 2544, from which transparent proxies invent
        // addresses.
        IpAddr::V4(address) => {
            address.is_private()
                || address.is_link_local()
                || matches!(address.octets(), [100, 64..=127, ..] | [198, 18 | 19, ..])
        }
        IpAddr::V6(address) => address.is_unique_local() || address.is_unicast_link_local(),
    };
    is_private || address.is_loopback() || address.is_unspecified()
}
