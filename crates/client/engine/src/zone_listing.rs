//! All hostnames of a zone at one account, with their addresses and aliases.

use dynflare_core::fault::Fault;
use dynflare_core::name::DomainName;
use dynflare_core::record::Record;
use dynflare_core::record::zone::ZoneQuery;
use dynflare_core::record::zone::ZoneView;
use parking_lot::Mutex;
use std::collections::BTreeMap;
use std::sync::Arc;
use tokio::sync::OnceCell;

/// A zone that a provider has listed.
pub struct ZoneListing {
    /// The account, as in the configuration.
    pub account: String,
    /// The name of the zone, and its records.
    pub zone: ZoneView,
    /// The option `zone_id`, if the user's entries need it.
    pub zone_id: Option<String>,
}

impl ZoneListing {
    /// The listing of a zone with these records.
    pub fn new(account: &str, zone: &DomainName, records: Vec<Record>) -> Self {
        let zone = ZoneView::complete(zone.clone(), records);
        Self { account: account.to_owned(), zone, zone_id: None }
    }
}

type SharedListing = Arc<OnceCell<Result<Arc<ZoneView>, Fault>>>;

/// The zones that a round or a task has listed, so that each takes one request. Clones share them.
#[derive(Clone, Default)]
pub struct ZoneListings {
    current: Arc<Mutex<BTreeMap<ZoneQuery, SharedListing>>>,
    /// Those from before the last [renewal](Self::renewed).
    earlier: BTreeMap<ZoneQuery, Arc<ZoneView>>,
}

impl ZoneListings {
    /// The listing of a zone. `list` only runs if no other caller has listed the zone.
    pub async fn get_or_list(
        &self,
        zone: ZoneQuery,
        list: impl Future<Output = Result<Vec<Record>, Fault>>,
    ) -> Result<Arc<ZoneView>, Fault> {
        let name = zone.name.clone();
        let listing = Arc::clone(self.current.lock().entry(zone).or_default());

        let list = async move { Ok(Arc::new(ZoneView::complete(name, list.await?))) };
        listing.get_or_init(|| list).await.clone()
    }

    /// Lets the next caller try again for the zones whose listing has failed.
    pub fn forget_failures(&self) {
        self.current.lock().retain(|_, listing| listing.get().is_some_and(Result::is_ok));
    }

    /// Listings that ask the provider again. Until then, [`Self::zones`] has the earlier ones.
    #[must_use]
    pub fn renewed(&self) -> Self {
        Self { current: Arc::default(), earlier: self.latest() }
    }

    /// The latest listing of each zone.
    pub fn zones(&self) -> Vec<Arc<ZoneView>> {
        self.latest().into_values().collect()
    }

    fn latest(&self) -> BTreeMap<ZoneQuery, Arc<ZoneView>> {
        let mut zones = self.earlier.clone();
        for (query, listing) in self.current.lock().iter() {
            if let Some(Ok(zone)) = listing.get() {
                zones.insert(query.clone(), Arc::clone(zone));
            }
        }
        zones
    }
}
