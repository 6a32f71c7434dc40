//! Judges the quorum: whether enough operators agree, and how many more may fail.

use crate::findings::{Finding, FindingSubject};
use dynflare_core::desired::record_policy::FamilyRequirement;
use dynflare_messages::clean::Cleaner;
use dynflare_messages::hint::{Hint, HintAction};
use dynflare_messages::problem::ProblemLevel;
use dynflare_messages::step::setting_name;
use dynflare_report::cause::{detection_hint, no_address, why_not_agreed};
use dynflare_report::detection::DetectionReport;
use dynflare_report::network_state::{
    explain_dead_line, host_network_hint, missing_family_hint, privacy_hint,
};
use dynflare_report::words::pluralize;

/// The finding about the agreement on one address family over one uplink.
pub fn judge(report: &DetectionReport, need: FamilyRequirement, cleaner: &Cleaner) -> Finding {
    if report.is_absent() {
        return judge_absent_family(report, need, cleaner);
    }

    let Some(agreeing) = count_agreeing_operators(report) else {
        let cause = cleaner.clean(&why_not_agreed(report, cleaner));
        return finding(report, ProblemLevel::Error, &cause).hint(cleaner.clean(&hint(report)));
    };
    judge_redundancy(report, agreeing)
}

fn finding(report: &DetectionReport, level: ProblemLevel, message: &str) -> Finding {
    Finding::new(level, FindingSubject::Quorum, format!("{}: {message}", report.label()))
}

/// The finding if this machine has no address of the family.
fn judge_absent_family(
    report: &DetectionReport,
    need: FamilyRequirement,
    cleaner: &Cleaner,
) -> Finding {
    if let Some(dead_line) = explain_dead_line(report) {
        let level = match need {
            FamilyRequirement::IfPresent => ProblemLevel::Note,
            FamilyRequirement::Required => ProblemLevel::Error,
        };
        return finding(report, level, &cleaner.clean(&dead_line.cause))
            .optional_hint(dead_line.hint);
    }

    let message = if report.detection.has_no_route() {
        format!("this machine has no {} route", report.family())
    } else {
        no_address(None, report.family())
    };

    match need {
        FamilyRequirement::IfPresent => {
            let remedy =
                host_network_hint(report.family()).unwrap_or("check the router and the connection");
            finding(
                report,
                ProblemLevel::Note,
                &format!("{message}, so records that need it are skipped"),
            )
            .hint(format!("no action needed if you expect this; otherwise, {remedy}"))
        }
        FamilyRequirement::Required => {
            let hint =
                match report.failures().into_iter().find_map(|(_, fault)| fault.hint.as_deref()) {
                    Some(hint) => cleaner.clean(hint).into(),
                    None => missing_family_hint(report.family()),
                };
            finding(report, ProblemLevel::Error, &format!("{message}, but a record requires it"))
                .hint(hint)
        }
    }
}

/// How many operators agree on the address, or else on its network. `None` without an agreement.
fn count_agreeing_operators(report: &DetectionReport) -> Option<usize> {
    if report.address().is_some() {
        return Some(report.agreeing_operators().len());
    }
    report.agreed_networks().iter().map(|(_, operators)| operators.len()).max()
}

/// Reports how many operators agree, and warns if none of them may fail.
fn judge_redundancy(report: &DetectionReport, agreeing: usize) -> Finding {
    let quorum = report.verdict().quorum;
    if quorum == 1 && report.verdict().panel == 1 {
        let step = privacy_hint(report).unwrap_or_else(|| {
            let [pool, panel] = ["pool", "panel"].map(setting_name);
            format!("add IP lookup services to the setting {pool}, and increase {panel}")
        });
        return finding(report, ProblemLevel::Note, "your IP address comes from a single source")
            .hint(format!("no action needed if you trust it; otherwise, {step}"));
    }

    let summary =
        format!("confirmed by {} ({quorum} required)", pluralize(agreeing, "independent source"));
    if agreeing > quorum {
        return finding(report, ProblemLevel::Ok, &summary);
    }

    let message = format!("{summary}; if one fails, Dynflare cannot detect your IP address");
    finding(report, ProblemLevel::Warning, &message).hint(format!(
        "add more IP lookup services to the setting {}; `dynflare sources` lists them",
        setting_name("pool")
    ))
}

