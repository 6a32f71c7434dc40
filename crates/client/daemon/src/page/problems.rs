//! The problems, each with its solution.

use crate::page::buttons::PageButton;
use crate::page::explanation::main_sentence;
use crate::page::icon::StatusIcon;
use crate::page::{PageContent, ago, capitalize, detection, outage, prose, records, section, text};
use dynflare_messages::explanation::Explanation;
use dynflare_messages::hint::{Hint, HintAction};
use dynflare_report::status::text::next_step;
use dynflare_report::status::{DaemonProblem, DaemonStatus, RecordStatus};
use dynflare_report::words::group;
use itertools::Itertools as _;
use maud::{Markup, html};

/// A problem. Records that fail for the same reason share one.
#[derive(Debug)]
pub(super) struct PageProblem<'a> {
    /// The headline of the page, unless a record is not up to date.
    pub(super) title: String,
    /// The affected records.
    records: Vec<&'a RecordStatus>,
    explanation: Explanation,
}

/// All problems, with the most general first.
pub(super) fn find_problems(page: PageContent<'_>) -> Vec<PageProblem<'_>> {
    let status = page.status;
    let general = |title: &str, explanation| PageProblem {
        title: capitalize(&text(title)),
        records: Vec::new(),
        explanation,
    };

    let mut problems = Vec::new();
    for DaemonProblem { title, cause, hint, page_hint, .. } in status.all_problems(page.now) {
        let mut explanation = Explanation::of_texts(&cause, hint.as_deref());
        explanation.hint = page_hint.or(explanation.hint);
        problems.push(general(&title, explanation));
    }

    let is_missing = |address| detection::is_missing(status, address);
    if !status.addresses.is_empty() && status.addresses.iter().all(is_missing) {
        let cause = "this machine has no public IP address, or cannot reach the Internet";
        let solution = "check the Internet connection; updates resume as soon as it works again";
        problems.push(general("No public IP address", Explanation::new(cause, solution)));
    }
    problems.extend(find_record_problems(status));
    if let (true, Err(reason)) = (problems.is_empty(), status.health(page.now)) {
        let solution =
            Hint::command("run `dynflare doctor` to find the cause", HintAction::Diagnose);
        problems.push(general(
            "The records have not been checked recently",
            Explanation::new(reason, solution),
        ));
    }
    problems
}

/// The problems of the records. An outage is one, and so are those that only differ in the name.
pub(super) fn find_record_problems(status: &DaemonStatus) -> Vec<PageProblem<'_>> {
    let mut in_outage = Vec::new();
    let mut others = Vec::new();
    for record in &status.records {
        let without_name = |text: &str| text.replace(&record.record.name, "");
        for explanation in record.explain_problems() {
            let is_warning = record.cause.as_ref() != Some(&explanation.cause);
            if !is_warning && outage::is_affected(status, record) {
                in_outage.push((record, explanation));
                continue;
            }

            let key =
                (without_name(&explanation.cause), explanation.hint.as_deref().map(without_name));
            others.push((key, (record, explanation)));
        }
    }

    let mut problems = Vec::new();
    let (records, explanations): (Vec<_>, Vec<_>) = in_outage.into_iter().unzip();
    if let Some(explanation) = outage::explain(status, &explanations) {
        let title = "The public IP address is unknown".to_owned();
        problems.push(PageProblem { title, records, explanation });
    }

    problems.extend(group(others).into_iter().map(|(_, members)| shared_problem(&members)));
    problems
}

fn shared_problem<'a>(members: &[(&'a RecordStatus, Explanation)]) -> PageProblem<'a> {
    let mut explanation = members[0].1.clone();
    if members.iter().any(|(_, other)| other.cause != explanation.cause) {
        explanation
            .short_cause
            .as_mut()
            .unwrap_or(&mut explanation.cause)
            .insert_str(0, "for example: ");
    }

    let records = members.iter().map(|(record, _)| *record).collect();
    PageProblem { title: "Updated with a warning".to_owned(), records, explanation }
}

/// The button for the change that all failing records need, if there is such a change.
pub(super) fn only_repair(problems: &[PageProblem<'_>]) -> Option<PageButton> {
    let failures = problems
        .iter()
        .filter(|problem| problem.records.iter().any(|record| record.condition().is_failure()));
    let mut actions = failures.map(|problem| problem.explanation.hint.as_ref()?.action());

    match actions.all_equal_value().ok()?? {
        repair @ (HintAction::LogIn(_) | HintAction::SetOptions { .. }) => PageButton::of(repair),
        _ => None,
    }
}

/// The section with all problems, or an empty element in its place.
pub(super) fn render_problems(page: PageContent<'_>, problems: &[PageProblem<'_>]) -> Markup {
    if problems.is_empty() {
        return html! { div #problems {} };
    }
    section(
        "problems",
        "Problems",
        &html! { @for problem in problems { (render_problem(page, problem)) } },
    )
}

fn render_problem(page: PageContent<'_>, problem: &PageProblem<'_>) -> Markup {
    let records = &problem.records;
    let since =
        records.iter().filter(|record| record.warnings.is_empty()).map(|record| record.since).min();
    let (hint, next) = next_step(records, problem.explanation.hint.clone(), page.now);
    let explanation = Explanation { hint, ..problem.explanation.clone() };

    let is_mere_warning = records.iter().all(|record| record.condition().is_accepted());
    let fallback = match problem.explanation.hint {
        // The page asks for a name then.
        _ if page.status.records.is_empty() => None,
        _ if records.is_empty() => Some(HintAction::Diagnose),
        // Another check does not end a mere warning.
        Some(_) if is_mere_warning => None,
        Some(_) => Some(HintAction::TryAgain),
        // The advice is to wait, so a button would contradict it.
        None => None,
    };

    html! {
        article.problem {
            @if records.is_empty() {
                h3 { (StatusIcon::Bad.with_text(&problem.title)) }
                (page.frame.explanation(&explanation, fallback.as_ref()))
            } @else {
                @let cause = prose(&capitalize(main_sentence(&explanation)));
                h3 { (StatusIcon::Bad.with_markup(&cause)) }
                p.quiet.affected { (records::list_names(records.iter().copied())) }
                (page.frame.solution(&explanation, fallback.as_ref()))
            }
            @if let Some(since) = since {
                p.quiet {
                    "Started " (ago(page, since))
                    @if let Some(next) = next { ", " (next) }
                }
            }
        }
    }
}
