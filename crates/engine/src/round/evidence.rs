//! Determines the known addresses for a record: the results of its detections, and which of its uplinks it follows.

use super::detections::{DetectionProgress, detected_address, with_networks};
use super::{AddressInput, ManagedRecord, RoundContext};
use crate::detection::DetectionReport;
use dynflare_core::address::{DetectedAddress, Family};
use dynflare_core::desired::AgreedAddresses;
use dynflare_core::quorum::{Opinion, QuorumOutcome};
use dynflare_core::saved_state::SavedState;
use dynflare_core::uplink::{UplinkCandidate, UplinkChoice, UplinkSelection, UplinkState, choose};
use std::net::IpAddr;
use std::sync::Arc;

/// The known addresses for a record, and their origin.
pub(super) struct KnownAddresses {
    /// The addresses of each family, once for each uplink that contributes values.
    pub(super) addresses: Vec<AgreedAddresses>,
    /// The detections behind them.
    pub(super) reports: Vec<Arc<DetectionReport>>,
}

/// A record with the data for selecting its uplink: the detections, their settings and the results of earlier rounds.
#[derive(Clone, Copy)]
pub(super) struct UplinkSelector<'a> {
    pub(super) context: &'a RoundContext,
    pub(super) managed: &'a ManagedRecord,
    /// The addresses that the record prefers if the machine has several, best first.
    pub(super) preferred: &'a [IpAddr],
}

