//! Judges the connection: whether a name with the public address leads to this machine.

use crate::findings::{Finding, FindingSubject};
use dynflare_config::RecordSettings;
use dynflare_messages::clean::Cleaner;
use dynflare_messages::hint::{Hint, HintAction};
use dynflare_messages::problem::ProblemLevel;
use dynflare_net::connection::proxy::Proxy;
use dynflare_report::cause::hold_reason;
use dynflare_report::detection::DetectionReport;
use dynflare_report::nat::{NatReport, Reachability};

/// The finding about an address family that a record needs, if enough is known. `quorum` reports a
/// missing family and a missing agreement.
///
/// `report` has all that the router says. `established` lacks an answer that the user has not asked
/// for, and an empty one. Working homes give these answers too, so they only lead to a note.
/// `record` is the A record that the advice names.
pub fn judge_reachability(
    established: &NatReport,
    report: &NatReport,
    record: Option<&RecordSettings>,
) -> Option<Finding> {
    // The update works, but the name does not lead to this machine.
    if established.is_obstructed() {
        let warning = Finding::warning(FindingSubject::Connection, established.to_string());
        return Some(warning.hint(established.advice_for(record)?));
    }
    if report.is_obstructed() {
        let note = Finding::prominent_note(FindingSubject::Connection, report.to_string());
        let advice = report.advice_for(record)?;
        return Some(note.hint(format!("if visitors cannot connect, {advice}")));
    }

    let finding = |level| Finding::new(level, FindingSubject::Connection, report.to_string());
    let port_hint = Hint::command(
        "to check whether visitors can reach your app, run `dynflare doctor NAME:PORT`",
        HintAction::CheckPort,
    );

    match report.reachability {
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
        "requests to providers and notification targets use the proxy {proxy}; IP address lookups \
         and DNS queries do not"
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
    fn what_only_the_router_shows_is_a_prominent_note_and_hides_no_warning() {
        let judge = |router, local_address| {
            let [established, complete] =
                ["", router].map(|router| report(router, local_address, "203.0.113.5"));
            let finding = judge_reachability(&established, &complete, None).expect("a finding");
            (finding.problem.level, finding.is_prominent)
        };
        for router in ["0.0.0.0", "100.64.9.2", "192.168.1.2", "198.51.100.9"] {
            assert_eq!(judge(router, "192.168.77.50"), (ProblemLevel::Note, true), "{router}");
        }
        assert_eq!(judge("203.0.113.5", "192.168.77.50"), (ProblemLevel::Ok, false));
        assert_eq!(judge("0.0.0.0", "100.64.9.2"), (ProblemLevel::Warning, false));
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
            let found = judge_reachability(&report, &report, None);
            let lacks_hint = found.as_ref().is_some_and(|finding| {
                finding.problem.level > ProblemLevel::Ok
                    && finding.problem.explanation.hint.is_none()
            });
            assert!(!lacks_hint, "{found:?}");
            assert_eq!(found.map(|one| one.problem.level), level, "{report}");
        }
    }
}
