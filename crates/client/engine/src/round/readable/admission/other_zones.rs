//! A user hides their sites in one domain, and adds the first hostname of another one. This module
//! reads what all their zones show and hide, once for each round that needs it.
//!
//! A zone is only listed if the state remembers that it hides an address, or if it has a listed
//! hostname that is proxied or unknown to the state. For all others, and after a failure, the
//! options and the state decide.

use crate::round::configured::{AllZones, ConfiguredRecord};
use crate::round::context::RoundContext;
use crate::round::desired::waiting_records::WaitingRecords;
use crate::round::isolation::run_all;
use crate::round::readable::admission::addresses::own_address;
use crate::round::readable::zone::{ReadableAdapter, ReadableZone};
use crate::round::readable::zone_lookup::ZoneFinder;
use crate::round::record::RoundRecord;
use dynflare_core::address::parse_addresses;
use dynflare_core::decision::admission::{ListedVisibility, OriginAddress};
use dynflare_core::name::DomainName;
use dynflare_core::record::zone::ZoneQuery;
use dynflare_core::record::zone::ZoneView;
use itertools::Itertools as _;
use parking_lot::Mutex;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;
use tokio::time::{Instant, timeout_at};

/// How long a new record waits for the other zones.
const TIME_LIMIT: Duration = Duration::from_secs(5);

/// How many zones are listed at most. An account can have a thousand, which would use up its
/// requests before the first record is written.
const MAX_ZONES: usize = 32;

/// The zones whose listing has been started, with the result once it has succeeded.
type Listings = BTreeMap<ZoneQuery, Option<Arc<ZoneView>>>;

pub(super) async fn read(context: &RoundContext) -> AllZones {
    let mut records = context.configured().all().collect_vec();
    records.retain(|record| has_proxy(context, &record.settings.adapter_key()));
    let listings = list_zones(context, &records).await;

    let mut visibility = ListedVisibility::default();
    for record in records {
        record.add_to(&mut visibility, listing_of(record, &listings));
    }
    for (key, proxied_name) in &context.configured().hidden_addresses {
        visibility.add_remembered(key, proxied_name);
    }
    AllZones { listings: listings.into_values().flatten().collect(), visibility }
}

/// Waits for the addresses of the round's records outside of this zone. If one of them is also that
/// of a new record, the listing of the other zone would show it or not, depending on its time.
pub(super) async fn detected_addresses(zone: &ReadableZone<'_>) -> Vec<OriginAddress> {
    let mut records = RoundRecord::all(zone.context);
    records.retain(|record| {
        let is_in_zone =
            record.account == zone.account && record.name().is_within(&zone.identity.name);
        !is_in_zone
            && record.key().rtype.is_address()
            && record.is_detected()
            && !record.template.has_host_id()
            && has_proxy(zone.context, &record.adapter_key())
    });

    let mut detected = BTreeSet::new();
    let mut waiting = WaitingRecords::new(&records);
    while let Some(ready) = waiting.next().await {
        for (record, known) in ready {
            for address in parse_addresses(own_address(record, &known).values()) {
                detected.insert(OriginAddress { origin: record.origin(), address });
            }
        }
    }
    detected.into_iter().collect()
}

fn has_proxy(context: &RoundContext, adapter_key: &str) -> bool {
    ReadableAdapter::of(context, adapter_key).is_some_and(ReadableAdapter::has_proxy)
}

/// The zones that are known to hide an address come first.
async fn list_zones(context: &RoundContext, records: &[ConfiguredRecord<'_>]) -> Listings {
    let remembered = context.configured().hidden_addresses.iter();
    let mut searches =
        remembered.map(|(key, _)| ZoneFinder::of_zone(&key.account, &key.zone)).collect_vec();
    searches.retain(|search| has_proxy(context, &search.adapter_key));

    let proxied = records.iter().filter(|record| record.is_proxied());
    let unknown = records.iter().filter(|record| record.is_unknown());
    searches.extend(proxied.chain(unknown).map(|record| ZoneFinder::of(record.settings)));

    let deadline = Instant::now() + TIME_LIMIT;
    let listings = Mutex::new(Listings::new());
    let mut requests = Vec::new();
    for search in searches.into_iter().unique_by(|search| (search.account, search.name)) {
        requests.push(((), timeout_at(deadline, list_zone(context, search, &listings))));
    }
    run_all(requests).await;
    listings.into_inner()
}

async fn list_zone(context: &RoundContext, search: ZoneFinder<'_>, listings: &Mutex<Listings>) {
    let is_full = || listings.lock().len() >= MAX_ZONES;
    if is_full() {
        return;
    }

    let Some(Ok(zone)) = ReadableZone::find(context, &search).await else { return };
    let query = ZoneQuery::new(&zone.account, &zone.identity.name);
    if is_full() || listings.lock().contains_key(&query) {
        return;
    }

    listings.lock().insert(query.clone(), None);
    let listed = zone.read_if_proxying().await.and_then(Result::ok);
    listings.lock().insert(query, listed);
}

/// The closest listed zone of the record's account.
fn listing_of<'l>(record: ConfiguredRecord, listings: &'l Listings) -> Option<&'l ZoneView> {
    let name = &record.settings.template.key().name;
    let mut domains = std::iter::successors(Some(name.clone()), DomainName::parent);
    domains
        .find_map(|name| listings.get(&ZoneQuery::new(&record.settings.account, &name))?.as_deref())
}
