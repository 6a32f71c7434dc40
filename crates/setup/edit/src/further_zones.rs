//! People often have several domains that all lead to their home, and only think of one of them
//! during the setup. This module lists the zones of an account that have no configured hostname.

use crate::own_addresses::has_public_address;
use crate::zone_listing::{self, ListingError, ZoneListing, too_slow};
use dynflare_config::Settings;
use dynflare_core::fault::{Fault, FaultClass};
use dynflare_core::name::DomainName;
use dynflare_engine::event::RecordEvent;
use dynflare_provider::permissions::ZonePermissions;
use dynflare_provider::{Adapter, RecordAdapter};
use dynflare_round_setup as round_setup;
use dynflare_round_setup::open_adapters::OpenAdapters;
use futures_util::future::join_all;
use itertools::Itertools as _;
use std::collections::BTreeSet;
use std::time::Duration;
use tokio::time::{Instant, timeout_at};

/// An account with more zones probably hosts them for other people, and is not searched.
const MAX_ZONES: usize = 10;

/// What the search has found.
#[derive(Default)]
pub(crate) struct FurtherZones {
    pub(crate) listings: Vec<ZoneListing>,
    /// The zones that have not answered.
    pub(crate) errors: Vec<ListingError>,
    /// Why the zones of an account are unknown.
    pub(crate) account_faults: Vec<Fault>,
}

/// Searches the accounts of these planned records. Whatever the credentials may not read is left
/// out silently, because the user has limited them on purpose.
pub(crate) async fn search(
    events: &[RecordEvent],
    settings: &Settings,
    adapters: &OpenAdapters,
    time_limit: Duration,
) -> FurtherZones {
    let deadline = Instant::now() + time_limit;
    let network = round_setup::network(settings);

    let mut found = FurtherZones::default();
    for account in accounts_to_search(events, settings) {
        if let Some(Adapter::Records(provider)) = adapters.get(settings, account, None, &network)
            && provider.info().capabilities.zone_listing
        {
            found.search_account(account, provider.as_ref(), settings, deadline).await;
        }
    }

    found.errors.retain(|error| !is_refusal(&error.fault));
    found.account_faults.retain(|fault| !is_refusal(fault));
    found
}

impl FurtherZones {
    async fn search_account(
        &mut self,
        account: &str,
        provider: &dyn RecordAdapter,
        settings: &Settings,
        deadline: Instant,
    ) {
        let Some(request) = provider.permissions() else { return };
        let zones = match timeout_at(deadline, request).await.map(|answer| answer.zones) {
            Ok(Ok(zones)) => zones,
            Ok(Err(fault)) => return self.account_faults.push(fault),
            Err(_) => return self.account_faults.push(too_slow()),
        };

        let list = async |zone: DomainName| {
            let listing = timeout_at(deadline, zone_listing::list_named(account, provider, &zone));
            let result = listing.await.unwrap_or_else(|_| Err(too_slow()));
            result.map_err(|fault| ListingError { zone, fault })
        };
        for result in join_all(zones_to_list(&zones, settings).into_iter().map(list)).await {
            match result {
                Ok(listing) => self.listings.push(listing),
                Err(error) => self.errors.push(error),
            }
        }
    }
}

/// With `zone_id`, the user has said which zone is meant.
fn accounts_to_search<'e>(events: &'e [RecordEvent], settings: &Settings) -> BTreeSet<&'e str> {
    let read = events.iter().filter(|event| has_public_address(event) && event.existing.is_some());
    let mut accounts: BTreeSet<_> = read.map(|event| event.account.as_str()).collect();

    for record in settings.all_records().filter(|record| record.zone_id.is_some()) {
        accounts.remove(record.account.as_str());
    }
    accounts
}

/// The zones without a configured hostname in which an update would have an effect.
fn zones_to_list(zones: &[ZonePermissions], settings: &Settings) -> BTreeSet<DomainName> {
    let names = zones.iter().map(|zone| &zone.name).unique().collect_vec();
    if names.len() > MAX_ZONES {
        return BTreeSet::new();
    }

    let usable =
        zones.iter().filter(|zone| zone.inactive_status.is_none() && zone.can_write != Some(false));
    let mut unused: BTreeSet<_> = usable.map(|zone| zone.name.clone()).collect();
    for record in settings.all_records().filter(|record| record.key().rtype.is_address()) {
        if let Some(zone) = record.name().longest_zone(names.iter().copied()) {
            unused.remove(zone);
        }
    }
    unused
}

fn is_refusal(fault: &Fault) -> bool {
    matches!(fault.class, FaultClass::Denied | FaultClass::NoSuchZone)
}
