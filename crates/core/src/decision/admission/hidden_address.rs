//! Refuses a new direct record that would reveal an address, or take a site out of the proxy.
//!
//! All sites of a zone are proxied, and a cron line, a container's label or a router adds a
//! hostname. A leak cannot be undone, and guessing the proxy would break a new VPN, so the user must
//! decide. The same goes for a hostname below a proxied wildcard, even if its address is public.
//!
//! The rule applies to a record that would be direct and public for the first time, and has no
//! option `proxied`. An existing direct record with a public address is never refused, even a
//! placeholder, because its owner has turned the proxy off. The first of these that shows or hides
//! the address decides:
//!
//! 1. The [listing of the hostname's zone](crate::record::zone::Exposure).
//! 2. The [listed hostnames](crate::decision::admission::ListedVisibility) of that zone that get the
//!    same address, and what the state remembers about the zone.
//! 3. The same two for the zones of all listed hostnames, and for all remembered zones. The record
//!    is refused if one of them hides the address, and none shows it.
//!
//! Most accounts have no proxy, and their records are admitted at once. In the others, a record
//! waits for the updates of the zone's other records, and for the addresses of those in other
//! zones, so that its verdict does not depend on which source answers first.

use crate::address::{Family, is_local_address, parse_addresses};
use crate::decision::admission::visibility::{ListedVisibility, Visibility};
use crate::decision::admission::{
    Admission, AdmissionRefusal, HostAddress, HostnameFacts, MissingFact,
};
use crate::decision::app_names::AppTreatment;
use crate::name::DomainName;
use crate::record::Record;
use crate::record::zone::{
    Exposure, PlannedAddresses, ProxyProtection, RevealedAddress, ZoneView, has_proxy,
};
use crate::saved_state::left_name::LeftName;
use alloc::collections::{BTreeMap, BTreeSet};
use alloc::vec::Vec;
use core::net::IpAddr;

/// What is known about the proxy around a hostname. All hostnames of a zone share these facts.
#[derive(Debug, Default)]
pub struct ProxyFacts<'a> {
    /// Whether one of the zone's records asks for the proxy in this round.
    pub is_proxy_requested: bool,
    /// What the hostname's zone shows and hides.
    pub zone: Option<ZoneEvidence<'a>>,
    /// The same for the zones of all listed hostnames, and for the remembered zones.
    pub all_zones: Option<ZoneEvidence<'a>>,
    /// Whether both consider the updates of all records in the zone, with both IP versions.
    pub has_all_updates: bool,
}

/// What one or more zones show and hide.
#[derive(Debug)]
pub struct ZoneEvidence<'a> {
    /// Whether they hide any address at all.
    has_proxy: bool,
    /// One map for each listing.
    exposures: Vec<BTreeMap<&'a DomainName, Exposure>>,
    listed: &'a ListedVisibility,
}

impl<'a> ZoneEvidence<'a> {
    /// `listings` are complete zones. The last two arguments are those of [`ZoneView::exposures`].
    pub fn new(
        listings: &[&ZoneView],
        listed: &'a ListedVisibility,
        updates: &'a [PlannedAddresses],
        earlier: &BTreeSet<IpAddr>,
    ) -> Self {
        let records = listings.iter().flat_map(|zone| zone.hostnames().values().flatten());
        Self {
            has_proxy: has_proxy(records) || listed.hides_any(),
            exposures: listings.iter().map(|zone| zone.exposures(updates, earlier)).collect(),
            listed,
        }
    }

    /// What the listings say about a hostname, and then what the listed hostnames say.
    fn findings(&self, facts: &HostnameFacts) -> Vec<Exposure> {
        let in_listings = self.exposures.iter().filter_map(|by_name| by_name.get(facts.name()));
        let mut findings: Vec<Exposure> = in_listings.cloned().collect();
        findings.push(self.finding_of_listed(facts));

        findings.retain(|finding| *finding != Exposure::Absent);
        findings
    }

    fn finding_of_listed(&self, facts: &HostnameFacts) -> Exposure {
        let mut finding = Exposure::Absent;
        for (origin, family) in origins_of_public_addresses(facts) {
            let (proxied_name, protection) = match self.listed.of(origin, family) {
                Some(Visibility::Shown) => return Exposure::Public,
                Some(Visibility::Hidden(name)) => (name.clone(), ProxyProtection::Address),
                Some(Visibility::Remembered(name)) => (name.clone(), ProxyProtection::Remembered),
                None => continue,
            };

            if finding == Exposure::Absent {
                let has_local_address = has_local_address(facts);
                let revealed = RevealedAddress { proxied_name, has_local_address, protection };
                finding = Exposure::Hidden(revealed);
            }
        }
        finding
    }
}

