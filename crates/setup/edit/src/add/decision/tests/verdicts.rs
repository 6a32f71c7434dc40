//! Gives the facts of a test the verdicts that a planned round would.

use crate::add::decision::{AddDecision, DecidedEntry};
use crate::add::facts::{AddFacts, NewHostname, Objection, TypeRequest};
use dynflare_core::decision::admission::{
    Admission, AdmissionRefusal, HostAddress, HostnameFacts, HostnameRole, ListedVisibility,
    ProxyFacts, RecordHistory, WildcardFact, ZoneEvidence, admit,
};
use dynflare_core::decision::app_names::CoveringWildcard;
use dynflare_core::desired::{OwnerMark, RecordTemplate};
use dynflare_core::record::RecordType;
use dynflare_core::record::zone::{ZoneAnswer, has_proxy};
use dynflare_core::saved_state::left_name::LeftReason;
use itertools::Itertools as _;
use std::collections::{BTreeMap, BTreeSet};

pub(super) fn note_verdicts(facts: &mut AddFacts) {
    for index in 0..facts.hostnames.len() {
        for rtype in facts.hostnames[index].planned_types() {
            let objection = objection(facts, &facts.hostnames[index], rtype);
            facts.hostnames[index].records.get_mut(&rtype).expect("planned").objection = objection;
        }
    }
}

/// Whether the review asks a person about a decided record, and refuses a script.
pub(super) fn needs_consent(decision: &AddDecision<'_>) -> bool {
    decision
        .entries
        .iter()
        .flat_map(DecidedEntry::records)
        .any(|record| record.objection == Some(Objection::RevealsAddress))
}

fn objection(facts: &AddFacts, hostname: &NewHostname, rtype: RecordType) -> Option<Objection> {
    let records = facts.hostnames.iter().flat_map(|hostname| hostname.records.values());
    let updates = records.map(|record| record.first_update.clone()).collect_vec();
    let zone = facts.zone_of(hostname).map(|zone| &zone.listing.zone);
    let listed = ListedVisibility::default();
    let evidence =
        || zone.map(|zone| ZoneEvidence::new(&[zone], &listed, &updates, &BTreeSet::new()));
    let proxy = ProxyFacts {
        is_proxy_requested: false,
        zone: evidence(),
        all_zones: evidence(),
        has_all_updates: true,
    };

    let answer = zone.map(|zone| zone.answer(&hostname.name));
    let wildcard = answer.as_ref().and_then(ZoneAnswer::wildcard).map(|records| CoveringWildcard {
        records: records.to_vec(),
        target: Vec::new(),
        is_proxied: has_proxy(records),
        is_updated: false,
        updated_families: BTreeMap::new(),
        excludes_hosts: false,
    });

    let key = hostname.key(rtype).key;
    let template = RecordTemplate::new(key, OwnerMark::unnamed(), Vec::new()).expect("valid");
    let hostname_facts = HostnameFacts {
        account: &hostname.account,
        template: &template,
        role: HostnameRole::Listed,
        has_automatic_types: hostname.type_request == TypeRequest::Automatic,
        has_other_type: hostname.records.len() > 1,
        origin: "",
        has_named_source: false,
        can_be_proxied: true,
        allowed: &facts.allowed,
        history: &RecordHistory::default(),
        address: &address(hostname, rtype),
        other_address: &address(hostname, rtype.family()?.other().into()),
        records: Some(facts.existing_records(hostname)),
        wildcard: wildcard.as_ref().map_or(WildcardFact::Absent, WildcardFact::Found),
        update: Some(&hostname.records[&rtype].first_update),
        detected: &[],
    };

    match admit(&hostname_facts, &proxy) {
        Admission::Leave(left) if left.reason == LeftReason::HiddenAddress => {
            Some(Objection::HidesIpv6)
        }
        Admission::Leave(left) if left.wildcard.is_some() => Some(Objection::WildcardLacksVersion),
        Admission::Leave(_) => Some(Objection::OmitsVersion),
        Admission::Refuse(AdmissionRefusal::RevealsAddress(_)) => Some(Objection::RevealsAddress),
        _ => None,
    }
}

fn address(hostname: &NewHostname, rtype: RecordType) -> HostAddress {
    match hostname.records.get(&rtype) {
        Some(record) if record.finds_no_address => HostAddress::Unknown,
        Some(record) if !record.desired.is_empty() => {
            HostAddress::Known(record.desired.iter().map(ToString::to_string).collect())
        }
        _ => HostAddress::Absent,
    }
}
