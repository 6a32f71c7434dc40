//! Chooses between A, AAAA and both. A hostname gets both types, unless a [`TypeLimit`] applies.
//!
//! Behind CGNAT, an A record leads nowhere. Browsers then fall back to IPv6, but Cloudflare's proxy
//! does not, so such a record breaks a proxied site for everyone. However, 1:1 NAT looks like CGNAT
//! and works. An existing A record is therefore always updated, and only a new one is left out.

use crate::add::AddAudience;
use crate::add::facts::{AddFacts, NewHostname, Objection, RecordContent, TypeRequest};
use dynflare_core::address::{is_local_address, is_unused_placeholder};
use dynflare_core::record::RecordType;
use std::collections::BTreeSet;
use std::net::IpAddr;

/// Why a hostname only gets one type.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(in crate::add) enum TypeLimit {
    /// The hostname works with only this type. With the other one, some visitors could be sent to
    /// an address at which the server does not answer.
    AsBefore(RecordType),
    /// The hostname has worked with only this type so far, through its wildcard.
    LikeWildcard(RecordType),
    /// The user has left out IPv6 for all other hostnames.
    LikeOtherNames,
    /// The IPv6 address cannot be found, which every update check would report as a failure. In
    /// contrast, a machine that certainly has none just skips the AAAA record until it gets one.
    BrokenIpv6,
    /// A new A record would lead nowhere.
    BehindCgnat,
    /// Another proxied hostname only has our IPv6 address, and the zone has our IPv4 address
    /// nowhere. The user probably knows about a CGNAT that the router does not report.
    LikeProxiedName,
    /// The hostname is for the LAN, and its public IPv6 address would reveal what the proxy hides.
    HiddenIpv6,
    /// The hostname is that of another device, and its A record has that device's LAN address.
    LanDevice,
}

impl TypeLimit {
    pub(in crate::add) fn kept_type(self) -> RecordType {
        match self {
            Self::AsBefore(rtype) | Self::LikeWildcard(rtype) => rtype,
            Self::LikeOtherNames | Self::BrokenIpv6 | Self::HiddenIpv6 => RecordType::A,
            Self::BehindCgnat | Self::LikeProxiedName | Self::LanDevice => RecordType::Aaaa,
        }
    }
}

/// The first limit that applies: that of the existing records, of the other hostnames, or of a
/// broken IPv6. A script's hostname keeps its type under the same rule as in a round.
pub(super) fn choose(
    hostname: &NewHostname,
    facts: &AddFacts,
    audience: AddAudience,
) -> Option<TypeLimit> {
    let is_person = audience == AddAudience::Person;
    if let Some(rtype) = type_kept_by_rounds(hostname, facts, audience) {
        // An entry that is only a name stays so, and does not limit the hostnames added later.
        if !is_person && hostname.is_name_only {
            return None;
        }
        let has_wildcard = hostname.has_objection(&Objection::WildcardLacksVersion);
        return Some(if has_wildcard {
            TypeLimit::LikeWildcard(rtype)
        } else {
            TypeLimit::AsBefore(rtype)
        });
    }

    match hostname.type_request {
        TypeRequest::Given | TypeRequest::Implied => None,
        TypeRequest::WithIpv6 if is_lan_device(hostname) => Some(TypeLimit::LanDevice),
        TypeRequest::WithIpv6 => {
            // An A record would lead to the router, and not to the device with this host ID.
            let has_only_ipv6 = hostname.content(RecordType::A) == RecordContent::Nothing
                && matches!(
                    hostname.content(RecordType::Aaaa),
                    RecordContent::OwnAddress | RecordContent::OtherAddress
                );
            (is_person && has_only_ipv6).then_some(TypeLimit::AsBefore(RecordType::Aaaa))
        }
        TypeRequest::Automatic if is_person => {
            for_existing_records(hostname, facts).or_else(|| for_this_machine(hostname, facts))
        }
        TypeRequest::Automatic => for_this_machine(hostname, facts),
    }
}

/// The only type that the rounds would give a hostname, unless `add` knows better. It does for the
/// existing records of a person, and for a placeholder such as `A 192.0.2.1` behind CGNAT.
pub(super) fn type_kept_by_rounds(
    hostname: &NewHostname,
    facts: &AddFacts,
    audience: AddAudience,
) -> Option<RecordType> {
    let kept = hostname.kept_type().filter(|_| !is_lan_device(hostname))?;
    if hostname.has_objection(&Objection::WildcardLacksVersion) {
        return Some(kept);
    }

    let leads_nowhere = |address: &IpAddr| is_unused_placeholder(*address, &facts.allowed);
    let needs_ipv6 = kept == RecordType::A
        && facts.is_behind_cgnat()
        && hostname.records[&kept].existing.iter().all(leads_nowhere);
    (audience == AddAudience::Script && !needs_ipv6).then_some(kept)
}

