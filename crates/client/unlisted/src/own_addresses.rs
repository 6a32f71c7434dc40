//! Finds out from a round which addresses are this machine's own.
//!
//! An address counts if the default route's detection has given it, and a record has had it. Either
//! fact alone would blame the wrong hostnames: the services also see a VPN whose address is held
//! back, and a record may have pointed to a rented server that other hostnames still use.

use crate::rules::{self, AddressFacts};
use dynflare_config::{RecordSettings, Settings};
use dynflare_core::dns_finding::is_local_address;
use dynflare_core::saved_state::{HostnameWatch, PastChange, SavedState};
use dynflare_engine::detection::DetectionReport;
use dynflare_engine::event::RecordEvent;
use itertools::Itertools as _;
use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;
use std::sync::Arc;

/// Saves the addresses of records that a round has updated. Returns those that hostnames may follow
/// to, or `None` if no record has confirmed an address. The machine may then be offline, and a
/// listing would be wasted.
pub(crate) fn note_results<'a>(
    detections: &[Arc<DetectionReport>],
    events: impl IntoIterator<Item = &'a RecordEvent>,
    settings: &Settings,
    state: &mut SavedState,
    now: u64,
) -> Option<Vec<IpAddr>> {
    let is_on = settings.general.update_unlisted.value;
    let hostnames = settings.known_records().map(RecordSettings::name);
    rules::note_setting(state.watch_mut().following_mut(), is_on, hostnames, now);

    let facts = gather_facts(detections, &events.into_iter().collect_vec(), state, now);
    let targets = rules::note_addresses(state.watch_mut(), &facts, now);
    (!facts.published.is_empty()).then_some(targets)
}

fn gather_facts(
    detections: &[Arc<DetectionReport>],
    events: &[&RecordEvent],
    state: &SavedState,
    now: u64,
) -> AddressFacts {
    let published = events.iter().filter_map(|event| published_address(event)).collect();
    let mut facts = AddressFacts { published, ..AddressFacts::default() };

    facts.detected.clone_from(&facts.published);
    for report in detections.iter().filter(|report| is_default_route(report)) {
        facts.detected.extend(report.address());
        facts.detected.extend(&report.equivalent_addresses);
        facts.detected.extend(report.additional_addresses());

        if report.has_two_lines {
            facts.with_two_lines.insert(report.family());
        }
        if is_doubtful(report) {
            facts.doubtful.insert(report.family());
        }
    }

    facts.of_other_jobs = state.watch().current_addresses();
    facts.of_other_jobs.retain(|address| {
        !facts.detected.contains(address) && is_of_other_job(*address, events, state)
    });
    if state.watch().following().is_on() {
        facts.replacing = find_replacing_addresses(&facts.published, events, state, now);
    }
    facts
}

pub(crate) fn is_default_route(report: &DetectionReport) -> bool {
    report.named_source.is_none() && report.uplink.is_none() && !report.is_held()
}

/// Whether the result may not be the only address of this connection, or none of it at all.
pub(crate) fn is_doubtful(report: &DetectionReport) -> bool {
    let mut voters = report.verdict().agreeing().map(|ballot| report.source(ballot.source));
    let is_static = voters.any(|source| !source.fixed_addresses().is_empty());

    is_static
        || report.has_two_lines
        || report.has_second_address()
        || !report.additional_addresses().is_empty()
}

/// The public address of the default route, if this record should have it.
pub(crate) fn desired_address(event: &RecordEvent) -> Option<IpAddr> {
    let report = event.detections.iter().find(|report| is_default_route(report))?;
    let address = report.address().filter(|address| !is_local_address(*address))?;
    (event.is_address() && contains(event.desired_values(), address)).then_some(address)
}

/// The same, if the record has it now.
fn published_address(event: &RecordEvent) -> Option<IpAddr> {
    desired_address(event).filter(|_| event.outcome.is_unchanged() || event.outcome.is_changed())
}

/// Whether a job with other sources shares the state, and has published this address: a record
/// still has it, and none of this round has just lost it.
fn is_of_other_job(address: IpAddr, events: &[&RecordEvent], state: &SavedState) -> bool {
    let has_lost_it = |event: &&RecordEvent| {
        let mut changes = state.changes(&event.account_rrset_key()).iter();
        changes.any(|change| contains(&change.from, address))
    };
    !events.iter().any(has_lost_it)
        && state.entries().any(|(_, entry)| contains(&entry.published, address))
}

/// Those of these addresses that have just replaced the value of a record, or are about to, each
/// with the earliest time. A detour can replace the A record and create the AAAA record, so a new
/// record counts if the other family has replaced a value.
pub(crate) fn find_replacing_addresses(
    addresses: &BTreeSet<IpAddr>,
    events: &[&RecordEvent],
    state: &SavedState,
    now: u64,
) -> BTreeMap<IpAddr, u64> {
    let mut own = state.watch().current_addresses();
    own.extend(addresses);

    let mut arrivals = Vec::new();
    let mut has_replaced_any = false;
    let mut note = |address: IpAddr, at: u64, has_replaced: bool| {
        arrivals.push((address, at));
        has_replaced_any |= has_replaced;
    };

    let changes = state.entries().flat_map(|(_, entry)| &entry.changes);
    for PastChange { at, from, to } in changes {
        let added = to.iter().filter_map(|value| value.parse().ok());
        for address in added.filter(|address| own.contains(address)) {
            if at.abs_diff(now) < HostnameWatch::WAIT {
                note(address, *at, !from.is_empty());
            }
        }
    }
    for event in events.iter().filter(|event| published_address(event).is_none()) {
        if let (Some(address), Some(existing)) = (desired_address(event), &event.existing)
            && !contains(&existing.values, address)
        {
            note(address, now, !existing.values.is_empty());
        }
    }

    if !has_replaced_any {
        return BTreeMap::new();
    }
    arrivals.into_iter().into_grouping_map().min().into_iter().collect()
}

fn contains(values: &[String], address: IpAddr) -> bool {
    values.iter().any(|value| value.parse() == Ok(address))
}
