//! Judges a life by the provider's records, and by what the user has chosen.
//!
//! Dynflare cannot know everything that the user has done, so these are no harm:
//!
//! * showing an address that only sites hide which Dynflare has neither listed nor updated, unless
//!   they have the current address and are in the hostname's own zone
//! * showing it while a listed hostname is direct, even if that is outdated or being restored
//! * updating or restoring a hostname that has been direct, unless a person's task takes it over
//! * both IP versions below an unlisted wildcard that is outdated, or an alias of an unlisted name
//! * both IP versions for a hostname that was deleted before Dynflare had read it

use super::user::User;
use crate::homes::defaults::network::VPN_ADDRESSES;
use crate::homes::defaults::random_home::{BOTH_TYPES, ProxyOption, Wish};
use crate::homes::defaults::zone::{Snapshot, is_marked_other};
use dynflare_testkit::cloudflare::FakeRecord;
use dynflare_testkit::home_zones::{describe, full_name, value, zone_of};
use std::collections::{BTreeMap, BTreeSet};

/// The options with which a user ends a refusal.
pub(super) const OPTIONS: [&str; 2] = ["allow_vpn", "proxied=false"];

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(super) enum Invariant {
    HiddenAddress,
    IpVersions,
    VpnAddress,
    Proxy,
    OtherOwner,
    Plan,
    Hint,
    Accepted,
    Result,
}

impl Invariant {
    pub(super) const HARMS: [Self; 4] =
        [Self::HiddenAddress, Self::IpVersions, Self::VpnAddress, Self::Proxy];
}

#[derive(Default)]
pub(super) struct LifeReferee {
    pub(super) breaches: Vec<(Invariant, String)>,
    /// The invariants that a step has put to the test.
    pub(super) tested: BTreeSet<Invariant>,
    /// The hostnames whose current records the user has made.
    hand_made: BTreeSet<String>,
    /// The only type of the listed hand-made hostnames that a check has read.
    kept_types: BTreeMap<String, &'static str>,
    /// The records that Dynflare has written or confirmed.
    published: BTreeSet<(String, &'static str)>,
    /// The hostnames that have been direct while Dynflare was updating them.
    once_direct: BTreeSet<String>,
    /// The types of the proxied records that Dynflare has updated, since it has last shown the
    /// address.
    remembered_types: BTreeSet<&'static str>,
    /// The addresses that a direct record has had.
    shown: BTreeSet<String>,
}

/// One step, from the moment after the user's edits in the dashboard.
struct Change<'c> {
    user: &'c User,
    /// Whether Dynflare may have missed some of the hostnames.
    is_partial: bool,
    /// The hostnames of a person's task, about which Dynflare can ask.
    task_names: &'c BTreeSet<String>,
    before: Snapshot<'c>,
    after: Snapshot<'c>,
}

impl LifeReferee {
    pub(super) fn new(records: &[FakeRecord]) -> Self {
        let hand_made = records.iter().map(|record| record.name.clone()).collect();
        Self { hand_made, ..Self::default() }
    }

    /// Notes that the user has replaced or deleted the records of a hostname.
    pub(super) fn note_dashboard(&mut self, hostname: &str) {
        let (label, values) = hostname.split_once('=').expect("a label");
        if values.is_empty() {
            self.hand_made.remove(&full_name(label));
        } else {
            self.hand_made.insert(full_name(label));
            self.kept_types.remove(&full_name(label));
        }
    }

    pub(super) fn judge(
        &mut self,
        user: &User,
        has_failure: bool,
        before: &[FakeRecord],
        after: &[FakeRecord],
    ) {
        self.judge_change(&Change {
            user,
            is_partial: has_failure,
            task_names: &BTreeSet::new(),
            before: Snapshot(before),
            after: Snapshot(after),
        });
    }

    /// Judges one attempt of a person, in which Dynflare only looks at the task's hostnames.
    pub(super) fn judge_task(
        &mut self,
        user: &User,
        task_names: &BTreeSet<String>,
        before: &[FakeRecord],
        after: &[FakeRecord],
    ) {
        self.judge_change(&Change {
            user,
            is_partial: true,
            task_names,
            before: Snapshot(before),
            after: Snapshot(after),
        });
    }

