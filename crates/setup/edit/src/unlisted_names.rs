//! Finds the [unlisted hostnames](dynflare_report::unlisted_names) of zones for the setup and for
//! `doctor`, which may look up further addresses for that.

pub(crate) mod notes;

use crate::entry_parts::{EntryHead, EntryOptions};
use crate::further_zones;
use crate::own_addresses::OwnAddresses;
use crate::zone_listing::{TIME_FOR_NOTES, ZoneListing, list_zones};
use dynflare_config::Settings;
use dynflare_core::saved_state::SavedState;
use dynflare_engine::event::RecordEvent;
use dynflare_report::history_event::HistoryEvent;
pub(crate) use dynflare_report::unlisted_names::MAX_OFFERED;
use dynflare_report::unlisted_names::{self, ClaimedNames, SearchedAddresses, UnlistedHostname};
use dynflare_round_setup::open_adapters::OpenAdapters;
use itertools::Itertools as _;
pub use notes::UnlistedNote;

/// One such hostname, which can be added to the file.
#[derive(Clone, derive_more::Deref)]
pub(crate) struct UnlistedName(pub(crate) UnlistedHostname);

impl UnlistedName {
    pub(crate) fn head(&self) -> EntryHead {
        EntryHead::Complete {
            account: self.account.clone(),
            zone: Some(self.zone.clone()),
            types: self.types(),
            name: self.name.clone(),
        }
    }

    pub(crate) fn options(&self) -> EntryOptions {
        self.zone_id.iter().map(|id| ("zone_id", id)).collect()
    }
}

/// The notes of `doctor` about the zones of these planned records, and the further zones of their
/// accounts. A zone that cannot be read in time adds no names.
pub async fn diagnose(
    events: &[RecordEvent],
    history: &[HistoryEvent],
    settings: &Settings,
    state: &SavedState,
    adapters: &OpenAdapters,
) -> Vec<UnlistedNote> {
    let mut addresses = OwnAddresses::of_round(events);
    if addresses.current.is_empty() {
        return Vec::new();
    }
    addresses.note_history(events, history);

    let (results, further) = tokio::join!(
        list_zones(events, settings, adapters, TIME_FOR_NOTES),
        further_zones::search(events, settings, adapters, TIME_FOR_NOTES),
    );
    let listings = results.into_iter().flatten().chain(further.listings).collect_vec();
    let names = find(&listings, &mut addresses, settings, state).await;
    notes::describe(&names, settings)
}

/// The unlisted hostnames of these zones. `addresses` get a family that only those hostnames have.
pub(crate) async fn find(
    listings: &[ZoneListing],
    addresses: &mut OwnAddresses,
    settings: &Settings,
    state: &SavedState,
) -> Vec<UnlistedName> {
    let claimed = ClaimedNames::new(Some(settings), state);
    for family in unlisted_names::needed_families(listings, &claimed) {
        addresses.look_up(family, settings, state).await;
    }

    let searched = SearchedAddresses { current: &addresses.current, previous: &addresses.previous };
    unlisted_names::find(listings, searched, &claimed, settings).map(UnlistedName).collect()
}
