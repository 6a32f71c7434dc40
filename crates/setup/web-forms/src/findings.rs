//! The page with the findings of `dynflare doctor`.

use crate::layout::{self, FormPage};
use dynflare_config::{ConfigArguments, Environment};
use dynflare_diagnose::doctor;
use dynflare_diagnose::findings::Finding;
use dynflare_messages::explanation::Explanation;
use dynflare_messages::problem::ProblemLevel;
use dynflare_net::http_server::ServerResponse;
use dynflare_net::text::quantity::pluralize;
use dynflare_report::words::{capitalize, group};
use dynflare_web_pages::page::{PageButton, PageRoute, StatusIcon, paragraph};
use maud::{Html, html};
use std::cmp::Reverse;

/// Runs the checks.
pub(super) async fn answer(
    environment: &Environment,
    arguments: &ConfigArguments,
    page: &FormPage,
) -> ServerResponse {
    if !page.is_submitted {
        return layout::redirect(PageRoute::Diagnosis.address());
    }

    let mut findings = doctor::check_configuration(environment, arguments).await;
    findings.sort_by_key(|finding| Reverse(finding.problem.level));
    let with_level = |levels: &[ProblemLevel]| {
        findings.iter().filter(|finding| levels.contains(&finding.problem.level)).collect()
    };
    let problems = by_remedy(with_level(&[ProblemLevel::Error, ProblemLevel::Warning]));
    let all_notes: Vec<&Finding> = with_level(&[ProblemLevel::Note]);
    let (prominent, notes) = all_notes.into_iter().partition(|note| note.is_prominent);
    let prominent = by_remedy(prominent);
    let notes = by_remedy(notes);
    let passed = by_remedy(with_level(&[ProblemLevel::Ok]));

    let (headline, notes_title) = match prominent.len() {
        0 => ("No problems found".to_owned(), "Notes"),
        count => (format!("No problems found; {}", pluralize(count, "note")), "More notes"),
    };
    let content = html! {
        @if problems.is_empty() {
            p.card.panel.headline { (StatusIcon::Good.with_text(&headline)) }
        }
        @for findings in &problems { div.problem { (render(findings, page)) } }
        @for findings in &prominent { div.card.panel { (render(findings, page)) } }
        div.card.folds {
            @for (title, groups) in [(notes_title, &notes), ("Checks that passed", &passed)] {
                @if !groups.is_empty() {
                    details {
                        summary { (title) " (" (groups.len()) ")" }
                        div.rows {
                            @for findings in groups { section { (render(findings, page)) } }
                        }
                    }
                }
            }
        }
        (page.frame.buttons(&[PageButton::doctor()]))
    };

    let title = if problems.is_empty() {
        "Diagnosis".to_owned()
    } else {
        format!("Diagnosis: {}", pluralize(problems.len(), "problem"))
    };
    page.respond_with_boxes(&title, &[], &content)
}

/// Combines the findings that have the same subject and the same remedy, such as those of many
/// names.
fn by_remedy(findings: Vec<&Finding>) -> Vec<Vec<&Finding>> {
    let groups = group(findings.into_iter().map(|finding| {
        let remedy = match finding.problem.explanation.hint.as_deref() {
            Some(hint) if finding.problem.level > ProblemLevel::Ok => hint.to_owned(),
            _ => finding.message(),
        };
        ((finding.subject, finding.problem.level, remedy), finding)
    }));
    groups.into_iter().map(|(_, findings)| findings).collect()
}

fn render(findings: &[&Finding], page: &FormPage) -> Html {
    let [first, others @ ..] = findings else { return html! {} };
    let explanation = Explanation {
        cause: first.message(),
        short_cause: first.short_message(),
        hint: first.problem.explanation.hint.clone(),
    };

    html! {
        // Hints refer to other findings by their subject.
        @if first.problem.level >= ProblemLevel::Warning || first.is_prominent {
            @let level = capitalize(&first.problem.level.to_string());
            p { strong { (level) " (" (first.subject.label()) ")" } }
        }
        (page.frame.explanation(&explanation, None))
        @if !others.is_empty() {
            details {
                summary { (others.len()) " more" } @for finding in others {
                    (paragraph(&finding.message()))
                }
            }
        }
    }
}
