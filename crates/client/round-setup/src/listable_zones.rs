//! Reads all hostnames of a zone. Only Cloudflare's adapter offers that.

use dynflare_config::RecordSettings;
use dynflare_core::fault::Fault;
use dynflare_core::name::DomainName;
use dynflare_core::record::zone::ZoneQuery;
use dynflare_engine::zone_listing::{ZoneListing, ZoneListings};
use dynflare_provider::{Adapter, ProviderZone, RecordAdapter, RecordFilter};
use itertools::Itertools as _;
use std::sync::Arc;

/// The adapter, if it can list whole zones.
pub fn listing_adapter(adapter: &Adapter) -> Option<&dyn RecordAdapter> {
    let Adapter::Records(provider) = adapter else { return None };
    provider.info().capabilities.zone_listing.then_some(&**provider)
}

/// A zone with all that is needed to list it.
pub struct ListableZone {
    account: String,
    name: DomainName,
    /// `None` if the provider must be asked for it.
    id: Option<String>,
    /// Whether the user's entries have the option `zone_id`.
    has_id_option: bool,
    adapter: Adapter,
}

impl ListableZone {
    /// The zone with this name, in which a round has found the record. `None` if its provider
    /// cannot list zones.
    pub fn new(name: &DomainName, record: &RecordSettings, adapter: &Adapter) -> Option<Self> {
        listing_adapter(adapter)?;
        Some(Self {
            account: record.account.clone(),
            name: name.clone(),
            id: record.zone_id.clone(),
            has_id_option: record.option_keys().contains("zone_id"),
            adapter: adapter.clone(),
        })
    }

    /// A zone that the provider has reported for this account.
    pub fn reported(account: &str, zone: ProviderZone, adapter: &Adapter) -> Option<Self> {
        listing_adapter(adapter)?;
        Some(Self {
            account: account.to_owned(),
            name: zone.name,
            id: Some(zone.id),
            has_id_option: false,
            adapter: adapter.clone(),
        })
    }

    /// Uses an identifier from an earlier lookup, unless the configuration has one.
    #[must_use]
    pub fn with_saved_id(self, id: Option<String>) -> Self {
        Self { id: self.id.or(id), ..self }
    }

    /// Its account and its name.
    pub fn query(&self) -> ZoneQuery {
        ZoneQuery::new(&self.account, &self.name)
    }

    /// The provider's identifier, if it is known.
    pub fn id(&self) -> Option<&str> {
        self.id.as_deref()
    }

    /// The adapter for requests about the zone.
    pub fn adapter(&self) -> &Adapter {
        &self.adapter
    }

    /// Lists the zone.
    pub async fn list(&self) -> Result<ZoneListing, Fault> {
        self.list_once(&ZoneListings::default()).await
    }

    /// The same, unless the zone is among these listings.
    pub async fn list_once(&self, listings: &ZoneListings) -> Result<ZoneListing, Fault> {
        let provider = listing_adapter(&self.adapter).expect("invariant: it was checked before");
        let list = async {
            let zone = match &self.id {
                Some(id) => ProviderZone { name: self.name.clone(), id: id.clone() },
                None => provider.find_zone(Some(&self.name), &self.name).await?,
            };
            provider.list_records(&zone, RecordFilter::All).await
        };

        Ok(ZoneListing {
            account: self.account.clone(),
            zone: Arc::unwrap_or_clone(listings.get_or_list(self.query(), list).await?),
            zone_id: self.id.clone().filter(|_| self.has_id_option),
        })
    }
}
