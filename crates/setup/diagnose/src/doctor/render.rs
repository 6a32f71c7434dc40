//! Prints the findings: the number of problems, the problems with their hints, and how many checks
//! passed.

use crate::findings::{Finding, worst};
use dynflare_cli_common::exit::Exit;
use dynflare_cli_common::options::OutputFormat;
use dynflare_cli_common::output::Output;
use dynflare_messages::problem::ProblemLevel;
use dynflare_report::block::Block;
use dynflare_report::human::DetailLevel;
use dynflare_report::style::Style;
use dynflare_report::words::pluralize;
use itertools::Itertools;
use serde_json::{Value, json};

/// Prints the findings, which are sorted by subject, and the report of write tests.
pub(super) fn print_findings(findings: &[Finding], report: &[String], exit: Exit, output: &Output) {
    match output.format {
        OutputFormat::Json => {
            let values = findings.iter().map(to_json).collect_vec();
            let mut all = json!({
                "findings": values,
                "worst": worst(findings).to_string(),
                "errors": count(findings, ProblemLevel::Error),
                "warnings": count(findings, ProblemLevel::Warning),
                "notes": count(findings, ProblemLevel::Note),
                "exit": exit.code(),
            });
            if !report.is_empty() {
                all["report"] = report.into();
            }
            output.json(&all);
        }
        OutputFormat::Text if report.is_empty() || output.detail == DetailLevel::Quiet => {
            output.blocks(&blocks(findings, output.detail));
        }
        OutputFormat::Text => {
            output.blocks(&blocks(findings, DetailLevel::Verbose));
            let issues = concat!(env!("CARGO_PKG_REPOSITORY"), "/issues/new?template=provider.yml");
            let request = format!(
                "\nThis report contains no hostnames, IP addresses or secrets. Please share it at \
                 {issues}"
            );
            output.blocks(&[Block::Text(request)]);
            output.line(&report.join("\n"));
        }
    }
}

fn count(findings: &[Finding], level: ProblemLevel) -> usize {
    findings.iter().filter(|finding| finding.problem.level == level).count()
}

fn count_prominent(findings: &[Finding]) -> usize {
    findings.iter().filter(|finding| finding.is_prominent).count()
}

fn to_json(finding: &Finding) -> Value {
    json!({
        "level": finding.problem.level.to_string(),
        "subject": finding.subject.to_string(),
        "what": finding.message(),
        "hint": finding.problem.explanation.hint,
    })
}

/// The output: the number of problems, the findings with the worst first, and how many checks
/// passed.
fn blocks(findings: &[Finding], detail: DetailLevel) -> Vec<Block> {
    let mut shown = findings.iter().filter(|finding| is_listed(finding, detail)).collect_vec();
    shown.sort_by_key(|finding| std::cmp::Reverse((finding.problem.level, finding.is_prominent)));

    let shown = shown.into_iter().map(|finding| Block::Text(finding_text(finding, detail)));
    if detail == DetailLevel::Quiet {
        return shown.collect();
    }
    [Block::Text(headline(findings))]
        .into_iter()
        .chain(shown)
        .chain(passed(findings, detail))
        .collect()
}

fn is_listed(finding: &Finding, detail: DetailLevel) -> bool {
    finding.problem.level >= ProblemLevel::Warning
        || detail >= DetailLevel::Verbose
        || (finding.is_prominent && detail != DetailLevel::Quiet)
}

/// The number of problems and of prominent notes: `1 error, 2 warnings; 1 note`.
fn headline(findings: &[Finding]) -> String {
    let mut problems = Vec::new();
    for (level, style) in
        [(ProblemLevel::Error, Style::Bad), (ProblemLevel::Warning, Style::Warning)]
    {
        let count = count(findings, level);
        if count > 0 {
            problems.push(style.paint(pluralize(count, &level.to_string())));
        }
    }

    if problems.is_empty() {
        problems.push(Style::Good.paint("no problems found"));
    }

    let problems = problems.join(", ");
    match count_prominent(findings) {
        0 => problems,
        notes => format!("{problems}; {}", pluralize(notes, "note")),
    }
}

