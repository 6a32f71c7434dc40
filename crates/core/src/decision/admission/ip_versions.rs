//! Keeps a hand-made hostname from gaining the other IP version.
//!
//! `vpn.example.org` only has an A record, and the router forwards its port to another device. An
//! AAAA record would lead clients with IPv6 to this machine instead. Behind CGNAT, it is the other
//! way round: a proxied site only has an AAAA record, and Cloudflare would prefer a dead A record.

use crate::address::{Family, is_local_address};
use crate::decision::admission::{Admission, HostnameFacts};
use crate::desired::{Ownership, RecordTemplate};
use crate::quorum::AddressPart;
use crate::record::{Record, contains_content};
use crate::saved_state::left_name::{LeftName, LeftReason};

/// Objects if the record is left out.
pub(super) fn check(facts: &HostnameFacts) -> Result<(), Admission> {
    if !facts.has_automatic_types || facts.history.was_published {
        return Ok(());
    }

    let omission = match facts.records {
        None => facts.history.omission.clone(),
        Some(records) if is_still_hidden(facts, records) => Some(LeftName::hidden_address()),
        Some(records) if is_hand_made(facts, records) => Some(LeftName::OMITTED_FAMILY),
        Some(_) => None,
    };
    omission.map_or(Ok(()), |left| Err(Admission::Leave(left)))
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

/// Whether the hostname was made by hand with only the other type. An outdated address counts too,
/// since that is usual after the previous client has stopped.
fn is_hand_made(facts: &HostnameFacts, records: &[Record]) -> bool {
    let has_own_type = records.iter().any(|record| record.key == *facts.template.key());
    let has_address = records.iter().any(|record| record.address().is_some());

    has_address
        && !has_own_type
        && !has_host_id(facts.template)
        && !records.iter().any(|record| is_created(facts, record))
}

/// A host ID only makes sense in an AAAA record, so the user has asked for one.
fn has_host_id(template: &RecordTemplate) -> bool {
    template.needs().iter().any(|need| matches!(need, (Family::V6, AddressPart::Network(_))))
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
