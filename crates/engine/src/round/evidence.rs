//! Determines the known addresses for a record: which detections it needs, and which of its uplinks it
//! follows.

use super::detections::{
    DetectionPath, DetectionProgress, RunningDetections, detected_address, detected_networks,
};
use super::{DetectionSetup, ManagedRecord};
use crate::detection::DetectionReport;
use dynflare_core::address::{DetectedAddress, Family};
use dynflare_core::desired::AgreedAddresses;
use dynflare_core::quorum::{AddressPart, Opinion, QuorumOutcome};
use dynflare_core::saved_state::SavedState;
use dynflare_core::uplink::{
    UplinkCandidate, UplinkChoice, UplinkHistory, UplinkSelection, UplinkState, choose,
};
use std::sync::Arc;

/// The known addresses for a record, and their origin.
pub(super) struct KnownAddresses {
    /// The addresses of each family, once for each uplink that contributes values.
    pub(super) addresses: Vec<AgreedAddresses>,
    /// The detections behind them.
    pub(super) reports: Vec<Arc<DetectionReport>>,
}

/// The detection paths that a record needs.
pub(super) fn required_detection_paths(managed: &ManagedRecord) -> Vec<DetectionPath> {
    if managed.known_addresses.is_some() {
        return Vec::new();
    }
    let families = managed.template.families();
    let paths = |uplink: Option<&Arc<str>>| {
        let uplink = uplink.cloned();
        families
            .iter()
            .map(move |family| DetectionPath { family: *family, uplink: uplink.clone() })
            .collect::<Vec<_>>()
    };
    match &managed.uplink_selection {
        UplinkSelection::Default => paths(None),
        UplinkSelection::InTurn(names) | UplinkSelection::All(names) => {
            names.iter().flat_map(|name| paths(Some(name))).collect()
        }
    }
}

/// The detection paths that a record needs, with the parts of the address.
pub(super) fn required_address_parts(managed: &ManagedRecord) -> Vec<(DetectionPath, AddressPart)> {
    let needs = managed.template.needs();
    let for_path = |path: DetectionPath| {
        let parts = needs.iter().filter(|(family, _)| *family == path.family).map(|(_, part)| *part);
        parts.map(|part| (path.clone(), part)).collect::<Vec<_>>()
    };
    required_detection_paths(managed).into_iter().flat_map(for_path).collect()
}

/// The data for selecting an uplink: the detections, their settings and the results of earlier rounds.
#[derive(Clone, Copy)]
pub(super) struct UplinkSelector<'a> {
    pub(super) detections: &'a RunningDetections,
    pub(super) setup: &'a DetectionSetup,
    pub(super) history: &'a UplinkHistory,
    pub(super) now: u64,
}

