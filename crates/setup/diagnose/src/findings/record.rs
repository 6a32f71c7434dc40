//! Judges the records and their zones, as the provider shows them: whether they are up to date, or
//! what an update would change.

use crate::findings::Finding;
use crate::findings::FindingSubject::{OtherClients, Record};
use dynflare_config::AUTOMATIC_TTL;
use dynflare_core::desired::record_policy::GraceState;
use dynflare_core::fault::{Fault, FaultClass};
use dynflare_core::plan::{ObservedValue, PlanNote};
use dynflare_edit::long_ttl::{MAX_USUAL_TTL, ZONE_TTL_HINT, describe_long_ttl};
use dynflare_messages::clean::Cleaner;
use dynflare_messages::hint::{Hint, HintAction};
use dynflare_messages::problem::ProblemLevel;
use dynflare_messages::step::HintStep;
use dynflare_report::cause::{explain_outcome, find_dead_line, guard_cause, left_over_reason};
use dynflare_report::dns_text::remark;
use dynflare_report::event::{RecordEvent, RecordOutcome};
use dynflare_report::fault_text::explain_fault;
use dynflare_report::outcome_text::{outcome_text, step_lines};
use dynflare_report::record_problem::RecordProblem;
use dynflare_report::warning::{dns_problem, explain_warnings, has_difference, is_difference};
use dynflare_report::words::{group, join_some, refusal_cause, refusal_hint, stranded_hint};

/// The findings about the records, from the results of a round that changes nothing.
pub fn judge(events: &[RecordEvent], cleaner: &Cleaner) -> Vec<Finding> {
    let mut findings: Vec<Finding> =
        events.iter().filter_map(|event| outcome_finding(event, cleaner)).collect();
    findings.extend(failure_findings(events, cleaner));
    findings.extend(warning_findings(events, cleaner));
    findings.extend(events.iter().filter_map(|event| dns_finding(event, cleaner)));
    findings.extend(events.iter().flat_map(|event| note_findings(event, cleaner)));
    findings.extend(ttl_findings(events));
    findings
}

/// One finding for each failure, even if it affects several records.
fn failure_findings(events: &[RecordEvent], cleaner: &Cleaner) -> Vec<Finding> {
    let mut failed = Vec::new();
    let mut waiting = Vec::new();
    for event in events {
        let Some(fault) = event.outcome.fault() else { continue };
        if let Some(problem) = RecordProblem::of(event, cleaner).filter(|_| event.retry.was_held) {
            waiting.push(((&event.account, problem.explanation), &event.key));
        } else {
            let mut explanation = explain_fault(event, fault, cleaner).cleaned(cleaner);
            explanation.hint.get_or_insert_with(|| fault.class.remedy().into());
            let action = if event.existing.is_some() { "update" } else { "read" };
            failed.push(((&event.account, action, fault.class, explanation), &event.key));
        }
    }

    let mut findings = Vec::new();
    for ((account, explanation), keys) in group(waiting) {
        let names = join_some(&keys);
        let message =
            format!("the update of {names} at {account} is postponed: {}", explanation.cause);
        findings.push(Finding::error(Record, message).optional_hint(explanation.hint));
    }
    for ((account, action, class, explanation), keys) in group(failed) {
        let message = format!("cannot {action} {} at {account}", join_some(&keys));
        // Even a temporary failure is an error here, because the records cannot be read now.
        findings.push(match &explanation.short_cause {
            Some(cause) if class == FaultClass::Denied => {
                Finding::error(Record, format!("{message}: {cause}"))
                    .hint("see what is reported above about the account's credentials")
            }
            _ => Finding::error(Record, message).explained_by(explanation),
        });
    }
    findings
}

/// One finding for each warning, even if it affects several records.
fn warning_findings(events: &[RecordEvent], cleaner: &Cleaner) -> Vec<Finding> {
    let mut warned = Vec::new();
    for event in events {
        for warning in explain_warnings(event, cleaner) {
            warned.push(((&event.account, warning), &event.key));
        }
    }

    let mut findings = Vec::new();
    for ((account, warning), keys) in group(warned) {
        let message = format!("{} at {account}: {}", join_some(&keys), warning.cause);
        findings.push(Finding::warning(Record, message).optional_hint(warning.hint));
    }
    findings
}

