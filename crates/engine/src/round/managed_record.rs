//! A managed record with its settings.

use dynflare_core::desired::{AgreedAddresses, DesiredRrSet, RecordTemplate};
use dynflare_core::name::DomainName;
use dynflare_core::record::AccountRrSetKey;
use dynflare_core::record_policy::{FamilyRequirement, RecordPolicy};
use dynflare_core::uplink::UplinkSelection;
use std::sync::Arc;

/// A managed record with its settings.
#[derive(Clone, Debug)]
pub struct ManagedRecord {
    /// The account name in reports and in the saved state.
    pub account: String,
    /// The zone. `None` if the provider must be asked for it.
    pub zone: Option<DomainName>,
    /// The provider's identifier of the zone. If it is set, no lookup is necessary.
    pub zone_id: Option<String>,
    /// The desired content.
    pub template: RecordTemplate,
    /// The record as the user wrote it, for hints.
    pub text: Option<Arc<str>>,
    /// Whether a missing address is a failure.
    pub family_requirement: FamilyRequirement,
    /// The uplinks whose addresses the record contains.
    pub uplink_selection: UplinkSelection,
    /// The uplink for requests to the provider. `None` uses the default route.
    pub provider_uplink: Option<Arc<str>>,
    /// Addresses that are already known, so that no detection is needed. Only used by `dynflare serve`.
    pub known_addresses: Option<AgreedAddresses>,
    /// The last known state at the provider, if it need not be read again. The provider is then only asked if
    /// the desired state has changed.
    pub up_to_date_rrset: Option<DesiredRrSet>,
    /// When to delete managed values, and when to write unchanged ones again.
    pub policy: RecordPolicy,
}

impl ManagedRecord {
    /// The key of the adapter in [`Round::accounts`](super::Round::accounts). An account has one adapter for
    /// each uplink.
    pub fn adapter_key(&self) -> String {
        match &self.provider_uplink {
            None => self.account.clone(),
            Some(uplink) => format!("{} by {uplink}", self.account),
        }
    }

    /// The key in the saved state.
    pub fn account_rrset_key(&self) -> AccountRrSetKey {
        AccountRrSetKey { account: self.account.clone(), key: self.template.key().clone() }
    }

    /// The account and the name, which records of several types can share.
    pub(super) fn account_and_name(&self) -> (String, DomainName) {
        (self.account.clone(), self.template.key().name.clone())
    }

    /// The number of values if all uplinks have an address.
    pub(super) fn value_count(&self) -> usize {
        let count = match &self.uplink_selection {
            UplinkSelection::All(names) => names.len(),
            UplinkSelection::Default | UplinkSelection::InTurn(_) => 1,
        };
        self.template.value_count().saturating_mul(count)
    }
}
