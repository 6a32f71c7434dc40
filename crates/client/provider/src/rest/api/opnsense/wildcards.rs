//! A user has the override `*.example.org`, and wants one for `nas.example.org`, or the reverse.
//! OPNsense accepts both, but turns the wildcard into a zone of the type `redirect`. Unbound does
//! not start if such a zone has data below its top, so the whole network loses DNS
//! (<https://github.com/opnsense/core/issues/8051>).
//!
//! This module prevents the second override of such a pair. A wildcard below another one is a zone
//! of its own, and does no harm.

use crate::rest::prelude::*;
use crate::{RecordRestriction, is_below_wildcard};

pub(super) fn restriction(
    query: &RecordQuery<'_>,
    response: &ApiResponse,
) -> Option<RecordRestriction> {
    let name = &query.key.name;
    let existing = enabled_names(response);
    // A further address for an existing name creates no new pair.
    if existing.contains(name) {
        return None;
    }

    let (wildcards, hosts): (Vec<_>, Vec<_>) =
        existing.into_iter().partition(DomainName::is_wildcard);
    if name.is_wildcard() {
        Some(for_new_wildcard(name, &hosts))
    } else {
        for_new_host(name, &wildcards, &hosts)
    }
}

fn for_new_wildcard(name: &DomainName, hosts: &[DomainName]) -> RecordRestriction {
    let Some(host) = hosts.iter().find(|host| is_below_wildcard(host, name)) else {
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
    let above = wildcards.iter().filter(|wildcard| is_below_wildcard(name, wildcard));
    let wildcard = above.max_by_key(|wildcard| wildcard.as_str().len())?;

    // The firewall's own domain, such as lan.example.org, is a separate zone, which may have hosts.
    // The API does not show that domain, but Unbound would not run with hosts in any other.
    let domain = name.parent();
    if domain != wildcard.parent() && hosts.iter().any(|host| host.parent() == domain) {
        return None;
    }

    let cause = format!(
        "OPNsense has the wildcard {wildcard}, and an override below it would stop Unbound"
    );
    let hint = "leave this hostname out, because the wildcard already answers for it; if it needs \
                another address, replace the wildcard with single overrides";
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
