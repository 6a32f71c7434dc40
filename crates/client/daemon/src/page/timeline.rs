//! The timeline of up to 30 days: a row of green bars that changes its shade with each new address,
//! and is red where updates have failed. Each part has a tooltip, which needs no script.
//!
//! It only shows what the history and the status know. Dynflare does not record when it runs, so
//! green means that no problem was reported, and is no uptime.

mod bars;
#[cfg(test)]
mod tests;

pub(super) use bars::MONTH;

use crate::page::{PageContent, PageRoute, capitalize, prose, section, text, time, value};
use bars::{TimelineAddress, TimelinePart, TimelineProblem, TimelineScale};
use dynflare_core::quantity::pluralize;
use dynflare_report::history_entries::{
    AddressPeriod, EntryScope, HistoryEntry, HistoryProblem, ProblemState,
};
use dynflare_report::status::{FailureImpact, RecordStatus};
use itertools::Itertools as _;
use maud::{Markup, html};

/// The maximum number of addresses, and of problems, in a tooltip and below the bars.
const MAX_ITEMS: usize = 3;

/// The timeline with a summary in words, unless no address and no problem is known.
pub(super) fn render_timeline(page: PageContent<'_>) -> Markup {
    let month_ago = page.now.saturating_sub(MONTH);
    let mut periods = Vec::new();
    let mut incidents = Vec::new();
    for entry in page.entries(EntryScope::All) {
        match entry {
            HistoryEntry::Address(period) => periods.push(period),
            HistoryEntry::Problem(problem) => incidents.push(problem),
            HistoryEntry::Task(_) | HistoryEntry::Other(_) => {}
        }
    }
    incidents.retain(|incident| incident.time.end > month_ago);

    let mut addresses = bars::list_addresses(page, &periods);
    addresses.retain(|address| address.end.is_none_or(|end| end > month_ago));
    let mut problems = bars::list_problems(&incidents);
    problems.retain(|problem| problem.time.end > month_ago);

    let first_use = bars::first_use(page);
    let starts = addresses.iter().map(|address| address.start.unwrap_or(first_use));
    let Some(oldest) = starts.chain(problems.iter().map(|problem| problem.time.start)).min() else {
        return html! { div #timeline {} };
    };
    let scale = TimelineScale::reaching(oldest, page.now);
    let parts = bars::divide(scale, first_use, &addresses, &problems);

    let content = html! {
        div.card.panel {
            ol.bars aria-labelledby="timeline-title" {
                @for part in &parts { (render_part(page, part)) }
            }
            p.axis aria-hidden="true" { span { (scale.label) " ago" } span { "now" } }
            ul.legend {
                @if !addresses.is_empty() {
                    li { (summarize_changes(page, &periods, &addresses, scale)) }
                }
                @if parts.iter().any(|part| part_class(part) == "alternate") {
                    li.alternate { "A new shade is a new address" }
                }
                li.failed[!incidents.is_empty()].none[incidents.is_empty()] {
                    (summarize_incidents(&incidents))
                }
            }
            (render_past_incidents(page, &incidents))
        }
    };
    section("timeline", &format!("Last {}", scale.label), &content)
}

/// The bars of a part, with its label and its tooltip. The content security policy forbids styles
/// in attributes, so a part gets its width from the number of its bars.
fn render_part(page: PageContent<'_>, part: &TimelinePart<'_>) -> Markup {
    html! {
        li.(part_class(part)).late[part.is_in_second_half()] tabindex="0" {
            div.label aria-hidden="true" { (render_label(part)) }
            div.ticks { @for _ in part.bars.clone() { i {} } }
            div.tip {
                (render_latest(&part.problems, "problem", |problem| render_problem(page, problem)))
                (render_latest(&part.addresses, "change", |address| render_address(page, address)))
                @if part.problems.is_empty() && part.addresses.is_empty() {
                    p {
                        b { "No address in the history" } " "
                        span.quiet { "Until " (time(page, part.time.end.min(page.now))) }
                    }
                }
            }
        }
    }
}

fn part_class(part: &TimelinePart<'_>) -> &'static str {
    match part {
        _ if !part.problems.is_empty() => "failed",
        _ if part.addresses.is_empty() => "unknown",
        _ if part.is_alternate => "alternate",
        _ => "published",
    }
}

/// The latest address, preferably the short one of IPv4. The style hides it if it does not fit.
fn render_label(part: &TimelinePart<'_>) -> Markup {
    let latest = part.addresses.iter().max_by_key(|one| one.address.is_ipv4());
    html! {
        @if let Some(latest) = latest.filter(|_| part.problems.is_empty()) {
            span { (latest.address.to_string()) }
        }
    }
}

/// The last items, and the number of the others.
fn render_latest<T>(items: &[T], noun: &str, render: impl Fn(&T) -> Markup) -> Markup {
    let (earlier, latest) = items.split_at(items.len().saturating_sub(MAX_ITEMS));
    html! {
        @for item in latest { (render(item)) }
        @if !earlier.is_empty() {
            p.quiet { "And " (pluralize(earlier.len(), &format!("earlier {noun}"))) }
        }
    }
}

fn render_problem(page: PageContent<'_>, problem: &TimelineProblem<'_>) -> Markup {
    let TimelineProblem { headline, names, cause, time: during, is_partial } = problem;
    let end = Some(during.end).filter(|end| *end < page.now);
    html! {
        p {
            b.bad { (headline) } " "
            // A link could not be reached in a tooltip, so this is plain text.
            @if let Some(cause) = cause {
                @let label = if *is_partial { cause.duration_label() } else { String::new() };
                @let sentence = label + &text(&cause.short_text()).replace('`', "");
                span { (capitalize(&sentence)) } " "
            }
            span.quiet { (render_times(page, Some(during.start), end)) } " "
            span.quiet { (names) }
        }
    }
}

fn render_address(page: PageContent<'_>, address: &TimelineAddress) -> Markup {
    html! {
        p {
            b { (value(&address.address.to_string())) } " "
            span.quiet { (render_times(page, address.start, address.end)) }
        }
    }
}

fn render_times(page: PageContent<'_>, start: Option<u64>, end: Option<u64>) -> Markup {
    html! {
        @match (start, end) {
            (Some(start), Some(end)) if start < end => {
                (time(page, start)) " to " (time(page, end))
            },
            (Some(start), Some(_)) => (time(page, start)),
            (Some(start), None) => { "Since " (time(page, start)) },
            (None, end) => { "Until " (time(page, end.unwrap_or(page.now))) },
        }
    }
}

/// The latest incidents that are over, each with its longest cause. The page shows the current
/// problems with their solutions instead.
fn render_past_incidents(page: PageContent<'_>, incidents: &[HistoryProblem<'_>]) -> Markup {
    let past = incidents.iter().filter(|incident| incident.state != ProblemState::Lasts);
    let latest = past.rev().take(MAX_ITEMS + 1).collect_vec();

    html! {
        @if !latest.is_empty() {
            ol.incidents {
                @for incident in latest.iter().take(MAX_ITEMS) {
                    li {
                        span.quiet { (time(page, incident.time.start)) } " "
                        span { (render_summary(incident)) }
                    }
                }
            }
        }
        @if latest.len() > MAX_ITEMS {
            p.remark { a href=(PageRoute::History.address()) { "Show earlier problems" } }
        }
    }
}

fn render_summary(incident: &HistoryProblem<'_>) -> Markup {
    html! {
        strong { (capitalize(&incident.headline())) "." }
        (render_main_cause(incident))
        @if let Some(outdated) = incident.outdated_sentence() { " " (capitalize(&outdated)) "." }
    }
}

fn render_main_cause(incident: &HistoryProblem<'_>) -> Markup {
    let causes = incident.causes();
    let Some(longest) = causes.iter().max_by_key(|cause| cause.seconds()) else { return html! {} };

    let label = if incident.has_later_cause(&causes) { "Main cause: " } else { "" };
    html! { " " (prose(&capitalize(&format!("{label}{}", longest.short_text())))) "." }
}

/// `The IP address has changed 3 times`, or the same for both IP versions.
fn summarize_changes(
    page: PageContent<'_>,
    periods: &[AddressPeriod<'_>],
    addresses: &[TimelineAddress],
    scale: TimelineScale,
) -> String {
    let changes = periods.iter().filter(|one| one.previous.is_some() && one.start >= scale.start);
    let (ipv4, ipv6): (Vec<_>, Vec<_>) = changes.partition(|one| one.address.is_ipv4());
    let has_both_versions = !addresses.iter().map(|one| one.address.is_ipv4()).all_equal();
    let times = |count| if count == 1 { "once".to_owned() } else { format!("{count} times") };

    // A record with its own source only shows a new address once it has received it.
    let has_wrong_address =
        |record: &RecordStatus| record.impact.is_some_and(FailureImpact::is_wrong_address);
    let is_update_pending = page.status.records.iter().any(has_wrong_address);

    match (ipv4.len(), ipv6.len()) {
        (0, 0) if is_update_pending => "No new IP address has been published".to_owned(),
        (0, 0) if has_both_versions => "The IP addresses have not changed".to_owned(),
        (0, 0) => "The IP address has not changed".to_owned(),
        (count, 0) | (0, count) if !has_both_versions => {
            format!("The IP address has changed {}", times(count))
        }
        (ipv4, 0) => format!("The IPv4 address has changed {}", times(ipv4)),
        (0, ipv6) => format!("The IPv6 address has changed {}", times(ipv6)),
        (ipv4, ipv6) => format!("IPv4 has changed {}, and IPv6 {}", times(ipv4), times(ipv6)),
    }
}

fn summarize_incidents(incidents: &[HistoryProblem<'_>]) -> String {
    match incidents.len() {
        0 => "No problems reported".to_owned(),
        count => format!("{} reported", pluralize(count, "problem")),
    }
}
