//! Finds out which public addresses were published, and for how long. The history has no events for
//! the connection, only for single records, so this module replays their changes.
//!
//! **The rule:** if a check moves a record away from the current address, the connection has a new
//! one. Any other change, such as that of a new or a repaired record, only starts a period if no
//! address is current.
//!
//! | day | event | result |
//! |---|---|---|
//! | 1 | `home` is created with A | A starts, because no address is current |
//! | 2 | `www` is added: X → A | `www` joins A |
//! | 3 | `home`: A → B | A ends, and B starts |
//! | 3 | `www`: A → B | `www` joins B |
//! | 4 | `www` is repaired: X → B | nothing, because B is current |
//!
//! IPv4 and IPv6 are replayed separately. Each can have several current addresses, for example for
//! several hosts in one IPv6 network.

mod public_changes;

use crate::page::PageContent;
use crate::page::incidents::ONE_CHECK;
use dynflare_messages::record::RecordIdentity;
use dynflare_report::history_event::{HistoryEvent, HistoryEventDetails};
use public_changes::{AddressChange, ChangeReason, PublicChanges};
use std::collections::{BTreeMap, BTreeSet};

/// How a period has begun.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum PeriodOrigin<'a> {
    /// The records have followed a change from this address, which has its own period.
    Change(&'a str),
    /// The same for the first change in the history, which does not say since when the records have
    /// had this address.
    FirstChange(&'a str),
    /// Dynflare has taken over a record with this address, which the connection may never have had.
    Takeover(&'a str),
    /// A provider that cannot list its records has accepted the address.
    FirstUpdate,
    /// The record was created, or already had the address.
    Other,
}

impl<'a> PeriodOrigin<'a> {
    /// The origin of a period that starts while no address is current.
    fn of_first(change: &AddressChange<'a>) -> Self {
        match (change.from, change.reason) {
            (None, _) => Self::FirstUpdate,
            (Some([from]), ChangeReason::Check) => Self::FirstChange(from),
            (Some([from]), ChangeReason::Correction | ChangeReason::Task) => Self::Takeover(from),
            (Some(_), _) => Self::Other,
        }
    }

    /// The address that the records had before, if it is known.
    pub(super) fn replaced(self) -> Option<&'a str> {
        match self {
            Self::Change(address) | Self::FirstChange(address) | Self::Takeover(address) => {
                Some(address)
            }
            Self::FirstUpdate | Self::Other => None,
        }
    }
}

/// The time during which an address was published. Times are in seconds since 1970-01-01 UTC.
#[derive(Debug)]
pub(super) struct AddressPeriod<'a> {
    pub(super) address: &'a str,
    pub(super) origin: PeriodOrigin<'a>,
    pub(super) start: u64,
    /// `None` if it still is.
    pub(super) end: Option<u64>,
    /// The names that have received it.
    pub(super) names: BTreeSet<&'a str>,
    /// The records that still have it.
    records: BTreeSet<&'a RecordIdentity>,
}

impl<'a> AddressPeriod<'a> {
    fn new(address: &'a str, origin: PeriodOrigin<'a>, start: u64) -> Self {
        Self { address, origin, start, end: None, names: BTreeSet::new(), records: BTreeSet::new() }
    }

    /// Whether the first change of a record only repeats how this period has begun.
    fn has_begun_like(&self, change: &AddressChange<'_>) -> bool {
        if change.from.is_some() {
            return change.replaced().is_some() && change.replaced() == self.origin.replaced();
        }
        self.origin == PeriodOrigin::FirstUpdate && change.at.abs_diff(self.start) <= ONE_CHECK
    }
}

/// The periods, and the events that they do not explain. Both start with the oldest.
#[derive(Debug)]
pub(super) struct AddressTimeline<'a> {
    pub(super) periods: Vec<AddressPeriod<'a>>,
    pub(super) other_events: Vec<&'a HistoryEvent>,
}

impl<'a> AddressTimeline<'a> {
    pub(super) fn new(page: PageContent<'a>) -> Self {
        let changes = PublicChanges::new(page);
        let mut by_type: BTreeMap<&str, Replay<'a>> = BTreeMap::new();
        let mut other_events = Vec::new();

        for event in page.events {
            for record in removed_records(event) {
                by_type.entry(&record.rtype).or_default().leave(record, event.at);
            }

            let is_explained = changes.read(event).is_some_and(|change| {
                by_type.entry(&change.record.rtype).or_default().note_change(&change)
            });
            if !is_explained {
                other_events.push(event);
            }
        }

        let mut periods: Vec<_> = by_type.into_values().flat_map(|replay| replay.periods).collect();
        periods.extend(periods_without_change(page, &periods));
        periods.sort_by_key(|period| period.start);
        Self { periods, other_events }
    }
}

fn removed_records(event: &HistoryEvent) -> &[RecordIdentity] {
    match &event.details {
        HistoryEventDetails::Task { removed, .. } => removed,
        _ => &[],
    }
}

