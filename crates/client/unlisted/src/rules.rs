//! Decides which hostnames follow the address, without any input or output.
//!
//! A hostname that has this machine's old address X gets the new address Y. Each of these rules
//! prevents harm, and if one of them is in doubt, the hostname stays:
//!
//! | | rule | without it |
//! |---|---|---|
//! | 1 | A configured record has Y, the only current address of its family. Neither X nor Y is from a `static:` source, and only one Internet connection is seen. | One `update --source static:…` would move every site. |
//! | 2 | Each zone is decided alone. | One hanging zone would block all others. |
//! | 3 | The hostname's only record of that type has X, the user has not decided about the hostname, and no mark names another owner. | Paused hostnames and those of other instances would move. |
//! | 4 | The hostnames that already have Y are saved before the first write, and do not follow from Y. A zone without that list does not follow. | After one detour through the user's VPS, its sites would move to the home. |
//! | 5 | The first address after the setting is turned on needs no list, unless it has just replaced a record's value. | A first start through the VPS would take its sites. |
//! | 6 | A zone follows from X only once, and only for 65 minutes. | A second home that receives X would be overwritten. |
//! | 7 | IPv6 only follows if the /64 changes. | A replica that takes over would get the other one's hostname. |
//! | 8 | Only X is replaced, and nothing is created ([`Replacement::template`]). | A repeated write would restore a deleted record, or take back a moved one. |

#[cfg(test)]
mod random_weeks;
#[cfg(test)]
mod tests;

use dynflare_core::address::{Family, Prefix};
use dynflare_core::desired::{OwnerMark, Ownership, RecordTemplate, TakeoverPolicy};
use dynflare_core::known_zones::ZoneQuery;
use dynflare_core::name::DomainName;
use dynflare_core::record::{Record, RrSetKey};
use dynflare_core::saved_state::{
    AddressStay, FollowState, FoundZones, HostnameWatch, ZoneProgress,
};
use dynflare_report::unlisted_names::comment_of;
use dynflare_round_setup::zone_listing::ZoneListing;
use itertools::Itertools as _;
use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;

const DAY: u64 = 24 * 60 * 60;

/// For how many seconds after a change a zone is tried again. Then its hostnames are reported.
const RETRY_TIME: u64 = HostnameWatch::WAIT;

/// After how many seconds without a check a job no longer counts as having the setting.
const JOB_LIFETIME: u64 = 9 * DAY;

/// How many seconds after the first check another one still counts as part of the same start. The
/// daemon can check IPv4 and IPv6 separately.
const START_TIME: u64 = 60;

/// What a check has shown about this machine's addresses.
#[derive(Debug, Default)]
pub(crate) struct AddressFacts {
    /// Those that the machine has.
    pub(crate) detected: BTreeSet<IpAddr>,
    /// Those of them that a configured record has.
    pub(crate) published: BTreeSet<IpAddr>,
    /// Those that a job with other sources has published.
    pub(crate) of_other_jobs: BTreeSet<IpAddr>,
    /// When each address has replaced the value of a record, if that has just happened.
    pub(crate) replacing: BTreeMap<IpAddr, u64>,
    /// The families for which a router balances two Internet connections.
    pub(crate) with_two_lines: BTreeSet<Family>,
    /// The families whose address is static, or may be one of several.
    pub(crate) doubtful: BTreeSet<Family>,
}

/// A record that follows.
#[derive(Debug)]
pub(crate) struct Replacement {
    pub(crate) key: RrSetKey,
    pub(crate) from: IpAddr,
    pub(crate) to: IpAddr,
    /// The owner with which a round accepts the record's comment as it is.
    owner: OwnerMark,
}

/// What the configuration says about the hostnames of a zone.
pub(crate) struct ConfigFacts<'a> {
    /// Whether the user has decided about a hostname, so that it does not follow.
    pub(crate) is_claimed: &'a dyn Fn(&DomainName) -> bool,
    /// Whether the user has listed a record, so that it gets this machine's address.
    pub(crate) is_listed: &'a dyn Fn(&RrSetKey) -> bool,
    pub(crate) owner: &'a OwnerMark,
}

/// What happens in one zone.
#[derive(Debug, Default)]
pub(crate) struct ZonePlan {
    pub(crate) replacements: Vec<Replacement>,
    /// The addresses that the hostnames follow from.
    pub(crate) sources: Vec<IpAddr>,
}

impl Replacement {
    /// The record for a round whose state only knows [`Self::from`], and that
    /// [only replaces](dynflare_engine::state::StateHandle::for_replacing) known values.
    pub(crate) fn template(&self) -> RecordTemplate {
        RecordTemplate::new(self.key.clone(), self.owner.clone(), Vec::new())
            .expect("invariant: an address record needs no content")
            .with_takeover(TakeoverPolicy::Forbidden)
    }
}

