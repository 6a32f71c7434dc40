//! Finds the zone of a name: with one request per zone, or with the list of all zones if that needs
//! fewer requests.
//!
//! Only whole labels match, and neither a status filter nor the public suffix list is used. If the
//! account has several zones with the same name (one that moved away, or a pending one), the active
//! one is preferred.

use crate::ProviderZone;
use crate::cache_period::CachePeriod;
use crate::cloudflare::client::{CloudflareClient, CloudflareListRequest};
use crate::cloudflare::json::CloudflareZone;
use crate::cloudflare::single_flight::SingleFlight;
use crate::rest::parse_name;
use dynflare_core::fault::{Fault, FaultClass};
use dynflare_core::name::DomainName;
use dynflare_net::text::suggest;
use itertools::Itertools;
use parking_lot::Mutex;
use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Display;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

/// How long the cache answers. It only needs to serve one round, because the state file keeps each
/// answer for a day, and an old answer would start that day again.
const MAX_AGE: Duration = Duration::from_mins(5);
/// The maximum page size for zones:
/// <https://developers.cloudflare.com/api/resources/zones/methods/list/>.
const PAGE_SIZE: u64 = 50;
/// The maximum number of zones in a message.
const MAX_NAMED_ZONES: usize = 5;
/// The maximum length of a comment in characters, on the Free plan and on the others:
/// <https://developers.cloudflare.com/dns/manage-dns-records/reference/record-attributes/>.
const MAX_FREE_COMMENT_LENGTH: usize = 100;
const MAX_PAID_COMMENT_LENGTH: usize = 500;

/// The statuses of zones. The preferred one is last, and any of them is better than another one.
const STATUSES: [&str; 4] = ["moved", "initializing", "pending", "active"];

/// A zone with its status and plan, as the API has listed it.
#[derive(Clone)]
struct CachedZone {
    zone: ProviderZone,
    listed: CloudflareZone,
}

impl CachedZone {
    fn is_free(&self) -> bool {
        self.listed.plan.as_ref().and_then(|plan| plan.legacy_id.as_deref()) == Some("free")
    }
}

/// The zones that the credential can access, for messages.
#[derive(Default)]
struct AccessibleZones {
    first_names: Vec<String>,
    total: u64,
}

/// The zones of the account that were found so far.
#[derive(Default)]
pub(super) struct CloudflareZoneCache {
    by_name: Mutex<BTreeMap<DomainName, Arc<SingleFlight<Vec<CachedZone>>>>>,
    all: SingleFlight<Arc<Vec<CachedZone>>>,
    /// How many zones will be looked up by name.
    expected_lookups: AtomicU64,
    /// The list of all zones, if it is shorter than the expected lookups.
    short_list: SingleFlight<Option<Arc<Vec<CachedZone>>>>,
    accessible_zones: SingleFlight<Arc<AccessibleZones>>,
    period: CachePeriod,
}

impl CloudflareZoneCache {
    pub(super) fn expect_lookups(&self, count: usize) {
        self.expected_lookups.store(count as u64, Ordering::Relaxed);
    }

    /// Lists all zones if that needs fewer requests than looking up each expected one.
    async fn list_if_cheaper(&self, api: &CloudflareClient) -> Result<(), Fault> {
        let expected = self.expected_lookups.load(Ordering::Relaxed);
        if expected < 2 || self.all.peek().is_some() {
            return Ok(());
        }

        let listed = self.short_list.get(async {
            let first = api.page(&all_zones(), 1).await?;
            if first.info.is_some_and(|info| info.pages() > expected) {
                return Ok(None);
            }
            let zones = api.complete(&all_zones(), first).await?;
            Ok(Some(Arc::new(zones.into_iter().filter_map(to_cached).collect())))
        });
        if let Some(all) = listed.await? {
            self.all.store(all);
        }
        Ok(())
    }

