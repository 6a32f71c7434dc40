//! Finds out from the changes of single records which addresses were published, and for how long.
//!
//! Not every change of a record is a change of the address: a name was added or got another source,
//! or its record was repaired. And not every address has an event: a record can be correct from the
//! start.

use crate::page::PageContent;
use crate::page::incidents::ONE_CHECK;
use dynflare_messages::record::RecordIdentity;
use dynflare_report::history_event::{HistoryEvent, HistoryEventDetails};
use std::collections::{BTreeMap, BTreeSet};

/// How a period has begun.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum PeriodOrigin<'a> {
    /// The records have followed a change from this address, which has its own period.
    Change(&'a str),
    /// The same for the first change in the history, which does not say since when the records have
    /// had this address.
    FirstChange(&'a str),
    /// A task has taken over a record with this address.
    Takeover(&'a str),
    /// A provider that cannot list its records has accepted the address.
    FirstUpdate,
    /// The record was created, or already had the address.
    Other,
}

impl<'a> PeriodOrigin<'a> {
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
    /// The records that still have it, each after the time of its last use.
    records: BTreeSet<(u64, &'a RecordIdentity)>,
}

impl<'a> AddressPeriod<'a> {
    fn new(address: &'a str, origin: PeriodOrigin<'a>, start: u64) -> Self {
        let (names, records) = Default::default();
        Self { address, origin, start, end: None, names, records }
    }

    /// Until when one of its records is known to have been in use.
    fn last_use(&self) -> u64 {
        self.records.last().map_or(0, |(at, _)| *at)
    }

    /// Whether a record's first change only repeats how this period has begun.
    fn explains(&self, change: &AddressChange<'_>) -> bool {
        match change.from {
            Some(from) => from.first().is_some_and(|from| self.origin.replaced() == Some(from)),
            None => {
                self.origin == PeriodOrigin::FirstUpdate
                    && change.at.abs_diff(self.start) <= ONE_CHECK
            }
        }
    }
}

/// The change of an A or AAAA record.
struct AddressChange<'a> {
    record: &'a RecordIdentity,
    /// `None` if the provider cannot list its records.
    from: Option<&'a [String]>,
    to: Option<&'a str>,
    at: u64,
    is_of_task: bool,
}

impl<'a> AddressChange<'a> {
    /// The origin of a period that begins with a record's first change.
    fn first_origin(&self) -> PeriodOrigin<'a> {
        match self.from {
            None => PeriodOrigin::FirstUpdate,
            Some([from]) if self.is_of_task => PeriodOrigin::Takeover(from),
            Some([from]) => PeriodOrigin::FirstChange(from),
            Some(_) => PeriodOrigin::Other,
        }
    }
}

/// The periods, and the events that they do not explain.
#[derive(Debug, Default)]
pub(super) struct AddressTimeline<'a> {
    pub(super) periods: Vec<AddressPeriod<'a>>,
    pub(super) other_events: Vec<&'a HistoryEvent>,
    /// The indexes of the periods without an end, by record type and address.
    open: BTreeMap<(&'a str, &'a str), usize>,
    /// The record type, the last use and the index of periods that may have been abandoned since.
    expiries: BTreeSet<(&'a str, u64, usize)>,
    /// The address that each record has received last.
    written: BTreeMap<&'a RecordIdentity, &'a str>,
    /// Until when each record is known to have been in use.
    last_uses: BTreeMap<&'a RecordIdentity, u64>,
}

impl<'a> AddressTimeline<'a> {
    /// The periods and the events both start with the oldest.
    pub(super) fn new(page: PageContent<'a>) -> Self {
        let PageContent { events, status, .. } = page;

        // A task writes its own event and those of its records with the same time.
        let tasks = events.iter().filter(|event| event.details.is_task());
        let of_tasks: BTreeSet<_> =
            tasks.flat_map(|task| task.records().map(|record| (task.at, record))).collect();

        // A record that was removed from the file has no event for that.
        let uses = events.iter().filter_map(|event| Some((event.record.as_ref()?, event.at)));
        let last_uses =
            uses.chain(status.records.iter().map(|record| (&record.record, u64::MAX))).collect();

        let mut timeline = Self { last_uses, ..Self::default() };
        for event in events {
            let is_explained = match (&event.details, &event.record) {
                (HistoryEventDetails::Changed { from, to }, Some(record))
                    if matches!(&*record.rtype, "A" | "AAAA") =>
                {
                    timeline.note_change(&AddressChange {
                        record,
                        from: from.as_deref(),
                        to: to.first().map(String::as_str),
                        at: event.at,
                        is_of_task: of_tasks.contains(&(event.at, record)),
                    })
                }
                (HistoryEventDetails::Task { removed, .. }, _) => {
                    for record in removed {
                        timeline.note_removal(record, event.at);
                    }
                    false
                }
                _ => false,
            };
            if !is_explained {
                timeline.other_events.push(event);
            }
        }

        timeline.add_current_addresses(page);
        timeline.periods.sort_by_key(|period| period.start);
        timeline
    }

    /// Returns whether a period says all that this change says.
    fn note_change(&mut self, change: &AddressChange<'a>) -> bool {
        let AddressChange { record, to, at, .. } = *change;
        let rtype = record.rtype.as_str();

        // The first event of a record can replace an address that this machine never had.
        let from = change.from.and_then(<[String]>::first).map(String::as_str);
        let known_from = from.filter(|from| self.open.contains_key(&(rtype, from)));
        let previous = self.written.get(record).copied().or(known_from);
        if previous == to {
            return false;
        }

        self.note_removal(record, at);
        let Some(address) = to else { return false };
        let key = (rtype, address);
        let followed = previous.filter(|_| !change.is_of_task);
        if let Some(previous) = followed {
            self.end((rtype, previous), at);
        }

        if !self.open.contains_key(&key) {
            if let Some(previous) = followed {
                self.begin(key, PeriodOrigin::Change(previous), at);
            } else {
                self.end_abandoned(rtype, at);
                if !self.has_open_period(rtype) {
                    self.begin(key, change.first_origin(), at);
                }
            }
        }
        self.written.insert(record, address);

        let Some(&index) = self.open.get(&key) else { return false };
        let last_use = self.last_use(record);
        let period = &mut self.periods[index];
        period.names.insert(&record.name);
        period.records.insert((last_use, record));
        self.expiries.insert((rtype, period.last_use(), index));

        followed.is_some() || (previous.is_none() && period.explains(change))
    }

    /// Notes that a record no longer has its address. A period ends with its last record.
    fn note_removal(&mut self, record: &'a RecordIdentity, at: u64) {
        let Some(address) = self.written.remove(record) else { return };
        let key = (record.rtype.as_str(), address);
        let Some(&index) = self.open.get(&key) else { return };

        let last_use = self.last_use(record);
        let period = &mut self.periods[index];
        if period.records.remove(&(last_use, record)) && period.records.is_empty() {
            self.end(key, at);
        } else {
            self.expiries.insert((key.0, period.last_use(), index));
        }
    }

    /// Ends the periods whose records are all out of use.
    fn end_abandoned(&mut self, rtype: &'a str, at: u64) {
        while let Some(&expiry) = self.expiries.range((rtype, 0, 0)..(rtype, at, 0)).next() {
            self.expiries.remove(&expiry);

            let (_, _, index) = expiry;
            let period = &self.periods[index];
            if period.end.is_none() && period.last_use() < at {
                self.end((rtype, period.address), at);
            }
        }
    }

    /// Adds the public addresses that records have, although no period explains that.
    fn add_current_addresses(&mut self, page: PageContent<'a>) {
        for status in &page.status.addresses {
            let (Some(address), Some(since)) = (status.address, status.since) else { continue };
            let value = address.to_string();

            let mut records = BTreeSet::new();
            let mut key = None;
            for record in &page.status.records {
                if let Some(found) = record.values.iter().flatten().find(|one| **one == value) {
                    records.insert(&record.record);
                    key = Some((record.record.rtype.as_str(), found.as_str()));
                }
            }
            let Some(key) = key.filter(|key| !self.open.contains_key(key)) else { continue };

            // The daemon only knows the time since its start. But each change has an event, so the
            // records have had the address since their last change, or else their first event.
            let is_own = |event: &&HistoryEvent| event.records().any(|one| records.contains(one));
            let mut own = page.events.iter().filter(is_own);
            let last_change = own.clone().rfind(|event| event.details.is_changed());
            let earlier = last_change.or_else(|| own.next()).map_or(since, |event| event.at);

            let index = self.begin(key, PeriodOrigin::Other, earlier.min(since));
            self.periods[index].names = records.iter().map(|record| &*record.name).collect();
        }
    }

    fn last_use(&self, record: &RecordIdentity) -> u64 {
        self.last_uses.get(record).copied().unwrap_or_default()
    }

    fn has_open_period(&self, rtype: &'a str) -> bool {
        self.open.range((rtype, "")..).next().is_some_and(|((other, _), _)| *other == rtype)
    }

    /// Returns the index of the new period.
    fn begin(&mut self, key: (&'a str, &'a str), origin: PeriodOrigin<'a>, at: u64) -> usize {
        let index = self.periods.len();
        self.open.insert(key, index);
        self.periods.push(AddressPeriod::new(key.1, origin, at));
        index
    }

    fn end(&mut self, key: (&'a str, &'a str), at: u64) {
        if let Some(index) = self.open.remove(&key) {
            self.periods[index].end = Some(at);
        }
    }
}
