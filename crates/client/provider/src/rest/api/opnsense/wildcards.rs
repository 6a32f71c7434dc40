//! A user has the override `*.example.org`, and wants one for `nas.example.org`, or the reverse.
//! OPNsense accepts both, but turns the wildcard into a zone of the type `redirect`. Unbound does
//! not start if such a zone has data below its top, so the whole network loses DNS
//! (<https://github.com/opnsense/core/issues/8051>).
//!
//! This module prevents the second override of such a pair. Two kinds of names are in another zone,
//! and do no harm:
//!
//! * those in the firewall's own domain, such as `lan.example.org`
//! * an inner wildcard such as `*.lab.example.org`, and its top `lab.example.org` while it exists

use crate::RecordRestriction::{self, BelowWildcard, Conflict, Required};
use crate::rest::api::opnsense::local_data;
use crate::rest::api::opnsense::overrides::{Overrides, wildcard_of};
use crate::rest::api::opnsense::shared_answer::SharedAnswer;
use crate::rest::prelude::*;
use crate::{AccountPlan, RestrictionRule, ServedNames, is_below_wildcard};
use dynflare_core::plan::RrSetReplacement;
use std::cmp::Reverse;
use std::sync::Arc;

pub(super) fn restriction(query: &RecordQuery<'_>, list: &ApiResponse) -> Option<RestrictionRule> {
    let key = query.key.clone();
    let overrides = list.parsed_once(Overrides::read);
    let shared_answer = SharedAnswer::find(&key, &overrides);
    if shared_answer.is_none() && !may_form_pair(&key.name, &overrides) {
        return None;
    }

    Some(Arc::new(move |plan, served| {
        let own_domain = local_data::own_domain(served, &overrides);
        let zones = LocalZones { overrides: &overrides, served, own_domain, plan };

        zones.restriction(&key).or_else(|| shared_answer.as_ref()?.restriction(plan))
    }))
}

/// Whether creating or deleting an override with this name needs a closer look.
fn may_form_pair(name: &DomainName, overrides: &Overrides) -> bool {
    let has_wildcard_above = |host: &DomainName| overrides.wildcards_above(host).next().is_some();

    match (name.is_wildcard(), overrides.contains(name)) {
        // A further address for an existing host creates no new pair.
        (false, true) => false,
        (false, false) => has_wildcard_above(name),
        (true, true) => {
            name.parent().is_some_and(|top| overrides.contains(&top) && has_wildcard_above(&top))
        }
        (true, false) => true,
    }
}

/// An inner wildcard must be created before its top and the outer wildcard, and deleted after them.
/// It has more labels than both.
pub(super) fn write_order(steps: &[RrSetReplacement]) -> Option<Vec<usize>> {
    if !steps.iter().any(|step| step.expect.key.name.is_wildcard()) {
        return None;
    }

    let labels = |position: &usize| steps[*position].expect.key.name.labels().count();
    let (mut deletions, mut others): (Vec<_>, Vec<_>) =
        (0..steps.len()).partition(|position| steps[*position].values.is_empty());
    deletions.sort_by_key(labels);
    others.sort_by_key(|position| Reverse(labels(position)));
    Some([deletions, others].concat())
}

/// The zones in Unbound's configuration, and what is about to change in them.
struct LocalZones<'a> {
    overrides: &'a Overrides,
    served: &'a ServedNames,
    /// `None` if OPNsense has not shown it.
    own_domain: Option<DomainName>,
    plan: &'a AccountPlan,
}