/// The finding about a record whose values a name server does not return.
fn dns_finding(event: &RecordEvent, cleaner: &Cleaner) -> Option<Finding> {
    let record = event.identity();
    if let Some(problem) = dns_problem(event, cleaner) {
        let subject = if is_overwritten(event) { OtherClients } else { Record };
        let level =
            if event.dns.error().is_some() { ProblemLevel::Error } else { ProblemLevel::Warning };
        let message = format!("{record}: {}", problem.cause);
        return Some(Finding::new(level, subject, message).optional_hint(problem.hint));
    }

    let publishing = event.dns.finding().filter(|finding| finding.other_values().is_some())?;
    let message = format!("{record}: not confirmed by DNS: {}", remark(publishing, cleaner)?);
    Some(
        Finding::note(Record, message)
            .hint("wait until the provider has published the update on all its servers"),
    )
}

/// One note for each name whose old address stays in the caches of resolvers for long.
fn ttl_findings(events: &[RecordEvent]) -> impl Iterator<Item = Finding> {
    let mut long_ttls = Vec::new();
    for event in events.iter().filter(|event| event.is_address()) {
        let listed_ttl = event.existing.as_ref().and_then(|existing| existing.ttl);
        if event.is_proxied() != Some(true)
            && let Some(ttl) = listed_ttl.max(event.dns.ttl())
            && ttl > MAX_USUAL_TTL
        {
            // Otherwise, the name servers use a TTL that the provider does not show for the record.
            let is_option = listed_ttl == Some(ttl) || listed_ttl == Some(AUTOMATIC_TTL);
            long_ttls.push((&event.key.name, (ttl, is_option, event)));
        }
    }

    group(long_ttls).into_iter().map(|(name, ttls)| {
        let longest = ttls.into_iter().max_by_key(|&(ttl, is_option, _)| (ttl, is_option));
        let (ttl, is_option, event) = longest.expect("invariant: a group is not empty");
        let note = Finding::note(Record, describe_long_ttl(name.as_str(), ttl));
        if !is_option {
            return note.hint(ZONE_TTL_HINT);
        }

        let step = HintStep::set(event.step_hostname(), "ttl", 60);
        note.hint(step.hint_for("if your provider allows a shorter TTL", &event.list()))
    })
}

/// The finding about one record, unless reading it failed.
fn outcome_finding(event: &RecordEvent, cleaner: &Cleaner) -> Option<Finding> {
    let record = event.identity();
    let finding =
        |level, message: String| Finding::new(level, Record, format!("{record}: {message}"));

    Some(match &event.outcome {
        // `warning_findings` reports the difference.
        RecordOutcome::Unchanged(_) if has_difference(event) => return None,
        // `dns_finding` reports the other values.
        _ if event.dns.finding().is_some_and(|dns| dns.other_values().is_some()) => return None,
        RecordOutcome::Unchanged(_) => {
            let text = outcome_text(event, cleaner)?;
            match event.dns.finding().and_then(|dns| remark(dns, cleaner)) {
                Some(remark) => finding(ProblemLevel::Ok, format!("{text} {remark}")),
                None => finding(ProblemLevel::Ok, text),
            }
        }
        RecordOutcome::Changed(steps, _) | RecordOutcome::Pending(steps, _) => finding(
            ProblemLevel::Note,
            format!("pending change: {}", step_lines(steps, cleaner).join("; ")),
        )
        .hint(Hint::command(
            "run `dynflare update`, or `dynflare run` to keep it up to date",
            HintAction::TryAgain,
        )),
        RecordOutcome::LeftAlone(_) => finding(ProblemLevel::Ok, outcome_text(event, cleaner)?),
        RecordOutcome::Absent(family) => finding(ProblemLevel::Note, outcome_text(event, cleaner)?)
            .hint(format!(
                "no action needed if you do not want {family}; otherwise, see the result for your \
                 {family} address"
            )),
        RecordOutcome::LeftOver(family, values, grace) => {
            let explanation = left_over_reason(event, *family, values, cleaner);
            let is_recent = *grace == GraceState::NotYet;
            let level = if is_recent { ProblemLevel::Note } else { ProblemLevel::Warning };
            finding(level, explanation.cause).optional_hint(explanation.hint)
        }
        RecordOutcome::Grace(..) => {
            let step = HintStep::Setting("on_no_address", "keep".to_owned()).current_words();
            finding(ProblemLevel::Note, outcome_text(event, cleaner)?)
                .hint(format!("no action needed if you want this; otherwise, {step}"))
        }
        RecordOutcome::NotAgreed(family) => {
            // If the connection of this family or uplink is down, the finding about the vote may
            // only be a note. The record's own finding therefore gives the cause.
            if let Some(dead_line) = find_dead_line(event, *family) {
                let error = finding(ProblemLevel::Error, "cannot be updated".to_owned());
                return Some(error.explained_by(dead_line.cleaned(cleaner)));
            }

            // At the first run, a VPN only holds back some hostnames, and is no error of its own.
            let explanation = explain_outcome(event, cleaner);
            if event.detections.iter().any(|report| report.is_held()) {
                let error = finding(ProblemLevel::Error, "cannot be updated".to_owned());
                return Some(error.explained_by(explanation?));
            }

            let message = format!("cannot be updated, because the {family} address is unknown");
            let hint = explanation.and_then(|explanation| explanation.hint);
            finding(ProblemLevel::Error, message).optional_hint(hint)
        }
        RecordOutcome::Refused(refusal) => {
            finding(ProblemLevel::Error, refusal_cause(refusal, cleaner))
                .hint(refusal_hint(refusal, event))
        }
        RecordOutcome::Guarded(refusal) => {
            let explanation = guard_cause(refusal, event);
            let message = format!(
                "a safety check prevents the update: {}",
                cleaner.clean(&explanation.cause)
            );
            finding(ProblemLevel::Warning, message).optional_hint(explanation.hint)
        }
        RecordOutcome::Failed(..) | RecordOutcome::Unconfirmed(_) => return None,
    })
}

