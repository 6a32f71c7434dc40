//! Judges the updates that failed in the last run. Reading records needs fewer permissions than
//! updating them, so the other checks can pass nevertheless.

use crate::findings::{Finding, FindingSubject};
use dynflare_core::Timestamp;
use dynflare_core::failure::incident::impact::ValueVerdict;
use dynflare_core::failure::incident::{IncidentEntry, Incidents};
use dynflare_core::saved_state::SavedState;
use dynflare_messages::clean::Cleaner;
use dynflare_messages::hint::{Hint, HintAction};
use dynflare_report::event::{RecordEvent, RecordOutcome};
use dynflare_report::status::DaemonProblem;
use dynflare_report::time_format::format_ago;
use dynflare_report::words::{group, join_some};

/// The findings about the records that still need the change that failed.
pub fn judge(
    events: &[RecordEvent],
    incidents: &Incidents,
    now: Timestamp,
    cleaner: &Cleaner,
) -> Vec<Finding> {
    let mut failed = Vec::new();
    for event in events {
        if event.outcome.is_pending()
            && let Some(IncidentEntry { cause, last, .. }) =
                incidents.of(&event.account_rrset_key())
        {
            failed.push(((&event.account, cause, last), &event.key));
        }
    }

    let mut findings = Vec::new();
    for ((account, cause, last), keys) in group(failed) {
        let records = join_some(&keys);
        let time = format_ago(*last, now);
        let cause = cleaner.clean(cause);
        let message = format!("the last update of {records} at {account} failed {time}: {cause}");
        let hint = Hint::command("fix the cause, and run `dynflare update`", HintAction::TryAgain);
        findings.push(Finding::error(FindingSubject::LastRun, message).hint(hint));
    }
    findings
}

/// The warning about records that have worked, but now lack the current address although no update
/// has failed.
pub fn judge_outdated(events: &[RecordEvent], state: &SavedState) -> Option<Finding> {
    let is_outdated = |event: &&RecordEvent| {
        let key = event.account_rrset_key();
        let needs_values =
            matches!(&event.outcome, RecordOutcome::Pending(_, effect) if !effect.added.is_empty());
        let has_worked = state.published(&key).is_some_and(|values| !values.is_empty());
        needs_values && has_worked && state.incidents().of(&key).is_none()
    };
    let keys: Vec<_> = events.iter().filter(is_outdated).map(|event| &event.key).collect();
    if keys.is_empty() {
        return None;
    }

    let message =
        format!("{} will not have your current IP address until the next update", join_some(&keys));
    Some(
        Finding::warning(FindingSubject::LastRun, message)
            .hint(Hint::command("run `dynflare update`", HintAction::TryAgain)),
    )
}

/// The errors about records that cannot be read at their provider, and whose last known address is
/// not the current one.
pub fn judge_unread(events: &[RecordEvent], state: &SavedState) -> Vec<Finding> {
    let mut outdated = Vec::new();
    for event in events.iter().filter(|event| event.is_address() && event.existing.is_none()) {
        if event.outcome.fault().is_some()
            && let Some(desired) = &event.desired
            && let Some(last) = state.last_known_values(&event.account_rrset_key())
            && !last.is_empty()
            && ValueVerdict::compare(desired, last, true) == ValueVerdict::Outdated
        {
            outdated.push(((&desired.values, last), &event.key));
        }
    }

    let error = |((desired, last), keys): ((&Vec<String>, &[String]), Vec<_>)| {
        let [records, desired, last] = [join_some(&keys), join_some(desired), join_some(last)];
        let message = format!("{records} should have {desired}, but last had {last}");
        let hint = format!("until updates work again, you can enter {desired} at your provider");
        Finding::error(FindingSubject::LastRun, message).hint(hint)
    };
    group(outdated).into_iter().map(error).collect()
}

/// The warnings about zones whose unlisted hostnames could not follow the address.
pub fn judge_unlisted(state: &SavedState, cleaner: &Cleaner) -> Vec<Finding> {
    let all =
        state.problems().all().filter_map(|(key, problem)| DaemonProblem::of_saved(key, problem));
    let warning = |problem: DaemonProblem| {
        let hint = problem.hint.as_ref().map(|hint| cleaner.clean(hint));
        Finding::warning(FindingSubject::LastRun, cleaner.clean(&problem.sentence()))
            .optional_hint(hint)
    };
    all.filter(DaemonProblem::is_about_unlisted).map(warning).collect()
}

#[cfg(test)]
mod tests {
    use super::super::tests::level_and_message;
    use super::*;
    use dynflare_core::failure::incident::{Incident, SentNotification};
    use dynflare_core::name::DomainName;
    use dynflare_core::plan::{PlanEffect, Steps};
    use dynflare_core::record::{AccountRrSetKey, RecordType, RrSetKey};
    use dynflare_messages::problem::ProblemLevel;

    #[test]
    fn reports_failed_updates_that_are_still_necessary() {
        let key = |name: &str| RrSetKey {
            name: DomainName::parse(name).expect("a name"),
            rtype: RecordType::A,
        };
        let event = |name: &str, outcome: RecordOutcome| RecordEvent::new("cf", key(name), outcome);
        let effect =
            PlanEffect { key: key("a.example"), added: vec![], removed: vec![], deletions: 0 };
        let pending = || RecordOutcome::Pending(Steps::Records(vec![]), effect.clone());
        let names = ["a.example", "b.example", "c.example"];
        let mut incidents = Incidents::default();
        for name in names {
            let record_key = AccountRrSetKey { account: "cf".to_owned(), key: key(name) };
            let incident = Incident {
                known: SentNotification::Failing,
                ..Incident::begin(Timestamp::from_secs(900))
            };
            incidents.note(
                &record_key,
                incident,
                "the token cannot write",
                Timestamp::from_secs(900),
            );
        }
        let unchanged = RecordOutcome::Unchanged(vec!["203.0.113.7".to_owned()]);
        let events =
            [event(names[0], pending()), event(names[1], pending()), event(names[2], unchanged)];
        let findings = judge(&events, &incidents, Timestamp::from_secs(1_000), &Cleaner::default());
        let message = "the last update of a.example A and b.example A at cf failed 100 seconds \
                       ago: the token cannot write";
        assert_eq!(level_and_message(findings), [(ProblemLevel::Error, message.to_owned())]);
    }
}
