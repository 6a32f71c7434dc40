//! What the reports say about the hostnames that Dynflare's configuration does not list. The crate
//! `dynflare-unlisted` finds and updates them, and this module only reads what it has saved.

mod note;

use crate::hostname_search;
use dynflare_config::{ClaimedNames, Settings};
use dynflare_core::record::zone::ZoneQuery;
use dynflare_core::saved_state::SavedState;
use itertools::Itertools as _;
pub use note::{LeftBehindNote, LeftBehindRecord, headline};

/// The note about the saved hostnames, without those that the user has added since the listing.
/// With settings, it only covers the zones that a check with them lists.
pub fn find(state: &SavedState, settings: Option<&Settings>) -> Option<LeftBehindNote> {
    let unlisted = state.unlisted();
    let is_watched = |zone: &ZoneQuery| {
        settings.is_none_or(|settings| {
            let is_further_zone = unlisted.is_further_zone(zone);
            let mut records = settings.known_records().filter(|one| one.account == zone.account);
            // `dynflare status` does not search for apps, so it lacks their records.
            settings.discovery.is_some()
                || records.any(|one| is_further_zone || one.name().is_within(&zone.name))
        })
    };
    let findings = unlisted.findings().filter(|(zone, _)| is_watched(zone));
    let mut findings = findings.map(|(zone, found)| (zone.clone(), found.clone())).collect_vec();
    if findings.is_empty() {
        return None;
    }

    let claimed = ClaimedNames::new(settings, state);
    for (zone, found) in &mut findings {
        found.hostnames.retain(|hostname| !claimed.contains(&zone.account, &hostname.name));
        if let Some(settings) = settings {
            found.list = hostname_search::record_list(settings);
        }
    }
    LeftBehindNote::new(&findings, settings, state)
}
