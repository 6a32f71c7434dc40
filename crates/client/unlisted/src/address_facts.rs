//! Turns the results of a round into the [facts](AddressFacts) that the rules need.
//!
//! An address counts as this machine's own if the default route's detection has given it, and a
//! record has had it. Either fact alone would blame the wrong hostnames: the services also see a
//! VPN whose address is held back, and a record may have pointed to a rented server that other
//! hostnames still use.
//!
//! A listed hostname that keeps its one IP version does not get the other one, but unlisted
//! hostnames may have that address. It therefore counts as if that hostname had got it.

use crate::rules::{self, AddressFacts, is_same_family};
use dynflare_config::Settings;
use dynflare_core::Timestamp;
use dynflare_core::address::{is_local_address, is_public_address};
use dynflare_core::quorum::uplink::detour::DetourDecision;
use dynflare_core::saved_state::{AddressDoubt, PastChange, SavedState, UnlistedState};
use dynflare_engine::detection::DetectionReport;
use dynflare_engine::event::RecordEvent;
use itertools::Itertools as _;
use std::collections::BTreeSet;
use std::net::IpAddr;
use std::sync::Arc;

/// Saves the addresses of records that a round has updated. Returns those that hostnames may follow
/// to, or `None` if no record has confirmed an address. The machine may then be offline, and a
/// listing would be wasted.
pub(crate) fn note_results(
    detections: &[Arc<DetectionReport>],
    events: &[&RecordEvent],
    settings: &Settings,
    state: &mut SavedState,
    now: Timestamp,
) -> Option<Vec<IpAddr>> {
    let round = RoundView { events, state, is_plan: false };
    let facts = round.facts(detections.iter(), settings, now);

    let targets = rules::note_check(state.unlisted_mut(), settings, &facts, now);
    (!facts.published.is_empty()).then_some(targets)
}

/// The facts that a check would find after applying this plan.
pub(crate) fn planned_facts(
    events: &[RecordEvent],
    settings: &Settings,
    state: &SavedState,
    now: Timestamp,
) -> AddressFacts {
    let detections =
        events.iter().flat_map(|event| event.detections.iter().chain(&event.omitted_detection));
    let round = RoundView { events: &events.iter().collect_vec(), state, is_plan: true };
    round.facts(detections.unique_by(|report| Arc::as_ptr(report)), settings, now)
}

/// The results of a round, with the state that it has left.
struct RoundView<'a> {
    events: &'a [&'a RecordEvent],
    state: &'a SavedState,
    /// Whether the pending changes count as made.
    is_plan: bool,
}

impl RoundView<'_> {
    fn facts<'d>(
        &self,
        detections: impl Iterator<Item = &'d Arc<DetectionReport>>,
        settings: &Settings,
        now: Timestamp,
    ) -> AddressFacts {
        let unlisted = self.state.unlisted();
        let mut facts = AddressFacts::default();

        for event in self.events {
            if is_written(event) || self.is_planned(event) {
                facts.published.extend(desired_address(event));
            }
        }

        facts.detected.clone_from(&facts.published);
        for report in detections.filter(|report| is_default_route(report)) {
            add_detection(&mut facts, report);
        }

        for address in unlisted.current_addresses() {
            if !facts.detected.contains(&address) && self.is_of_other_job(address) {
                facts.of_other_jobs.insert(address);
            }
        }

        let omitted = self.omitted_addresses(&facts, settings);
        facts.published.extend(&omitted);
        facts.detected.extend(&omitted);

        // This reads the changes of all records, and only rule 5 needs it.
        if settings.general.update_unlisted.value || unlisted.following().is_on() {
            self.add_saved_arrivals(&mut facts, now);
            self.add_coming_arrivals(&mut facts, now);

            // No record shows since when the machine has such an address.
            for address in omitted {
                add_arrival(&mut facts, address, now, &[]);
            }
        }
        facts
    }

    fn is_planned(&self, event: &RecordEvent) -> bool {
        self.is_plan && event.outcome.is_pending()
    }

    /// The addresses that listed hostnames would have, if they did not keep their one IP version.
    fn omitted_addresses(&self, facts: &AddressFacts, settings: &Settings) -> BTreeSet<IpAddr> {
        // No record would show which of two connections such an address belongs to.
        let is_of_other_connection =
            |other: &IpAddr| facts.published.iter().any(|own| is_same_family(*own, *other));
        if facts.of_other_jobs.iter().any(is_of_other_connection) {
            return BTreeSet::new();
        }

        let failed = self.events.iter().filter(|event| event.outcome.fault().is_some());
        let failing: BTreeSet<_> = failed.map(|event| &event.key.name).collect();
        let working = self.events.iter().filter(|event| !failing.contains(&event.key.name));

        let mut addresses: BTreeSet<_> =
            working.filter_map(|event| omitted_address(event)).collect();
        addresses.retain(|address| is_public_address(*address, &settings.general.allow.value));
        addresses
    }

    /// Whether a current address that this round has not detected belongs to a job with other
    /// sources, such as one for the parents' home. Otherwise, the machine has just lost it. The
    /// other job's record still has the address, while this round's records have given it up.
    fn is_of_other_job(&self, address: IpAddr) -> bool {
        let gives_it_up = |event: &&RecordEvent| {
            let key = event.account_rrset_key();
            let has_it = self.state.known_values(&key).managed;
            self.state.changes(&key).iter().any(|change| contains(&change.from, address))
                || (self.is_planned(event) && contains(&has_it, address))
        };
        let is_in_record =
            self.state.entries().any(|(_, entry)| contains(&entry.published, address));
        is_in_record && !self.events.iter().any(gives_it_up)
    }

    /// Adds the recent changes that gave a record one of this machine's addresses. They are read
    /// from the state, because `dynflare add` or another job may have made them before this check.
    fn add_saved_arrivals(&self, facts: &mut AddressFacts, now: Timestamp) {
        let own: BTreeSet<IpAddr> = &self.state.unlisted().current_addresses() | &facts.published;

        let changes = self.state.entries().flat_map(|(_, entry)| &entry.changes);
        for PastChange { at, from, to } in changes {
            if at.distance(now) < UnlistedState::WAIT {
                for address in addresses(to).filter(|address| own.contains(address)) {
                    add_arrival(facts, address, *at, from);
                }
            }
        }
    }

    /// Adds the changes that have failed or are only planned. What such a record still has can
    /// reveal a detour, just as if it had been replaced.
    fn add_coming_arrivals(&self, facts: &mut AddressFacts, now: Timestamp) {
        for event in self.events.iter().filter(|event| !is_written(event)) {
            if let (Some(address), Some(existing)) = (desired_address(event), &event.existing)
                && !contains(&existing.values, address)
            {
                add_arrival(facts, address, now, &existing.values);
            }
        }
    }
}

