//! A call: the names and addresses of one request. `call_plan` groups updates into calls, and
//! `request` builds the request for each.

use dynflare_core::address::Family;
use dynflare_core::name::DomainName;
use std::net::IpAddr;

/// The content of one request.
#[derive(Clone)]
pub(super) struct UpdateUrlCall {
    /// The names, each with the indices of its updates.
    pub(super) names: Vec<(DomainName, Vec<usize>)>,
    /// The common zone of the names, if the request contains it.
    pub(super) zone: Option<DomainName>,
    pub(super) ipv4: Option<String>,
    pub(super) ipv6: Option<String>,
    /// The address families, IPv4 first.
    pub(super) families: Vec<Family>,
    pub(super) kind: UpdateUrlCallKind,
}

impl UpdateUrlCall {
    /// The addresses that it sends, IPv4 first.
    pub(super) fn addresses(&self) -> Vec<IpAddr> {
        let texts = [&self.ipv4, &self.ipv6].into_iter().flatten();
        texts.filter_map(|text| text.parse().ok()).collect()
    }
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum UpdateUrlCallKind {
    /// Sends addresses.
    Update,
    /// Sends addresses, with the zone as the name and the rest of the name in the definition's
    /// `label_parameter`.
    UpdateByLabel,
    /// Removes the addresses of the name.
    Offline,
}

/// The name without `*.`.
pub(super) fn bare_name(name: &DomainName) -> &str {
    name.as_str().strip_prefix("*.").unwrap_or(name.as_str())
}
