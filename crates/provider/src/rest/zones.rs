//! Finds the zone of a name: by its name, with a request, or in the list of all zones.

use super::api_client::{ApiClient, NotFoundPolicy, RequestSubject};
use super::lists::{ZoneList, ZoneListQuery, ZoneSearch};
use super::paging::ListPage;
use super::response::ApiResponse;
use crate::ProviderZone;
use dynflare_core::fault::{Fault, FaultClass};
use dynflare_core::name::DomainName;
use dynflare_net::BoxFuture;
use dynflare_net::RequestEffect;
use std::sync::{Mutex, PoisonError};

/// The maximum number of zones in a message.
const MAX_NAMED_ZONES: usize = 5;

/// The zones of the account that were found so far.
#[derive(Default)]
pub(super) struct RestZoneCache {
    known: Mutex<KnownZones>,
    listing: tokio::sync::Mutex<()>,
}

/// The cached zones.
#[derive(Default)]
struct KnownZones {
    zones: Vec<ProviderZone>,
    /// Whether this is the complete list. Otherwise, a longer match may be missing.
    is_complete: bool,
}

impl RestZoneCache {
    /// Finds the zone that contains `name`: `zone` if given, otherwise the longest match in the account.
    pub(super) async fn locate(
        &self,
        client: &ApiClient,
        zone: Option<&DomainName>,
        name: &DomainName,
    ) -> Result<ProviderZone, Fault> {
        match zone {
            Some(zone) => self.exact(client, zone).await,
            None => self.longest(client, name).await,
        }
    }

    /// Every zone in the account; `None` if the API cannot list them.
    pub(super) fn list_zones<'z>(
        &'z self,
        client: &'z ApiClient,
    ) -> Option<BoxFuture<'z, Result<Vec<ProviderZone>, Fault>>> {
        client.row.zones.as_ref()?;
        Some(Box::pin(async move {
            let _guard = self.listing.lock().await;
            let seen = list(client).await?;
            *self.lock() = KnownZones { zones: seen.clone(), is_complete: true };
            Ok(seen)
        }))
    }

    /// Clears the cache if the fault may mean that a zone was deleted and created again with another identifier.
    pub(super) fn forget_after(&self, fault: &Fault) {
        if matches!(fault.class, FaultClass::NoSuchZone | FaultClass::Denied) {
            *self.lock() = KnownZones::default();
        }
    }

    async fn exact(&self, client: &ApiClient, name: &DomainName) -> Result<ProviderZone, Fault> {
        let named = || ProviderZone { name: name.clone(), id: name.to_string() };
        let Some(zones) = &client.row.zones else { return Ok(named()) };
        let first_page = ZoneListQuery { account: &client.account, page: None };
        let request = match zones.search {
            ZoneSearch::ByName => return Ok(named()),
            ZoneSearch::List => None,
            ZoneSearch::ByAsciiRequest(_) if name.as_str().contains("xn--") => None,
            ZoneSearch::ByRequest(request) | ZoneSearch::ByAsciiRequest(request) => {
                Some(request(&client.account, name))
            }
            ZoneSearch::ByParent => Some((zones.request)(&first_page)),
        };
        let _guard = self.listing.lock().await;
        if let Some(zone) = self.lock().zones.iter().find(|zone| zone.name == *name).cloned() {
            return Ok(zone);
        }
        let seen = match request {
            Some(request) => {
                let response = client.send(request, RequestEffect::Read, RequestSubject::Zone).await?;
                read(client, zones, &response, None)?.items
            }
            None => list(client).await?,
        };
        if matches!(zones.search, ZoneSearch::ByParent) && (seen.is_empty() || longest(&seen, name).is_some())
        {
            self.learn(&seen);
            return Ok(named());
        }
        let found = seen.iter().find(|zone| zone.name == *name).cloned();
        self.learn(&seen);
        found.ok_or_else(|| unseen(client, name, &seen))
    }

    async fn longest(&self, client: &ApiClient, name: &DomainName) -> Result<ProviderZone, Fault> {
        let _guard = self.listing.lock().await;
        if let Some(zone) = self.longest_known(name) {
            return Ok(zone);
        }
        let seen = list(client).await?;
        *self.lock() = KnownZones { zones: seen.clone(), is_complete: true };
        longest(&seen, name).ok_or_else(|| unseen(client, name, &seen))
    }

    fn longest_known(&self, name: &DomainName) -> Option<ProviderZone> {
        let known = self.lock();
        longest(&known.zones, name).filter(|_| known.is_complete)
    }

    fn learn(&self, seen: &[ProviderZone]) {
        let mut known = self.lock();
        known.zones.retain(|zone| !seen.iter().any(|other| other.name == zone.name));
        known.zones.extend_from_slice(seen);
    }

    fn lock(&self) -> std::sync::MutexGuard<'_, KnownZones> {
        self.known.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

async fn list(client: &ApiClient) -> Result<Vec<ProviderZone>, Fault> {
    let Some(zones) = &client.row.zones else {
        let description = format!("{} cannot list zones", client.info.name);
        return Err(Fault::new(FaultClass::Invalid, description)
            .with_hint("set the zone in the record instead of `auto`"));
    };
    let request = |page: Option<&str>| (zones.request)(&ZoneListQuery { account: &client.account, page });
    client
        .fetch_all_pages(NotFoundPolicy::Error, request, |response, page| read(client, zones, response, page))
        .await
}

fn read(
    client: &ApiClient,
    zones: &ZoneList,
    response: &ApiResponse,
    page: Option<&str>,
) -> Result<ListPage<ProviderZone>, Fault> {
    let zones = zones.read.read(&ZoneListQuery { account: &client.account, page }, response);
    zones.map_err(|error| client.invalid_response_fault(&error, RequestEffect::Read))
}

fn longest(zones: &[ProviderZone], name: &DomainName) -> Option<ProviderZone> {
    let found = name.longest_zone(zones.iter().map(|zone| &zone.name))?;
    zones.iter().find(|zone| zone.name == *found).cloned()
}

fn unseen(client: &ApiClient, name: &DomainName, seen: &[ProviderZone]) -> Fault {
    let description = format!("the {} account has no zone for {name}", client.info.name);
    let mut names: Vec<String> =
        seen.iter().take(MAX_NAMED_ZONES).map(|zone| zone.name.to_string()).collect();
    if seen.len() > MAX_NAMED_ZONES {
        names.push(format!("{} more", seen.len() - MAX_NAMED_ZONES));
    }
    let fault = Fault::new(FaultClass::NoSuchZone, description);
    if names.is_empty() {
        return fault.with_hint("check the spelling, and that the credentials have access to the zone");
    }
    fault.with_hint(format!(
        "available zones: {}; check the spelling and the permissions of the credentials",
        names.join(", ")
    ))
}
