//! Finds the hostnames that a change of address has left behind.
//!
//! The saved state decides when a zone is due. A failed listing is not reported, because no update
//! depends on it. [`dynflare_report::left_behind`] shows the saved hostnames until they are
//! corrected or added.

use crate::zone_search::FurtherSearch;
use crate::zones::{MAX_USED_ZONES, PARALLEL_LISTINGS, RecordZones, TIME_LIMIT, UnlistedContext};
use dynflare_check::zone_problems;
use dynflare_config::{ClaimedNames, Settings};
use dynflare_core::Timestamp;
use dynflare_core::address::Prefix;
use dynflare_core::name::DomainName;
use dynflare_core::record::Record;
use dynflare_core::record::zone::ZoneQuery;
use dynflare_core::saved_state::{LeftBehindName, SavedState, UnlistedState, ZoneFindings};
use dynflare_engine::zone_listing::ZoneListing;
use dynflare_report::history_event::{EventNovelty, HistoryEvent};
use dynflare_report::hostname_search::{self, SearchedAddresses, UnlistedHostname};
use dynflare_report::left_behind::LeftBehindNote;
use dynflare_round_setup::listable_zones::ListableZone;
use dynflare_round_setup::time_limit;
use futures_util::future::join_all;
use futures_util::{StreamExt as _, stream};
use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;
use std::time::Duration;
use tokio::time::{Instant, sleep_until, timeout_at};

/// The news about hostnames that were left behind.
#[derive(Default)]
pub struct LeftBehindAnnouncement {
    /// For the log, or the output of a single run. `None` if the user knows all these hostnames.
    pub note: Option<LeftBehindNote>,
    /// For the notifications and the history: one warning for each record.
    pub warnings: Vec<HistoryEvent>,
}

/// Who has started a check.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum CheckOrigin {
    /// A schedule or an event. Each zone is listed at most once an hour.
    #[default]
    Automatic,
    /// The user, who may just have corrected a hostname. Zones with such hostnames are listed now.
    User,
}

/// The zones that should be listed now.
pub(crate) struct DueZones {
    used: Vec<ListableZone>,
    searches: Vec<FurtherSearch>,
    /// The state when they were found to be due.
    unlisted: UnlistedState,
    /// The zones that are only due because the user has asked for the check.
    requested: BTreeSet<ZoneQuery>,
    started: Timestamp,
    time_limit: Duration,
}

/// The listings that have succeeded in time. They only have the hostnames with a previous address.
pub struct DueListings {
    listings: Vec<ZoneListing>,
    /// The further zones that each search has found.
    searches: Vec<(ZoneQuery, BTreeSet<DomainName>)>,
    started: Timestamp,
}

impl DueZones {
    /// `None` if no zone is due.
    pub(crate) fn find(
        context: UnlistedContext<'_>,
        zones: &RecordZones<'_>,
        origin: CheckOrigin,
        now: Timestamp,
    ) -> Option<Self> {
        let state = context.state.lock();
        let unlisted = state.unlisted();
        if !unlisted.has_previous_addresses() {
            return None;
        }

        let requested = match origin {
            CheckOrigin::Automatic => BTreeSet::new(),
            CheckOrigin::User => zone_problems::zones_with_outdated_hostnames(&state),
        };
        let is_due = |zone: &ZoneQuery| unlisted.is_due(zone, now) || requested.contains(zone);
        let mut used = context.used_zones(zones, &state, is_due, now);

        let is_further = |zone: &&ZoneQuery| used.iter().all(|one| one.query() != **zone);
        let further: Vec<_> = requested.iter().filter(is_further).collect();
        let is_search_due = |job: &ZoneQuery| {
            unlisted.is_search_due(job, now)
                || further.iter().any(|zone| zone.account == job.account)
        };
        let searches = context.searches(zones, is_search_due);
        if used.is_empty() && searches.is_empty() {
            return None;
        }

        used.sort_by_cached_key(|zone| unlisted.last_attempt(&zone.query()));
        used.truncate(MAX_USED_ZONES);
        let time_limit = time_limit(context.settings, TIME_LIMIT);
        Some(Self {
            used,
            searches,
            unlisted: unlisted.clone(),
            requested,
            started: now,
            time_limit,
        })
    }

