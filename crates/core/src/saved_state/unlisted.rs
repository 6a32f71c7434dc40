//! What is stored to notice hostnames that a change of address has left behind: this machine's
//! recent addresses, when each zone was listed, and what the user was told.
//!
//! Cron jobs for different zones can share one state. An address is therefore not removed after a
//! listing. Instead, each zone has the time of its last one, which shows the addresses that it has
//! covered.

use crate::Timestamp;
use crate::address::Family;
use crate::name::DomainName;
use crate::record::RecordType;
use crate::record::zone::ZoneQuery;
use crate::saved_state::{FollowState, SavedState};
use crate::serialization::map_changes::apply_changes;
#[cfg(feature = "serde")]
use crate::serialization::{is_default, rows};
use alloc::collections::{BTreeMap, BTreeSet};
use alloc::string::String;
use alloc::vec::Vec;
use core::net::IpAddr;
use core::time::Duration;

mod followers;
mod neighbours;
#[cfg(test)]
mod tests;

pub use followers::AddressDoubt;
pub use neighbours::PreviousNetworks;

/// How long after a change an address is searched for. By then, a router or an hourly client has
/// updated its own hostnames.
const WAIT: Duration = Duration::from_mins(65);

/// The shortest time between two listings of a zone.
const LISTING_INTERVAL: Duration = Duration::from_hours(1);

/// How long an address waits for a successful listing, and how long the result of one is shown.
const MAX_AGE: Duration = Duration::from_hours(7 * 24);

/// How long a hostname must be missing from the results before it is announced again.
const QUIET_TIME: Duration = Duration::from_hours(30 * 24);

/// How many replaced addresses are saved, apart from those that a hostname still has.
const MAX_WAITING: usize = 100;

/// The state of the search for hostnames that were left behind.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize), serde(default))]
pub struct UnlistedState {
    addresses: BTreeMap<IpAddr, OwnAddress>,
    #[cfg_attr(feature = "serde", serde(with = "rows", skip_serializing_if = "is_default"))]
    zones: BTreeMap<ZoneQuery, SearchedZone>,
    /// When a listing has last shown each hostname that the user was told about.
    #[cfg_attr(feature = "serde", serde(skip_serializing_if = "is_default"))]
    announced: BTreeMap<DomainName, Timestamp>,
    /// The previous addresses that each of them had then.
    #[cfg_attr(feature = "serde", serde(skip_serializing_if = "is_default"))]
    announced_addresses: BTreeMap<DomainName, Vec<IpAddr>>,
    /// The searches for zones without a configured record. Jobs can have different credentials, so
    /// each one has its own, under the first of its hostnames in that account.
    #[cfg_attr(feature = "serde", serde(with = "rows", skip_serializing_if = "is_default"))]
    searches: BTreeMap<ZoneQuery, ZoneSearch>,
    #[cfg_attr(feature = "serde", serde(skip_serializing_if = "is_default"))]
    following: FollowState,
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize), serde(default))]
struct ZoneSearch {
    /// When the last search began, even if it failed.
    tried: Timestamp,
    /// When the last successful one began.
    #[cfg_attr(feature = "serde", serde(skip_serializing_if = "is_default"))]
    searched: Option<Timestamp>,
    #[cfg_attr(feature = "serde", serde(skip_serializing_if = "is_default"))]
    zones: BTreeSet<DomainName>,
}

/// An address that this machine has detected, and that a record has had.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize), serde(default))]
struct OwnAddress {
    /// When another address has replaced it. `None` while it is current.
    #[cfg_attr(feature = "serde", serde(skip_serializing_if = "is_default"))]
    replaced: Option<Timestamp>,
    /// Why the last check with `update_unlisted` would not have let hostnames follow to it.
    #[cfg_attr(feature = "serde", serde(skip_serializing_if = "is_default"))]
    doubt: Option<AddressDoubt>,
    /// If this is set, the lists of its stay are ignored until one of these addresses returns.
    #[cfg_attr(feature = "serde", serde(skip_serializing_if = "is_default"))]
    ignores_lists_until: Option<BTreeSet<IpAddr>>,
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize), serde(default))]
struct SearchedZone {
    /// When the last listing began, even if it failed.
    tried: Timestamp,
    /// When the last successful one began.
    #[cfg_attr(feature = "serde", serde(skip_serializing_if = "is_default"))]
    listed: Option<Timestamp>,
    #[cfg_attr(feature = "serde", serde(skip_serializing_if = "is_default"))]
    found: ZoneFindings,
}

