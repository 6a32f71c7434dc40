//! Finds detours: VPNs and transparent proxies, through which address services see another address
//! than this machine's. `dynflare_core::quorum::uplink::detour` decides whether such an address is
//! published.

use crate::detection::{DetectionReport, DetourFinding};
use crate::round::address::detection_history::DetectionHistory;
use crate::round::address::review::ReviewSetup;
use dynflare_core::Timestamp;
use dynflare_core::address::Family;
use dynflare_core::quorum::uplink::detour::{Detour, DetourDecision, PublishedMatch, RouteHistory};
use dynflare_core::quorum::uplink::new_vpn::VpnVerdict;
use dynflare_core::quorum::{AddressPart, Ballot};
use dynflare_net::connection::local_address::is_in_local_network;
use dynflare_source::AnswerDetails;
use dynflare_source::interface::local_network::LocalNetwork;

/// This machine's network before and after a detection. A VPN may start or end in between.
#[derive(Clone, Copy)]
pub(crate) struct NetworkSnapshots<'a> {
    pub(crate) before: &'a LocalNetwork,
    pub(crate) after: &'a LocalNetwork,
}

impl<'a> NetworkSnapshots<'a> {
    /// The interfaces of the VPNs that route a family: before and after the detection.
    fn vpn_interfaces(self, family: Family) -> [Option<&'a String>; 2] {
        [self.before.vpn_interfaces.get(&family), self.after.vpn_interfaces.get(&family)]
    }

    /// Whether a detection has had the same route all the time. An uplink does not use the route
    /// that a VPN changes.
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
            return self
                .after
                .vpn_with_address(address)
                .or_else(|| self.before.vpn_with_address(address));
        }

        // Programs and tunnels do not show their connections.
        let [before, after] = self.vpn_interfaces(report.family());
        after.or(before).cloned()
    }
}

impl ReviewSetup {
    /// Finds the detour of a detection, and decides whether its result is published.
    pub(super) fn find_detour(
        &self,
        report: &DetectionReport,
        snapshots: NetworkSnapshots,
        history: &DetectionHistory,
    ) -> Option<DetourFinding> {
        let published = history.compare(report);
        let is_stable = snapshots.is_stable(report);

        // Many VPNs turn off IPv6, which must not count as a lost address. That only matters if a
        // record has no other uplink.
        if report.is_absent() && history.is_sole_detection(&report.key()) {
            let vpn = self.find_blocking_vpn(snapshots, &history.routes, published);
            return vpn.map(|detour| DetourFinding {
                detour,
                decision: DetourDecision::Hold,
                published,
                is_stable,
                new_vpn: None,
            });
        }

        let detour = detour_of_result(report, snapshots)?;
        let decision = if self.allow_vpn {
            DetourDecision::Allow
        } else {
            history.routes.decide(&report.path(), &detour, published)
        };

        let is_new_vpn = !self.allow_vpn
            && history.routes.is_new_vpn(
                &report.path(),
                (&detour, published),
                history.has_published,
            );
        let new_vpn = is_new_vpn.then_some(VpnVerdict::Hold);
        Some(DetourFinding { detour, decision, published, is_stable, new_vpn })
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
            // Without an IPv6 address of its own, the kernel borrows that of any interface, such as
            // Tailscale's. That does not show that the VPN carries traffic.
            if family == Family::V6 && !snapshots.after.has_own_ipv6() {
                continue;
            }

            for interface in snapshots.vpn_interfaces(family).into_iter().flatten() {
                let vpn = Detour::Vpn(interface.clone());
                if routes.may_block_family(&vpn, published) {
                    return Some(vpn);
                }
            }
        }
        None
    }
}

/// What one answer shows about the way to the agreed address.
enum AnswerRoute {
    /// It confirms the address, whatever way the other answers have taken.
    Confirming,
    Through(Detour),
    /// It has taken no known detour, but other answers may have.
    Ordinary,
}

/// The detour through which the agreed address or network was detected. One confirming answer rules
/// it out.
fn detour_of_result(report: &DetectionReport, snapshots: NetworkSnapshots) -> Option<Detour> {
    let verdict = report.verdict();
    let networks = verdict.networks.iter().map(|(length, _)| AddressPart::Network(*length));
    let ballots =
        networks.chain([AddressPart::Whole]).flat_map(|part| verdict.agreeing_on_part(part));

    let mut found = None;
    for ballot in ballots {
        match route_of_answer(report, ballot, snapshots) {
            AnswerRoute::Confirming => return None,
            AnswerRoute::Ordinary => {}
            AnswerRoute::Through(detour) => {
                // A proxy takes precedence over a VPN, so that the order of the answers does not
                // matter.
                if !matches!(found, Some(Detour::TransparentProxy(_))) {
                    found = Some(detour);
                }
            }
        }
    }
    found
}

fn route_of_answer(
    report: &DetectionReport,
    ballot: &Ballot,
    snapshots: NetworkSnapshots,
) -> AnswerRoute {
    let Some(answer) =
        report.detection.answers.iter().find(|answer| answer.source == ballot.source)
    else {
        // Each ballot comes from an answer, so this does not happen.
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

    // A proxy only shows in the address to which a name resolves. A service that is asked by its IP
    // address can be behind one without any sign, so an ordinary answer confirms nothing.
    match snapshots.vpn_of_answer(report, details) {
        Some(interface) => AnswerRoute::Through(Detour::Vpn(interface)),
        None => AnswerRoute::Ordinary,
    }
}

/// Saves on which way the public address was detected.
pub(crate) fn note_route(routes: &mut RouteHistory, report: &DetectionReport, now: Timestamp) {
    // A named source need not use the route to the Internet.
    if report.named_source.is_some() {
        return;
    }

    match &report.detour {
        None if report.has_result() => {
            routes.note_direct(&report.path(), now);

            // Behind a router with two Internet connections, some services report a second address.
            let is_assumed = report.has_two_lines;
            let was_seen = report.has_second_address();
            routes.note_two_lines(&report.path(), (is_assumed, was_seen), now);
        }
        Some(DetourFinding { detour, decision, published, is_stable: true, new_vpn: None }) => {
            routes.note_detour(&report.path(), (detour, *published), *decision, now);
        }
        _ => {}
    }
}
