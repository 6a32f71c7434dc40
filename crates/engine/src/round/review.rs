//! Reviews the result of a vote with what only this machine knows. All services can agree on an address that should not
//! be published: that of a VPN or a transparent proxy, or a temporary IPv6 address.

use super::{DetectionPath, ManagedRecord};
use crate::detection::{DetectionKey, DetectionReport, DetourFinding, TemporaryAddress};
use dynflare_core::address::{Family, Prefix};
use dynflare_core::detour::{Detour, DetourDecision, PublishedMatch, RouteHistory};
use dynflare_core::quorum::{AddressPart, Opinion};
use dynflare_core::saved_state::SavedState;
use dynflare_net::BoxFuture;
use dynflare_net::local_address::is_in_local_network;
use dynflare_source::interface::local_network::LocalNetwork;
use dynflare_source::{AddressFilters, AnswerDetails};
use std::collections::{BTreeMap, BTreeSet};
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
    /// Called before and after each detection. Without it, the machine has no VPN and no temporary addresses.
    pub local_network: Option<LocalNetworkReader>,
}

/// What earlier rounds have detected and published.
#[derive(Clone, Debug, Default)]
pub struct DetectionHistory {
    routes: RouteHistory,
    /// For each detection, the addresses of each of its records that has any.
    published: BTreeMap<DetectionKey, Vec<Vec<IpAddr>>>,
    /// The detections of records that have no other uplink.
    sole_detections: BTreeSet<DetectionKey>,
    /// As in [`RegularCheck`](super::RegularCheck).
    pub(super) confirmations: BTreeMap<DetectionPath, (IpAddr, String)>,
}

impl DetectionHistory {
    /// The history of these records.
    pub fn new(records: &[ManagedRecord], state: &SavedState) -> Self {
        let mut history = Self { routes: state.routes().clone(), ..Self::default() };
        for managed in records {
            let values = state.managed_values(&managed.account_rrset_key());
            for key in managed.detection_keys() {
                let addresses = values.iter().filter_map(|value| value.parse().ok());
                let addresses: Vec<IpAddr> =
                    addresses.filter(|address| Family::of(*address) == key.path.family).collect();
                if !addresses.is_empty() {
                    history.published.entry(key.clone()).or_default().push(addresses);
                }
                history.sole_detections.extend((managed.uplink_selection.names().len() <= 1).then_some(key));
            }
        }
        history
    }

    /// The published addresses of the records of a detection.
    pub(super) fn addresses(&self, key: &DetectionKey) -> Vec<IpAddr> {
        self.published.get(key).map(|records| records.concat()).unwrap_or_default()
    }

    /// Whether services have recently seen two addresses at the same time.
    pub(super) fn has_two_lines(&self, key: &DetectionKey) -> bool {
        key.named_source.is_none() && self.routes.has_two_lines(&key.path)
    }

    /// Whether the agreed address is published already.
    pub(super) fn keeps_address(&self, report: &DetectionReport) -> bool {
        report.address().is_some_and(|address| self.addresses(&report.key()).contains(&address))
    }

    /// Compares the result of a detection with the published addresses. For IPv6, the network is sufficient.
    fn compare(&self, report: &DetectionReport) -> PublishedMatch {
        let whole = report
            .address()
            .and_then(|address| Prefix::covering(address, if address.is_ipv6() { 64 } else { 32 }).ok());
        let networks: Vec<Prefix> =
            report.agreed_networks().into_iter().map(|(network, _)| network).chain(whole).collect();
        let is_detected = |address: &IpAddr| networks.iter().any(|network| network.contains(*address));
        let is_related = |other: &DetectionKey| {
            other.named_source == report.named_source && other.path.uplink == report.uplink
        };
        match self.published.get(&report.key()) {
            None if self.published.keys().any(is_related) => PublishedMatch::OtherFamily,
            None => PublishedMatch::Nothing,
            Some(records) if records.iter().all(|record| record.iter().any(is_detected)) => {
                PublishedMatch::Same
            }
            Some(_) => PublishedMatch::Different,
        }
    }
}

impl ReviewSetup {
    /// The current state of this machine's network.
    pub(super) async fn read_network(&self) -> LocalNetwork {
        match &self.local_network {
            Some(read) => read().await,
            None => LocalNetwork::default(),
        }
    }

    /// Finds a detour and decides about it. `networks` are the states before and after the detection, because a VPN
    /// may start or end in between.
    pub(super) fn find_detour(
        &self,
        report: &DetectionReport,
        networks: [&LocalNetwork; 2],
        history: &DetectionHistory,
    ) -> Option<DetourFinding> {
        let vpns = |family: Family| networks.map(|network| network.vpn_interfaces.get(&family));
        // An uplink does not use the route that a VPN changes.
        let [before, after] = if report.uplink.is_none() { vpns(report.family()) } else { [None, None] };
        let (published, is_stable) = (history.compare(report), before == after);
        // A VPN can turn off a family on all interfaces. But if one of several uplinks is missing, the others take over.
        if report.is_absent() && history.sole_detections.contains(&report.key()) {
            let mut vpns = Family::BOTH.into_iter().flat_map(vpns).flatten().cloned().map(Detour::Vpn);
            let detour =
                vpns.find(|vpn| !self.allow_vpn && history.routes.may_block_family(vpn, published))?;
            return Some(DetourFinding { detour, decision: DetourDecision::Hold, published, is_stable });
        }

        let vpn_of = |details: &AnswerDetails| match details.local_address {
            _ if report.uplink.is_some() => None,
            Some(address) => networks.iter().rev().find_map(|network| network.vpn_with_address(address)),
            // Programs and tunnels do not show their connections.
            None => after.or(before).cloned(),
        };
        let detour = detour_of_result(report, vpn_of)?;
        let decision = if self.allow_vpn {
            DetourDecision::Allow
        } else {
            history.routes.decide(&report.path(), &detour, published)
        };
        Some(DetourFinding { detour, decision, published, is_stable })
    }

