//! A user has the override `*.example.org`, and wants one for `nas.example.org`, or the reverse.
//! OPNsense accepts both, but turns the wildcard into a zone of the type `redirect`. Unbound does
//! not start if such a zone has data below its top, so the whole network loses DNS
//! (<https://github.com/opnsense/core/issues/8051>).
//!
//! This module prevents the second override of such a pair. A wildcard below another one is a zone
//! of its own, and does no harm. As long as `*.lab.example.org` exists, `lab.example.org` is the
//! top of that zone, and may have an override, too.

use crate::rest::api::opnsense::read_records;
use crate::rest::prelude::*;
use crate::{RecordRestriction, is_below_wildcard};

pub(super) fn restriction(
    query: &RecordQuery<'_>,
    response: &ApiResponse,
) -> Option<RecordRestriction> {
    let name = &query.key.name;
    let (wildcards, hosts): (Vec<_>, Vec<_>) =
        enabled_names(response).into_iter().partition(DomainName::is_wildcard);

    // A further address for an existing name creates no new pair.
    if hosts.contains(name) {
        None
    } else if wildcards.contains(name) {
        for_existing_wildcard(query, response, &wildcards, &hosts)
    } else if name.is_wildcard() {
        Some(for_new_wildcard(name, &wildcards, &hosts))
    } else {
        for_new_host(name, &wildcards, &hosts)
    }
}

/// Without its last override, the zone of a wildcard disappears, and the host at the top of that
/// zone would be below an outer wildcard.
fn for_existing_wildcard(
    query: &RecordQuery<'_>,
    response: &ApiResponse,
    wildcards: &[DomainName],
    hosts: &[DomainName],
) -> Option<RecordRestriction> {
    let name = &query.key.name;
    let top = name.parent().filter(|top| hosts.contains(top))?;
    let outer = wildcards.iter().find(|wildcard| is_below_wildcard(&top, wildcard))?;

    let records = read_records(query, response).ok()?;
    let of_this_type = records.iter().filter(|one| one.state == RecordWritability::Active).count();
    let of_all_types = wildcards.iter().filter(|wildcard| *wildcard == name).count();
    if of_all_types > of_this_type {
        return None;
    }

    let cause = format!("without {name}, the override for {top} below {outer} would stop Unbound");
    let hint = format!("delete the override for {top} first");
    Some(RecordRestriction::Required(Fault::invalid(cause).with_hint(hint)))
}

fn is_top_of_zone(host: &DomainName, wildcards: &[DomainName]) -> bool {
    wildcards.iter().any(|wildcard| wildcard.parent().as_ref() == Some(host))
}

fn for_new_wildcard(
    name: &DomainName,
    wildcards: &[DomainName],
    hosts: &[DomainName],
) -> RecordRestriction {
    let mut below = hosts.iter().filter(|host| is_below_wildcard(host, name));
    let Some(host) = below.find(|host| !is_top_of_zone(host, wildcards)) else {
        return RecordRestriction::ExcludesHostnames;
    };

    let cause =
        format!("OPNsense has an override for {host}, and a wildcard above it would stop Unbound");
    let hint = "use single hostnames instead of the wildcard, or disable the overrides below it in \
                OPNsense";
    RecordRestriction::Conflict(Fault::invalid(cause).with_hint(hint))
}

fn for_new_host(
    name: &DomainName,
    wildcards: &[DomainName],
    hosts: &[DomainName],
) -> Option<RecordRestriction> {
    if is_top_of_zone(name, wildcards) {
        return None;
    }

    let above = wildcards.iter().filter(|wildcard| is_below_wildcard(name, wildcard));
    let wildcard = above.max_by_key(|wildcard| wildcard.as_str().len())?;

    // The firewall's own domain, such as lan.example.org, is a separate zone, which may have hosts.
    // The API does not show that domain, but Unbound would not run with hosts in any other.
    let domain = name.parent();
    let may_be_own_domain = domain != wildcard.parent();
    let mut neighbours = hosts.iter().filter(|host| host.parent() == domain);
    if may_be_own_domain && neighbours.any(|host| !is_top_of_zone(host, wildcards)) {
        return None;
    }

    let cause = format!(
        "OPNsense has the wildcard {wildcard}, and an override below it would stop Unbound"
    );
    let mut hint = String::from(
        "leave this hostname out, because the wildcard already answers for it; if it needs another \
         address, replace the wildcard with single overrides",
    );
    if may_be_own_domain {
        hint.push_str("; in the firewall's own domain, you can create the first override by hand");
    }
    let fault = Fault::invalid(cause).with_hint(hint);
    Some(RecordRestriction::BelowWildcard(wildcard.clone(), fault))
}

/// The names of the enabled overrides of all types, and of their enabled aliases.
fn enabled_names(response: &ApiResponse) -> Vec<DomainName> {
    let is_enabled = |row: &&Value| !row.has_text("/enabled", "0");

    let mut names = Vec::new();
    for row in response.items_or_empty("/rows").iter().filter(is_enabled) {
        let aliases = row.items_or_empty("/_children").iter().filter(is_enabled);
        for entry in std::iter::once(row).chain(aliases) {
            // An alias inherits the parts that it leaves empty.
            let part = |at| entry.non_empty_text(at).or(row.non_empty_text(at));
            let name = ["/hostname", "/domain"].into_iter().filter_map(part).join(".");
            names.extend(parse_name(&name));
        }
    }
    names
}
