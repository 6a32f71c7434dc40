//! Creates the event for a new public address when an update check sees it, whether the records can
//! be updated or not.
//!
//! Only the vote of the IP lookup services says what the connection has. A fixed address, a
//! record's own source, the network for `host_id` and a held address get no event.

use crate::facts::CheckFacts;
use dynflare_config::RecordSettings;
use dynflare_core::desired::record_policy::GraceState;
use dynflare_core::quorum::AddressPart;
use dynflare_core::record::AccountRrSetKey;
use dynflare_core::saved_state::{PublicAddress, SavedState};
use dynflare_report::detection::DetectionReport;
use dynflare_report::event::{RecordEvent, RecordOutcome};
use dynflare_report::history_event::{HistoryEvent, HistoryEventDetails};
use std::net::IpAddr;

/// Saves the public addresses of a check, and returns an event for each new or lost one.
pub(crate) fn note(check: &CheckFacts<'_>, state: &mut SavedState) -> Vec<HistoryEvent> {
    let votes = check.detections.iter().filter(|report| is_of_connection(report));
    votes.filter_map(|report| note_address(report, check, state)).collect()
}

fn is_of_connection(report: &DetectionReport) -> bool {
    let mut voters = report.verdict().agreeing().map(|ballot| report.source(ballot.source));
    report.named_source.is_none()
        && !report.is_held()
        && voters.all(|source| source.fixed_addresses().is_empty())
}

fn note_address(
    report: &DetectionReport,
    check: &CheckFacts<'_>,
    state: &mut SavedState,
) -> Option<HistoryEvent> {
    let settings = check.settings;
    let needs_address = |record: &&RecordSettings| {
        record.source.is_none()
            && record.template.needs().contains(&(report.family(), AddressPart::Whole))
    };
    settings.records.iter().find(needs_address)?;

    let records = settings.all_records().chain(&settings.unselected).filter(needs_address);
    let keys: Vec<AccountRrSetKey> = records.map(RecordSettings::account_rrset_key).collect();

    // A record that was added again, or that another job has had, may have an older address.
    let path = report.path();
    let saved = keys.iter().filter_map(|key| state.public_address(key, &path));
    let last =
        saved.max_by_key(|saved| (saved.since, Some(saved.address) == report.address())).cloned();

    let Some(agreed) = report.address() else {
        return note_loss(report, last?, keys, check, state);
    };

    // The services see any of several permanent IPv6 addresses, while the records keep theirs.
    let unchanged = last.clone().filter(|last| {
        !last.is_lost
            && (last.address == agreed || report.equivalent_addresses.contains(&last.address))
    });
    // An earlier version has updated the records, and has not saved the address.
    let is_upgrade = last.is_none()
        && keys.iter().any(|key| state.last_written(key).is_some_and(|at| at < check.started));
    let is_new = unchanged.is_none() && !is_upgrade;

    let used = unchanged.unwrap_or_else(|| PublicAddress {
        address: address_of_records(report, check.records).unwrap_or(agreed),
        uplink: report.uplink.as_deref().map(str::to_owned),
        since: check.started,
        is_lost: false,
    });
    for key in keys {
        state.note_public_address(key, &used);
    }

    let PublicAddress { address, uplink, .. } = used;
    let previous = last.map(|last| last.address).filter(|previous| *previous != address);
    let details = HistoryEventDetails::Address { address, previous, uplink };
    is_new.then(|| HistoryEvent::new(check.started, None, details))
}

/// Returns the event for an address that is known to be gone, but only once. A router often
/// withdraws its prefix for a moment, so the records' grace period must be over.
fn note_loss(
    report: &DetectionReport,
    last: PublicAddress,
    keys: Vec<AccountRrSetKey>,
    check: &CheckFacts<'_>,
    state: &mut SavedState,
) -> Option<HistoryEvent> {
    let has_lost_it = |event: &RecordEvent| {
        let is_after_grace = match event.outcome {
            RecordOutcome::LeftOver(_, _, grace) => grace != GraceState::NotYet,
            RecordOutcome::Changed(..) | RecordOutcome::Absent(_) => true,
            _ => false,
        };
        is_after_grace
            && event.key.rtype.family() == Some(report.family())
            && event.entry.named_source.is_none()
            && event.desired_values().is_empty()
    };
    if last.is_lost || !report.is_absent() || !check.records.iter().any(has_lost_it) {
        return None;
    }

    let first_absence = keys.iter().filter_map(|key| state.left_over_since(key)).min();
    let at = first_absence.filter(|at| *at >= last.since).unwrap_or(check.started);

    let lost = PublicAddress { is_lost: true, ..last };
    for key in keys {
        state.note_public_address(key, &lost);
    }
    Some(HistoryEvent::new(at, None, HistoryEventDetails::AddressLost { address: lost.address }))
}

/// The address that the records use in place of the agreed one, if there is one.
fn address_of_records(report: &DetectionReport, records: &[RecordEvent]) -> Option<IpAddr> {
    let values = records.iter().flat_map(RecordEvent::desired_values);
    let mut addresses = values.filter_map(|value| value.parse().ok());
    addresses.find(|address| report.equivalent_addresses.contains(address))
}