/// Whether the name servers return other values than the last update contained.
pub(super) fn is_overwritten(event: &RecordEvent) -> bool {
    event
        .dns
        .error()
        .is_some_and(|difference| difference.is_sent_again && !difference.values.is_empty())
}

/// The findings from the notes about a record.
fn note_findings(event: &RecordEvent, cleaner: &Cleaner) -> Vec<Finding> {
    let record = event.identity();
    let value = |observed: &ObservedValue| cleaner.excerpt(&observed.content);

    let mut findings = Vec::new();
    let stranded = stranded_hint(event.key.name.as_str());
    for note in &event.notes {
        let (message, hint) = match note {
            _ if is_difference(event, note) => continue,
            PlanNote::Unmarked(observed) => (
                format!(
                    "the comment of {} does not say that Dynflare manages this record",
                    value(observed)
                ),
                "add `dynflare` to the comment (`dynflare:OWNER` if `owner` is set), or later runs \
                 will not recognize it",
            ),
            PlanNote::NotCreated(observed) if event.entry.has_ended => (
                format!("{} is no longer updated, because its app has stopped", value(observed)),
                stranded.as_str(),
            ),
            PlanNote::NotCreated(observed) => (
                format!(
                    "{} is no longer needed, but Dynflare does not delete it, because someone else \
                     may have created it",
                    value(observed)
                ),
                "delete it at the provider if you do not need it",
            ),
            PlanNote::Replaces(_) => (
                "each update replaces all IP addresses of the hostname, including those set by \
                 other clients"
                    .to_owned(),
                "do not update this hostname with another client",
            ),
            PlanNote::Delegated(part) => (
                format!(
                    "the zone delegates {part} to other name servers, so this record would have no \
                     effect"
                ),
                "write the delegated zone and its provider in the record, or delete the NS records \
                 of this zone",
            ),
            _ => continue,
        };
        findings.push(Finding::note(Record, format!("{record}: {message}")).hint(hint));
    }
    findings
}

/// The first failure of the account's records that is caused by its credential.
pub fn credential_fault<'e>(events: &'e [RecordEvent], account: &str) -> Option<&'e Fault> {
    let denied_fault = |event: &'e RecordEvent| match &event.outcome {
        RecordOutcome::Failed(fault, _) if fault.class == FaultClass::Denied => Some(fault),
        _ => None,
    };
    events.iter().filter(|event| event.account == account).find_map(denied_fault)
}

/// Whether a record of the account was read.
pub fn has_read_record(events: &[RecordEvent], account: &str) -> bool {
    let is_read = |event: &RecordEvent| match &event.outcome {
        RecordOutcome::Unchanged(_)
        | RecordOutcome::Changed(..)
        | RecordOutcome::Pending(..)
        | RecordOutcome::LeftOver(..)
        | RecordOutcome::LeftAlone(_)
        | RecordOutcome::Refused(_)
        | RecordOutcome::Guarded(_) => true,
        // These outcomes needed no request to the provider, or the request failed.
        RecordOutcome::Absent(_)
        | RecordOutcome::Grace(..)
        | RecordOutcome::NotAgreed(_)
        | RecordOutcome::Failed(..)
        | RecordOutcome::Unconfirmed(_) => false,
    };
    events.iter().any(|event| event.account == account && is_read(event))
}

