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
//! | 5 | The first address after the setting is turned on needs no list, unless it has just replaced an address that may be the home's. That list applies for a day, and if the replaced address returns. | A first start through the VPS would take its sites. |
//! | 6 | A zone follows from X only once, and only for 65 minutes. | A second home that receives X would be overwritten. |
//! | 7 | IPv6 only follows if the /64 changes. | A replica that takes over would get the other one's hostname. |
//! | 8 | Only X is replaced, and nothing is created ([`Replacement::template`]). | A repeated write would restore a deleted record, or take back a moved one. |
//!
//! A check calls [`note_check`], and then [`plan_zone`] for each zone that [is due](is_due). Rules
//! 4 to 7 need a memory, which [`stays`] keeps and explains with an example. [`FollowRule`] applies
//! rule 3 and that memory to one hostname, also for the reports that have no listing.

#[cfg(test)]
mod random_weeks;
pub(crate) mod stays;
#[cfg(test)]
mod tests;

use dynflare_config::following::{FollowRule, is_public};
use dynflare_config::{RecordSettings, Settings};
use dynflare_core::Timestamp;
use dynflare_core::address::{Family, is_placeholder};
use dynflare_core::desired::{OwnerMark, Ownership, RecordTemplate, TakeoverPolicy};
use dynflare_core::name::DomainName;
use dynflare_core::record::zone::ZoneQuery;
use dynflare_core::record::{Record, RrSetKey};
use dynflare_core::saved_state::{
    AddressDoubt, RecordListKind, SavedState, UnlistedState, WaitingHostnames,
};
use dynflare_engine::zone_listing::ZoneListing;
use dynflare_report::hostname_search::{comment_of, record_list};
use itertools::Itertools as _;
use std::collections::{BTreeMap, BTreeSet};
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr};

/// The addresses that each hostname would follow from.
pub type FollowingHostnames = BTreeMap<DomainName, BTreeSet<IpAddr>>;

/// What the next change of address does to the unlisted hostnames.
#[derive(Default)]
pub(crate) struct HostnameForecast {
    /// Those that follow.
    pub(crate) following: FollowingHostnames,
    /// Those that only follow once the first address has lasted for a day.
    pub(crate) waiting: BTreeSet<DomainName>,
}

