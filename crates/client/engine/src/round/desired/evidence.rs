//! Determines the known addresses for a record: the results of its detections, and which of its
//! uplinks it follows.

use crate::detection::DetectionReport;
use crate::round::address::detections::DetectionProgress;
use crate::round::context::RoundContext;
use crate::round::managed_record::AddressInput;
use crate::round::record::RoundRecord;
use dynflare_core::address::{DetectedAddress, Family};
use dynflare_core::desired::AgreedAddresses;
use dynflare_core::quorum::uplink::{
    UplinkCandidate, UplinkChoice, UplinkSelection, UplinkState, choose,
};
use dynflare_core::quorum::{Opinion, QuorumOutcome};
use dynflare_core::saved_state::SavedState;
use dynflare_core::whole_seconds;
use std::net::IpAddr;
use std::sync::Arc;
use std::time::Duration;

/// The known addresses for a record, and their origin.
#[derive(Clone)]
pub(crate) struct KnownAddresses {
    /// The addresses of each family, once for each uplink that contributes values.
    pub(crate) addresses: Vec<AgreedAddresses>,
    /// The detections behind them.
    pub(crate) reports: Vec<Arc<DetectionReport>>,
}

/// Selects the uplinks and addresses of a record, from the detections and the results of earlier
/// rounds.
pub(crate) struct UplinkSelector<'a> {
    pub(crate) record: RoundRecord<'a>,
    /// The addresses that the record prefers if the machine has several, best first.
    pub(crate) preferred: &'a [IpAddr],
}

