//! A user types `vpn.example.org`, and all hostnames that lead to their home use Cloudflare's proxy.
//! The new record would make the address public, which cannot be undone.
//!
//! A person is therefore asked whether the new hostname should use the proxy too. [`exposure`] finds
//! these hostnames. The [review](crate::review) deals with those that stay direct.

use crate::add::AddAudience;
use crate::add::decision::{
    AddDecision, AddNote, DecidedEntry, ProxyDecision, TypeLimit, exposure, types,
};
use crate::add::facts::{AddFacts, NewHostname, Objection, TypeRequest};
use crate::add::questions::{AddAnswers, ProxyQuestion, ProxyReason};
use dynflare_core::address::is_local_address;
use dynflare_core::name::DomainName;
use dynflare_core::record::RecordType;
use itertools::Itertools as _;
use std::collections::BTreeSet;

/// A LAN interface can also have a public IPv6 address. Cloudflare cannot proxy such a hostname, so
/// it only gets its A record if IPv6 would reveal an address. For a person, that is also so if the
/// proxy only may hide this connection.
pub(super) fn limit_local_hostnames(
    entries: &mut [DecidedEntry<'_>],
    facts: &AddFacts,
    audience: AddAudience,
) {
    let mut addresses = facts.addresses.current.clone();
    addresses.extend(entries.iter().flat_map(DecidedEntry::records).flat_map(|one| &one.desired));

    let is_connection_hidden = audience == AddAudience::Person
        && (facts.visibility.may_hide(&addresses)
            || !exposure::find_revealing(entries, facts).is_empty());

    for entry in entries {
        let hostname = entry.hostname;
        let ipv4 = hostname.records.get(&RecordType::A);
        let is_doubtful = is_connection_hidden
            && ipv4.is_some_and(|record| record.desired.iter().copied().any(is_local_address))
            && facts.zone_of(hostname).is_some()
            && entry.may_reveal_address();

        if hostname.type_request == TypeRequest::Automatic
            && (hostname.has_objection(&Objection::HidesIpv6) || is_doubtful)
        {
            entry.limit_to(Some(TypeLimit::HiddenIpv6));
        }
    }
}

/// Adds a question for each hostname that may reveal an address, and can use the proxy. It gets the
/// proxy unless the user has declined.
pub(super) fn ask<'f>(
    decision: &mut AddDecision<'f>,
    facts: &'f AddFacts,
    answers: Option<&AddAnswers>,
) {
    let mut reasons = exposure::find_doubtful(&decision.entries, facts);
    for name in exposure::find_revealing(&decision.entries, facts) {
        reasons.insert(name, ProxyReason::HiddenAddress);
    }
    for name in find_unsuitable(&decision.entries, facts) {
        reasons.remove(name);
    }

    // The proxy applies to a whole hostname, which can have one entry for each type.
    for entry in decision.entries.iter_mut().filter(|one| facts.can_have_proxy(one.hostname)) {
        let NewHostname { name, zone: Some(zone), .. } = entry.hostname else { continue };
        let Some(&reason) = reasons.get(name) else { continue };

        let is_declined = answers.is_some_and(|answers| answers.without_proxy.contains(name));
        entry.proxy = if is_declined { ProxyDecision::Declined } else { ProxyDecision::On };
        decision.questions.proxies.push(ProxyQuestion {
            zone: zone.clone(),
            name: name.clone(),
            reason,
            decides_ipv4: types::choose_for_proxy(entry.hostname, facts).is_some(),
        });
    }

    let questions = &mut decision.questions.proxies;
    *questions = questions.drain(..).unique_by(|question| question.name.clone()).collect();
}

/// The hostnames that cannot use the proxy, because they get a LAN address, or keep a record that
/// may be that of another server.
fn find_unsuitable<'f>(entries: &[DecidedEntry<'f>], facts: &AddFacts) -> BTreeSet<&'f DomainName> {
    let at_cloudflare = entries.iter().filter(|entry| facts.can_have_proxy(entry.hostname));

    let mut unsuitable = BTreeSet::new();
    for (name, entries) in at_cloudflare.into_group_map_by(|entry| &entry.hostname.name) {
        let records = entries.iter().flat_map(|entry| entry.records());
        let mut addresses = records.flat_map(|record| {
            if record.desired.is_empty() { &record.existing } else { &record.desired }
        });

        let is_updated = |rtype| entries.iter().any(|entry| entry.types.contains(rtype));
        let existing = facts.existing_records(entries[0].hostname);
        if addresses.any(|address| is_local_address(*address))
            || existing.iter().any(|record| !is_updated(&record.key.rtype))
        {
            unsuitable.insert(name);
        }
    }
    unsuitable
}

/// Says which hostnames have got the proxy, because it does not forward every port.
pub(super) fn note_result(decision: &mut AddDecision<'_>) {
    let proxied = decision.entries.iter().filter(|entry| entry.proxy == ProxyDecision::On);
    let hostnames = proxied.map(|entry| entry.hostname).unique_by(|hostname| &hostname.name);
    decision.notes.extend(hostnames.map(AddNote::ProxyTurnedOn));
}
