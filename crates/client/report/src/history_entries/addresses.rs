//! The public addresses, and for how long the connection has had them.
//!
//! Each `address` event starts a period, and ends that of the address which it names as the
//! previous one. The loss of an address also ends its period. Jobs that share the history have
//! events of their own. If their sources agree, they share the periods, and otherwise each job has
//! its own.

mod record_changes;

use crate::history_entries::{ONE_CHECK, ShownEvents};
use crate::history_event::{HistoryEvent, HistoryEventDetails};
use crate::status::DaemonStatus;
use dynflare_core::Timestamp;
use dynflare_core::address::Family;
use dynflare_messages::record::RecordIdentity;
use record_changes::{AddressChange, network, unrelated_records};
use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;

/// The time during which the connection has had an address.
#[derive(Debug)]
pub struct AddressPeriod<'a> {
    /// The address.
    pub address: IpAddr,
    /// The uplink. `None` stands for the default route.
    pub uplink: Option<&'a str>,
    /// When a check has first seen it.
    pub start: Timestamp,
    /// `None` if the connection still has it.
    pub end: Option<Timestamp>,
    /// The address that the connection had before, if this one is known to be a change.
    pub previous: Option<IpAddr>,
    /// Whether the previous address has its own period.
    pub has_previous_period: bool,
    /// The position of the event with which it has started.
    pub(super) position: usize,
    /// The records that have received the address.
    records: BTreeSet<&'a RecordIdentity>,
    /// Their hostnames, without those that were only added later.
    names: BTreeSet<&'a str>,
}

impl<'a> AddressPeriod<'a> {
    fn new(position: usize, event: &HistoryEvent, address: IpAddr) -> Self {
        Self {
            address,
            uplink: None,
            start: event.at,
            end: None,
            previous: None,
            has_previous_period: false,
            position,
            records: BTreeSet::new(),
            names: BTreeSet::new(),
        }
    }

    pub(super) fn names(&self) -> BTreeSet<&'a str> {
        self.names.clone()
    }
}

/// The periods, oldest first. `shown` must have the events of the tasks.
pub(super) fn find_periods<'a>(
    events: &'a [HistoryEvent],
    status: &DaemonStatus,
    shown: &mut ShownEvents,
) -> Vec<AddressPeriod<'a>> {
    let unrelated = unrelated_records(status);

    let mut periods = Periods::default();
    for (position, event) in events.iter().enumerate() {
        if let HistoryEventDetails::Address { address, previous, uplink } = &event.details {
            let new = AddressPeriod::new(position, event, *address);
            periods.note_event(AddressPeriod {
                previous: *previous,
                uplink: uplink.as_deref(),
                ..new
            });
            shown.insert(position);
        } else if let HistoryEventDetails::AddressLost { address } = event.details {
            periods.note_loss(address, event.at);
            shown.insert(position);
        } else if let Some(change) = AddressChange::of(event, shown.contains(&position)) {
            if !unrelated.contains(change.record) {
                periods.infer_from(position, &change);
            }
            if periods.note_follower(&change) {
                shown.insert(position);
            }
        }
    }

    periods.end_abandoned(status);
    periods.all
}

#[derive(Default)]
struct Periods<'a> {
    all: Vec<AddressPeriod<'a>>,
    /// The index of each period without an end, by the network of its address.
    open: BTreeMap<IpAddr, usize>,
    /// The IP versions that have had an `address` event.
    with_events: BTreeSet<Family>,
    /// Until then, the address that each of the others has according to the records.
    inferred: BTreeMap<Family, IpAddr>,
    /// The networks of the addresses that were replaced.
    replaced: BTreeSet<IpAddr>,
    /// The addresses whose period has ended with their loss.
    lost: BTreeSet<IpAddr>,
}

impl<'a> Periods<'a> {
    fn note_event(&mut self, mut period: AddressPeriod<'a>) {
        let family = Family::of(period.address);
        self.with_events.insert(family);

        // The first event continues what the records have shown.
        if let Some(inferred) = self.inferred.remove(&family)
            && inferred != period.address
        {
            period.previous.get_or_insert(inferred);
            self.end(inferred, period.start);
        }

        // Another job has already reported this address.
        if self.open_index(period.address).is_some() {
            if let Some(previous) = period.previous {
                self.end(previous, period.start);
            }
            return;
        }
        self.start(period);
    }

    /// Older files and rotated ones lack `address` events, and so does a router that reads its
    /// address from an interface. The changes of records stand in for them.
    fn infer_from(&mut self, position: usize, change: &AddressChange<'a>) {
        let family = Family::of(change.to);
        let current = self.inferred.get(&family).copied();
        if self.with_events.contains(&family) || !change.shows_new_address(current) {
            return;
        }

        self.inferred.insert(family, change.to);
        let previous = current.or(change.replaced_public_address());
        self.start(AddressPeriod {
            previous,
            ..AddressPeriod::new(position, change.event, change.to)
        });
    }

    fn start(&mut self, mut period: AddressPeriod<'a>) {
        if let Some(previous) = period.previous {
            period.has_previous_period =
                self.end(previous, period.start) || self.lost.remove(&previous);
        }

        // A network has one period at a time.
        if let Some(same) = self.open.insert(network(period.address), self.all.len()) {
            self.all[same].end = Some(period.start);
        }
        self.all.push(period);
    }

    fn note_loss(&mut self, address: IpAddr, at: Timestamp) {
        if self.end(address, at) {
            self.lost.insert(address);
        }
    }

    /// Returns whether the address had a period without an end.
    fn end(&mut self, address: IpAddr, at: Timestamp) -> bool {
        self.replaced.insert(network(address));
        let Some(index) = self.open_index(address) else { return false };

        self.open.remove(&network(address));
        self.all[index].end = Some(at);
        true
    }

    fn open_index(&self, address: IpAddr) -> Option<usize> {
        let index = *self.open.get(&network(address))?;
        (self.all[index].address == address).then_some(index)
    }

    /// Notes that a record has received a current address. Returns whether the period says all about
    /// that change. If the record had anything but an earlier address, the change keeps its own
    /// entry, so that the replaced value is shown.
    fn note_follower(&mut self, change: &AddressChange<'a>) -> bool {
        let Some(index) = self.open.get(&network(change.to)) else { return false };
        let period = &mut self.all[*index];

        let is_first_time = period.records.insert(change.record);
        let had_own_address = change.from.is_none_or(|from| self.replaced.contains(&network(from)));
        let has_followed = is_first_time && had_own_address && !change.is_creation;

        // The first check creates or takes over its records. A later task has its own entry.
        let is_counted = if change.event.at.distance(period.start) <= ONE_CHECK {
            has_followed || period.previous.is_none()
        } else {
            has_followed && !change.is_of_task
        };
        if is_counted {
            period.names.insert(&change.record.name);
        }
        has_followed
    }

    /// No event ends an address if the state was lost or its job was removed. Unless a record still
    /// has it, it ends with the next period of its uplink and IP version.
    fn end_abandoned(&mut self, status: &DaemonStatus) {
        let working = status.records.iter().filter(|record| record.condition().is_accepted());
        let values = working.flat_map(|record| record.values.iter().flatten());
        let in_use: BTreeSet<IpAddr> = values.filter_map(|value| value.parse().ok()).collect();

        let mut next_starts = BTreeMap::new();
        for period in self.all.iter_mut().rev() {
            let line = (Family::of(period.address), period.uplink);
            let next_start = next_starts.insert(line, period.start);
            if period.end.is_none() && !in_use.contains(&period.address) {
                period.end = next_start;
            }
        }
    }
}
