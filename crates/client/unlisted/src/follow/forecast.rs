//! Says in advance which hostnames would follow the next change, without changing the state.

use crate::own_addresses::{desired_address, find_replacing_addresses, is_doubtful};
use crate::rules::movable_record;
use dynflare_config::{ConfigNotice, Settings};
use dynflare_core::address::Family;
use dynflare_core::known_zones::ZoneQuery;
use dynflare_core::name::DomainName;
use dynflare_core::saved_state::{AddressStay, SavedState};
use dynflare_engine::event::RecordEvent;
use dynflare_provider::cloudflare;
use dynflare_report::unlisted_names::ClaimedNames;
use dynflare_round_setup::zone_listing::ZoneListing;
use itertools::Itertools as _;
use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;

/// The addresses that each hostname would follow from.
pub type FollowingHostnames = BTreeMap<DomainName, BTreeSet<IpAddr>>;

/// The hostnames of these zones that would follow. `events` are those of a planned round.
pub fn following_hostnames(
    listings: &[ZoneListing],
    events: &[RecordEvent],
    settings: &Settings,
    state: &SavedState,
) -> FollowingHostnames {
    let mut found = FollowingHostnames::new();
    if !is_effective(settings) {
        return found;
    }

    let stays = stays_after(events, state);
    let claimed = ClaimedNames::decided(Some(settings), state);
    for listing in listings {
        let zone = ZoneQuery::new(&listing.account, &listing.zone);
        for ((name, records), (address, stay)) in listing.names.iter().cartesian_product(&stays) {
            if movable_record(records, *address, &settings.owner.value).is_some()
                && stay.lets_follow(&zone, name)
                && !claimed.contains(&listing.account, name)
            {
                found.entry(name.clone()).or_default().insert(*address);
            }
        }
    }
    found
}

/// The stays that continue, and the first ones that a planned round would begin.
fn stays_after(events: &[RecordEvent], state: &SavedState) -> BTreeMap<IpAddr, AddressStay> {
    let certain =
        events.iter().filter(|event| !event.detections.iter().any(|one| is_doubtful(one)));
    let planned: BTreeSet<IpAddr> = certain.filter_map(desired_address).collect();
    let families: BTreeSet<Family> = planned.iter().copied().map(Family::of).collect();

    let following = state.watch().following();
    let mut stays = following.stays.clone();
    stays.retain(|address, stay| !stay.has_ended && families.contains(&Family::of(*address)));

    let events = events.iter().collect_vec();
    let replacing = find_replacing_addresses(&planned, &events, state, dynflare_engine::now());
    for address in planned {
        let is_first =
            !following.families.contains(&Family::of(address)) && !replacing.contains_key(&address);
        stays.entry(address).or_insert(AddressStay { is_first, ..AddressStay::default() });
    }
    stays
}

/// Whether the setting is on, and can have an effect.
pub fn is_effective(settings: &Settings) -> bool {
    settings.general.update_unlisted.value && obstacle(settings).is_none()
}

/// The note of `dynflare check` if the setting is on, but can have no effect.
pub fn ineffective_setting_note(settings: &Settings) -> Option<ConfigNotice> {
    let setting = &settings.general.update_unlisted;
    if !setting.value {
        return None;
    }

    let (reason, hint) = obstacle(settings)?;
    let message = format!("`update_unlisted` ({}) has no effect, because {reason}", setting.origin);
    Some(ConfigNotice::new_note(message, None).with_hint(hint))
}

/// Why no hostname can follow with these settings, and what to do about it.
fn obstacle(settings: &Settings) -> Option<(&'static str, &'static str)> {
    let has_cloudflare = settings.provider_ids.values().any(|id| *id == cloudflare::INFO.id);
    if !has_cloudflare {
        let hint = "list each hostname instead, because only Cloudflare's zones are searched";
        return Some(("none of your hostnames is at Cloudflare", hint));
    }

    if settings.state_dir.value.is_none() && settings.general.lease.value.is_none() {
        let hint = "set `state_dir` to a directory that Dynflare can write";
        return Some(("Dynflare cannot remember your IP address without a state directory", hint));
    }
    None
}
