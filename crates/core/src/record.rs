//! Records and RRsets (RFC 9499 §5), as returned by providers and as configured by users.
//!
//! [`zone`] decides what the records of a zone answer for a hostname.

use crate::address::Family;
use crate::name::DomainName;
use alloc::string::String;
use alloc::vec::Vec;
use core::fmt;
use core::net::IpAddr;
use core::str::FromStr;

mod content;
pub mod notation;
pub mod zone;
pub use content::{are_contents_exclusive, comparison_form, presentation_form};
pub use content::{contains_content, without};

#[cfg(test)]
mod tests;

/// A record type that Dynflare can write.
///
/// The content of address records is the accepted address by default. Other types need a template.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[allow(missing_docs, reason = "the variants are the registered mnemonics")]
pub enum RecordType {
    A,
    Aaaa,
    Caa,
    Cname,
    Https,
    Mx,
    Srv,
    Svcb,
    Txt,
}

/// All types with their mnemonic and number in the IANA registry "DNS Resource Record TYPEs",
/// sorted by mnemonic.
const TYPES: &[(RecordType, &str, u16)] = &[
    (RecordType::A, "A", 1),
    (RecordType::Aaaa, "AAAA", 28),
    (RecordType::Caa, "CAA", 257),
    (RecordType::Cname, "CNAME", 5),
    (RecordType::Https, "HTTPS", 65),
    (RecordType::Mx, "MX", 15),
    (RecordType::Srv, "SRV", 33),
    (RecordType::Svcb, "SVCB", 64),
    (RecordType::Txt, "TXT", 16),
];

impl RecordType {
    /// All types, sorted by mnemonic.
    pub fn all() -> impl Iterator<Item = Self> {
        TYPES.iter().map(|row| row.0)
    }

    /// The mnemonic, such as `AAAA`.
    pub fn as_str(self) -> &'static str {
        self.row().1
    }

    /// The number of the type in messages.
    pub fn code(self) -> u16 {
        self.row().2
    }

    /// The address family, for A and AAAA.
    pub fn family(self) -> Option<Family> {
        match self {
            Self::A => Some(Family::V4),
            Self::Aaaa => Some(Family::V6),
            _ => None,
        }
    }

    /// Whether it is A or AAAA.
    pub fn is_address(self) -> bool {
        self.family().is_some()
    }

    fn row(self) -> &'static (Self, &'static str, u16) {
        TYPES.iter().find(|row| row.0 == self).expect("every variant has a row in TYPES")
    }
}

impl From<Family> for RecordType {
    fn from(family: Family) -> Self {
        match family {
            Family::V4 => Self::A,
            Family::V6 => Self::Aaaa,
        }
    }
}

impl fmt::Display for RecordType {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(self.as_str())
    }
}

/// The text is not a record type that Dynflare supports.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct UnknownRecordType;

impl FromStr for RecordType {
    type Err = UnknownRecordType;

    fn from_str(text: &str) -> Result<Self, UnknownRecordType> {
        TYPES
            .iter()
            .find(|row| row.1.eq_ignore_ascii_case(text))
            .map(|row| row.0)
            .ok_or(UnknownRecordType)
    }
}

/// A name and type. Each change applies to exactly one.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub struct RrSetKey {
    /// The owner name.
    pub name: DomainName,
    /// The type.
    #[cfg_attr(feature = "serde", serde(rename = "type"))]
    pub rtype: RecordType,
}

impl fmt::Display for RrSetKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} {}", self.name, self.rtype)
    }
}

/// The name and type of a record set in one account.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub struct AccountRrSetKey {
    /// The identifier of the account, as in the configuration.
    pub account: String,
    /// The name and type.
    #[cfg_attr(feature = "serde", serde(flatten))]
    pub key: RrSetKey,
}