/// The hostnames of one zone that were left behind.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize), serde(default))]
pub struct ZoneFindings {
    /// Those that are saved.
    pub hostnames: Vec<LeftBehindName>,
    /// How many more there are.
    #[cfg_attr(feature = "serde", serde(skip_serializing_if = "is_default"))]
    pub unsaved: usize,
    /// The previous addresses of all of them.
    addresses: BTreeSet<IpAddr>,
    /// The saved hostnames whose record has a mark.
    #[cfg_attr(feature = "serde", serde(skip_serializing_if = "is_default"))]
    marked: BTreeSet<DomainName>,
    /// The saved hostnames that the user can list without account, zone and types.
    #[cfg_attr(feature = "serde", serde(skip_serializing_if = "is_default"))]
    pub plain_names: BTreeSet<DomainName>,
    /// The option `zone_id`, if the user's entries need it.
    #[cfg_attr(feature = "serde", serde(skip_serializing_if = "is_default"))]
    pub zone_id: Option<String>,
    /// Where the user adds them. `dynflare status` may lack the variables of a cron job.
    pub list: RecordListKind,
}

/// A hostname that still has a previous address of this machine.
#[derive(Clone, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub struct LeftBehindName {
    /// The hostname.
    pub name: DomainName,
    /// Its types with a current or a previous address.
    pub types: Vec<RecordType>,
    /// Its previous addresses, at most one of each family.
    pub addresses: Vec<IpAddr>,
    /// If its IPv6 address is that of another device: this machine's last one in the same network.
    #[cfg_attr(feature = "serde", serde(default, skip_serializing_if = "is_default"))]
    pub neighbour_of: Option<IpAddr>,
}

/// Where a job lists its hostnames.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[cfg_attr(
    feature = "serde",
    derive(serde::Serialize, serde::Deserialize),
    serde(rename_all = "kebab-case")
)]
pub enum RecordListKind {
    /// In the configuration file.
    #[default]
    File,
    /// In the environment variable with this name.
    Variable(String),
    /// On the command line.
    Arguments,
    /// On the Configuration tab of the app in Home Assistant.
    ConfigurationTab,
}

impl ZoneFindings {
    /// The result of a listing.
    pub fn new(
        hostnames: Vec<LeftBehindName>,
        zone_id: Option<String>,
        list: RecordListKind,
    ) -> Self {
        let addresses = hostnames.iter().flat_map(LeftBehindName::own_addresses).collect();
        Self { hostnames, addresses, zone_id, list, ..Self::default() }
    }

    /// Adds which of the hostnames have a mark in the comment of their record.
    #[must_use]
    pub fn with_marked(self, marked: BTreeSet<DomainName>) -> Self {
        Self { marked, ..self }
    }

    /// Whether a saved hostname is one of them.
    pub fn is_marked(&self, name: &DomainName) -> bool {
        self.marked.contains(name)
    }

    /// The number of hostnames, including the unsaved ones.
    pub fn count(&self) -> usize {
        self.hostnames.len() + self.unsaved
    }

    fn clear_if_solved(&mut self) {
        if self.count() == 0 || self.addresses.is_empty() {
            *self = Self::default();
        }
    }
}

impl UnlistedState {
    /// How many hostnames are saved for all zones together. The others are only counted.
    pub const MAX_HOSTNAMES: usize = 50;

    /// How long after a change the hostnames with the old address are reported.
    pub const WAIT: Duration = WAIT;

    /// For how long the result of a listing is shown.
    pub const MAX_AGE: Duration = MAX_AGE;

    /// What is stored for the setting `update_unlisted`.
    pub fn following(&self) -> &FollowState {
        &self.following
    }

    /// The same, for changing it.
    pub fn following_mut(&mut self) -> &mut FollowState {
        &mut self.following
    }

    /// The addresses that records have now.
    pub fn current_addresses(&self) -> BTreeSet<IpAddr> {
        let current = self.addresses.iter().filter(|(_, own)| own.replaced.is_none());
        current.map(|(address, _)| *address).collect()
    }

    /// The addresses that others have replaced, even if that has only just happened.
    pub fn previous_addresses(&self) -> BTreeSet<IpAddr> {
        self.replacements().map(|(address, _)| address).collect()
    }

    /// When another address has replaced this one. `None` if it is current or unknown.
    pub fn replaced_at(&self, address: IpAddr) -> Option<Timestamp> {
        self.addresses.get(&address)?.replaced
    }

    /// Notes that a record has an address which this machine has detected.
    pub fn note_published(&mut self, address: IpAddr) {
        self.addresses.entry(address).or_default();
        self.note_detected(address);
    }

    /// Notes that this machine has an address. The hostnames that have kept it, or have stayed in
    /// its network, work again.
    pub fn note_detected(&mut self, address: IpAddr) {
        if let Some(own) = self.addresses.get_mut(&address) {
            own.replaced = None;
        }

        for SearchedZone { found, .. } in self.zones.values_mut() {
            found.addresses.remove(&address);
            found.hostnames.retain_mut(|hostname| {
                hostname.note_detected(address);
                !hostname.addresses.is_empty()
            });
            found.clear_if_solved();
        }
    }

