//! Lists the [further zones](dynflare_unlisted::further_zones) of accounts for the setup and for
//! `doctor`. A person is waiting, so the search is short, and its failure only leads to a note.

use crate::own_addresses::has_public_address;
use crate::zone_listing::{ListingError, TIME_FOR_NOTES, ZoneListing, too_slow};
use dynflare_config::Settings;
use dynflare_core::fault::Fault;
use dynflare_engine::event::RecordEvent;
use dynflare_provider::Adapter;
use dynflare_round_setup as round_setup;
use dynflare_round_setup::open_adapters::OpenAdapters;
use dynflare_round_setup::zone_listing::{ListableZone, listing_adapter};
pub(crate) use dynflare_unlisted::further_zones::MAX_ZONES;
use dynflare_unlisted::further_zones::{self, SearchOutcome, is_refusal, is_searchable};
use futures_util::future::join_all;
use std::collections::BTreeSet;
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

/// Searches the accounts of these planned records. Whatever the credentials may not read is left
/// out silently, because the user has limited them on purpose.
pub(crate) async fn search(
    events: &[RecordEvent],
    settings: &Settings,
    adapters: &OpenAdapters,
    time_limit: Duration,
) -> FurtherZones {
    let deadline = Instant::now() + time_limit.min(TIME_FOR_NOTES);
    let network = round_setup::network(settings);
    let adapters = adapters.for_further_zones();

    let mut found = FurtherZones::default();
    for account in accounts_to_search(events, settings) {
        if let Some(adapter) = adapters.get(settings, account, None, &network)
            && listing_adapter(&adapter).is_some()
        {
            found.search_account(account, &adapter, settings, deadline).await;
        }
    }

    found.errors.retain(|error| !is_refusal(&error.fault));
    found
}

impl FurtherZones {
    async fn search_account(
        &mut self,
        account: &str,
        adapter: &Adapter,
        settings: &Settings,
        deadline: Instant,
    ) {
        let addresses = settings.all_records().filter(|record| record.key().rtype.is_address());
        let hostnames = addresses.map(|record| record.name().clone()).collect();

        let search = timeout_at(deadline, further_zones::search(account, adapter, &hostnames));
        match search.await.unwrap_or_else(|_| Err(too_slow())) {
            Ok(SearchOutcome::Zones(zones)) => self.list(&zones, deadline).await,
            Ok(SearchOutcome::TooManyZones) => self.has_too_many_zones = true,
            Err(fault) => self.account_faults.push(fault),
        }
    }

    async fn list(&mut self, zones: &[ListableZone], deadline: Instant) {
        let mut requests = Vec::new();
        for zone in zones {
            requests.push(timeout_at(deadline, zone.list()));
        }

        for (zone, result) in zones.iter().zip(join_all(requests).await) {
            match result.unwrap_or_else(|_| Err(too_slow())) {
                Ok(listing) => self.listings.push(listing),
                Err(fault) => self.errors.push(ListingError { zone: zone.query().name, fault }),
            }
        }
    }
}

fn accounts_to_search<'e>(events: &'e [RecordEvent], settings: &Settings) -> BTreeSet<&'e str> {
    let read = events.iter().filter(|event| has_public_address(event) && event.existing.is_some());
    let mut accounts: BTreeSet<_> = read.map(|event| event.account.as_str()).collect();
    accounts.retain(|account| is_searchable(account, settings));
    accounts
}
