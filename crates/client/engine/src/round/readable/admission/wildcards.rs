//! Finds the wildcards that answer for hostnames without records.
//!
//! If a wildcard is an alias, its target is read as well, because the first run has no state that
//! shows whether the target is local or proxied, and which IP versions it has.
//!
//! A provider with a proxy is asked for the whole zone. That also takes one request, shows all
//! further aliases, and is what a new direct record needs next.

use crate::round::readable::admission::facts::KnownRecord;
use crate::round::readable::admission::planned_records::PlannedRecords;
use crate::round::readable::admission::updated_names::is_updated;
use crate::round::readable::restrictions;
use crate::round::readable::zone::ReadableZone;
use dynflare_core::address::Family;
use dynflare_core::decision::admission::{Admission, HostnameFacts, ProxyFacts, admit};
use dynflare_core::decision::app_names::CoveringWildcard;
use dynflare_core::desired::app_rules::ExistingNamePolicy;
use dynflare_core::fault::Fault;
use dynflare_core::name::DomainName;
use dynflare_core::record::zone::{ZoneView, alias_target, answering_keys, has_proxy};
use dynflare_core::record::{Record, RrSetKey};
use dynflare_provider::RecordRestriction;
use itertools::Itertools;
use std::collections::{BTreeMap, BTreeSet};

/// The wildcard of each hostname, or why it could not be read.
pub(super) type WildcardsByName<'a> =
    BTreeMap<&'a DomainName, Result<Option<CoveringWildcard>, Fault>>;

/// Why names could not be read.
type FaultsByName = BTreeMap<DomainName, Fault>;

/// Reads the wildcards above these hostnames.
pub(super) async fn read<'a>(
    zone: &ReadableZone<'_>,
    hostnames: BTreeSet<&'a DomainName>,
    policy: ExistingNamePolicy,
) -> WildcardsByName<'a> {
    let unread = ZoneView::unread(zone.identity.name.clone());
    let above: BTreeMap<_, _> =
        hostnames.into_iter().map(|name| (name, names_above(zone, &unread, name))).collect();
    let mut keys: BTreeSet<_> = above.values().flatten().flat_map(answering_keys).collect();
    let (mut known, faults) = read_keys(zone, &keys).await;

    // A new name between a hostname and its wildcard must not end the wildcard's protection.
    keys.retain(|key| key.name.is_wildcard());
    PlannedRecords::find(zone, &keys).await.add_to(&mut known);

    let mut wildcards = WildcardsByName::new();
    for (hostname, names) in above {
        let found = match names.iter().find_map(|name| faults.get(name)) {
            Some(fault) => Err(fault.clone()),
            None => Ok(closest_wildcard(zone, &known, hostname)),
        };
        wildcards.insert(hostname, found);
    }
    with_alias_targets(zone, wildcards, policy).await
}

/// Adds the addresses of its target, and the proxy behind it, to each wildcard that is an alias.
async fn with_alias_targets<'a>(
    zone: &ReadableZone<'_>,
    wildcards: WildcardsByName<'a>,
    policy: ExistingNamePolicy,
) -> WildcardsByName<'a> {
    let aliases = wildcards.values().flatten().flatten();
    let targets: BTreeSet<_> =
        aliases.filter_map(|wildcard| target_to_read(zone, wildcard, policy)).collect();
    if targets.is_empty() {
        return wildcards;
    }
    let (mut known, faults) =
        read_keys(zone, &targets.iter().flat_map(address_keys).collect()).await;

    // The round may be about to turn on the proxy for any hostname on the way.
    let mut keys = BTreeSet::new();
    for wildcard in wildcards.values().flatten().flatten() {
        if target_to_read(zone, wildcard, policy).is_some() {
            let on_the_way = known.follow(&wildcard.records).links.into_iter();
            keys.extend(on_the_way.filter_map(alias_target).flat_map(|name| address_keys(&name)));
        }
    }
    PlannedRecords::find(zone, &keys).await.add_to(&mut known);

    let with_target = |wildcard: CoveringWildcard| {
        let Some(name) = target_to_read(zone, &wildcard, policy) else { return Ok(wildcard) };
        if let Some(fault) = faults.get(&name) {
            return Err(fault.clone());
        }

        let sets = address_keys(&name).map(|key| known.rrset(&key));
        let target: Vec<Record> = sets.into_iter().flatten().flatten().collect();
        let updated_families = updated_families(zone, &name, &target);
        let is_proxied = known.follow(&wildcard.records).proxied_name().is_some();
        Ok(CoveringWildcard { target, is_proxied, updated_families, ..wildcard })
    };
    let complete = |found: Result<Option<_>, Fault>| found?.map(with_target).transpose();
    wildcards.into_iter().map(|(hostname, found)| (hostname, complete(found))).collect()
}

