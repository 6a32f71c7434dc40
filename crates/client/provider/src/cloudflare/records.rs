//! Reads records: by name and type, or the whole zone if that needs fewer requests.

use crate::cloudflare::client::{CloudflareClient, CloudflareListRequest};
use crate::cloudflare::json::CloudflareRecord;
use crate::{ProviderZone, RecordFilter};
use dynflare_core::fault::Fault;
use dynflare_core::name::DomainName;
use dynflare_core::record::{Record, RecordType, RrSetKey};
use futures_util::future::join_all;
use itertools::Itertools;
use std::collections::BTreeSet;

/// The page size for a whole zone. The API allows up to 5,000,000 (default 100). 5,000 is more than
/// every plan except Enterprise allows, so usually one page contains all records. It also limits a
/// response to a few megabytes.
/// <https://developers.cloudflare.com/api/resources/dns/subresources/records/methods/list/>
const WHOLE_ZONE_PAGE: u64 = 5000;
/// The page size for one name, which is the API's default.
const KEY_PAGE: u64 = 100;
/// Up to this number of names, each one is read with its own request, in parallel.
const MAX_SINGLE_READS: usize = 2;

/// The records in `scope`, without duplicates. The result also contains a CNAME at the name of a
/// requested address, because it conflicts with the address record.
pub(super) async fn fetch_records(
    api: &CloudflareClient,
    zone: &ProviderZone,
    scope: RecordFilter<'_>,
) -> Result<Vec<Record>, Fault> {
    let RecordFilter::Keys(keys) = scope else { return list_records(api, zone, None).await };
    let wanted: BTreeSet<&RrSetKey> = keys.iter().collect();
    let names: BTreeSet<&DomainName> = keys.iter().map(|key| &key.name).collect();

    let mut records = Vec::new();
    if names.len() > MAX_SINGLE_READS {
        records = list_records(api, zone, None).await?;
    } else {
        let reads = names.into_iter().map(|name| list_records(api, zone, Some(name)));
        for found in join_all(reads).await {
            records.extend(found?);
        }
    }

    records.retain(|record| {
        wanted.contains(&record.key) || is_conflicting_alias(&record.key, &wanted)
    });
    Ok(records)
}

fn is_conflicting_alias(key: &RrSetKey, wanted: &BTreeSet<&RrSetKey>) -> bool {
    let asked_for = |rtype| wanted.contains(&RrSetKey { name: key.name.clone(), rtype });
    key.rtype == RecordType::Cname && (asked_for(RecordType::A) || asked_for(RecordType::Aaaa))
}

async fn list_records(
    api: &CloudflareClient,
    zone: &ProviderZone,
    name: Option<&DomainName>,
) -> Result<Vec<Record>, Fault> {
    let records = api.list::<CloudflareRecord>(&list_request(zone, name)).await?;
    Ok(records
        .into_iter()
        .unique_by(|record| record.id.clone())
        .filter_map(CloudflareRecord::into_record)
        .collect())
}

/// The request for the records of one name, or of the whole zone.
fn list_request<'a>(
    zone: &'a ProviderZone,
    name: Option<&DomainName>,
) -> CloudflareListRequest<'a> {
    let (filter, size) = match name {
        Some(name) => (format!("name.exact={}&", segment(name.as_str())), KEY_PAGE),
        None => (String::new(), WHOLE_ZONE_PAGE),
    };
    CloudflareListRequest {
        path: format!("{}?{filter}", path(zone)),
        size,
        zone: Some(zone.name.as_str()),
    }
}

impl CloudflareRecord {
    /// Whether the record delegates the name to other name servers.
    pub(super) fn is_delegation(&self) -> bool {
        self.rtype == "NS"
    }

    /// The record in words: "a CNAME record to www.example.net".
    pub(super) fn description(&self) -> String {
        let Self { rtype, content, .. } = self;
        let article = if rtype.starts_with('A') || rtype == "NS" { "an" } else { "a" };
        match content {
            Some(content) => format!("{article} {rtype} record to {content}"),
            None => format!("{article} {rtype} record"),
        }
    }
}

/// Finds the record that prevents a record with this name and type.
pub(super) async fn conflicting_record(
    api: &CloudflareClient,
    zone: &ProviderZone,
    key: &RrSetKey,
) -> Option<CloudflareRecord> {
    let found =
        api.page::<CloudflareRecord>(&list_request(zone, Some(&key.name)), 1).await.ok()?.items;

    let conflicts = |rtype: &str| {
        matches!(rtype, "CNAME" | "NS")
            || (key.rtype == RecordType::Cname && matches!(rtype, "A" | "AAAA"))
    };
    found.into_iter().find(|record| conflicts(&record.rtype))
}

/// The path of a zone's records.
pub(super) fn path(zone: &ProviderZone) -> String {
    format!("/zones/{}/dns_records", segment(&zone.id))
}

/// The path of one record.
pub(super) fn record_path(zone: &ProviderZone, id: &str) -> String {
    format!("{}/{}", path(zone), segment(id))
}

/// Encodes an ID as a path segment. An invalid ID in the settings must not change the path.
pub(super) fn segment(id: &str) -> String {
    form_urlencoded::byte_serialize(id.as_bytes()).collect()
}