impl AccountRrSetKey {
    /// The key of another type, with the same account and name.
    #[must_use]
    pub fn with_type(&self, rtype: RecordType) -> Self {
        Self { account: self.account.clone(), key: RrSetKey { name: self.key.name.clone(), rtype } }
    }
}

/// A record at a provider whose records have identifiers.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Record {
    /// The provider's identifier of the record.
    pub id: String,
    /// The name and type.
    pub key: RrSetKey,
    /// The data in presentation form. Addresses are in canonical form (RFC 5952).
    pub content: String,
    /// Its other attributes.
    pub attributes: RecordAttributes,
}

impl Record {
    /// A record without an identifier and attributes.
    pub fn plain(key: &RrSetKey, content: &str) -> Self {
        Self {
            id: String::new(),
            key: key.clone(),
            content: content.into(),
            attributes: RecordAttributes::default(),
        }
    }

    /// Its content, if that is an IP address.
    pub fn address(&self) -> Option<IpAddr> {
        self.content.parse().ok()
    }

    /// Whether it has the proxy turned on. [`zone::has_proxy`] judges a whole hostname.
    pub fn is_proxied(&self) -> bool {
        self.attributes.proxied == Some(true)
    }
}

/// The attributes of a record other than its content. `None` means not specified, so the current
/// value is kept.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub struct RecordAttributes {
    /// The TTL in seconds. At Cloudflare, 1 means automatic.
    #[cfg_attr(feature = "serde", serde(skip_serializing_if = "Option::is_none"))]
    pub ttl: Option<u32>,
    /// Whether Cloudflare's proxy answers for the record.
    #[cfg_attr(feature = "serde", serde(skip_serializing_if = "Option::is_none"))]
    pub proxied: Option<bool>,
    /// The comment, which contains the ownership mark.
    #[cfg_attr(feature = "serde", serde(skip_serializing_if = "Option::is_none"))]
    pub comment: Option<String>,
    /// Tags in the provider's form, sorted.
    #[cfg_attr(feature = "serde", serde(skip_serializing_if = "Option::is_none"))]
    pub tags: Option<Vec<String>>,
}

impl RecordAttributes {
    /// The attributes of `self`, the desired ones, that differ from `current`. Unspecified
    /// attributes never differ. The TTL is ignored for proxied records, whose TTL the proxy
    /// determines, and for providers that do not return it.
    #[must_use]
    pub fn drift_from(&self, current: &Self) -> Self {
        let proxied = current.proxied.unwrap_or(false);
        let will_be_proxied = self.proxied.unwrap_or(proxied);
        let ttl = self
            .ttl
            .filter(|ttl| !will_be_proxied && current.ttl.is_some_and(|current| current != *ttl));
        let comment = current.comment.as_deref().unwrap_or_default();
        let tags = current.tags.as_deref().unwrap_or_default();
        Self {
            ttl,
            proxied: self.proxied.filter(|expected| *expected != proxied),
            comment: self.comment.clone().filter(|desired| desired != comment),
            tags: self.tags.clone().filter(|desired| !same_tags(desired, tags)),
        }
    }

    /// Whether no attribute is specified.
    pub fn is_empty(&self) -> bool {
        *self == Self::default()
    }
}

fn same_tags(some: &[String], others: &[String]) -> bool {
    some.len() == others.len() && some.iter().all(|tag| others.contains(tag))
}

/// An RRset: the values of one name and type, with a common TTL (RFC 2181 §5.2).
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RrSet {
    /// The name and type.
    pub key: RrSetKey,
    /// The TTL in seconds. For an empty set, the TTL that the provider requires for a new one, if
    /// any.
    pub ttl: Option<u32>,
    /// The data in presentation form, sorted and without duplicates. Addresses are as in RFC 5952.
    pub values: Vec<String>,
}

impl RrSet {
    /// Whether the set contains all of these values, regardless of their notation.
    pub fn contains_all(&self, values: &[String]) -> bool {
        values.iter().all(|value| contains_content(self.key.rtype, &self.values, value))
    }
}
