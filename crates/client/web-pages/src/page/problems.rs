//! The problems, each with its solution.

use crate::page::buttons::PageButton;
use crate::page::explanation::main_sentence;
use crate::page::icon::StatusIcon;
use crate::page::impact::render_addresses_of;
use crate::page::{PageContent, ago, capitalize, detection, prose, records, section, text};
use dynflare_core::Timestamp;
use dynflare_messages::explanation::Explanation;
use dynflare_messages::hint::{Hint, HintAction};
use dynflare_report::status::problem_text::next_step;
use dynflare_report::status::{
    CurrentProblem, DaemonProblem, DaemonStatus, ImpactGroup, ProblemSeverity, RecordStatus,
    record_impacts,
};
use itertools::Itertools as _;
use maud::{Html, html};

/// How many further causes of a problem its details list.
const MAX_FURTHER_CAUSES: usize = 5;

/// A problem. Records that fail for the same reason share one.
#[derive(Debug)]
pub(super) struct PageProblem<'a> {
    /// The headline of the page, unless a record is not up to date.
    pub(super) title: String,
    /// Whether the records have the right address despite it.
    pub(super) is_warning: bool,
    /// The affected records.
    records: Vec<&'a RecordStatus>,
    explanation: Explanation,
    /// Whether the hint's action is all that its records need.
    has_one_action: bool,
    since: Option<Timestamp>,
}

impl<'a> PageProblem<'a> {
    fn general(title: &str, explanation: Explanation) -> Self {
        let title = capitalize(&text(title));
        Self {
            title,
            is_warning: false,
            records: Vec::new(),
            explanation,
            has_one_action: true,
            since: None,
        }
    }

    fn of_records(problem: CurrentProblem<'a>) -> Self {
        let CurrentProblem { severity, since, records, causes, .. } = problem;
        let mut causes = causes.into_iter().map(|cause| cause.explanation);
        let mut explanation = causes.next().unwrap_or_default();
        let others = causes.collect_vec();

        let mut has_one_action = false;
        if let Some(mut action) = action_of(&explanation).cloned() {
            extend_to_all(&mut action, &records);
            has_one_action =
                others.iter().all(|other| action_of(other).is_some_and(|one| action.absorb(one)));
            explanation.hint = explanation.hint.map(|hint| hint.with_action(action));
        }

        let others = others.into_iter().map(|other| other.cause);
        let others = others.filter(|other| *other != explanation.cause);
        let others = others.unique().take(MAX_FURTHER_CAUSES).join("; ");
        if !others.is_empty() {
            explanation.short_cause = Some(format!("for example: {}", main_sentence(&explanation)));
            explanation.cause = format!("{}; {others}", explanation.cause);
        }

        let is_warning = severity == ProblemSeverity::Warning;
        let title =
            if is_warning { "Updated with a warning" } else { "A problem is not solved yet" };
        Self { title: title.to_owned(), is_warning, records, explanation, has_one_action, since }
    }
}

fn action_of(explanation: &Explanation) -> Option<&HintAction> {
    explanation.hint.as_ref()?.action()
}

/// A problem shows the hint of its first record. Its button also repairs each other record that
/// needs the same change.
fn extend_to_all(action: &mut HintAction, records: &[&RecordStatus]) {
    for explanation in records.iter().flat_map(|record| record.explain_problems()) {
        if let Some(own) = action_of(&explanation) {
            action.absorb(own);
        }
    }
}

/// All problems, with the most general first.
pub(super) fn find_problems(page: PageContent<'_>) -> Vec<PageProblem<'_>> {
    let status = page.status;

    let mut problems = Vec::new();
    for problem in status.all_problems(page.now) {
        let DaemonProblem { title, cause, hint, page_hint, is_warning, key, .. } = problem;
        let mut explanation = Explanation::of_texts(&cause, hint.as_deref());
        explanation.hint = page_hint.or(explanation.hint);

        let saved = status.open_problems.iter().find(|saved| Some(&saved.key) == key.as_ref());
        let since = saved.map(|saved| saved.problem.since);
        problems.push(PageProblem {
            is_warning,
            since,
            ..PageProblem::general(&title, explanation)
        });
    }

    let is_missing = |address| detection::is_missing(status, address);
    if !status.addresses.is_empty() && status.addresses.iter().all(is_missing) {
        let cause = "this machine has no public IP address, or cannot reach the Internet";
        let solution = "check the Internet connection; updates resume as soon as it works again";
        problems
            .push(PageProblem::general("No public IP address", Explanation::new(cause, solution)));
    }
    problems.extend(find_record_problems(status));
    if problems.iter().all(|problem| problem.is_warning)
        && let Err(reason) = status.health(page.now)
    {
        let solution =
            Hint::command("run `dynflare doctor` to find the cause", HintAction::Diagnose);
        problems.push(PageProblem::general(
            "The records have not been checked recently",
            Explanation::new(reason, solution),
        ));
    }
    problems
}

/// The problems of the records.
pub(super) fn find_record_problems(status: &DaemonStatus) -> Vec<PageProblem<'_>> {
    status.current_problems().into_iter().map(PageProblem::of_records).collect()
}

/// The button for the change that all failing records need, if there is such a change.
pub(super) fn only_repair(problems: &[PageProblem<'_>]) -> Option<PageButton> {
    let failures = problems
        .iter()
        .filter(|problem| problem.records.iter().any(|record| record.condition().is_failure()));
    let mut actions =
        failures.map(|problem| action_of(&problem.explanation).filter(|_| problem.has_one_action));

    match actions.all_equal_value().ok()?? {
        repair @ (HintAction::LogIn(_) | HintAction::SetOptions { .. }) => PageButton::of(repair),
        _ => None,
    }
}

/// The section with all problems, or an empty element in its place.
pub(super) fn render_problems(page: PageContent<'_>, problems: &[PageProblem<'_>]) -> Html {
    if problems.is_empty() {
        return html! { div #problems {} };
    }

    // A record can have two problems, and only the first one shows its addresses.
    let mut impacts = record_impacts(page.status);
    let worst = ImpactGroup::all(page.status).first().map(|group| group.impact);
    let mut cards = Vec::new();
    for problem in problems {
        let own = problem.records.iter().filter(|_| !problem.is_warning);
        let own = own.filter_map(|status| impacts.remove(&status.record));
        cards.push(render_problem(page, problem, &render_addresses_of(page, own, worst)));
    }
    section("problems", "Problems", &html! { @for card in cards { (card) } })
}

fn render_problem(page: PageContent<'_>, problem: &PageProblem<'_>, addresses: &Html) -> Html {
    let records = &problem.records;
    let icon = if problem.is_warning { StatusIcon::Warning } else { StatusIcon::Bad };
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
        article.problem.caution[problem.is_warning] {
            @if records.is_empty() {
                h3 { (icon.with_text(&problem.title)) }
                (page.frame.explanation(&explanation, fallback.as_ref()))
            } @else {
                @let cause = prose(&capitalize(main_sentence(&explanation)));
                h3 { (icon.with_markup(&cause)) }
                p.quiet.affected { (records::list_names(records.iter().copied())) }
                (addresses)
                (page.frame.solution(&explanation, fallback.as_ref()))
            }
            @if let Some(since) = problem.since {
                p.quiet {
                    "Started " (ago(page, since))
                    @if let Some(next) = next { ", " (next) }
                }
            }
        }
    }
}