#[cfg(test)]
mod tests {
    use super::super::tests::level_and_message;
    use super::*;
    use dynflare_core::address::Family;
    use dynflare_core::name::DomainName;
    use dynflare_core::plan::{ObservedValue, PlanRefusal, RecordChange};
    use dynflare_core::record::{Record, RecordAttributes, RecordType, RrSetKey};
    use dynflare_report::event::{ApplyProgress, Steps};
    use std::time::Duration;

    fn key(rtype: RecordType) -> RrSetKey {
        RrSetKey { name: DomainName::parse("home.example.org").expect("a name"), rtype }
    }

    fn event(rtype: RecordType, outcome: RecordOutcome) -> RecordEvent {
        RecordEvent::new("cf", key(rtype), outcome)
    }

    fn failed(class: FaultClass) -> RecordOutcome {
        let fault =
            Fault::new(class, "it was refused").with_status("HTTP 403").with_hint("make a new one");
        RecordOutcome::Failed(fault, ApplyProgress::Nothing)
    }

    fn update() -> RecordOutcome {
        let attributes = RecordAttributes::default();
        let record = Record {
            id: "1".to_owned(),
            key: key(RecordType::A),
            content: "198.51.100.4".to_owned(),
            attributes: attributes.clone(),
        };
        let change =
            RecordChange::Update { record, content: Some("203.0.113.7".to_owned()), attributes };
        let effect = dynflare_core::plan::PlanEffect {
            key: key(RecordType::A),
            added: vec![],
            removed: vec![],
            deletions: 0,
        };
        RecordOutcome::Pending(Steps::Records(vec![change]), effect)
    }

    #[test]
    fn each_outcome_has_its_level_and_its_sentence() {
        let observed =
            |content: &str| ObservedValue { content: content.to_owned(), id: Some("1".to_owned()) };
        let record = "home.example.org A at cf";
        for (outcome, level, message) in [
            (
                RecordOutcome::Unchanged(vec!["203.0.113.7".to_owned()]),
                ProblemLevel::Ok,
                "up to date (203.0.113.7)",
            ),
            (update(), ProblemLevel::Note, "pending change: 198.51.100.4 -> 203.0.113.7"),
            (
                RecordOutcome::Absent(Family::V4),
                ProblemLevel::Note,
                "skipped (no source in `pool` supports IPv4)",
            ),
            (
                RecordOutcome::Grace(Family::V4, Duration::from_mins(1)),
                ProblemLevel::Note,
                "this machine has no IPv4 address; the record will be deleted in 60 seconds \
                 unless an address appears",
            ),
            (
                RecordOutcome::NotAgreed(Family::V4),
                ProblemLevel::Error,
                "cannot be updated, because the IPv4 address is unknown",
            ),
            (
                RecordOutcome::Refused(PlanRefusal::Cname(observed("www.example.net"))),
                ProblemLevel::Error,
                "the hostname is an alias (CNAME) of www.example.net",
            ),
        ] {
            let found = judge(&[event(RecordType::A, outcome)], &Cleaner::default());
            assert_eq!(level_and_message(found), [(level, format!("{record}: {message}"))]);
        }
    }

    #[test]
    fn reports_a_failure_of_several_records_once() {
        for (class, message, hint) in [
            (
                FaultClass::Denied,
                "it was refused",
                "see what is reported above about the account's \
                credentials",
            ),
            (FaultClass::Unavailable, "it was refused (HTTP 403)", "make a new one"),
        ] {
            let events =
                [event(RecordType::A, failed(class)), event(RecordType::Aaaa, failed(class))];
            let found = judge(&events, &Cleaner::default());
            let [finding] = &found[..] else { panic!("{found:?}") };
            let names = "cannot read home.example.org A and home.example.org AAAA at cf";
            assert_eq!(
                (finding.problem.level, finding.message()),
                (ProblemLevel::Error, format!("{names}: {message}"))
            );
            assert_eq!(finding.problem.explanation.hint.as_deref(), Some(hint));
            assert_eq!(credential_fault(&events, "cf").is_some(), class == FaultClass::Denied);
            assert!(
                credential_fault(&events, "other").is_none() && !has_read_record(&events, "cf")
            );
        }
        assert!(has_read_record(&[event(RecordType::A, update())], "cf"));
    }
}