    /// Notes that the zones are listed now, so that they are not due again for an hour.
    pub(crate) fn note_attempt(&self, state: &mut SavedState) {
        for zone in &self.used {
            state.unlisted_mut().note_attempt(&zone.query(), self.started);
        }
        for search in &self.searches {
            state.unlisted_mut().note_search_attempt(&search.job, self.started);
        }
    }

    pub(crate) async fn list(self) -> DueListings {
        let deadline = Instant::now() + self.time_limit;
        let searches = self.searches.iter().map(|search| self.list_further(search, deadline));
        let (mut listings, found) =
            tokio::join!(self.list_all(&self.used, deadline), join_all(searches));

        let mut searches = Vec::new();
        for (search, (zones, further)) in self.searches.iter().zip(found) {
            searches.extend(zones.map(|zones| (search.job.clone(), zones)));
            listings.extend(further);
        }

        listings.sort_by(|one, other| {
            (one.zone.name(), &one.account).cmp(&(other.zone.name(), &other.account))
        });
        DueListings { listings, searches, started: self.started }
    }

    /// The further zones of an account, if its search succeeds, and the listings of the due ones.
    async fn list_further(
        &self,
        search: &FurtherSearch,
        deadline: Instant,
    ) -> (Option<BTreeSet<DomainName>>, Vec<ZoneListing>) {
        let Ok(Ok(mut zones)) = timeout_at(deadline, search.find_zones()).await else {
            return (None, Vec::new());
        };

        let names = zones.iter().map(|zone| zone.query().name).collect();
        zones.retain(|zone| {
            let zone = zone.query();
            self.unlisted.is_due(&zone, self.started) || self.requested.contains(&zone)
        });
        (Some(names), self.list_all(&zones, deadline).await)
    }

    async fn list_all(&self, zones: &[ListableZone], deadline: Instant) -> Vec<ZoneListing> {
        let mut requests = Vec::new();
        for zone in zones {
            requests.push(self.list_one(zone));
        }

        let results = stream::iter(requests).buffer_unordered(PARALLEL_LISTINGS);
        let results: Vec<_> = results.take_until(sleep_until(deadline)).collect().await;
        results.into_iter().flatten().collect()
    }

    async fn list_one(&self, zone: &ListableZone) -> Option<ZoneListing> {
        let networks = self.unlisted.previous_networks();
        let is_previous = |address: IpAddr| {
            self.unlisted.replaced_at(address).is_some()
                || networks.contains_key(&Prefix::of_connection(address))
        };
        let has_previous_address = |record: &Record| record.content.parse().is_ok_and(is_previous);

        let mut listing = zone.list().await.ok()?;
        listing.zone.retain(|records| records.iter().any(has_previous_address));
        Some(listing)
    }
}