fn finding_text(finding: &Finding, detail: DetailLevel) -> String {
    let hint = detail.hint_line(finding.problem.hint().cloned());
    format!("{}: {}: {}{hint}", finding.problem.level, finding.subject.label(), finding.message())
}

/// The summary of the findings that are not listed: `ok: 9 checks passed, 2 notes (…)`.
fn passed(findings: &[Finding], detail: DetailLevel) -> Option<Block> {
    if detail >= DetailLevel::Verbose {
        return None;
    }
    let text = format!("{} passed", pluralize(count(findings, ProblemLevel::Ok), "check"));
    let prominent = count_prominent(findings);
    let noun = if prominent == 0 { "note" } else { "more note" };
    let notes = match count(findings, ProblemLevel::Note) - prominent {
        0 => String::new(),
        notes => format!(", {}", pluralize(notes, noun)),
    };
    Some(Block::Text(format!("ok: {text}{notes} (`dynflare doctor -v` shows them)")))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::findings::FindingSubject;

    fn text(findings: &[Finding], detail: DetailLevel) -> String {
        blocks(findings, detail).iter().map(Block::plain).collect::<Vec<_>>().join("\n")
    }

    fn findings() -> Vec<Finding> {
        let finding = |level, subject, message: &str| Finding::new(level, subject, message);
        vec![
            finding(ProblemLevel::Ok, FindingSubject::Configuration, "valid"),
            finding(ProblemLevel::Warning, FindingSubject::Credential, "it expires soon")
                .hint("extend it"),
            finding(ProblemLevel::Note, FindingSubject::Record, "skipped").hint("no action needed"),
            finding(ProblemLevel::Error, FindingSubject::Quorum, "no address")
                .hint("check the connection"),
        ]
    }

    #[test]
    fn errors_come_first_and_notes_and_passed_checks_are_only_counted() {
        let expected = "1 error, 1 warning\n\
            error: ip-address: no address\n  hint: check the connection\n\
            warning: credential: it expires soon\n  hint: extend it\n\
            ok: 1 check passed, 1 note (`dynflare doctor -v` shows them)";
        assert_eq!(text(&findings(), DetailLevel::All), expected);
        assert_eq!(
            text(&findings(), DetailLevel::Quiet).lines().count(),
            4,
            "only problems: {}",
            text(&findings(), DetailLevel::Quiet)
        );
    }

    #[test]
    fn verbose_output_lists_all_findings_with_the_worst_first() {
        let expected = "1 error, 1 warning\n\
            error: ip-address: no address\n  hint: check the connection\n\
            warning: credential: it expires soon\n  hint: extend it\n\
            note: record: skipped\n  hint: no action needed\n\
            ok: configuration: valid";
        assert_eq!(text(&findings(), DetailLevel::Verbose), expected);
    }

    #[test]
    fn a_prominent_note_is_listed_and_counted_but_is_no_problem() {
        let findings = [
            Finding::note(FindingSubject::Record, "skipped").hint("no action needed"),
            Finding::prominent_note(FindingSubject::Connection, "shared").hint("test it"),
        ];
        let expected = "no problems found; 1 note\n\
            note: connection: shared\n  hint: test it\n\
            ok: 0 checks passed, 1 more note (`dynflare doctor -v` shows them)";
        assert_eq!(text(&findings, DetailLevel::Changes), expected);
        assert_eq!(text(&findings, DetailLevel::Quiet), "");
        assert_eq!(worst(&findings), ProblemLevel::Note);
    }

    #[test]
    fn json_has_the_fixed_subject_instead_of_its_label() {
        assert_eq!(to_json(&Finding::ok(FindingSubject::Quorum, "confirmed"))["subject"], "quorum");
    }

    #[test]
    fn says_that_no_problems_were_found() {
        let expected = "no problems found\nok: 1 check passed (`dynflare doctor -v` shows them)";
        assert_eq!(text(&findings()[..1], DetailLevel::Changes), expected);
    }
}
