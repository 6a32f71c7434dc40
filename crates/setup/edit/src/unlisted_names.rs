//! Finds the [unlisted hostnames](dynflare_report::hostname_search) of zones for the setup and for
//! `doctor`, which may look up further addresses for that.

pub(crate) mod notes;

use crate::entry_parts::{EntryHead, EntryOptions};
use crate::further_zones;
use crate::own_addresses::OwnAddresses;
use crate::planned_zones::{TIME_FOR_NOTES, list_zones};
use dynflare_config::following::FollowEffect;
use dynflare_config::{ClaimedNames, Settings};
use dynflare_core::record::Record;
use dynflare_core::record::zone::has_proxy;
use dynflare_core::saved_state::{PreviousNetworks, SavedState};
use dynflare_engine::event::RecordEvent;
use dynflare_engine::zone_listing::{ZoneListing, ZoneListings};
use dynflare_report::history_event::HistoryEvent;
pub(crate) use dynflare_report::hostname_search::MAX_OFFERED;
pub use dynflare_report::hostname_search::notes::UnlistedNote;
use dynflare_report::hostname_search::{self, SearchedAddresses, UnlistedHostname};
use dynflare_round_setup::open_adapters::OpenAdapters;
use dynflare_unlisted::follow::{self, FollowForecast, FollowingHostnames};
use itertools::Itertools as _;
use std::collections::BTreeSet;
use std::net::IpAddr;
use std::slice;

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

    /// The same hostname in a later listing of its zone. `None` if it has moved since, so that it
    /// has neither an address by which it was found nor one of the `own` ones.
    pub(crate) fn as_listed_in(
        &self,
        listing: &ZoneListing,
        own: &BTreeSet<IpAddr>,
    ) -> Option<Self> {
        let records = listing.zone.hostnames().get(&self.name)?;
        let types = self.types();
        let offered = records.iter().filter(|record| types.contains(&record.key.rtype));

        let (current, mut previous): (Vec<_>, Vec<_>) =
            offered.filter_map(Record::address).partition(|address| own.contains(address));
        previous
            .retain(|address| self.previous.contains(address) || self.current.contains(address));
        if current.is_empty() && previous.is_empty() {
            return None;
        }

        Some(Self(UnlistedHostname {
            account: listing.account.clone(),
            is_proxied: has_proxy(records),
            current,
            previous,
            ..self.0.clone()
        }))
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

    let known = ZoneListings::default();
    let (results, further) = tokio::join!(
        list_zones(events, settings, adapters, &known, TIME_FOR_NOTES),
        further_zones::search(events, settings, adapters, &known, TIME_FOR_NOTES),
    );
    let listings = results.into_iter().flatten().chain(further.listings).collect_vec();
    let FollowForecast { effect, hostnames: mut following, waiting } =
        follow::forecast(&listings, events, settings, state);
    let names = search(&listings, &mut addresses, SearchPurpose::Diagnosis, settings, state).await;

    // A hostname of which only one IP version follows gets one note instead of two opposite ones.
    let (partial, staying): (Vec<_>, Vec<_>) = without_following(names, &following)
        .into_iter()
        .partition(|one| one.previous.is_empty() && following.contains_key(&one.name));

    let (held_back, staying): (Vec<_>, Vec<_>) =
        staying.into_iter().partition(|one| one.previous.is_empty() && waiting.contains(&one.name));

    let mut notes = notes::describe_for_doctor(&staying, settings);
    notes.extend(notes::describe_held_back(&held_back, settings));
    notes.extend(notes::describe_partly_following(&partial, &following, settings));
    for one in &partial {
        following.remove(&one.name);
    }
    notes.extend(notes::describe_following(&following, settings));
    match effect {
        FollowEffect::Blocked(obstacle) => notes.push(notes::describe_obstacle(obstacle)),
        FollowEffect::Active if further.has_too_many_zones => {
            notes.push(notes::describe_large_account());
        }
        FollowEffect::Active | FollowEffect::Off => {}
    }
    notes
}

/// The unlisted hostnames of these zones that would not follow the address by themselves.
/// `addresses` get a family that only those hostnames have.
pub(crate) async fn find(
    listings: &[ZoneListing],
    addresses: &mut OwnAddresses,
    settings: &Settings,
    state: &SavedState,
) -> Vec<UnlistedName> {
    let names = search(listings, addresses, SearchPurpose::Setup, settings, state).await;
    let forecast = follow::forecast(listings, &addresses.planned, settings, state);
    without_following(names, &forecast.hostnames)
}

/// Who asks for the hostnames.
#[derive(Clone, Copy)]
enum SearchPurpose {
    /// It offers to give them this machine's address, so it leaves out other devices. Its previous
    /// address can be that of a server on which another Dynflare runs.
    Setup,
    Diagnosis,
}

async fn search(
    listings: &[ZoneListing],
    addresses: &mut OwnAddresses,
    purpose: SearchPurpose,
    settings: &Settings,
    state: &SavedState,
) -> Vec<UnlistedName> {
    let claimed = ClaimedNames::new(Some(settings), state);
    let mut further_families = BTreeSet::new();
    for listing in listings {
        let is_used =
            settings.all_records().any(|record| record.name().is_within(listing.zone.name()));
        for family in hostname_search::needed_families(slice::from_ref(listing), &claimed) {
            if is_used {
                addresses.look_up(family, settings, state).await;
            } else {
                further_families.insert(family);
            }
        }
    }
    for family in further_families {
        addresses.look_up_briefly(family, settings, state).await;
    }

    let OwnAddresses { current, previous, .. } = addresses;
    let (previous_networks, includes_marked) = match purpose {
        SearchPurpose::Setup => (&PreviousNetworks::new(), false),
        SearchPurpose::Diagnosis => {
            // The history lacks the addresses of an IP version that no listed hostname gets.
            previous.extend(state.unlisted().previous_addresses());
            (&state.unlisted().previous_networks(), true)
        }
    };

    let searched = SearchedAddresses { current, previous, previous_networks, includes_marked };
    hostname_search::find(listings, searched, &claimed, settings).map(UnlistedName).collect()
}

/// The hostnames that have an address from which they would not follow.
fn without_following(
    mut names: Vec<UnlistedName>,
    following: &FollowingHostnames,
) -> Vec<UnlistedName> {
    names.retain(|one| {
        let mut addresses = one.current.iter().chain(&one.previous);
        !following.get(&one.name).is_some_and(|from| addresses.all(|own| from.contains(own)))
    });
    names
}
