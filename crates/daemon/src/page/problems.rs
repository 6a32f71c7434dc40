//! The problems, each with its solution.

use super::icon::StatusIcon;
use super::{PageContent, ago, capitalize, detection, prose, records, text};
use dynflare_core::quantity::pluralize;
use dynflare_report::status::text::next_attempt;
use dynflare_report::status::{DaemonProblem, RecordStatus};
use dynflare_report::words::group;
use maud::{Markup, html};

/// A problem. Records that fail for the same reason share one.
#[derive(Debug)]
pub(super) struct PageProblem<'a> {
    /// The headline of the page, unless a record is not up to date.
    pub(super) title: String,
    /// The affected records.
    records: Vec<&'a RecordStatus>,
    cause: String,
    /// What the user can do.
    solution: Option<String>,
}

/// All problems, with the most general first.
pub(super) fn find_problems(page: PageContent<'_>) -> Vec<PageProblem<'_>> {
    let status = page.status;
    let general = |title: &str, cause: &str, solution: Option<&str>| PageProblem {
        title: capitalize(&text(title)),
        records: Vec::new(),
        cause: cause.to_owned(),
        solution: solution.map(str::to_owned),
    };
    let of_daemon = |DaemonProblem { title, cause, hint, .. }| general(&title, &cause, hint.as_deref());
    let mut problems: Vec<_> = status.all_problems(page.now).into_iter().map(of_daemon).collect();

    let is_missing = |address| detection::is_missing(status, address);
    if !status.addresses.is_empty() && status.addresses.iter().all(is_missing) {
        let cause = "this machine has no public address, or cannot reach the Internet";
        let solution = "check the connection; Dynflare continues when it is back";
        problems.push(general("No public address", cause, Some(solution)));
    }
    let of_records = status.records.iter().flat_map(|record| {
        record.problems().map(move |(cause, hint)| ((&record.record.account, cause, hint), record))
    });
    for ((_, cause, hint), records) in group(of_records) {
        problems.push(PageProblem { records, ..general("Updated with a warning", cause, hint) });
    }
    if let (true, Err(reason)) = (problems.is_empty(), status.health(page.now)) {
        let solution = "run `dynflare doctor` to find the cause";
        problems.push(general("The records have not been checked recently", &reason, Some(solution)));
    }
    problems
}

/// The section with all problems, or an empty element in its place.
pub(super) fn render_problems(page: PageContent<'_>, problems: &[PageProblem<'_>]) -> Markup {
    if problems.is_empty() {
        return html! { div #problems {} };
    }
    html! {
        section #problems aria-labelledby="problems-title" {
            h2 #problems-title { "Problems" }
            @for problem in problems { (render_problem(page, problem)) }
        }
    }
}

fn render_problem(page: PageContent<'_>, problem: &PageProblem<'_>) -> Markup {
    let records = &problem.records;
    let next_try = records.iter().filter_map(|record| record.next_try).min();
    html! {
        article.problem {
            h3 { (StatusIcon::Bad.render()) span { (render_title(problem)) } }
            p { (prose(&capitalize(&problem.cause))) }
            @if let Some(solution) = &problem.solution { p.solution { b { "Solution: " } (prose(solution)) } }
            @if let Some(since) = records.iter().filter(|record| record.warnings.is_empty()).map(|record| record.since).min() {
                p.quiet {
                    "Started " (ago(page, since))
                    @if let Some(next) = next_try { ", " (next_attempt(next, page.now)) }
                }
            }
        }
    }
}

fn render_title(problem: &PageProblem<'_>) -> Markup {
    match problem.records.as_slice() {
        [] => html! { (problem.title) },
        [record] => html! { (records::format_name(record)) " at " (text(&record.record.account)) },
        [first, ..] => {
            let count = pluralize(problem.records.len(), "record");
            let account = text(&first.record.account);
            html! { (count) " at " (account) ": " (records::list_names(problem.records.iter().copied())) }
        }
    }
}
