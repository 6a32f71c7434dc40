//! Judges unencrypted DNS: whether something on the way answers instead of the intended servers.

use crate::findings::Finding;
use crate::findings::FindingSubject::Resolver;
use dynflare_core::address::Family;
use dynflare_messages::problem::ProblemLevel;
use dynflare_source::interception::InterceptionFinding;

/// The finding if the pool does not contain the services that the check needs.
pub fn describe_skipped_check() -> Finding {
    let message = "skipped: the test for intercepted DNS queries needs both OpenDNS and Google \
                   among your IP lookup services";
    Finding::note(Resolver, message)
        .hint("no action needed unless you use plain DNS sources (`dns:udp://`)")
}

/// The finding about the queries over this address family.
pub fn judge_interception(family: Family, found: &InterceptionFinding) -> Finding {
    let message = format!("{family}: {found}");
    match found {
        InterceptionFinding::Clear | InterceptionFinding::Blocked => Finding::ok(Resolver, message),
        InterceptionFinding::Unknown => Finding::note(Resolver, message)
            .hint("this test needs your public IP address, so fix its detection first"),
        InterceptionFinding::Doubtful(_) => {
            Finding::note(Resolver, message).hint("use IP lookup services over HTTPS, DoT or DoH")
        }
        InterceptionFinding::UnusedAddressAnswered(_)
        | InterceptionFinding::SameWrongAddress(_)
        | InterceptionFinding::ImplausibleAnswers => {
            let hint = "use IP lookup services over HTTPS, DoT or DoH instead of plain DNS, and \
                        check the DNS settings of the router";
            Finding::warning(Resolver, message).hint(hint)
        }
    }
}

/// The same finding for a pool whose answers cannot be intercepted.
pub fn without_plain_sources(mut finding: Finding) -> Finding {
    if finding.problem.level != ProblemLevel::Warning {
        return finding;
    }

    finding.problem.level = ProblemLevel::Note;
    finding.hint(
        "no action needed: updates work, but Dynflare cannot compare your records with public DNS",
    )
}

#[cfg(test)]
mod tests {
    use super::*;
    use dynflare_source::interception::ProbeAnswer;

    #[test]
    fn warns_only_if_the_interception_is_certain() {
        let address = "198.51.100.1".parse().expect("an address");
        for (found, level) in [
            (InterceptionFinding::Clear, ProblemLevel::Ok),
            (InterceptionFinding::Blocked, ProblemLevel::Ok),
            (InterceptionFinding::Unknown, ProblemLevel::Note),
            (InterceptionFinding::Doubtful("one".to_owned()), ProblemLevel::Note),
            (
                InterceptionFinding::UnusedAddressAnswered(ProbeAnswer::Address(address)),
                ProblemLevel::Warning,
            ),
            (InterceptionFinding::SameWrongAddress(address), ProblemLevel::Warning),
            (InterceptionFinding::ImplausibleAnswers, ProblemLevel::Warning),
        ] {
            let finding = judge_interception(Family::V4, &found);
            assert_eq!(finding.problem.level, level, "{found}");
            assert_eq!(
                finding.problem.explanation.hint.is_none(),
                level == ProblemLevel::Ok,
                "{found}"
            );
        }
        assert_eq!(describe_skipped_check().problem.level, ProblemLevel::Note);
    }
}
