//! What earlier rounds have detected and published, so that a new result can be compared with it.

use crate::detection::{DetectionKey, DetectionReport};
use crate::round::managed_record::ManagedRecord;
use dynflare_core::address::{Family, Prefix};
use dynflare_core::quorum::uplink::DetectionPath;
use dynflare_core::quorum::uplink::detour::{PublishedMatch, RouteHistory};
use dynflare_core::saved_state::{SavedState, WideVoteResults};
use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;
use std::sync::Arc;

/// The published addresses of one record.
type RecordAddresses = Vec<IpAddr>;

/// For each path, the last agreed address, and the source that confirms it next.
pub(crate) type AddressConfirmations = BTreeMap<DetectionPath, (IpAddr, String)>;

/// What earlier rounds have detected and published.
#[derive(Clone, Debug, Default)]
pub struct DetectionHistory {
    pub(crate) routes: RouteHistory,
    pub(super) wide_votes: WideVoteResults,
    /// Whether a record has failed in its last round.
    pub(super) has_failing_record: bool,
    /// Whether any record in the state has an address, also one that is not in this round.
    pub(super) has_published: bool,
    /// For each detection, its records that have addresses.
    published: BTreeMap<DetectionKey, Vec<RecordAddresses>>,
    /// The detections of records that have no other uplink.
    sole_detections: BTreeSet<DetectionKey>,
    /// Only in a [`RegularCheck`](crate::round::RegularCheck).
    pub(crate) confirmations: AddressConfirmations,
    /// The results that are used again instead of a new detection.
    pub(crate) reused: Vec<Arc<DetectionReport>>,
}

impl DetectionHistory {
    /// The history of these records.
    pub fn new(records: &[ManagedRecord], state: &SavedState) -> Self {
        let mut history = Self {
            routes: state.routes().clone(),
            wide_votes: state.wide_votes().clone(),
            has_failing_record: state.incidents().all().next().is_some(),
            has_published: state
                .entries()
                .any(|(key, entry)| key.key.rtype.is_address() && !entry.published.is_empty()),
            ..Self::default()
        };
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
    pub(crate) fn addresses(&self, key: &DetectionKey) -> Vec<IpAddr> {
        self.published.get(key).map_or_default(|records| records.concat())
    }

    /// Whether this machine has two Internet connections, because services have recently seen two
    /// addresses at once.
    pub(super) fn has_two_lines(&self, key: &DetectionKey) -> bool {
        key.named_source.is_none() && self.routes.has_two_lines(&key.path)
    }

    /// Whether the agreed address is published already.
    pub(super) fn keeps_address(&self, report: &DetectionReport) -> bool {
        report.address().is_some_and(|address| self.addresses(&report.key()).contains(&address))
    }

    /// Whether a record depends on this detection alone, because it has no other uplink.
    pub(super) fn is_sole_detection(&self, key: &DetectionKey) -> bool {
        self.sole_detections.contains(key)
    }

    /// Compares the result of a detection with the addresses of its records. For IPv6, the same
    /// network is sufficient.
    pub(super) fn compare(&self, report: &DetectionReport) -> PublishedMatch {
        let networks = detected_networks(report);
        let is_detected =
            |address: &IpAddr| networks.iter().any(|network| network.contains(*address));
        let has_detected_address = |record: &RecordAddresses| record.iter().any(is_detected);

        match self.published.get(&report.key()) {
            Some(records) if records.iter().all(has_detected_address) => PublishedMatch::Same,
            Some(_) => PublishedMatch::Different,
            None if self.has_published_other_family(report) => PublishedMatch::OtherFamily,
            None => PublishedMatch::Nothing,
        }
    }

    /// Whether the same source and uplink have given a record an address of the other family.
    fn has_published_other_family(&self, report: &DetectionReport) -> bool {
        let mut key = report.key();
        key.path.family = report.family().other();
        self.published.contains_key(&key)
    }
}

/// The agreed networks, and the network of the agreed address. For IPv4, that is the address
/// itself.
pub(crate) fn detected_networks(report: &DetectionReport) -> Vec<Prefix> {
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
