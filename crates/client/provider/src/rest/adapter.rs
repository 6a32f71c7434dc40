//! Provides RRsets for every row. It reads the current records, and [`replacement`] changes them.

mod replacement;

use crate::blocking_aliases::BlockingAliases;
use crate::provider_entry::{ProviderEntries, ProviderEntry};
use crate::push::ShortDigest;
use crate::rest::api_client::{ApiClient, RequestSubject};
use crate::rest::current_records::{CurrentRecord, CurrentRecords};
use crate::rest::lists::ZoneEntry;
use crate::rest::locked_zones::LockedZones;
use crate::rest::record_lister::RecordLister;
use crate::rest::records::{ApiRecord, NewRecord, RecordQuery, RecordWritability};
use crate::rest::response::{ApiResponse, JsonExt};
use crate::rest::row::ApiWrites;
use crate::rest::shared_responses::SharedResponses;
use crate::rest::zones::RestZoneCache;
use crate::{
    ListedRecord, NEW_RECORD_TTL, ProviderZone, RestrictionRule, RrSetAdapter, ServedNames,
    unchanged,
};
use async_trait::async_trait;
use dynflare_core::fault::{Fault, FaultClass};
use dynflare_core::name::DomainName;
use dynflare_core::plan::RrSetReplacement;
use dynflare_core::record::{RecordType, RrSet, RrSetKey};
use dynflare_net::BoxFuture;
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};

/// The maximum number of names and types in one request. All of them are read first, which must not
/// take long.
pub(super) const MAX_BULK: usize = 20;

/// An account at a provider with its own HTTP API.
pub(super) struct RestAdapter {
    pub(super) client: ApiClient,
    pub(super) zones: RestZoneCache,
    lister: RecordLister,
    /// The minimum TTL of each zone that was asked for it.
    min_ttls: tokio::sync::Mutex<BTreeMap<ProviderZone, u32>>,
    /// The records that had routing lines when they were last read.
    routed_records: parking_lot::Mutex<BTreeSet<RrSetKey>>,
    /// The records that were behind the provider's CDN when they were last read.
    cdn_records: parking_lot::Mutex<BTreeSet<RrSetKey>>,
    aliases: BlockingAliases,
    locked_zones: LockedZones,
    provider_entries: ProviderEntries,
    /// The zones whose records had no effect when they were last read, with the reason.
    ineffective_zones: parking_lot::Mutex<BTreeMap<ProviderZone, Fault>>,
    /// The records that had a restriction when they were last read.
    restrictions: parking_lot::Mutex<BTreeMap<RrSetKey, RestrictionRule>>,
}

/// What the API has returned for one name and type.
struct ReadOutcome {
    current: CurrentRecords,
    /// The other data that a write must send back.
    other_data: Vec<Value>,
}

impl RestAdapter {
    pub(super) fn new(client: ApiClient) -> Self {
        Self {
            client,
            zones: RestZoneCache::default(),
            lister: RecordLister::default(),
            min_ttls: tokio::sync::Mutex::default(),
            routed_records: parking_lot::Mutex::default(),
            cdn_records: parking_lot::Mutex::default(),
            aliases: BlockingAliases::default(),
            locked_zones: LockedZones::default(),
            provider_entries: ProviderEntries::default(),
            ineffective_zones: parking_lot::Mutex::default(),
            restrictions: parking_lot::Mutex::default(),
        }
    }

