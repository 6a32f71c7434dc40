//! Describes the circuit breakers of the sources, as text and as JSON.

use crate::time_format::format_ago;
use crate::words::{format_wait, pluralize};
use dynflare_core::Timestamp;
use dynflare_core::address::Family;
use dynflare_core::quorum::breaker::{BreakerState, PATIENCE, SourceBreaker};
pub use dynflare_engine::round::OpenBreaker;
use dynflare_messages::clean::Cleaner;
use dynflare_messages::explanation::fault_cause;
use itertools::Itertools;
use serde_json::{Value, json};

/// Formats when something last happened: `37 seconds ago`, `5 days ago`, `never`.
pub fn ago(at: Option<Timestamp>, now: Timestamp) -> String {
    at.map_or_else(|| "never".to_owned(), |at| format_ago(at, now))
}

/// Formats the state of a source: `active`, `paused for 12 minutes: 3 failures in a row`.
pub fn describe_breaker(breaker: &SourceBreaker, now: Timestamp) -> String {
    let (state, separator) = match breaker.state(now) {
        BreakerState::Open(until) => {
            (format!("paused for {}", format_wait(until.since(now))), ": ")
        }
        BreakerState::OnTrial => ("being retried after a pause".to_owned(), ": "),
        BreakerState::Closed => ("active".to_owned(), ", "),
    };
    [state].into_iter().chain(reason(breaker)).join(separator)
}

/// The warning about a source whose breaker has opened. It is only logged once.
pub fn describe_open_breaker(breaker: &OpenBreaker, cleaner: &Cleaner) -> String {
    let OpenBreaker { source, family, pause, fault } = breaker;
    format!(
        "the source {source} failed {} in a row over {family}, so it is asked last for {}: {}",
        pluralize(PATIENCE as usize, "time"),
        format_wait(*pause),
        fault_cause(fault, cleaner)
    )
}

/// The reason for avoiding the source.
fn reason(breaker: &SourceBreaker) -> Option<String> {
    match breaker.failures {
        0 => None,
        // With so few failures, only a request by the source itself can have opened the breaker.
        1..PATIENCE if breaker.until.is_some() => {
            Some("requested by the service (Retry-After)".to_owned())
        }
        failures => Some(format!("{} in a row", pluralize(failures as usize, "failure"))),
    }
}

/// Formats the breaker for one family.
pub fn value(family: Family, breaker: &SourceBreaker, now: Timestamp) -> Value {
    let until = match breaker.state(now) {
        BreakerState::Open(until) => Some(until),
        _ => None,
    };
    json!({
        "family": family.as_str(),
        "last_asked": breaker.asked,
        "last_success": breaker.answered,
        "last_success_seconds_ago": breaker.answered.map(|at| now.since(at).as_secs()),
        "dissents": breaker.dissents,
        "failures_in_a_row": breaker.failures,
        "breaker": breaker.state(now).as_str(),
        "resting_until": until,
        "why": reason(breaker),
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use dynflare_core::quorum::breaker::SourceRequestOutcome;
    use std::time::Duration;

    fn after(events: &[SourceRequestOutcome]) -> SourceBreaker {
        let mut breaker = SourceBreaker::default();
        for event in events {
            breaker.note(*event, Timestamp::from_secs(1_000_000));
        }
        breaker
    }

    #[test]
    fn describes_a_breaker_with_its_reason_and_remaining_time() {
        for (events, elapsed, expected) in [
            (&[][..], 0, "active"),
            (&[SourceRequestOutcome::Failed], 0, "active, 1 failure in a row"),
            (&[SourceRequestOutcome::Failed; 3], 60, "paused for 4 minutes: 3 failures in a row"),
            (
                &[SourceRequestOutcome::Failed; 3],
                300,
                "being retried after a pause: 3 failures in a row",
            ),
            (
                &[SourceRequestOutcome::AskedForRest(Duration::from_secs(90))],
                20,
                "paused for 70 seconds: requested by the service (Retry-After)",
            ),
            (
                &[
                    SourceRequestOutcome::Failed,
                    SourceRequestOutcome::Failed,
                    SourceRequestOutcome::Failed,
                    SourceRequestOutcome::Answered,
                ],
                0,
                "active",
            ),
        ] {
            assert_eq!(
                describe_breaker(&after(events), Timestamp::from_secs(1_000_000 + elapsed)),
                expected,
                "{events:?}"
            );
        }
    }
}
