//! Reviews the result of a vote with what only this machine knows. All services can agree on an address that should not
//! be published: that of a VPN or a transparent proxy, or a temporary IPv6 address.

use super::{DetectionPath, ManagedRecord};
use crate::detection::{DetectionKey, DetectionReport, DetourFinding, TemporaryAddress};
use dynflare_core::address::{Family, Prefix};
use dynflare_core::detour::{Detour, DetourDecision, PublishedMatch, RouteHistory};
use dynflare_core::quorum::{AddressPart, Ballot, Opinion};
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

/// The published addresses of one record.
type RecordAddresses = Vec<IpAddr>;

/// What earlier rounds have detected and published.
#[derive(Clone, Debug, Default)]
pub struct DetectionHistory {
    routes: RouteHistory,
    /// For each detection, its records that have addresses.
    published: BTreeMap<DetectionKey, Vec<RecordAddresses>>,
    /// The detections of records that have no other uplink.
    sole_detections: BTreeSet<DetectionKey>,
    /// In a [`RegularCheck`](super::RegularCheck): for each path, the last agreed address, and the source that confirms it next.
    pub(super) confirmations: BTreeMap<DetectionPath, (IpAddr, String)>,
}

impl DetectionHistory {
    /// The history of these records.
    pub fn new(records: &[ManagedRecord], state: &SavedState) -> Self {
        let mut history = Self { routes: state.routes().clone(), ..Self::default() };
        for managed in records {
            let values = state.managed_values(&managed.account_rrset_key());
            for key in managed.detection_keys() {
                let mut addresses: Vec<IpAddr> =
                    values.iter().filter_map(|value| value.parse().ok()).collect();
                addresses.retain(|address| Family::of(*address) == key.path.family);
                if !addresses.is_empty() {
                    history.published.entry(key.clone()).or_default().push(addresses);
                }

                if managed.uplink_selection.names().len() <= 1 {
                    history.sole_detections.insert(key);
                }
            }
        }
        history
    }

    /// The published addresses of the records of a detection.
    pub(super) fn addresses(&self, key: &DetectionKey) -> Vec<IpAddr> {
        self.published.get(key).map(|records| records.concat()).unwrap_or_default()
    }

    /// Whether this machine has two Internet connections, because services have recently seen two addresses at once.
    pub(super) fn has_two_lines(&self, key: &DetectionKey) -> bool {
        key.named_source.is_none() && self.routes.has_two_lines(&key.path)
    }

    /// Whether the agreed address is published already.
    pub(super) fn keeps_address(&self, report: &DetectionReport) -> bool {
        report.address().is_some_and(|address| self.addresses(&report.key()).contains(&address))
    }

    /// Compares the result of a detection with the published addresses. For IPv6, the network is sufficient.
    fn compare(&self, report: &DetectionReport) -> PublishedMatch {
        let Some(records) = self.published.get(&report.key()) else {
            let is_related = |other: &DetectionKey| {
                other.named_source == report.named_source && other.path.uplink == report.uplink
            };
            let has_other_family = self.published.keys().any(is_related);
            return if has_other_family { PublishedMatch::OtherFamily } else { PublishedMatch::Nothing };
        };

        let networks = detected_networks(report);
        let is_detected = |address: &IpAddr| networks.iter().any(|network| network.contains(*address));
        if records.iter().all(|addresses| addresses.iter().any(is_detected)) {
            PublishedMatch::Same
        } else {
            PublishedMatch::Different
        }
    }
}

/// The agreed networks, and the network of the agreed address. For IPv4, that is the address itself.
fn detected_networks(report: &DetectionReport) -> Vec<Prefix> {
    let mut networks: Vec<Prefix> =
        report.agreed_networks().into_iter().map(|(network, _)| network).collect();
    if let Some(address) = report.address() {
        let length = if address.is_ipv6() { 64 } else { 32 };
        if let Ok(network) = Prefix::covering(address, length) {
            networks.push(network);
        }
    }
    networks
}

/// This machine's network before and after a detection. A VPN may start or end in between.
#[derive(Clone, Copy)]
pub(super) struct NetworkSnapshots<'a> {
    pub(super) before: &'a LocalNetwork,
    pub(super) after: &'a LocalNetwork,
}

impl<'a> NetworkSnapshots<'a> {
    /// The interfaces of the VPNs that route a family: before and after the detection.
    fn vpn_interfaces(self, family: Family) -> [Option<&'a String>; 2] {
        [self.before.vpn_interfaces.get(&family), self.after.vpn_interfaces.get(&family)]
    }

    /// Whether a detection has had the same route all the time. An uplink does not use the route that a VPN changes.
    fn is_stable(self, report: &DetectionReport) -> bool {
        let [before, after] = self.vpn_interfaces(report.family());
        report.uplink.is_some() || before == after
    }

