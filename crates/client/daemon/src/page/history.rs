//! The past in one list: the incidents, the addresses with their durations, and all other events.

use crate::page::address_periods::{AddressPeriod, AddressTimeline, PeriodOrigin};
use crate::page::incidents::{HistoryIncident, IncidentCause, ONE_CHECK, find_incidents};
use crate::page::tasks::{HistoryTask, find_tasks};
use crate::page::{PageContent, capitalize, prose, section, text, time, value};
use dynflare_core::quantity::pluralize;
use dynflare_messages::duration::format_rounded_duration;
use dynflare_report::history_event::{HistoryEvent, HistoryEventDetails};
use dynflare_report::status::IpVersions;
use dynflare_report::words::join_and;
use itertools::Itertools as _;
use maud::{Markup, html};
use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;
use std::ptr;

/// The number of entries in the list on the page of a name.
const SHORT_LIST: usize = 4;

/// The same on the page of the history. Further ones are folded away.
const LONG_LIST: usize = 20;

/// The same including the folded ones. The daemon keeps the memory of its largest page.
const MAX_LIST: usize = 100;

/// The maximum number of causes, new addresses or changes that an entry shows.
const MAX_DETAILS: usize = 3;

/// One item of the list.
enum Entry<'a> {
    Address(AddressPeriod<'a>),
    Incident(HistoryIncident<'a>),
    Task(HistoryTask<'a>),
    Other(EventGroup<'a>),
}

impl<'a> Entry<'a> {
    fn start(&self) -> u64 {
        match self {
            Self::Address(period) => period.start,
            Self::Incident(incident) => incident.time.start,
            Self::Task(task) => task.at,
            Self::Other(group) => group.at,
        }
    }

    fn names(&self) -> BTreeSet<&'a str> {
        match self {
            Self::Address(period) => period.names.clone(),
            Self::Incident(incident) => incident.names(),
            Self::Task(task) => task.names(),
            Self::Other(group) => group.names.clone(),
        }
    }
}

/// The same event for several names.
struct EventGroup<'a> {
    at: u64,
    sentence: String,
    names: BTreeSet<&'a str>,
}

/// The complete page.
pub(super) fn render_history(page: PageContent<'_>) -> Markup {
    let AddressTimeline { periods, other_events, .. } = AddressTimeline::new(page);
    let entries = merge_entries(page, periods, other_events);

    let items =
        entries.iter().map(|entry| render_entry(page, entry, &format_names(&entry.names())));
    html! {
        h1 { "History" }
        (section("changes", "Changes and problems", &render_long_list(items)))
    }
}

/// The last events of a page that only has those of one name.
pub(super) fn render_recent_events(page: PageContent<'_>) -> Markup {
    let entries = merge_entries(page, Vec::new(), page.events.iter().collect());

    let items = entries.iter().take(SHORT_LIST).map(|entry| render_entry(page, entry, ""));
    section("changes", "Recent events", &render_list(&items.collect_vec()))
}

/// Lists the incidents and the tasks, and the addresses and events that are not part of one, the
/// latest first.
fn merge_entries<'a>(
    page: PageContent<'a>,
    mut periods: Vec<AddressPeriod<'a>>,
    mut events: Vec<&'a HistoryEvent>,
) -> Vec<Entry<'a>> {
    let incidents = find_incidents(page);
    let tasks = find_tasks(page.events);

    let changes = incidents.iter().flat_map(HistoryIncident::changes);
    let shown_addresses: BTreeSet<_> =
        changes.map(|change| (change.at, change.new_address())).collect();
    periods
        .retain(|period| !shown_addresses.contains(&(period.start, period.address.parse().ok())));

    let of_incidents = incidents.iter().flat_map(HistoryIncident::events);
    let of_tasks = tasks.iter().flat_map(|task| task.summaries.iter().chain(&task.changes));
    let shown_events: BTreeSet<_> =
        of_incidents.chain(of_tasks.copied()).map(ptr::from_ref).collect();
    events.retain(|event| !shown_events.contains(&ptr::from_ref(*event)));

    let mut entries = group_events(events).into_iter().map(Entry::Other).collect_vec();
    entries.extend(tasks.into_iter().map(Entry::Task));
    entries.extend(periods.into_iter().map(Entry::Address));
    entries.extend(incidents.into_iter().map(Entry::Incident));
    entries.sort_by_key(Entry::start);
    entries.reverse();
    entries
}

