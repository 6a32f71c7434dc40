//! Reads zones and records at a provider, and finds the provider of a name. Nothing is changed.

use crate::EditError;
use crate::draft::ConfigDraft;
use dynflare_config::{RecordSettings, Settings};
use dynflare_core::fault::{Fault, FaultClass};
use dynflare_core::name::DomainName;
use dynflare_core::record::{
    AccountRrSetKey, Record, RecordAttributes, RecordType, RrSet, RrSetKey,
};
use dynflare_engine::confirm::{ConfirmationSettings, Confirmer, DnsQuestion, ZoneResponse};
use dynflare_provider::push::OmittedFamily;
use dynflare_provider::registry::AttributeKind;
use dynflare_provider::registry::{self, ProviderInfo};
use dynflare_provider::zone_guess::guess_zone;
use dynflare_provider::{
    Adapter, CredentialPermissions, ProviderZone, RecordFilter, SharedResponses, name_servers,
};
use dynflare_round_setup as round_setup;
use dynflare_round_setup::open_adapters::OpenAdapters;
use futures_util::future::join_all;
use futures_util::{StreamExt as _, TryStreamExt as _, stream};
use itertools::Itertools as _;
use std::collections::HashMap;
use std::sync::Arc;
use std::time::Duration;
use tokio::time::{Instant, timeout};

/// How long the search for the name servers may take. Its result is only a suggestion.
const SEARCH_TIMEOUT: Duration = Duration::from_secs(3);

/// How long a name server may take to say whether a name is a zone of its own.
const REFERRAL_TIMEOUT: Duration = Duration::from_secs(1);

/// How many requests of one step are sent to a provider at the same time.
pub(super) const PARALLEL_REQUESTS: usize = 8;

/// How many zones are read or written at the same time, as in a round. An adapter whose provider
/// allows fewer requests lets the others wait.
pub(super) const PARALLEL_ZONES: usize = 32;

/// Everything that is needed to find a record set at its provider.
#[derive(Clone)]
pub struct RecordPlace {
    pub(crate) key: AccountRrSetKey,
    pub(crate) zone: Option<DomainName>,
    pub(crate) zone_id: Option<String>,
    /// `None` if the account was not read.
    pub(crate) adapter: Option<Adapter>,
    /// Whether the public name servers may be asked for it.
    pub(crate) is_compared_with_dns: bool,
}

impl RecordPlace {
    pub(super) fn name(&self) -> &DomainName {
        &self.key.key.name
    }

    /// Another record set in the same zone.
    pub(super) fn with_key(&self, key: RrSetKey) -> Self {
        Self { key: AccountRrSetKey { account: self.key.account.clone(), key }, ..self.clone() }
    }

    /// Another type of the same name.
    pub(super) fn with_type(&self, rtype: RecordType) -> Self {
        self.with_key(RrSetKey { name: self.key.key.name.clone(), rtype })
    }

    /// The name of its zone, if the provider must only be asked for the identifier.
    fn zone_to_find(&self) -> Option<&DomainName> {
        self.zone.as_ref().filter(|_| self.zone_id.is_none())
    }

    pub(super) async fn find_zone(&self) -> Result<Option<ProviderZone>, Fault> {
        let Some(adapter) = &self.adapter else { return Ok(None) };
        zone(adapter, (self.zone.as_ref(), self.zone_id.as_deref()), &self.key.key.name).await
    }

    fn without_records(&self, zone: ProviderZone) -> Option<FoundRecords> {
        let AccountRrSetKey { account, key } = self.key.clone();
        let adapter = self.adapter.clone()?;
        Some(FoundRecords { account, adapter, zone, key, records: Vec::new() })
    }

    pub(super) fn is_write_only(&self) -> bool {
        matches!(self.adapter, Some(Adapter::Push(_)))
    }

    /// Whether its provider has a proxy.
    pub fn may_be_proxied(&self) -> bool {
        let Some(Adapter::Records(adapter)) = &self.adapter else { return false };
        adapter.info().supports(AttributeKind::Proxied)
    }
}

/// The records of one name and type, as the provider has them.
pub(crate) struct FoundRecords {
    pub(crate) account: String,
    pub(crate) adapter: Adapter,
    pub(crate) zone: ProviderZone,
    pub(crate) key: RrSetKey,
    pub(crate) records: Vec<Record>,
}