    /// The zone with this name.
    pub(super) async fn exact(
        &self,
        api: &CloudflareClient,
        name: &DomainName,
    ) -> Result<ProviderZone, Fault> {
        self.clear_if_old();
        self.list_if_cheaper(api).await?;
        if let Some(zone) = self.all.peek().and_then(|all| preferred_zone(&all, name)) {
            return Ok(zone);
        }

        let flight = Arc::clone(self.by_name.lock().entry(name.clone()).or_default());
        let cached = flight.get(async {
            let cached = fetch_by_name(api, name).await?;
            if cached.is_empty() {
                Err(self.explain_missing_zone(api, name).await)
            } else {
                Ok(cached)
            }
        });
        preferred_zone(&cached.await?, name).ok_or_else(|| missing_zone_fault(api, name, &[], 0))
    }

    /// The longest zone that contains this name. If the cached list has no match, it is fetched
    /// again, because the zone may be new.
    pub(super) async fn longest(
        &self,
        api: &CloudflareClient,
        name: &DomainName,
    ) -> Result<ProviderZone, Fault> {
        self.clear_if_old();
        if let Some(zone) = self.all.peek().and_then(|all| longest_zone(&all, name)) {
            return Ok(zone);
        }

        let all = self.all.refetch(fetch_all(api)).await?;
        longest_zone(&all, name).ok_or_else(|| {
            let names: Vec<String> =
                all.iter().map(|cached| cached.zone.name.to_string()).collect();
            // All hostnames of a deleted zone get the same cause, and therefore share one alarm.
            missing_zone_fault(api, &"this domain", &names, all.len() as u64)
        })
    }

    /// All zones of the account, without duplicate names.
    pub(super) async fn every(&self, api: &CloudflareClient) -> Result<Vec<ProviderZone>, Fault> {
        self.clear_if_old();
        let all = self.all.refetch(fetch_all(api)).await?;
        let names: BTreeSet<&DomainName> = all.iter().map(|cached| &cached.zone.name).collect();
        Ok(names.into_iter().filter_map(|name| preferred_zone(&all, name)).collect())
    }

    /// The zones that were found so far, as the API has listed them.
    pub(super) fn listed(&self) -> Vec<CloudflareZone> {
        let by_name: Vec<CachedZone> =
            self.by_name.lock().values().filter_map(|flight| flight.peek()).flatten().collect();
        let all = self.all.peek().unwrap_or_default();

        let zones = all.iter().chain(&by_name).unique_by(|cached| &cached.zone.id);
        zones.map(|cached| cached.listed.clone()).collect()
    }

    /// Clears the cache, because a zone may have been deleted and added again with another ID.
    pub(super) fn clear(&self) {
        self.by_name.lock().clear();
        self.all.forget();
        self.short_list.forget();
    }

    fn clear_if_old(&self) {
        if self.period.restart_after(MAX_AGE) {
            self.clear();
        }
    }

    /// The maximum length of a comment in this zone, depending on its plan.
    pub(super) fn longest_comment(&self, zone: &ProviderZone) -> usize {
        let by_name = self.by_name.lock().get(&zone.name).and_then(|flight| flight.peek());
        let by_name = by_name.unwrap_or_default();
        let all = self.all.peek().unwrap_or_default();

        let mut cached = by_name.iter().chain(all.iter());
        let is_free = cached.any(|cached| cached.zone.id == zone.id && cached.is_free());
        if is_free { MAX_FREE_COMMENT_LENGTH } else { MAX_PAID_COMMENT_LENGTH }
    }

    /// The fault for a zone that was not found. It lists accessible zones, which needs another
    /// request.
    async fn explain_missing_zone(&self, api: &CloudflareClient, zone: &DomainName) -> Fault {
        let accessible = self.accessible_zones.refetch(async {
            let first = api.page::<CloudflareZone>(&all_zones(), 1).await?;
            let total = first.info.map_or(first.items.len() as u64, |info| info.total_count);
            let first_names = first.items.into_iter().map(|zone| zone.name).collect();
            Ok(Arc::new(AccessibleZones { first_names, total }))
        });
        match accessible.await {
            Ok(accessible) => {
                missing_zone_fault(api, zone, &accessible.first_names, accessible.total)
            }
            Err(_) => missing_zone_fault(api, zone, &[], 1),
        }
    }
}

