//! Defines the traits that every provider adapter implements.
//!
//! An adapter only translates between core's types and one API. It does not retry, sleep, log,
//! print or read a clock; [`RequestBudgets`] limit and pace its requests. Callers pass absolute
//! names, and a provider's own notation (`@`, trailing dots) stays inside its adapter. The caller
//! may drop any call at any await point, and the adapter stays usable. Every failure is a [`Fault`]
//! that quotes the provider's reply. A write with an unknown effect fails with
//! [`FaultClass::Unconfirmed`].
//!
//! This crate is internal to Dynflare. Its interface can change in any version.

mod account;
mod account_settings;
pub mod alias_hint;
mod blocking_aliases;
mod budgets;
mod cache_period;
pub mod cloudflare;
pub mod credential_source;
pub mod custom_api;
pub mod exec;
mod fingerprint;
mod info;
mod json_body;
mod json_size;
pub mod name_servers;
pub mod permissions;
mod provider_entry;
pub mod push;
mod quota;
pub mod registry;
pub mod rest;
mod restriction;
pub mod rfc2136;
mod settings_text;
mod throttle;
pub mod update_url;
mod wrong_zone;
pub mod zone_guess;

pub use account::ProviderAccount;
pub use account_settings::AccountSettings;
pub use budgets::{RequestBudgets, RequestRate};
pub use permissions::CredentialPermissions;
pub use provider_entry::ProviderEntry;
pub use push::PushAdapter;
pub use quota::RequestQuota;
pub use rest::SharedResponses;
pub use restriction::{
    AccountPlan, RecordRestriction, RestrictionRule, ServedNames, find_restriction,
    is_below_wildcard,
};

use crate::info::ProviderInfo;
use async_trait::async_trait;
use dynflare_core::fault::{Fault, FaultClass};
use dynflare_core::name::DomainName;
use dynflare_core::plan::{DEFAULT_TTL, RecordChange, RrSetReplacement};
use dynflare_core::record::{Record, RrSet, RrSetKey};
use dynflare_net::BoxFuture;
use std::sync::Arc;

/// A zone at a provider.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct ProviderZone {
    /// The zone's name.
    pub name: DomainName,
    /// The provider's identifier, or the name if the provider has no identifiers.
    pub id: String,
}

impl ProviderZone {
    /// A zone at a provider that has no identifiers.
    fn named(name: &DomainName) -> Self {
        Self { name: name.clone(), id: name.to_string() }
    }
}

/// Selects the records of a zone to read.
#[derive(Clone, Copy, Debug)]
pub enum RecordFilter<'a> {
    /// Only records with these names and types.
    Keys(&'a [RrSetKey]),
    /// Every record of the zone.
    All,
}

/// One account at a provider, by the kind of its API. Clones share the session.
#[derive(Clone)]
pub enum Adapter {
    /// Records with identifiers and attributes.
    Records(Arc<dyn RecordAdapter>),
    /// Whole RRsets.
    RrSets(Arc<dyn RrSetAdapter>),
    /// The provider accepts addresses but cannot show them.
    Push(Arc<dyn PushAdapter>),
}

impl Adapter {
    /// Ends the session at the provider, if it limits the number of sessions. The next call starts
    /// a new one.
    pub async fn close(&self) {
        if let Self::RrSets(rrsets) = self {
            rrsets.close().await;
        }
    }
}

/// A provider whose records have identifiers and attributes.
#[async_trait]
pub trait RecordAdapter: Send + Sync {
    /// What the provider can do, such as comments and a proxy.
    fn info(&self) -> &'static ProviderInfo;

    /// Opens the connection for the next call in advance. If that fails, the next call reports the
    /// error.
    async fn preconnect(&self);

    /// Reads what the credential may do, without changing anything. `None` if the provider does not
    /// report it.
    fn permissions(&self) -> Option<BoxFuture<'_, CredentialPermissions>> {
        None
    }

    /// The same for the zones that the adapter has already found, so that only the validity needs a
    /// request.
    fn permissions_in_known_zones(&self) -> Option<BoxFuture<'_, CredentialPermissions>> {
        None
    }

    /// Finds the zone that contains `name`: `zone` if given, otherwise the longest match in the
    /// account.
    async fn find_zone(
        &self,
        zone: Option<&DomainName>,
        name: &DomainName,
    ) -> Result<ProviderZone, Fault>;

    /// Announces how many different zones [`Self::find_zone`] will look up by name, so that the
    /// adapter can list them together.
    fn expect_zone_lookups(&self, _count: usize) {}

    /// Every zone in the account; `None` if the provider cannot list them.
    fn list_zones(&self) -> Option<BoxFuture<'_, Result<Vec<ProviderZone>, Fault>>> {
        None
    }

    /// The records that match `scope`, from all pages.
    async fn list_records(
        &self,
        zone: &ProviderZone,
        scope: RecordFilter<'_>,
    ) -> Result<Vec<Record>, Fault>;

    /// Applies the changes in one zone. Returns one result per change, in order. If the provider
    /// rejects the whole request, every change that was not tried has the fault of that request.
    async fn apply(&self, zone: &ProviderZone, changes: &[RecordChange]) -> Vec<Result<(), Fault>>;
}