/// Notes whether the job with these hostnames has the setting. Several jobs can share the state,
/// and one without the setting must not turn it off for the others.
pub(crate) fn note_setting<'a>(
    following: &mut FollowState,
    is_on: bool,
    hostnames: impl Iterator<Item = &'a DomainName>,
    now: u64,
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
        following.jobs.insert(name.clone(), now - now % DAY);
        following.was_on = true;
    }
    following.jobs.retain(|_, day| day.abs_diff(now) < JOB_LIFETIME);

    if !following.is_on() {
        following.families.clear();
        following.stays.retain(|_, stay| !stay.has_ended);
    }
}

/// Notes the addresses of a check. Returns those that hostnames may follow to.
pub(crate) fn note_addresses(
    watch: &mut HostnameWatch,
    facts: &AddressFacts,
    now: u64,
) -> Vec<IpAddr> {
    // This must also happen first, because an address that returns is no longer a replaced one.
    forget_expired_stays(watch, now);
    note_own_addresses(watch, facts, now);
    forget_expired_stays(watch, now);

    let mut targets = facts.published.iter().copied().collect_vec();
    targets.retain(|address| {
        !facts.doubtful.contains(&Family::of(*address)) && is_only_current(watch, *address)
    });

    let following = watch.following_mut();
    for address in &targets {
        note_stay(following, *address, facts.replacing.get(address).copied(), now);
    }
    targets
}

fn note_own_addresses(watch: &mut HostnameWatch, facts: &AddressFacts, now: u64) {
    let AddressFacts { detected, published, of_other_jobs, with_two_lines, .. } = facts;

    let mut replaced = watch.current_addresses();
    replaced.retain(|address| {
        let has_successor = published.iter().any(|new| is_same_family(*new, *address));
        has_successor && !detected.contains(address) && !of_other_jobs.contains(address)
    });

    for address in detected {
        watch.note_detected(*address);
    }
    for address in published {
        watch.note_published(*address);
    }
    for address in replaced {
        watch.note_replaced(address, now);
    }

    // Behind a router that balances two lines, the replaced address may be that of the other line.
    for family in with_two_lines {
        watch.forget_waiting_addresses(*family);
    }
    watch.prune(now);
}

/// Keeps the stays that continue, and those that hostnames may still follow from (rule 6).
fn forget_expired_stays(watch: &mut HostnameWatch, now: u64) {
    let current = watch.current_addresses();
    let mut stays = std::mem::take(&mut watch.following_mut().stays);

    stays.retain(|address, stay| {
        let continues = current.contains(address) && !stay.has_ended;
        continues || is_just_replaced(watch, *address, now)
    });
    watch.following_mut().stays = stays;
}

/// Notes that this machine has an address, which ends the other stays of its family.
fn note_stay(following: &mut FollowState, address: IpAddr, replacing: Option<u64>, now: u64) {
    let is_on = following.is_on();
    let is_other = |other: &IpAddr| *other != address && is_same_family(*other, address);

    let mut others = following.stays.keys().filter(|other| is_other(other));
    let may_be_other_machine = others.any(|other| is_same_ipv6_network(*other, address));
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
    let new = AddressStay { since: now, is_first, ..AddressStay::default() };
    let stay = following.stays.entry(address).or_insert(new);

    // A slow provider reports its part of the first check later.
    if replacing.is_some_and(|at| at <= stay.since.saturating_add(START_TIME)) {
        stay.is_first = false;
    }
}

/// The stay of an address that hostnames may follow to now.
fn open_stay(watch: &HostnameWatch, target: IpAddr, now: u64) -> Option<&AddressStay> {
    let stay = watch.following().stays.get(&target)?;
    let is_new = !stay.is_first && stay.since.abs_diff(now) < RETRY_TIME;
    (is_new && !stay.has_ended && is_only_current(watch, target)).then_some(stay)
}

/// The addresses from which hostnames may follow to this one, with their stays.
fn sources(
    watch: &HostnameWatch,
    target: IpAddr,
    now: u64,
) -> impl Iterator<Item = (IpAddr, &AddressStay)> {
    let stays = watch.following().stays.iter().map(|(address, stay)| (*address, stay));
    stays.filter(move |(address, stay)| {
        stay.has_ended && is_same_family(*address, target) && is_just_replaced(watch, *address, now)
    })
}

/// Whether any zone may be due for this address.
pub(crate) fn is_new(watch: &HostnameWatch, target: IpAddr, now: u64) -> bool {
    open_stay(watch, target, now).is_some()
}

/// Whether hostnames may get this address now. Otherwise, a listing is only saved.
pub(crate) fn has_sources(watch: &HostnameWatch, target: IpAddr, now: u64) -> bool {
    sources(watch, target, now).next().is_some()
}

