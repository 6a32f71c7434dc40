//! Reads all hostnames of a zone. Only Cloudflare's adapter offers that.

use crate::lookup::{self, PARALLEL_REQUESTS};
use crate::name_answer::{ANSWERING_TYPES, MAX_ALIAS_CHAIN};
use dynflare_config::{RecordSettings, Settings};
use dynflare_core::decision::covering_keys;
use dynflare_core::fault::{Fault, FaultClass};
use dynflare_core::name::DomainName;
use dynflare_core::record::{Record, RecordType};
use dynflare_engine::event::RecordEvent;
use dynflare_provider::{Adapter, RecordAdapter, RecordFilter};
use dynflare_round_setup::open_adapters::OpenAdapters;
use futures_util::{StreamExt as _, stream};
use itertools::Itertools as _;
use std::collections::{BTreeMap, BTreeSet};
use std::iter::successors;
use std::net::IpAddr;
use std::time::Duration;
use tokio::time::{Instant, timeout_at};

/// How long the listings of all zones may take if they only lead to a note or a warning.
pub(crate) const TIME_FOR_NOTES: Duration = Duration::from_secs(3);

/// How long they may take if questions depend on them.
pub(crate) const TIME_FOR_QUESTIONS: Duration = Duration::from_secs(10);

/// The addresses and aliases of a zone.
pub(crate) struct ZoneListing {
    pub(crate) account: String,
    pub(crate) zone: DomainName,
    /// The option `zone_id`, if the user's entries need it.
    pub(crate) zone_id: Option<String>,
    pub(crate) names: BTreeMap<DomainName, Vec<Record>>,
}

/// A zone that could not be listed.
pub(crate) struct ListingError {
    pub(crate) zone: DomainName,
    pub(crate) fault: Fault,
}

impl ZoneListing {
    /// The addresses of the hostnames with the proxy, or of those without it.
    pub(crate) fn addresses(&self, with_proxy: bool) -> BTreeSet<IpAddr> {
        let names = self.names.values().filter(|records| has_proxy(records) == with_proxy);
        names.flatten().filter_map(|record| record.content.parse().ok()).collect()
    }

    /// Whether a proxied wildcard answers for this hostname, which has no records of its own.
    pub(crate) fn has_proxied_wildcard_for(&self, name: &DomainName) -> bool {
        self.wildcard_for(name).is_some_and(has_proxy)
    }

    /// The same, but the wildcard may also be an alias of a proxied hostname.
    pub(crate) fn wildcard_leads_to_proxy(&self, name: &DomainName) -> bool {
        self.follow_wildcard(name).any(has_proxy)
    }

    /// The addresses to which a wildcard leads this hostname.
    pub(crate) fn wildcard_addresses(&self, name: &DomainName) -> BTreeSet<IpAddr> {
        let records = self.follow_wildcard(name).flatten();
        records.filter_map(|record| record.content.parse().ok()).collect()
    }

    /// The records of this hostname's wildcard, and then those of each alias target in the zone.
    fn follow_wildcard(&self, name: &DomainName) -> impl Iterator<Item = &[Record]> {
        successors(self.wildcard_for(name), |records| self.alias_target(records))
            .take(MAX_ALIAS_CHAIN)
    }

    fn wildcard_for(&self, name: &DomainName) -> Option<&[Record]> {
        let covering = covering_keys(name, &self.zone);
        let (closest, records) =
            covering.iter().find_map(|key| self.names.get_key_value(&key.name))?;
        closest.is_wildcard().then_some(records)
    }

    fn alias_target(&self, records: &[Record]) -> Option<&[Record]> {
        let alias = records.iter().find(|record| record.key.rtype == RecordType::Cname)?;
        self.names.get(&DomainName::parse(&alias.content).ok()?).map(Vec::as_slice)
    }
}

/// Whether the proxy answers for a hostname. One proxied record hides all of them.
pub(crate) fn has_proxy(records: &[Record]) -> bool {
    records.iter().any(|record| record.attributes.proxied == Some(true))
}

/// Lists each zone in which a round has read one of these records.
pub(crate) async fn list_zones(
    events: &[RecordEvent],
    settings: &Settings,
    adapters: &OpenAdapters,
    time_limit: Duration,
) -> Vec<Result<ZoneListing, ListingError>> {
    let deadline = Instant::now() + time_limit;

    let mut requests = Vec::new();
    for (zone, record) in one_record_per_zone(events, settings) {
        requests.push(async move {
            let result = timeout_at(deadline, list_zone(zone, record, settings, adapters)).await;
            let result = result.unwrap_or_else(|_| Err(too_slow()));
            result.map_err(|fault| ListingError { zone: zone.clone(), fault }).transpose()
        });
    }

    let results: Vec<_> = stream::iter(requests).buffered(PARALLEL_REQUESTS).collect().await;
    results.into_iter().flatten().collect()
}

/// The fault of a request that has missed the time limit.
pub(crate) fn too_slow() -> Fault {
    Fault::new(FaultClass::Unavailable, "the provider did not answer in time")
}

/// Lists a zone that has no configured record.
pub(crate) async fn list_named(
    account: &str,
    provider: &dyn RecordAdapter,
    zone: &DomainName,
) -> Result<ZoneListing, Fault> {
    let found = provider.find_zone(Some(zone), zone).await?;
    let mut names: BTreeMap<_, Vec<_>> = BTreeMap::new();
    for listed in provider.list_records(&found, RecordFilter::All).await? {
        if ANSWERING_TYPES.contains(&listed.key.rtype) {
            names.entry(listed.key.name.clone()).or_default().push(listed);
        }
    }
    Ok(ZoneListing { account: account.to_owned(), zone: zone.clone(), zone_id: None, names })
}

fn one_record_per_zone<'a>(
    events: &'a [RecordEvent],
    settings: &'a Settings,
) -> Vec<(&'a DomainName, &'a RecordSettings)> {
    let read = events.iter().filter(|event| event.existing.is_some());
    let zones: BTreeMap<_, _> =
        read.filter_map(|event| Some((event.account_rrset_key(), event.zone.as_ref()?))).collect();

    let records = settings.records.iter();
    records
        .filter_map(|record| Some((*zones.get(&record.account_rrset_key())?, record)))
        .unique_by(|&(zone, record)| (zone, &record.account))
        .collect()
}

/// Lists the zone of a configured record. `None` if its provider cannot do that.
async fn list_zone(
    zone: &DomainName,
    record: &RecordSettings,
    settings: &Settings,
    adapters: &OpenAdapters,
) -> Result<Option<ZoneListing>, Fault> {
    let place = lookup::places([record], settings, adapters).remove(0);
    let Some(adapter @ Adapter::Records(provider)) = &place.adapter else { return Ok(None) };
    if !provider.info().capabilities.zone_listing {
        return Ok(None);
    }

    let known = (Some(zone), record.zone_id.as_deref());
    let Some(found) = lookup::zone(adapter, known, record.name()).await? else { return Ok(None) };

    let mut names: BTreeMap<_, Vec<_>> = BTreeMap::new();
    for listed in provider.list_records(&found, RecordFilter::All).await? {
        if ANSWERING_TYPES.contains(&listed.key.rtype) {
            names.entry(listed.key.name.clone()).or_default().push(listed);
        }
    }

    let zone_id = if record.option_keys().contains("zone_id") { Some(found.id) } else { None };
    Ok(Some(ZoneListing { account: record.account.clone(), zone: zone.clone(), zone_id, names }))
}