    /// Notes that another address has replaced a current one.
    pub fn note_replaced(&mut self, address: IpAddr, now: Timestamp) {
        if let Some(own) = self.addresses.get_mut(&address) {
            own.replaced.get_or_insert(now);
        }
    }

    /// Forgets the replaced addresses of a family, unless a listing has found a hostname with them.
    pub fn forget_waiting_addresses(&mut self, family: Family) {
        for (address, _) in self.unfound_replacements() {
            if Family::of(address) == family {
                self.addresses.remove(&address);
            }
        }
    }

    /// Whether any zone may need a listing, now or later.
    pub fn has_previous_addresses(&self) -> bool {
        self.replacements().next().is_some()
    }

    /// Whether a zone should be listed now.
    pub fn is_due(&self, zone: &ZoneQuery, now: Timestamp) -> bool {
        !was_just_tried(self.last_attempt(zone), now)
            && !self.sought_addresses(zone, now).is_empty()
    }

    /// Whether a job should search its account for further zones now, to list those that are due.
    pub fn is_search_due(&self, job: &ZoneQuery, now: Timestamp) -> bool {
        let search = self.searches.get(job);
        if was_just_tried(search.map(|search| search.tried), now) {
            return false;
        }

        let searched = search.and_then(|search| search.searched);
        let mut zones = search.iter().flat_map(|search| &search.zones);
        self.replacements().any(|(_, replaced)| is_uncovered(replaced, searched, now))
            || zones.any(|zone| self.is_due(&ZoneQuery::new(&job.account, zone), now))
    }

    /// Notes that such a search begins.
    pub fn note_search_attempt(&mut self, job: &ZoneQuery, now: Timestamp) {
        self.searches.entry(job.clone()).or_default().tried = now;
    }

    /// Notes the zones that a search has found, which began at `started`.
    pub fn note_search(
        &mut self,
        job: &ZoneQuery,
        zones: BTreeSet<DomainName>,
        started: Timestamp,
    ) {
        let search = ZoneSearch { tried: started, searched: Some(started), zones };
        self.searches.insert(job.clone(), search);
    }

    /// Whether a search has found this zone.
    pub fn is_further_zone(&self, zone: &ZoneQuery) -> bool {
        let mut searches = self.searches.iter();
        searches.any(|(job, found)| job.account == zone.account && found.zones.contains(&zone.name))
    }

    /// When the last listing of a zone began.
    pub fn last_attempt(&self, zone: &ZoneQuery) -> Option<Timestamp> {
        self.zones.get(zone).map(|watched| watched.tried)
    }

    /// The addresses that a listing searches for: those whose wait has ended since the zone was
    /// last listed, and those that it had then.
    pub fn sought_addresses(&self, zone: &ZoneQuery, now: Timestamp) -> BTreeSet<IpAddr> {
        let watched = self.zones.get(zone);
        let last_listing = watched.and_then(|watched| watched.listed);

        let mut sought = BTreeSet::new();
        for (address, replaced) in self.replacements() {
            let was_found = watched.is_some_and(|zone| zone.found.addresses.contains(&address));
            let has_waited = replaced.plus(WAIT) <= now;
            if is_uncovered(replaced, last_listing, now) || (has_waited && was_found) {
                sought.insert(address);
            }
        }
        sought
    }

    /// Notes that a listing begins.
    pub fn note_attempt(&mut self, zone: &ZoneQuery, now: Timestamp) {
        self.zones.entry(zone.clone()).or_default().tried = now;
    }

    /// Notes the result of a listing that began at `started`. Returns the part of it that the user
    /// has not been told yet, which counts as announced from now on.
    pub fn note_listing(
        &mut self,
        zone: &ZoneQuery,
        mut found: ZoneFindings,
        started: Timestamp,
    ) -> ZoneFindings {
        let mut has_new_unsaved = false;
        let others = self.findings().filter(|(other, _)| *other != zone);
        let saved_elsewhere: usize = others.map(|(_, found)| found.hostnames.len()).sum();
        let room = Self::MAX_HOSTNAMES.saturating_sub(saved_elsewhere).min(found.hostnames.len());
        for hostname in found.hostnames.split_off(room) {
            found.unsaved += 1;
            found.marked.remove(&hostname.name);
            match self.announced.get_mut(&hostname.name) {
                Some(last_seen) => *last_seen = started,
                None => has_new_unsaved = true,
            }
        }
        found.hostnames.shrink_to_fit();
        found.clear_if_solved();

        let mut news = found.clone();
        news.hostnames.retain(|hostname| self.note_announced(zone, hostname, started));
        if !has_new_unsaved {
            news.unsaved = 0;
        }

        let watched = self.zones.entry(zone.clone()).or_default();
        watched.listed = Some(started);
        watched.found = found;
        news
    }