/// The result for one place. `None` if the provider does not show its records.
pub(crate) type LookupResult = Result<Option<FoundRecords>, Fault>;

/// The places of configured records.
pub fn places<'r>(
    records: impl IntoIterator<Item = &'r RecordSettings>,
    settings: &Settings,
    adapters: &OpenAdapters,
) -> Vec<RecordPlace> {
    let network = round_setup::network(settings);
    let place = |record: &RecordSettings| {
        let uplink = round_setup::managed_record(settings, record).provider_uplink;
        RecordPlace {
            key: record.account_rrset_key(),
            zone: record.zone.clone(),
            zone_id: record.zone_id.clone(),
            adapter: adapters.get(settings, &record.account, uplink.as_deref(), &network),
            is_compared_with_dns: record.is_compared_with_dns,
        }
    };
    records.into_iter().map(place).collect()
}

/// The adapter of an account, which need not have records. The settings contain its secrets.
pub fn open(
    draft: &ConfigDraft,
    account: &str,
) -> Result<(Option<Adapter>, Arc<Settings>), EditError> {
    let mut draft = draft.clone();
    let has_records =
        draft.settings_without_secrets()?.all_records().any(|record| record.account == account);
    if !has_records && let Some(info) = draft.provider_of(account) {
        // Only the accounts of records are read.
        draft.file.add_record(&info.example_record().replacen(info.id, account, 1));
    }

    let settings = draft.settings_for(|other| other == account)?;
    let adapter = draft.adapters.get(&settings, account, None, &round_setup::network(&settings));
    Ok((adapter, settings))
}

/// What the provider does with a family that an update of the name leaves out.
pub fn omitted_family(adapter: Option<&Adapter>) -> OmittedFamily {
    match adapter {
        Some(Adapter::Push(adapter)) => adapter.omitted_family(),
        Some(Adapter::Records(_) | Adapter::RrSets(_)) | None => OmittedFamily::Kept,
    }
}

/// The zones of an account, sorted. `None` if the provider cannot list them.
pub async fn zones(adapter: Option<&Adapter>) -> Result<Option<Vec<DomainName>>, Fault> {
    let request = match adapter {
        Some(Adapter::Records(records)) => records.list_zones(),
        Some(Adapter::RrSets(rrsets)) => rrsets.list_zones(),
        Some(Adapter::Push(_)) | None => None,
    };
    let Some(request) = request else { return Ok(None) };
    Ok(Some(request.await?.into_iter().map(|zone| zone.name).sorted().collect()))
}

/// What the provider says about the credentials.
pub async fn permissions(adapter: Option<&Adapter>) -> Option<CredentialPermissions> {
    let Some(Adapter::Records(records)) = adapter else { return None };
    Some(records.permissions()?.await)
}

