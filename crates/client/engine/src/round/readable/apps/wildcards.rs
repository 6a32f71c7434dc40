//! Finds the wildcards that answer for the hostnames of apps without records.
//!
//! If a wildcard is an alias, its target is read as well, because the first run has no state that
//! shows whether the target is local or proxied.

use crate::round::readable::apps::planned_records::PlannedRecords;
use crate::round::readable::apps::updated_names::is_updated;
use crate::round::readable::restrictions;
use crate::round::readable::zone::ReadableZone;
use dynflare_core::address::Family;
use dynflare_core::decision::app_names::CoveringWildcard;
use dynflare_core::decision::covering_keys;
use dynflare_core::desired::app_rules::ExistingNamePolicy;
use dynflare_core::fault::Fault;
use dynflare_core::name::DomainName;
use dynflare_core::record::{Record, RecordType, RrSetKey};
use dynflare_provider::RecordRestriction;
use dynflare_provider::registry::AttributeKind;
use std::collections::{BTreeMap, BTreeSet};

/// The wildcard of each hostname, or why it could not be read. A hostname without a wildcard has no
/// entry.
pub(super) type WildcardsByName<'a> = BTreeMap<&'a DomainName, Result<CoveringWildcard, Fault>>;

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
    let mut all_keys: BTreeSet<_> =
        hostnames.iter().flat_map(|hostname| keys_above(zone, hostname)).collect();
    if all_keys.is_empty() {
        return WildcardsByName::new();
    }
    let listing = zone.read(all_keys.iter().cloned().collect()).await;

    // A new name between a hostname and its wildcard must not end the wildcard's protection.
    all_keys.retain(|key| key.name.is_wildcard());
    let planned = PlannedRecords::find(zone, &all_keys).await;

    let mut wildcards = WildcardsByName::new();
    for hostname in hostnames {
        let keys = keys_above(zone, hostname);
        match zone.records_in(&listing, &keys) {
            Ok(existing) => {
                let records = planned.apply(&keys, &existing);
                if let Some(wildcard) = closest_wildcard(zone, hostname, records) {
                    wildcards.insert(hostname, Ok(wildcard));
                }
            }
            Err(fault) => {
                wildcards.insert(hostname, Err(fault));
            }
        }
    }
    wildcards
}

/// Adds the addresses of its target to each wildcard that is an alias.
async fn with_alias_targets<'a>(
    zone: &ReadableZone<'_>,
    wildcards: WildcardsByName<'a>,
    policy: ExistingNamePolicy,
) -> WildcardsByName<'a> {
    let readable = wildcards.values().flatten();
    let targets = readable.filter_map(|wildcard| target_to_read(zone, wildcard, policy));
    let all_keys: BTreeSet<_> = targets.flat_map(|target| address_keys(&target)).collect();
    if all_keys.is_empty() {
        return wildcards;
    }
    let listing = zone.read(all_keys.iter().cloned().collect()).await;
    let planned = PlannedRecords::find(zone, &all_keys).await;

    let with_target = |wildcard: CoveringWildcard| {
        let Some(target) = target_to_read(zone, &wildcard, policy) else { return Ok(wildcard) };
        let keys = address_keys(&target);
        let existing = zone.records_in(&listing, &keys)?;
        Ok(CoveringWildcard { target: planned.apply(&keys, &existing), ..wildcard })
    };
    wildcards.into_iter().map(|(hostname, found)| (hostname, found.and_then(with_target))).collect()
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

/// The records that show which wildcard answers for a hostname, the closest first.
fn keys_above(zone: &ReadableZone, hostname: &DomainName) -> Vec<RrSetKey> {
    match exclusive_wildcard(zone, hostname) {
        Some(wildcard) => alias_and_address_keys(&wildcard).to_vec(),
        None => covering_keys(hostname, &zone.identity.name),
    }
}

/// The wildcard among the records above a hostname, unless a closer name hides it.
fn closest_wildcard(
    zone: &ReadableZone,
    hostname: &DomainName,
    mut records: Vec<Record>,
) -> Option<CoveringWildcard> {
    let name = records.first()?.key.name.clone();
    if !name.is_wildcard() {
        return None;
    }
    records.retain(|record| record.key.name == name);

    let is_updated = match alias_target(&records) {
        Some(target) => is_updated(zone.context, &zone.account, &target, None),
        None => is_updated(zone.context, &zone.account, &name, Some(&records)),
    };
    let excludes_hosts = exclusive_wildcard(zone, hostname).is_some();
    Some(CoveringWildcard { records, target: Vec::new(), is_updated, excludes_hosts })
}

/// The wildcard because of which the provider cannot have this hostname, as at OPNsense.
fn exclusive_wildcard(zone: &ReadableZone, name: &DomainName) -> Option<DomainName> {
    address_keys(name).iter().find_map(|key| match restrictions::current(zone, key)? {
        RecordRestriction::BelowWildcard(wildcard, _) => Some(wildcard),
        _ => None,
    })
}

fn alias_target(records: &[Record]) -> Option<DomainName> {
    let alias = records.iter().find(|record| record.key.rtype == RecordType::Cname)?;
    DomainName::parse(&alias.content).ok()
}

pub(super) fn alias_and_address_keys(name: &DomainName) -> [RrSetKey; 3] {
    let [ipv4, ipv6] = address_keys(name);
    [alias_key(name), ipv4, ipv6]
}

pub(super) fn alias_key(name: &DomainName) -> RrSetKey {
    RrSetKey { name: name.clone(), rtype: RecordType::Cname }
}

fn address_keys(name: &DomainName) -> [RrSetKey; 2] {
    Family::BOTH.map(|family| RrSetKey { name: name.clone(), rtype: family.into() })
}
