//! The public addresses, and for how long the connection has had them.
//!
//! Each address starts with its event. Older files and rotated ones lack those events, and so does
//! a router that reads its address from an interface. Until the first event of an IP version, a
//! record's change to a public address therefore starts that address, unless it is a correction.

use crate::history_entries::EventSet;
use crate::history_event::{HistoryEvent, HistoryEventDetails};
use crate::status::{DaemonStatus, RecordStatus};
use dynflare_core::address::{Family, is_local_address};
use dynflare_messages::record::RecordIdentity;
use std::collections::{BTreeMap, BTreeSet};
use std::net::{IpAddr, Ipv6Addr};
use std::ptr;

/// The time during which the connection has had an address. Times are in seconds since 1970-01-01
/// UTC.
#[derive(Debug)]
pub struct AddressPeriod<'a> {
    /// The address.
    pub address: IpAddr,
    /// The uplink. `None` stands for the default route.
    pub uplink: Option<&'a str>,
    /// When a check has first seen it.
    pub start: u64,
    /// `None` if the connection still has it.
    pub end: Option<u64>,
    /// The address that the connection had before, if this one is known to be a change.
    pub previous: Option<IpAddr>,
    /// Whether the previous address has its own period.
    pub has_previous_period: bool,
    /// The event with which it has started.
    pub(super) origin: &'a HistoryEvent,
    /// The events that say no more than this period.
    pub(super) events: Vec<&'a HistoryEvent>,
    /// The records that have received the address.
    records: BTreeSet<&'a RecordIdentity>,
}

impl<'a> AddressPeriod<'a> {
    pub(super) fn names(&self) -> BTreeSet<&'a str> {
        self.records.iter().map(|record| record.name.as_str()).collect()
    }
}

/// An IP version on an uplink. It has one address at a time.
type Line<'a> = (Family, Option<&'a str>);

/// The periods, oldest first. `of_tasks` are the events that a task shows.
pub(super) fn find_periods<'a>(
    events: &'a [HistoryEvent],
    status: &DaemonStatus,
    of_tasks: &EventSet,
) -> Vec<AddressPeriod<'a>> {
    let unrelated = unrelated_records(status);

    let mut periods = Periods::default();
    for event in events {
        if let HistoryEventDetails::Address { address, previous, uplink } = &event.details {
            periods.note_address(event, *address, *previous, uplink.as_deref());
        } else if let Some(change) = AddressChange::of(event, of_tasks) {
            if !unrelated.contains(change.record) {
                periods.start_by_rule(&change);
            }
            periods.note_follower(&change);
        }
    }
    periods.all
}

/// The records with a fixed address, or with another source than that of the connection.
fn unrelated_records(status: &DaemonStatus) -> BTreeSet<&RecordIdentity> {
    let without_source = status.records.iter().filter(|record| record.source.is_none());
    let public_types: BTreeSet<_> = without_source.map(|record| &record.record.rtype).collect();

    let is_unrelated = |RecordStatus { record, source, .. }: &&RecordStatus| {
        let Some(source) = source else { return false };
        source.starts_with("static:") || public_types.contains(&record.rtype)
    };
    status.records.iter().filter(is_unrelated).map(|status| &status.record).collect()
}

/// The change of an A or AAAA record to one address.
struct AddressChange<'a> {
    event: &'a HistoryEvent,
    record: &'a RecordIdentity,
    /// `None` if the record was created, or if its provider cannot list its records.
    from: Option<IpAddr>,
    to: IpAddr,
    is_creation: bool,
    is_of_task: bool,
}

impl<'a> AddressChange<'a> {
    fn of(event: &'a HistoryEvent, of_tasks: &EventSet) -> Option<Self> {
        let HistoryEventDetails::Changed { from, to } = &event.details else { return None };
        let record = event.record.as_ref().filter(|one| matches!(&*one.rtype, "A" | "AAAA"))?;
        let [to] = to.as_slice() else { return None };

        let replaced = match from.as_deref() {
            None | Some([]) => None,
            Some([from]) => Some(from.parse().ok()?),
            Some(_) => return None,
        };
        Some(Self {
            event,
            record,
            from: replaced,
            to: to.parse().ok()?,
            is_creation: from.as_ref().is_some_and(Vec::is_empty),
            is_of_task: of_tasks.contains(&ptr::from_ref(event)),
        })
    }
}

