//! Decides what happens to the hostname of an app if the provider already has something for it.
//!
//! A user who turns on discovery has not reviewed each hostname. `photos.example.org` may be an
//! alias of a tunnel, or get a LAN address from `*.example.org`. A record with the public address
//! would redirect its visitors, or reveal an address that a proxy has hidden so far.
//!
//! The first matching row applies. A wildcard only counts for a hostname without addresses, and a
//! wildcard alias of a name that Dynflare updates counts as the addresses of that name.
//! [`record::zone`](crate::record::zone) finds the wildcard, and the proxy behind its aliases.
//!
//! | | what exists | result |
//! |---|---|---|
//! | 1 | a record that Dynflare manages | update |
//! | 2 | an alias, at the hostname or its wildcard | leave |
//! | 3 | a local address at either, while those of the app are public | leave |
//! | 4 | the app's address, without the mark of another owner | adopt |
//! | 5 | a wildcard that Dynflare updates, or with the app's address | create, with its proxy |
//! | 6 | another address | fail |
//! | 7 | nothing | create |
//!
//! A row is chosen for A and AAAA together, because the first record of either type hides the
//! wildcard for both. An address of a family that the app lacks proves nothing, so it is ignored
//! if the other family matches.
//!
//! These exceptions change the result of a row:
//!
//! | situation | rows | result |
//! |---|---|---|
//! | `take_over = true`, and the hostname has addresses | 3, 4, 6 | update |
//! | `take_over = true`, and only a wildcard answers | 2, 3, 6 | create, with its proxy |
//! | `take_over = false` | 4 | fail |
//! | a label asks for a hostname below a wildcard that is left to Dynflare | 2, 3, 6 | create, with its proxy |
//! | an app returns whose deleted record had a public address and no proxy | 5, and the exceptions that create | create, without the proxy |
//! | OPNsense cannot have a record below the wildcard | 2, 3, 5, 6 | leave, even with a label or `take_over` |
//! | the alias leads to Porkbun's parking page | 2 | fail |
//!
//! A wildcard is left to Dynflare if Dynflare updates it, and it is not a proxied alias.

mod facts;
mod outcome;
#[cfg(test)]
mod tests;

use crate::address::Family;
use crate::decision::admission::HostAddress;
use crate::desired::Ownership;
use crate::desired::app_rules::ExistingNamePolicy;
use crate::name::DomainName;
use crate::record::zone::{find_alias, has_proxy};
use crate::record::{Record, contains_content};
use crate::saved_state::left_name::{LeftName, LeftReason};
use alloc::borrow::ToOwned;
use alloc::vec::Vec;
pub(crate) use facts::AppNameFacts;
pub use facts::CoveringWildcard;
use facts::find_local_address;
pub use outcome::{AppDecision, AppTreatment, NameConflict, WildcardProxy};

/// Porkbun gives each new domain aliases of its parking page, which no user wants to keep.
const PARKING_DOMAIN: &str = "porkbun.com";

/// Chooses the row for a hostname, and returns what it means for the record of this family.
pub(crate) fn decide_app_name(facts: &AppNameFacts, family: Family) -> AppDecision {
    let addresses = facts.address_records();
    if addresses.iter().any(|record| facts.is_managed(record)) {
        return decide_managed_name(facts, &addresses, family);
    }
    if let Some(alias) = find_alias(facts.records) {
        return decide_alias(facts, alias);
    }
    if !addresses.is_empty() {
        return decide_unmanaged_name(facts, &addresses, family);
    }

    match facts.wildcard {
        Some(wildcard) => decide_below_wildcard(facts, wildcard),
        None => AppDecision::Create(WildcardProxy::None),
    }
}

/// Row 1. The record of the other family may be the only managed one.
fn decide_managed_name(facts: &AppNameFacts, addresses: &[Record], family: Family) -> AppDecision {
    if facts.takes_over() {
        return AppDecision::Update;
    }

    let own = of_family(addresses, family);
    if own.is_empty() {
        let is_adopted = addresses.iter().any(|record| facts.is_adopted(record));
        return if is_adopted { AppDecision::OmitFamily } else { AppDecision::Update };
    }

    if own.iter().any(|record| facts.is_adopted(record)) {
        AppDecision::UpdateAdopted
    } else if own.iter().any(|record| facts.is_managed(record)) {
        AppDecision::Update
    } else {
        adopt_or_fail(facts, &own, family)
    }
}

/// Row 2.
fn decide_alias(facts: &AppNameFacts, alias: &Record) -> AppDecision {
    let is_parking_page = DomainName::parse(&alias.content).is_ok_and(|target| {
        DomainName::parse(PARKING_DOMAIN).is_ok_and(|parking| target.is_within(&parking))
    });

    if is_parking_page {
        fail(facts, core::slice::from_ref(alias))
    } else {
        leave(facts, LeftReason::Alias, alias)
    }
}

/// Rows 3, 4 and 6 for a hostname with addresses of its own.
fn decide_unmanaged_name(
    facts: &AppNameFacts,
    addresses: &[Record],
    family: Family,
) -> AppDecision {
    if facts.takes_over() {
        return AppDecision::Update;
    }
    leave_local_name(facts, addresses).unwrap_or_else(|| adopt_or_fail(facts, addresses, family))
}

/// Row 3, if it applies.
fn leave_local_name(facts: &AppNameFacts, records: &[Record]) -> Option<AppDecision> {
    let local = find_local_address(records)?;
    match facts.is_public() {
        Some(true) => Some(leave(facts, LeftReason::LocalAddress, local)),
        Some(false) => None,
        None => Some(AppDecision::NeedsAddress(local.key.rtype.family()?)),
    }
}

