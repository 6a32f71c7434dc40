//! The timeline of up to 30 days: a row of green bars that changes its shade with each new address.
//! It is red during a problem, and grey where the daemon was not running. Each part has a tooltip,
//! which needs no script.

mod bars;
#[cfg(test)]
mod tests;

pub(super) use bars::MONTH;

use crate::page::history::render_summary;
use crate::page::{PageContent, PageRoute, capitalize, section, text, time, value};
use bars::{TimelineAddress, TimelinePart, TimelineScale};
use dynflare_core::Timestamp;
use dynflare_net::text::quantity::pluralize;
use dynflare_report::history_entries::{
    AddressPeriod, EntryScope, HistoryEntry, HistoryProblem, ProblemState,
};
use dynflare_report::status::{FailureImpact, RecordStatus};
use dynflare_report::words::{format_rounded_duration, name_or_count};
use itertools::Itertools as _;
use maud::{Html, html};
use std::ops::Range;
use std::slice;
use std::time::Duration;

/// The maximum number of addresses, and of problems, in a tooltip and below the bars.
const MAX_ITEMS: usize = 3;

/// The timeline with a summary in words, unless no address and no problem is known.
pub(super) fn render_timeline(page: PageContent<'_>) -> Html {
    let month_ago = page.now.minus(MONTH);
    let mut periods = Vec::new();
    let mut problems = Vec::new();
    let mut gaps = Vec::new();
    for entry in page.entries(EntryScope::All) {
        match entry {
            HistoryEntry::Address(period) => periods.push(period),
            HistoryEntry::Problem(problem) => problems.push(problem),
            HistoryEntry::Gap(time) => gaps.push(time),
            HistoryEntry::Task(_) | HistoryEntry::Other(_) => {}
        }
    }
    problems.retain(|problem| problem.time.end > month_ago);
    gaps.retain(|gap| gap.end > month_ago);

    let mut addresses = bars::list_addresses(page, &periods);
    addresses.retain(|address| address.end.is_none_or(|end| end > month_ago));

    let first_use = bars::first_use(page);
    let starts = addresses.iter().map(|address| address.start.unwrap_or(first_use));
    let times = problems.iter().map(|problem| &problem.time).chain(&gaps);
    let Some(oldest) = starts.chain(times.map(|time| time.start)).min() else {
        return html! { div #timeline {} };
    };
    let scale = TimelineScale::reaching(oldest, page.now);
    let parts = bars::divide(scale, first_use, &addresses, &problems, &gaps);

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
                li.failed[!problems.is_empty()].none[problems.is_empty()] {
                    (summarize_problems(&problems))
                }
                @if !gaps.is_empty() { li.off { (summarize_gaps(&gaps)) } }
            }
            (render_past_problems(page, &problems))
        }
    };
    section("timeline", &format!("Last {}", scale.label), &content)
}

/// The bars of a part, with its label and its tooltip. The content security policy forbids styles
/// in attributes, so a part gets its width from the number of its bars.
fn render_part(page: PageContent<'_>, part: &TimelinePart<'_>) -> Html {
    html! {
        li.(part_class(part)).late[part.is_in_second_half()] tabindex="0" {
            div.label aria-hidden="true" { (render_label(part)) }
            div.ticks { @for _ in part.bars.clone() { i {} } }
            div.tip {
                (render_latest(&part.problems, "problem", |problem| render_problem(page, problem)))
                (render_latest(&part.gaps, "gap", |gap| render_gap(page, gap)))
                (render_latest(&part.addresses, "change", |address| render_address(page, address)))
                @if part_class(part) == "unknown" {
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
        _ if !part.gaps.is_empty() => "off",
        _ if part.addresses.is_empty() => "unknown",
        _ if part.is_alternate => "alternate",
        _ => "published",
    }
}

/// The latest address, preferably the short one of IPv4. The style hides it if it does not fit.
fn render_label(part: &TimelinePart<'_>) -> Html {
    let latest = part.addresses.iter().max_by_key(|one| one.address.is_ipv4());
    html! {
        @if let Some(latest) = latest.filter(|_| part.problems.is_empty() && part.gaps.is_empty()) {
            span { (latest.address.to_string()) }
        }
    }
}

/// The last items, and the number of the others.
fn render_latest<T>(items: &[T], noun: &str, render: impl Fn(&T) -> Html) -> Html {
    let (earlier, latest) = items.split_at(items.len().saturating_sub(MAX_ITEMS));
    html! {
        @for item in latest { (render(item)) }
        @if !earlier.is_empty() {
            p.quiet { "And " (pluralize(earlier.len(), &format!("earlier {noun}"))) }
        }
    }
}

fn render_problem(page: PageContent<'_>, problem: &HistoryProblem<'_>) -> Html {
    let end = Some(problem.time.end).filter(|end| *end < page.now);
    html! {
        p {
            b.bad { (capitalize(&problem.headline())) } " "
            // A link could not be reached in a tooltip, so this is plain text.
            span { (capitalize(&text(&problem.short_cause()).replace('`', ""))) } " "
            span.quiet { (render_times(page, Some(problem.time.start), end)) } " "
            span.quiet { (text(&name_or_count(&problem.names))) }
        }
    }
}

fn render_gap(page: PageContent<'_>, gap: &Range<Timestamp>) -> Html {
    html! {
        p {
            b { (summarize_gaps(slice::from_ref(gap))) } " "
            span.quiet {
                "Last seen running at " (time(page, gap.start)) ", running again at "
                (time(page, gap.end))
            }
        }
    }
}

fn render_address(page: PageContent<'_>, address: &TimelineAddress) -> Html {
    html! {
        p {
            b { (value(&address.address.to_string())) } " "
            span.quiet { (render_times(page, address.start, address.end)) }
        }
    }
}

fn render_times(page: PageContent<'_>, start: Option<Timestamp>, end: Option<Timestamp>) -> Html {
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

/// The latest problems that are over. The page shows the current ones with their solutions instead.
fn render_past_problems(page: PageContent<'_>, problems: &[HistoryProblem<'_>]) -> Html {
    let past = problems.iter().filter(|problem| problem.state != ProblemState::Lasts);
    let latest = past.rev().take(MAX_ITEMS + 1).collect_vec();

    html! {
        @if !latest.is_empty() {
            ol.incidents {
                @for problem in latest.iter().take(MAX_ITEMS) {
                    li {
                        span.quiet { (time(page, problem.time.start)) } " "
                        span { (render_summary(problem)) }
                    }
                }
            }
        }
        @if latest.len() > MAX_ITEMS {
            p.remark { a href=(PageRoute::History.address()) { "Show earlier problems" } }
        }
    }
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

fn summarize_problems(problems: &[HistoryProblem<'_>]) -> String {
    match problems.len() {
        0 => "No problems reported".to_owned(),
        count => format!("{} reported", pluralize(count, "problem")),
    }
}

fn summarize_gaps(gaps: &[Range<Timestamp>]) -> String {
    let lengths = gaps.iter().map(|gap| gap.end.since(gap.start));
    let duration = format_rounded_duration(lengths.fold(Duration::ZERO, Duration::saturating_add));
    format!("Dynflare was not running for about {duration}")
}
