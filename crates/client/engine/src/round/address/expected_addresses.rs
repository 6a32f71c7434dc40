//! Detects which addresses a name should have, without asking its provider.

use crate::detection::DetectionReport;
use crate::round::address::detection_history::DetectionHistory;
use crate::round::address::detections::DetectionSetup;
use crate::round::managed_record::{AddressInput, ManagedRecord};
use dynflare_core::address::DetectedAddress;
use dynflare_core::desired::record_policy::{FamilyRequirement, RecordPolicy};
use dynflare_core::desired::{AgreedAddresses, DesiredRrSetOutcome, OwnerMark, RecordTemplate};
use dynflare_core::quorum::uplink::UplinkSelection;
use dynflare_core::record::RrSetKey;
use std::net::IpAddr;

/// The addresses that a name should have.
#[derive(Debug, Default)]
pub struct ExpectedAddresses {
    /// The addresses of all its uplinks. `None` if one is unknown, and empty if this machine lacks
    /// the family.
    pub addresses: Option<Vec<IpAddr>>,
    /// The detections behind them.
    pub reports: Vec<DetectionReport>,
}

impl DetectionSetup {
    /// Runs the detections of an address record as a round does. Without its settings, the public
    /// address is expected.
    pub async fn expected_addresses(
        &self,
        key: &RrSetKey,
        managed: Option<ManagedRecord>,
        history: DetectionHistory,
    ) -> ExpectedAddresses {
        let Some(managed) = managed.or_else(|| with_public_address(key)) else {
            return ExpectedAddresses::default();
        };
        let published: Vec<IpAddr> =
            managed.detection_keys().iter().flat_map(|key| history.addresses(key)).collect();
        let for_record = |report: DetectionReport| {
            report.for_record(&managed.template, &published).unwrap_or(report)
        };
        let reports: Vec<_> =
            self.detect(vec![&managed], history).await.into_iter().map(for_record).collect();

        let mut known: Vec<AgreedAddresses> = reports.iter().flat_map(agreed_addresses).collect();
        if known.is_empty() {
            // A record with a fixed address needs no detection.
            let unknown = DetectedAddress::Unknown("no source".to_owned());
            known.push(AgreedAddresses::new(unknown.clone(), unknown));
        }
        let addresses = match managed.template.derive_for_uplinks(&known) {
            DesiredRrSetOutcome::Desired(set) => {
                set.values.iter().map(|value| value.parse().ok()).collect()
            }
            DesiredRrSetOutcome::Absent(_) => Some(Vec::new()),
            DesiredRrSetOutcome::Unknown(_) => None,
        };
        ExpectedAddresses { addresses, reports }
    }
}

/// The result of a detection, once for each address. It stands for both families, because the
/// record only reads one.
fn agreed_addresses(report: &DetectionReport) -> Vec<AgreedAddresses> {
    let agreed = if report.is_absent() {
        AgreedAddresses::new(DetectedAddress::NoAddress, DetectedAddress::NoAddress)
    } else {
        let address = report.detected_address();
        report.add_networks_to(AgreedAddresses::new(address.clone(), address))
    };
    let additional = report
        .additional_addresses()
        .into_iter()
        .map(|address| agreed.for_additional_address(address));
    additional.chain([agreed.clone()]).collect()
}

fn with_public_address(key: &RrSetKey) -> Option<ManagedRecord> {
    Some(ManagedRecord {
        account: String::new(),
        zone: None,
        zone_id: None,
        template: RecordTemplate::new(key.clone(), OwnerMark::default(), Vec::new()).ok()?,
        text: None,
        family_requirement: FamilyRequirement::IfPresent,
        uplink_selection: UplinkSelection::Default,
        provider_uplink: None,
        addresses: AddressInput::Pool,
        up_to_date_rrset: None,
        policy: RecordPolicy::default(),
        is_compared_with_dns: false,
        has_automatic_types: false,
    })
}