fn is_lan_device(hostname: &NewHostname) -> bool {
    let Some(ipv4) = hostname.records.get(&RecordType::A) else { return false };
    hostname.type_request == TypeRequest::WithIpv6
        && ipv4.has_public_address
        && !ipv4.existing.is_empty()
        && ipv4.existing.iter().copied().all(is_local_address)
}

fn for_this_machine(hostname: &NewHostname, facts: &AddFacts) -> Option<TypeLimit> {
    let has_own_ipv6 = hostname.content(RecordType::Aaaa) == RecordContent::OwnAddress;
    if facts.others_have_only_ipv4 && !has_own_ipv6 {
        return Some(TypeLimit::LikeOtherNames);
    }
    has_broken_ipv6(hostname).then_some(TypeLimit::BrokenIpv6)
}

/// The limit for a hostname that a person adds with the proxy. It replaces that of [`choose`].
pub(super) fn choose_for_proxy(hostname: &NewHostname, facts: &AddFacts) -> Option<TypeLimit> {
    let zone = facts.zone_of(hostname)?;
    let is_new = !zone.listing.zone.hostnames().contains_key(&hostname.name);
    if !is_new || !hostname.type_request.allows_only_ipv6() || hostname.kept_type().is_some() {
        return None;
    }

    // If the zone already has our IPv4 address, that address presumably works.
    let ipv4 = &hostname.records.get(&RecordType::A)?.desired;
    let ipv6 = public_ipv6(hostname, facts);
    if ipv4.is_empty() || ipv6.is_empty() || zone.has_any(ipv4) {
        return None;
    }

    if facts.is_behind_cgnat() {
        Some(TypeLimit::BehindCgnat)
    } else if facts.zones.iter().any(|zone| !zone.proxied_without_ipv4.is_disjoint(&ipv6)) {
        Some(TypeLimit::LikeProxiedName)
    } else {
        None
    }
}

/// Whether it makes sense to advise both types for a hostname that only gets one. Behind CGNAT, that
/// would add a dead A record, or contradict the note about the connection.
pub(super) fn could_have_both(hostname: &NewHostname, facts: &AddFacts) -> bool {
    let has_ipv6 = hostname.records.contains_key(&RecordType::Aaaa) || facts.may_have_ipv6;
    let has_planned_addresses = hostname.records.values().all(|record| !record.desired.is_empty());
    has_ipv6 && has_planned_addresses && !facts.is_behind_cgnat()
}

fn for_existing_records(hostname: &NewHostname, facts: &AddFacts) -> Option<TypeLimit> {
    use RecordContent::{Nothing, OtherAddress, OwnAddress};
    use RecordType::{A, Aaaa};

    let ipv6 = public_ipv6(hostname, facts);
    let needs_ipv6 = facts.is_behind_cgnat() && !ipv6.is_empty();
    // An AAAA record would not help the proxy, and must not reveal an address that it may hide.
    let can_gain_ipv6 =
        !hostname.is_proxied && !facts.hides_everywhere(&ipv6) && !facts.is_zone_unread(hostname);

    // An outdated record is the usual state after the user's previous client has stopped.
    let suffices = |rtype| !hostname.records[&rtype].desired.is_empty() && !facts.is_behind_cgnat();

    match (hostname.content(A), hostname.content(Aaaa)) {
        // Duck DNS gives each new hostname an A record, so this need not be the user's choice.
        (OwnAddress, Nothing) if needs_ipv6 && can_gain_ipv6 => None,
        (OwnAddress, Nothing) => Some(TypeLimit::AsBefore(A)),
        (Nothing, OwnAddress) => Some(TypeLimit::AsBefore(Aaaa)),
        (Nothing, OtherAddress) if needs_ipv6 => Some(TypeLimit::BehindCgnat),
        (OtherAddress, Nothing) if suffices(A) => Some(TypeLimit::AsBefore(A)),
        (Nothing, OtherAddress) if suffices(Aaaa) => Some(TypeLimit::AsBefore(Aaaa)),
        _ => None,
    }
}

/// The machine's IPv6 addresses. There are none for a hostname with a source of its own, because
/// the facts about the default connection do not apply to it.
fn public_ipv6(hostname: &NewHostname, facts: &AddFacts) -> BTreeSet<IpAddr> {
    if !hostname.records.values().all(|record| record.has_public_address) {
        return BTreeSet::new();
    }
    facts.addresses.current.iter().copied().filter(IpAddr::is_ipv6).collect()
}

/// If the IPv4 address is unknown too, the machine is probably just offline.
fn has_broken_ipv6(hostname: &NewHostname) -> bool {
    let fails = |rtype| hostname.records.get(&rtype).map(|record| record.finds_no_address);
    fails(RecordType::A) == Some(false) && fails(RecordType::Aaaa) == Some(true)
}
