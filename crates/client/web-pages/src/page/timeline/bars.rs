//! Divides the time of the timeline into bars of equal length, and finds what each of them shows.
//! However many events there are, the page therefore has a limited size.

use crate::page::PageContent;
use dynflare_core::Timestamp;
use dynflare_report::history_entries::{AddressPeriod, HistoryProblem};
use itertools::Itertools as _;
use std::net::IpAddr;
use std::ops::{Range, RangeInclusive};
use std::time::Duration;

/// The longest time that the timeline shows.
pub(in crate::page) const MONTH: Duration = Duration::from_hours(30 * 24);

/// The number of bars. The style sheet has the same number.
const BARS: usize = 60;

/// The lengths that the timeline can have, each with its name.
const LENGTHS: [(Duration, &str); 9] = [
    (Duration::from_hours(1), "60 minutes"),
    (Duration::from_hours(3), "3 hours"),
    (Duration::from_hours(6), "6 hours"),
    (Duration::from_hours(12), "12 hours"),
    (Duration::from_hours(24), "24 hours"),
    (Duration::from_hours(3 * 24), "3 days"),
    (Duration::from_hours(7 * 24), "7 days"),
    (Duration::from_hours(14 * 24), "14 days"),
    (MONTH, "30 days"),
];

/// The time that the timeline shows. It ends now.
#[derive(Clone, Copy)]
pub(super) struct TimelineScale {
    pub(super) start: Timestamp,
    pub(super) label: &'static str,
    bar_seconds: u64,
}

impl TimelineScale {
    /// The shortest scale that reaches back to this time.
    pub(super) fn reaching(oldest: Timestamp, now: Timestamp) -> Self {
        let age = now.since(oldest);
        let fitting = LENGTHS.into_iter().find(|(length, _)| age <= *length);
        let (length, label) = fitting.unwrap_or(LENGTHS[LENGTHS.len() - 1]);
        Self { start: now.minus(length), label, bar_seconds: length.as_secs() / BARS as u64 }
    }

    /// The bar of a time. A wrong clock can have left times in the future.
    fn bar_of(self, at: Timestamp) -> usize {
        let bar = at.since(self.start).as_secs() / self.bar_seconds;
        usize::try_from(bar).unwrap_or(BARS).min(BARS - 1)
    }

    /// The bars that a time touches. There is at least one.
    fn bars_of(self, time: &Range<Timestamp>) -> RangeInclusive<usize> {
        let first = self.bar_of(time.start);
        first..=self.bar_of(time.end.minus(Duration::from_secs(1))).max(first)
    }

    fn time_of(self, bars: &Range<usize>) -> Range<Timestamp> {
        let start_of =
            |bar: usize| self.start.plus(Duration::from_secs(bar as u64 * self.bar_seconds));
        start_of(bars.start)..start_of(bars.end)
    }
}

/// An address on the timeline.
#[derive(Clone, Copy)]
pub(super) struct TimelineAddress {
    pub(super) address: IpAddr,
    /// `None` if the history does not say since when the connection has had it.
    pub(super) start: Option<Timestamp>,
    /// `None` if the connection still has it.
    pub(super) end: Option<Timestamp>,
}

/// The indexes of the addresses, the problems and the gaps of one bar.
#[derive(Clone, Default, PartialEq, Eq)]
struct Bar {
    addresses: Vec<usize>,
    problems: Vec<usize>,
    gaps: Vec<usize>,
}

/// Neighbouring bars that show the same. Its addresses and problems start with the oldest.
pub(super) struct TimelinePart<'a> {
    pub(super) bars: Range<usize>,
    pub(super) time: Range<Timestamp>,
    pub(super) addresses: Vec<TimelineAddress>,
    pub(super) problems: Vec<&'a HistoryProblem<'a>>,
    /// The times in which Dynflare was not running.
    pub(super) gaps: Vec<&'a Range<Timestamp>>,
    /// Whether it has the second colour. The colour alternates with each new address.
    pub(super) is_alternate: bool,
}

impl TimelinePart<'_> {
    pub(super) fn is_in_second_half(&self) -> bool {
        self.bars.start >= BARS / 2
    }
}

/// The addresses of these periods, and those that the history only knows as replaced ones.
pub(super) fn list_addresses(
    page: PageContent<'_>,
    periods: &[AddressPeriod<'_>],
) -> Vec<TimelineAddress> {
    let mut addresses = Vec::new();
    for &AddressPeriod { address, previous, has_previous_period, start, end, .. } in periods {
        if let Some(address) = previous.filter(|_| !has_previous_period) {
            addresses.push(TimelineAddress { address, start: None, end: Some(start) });
        }
        addresses.push(TimelineAddress { address, start: Some(start), end });
    }

    // An address that has not changed since an upgrade has no event.
    for address in page.status.addresses.iter().filter_map(|status| status.address) {
        if periods.iter().all(|period| period.address.is_ipv4() != address.is_ipv4()) {
            addresses.push(TimelineAddress { address, start: Some(first_use(page)), end: None });
        }
    }
    addresses
}

/// Since when Dynflare is known to have been in use.
pub(super) fn first_use(page: PageContent<'_>) -> Timestamp {
    page.events.first().map_or(page.status.started, |event| event.at.min(page.status.started))
}

/// The parts from left to right. An address without a start begins at `first_use`.
pub(super) fn divide<'a>(
    scale: TimelineScale,
    first_use: Timestamp,
    addresses: &[TimelineAddress],
    problems: &'a [HistoryProblem<'a>],
    gaps: &'a [Range<Timestamp>],
) -> Vec<TimelinePart<'a>> {
    let mut bars = vec![Bar::default(); BARS];
    for (index, address) in addresses.iter().enumerate() {
        for bar in address_bars(scale, first_use, address) {
            bars[bar].addresses.push(index);
        }
    }
    for (index, problem) in problems.iter().enumerate() {
        for bar in &mut bars[scale.bars_of(&problem.time)] {
            bar.problems.push(index);
        }
    }
    for (index, gap) in gaps.iter().enumerate() {
        for bar in &mut bars[scale.bars_of(gap)] {
            bar.gaps.push(index);
        }
    }

    let mut parts = Vec::new();
    let mut position = 0;
    let mut is_alternate = false;
    let mut previous: &[usize] = &[];
    for (count, bar) in bars.iter().dedup_with_count() {
        if !bar.addresses.is_empty() {
            is_alternate ^= bar.addresses.iter().any(|one| previous.binary_search(one).is_err());
            previous = &bar.addresses;
        }

        let range = position..position + count;
        position += count;
        parts.push(TimelinePart {
            time: scale.time_of(&range),
            bars: range,
            addresses: bar.addresses.iter().map(|index| addresses[*index]).collect(),
            problems: bar.problems.iter().map(|index| &problems[*index]).collect(),
            gaps: bar.gaps.iter().map(|index| &gaps[*index]).collect(),
            is_alternate,
        });
    }

    // The current address always has the first colour, so that the colours do not flip with it.
    for part in &mut parts {
        part.is_alternate ^= is_alternate;
    }
    parts
}

/// The bar with a change belongs to the new address, but each address has at least one.
fn address_bars(
    scale: TimelineScale,
    first_use: Timestamp,
    address: &TimelineAddress,
) -> RangeInclusive<usize> {
    let last = address.end.map_or(BARS - 1, |end| scale.bar_of(end).saturating_sub(1));
    match address.start {
        Some(start) => scale.bar_of(start)..=last.max(scale.bar_of(start)),
        None => scale.bar_of(first_use).min(last)..=last,
    }
}