    /// The interface of the VPN that has carried an answer.
    fn vpn_of_answer(self, report: &DetectionReport, details: &AnswerDetails) -> Option<String> {
        if report.uplink.is_some() {
            return None;
        }
        if let Some(address) = details.local_address {
            return self.after.vpn_with_address(address).or_else(|| self.before.vpn_with_address(address));
        }

        // Programs and tunnels do not show their connections.
        let [before, after] = self.vpn_interfaces(report.family());
        after.or(before).cloned()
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

    /// Finds a detour, which is a VPN or a transparent proxy, and decides whether its address is published.
    pub(super) fn find_detour(
        &self,
        report: &DetectionReport,
        snapshots: NetworkSnapshots,
        history: &DetectionHistory,
    ) -> Option<DetourFinding> {
        let published = history.compare(report);
        let is_stable = snapshots.is_stable(report);

        // A VPN can turn off a whole family, which must not count as a lost address. A record with several uplinks needs no
        // such protection, because its other uplinks take over.
        let has_no_other_uplink = history.sole_detections.contains(&report.key());
        if report.is_absent() && has_no_other_uplink {
            let detour = self.find_blocking_vpn(snapshots, &history.routes, published)?;
            return Some(DetourFinding { detour, decision: DetourDecision::Hold, published, is_stable });
        }

        let detour = detour_of_result(report, snapshots)?;
        let decision = if self.allow_vpn {
            DetourDecision::Allow
        } else {
            history.routes.decide(&report.path(), &detour, published)
        };
        Some(DetourFinding { detour, decision, published, is_stable })
    }

    /// The first VPN, of either family, that may be the reason why an address is absent.
    fn find_blocking_vpn(
        &self,
        snapshots: NetworkSnapshots,
        routes: &RouteHistory,
        published: PublishedMatch,
    ) -> Option<Detour> {
        if self.allow_vpn {
            return None;
        }

        for family in Family::BOTH {
            for interface in snapshots.vpn_interfaces(family).into_iter().flatten() {
                let vpn = Detour::Vpn(interface.clone());
                if routes.may_block_family(&vpn, published) {
                    return Some(vpn);
                }
            }
        }
        None
    }

    /// Replaces a temporary address by the permanent one, if services have reported it. Other sources report an address
    /// that the user has chosen.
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
            report.other_interfaces = network.other_interfaces(&reported_ipv6_addresses(report), filters);
        }
    }

    /// The addresses that a record may have instead of the agreed one. A local source that agrees lists them itself.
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
            Some(_) | None => Vec::new(),
        }
    }
}

/// The IPv6 addresses that sources have voted for.
fn reported_ipv6_addresses(report: &DetectionReport) -> Vec<IpAddr> {
    let addresses = report.verdict().ballots.iter().filter_map(|ballot| match ballot.opinion {
        Opinion::Address(address @ IpAddr::V6(_)) => Some(address),
        Opinion::Address(IpAddr::V4(_)) | Opinion::NoAddress => None,
    });
    addresses.collect()
}

/// What one answer shows about the way to the agreed address.
enum AnswerRoute {
    /// It confirms the address, whatever way the other answers have taken.
    Confirming,
    Through(Detour),
    /// It has taken no known detour, but other answers may have.
    Ordinary,
}

/// The detour through which the agreed address or network was detected. One confirming answer rules it out.
fn detour_of_result(report: &DetectionReport, snapshots: NetworkSnapshots) -> Option<Detour> {
    let verdict = report.verdict();
    let networks = verdict.networks.iter().map(|(length, _)| AddressPart::Network(*length));
    let ballots = networks.chain([AddressPart::Whole]).flat_map(|part| verdict.agreeing_on_part(part));

    let mut found = None;
    for ballot in ballots {
        match route_of_answer(report, ballot, snapshots) {
            AnswerRoute::Confirming => return None,
            AnswerRoute::Ordinary => {}
            AnswerRoute::Through(detour) => {
                // A proxy takes precedence over a VPN, so that the order of the answers does not matter.
                if !matches!(found, Some(Detour::TransparentProxy(_))) {
                    found = Some(detour);
                }
            }
        }
    }
    found
}

fn route_of_answer(report: &DetectionReport, ballot: &Ballot, snapshots: NetworkSnapshots) -> AnswerRoute {
    let Some(answer) = report.detection.answers.iter().find(|answer| answer.source == ballot.source) else {
        return AnswerRoute::Confirming;
    };
    let details = &answer.details;

    if let Some(proxy) = details.server.and_then(Detour::of_server) {
        return AnswerRoute::Through(proxy);
    }
    if !report.source(ballot.source).is_remote() {
        // The user has chosen this source, so it confirms every address that is not of a VPN.
        return match &details.vpn_interface {
            Some(interface) => AnswerRoute::Through(Detour::Vpn(interface.clone())),
            None => AnswerRoute::Confirming,
        };
    }
    if details.server.is_some_and(is_in_local_network) {
        // The way to a server in the own network takes no detour.
        return AnswerRoute::Confirming;
    }

    // A service without a name shows no proxy, although one may forward its connection. So it confirms nothing.
    match snapshots.vpn_of_answer(report, details) {
        Some(interface) => AnswerRoute::Through(Detour::Vpn(interface)),
        None => AnswerRoute::Ordinary,
    }
}

/// Saves on which way the public address was detected.
pub(super) fn note_route(routes: &mut RouteHistory, report: &DetectionReport, now: u64) {
    // A named source need not use the route to the Internet.
    if report.named_source.is_some() {
        return;
    }

    match &report.detour {
        None if report.has_result() => {
            routes.note_direct(&report.path(), now);
            let signs_of_two_lines = (report.has_two_lines, report.has_second_address());
            routes.note_two_lines(&report.path(), signs_of_two_lines, now);
        }
        Some(DetourFinding { detour, decision, published, is_stable: true }) => {
            routes.note_detour(&report.path(), (detour, *published), *decision, now);
        }
        Some(_) | None => {}
    }
}