/// Rows 4 and 6.
fn adopt_or_fail(facts: &AppNameFacts, addresses: &[Record], family: Family) -> AppDecision {
    if !may_adopt(facts, addresses) {
        return fail(facts, addresses);
    }

    match compare(facts, addresses, Agreement::AllValues) {
        Comparison::Same if of_family(addresses, family).is_empty() => AppDecision::OmitFamily,
        Comparison::Same => AppDecision::Adopt,
        Comparison::Different => fail(facts, addresses),
        Comparison::Unknown(family) => AppDecision::NeedsAddress(family),
    }
}

fn may_adopt(facts: &AppNameFacts, records: &[Record]) -> bool {
    let belongs_to_other_owner = |record: &Record| {
        let comment = record.attributes.comment.as_deref().unwrap_or_default();
        let has_other_mark = facts.ownership_of(record) == Ownership::Others
            || facts.owner.is_marked_as_other(comment);
        record.key.name == *facts.name && has_other_mark
    };
    facts.rules.policy == ExistingNamePolicy::Adopt && !records.iter().any(belongs_to_other_owner)
}

/// Rows 2, 3, 5 and 6 for a hostname that a wildcard answers.
fn decide_below_wildcard(facts: &AppNameFacts, wildcard: &CoveringWildcard) -> AppDecision {
    if wildcard.excludes_hosts {
        return leave(facts, LeftReason::ExclusiveWildcard, &wildcard.records[0]);
    }

    // A label asks for one hostname on purpose, such as that of a public app below a wildcard for
    // the LAN. That only counts if the user has left the wildcard to Dynflare.
    let has_handmade_proxy =
        find_alias(&wildcard.records).is_some() && has_proxy(&wildcard.records);
    let is_left_to_dynflare = wildcard.is_updated && !has_handmade_proxy;
    if facts.takes_over() || (is_left_to_dynflare && facts.state.apps.is_labelled(facts.name)) {
        return create_like_wildcard(facts, wildcard);
    }

    let addresses = wildcard.addresses();
    if let Some(alias) = find_alias(addresses) {
        return decide_alias(facts, alias);
    }
    if let Some(decision) = leave_local_name(facts, addresses) {
        return decision;
    }
    if wildcard.is_updated {
        return create_like_wildcard(facts, wildcard);
    }

    match compare(facts, addresses, Agreement::AnyValue) {
        Comparison::Same => create_like_wildcard(facts, wildcard),
        Comparison::Different => fail(facts, addresses),
        Comparison::Unknown(family) => AppDecision::NeedsAddress(family),
    }
}

/// Row 5. If the user has turned off the proxy of `git` for SSH, a restart of that app must not
/// turn it on again. The user gets a warning, because the wildcard's proxy may be newer.
fn create_like_wildcard(facts: &AppNameFacts, wildcard: &CoveringWildcard) -> AppDecision {
    if !wildcard.is_proxied || facts.has_proxy_option || facts.is_public() != Some(true) {
        return AppDecision::Create(WildcardProxy::None);
    }

    let name = wildcard.name().clone();
    if facts.was_direct_before_deletion() {
        return AppDecision::Create(WildcardProxy::Lost(name));
    }
    AppDecision::Create(WildcardProxy::Inherited(name))
}

fn leave(facts: &AppNameFacts, reason: LeftReason, record: &Record) -> AppDecision {
    let wildcard = facts.wildcard.filter(|_| record.key.name != *facts.name);
    AppDecision::Leave(LeftName {
        reason,
        target: record.content.trim_end_matches('.').to_owned(),
        wildcard: wildcard.map(|wildcard| wildcard.name().clone()),
        is_proxied: record.is_proxied(),
        is_target_updated: false,
    })
}

fn fail(facts: &AppNameFacts, records: &[Record]) -> AppDecision {
    // The message starts with the addresses that are in the way.
    let mut records = records.to_vec();
    records.sort_by_key(|record| facts.has_address_of(record));
    AppDecision::Fail(NameConflict { may_adopt: may_adopt(facts, &records), records })
}

/// When the existing addresses of a family count as those of the app.
#[derive(Clone, Copy)]
enum Agreement {
    AllValues,
    AnyValue,
}

/// Whether existing addresses lead to the app.
enum Comparison {
    Same,
    Different,
    /// That depends on the app's address of this family.
    Unknown(Family),
}

fn compare(facts: &AppNameFacts, addresses: &[Record], agreement: Agreement) -> Comparison {
    let mut has_match = false;
    let mut unknown = None;
    for family in Family::BOTH {
        let existing = of_family(addresses, family);
        if existing.is_empty() {
            continue;
        }

        match facts.address(family) {
            HostAddress::Absent => {}
            HostAddress::Pending | HostAddress::Unknown => unknown = Some(family),
            HostAddress::Known(values) => {
                let is_wanted =
                    |record: &Record| contains_content(family.into(), values, &record.content);
                has_match = match agreement {
                    Agreement::AllValues => {
                        existing.len() == values.len() && existing.iter().all(is_wanted)
                    }
                    Agreement::AnyValue => existing.iter().any(is_wanted),
                };
                if !has_match {
                    return Comparison::Different;
                }
            }
        }
    }

    match unknown {
        Some(family) => Comparison::Unknown(family),
        None if has_match => Comparison::Same,
        None => Comparison::Different,
    }
}

fn of_family(records: &[Record], family: Family) -> Vec<Record> {
    records.iter().filter(|record| record.key.rtype.family() == Some(family)).cloned().collect()
}