impl UplinkSelector<'_> {
    /// The known addresses for a record. `None` while it depends on a running detection.
    pub(super) fn known_addresses(&self, managed: &ManagedRecord) -> Option<KnownAddresses> {
        if let Some(known_addresses) = &managed.known_addresses {
            return Some(KnownAddresses { addresses: vec![known_addresses.clone()], reports: Vec::new() });
        }
        let families = managed.template.families();
        let mut reports = Vec::new();
        let mut observe = |family: Family, uplink: Option<&Arc<str>>| match self.progress(family, uplink) {
            DetectionProgress::Pending => None,
            DetectionProgress::Failed => {
                Some(DetectedAddress::Unknown("an internal error interrupted the detection".to_owned()))
            }
            DetectionProgress::Finished(one) => {
                let found = detected_address(&one);
                reports.push(one);
                Some(found)
            }
        };
        let with_networks = |agreed: AgreedAddresses, uplink: Option<&Arc<str>>| match self
            .progress(Family::V6, uplink)
        {
            DetectionProgress::Finished(one) if families.contains(&Family::V6) => detected_networks(&one)
                .into_iter()
                .fold(agreed, |agreed, (length, network)| agreed.with_network(length, network)),
            DetectionProgress::Finished(_) | DetectionProgress::Failed | DetectionProgress::Pending => agreed,
        };
        let mut all_addresses = match &managed.uplink_selection {
            UplinkSelection::Default => {
                vec![with_networks(collect_addresses(&families, |family| observe(family, None))?, None)]
            }
            UplinkSelection::InTurn(names) => {
                let all_addresses =
                    collect_addresses(&families, |family| match self.choice(managed, family) {
                        UplinkChoice::Wait => None,
                        UplinkChoice::Follow(index) => observe(family, Some(&names[index])),
                        UplinkChoice::Nowhere => {
                            let found: Vec<DetectedAddress> = names
                                .iter()
                                .map(|name| observe(family, Some(name)))
                                .collect::<Option<_>>()?;
                            let absent = found.iter().all(|one| *one == DetectedAddress::NoAddress);
                            let unknown = || DetectedAddress::Unknown("no uplink is working".to_owned());
                            Some(if absent { DetectedAddress::NoAddress } else { unknown() })
                        }
                    })?;
                vec![match self.choice(managed, Family::V6) {
                    UplinkChoice::Follow(index) => with_networks(all_addresses, Some(&names[index])),
                    UplinkChoice::Wait | UplinkChoice::Nowhere => all_addresses,
                }]
            }
            UplinkSelection::All(names) => {
                let mut all_addresses = Vec::new();
                for name in names {
                    let addresses = collect_addresses(&families, |family| {
                        let found = observe(family, Some(name))?;
                        Some(self.address_or_last(managed, family, name, found))
                    })?;
                    all_addresses.push(with_networks(addresses, Some(name)));
                }
                all_addresses
            }
        };
        for one in &reports {
            let position = one.uplink.as_ref().and_then(|uplink| match &managed.uplink_selection {
                UplinkSelection::All(names) => names.iter().position(|name| name == uplink),
                UplinkSelection::Default | UplinkSelection::InTurn(_) => None,
            });
            let base = all_addresses[position.unwrap_or(0)].clone();
            let additional =
                one.additional_addresses().into_iter().map(|address| base.for_additional_address(address));
            all_addresses.extend(additional);
        }
        Some(KnownAddresses { addresses: all_addresses, reports })
    }

    /// If one of several published uplinks does not respond, its previous address is kept as long as another
    /// uplink works. The record stays up to date for the working uplinks, and no value is removed without
    /// certainty.
    fn address_or_last(
        &self,
        managed: &ManagedRecord,
        family: Family,
        name: &Arc<str>,
        found: DetectedAddress,
    ) -> DetectedAddress {
        let DetectedAddress::Unknown(_) = found else { return found };
        if matches!(self.progress(family, Some(name)), DetectionProgress::Finished(report) if report.is_held())
        {
            // The uplink works, so the user must see that its address is unknown.
            return found;
        }
        let has_agreed = |name: &Arc<str>| self.state(managed, family, name) == UplinkState::Agreed;
        let seen = self
            .history
            .observation(name, family)
            .filter(|_| managed.uplink_selection.names().iter().any(has_agreed));
        match seen {
            // An agreement about the network is more recent than the previous address.
            Some(seen) if !has_agreed(name) => DetectedAddress::Address(seen.address),
            Some(_) | None => found,
        }
    }

    fn progress(&self, family: Family, uplink: Option<&Arc<str>>) -> DetectionProgress {
        self.detections.progress(&DetectionPath { family, uplink: uplink.cloned() })
    }

    /// The state of an uplink: whether all parts of the address that the record needs were agreed on.
    ///
    /// If not, the record may switch to the address of another uplink. This requires certainty that the
    /// uplink has failed. A missing answer is sufficient, and so are fewer answers than the quorum, because
    /// servers within the provider's own network may respond although the rest of the Internet is
    /// unreachable. Contradictory answers and those of a detour mean that the uplink works, and a detection
    /// that panicked says nothing.
    fn state(&self, managed: &ManagedRecord, family: Family, uplink: &Arc<str>) -> UplinkState {
        let report = match self.progress(family, Some(uplink)) {
            DetectionProgress::Pending => return UplinkState::Pending,
            DetectionProgress::Failed => return UplinkState::Unclear,
            DetectionProgress::Finished(report) => report,
        };
        let needs = managed.template.needs();
        let parts = needs.iter().filter(|(other, _)| *other == family);
        let outcomes: Vec<QuorumOutcome> =
            parts.map(|(_, part)| report.verdict().outcome_for_part(*part)).collect();
        if outcomes.contains(&QuorumOutcome::Split) || (report.is_held() && report.has_result()) {
            UplinkState::Unclear
        } else if outcomes.iter().all(|outcome| matches!(outcome, QuorumOutcome::Agreed(Opinion::Address(_))))
        {
            UplinkState::Agreed
        } else {
            UplinkState::Silent
        }
    }

    /// The uplink that the record follows for this family.
    fn choice(&self, managed: &ManagedRecord, family: Family) -> UplinkChoice {
        let (uplinks, names) = (&managed.uplink_selection, managed.uplink_selection.names());
        let candidates: Vec<UplinkCandidate> = names
            .iter()
            .map(|name| UplinkCandidate {
                standing: self.state(managed, family, name),
                since: self.history.observation(name, family).and_then(|seen| seen.since),
                hold_down: self.setup.uplinks.get(name).map_or(0, |uplink| uplink.hold_down.as_secs()),
            })
            .collect();
        let current = self.history.selected_uplink(&uplinks.key(), family);
        let current = current.and_then(|current| names.iter().position(|name| **name == *current));
        choose(&candidates, current, self.now)
    }

    /// Saves which uplinks the record follows. Called after all of its detections.
    pub(super) fn remember(&self, managed: &ManagedRecord, state: &mut SavedState) {
        for family in managed.template.families() {
            if let (UplinkSelection::InTurn(names), UplinkChoice::Follow(index)) =
                (&managed.uplink_selection, self.choice(managed, family))
                && self.state(managed, family, &names[index]) == UplinkState::Agreed
            {
                state.uplinks.note_selected(&managed.uplink_selection.key(), family, &names[index]);
            }
        }
    }
}

/// Calls `observe` for each required family. The others are unknown.
fn collect_addresses(
    families: &[Family],
    mut observe: impl FnMut(Family) -> Option<DetectedAddress>,
) -> Option<AgreedAddresses> {
    let mut observe_if_needed = |family: Family| {
        if families.contains(&family) {
            observe(family)
        } else {
            Some(DetectedAddress::Unknown("not needed".to_owned()))
        }
    };
    Some(AgreedAddresses::new(observe_if_needed(Family::V4)?, observe_if_needed(Family::V6)?))
}