impl DueListings {
    /// Saves what the listings show. Returns the hostnames that have not been announced yet, and
    /// notes that this has happened now.
    pub fn take_announcement(
        self,
        settings: &Settings,
        state: &mut SavedState,
        now: Timestamp,
    ) -> LeftBehindAnnouncement {
        let mut hostnames = self.examine(settings, state);
        for (job, zones) in self.searches {
            state.unlisted_mut().note_search(&job, zones, self.started);
        }

        let mut news = Vec::new();
        let mut repetitions = Vec::new();
        for listing in self.listings {
            let zone = ZoneQuery::new(&listing.account, listing.zone.name());
            let mut outdated = hostnames.remove(&zone).unwrap_or_default();
            let names = outdated.iter().map(|hostname| hostname.name.to_string()).collect();
            zone_problems::note_listing(state, &zone, &names, now);

            let sought = state.unlisted().sought_addresses(&zone, self.started);
            outdated.retain(|one| {
                let mut own = one.previous.iter().chain(&one.neighbour_of);
                own.any(|address| sought.contains(address))
            });
            let found = findings(outdated, listing, settings);

            // A further zone was not known when the listings began.
            state.unlisted_mut().note_attempt(&zone, self.started);
            let earlier = saved_findings(state, &zone);
            let new = state.unlisted_mut().note_listing(&zone, found, self.started);

            let mut again = saved_findings(state, &zone);
            again
                .hostnames
                .retain(|one| is_left_again(one, &earlier) && !new.hostnames.contains(one));
            again.unsaved = 0;
            repetitions.push((zone.clone(), again));
            news.push((zone, new));
        }

        // Hostnames that are only counted are announced once there is room to save them.
        let note = LeftBehindNote::new(&news, Some(settings), state)
            .filter(|note| !note.records.is_empty());
        let mut warnings = note.as_ref().map_or_default(|note| note.warnings(now));

        if let Some(again) = LeftBehindNote::new(&repetitions, Some(settings), state) {
            let known = |warning| HistoryEvent { novelty: EventNovelty::Known, ..warning };
            warnings.extend(again.warnings(now).into_iter().map(known));
        }
        LeftBehindAnnouncement { note, warnings }
    }

    /// The hostnames of each zone that have a previous address.
    fn examine(
        &self,
        settings: &Settings,
        state: &SavedState,
    ) -> BTreeMap<ZoneQuery, Vec<UnlistedHostname>> {
        let unlisted = state.unlisted();
        let claimed = ClaimedNames::new(Some(settings), state);

        // IPv4 and IPv6 can change at different times. The entry that the user adds must have both
        // types, so all known addresses count for that.
        let current = unlisted.current_addresses();
        let previous = unlisted.previous_addresses();
        let addresses = SearchedAddresses {
            current: &current,
            previous: &previous,
            previous_networks: &unlisted.previous_networks(),
            includes_marked: true,
        };

        let mut found: BTreeMap<_, Vec<_>> = BTreeMap::new();
        for hostname in hostname_search::find(&self.listings, addresses, &claimed, settings) {
            if !hostname.previous.is_empty() {
                let zone = ZoneQuery::new(&hostname.account, &hostname.zone);
                found.entry(zone).or_default().push(hostname);
            }
        }
        found
    }
}

fn saved_findings(state: &SavedState, zone: &ZoneQuery) -> ZoneFindings {
    let found = state.unlisted().findings().find(|(other, _)| *other == zone);
    found.map_or_default(|(_, found)| found.clone())
}

/// Whether a hostname has been corrected since these findings, or was not among them. The user gets
/// no second message about it so soon, but the history must show it.
fn is_left_again(hostname: &LeftBehindName, earlier: &ZoneFindings) -> bool {
    let Some(before) = earlier.hostnames.iter().find(|one| one.name == hostname.name) else {
        return true;
    };
    hostname.addresses.iter().all(|address| !before.addresses.contains(address))
}

fn findings(
    hostnames: Vec<UnlistedHostname>,
    listing: ZoneListing,
    settings: &Settings,
) -> ZoneFindings {
    let marked = hostnames.iter().filter(|one| one.is_marked).map(|one| one.name.clone()).collect();
    let plain = hostnames.iter().filter(|one| one.is_name_enough);
    let plain_names = plain.map(|one| one.name.clone()).collect();
    let saved = hostnames.into_iter().map(|hostname| {
        let types = hostname.types();
        let UnlistedHostname { name, previous, neighbour_of, .. } = hostname;
        LeftBehindName { name, types, addresses: previous, neighbour_of }
    });

    let list = hostname_search::record_list(settings);
    let mut found = ZoneFindings::new(saved.collect(), listing.zone_id, list).with_marked(marked);
    found.plain_names = plain_names;
    found
}
