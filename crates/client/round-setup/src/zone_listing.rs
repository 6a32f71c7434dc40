//! Reads all hostnames of a zone. Only Cloudflare's adapter offers that.

use dynflare_config::RecordSettings;
use dynflare_core::fault::Fault;
use dynflare_core::name::DomainName;
pub use dynflare_engine::zone_listing::ZoneListing;
use dynflare_provider::{Adapter, ProviderZone, RecordAdapter, RecordFilter};
use itertools::Itertools as _;

/// The adapter, if it can list whole zones.
pub fn listing_adapter(adapter: &Adapter) -> Option<&dyn RecordAdapter> {
    let Adapter::Records(provider) = adapter else { return None };
    provider.info().capabilities.zone_listing.then_some(&**provider)
}

/// Lists a zone that the provider of this account has reported.
pub async fn list_zone(
    account: &str,
    provider: &dyn RecordAdapter,
    zone: &ProviderZone,
) -> Result<ZoneListing, Fault> {
    let records = provider.list_records(zone, RecordFilter::All).await?;
    Ok(ZoneListing::new(account, &zone.name, records))
}

/// The zone of a configured record, with all that is needed to list it.
pub struct UsedZone {
    account: String,
    name: DomainName,
    /// `None` if the provider must be asked for it.
    id: Option<String>,
    /// Whether the user's entries have the option `zone_id`.
    has_id_option: bool,
    adapter: Adapter,
}

impl UsedZone {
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

    /// Uses an identifier from an earlier lookup, unless the configuration has one.
    pub(crate) fn with_saved_id(self, id: Option<String>) -> Self {
        Self { id: self.id.or(id), ..self }
    }

    /// Lists the zone.
    pub async fn list(&self) -> Result<ZoneListing, Fault> {
        let provider = listing_adapter(&self.adapter).expect("invariant: `new` has checked that");
        let zone = match &self.id {
            Some(id) => ProviderZone { name: self.name.clone(), id: id.clone() },
            None => provider.find_zone(Some(&self.name), &self.name).await?,
        };

        let mut listing = list_zone(&self.account, provider, &zone).await?;
        if self.has_id_option {
            listing.zone_id = Some(zone.id);
        }
        Ok(listing)
    }
}
