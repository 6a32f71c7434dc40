//! Reads zones and records at a provider, and finds the provider of a name. Nothing is changed.

use dynflare_config::{RecordSettings, Settings, round_setup};
use dynflare_core::fault::Fault;
use dynflare_core::name::DomainName;
use dynflare_core::record::{Record, RecordAttributes, RrSetKey};
use dynflare_engine::confirm::{ConfirmationSettings, Confirmer};
use dynflare_provider::registry::{self, ProviderInfo};
use dynflare_provider::{Adapter, ProviderZone, RecordFilter, RequestBudgets, name_servers};
use itertools::Itertools as _;
use std::time::Duration;
use tokio::time::timeout;

/// How long the search for the name servers may take. Its result is only a suggestion.
const SEARCH_TIMEOUT: Duration = Duration::from_secs(3);

/// The adapter of an account that a record uses. The caller closes it.
pub(crate) fn open(settings: &Settings, account: &str) -> Option<Adapter> {
    round_setup::open(settings, account, &round_setup::network(settings), &RequestBudgets::new())
}

/// The zones of an account, sorted. `None` if the provider cannot list them.
pub(crate) async fn zones(adapter: &Adapter) -> Result<Option<Vec<DomainName>>, Fault> {
    let request = match adapter {
        Adapter::Records(records) => records.list_zones(),
        Adapter::RrSets(rrsets) => rrsets.list_zones(),
        Adapter::Push(_) => None,
    };
    let Some(request) = request else { return Ok(None) };
    let mut zones: Vec<DomainName> = request.await?.into_iter().map(|zone| zone.name).collect();
    zones.sort();
    Ok(Some(zones))
}

/// The zone of a name. The provider is not asked if its name and ID are known. `None` if the provider has no zones.
pub(crate) async fn zone(
    adapter: &Adapter,
    (zone, zone_id): (Option<&DomainName>, Option<&str>),
    name: &DomainName,
) -> Result<Option<ProviderZone>, Fault> {
    Ok(match (zone.zip(zone_id), adapter) {
        (_, Adapter::Push(_)) => None,
        (Some((name, id)), _) => Some(ProviderZone { name: name.clone(), id: id.to_owned() }),
        (None, Adapter::Records(records)) => Some(records.find_zone(zone, name).await?),
        (None, Adapter::RrSets(rrsets)) => Some(rrsets.find_zone(zone, name).await?),
    })
}

/// The zone of these records, which have the same name, and what exists of them. `None` if the provider does not show it.
pub(crate) async fn records(
    adapter: &Adapter,
    records: &[&RecordSettings],
) -> Result<Option<(ProviderZone, Vec<Record>)>, Fault> {
    let Some(first) = records.first() else { return Ok(None) };
    let known_zone = (first.zone.as_ref(), first.zone_id.as_deref());
    let Some(zone) = zone(adapter, known_zone, &first.key().name).await? else { return Ok(None) };
    let keys: &[RrSetKey] = &records.iter().map(|record| record.key().clone()).collect_vec();
    let mut found = Vec::new();
    match adapter {
        Adapter::Records(records) => found = records.list_records(&zone, RecordFilter::Keys(keys)).await?,
        Adapter::RrSets(rrsets) => {
            for key in keys {
                let set = rrsets.get(&zone, key).await?;
                let attributes = RecordAttributes { ttl: set.ttl, ..RecordAttributes::default() };
                let record = |content| Record {
                    id: String::new(),
                    key: key.clone(),
                    content,
                    attributes: attributes.clone(),
                };
                found.extend(set.values.into_iter().map(record));
            }
        }
        Adapter::Push(_) => {}
    }
    found.retain(|record| keys.contains(&record.key));
    Ok(Some((zone, found)))
}

/// The provider that owns the domain of a name, such as `duckdns.org`.
pub(crate) fn domain_owner(name: &DomainName) -> Option<&'static ProviderInfo> {
    registry::all().into_iter().find(|info| name.longest_zone(&info.own_zones()).is_some())
}

/// The zone of a name according to DNS, and the provider that runs its name servers, if it is known.
pub(crate) async fn public_zone(
    settings: &Settings,
    name: &DomainName,
) -> Option<(DomainName, Option<&'static ProviderInfo>)> {
    // The resolvers would remember for a while that a new name does not exist.
    let start = name.parent().filter(|parent| parent.as_str().contains('.')).unwrap_or_else(|| name.clone());
    let confirmer = Confirmer::new(round_setup::network(settings), ConfirmationSettings::default());
    let (zone, servers) = timeout(SEARCH_TIMEOUT, confirmer.find_zone(start)).await.ok()??;
    let operator = servers.iter().find_map(|(_, server)| name_servers::operator(server));
    // The servers of a top-level domain answer for domains that do not exist.
    zone.as_str().contains('.').then_some((zone, operator))
}
