//! Estimates how many requests the records of an account need, for the comparison with its quota.
//!
//! The numbers come from the requests that the provider's row creates. Nothing is sent, so the
//! estimate assumes that each list has one page, and guesses the zones that are not configured.

use crate::rest::adapter::MAX_BULK;
use crate::rest::lists::ZoneSearch;
use crate::rest::records::{ApiRecord, NewRecord, RecordQuery};
use crate::rest::row::{ApiWrites, RestProvider};
use crate::rest::shared_responses::ListingScope;
use crate::zone_guess::guess_zone;
use crate::{ProviderAccount, ProviderZone};
use dynflare_core::name::DomainName;
use dynflare_core::record::RrSetKey;
use itertools::Itertools;

/// The requests for the records of one account.
#[derive(Clone, Copy, Debug, Default)]
pub struct RequestEstimate {
    /// To find their zones, which each process does once.
    pub zone_lookups: usize,
    /// To read all records.
    pub reads: usize,
    /// To give all address records a new value after they have been read.
    pub address_change: usize,
}

impl RestProvider {
    /// The estimate for these records, each with its zone unless that is `auto`.
    pub fn estimate_requests<'r>(
        &self,
        records: impl IntoIterator<Item = (Option<&'r DomainName>, &'r RrSetKey)>,
    ) -> RequestEstimate {
        let mut estimate = RequestEstimate::default();
        let by_configured_zone = records.into_iter().into_group_map();
        let has_listed_zones = by_configured_zone.contains_key(&None);

        for (configured, keys) in by_configured_zone {
            if let Some(list) = self.zones
                && (configured.is_none() || !matches!(list.search, ZoneSearch::ByName))
            {
                estimate.zone_lookups += 1;
            }

            let zone_of = |key: &RrSetKey| configured.cloned().unwrap_or_else(|| likely_zone(key));
            for (zone, keys) in keys.into_iter().cloned().into_group_map_by(zone_of) {
                let scope = ListingScope::of(&keys).in_run(has_listed_zones);
                self.add_zone_requests(&mut estimate, &ProviderZone::named(&zone), &keys, scope);
            }
        }
        estimate
    }

    fn add_zone_requests(
        &self,
        estimate: &mut RequestEstimate,
        zone: &ProviderZone,
        keys: &[RrSetKey],
        scope: ListingScope,
    ) {
        let account = &ProviderAccount { provider: self.info, base: None, fields: [].into() };
        let query = |key| RecordQuery { account, zone, key, page: None, listing: Some(scope) };

        let reads = keys.iter().map(|key| (self.list_records)(&query(key)));
        estimate.reads += reads.map(|read| (read.target(), read.payload())).unique().count();

        // IPv4 and IPv6 are written separately, each as soon as its address is known.
        let addresses = keys.iter().filter(|key| key.rtype.is_address());
        for keys in addresses.into_group_map_by(|key| key.rtype).into_values() {
            let batch_size = if self.api.bulk.is_some() { MAX_BULK } else { 1 };
            let writes = keys.len().div_ceil(batch_size);
            estimate.address_change += writes * self.requests_per_write(query(keys[0]));
        }
    }

    /// A record is read again, and then either changed, or created anew and deleted.
    fn requests_per_write(&self, query: RecordQuery<'_>) -> usize {
        let old = ApiRecord::default();
        let new = NewRecord { query, value: "", ttl: None, previous: Some(&old) };
        match self.writes {
            ApiWrites::Records(writes) if writes.update(&new, &old).is_none() => 3,
            _ => 2,
        }
    }
}

fn likely_zone(key: &RrSetKey) -> DomainName {
    DomainName::parse(&guess_zone(key.name.as_str())).unwrap_or_else(|_| key.name.clone())
}
