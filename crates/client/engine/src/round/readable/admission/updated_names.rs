//! Finds out whether Dynflare updates the wildcard or the alias's target that an app follows.

use crate::round::context::RoundContext;
use crate::round::record::{RecordEvents, RoundRecord};
use dynflare_core::address::Family;
use dynflare_core::name::DomainName;
use dynflare_core::record::{AccountRrSetKey, Record, RrSetKey};
use dynflare_core::saved_state::left_name::{LeftName, LeftReason};
use std::cell::OnceCell;
use std::collections::BTreeSet;

/// Whether a name is configured at this account, or has managed values. If its `records` have been
/// read, they must still contain such a value.
pub(super) fn is_updated(
    context: &RoundContext,
    account: &str,
    name: &DomainName,
    records: Option<&[Record]>,
) -> bool {
    let exists = |value: &String| {
        records.is_none_or(|records| records.iter().any(|record| record.content == *value))
    };
    let has_managed_value = |key| context.state().managed_values(&key).iter().any(exists);

    (is_listed(context, account, name) && !is_app(context, account, name))
        || keys(account, name).into_iter().any(has_managed_value)
}

/// The names that Dynflare updates, including the apps that this round creates or adopts.
pub(super) struct UpdatedNames<'a> {
    context: &'a RoundContext,
    in_round: BTreeSet<&'a DomainName>,
    accounts: OnceCell<BTreeSet<&'a str>>,
}

impl<'a> UpdatedNames<'a> {
    pub(super) fn after(context: &'a RoundContext, events: &RecordEvents<'a>) -> Self {
        let with_address = events.iter().filter(|(_, event)| !event.desired_values().is_empty());
        let in_round = with_address.map(|(record, _)| record.name()).collect();
        Self { context, in_round, accounts: OnceCell::new() }
    }

    /// Whether they include the name that a hostname at this account follows.
    pub(super) fn has_target_of(&self, account: &str, left: &LeftName) -> bool {
        let Some(name) = left.followed_name() else { return false };
        let is_updated_at = |account: &str| {
            is_listed(self.context, account, &name)
                && is_updated(self.context, account, &name, None)
        };
        if self.in_round.contains(&name) || is_updated_at(account) {
            return true;
        }

        // An alias can lead to another provider, such as Duck DNS.
        let listed = self.context.round.listed_records.iter();
        let accounts = self.accounts.get_or_init(|| listed.map(|key| &*key.account).collect());
        left.reason == LeftReason::Alias
            && !is_listed(self.context, account, &name)
            && accounts.iter().copied().any(is_updated_at)
    }
}

fn is_listed(context: &RoundContext, account: &str, name: &DomainName) -> bool {
    keys(account, name).iter().any(|key| context.round.listed_records.contains(key))
}

fn is_app(context: &RoundContext, account: &str, name: &DomainName) -> bool {
    match RoundRecord::first(context, account, name) {
        Some(record) => record.template.is_for_app(),
        None => context.state().apps.is_confirmed(name),
    }
}

fn keys(account: &str, name: &DomainName) -> [AccountRrSetKey; 2] {
    Family::BOTH.map(|family| AccountRrSetKey {
        account: account.to_owned(),
        key: RrSetKey { name: name.clone(), rtype: family.into() },
    })
}
