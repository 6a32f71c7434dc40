//! Reads what the running Unbound knows in addition to the overrides.
//!
//! Its list of zones does not help here, because Unbound adds zones of its own for ordinary
//! overrides. Instead, the firewall's domain is recognized by its host `localhost`:
//! <https://github.com/opnsense/core/blob/f95e8151/src/etc/inc/plugins.inc.d/unbound.inc#L506-L510>.

use crate::ServedNames;
use crate::rest::api::opnsense::overrides::Overrides;
use crate::rest::prelude::*;

/// The names with addresses, including those from DHCP.
pub(super) fn read_served_names(response: &ApiResponse) -> ServedNames {
    let entries = response.items_or_empty("/data").iter();
    entries
        .filter(|entry| matches!(entry.text_or_empty("/rrtype"), "A" | "AAAA"))
        .filter_map(|entry| parse_name(entry.optional_text("/name")?))
        .collect()
}

/// The firewall's own domain. `None` if the names do not show it beyond doubt.
pub(super) fn own_domain(served: &ServedNames, overrides: &Overrides) -> Option<DomainName> {
    // The names are sorted as text, in which a dot comes before the digits.
    let candidates = served.range(parse_name("localhost")?..parse_name("localhost0")?);

    let mut localhosts =
        candidates.filter(|name| name.as_str().starts_with("localhost.")).collect_vec();
    if localhosts.len() > 1 {
        localhosts.retain(|name| !overrides.contains(name));
    }
    localhosts.into_iter().exactly_one().ok()?.parent()
}
