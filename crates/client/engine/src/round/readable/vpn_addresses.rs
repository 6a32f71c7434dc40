//! A user tries Dynflare for the first time while a VPN is on. No earlier round shows that the VPN
//! is unusual, so its address would replace that of the home in the existing records.
//!
//! This module holds back such a hostname, as later rounds do with every address of that VPN. It
//! leaves alone what the user may have meant for the tunnel: new hostnames, placeholders, and
//! records that have or had the VPN's address.

use crate::detection::DetectionReport;
use crate::round::address::detection_history::detected_networks;
use crate::round::desired::evidence::KnownAddresses;
use crate::round::desired::target::RecordTarget;
use crate::round::desired::waiting_records::{ReadyRecords, WaitingRecords};
use crate::round::readable::decisions::{DecisionPurpose, decide};
use crate::round::readable::existing_records::ExistingRecords;
use crate::round::readable::zone::ReadableZone;
use crate::round::record::RoundRecord;
use crate::round::shared::decision::DecisionBasis;
use dynflare_core::address::{DetectedAddress, Prefix, is_placeholder, parse_addresses};
use dynflare_core::decision::{RecordDecision, UpdateDecision};
use dynflare_core::desired::{AgreedAddresses, DesiredRrSetOutcome};
use dynflare_core::name::DomainName;
use dynflare_core::uplink::detour::{Detour, DetourDecision};
use std::collections::BTreeSet;
use std::net::IpAddr;
use std::sync::Arc;

/// Makes the addresses of a new VPN unknown for the records of the hostnames that are held back.
pub(super) async fn hold_back(
    zone: &ReadableZone<'_>,
    listing: &ExistingRecords,
    ready: &mut ReadyRecords<'_>,
) {
    let mut affected: Vec<_> = ready.iter_mut().collect();
    affected.retain(|(record, known)| !new_vpn_networks(*record, known).is_empty());
    if affected.is_empty() {
        return;
    }

    let names = affected.iter().map(|(record, _)| record.name()).collect();
    let held = held_hostnames(zone, listing, &names).await;
    for (record, known) in affected {
        if held.contains(record.name()) {
            hold(*record, known);
        }
    }
}

/// Those of these hostnames that would lose an address. This waits for both families, because a
/// hostname that keeps its A record must not get an AAAA record for the VPN either.
async fn held_hostnames<'a>(
    zone: &ReadableZone<'a>,
    listing: &ExistingRecords,
    names: &BTreeSet<&DomainName>,
) -> BTreeSet<&'a DomainName> {
    let mut records = RoundRecord::all(zone.context);
    records.retain(|record| record.account == zone.account && names.contains(record.name()));

    let mut held = BTreeSet::new();
    let mut waiting = WaitingRecords::new(&records);
    while let Some(ready) = waiting.next().await {
        for (record, known) in ready {
            if replaces_other_address(zone, listing, record, &known) {
                held.insert(record.name());
            }
        }
    }
    held
}

/// Treats the detections of a record as held, and saves that the VPN is not the usual way.
fn hold(record: RoundRecord, known: &mut KnownAddresses) {
    let unknown = DetectedAddress::Unknown("detour".to_owned());
    known.addresses = vec![AgreedAddresses::new(unknown.clone(), unknown)];

    for report in known.reports.iter_mut().filter(|report| is_through_new_vpn(report)) {
        if let Some(finding) = &mut Arc::make_mut(report).detour {
            finding.decision = DetourDecision::Hold;
        }

        // A named source need not use the route to the Internet.
        if report.named_source.is_none() {
            record.context.note(|state| state.routes_mut().note_held_hostname(&report.path()));
        }
    }
}

/// The networks that a record gets from a new VPN. Empty if Dynflare has already published one of
/// them there.
fn new_vpn_networks(record: RoundRecord, known: &KnownAddresses) -> Vec<Prefix> {
    let through_vpn = known.reports.iter().filter(|report| is_through_new_vpn(report));
    let networks: Vec<Prefix> = through_vpn.flat_map(|report| detected_networks(report)).collect();
    if networks.is_empty() {
        return networks;
    }

    let saved = record.state().managed_values(&record.account_rrset_key());
    let is_published = parse_addresses(&saved).into_iter().any(|own| is_in(own, &networks));
    if is_published { Vec::new() } else { networks }
}

fn is_through_new_vpn(report: &DetectionReport) -> bool {
    report.detour.as_ref().is_some_and(|finding| {
        matches!(finding.detour, Detour::Vpn(_))
            && finding.decision == DetourDecision::Warn
            && !finding.is_usual
    })
}

/// Whether the update of a record would replace another public address by that of a new VPN.
fn replaces_other_address(
    zone: &ReadableZone,
    listing: &ExistingRecords,
    record: RoundRecord,
    known: &KnownAddresses,
) -> bool {
    let networks = new_vpn_networks(record, known);
    if networks.is_empty() {
        return false;
    }

    let allowed = &record.round().limits.allow;
    let is_other = |address| !is_in(address, &networks) && !is_placeholder(address, allowed);
    parse_addresses(&replaced_values(zone, listing, record, known)).into_iter().any(is_other)
}

/// The values that the update of a record would remove.
fn replaced_values(
    zone: &ReadableZone,
    listing: &ExistingRecords,
    record: RoundRecord,
    known: &KnownAddresses,
) -> Vec<String> {
    let DesiredRrSetOutcome::Desired(desired) =
        record.template.derive_for_uplinks(&known.addresses)
    else {
        return Vec::new();
    };

    let target = RecordTarget::new(record, desired);
    match decide(zone, listing, &DecisionBasis::new(&target), None, DecisionPurpose::Compare) {
        Ok(RecordDecision::Update(UpdateDecision::Change(change))) => change.effect.removed,
        _ => Vec::new(),
    }
}

fn is_in(address: IpAddr, networks: &[Prefix]) -> bool {
    networks.iter().any(|network| network.contains(address))
}