/// The periods of one record type, up to the event that is being replayed.
#[derive(Default)]
struct Replay<'a> {
    periods: Vec<AddressPeriod<'a>>,
    /// The current addresses, each with the index of its period.
    current: BTreeMap<&'a str, usize>,
    /// The address that each record has received last.
    written: BTreeMap<&'a RecordIdentity, &'a str>,
    /// Until when any record that has received a current address is known to have been in use.
    in_use_until: u64,
}

impl<'a> Replay<'a> {
    /// Applies the rule. Returns whether a period says all that this change says.
    fn note_change(&mut self, change: &AddressChange<'a>) -> bool {
        let previous = self.previous_address(change);
        if previous == change.to {
            return false;
        }

        self.leave(change.record, change.at);
        let Some(address) = change.to else { return false };

        // A task can give a record another address although the connection has kept its own.
        let moved_from = previous.filter(|_| change.reason != ChangeReason::Task);
        if let Some(old) = moved_from {
            self.end(old, change.at);
            self.start(address, PeriodOrigin::Change(old), change.at);
        } else if !self.current.contains_key(address) {
            self.end_abandoned(change.at);
            if self.current.is_empty() {
                self.start(address, PeriodOrigin::of_first(change), change.at);
            }
        }

        let Some(period) = self.join(change, address) else { return false };
        moved_from.is_some() || (previous.is_none() && period.has_begun_like(change))
    }

    /// The connection's address that the record had before this change. A record that was right
    /// from the start has no earlier event, so the replaced value counts if it is current.
    fn previous_address(&self, change: &AddressChange<'a>) -> Option<&'a str> {
        let replaced = change.replaced().filter(|address| self.current.contains_key(address));
        self.written.get(change.record).copied().or(replaced)
    }

    /// Notes the new address of a record, and returns its period if it is current.
    fn join(&mut self, change: &AddressChange<'a>, address: &'a str) -> Option<&AddressPeriod<'a>> {
        self.written.insert(change.record, address);

        let period = &mut self.periods[*self.current.get(address)?];
        period.names.insert(&change.record.name);
        period.records.insert(change.record);
        self.in_use_until = self.in_use_until.max(change.in_use_until);
        Some(period)
    }

    /// Notes that a record no longer has its address. A period ends with its last record.
    fn leave(&mut self, record: &RecordIdentity, at: u64) {
        let Some(address) = self.written.remove(record) else { return };
        let Some(&index) = self.current.get(address) else { return };

        let records = &mut self.periods[index].records;
        if records.remove(record) && records.is_empty() {
            self.end(address, at);
        }
    }

    /// Ends the current addresses if none of their records is used any more. If the user replaces
    /// all hostnames in the file, no event says so, and the old address would stay current forever.
    fn end_abandoned(&mut self, at: u64) {
        if self.in_use_until < at {
            for index in std::mem::take(&mut self.current).into_values() {
                self.periods[index].end = Some(at);
            }
        }
    }

    /// Starts a period, unless the address is current already.
    fn start(&mut self, address: &'a str, origin: PeriodOrigin<'a>, at: u64) {
        if self.current.is_empty() {
            self.in_use_until = 0;
        }
        if !self.current.contains_key(address) {
            self.current.insert(address, self.periods.len());
            self.periods.push(AddressPeriod::new(address, origin, at));
        }
    }

    fn end(&mut self, address: &str, at: u64) {
        if let Some(index) = self.current.remove(address) {
            self.periods[index].end = Some(at);
        }
    }
}

/// The periods of the public addresses that records have now, although no change has led to them.
/// A record that was right from the start has no event.
fn periods_without_change<'a>(
    page: PageContent<'a>,
    known: &[AddressPeriod<'a>],
) -> Vec<AddressPeriod<'a>> {
    let mut periods: Vec<AddressPeriod<'a>> = Vec::new();
    for status in &page.status.addresses {
        let (Some(address), Some(since)) = (status.address, status.since) else { continue };
        let address = address.to_string();

        let mut all = known.iter().chain(&periods);
        if !all.any(|period| period.end.is_none() && period.address == address) {
            periods.extend(period_of_records(page, &address, since));
        }
    }
    periods
}

/// The period of the records that have this address, if any does. The daemon knows the address
/// `since` its start at most, but each change has an event. So the records have had the address
/// since their last change, or else since their first event.
fn period_of_records<'a>(
    page: PageContent<'a>,
    address: &str,
    since: u64,
) -> Option<AddressPeriod<'a>> {
    let mut records = BTreeSet::new();
    let mut value = None;
    for record in &page.status.records {
        if let Some(found) = record.values.iter().flatten().find(|value| *value == address) {
            records.insert(&record.record);
            value = Some(found.as_str());
        }
    }

    let is_own = |event: &&HistoryEvent| event.records().any(|record| records.contains(record));
    let mut events = page.events.iter().filter(is_own);
    let last_change = events.clone().rfind(|event| event.details.is_changed());
    let start = last_change.or_else(|| events.next()).map_or(since, |event| event.at.min(since));

    let mut period = AddressPeriod::new(value?, PeriodOrigin::Other, start);
    period.names = records.iter().map(|record| record.name.as_str()).collect();
    Some(period)
}
