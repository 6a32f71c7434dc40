//! Defines the traits that every provider adapter implements.
//!
//! An adapter only translates between core's types and one API. It does not retry, sleep, log, print or read
//! a clock; [`RequestBudgets`] limit and pace its requests. Callers pass absolute names, and a
//! provider's own notation (`@`, trailing dots) stays inside its adapter. The caller may drop any call at any
//! await point, and the adapter stays usable. Every failure is a [`Fault`] that quotes the provider's reply.
//! A write with an unknown effect fails with [`FaultClass::Unconfirmed`].
//!
//! [`FaultClass::Unconfirmed`]: dynflare_core::fault::FaultClass::Unconfirmed
//!
//! This crate is internal to Dynflare. Its interface can change in any version.

mod account;
mod account_settings;
mod budgets;
pub mod cloudflare;
pub mod custom_api;
pub mod exec;
mod info;
mod join_all;
pub mod name_servers;
pub mod permissions;
pub mod push;
pub mod registry;
pub mod rest;
pub mod rfc2136;
mod settings_text;
pub mod update_url;
mod wrong_zone;

pub use account::ProviderAccount;
pub use account_settings::AccountSettings;
pub use budgets::{RequestBudgets, RequestRate};
pub use permissions::CredentialPermissions;
pub use push::PushAdapter;

use dynflare_core::fault::Fault;
use dynflare_core::name::DomainName;
use dynflare_core::plan::{RecordChange, RrSetReplacement};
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

/// Selects the records of a zone to read.
#[derive(Clone, Copy, Debug)]
pub enum RecordFilter<'a> {
    /// Only records with these names and types.
    Keys(&'a [RrSetKey]),
    /// Every record of the zone.
    All,
}

/// One account at a provider, by the kind of its API.
pub enum Adapter {
    /// Records with identifiers and attributes.
    Records(Arc<dyn RecordAdapter>),
    /// Whole RRsets.
    RrSets(Arc<dyn RrSetAdapter>),
    /// The provider accepts addresses but cannot show them.
    Push(Arc<dyn PushAdapter>),
}

impl Adapter {
    /// Ends the session at the provider, if it limits the number of sessions. The next call starts a new one.
    pub async fn close(&self) {
        match self {
            Self::RrSets(rrsets) => rrsets.close().await,
            Self::Records(_) | Self::Push(_) => {}
        }
    }
}

/// A provider whose records have identifiers and attributes.
pub trait RecordAdapter: Send + Sync {
    /// Opens the connection for the next call in advance. If that fails, the next call reports the error.
    fn preconnect(&self) -> BoxFuture<'_, ()>;

    /// Reads what the credential may do, without changing anything. `None` if the provider does not report
    /// it.
    fn permissions(&self) -> Option<BoxFuture<'_, CredentialPermissions>> {
        None
    }

    /// Finds the zone that contains `name`: `zone` if given, otherwise the longest match in the account.
    fn find_zone<'a>(
        &'a self,
        zone: Option<&'a DomainName>,
        name: &'a DomainName,
    ) -> BoxFuture<'a, Result<ProviderZone, Fault>>;

    /// Announces how many different zones [`Self::find_zone`] will look up by name, so that the adapter can list
    /// them together.
    fn expect_zone_lookups(&self, _count: usize) {}

    /// Every zone in the account; `None` if the provider cannot list them.
    fn list_zones(&self) -> Option<BoxFuture<'_, Result<Vec<ProviderZone>, Fault>>> {
        None
    }

    /// The records that match `scope`, from all pages.
    fn list_records<'a>(
        &'a self,
        zone: &'a ProviderZone,
        scope: RecordFilter<'a>,
    ) -> BoxFuture<'a, Result<Vec<Record>, Fault>>;

    /// Applies the changes in one zone. Returns one result per change, in order. If the provider rejects the
    /// whole request, every change that was not tried has the fault of that request.
    fn apply<'a>(
        &'a self,
        zone: &'a ProviderZone,
        changes: &'a [RecordChange],
    ) -> BoxFuture<'a, Vec<Result<(), Fault>>>;
}

/// A record in a listing.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ListedRecord {
    /// Its data in presentation form.
    pub value: String,
    /// The TTL in seconds, as in an [`RrSet`].
    pub ttl: Option<u32>,
    /// Whether the user has disabled it, so that it is not published.
    pub is_disabled: bool,
}

/// A provider whose API reads and writes whole RRsets.
pub trait RrSetAdapter: Send + Sync {
    /// Finds the zone that contains `name`: `zone` if given, otherwise the longest match in the account.
    fn find_zone<'a>(
        &'a self,
        zone: Option<&'a DomainName>,
        name: &'a DomainName,
    ) -> BoxFuture<'a, Result<ProviderZone, Fault>>;

    /// Every zone in the account; `None` if the provider cannot list them.
    fn list_zones(&self) -> Option<BoxFuture<'_, Result<Vec<ProviderZone>, Fault>>> {
        None
    }

    /// The RRset with this name and type; empty if it does not exist.
    fn get<'a>(&'a self, zone: &'a ProviderZone, key: &'a RrSetKey) -> BoxFuture<'a, Result<RrSet, Fault>>;

    /// The records with this name and type for a listing. Unlike [`RrSetAdapter::get`], it includes disabled
    /// ones.
    fn list<'a>(
        &'a self,
        zone: &'a ProviderZone,
        key: &'a RrSetKey,
    ) -> BoxFuture<'a, Result<Vec<ListedRecord>, Fault>> {
        Box::pin(async move {
            let RrSet { ttl, values, .. } = self.get(zone, key).await?;
            let listed = values.into_iter().map(|value| ListedRecord { value, ttl, is_disabled: false });
            Ok(listed.collect())
        })
    }

    /// The target of the alias (CNAME) at a name. An alias allows no other records (RFC 1034 §3.6.2), so callers ask
    /// before a name gets its first record. `None` if there is no alias, if it cannot be read, or if
    /// [`RrSetAdapter::get`] fails because of it.
    fn find_alias<'a>(
        &'a self,
        _zone: &'a ProviderZone,
        _name: &'a DomainName,
    ) -> BoxFuture<'a, Option<String>> {
        Box::pin(async { None })
    }

    /// Whether name servers that everybody can ask publish the zones. They show whether a zone delegates a name.
    fn has_public_zones(&self) -> bool {
        false
    }

    /// Replaces one RRset in one step. If the RRset no longer has the expected values, it stays unchanged and
    /// the fault is `Unconfirmed`, so that the caller reads it again.
    fn replace<'a>(
        &'a self,
        zone: &'a ProviderZone,
        step: &'a RrSetReplacement,
    ) -> BoxFuture<'a, Result<(), Fault>>;

    /// Replaces several RRsets of one zone in one request. Returns one result per RRset, in order; `None` if
    /// the provider only accepts single RRsets.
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
    fn publish<'a>(&'a self, _zone: &'a ProviderZone) -> BoxFuture<'a, Result<(), Fault>> {
        Box::pin(async { Ok(()) })
    }

    /// Like [`Adapter::close`].
    fn close(&self) -> BoxFuture<'_, ()> {
        Box::pin(async {})
    }
}