impl LocalZones<'_> {
    fn restriction(&self, key: &RrSetKey) -> Option<RecordRestriction> {
        match (key.name.is_wildcard(), self.overrides.contains(&key.name)) {
            (false, true) => None,
            (false, false) => self.for_new_host(&key.name),
            (true, true) => self.for_existing_wildcard(key),
            (true, false) => self.for_new_wildcard(&key.name),
        }
    }

    fn for_new_host(&self, host: &DomainName) -> Option<RecordRestriction> {
        if self.is_top_of_wildcard(host) {
            return None;
        }
        let wildcard = self.wildcards_in_conflict(host).next()?;

        let cause = format!(
            "OPNsense has the wildcard {wildcard}, and an override below it would stop Unbound"
        );
        let advice = "leave this hostname out, because the wildcard already answers for it; if it \
                      needs another address, replace the wildcard with single overrides";
        let fault = Fault::invalid(cause).with_hint(self.hint(advice, host, &wildcard));

        // An app is silently left to its wildcard, so that must be known to answer for it.
        if self.is_certain(host, &wildcard) {
            Some(BelowWildcard(wildcard, fault))
        } else {
            Some(Conflict(fault))
        }
    }

    fn for_new_wildcard(&self, wildcard: &DomainName) -> Option<RecordRestriction> {
        if self.own_domain.is_some() && self.own_domain == wildcard.parent() {
            let fault =
                Fault::invalid("a wildcard for the firewall's own domain would stop Unbound")
                    .with_hint("use single hostnames, or a wildcard for a subdomain");
            return Some(Conflict(fault));
        }

        let is_in_the_way = |host: &&DomainName| {
            self.are_in_conflict(host, wildcard) && !self.is_top_of_wildcard(host)
        };
        let conflict = |host, cause: String, advice| {
            Some(Conflict(Fault::invalid(cause).with_hint(self.hint(advice, host, wildcard))))
        };

        let mut remaining = self.overrides.names().filter(|name| self.remains(name));
        if let Some(host) = remaining.find(is_in_the_way) {
            let cause = format!(
                "OPNsense has an override for {host}, and a wildcard above it would stop Unbound"
            );
            let advice = if self.plan.needed.contains(host) {
                "use single hostnames instead of the wildcard, or remove those below it from \
                 Dynflare together with their records; for an app, use `exclude` in `[discovery]`"
            } else {
                "use single hostnames instead of the wildcard, or delete the overrides below it \
                 in OPNsense and press Apply; if Dynflare has created them for stopped or excluded \
                 apps, just wait until it deletes them"
            };
            return conflict(host, cause, advice);
        }

        // If both are new, the host is created, whichever address is detected first.
        let can_be_created = |host: &&DomainName| self.wildcards_in_conflict(host).next().is_none();
        if let Some(host) = self.plan.needed.iter().filter(is_in_the_way).find(can_be_created) {
            let cause = format!("Unbound would stop working with both this wildcard and {host}");
            return conflict(host, cause, "use either the wildcard or the hostnames below it");
        }

        // A host from DHCP looks the same as an override whose deletion is not applied yet.
        let host = self.hosts_without_override().find(is_in_the_way)?;
        let cause = format!(
            "Unbound answers for {host}, which has no enabled override; if that host comes from \
             DHCP, a wildcard above it would stop Unbound"
        );
        let advice = "if you have just deleted or disabled its override, press Apply in OPNsense; \
                      otherwise, use single hostnames instead of the wildcard";
        conflict(host, cause, advice)
    }

    /// Without its last override, the zone of a wildcard disappears, and the host at the top of
    /// that zone would be below an outer wildcard.
    fn for_existing_wildcard(&self, key: &RrSetKey) -> Option<RecordRestriction> {
        let top = key.name.parent()?;
        let is_deleted = |other: &RrSetKey| other == key || self.plan.deleted.contains(other);
        let remains = |name: &DomainName| self.overrides.remains(name, is_deleted);
        if remains(&key.name) || self.plan.needed.contains(&key.name) || !remains(&top) {
            return None;
        }
        let outer = self.wildcards_in_conflict(&top).find(remains)?;

        let cause = format!(
            "without {}, the override for {top} below {outer} would stop Unbound",
            key.name
        );
        let hint = format!("delete the override for {top} first");
        Some(Required(Fault::invalid(cause).with_hint(hint)))
    }

    /// Whether the two stop Unbound, unless the host is the top of an inner wildcard.
    fn are_in_conflict(&self, host: &DomainName, wildcard: &DomainName) -> bool {
        let is_between = |own| host.is_within(own) && is_below_wildcard(own, wildcard);
        !host.is_wildcard()
            && is_below_wildcard(host, wildcard)
            && !self.own_domain.as_ref().is_some_and(is_between)
    }

    fn wildcards_in_conflict(&self, host: &DomainName) -> impl Iterator<Item = DomainName> {
        let above = self.overrides.wildcards_above(host);
        above.filter(|wildcard| self.remains(wildcard) && self.are_in_conflict(host, wildcard))
    }

    /// Whether the wildcard directly below this host stays or is planned.
    fn is_top_of_wildcard(&self, host: &DomainName) -> bool {
        wildcard_of(host)
            .is_some_and(|wildcard| self.remains(&wildcard) || self.plan.needed.contains(&wildcard))
    }

    /// Whether a name has an override that the plan does not delete.
    fn remains(&self, name: &DomainName) -> bool {
        self.overrides.remains(name, |key| self.plan.deleted.contains(key))
    }

    /// The served names that are not explained by an override. Without the firewall's domain, there
    /// are none, because its own hosts would seem to be in the way.
    fn hosts_without_override(&self) -> impl Iterator<Item = &DomainName> {
        let has_override = |host: &DomainName| {
            self.overrides.contains(host)
                || wildcard_of(host).is_some_and(|wildcard| self.overrides.contains(&wildcard))
        };
        self.served.iter().filter(move |host| self.own_domain.is_some() && !has_override(host))
    }

    /// Whether the firewall's own domain is known not to lie between the two.
    fn is_certain(&self, host: &DomainName, wildcard: &DomainName) -> bool {
        self.own_domain.is_some() || host.parent() == wildcard.parent()
    }

    /// The hint for a conflict. It says so if the pair may be harmless after all.
    fn hint(&self, advice: &str, host: &DomainName, wildcard: &DomainName) -> String {
        if self.is_certain(host, wildcard) {
            return advice.to_owned();
        }
        format!(
            "if {host} is in the firewall's own domain, check that Unbound is running and that the \
             API key may read its diagnostics; otherwise, {advice}"
        )
    }
}
