//! A zone at a provider that can be read, and the request that reads its records.

use crate::round::context::RoundContext;
use crate::round::isolation::{isolate, read_all};
use crate::round::readable::existing_records::ExistingRecords;
use dynflare_core::fault::{Fault, FaultClass};
use dynflare_core::plan::ObservedRecords;
use dynflare_core::record::zone::ZoneQuery;
use dynflare_core::record::zone::ZoneView;
use dynflare_core::record::{Record, RecordType, RrSetKey};
use dynflare_provider::registry::AttributeKind;
use dynflare_provider::{
    AccountPlan, Adapter, ProviderZone, RecordAdapter, RecordFilter, RrSetAdapter, ServedNames,
    SharedResponses,
};
use itertools::Itertools;
use std::sync::Arc;

/// The adapter of a provider that can be read.
#[derive(Clone, Copy)]
pub(crate) enum ReadableAdapter<'a> {
    /// Records with identifiers and attributes.
    Records(&'a dyn RecordAdapter),
    /// Whole RRsets.
    RrSets(&'a dyn RrSetAdapter),
}

/// A zone at a provider that can be read.
pub(super) struct ReadableZone<'a> {
    pub(super) context: &'a RoundContext,
    pub(super) adapter: ReadableAdapter<'a>,
    /// The name of the account in the saved state.
    pub(super) account: String,
    /// The name of the zone, and the provider's identifier for it.
    pub(super) identity: ProviderZone,
    pub(super) restriction_facts: RestrictionFacts,
}

/// What the restrictions of the records in doubt depend on, apart from the listing.
#[derive(Default)]
pub(super) struct RestrictionFacts {
    pub(super) plan: AccountPlan,
    /// The same without the names that are only needed, and may never be created.
    pub(super) deletions: AccountPlan,
    pub(super) served_names: ServedNames,
    /// Why the served names are unknown for now.
    pub(super) outage: Option<Fault>,
}

impl<'a> ReadableAdapter<'a> {
    /// The adapter with this key, if the round has it, and its provider can be read.
    pub(crate) fn of(context: &'a RoundContext, adapter_key: &str) -> Option<Self> {
        match context.round.accounts.get(adapter_key)? {
            Adapter::Records(adapter) => Some(Self::Records(&**adapter)),
            Adapter::RrSets(adapter) => Some(Self::RrSets(&**adapter)),
            Adapter::Push(_) => None,
        }
    }

    /// Whether the provider can hide addresses behind a proxy.
    pub(crate) fn has_proxy(self) -> bool {
        matches!(self, Self::Records(adapter) if adapter.info().supports(AttributeKind::Proxied))
    }
}

impl<'a> ReadableZone<'a> {
    pub(super) fn new(
        context: &'a RoundContext,
        adapter: ReadableAdapter<'a>,
        account: &str,
        identity: ProviderZone,
    ) -> Self {
        let restriction_facts = RestrictionFacts::default();
        Self { context, adapter, account: account.to_owned(), identity, restriction_facts }
    }

    /// The adapter, if it manages whole RRsets.
    pub(super) fn rrset_adapter(&self) -> Option<&'a dyn RrSetAdapter> {
        if let ReadableAdapter::RrSets(adapter) = self.adapter { Some(adapter) } else { None }
    }

    /// Whether single records of the provider have this attribute.
    pub(super) fn has_attribute(&self, attribute: AttributeKind) -> bool {
        let ReadableAdapter::Records(adapter) = self.adapter else { return false };
        adapter.info().supports(attribute)
    }

    /// Tells the adapter how large the zone was in earlier rounds, which saves requests.
    pub(super) fn restore_size(&self) {
        let Some(adapter) = self.rrset_adapter() else { return };
        let pages = self.context.state().exceeded_pages(&self.query(), self.context.round.now);
        adapter.set_exceeded_pages(&self.identity, pages);
    }

    /// Keeps what the adapter has learned about the zone's size for later rounds.
    pub(super) fn note_size(&self) {
        let Some(adapter) = self.rrset_adapter() else { return };
        let pages = adapter.exceeded_pages(&self.identity);
        let now = self.context.round.now;
        self.context.note(|state| state.note_exceeded_pages(self.query(), pages, now));
    }

    fn query(&self) -> ZoneQuery {
        ZoneQuery::new(&self.account, &self.identity.name)
    }

    /// Reads the records with these names and types.
    pub(super) async fn read(&self, keys: Vec<RrSetKey>) -> ExistingRecords {
        let zone = &self.identity;
        match self.adapter {
            ReadableAdapter::Records(adapter) => {
                let list = async { adapter.list_records(zone, RecordFilter::Keys(&keys)).await };
                let by_name = |records: Vec<Record>| {
                    records.into_iter().into_group_map_by(|record| record.key.name.clone())
                };
                ExistingRecords::Records(isolate(list).await.flatten().map(by_name))
            }
            ReadableAdapter::RrSets(adapter) => {
                let responses = &SharedResponses::new(&keys);
                let read = |key: RrSetKey| {
                    (key.clone(), async move { adapter.get_shared(zone, &key, responses).await })
                };
                let sets = read_all(keys.into_iter().map(read).collect()).await;
                ExistingRecords::RrSets(sets.into_iter().collect())
            }
        }
    }

    /// Reads all records of the zone. `None` if the provider has no proxy, because only that can
    /// make the decision about one hostname depend on any other.
    pub(super) async fn read_if_proxying(&self) -> Option<Result<Arc<ZoneView>, Fault>> {
        let ReadableAdapter::Records(adapter) = self.adapter else { return None };
        if !self.adapter.has_proxy() {
            return None;
        }

        let list = async { adapter.list_records(&self.identity, RecordFilter::All).await };
        let listings = &self.context.round.admission.zone_listings;
        Some(listings.get_or_list(self.query(), async { isolate(list).await.flatten() }).await)
    }

    /// The records with these names and types in a listing of this zone, in this order. A read that
    /// has failed because of an alias results in that alias.
    pub(super) fn records_in(
        &self,
        listing: &ExistingRecords,
        keys: &[RrSetKey],
    ) -> Result<Vec<Record>, Fault> {
        let mut found = Vec::new();
        for key in keys {
            match listing.observed(key) {
                Ok(ObservedRecords::Records(records)) => {
                    found.extend(records.iter().filter(|record| record.key == *key).cloned());
                }
                Ok(ObservedRecords::RrSet(set)) => {
                    found.extend(set.values.iter().map(|value| Record::plain(key, value)));
                }
                Ok(ObservedRecords::Accepted { .. }) => {}
                Err(fault) if is_unsupported(key, &fault) => {
                    found.extend(self.blocking_alias(key, &fault));
                }
                Err(fault) => return Err(fault),
            }
        }
        Ok(found)
    }

    /// The alias because of which the read of a record has ended with this fault.
    pub(super) fn blocking_alias(&self, key: &RrSetKey, fault: &Fault) -> Option<Record> {
        if fault.class != FaultClass::Invalid {
            return None;
        }

        let target = self.rrset_adapter()?.blocking_alias(key)?;
        Some(Record::plain(&RrSetKey { name: key.name.clone(), rtype: RecordType::Cname }, &target))
    }
}

/// Whether a provider will never show these records: it has no wildcards or aliases, or the
/// credentials only cover some names. APIs and programs that users define fail in any way for a
/// type that they do not know.
fn is_unsupported(key: &RrSetKey, fault: &Fault) -> bool {
    !fault.class.policy().is_temporary()
        || (key.rtype == RecordType::Cname && fault.class == FaultClass::Unexpected)
}
