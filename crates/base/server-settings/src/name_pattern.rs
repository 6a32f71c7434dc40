//! Which names a permission includes.

use dynflare_core::address::{HostId, HostIdError};
use dynflare_core::name::DomainName;
use std::str::FromStr;

/// The names that an account or a key may change.
#[derive(Clone, Debug, PartialEq, Eq, derive_more::Display)]
pub enum NamePattern {
    /// Only this name.
    Exact(DomainName),
    /// Every name below this one, including the wildcard. Written as `*.NAME`.
    #[display("*.{_0}")]
    Subdomains(DomainName),
    /// Only this name, which belongs to a device behind a router. Its IPv6 address consists of the
    /// prefix that the router reports and this host ID. Written as `NAME?host_id=ID`.
    #[display("{_0}?host_id={_1}")]
    Device(DomainName, HostId),
}

impl NamePattern {
    /// Whether the pattern includes a name.
    pub fn matches(&self, name: &DomainName) -> bool {
        match self {
            Self::Exact(base) | Self::Device(base, _) => base == name,
            Self::Subdomains(base) => base != name && name.is_within(base),
        }
    }

    /// The name that must be in a served zone.
    pub fn base(&self) -> &DomainName {
        match self {
            Self::Exact(name) | Self::Subdomains(name) | Self::Device(name, _) => name,
        }
    }
}

impl FromStr for NamePattern {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let parse = |name| DomainName::parse(name).map_err(|error| error.to_string());
        if let Some((name, host_id)) = text.split_once("?host_id=") {
            let host_id = host_id.parse().map_err(|error: HostIdError| error.to_string())?;
            return Ok(Self::Device(parse(name)?, host_id));
        }
        match text.strip_prefix("*.") {
            Some(parent) => parse(parent).map(Self::Subdomains),
            None => parse(text).map(Self::Exact),
        }
    }
}
