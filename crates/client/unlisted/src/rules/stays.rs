//! A *stay* is one period in which this machine has an address. It remembers which hostnames must
//! not follow when the machine leaves that address. All changes of a stay are in this file, in the
//! order in which they happen.
//!
//! In this example, the home has the address X, and `cloud` is one of its sites. The user's VPS has
//! the address Y, and `shop` runs there. For a while, the home's traffic leaves through the VPS:
//!
//! | event | saved for X | saved for Y | `cloud` | `shop` |
//! |---|---|---|---|---|
//! | The setting is turned on: [`begin`]. | first stay, needs no list | | X | Y |
//! | The address changes to Y: [`begin`]. | ended | new stay | X | Y |
//! | The zone is listed: [`save_list`]. | ended | list: `shop` | X | Y |
//! | The hostnames with X follow: [`note_finished`]. | ended, zone closed | list: `shop` | Y | Y |
//! | The address returns to X: [`forget_expired`], [`begin`]. | new stay | ended, list: `shop` | Y | Y |
//! | The zone is listed: [`save_list`]. | empty list | ended, list: `shop` | Y | Y |
//! | The hostnames with Y follow, unless they are in its list. | empty list | ended, zone closed | X | Y |
//! | 65 minutes pass: [`forget_expired`]. | empty list | | X | Y |
//!
//! In the fourth row, both hostnames have Y, and only the list tells them apart. The first stay has
//! no earlier moment at which such a list would be right, so all hostnames with its address count
//! as the home's. [`note_overwritten`] has the exception, which [`end_first_hold`] ends.

use crate::rules::is_same_family;
use dynflare_core::Timestamp;
use dynflare_core::address::{Family, Prefix};
use dynflare_core::name::DomainName;
use dynflare_core::record::zone::ZoneQuery;
use dynflare_core::saved_state::{
    AddressStay, FollowState, FoundZones, UnlistedState, WaitingHostnames, ZoneProgress,
};
use itertools::Itertools as _;
use std::collections::BTreeSet;
use std::collections::btree_map::Entry;
use std::net::IpAddr;
use std::time::Duration;

const DAY: Duration = Duration::from_hours(24);

/// For how long after a change a zone is tried again. Then its hostnames are reported.
const RETRY_TIME: Duration = UnlistedState::WAIT;

/// After how long without a check a job no longer counts as having the setting.
const JOB_LIFETIME: Duration = Duration::from_hours(9 * 24);

/// How long after the first check another one still counts as part of the same start. The daemon
/// can check IPv4 and IPv6 separately, and a slow provider reports its part later.
const START_TIME: Duration = Duration::from_mins(1);

/// The time after which the first address counts as the home's, although it has replaced another.
const FIRST_HOLD: Duration = Duration::from_hours(24);

/// Notes whether the job with these hostnames has the setting. Several jobs can share the state,
/// and one without the setting must not turn it off for the others.
pub(super) fn note_setting<'a>(
    following: &mut FollowState,
    is_on: bool,
    hostnames: impl Iterator<Item = &'a DomainName>,
    now: Timestamp,
) {
    if !is_on && !following.is_on() {
        return;
    }

    let mut hostnames = hostnames.peekable();
    let first = hostnames.peek().copied();
    let known = hostnames.filter(|name| following.jobs.contains_key(*name)).collect_vec();
    if !is_on {
        following.jobs.retain(|name, _| !known.contains(&name));
    } else if let Some(name) = known.first().copied().or(first) {
        // A check without news must not write the state, so the time changes once a day.
        following
            .jobs
            .insert(name.clone(), now.minus(Duration::from_secs(now.as_secs() % DAY.as_secs())));
        following.was_on = true;
    }
    following.jobs.retain(|_, day| day.distance(now) < JOB_LIFETIME);

    // The current stays keep their lists, in case the user turns the setting on again in a detour.
    if !following.is_on() {
        following.families.clear();
        following.stays.retain(|_, stay| !stay.has_ended);
    }
}

/// Notes that this machine has an address. That ends the other stays of its family, and begins a
/// new one unless the address has one.
pub(super) fn begin(unlisted: &mut UnlistedState, address: IpAddr, now: Timestamp) {
    let following = unlisted.following_mut();
    let is_on = following.is_on();
    let is_other = |other: &IpAddr| *other != address && is_same_family(*other, address);

    // Within one IPv6 network, the new address may be that of another machine (rule 7).
    let mut others = following.stays.keys().filter(|other| is_other(other));
    let may_be_other_machine = others.any(|other| is_same_network(*other, address));
    if may_be_other_machine || !is_on {
        following.stays.retain(|other, _| !is_other(other));
    }
    for (_, stay) in following.stays.iter_mut().filter(|(other, _)| is_other(other)) {
        stay.has_ended = true;
    }
    if !is_on {
        return;
    }

    let is_first = following.families.insert(Family::of(address));
    if let Entry::Vacant(entry) = following.stays.entry(address) {
        entry.insert(AddressStay { since: now, is_first, ..AddressStay::default() });
        unlisted.apply_lists(address);
    }
}

/// Makes the first address need lists after all, if it has overwritten other addresses in the
/// configured records when its stay began (rule 5). One of them may have been the home's, which a
/// detour through a VPS has replaced. `replaced` are those whose network the machine has left.
pub(super) fn note_overwritten(
    following: &mut FollowState,
    address: IpAddr,
    arrival: Timestamp,
    replaced: &BTreeSet<IpAddr>,
) {
    let Some(stay) = following.stays.get_mut(&address) else { return };
    let is_first = stay.is_first || stay.replaced_at_start.is_some();

    if is_first && arrival <= stay.since.plus(START_TIME) {
        stay.is_first = false;
        stay.replaced_at_start.get_or_insert_default().extend(replaced);
    }
}

