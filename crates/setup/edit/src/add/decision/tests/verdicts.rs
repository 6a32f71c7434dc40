//! Gives the facts of a test the verdicts that a planned round would.

use crate::add::facts::{AddFacts, NewHostname, Objection, TypeRequest};
use dynflare_core::decision::admission::{
    Admission, AdmissionRefusal, HostAddress, HostnameFacts, HostnameRole, ProxyFacts,
    RecordHistory, WildcardFact, ZoneExposures, admit,
};
use dynflare_core::desired::{OwnerMark, RecordTemplate};
use dynflare_core::record::RecordType;
use dynflare_core::saved_state::left_name::LeftReason;
use itertools::Itertools as _;
use std::collections::BTreeSet;

pub(super) fn note_verdicts(facts: &mut AddFacts) {
    for index in 0..facts.hostnames.len() {
        for rtype in facts.hostnames[index].planned_types() {
            let objection = objection(facts, &facts.hostnames[index], rtype);
            facts.hostnames[index].records.get_mut(&rtype).expect("planned").objection = objection;
        }
    }
}

fn objection(facts: &AddFacts, hostname: &NewHostname, rtype: RecordType) -> Option<Objection> {
    let records = facts.hostnames.iter().flat_map(|hostname| hostname.records.values());
    let updates = records.map(|record| record.first_update.clone()).collect_vec();
    let zone = facts.zone_of(hostname).map(|zone| &zone.listing.zone);
    let proxy = ProxyFacts {
        is_proxy_requested: false,
        zone: zone.map(|zone| ZoneExposures::new(zone, &updates, &BTreeSet::new())),
        has_all_updates: true,
    };

    let key = hostname.key(rtype).key;
    let template = RecordTemplate::new(key, OwnerMark::unnamed(), Vec::new()).expect("valid");
    let hostname_facts = HostnameFacts {
        account: &hostname.account,
        template: &template,
        role: HostnameRole::Listed,
        has_automatic_types: hostname.type_request == TypeRequest::Automatic
            && hostname.records.len() > 1,
        has_named_source: false,
        can_be_proxied: true,
        has_chosen_source: false,
        history: &RecordHistory::default(),
        address: &address(hostname, rtype),
        other_address: &address(hostname, rtype.family()?.other().into()),
        records: Some(facts.existing_records(hostname)),
        wildcard: WildcardFact::Absent,
        update: Some(&hostname.records[&rtype].first_update),
    };

    match admit(&hostname_facts, &proxy) {
        Admission::Write(terms) => terms.revealed.map(Objection::LeavesWildcard),
        Admission::Leave(left) if left.reason == LeftReason::HiddenAddress => {
            Some(Objection::HidesIpv6)
        }
        Admission::Leave(_) => Some(Objection::OmitsVersion),
        Admission::Refuse(AdmissionRefusal::RevealsAddress(revealed)) => {
            Some(Objection::RevealsAddress(revealed))
        }
        _ => hostname_facts.address.is_known().then_some(Objection::LacksFact),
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
