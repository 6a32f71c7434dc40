//! Keeps a hand-made hostname from gaining the other IP version.
//!
//! `vpn.example.org` only has an A record, and the router forwards its port to another device. An
//! AAAA record would lead clients with IPv6 to this machine instead. Behind CGNAT, it is the other
//! way round: a proxied site only has an AAAA record, and Cloudflare would prefer a dead A record.

use crate::address::Family;
use crate::decision::takeover::ExistingAddress;
use crate::desired::{Ownership, RecordTemplate};
use crate::quorum::AddressPart;
use crate::record::contains_content;
use alloc::string::String;
use core::net::IpAddr;

/// The facts about the A or AAAA record of a hostname that the user has listed without a type.
#[derive(Clone, Copy, Debug)]
pub struct FamilyFacts<'a> {
    /// The settings of the record.
    pub template: &'a RecordTemplate,
    /// Whether the saved state shows that Dynflare has ever published this record.
    pub was_published: bool,
    /// All address records of the hostname, of both types.
    pub existing: &'a [ExistingAddress<'a>],
    /// The values of the other type that Dynflare has created, according to the saved state.
    pub created: &'a [String],
}

/// Whether the record is left out, because its hostname was made by hand with only the other type.
/// An outdated address counts too, since that is usual after the previous client has stopped.
pub fn is_family_omitted(facts: &FamilyFacts) -> bool {
    let FamilyFacts { template, existing, .. } = *facts;
    if facts.was_published || has_host_id(template) {
        return false;
    }

    let has_own_type = existing.iter().any(|address| address.key == template.key());
    let has_address = existing.iter().any(|address| address.content.parse::<IpAddr>().is_ok());
    has_address && !has_own_type && !existing.iter().any(|address| is_created(facts, address))
}

/// A host ID only makes sense in an AAAA record, so the user has asked for one.
fn has_host_id(template: &RecordTemplate) -> bool {
    template.needs().iter().any(|need| matches!(need, (Family::V6, AddressPart::Network(_))))
}

/// Whether this or another instance of Dynflare has created a record.
fn is_created(facts: &FamilyFacts, address: &ExistingAddress) -> bool {
    let owner = facts.template.owner();
    let marks_adopted_records =
        owner.is_named() || facts.template.empty_rrset().attributes.comment.is_some();

    let is_proven_by_mark = match owner.ownership_of(address.comment.unwrap_or_default()) {
        Ownership::Ours => !marks_adopted_records,
        Ownership::Others => true,
        Ownership::None => false,
    };
    is_proven_by_mark || contains_content(address.key.rtype, facts.created, address.content)
}
