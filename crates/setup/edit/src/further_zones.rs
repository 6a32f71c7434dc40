//! Lists the [further zones](dynflare_unlisted::zone_search) of accounts for the setup and for
//! `doctor`. A person is waiting, so the search is short, and its failure only leads to a note.

use crate::planned_zones::{ListingError, TIME_FOR_NOTES, too_slow};
use dynflare_config::Settings;
use dynflare_core::fault::Fault;
use dynflare_engine::event::RecordEvent;
use dynflare_engine::zone_listing::{ZoneListing, ZoneListings};
use dynflare_round_setup as round_setup;
use dynflare_round_setup::listable_zones::ListableZone;
use dynflare_round_setup::open_adapters::OpenAdapters;
pub(crate) use dynflare_unlisted::zone_search::MAX_ZONES;
use dynflare_unlisted::zone_search::{
    self, CheckedRecord, FurtherSearch, SearchOutcome, is_refusal,
};
use futures_util::future::join_all;
use itertools::Itertools as _;
use std::time::Duration;
use tokio::time::{Instant, timeout_at};

/// What the search has found.
#[derive(Default)]
pub(crate) struct FurtherZones {
    pub(crate) listings: Vec<ZoneListing>,
    /// The zones that have not answered.
    pub(crate) errors: Vec<ListingError>,
    /// Why the zones of an account are unknown.
    pub(crate) account_faults: Vec<Fault>,
    /// Whether an account has too many zones to search them.
    pub(crate) has_too_many_zones: bool,
}

impl FurtherZones {
    /// Whether another search could find more.
    pub(crate) fn has_failed(&self) -> bool {
        !self.errors.is_empty() || !self.account_faults.is_empty()
    }
}

/// Searches the accounts of these planned records. Whatever the credentials may not read is left
/// out silently, because the user has limited them on purpose.
pub(crate) async fn search(
    events: &[RecordEvent],
    settings: &Settings,
    adapters: &OpenAdapters,
    known: &ZoneListings,
    time_limit: Duration,
) -> FurtherZones {
    let deadline = Instant::now() + time_limit.min(TIME_FOR_NOTES);
    let network = round_setup::network(settings);
    let adapters = adapters.for_further_zones();

    let records = events.iter().map(|event| CheckedRecord {
        account: &event.account,
        name: &event.key.name,
        is_working: event.existing.is_some(),
    });
    let searches = zone_search::searches(settings, &records.collect_vec(), |job, _| {
        adapters.get(settings, &job.account, None, &network)
    });

    let mut found = FurtherZones::default();
    for search in searches {
        found.search_account(&search, known, deadline).await;
    }

    found.errors.retain(|error| !is_refusal(&error.fault));
    found
}

impl FurtherZones {
    async fn search_account(
        &mut self,
        search: &FurtherSearch,
        known: &ZoneListings,
        deadline: Instant,
    ) {
        match timeout_at(deadline, search.run()).await.unwrap_or_else(|_| Err(too_slow())) {
            Ok(SearchOutcome::Zones(zones)) => self.list(&zones, known, deadline).await,
            Ok(SearchOutcome::TooManyZones) => self.has_too_many_zones = true,
            Err(fault) => self.account_faults.push(fault),
        }
    }

    async fn list(&mut self, zones: &[ListableZone], known: &ZoneListings, deadline: Instant) {
        let mut requests = Vec::new();
        for zone in zones {
            requests.push(timeout_at(deadline, zone.list_once(known)));
        }

        for (zone, result) in zones.iter().zip(join_all(requests).await) {
            match result.unwrap_or_else(|_| Err(too_slow())) {
                Ok(listing) => self.listings.push(listing),
                Err(fault) => self.errors.push(ListingError { zone: zone.query().name, fault }),
            }
        }
    }
}
