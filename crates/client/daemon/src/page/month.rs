//! A picture of the last 30 days, or of a shorter history: a strip with one segment for each
//! address, and marks for reported problems.
//!
//! It only shows what the history and the status know. Dynflare does not record when it runs, so
//! this is no uptime, and nothing in it is green.

use crate::page::address_periods::{AddressPeriod, AddressTimeline};
use crate::page::{PageContent, section, text, time};
use dynflare_core::quantity::pluralize;
use dynflare_messages::duration::format_rounded_duration;
use dynflare_report::history_event::{HistoryEvent, HistoryEventDetails};
use itertools::Itertools as _;
use maud::{Markup, html};
use std::ops::Range;

const DAY: u64 = 24 * 3600;

/// The longest time that the picture shows, in seconds.
const MONTH: u64 = 30 * DAY;

/// How much of the picture's width is still visible on a phone, as a divisor.
const VISIBLE_PARTS: u64 = 120;

/// The maximum number of strips for one family. Only names with their own sources or uplinks need
/// more than one.
const MAX_STRIPS: usize = 3;

/// The time that the picture shows. It ends now.
#[derive(Clone, Copy)]
struct Scale {
    days: u64,
}

impl Scale {
    /// The whole days that are needed to show something of this age, in seconds.
    fn for_age(age: u64) -> Self {
        Self { days: age.div_ceil(DAY).max(1) }
    }

    fn seconds(self) -> u64 {
        self.days * DAY
    }

    /// The shortest time that is visible. Anything shorter is drawn this wide.
    fn visible_time(self) -> u64 {
        self.seconds() / VISIBLE_PARTS
    }

    fn percentage(self, seconds: u64) -> String {
        let hundredths = seconds * 10_000 / self.seconds();
        format!("{}.{:02}%", hundredths / 100, hundredths % 100)
    }

    fn label(self) -> String {
        if self.days == 1 { "24 hours".to_owned() } else { format!("{} days", self.days) }
    }
}

/// The time during which an address was published.
#[derive(Clone, Debug)]
struct Segment {
    time: Range<u64>,
    address: String,
    /// How many addresses it stands for. Several share a segment if none of them would be visible.
    count: usize,
    is_current: bool,
}

/// The picture with a summary in words, unless nothing has happened.
pub(super) fn render_month(page: PageContent<'_>) -> Markup {
    let month = page.now.saturating_sub(MONTH)..page.now;
    let segments = find_segments(page, &AddressTimeline::new(page).periods, &month);
    let (ipv6, ipv4) = segments.into_iter().partition(|one| one.address.contains(':'));
    let families: [(&str, Vec<Segment>); 2] = [("IPv4", ipv4), ("IPv6", ipv6)];
    let problems = find_problems(page, &month);

    let summary = summarize(&families, problems.len());
    if summary.is_empty() {
        return html! {};
    }

    let segments = families.iter().flat_map(|(_, segments)| segments);
    let times = segments.map(|segment| &segment.time).chain(&problems);
    let scale = Scale::for_age(times.map(|time| page.now - time.start).max().unwrap_or(MONTH));

    // Older events are missing on a new machine, and if there are too many.
    let first_event = page.events.first().map(|event| event.at).filter(|at| *at > month.start);
    let picture = html! {
        div.card.panel.month {
            @for (family, segments) in &families {
                @for strip in arrange(segments, scale) {
                    (render_strip(page, scale, family, &strip))
                }
            }
            (render_problems(page, scale, &problems))
            p.axis aria-hidden="true" { span { (scale.label()) " ago" } span { "now" } }
            p.quiet {
                (summary)
                @if let Some(at) = first_event { " The history begins at " (time(page, at)) "." }
            }
        }
    };
    section("month", &format!("Last {}", scale.label()), &picture)
}