    /// Notes that a listing has shown a hostname, and returns whether that is news.
    ///
    /// A user with `update_unlisted` corrects a reported hostname by hand, and relies on it to
    /// follow. If it breaks again, it has another address than before, and is announced again. A
    /// record that is unchanged is not, however often this machine's address changes.
    fn note_announced(
        &mut self,
        zone: &ZoneQuery,
        hostname: &LeftBehindName,
        now: Timestamp,
    ) -> bool {
        let LeftBehindName { name, addresses, .. } = hostname;
        let is_first_time = self.announced.insert(name.clone(), now).is_none();

        // Version 0.12 has only saved the addresses with the findings.
        let mut found = self.zones.get(zone).into_iter().flat_map(|zone| &zone.found.hostnames);
        let earlier = self.announced_addresses.entry(name.clone()).or_insert_with(|| {
            found.find(|one| one.name == *name).map_or_default(|one| one.addresses.clone())
        });

        let mut was_changed = false;
        for &address in addresses {
            match earlier.iter_mut().find(|old| Family::of(**old) == Family::of(address)) {
                Some(old) => was_changed |= core::mem::replace(old, address) != address,
                None => earlier.push(address),
            }
        }
        is_first_time || (was_changed && self.following.is_on())
    }

    /// The zones with hostnames that were left behind, in order.
    pub fn findings(&self) -> impl Iterator<Item = (&ZoneQuery, &ZoneFindings)> {
        let findings = self.zones.iter().map(|(zone, watched)| (zone, &watched.found));
        findings.filter(|(_, found)| found.count() > 0)
    }

    /// Removes what is too old to matter.
    pub fn prune(&mut self, now: Timestamp) {
        let is_recent = |at: Timestamp| at.distance(now) < MAX_AGE;

        self.announced.retain(|_, last_seen| last_seen.distance(now) < QUIET_TIME);
        self.announced_addresses.retain(|name, _| self.announced.contains_key(name));
        self.searches.retain(|_, search| is_recent(search.tried));
        self.zones.retain(|_, watched| is_recent(watched.tried));
        for watched in self.zones.values_mut() {
            if !watched.listed.is_some_and(is_recent) {
                watched.found = ZoneFindings::default();
            }
        }

        let mut waiting = self.unfound_replacements();
        waiting.sort_by_key(|(_, replaced)| core::cmp::Reverse(*replaced));
        for (position, (address, replaced)) in waiting.into_iter().enumerate() {
            if position >= MAX_WAITING || !is_recent(replaced) {
                self.addresses.remove(&address);
            }
        }
    }

    /// Applies the changes between `before` and `after`.
    pub(super) fn merge(&mut self, before: &Self, after: &Self) {
        let Self { addresses, zones, announced, announced_addresses, searches, following } = self;
        apply_changes(addresses, &before.addresses, &after.addresses);
        apply_changes(zones, &before.zones, &after.zones);
        apply_changes(announced, &before.announced, &after.announced);
        apply_changes(announced_addresses, &before.announced_addresses, &after.announced_addresses);
        apply_changes(searches, &before.searches, &after.searches);
        following.merge(&before.following, &after.following);
    }

    /// The previous addresses, each with the time at which it was replaced.
    fn replacements(&self) -> impl Iterator<Item = (IpAddr, Timestamp)> {
        self.addresses.iter().filter_map(|(address, own)| Some((*address, own.replaced?)))
    }

    /// Those of them that no hostname is known to have.
    fn unfound_replacements(&self) -> Vec<(IpAddr, Timestamp)> {
        let found: BTreeSet<_> = self.findings().flat_map(|(_, found)| &found.addresses).collect();
        self.replacements().filter(|(address, _)| !found.contains(address)).collect()
    }
}

fn was_just_tried(tried: Option<Timestamp>, now: Timestamp) -> bool {
    // The clock may have been ahead.
    tried.is_some_and(|tried| tried.distance(now) < LISTING_INTERVAL)
}

/// Whether the wait for an address has ended, and no request has succeeded since then.
fn is_uncovered(replaced: Timestamp, last_success: Option<Timestamp>, now: Timestamp) -> bool {
    let due = replaced.plus(WAIT);
    let is_covered = last_success.is_some_and(|at| (due..=now).contains(&at));
    due <= now && !is_covered && replaced.distance(now) < MAX_AGE
}

impl SavedState {
    /// The state of the search for hostnames that were left behind.
    pub fn unlisted(&self) -> &UnlistedState {
        &self.unlisted
    }

    /// The same, for changing it.
    pub fn unlisted_mut(&mut self) -> &mut UnlistedState {
        &mut self.unlisted
    }
}