async fn fetch_by_name(
    api: &CloudflareClient,
    name: &DomainName,
) -> Result<Vec<CachedZone>, Fault> {
    let path = format!("/zones?name={name}&");
    let pages = CloudflareListRequest { path, size: PAGE_SIZE, zone: Some(name.as_str()) };
    let zones = api.list::<CloudflareZone>(&pages).await?;
    // The filter supports operators, so the response may contain other names.
    Ok(zones.into_iter().filter_map(to_cached).filter(|cached| cached.zone.name == *name).collect())
}

pub(super) fn all_zones() -> CloudflareListRequest<'static> {
    CloudflareListRequest { path: "/zones?".to_owned(), size: PAGE_SIZE, zone: None }
}

async fn fetch_all(api: &CloudflareClient) -> Result<Arc<Vec<CachedZone>>, Fault> {
    let zones = api.list::<CloudflareZone>(&all_zones()).await?;
    Ok(Arc::new(zones.into_iter().filter_map(to_cached).collect()))
}

fn to_cached(zone: CloudflareZone) -> Option<CachedZone> {
    let name = parse_name(&zone.name)?;
    Some(CachedZone { zone: ProviderZone { name, id: zone.id.clone() }, listed: zone })
}

/// The preferred zone with this name.
fn preferred_zone(cached: &[CachedZone], name: &DomainName) -> Option<ProviderZone> {
    let of_name = cached.iter().filter(|cached| cached.zone.name == *name);
    let rank = |cached: &&CachedZone| STATUSES.iter().position(|one| *one == cached.listed.status);
    of_name.max_by_key(rank).map(|cached| cached.zone.clone())
}

fn longest_zone(cached: &[CachedZone], name: &DomainName) -> Option<ProviderZone> {
    preferred_zone(cached, name.longest_zone(cached.iter().map(|cached| &cached.zone.name))?)
}

/// The fault if no zone contains `name`. `zones` contains the first of the account's `total` zones.
fn missing_zone_fault(
    api: &CloudflareClient,
    name: &impl Display,
    zones: &[String],
    total: u64,
) -> Fault {
    let credential = api.credential.noun();
    let page = api.credential.token_page();
    let prefix = api.credential.permission_hint_prefix();

    let fault = |description: String| Fault::new(FaultClass::NoSuchZone, description);
    if total == 0 {
        return fault(format!("the {credential} has no access to any zone")).with_hint(format!(
            "{prefix} Zone.Zone:Read and Zone.DNS:Edit on the zone ({page}), or set `zone_id`"
        ));
    }

    // The user must compare the spelling with those that exist.
    let known = match zones {
        [] => String::new(),
        zones => format!(", only to {}", list_names(zones, total)),
    };
    fault(format!("the {credential} has no access to {name}{known}"))
        .with_hint(format!("check the spelling of the hostname, or {prefix} access to that domain"))
}

/// Lists names, for example `a`, `a and b`, or `a, b and 3 more`.
fn list_names(names: &[String], total: u64) -> String {
    let mut shown = names[..names.len().min(MAX_NAMED_ZONES)].to_vec();
    let more = total.saturating_sub(shown.len() as u64);
    if more > 0 {
        shown.push(format!("{more} more"));
    }
    suggest::list(&shown, "and")
}

#[cfg(test)]
mod tests {
    use super::list_names;

    #[test]
    fn zones_are_enumerated_briefly() {
        let names: Vec<String> = ["a.example", "b.example", "c.example"].map(str::to_owned).into();
        assert_eq!(list_names(&names[..1], 1), "a.example");
        assert_eq!(list_names(&names[..2], 2), "a.example and b.example");
        assert_eq!(list_names(&names, 3), "a.example, b.example and c.example");
        assert_eq!(list_names(&names, 60), "a.example, b.example, c.example and 57 more");
    }
}
