//! Judges the sources: whether each one responds, and whether it agrees with the others.

use crate::findings::{Finding, FindingSubject};
use dynflare_config::Origin;
use dynflare_core::fault::Fault;
use dynflare_messages::clean::Cleaner;
use dynflare_messages::explanation::fault_cause;
use dynflare_messages::problem::ProblemLevel;
use dynflare_report::cause::{detection_hint, why_not_agreed};
use dynflare_report::detection::{DetectionReport, SourceOutcome};
use dynflare_report::words::{join_some, pluralize};

/// The finding about a source that records name. If one of them requires a missing address, it has
/// its own finding.
pub fn judge_named_source(report: &DetectionReport, cleaner: &Cleaner) -> Finding {
    let finding = |level, text: String| {
        Finding::new(
            level,
            FindingSubject::Sources,
            cleaner.clean(&format!("{}: {text}", report.label())),
        )
    };
    match report.address() {
        Some(address) if !report.is_held() => finding(ProblemLevel::Ok, address.to_string()),
        _ if report.is_absent() => finding(ProblemLevel::Note, why_not_agreed(report, cleaner))
            .hint("no action needed if you expect this; otherwise, check the source"),
        _ => {
            let hint = detection_hint(report)
                .unwrap_or_else(|| "check the source, or choose another one".into());
            finding(ProblemLevel::Error, why_not_agreed(report, cleaner)).hint(cleaner.clean(&hint))
        }
    }
}

/// The findings about the sources that were queried for one address family over one uplink. There
/// are none if no record needs the family, or if this machine has no route for it, because the
/// sources are not the cause. `pool` is the origin of that setting.
pub fn judge(report: &DetectionReport, pool: &Origin, cleaner: &Cleaner) -> Vec<Finding> {
    let label = report.label();
    let finding = |level, message: String| {
        Finding::new(level, FindingSubject::Sources, format!("{label}: {message}"))
    };
    let replies = report.source_outcomes();
    if report.is_absent() || replies.is_empty() {
        return Vec::new();
    }

    let (dissent_hint, failure_hint) = hints(pool);
    let agreed = report.verdict().outcome.agreed();
    let mut findings = Vec::new();
    let mut failures: Vec<FailureGroup> = Vec::new();
    for reply in &replies {
        let id = cleaner.excerpt(&reply.source.id);
        match &reply.outcome {
            SourceOutcome::Answered(opinion) => {
                let Some(agreed) = agreed.filter(|agreed| agreed != opinion) else { continue };
                let message = format!(
                    "{id} reports {opinion}, but the other IP lookup services agree on {agreed}"
                );
                findings.push(finding(ProblemLevel::Warning, message).hint(dissent_hint));
            }
            SourceOutcome::Failed(fault) => add_failure(&mut failures, id, fault, cleaner),
            SourceOutcome::NotNeeded => {}
        }
    }

    for FailureGroup { cause, ids, hint, same_cause } in failures {
        let similar_note = if same_cause { "" } else { " (or similar)" };
        let message = format!("no usable answer from {}: {cause}{similar_note}", join_some(&ids));
        findings.push(
            finding(ProblemLevel::Note, message).hint(hint.as_deref().unwrap_or(failure_hint)),
        );
    }

    let answered = report.count_services(|outcome| matches!(outcome, SourceOutcome::Answered(_)));
    // `quorum` reports that no source has responded.
    if answered == 0 {
        return findings;
    }

    let total = report.count_services(|_| true);
    let message = match (total, agreed) {
        _ if answered < total || !findings.is_empty() => {
            format!("{answered} of {} answered", pluralize(total, "IP lookup service"))
        }
        (1, Some(agreed)) => format!("the only source reports {agreed}"),
        (1, None) => "the only source answered".to_owned(),
        (_, Some(agreed)) => format!("all {total} IP lookup services report {agreed}"),
        (_, None) => format!("all {total} IP lookup services answered"),
    };
    findings.push(finding(ProblemLevel::Ok, message));
    findings
}

/// The hints for a source that disagrees, and for one that fails. They only suggest changing `pool`
/// if the user has set it. Setting it lets the panel decide alone, so fewer wrong services can win.
fn hints(pool: &Origin) -> (&'static str, &'static str) {
    if *pool == Origin::Default {
        return (
            "its answer is ignored; check whether a VPN or proxy is used to reach it",
            "no action needed as long as enough other IP lookup services answer",
        );
    }
    (
        "its answer is ignored; check whether a VPN or proxy is used to reach it, or remove it \
         from the setting `pool`",
        "no action needed; if a source never answers, remove it from the setting `pool`",
    )
}

/// Sources with a similar failure: the same cause or the same hint. If this machine's name servers
/// fail, this is reported once and not for every source.
struct FailureGroup {
    /// The cause of the first failure.
    cause: String,
    ids: Vec<String>,
    hint: Option<String>,
    /// Whether the other sources have exactly the same cause.
    same_cause: bool,
}

/// Adds the source `id` to the group with a similar failure, or starts a new group.
fn add_failure(groups: &mut Vec<FailureGroup>, id: String, fault: &Fault, cleaner: &Cleaner) {
    let cause = fault_cause(fault, cleaner);
    let hint = fault.hint.as_ref().map(|hint| cleaner.clean(hint));

    match groups
        .iter_mut()
        .find(|group| group.cause == cause || (hint.is_some() && group.hint == hint))
    {
        Some(similar) => {
            similar.ids.push(id);
            similar.same_cause &= similar.cause == cause;
        }
        None => groups.push(FailureGroup { cause, ids: vec![id], hint, same_cause: true }),
    }
}

