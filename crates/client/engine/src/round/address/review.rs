//! Reviews the result of a vote with what only this machine knows. All services can agree on an
//! address that should not be published: that of a VPN or a transparent proxy (`detours.rs`), or a
//! temporary IPv6 address (here).

use crate::detection::{DetectionReport, LocalRoute, TemporaryAddress};
use crate::round::address::detection_history::DetectionHistory;
use dynflare_core::quorum::{AddressPart, Opinion};
use dynflare_net::connection::local_address;
use dynflare_net::{BoxFuture, RequestEffect};
use dynflare_source::AddressFilters;
use dynflare_source::interface::local_network::LocalNetwork;
use std::net::IpAddr;
use std::sync::Arc;

/// Returns the current state of this machine's network, like [`LocalNetwork::read`].
pub type LocalNetworkReader = Arc<dyn Fn() -> BoxFuture<'static, LocalNetwork> + Send + Sync>;

/// The settings for the review.
#[derive(Clone, Default)]
pub struct ReviewSetup {
    /// Whether the address of a VPN or a transparent proxy is published.
    pub allow_vpn: bool,
    /// Whether a temporary IPv6 address is published instead of the permanent one.
    pub temporary_ipv6: bool,
    /// Called before and after each detection. Without it, the machine has no VPN and no temporary
    /// addresses, and its routes are unknown.
    pub local_network: Option<LocalNetworkReader>,
}

impl ReviewSetup {
    /// The current state of this machine's network.
    pub(super) async fn read_network(&self) -> LocalNetwork {
        match &self.local_network {
            Some(read) => read().await,
            None => LocalNetwork::default(),
        }
    }

    /// Looks up this machine's own route if no source has answered. Nothing is sent.
    pub(super) fn find_local_route(&self, report: &DetectionReport) -> Option<LocalRoute> {
        if self.local_network.is_none() || !report.is_silent() {
            return None;
        }

        Some(match report.binding.error(report.family()) {
            Some(error) => LocalRoute::BindingFailed(error.into_fault(RequestEffect::Read)),
            None if local_address::is_available(report.family(), report.binding) => {
                LocalRoute::Exists
            }
            None => LocalRoute::Missing,
        })
    }

    /// If only address services have agreed on a temporary address, replaces it by the permanent
    /// one. Other sources report an address that the user has chosen. `parts` are the parts of the
    /// address that records need; a prefix is never temporary.
    pub(super) fn replace_temporary_address(
        &self,
        report: &mut DetectionReport,
        parts: &[AddressPart],
        network: &LocalNetwork,
        filters: &AddressFilters,
        history: &DetectionHistory,
    ) {
        let Some(address) = report.address() else { return };
        if !network.is_temporary(address) {
            return;
        }

        let is_from_services =
            report.verdict().agreeing().all(|ballot| report.source(ballot.source).is_remote());
        if self.temporary_ipv6 || !is_from_services {
            report.temporary = Some(TemporaryAddress::Chosen);
            return;
        }

        let published = history.addresses(&report.key());
        let needs_whole_address = parts.is_empty() || parts.contains(&AddressPart::Whole);
        if let Some(permanent) = network.permanent_address(address, &published, filters) {
            report.detection.replace_address(address, permanent);
            report.temporary = Some(TemporaryAddress::Replaced(address));
        } else if needs_whole_address {
            report.temporary = Some(TemporaryAddress::WithoutPermanent);
        }
    }

    /// Notes the other IPv6 addresses of this machine, among which each record chooses.
    pub(super) fn note_other_addresses(
        &self,
        report: &mut DetectionReport,
        network: &LocalNetwork,
        filters: &AddressFilters,
    ) {
        report.equivalent_addresses = self.equivalent_addresses(report, network, filters);

        // With a source or an uplink, the user has chosen the interface.
        if report.named_source.is_none() && report.uplink.is_none() {
            report.other_interfaces =
                network.other_interfaces(&reported_ipv6_addresses(report), filters);
        }
    }

    /// The addresses that a record may have instead of the agreed one. A local source that agrees
    /// lists them itself.
    fn equivalent_addresses(
        &self,
        report: &DetectionReport,
        network: &LocalNetwork,
        filters: &AddressFilters,
    ) -> Vec<IpAddr> {
        let mut agreeing = report.verdict().agreeing().map(|ballot| report.source(ballot.source));
        if let Some(local_source) = agreeing.find(|source| !source.is_remote())
            && let Some(details) = report.answer_details(local_source)
        {
            return details.equivalent_addresses.clone();
        }

        match report.address() {
            Some(address @ IpAddr::V6(_)) if !self.temporary_ipv6 => {
                network.permanent_addresses(address, filters)
            }
            _ => Vec::new(),
        }
    }
}

/// The IPv6 addresses that sources have voted for.
fn reported_ipv6_addresses(report: &DetectionReport) -> Vec<IpAddr> {
    let addresses = report.verdict().ballots.iter().filter_map(|ballot| match ballot.opinion {
        Opinion::Address(address @ IpAddr::V6(_)) => Some(address),
        _ => None,
    });
    addresses.collect()
}