/// The zone of a name. The provider is not asked if its name and ID are known. `None` if the
/// provider has no zones.
pub async fn zone(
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

/// Reads the records of all places, with one listing per zone if the provider has that.
pub(crate) async fn records(places: &[RecordPlace]) -> Vec<LookupResult> {
    with_records(find_zones(places).await).await
}

/// The addresses and the alias of a hostname in the zone of this place. `None` if the provider does
/// not show its records.
pub async fn hostname_records(
    place: &RecordPlace,
    name: &DomainName,
) -> Result<Option<Vec<Record>>, Fault> {
    let types = [RecordType::A, RecordType::Aaaa, RecordType::Cname];
    let places = types.map(|rtype| place.with_key(RrSetKey { name: name.clone(), rtype }));

    let mut all = Vec::new();
    for result in records(&places).await {
        let Some(found) = result? else { return Ok(None) };
        all.extend(found.records);
    }
    Ok(Some(all))
}

/// Adds the records to the results of [`find_zones`].
pub(crate) async fn with_records(mut results: Vec<LookupResult>) -> Vec<LookupResult> {
    let mut by_zone: HashMap<_, Vec<&mut LookupResult>> = HashMap::new();
    for result in &mut results {
        if let Ok(Some(found)) = result {
            by_zone.entry((found.account.clone(), found.zone.clone())).or_default().push(result);
        }
    }

    stream::iter(by_zone.into_values()).for_each_concurrent(PARALLEL_ZONES, fill_in_records).await;
    results
}

/// Why the provider does not return the records of this place, if it can list records.
pub async fn find_read_fault(place: RecordPlace) -> Option<Fault> {
    records(&[place]).await.remove(0).err()
}

/// Like [`records`], for names that may have become aliases, and then have no other records. Most
/// providers refuse to read those, which fails the listing of the whole zone.
pub(crate) async fn remaining_records(places: &[RecordPlace]) -> Vec<LookupResult> {
    let mut results = records(places).await;
    for (place, result) in places.iter().zip(&mut results) {
        if !result.as_ref().is_err_and(|fault| fault.class == FaultClass::Invalid) {
            continue;
        }

        let read = async |rtype| records(&[place.with_type(rtype)]).await.remove(0);
        *result = match read(RecordType::Cname).await {
            Ok(Some(alias)) if !alias.records.is_empty() && alias.key != place.key.key => {
                Ok(Some(FoundRecords { key: place.key.key.clone(), records: Vec::new(), ..alias }))
            }
            Ok(_) => read(place.key.key.rtype).await,
            // The refusal has another reason.
            Err(_) => break,
        };
    }
    results
}

/// Lists the records for the results of one zone. If that fails, each result becomes the fault.
async fn fill_in_records(mut results: Vec<&mut LookupResult>) {
    let sets = results.iter_mut().filter_map(|result| result.as_mut().ok()?.as_mut()).collect_vec();
    let keys = sets.iter().map(|set| set.key.clone()).collect_vec();

    match list(&sets[0].adapter, &sets[0].zone, &keys).await {
        Ok(records) => {
            let by_key = records.into_iter().into_group_map_by(|record| record.key.clone());
            for set in sets {
                set.records = by_key.get(&set.key).cloned().unwrap_or_default();
            }
        }
        Err(fault) => {
            for result in results {
                *result = Err(fault.clone());
            }
        }
    }
}

/// The results without their records.
pub(crate) async fn find_zones(places: &[RecordPlace]) -> Vec<LookupResult> {
    let by_account = places.iter().into_group_map_by(|place| &place.key.account);
    let lookups = by_account
        .iter()
        .map(async |(account, places)| (*account, find_zones_in_account(places).await.into_iter()));
    let mut results: HashMap<_, _> = join_all(lookups).await.into_iter().collect();

    let result_of = |place: &RecordPlace| results.get_mut(&place.key.account)?.next();
    places.iter().filter_map(result_of).collect()
}

/// An account that fails is not asked again, so the first zone is looked up alone. The other named
/// zones follow together. Without a zone's name, the adapter answers from what it has found before.
async fn find_zones_in_account(places: &[&RecordPlace]) -> Vec<LookupResult> {
    let named = places.iter().copied().filter(|place| place.zone_to_find().is_some());
    let mut unknown = named.unique_by(|place| place.zone_to_find()).collect_vec();
    if let Some(Adapter::Records(adapter)) = &places[0].adapter {
        adapter.expect_zone_lookups(unknown.len());
    }

    let mut known: HashMap<_, Result<Option<ProviderZone>, Fault>> = HashMap::new();
    let mut failure: Option<Fault> = None;
    let mut results = Vec::new();
    for place in places {
        let name = place.zone_to_find();
        if failure.is_none() && name.is_some() && !known.contains_key(&name) {
            let count = if known.is_empty() { 1 } else { unknown.len() };
            let lookups = unknown
                .drain(..count)
                .map(|place| async move { (place.zone_to_find(), place.find_zone().await) });
            let found: Vec<_> = stream::iter(lookups).buffered(PARALLEL_ZONES).collect().await;
            known.extend(found);
        }

        let zone = match (known.get(&name), &failure) {
            (Some(zone), _) => zone.clone(),
            (None, Some(fault)) => Err(fault.clone()),
            (None, None) => place.find_zone().await,
        };
        if let Err(fault) = &zone
            && fault.class != FaultClass::NoSuchZone
        {
            failure = Some(fault.clone());
        }
        results.push(zone.map(|zone| place.without_records(zone?)));
    }
    results
}

async fn list(
    adapter: &Adapter,
    zone: &ProviderZone,
    keys: &[RrSetKey],
) -> Result<Vec<Record>, Fault> {
    match adapter {
        Adapter::Records(records) => records.list_records(zone, RecordFilter::Keys(keys)).await,
        Adapter::RrSets(rrsets) => {
            let responses = SharedResponses::new(keys);
            let sets = stream::iter(keys)
                .map(|key| rrsets.get_shared(zone, key, &responses))
                .buffered(PARALLEL_REQUESTS);
            sets.map_ok(|set| records_of(&set)).try_concat().await
        }
        Adapter::Push(_) => Ok(Vec::new()),
    }
}

/// The values of a set as records, which have no identifiers.
pub(super) fn records_of(set: &RrSet) -> Vec<Record> {
    let attributes = RecordAttributes { ttl: set.ttl, ..RecordAttributes::default() };
    let record = |content: &String| Record {
        id: String::new(),
        key: set.key.clone(),
        content: content.clone(),
        attributes: attributes.clone(),
    };
    set.values.iter().map(record).collect()
}

impl FoundRecords {
    /// The records as a set.
    pub(super) fn rrset(&self) -> RrSet {
        let ttl = self.records.first().and_then(|record| record.attributes.ttl);
        let values = self.records.iter().map(|record| record.content.clone()).sorted().collect();
        RrSet { key: self.key.clone(), ttl, values }
    }
}

/// The provider that owns the domain of a name, such as `duckdns.org`.
pub(crate) fn domain_owner(name: &DomainName) -> Option<&'static ProviderInfo> {
    let mut owners = registry::with_own_zones().into_iter();
    owners.find(|info| name.longest_zone(&info.own_zones()).is_some())
}