#[cfg(test)]
mod tests {
    use super::super::quorum::tests::{FakeAnswer, report_of};
    use super::super::tests::level_and_message as of_findings;
    use super::*;
    use dynflare_report::detection_text::address_text;

    const OWN: FakeAnswer = FakeAnswer::Address("203.0.113.7");
    const BROKEN: FakeAnswer = FakeAnswer::Failure("is broken");

    fn findings(answers: &[(&str, FakeAnswer)]) -> Vec<(ProblemLevel, String)> {
        let findings = judge(&report_of(answers, 3), &Origin::Default, &Cleaner::default());
        of_findings(findings)
    }

    #[test]
    fn removing_a_source_from_the_pool_is_only_suggested_if_the_user_has_set_one() {
        let other = FakeAnswer::Address("198.51.100.9");
        let answers = [("a", OWN), ("b", OWN), ("c", OWN), ("d", other), ("e", BROKEN)];

        for (origin, expected) in [(Origin::Default, 0), (Origin::Argument("--source".into()), 2)] {
            let findings = judge(&report_of(&answers, 3), &origin, &Cleaner::default());
            let hints = findings.iter().filter_map(|one| one.problem.explanation.hint.as_deref());
            assert_eq!(hints.filter(|hint| hint.contains("`pool`")).count(), expected);
        }
    }

    /// A report in which the sources with the same first letter belong to one operator.
    fn with_shared_operators(answers: &[(&str, FakeAnswer)]) -> DetectionReport {
        let mut report = report_of(answers, 3);
        let sources = report.sources.iter().zip(answers);
        report.sources =
            sources.map(|(source, (id, _))| source.clone().with_operator(&id[..1])).collect();
        report
    }

    #[test]
    fn the_sources_of_one_operator_count_as_one_service() {
        let cleaner = Cleaner::default();
        let summary = |report| of_findings(judge(report, &Origin::Default, &cleaner)).pop();
        let ok = |message: &str| Some((ProblemLevel::Ok, message.to_owned()));
        let agreeing = [("a1", OWN), ("a2", OWN), ("b", OWN), ("c", OWN)];
        let failing = [("c2", BROKEN), ("d1", BROKEN), ("d2", BROKEN)];

        let report = with_shared_operators(&agreeing);
        assert_eq!(summary(&report), ok("IPv4: all 3 IP lookup services report 203.0.113.7"));

        let report = with_shared_operators(&[&agreeing[..], &failing].concat());
        assert_eq!(summary(&report), ok("IPv4: 3 of 4 IP lookup services answered"));
        let text = address_text(&report).expect("an address");
        assert!(text.ends_with(" (3 of 4 services agree)"), "{text}");

        let cause = why_not_agreed(&with_shared_operators(&failing[1..]), &cleaner);
        assert!(cause.contains("; 1 service failed"), "{cause}");
    }

    #[test]
    fn a_failed_source_is_a_note_and_a_dissenting_one_a_warning() {
        let own = FakeAnswer::Address("203.0.113.7");
        let similar = FakeAnswer::Address("198.51.100.9");
        let none = FakeAnswer::Failure("is broken");
        for (answers, expected) in [
            (
                vec![("a", own), ("b", own), ("c", own)],
                vec![(ProblemLevel::Ok, "IPv4: all 3 IP lookup services report 203.0.113.7")],
            ),
            (
                vec![("a", own), ("b", own), ("c", own), ("d", none), ("e", none)],
                vec![
                    (ProblemLevel::Note, "IPv4: no usable answer from d and e: is broken"),
                    (ProblemLevel::Ok, "IPv4: 3 of 5 IP lookup services answered"),
                ],
            ),
            (
                vec![("a", own), ("b", own), ("c", own), ("d", similar)],
                vec![
                    (
                        ProblemLevel::Warning,
                        "IPv4: d reports 198.51.100.9, but the other IP lookup services agree on \
                         203.0.113.7",
                    ),
                    (ProblemLevel::Ok, "IPv4: 4 of 4 IP lookup services answered"),
                ],
            ),
            // Without an agreement, there is no dissent. `quorum` reports the missing agreement.
            (
                vec![("a", own), ("b", similar), ("c", none)],
                vec![
                    (ProblemLevel::Note, "IPv4: no usable answer from c: is broken"),
                    (ProblemLevel::Ok, "IPv4: 2 of 3 IP lookup services answered"),
                ],
            ),
            // Names that cannot be resolved are one problem, not one for each source.
            (
                vec![
                    ("a", FakeAnswer::Unresolved("no a")),
                    ("b", none),
                    ("c", FakeAnswer::Unresolved("no c")),
                    ("d", FakeAnswer::Unresolved("no a")),
                ],
                vec![
                    (
                        ProblemLevel::Note,
                        "IPv4: no usable answer from a, c and d: no a (or similar)",
                    ),
                    (ProblemLevel::Note, "IPv4: no usable answer from b: is broken"),
                ],
            ),
            (vec![], vec![]),
        ] {
            let expected: Vec<(ProblemLevel, String)> =
                expected.into_iter().map(|(level, message)| (level, message.to_owned())).collect();
            assert_eq!(findings(&answers), expected);
        }
    }
}
