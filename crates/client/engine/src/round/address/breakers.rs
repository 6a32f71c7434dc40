//! Updates the circuit breakers of the sources after a detection.

use crate::detection::DetectionReport;
use dynflare_core::Timestamp;
use dynflare_core::address::Family;
use dynflare_core::fault::Fault;
use dynflare_core::quorum::breaker::{
    BreakerState, PATIENCE, SourceBreakers, SourceRequestOutcome,
};
use dynflare_core::whole_seconds;
use std::time::Duration;

/// A source whose circuit breaker has opened in this round.
#[derive(Debug)]
pub struct OpenBreaker {
    /// The source.
    pub source: String,
    /// The address family.
    pub family: Family,
    /// For how long the source is asked last.
    pub pause: Duration,
    /// The last failure.
    pub fault: Fault,
}

/// Notes the result of each source and returns the breakers that have opened. Failures only count
/// if another source has answered, because otherwise this machine may be the cause.
pub(crate) fn note(
    breakers: &mut SourceBreakers,
    report: &DetectionReport,
    now: Timestamp,
) -> Vec<OpenBreaker> {
    let mut opened = Vec::new();
    let family = report.family();
    let agreed = report.verdict().outcome.agreed();
    let any_answered = report.detection.answers.iter().any(|answer| answer.result.is_ok());
    for answer in &report.detection.answers {
        let outcome = match &answer.result {
            Ok(opinion) if agreed.is_some_and(|agreed| agreed != *opinion) => {
                SourceRequestOutcome::Dissented
            }
            Ok(_) => SourceRequestOutcome::Answered,
            Err(failure) => match failure.fault.retry_after {
                Some(wait) => SourceRequestOutcome::AskedForRest(whole_seconds(wait)),
                None if any_answered && !failure.no_route => SourceRequestOutcome::Failed,
                None => continue,
            },
        };

        let id = &report.source(answer.source).id;
        breakers.note(id, family, outcome, now);

        let breaker = breakers.of(id, family);
        // An open breaker is only reported once: not again while it stays open, and not for both
        // families.
        let is_reported = breakers.of(id, family.other()).failures >= PATIENCE;
        if let (BreakerState::Open(until), Err(failure)) = (breaker.state(now), &answer.result)
            && breaker.failures == PATIENCE
            && !is_reported
        {
            let source = id.clone();
            let fault = failure.fault.clone();
            let pause = until.since(now);
            opened.push(OpenBreaker { source, family, pause, fault });
        }
    }

    if any_answered {
        for index in &report.verdict().dropped {
            breakers.note(&report.source(*index).id, family, SourceRequestOutcome::Unheard, now);
        }
    }
    opened
}
