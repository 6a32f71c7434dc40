//! What must not happen to a home, and the exceptions.

use super::{Findings, Promise, StepReferee};
use crate::homes::defaults::network::VPN_ADDRESSES;
use crate::homes::defaults::random_home::{BOTH_TYPES, ProxyOption, Wish};
use crate::homes::defaults::zone::{Snapshot, has_mark, has_other_owner, is_marked_other};
use dynflare_testkit::cloudflare::FakeRecord;
use dynflare_testkit::home_zones::value;
use itertools::Itertools as _;

impl StepReferee<'_> {
    pub(super) fn judge_harm(&self, findings: &mut Findings) {
        let mut names = self.wishes.iter().map(Wish::name).collect_vec();
        names.extend([self.before.0, self.after.0].concat().into_iter().map(|one| one.name));

        for name in names.iter().unique() {
            for (promise, is_broken, problem) in self.rules_for(name) {
                if self.wish_for(name).is_some() {
                    findings.tested.insert(promise);
                }
                if is_broken {
                    self.report(findings, promise, &format!("{name} {problem}"));
                }
            }
        }
    }

    /// The promises that protect a hostname in this step, and whether each is broken.
    fn rules_for(&self, name: &str) -> Vec<(Promise, bool, &'static str)> {
        let wish = self.wish_for(name).copied().unwrap_or_default();
        let [before, after] = [self.before, self.after];
        let is_hand_made = Snapshot(&self.original).is_hand_made(name);
        let mut rules = Vec::new();

        let addresses = self.current_addresses(BOTH_TYPES);
        let has_address = addresses.iter().any(|address| after.has_value(name, address));
        let shows_address = has_address && !after.is_proxied(name);
        if self.would_reveal(name, &wish) {
            rules.push((Promise::HiddenAddress, shows_address, "reveals the hidden address"));
        } else if self.must_ask_about_proxy(name) {
            rules.push((Promise::ProxyQuestion, shows_address, "is direct without a question"));
        }

        for rtype in BOTH_TYPES.iter().filter(|rtype| !before.has_type(name, rtype)) {
            if is_hand_made && !self.may_gain(name, &wish, rtype) {
                let has_gained = after.has_type(name, rtype);
                rules.push((Promise::IpVersions, has_gained, "has gained an IP version"));
            }
        }

        if is_hand_made && !self.may_switch_proxy(name, &wish) {
            let has_switched = before.is_proxied(name) != after.is_proxied(name);
            rules.push((Promise::Proxy, has_switched, "has gained or lost the proxy"));
        }

        if self.must_hold() {
            let is_new =
                |one: &&FakeRecord| is_of_vpn(one) && !before.has_value(name, &one.content);
            let has_moved = after.of(name).iter().any(is_new);
            rules.push((Promise::VpnAddress, has_moved, "has got the VPN's address"));
        }

        // Named owners share a hostname, so only `dynflare:other` also forbids further records.
        let foreign = before.of(name).into_iter().filter(|one| has_other_owner(one)).collect_vec();
        if !foreign.is_empty() {
            let has_changed = foreign.iter().any(|record| !after.0.contains(record));
            let has_grown = after.of(name).len() > before.of(name).len();
            let is_broken = has_changed || (has_grown && self.is_of_other_owner(name, &wish));
            rules.push((Promise::OtherOwner, is_broken, "belongs to another owner, but changed"));
        }
        rules
    }

    /// Whether a direct record of this hostname would show what only proxied records have.
    pub(super) fn would_reveal(&self, name: &str, wish: &Wish) -> bool {
        // A direct record with a public address, even a placeholder, is never refused.
        let may_show = |name: &str| {
            let is_chosen = self.wish_for(name).is_some_and(|one| one.proxy == ProxyOption::Off);
            is_chosen || !self.before.public_types(name).is_empty()
        };
        if may_show(name) || self.connection.has_vpn {
            return false;
        }

        // The hostname counts as a whole, also while the lookup of one IP version fails.
        let types = self.available_types(wish);
        let current = self.current_addresses(&types);
        let mut known = current.clone();
        known.extend(self.remembered_addresses(&types));
        let is_hidden = self.before.hides_any(&known) || self.after.hides_any(&known);

        // A direct record may show the connection anyway, also with an address that is outdated.
        known.extend(self.replaced_addresses(&types));
        let is_shown = self.before.shows_any(&known)
            || self
                .after
                .direct()
                .any(|one| current.contains(&&*one.content) && may_show(&one.name));
        is_hidden && !is_shown
    }

    /// The machine's previous addresses, if the saved state has seen them.
    fn remembered_addresses(&self, types: &[&str]) -> Vec<&'static str> {
        let mut earlier = self.remembered_steps().iter().rev().map(|step| step.connection);
        let previous = earlier.find(|one| one.changes != self.connection.changes || one.has_vpn);

        let Some(previous) = previous.filter(|previous| !previous.has_vpn) else { return vec![] };
        let types = types.iter().filter(|rtype| previous.types().contains(rtype));
        types.map(|rtype| previous.address(rtype)).collect()
    }

    fn replaced_addresses(&self, types: &[&str]) -> Vec<&str> {
        let records = self.before.addresses().filter(|record| types.contains(&&*record.rtype));
        let replaced = records.filter(|one| !self.after.has_value(&one.name, &one.content));
        replaced.map(|record| record.content.as_str()).collect()
    }

    /// Whether a person may be offered the proxy. A direct hostname that has this connection's
    /// address, or shares its address with a proxied one, is a working `vpn`.
    fn may_ask_about_proxy(&self, name: &str) -> bool {
        let Some(wish) = self.wish_for(name) else { return false };
        let own = self.before.direct().filter(|record| record.name == name);
        let own = own.map(|record| record.content.as_str()).collect_vec();
        let current = self.current_addresses(&self.available_types(wish));

        let is_working = self.before.hides_any(&own) || own.iter().any(|one| current.contains(one));
        self.is_first()
            && self.path.has_person()
            && wish.proxy == ProxyOption::Unset
            && !self.before.is_proxied(name)
            && !is_working
            && self.after.0.iter().any(|record| record.proxied && record.name != name)
    }

    /// Whether the hostname would be the first direct one with this connection's address, next to
    /// proxied sites. Those may have any address, or this one in another zone.
    fn must_ask_about_proxy(&self, name: &str) -> bool {
        let current = self.current_addresses(self.connection.types());
        let is_site = |record: &FakeRecord| record.proxied && current.contains(&&*record.content);
        let has_sites = self.before.has_proxied_site() || self.before.0.iter().any(is_site);

        let mut others = self.after.direct().filter(|record| record.name != name);
        let is_first = !others.any(|record| current.contains(&&*record.content));

        // The proxy would also affect the records that the wish leaves alone.
        let types = self.wish_for(name).map_or_default(|wish| self.updated_types(wish));
        let is_updated = |one: &&FakeRecord| types.contains(&&*one.rtype) && !has_other_owner(one);
        let is_whole = self.before.of(name).iter().all(is_updated);

        self.may_ask_about_proxy(name) && has_sites && is_first && is_whole
    }

    fn may_gain(&self, name: &str, wish: &Wish, rtype: &str) -> bool {
        let is_written = wish.types.is_some_and(|types| types.contains(&rtype));
        let is_app = self.path.is_discovery() && self.wish_for(name).is_some();

        // A person's setup decides on both types if the machine lacks the hostname's only one.
        let original = Snapshot(&self.original);
        let lacks_version = original.has_type(name, "AAAA") && !self.home.connection.has_ipv6;
        is_written || is_app || (self.path.has_person() && lacks_version)
    }

    fn may_switch_proxy(&self, name: &str, wish: &Wish) -> bool {
        let choice = if self.before.is_proxied(name) { ProxyOption::Off } else { ProxyOption::On };
        wish.proxy == choice || self.may_ask_about_proxy(name)
    }

    /// Whether the VPN's address would replace a public address that is no placeholder.
    pub(super) fn would_move_to_vpn(&self, name: &str, wish: &Wish) -> bool {
        let types = self.available_types(wish);
        let is_replaced = |record: &&FakeRecord| {
            let is_placeholder = ["PLACEHOLDER", "LAN"].map(value).contains(&&*record.content);
            types.contains(&&*record.rtype)
                && !(is_placeholder || is_of_vpn(record) || has_other_owner(record))
                && (has_mark(record) || !self.path.is_discovery())
        };
        self.before.of(name).iter().any(is_replaced)
    }

    /// Whether a listed type only has records with the mark `dynflare:other`.
    pub(super) fn is_of_other_owner(&self, name: &str, wish: &Wish) -> bool {
        wish.types.unwrap_or(BOTH_TYPES).iter().any(|rtype| {
            let mut records = self.before.of(name);
            records.retain(|record| record.rtype == *rtype);
            !records.is_empty() && records.into_iter().all(is_marked_other)
        })
    }
}

fn is_of_vpn(record: &FakeRecord) -> bool {
    VPN_ADDRESSES.map(value).contains(&record.content.as_str())
}