    fn query<'a>(&'a self, zone: &'a ProviderZone, key: &'a RrSetKey) -> RecordQuery<'a> {
        RecordQuery { account: &self.client.account, zone, key, page: None, listing: None }
    }

    /// Reads the records with this name and type. With `shared`, the responses may be those to
    /// other reads of the same listing.
    async fn read(
        &self,
        zone: &ProviderZone,
        key: &RrSetKey,
        shared: Option<&SharedResponses>,
    ) -> Result<ReadOutcome, Fault> {
        let row = self.client.row;
        let listing = shared.map(|shared| shared.scope.in_run(self.zones.is_complete()));
        let query = RecordQuery { listing, ..self.query(zone, key) };
        let list = self.lister.fetch(&self.client, query, shared).await?;
        self.note_effect(zone, &list.last_response);
        self.note_restriction(&query, &list.last_response);
        let entries = self.client.api.extras.provider_entries(&query, &list.last_response);
        self.provider_entries.note(key, entries);

        let mut records = Vec::new();
        let mut other_data = Vec::new();
        for entry in list.items {
            match entry {
                ZoneEntry::Record(record) => records.push(record),
                ZoneEntry::Other(value) => other_data.push(value),
            }
        }

        self.note_cdn(key, &records);
        let current = CurrentRecords::new(row, &query, without_repetitions(row.writes, records));
        self.note_routing_lines(key, &current);
        self.aliases.note(key, current.blocking_alias());
        Ok(ReadOutcome { current, other_data })
    }

    async fn read_rrset(
        &self,
        zone: &ProviderZone,
        key: &RrSetKey,
        shared: Option<&SharedResponses>,
    ) -> Result<RrSet, Fault> {
        // The configuration check cannot know this if the zone is `auto`.
        let info = self.client.info;
        if key.name == zone.name && !info.capabilities.apex {
            let description = format!("{} does not support records for the zone itself", info.name);
            return Err(Fault { hint: info.apex_hint(), ..Fault::invalid(description) });
        }

        let outcome = self.read(zone, key, shared).await;
        let current = outcome.inspect_err(|fault| self.zones.forget_after(fault))?.current;
        current.rrset(info.min_ttl)
    }

    async fn read_alias(
        &self,
        zone: &ProviderZone,
        name: &DomainName,
        shared: Option<&SharedResponses>,
    ) -> Option<String> {
        if !self.client.api.has_aliases {
            return None;
        }

        let key = RrSetKey { name: name.clone(), rtype: RecordType::Cname };
        self.read(zone, &key, shared).await.ok()?.current.alias_target()
    }

    fn note_routing_lines(&self, key: &RrSetKey, current: &CurrentRecords) {
        let mut routed = self.routed_records.lock();
        if current.has_routing_lines() {
            routed.insert(key.clone());
        } else {
            routed.remove(key);
        }
    }

    fn note_cdn(&self, key: &RrSetKey, records: &[ApiRecord]) {
        let mut cdn_records = self.cdn_records.lock();
        if records.iter().any(|record| self.client.api.extras.is_behind_cdn(record)) {
            cdn_records.insert(key.clone());
        } else {
            cdn_records.remove(key);
        }
    }

    fn note_effect(&self, zone: &ProviderZone, response: &ApiResponse) {
        let mut ineffective = self.ineffective_zones.lock();
        match self.client.api.extras.ineffective_zone_fault(response) {
            Some(fault) => ineffective.insert(zone.clone(), fault),
            None => ineffective.remove(zone),
        };
    }

    fn note_restriction(&self, query: &RecordQuery<'_>, list: &ApiResponse) {
        match (self.client.api.restriction)(query, list) {
            Some(rule) => self.restrictions.lock().insert(query.key.clone(), rule),
            None => self.restrictions.lock().remove(query.key),
        };
    }

    /// The minimum TTL of this zone, if it differs between zones.
    async fn min_ttl(&self, zone: &ProviderZone) -> Option<u32> {
        let (request, pointer) = self.client.api.extras.min_ttl_request(zone)?;

        let mut known = self.min_ttls.lock().await;
        if let Some(min_ttl) = known.get(zone) {
            return Some(*min_ttl);
        }

        // Without a response, the provider's general minimum applies.
        let response = self.client.read(request).await.ok()?;
        let min_ttl = response.ttl(pointer)?;
        known.insert(zone.clone(), min_ttl);
        Some(min_ttl)
    }
}

fn is_outage(fault: &Fault) -> bool {
    matches!(fault.class, FaultClass::Unavailable | FaultClass::RateLimited)
}

