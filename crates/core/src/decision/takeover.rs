//! Keeps an app from taking a name that leads elsewhere.
//!
//! The plans only see one name and type. But if a name has an IPv4 address of another server, a new
//! AAAA record would take over all visitors with IPv6.

use crate::desired::{DesiredRrSet, TakeoverPolicy};
use crate::plan::{ObservedValue, PlanRefusal, PlannedChange, is_managed_value};
use crate::record::{AccountRrSetKey, RrSetKey};
use crate::saved_state::SavedState;
use alloc::borrow::ToOwned;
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
        let mark = desired.owner.ownership_of(address.comment.unwrap_or_default());
        is_managed_value(mark, address.key.rtype, address.content, &state.managed_values(&key))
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

/// Whether an app may have its record changed. If it is not known to run, it may have moved to a
/// machine that uses the same mark. Then only the values that the saved state knows are replaced,
/// and none is created.
pub fn may_change_for_app(
    key: &AccountRrSetKey,
    change: &PlannedChange,
    state: &SavedState,
) -> bool {
    let (existing, known) = (&change.before.managed, state.managed_values(key));
    state.apps.is_confirmed(&key.key.name)
        || (!existing.is_empty() && existing.iter().all(|value| known.contains(value)))
}
