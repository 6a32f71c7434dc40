//! Updates the circuit breakers of the sources after a detection.

use crate::detection::DetectionReport;
use dynflare_core::address::Family;
use dynflare_core::breaker::{BreakerState, PATIENCE, SourceBreakers, SourceRequestOutcome};
use dynflare_core::fault::Fault;
use dynflare_source::SourceAnswer;

/// A source whose circuit breaker has opened in this round.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct OpenBreaker {
    /// The source.
    pub source: String,
    /// The address family.
    pub family: Family,
    /// The number of consecutive failures.
    pub failures: u32,
    /// For how many seconds the source is asked last.
    pub pause_seconds: u64,
    /// The last failure.
    pub fault: Fault,
}

/// Notes the result of each source and returns the breakers that have opened. Failures only count if another source
/// has answered, because otherwise this machine may be the cause.
pub(super) fn note(breakers: &mut SourceBreakers, report: &DetectionReport, now: u64) -> Vec<OpenBreaker> {
    let mut opened = Vec::new();
    let any_answered = report.detection.answers.iter().any(|answer| answer.result.is_ok());
    for answer in &report.detection.answers {
        if let Some(event) =
            breaker_event(answer, report, any_answered.then_some(SourceRequestOutcome::Failed))
        {
            let id = &report.source(answer.source).id;
            breakers.note(id, report.family(), event, now);
            opened.extend(newly_opened(breakers, id, answer, (report.family(), now)));
        }
    }
    for index in report.verdict().dropped.iter().filter(|_| any_answered) {
        breakers.note(&report.source(*index).id, report.family(), SourceRequestOutcome::Unheard, now);
    }
    opened
}

/// Reports an open breaker only once: not again while it stays open, and not for both families.
fn newly_opened(
    breakers: &SourceBreakers,
    id: &str,
    answer: &SourceAnswer,
    (family, now): (Family, u64),
) -> Option<OpenBreaker> {
    let breaker = breakers.of(id, family);
    let BreakerState::Open(until) = breaker.state(now) else { return None };
    let was_reported =
        Family::BOTH.iter().any(|other| *other != family && breakers.of(id, *other).failures >= PATIENCE);
    let fault = answer.result.as_ref().err()?.fault.clone();
    (breaker.failures == PATIENCE && !was_reported).then(|| OpenBreaker {
        source: id.to_owned(),
        family,
        failures: breaker.failures,
        pause_seconds: until.saturating_sub(now),
        fault,
    })
}

fn breaker_event(
    answer: &SourceAnswer,
    report: &DetectionReport,
    failed: Option<SourceRequestOutcome>,
) -> Option<SourceRequestOutcome> {
    match &answer.result {
        Ok(opinion) if report.verdict().outcome.agreed().is_some_and(|agreed| agreed != *opinion) => {
            Some(SourceRequestOutcome::Dissented)
        }
        Ok(_) => Some(SourceRequestOutcome::Answered),
        Err(failure) => match failure.fault.retry_after {
            Some(wait) => Some(SourceRequestOutcome::AskedForRest(wait.as_secs())),
            None if failure.no_route => None,
            None => failed,
        },
    }
}
