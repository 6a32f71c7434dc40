//! Refuses a new direct record that would reveal an address.
//!
//! All sites of a zone are proxied, and a cron line or a container's label adds a hostname. A leak
//! cannot be undone, and guessing the proxy would break a new VPN, so the user must decide.
//!
//! Only a record that would be direct and public for the first time needs the listing of its zone.
//! Most zones have no proxy, and their records are admitted at once. In the others, a record waits
//! for both IP versions, and for the updates of the zone's other records.

use crate::address::Family;
use crate::decision::admission::{
    Admission, AdmissionRefusal, HostAddress, HostnameFacts, HostnameRole, MissingFact,
};
use crate::decision::app_names::AppTreatment;
use crate::name::DomainName;
use crate::record::zone::{Exposure, PlannedAddresses, RevealedAddress, ZoneView, has_proxy};
use crate::saved_state::left_name::LeftName;
use alloc::collections::{BTreeMap, BTreeSet};
use core::net::IpAddr;

/// What is known about the proxy in the zone of a hostname. All its hostnames share these facts.
#[derive(Debug, Default)]
pub struct ProxyFacts<'a> {
    /// Whether one of the zone's records asks for the proxy in this round.
    pub is_proxy_requested: bool,
    /// What the listing of the whole zone shows.
    pub zone: Option<ZoneExposures<'a>>,
    /// Whether `zone` considers the updates of all records, with both IP versions.
    pub has_all_updates: bool,
}

/// What a zone has shown so far about the addresses of new direct records.
#[derive(Debug)]
pub struct ZoneExposures<'a> {
    has_proxy: bool,
    by_name: BTreeMap<&'a DomainName, Exposure>,
}

impl<'a> ZoneExposures<'a> {
    /// Takes the arguments of [`ZoneView::exposures`].
    pub fn new(
        zone: &ZoneView,
        updates: &'a [PlannedAddresses],
        earlier: &BTreeSet<IpAddr>,
    ) -> Self {
        Self {
            has_proxy: has_proxy(zone.hostnames().values().flatten()),
            by_name: zone.exposures(updates, earlier),
        }
    }
}

/// Objects if the record would reveal an address, or may do so. Otherwise, returns its warning.
pub(super) fn check(
    facts: &HostnameFacts,
    treatment: Option<AppTreatment>,
    proxy: &ProxyFacts,
) -> Result<Option<RevealedAddress>, Admission> {
    if !is_first_direct_record(facts, treatment)? {
        return Ok(None);
    }

    if !proxy.is_proxy_requested && !listed_zone(proxy)?.has_proxy {
        return Ok(None);
    }
    if !proxy.has_all_updates {
        return Err(Admission::Needs(MissingFact::OtherUpdates));
    }

    // Without an exposure, the hostname has got the proxy in this round.
    let hidden = match listed_zone(proxy)?.by_name.get(facts.name()) {
        None | Some(Exposure::Public) => return Ok(None),
        // The table for apps has its own warning.
        Some(Exposure::BehindWildcard(_)) if facts.template.is_for_app() => return Ok(None),
        Some(Exposure::BehindWildcard(revealed)) => return Ok(Some(revealed.clone())),
        Some(Exposure::Absent) => None,
        Some(Exposure::Hidden(revealed)) => Some(revealed.clone()),
    };
    judge(facts, hidden)
}

/// Whether the update would publish a public address without the proxy for the first time, and the
/// user has not asked for that.
fn is_first_direct_record(
    facts: &HostnameFacts,
    treatment: Option<AppTreatment>,
) -> Result<bool, Admission> {
    let is_proxied = facts.records.is_some_and(has_proxy);
    if !facts.can_be_proxied || facts.history.was_direct || facts.has_chosen_source || is_proxied {
        return Ok(false);
    }

    let update = facts.update.ok_or(Admission::Needs(MissingFact::Update(treatment)))?;
    Ok(update.may_reveal_address())
}

fn listed_zone<'p>(proxy: &'p ProxyFacts) -> Result<&'p ZoneExposures<'p>, Admission> {
    proxy.zone.as_ref().ok_or(Admission::Needs(MissingFact::WholeZone))
}

/// Decides about a record whose address no direct record shows. `hidden` is set if the proxy hides
/// that address.
fn judge(
    facts: &HostnameFacts,
    hidden: Option<RevealedAddress>,
) -> Result<Option<RevealedAddress>, Admission> {
    if matches!(facts.role, HostnameRole::Requested) {
        return Ok(hidden);
    }

    let is_ipv6 = facts.family() == Family::V6;
    if is_ipv6 && *facts.other_address == HostAddress::Unknown {
        return Err(Admission::Needs(MissingFact::Ipv4OfProxiedSites));
    }

    let may_omit = is_ipv6 && (facts.has_automatic_types || facts.template.is_for_app());
    match hidden {
        None => Ok(None),
        Some(revealed) if revealed.has_local_address && may_omit => {
            Err(Admission::Leave(LeftName::hidden_address()))
        }
        Some(revealed) => Err(Admission::Refuse(AdmissionRefusal::RevealsAddress(revealed))),
    }
}
