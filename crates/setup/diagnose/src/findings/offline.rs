//! Reports a missing Internet connection once, instead of everything that fails because of it.

use crate::findings::{Finding, FindingSubject, worst};
use dynflare_messages::explanation::Explanation;
use dynflare_messages::problem::ProblemLevel;
use dynflare_net::OWN_NAME_SERVERS;
use dynflare_report::detection::DetectionReport;

/// Whether the detections failed because this machine is offline: no source answered, and there is
/// no route, or names cannot be resolved.
pub fn is_offline(reports: &[DetectionReport]) -> bool {
    !reports.is_empty() && reports.iter().all(is_disconnected)
}

fn is_disconnected(report: &DetectionReport) -> bool {
    let mut errors =
        report.detection.answers.iter().filter_map(|answer| answer.result.as_ref().err());
    let has_network_error = errors
        .any(|error| error.no_route || name_server_hint(error.fault.hint.as_deref()).is_some());
    has_network_error && (report.detection.has_no_route() || report.is_silent())
}

/// The name servers in the hint of a failure, if names cannot be resolved.
fn name_server_hint(hint: Option<&str>) -> Option<&str> {
    Some(hint?.split_once(OWN_NAME_SERVERS)?.1)
}

/// Replaces the problems that follow from the missing connection by a single finding. `dead_line`
/// is its text if this machine has a route, and only the line is down.
pub fn summarize(findings: Vec<Finding>, dead_line: Option<Explanation>) -> Vec<Finding> {
    use FindingSubject::{Connection, Credential, Ipv6, Quorum, Record, Resolver, Sources};
    let is_consequence = |finding: &Finding| {
        let needs_network = [Credential, Record, Sources, Quorum, Connection, Ipv6, Resolver];
        needs_network.contains(&finding.subject) && finding.problem.level >= ProblemLevel::Warning
    };
    let (consequences, mut remaining): (Vec<Finding>, Vec<Finding>) =
        findings.into_iter().partition(is_consequence);

    if !consequences.is_empty() {
        let Explanation { cause, hint, .. } = dead_line.unwrap_or_else(|| explain(&consequences));
        remaining.push(Finding::new(worst(&consequences), Connection, cause).optional_hint(hint));
    }
    remaining
}

/// Explains these findings if the route is missing, or names cannot be resolved.
fn explain(consequences: &[Finding]) -> Explanation {
    let servers = consequences
        .iter()
        .find_map(|finding| name_server_hint(finding.problem.explanation.hint.as_deref()));
    let cause = match servers {
        Some(_) => "this machine cannot reach the Internet, or its DNS server does not work",
        None => "this machine has no public IP address, or cannot reach the Internet",
    };
    let hint = format!(
        "check the network connection, the router and the name servers{}",
        servers.unwrap_or_default()
    );
    Explanation::new(cause, hint)
}

#[cfg(test)]
mod tests {
    use super::super::quorum::tests::{FakeAnswer, report_of};
    use super::*;

    #[test]
    fn a_machine_is_offline_if_no_source_answers_and_there_is_no_route() {
        let failed = FakeAnswer::Failure("HTTP 503");
        let no_route = FakeAnswer::NoRoute;
        let is_offline = |answers: &[(&str, FakeAnswer)]| is_offline(&[report_of(answers, 2)]);
        assert!(is_offline(&[("a", no_route), ("b", no_route)]));
        assert!(is_offline(&[("a", no_route), ("b", failed)]));
        assert!(!is_offline(&[("a", failed), ("b", failed)]), "the sources themselves may be down");
        assert!(!is_offline(&[("a", no_route), ("b", FakeAnswer::Address("203.0.113.7"))]));
        assert!(!super::is_offline(&[]));
    }

    #[test]
    fn reports_a_missing_connection_once_and_keeps_other_findings() {
        let finding = |level, subject| Finding::new(level, subject, "x").hint("y");
        let other = [
            finding(ProblemLevel::Ok, FindingSubject::Configuration),
            finding(ProblemLevel::Error, FindingSubject::Files),
            finding(ProblemLevel::Note, FindingSubject::Quorum),
        ];
        let consequences = [
            finding(ProblemLevel::Error, FindingSubject::Quorum),
            finding(ProblemLevel::Warning, FindingSubject::Record),
        ];
        let found = summarize([&other[..], &consequences].concat(), None);
        assert_eq!(found[..3], other);
        let [connection] = &found[3..] else { panic!("{found:?}") };
        assert_eq!(
            (connection.problem.level, connection.subject),
            (ProblemLevel::Error, FindingSubject::Connection)
        );
        assert!(connection.message().contains("cannot reach the Internet"), "{connection:?}");
        let unresolved = consequences
            .map(|finding| finding.hint(format!("check {OWN_NAME_SERVERS}: 192.0.2.53")));
        let [connection] = &summarize(unresolved.to_vec(), None)[..] else { panic!("one finding") };
        assert_eq!(
            connection.message(),
            "this machine cannot reach the Internet, or its DNS server does not work"
        );
        assert!(
            connection
                .problem
                .explanation
                .hint
                .as_ref()
                .is_some_and(|hint| hint.ends_with("the name servers: 192.0.2.53"))
        );
        assert_eq!(summarize(other.to_vec(), None), other);
    }
}
