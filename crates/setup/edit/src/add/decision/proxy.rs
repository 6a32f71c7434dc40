//! A user types `vpn.example.org`, and all hostnames that lead to their home use Cloudflare's proxy.
//! The new record would make the address public, which cannot be undone.
//!
//! A person is therefore asked whether the new hostname should use the proxy too, and a script gets
//! a warning.

use crate::add::decision::{AddDecision, AddNote, DecidedEntry, ProxyDecision};
use crate::add::facts::{AddFacts, NewHostname, NewRecordFacts, ZoneFacts};
use crate::add::questions::{AddAnswers, ProxyQuestion};
use dynflare_core::address::Family;
use dynflare_core::name::DomainName;
use itertools::Itertools as _;
use std::collections::BTreeSet;
use std::net::IpAddr;

/// Adds a question for each revealing hostname. It gets the proxy unless the user has declined.
pub(super) fn ask(decision: &mut AddDecision<'_>, facts: &AddFacts, answers: Option<&AddAnswers>) {
    let mut questions = Vec::new();
    for (entry, zone) in new_direct_hostnames(&decision.entries, facts) {
        let name = &entry.hostname.name;
        if is_address_hidden(entry, zone, facts) || zone.listing.wildcard_leads_to_proxy(name) {
            questions.push(ProxyQuestion { zone: zone.listing.zone.clone(), name: name.clone() });
        }
    }
    decision.questions.proxies = questions.into_iter().unique_by(|one| one.name.clone()).collect();

    // The proxy applies to a whole hostname, which can have one entry for each type.
    let asked: BTreeSet<_> = decision.questions.proxies.iter().map(|one| &one.name).collect();
    for entry in &mut decision.entries {
        let name = &entry.hostname.name;
        if asked.contains(name) && facts.zone_of(entry.hostname).is_some() {
            let is_declined = answers.is_some_and(|answers| answers.without_proxy.contains(name));
            entry.proxy = if is_declined { ProxyDecision::Declined } else { ProxyDecision::On };
        }
    }
}

/// Says which hostnames have got the proxy, because it does not forward every port.
pub(super) fn note_result(decision: &mut AddDecision<'_>) {
    let proxied = decision.entries.iter().filter(|entry| entry.proxy == ProxyDecision::On);
    let hostnames = proxied.map(|entry| entry.hostname).unique_by(|hostname| &hostname.name);
    decision.notes.extend(hostnames.map(AddNote::ProxyTurnedOn));
}

/// Adds the warning for a script.
pub(super) fn warn(decision: &mut AddDecision<'_>, facts: &AddFacts) {
    let mut names = Vec::new();
    for (entry, zone) in new_direct_hostnames(&decision.entries, facts) {
        // The plan has its own warning for a hostname that leaves a proxied wildcard.
        let name = &entry.hostname.name;
        if is_address_hidden(entry, zone, facts) && !zone.listing.has_proxied_wildcard_for(name) {
            names.push(name);
        }
    }

    if !names.is_empty() {
        decision.notes.push(AddNote::RevealedAddress(names));
    }
}

/// The entries that create a hostname with a public address and without the proxy, each with its
/// zone.
fn new_direct_hostnames<'a, 'f>(
    entries: &'a [DecidedEntry<'f>],
    facts: &'a AddFacts,
) -> Vec<(&'a DecidedEntry<'f>, &'a ZoneFacts)> {
    // A LAN interface can also have a public IPv6 address, but the proxy applies to both types.
    let local = entries.iter().filter(|entry| entry.records().any(|record| record.is_local));
    let local_names: BTreeSet<&DomainName> = local.map(|entry| &entry.hostname.name).collect();

    let mut found = Vec::new();
    for entry in entries.iter().filter(|entry| entry.may_reveal_address()) {
        let name = &entry.hostname.name;
        if let Some(zone) = facts.zone_of(entry.hostname)
            && !zone.listing.names.contains_key(name)
            && !local_names.contains(name)
        {
            found.push((entry, zone));
        }
    }
    found
}

/// Whether the connection to which the entry leads only appears behind the proxy: in its own zone,
/// or else in the other ones.
fn is_address_hidden(entry: &DecidedEntry<'_>, zone: &ZoneFacts, facts: &AddFacts) -> bool {
    let mut revealing = entry.records().filter(|record| record.may_reveal_address(entry.hostname));
    revealing.any(|record| {
        let own = addresses_of_connection(record, entry.hostname, facts);
        if zone.has_any(&own) {
            own.is_disjoint(&zone.direct)
        } else {
            facts.hides_everywhere(&own)
        }
    })
}

/// The addresses that a zone may have for the connection to which this record leads. A hostname with
/// both types counts as public once either address is, because its owner does not hide the home.
fn addresses_of_connection(
    record: &NewRecordFacts,
    hostname: &NewHostname,
    facts: &AddFacts,
) -> BTreeSet<IpAddr> {
    let mut addresses = record.desired.clone();
    if record.has_public_address {
        addresses.extend(&facts.addresses.current);
        addresses.extend(&facts.addresses.previous);
    }

    addresses.retain(|address| hostname.records.contains_key(&Family::of(*address).into()));
    addresses
}