/// The first name for which the resolvers are asked. They would remember for a while that a new
/// name does not exist.
pub(super) fn search_start(name: &DomainName) -> DomainName {
    name.parent().filter(|parent| parent.parent().is_some()).unwrap_or_else(|| name.clone())
}

/// Asks resolvers and name servers through the network of these settings.
pub(super) fn confirmer(settings: &Settings) -> Confirmer {
    Confirmer::new(round_setup::network(settings), ConfirmationSettings::default())
}

/// A zone, and the provider that runs its name servers if that is known.
type PublicZone = (DomainName, Option<&'static ProviderInfo>);

/// The zone of a name according to DNS.
pub async fn public_zone(settings: &Settings, name: &DomainName) -> Option<PublicZone> {
    let confirmer = confirmer(settings);
    let (closest, closest_operator) = find_public_zone(&confirmer, search_start(name)).await?;

    // The name can be a zone itself, such as `example.co.uk`.
    let key = &RrSetKey { name: name.clone(), rtype: RecordType::A };
    let question =
        DnsQuestion { zone: None, key, expected: &[], deadline: Instant::now() + REFERRAL_TIMEOUT };
    let (zone, operator) = match confirmer.ask_zone(&closest, question).await {
        ZoneResponse::Referral(zone) => match find_public_zone(&confirmer, zone.clone()).await {
            Some((found, operator)) if found == zone => (found, operator),
            _ => (zone, None),
        },
        // Only the resolvers can tell in a network that blocks other name servers.
        ZoneResponse::Answers(Err(_)) if closest_operator.is_none() => {
            find_public_zone(&confirmer, name.clone()).await?
        }
        ZoneResponse::Answers(_) => (closest, closest_operator),
    };

    // The servers of a top-level domain answer for domains that do not exist.
    zone.parent().is_some().then_some((zone, operator))
}

async fn find_public_zone(confirmer: &Confirmer, start: DomainName) -> Option<PublicZone> {
    let (zone, servers) = timeout(SEARCH_TIMEOUT, confirmer.find_zone(start)).await.ok()??;
    Some((zone, servers.iter().find_map(|(_, server)| name_servers::operator(server))))
}

/// The domain that was probably registered for a name, if DNS cannot tell.
pub(super) fn likely_domain(name: &DomainName) -> DomainName {
    DomainName::parse(&guess_zone(name.as_str())).unwrap_or_else(|_| name.clone())
}
