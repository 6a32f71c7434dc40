//! Explains why a provider does not have the configured zone. Often, it is a subdomain of a zone.

use crate::Adapter;
use dynflare_core::fault::{Fault, FaultClass};
use dynflare_core::name::DomainName;
use dynflare_core::record::RrSetKey;

impl Adapter {
    /// The zone that contains a record if it is not the configured one, and the fault that says
    /// so. `None` if the account has no such zone.
    pub async fn explain_wrong_zone(
        &self,
        configured: &DomainName,
        key: &RrSetKey,
    ) -> Option<(DomainName, Fault)> {
        let found = match self {
            Self::Records(records) => records.find_zone(None, &key.name).await,
            Self::RrSets(rrsets) => rrsets.find_zone(None, &key.name).await,
            Self::Push(_) => return None,
        };
        let zone = found.ok()?.name;
        if zone == *configured {
            return None;
        }

        let cause = if configured.is_within(&zone) {
            format!("{configured} is not a zone, but a subdomain in the zone {zone}")
        } else {
            format!("{zone} is a zone of its own, and not a part of {configured}")
        };

        Some((zone, Fault::new(FaultClass::NoSuchZone, cause)))
    }
}