/// The finding for a family that a record would use, but that the pool cannot detect. This is not
/// an error, because an update skips such records.
pub fn judge_uncovered_family(report: &DetectionReport) -> Finding {
    let family = report.family();
    let problem = if report.source_outcomes().is_empty() {
        "no source in `pool` supports"
    } else {
        "too few sources in `pool` support"
    };
    let message = format!("{problem} {family}, so records that need it are skipped");
    let hint = format!(
        "no action needed if you do not want {family}; otherwise, add sources for it to {} \
         (`dynflare sources` lists them)",
        setting_name("pool")
    );
    finding(report, ProblemLevel::Note, &message).hint(hint)
}

/// The hint if there is no agreement.
fn hint(report: &DetectionReport) -> Hint {
    if report.opinions().len() > 1 {
        let advice = "check whether this machine uses several connections, such as a VPN and your \
                      normal one";
        let command = "`dynflare detect -v` shows the answer of each IP lookup service";
        return Hint::from(advice).and_command(command, HintAction::ShowAnswers);
    }
    detection_hint(report).unwrap_or_else(|| {
        let pool = setting_name("pool");
        format!(
            "check for a firewall, DNS filter or proxy, or add more IP lookup services to {pool}"
        )
        .into()
    })
}

#[cfg(test)]
pub(super) mod tests {
    use super::super::tests::level_and_message;
    use super::*;
    use dynflare_core::address::Family;
    use dynflare_core::fault::{Fault, FaultClass};
    use dynflare_core::quorum::{Ballot, Opinion, QuorumRules, Verdict, VotingRule, count_votes};
    use dynflare_net::{NetError, RequestEffect, RequestPhase};
    use dynflare_source::{AnswerDetails, Detection, Source, SourceAnswer};
    use std::sync::Arc;
    use std::time::Duration;

