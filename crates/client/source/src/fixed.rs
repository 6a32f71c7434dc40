//! Addresses from the configuration. A family that is not configured has no address.

use crate::{Engine, SourceError, SourceQuestion};
use async_trait::async_trait;
use dynflare_core::address::Family;
use dynflare_core::quorum::Opinion;
use std::net::IpAddr;

/// The configured addresses, at most one of each family.
#[derive(Debug)]
pub(super) struct StaticEngine {
    pub(super) addresses: Vec<IpAddr>,
}

#[async_trait]
impl Engine for StaticEngine {
    fn kind(&self) -> &'static str {
        "static"
    }

    fn is_remote(&self) -> bool {
        false
    }

    fn fixed_addresses(&self) -> &[IpAddr] {
        &self.addresses
    }

    async fn ask(&self, question: SourceQuestion<'_>) -> Result<Opinion, SourceError> {
        let address =
            self.addresses.iter().copied().find(|address| Family::of(*address) == question.family);
        Ok(address.map_or(Opinion::NoAddress, Opinion::Address))
    }
}
