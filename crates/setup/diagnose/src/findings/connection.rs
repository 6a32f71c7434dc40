//! Judges the connection: whether a name with the public address leads to this machine.

use crate::findings::{Finding, FindingSubject};
use dynflare_messages::clean::Cleaner;
use dynflare_messages::hint::{Hint, HintAction};
use dynflare_messages::problem::ProblemLevel;
use dynflare_net::proxy::Proxy;
use dynflare_report::cause::hold_reason;
use dynflare_report::detection::DetectionReport;
use dynflare_report::nat::{NatReport, Reachability};

/// The finding about an address family that a record needs, if enough is known. `quorum` reports a
/// missing family and a missing agreement.
pub fn judge_reachability(report: &NatReport) -> Option<Finding> {
    let finding = |level| Finding::new(level, FindingSubject::Connection, report.to_string());
    let port_hint = Hint::command(
        "to check whether visitors can reach a service, run `dynflare doctor NAME:PORT`",
        HintAction::CheckPort,
    );

    match report.reachability {
        // The update works, but the name does not lead to this machine.
        _ if report.is_obstructed() => Some(finding(ProblemLevel::Warning).hint(report.advice()?)),
        Reachability::Public => Some(finding(ProblemLevel::Ok)),
        Reachability::BehindNat => Some(finding(ProblemLevel::Ok).hint(port_hint)),
        Reachability::Translated => Some(finding(ProblemLevel::Note).hint(port_hint)),
        _ => None,
    }
}

/// The finding if a VPN or a transparent proxy prevents updates.
pub fn judge_detour(report: &DetectionReport, cleaner: &Cleaner) -> Option<Finding> {
    let reason = hold_reason(report)?;
    let message = cleaner.clean(&format!("{}: {}", report.label(), reason.cause));
    Some(Finding::error(FindingSubject::Connection, message).optional_hint(reason.hint))
}

/// The finding about the default proxy. The checks of the accounts show whether it works.
pub fn describe_proxy(proxy: &Proxy) -> Finding {
    let message = format!(
        "requests to providers and notification targets use the proxy {proxy}; address sources and \
         DNS queries do not"
    );
    Finding::ok(FindingSubject::Connection, message)
}

#[cfg(test)]
mod tests {
    use super::*;
    use dynflare_core::address::Family;
    use dynflare_report::nat::NatObservation;

    fn report(router: &str, local_address: &str, public: &str) -> NatReport {
        let local_address =
            local_address.parse().ok().map(|address| (address, 24)).into_iter().collect();
        NatObservation {
            family: Family::V4,
            router: router.parse().ok(),
            local_addresses: local_address,
            public: public.parse().ok(),
        }
        .judge()
    }

    #[test]
    fn warns_if_the_public_address_does_not_lead_to_this_machine() {
        let private = "192.168.77.50";
        for (router, local_address, public, level) in [
            ("", "203.0.113.5", "203.0.113.5", Some(ProblemLevel::Ok)),
            ("203.0.113.5", private, "203.0.113.5", Some(ProblemLevel::Ok)),
            ("", private, "203.0.113.5", Some(ProblemLevel::Note)),
            ("192.168.1.2", private, "203.0.113.5", Some(ProblemLevel::Warning)),
            ("100.64.9.2", private, "203.0.113.200", Some(ProblemLevel::Warning)),
            ("", "203.0.113.5", "198.51.100.9", Some(ProblemLevel::Warning)),
            ("", private, "", None),
            ("", "", "", None),
        ] {
            let report = report(router, local_address, public);
            let found = judge_reachability(&report);
            let lacks_hint = found.as_ref().is_some_and(|finding| {
                finding.problem.level > ProblemLevel::Ok
                    && finding.problem.explanation.hint.is_none()
            });
            assert!(!lacks_hint, "{found:?}");
            assert_eq!(found.map(|one| one.problem.level), level, "{report}");
        }
    }
}
