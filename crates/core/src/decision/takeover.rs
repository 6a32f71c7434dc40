//! Prevents that a service takes a name that leads elsewhere.
//!
//! The plans only see one name and type. But if a name has an IPv4 address of another server, a new
//! AAAA record would take over all visitors with IPv6. And the first record of a name hides the
//! wildcard that has answered for it.

use crate::desired::{DesiredRrSet, Ownership, TakeoverPolicy};
use crate::name::DomainName;
use crate::plan::{ObservedValue, PlanRefusal, PlannedChange};
use crate::record::{AccountRrSetKey, Record, RecordType, RrSetKey, comparison_form};
use crate::saved_state::SavedState;
use alloc::borrow::ToOwned;
use alloc::collections::BTreeSet;
use alloc::vec::Vec;

/// An address record that exists.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ExistingAddress<'a> {
    /// The name and type.
    pub key: &'a RrSetKey,
    /// The address.
    pub content: &'a str,
    /// The comment, if records have one.
    pub comment: Option<&'a str>,
}

/// Refuses a name whose address records, of both types, all belong to others. `existing` contains
/// those that are known.
pub fn refuse_shared_name(
    account: &str,
    desired: &DesiredRrSet,
    existing: &[ExistingAddress],
    state: &SavedState,
) -> Option<PlanRefusal> {
    if desired.takeover == TakeoverPolicy::Allowed
        || desired.values.is_empty()
        || existing.is_empty()
    {
        return None;
    }
    let is_managed = |address: &ExistingAddress| {
        let key = AccountRrSetKey { account: account.to_owned(), key: address.key.clone() };
        let form = |value: &str| comparison_form(address.key.rtype, value);
        desired.owner.ownership_of(address.comment.unwrap_or_default()) == Ownership::Ours
            || state.managed_values(&key).iter().any(|value| form(value) == form(address.content))
    };
    if existing.iter().any(is_managed) {
        return None;
    }
    let observed =
        |address: &ExistingAddress| ObservedValue { content: address.content.to_owned(), id: None };
    let mut observed: Vec<ObservedValue> = existing.iter().map(observed).collect();
    observed.sort();
    Some(PlanRefusal::NotManaged(observed))
}

/// Whether a service may have its record changed. If it is not known to run, it may have moved to a
/// machine that uses the same mark. Then only the values that the saved state knows are replaced,
/// and none is created.
pub fn may_change_for_app(
    key: &AccountRrSetKey,
    change: &PlannedChange,
    state: &SavedState,
) -> bool {
    let (existing, known) = (&change.before.managed, state.managed_values(key));
    state.services.is_confirmed(&key.key.name)
        || (!existing.is_empty() && existing.iter().all(|value| known.contains(value)))
}

/// The records that decide whether a wildcard answers for a name without records. The first name
/// that has any counts: a wildcard answers, and another name hides the wildcards above it (RFC 4592
/// §3.3.1).
pub fn covering_keys(name: &DomainName, zone: &DomainName) -> Vec<RrSetKey> {
    let ancestors = core::iter::successors(name.parent(), DomainName::parent);
    let names = ancestors
        .take_while(|ancestor| ancestor.is_within(zone))
        .flat_map(|ancestor| [DomainName::parse_in("*", &ancestor).ok(), Some(ancestor)])
        .flatten()
        .filter(|other| other != name && other != zone);
    let types = [RecordType::Cname, RecordType::A, RecordType::Aaaa];
    names.flat_map(|name| types.map(|rtype| RrSetKey { name: name.clone(), rtype })).collect()
}

/// A record of the wildcard that answers for a new name, unless it leads to this machine.
/// `covering` contains the records with the [`covering_keys`] in their order, and `configured` the
/// names of the records in the configuration.
pub fn find_foreign_wildcard<'r>(
    account: &str,
    desired: &DesiredRrSet,
    covering: &'r [Record],
    configured: &BTreeSet<&DomainName>,
    state: &SavedState,
) -> Option<&'r Record> {
    let first = covering.first().filter(|record| record.key.name.is_wildcard())?;
    let values = |name: &DomainName, rtype| {
        let key = RrSetKey { name: name.clone(), rtype };
        state.managed_values(&AccountRrSetKey { account: account.to_owned(), key })
    };
    let is_managed = |name: DomainName| {
        configured.contains(&name)
            || [RecordType::A, RecordType::Aaaa]
                .into_iter()
                .any(|rtype| !values(&name, rtype).is_empty())
    };
    let leads_here = |Record { key, content, attributes, .. }: &Record| {
        // The provider's proxy hides the address, which a new record would reveal.
        let is_direct = attributes.proxied != Some(true);
        if key.rtype == RecordType::Cname {
            return is_direct && DomainName::parse(content).is_ok_and(is_managed);
        }
        configured.contains(&key.name)
            || values(&key.name, key.rtype).contains(content)
            || (is_direct && desired.contains_value(content))
    };
    let mut of_wildcard = covering.iter().filter(|record| record.key.name == first.key.name);
    (!of_wildcard.any(leads_here)).then_some(first)
}
