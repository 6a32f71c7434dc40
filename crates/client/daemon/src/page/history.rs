//! The past: the addresses with their durations, and apart from them the tasks and the problems.

use crate::page::address_periods::{AddressPeriod, AddressTimeline};
use crate::page::{PageContent, capitalize, prose, section, text, time, value};
use dynflare_core::quantity::{format_rounded_duration, pluralize};
use dynflare_messages::event_kind::HistoryEventKind;
use dynflare_messages::record::RecordIdentity;
use dynflare_report::history_event::{HistoryEvent, HistoryEventDetails};
use dynflare_report::words::join_and;
use itertools::Itertools as _;
use maud::{Markup, html};
use std::collections::{BTreeMap, BTreeSet};

/// The number of entries in the list on the page of a name.
const SHORT_LIST: usize = 4;

/// The same on the page of the history. Further ones are folded away.
const LONG_LIST: usize = 8;

/// The same including the folded ones. The daemon keeps the memory of its largest page.
const MAX_LIST: usize = 100;

/// How many seconds the events of one check can be apart.
const ONE_CHECK: u64 = 60;

/// The same event for several names.
struct Entry<'a> {
    at: u64,
    sentence: String,
    /// Whether the sentence can quote a server's reply.
    is_failure: bool,
    names: BTreeSet<&'a str>,
}

/// The complete page.
pub(super) fn render_history(page: PageContent<'_>) -> Markup {
    let AddressTimeline { periods, other_events, .. } = AddressTimeline::new(page);
    let (changes, problems): (Vec<_>, Vec<_>) = other_events
        .into_iter()
        .partition(|event| event.details.kind() == HistoryEventKind::Changed);

    let addresses = periods.iter().rev().map(|period| render_period(page, period));
    let render = |events| {
        render_long_list(group_events(events).iter().map(|entry| render_entry(page, entry)))
    };
    html! {
        h1 { "History" }
        (section("changes", "IP addresses", &render_long_list(addresses)))
        (section("tasks", "Other changes", &render(changes)))
        (section("incidents", "Past problems", &render(problems)))
    }
}

/// The last events of the records of a name.
pub(super) fn render_recent_events(
    page: PageContent<'_>,
    is_of_name: impl Fn(&RecordIdentity) -> bool,
) -> Markup {
    let entries =
        group_events(page.events.iter().filter(|event| event.records().any(&is_of_name)).collect());
    let without_name = |entry| render_entry(page, &Entry { names: BTreeSet::new(), ..entry });
    section(
        "changes",
        "Recent events",
        &render_list(&entries.into_iter().take(SHORT_LIST).map(without_name).collect_vec()),
    )
}

fn render_list(items: &[Markup]) -> Markup {
    html! {
        @if items.is_empty() { p.quiet { "None so far" } } @else {
            ol.timeline.card { @for item in items { (item) } }
        }
    }
}

fn render_long_list(items: impl Iterator<Item = Markup>) -> Markup {
    let items = items.take(MAX_LIST).collect_vec();
    let (recent, older) = items.split_at(items.len().min(LONG_LIST));
    html! {
        (render_list(recent))
        @if !older.is_empty() { details { summary { (older.len()) " more" } (render_list(older)) } }
    }
}

fn render_period(page: PageContent<'_>, period: &AddressPeriod<'_>) -> Markup {
    let duration =
        format_rounded_duration(period.end.unwrap_or(page.now).saturating_sub(period.start));
    html! {
        li.current[period.end.is_none()] {
            span.quiet { (time(page, period.start)) } " "
            span.event {
                b { (value(period.address)) } " "
                span.duration {
                    @if period.end.is_some() { "used for " (duration) }
                    @else { (duration) " so far" }
                }
            } " "
            span.quiet { (format_names(&period.names)) }
        }
    }
}

fn render_entry(page: PageContent<'_>, entry: &Entry<'_>) -> Markup {
    let sentence = prose(&capitalize(&entry.sentence));

    html! {
        li {
            span.quiet { (time(page, entry.at)) } " "
            @if entry.is_failure {
                details.event { summary { "The update failed" } (sentence) } " "
            } @else {
                span.event { (sentence) } " "
            }
            span.quiet { (format_names(&entry.names)) }
        }
    }
}

/// Combines the events of one check that have the same text. Returns the latest first.
fn group_events(events: Vec<&HistoryEvent>) -> Vec<Entry<'_>> {
    let mut entries: Vec<Entry<'_>> = Vec::new();
    let mut last_with_sentence: BTreeMap<String, usize> = BTreeMap::new();

    // A task says itself which options it has changed.
    let task_times: BTreeSet<u64> =
        events.iter().filter(|event| event.details.is_task()).map(|task| task.at).collect();
    let repeats_task =
        |event: &HistoryEvent| event.details.is_options() && task_times.contains(&event.at);

    for event in events.into_iter().filter(|event| !repeats_task(event)) {
        let sentence = describe(event);
        let name = event.record.as_ref().map(|record| record.name.as_str());
        let earlier = last_with_sentence.get(&sentence).map(|index| &mut entries[*index]);

        if let Some(entry) =
            earlier.filter(|entry| name.is_some() && event.at.abs_diff(entry.at) <= ONE_CHECK)
        {
            entry.names.extend(name);
        } else {
            last_with_sentence.insert(sentence.clone(), entries.len());
            let is_failure = event.details.is_failing();
            entries.push(Entry {
                at: event.at,
                sentence,
                is_failure,
                names: name.into_iter().collect(),
            });
        }
    }

    entries.reverse();
    entries
}

/// The sentence of an event. In a log, the record's type comes before "created", but not here.
fn describe(event: &HistoryEvent) -> String {
    match &event.details {
        HistoryEventDetails::Changed { from: Some(from), to }
            if from.is_empty() && !to.is_empty() =>
        {
            format!("created the record with {}", join_and(to))
        }
        details => details.sentence_with_arrow(event.at, "→"),
    }
}

fn format_names(names: &BTreeSet<&str>) -> String {
    match names.iter().at_most_one() {
        Ok(name) => name.map(|name| text(name)).unwrap_or_default(),
        Err(_) => pluralize(names.len(), "hostname"),
    }
}