    /// The behaviour of a test source.
    #[derive(Clone, Copy, Debug)]
    pub(in super::super) enum FakeAnswer {
        Address(&'static str),
        None,
        Failure(&'static str),
        /// It fails with a hint.
        Unresolved(&'static str),
        /// Its name cannot be resolved in time.
        NoLookup,
        NoRoute,
    }

    /// The result of a detection over IPv4. Each of these sources has its own operator, and
    /// `quorum` of them must agree.
    pub(in super::super) fn report_of(
        answers: &[(&str, FakeAnswer)],
        quorum: usize,
    ) -> DetectionReport {
        let panel = quorum * 2 - 1;
        let rules =
            QuorumRules::new(Some(panel), Some(quorum), VotingRule::Majority).expect("rules");
        let service = Source::parse_spec("url:https://ip.example.net").expect("a source");
        let sources: Vec<Source> =
            answers.iter().map(|(id, _)| service.clone().with_id(*id).with_operator(*id)).collect();

        let answers: Vec<SourceAnswer> = answers
            .iter()
            .enumerate()
            .map(|(source, (_, fake_answer))| {
                let fault = |message: &str| Fault::new(FaultClass::Unavailable, message);
                let opinion = match fake_answer {
                    FakeAnswer::Address(address) => {
                        Ok(Opinion::Address(address.parse().expect("an address")))
                    }
                    FakeAnswer::None => Ok(Opinion::NoAddress),
                    FakeAnswer::Failure(message) => Err(fault(message).into()),
                    FakeAnswer::Unresolved(name) => {
                        Err(fault(name).with_hint("look at the name servers").into())
                    }
                    FakeAnswer::NoLookup => {
                        let (to, after) = ("ip.example.net:443".to_owned(), Duration::ZERO);
                        let error = NetError::TimedOut { to, phase: RequestPhase::Resolve, after };
                        Err(error.into_fault(RequestEffect::Read).into())
                    }
                    FakeAnswer::NoRoute => Err(dynflare_source::SourceError {
                        fault: fault("no way out"),
                        no_route: true,
                    }),
                };
                SourceAnswer {
                    source,
                    result: opinion,
                    duration: Duration::ZERO,
                    details: AnswerDetails::default(),
                }
            })
            .collect();

        let ballot = |answer: &SourceAnswer| {
            Some(Ballot {
                source: answer.source,
                operator: answer.source,
                opinion: *answer.result.as_ref().ok()?,
            })
        };
        let ballots: Vec<Ballot> = answers.iter().filter_map(ballot).collect();
        let verdict = Verdict {
            outcome: count_votes(&ballots, &rules),
            networks: Vec::new(),
            ballots,
            quorum,
            panel,
            failed: answers
                .iter()
                .filter(|answer| answer.result.is_err())
                .map(|answer| answer.source)
                .collect(),
            late: Vec::new(),
            dropped: Vec::new(),
        };

        let detection = Detection {
            family: Family::V4,
            verdict,
            answers,
            duration: Duration::ZERO,
            is_overruled: false,
        };
        DetectionReport::new(detection, Arc::from(sources), None)
    }

    #[test]
    fn an_outage_has_the_same_description_in_any_order_of_the_answers() {
        let fails = FakeAnswer::Failure("is broken");
        for names in [["a", "b"], ["b", "a"]] {
            let report = report_of(&names.map(|name| (name, fails)), 2);
            let cause =
                "no IP lookup service reported an IPv4 address; 2 services failed (a: is broken)";
            assert_eq!(why_not_agreed(&report, &Cleaner::default()), cause);
        }
    }

    #[test]
    fn failed_lookups_are_never_blamed_on_a_firewall_or_only_on_the_connection() {
        let (unresolved, blocked) = (FakeAnswer::NoLookup, FakeAnswer::Failure("rejected"));
        let small_pool = [("a", FakeAnswer::Address("203.0.113.7")), ("b", unresolved)];
        let with_firewall =
            [("a", unresolved), ("b", unresolved), ("c", unresolved), ("d", blocked)];

        for answers in [&small_pool[..], &with_firewall] {
            let hint = detection_hint(&report_of(answers, 2)).unwrap_or_default();
            assert!(hint.contains(dynflare_net::OWN_NAME_SERVERS), "{hint}");
        }
    }

    #[test]
    fn compares_the_agreeing_operators_with_the_quorum() {
        let own = FakeAnswer::Address("203.0.113.7");
        let other = FakeAnswer::Address("198.51.100.9");
        let fails = FakeAnswer::Failure("is broken");
        let none = "IPv4: this machine has no IPv4 address";
        for (answers, need, expected) in [
            (
                vec![own; 5],
                FamilyRequirement::Required,
                (
                    ProblemLevel::Ok,
                    "IPv4: confirmed by 5 independent sources (3 required)".to_owned(),
                ),
            ),
            (
                vec![own, own, own, fails, fails],
                FamilyRequirement::IfPresent,
                (
                    ProblemLevel::Warning,
                    "IPv4: confirmed by 3 independent sources (3 required); if one fails, Dynflare \
                     cannot detect your IP address"
                        .to_owned(),
                ),
            ),
            (
                vec![own, own, fails, fails],
                FamilyRequirement::Required,
                (
                    ProblemLevel::Error,
                    "IPv4: too few IP lookup services reported the IPv4 address: 203.0.113.7 from \
                     a and b (3 must agree, 2 failed)"
                        .to_owned(),
                ),
            ),
            (
                vec![own, own, other, other],
                FamilyRequirement::Required,
                (
                    ProblemLevel::Error,
                    "IPv4: the IP lookup services disagree about the IPv4 address: 198.51.100.9 \
                     from c and d, 203.0.113.7 from a and b (3 must agree)"
                        .to_owned(),
                ),
            ),
            (
                vec![fails; 3],
                FamilyRequirement::Required,
                (ProblemLevel::Error, "IPv4: this machine cannot reach the Internet over \
                    IPv4".to_owned()),
            ),
            (
                vec![FakeAnswer::None; 3], FamilyRequirement::IfPresent,
                (ProblemLevel::Note, format!("{none}, so records that need it are skipped"))
            ),
            (
                vec![FakeAnswer::None; 3], FamilyRequirement::Required,
                (ProblemLevel::Error, format!("{none}, but a record requires it"))
            ),
            (
                vec![FakeAnswer::NoRoute; 3],
                FamilyRequirement::IfPresent,
                (
                    ProblemLevel::Note,
                    "IPv4: this machine has no IPv4 route, so records that need it are \
                     skipped".to_owned(),
                ),
            ),
        ] {
            let names = ["a", "b", "c", "d", "e"];
            let answers: Vec<(&str, FakeAnswer)> = names.into_iter().zip(answers).collect();
            let found = judge(&report_of(&answers, 3), need, &Cleaner::default());
            assert_eq!(level_and_message([found]), [expected], "{answers:?}");
        }
    }

    #[test]
    fn the_hint_belongs_to_the_reported_failure() {
        let hint = |answers: &[(&str, FakeAnswer)]| {
            judge(&report_of(answers, 3), FamilyRequirement::Required, &Cleaner::default())
                .problem
                .explanation
                .hint
        };
        let a = ("a", FakeAnswer::Unresolved("no a"));
        let b = ("b", FakeAnswer::Unresolved("no b"));
        assert_eq!(hint(&[a, b]).as_deref(), Some("look at the name servers"));
        let blocked =
            "allow a in your firewall or DNS filter, or add other IP lookup services to `pool`";
        assert_eq!(hint(&[a, ("c", FakeAnswer::Address("203.0.113.7"))]).as_deref(), Some(blocked));
    }

    #[test]
    fn only_services_without_an_answer_may_be_blocked() {
        let fails = FakeAnswer::Failure("is broken");
        let mut report = report_of(&[("a", fails), ("b", fails), ("c", fails)], 3);
        report.detection.answers[1].details.is_refused = true;
        report.sources =
            [report.source(0).clone(), report.source(1).clone(), Source::file("c")].into();
        let hint = detection_hint(&report).unwrap_or_default();
        assert!(hint.contains("if your network blocks a, "), "{hint}");
    }

    #[test]
    fn failed_lookups_only_blame_the_dns_server_if_the_internet_can_be_reached() {
        let hint = |other| {
            let mut answers = ["a", "b", "c"].map(|name| (name, FakeAnswer::NoLookup)).to_vec();
            answers.push(("d", other));
            detection_hint(&report_of(&answers, 2)).unwrap_or_default()
        };

        let offline = "check the router and the Internet connection";
        assert_eq!(hint(FakeAnswer::NoLookup).steps(), offline);
        assert_eq!(hint(FakeAnswer::Failure("no answer")).steps(), offline);
        assert!(hint(FakeAnswer::Address("203.0.113.7")).starts_with("restart the DNS server"));
    }

    #[test]
    fn a_missing_route_does_not_look_like_blocked_services() {
        let report = report_of(&["a", "b", "c"].map(|name| (name, FakeAnswer::NoRoute)), 2);
        let hint = detection_hint(&report).unwrap_or_default();
        assert!(hint.starts_with("check the IPv4 connection of this machine"), "{hint}");
    }

    #[test]
    fn a_family_that_the_pool_cannot_detect_is_only_a_note() {
        for (answers, problem) in [
            (vec![], "no source in `pool` supports"),
            (vec![("a", FakeAnswer::Address("203.0.113.7"))], "too few sources in `pool` support"),
        ] {
            let message = format!("IPv4: {problem} IPv4, so records that need it are skipped");
            assert_eq!(
                level_and_message([judge_uncovered_family(&report_of(&answers, 3))]),
                [(ProblemLevel::Note, message)]
            );
        }
    }

    #[test]
    fn notes_that_a_single_operator_decides() {
        let found = judge(
            &report_of(&[("a", FakeAnswer::Address("203.0.113.7"))], 1),
            FamilyRequirement::Required,
            &Cleaner::default(),
        );
        assert_eq!(
            level_and_message([found]),
            [(ProblemLevel::Note, "IPv4: your IP address comes from a single source".to_owned())]
        );
    }
}