fn add_arrival(
    facts: &mut AddressFacts,
    address: IpAddr,
    at: Timestamp,
    earlier_values: &[String],
) {
    let earliest = facts.arrivals.entry(address).or_insert(at);
    *earliest = at.min(*earliest);
    facts.overwritten.extend(addresses(earlier_values));
}

fn add_detection(facts: &mut AddressFacts, report: &DetectionReport) {
    let additional = report.additional_addresses();
    facts.detected.extend(report.address());
    facts.detected.extend(&report.equivalent_addresses);
    facts.detected.extend(&additional);

    if report.has_two_lines {
        facts.with_two_lines.insert(report.family());
    }

    let mut voters = report.verdict().agreeing().map(|ballot| report.source(ballot.source));
    if voters.any(|source| !source.fixed_addresses().is_empty()) {
        facts.doubts.insert(report.family(), AddressDoubt::Static);
    } else if report.has_two_lines || report.has_second_address() || !additional.is_empty() {
        facts.doubts.insert(report.family(), AddressDoubt::OneOfSeveral);
    }
}

pub(crate) fn is_default_route(report: &DetectionReport) -> bool {
    report.named_source.is_none() && report.uplink.is_none() && !report.is_held()
}

/// The public address of the default route, if this record should have it.
pub(crate) fn desired_address(event: &RecordEvent) -> Option<IpAddr> {
    let report = event.detections.iter().find(|report| is_default_route(report))?;
    let address = report.address().filter(|address| !is_local_address(*address))?;
    (event.is_address() && contains(event.desired_values(), address)).then_some(address)
}

/// The address of the default route, if this record only lacks it because its hostname keeps the
/// other IP version. No record has refused it, so a new VPN must not count.
pub(crate) fn omitted_address(event: &RecordEvent) -> Option<IpAddr> {
    let report = event.omitted_detection.as_ref().filter(|report| is_default_route(report))?;
    let is_accepted = report.detour.as_ref().is_none_or(|finding| {
        finding.new_vpn.is_none() && finding.decision != DetourDecision::Hold
    });
    report.address().filter(|_| is_accepted)
}

/// Whether a record has its desired values now.
fn is_written(event: &RecordEvent) -> bool {
    event.outcome.is_unchanged() || event.outcome.is_changed()
}

/// The addresses among the values of a record.
pub(crate) fn addresses(values: &[String]) -> impl Iterator<Item = IpAddr> {
    values.iter().filter_map(|value| value.parse().ok())
}

fn contains(values: &[String], address: IpAddr) -> bool {
    addresses(values).contains(&address)
}
