//! Finds the typed hostnames that would make the address public without Cloudflare's proxy.
//!
//! The verdicts of the planned round show the certain cases. A person is also
//! asked in doubtful ones, for example if the proxied sites still have an older address, which is
//! usual after the previous client has stopped.

use crate::add::AddAudience;
use crate::add::decision::DecidedEntry;
use crate::add::facts::{AddFacts, NewHostname, NewRecordFacts, Objection, RecordContent};
use crate::add::questions::ProxyReason;
use dynflare_core::address::is_local_address;
use dynflare_core::name::DomainName;
use dynflare_core::record::Record;
use dynflare_core::record::zone::{Exposure, PlannedAddresses, RevealedAddress};
use itertools::Itertools as _;
use std::collections::{BTreeMap, BTreeSet};

/// The exposure of the hostnames in each listed zone, by its account and its name.
type ZoneExposures<'f, 'p> =
    BTreeMap<(&'f str, &'f DomainName), BTreeMap<&'p DomainName, Exposure>>;

/// The hostnames that certainly reveal an address. A person is also asked about leaving a proxied
/// wildcard if the address is public anyway, and about the account's unlisted zones.
pub(super) fn find_revealing<'f>(
    entries: &[DecidedEntry<'f>],
    facts: &'f AddFacts,
    audience: AddAudience,
) -> BTreeMap<&'f DomainName, RevealedAddress> {
    let planned = planned_addresses(entries, facts);
    let by_zone = exposures(&planned, facts);

    let is_person = audience == AddAudience::Person;
    let mut revealing = BTreeMap::new();
    for entry in entries {
        let by_round = entry.records().find_map(|record| match record.objection.as_ref()? {
            Objection::RevealsAddress(revealed) => Some(revealed),
            Objection::LeavesWildcard(revealed) if is_person => Some(revealed),
            _ => None,
        });

        if let Some(revealed) =
            by_round.or_else(|| hidden_elsewhere(entry, facts, &by_zone).filter(|_| is_person))
        {
            revealing.insert(&entry.hostname.name, revealed.clone());
        }
    }
    revealing
}

/// What the other zones hide, if that of the hostname does not have its connection at all.
fn hidden_elsewhere<'z>(
    entry: &DecidedEntry<'_>,
    facts: &AddFacts,
    by_zone: &'z ZoneExposures<'_, '_>,
) -> Option<&'z RevealedAddress> {
    let name = &entry.hostname.name;
    let own = &facts.zone_of(entry.hostname)?.listing;
    let mut in_own_zone =
        by_zone.iter().filter(|(zone, _)| **zone == (&*own.account, own.zone.name()));
    if in_own_zone.any(|(_, exposures)| exposures.get(name) != Some(&Exposure::Absent)) {
        return None;
    }
    let all = by_zone.values().filter_map(|exposures| exposures.get(name));

    let mut hidden = None;
    for exposure in all {
        match exposure {
            Exposure::Hidden(revealed) => hidden = hidden.or(Some(revealed)),
            Exposure::Public | Exposure::BehindWildcard(_) => return None,
            Exposure::Absent => {}
        }
    }
    hidden
}

/// The hostnames whose direct record may be the first with its address, while the user hides other
/// hostnames behind the proxy. They can also be [revealing](find_revealing).
pub(super) fn find_doubtful<'f>(
    entries: &[DecidedEntry<'f>],
    facts: &'f AddFacts,
) -> BTreeMap<&'f DomainName, ProxyReason> {
    let mut candidates = entries.iter().collect_vec();
    candidates.retain(|entry| {
        entry.records().any(NewRecordFacts::gets_direct_address)
            && !entry.hostname.is_proxied
            && !shows_own_address(entry.hostname, facts)
    });

    // Each candidate is judged like a new hostname. Its old address may be that of another server.
    let names: BTreeSet<_> = candidates.iter().map(|entry| &entry.hostname.name).collect();
    let mut planned = planned_addresses(entries, facts);
    for record in planned.iter_mut().filter(|record| names.contains(&record.name)) {
        record.is_new = true;
        record.replaced.clear();
    }
    let by_zone = exposures(&planned, facts);

    let has_listed_proxy =
        facts.configured.has_proxy || facts.hostnames.iter().any(|hostname| hostname.is_proxied);
    let mut doubtful = BTreeMap::new();
    for entry in candidates {
        let name = &entry.hostname.name;
        if facts.is_zone_unread(entry.hostname) {
            doubtful.insert(name, ProxyReason::UnreadZone);
        }
        let Some(zone) = facts.zone_of(entry.hostname) else { continue };

        let mut in_zones = by_zone.values().filter_map(|exposures| exposures.get(name));
        let is_public = in_zones.contains(&Exposure::Public)
            || entry.records().any(|record| !record.desired.is_disjoint(&facts.configured.direct));
        if !is_public && (has_listed_proxy || !zone.proxied.is_empty()) {
            doubtful.insert(name, ProxyReason::OtherProxiedNames);
        }
    }
    doubtful
}

/// Whether a direct hostname has our public address, or the same address as a proxied one. The
/// latter is a working `vpn` next to the websites, and both are outdated.
fn shows_own_address(hostname: &NewHostname, facts: &AddFacts) -> bool {
    let has_own = hostname
        .records
        .values()
        .any(|record| record.content == RecordContent::OwnAddress && record.gets_public_address());

    let existing = facts.existing_records(hostname).iter().filter_map(Record::address);
    let mut public = existing.filter(|address| !is_local_address(*address));
    has_own || public.any(|address| facts.zones.iter().any(|zone| zone.proxied.contains(&address)))
}

/// The first updates of the entries whose zone was listed.
fn planned_addresses(entries: &[DecidedEntry<'_>], facts: &AddFacts) -> Vec<PlannedAddresses> {
    let listed = entries.iter().filter(|entry| facts.zone_of(entry.hostname).is_some());
    listed.flat_map(DecidedEntry::records).map(|record| record.first_update.clone()).collect()
}

fn exposures<'f, 'p>(
    planned: &'p [PlannedAddresses],
    facts: &'f AddFacts,
) -> ZoneExposures<'f, 'p> {
    let mut by_zone = ZoneExposures::new();
    for listing in facts.zones.iter().map(|zone| &zone.listing) {
        let exposures = listing.zone.exposures(planned, &facts.earlier_addresses);
        by_zone.insert((&listing.account, listing.zone.name()), exposures);
    }
    by_zone
}
