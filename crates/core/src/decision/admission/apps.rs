//! Asks the [table for apps](crate::decision::app_names).
//!
//! The table decides for A and AAAA together, but the two detections end at different times. A
//! record is admitted as soon as the known addresses allow that. Every other verdict waits for both.

use crate::address::Family;
use crate::decision::admission::{
    Admission, AdmissionRefusal, HostAddress, HostnameFacts, HostnameRole, MissingFact,
    WildcardFact,
};
use crate::decision::app_names::{AppDecision, AppNameFacts, decide_app_name};
use crate::saved_state::SavedState;
use crate::saved_state::left_name::LeftName;

/// Returns the table's decision if it allows a write. `None` for other hostnames.
pub(super) fn check(facts: &HostnameFacts) -> Result<Option<AppDecision>, Admission> {
    let HostnameRole::App(state) = facts.role else { return Ok(None) };

    let decision = ask_table(facts, state);
    if *facts.other_address == HostAddress::Pending && !is_final(facts, &decision) {
        return Err(Admission::Needs(MissingFact::Address(facts.family().other())));
    }

    match decision.map_err(Admission::Needs)? {
        AppDecision::OmitFamily => Err(Admission::Leave(LeftName::OMITTED_FAMILY)),
        AppDecision::Leave(left) => Err(Admission::Leave(left)),
        AppDecision::Fail(conflict) => Err(Admission::Refuse(AdmissionRefusal::Conflict(conflict))),
        AppDecision::NeedsAddress(family) => Err(Admission::Needs(MissingFact::Address(family))),
        write => Ok(Some(write)),
    }
}

fn ask_table(facts: &HostnameFacts, state: &SavedState) -> Result<AppDecision, MissingFact> {
    let records = facts.records.ok_or(MissingFact::Records)?;
    let wildcard = match facts.wildcard {
        _ if !records.is_empty() => None,
        WildcardFact::Unread => return Err(MissingFact::Wildcard),
        WildcardFact::Absent => None,
        WildcardFact::Found(wildcard) => Some(wildcard),
    };

    let name_facts = AppNameFacts {
        account: facts.account,
        name: facts.name(),
        rules: facts.template.app_rules().expect("invariant: the record belongs to an app"),
        owner: facts.template.owner(),
        has_proxy_option: facts.proxy_option().is_some() || facts.template.proxies_new_name(),
        ipv4: facts.address_of(Family::V4),
        ipv6: facts.address_of(Family::V6),
        records,
        wildcard,
        state,
    };
    Ok(decide_app_name(&name_facts, facts.family()))
}

/// Whether a record may be written, whatever the other detection will find. An interface can have a
/// public IPv6 address and a private IPv4 address, which the proxy cannot reach.
fn is_final(facts: &HostnameFacts, decision: &Result<AppDecision, MissingFact>) -> bool {
    let Ok(decision) = decision else { return false };
    let may_be_private = facts.has_named_source && matches!(decision, AppDecision::Create(_));
    facts.address.is_known() && decision.treatment().is_some() && !may_be_private
}