fn render_list(items: &[Markup]) -> Markup {
    html! {
        @if items.is_empty() { p.quiet { "None so far" } } @else {
            ol.events.card { @for item in items { (item) } }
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

fn render_entry(page: PageContent<'_>, entry: &Entry<'_>, names: &str) -> Markup {
    let is_current = matches!(entry, Entry::Address(period) if period.end.is_none());
    let is_incident = matches!(entry, Entry::Incident(_));
    let content = match entry {
        Entry::Address(period) => render_period(page, period),
        Entry::Incident(incident) => render_incident(incident),
        Entry::Task(task) => render_task(task),
        Entry::Other(group) => prose(&capitalize(&group.sentence)),
    };

    html! {
        li.current[is_current].incident[is_incident] {
            span.quiet { (time(page, entry.start())) } " "
            div.event { (content) } " "
            span.quiet { (names) }
        }
    }
}

fn render_period(page: PageContent<'_>, period: &AddressPeriod<'_>) -> Markup {
    let duration =
        format_rounded_duration(period.end.unwrap_or(page.now).saturating_sub(period.start));
    html! {
        b { (value(period.address)) } " "
        span.duration {
            @if period.end.is_some() { "used for " (duration) } @else { (duration) " so far" }
        }
        // Any other address that was replaced has its own entry.
        @if let PeriodOrigin::FirstChange(old) | PeriodOrigin::Takeover(old) = period.origin {
            " " span.quiet { "(replaced " (value(old)) ")" }
        }
    }
}

/// The summary, and what has happened to the values. It says itself which options have changed.
fn render_task(task: &HistoryTask<'_>) -> Markup {
    let of_values = task.changes.iter().filter(|change| change.details.is_changed());
    let changes = of_values.map(|change| describe(change)).unique().collect_vec();
    let (shown, others) = changes.split_at(changes.len().min(MAX_DETAILS));

    html! {
        (prose(&capitalize(&task.sentence())))
        @for change in shown { " " small.quiet.note { (prose(&capitalize(change))) } }
        @if !others.is_empty() {
            " " small.quiet.note { "And " (pluralize(others.len(), "more change")) }
        }
    }
}

fn render_incident(incident: &HistoryIncident<'_>) -> Markup {
    let causes = main_causes(incident);
    let has_details = causes.iter().any(|cause| cause.short_text() != cause.text);
    let addresses = incident.changes().filter_map(HistoryEvent::new_address).unique().collect_vec();

    // A temporary error can give way to another one without an event.
    let has_later_cause = incident.has_later_cause(&causes);
    let first_errors = causes.iter().map(IncidentCause::short_text).unique().join("; ");

    html! {
        strong { (incident.headline()) "." }
        @if !has_later_cause && !causes.is_empty() { " First error: " (prose(&first_errors)) "." }
        (render_outdated_address(incident))
        (render_new_addresses(&addresses))
        @if has_later_cause {
            ul.causes { @for cause in &causes { li { (render_cause(cause)) } } }
        }
        @if has_details {
            details {
                summary.quiet { "Details" }
                @for cause in &causes { p { (prose(&capitalize(cause.text))) } }
            }
        }
    }
}

/// The causes that have lasted longest, oldest first.
fn main_causes<'a>(incident: &HistoryIncident<'a>) -> Vec<IncidentCause<'a>> {
    let mut causes = incident.causes();
    causes.sort_by_key(|cause| Reverse(cause.seconds()));
    causes.truncate(MAX_DETAILS);
    causes.sort_by_key(|cause| cause.time.start);
    causes
}

/// Says if an alarm has found the address outdated. Until then, the failure has done no harm.
fn render_outdated_address(incident: &HistoryIncident<'_>) -> Markup {
    let outdated = incident.events().filter(|event| event.has_wrong_address());
    let impacts = HistoryEvent::impacts(outdated, IpVersions::OnlyIpv4);

    html! {
        @if let Some(impact) = impacts.first() {
            " Your " (impact.address()) " could not be published."
        }
    }
}

fn render_cause(cause: &IncidentCause<'_>) -> Markup {
    html! { (cause.duration_label()) (prose(&cause.short_text())) "." }
}

fn render_new_addresses(addresses: &[IpAddr]) -> Markup {
    let (shown, others) = addresses.split_at(addresses.len().min(MAX_DETAILS));
    html! {
        @for address in shown {
            @if address.is_ipv6() { " New IPv6 address: " } @else { " New IP address: " }
            (value(&address.to_string())) "."
        }
        @if !others.is_empty() { " And " (others.len()) " more." }
    }
}

/// Combines the events of one check that have the same text.
fn group_events(events: Vec<&HistoryEvent>) -> Vec<EventGroup<'_>> {
    let mut entries: Vec<EventGroup<'_>> = Vec::new();
    let mut last_with_sentence: BTreeMap<String, usize> = BTreeMap::new();

    for event in events {
        let sentence = describe(event);
        let name = event.record.as_ref().map(|record| record.name.as_str());
        let earlier = last_with_sentence.get(&sentence).map(|index| &mut entries[*index]);

        if let Some(entry) =
            earlier.filter(|entry| name.is_some() && event.at.abs_diff(entry.at) <= ONE_CHECK)
        {
            entry.names.extend(name);
        } else {
            last_with_sentence.insert(sentence.clone(), entries.len());
            entries.push(EventGroup { at: event.at, sentence, names: name.into_iter().collect() });
        }
    }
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

/// The name, or the number of names.
pub(super) fn format_names(names: &BTreeSet<&str>) -> String {
    match names.iter().at_most_one() {
        Ok(name) => name.map(|name| text(name)).unwrap_or_default(),
        Err(_) => pluralize(names.len(), "hostname"),
    }
}
