//! Addresses from the configuration. A family that is not configured has no address.

use super::{Engine, SourceError, SourceQuestion};
use dynflare_core::address::Family;
use dynflare_core::quorum::Opinion;
use dynflare_net::BoxFuture;
use std::fmt;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr};

/// The configured addresses.
#[derive(Clone, Copy, Debug)]
pub(super) struct StaticEngine {
    pub(super) v4: Option<Ipv4Addr>,
    pub(super) v6: Option<Ipv6Addr>,
}

impl fmt::Display for StaticEngine {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match (self.v4, self.v6) {
            (Some(v4), Some(v6)) => write!(f, "{v4},{v6}"),
            (Some(v4), None) => write!(f, "{v4}"),
            (None, Some(v6)) => write!(f, "{v6}"),
            (None, None) => Ok(()),
        }
    }
}

impl Engine for StaticEngine {
    fn kind(&self) -> &'static str {
        "static"
    }

    fn is_remote(&self) -> bool {
        false
    }

    fn ask<'a>(&'a self, question: SourceQuestion<'a>) -> BoxFuture<'a, Result<Opinion, SourceError>> {
        let address = match question.family {
            Family::V4 => self.v4.map(IpAddr::V4),
            Family::V6 => self.v6.map(IpAddr::V6),
        };
        Box::pin(async move { Ok(address.map_or(Opinion::NoAddress, Opinion::Address)) })
    }
}
