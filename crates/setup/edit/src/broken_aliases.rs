//! A user deletes the record of `example.org`, and does not think of `www`, which is an alias of
//! it. This module finds the aliases, MX records and SRV records in the same zone that stop working
//! with a deleted hostname.
//!
//! If the provider cannot list the zone, only `www` and the domain's MX records are read.

use crate::concerns::{ConcernKind, NameConcern};
use crate::entries::list_names;
use crate::lookup::{self, PARALLEL_ZONES, RecordPlace};
use crate::name_answer::NameAnswer;
use crate::name_change::AnswerChange;
use crate::planned_zones::TIME_FOR_NOTES;
use dynflare_core::name::DomainName;
use dynflare_core::record::zone::{ZoneView, alias_target};
use dynflare_core::record::{Record, RecordType, RrSetKey};
use dynflare_provider::RecordFilter;
use dynflare_report::words::group;
use dynflare_round_setup::listable_zones::listing_adapter;
use futures_util::{StreamExt as _, stream};
use std::collections::BTreeSet;
use tokio::time::timeout;

/// The concerns about the hostnames that stop resolving. A zone that cannot be read in time adds
/// none.
pub(super) async fn find(changes: &[AnswerChange]) -> Vec<NameConcern> {
    let ended = changes.iter().filter(|change| {
        change.before.as_ref().is_some_and(NameAnswer::has_own_records)
            && change.after.as_ref().is_some_and(NameAnswer::is_empty)
    });
    let places = ended.map(|change| &change.place);
    let by_zone = group(places.map(|place| ((&place.key.account, &place.zone), place)));

    let searches = by_zone.into_iter().map(|(_, places)| async move {
        let names = places.iter().map(|place| place.name()).collect();
        let zone = places[0].zone.as_ref();
        let records = timeout(TIME_FOR_NOTES, read_zone(places[0], &names)).await.ok().flatten();
        zone.zip(records).map_or_default(|(zone, records)| describe(zone, &records, &names))
    });
    stream::iter(searches).buffered(PARALLEL_ZONES).concat().await
}

async fn read_zone(place: &RecordPlace, ended: &BTreeSet<&DomainName>) -> Option<Vec<Record>> {
    let name = place.zone.clone()?;
    let records = if let Some(adapter) = listing_adapter(place.adapter.as_ref()?) {
        let zone = place.find_zone().await.ok()??;
        adapter.list_records(&zone, RecordFilter::All).await.ok()?
    } else {
        let mut keys = vec![RrSetKey { name: name.clone(), rtype: RecordType::Mx }];
        if ended.contains(&name) {
            let www = DomainName::parse_in("www", &name).ok()?;
            keys.push(RrSetKey { name: www, rtype: RecordType::Cname });
        }

        let places: Vec<_> = keys.into_iter().map(|key| place.with_key(key)).collect();
        let sets = lookup::records(&places).await.into_iter().flatten().flatten();
        sets.flat_map(|set| set.records).collect()
    };
    Some(records)
}

fn describe(
    zone: &DomainName,
    records: &[Record],
    ended: &BTreeSet<&DomainName>,
) -> Vec<NameConcern> {
    let zone = ZoneView::complete(zone.clone(), records.to_vec());
    let ended_target = |records: &[Record]| {
        let chain = zone.follow(records);
        let mut targets = chain.links.iter().filter_map(|link| alias_target(link));
        targets.find(|target| ended.contains(target))
    };
    let staying = zone.hostnames().iter().filter(|(name, _)| !ended.contains(name));
    let aliases = staying.filter_map(|(name, records)| Some((ended_target(records)?, name)));

    let mut concerns = Vec::new();
    for (target, names) in group(aliases) {
        let reason = if names.len() == 1 { "it is an alias" } else { "they are aliases" };
        let message =
            format!("{} will stop working too, because {reason} of {target}", list_names(names));
        concerns.push(NameConcern { kind: ConcernKind::BreaksAliases, message, hint: None });
    }
    concerns.extend(describe_services(records, ended));
    concerns
}

/// The MX and SRV records whose server stops resolving.
fn describe_services(records: &[Record], ended: &BTreeSet<&DomainName>) -> Vec<NameConcern> {
    let ended_server = |record: &Record| {
        let server = DomainName::parse(record.content.rsplit(' ').next()?).ok()?;
        let is_service = matches!(record.key.rtype, RecordType::Mx | RecordType::Srv);
        (is_service && ended.contains(&server)).then_some(server)
    };
    let services = records.iter().filter_map(|one| Some((ended_server(one)?, &one.key)));

    let mut concerns = Vec::new();
    for (server, keys) in group(services) {
        let records = list_names(keys);
        let message = format!(
            "mail or other services will stop working, because these records lead to {server}: {records}"
        );
        concerns.push(NameConcern { kind: ConcernKind::BreaksAliases, message, hint: None });
    }
    concerns
}