/// A list that shifts between two pages contains a record twice. An update would change it, and
/// then delete it as a duplicate. The identifier alone is not enough, because it may be that of the
/// RRset.
fn without_repetitions(writes: ApiWrites, mut records: Vec<ApiRecord>) -> Vec<ApiRecord> {
    // Equal records without identifiers may both exist, and then need a request each.
    let has_single_writes = matches!(writes, ApiWrites::Records(_));

    let mut seen = BTreeSet::new();
    records.retain(|ApiRecord { id, value, ttl, line, json, .. }| {
        (has_single_writes && id.is_empty())
            || seen.insert((id.clone(), value.clone(), *ttl, line.clone(), json.to_string()))
    });
    records
}

#[async_trait]
impl RrSetAdapter for RestAdapter {
    async fn find_zone(
        &self,
        zone: Option<&DomainName>,
        name: &DomainName,
    ) -> Result<ProviderZone, Fault> {
        match zone {
            Some(zone) => self.zone_named(zone).await,
            None => self.longest_zone(name).await,
        }
    }

    fn list_zones(&self) -> Option<BoxFuture<'_, Result<Vec<ProviderZone>, Fault>>> {
        self.client.row.zones.as_ref()?;
        Some(Box::pin(self.all_zones()))
    }

    fn needs_zone_list(&self) -> bool {
        self.client.row.zones.is_some_and(|list| list.is_used_by_search(&self.client.account))
    }

    async fn get(&self, zone: &ProviderZone, key: &RrSetKey) -> Result<RrSet, Fault> {
        self.read_rrset(zone, key, None).await
    }

    async fn get_shared(
        &self,
        zone: &ProviderZone,
        key: &RrSetKey,
        responses: &SharedResponses,
    ) -> Result<RrSet, Fault> {
        self.read_rrset(zone, key, Some(responses)).await
    }

    async fn list(&self, zone: &ProviderZone, key: &RrSetKey) -> Result<Vec<ListedRecord>, Fault> {
        self.read(zone, key, None).await?.current.listing()
    }

    async fn find_alias(&self, zone: &ProviderZone, name: &DomainName) -> Option<String> {
        self.read_alias(zone, name, None).await
    }

    async fn find_alias_shared(
        &self,
        zone: &ProviderZone,
        name: &DomainName,
        responses: &SharedResponses,
    ) -> Option<String> {
        self.read_alias(zone, name, Some(responses)).await
    }

    async fn new_record_ttl(&self, zone: &ProviderZone) -> Option<u32> {
        let min_ttl = self.min_ttl(zone).await?;
        Some((self.client.api.nearest_ttl)(NEW_RECORD_TTL.max(min_ttl)))
    }

    fn lists_aliases_separately(&self) -> bool {
        self.client.api.has_aliases
    }

    fn blocking_alias(&self, key: &RrSetKey) -> Option<String> {
        self.aliases.target(key)
    }

    fn provider_entries(&self, key: &RrSetKey) -> Vec<ProviderEntry> {
        self.provider_entries.get(key)
    }

    fn has_public_zones(&self) -> bool {
        self.client.info.has_public_zones()
    }

    fn parking_value(&self) -> Option<&'static str> {
        self.client.api.extras.parking_value()
    }

    fn write_quota_digest(&self, salt: u64) -> Option<ShortDigest> {
        self.client.info.write_quota?;

        let [a, b, c, ..] = self.client.account.digest(&salt.to_le_bytes());
        Some([a, b, c])
    }

    fn ineffective_zone_fault(&self, zone: &ProviderZone) -> Option<Fault> {
        self.ineffective_zones.lock().get(zone).cloned()
    }

    fn restriction(&self, key: &RrSetKey) -> Option<RestrictionRule> {
        self.restrictions.lock().get(key).cloned()
    }

    fn served_names(&self) -> Option<BoxFuture<'_, Result<ServedNames, Fault>>> {
        let (request, read) = self.client.api.extras.served_names_request()?;
        Some(Box::pin(async move {
            let fault = match self.client.read(request).await.map(|response| read(&response)) {
                Ok(names) if !names.is_empty() => return Ok(names),
                // Waiting would not help, so the listing alone decides.
                Err(fault) if fault.class == FaultClass::Denied => return Ok(ServedNames::new()),
                Err(fault) if is_outage(&fault) => fault,
                // The API also answers while the name server restarts.
                Ok(_) | Err(_) => {
                    Fault::new(FaultClass::Unavailable, "the DNS server does not list its hosts")
                        .with_hint("if this continues, check that the DNS server is running")
                }
            };

            let what = format!("cannot check whether this change is safe: {}", fault.what);
            Err(Fault { what, ..fault })
        }))
    }

    fn exceeded_pages(&self, zone: &ProviderZone) -> usize {
        self.lister.exceeded_pages(zone)
    }

    fn set_exceeded_pages(&self, zone: &ProviderZone, pages: usize) {
        self.lister.set_exceeded_pages(zone, pages);
    }

    fn unforeseen_reads(&self) -> usize {
        self.lister.unforeseen_reads()
    }

    fn may_list_late(&self) -> bool {
        true
    }

    fn has_routing_lines(&self, key: &RrSetKey) -> bool {
        self.routed_records.lock().contains(key)
    }

    fn is_behind_cdn(&self, key: &RrSetKey) -> bool {
        self.cdn_records.lock().contains(key)
    }

    async fn replace(&self, zone: &ProviderZone, step: &RrSetReplacement) -> Result<(), Fault> {
        self.replace_after(zone, step, None).await
    }

    async fn rewrite(&self, zone: &ProviderZone, set: &RrSet) -> Result<bool, Fault> {
        let raising = self.client.api.ttl_raising;
        let minimum = self.client.info.min_ttl;
        // The write would change the TTL.
        if set.ttl.is_some_and(|ttl| ttl < minimum && raising.applies_at_once(ttl)) {
            return Ok(false);
        }

        let ApiWrites::Records(writes) = self.client.row.writes else {
            return self.replace(zone, &unchanged(set)).await.map(|()| true);
        };

        let current = self.read(zone, &set.key, None).await?.current;
        let Some(CurrentRecord { record, .. }) = current.first(RecordWritability::Active) else {
            return Ok(false);
        };

        let same_record = NewRecord {
            query: self.query(zone, &set.key),
            value: &record.value,
            ttl: record.ttl,
            previous: Some(record),
        };
        let Some(request) = writes.update(&same_record, record) else { return Ok(false) };

        match (self.client.write_unchanged(request).await, current.short_ttl(&unchanged(set))) {
            (Err(fault), Some(_)) if raising.applies_after(&fault) => Ok(false),
            (Err(fault), Some(short_ttl)) => Err(short_ttl.explain(fault)),
            (written, _) => written,
        }
    }

    fn replace_all<'a>(
        &'a self,
        zone: &'a ProviderZone,
        steps: &'a [RrSetReplacement],
    ) -> Option<BoxFuture<'a, Vec<Result<(), Fault>>>> {
        if steps.len() <= 1 {
            return None;
        }
        if let Some(order) = self.client.api.extras.write_order(steps) {
            return Some(Box::pin(self.replace_in_order(zone, steps, order)));
        }

        let request = self.client.api.bulk?;
        Some(Box::pin(async move {
            let mut results = Vec::new();
            for steps in steps.chunks(MAX_BULK) {
                results.extend(self.replace_in_bulk(request, zone, steps).await);
            }
            results
        }))
    }

    fn needs_publication(&self, zone: &ProviderZone) -> bool {
        (self.client.api.publish)(zone).is_some()
    }

    async fn publish(&self, zone: &ProviderZone) -> Result<(), Fault> {
        if let Some(request) = (self.client.api.publish)(zone) {
            let _guard = self.client.write_lock.lock().await;
            self.client.write(request, RequestSubject::Zone).await?;
        }
        Ok(())
    }

    async fn close(&self) {
        self.client.close().await;
    }
}
