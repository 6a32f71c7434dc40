//! The last changes and incidents. Events of several records with the same cause are one entry.

use super::{PageContent, capitalize, prose, table, text, time, value};
use dynflare_core::quantity::{format_rounded_duration, pluralize};
use dynflare_report::history_event::{HistoryEvent, HistoryEventDetails, HistoryEventKind, RecordIdentity};
use maud::{Markup, html};

/// The maximum number of entries in each table.
const MAX_ENTRIES: usize = 8;

/// How many seconds after the first event others belong to the same entry. A provider that does not respond is
/// updated later.
const MAX_DELAY: u64 = 3600;

/// How many seconds the events of one check can be apart.
const ONE_CHECK: u64 = 60;

/// Events of the same kind for several records.
#[derive(Clone, Debug)]
struct Entry<'a> {
    /// The first event.
    event: &'a HistoryEvent,
    records: Vec<Option<&'a RecordIdentity>>,
    /// The previous values, if one of the events contains them.
    from: &'a [String],
}

/// The last changes of values and options, each with the time for which its values stayed.
pub(super) fn render_timeline(page: PageContent<'_>) -> Markup {
    let entries = group_events(page.events, |event| event.details.kind() == HistoryEventKind::Changed);
    let is_new_value =
        |entry: &&Entry<'_>| matches!(entry.event.details, HistoryEventDetails::Changed { .. });
    let duration = |index: usize| {
        let entry = Some(&entries[index]).filter(is_new_value)?;
        let mut later = entries[..index].iter().rev().filter(is_new_value);
        let next = later.find(|later| later.records.iter().any(|record| entry.records.contains(record)))?;
        Some(format_rounded_duration(next.event.at.saturating_sub(entry.event.at)))
    };
    html! {
        section #changes aria-labelledby="changes-title" {
            h2 #changes-title { "Last changes" }
            @if entries.is_empty() { p.quiet { "No changes yet" } } @else {
                ol.timeline.card {
                    @for (index, entry) in entries.iter().take(MAX_ENTRIES).enumerate() {
                        li {
                            span.quiet { (time(page, entry.event.at)) } " "
                            span.event { (render_event(entry)) } " "
                            span.quiet {
                                (format_records(entry))
                                @if let Some(duration) = duration(index) { ", stayed for " (duration) }
                            }
                        }
                    }
                }
                @if entries.len() > MAX_ENTRIES { p.quiet { (prose("Older entries: `dynflare history`")) } }
            }
        }
    }
}

/// The last incidents, or nothing if there were none.
pub(super) fn render_incidents(page: PageContent<'_>) -> Markup {
    let entries = group_events(page.events, |event| event.details.kind() != HistoryEventKind::Changed);
    html! {
        @if !entries.is_empty() {
            details #incidents {
                summary #incidents-title { "Past problems" }
                (render_table(page, &entries))
            }
        }
    }
}

/// Combines the matching events, the latest first.
fn group_events(events: &[HistoryEvent], is_included: fn(&HistoryEvent) -> bool) -> Vec<Entry<'_>> {
    let mut entries: Vec<Entry<'_>> = Vec::new();
    for event in events.iter().filter(|event| is_included(event)) {
        // A value that is set later than the change itself is another event, such as a name that was added.
        let is_first_value = matches!(&event.details, HistoryEventDetails::Changed { from: None, .. });
        let delay = if is_first_value { ONE_CHECK } else { MAX_DELAY };
        // The same record can only have the same event again after another one.
        let is_same = |entry: &&mut Entry<'_>| {
            event.at.saturating_sub(entry.event.at) <= delay
                && is_same_kind(&entry.event.details, &event.details)
                && !entry.records.contains(&event.record.as_ref())
        };
        let from = match &event.details {
            HistoryEventDetails::Changed { from: Some(from), .. } => from.as_slice(),
            _ => &[],
        };
        match entries.iter_mut().rev().find(is_same) {
            Some(entry) => {
                entry.records.push(event.record.as_ref());
                entry.from = if entry.from.is_empty() { from } else { entry.from };
            }
            None => entries.push(Entry { event, records: vec![event.record.as_ref()], from }),
        }
    }
    entries.reverse();
    entries
}

/// Whether two events have the same cause: the same new values, or the same error. A record that was created is not part
/// of a change of the address.
fn is_same_kind(one: &HistoryEventDetails, other: &HistoryEventDetails) -> bool {
    use HistoryEventDetails::{Changed, Failing, Options, Recovered, Refused, Warning};
    let is_new = |from: &Option<Vec<String>>| from.as_ref().is_some_and(Vec::is_empty);
    match (one, other) {
        (Changed { from: old, to: one }, Changed { from: other_old, to: other }) => {
            one == other && is_new(old) == is_new(other_old)
        }
        (Failing { cause: one, .. }, Failing { cause: other, .. })
        | (Options { change: one, .. }, Options { change: other, .. })
        | (Warning { cause: one, .. }, Warning { cause: other, .. })
        | (Refused { cause: one }, Refused { cause: other }) => one == other,
        (Recovered { .. }, Recovered { .. }) => true,
        _ => false,
    }
}

fn render_table(page: PageContent<'_>, entries: &[Entry<'_>]) -> Markup {
    let columns = [(Some("time"), "Time"), (None, "Change"), (Some("names"), "Records")];
    let rows = html! {
        @for entry in entries.iter().take(MAX_ENTRIES) {
            tr role="row" {
                td.time role="cell" { (time(page, entry.event.at)) }
                td.event role="cell" { (render_event(entry)) }
                td.names role="cell" { (format_records(entry)) }
            }
        }
    };
    html! {
        (table("incidents-title", &columns, &rows))
        @if entries.len() > MAX_ENTRIES { p.quiet { (prose("Older entries: `dynflare history`")) } }
    }
}

fn render_event(entry: &Entry<'_>) -> Markup {
    let HistoryEventDetails::Changed { to, .. } = &entry.event.details else {
        return html! { (capitalize(&text(&entry.event.details.sentence(entry.event.at)))) };
    };
    let values = |values: &[String]| html! { @for one in values { (value(one)) " " } };
    html! {
        @match (entry.from, to.as_slice()) {
            ([], to) => { "Set to " (values(to)) },
            (from, []) => { (values(from)) "deleted" },
            (from, to) => { (values(from)) span.arrow { span.unseen { "changed to" } } " " (values(to)) },
        }
    }
}

fn format_records(entry: &Entry<'_>) -> String {
    match entry.records.as_slice() {
        [Some(record)] => format!("{} {}", text(&record.name), text(&record.rtype)),
        [None] => "Configuration".to_owned(),
        records => pluralize(records.len(), "record"),
    }
}
