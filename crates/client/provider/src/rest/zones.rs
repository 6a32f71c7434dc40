//! Finds the zone of a name: by its name, with a request, or in the list of all zones.

use crate::cache_period::CachePeriod;
use crate::rest::adapter::RestAdapter;
use crate::rest::api_client::RequestSubject;
use crate::rest::lists::{ZoneList, ZoneListQuery, ZoneSearch};
use crate::rest::paging::ListPage;
use crate::rest::response::ApiResponse;
use crate::{ProviderZone, RrSetAdapter};
use dynflare_core::fault::{Fault, FaultClass};
use dynflare_core::name::DomainName;
use itertools::Itertools;
use parking_lot::Mutex;
use std::time::Duration;

/// How long the cache answers. A shorter time would use up more of a provider's daily quota.
const MAX_AGE: Duration = Duration::from_hours(24);
/// The maximum number of zones in a message.
const MAX_NAMED_ZONES: usize = 5;

/// The zones of the account that were found so far.
#[derive(Default)]
pub(super) struct RestZoneCache {
    known: Mutex<KnownZones>,
    listing: tokio::sync::Mutex<()>,
    period: CachePeriod,
}

/// The cached zones.
#[derive(Default)]
struct KnownZones {
    zones: Vec<ProviderZone>,
    /// Whether this is the complete list. Otherwise, a longer match may be missing.
    is_complete: bool,
}

impl RestZoneCache {
    /// Clears the cache if the fault may mean that a zone was deleted and created again with
    /// another identifier.
    pub(super) fn forget_after(&self, fault: &Fault) {
        if matches!(fault.class, FaultClass::NoSuchZone | FaultClass::Denied) {
            *self.known.lock() = KnownZones::default();
        }
    }

    /// Whether all zones of the account have been listed.
    pub(super) fn is_complete(&self) -> bool {
        self.known.lock().is_complete
    }

    /// Waits until no other lookup runs, and then clears the cache if it is too old.
    async fn start_lookup(&self) -> tokio::sync::MutexGuard<'_, ()> {
        let guard = self.listing.lock().await;
        if self.period.restart_after(MAX_AGE) {
            *self.known.lock() = KnownZones::default();
        }
        guard
    }

    fn note_zones(&self, listed: &[ProviderZone]) {
        let mut known = self.known.lock();
        known.zones.retain(|zone| !listed.iter().any(|other| other.name == zone.name));
        known.zones.extend_from_slice(listed);
    }
}

impl RestAdapter {
    /// The zone with this name.
    pub(super) async fn zone_named(&self, name: &DomainName) -> Result<ProviderZone, Fault> {
        let account = &self.client.account;
        let named = ProviderZone::named(name);
        let Some(list) = &self.client.row.zones else { return Ok(named) };

        let request = match list.search {
            ZoneSearch::ByName => return Ok(named),
            ZoneSearch::List => None,
            ZoneSearch::ByAsciiRequest(_) if name.as_str().contains("xn--") => None,
            ZoneSearch::ByRequest(request) | ZoneSearch::ByAsciiRequest(request) => {
                Some(request(account, name))
            }
            ZoneSearch::ByParent => Some((list.request)(&ZoneListQuery { account, page: None })),
        };

        let find = |zones: &[ProviderZone]| zones.iter().find(|zone| zone.name == *name).cloned();
        let _guard = self.zones.start_lookup().await;
        if let Some(zone) = find(&self.zones.known.lock().zones) {
            return Ok(zone);
        }

        let listed = match request {
            Some(request) => self.read_zones(list, &self.client.read(request).await?, None)?.items,
            None => self.fetch_zones().await?,
        };
        self.zones.note_zones(&listed);

        let has_parent = listed.is_empty() || longest(&listed, name).is_some();
        if matches!(list.search, ZoneSearch::ByParent) && has_parent {
            return Ok(named);
        }
        find(&listed).ok_or_else(|| self.missing_zone_fault(name.as_str(), &listed))
    }

    /// The longest zone in the account that contains this name.
    pub(super) async fn longest_zone(&self, name: &DomainName) -> Result<ProviderZone, Fault> {
        let _guard = self.zones.start_lookup().await;
        if let KnownZones { zones, is_complete: true } = &*self.zones.known.lock()
            && let Some(zone) = longest(zones, name)
        {
            return Ok(zone);
        }
        let listed = self.refresh_zones().await.map_err(|fault| self.ask_for_zone(fault))?;
        // All hostnames of a deleted zone get the same cause, and therefore share one alarm.
        longest(&listed, name).ok_or_else(|| self.missing_zone_fault("this domain", &listed))
    }

    /// Credentials that may only change records are refused for the list of zones, often with the
    /// same reply as wrong ones. The hint therefore covers both cases.
    fn ask_for_zone(&self, mut fault: Fault) -> Fault {
        if fault.class == FaultClass::Denied && !self.needs_zone_list() {
            let id = self.client.info.id;
            fault.hint = fault.hint.map(|hint| {
                format!(
                    "{hint}; if the credentials are not allowed to list zones, write the hostname \
                     with its zone, as in `{id}:example.org:A+AAAA:home`"
                )
            });
        }
        fault
    }

    /// Every zone in the account.
    pub(super) async fn all_zones(&self) -> Result<Vec<ProviderZone>, Fault> {
        let _guard = self.zones.start_lookup().await;
        self.refresh_zones().await
    }

    async fn refresh_zones(&self) -> Result<Vec<ProviderZone>, Fault> {
        let listed = self.fetch_zones().await?;
        *self.zones.known.lock() = KnownZones { zones: listed.clone(), is_complete: true };
        Ok(listed)
    }

    async fn fetch_zones(&self) -> Result<Vec<ProviderZone>, Fault> {
        let client = &self.client;
        let Some(list) = &client.row.zones else {
            let fault = Fault::invalid(format!("{} cannot list zones", client.info.name));
            return Err(fault.with_hint("set the zone in the record instead of `auto`"));
        };
        let request =
            |page: Option<&str>| (list.request)(&ZoneListQuery { account: &client.account, page });
        let read =
            |response: &ApiResponse, page: Option<&str>| self.read_zones(list, response, page);
        Ok(client.fetch_all_pages(RequestSubject::Zone, None, request, read).await?.items)
    }

    fn read_zones(
        &self,
        list: &ZoneList,
        response: &ApiResponse,
        page: Option<&str>,
    ) -> Result<ListPage<ProviderZone>, Fault> {
        list.read.read(page, response).map_err(|error| self.client.invalid_response_fault(&error))
    }

    fn missing_zone_fault(&self, name: &str, listed: &[ProviderZone]) -> Fault {
        let description = format!("the {} account has no zone for {name}", self.client.info.name);
        let fault = Fault::new(FaultClass::NoSuchZone, description);
        if listed.is_empty() {
            return fault
                .with_hint("check the spelling, and that the credentials have access to the zone");
        }

        let first_zones = listed.iter().take(MAX_NAMED_ZONES);
        let mut names = first_zones.map(|zone| zone.name.to_string()).collect_vec();
        if listed.len() > MAX_NAMED_ZONES {
            names.push(format!("{} more", listed.len() - MAX_NAMED_ZONES));
        }

        let names = names.join(", ");
        fault.with_hint(format!(
            "available zones: {names}; check the spelling and the permissions of the credentials"
        ))
    }
}

fn longest(zones: &[ProviderZone], name: &DomainName) -> Option<ProviderZone> {
    let found = name.longest_zone(zones.iter().map(|zone| &zone.name))?;
    zones.iter().find(|zone| zone.name == *found).cloned()
}
