//! People often have several domains that all lead to their home, and only think of one of them.
//! This module finds the zones of an account that have no configured hostname. The updates, the setup
//! and `doctor` all use it.

use dynflare_config::Settings;
use dynflare_core::fault::{Fault, FaultClass};
use dynflare_core::name::DomainName;
use dynflare_provider::Adapter;
use dynflare_provider::permissions::ZonePermissions;
use dynflare_round_setup::zone_listing::{ListableZone, listing_adapter};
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

/// Whether an account may be searched. With `zone_id`, the user has said which zone is meant.
pub fn is_searchable(account: &str, settings: &Settings) -> bool {
    !settings.all_records().any(|record| record.account == account && record.zone_id.is_some())
}

/// Whether the credentials may not read something. The user has limited them on purpose, so that is
/// no failure.
pub fn is_refusal(fault: &Fault) -> bool {
    matches!(fault.class, FaultClass::Denied | FaultClass::NoSuchZone)
}

/// Finds the zones of an account that contain none of these hostnames. The adapter should be one
/// [for further zones](dynflare_round_setup::open_adapters::OpenAdapters::for_further_zones).
pub async fn search(
    account: &str,
    adapter: &Adapter,
    hostnames: &BTreeSet<DomainName>,
) -> Result<SearchOutcome, Fault> {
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

fn is_usable(zone: &ZonePermissions) -> bool {
    zone.inactive_status.is_none() && zone.can_write != Some(false)
}
