//! A user lists `example.org`, but overlooks `cloud.example.org`. When the address changes, that
//! hostname stops working, although every update succeeds.
//!
//! The watch notices this. It follows a round, and changes neither the round nor any record:
//!
//! 1. [`note_round`] saves the addresses that this machine has published, and when others have
//!    replaced them.
//! 2. A while later, the caller lists the zones that are due (`DueZones` in `round-setup`).
//! 3. [`take_announcement`] saves the hostnames that still have such an address, and returns the
//!    message about the new ones.
//! 4. [`find`] returns the note that the status shows until they are corrected or added.

mod note;
mod own_addresses;

use crate::history_event::HistoryEvent;
use crate::unlisted_names::{self, ClaimedNames, SearchedAddresses};
use dynflare_config::Settings;
use dynflare_core::known_zones::ZoneQuery;
use dynflare_core::saved_state::{LeftBehindName, SavedState, ZoneFindings};
use dynflare_engine::zone_listing::ZoneListing;
use itertools::Itertools as _;
pub use note::{LeftBehindNote, LeftBehindRecord, headline};
pub use own_addresses::note_round;
use std::collections::BTreeMap;

/// The news about hostnames that were left behind.
pub struct LeftBehindAnnouncement {
    /// For the log, or the output of a single run.
    pub note: LeftBehindNote,
    /// For the notifications and the history: one warning for each record.
    pub warnings: Vec<HistoryEvent>,
}

/// Saves what these listings show. Returns the hostnames that the user has not been told about, and
/// notes that this has happened now. `started` is when the listings began.
pub fn take_announcement(
    listings: &[ZoneListing],
    settings: &Settings,
    state: &mut SavedState,
    started: u64,
    now: u64,
) -> Option<LeftBehindAnnouncement> {
    let mut hostnames = examine(listings, settings, state, started);

    let mut news = Vec::new();
    for listing in listings {
        let zone = ZoneQuery::new(&listing.account, &listing.zone);
        let found = ZoneFindings::new(
            hostnames.remove(&zone).unwrap_or_default(),
            listing.zone_id.clone(),
            unlisted_names::record_list(settings),
        );
        let new = state.watch_mut().note_listing(&zone, found, started);
        news.push((zone, new));
    }

    // Hostnames that are only counted are announced once there is room to save them.
    let note =
        LeftBehindNote::new(&news, Some(settings)).filter(|note| !note.records.is_empty())?;
    Some(LeftBehindAnnouncement { warnings: note.warnings(now), note })
}

/// The hostnames of each zone that have an address whose wait has ended.
fn examine(
    listings: &[ZoneListing],
    settings: &Settings,
    state: &SavedState,
    started: u64,
) -> BTreeMap<ZoneQuery, Vec<LeftBehindName>> {
    let watch = state.watch();
    let claimed = ClaimedNames::new(Some(settings), state);

    // IPv4 and IPv6 can change at different times. The entry that the user adds must have both
    // types, so all known addresses count for that.
    let current = watch.current_addresses();
    let previous = watch.previous_addresses();
    let addresses = SearchedAddresses { current: &current, previous: &previous };

    let mut sought = BTreeMap::new();
    let mut found: BTreeMap<_, Vec<_>> = BTreeMap::new();
    for hostname in unlisted_names::find(listings, addresses, &claimed, settings) {
        let zone = ZoneQuery::new(&hostname.account, &hostname.zone);
        let sought =
            sought.entry(zone.clone()).or_insert_with(|| watch.sought_addresses(&zone, started));

        if hostname.previous.iter().any(|address| sought.contains(address)) {
            let types = hostname.types();
            let saved = LeftBehindName { name: hostname.name, types, addresses: hostname.previous };
            found.entry(zone).or_default().push(saved);
        }
    }
    found
}

/// The note about the saved hostnames, without those that the user has added since the listing.
/// With settings, it only covers the zones in which they have records.
pub fn find(state: &SavedState, settings: Option<&Settings>) -> Option<LeftBehindNote> {
    let is_used = |zone: &ZoneQuery| {
        settings.is_none_or(|settings| {
            let mut records = settings.known_records();
            // `dynflare status` does not search for apps, so it lacks their records.
            settings.discovery.is_some()
                || records
                    .any(|one| one.account == zone.account && one.name().is_within(&zone.name))
        })
    };
    let findings = state.watch().findings().filter(|(zone, _)| is_used(zone));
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
    LeftBehindNote::new(&findings, settings)
}
