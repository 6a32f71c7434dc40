//! Finds the wildcards that answer for the hostnames of apps without records.
//!
//! If a wildcard is an alias, its target is read as well, because the first run has no state that
//! shows whether the target is local or proxied. The target can be another alias of a proxied
//! hostname, so a provider with a proxy is asked for the whole zone, which also takes one request.

use crate::round::readable::admission::planned_records::PlannedRecords;
use crate::round::readable::admission::updated_names::is_updated;
use crate::round::readable::restrictions;
use crate::round::readable::zone::ReadableZone;
use dynflare_core::address::Family;
use dynflare_core::decision::app_names::CoveringWildcard;
use dynflare_core::desired::app_rules::ExistingNamePolicy;
use dynflare_core::fault::Fault;
use dynflare_core::name::DomainName;
use dynflare_core::record::zone::{ZoneView, alias_target, answering_keys, has_proxy};
use dynflare_core::record::{Record, RrSetKey};
use dynflare_provider::RecordRestriction;
use dynflare_provider::registry::AttributeKind;
use itertools::Itertools;
use std::collections::{BTreeMap, BTreeSet};

/// The wildcard of each hostname, or why it could not be read. A hostname without a wildcard has no
/// entry.
pub(super) type WildcardsByName<'a> = BTreeMap<&'a DomainName, Result<CoveringWildcard, Fault>>;

/// Why names could not be read.
type FaultsByName = BTreeMap<DomainName, Fault>;

/// Reads the wildcards above these hostnames.
pub(super) async fn read<'a>(
    zone: &ReadableZone<'_>,
    mut hostnames: BTreeSet<&'a DomainName>,
    policy: ExistingNamePolicy,
) -> WildcardsByName<'a> {
    // With `take_over`, a wildcard only matters if it has a proxy, or cannot be hidden.
    if policy == ExistingNamePolicy::TakeOver && !zone.has_attribute(AttributeKind::Proxied) {
        hostnames.retain(|hostname| exclusive_wildcard(zone, hostname).is_some());
    }

    let wildcards = read_closest(zone, hostnames).await;
    with_alias_targets(zone, wildcards, policy).await
}

async fn read_closest<'a>(
    zone: &ReadableZone<'_>,
    hostnames: BTreeSet<&'a DomainName>,
) -> WildcardsByName<'a> {
    let mut known = ZoneView::unread(zone.identity.name.clone());
    let above: BTreeMap<_, _> =
        hostnames.into_iter().map(|name| (name, names_above(zone, &known, name))).collect();
    let mut keys: BTreeSet<_> = above.values().flatten().flat_map(answering_keys).collect();
    if keys.is_empty() {
        return WildcardsByName::new();
    }
    let faults = read_into(&mut known, zone, &keys).await;

    // A new name between a hostname and its wildcard must not end the wildcard's protection.
    keys.retain(|key| key.name.is_wildcard());
    PlannedRecords::find(zone, &keys).await.add_to(&mut known);

    let mut wildcards = WildcardsByName::new();
    for (hostname, names) in above {
        if let Some(fault) = names.iter().find_map(|name| faults.get(name)) {
            wildcards.insert(hostname, Err(fault.clone()));
        } else if let Some(wildcard) = closest_wildcard(zone, &known, hostname) {
            wildcards.insert(hostname, Ok(wildcard));
        }
    }
    wildcards
}

/// Adds the addresses of its target, and the proxy behind it, to each wildcard that is an alias.
async fn with_alias_targets<'a>(
    zone: &ReadableZone<'_>,
    wildcards: WildcardsByName<'a>,
    policy: ExistingNamePolicy,
) -> WildcardsByName<'a> {
    let aliases = wildcards.values().flatten();
    let targets: BTreeSet<_> =
        aliases.filter_map(|wildcard| target_to_read(zone, wildcard, policy)).collect();
    if targets.is_empty() {
        return wildcards;
    }
    let (mut known, faults) = read_targets(zone, &targets).await;

    // The round may be about to turn on the proxy for any hostname on the way.
    let mut keys = BTreeSet::new();
    for wildcard in wildcards.values().flatten() {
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
        let target = sets.into_iter().flatten().flatten().collect();
        let is_proxied = known.follow(&wildcard.records).proxied_name().is_some();
        Ok(CoveringWildcard { target, is_proxied, ..wildcard })
    };
    wildcards.into_iter().map(|(hostname, found)| (hostname, found.and_then(with_target))).collect()
}

/// Reads the addresses of these names, and at a provider with a proxy all further aliases.
async fn read_targets(
    zone: &ReadableZone<'_>,
    targets: &BTreeSet<DomainName>,
) -> (ZoneView, FaultsByName) {
    let zone_name = zone.identity.name.clone();
    match zone.read_if_proxying().await {
        Some(Ok(whole_zone)) => (ZoneView::clone(&whole_zone), FaultsByName::new()),
        Some(Err(fault)) => {
            let faults = targets.iter().map(|name| (name.clone(), fault.clone()));
            (ZoneView::unread(zone_name), faults.collect())
        }
        None => {
            let mut known = ZoneView::unread(zone_name);
            let keys = targets.iter().flat_map(address_keys).collect();
            let faults = read_into(&mut known, zone, &keys).await;
            (known, faults)
        }
    }
}

/// Reads these keys. Those of a name that has failed stay unread.
async fn read_into(
    known: &mut ZoneView,
    zone: &ReadableZone<'_>,
    keys: &BTreeSet<RrSetKey>,
) -> FaultsByName {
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
    faults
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
        excludes_hosts: exclusive.is_some(),
    })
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
