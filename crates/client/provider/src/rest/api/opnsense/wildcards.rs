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

use crate::RecordRestriction::{BelowWildcard, Conflict, Required};
use crate::rest::api::opnsense::local_data::LocalData;
use crate::rest::api::opnsense::overrides::Override;
use crate::rest::prelude::*;
use crate::{RestrictionRule, is_below_wildcard};
use dynflare_core::plan::RrSetReplacement;
use std::cmp::Reverse;
use std::collections::BTreeSet;
use std::sync::Arc;

pub(super) fn restriction(
    query: &RecordQuery<'_>,
    list: &ApiResponse,
    local_data: Option<&ApiResponse>,
) -> Option<RestrictionRule> {
    let key = query.key.clone();
    let overrides = Override::read_all(list);
    let local_data = local_data.and_then(|response| LocalData::read(response, &overrides));

    let names = overrides.iter().map(|entry| &entry.name);
    let zones = LocalZones {
        wildcards: names.filter(|name| name.is_wildcard()).cloned().collect(),
        own_domain: local_data.as_ref().map(|data| data.own_domain.clone()),
    };

    let exists = overrides.iter().any(|entry| entry.name == key.name);
    match (key.name.is_wildcard(), exists) {
        // A further address for an existing host creates no new pair.
        (false, true) => None,
        (false, false) => for_new_host(key.name, &zones),
        (true, true) => for_existing_wildcard(key, &overrides, &zones),
        (true, false) => {
            let mut existing = overrides.into_iter().map(|entry| entry.name).collect_vec();
            existing.extend(local_data.into_iter().flat_map(|data| data.hosts));
            Some(for_new_wildcard(key.name, existing, zones))
        }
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

/// The zones in Unbound's configuration.
struct LocalZones {
    wildcards: BTreeSet<DomainName>,
    /// `None` if OPNsense has not shown it.
    own_domain: Option<DomainName>,
}

impl LocalZones {
    /// Whether the two stop Unbound, unless the host is the top of an inner wildcard.
    fn are_in_conflict(&self, host: &DomainName, wildcard: &DomainName) -> bool {
        let is_between = |own| host.is_within(own) && is_below_wildcard(own, wildcard);
        !host.is_wildcard()
            && is_below_wildcard(host, wildcard)
            && !self.own_domain.as_ref().is_some_and(is_between)
    }

    /// The hint for a conflict. It says so if the pair may be harmless after all.
    fn hint(&self, advice: &str, host: &DomainName, wildcard: &DomainName) -> String {
        if self.own_domain.is_some() || host.parent() == wildcard.parent() {
            return advice.to_owned();
        }
        format!(
            "if {host} is in the firewall's own domain, check that Unbound is running and that the \
             API key may read its diagnostics; otherwise, {advice}"
        )
    }
}

/// Whether `names` contains the wildcard directly below this host.
fn is_top_in(host: &DomainName, names: &BTreeSet<DomainName>) -> bool {
    parse_name(&format!("*.{host}")).is_some_and(|wildcard| names.contains(&wildcard))
}

fn for_new_host(host: DomainName, zones: &LocalZones) -> Option<RestrictionRule> {
    if is_top_in(&host, &zones.wildcards) {
        return None;
    }
    let above = zones.wildcards.iter().filter(|wildcard| zones.are_in_conflict(&host, wildcard));
    let wildcard = above.max_by_key(|wildcard| wildcard.as_str().len())?;

    let cause = format!(
        "OPNsense has the wildcard {wildcard}, and an override below it would stop Unbound"
    );
    let advice = "leave this hostname out, because the wildcard already answers for it; if it \
                  needs another address, replace the wildcard with single overrides";
    let fault = Fault::invalid(cause).with_hint(zones.hint(advice, &host, wildcard));
    let restriction = BelowWildcard(wildcard.clone(), fault);

    Some(Arc::new(move |plan| (!is_top_in(&host, &plan.needed)).then(|| restriction.clone())))
}

fn for_new_wildcard(
    wildcard: DomainName,
    mut existing: Vec<DomainName>,
    zones: LocalZones,
) -> RestrictionRule {
    if zones.own_domain.is_some() && zones.own_domain == wildcard.parent() {
        let fault = Fault::invalid("a wildcard for the firewall's own domain would stop Unbound")
            .with_hint("use single hostnames, or a wildcard for a subdomain");
        return Conflict(fault).into_rule();
    }

    existing.retain(|name| is_below_wildcard(name, &wildcard));
    Arc::new(move |plan| {
        let is_in_the_way = |host: &&DomainName| {
            zones.are_in_conflict(host, &wildcard)
                && !is_top_in(host, &zones.wildcards)
                && !is_top_in(host, &plan.needed)
        };

        if let Some(host) = existing.iter().find(is_in_the_way) {
            let cause = format!(
                "OPNsense has an entry for {host}, and a wildcard above it would stop Unbound"
            );
            let advice = "use single hostnames instead of the wildcard, or remove the overrides \
                          and DHCP hosts below it in OPNsense, and apply the change";
            return Some(Conflict(
                Fault::invalid(cause).with_hint(zones.hint(advice, host, &wildcard)),
            ));
        }

        // If both are new, the host is created, whichever address is detected first.
        let host = plan.needed.iter().find(is_in_the_way)?;
        let cause = format!("Unbound would stop working with both this wildcard and {host}");
        let advice = "use either the wildcard or the hostnames below it";
        Some(Conflict(Fault::invalid(cause).with_hint(zones.hint(advice, host, &wildcard))))
    })
}

/// Without its last override, the zone of a wildcard disappears, and the host at the top of that
/// zone would be below an outer wildcard.
fn for_existing_wildcard(
    key: RrSetKey,
    overrides: &[Override],
    zones: &LocalZones,
) -> Option<RestrictionRule> {
    let top = key.name.parent()?;
    let select = |is_wanted: &dyn Fn(&DomainName) -> bool| {
        overrides.iter().filter(|entry| is_wanted(&entry.name)).cloned().collect_vec()
    };
    let of_wildcard = select(&|name| *name == key.name);
    let of_top = select(&|name| *name == top);
    let of_outer = select(&|name| zones.are_in_conflict(&top, name));
    if of_top.is_empty() || of_outer.is_empty() {
        return None;
    }

    Some(Arc::new(move |plan| {
        let remains = |entry: &Override| entry.remains_without(&key, &plan.deleted);
        if of_wildcard.iter().any(remains) || !of_top.iter().any(remains) {
            return None;
        }
        let outer = of_outer.iter().find(|entry| remains(entry))?;

        let cause = format!(
            "without {}, the override for {top} below {} would stop Unbound",
            key.name, outer.name
        );
        let hint = format!("delete the override for {top} first");
        Some(Required(Fault::invalid(cause).with_hint(hint)))
    }))
}