/// Whether a zone must be listed because of a new address.
pub(crate) fn is_due(watch: &HostnameWatch, zone: &ZoneQuery, target: IpAddr, now: u64) -> bool {
    let Some(stay) = open_stay(watch, target, now) else { return false };
    match stay.zones.get(zone) {
        Some(progress) if progress.is_closed => false,
        Some(_) => sources(watch, target, now).any(|(_, source)| source.is_open(zone)),
        None => true,
    }
}

/// Whether a job must search for further zones because of a new address.
pub(crate) fn is_search_due(
    watch: &HostnameWatch,
    job: &ZoneQuery,
    target: IpAddr,
    now: u64,
) -> bool {
    let Some(stay) = open_stay(watch, target, now) else { return false };
    let is_due = |zone| is_due(watch, &ZoneQuery::new(&job.account, zone), target, now);
    stay.searches.get(job).is_none_or(|found| found.zones.iter().any(is_due))
}

/// Notes the result of that search.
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

/// Decides which records of a listing get one of these addresses. This changes the state, which
/// must be saved before the first write (rule 4).
pub(crate) fn plan_zone(
    watch: &mut HostnameWatch,
    listing: &ZoneListing,
    targets: &[IpAddr],
    config: &ConfigFacts<'_>,
    now: u64,
) -> ZonePlan {
    let ConfigFacts { is_claimed, is_listed, owner } = *config;
    let zone = ZoneQuery::new(&listing.account, &listing.zone);
    let mut plan = ZonePlan::default();

    for &to in targets {
        // The address may have changed again during the listing.
        if !is_due(watch, &zone, to, now) {
            continue;
        }
        note_earlier_hostnames(watch.following_mut(), &zone, listing, to, is_listed);

        for (from, stay) in sources(watch, to, now) {
            plan.sources.push(from);
            for (name, records) in &listing.names {
                if let Some(record) = movable_record(records, from, owner)
                    && stay.lets_follow(&zone, name)
                    && !is_claimed(name)
                {
                    let owner = owner_for(record, owner);
                    plan.replacements.push(Replacement {
                        key: record.key.clone(),
                        from,
                        to,
                        owner,
                    });
                }
            }
        }
    }
    plan
}

/// Saves which hostnames already have a new address. A later listing would also show those that
/// have followed, so only the first one counts. The listed records have just got the address from
/// this machine, and must follow if the user takes them out of the configuration.
fn note_earlier_hostnames(
    following: &mut FollowState,
    zone: &ZoneQuery,
    listing: &ZoneListing,
    address: IpAddr,
    is_listed: &dyn Fn(&RrSetKey) -> bool,
) {
    let Some(stay) = following.stays.get_mut(&address) else { return };
    stay.zones.entry(zone.clone()).or_insert_with(|| {
        let mut earlier_hostnames = BTreeSet::new();
        for (name, records) in &listing.names {
            if records.iter().any(|one| has_address(one, address) && !is_listed(&one.key)) {
                earlier_hostnames.insert(name.clone());
            }
        }
        ZoneProgress { earlier_hostnames, is_closed: false }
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

/// The record with this address among those of one hostname, if it may be changed (rule 3).
pub(crate) fn movable_record<'r>(
    records: &'r [Record],
    address: IpAddr,
    owner: &OwnerMark,
) -> Option<&'r Record> {
    let of_type = records.iter().filter(|record| record.key.rtype == Family::of(address).into());
    let record = of_type.exactly_one().ok().filter(|record| has_address(record, address))?;

    let has_other_owner = records.iter().any(|one| owner.is_other_owner_named(comment_of(one)));
    (!has_other_owner).then_some(record)
}

/// A round with a named owner would write its mark into the comment, or refuse the plain mark.
fn owner_for(record: &Record, own: &OwnerMark) -> OwnerMark {
    match own.ownership_of(comment_of(record)) {
        Ownership::Ours => own.clone(),
        Ownership::Others | Ownership::None => OwnerMark::unnamed(),
    }
}

fn has_address(record: &Record, address: IpAddr) -> bool {
    record.key.rtype.is_address() && record.content.parse() == Ok(address)
}

fn is_just_replaced(watch: &HostnameWatch, address: IpAddr, now: u64) -> bool {
    watch.replaced_at(address).is_some_and(|at| at.abs_diff(now) < RETRY_TIME)
}

fn is_only_current(watch: &HostnameWatch, address: IpAddr) -> bool {
    let current = watch.current_addresses().into_iter();
    current.filter(|other| is_same_family(*other, address)).eq([address])
}

fn is_same_family(one: IpAddr, other: IpAddr) -> bool {
    Family::of(one) == Family::of(other)
}

/// Whether both addresses may belong to different machines of one home (rule 7).
fn is_same_ipv6_network(one: IpAddr, other: IpAddr) -> bool {
    one.is_ipv6() && Prefix::covering(one, 64).is_ok_and(|network| network.contains(other))
}
