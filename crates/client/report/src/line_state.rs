//! Whether the Internet connection works, for each uplink and IP version.
//!
//! A record's own result does not always show that. If only IPv4 is down, the address of an AAAA
//! record is known, and yet its provider may be out of reach. The provider would be blamed, and one
//! outage would look like several problems. So each result is judged together with the latest
//! lookups of both IP versions.

use crate::detection::DetectionReport;
use crate::event::RecordEvent;
use crate::network_state::{NetworkState, is_unanswered};
use dynflare_core::address::Family;
use dynflare_core::quorum::uplink::DetectionPath;
use dynflare_core::record::RecordType;
use dynflare_core::saved_state::SavedState;
use std::collections::BTreeMap;
use std::sync::Arc;

/// What a lookup of the public address shows about one IP version of an uplink.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum LineState {
    /// Nothing shows a fault of the network.
    Up,
    /// This machine has a route, but gets no replies.
    Down,
    /// This machine has no route or no address.
    Missing,
}

impl LineState {
    pub(crate) fn of(report: &DetectionReport) -> Self {
        match NetworkState::of(report) {
            _ if report.is_held() => Self::Up,
            NetworkState::BindingFailed
            | NetworkState::Offline
            | NetworkState::Unresolved
            | NetworkState::NoNameServer => Self::Down,
            NetworkState::NoRoute => Self::Missing,
            NetworkState::Unknown if has_no_reply(report) => Self::Down,
            NetworkState::Unknown if report.is_absent() => Self::Missing,
            NetworkState::Unknown | NetworkState::Works => Self::Up,
        }
    }
}

/// Whether a lookup shows no fault of the network.
pub fn is_line_up(report: &DetectionReport) -> bool {
    LineState::of(report) == LineState::Up
}

/// Whether services on the Internet were asked, and none has replied, not even with an error.
pub(crate) fn has_no_reply(report: &DetectionReport) -> bool {
    let mut failures = report.failures();
    failures.retain(|(source, _)| source.is_remote());
    report.is_silent()
        && !failures.is_empty()
        && failures.iter().all(|(_, fault)| is_unanswered(fault))
}

/// The lookup that explains why a request got no reply. `None` if one of the uplinks can carry it.
///
/// IPv4 decides if it was looked up: many providers and resolvers have no IPv6, whereas a request
/// falls back to IPv4 if IPv6 is broken.
pub(crate) fn find_outage<'a>(
    reports: impl IntoIterator<Item = &'a Arc<DetectionReport>>,
) -> Option<&'a DetectionReport> {
    let mut deciding: BTreeMap<Option<&str>, &DetectionReport> = BTreeMap::new();
    for report in reports.into_iter().filter(|report| report.named_source.is_none()) {
        let known = deciding.entry(report.uplink.as_deref()).or_insert(report);
        if report.family() == Family::V4 {
            *known = report;
        }
    }

    if deciding.values().any(|report| is_line_up(report)) {
        return None;
    }
    deciding.into_values().next()
}

/// The latest lookup of each uplink and IP version.
#[derive(Debug, Default)]
pub struct LineReports(BTreeMap<DetectionPath, Arc<DetectionReport>>);

impl LineReports {
    /// Notes the lookups of a check.
    pub fn note<'a>(
        &mut self,
        reports: impl IntoIterator<Item = &'a Arc<DetectionReport>>,
        state: &SavedState,
    ) {
        for report in reports.into_iter().filter(|report| report.named_source.is_none()) {
            // A network that has never had IPv4 has no outage.
            if report.family() == Family::V4 && !is_line_up(report) && !has_ipv4_record(state) {
                self.0.remove(&report.path());
            } else {
                self.0.insert(report.path(), Arc::clone(report));
            }
        }
    }

    /// Forgets the lines that are no longer looked up.
    pub fn retain(&mut self, is_used: impl Fn(&DetectionPath) -> bool) {
        self.0.retain(|path, _| is_used(path));
    }

    /// Adds the lookup of IPv4 to a failed request, if that decides who is to blame.
    pub fn add_evidence(&self, event: &mut RecordEvent) {
        if event.outcome.fault().is_none() {
            return;
        }

        let first = event.detections.iter().find(|report| report.named_source.is_none());
        let uplink = first.and_then(|report| report.uplink.as_deref());
        let Some(ipv4) = self.get(Family::V4, uplink) else { return };

        let mut of_pool = event.detections.iter().filter(|report| report.named_source.is_none());
        let has_it = of_pool.any(|report| report.path() == ipv4.path());
        if !has_it && (!is_line_up(ipv4) || find_outage(&event.detections).is_some()) {
            event.detections.push(Arc::clone(ipv4));
        }
    }

    /// Whether requests over this uplink get no reply.
    pub fn has_outage(&self, uplink: Option<&str>) -> bool {
        self.outage(uplink).is_some()
    }

    /// Whether the latest lookup on this path has shown a fault of the network.
    pub fn is_down(&self, path: &DetectionPath) -> bool {
        self.0.get(path).is_some_and(|report| !is_line_up(report))
    }

    /// Whether a lookup of this result has shown a fault of the network that is over by now.
    pub fn has_recovered_since(&self, event: &RecordEvent) -> bool {
        let works_now = |path| self.0.get(&path).is_some_and(|latest| is_line_up(latest));

        let mut of_pool = event.detections.iter().filter(|report| report.named_source.is_none());
        of_pool.any(|report| !is_line_up(report) && works_now(report.path()))
    }

    pub(crate) fn outage(&self, uplink: Option<&str>) -> Option<&DetectionReport> {
        find_outage(Family::BOTH.into_iter().filter_map(|family| self.get(family, uplink)))
    }

    pub(crate) fn get(
        &self,
        family: Family,
        uplink: Option<&str>,
    ) -> Option<&Arc<DetectionReport>> {
        self.0.get(&DetectionPath { family, uplink: uplink.map(Into::into) })
    }
}

fn has_ipv4_record(state: &SavedState) -> bool {
    state
        .entries()
        .any(|(key, entry)| key.key.rtype == RecordType::A && !entry.published.is_empty())
}
