//! People often have several domains that all lead to their home, and only think of one of them.
//! This module finds the zones of an account that have no configured hostname. The updates, the
//! setup and `doctor` all use it.

use dynflare_config::following::searched_accounts;
use dynflare_config::{RecordSettings, Settings};
use dynflare_core::fault::{Fault, FaultClass};
use dynflare_core::name::DomainName;
use dynflare_core::record::zone::ZoneQuery;
use dynflare_provider::Adapter;
use dynflare_provider::permissions::ZonePermissions;
use dynflare_round_setup::listable_zones::{ListableZone, listing_adapter};
use itertools::Itertools as _;
use std::collections::BTreeSet;

/// An account with more zones probably hosts them for other people, and is not searched.
pub const MAX_ZONES: usize = 10;

/// What the search in one account has found.
pub enum SearchOutcome {
    /// The further zones in which an update would have an effect.
    Zones(Vec<ListableZone>),
    /// The account has more than [`MAX_ZONES`].
    TooManyZones,
}

/// A record of the round after which the search runs. The caller lists its zone.
pub struct CheckedRecord<'a> {
    /// Its account.
    pub account: &'a str,
    /// Its hostname.
    pub name: &'a DomainName,
    /// Whether the provider has accepted the request for it.
    pub is_working: bool,
}

/// All that is needed to find the further zones of an account.
pub struct FurtherSearch {
    /// The account and its first hostname, which are the key in the saved state.
    pub(crate) job: ZoneQuery,
    adapter: Adapter,
    hostnames: BTreeSet<DomainName>,
}

/// The searches for the accounts in which one of these records works. `open` returns an adapter
/// [for further zones](dynflare_round_setup::open_adapters::OpenAdapters::for_further_zones), or
/// `None` to skip an account.
///
/// A zone whose hostnames are all paused, or are at another provider, counts as a further one,
/// because no update lists it.
pub fn searches(
    settings: &Settings,
    records: &[CheckedRecord<'_>],
    open: impl Fn(&ZoneQuery, &RecordSettings) -> Option<Adapter>,
) -> Vec<FurtherSearch> {
    let by_account = records.iter().into_group_map_by(|record| record.account);

    let mut searches = Vec::new();
    for first in searched_accounts(settings) {
        let job = ZoneQuery::new(&first.account, first.name());
        if let Some(records) = by_account.get(first.account.as_str())
            && records.iter().any(|record| record.is_working)
            && let Some(adapter) = open(&job, first)
        {
            let hostnames = records.iter().map(|record| record.name.clone()).collect();
            searches.push(FurtherSearch { job, adapter, hostnames });
        }
    }
    searches
}

/// Whether the credentials may not read something. The user has limited them on purpose, so that is
/// no failure.
pub fn is_refusal(fault: &Fault) -> bool {
    matches!(fault.class, FaultClass::Denied | FaultClass::NoSuchZone)
}

impl FurtherSearch {
    /// Finds the zones of the account that contain none of the checked records.
    pub async fn run(&self) -> Result<SearchOutcome, Fault> {
        let Self { job: ZoneQuery { account, .. }, adapter, hostnames } = self;
        let nothing = Ok(SearchOutcome::Zones(Vec::new()));
        let Some(provider) = listing_adapter(adapter) else { return nothing };
        let Some(request) = provider.list_zones() else { return nothing };

        let mut zones = match request.await {
            Err(fault) if is_refusal(&fault) => return nothing,
            result => result?,
        };
        if zones.len() > MAX_ZONES {
            return Ok(SearchOutcome::TooManyZones);
        }

        let zone_of = |name: &DomainName| name.longest_zone(zones.iter().map(|zone| &zone.name));
        let used: BTreeSet<DomainName> = hostnames.iter().filter_map(zone_of).cloned().collect();
        zones.retain(|zone| !used.contains(&zone.name));
        if zones.is_empty() {
            return nothing;
        }

        let Some(request) = provider.permissions_in_known_zones() else { return nothing };
        let permissions = request.await.zones?;
        zones.retain(|zone| permissions.iter().any(|one| one.name == zone.name && is_usable(one)));

        let listable = |zone| ListableZone::reported(account, zone, adapter);
        Ok(SearchOutcome::Zones(zones.into_iter().filter_map(listable).collect()))
    }

    /// The same for a caller that has nothing to say about a large account.
    pub(crate) async fn find_zones(&self) -> Result<Vec<ListableZone>, Fault> {
        match self.run().await? {
            SearchOutcome::Zones(zones) => Ok(zones),
            SearchOutcome::TooManyZones => Ok(Vec::new()),
        }
    }
}

fn is_usable(zone: &ZonePermissions) -> bool {
    zone.inactive_status.is_none() && zone.can_write != Some(false)
}
