//! Keeps a hostname from gaining an IP version that it has worked without.
//!
//! `vpn.example.org` only has an A record, and the router forwards its port to another device. An
//! AAAA record would lead clients with IPv6 to this machine instead. Behind CGNAT, it is the other
//! way round: a proxied site only has an AAAA record, and Cloudflare would prefer a dead A record.
//!
//! The rule applies to a missing record that Dynflare has never published, if the user has written
//! neither its type nor `host_id`. The first matching row counts:
//!
//! | situation | the record is |
//! |---|---|
//! | An earlier round has left it out to hide the address of a LAN hostname, and nothing has changed. | left out |
//! | The hostname only has placeholders, and the machine lacks their version. | created |
//! | An earlier round has left it out, the hostname has no records, Dynflare has never published it, and the machine lacks the kept version. | created |
//! | An earlier round has left it out. | left out |
//! | The hostname is listed, and was made by hand with only the other version. | left out |
//! | Its wildcard neither has nor gets this version. The machine has the other one, and the wildcard has that address or is listed with the same source. | left out |
//!
//! A wildcard that is an alias stands for its target if Dynflare updates that, and otherwise does
//! not count.

use crate::address::{Family, is_local_address, is_unused_placeholder};
use crate::decision::admission::{
    Admission, HostAddress, HostnameFacts, HostnameRole, MissingFact, WildcardFact,
};
use crate::decision::app_names::CoveringWildcard;
use crate::desired::Ownership;
use crate::desired::app_rules::ExistingNamePolicy;
use crate::record::zone::find_alias;
use crate::record::{Record, contains_content};
use crate::saved_state::left_name::{LeftName, LeftReason};

/// Objects if the record is left out, or may be.
pub(super) fn check(facts: &HostnameFacts) -> Result<(), Admission> {
    let has_no_type = facts.has_automatic_types || matches!(facts.role, HostnameRole::App(_));
    if !has_no_type || !facts.has_other_type || facts.history.was_published {
        return Ok(());
    }

    match find_omission(facts) {
        Ok(None) => Ok(()),
        Ok(Some(left)) => Err(Admission::Leave(left)),
        Err(fact) => Err(Admission::Needs(fact)),
    }
}

/// The table at the top of this file.
fn find_omission(facts: &HostnameFacts) -> Result<Option<LeftName>, MissingFact> {
    let Some(records) = facts.records else {
        return facts.history.omission.clone().map(Some).ok_or(MissingFact::Records);
    };
    if is_still_hidden(facts, records) {
        return Ok(Some(LeftName::hidden_address()));
    }

    let has_own_type = records.iter().any(|record| record.key == *facts.template.key());
    if has_own_type || find_alias(records).is_some() || facts.template.has_host_id() {
        return Ok(None);
    }
    if has_only_placeholders(facts, records) && lacks_other_version(facts)? {
        return Ok(None);
    }

    if let Some(saved) = saved_omission(facts) {
        let has_nothing_to_keep = records.is_empty() && !facts.history.other_was_published;
        let has_ended = has_nothing_to_keep && lacks_other_version(facts)?;
        return Ok((!has_ended).then(|| saved.clone()));
    }
    if is_hand_made(facts, records) {
        return Ok(Some(LeftName::OMITTED_FAMILY));
    }
    omission_below_wildcard(facts)
}

/// Whether an earlier round has kept a LAN hostname from revealing an address, and nothing has
/// changed since. That saves a listing of the whole zone in each round.
fn is_still_hidden(facts: &HostnameFacts, records: &[Record]) -> bool {
    let is_other_lan_address = |record: &Record| {
        record.key != *facts.template.key() && record.address().is_some_and(is_local_address)
    };

    facts.history.omission.as_ref().is_some_and(|left| left.reason == LeftReason::HiddenAddress)
        && facts.proxy_option().is_none()
        && !records.is_empty()
        && records.iter().all(is_other_lan_address)
}

fn has_only_placeholders(facts: &HostnameFacts, records: &[Record]) -> bool {
    let leads_nowhere = |address| is_unused_placeholder(address, facts.allowed);
    !records.is_empty() && records.iter().all(|record| record.address().is_some_and(leads_nowhere))
}

/// A failed detection does not count, because the machine may have that version again soon.
fn lacks_other_version(facts: &HostnameFacts) -> Result<bool, MissingFact> {
    match facts.other_address {
        HostAddress::Pending => Err(MissingFact::Address(facts.family().other())),
        other => Ok(*other == HostAddress::Absent),
    }
}

/// With `take_over`, an app no longer keeps the version of the record that it has adopted.
fn saved_omission<'f>(facts: &HostnameFacts<'f>) -> Option<&'f LeftName> {
    let saved = facts.history.omission.as_ref()?;
    let takes_over =
        facts.template.app_rules().is_some_and(|app| app.policy == ExistingNamePolicy::TakeOver);

    let has_ended = takes_over && saved.wildcard.is_none();
    (saved.reason == LeftReason::OmittedFamily && !has_ended).then_some(saved)
}

/// Whether a listed hostname was made by hand. An outdated address counts too, since that is usual
/// after the previous client has stopped. Apps have their own table for existing hostnames.
fn is_hand_made(facts: &HostnameFacts, records: &[Record]) -> bool {
    matches!(facts.role, HostnameRole::Listed)
        && records.iter().any(|record| record.address().is_some())
        && !records.iter().any(|record| is_created(facts, record))
}

/// The wildcard is only read for a record that would be created on a machine with both versions.
fn omission_below_wildcard(facts: &HostnameFacts) -> Result<Option<LeftName>, MissingFact> {
    let family = facts.family();
    if !facts.address.is_known() {
        return Err(MissingFact::Address(family));
    }
    if *facts.other_address == HostAddress::Absent {
        return Ok(None);
    }

    let wildcard = match facts.wildcard {
        WildcardFact::Unread => return Err(MissingFact::Wildcard),
        WildcardFact::Found(wildcard) if only_has(wildcard, family.other()) => wildcard,
        WildcardFact::Found(_) | WildcardFact::Absent => return Ok(None),
    };
    let HostAddress::Known(values) = facts.other_address else {
        return Err(MissingFact::Address(family.other()));
    };

    let has_same_origin = wildcard.updated_families.values().any(|origin| origin == facts.origin);
    let has_address = |record: &Record| contains_content(record.key.rtype, values, &record.content);
    let leads_here = has_same_origin || wildcard.addresses().iter().any(has_address);

    let left = LeftName { wildcard: Some(wildcard.name().clone()), ..LeftName::OMITTED_FAMILY };
    Ok(leads_here.then_some(left))
}

/// Whether a wildcard neither has nor gets any other record than those of this family.
fn only_has(wildcard: &CoveringWildcard, family: Family) -> bool {
    wildcard.addresses().iter().all(|record| record.key.rtype.family() == Some(family))
        && !wildcard.updated_families.contains_key(&family.other())
}

/// Whether this or another instance of Dynflare has created a record.
fn is_created(facts: &HostnameFacts, record: &Record) -> bool {
    let owner = facts.template.owner();
    let marks_adopted_records =
        owner.is_named() || facts.template.empty_rrset().attributes.comment.is_some();

    let comment = record.attributes.comment.as_deref().unwrap_or_default();
    let is_proven_by_mark = match owner.ownership_of(comment) {
        Ownership::Ours => !marks_adopted_records,
        Ownership::Others => true,
        Ownership::None => false,
    };
    is_proven_by_mark
        || contains_content(record.key.rtype, &facts.history.other_created, &record.content)
}