/// What a check has shown about this machine's addresses.
#[derive(Debug, Default)]
pub(crate) struct AddressFacts {
    /// Those that the machine has.
    pub(crate) detected: BTreeSet<IpAddr>,
    /// Those of them that a configured record has, or only lacks because its type is left out.
    pub(crate) published: BTreeSet<IpAddr>,
    /// Those that a job with other sources has published.
    pub(crate) of_other_jobs: BTreeSet<IpAddr>,
    /// When a configured record has first got each address, if that was within the last 65 minutes.
    pub(crate) arrivals: BTreeMap<IpAddr, Timestamp>,
    /// What these records had before, in both families: a detour can replace the A record and
    /// create the AAAA record, and the sites of the VPS have both addresses.
    pub(crate) overwritten: BTreeSet<IpAddr>,
    /// The families for which a router balances two Internet connections.
    pub(crate) with_two_lines: BTreeSet<Family>,
    /// The families whose address is static, or may be one of several.
    pub(crate) doubts: BTreeMap<Family, AddressDoubt>,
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

/// What the configuration says about the hostnames of all zones.
pub(crate) struct ConfigFacts<'a> {
    rule: FollowRule<'a>,
    /// The accounts and records that get this machine's address because the user has listed them.
    listed: BTreeSet<(&'a str, &'a RrSetKey)>,
    /// Where the user adds a hostname.
    list: RecordListKind,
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

impl<'a> ConfigFacts<'a> {
    pub(crate) fn new(settings: &'a Settings, state: &SavedState) -> Self {
        // The hostname of an app may lead to another machine, and is then left alone.
        let records = settings.records.iter();
        let listed = records.filter(|record| is_public(record) && record.app.is_none());
        Self {
            rule: FollowRule::new(settings, state),
            listed: listed.map(|record| (record.account.as_str(), record.key())).collect(),
            list: record_list(settings),
        }
    }
}

/// Notes the setting and the addresses of a check. Returns the addresses that hostnames may follow
/// to (rule 1).
pub(crate) fn note_check(
    unlisted: &mut UnlistedState,
    settings: &Settings,
    facts: &AddressFacts,
    now: Timestamp,
) -> Vec<IpAddr> {
    let is_on = settings.general.update_unlisted.value;
    let hostnames = settings.known_records().map(RecordSettings::name);
    stays::note_setting(unlisted.following_mut(), is_on, hostnames, now);

    // This must also happen first, because an address that returns is no longer a replaced one.
    stays::forget_expired(unlisted, now);
    note_own_addresses(unlisted, facts, now);
    stays::forget_expired(unlisted, now);

    let mut targets = facts.published.iter().copied().collect_vec();
    targets.retain(|address| {
        !facts.doubts.contains_key(&Family::of(*address)) && unlisted.is_only_current(*address)
    });

    let allowed = &settings.general.allow.value;
    let mut replaced = facts.overwritten.clone();
    replaced.retain(|old| !is_placeholder(*old, allowed));
    let may_be_detour = !replaced.is_empty();

    // The daemon may check one IP version alone, so the saved addresses count, too.
    let own = &unlisted.current_addresses() | &facts.detected;
    replaced.retain(|old| !stays::has_network(&own, *old));

    for &address in &targets {
        stays::begin(unlisted, address, now);
        if may_be_detour && let Some(&arrival) = facts.arrivals.get(&address) {
            stays::note_overwritten(unlisted.following_mut(), address, arrival, &replaced);
        }
        stays::end_first_hold(unlisted, address, now);
    }
    stays::note_returns(unlisted, &facts.detected);
    targets
}

/// Notes which addresses are this machine's own, and which of them have been replaced.
fn note_own_addresses(unlisted: &mut UnlistedState, facts: &AddressFacts, now: Timestamp) {
    let AddressFacts { detected, published, of_other_jobs, with_two_lines, doubts, .. } = facts;

    let mut replaced = unlisted.current_addresses();
    replaced.retain(|address| {
        let has_successor = published.iter().any(|new| is_same_family(*new, *address));
        has_successor && !detected.contains(address) && !of_other_jobs.contains(address)
    });

    for &address in detected {
        unlisted.note_detected(address);
    }
    for &address in published {
        unlisted.note_published(address);

        // Only the reports about the setting need this, so it changes no other user's state.
        let doubt = doubts.get(&Family::of(address)).filter(|_| unlisted.following().is_on());
        unlisted.note_doubt(address, doubt.copied());
    }
    for address in replaced {
        unlisted.note_replaced(address, now);
    }

    // Behind a router that balances two lines, the replaced address may be that of the other line.
    for family in with_two_lines {
        unlisted.forget_waiting_addresses(*family);
    }
    unlisted.prune(now);
}

/// Whether a zone must be listed because of a new address: to save its list, or because its
/// hostnames have not followed yet.
pub(crate) fn is_due(
    unlisted: &UnlistedState,
    zone: &ZoneQuery,
    target: IpAddr,
    now: Timestamp,
) -> bool {
    let Some(stay) = stays::new_stay(unlisted, target, now) else { return false };
    match stay.zones.get(zone) {
        Some(progress) if progress.is_closed => false,
        Some(_) => {
            stays::sources(unlisted, target, now).any(|from| unlisted.is_zone_open(from, zone))
        }
        None => true,
    }
}

/// Whether a job must search for further zones because of a new address.
pub(crate) fn is_search_due(
    unlisted: &UnlistedState,
    job: &ZoneQuery,
    target: IpAddr,
    now: Timestamp,
) -> bool {
    let Some(stay) = stays::new_stay(unlisted, target, now) else { return false };
    let is_due = |zone| is_due(unlisted, &ZoneQuery::new(&job.account, zone), target, now);
    stay.searches.get(job).is_none_or(|found| found.zones.iter().any(is_due))
}

/// Decides which records of a listing get one of these addresses. This changes the state, which
/// must be saved before the first write (rule 4).
pub(crate) fn plan_zone(
    unlisted: &mut UnlistedState,
    listing: &ZoneListing,
    targets: &[IpAddr],
    config: &ConfigFacts<'_>,
    now: Timestamp,
) -> ZonePlan {
    let zone = ZoneQuery::new(&listing.account, listing.zone.name());
    let mut plan = ZonePlan::default();

    for &to in targets {
        // The address may have changed again during the listing.
        if !is_due(unlisted, &zone, to, now) {
            continue;
        }
        let earlier = unlisted_with(to, listing, config);
        let waiting = || eligible_with(to, listing, config);
        stays::save_list(unlisted.following_mut(), &zone, to, earlier, waiting);

        for from in stays::sources(unlisted, to, now) {
            plan.sources.push(from);
            for records in listing.zone.hostnames().values() {
                if let Some(record) = config.rule.following_record(records, &zone, from, unlisted) {
                    let key = record.key.clone();
                    let owner = owner_for(record, config.rule.owner);
                    plan.replacements.push(Replacement { key, from, to, owner });
                }
            }
        }
    }
    plan
}

/// The hostnames that would follow if a check with these facts ran now, and the machine then got
/// addresses that it has never had. Both checks are played on a copy of the state, so the forecast
/// cannot differ from the rules.
pub(crate) fn forecast(
    state: &SavedState,
    settings: &Settings,
    facts: &AddressFacts,
    listings: &[ZoneListing],
    now: Timestamp,
) -> HostnameForecast {
    let config = ConfigFacts::new(settings, state);
    let mut unlisted = state.unlisted().clone();
    let mut found = FollowingHostnames::new();

    let mut check = |unlisted: &mut UnlistedState, facts: &AddressFacts| {
        let targets = note_check(unlisted, settings, facts, now);
        for listing in listings {
            let plan = plan_zone(unlisted, listing, &targets, &config, now);
            for Replacement { key, from, .. } in plan.replacements {
                found.entry(key.name).or_default().insert(from);
            }
        }
        targets
    };

    let unused_address = |current: IpAddr| match current {
        IpAddr::V4(_) => IpAddr::from(Ipv4Addr::UNSPECIFIED),
        IpAddr::V6(_) => IpAddr::from(Ipv6Addr::UNSPECIFIED),
    };
    let next: BTreeSet<_> = check(&mut unlisted, facts).into_iter().map(unused_address).collect();
    let waiting = waiting_names(&unlisted);

    let change =
        AddressFacts { detected: next.clone(), published: next, ..AddressFacts::default() };
    check(&mut unlisted, &change);
    HostnameForecast { following: found, waiting }
}

/// The hostnames that rule 5 holds back for a day.
pub(crate) fn waiting_names(unlisted: &UnlistedState) -> BTreeSet<DomainName> {
    unlisted.waiting_hostnames().flat_map(|(.., waiting)| &waiting.names).cloned().collect()
}

/// The hostnames for the list of rule 4. The listed records are left out: they have just got the
/// address from this machine, and must follow if the user takes them out of the configuration.
fn unlisted_with<'l>(
    address: IpAddr,
    listing: &'l ZoneListing,
    config: &ConfigFacts<'_>,
) -> impl Iterator<Item = &'l DomainName> {
    let had_address = move |record: &&Record| {
        record.key.rtype.is_address()
            && record.content.parse() == Ok(address)
            && !config.listed.contains(&(listing.account.as_str(), &record.key))
    };
    listing.zone.hostnames().values().flatten().filter(had_address).map(|record| &record.key.name)
}

/// Those of them that would follow without that list (rule 3).
fn eligible_with(
    address: IpAddr,
    listing: &ZoneListing,
    config: &ConfigFacts<'_>,
) -> WaitingHostnames {
    let hostnames = listing.zone.hostnames().values();
    let records = hostnames
        .filter_map(|records| config.rule.eligible_record(records, &listing.account, address));

    WaitingHostnames {
        names: records.map(|record| record.key.name.clone()).collect(),
        zone_id: listing.zone_id.clone(),
        list: config.list.clone(),
    }
}

/// A round with a named owner would write its mark into the comment, or refuse the plain mark.
fn owner_for(record: &Record, own: &OwnerMark) -> OwnerMark {
    match own.ownership_of(comment_of(record)) {
        Ownership::Ours => own.clone(),
        Ownership::Others | Ownership::None => OwnerMark::unnamed(),
    }
}

pub(crate) fn is_same_family(one: IpAddr, other: IpAddr) -> bool {
    Family::of(one) == Family::of(other)
}