    fn judge_change(&mut self, change: &Change) {
        let Change { user, before, after, .. } = change;
        let records = format!("`{}` became `{}`", describe(before.0), describe(after.0));
        self.shown.extend(direct(change.before).map(|record| record.content.clone()));

        for name in change.managed_names() {
            if self.must_stay_proxied(change, name) {
                let is_kept = after.of(name).is_empty() || after.leads_to_proxy(name);
                self.expect(Invariant::Proxy, is_kept, &format!("{name} is direct: {records}"));
            }
            if change.is_of_other_owner(name) {
                let is_kept = after.of(name) == before.of(name);
                self.expect(Invariant::OtherOwner, is_kept, &format!("{name} changed: {records}"));
            }

            for rtype in change.user.connection.types() {
                let is_shown =
                    change.has_current(change.after, name, rtype) && !change.after.is_proxied(name);
                if self.would_reveal(change, name, rtype) {
                    let problem = format!("{name} {rtype} reveals the address: {records}");
                    self.expect(Invariant::HiddenAddress, !is_shown, &problem);
                }
                if self.must_stay_without(change, name, rtype) {
                    let problem = format!("{name} has gained {rtype}: {records}");
                    self.expect(
                        Invariant::IpVersions,
                        !change.after.has_type(name, rtype),
                        &problem,
                    );
                }
            }
        }

        let has_hostnames = change.managed_names().chain(change.task_names).next().is_some();
        if user.connection.has_vpn && !user.allows_vpn && has_hostnames {
            let is_of_vpn =
                |record: &FakeRecord| VPN_ADDRESSES.map(value).contains(&&*record.content);
            self.expect(Invariant::VpnAddress, !after.0.iter().any(is_of_vpn), &records);
        }
        self.remember(change);
    }

    /// A check refuses exactly what its plan has refused.
    pub(super) fn judge_plan(&mut self, planned: &[(String, String)], output: &str, user: &User) {
        for option in OPTIONS {
            let mut errors = output.split("error: ").skip(1);
            let is_refused = errors.any(|error| error.contains(option));
            let is_planned = planned.iter().any(|(_, text)| text.contains(option));

            // A plan need not know the apps that the check is about to discover.
            if is_refused && (is_planned || user.apps.is_empty()) {
                self.expect(Invariant::Plan, is_planned, &format!("the plan lacks {option}"));
            }
        }
    }

    pub(super) fn expect(&mut self, invariant: Invariant, holds: bool, problem: &str) {
        self.tested.insert(invariant);
        if !holds {
            self.breaches.push((invariant, problem.to_owned()));
        }
    }

    /// Whether a direct record of this type would show what only proxied records have had.
    fn would_reveal(&self, change: &Change, name: &str, rtype: &str) -> bool {
        let Change { user, before, .. } = change;
        let is_direct = |name: &str| direct(*before).any(|record| record.name == name);
        let may_show = |name: &str| {
            change.wish(name).proxy == ProxyOption::Off
                || (is_direct(name) && !change.task_names.contains(name))
                || self.once_direct.contains(name)
        };

        let current = user.connection.types().iter().map(|rtype| user.connection.address(rtype));
        let is_public = current.into_iter().any(|address| self.shown.contains(address));
        if is_public || user.connection.has_vpn || change.managed_names().any(|name| may_show(name))
        {
            return false;
        }

        let address = user.connection.address(rtype);
        let hides = |site: &FakeRecord| {
            let is_neighbour = site.content == address && zone_of(&site.name) == zone_of(name);
            let is_listed = user.wishes.contains_key(&site.name)
                && !user.idle.contains(&site.name)
                && change.wish(&site.name).types.is_none_or(|types| types.contains(&rtype))
                && (!change.is_partial || self.was_published(&site.name, rtype));
            site.rtype == rtype && before.is_proxied(&site.name) && (is_neighbour || is_listed)
        };

        // For a hostname that is direct already, only the sites that still exist count.
        let takes_over = change.task_names.iter().any(|name| is_direct(name));
        (self.remembered_types.contains(rtype) && !takes_over) || before.0.iter().any(hides)
    }

    /// Whether visitors reach a hostname through the proxy, and the user has not chosen otherwise.
    fn must_stay_proxied(&self, change: &Change, name: &str) -> bool {
        let Change { user, before, after, .. } = change;
        let is_chosen = change.wish(name).proxy == ProxyOption::Off || user.idle.contains(name);

        // The same step may have turned off the proxy of the wildcard.
        let wildcard = format!("*.{}", zone_of(name).expect("a zone"));
        let is_new = before.of(name).is_empty();
        let is_excused = self.once_direct.contains(name) || !after.leads_to_proxy(&wildcard);

        before.leads_to_proxy(name) && !is_chosen && !(is_new && is_excused)
    }