/// Objects if the record would reveal an address or leave the proxy, or may do so.
pub(super) fn check(
    facts: &HostnameFacts,
    treatment: Option<AppTreatment>,
    proxy: &ProxyFacts,
) -> Result<(), Admission> {
    if !is_first_direct_record(facts, treatment)? || has_nothing_to_reveal(facts, proxy)? {
        return Ok(());
    }
    if !proxy.has_all_updates {
        return Err(Admission::Needs(MissingFact::OtherUpdates));
    }

    // A hostname without an exposure has got the proxy in this round.
    let zone = own_zone(proxy)?;
    if !zone.exposures.iter().any(|by_name| by_name.contains_key(facts.name())) {
        return Ok(());
    }

    match find_exposure(facts, proxy)? {
        Exposure::Public => Ok(()),
        // The table for apps has decided whether the app gets the proxy of its wildcard.
        Exposure::BehindWildcard(_) if facts.template.is_for_app() => Ok(()),
        Exposure::Absent => judge(facts, None),
        Exposure::Hidden(revealed) | Exposure::BehindWildcard(revealed) => {
            judge(facts, Some(revealed))
        }
    }
}

/// Whether the update would publish a public address without the proxy for the first time, and the
/// user has not asked for that.
fn is_first_direct_record(
    facts: &HostnameFacts,
    treatment: Option<AppTreatment>,
) -> Result<bool, Admission> {
    let is_proxied = facts.records.is_some_and(has_proxy);
    if !facts.can_be_proxied || facts.history.was_direct || is_proxied {
        return Ok(false);
    }

    let update = facts.update.ok_or(Admission::Needs(MissingFact::Update(treatment)))?;
    Ok(update.may_reveal_address())
}

/// Whether the record may be written, whatever the other detection and the other updates bring.
fn has_nothing_to_reveal(facts: &HostnameFacts, proxy: &ProxyFacts) -> Result<bool, Admission> {
    if proxy.is_proxy_requested || own_zone(proxy)?.has_proxy {
        return Ok(false);
    }
    Ok(own_zone(proxy)?.findings(facts).contains(&Exposure::Public) || !all_zones(proxy)?.has_proxy)
}

/// The three steps at the top of this file.
fn find_exposure(facts: &HostnameFacts, proxy: &ProxyFacts) -> Result<Exposure, Admission> {
    if let Some(first) = own_zone(proxy)?.findings(facts).into_iter().next() {
        return Ok(first);
    }

    let findings = all_zones(proxy)?.findings(facts);
    if findings.contains(&Exposure::Public) {
        return Ok(Exposure::Public);
    }
    Ok(findings.into_iter().next().unwrap_or(Exposure::Absent))
}

fn own_zone<'p>(proxy: &'p ProxyFacts) -> Result<&'p ZoneEvidence<'p>, Admission> {
    proxy.zone.as_ref().ok_or(Admission::Needs(MissingFact::WholeZone))
}

fn all_zones<'p>(proxy: &'p ProxyFacts) -> Result<&'p ZoneEvidence<'p>, Admission> {
    proxy.all_zones.as_ref().ok_or(Admission::Needs(MissingFact::OtherZones))
}

/// Decides about a record whose address no direct record shows, or whose wildcard is proxied.
/// `hidden` is set if the proxy protects the address or the hostname.
fn judge(facts: &HostnameFacts, hidden: Option<RevealedAddress>) -> Result<(), Admission> {
    let is_ipv6 = facts.family() == Family::V6;
    if is_ipv6 && *facts.other_address == HostAddress::Unknown {
        return Err(Admission::Needs(MissingFact::Ipv4OfProxiedSites));
    }

    let may_omit = is_ipv6 && (facts.has_automatic_types || facts.template.is_for_app());
    match hidden {
        None => Ok(()),
        Some(revealed) if revealed.has_local_address && may_omit => {
            Err(Admission::Leave(LeftName::hidden_address()))
        }
        Some(revealed) => Err(Admission::Refuse(AdmissionRefusal::RevealsAddress(revealed))),
    }
}

/// The hostname's own origin, and all others that have given one of its public addresses.
fn origins_of_public_addresses<'f>(facts: &HostnameFacts<'f>) -> Vec<(&'f str, Family)> {
    let mut origins = Vec::new();
    for family in Family::BOTH {
        let mut addresses = parse_addresses(facts.address_of(family).values());
        addresses.retain(|address| !is_local_address(*address));
        if !addresses.is_empty() {
            origins.push((facts.origin, family));
        }

        let equal = facts.detected.iter().filter(|one| addresses.contains(&one.address));
        origins.extend(equal.map(|one| (one.origin.as_str(), family)));
    }
    origins
}

/// Whether the hostname gets a LAN address, or keeps one.
fn has_local_address(facts: &HostnameFacts) -> bool {
    let mut addresses = parse_addresses(facts.address.values());
    addresses.extend(parse_addresses(facts.other_address.values()));

    let existing = facts.records.unwrap_or_default().iter().filter_map(Record::address);
    addresses.extend(existing.filter(|old| !facts.address_of(Family::of(*old)).is_known()));
    addresses.into_iter().any(is_local_address)
}
