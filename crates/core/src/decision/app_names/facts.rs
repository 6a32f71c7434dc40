//! What the decision about the hostname of an app depends on.

use crate::address::Family;
use crate::address::is_local_address;
use crate::decision::admission::HostAddress;
use crate::desired::app_rules::{AppRules, ExistingNamePolicy};
use crate::desired::{OwnerMark, Ownership};
use crate::name::DomainName;
use crate::plan::is_managed_value;
use crate::record::{AccountRrSetKey, Record, RrSetKey, contains_content};
use crate::saved_state::SavedState;
use alloc::borrow::ToOwned;
use alloc::collections::BTreeMap;
use alloc::string::String;
use alloc::vec::Vec;

/// The wildcard that answers for a hostname without records.
#[derive(Clone, Debug)]
pub struct CoveringWildcard {
    /// Its alias or its addresses. There is at least one record.
    pub records: Vec<Record>,
    /// The addresses of the alias's target, as far as they are known.
    pub target: Vec<Record>,
    /// Whether the proxy answers for it, or for a hostname to which its aliases lead.
    pub is_proxied: bool,
    /// Whether Dynflare updates the wildcard, or the target of its alias, at this account.
    pub is_updated: bool,
    /// The families that the configuration gives the wildcard or the target of its alias, each with
    /// the [origin](crate::decision::admission::HostnameFacts::origin) of its address.
    pub updated_families: BTreeMap<Family, String>,
    /// Whether the provider cannot have other records below it.
    pub excludes_hosts: bool,
}

impl CoveringWildcard {
    /// Its name, such as `*.example.org`.
    pub fn name(&self) -> &DomainName {
        &self.records[0].key.name
    }

    /// The addresses of its target if Dynflare updates that, or else its own records.
    pub fn addresses(&self) -> &[Record] {
        if self.is_updated && !self.target.is_empty() { &self.target } else { &self.records }
    }
}

/// Everything that [`decide_app_name`](crate::decision::app_names::decide_app_name) depends on.
#[derive(Clone, Copy, Debug)]
pub(crate) struct AppNameFacts<'a> {
    /// The account.
    pub(crate) account: &'a str,
    /// The hostname.
    pub(crate) name: &'a DomainName,
    /// The settings of the app.
    pub(crate) rules: &'a AppRules,
    /// The mark of this instance.
    pub(crate) owner: &'a OwnerMark,
    /// Whether the user has set `proxied`, to any value.
    pub(crate) has_proxy_option: bool,
    /// The app's IPv4 address.
    pub(crate) ipv4: &'a HostAddress,
    /// The app's IPv6 address.
    pub(crate) ipv6: &'a HostAddress,
    /// The existing records of the hostname.
    pub(crate) records: &'a [Record],
    /// The wildcard above it.
    pub(crate) wildcard: Option<&'a CoveringWildcard>,
    /// The state of earlier rounds.
    pub(crate) state: &'a SavedState,
}

impl AppNameFacts<'_> {
    pub(super) fn takes_over(&self) -> bool {
        self.rules.policy == ExistingNamePolicy::TakeOver
    }

    pub(super) fn address(&self, family: Family) -> &HostAddress {
        match family {
            Family::V4 => self.ipv4,
            Family::V6 => self.ipv6,
        }
    }

    fn known_addresses(&self) -> Vec<&String> {
        self.ipv4.values().iter().chain(self.ipv6.values()).collect()
    }

    /// Whether the app's addresses are all public. `None` if none is known.
    pub(super) fn is_public(&self) -> Option<bool> {
        let known = self.known_addresses();
        if known.is_empty() {
            return None;
        }
        Some(!known.into_iter().any(|value| is_local(value)))
    }

    /// Whether a record contains an address of the app.
    pub(super) fn has_address_of(&self, record: &Record) -> bool {
        contains_content(record.key.rtype, &self.known_addresses(), &record.content)
    }

    pub(super) fn address_records(&self) -> Vec<Record> {
        self.records.iter().filter(|record| record.key.rtype.is_address()).cloned().collect()
    }

    pub(super) fn ownership_of(&self, record: &Record) -> Ownership {
        self.owner.ownership_of(record.attributes.comment.as_deref().unwrap_or_default())
    }

    /// Whether a record is ours. The saved values no longer count once an adoption has ended.
    pub(super) fn is_managed(&self, record: &Record) -> bool {
        let key = self.key_of(record);
        let mut saved = self.state.managed_values(&key);
        if self.state.has_ended_adoption(&key, self.rules) {
            saved.clear();
        }
        is_managed_value(self.ownership_of(record), record.key.rtype, &record.content, &saved)
    }

    /// Whether a record is only managed because an earlier round has adopted it.
    pub(super) fn is_adopted(&self, record: &Record) -> bool {
        self.ownership_of(record) == Ownership::None
            && self.is_managed(record)
            && self.state.is_adopted(&self.key_of(record))
    }

    /// Whether the hostname showed a public address without the proxy until its records were
    /// deleted, by Dynflare or at the provider. See [`SavedState::forget_deleted_records`] for how
    /// long that is known.
    pub(super) fn was_direct_before_deletion(&self) -> bool {
        let mut deleted_values = Vec::new();
        for family in Family::BOTH {
            let key = RrSetKey { name: self.name.clone(), rtype: family.into() };
            let key = AccountRrSetKey { account: self.account.to_owned(), key };
            let values = self.state.last_values(&key);
            if values.is_empty() {
                continue;
            }

            if self.state.details(&key).is_none_or(|details| details.proxied) {
                return false;
            }
            deleted_values.extend(values);
        }

        // A local address cannot be proxied, so it does not show what the user wants.
        !deleted_values.is_empty() && !deleted_values.into_iter().any(|value| is_local(value))
    }

    fn key_of(&self, record: &Record) -> AccountRrSetKey {
        AccountRrSetKey { account: self.account.to_owned(), key: record.key.clone() }
    }
}

fn is_local(value: &str) -> bool {
    value.parse().is_ok_and(is_local_address)
}

pub(super) fn find_local_address(records: &[Record]) -> Option<&Record> {
    records.iter().find(|record| is_local(&record.content))
}