impl UplinkSelector<'_> {
    /// The known addresses for the record. `None` while it depends on a running detection.
    pub(super) fn known_addresses(&self) -> Option<KnownAddresses> {
        let addresses = match &self.managed.addresses {
            AddressInput::Pool | AddressInput::Source(_) => return self.detected_addresses(),
            AddressInput::Given(addresses) => vec![addresses.clone()],
            // Without any addresses, a template has no values.
            AddressInput::Withdrawn => Vec::new(),
        };
        Some(KnownAddresses { addresses, reports: Vec::new() })
    }

    fn detected_addresses(&self) -> Option<KnownAddresses> {
        let families = self.managed.template.families();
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
        let with_networks = |agreed, uplink: Option<&Arc<str>>| match self.progress(Family::V6, uplink) {
            DetectionProgress::Finished(one) if families.contains(&Family::V6) => with_networks(agreed, &one),
            _ => agreed,
        };

        let mut all_addresses = match &self.managed.uplink_selection {
            UplinkSelection::Default => {
                vec![with_networks(collect_addresses(&families, |family| observe(family, None))?, None)]
            }
            UplinkSelection::InTurn(names) => {
                let all_addresses = collect_addresses(&families, |family| match self.choice(family) {
                    UplinkChoice::Wait => None,
                    UplinkChoice::Follow(index) => observe(family, Some(&names[index])),
                    UplinkChoice::Nowhere => {
                        let found: Vec<DetectedAddress> =
                            names.iter().map(|name| observe(family, Some(name))).collect::<Option<_>>()?;
                        let absent = found.iter().all(|one| *one == DetectedAddress::NoAddress);
                        let unknown = || DetectedAddress::Unknown("no uplink is working".to_owned());
                        Some(if absent { DetectedAddress::NoAddress } else { unknown() })
                    }
                })?;
                vec![match self.choice(Family::V6) {
                    UplinkChoice::Follow(index) => with_networks(all_addresses, Some(&names[index])),
                    UplinkChoice::Wait | UplinkChoice::Nowhere => all_addresses,
                }]
            }
            UplinkSelection::All(names) => {
                let mut all_addresses = Vec::new();
                for name in names {
                    let addresses = collect_addresses(&families, |family| {
                        let found = observe(family, Some(name))?;
                        Some(self.address_or_last(family, name, found))
                    })?;
                    all_addresses.push(with_networks(addresses, Some(name)));
                }
                all_addresses
            }
        };

        for one in &reports {
            // Only a record with the addresses of all its uplinks has an entry for each.
            let position = match &self.managed.uplink_selection {
                UplinkSelection::All(names) => {
                    names.iter().position(|name| Some(name) == one.uplink.as_ref())
                }
                UplinkSelection::Default | UplinkSelection::InTurn(_) => None,
            };
            let base = all_addresses[position.unwrap_or(0)].clone();
            let additional = one.additional_addresses().into_iter();
            all_addresses.extend(additional.map(|address| base.for_additional_address(address)));
        }
        Some(KnownAddresses { addresses: all_addresses, reports })
    }

    /// If one of several published uplinks does not respond, its previous address is kept as long as another
    /// uplink works. The record stays up to date for the working uplinks, and no value is removed without
    /// certainty.
    fn address_or_last(&self, family: Family, name: &Arc<str>, found: DetectedAddress) -> DetectedAddress {
        let DetectedAddress::Unknown(_) = found else { return found };
        if matches!(self.progress(family, Some(name)), DetectionProgress::Finished(report) if report.is_held())
        {
            // The uplink works, so the user must see that its address is unknown.
            return found;
        }

        let has_agreed = |name: &Arc<str>| self.state(family, name) == UplinkState::Agreed;
        let is_any_agreed = self.managed.uplink_selection.names().iter().any(has_agreed);
        match self.context.uplink_history.observation(name, family) {
            // An agreement about the network is more recent than the previous address.
            Some(seen) if is_any_agreed && !has_agreed(name) => DetectedAddress::Address(seen.address),
            Some(_) | None => found,
        }
    }

    fn progress(&self, family: Family, uplink: Option<&Arc<str>>) -> DetectionProgress {
        match self.context.detections.progress(&self.managed.detection_key(family, uplink)) {
            DetectionProgress::Finished(report) => {
                let own = report.for_record(&self.managed.template, self.preferred);
                DetectionProgress::Finished(own.map_or(report, Arc::new))
            }
            progress => progress,
        }
    }

    /// The state of an uplink: whether all parts of the address that the record needs were agreed on.
    ///
    /// If not, the record may switch to the address of another uplink. This requires certainty that the
    /// uplink has failed. A missing answer is sufficient, and so are fewer answers than the quorum, because
    /// servers within the provider's own network may respond although the rest of the Internet is
    /// unreachable. Contradictory answers and those of a detour mean that the uplink works, and a detection
    /// that panicked says nothing.
    fn state(&self, family: Family, uplink: &Arc<str>) -> UplinkState {
        let report = match self.progress(family, Some(uplink)) {
            DetectionProgress::Pending => return UplinkState::Pending,
            DetectionProgress::Failed => return UplinkState::Unclear,
            DetectionProgress::Finished(report) => report,
        };

        let needs = self.managed.template.needs();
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
    fn choice(&self, family: Family) -> UplinkChoice {
        let uplinks = &self.managed.uplink_selection;
        let names = uplinks.names();
        let RoundContext { round, uplink_history, .. } = self.context;
        let candidate = |name: &Arc<str>| UplinkCandidate {
            standing: self.state(family, name),
            since: uplink_history.observation(name, family).and_then(|seen| seen.since),
            hold_down: round.detection.uplinks.get(name).map_or(0, |uplink| uplink.hold_down.as_secs()),
        };
        let candidates: Vec<UplinkCandidate> = names.iter().map(candidate).collect();

        let current = uplink_history.selected_uplink(&uplinks.key(), family);
        let current = current.and_then(|current| names.iter().position(|name| **name == *current));
        choose(&candidates, current, round.now)
    }

    /// Saves which uplinks the record follows. Called after all of its detections.
    pub(super) fn remember(&self, state: &mut SavedState) {
        for family in self.managed.template.families() {
            if let (UplinkSelection::InTurn(names), UplinkChoice::Follow(index)) =
                (&self.managed.uplink_selection, self.choice(family))
                && self.state(family, &names[index]) == UplinkState::Agreed
            {
                state.uplinks.note_selected(&self.managed.uplink_selection.key(), family, &names[index]);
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
