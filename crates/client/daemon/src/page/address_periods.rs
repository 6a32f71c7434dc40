//! Finds out from the changes of single records which addresses were published, and for how long.
//!
//! Not every change of a record is a change of the address: a name was added or got another source,
//! or its record was repaired.

use crate::page::PageContent;
use dynflare_messages::record::RecordIdentity;
use dynflare_report::history_event::{HistoryEvent, HistoryEventDetails};
use std::collections::{BTreeMap, BTreeSet};

/// The time during which an address was published. Times are in seconds since 1970-01-01 UTC.
#[derive(Debug)]
pub(super) struct AddressPeriod<'a> {
    pub(super) address: &'a str,
    pub(super) start: u64,
    /// `None` if it still is.
    pub(super) end: Option<u64>,
    /// The names that have received it.
    pub(super) names: BTreeSet<&'a str>,
    /// The records that still have it.
    records: BTreeSet<&'a RecordIdentity>,
}

/// The periods, and the events that they do not explain. Both start with the oldest.
#[derive(Debug, Default)]
pub(super) struct AddressTimeline<'a> {
    pub(super) periods: Vec<AddressPeriod<'a>>,
    pub(super) other_events: Vec<&'a HistoryEvent>,
    /// The indexes of the periods without an end, by record type and address.
    open: BTreeMap<(&'a str, &'a str), usize>,
    /// The address that each record has received last.
    written: BTreeMap<&'a RecordIdentity, &'a str>,
    /// Until when each record is known to have been in use.
    last_uses: BTreeMap<&'a RecordIdentity, u64>,
}

impl<'a> AddressTimeline<'a> {
    pub(super) fn new(PageContent { events, status, .. }: PageContent<'a>) -> Self {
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
            let is_address_change = match (&event.details, &event.record) {
                (HistoryEventDetails::Changed { from, to }, Some(record))
                    if matches!(&*record.rtype, "A" | "AAAA") =>
                {
                    let is_of_task = of_tasks.contains(&(event.at, record));
                    let from = from.iter().flatten().next().map(String::as_str);
                    timeline.note_change(
                        record,
                        (from, to.first().map(String::as_str)),
                        event.at,
                        is_of_task,
                    )
                }
                (HistoryEventDetails::Task { removed, .. }, _) => {
                    for record in removed {
                        timeline.note_removal(record, event.at);
                    }
                    false
                }
                _ => false,
            };
            if !is_address_change {
                timeline.other_events.push(event);
            }
        }
        timeline
    }

    /// Returns whether the record has followed a change of the address.
    fn note_change(
        &mut self,
        record: &'a RecordIdentity,
        (from, to): (Option<&'a str>, Option<&'a str>),
        at: u64,
        is_of_task: bool,
    ) -> bool {
        let rtype = record.rtype.as_str();
        // The first event of a record can replace an address that this machine never had.
        let previous = self
            .written
            .get(record)
            .copied()
            .or(from.filter(|from| self.open.contains_key(&(rtype, from))));
        if previous == to {
            return false;
        }

        self.note_removal(record, at);
        let Some(address) = to else { return false };
        let has_followed = previous.is_some() && !is_of_task;
        if let Some(previous) = previous.filter(|_| has_followed) {
            self.end((rtype, previous), at);
        }

        if !has_followed && !self.open.contains_key(&(rtype, address)) {
            self.end_abandoned(rtype, at);
        }

        let is_first = self.open.keys().all(|(other, _)| *other != rtype);
        if (has_followed || is_first) && !self.open.contains_key(&(rtype, address)) {
            self.open.insert((rtype, address), self.periods.len());
            let (names, records) = Default::default();
            self.periods.push(AddressPeriod { address, start: at, end: None, names, records });
        }

        if let Some(index) = self.open.get(&(rtype, address)) {
            self.periods[*index].names.insert(&record.name);
            self.periods[*index].records.insert(record);
        }
        self.written.insert(record, address);
        has_followed
    }

    /// Notes that a record no longer has its address. A period ends with its last record.
    fn note_removal(&mut self, record: &'a RecordIdentity, at: u64) {
        let Some(address) = self.written.remove(record) else { return };
        let key = (record.rtype.as_str(), address);
        let Some(&index) = self.open.get(&key) else { return };

        let records = &mut self.periods[index].records;
        if records.remove(record) && records.is_empty() {
            self.end(key, at);
        }
    }

    /// Ends the periods whose records are all out of use.
    fn end_abandoned(&mut self, rtype: &str, at: u64) {
        let is_in_use =
            |record: &&RecordIdentity| self.last_uses.get(record).is_some_and(|last| *last >= at);
        let of_type = self.open.iter().filter(|((other, _), _)| *other == rtype);
        let abandoned =
            of_type.filter(|(_, index)| !self.periods[**index].records.iter().any(is_in_use));

        for key in abandoned.map(|(key, _)| *key).collect::<Vec<_>>() {
            self.end(key, at);
        }
    }

    fn end(&mut self, key: (&'a str, &'a str), at: u64) {
        if let Some(index) = self.open.remove(&key) {
            self.periods[index].end = Some(at);
        }
    }
}