/// The TTL of a new record in seconds, unless the user sets one or the provider requires more.
/// Visitors keep an old address for this long.
pub const NEW_RECORD_TTL: u32 = 60;

/// A record in a listing.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct ListedRecord {
    /// Its data in presentation form.
    pub value: String,
    /// The TTL in seconds, as in an [`RrSet`].
    pub ttl: Option<u32>,
    /// Whether the user has disabled it, so that it is not published.
    pub is_disabled: bool,
}

/// The fault of [`RrSetAdapter::replace`] if the RRset no longer has the expected values.
fn concurrent_change_fault() -> Fault {
    Fault::new(FaultClass::Unconfirmed, "another program changed the records in the meantime")
}

/// The step that writes an RRset as it is.
fn unchanged(set: &RrSet) -> RrSetReplacement {
    RrSetReplacement {
        expect: set.clone(),
        values: set.values.clone(),
        ttl: set.ttl.unwrap_or(DEFAULT_TTL),
    }
}

/// A provider whose API reads and writes whole RRsets.
#[async_trait]
pub trait RrSetAdapter: Send + Sync {
    /// Finds the zone that contains `name`: `zone` if given, otherwise the longest match in the
    /// account.
    async fn find_zone(
        &self,
        zone: Option<&DomainName>,
        name: &DomainName,
    ) -> Result<ProviderZone, Fault>;