/// Reads at least these keys. Those of a name that has failed stay unread.
async fn read_keys(zone: &ReadableZone<'_>, keys: &BTreeSet<RrSetKey>) -> (ZoneView, FaultsByName) {
    let mut known = ZoneView::unread(zone.identity.name.clone());
    if keys.is_empty() {
        return (known, FaultsByName::new());
    }

    if let Some(Ok(whole_zone)) = zone.read_if_proxying().await {
        return (ZoneView::clone(&whole_zone), FaultsByName::new());
    }
    let listing = zone.read(keys.iter().cloned().collect()).await;

    let mut faults = FaultsByName::new();
    for name in keys.iter().map(|key| &key.name).unique() {
        let mut of_name = answering_keys(name).to_vec();
        of_name.retain(|key| keys.contains(key));

        match zone.records_in(&listing, &of_name) {
            Ok(records) => known.note_read(&of_name, records),
            Err(fault) => {
                faults.insert(name.clone(), fault);
            }
        }
    }
    (known, faults)
}

/// The target of a wildcard alias, if the decision depends on its addresses. A target in another
/// zone stays unknown, so its sites are left alone.
fn target_to_read(
    zone: &ReadableZone,
    wildcard: &CoveringWildcard,
    policy: ExistingNamePolicy,
) -> Option<DomainName> {
    if !wildcard.is_updated && policy != ExistingNamePolicy::TakeOver {
        return None;
    }
    alias_target(&wildcard.records).filter(|target| target.is_within(&zone.identity.name))
}

/// The names that show which wildcard answers for a hostname, the closest first.
fn names_above(zone: &ReadableZone, known: &ZoneView, hostname: &DomainName) -> Vec<DomainName> {
    match exclusive_wildcard(zone, hostname) {
        Some(wildcard) => vec![wildcard],
        None => known.covering_names(hostname),
    }
}

/// The wildcard that answers for a hostname, once the [`names_above`] it have been read.
fn closest_wildcard(
    zone: &ReadableZone,
    known: &ZoneView,
    hostname: &DomainName,
) -> Option<CoveringWildcard> {
    let exclusive = exclusive_wildcard(zone, hostname);
    let records: &[Record] = match &exclusive {
        Some(wildcard) => known.hostnames().get(wildcard)?,
        None => known.answer_without_records(hostname).wildcard()?,
    };

    let is_updated = match alias_target(records) {
        Some(target) => is_updated(zone.context, &zone.account, &target, None),
        None => is_updated(zone.context, &zone.account, &records[0].key.name, Some(records)),
    };
    Some(CoveringWildcard {
        records: records.to_vec(),
        target: Vec::new(),
        is_proxied: has_proxy(records),
        is_updated,
        updated_families: updated_families(zone, &records[0].key.name, records),
        excludes_hosts: exclusive.is_some(),
    })
}

/// The families that the configuration gives a hostname with these records, each with its origin.
/// The hostname may not be in this round, so the admission is asked whether it keeps one version.
fn updated_families(
    zone: &ReadableZone,
    name: &DomainName,
    records: &[Record],
) -> BTreeMap<Family, String> {
    let mut families = BTreeMap::new();
    for configured in zone.context.configured().of_name(name) {
        let settings = configured.settings;
        if settings.account != zone.account {
            continue;
        }

        let known = KnownRecord::new(zone, settings);
        let facts = HostnameFacts { records: Some(records), ..known.facts(zone) };
        if !matches!(admit(&facts, &ProxyFacts::default()), Admission::Leave(_)) {
            families.insert(facts.family(), settings.origin());
        }
    }
    families
}

/// The wildcard because of which the provider cannot have this hostname, as at OPNsense.
fn exclusive_wildcard(zone: &ReadableZone, name: &DomainName) -> Option<DomainName> {
    address_keys(name).iter().find_map(|key| match restrictions::current(zone, key)? {
        RecordRestriction::BelowWildcard(wildcard, _) => Some(wildcard),
        _ => None,
    })
}

fn address_keys(name: &DomainName) -> [RrSetKey; 2] {
    Family::BOTH.map(|family| RrSetKey { name: name.clone(), rtype: family.into() })
}