    /// Replaces a temporary address by the permanent one, if services have reported it. Other sources report an address
    /// that the user has chosen.
    pub(super) fn replace_temporary_address(
        &self,
        report: &mut DetectionReport,
        parts: &[AddressPart],
        (network, filters): (&LocalNetwork, &AddressFilters),
        history: &DetectionHistory,
    ) {
        let Some(address) = report.address().filter(|address| network.is_temporary(*address)) else { return };
        let is_from_services =
            report.verdict().agreeing().all(|ballot| report.source(ballot.source).is_remote());
        if self.temporary_ipv6 || !is_from_services {
            report.temporary = Some(TemporaryAddress::Chosen);
            return;
        }
        let published = history.addresses(&report.key());
        if let Some(permanent) = network.permanent_address(address, &published, filters) {
            report.detection.replace_address(address, permanent);
            report.temporary = Some(TemporaryAddress::Replaced(address));
        } else if parts.is_empty() || parts.contains(&AddressPart::Whole) {
            report.temporary = Some(TemporaryAddress::WithoutPermanent);
        }
    }

    /// Notes the other IPv6 addresses of this machine, among which each record chooses.
    pub(super) fn note_other_addresses(
        &self,
        report: &mut DetectionReport,
        (network, filters): (&LocalNetwork, &AddressFilters),
    ) {
        let local = report
            .verdict()
            .agreeing()
            .map(|ballot| report.source(ballot.source))
            .find(|source| !source.is_remote());
        report.equivalent_addresses =
            match (local.and_then(|local| report.answer_details(local)), report.address()) {
                (Some(details), _) => details.equivalent_addresses.clone(),
                (None, Some(address @ IpAddr::V6(_))) if !self.temporary_ipv6 => {
                    network.permanent_addresses(address, filters)
                }
                (None, _) => Vec::new(),
            };

        // With a source or an uplink, the user has chosen the interface.
        if report.named_source.is_none() && report.uplink.is_none() {
            let seen = report.verdict().ballots.iter().filter_map(|ballot| match ballot.opinion {
                Opinion::Address(address @ IpAddr::V6(_)) => Some(address),
                Opinion::Address(IpAddr::V4(_)) | Opinion::NoAddress => None,
            });
            report.other_interfaces = network.other_interfaces(&seen.collect::<Vec<_>>(), filters);
        }
    }
}

/// The detour through which the agreed address or network was detected. `vpn_of` returns the VPN that has
/// carried an answer. There is none if a source confirms the result that the user has chosen, or that is in the local network.
fn detour_of_result(
    report: &DetectionReport,
    vpn_of: impl Fn(&AnswerDetails) -> Option<String>,
) -> Option<Detour> {
    let verdict = report.verdict();
    let networks = verdict.networks.iter().map(|(length, _)| AddressPart::Network(*length));
    let ballots = networks.chain([AddressPart::Whole]).flat_map(|part| verdict.agreeing_on_part(part));
    let mut detour = None;
    for ballot in ballots {
        let details = &report.detection.answers.iter().find(|answer| answer.source == ballot.source)?.details;
        let found = match details.server.and_then(Detour::of_server) {
            Some(proxy) => Some(proxy),
            None if !report.source(ballot.source).is_remote() => {
                Some(Detour::Vpn(details.vpn_interface.clone()?))
            }
            None if details.server.is_some_and(is_in_local_network) => return None,
            // A transparent proxy also forwards connections to services that have no name.
            None => vpn_of(details).map(Detour::Vpn),
        };
        // If there are both, the choice must not depend on the order of the answers.
        if !matches!(detour, Some(Detour::TransparentProxy(_))) {
            detour = found.or(detour);
        }
    }
    detour
}

/// Saves on which way the public address was detected.
pub(super) fn note_route(routes: &mut RouteHistory, report: &DetectionReport, now: u64) {
    match &report.detour {
        // A named source need not use the route to the Internet.
        _ if report.named_source.is_some() => {}
        None if report.has_result() => {
            routes.note_direct(&report.path(), now);
            routes.note_two_lines(&report.path(), (report.has_two_lines, report.has_second_address()), now);
        }
        Some(DetourFinding { detour, decision, published, is_stable: true }) => {
            routes.note_detour(&report.path(), (detour, *published), *decision, now);
        }
        Some(_) | None => {}
    }
}
