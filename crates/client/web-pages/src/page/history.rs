//! The past in one list: the problems, the addresses with their durations, and all other events.

use crate::page::{PageContent, capitalize, prose, section, text, time, value};
use dynflare_messages::duration::format_rounded_duration;
use dynflare_net::text::quantity::pluralize;
use dynflare_report::history_entries::text::describe_gap;
use dynflare_report::history_entries::{
    AddressPeriod, EntryScope, HistoryEntry, HistoryProblem, HistoryTask, MAX_DETAILS,
};
use dynflare_report::history_event::{HistoryEvent, HistoryEventDetails};
use dynflare_report::words::{join_and, name_or_count};
use itertools::Itertools as _;
use maud::{Html, html};

/// The number of entries in the list on the page of a name.
const SHORT_LIST: usize = 4;

/// The same on the page of the history. Further ones are folded away.
const LONG_LIST: usize = 20;

/// The same including the folded ones. The daemon keeps the memory of its largest page.
const MAX_LIST: usize = 100;

/// The complete page.
pub(super) fn render_history(page: PageContent<'_>) -> Html {
    let entries = page.entries(EntryScope::All);

    let names = |entry: &HistoryEntry<'_>| text(&name_or_count(&entry.names()));
    let items = entries.iter().rev().map(|entry| render_entry(page, entry, &names(entry)));
    html! {
        h1 { "History" }
        (section("changes", "Changes and problems", &render_long_list(items)))
    }
}

/// The last events of a page that only has those of one name.
pub(super) fn render_recent_events(page: PageContent<'_>) -> Html {
    let entries = page.entries(EntryScope::Hostname);

    let items = entries.iter().rev().take(SHORT_LIST).map(|entry| render_entry(page, entry, ""));
    section("changes", "Recent events", &render_list(&items.collect_vec()))
}

fn render_list(items: &[Html]) -> Html {
    html! {
        @if items.is_empty() { p.quiet { "None so far" } } @else {
            ol.events.card { @for item in items { (item) } }
        }
    }
}

fn render_long_list(items: impl Iterator<Item = Html>) -> Html {
    let items = items.take(MAX_LIST).collect_vec();
    let (recent, older) = items.split_at(items.len().min(LONG_LIST));
    html! {
        (render_list(recent))
        @if !older.is_empty() { details { summary { (older.len()) " more" } (render_list(older)) } }
    }
}

fn render_entry(page: PageContent<'_>, entry: &HistoryEntry<'_>, names: &str) -> Html {
    let is_current = matches!(entry, HistoryEntry::Address(period) if period.end.is_none());
    let is_incident = matches!(entry, HistoryEntry::Problem(_));
    let content = match entry {
        HistoryEntry::Gap(time) => html! { (describe_gap(time)) },
        HistoryEntry::Address(period) => render_period(page, period),
        HistoryEntry::Problem(problem) => render_problem(problem),
        HistoryEntry::Task(task) => render_task(task),
        HistoryEntry::Other(similar) => prose(&capitalize(&describe(similar.first()))),
    };

    html! {
        li.current[is_current].incident[is_incident] {
            span.quiet { (time(page, entry.start())) } " "
            div.event { (content) } " "
            span.quiet { (names) }
        }
    }
}

fn render_period(page: PageContent<'_>, period: &AddressPeriod<'_>) -> Html {
    let duration = format_rounded_duration(period.end.unwrap_or(page.now).since(period.start));
    html! {
        b { (value(&period.address.to_string())) } " "
        @if let Some(uplink) = period.uplink { "over " (text(uplink)) ", " }
        span.duration {
            @if period.end.is_some() { "used for " (duration) } @else { (duration) " so far" }
        }
        // Any other address that was replaced has its own entry.
        @if let Some(old) = period.previous.filter(|_| !period.has_previous_period) {
            " " span.quiet { "(replaced " (value(&old.to_string())) ")" }
        }
    }
}

/// The summary, and what has happened to the values.
fn render_task(task: &HistoryTask<'_>) -> Html {
    let changes = task.value_changes().map(describe).unique().collect_vec();
    let (shown, others) = changes.split_at(changes.len().min(MAX_DETAILS));

    html! {
        (prose(&capitalize(&task.sentence())))
        @for change in shown { " " small.quiet.note { (prose(&capitalize(change))) } }
        @if !others.is_empty() {
            " " small.quiet.note { "And " (pluralize(others.len(), "more change")) }
        }
    }
}

fn render_problem(problem: &HistoryProblem<'_>) -> Html {
    let has_details = problem.causes.iter().any(|cause| cause.text != cause.short_text);

    html! {
        (render_summary(problem))
        @if has_details {
            details {
                summary.quiet { "Details" }
                @for cause in &problem.causes { p { (prose(&capitalize(cause.text))) } }
            }
        }
    }
}

/// A problem without its technical details.
pub(super) fn render_summary(problem: &HistoryProblem<'_>) -> Html {
    html! {
        strong { (capitalize(&problem.headline())) "." }
        " " (prose(&capitalize(&problem.short_cause()))) "."
        @if let Some(outdated) = problem.outdated_sentence() { " " (capitalize(&outdated)) "." }
    }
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
