//! A user types `vpn.example.org`, and all hostnames that lead to their home use Cloudflare's proxy.
//! The new record would make the address public, which cannot be undone.
//!
//! A person is therefore asked whether the new hostname should use the proxy too, and a script gets
//! a warning. [`ZoneView::exposures`] finds these hostnames, as it does for each update.

use crate::add::decision::{AddDecision, AddNote, DecidedEntry, ProxyDecision, TypeLimit, types};
use crate::add::facts::{AddFacts, TypeRequest};
use crate::add::questions::{AddAnswers, ProxyQuestion};
use dynflare_core::address::is_local_address;
use dynflare_core::name::DomainName;
use dynflare_core::record::RecordType;
use dynflare_core::record::zone::{Exposure, RevealedAddress, ZoneView, has_proxy};
use itertools::Itertools as _;
use std::collections::{BTreeMap, BTreeSet};

/// The revealing hostnames, each with its zone.
type RevealingNames<'f> = BTreeMap<&'f DomainName, (RevealedAddress, &'f ZoneView)>;

/// Adds a question for each revealing hostname. It gets the proxy unless the user has declined.
pub(super) fn ask<'f>(
    decision: &mut AddDecision<'f>,
    facts: &'f AddFacts,
    answers: Option<&AddAnswers>,
) {
    limit_local_hostnames(&mut decision.entries, facts);
    let revealing = find_revealing(&decision.entries, facts);
    let mut warned = RevealingNames::new();

    // The proxy applies to a whole hostname, which can have one entry for each type.
    for entry in decision.entries.iter_mut().filter(|one| facts.zone_of(one.hostname).is_some()) {
        let name = &entry.hostname.name;
        let Some((revealed, zone)) = revealing.get(name) else { continue };
        let mut existing = zone.hostnames().get(name).into_iter().flatten();
        let keeps_other_record = existing.any(|record| !entry.types.contains(&record.key.rtype));

        if revealed.has_local_address || keeps_other_record {
            entry.proxy = ProxyDecision::Unsuitable;
            warned.insert(name, revealing[name].clone());
        } else {
            let is_declined = answers.is_some_and(|answers| answers.without_proxy.contains(name));
            entry.proxy = if is_declined { ProxyDecision::Declined } else { ProxyDecision::On };
            decision.questions.proxies.push(ProxyQuestion {
                zone: zone.name().clone(),
                name: name.clone(),
                decides_ipv4: types::choose_for_proxy(entry.hostname, facts).is_some(),
            });
        }
    }

    let questions = &mut decision.questions.proxies;
    *questions = questions.drain(..).unique_by(|question| question.name.clone()).collect();
    add_warnings(decision, warned);
}

/// A LAN interface can also have a public IPv6 address. Cloudflare cannot proxy such a hostname, so
/// it only gets its A record if the connection is hidden, even if only IPv4 is behind the proxy.
fn limit_local_hostnames<'f>(entries: &mut [DecidedEntry<'f>], facts: &'f AddFacts) {
    // Another new hostname may also be about to put the IPv6 address behind the proxy.
    let is_connection_hidden = facts.hides_everywhere(&facts.addresses.current)
        || !find_revealing(entries, facts).is_empty();

    for entry in entries.iter_mut().filter(|one| facts.zone_of(one.hostname).is_some()) {
        let hostname = entry.hostname;
        let ipv4 = hostname.records.get(&RecordType::A);
        if ipv4.is_some_and(|record| record.desired.iter().copied().any(is_local_address))
            && hostname.type_request == TypeRequest::Automatic
            && entry.may_reveal_address()
            && is_connection_hidden
        {
            entry.limit_to(Some(TypeLimit::HiddenIpv6));
        }
    }
}

/// Says which hostnames have got the proxy, because it does not forward every port.
pub(super) fn note_result(decision: &mut AddDecision<'_>) {
    let proxied = decision.entries.iter().filter(|entry| entry.proxy == ProxyDecision::On);
    let hostnames = proxied.map(|entry| entry.hostname).unique_by(|hostname| &hostname.name);
    decision.notes.extend(hostnames.map(AddNote::ProxyTurnedOn));
}

/// Adds the warnings for a script.
pub(super) fn warn<'f>(decision: &mut AddDecision<'f>, facts: &'f AddFacts) {
    add_warnings(decision, find_revealing(&decision.entries, facts));
}

fn add_warnings<'f>(decision: &mut AddDecision<'f>, revealing: RevealingNames<'f>) {
    let mut groups: BTreeMap<_, Vec<_>> = BTreeMap::new();
    for (name, (revealed, zone)) in revealing {
        // The plan has its own warning for a hostname that loses the proxy of a wildcard.
        if !zone.answer(name).wildcard().is_some_and(has_proxy) {
            groups.entry(revealed).or_default().push(name);
        }
    }
    decision.notes.extend(groups.into_iter().map(|(one, names)| AddNote::Revealed(one, names)));
}

/// If the zone of a hostname does not have its connection at all, the other zones count.
fn find_revealing<'f>(entries: &[DecidedEntry<'f>], facts: &'f AddFacts) -> RevealingNames<'f> {
    let listed = || entries.iter().filter_map(|one| Some((one, facts.zone_of(one.hostname)?)));
    let records = listed().flat_map(|(entry, _)| entry.records());
    let planned = records.map(|record| record.first_update.clone()).collect_vec();

    let listings = facts.zones.iter().map(|zone| &zone.listing);
    let by_zone: BTreeMap<_, _> = listings
        .map(|one| {
            ((&one.account, one.zone.name()), one.zone.exposures(&planned, &BTreeSet::new()))
        })
        .collect();

    let mut revealing = RevealingNames::new();
    for (entry, zone) in listed() {
        let name = &entry.hostname.name;
        let listing = &zone.listing;
        let mut all = by_zone.values().filter_map(|exposures| exposures.get(name));

        let exposure = match by_zone[&(&listing.account, listing.zone.name())].get(name) {
            Some(Exposure::Absent) if !all.clone().contains(&Exposure::Public) => {
                all.find(|exposure| **exposure != Exposure::Absent)
            }
            own => own,
        };
        if let Some(Exposure::Hidden(revealed) | Exposure::BehindWildcard(revealed)) = exposure {
            revealing.insert(name, (revealed.clone(), &listing.zone));
        }
    }
    revealing
}