#[derive(Default)]
struct Periods<'a> {
    all: Vec<AddressPeriod<'a>>,
    /// The index of each line's current period.
    current: BTreeMap<Line<'a>, usize>,
    /// The IP versions that have had an event for an address.
    with_events: BTreeSet<Family>,
    /// The networks of the addresses that were replaced.
    replaced: BTreeSet<IpAddr>,
}

impl<'a> Periods<'a> {
    fn current_address(&self, line: Line<'a>) -> Option<IpAddr> {
        self.current.get(&line).map(|index| self.all[*index].address)
    }

    fn note_address(
        &mut self,
        event: &'a HistoryEvent,
        address: IpAddr,
        previous: Option<IpAddr>,
        uplink: Option<&'a str>,
    ) {
        let family = Family::of(address);
        let line = (family, uplink);

        // The rule does not know the uplink, and its address is less certain than the event's.
        let is_first = self.with_events.insert(family);
        if is_first && let Some(index) = self.current.remove(&(family, None)) {
            self.current.insert(line, index);
        }
        let current = self.current_address(line);
        let previous = if is_first { previous.or(current) } else { current.or(previous) };

        // Each job that shares the history reports the same address.
        if current != Some(address) {
            self.start(line, address, previous, event);
        }
        self.all[self.current[&line]].events.push(event);
    }

    fn start_by_rule(&mut self, change: &AddressChange<'a>) {
        let line = (Family::of(change.to), None);
        if self.with_events.contains(&line.0) || is_local_address(change.to) {
            return;
        }

        // Several hosts get their addresses in a new IPv6 network, which is one change.
        let current = self.current_address(line);
        let leaves_current = current.is_some() && change.from == current;
        let has_other_network = current.map(network) != Some(network(change.to));
        if leaves_current || (has_other_network && !change.event.is_correction) {
            let from = change.from.filter(|from| !is_local_address(*from) && !change.is_of_task);
            self.start(line, change.to, current.or(from), change.event);
        }
    }

    fn start(
        &mut self,
        line: Line<'a>,
        address: IpAddr,
        previous: Option<IpAddr>,
        origin: &'a HistoryEvent,
    ) {
        let has_previous_period = previous.is_some() && previous == self.current_address(line);
        if let Some(index) = self.current.insert(line, self.all.len()) {
            self.all[index].end = Some(origin.at);
        }

        self.replaced.extend(previous.map(network));
        self.all.push(AddressPeriod {
            address,
            uplink: line.1,
            start: origin.at,
            end: None,
            previous,
            has_previous_period,
            origin,
            events: Vec::new(),
            records: BTreeSet::new(),
        });
    }

    /// Notes that a record has received a current address. If it had anything but an earlier one,
    /// its change keeps its own entry, so that the replaced value is shown.
    fn note_follower(&mut self, change: &AddressChange<'a>) {
        let mut current = self.current.values().copied();
        let has_address = |index: &usize| network(self.all[*index].address) == network(change.to);
        let Some(index) = current.find(has_address) else { return };

        let period = &mut self.all[index];
        let is_first_time = period.records.insert(change.record);
        let had_own_address = change.from.is_none_or(|from| self.replaced.contains(&network(from)));
        if is_first_time && had_own_address && !change.is_creation && !change.is_of_task {
            period.events.push(change.event);
        }
    }
}

/// An IPv4 address, or the /64 network of an IPv6 address.
fn network(address: IpAddr) -> IpAddr {
    match address {
        IpAddr::V4(_) => address,
        IpAddr::V6(address) => Ipv6Addr::from_bits(address.to_bits() >> 64 << 64).into(),
    }
}