/// The addresses of this month, oldest first.
fn find_segments(
    page: PageContent<'_>,
    periods: &[AddressPeriod<'_>],
    month: &Range<u64>,
) -> Vec<Segment> {
    let segment = |address: String, start: u64, end: Option<u64>| Segment {
        time: clamp(&(start..end.unwrap_or(page.now)), month),
        address,
        count: 1,
        is_current: end.is_none(),
    };

    let recent = periods.iter().filter(|period| period.end.is_none_or(|end| end > month.start));
    let mut segments = recent
        .map(|period| segment(period.address.to_owned(), period.start, period.end))
        .collect_vec();

    // A record that has always had the address leaves no event.
    for status in &page.status.addresses {
        let (Some(address), Some(since)) = (status.address, status.since) else { continue };
        let has_family = segments
            .iter()
            .any(|one| one.is_current && one.address.contains(':') == address.is_ipv6());
        let address = address.to_string();
        let is_published = page
            .status
            .records
            .iter()
            .any(|record| record.values.iter().flatten().contains(&address));
        if is_published && !has_family {
            segments.push(segment(address, since, None));
        }
    }

    segments.sort_by_key(|segment| segment.time.start);
    segments
}

/// Distributes the segments of one family over strips, so that none covers another.
fn arrange(segments: &[Segment], scale: Scale) -> Vec<Vec<Segment>> {
    let mut strips: Vec<Vec<Segment>> = Vec::new();
    for segment in segments {
        let has_room = |strip: &Vec<Segment>| {
            strip.last().is_some_and(|last| !last.is_current && last.time.end <= segment.time.start)
        };
        match strips.iter().position(has_room) {
            Some(index) => append(&mut strips[index], segment.clone(), scale),
            None if strips.len() < MAX_STRIPS => strips.push(vec![segment.clone()]),
            None => {}
        }
    }
    strips
}

/// Adds a segment, or joins it with the previous one if both are too short to be seen.
fn append(strip: &mut Vec<Segment>, segment: Segment, scale: Scale) {
    let visible_time = scale.visible_time();
    match strip.last_mut() {
        Some(last) if !segment.is_current && segment.time.end - last.time.start < visible_time => {
            last.time.end = segment.time.end;
            last.count += 1;
        }
        _ => strip.push(segment),
    }
}

/// The times of this month for which problems were reported. Those that overlap are one.
fn find_problems(page: PageContent<'_>, month: &Range<u64>) -> Vec<Range<u64>> {
    let past = page.events.iter().filter_map(problem_time);
    let failing = page.status.records.iter().filter(|record| record.condition().is_problem());
    let current = failing.filter(|record| record.since > 0).map(|record| record.since..page.now);

    let recent = past.chain(current).filter(|time| time.end >= month.start);
    let sorted = recent.map(|time| clamp(&time, month)).sorted_by_key(|time| time.start);
    let join = |first: Range<u64>, second: Range<u64>| {
        if second.start <= first.end {
            Ok(first.start..first.end.max(second.end))
        } else {
            Err((first, second))
        }
    };
    sorted.coalesce(join).collect()
}

fn problem_time(event: &HistoryEvent) -> Option<Range<u64>> {
    match event.details {
        HistoryEventDetails::Failing { since, .. }
        | HistoryEventDetails::Recovered { since, .. } => Some(since..event.at),
        HistoryEventDetails::Refused { .. } | HistoryEventDetails::Config { .. } => {
            Some(event.at..event.at)
        }
        HistoryEventDetails::Changed { .. }
        | HistoryEventDetails::Options { .. }
        | HistoryEventDetails::Warning { .. }
        | HistoryEventDetails::ConfigRight
        | HistoryEventDetails::Task { .. } => None,
    }
}

/// The part of a time that is in the month. A wrong clock can have left times in the future, or in
/// the wrong order.
fn clamp(time: &Range<u64>, month: &Range<u64>) -> Range<u64> {
    let start = time.start.clamp(month.start, month.end);
    start..time.end.clamp(start, month.end)
}

fn render_strip(page: PageContent<'_>, scale: Scale, family: &str, segments: &[Segment]) -> Markup {
    let shapes = html! {
        @for (index, segment) in segments.iter().enumerate() {
            @let class = if index % 2 == 0 { "even" } else { "odd" };
            @let label = match segment.count {
                1 => text(&segment.address),
                count => format!("{count} IP addresses"),
            };
            (render_shape(page, scale, class, &segment.time, &label))
        }
    };
    render_row(family, "strip", &shapes)
}

fn render_problems(page: PageContent<'_>, scale: Scale, problems: &[Range<u64>]) -> Markup {
    // Marks that would touch each other become one, which limits the size of the page.
    let join = |first: Range<u64>, second: Range<u64>| {
        if second.start < first.start + scale.visible_time() {
            Ok(first.start..second.end)
        } else {
            Err((first, second))
        }
    };
    let marks = problems.iter().cloned().coalesce(join);
    let shapes = html! {
        @for time in marks { (render_shape(page, scale, "mark", &time, "Problem")) }
    };

    html! { @if !problems.is_empty() { (render_row("Problems", "marks", &shapes)) } }
}

/// A row of the picture. The summary says the same to a screen reader.
fn render_row(label: &str, class: &str, shapes: &Markup) -> Markup {
    html! { div.row aria-hidden="true" { span { (label) } svg class=(class) { (shapes) } } }
}

/// A rectangle with a tooltip. The content security policy forbids styles in attributes, so this is
/// SVG.
fn render_shape(
    page: PageContent<'_>,
    scale: Scale,
    class: &str,
    time: &Range<u64>,
    label: &str,
) -> Markup {
    let duration = time.end - time.start;
    let width = duration.max(scale.visible_time());
    let age = (page.now - time.start).max(width);
    let left = scale.percentage(scale.seconds() - age);

    html! {
        rect class=(class) x=(left) width=(scale.percentage(width)) height="100%" {
            title {
                (label) ": " (page.clock.format_minute(time.start))
                " " (page.clock.format_zone(time.start))
                @if duration > 0 { ", " (format_rounded_duration(duration)) }
            }
        }
    }
}

/// The picture in words: `The address has changed 3 times. Dynflare has reported 1 problem.`
fn summarize(families: &[(&str, Vec<Segment>)], problems: usize) -> String {
    let has_both_families = families.iter().all(|(_, segments)| !segments.is_empty());

    let mut sentences = Vec::new();
    for (family, segments) in families {
        let times = match count_changes(segments) {
            0 => continue,
            1 => "once".to_owned(),
            count => format!("{count} times"),
        };
        let address = if has_both_families { &format!("{family} address") } else { "IP address" };
        sentences.push(format!("The {address} has changed {times}."));
    }

    if problems > 0 {
        sentences.push(format!("Dynflare has reported {}.", pluralize(problems, "problem")));
    }
    sentences.join(" ")
}

/// How often an address was followed by another one. Names with their own sources can have several
/// at the same time.
fn count_changes(segments: &[Segment]) -> usize {
    let was_replaced = |(index, old): &(usize, &Segment)| {
        let next = segments[index + 1..].iter().find(|next| next.time.start >= old.time.end);
        !old.is_current && next.is_some_and(|next| next.address != old.address)
    };
    segments.iter().enumerate().filter(was_replaced).count()
}

#[cfg(test)]
mod tests;