/// The uplinks that provide one entry of [`KnownAddresses::addresses`].
#[derive(Clone, Copy)]
enum Route<'a> {
    /// The default route of the machine.
    Default,
    /// One of these uplinks, chosen for each family.
    Failover(&'a [Arc<str>]),
    /// This uplink, for a record that has the addresses of all its uplinks.
    Uplink(&'a Arc<str>),
}

type Reports = Vec<Arc<DetectionReport>>;

impl UplinkSelector<'_> {
    /// The known addresses for the record. `None` while it depends on a running detection.
    pub(crate) fn known_addresses(&self) -> Option<KnownAddresses> {
        let addresses = match &self.record.addresses {
            AddressInput::Pool | AddressInput::Source(_) => return self.detected_addresses(),
            AddressInput::Given(addresses) => vec![addresses.clone()],
            // Without any addresses, a template has no values.
            AddressInput::Withdrawn => Vec::new(),
        };
        Some(KnownAddresses { addresses, reports: Vec::new() })
    }

    fn detected_addresses(&self) -> Option<KnownAddresses> {
        let routes = match &self.record.uplink_selection {
            UplinkSelection::Default => vec![Route::Default],
            UplinkSelection::InTurn(names) => vec![Route::Failover(names)],
            UplinkSelection::All(names) => names.iter().map(Route::Uplink).collect(),
        };

        let mut addresses = Vec::new();
        let mut reports = Reports::new();
        for route in routes {
            let ipv4 = self.route_address(Family::V4, route, &mut reports)?;
            let ipv6 = self.route_address(Family::V6, route, &mut reports)?;
            addresses.push(self.with_ipv6_networks(AgreedAddresses::new(ipv4, ipv6), route));
        }

        // Each further address of a detection gets an entry that is based on that of its route.
        for report in &reports {
            let base = addresses[self.route_index(report)].clone();
            for address in report.additional_addresses() {
                addresses.push(base.for_additional_address(address));
            }
        }
        Some(KnownAddresses { addresses, reports })
    }

    /// The address of a route. Adds the detections behind it to `reports`. `None` while one of them
    /// is running.
    fn route_address(
        &self,
        family: Family,
        route: Route<'_>,
        reports: &mut Reports,
    ) -> Option<DetectedAddress> {
        if !self.needs_family(family) {
            return Some(DetectedAddress::Unknown("not needed".to_owned()));
        }

        match route {
            Route::Default => self.read_detection(family, None, reports),
            Route::Failover(names) => match self.choice(family) {
                UplinkChoice::Wait => None,
                UplinkChoice::Follow(index) => {
                    self.read_detection(family, Some(&names[index]), reports)
                }
                UplinkChoice::Nowhere => self.address_without_uplink(family, names, reports),
            },
            Route::Uplink(name) => {
                let found = self.read_detection(family, Some(name), reports)?;
                Some(self.address_or_last(family, name, found))
            }
        }
    }

    /// The result if none of these uplinks works. The address only counts as absent if it is absent
    /// on each of them.
    fn address_without_uplink(
        &self,
        family: Family,
        names: &[Arc<str>],
        reports: &mut Reports,
    ) -> Option<DetectedAddress> {
        let mut is_absent = true;
        for name in names {
            if self.read_detection(family, Some(name), reports)? != DetectedAddress::NoAddress {
                is_absent = false;
            }
        }

        if is_absent {
            Some(DetectedAddress::NoAddress)
        } else {
            Some(DetectedAddress::Unknown("no uplink is working".to_owned()))
        }
    }

    /// The result of one detection. Adds its report to `reports`. `None` while it is running.
    fn read_detection(
        &self,
        family: Family,
        uplink: Option<&Arc<str>>,
        reports: &mut Reports,
    ) -> Option<DetectedAddress> {
        match self.progress(family, uplink) {
            DetectionProgress::Pending => None,
            DetectionProgress::Failed => Some(DetectedAddress::Unknown(
                "an internal error interrupted the detection".to_owned(),
            )),
            DetectionProgress::Finished(report) => {
                let found = report.detected_address();
                reports.push(report);
                Some(found)
            }
        }
    }

    /// Adds the networks that the IPv6 detection of a route has found.
    fn with_ipv6_networks(&self, addresses: AgreedAddresses, route: Route<'_>) -> AgreedAddresses {
        let uplink = match route {
            Route::Default => None,
            Route::Failover(names) => match self.choice(Family::V6) {
                UplinkChoice::Follow(index) => Some(&names[index]),
                UplinkChoice::Wait | UplinkChoice::Nowhere => return addresses,
            },
            Route::Uplink(name) => Some(name),
        };

        match self.progress(Family::V6, uplink) {
            DetectionProgress::Finished(report) if self.needs_family(Family::V6) => {
                report.add_networks_to(addresses)
            }
            DetectionProgress::Pending
            | DetectionProgress::Failed
            | DetectionProgress::Finished(_) => addresses,
        }
    }

    /// The position of a detection's route. Only a record with the addresses of all its uplinks has
    /// several routes.
    fn route_index(&self, report: &DetectionReport) -> usize {
        match &self.record.uplink_selection {
            UplinkSelection::All(names) => {
                names.iter().position(|name| Some(name) == report.uplink.as_ref()).unwrap_or(0)
            }
            UplinkSelection::Default | UplinkSelection::InTurn(_) => 0,
        }
    }

    fn needs_family(&self, family: Family) -> bool {
        self.record.template.families().contains(&family)
    }

    /// If one of several published uplinks does not respond, its previous address is kept as long
    /// as another uplink works. The record stays up to date for the working uplinks, and no value
    /// is removed without certainty.
    fn address_or_last(
        &self,
        family: Family,
        name: &Arc<str>,
        found: DetectedAddress,
    ) -> DetectedAddress {
        let DetectedAddress::Unknown(_) = found else { return found };
        if let DetectionProgress::Finished(report) = self.progress(family, Some(name))
            && report.is_held()
        {
            // The uplink works, so the user must see that its address is unknown.
            return found;
        }

        let has_agreed = |name: &Arc<str>| self.state(family, name) == UplinkState::Agreed;
        let is_any_agreed = self.record.uplink_selection.names().iter().any(has_agreed);
        match self.record.context.uplink_history.observation(name, family) {
            // An agreement about the network is more recent than the previous address.
            Some(seen) if is_any_agreed && !has_agreed(name) => {
                DetectedAddress::Address(seen.address)
            }
            _ => found,
        }
    }

    /// The progress of a detection. A finished one has the address that this record prefers.
    fn progress(&self, family: Family, uplink: Option<&Arc<str>>) -> DetectionProgress {
        match self.record.context.detections.progress(&self.record.detection_key(family, uplink)) {
            DetectionProgress::Finished(report) => {
                let own = report.for_record(&self.record.template, self.preferred);
                DetectionProgress::Finished(own.map_or(report, Arc::new))
            }
            progress => progress,
        }
    }

    /// The state of an uplink: whether all parts of the address that the record needs were agreed
    /// on.
    ///
    /// If not, the record may switch to the address of another uplink. This requires certainty that
    /// the uplink has failed. A missing answer is sufficient, and so are fewer answers than the
    /// quorum, because servers within the provider's own network may respond although the rest of
    /// the Internet is unreachable. Contradictory answers and those of a detour mean that the
    /// uplink works, and a detection that panicked says nothing.
    fn state(&self, family: Family, uplink: &Arc<str>) -> UplinkState {
        let report = match self.progress(family, Some(uplink)) {
            DetectionProgress::Pending => return UplinkState::Pending,
            DetectionProgress::Failed => return UplinkState::Unclear,
            DetectionProgress::Finished(report) => report,
        };

        let needs = self.record.template.needs();
        let parts = needs.iter().filter(|(other, _)| *other == family);
        let outcomes: Vec<QuorumOutcome> =
            parts.map(|(_, part)| report.verdict().outcome_for_part(*part)).collect();

        if outcomes.contains(&QuorumOutcome::Split) || (report.is_held() && report.has_result()) {
            UplinkState::Unclear
        } else if outcomes
            .iter()
            .all(|outcome| matches!(outcome, QuorumOutcome::Agreed(Opinion::Address(_))))
        {
            UplinkState::Agreed
        } else {
            UplinkState::Silent
        }
    }

    /// The uplink that the record follows for this family.
    fn choice(&self, family: Family) -> UplinkChoice {
        let uplinks = &self.record.uplink_selection;
        let names = uplinks.names();
        let RoundContext { round, uplink_history, .. } = self.record.context;
        let candidate = |name: &Arc<str>| UplinkCandidate {
            standing: self.state(family, name),
            since: uplink_history.observation(name, family).and_then(|seen| seen.since),
            hold_down: round
                .detection
                .uplinks
                .get(name)
                .map_or(Duration::ZERO, |uplink| whole_seconds(uplink.hold_down)),
        };
        let candidates: Vec<UplinkCandidate> = names.iter().map(candidate).collect();

        let current = uplink_history.selected_uplink(&uplinks.key(), family);
        let current = current.and_then(|current| names.iter().position(|name| **name == *current));
        choose(&candidates, current, round.now)
    }

    /// Saves which uplinks the record follows. Called after all of its detections.
    pub(crate) fn remember(&self, state: &mut SavedState) {
        let uplinks = &self.record.uplink_selection;
        let UplinkSelection::InTurn(names) = uplinks else { return };

        for family in self.record.template.families() {
            if let UplinkChoice::Follow(index) = self.choice(family)
                && self.state(family, &names[index]) == UplinkState::Agreed
            {
                state.uplinks.note_selected(&uplinks.key(), family, &names[index]);
            }
        }
    }
}