    /// Every zone in the account; `None` if the provider cannot list them.
    fn list_zones(&self) -> Option<BoxFuture<'_, Result<Vec<ProviderZone>, Fault>>> {
        None
    }

    /// Whether the credentials must be allowed to list zones even if a record names its zone.
    fn needs_zone_list(&self) -> bool {
        false
    }

    /// The RRset with this name and type; empty if it does not exist.
    async fn get(&self, zone: &ProviderZone, key: &RrSetKey) -> Result<RrSet, Fault>;

    /// Like [`RrSetAdapter::get`], for one of several RRsets that are read at the same time. Calls
    /// with the same `responses` send equal requests only once.
    async fn get_shared(
        &self,
        zone: &ProviderZone,
        key: &RrSetKey,
        _responses: &SharedResponses,
    ) -> Result<RrSet, Fault> {
        self.get(zone, key).await
    }

    /// The records with this name and type for a listing. Unlike [`RrSetAdapter::get`], it includes
    /// disabled ones.
    async fn list(&self, zone: &ProviderZone, key: &RrSetKey) -> Result<Vec<ListedRecord>, Fault> {
        let RrSet { ttl, values, .. } = self.get(zone, key).await?;
        let listed =
            values.into_iter().map(|value| ListedRecord { value, ttl, is_disabled: false });
        Ok(listed.collect())
    }

    /// The target of the alias (CNAME) at a name. An alias allows no other records (RFC 1034
    /// §3.6.2), so callers ask before a name gets its first record. `None` if there is no alias, if
    /// it cannot be read, or if [`RrSetAdapter::get`] fails because of it.
    async fn find_alias(&self, _zone: &ProviderZone, _name: &DomainName) -> Option<String> {
        None
    }

    /// Like [`RrSetAdapter::find_alias`], for one of several names that are read at the same time.
    async fn find_alias_shared(
        &self,
        zone: &ProviderZone,
        name: &DomainName,
        _responses: &SharedResponses,
    ) -> Option<String> {
        self.find_alias(zone, name).await
    }

    /// The TTL for new records in this zone, if it differs between zones. That needs a request, so
    /// [`RrSetAdapter::get`] only returns the provider's usual TTL for a missing record.
    async fn new_record_ttl(&self, _zone: &ProviderZone) -> Option<u32> {
        None
    }

    /// Whether a name without addresses can have an alias that only a read of its CNAME shows.
    fn lists_aliases_separately(&self) -> bool {
        false
    }

    /// The target of the alias because of which the last read of this record has failed.
    fn blocking_alias(&self, _key: &RrSetKey) -> Option<String> {
        None
    }

    /// Whether name servers that everybody can ask publish the zones. They show whether a zone
    /// delegates a name.
    fn has_public_zones(&self) -> bool {
        false
    }

    /// Whether the last read of this record showed an active record on a line other than the
    /// default one (weights, failover, geography). The name servers can then return other values to
    /// some clients.
    fn has_routing_lines(&self, _key: &RrSetKey) -> bool {
        false
    }

    /// The entries that give visitors further addresses of this type, as the last read of the
    /// record has shown them.
    fn provider_entries(&self, _key: &RrSetKey) -> Vec<ProviderEntry> {
        Vec::new()
    }

    /// Whether the last read of this record showed that the name servers return the addresses of
    /// the provider's CDN instead of its values. Unlike those of Cloudflare's proxy, these
    /// addresses are unknown, so DNS cannot tell whether the record is right.
    fn is_behind_cdn(&self, _key: &RrSetKey) -> bool {
        false
    }

    /// The value that the provider lists instead of an address while a name leads to its parking
    /// page.
    fn parking_value(&self) -> Option<&'static str> {
        None
    }

    /// A salted digest of the account's settings, if refused writes count against a quota. Single
    /// runs then save their wait after a refusal, until this digest changes.
    fn write_quota_digest(&self, _salt: u64) -> Option<push::ShortDigest> {
        None
    }

    /// Why the records of this zone have no effect, if the last read has shown that. They can still
    /// be read and deleted.
    fn ineffective_zone_fault(&self, _zone: &ProviderZone) -> Option<Fault> {
        None
    }

    /// What can prevent changes of this record, if its last read has shown that.
    /// [`RrSetAdapter::replace`] checks it again.
    fn restriction(&self, _key: &RrSetKey) -> Option<RestrictionRule> {
        None
    }

    /// Asks for the names that a [`RestrictionRule`] needs before its record is created or deleted.
    /// This only fails during an outage. `None` if the provider's rules do not use them.
    fn served_names(&self) -> Option<BoxFuture<'_, Result<ServedNames, Fault>>> {
        None
    }

    /// The number of pages that the listing of a zone is known to exceed, or 0. The caller keeps it
    /// for later processes.
    fn exceeded_pages(&self, _zone: &ProviderZone) -> usize {
        0
    }

    /// Replaces that number. If it shows that the zone is too large for a listing, the adapter asks
    /// for each name from the start.
    fn set_exceeded_pages(&self, _zone: &ProviderZone, _pages: usize) {}

    /// By how many requests each read of all records exceeds [`rest::RequestEstimate::reads`],
    /// because their zones have turned out to have several pages.
    fn unforeseen_reads(&self) -> usize {
        0
    }

    /// Whether [`RrSetAdapter::get`] may lack a new record for some seconds.
    fn may_list_late(&self) -> bool {
        false
    }

    /// Replaces one RRset in one step. If the RRset no longer has the expected values, it stays
    /// unchanged and the fault is `Unconfirmed`, so that the caller reads it again.
    async fn replace(&self, zone: &ProviderZone, step: &RrSetReplacement) -> Result<(), Fault>;

    /// Writes an existing RRset without changing it, which shows whether the credentials may write.
    /// Returns `false` if the provider has no such request, or refuses it as a duplicate or because
    /// of the existing TTL.
    async fn rewrite(&self, zone: &ProviderZone, set: &RrSet) -> Result<bool, Fault> {
        self.replace(zone, &unchanged(set)).await.map(|()| true)
    }

    /// Replaces several RRsets of one zone in one request, or in the order that the provider needs.
    /// Returns one result per RRset, in the order of `steps`; `None` if the caller should replace
    /// them one by one.
    fn replace_all<'a>(
        &'a self,
        _zone: &'a ProviderZone,
        _steps: &'a [RrSetReplacement],
    ) -> Option<BoxFuture<'a, Vec<Result<(), Fault>>>> {
        None
    }

    /// Whether the name servers only return changes after [`RrSetAdapter::publish`].
    fn needs_publication(&self, _zone: &ProviderZone) -> bool {
        false
    }

    /// Publishes all changes of a zone. It may be called again without a change.
    async fn publish(&self, _zone: &ProviderZone) -> Result<(), Fault> {
        Ok(())
    }

    /// Like [`Adapter::close`].
    async fn close(&self) {}
}
