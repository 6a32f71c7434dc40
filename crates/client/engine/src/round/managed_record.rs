//! A managed record with its settings.

use crate::detection::DetectionKey;
use dynflare_core::address::Family;
use dynflare_core::desired::record_policy::{FamilyRequirement, RecordPolicy};
use dynflare_core::desired::{AgreedAddresses, DesiredRrSet, RecordTemplate};
use dynflare_core::name::DomainName;
use dynflare_core::quorum::uplink::{DetectionPath, UplinkSelection};
use dynflare_core::record::AccountRrSetKey;
use dynflare_source::Source;
use std::sync::Arc;

/// Where the addresses of a record come from.
#[derive(Clone, Debug)]
pub enum AddressInput {
    /// The pool votes on the public address of each of the record's uplinks.
    Pool,
    /// The record names its own source, which decides alone.
    Source(Source),
    /// The caller knows them, for example from a client of `dynflare serve`.
    Given(AgreedAddresses),
    /// The record gets no more addresses. With `on_stop = delete`, its managed values are deleted.
    Withdrawn,
}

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
    /// Whether the user has listed the hostname without a type. A hand-made hostname then keeps
    /// its only IP version.
    pub has_automatic_types: bool,
    /// The uplinks whose addresses the record contains.
    pub uplink_selection: UplinkSelection,
    /// The uplink for requests to the provider. `None` uses the default route.
    pub provider_uplink: Option<Arc<str>>,
    /// Where its addresses come from.
    pub addresses: AddressInput,
    /// The last known state at the provider, if it need not be read again. The provider is then
    /// only asked if the desired state has changed.
    pub up_to_date_rrset: Option<DesiredRrSet>,
    /// When to delete managed values, and when to write unchanged ones again.
    pub policy: RecordPolicy,
    /// Whether the public name servers are asked for the record.
    pub is_compared_with_dns: bool,
}

impl ManagedRecord {
    /// The key of the adapter in [`Round::accounts`](crate::round::Round::accounts). An account has
    /// one adapter for each uplink.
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

    /// The source that the record names, if it does not use the pool.
    pub fn named_source(&self) -> Option<&Source> {
        if let AddressInput::Source(source) = &self.addresses { Some(source) } else { None }
    }

    /// Its source and its uplinks. Records with the same origin get the same address.
    pub(super) fn origin(&self) -> String {
        let source = self.named_source().map_or("", |source| &source.id);
        match self.uplink_selection.names() {
            [] => source.to_owned(),
            _ => format!("{source} over {}", self.uplink_selection.key()),
        }
    }

    /// The paths on which the pool detects the record's addresses.
    pub fn pool_paths(&self) -> impl Iterator<Item = DetectionPath> + use<> {
        self.detection_keys()
            .into_iter()
            .filter(|key| key.named_source.is_none())
            .map(|key| key.path)
    }

    /// The detections that the record needs.
    pub(super) fn detection_keys(&self) -> Vec<DetectionKey> {
        let uplinks: Vec<Option<&Arc<str>>> = match (&self.addresses, self.uplink_selection.names())
        {
            (AddressInput::Given(_) | AddressInput::Withdrawn, _) => Vec::new(),
            (_, []) => vec![None],
            (_, names) => names.iter().map(Some).collect(),
        };
        let families = self.template.families();
        let keys = |uplink| families.iter().map(move |family| self.detection_key(*family, uplink));
        uplinks.into_iter().flat_map(keys).collect()
    }

    /// The detection of the record's address of one family.
    pub(super) fn detection_key(&self, family: Family, uplink: Option<&Arc<str>>) -> DetectionKey {
        DetectionKey {
            named_source: self.named_source().map(|source| source.id.clone()),
            path: DetectionPath { family, uplink: uplink.cloned() },
        }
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
