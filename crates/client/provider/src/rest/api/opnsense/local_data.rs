//! Reads what the running Unbound knows in addition to the overrides.
//!
//! Its list of zones does not help here, because Unbound adds zones of its own for ordinary
//! overrides. Instead, the firewall's domain is recognized by its host `localhost`:
//! <https://github.com/opnsense/core/blob/f95e8151/src/etc/inc/plugins.inc.d/unbound.inc#L506-L510>.

use crate::rest::api::opnsense::overrides::Override;
use crate::rest::prelude::*;

pub(super) struct LocalData {
    /// The firewall's own domain.
    pub(super) own_domain: DomainName,
    /// The names with addresses, including those from DHCP.
    pub(super) hosts: Vec<DomainName>,
}

impl LocalData {
    /// `None` if the response does not show the firewall's domain beyond doubt.
    pub(super) fn read(response: &ApiResponse, overrides: &[Override]) -> Option<Self> {
        let entries = response.items_or_empty("/data").iter();
        let hosts = entries
            .filter(|entry| matches!(entry.text_or_empty("/rrtype"), "A" | "AAAA"))
            .filter_map(|entry| parse_name(entry.optional_text("/name")?))
            .unique()
            .collect_vec();

        let mut localhosts =
            hosts.iter().filter(|host| host.as_str().starts_with("localhost.")).collect_vec();
        if localhosts.len() > 1 {
            localhosts.retain(|host| overrides.iter().all(|entry| entry.name != **host));
        }

        let own_domain = localhosts.into_iter().exactly_one().ok()?.parent()?;
        Some(Self { own_domain, hosts })
    }
}
