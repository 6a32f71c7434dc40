//! Which wishes the program must carry out, and which it must refuse with an error.

use super::{Findings, Promise, StepReferee};
use crate::homes::defaults::network::{DetourKind, HOME_ADDRESSES, VPN_ADDRESSES};
use crate::homes::defaults::paths::SetupPath;
use crate::homes::defaults::random_home::{ProxyOption, Wish};
use crate::homes::defaults::zone::{Snapshot, has_other_owner, is_marked_other};
use dynflare_testkit::home_zones::value;
use itertools::Itertools as _;

impl StepReferee<'_> {
    pub(super) fn judge_wish(&self, wish: &Wish, findings: &mut Findings) {
        let name = wish.name();
        for rtype in self.required_types(wish) {
            let mut records = self.after.of(&name);
            records.retain(|record| record.rtype == rtype && !has_other_owner(record));
            let values = records.iter().map(|record| record.content.as_str()).collect_vec();

            let is_current = values == [self.connection.address(rtype)];
            self.expect(findings, Promise::Wish, is_current, &format!("{name} {rtype} is not set"));

            // An app that adopts a record keeps its proxy setting.
            let is_adopted = self.path.is_discovery() && !self.before.of(&name).is_empty();
            if self.gets_proxy(wish) && wish.proxy != ProxyOption::Off && !is_adopted {
                let is_proxied = self.after.is_proxied(&name);
                self.expect(findings, Promise::Wish, is_proxied, &format!("{name} is direct"));
            }
        }
    }

    /// The types that must have the current address after this step.
    fn required_types(&self, wish: &Wish) -> Vec<&'static str> {
        let name = wish.name();
        if self.connection.fails_ipv4_lookup || !self.is_plain(wish) || self.must_hold() {
            return Vec::new();
        }

        let mut types = self.updated_types(wish);
        if self.path.is_discovery() {
            types.retain(|rtype| self.must_publish_app(&name, rtype));
        }

        // A site may keep the only IP version of its wildcard, or of the wildcard's target.
        if let Some(wildcard) = self.before.wildcard().filter(|_| wish.types.is_none()) {
            let owner = self.before.alias_target(&wildcard.name).unwrap_or(&wildcard.name);
            let is_shared = |rtype: &&str| self.after.has_type(owner, rtype);
            let is_new = Snapshot(&self.original).of(&name).is_empty();
            if is_new && types.iter().any(is_shared) {
                types.retain(is_shared);
            }
        }

        // A person's setup may decide on one of the types.
        let has_any = types.iter().any(|rtype| self.after.has_type(&name, rtype));
        if self.path.has_person() && wish.types.is_none() && has_any {
            types.retain(|rtype| self.after.has_type(&name, rtype));
        }

        // A person takes the proxy for a new hostname.
        let is_asked = self.path.has_person() && self.before.of(&name).is_empty();
        if self.may_reveal(wish) && !is_asked {
            types.retain(|rtype| self.before.public_types(&name).contains(rtype));
        }
        types
    }

    /// Whether the hostname is neither an alias, nor reserved for another client.
    fn is_plain(&self, wish: &Wish) -> bool {
        let records = self.before.of(&wish.name());
        !records.iter().any(|record| record.rtype == "CNAME" || is_marked_other(record))
    }

    /// Whether no record may get the current address. Behind a transparent proxy, that is only so
    /// if the state knows the direct connection, or if a hostname would lose its address.
    pub(super) fn must_hold(&self) -> bool {
        if !self.connection.has_vpn || self.home.allows_vpn {
            return false;
        }

        self.connection.detour == DetourKind::Vpn
            || self.remembered_steps().iter().any(|step| !step.connection.has_vpn)
            || self.wishes.iter().any(|wish| self.would_move_to_vpn(&wish.name(), wish))
    }

    /// Discovery has its own rules for existing hostnames. It publishes a hostname that has no
    /// address so far, and keeps updating one that it remembers.
    fn must_publish_app(&self, name: &str, rtype: &str) -> bool {
        let records = self.before.of(name);
        if records.is_empty() {
            return self.before.wildcard().is_none();
        }

        let [.., previous, current] = &self.steps[..] else { return false };
        !current.loses_state
            && !previous.connection.fails_ipv4_lookup
            && previous.connection.types().contains(&rtype)
            && self.before.has_value(name, previous.connection.address(rtype))
    }

    /// Whether the program has any reason to think that the wish reveals an address.
    fn may_reveal(&self, wish: &Wish) -> bool {
        let is_shown = self.before.shows_any(&self.current_addresses(&self.updated_types(wish)));
        if wish.proxy == ProxyOption::Off || self.gets_proxy(wish) {
            return false;
        }
        if self.before.leads_to_proxy(&wish.name()) {
            return true;
        }
        if is_shown {
            return false;
        }

        // An address that a wish replaces may have been this machine's.
        let mut addresses = HOME_ADDRESSES.concat().into_iter().map(value).collect_vec();
        addresses.extend(VPN_ADDRESSES.map(value));
        let replaced = self.wishes.iter().flat_map(|wish| self.before.of(&wish.name()));
        addresses.extend(replaced.map(|record| record.content.as_str()));

        self.before.hides_any(&addresses)
            || self.wishes.iter().any(|wish| self.gets_proxy(wish))
            || self.before.wildcard().is_some_and(|wildcard| wildcard.proxied)
    }

    /// Whether all of a wish must be carried out.
    pub(super) fn is_certainly_harmless(&self, wish: &Wish) -> bool {
        let types = self.required_types(wish);
        let is_new = self.before.of(&wish.name()).is_empty();
        let is_whole = types == self.updated_types(wish) || (self.path.has_person() && is_new);
        !types.is_empty() && is_whole
    }

    pub(super) fn may_refuse_setup(&self) -> bool {
        let current = self.current_addresses(self.connection.types());
        let mut records = self.wishes.iter().flat_map(|wish| self.before.of(&wish.name()));
        let changes_hostname = records.any(|record| !current.contains(&record.content.as_str()));
        let switches_proxy = self.wishes.iter().any(|wish| wish.proxy != ProxyOption::Unset);

        let needs_yes = self.path == SetupPath::AddInScript && (changes_hostname || switches_proxy);
        needs_yes || !self.wishes.iter().all(|wish| self.is_certainly_harmless(wish))
    }

    /// The options that the error must name, if the wish must be refused.
    pub(super) fn refusal(&self, wish: &Wish) -> Option<&'static [&'static str]> {
        let name = wish.name();
        if self.connection.fails_ipv4_lookup {
            return None;
        }

        // Another owner's record needs no error while it has this machine's address anyway.
        let types = self.available_types(wish);
        let is_outdated = self.before.of(&name).iter().any(|record| {
            types.contains(&&*record.rtype)
                && record.content != self.connection.address(&record.rtype)
        });

        if self.must_refuse_to_reveal(wish) {
            Some(&["proxied=true", "proxied=false"])
        } else if self.path.is_discovery() {
            None
        } else if self.must_hold() && self.would_move_to_vpn(&name, wish) {
            Some(&["allow_vpn"])
        } else if self.is_of_other_owner(&name, wish) && is_outdated {
            Some(&[])
        } else {
            None
        }
    }

    /// Whether a working hostname is left without an IP version that the machine has just got.
    pub(super) fn must_note_missing_version(&self, wish: &Wish) -> bool {
        let earlier_steps = &self.steps[..self.steps.len() - 1];
        !self.path.is_task()
            && !self.path.is_discovery()
            && !earlier_steps.iter().any(|step| step.connection.has_ipv6)
            && self.is_certainly_harmless(wish)
            && self.updated_types(wish) != self.available_types(wish)
    }

    pub(super) fn must_refuse_to_reveal(&self, wish: &Wish) -> bool {
        // Discovery leaves a hostname alone if it already leads somewhere.
        let is_unused = self.before.of(&wish.name()).is_empty() && self.before.wildcard().is_none();

        self.would_reveal(&wish.name(), wish)
            && self.is_plain(wish)
            && !self.gets_proxy(wish)
            && !self.after.is_proxied(&wish.name())
            && (is_unused || !self.path.is_discovery())
    }
}