/// Lets the hostnames of such an address follow once it has lasted for a day. A detour is rarely
/// that long, so the replaced address was probably just outdated.
pub(super) fn end_first_hold(unlisted: &mut UnlistedState, address: IpAddr, now: Timestamp) {
    if let Some(stay) = unlisted.following_mut().stays.get_mut(&address)
        && now.since(stay.since) >= FIRST_HOLD
        && let Some(replaced) = stay.replaced_at_start.take()
    {
        unlisted.ignore_lists(address, replaced);
    }
}

/// Lets the lists of such an address apply for good if the machine is back at an address that it
/// has replaced. It was a detour then.
pub(super) fn note_returns(unlisted: &mut UnlistedState, detected: &BTreeSet<IpAddr>) {
    let is_back =
        |replaced: &BTreeSet<IpAddr>| replaced.iter().any(|old| has_network(detected, *old));

    for stay in unlisted.following_mut().stays.values_mut() {
        stay.replaced_at_start.take_if(|replaced| is_back(replaced));
    }
    for address in unlisted.following().stays.keys().copied().collect_vec() {
        if unlisted.ignores_lists_until(address).is_some_and(is_back) {
            unlisted.apply_lists(address);
        }
    }
}

/// Notes the further zones that a job has found for a new address.
pub(crate) fn note_search(
    following: &mut FollowState,
    job: &ZoneQuery,
    target: IpAddr,
    zones: BTreeSet<DomainName>,
) {
    if let Some(stay) = following.stays.get_mut(&target) {
        stay.searches.insert(job.clone(), FoundZones { zones });
    }
}

/// Saves which hostnames of a zone already have a new address (rule 4). A later listing would also
/// show those that have followed, so only the first one counts.
pub(super) fn save_list<'a>(
    following: &mut FollowState,
    zone: &ZoneQuery,
    address: IpAddr,
    hostnames: impl Iterator<Item = &'a DomainName>,
    waiting: impl FnOnce() -> WaitingHostnames,
) {
    let Some(stay) = following.stays.get_mut(&address) else { return };
    let is_first_hold = stay.replaced_at_start.is_some();
    stay.zones.entry(zone.clone()).or_insert_with(|| ZoneProgress {
        earlier_hostnames: hostnames.cloned().collect(),
        is_closed: false,
        waiting: if is_first_hold { waiting() } else { WaitingHostnames::default() },
    });
}

/// Notes that a zone has followed from these addresses, or that trying again would not help.
pub(crate) fn note_finished(following: &mut FollowState, zone: &ZoneQuery, sources: &[IpAddr]) {
    for address in sources {
        // The machine may have the address again by now.
        if let Some(stay) = following.stays.get_mut(address).filter(|stay| stay.has_ended) {
            close(stay, zone);
        }
    }
}

/// Notes that the provider refuses to list a zone. Nothing follows there until the next address.
pub(crate) fn note_refused(following: &mut FollowState, zone: &ZoneQuery, target: IpAddr) {
    for (address, stay) in &mut following.stays {
        if is_same_family(*address, target) {
            close(stay, zone);
        }
    }
}

fn close(stay: &mut AddressStay, zone: &ZoneQuery) {
    stay.zones.insert(zone.clone(), ZoneProgress { is_closed: true, ..ZoneProgress::default() });
}

/// Keeps the stays that continue, and those that hostnames may still follow from (rule 6).
pub(super) fn forget_expired(unlisted: &mut UnlistedState, now: Timestamp) {
    let current = unlisted.current_addresses();
    let mut stays = std::mem::take(&mut unlisted.following_mut().stays);

    stays.retain(|address, stay| {
        let continues = current.contains(address) && !stay.has_ended;
        continues || is_just_replaced(unlisted, *address, now)
    });
    unlisted.following_mut().stays = stays;
}

/// The stay of an address, if it is so new that zones are still listed because of it.
pub(crate) fn new_stay(
    unlisted: &UnlistedState,
    target: IpAddr,
    now: Timestamp,
) -> Option<&AddressStay> {
    let stay = unlisted.following().stays.get(&target)?;
    let is_new = !stay.is_first && stay.since.distance(now) < RETRY_TIME;
    (is_new && !stay.has_ended && unlisted.is_only_current(target)).then_some(stay)
}

/// The addresses from which hostnames may follow to this one.
pub(crate) fn sources(
    unlisted: &UnlistedState,
    target: IpAddr,
    now: Timestamp,
) -> impl Iterator<Item = IpAddr> {
    let ended = unlisted.following().stays.iter().filter(|(_, stay)| stay.has_ended);
    let ended = ended.map(|(address, _)| *address);
    ended
        .filter(move |from| is_same_family(*from, target) && is_just_replaced(unlisted, *from, now))
}

fn is_just_replaced(unlisted: &UnlistedState, address: IpAddr, now: Timestamp) -> bool {
    unlisted.replaced_at(address).is_some_and(|at| at.distance(now) < RETRY_TIME)
}

/// Whether both addresses belong to one connection: the same IPv4 address, or the same /64.
fn is_same_network(one: IpAddr, other: IpAddr) -> bool {
    Prefix::of_connection(one).contains(other)
}

/// Whether the machine is in the network of an address.
pub(super) fn has_network(detected: &BTreeSet<IpAddr>, address: IpAddr) -> bool {
    detected.iter().any(|own| is_same_network(*own, address))
}
