//! Saves which addresses were this machine's own.
//!
//! An address counts if the default route's detection has given it, and a record has had it. Either
//! fact alone would blame the wrong hostnames: the services also see a VPN whose address is held
//! back, and a record may have pointed to a rented server that other hostnames still use.

use crate::detection::DetectionReport;
use crate::event::RecordEvent;
use dynflare_core::address::Family;
use dynflare_core::dns_finding::is_local_address;
use dynflare_core::saved_state::SavedState;
use dynflare_engine::round::RoundOutcome;
use itertools::Itertools as _;
use std::collections::BTreeSet;
use std::net::IpAddr;

/// Notes the addresses of a round that has updated the records. Returns whether it has confirmed
/// one. If not, the machine may be offline, and a listing would be wasted.
pub fn note_round(round: &RoundOutcome, state: &mut SavedState, now: u64) -> bool {
    let reports = round.detections.iter().filter(|report| is_default_route(report)).collect_vec();
    let published: BTreeSet<IpAddr> = round.records.iter().filter_map(published_address).collect();

    let mut detected = published.clone();
    for report in &reports {
        detected.extend(report.address());
        detected.extend(&report.equivalent_addresses);
        detected.extend(report.additional_addresses());
    }

    let mut replaced = state.watch().current_addresses();
    replaced.retain(|address| {
        let has_successor = published.iter().any(|new| Family::of(*new) == Family::of(*address));
        has_successor && !detected.contains(address) && !is_of_other_job(*address, round, state)
    });

    let watch = state.watch_mut();
    for address in &detected {
        watch.note_detected(*address);
    }
    for address in &published {
        watch.note_published(*address);
    }
    for address in replaced {
        watch.note_replaced(address, now);
    }

    // Behind a router that balances two lines, the replaced address may be that of the other line.
    for report in reports.iter().filter(|report| report.has_two_lines) {
        watch.forget_waiting_addresses(report.family());
    }
    watch.prune(now);
    !published.is_empty()
}

fn is_default_route(report: &DetectionReport) -> bool {
    report.named_source.is_none() && report.uplink.is_none() && !report.is_held()
}

/// The public address of the default route, if this record has it now.
fn published_address(event: &RecordEvent) -> Option<IpAddr> {
    if !event.is_address() || !(event.outcome.is_unchanged() || event.outcome.is_changed()) {
        return None;
    }

    let report = event.detections.iter().find(|report| is_default_route(report))?;
    let address = report.address().filter(|address| !is_local_address(*address))?;
    contains(event.desired_values(), address).then_some(address)
}

/// Whether a job with other sources shares the state, and has published this address: a record
/// still has it, and none of this round has just lost it.
fn is_of_other_job(address: IpAddr, round: &RoundOutcome, state: &SavedState) -> bool {
    let has_lost_it = |event: &RecordEvent| {
        let mut changes = state.changes(&event.account_rrset_key()).iter();
        changes.any(|change| contains(&change.from, address))
    };
    !round.records.iter().any(has_lost_it)
        && state.entries().any(|(_, entry)| contains(&entry.published, address))
}

fn contains(values: &[String], address: IpAddr) -> bool {
    values.iter().any(|value| value.parse() == Ok(address))
}
