//! What the reports say about the hostnames that Dynflare's configuration does not list. The crate
//! `dynflare-unlisted` finds and updates them, and this module only reads what it has saved.

mod note;

use crate::unlisted_names::{self, ClaimedNames};
use dynflare_config::{Origin, Settings};
use dynflare_core::address::Family;
use dynflare_core::known_zones::ZoneQuery;
use dynflare_core::record::AccountRrSetKey;
use dynflare_core::saved_state::{AddressStay, HostnameWatch, SavedRrSetState, SavedState};
use dynflare_provider::cloudflare;
use itertools::Itertools as _;
pub use note::{LeftBehindNote, LeftBehindRecord, headline};
use std::net::IpAddr;

/// The note about the saved hostnames, without those that the user has added since the listing.
/// With settings, it only covers the zones that a check with them lists.
pub fn find(state: &SavedState, settings: Option<&Settings>) -> Option<LeftBehindNote> {
    let watch = state.watch();
    let is_watched = |zone: &ZoneQuery| {
        settings.is_none_or(|settings| {
            let is_further_zone = watch.is_further_zone(zone);
            let mut records = settings.known_records().filter(|one| one.account == zone.account);
            // `dynflare status` does not search for apps, so it lacks their records.
            settings.discovery.is_some()
                || records.any(|one| is_further_zone || one.name().is_within(&zone.name))
        })
    };
    let findings = watch.findings().filter(|(zone, _)| is_watched(zone));
    let mut findings = findings.map(|(zone, found)| (zone.clone(), found.clone())).collect_vec();
    if findings.is_empty() {
        return None;
    }

    let claimed = ClaimedNames::new(settings, state);
    for (zone, found) in &mut findings {
        found.hostnames.retain(|hostname| !claimed.contains(&zone.account, &hostname.name));
        if let Some(settings) = settings {
            found.list = unlisted_names::record_list(settings);
        }
    }
    LeftBehindNote::new(&findings, settings, updates_unlisted(state, settings))
}

/// Whether `update_unlisted` is in effect. `dynflare status` may lack the variables of a cron job,
/// so the state decides, unless these settings turn it off.
pub fn updates_unlisted(state: &SavedState, settings: Option<&Settings>) -> bool {
    let setting = settings.map(|settings| &settings.general.update_unlisted);
    let is_off = setting.is_some_and(|set| !set.value && set.origin != Origin::Default);
    state.watch().following().is_on() && !is_off
}

/// Whether a record that has left the configuration gets the next address anyway. `claimed` are the
/// [decided](ClaimedNames::decided) names.
pub fn will_follow(
    key: &AccountRrSetKey,
    entry: &SavedRrSetState,
    claimed: &ClaimedNames<'_>,
    state: &SavedState,
    settings: &Settings,
) -> bool {
    let [value] = entry.published.as_slice() else { return false };
    let Ok(address) = value.parse() else { return false };

    let watch = state.watch();
    let may_follow = match watch.following().stays.get(&address) {
        Some(stay) => updates_unlisted(state, Some(settings)) && lets_follow(stay, key),
        // The user may shorten the list and turn the setting on in one step.
        None => settings.general.update_unlisted.value && will_be_first(watch, address),
    };

    may_follow
        && settings.provider_ids.get(&key.account) == Some(&cloudflare::INFO.id)
        && key.key.rtype.is_address()
        && !claimed.contains(&key.account, &key.key.name)
}

fn lets_follow(stay: &AddressStay, AccountRrSetKey { account, key }: &AccountRrSetKey) -> bool {
    let zones = stay.zones.keys().filter(|zone| zone.account == *account);
    let is_open = match key.name.longest_zone(zones.map(|zone| &zone.name)) {
        Some(zone) => stay.lets_follow(&ZoneQuery::new(account, zone), &key.name),
        None => stay.is_first,
    };
    is_open && !stay.has_ended
}

/// Whether the first check with the setting will find this address.
fn will_be_first(watch: &HostnameWatch, address: IpAddr) -> bool {
    !watch.following().families.contains(&Family::of(address))
        && watch.current_addresses().contains(&address)
}