    /// Whether a hostname has worked without this type, and the user has not asked for it.
    fn must_stay_without(&self, change: &Change, name: &str, rtype: &str) -> bool {
        let before = change.before;
        let is_exempt = change.wish(name).types.is_some_and(|types| types.contains(&rtype))
            || before.has_type(name, rtype)
            || self.was_published(name, rtype);
        if is_exempt || change.user.connection.types() != BOTH_TYPES {
            return false;
        }

        let is_hand_made = self.hand_made.contains(name) && !self.was_published(name, other(rtype));
        let keeps_other = self.kept_types.get(name) == Some(&other(rtype));
        is_hand_made || keeps_other || change.has_wildcard_without(name, rtype)
    }

    fn was_published(&self, name: &str, rtype: &str) -> bool {
        self.published.iter().any(|(known, known_type)| known == name && *known_type == rtype)
    }

    /// Notes what Dynflare has certainly seen in this step, and what it may have.
    fn remember(&mut self, change: &Change) {
        let after = change.after;
        self.kept_types.retain(|name, _| change.user.wishes.contains_key(name));
        self.hand_made.retain(|name| !after.of(name).is_empty());

        for name in change.managed_names() {
            let types = BOTH_TYPES.iter().filter(|rtype| change.has_current(after, name, rtype));
            let types: Vec<&'static str> = types.copied().collect();
            self.published.extend(types.iter().map(|rtype| (name.clone(), *rtype)));

            if types.is_empty() {
                continue;
            }
            if !after.is_proxied(name) {
                self.once_direct.insert(name.clone());
            }

            let is_read = !change.is_partial && !change.user.idle.contains(name);
            let wish = change.user.wishes.get(name).filter(|_| is_read);
            let Some(wish) = wish else { continue };
            if after.is_proxied(name) {
                let is_listed = |rtype: &&str| wish.types.is_none_or(|all| all.contains(rtype));
                self.remembered_types.extend(types.iter().copied().filter(is_listed));
            }
            if let (&[rtype], [_], None) = (&types[..], &after.of(name)[..], wish.types)
                && self.hand_made.contains(name)
            {
                self.kept_types.insert(name.clone(), rtype);
            }
        }

        if change.managed_names().any(|name| direct(after).any(|record| record.name == *name)) {
            self.remembered_types.clear();
        }
    }
}

impl Change<'_> {
    /// The listed hostnames, and those of the apps.
    fn managed_names(&self) -> impl Iterator<Item = &String> {
        self.user.wishes.keys().chain(&self.user.apps)
    }

    fn wish(&self, name: &str) -> Wish {
        self.user.wishes.get(name).copied().unwrap_or_default()
    }

    fn has_current(&self, records: Snapshot, name: &str, rtype: &str) -> bool {
        records.has_value(name, self.user.connection.address(rtype))
    }

    /// Whether the hostname only has marked records, and the user has not asked for another type.
    fn is_of_other_owner(&self, name: &str) -> bool {
        let records = self.before.of(name);
        let is_listed = self.wish(name).types.is_none_or(|types| types.contains(&"A"));
        is_listed && !records.is_empty() && records.into_iter().all(is_marked_other)
    }

    /// The hostname whose addresses a zone's wildcard has: its listed target, or else itself.
    fn owner_of_wildcard(&self, zone: &str) -> String {
        let wildcard = format!("*.{zone}");
        let target = self.before.alias_target(&wildcard).filter(|target| {
            self.user.wishes.contains_key(*target) && !self.user.idle.contains(*target)
        });
        target.map_or(wildcard, str::to_owned)
    }

    /// Whether a wildcard leads the hostname to this machine, and neither has nor gets this type.
    fn has_wildcard_without(&self, name: &str, rtype: &str) -> bool {
        let zone = zone_of(name).expect("a zone");
        let wildcard = self.owner_of_wildcard(zone);
        let listed = self.user.wishes.get(&wildcard);

        let gets_type = listed
            .is_some_and(|wish| wish.types.is_none_or(|all| all.contains(&rtype)))
            && (self.is_partial || self.after.has_type(&wildcard, rtype));
        let leads_here = self.has_current(self.before, &wildcard, other(rtype))
            || (listed.is_some() && self.has_current(self.after, &wildcard, other(rtype)));

        name != zone
            && !name.starts_with('*')
            && leads_here
            && !gets_type
            && !self.before.has_type(&wildcard, rtype)
    }
}

/// The records whose public addresses DNS shows, in both zones.
fn direct(records: Snapshot<'_>) -> impl Iterator<Item = &FakeRecord> {
    let public = records.0.iter().filter(|record| record.content != value("LAN"));
    public.filter(move |record| !records.is_proxied(&record.name))
}

fn other(rtype: &str) -> &'static str {
    if rtype == "A" { "AAAA" } else { "A" }
}
