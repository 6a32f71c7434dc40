//! The problems of records as messages for a terminal.

use crate::dns_text::difference_error;
use crate::fault_text::waiting_hint;
use crate::human::DetailLevel;
use crate::record_problem::{WAITS_FOR_USER, describe_records, list_records};
use crate::status::{
    CurrentProblem, DaemonStatus, ProblemSeverity, RecordCondition, RecordStatus, SharedCause,
};
use crate::time_format::format_until;
use crate::warning::record_warning;
use dynflare_core::Timestamp;
use dynflare_messages::clean::Cleaner;
use dynflare_messages::hint::Hint;
use dynflare_messages::problem::{Problem, hint_text};
use itertools::Itertools as _;

/// One message for each problem of records.
pub fn record_problems(status: &DaemonStatus, now: Timestamp, detail: DetailLevel) -> Vec<String> {
    let mut messages = Vec::new();
    for problem in status.current_problems() {
        match problem.severity {
            ProblemSeverity::FailedUpdate | ProblemSeverity::WrongInDns => {
                messages.push(error(&problem, now, detail));
            }
            // A warning has its cause in its first line.
            ProblemSeverity::LostAddress | ProblemSeverity::Warning => {
                messages.extend(problem.causes.iter().map(|cause| warning(cause, detail)));
            }
        }
    }
    messages.iter().map(ToString::to_string).collect()
}

fn warning(cause: &SharedCause<'_>, detail: DetailLevel) -> Problem {
    let text = clean(&cause.explanation.cause);
    record_warning(&names(&cause.records, detail), &text, hint(cause, detail))
}

fn error(problem: &CurrentProblem<'_>, now: Timestamp, detail: DetailLevel) -> Problem {
    let names = names(&problem.records, detail);
    let (first, others) = problem.causes.split_first().expect("invariant: a problem has a cause");

    let describe = |cause: &SharedCause<'_>| {
        let text = &cause.explanation.cause;
        if others.is_empty() {
            return clean(text);
        }
        let records = cause.records.iter().map(|status| &status.record).collect_vec();
        clean(&format!("for {}, {text}", list_records(&records, detail.list_length())))
    };

    let (mut error, next) = if problem.severity == ProblemSeverity::WrongInDns {
        (difference_error(&names, &describe(first), hint(first, detail).as_deref()), None)
    } else {
        let (hint, next) = next_step(&problem.records, hint(first, detail).map(Hint::from), now);
        let error = Problem::error(format!("cannot update {names}")).with_cause(describe(first));
        (error.with_optional_hint(hint), next)
    };

    let mut lines = Vec::new();
    for cause in others {
        lines.push(format!("cause: {}", describe(cause)));
        lines.extend(hint(cause, detail).map(hint_text));
    }
    for line in lines.into_iter().chain(next) {
        error = error.with_line(format!("  {line}"));
    }
    error
}

fn names(records: &[&RecordStatus], detail: DetailLevel) -> String {
    let identities = records.iter().map(|status| status.record.clone()).collect_vec();
    clean(&describe_records(&identities, detail.list_length()))
}

fn hint(cause: &SharedCause<'_>, detail: DetailLevel) -> Option<String> {
    let short = cause.short_hint.as_deref().filter(|_| detail.is_brief());
    short.or(cause.explanation.hint.as_deref()).map(clean)
}

/// The hint for these records, and a clause about the next attempt if the hint does not include it.
/// A failure without a hint ends by itself.
pub fn next_step(
    records: &[&RecordStatus],
    hint: Option<Hint>,
    now: Timestamp,
) -> (Option<Hint>, Option<String>) {
    let Some(at) = records.iter().filter_map(|record| record.next_try).min() else {
        if records.iter().any(|record| record.waits_for_user) {
            return (hint, Some(WAITS_FOR_USER.to_owned()));
        }
        let is_failing =
            records.iter().any(|record| record.condition() == RecordCondition::Failing);
        return (hint.or_else(|| is_failing.then(|| waiting_hint(None))), None);
    };

    let time = format_until(at, now);
    match hint {
        None => (Some(waiting_hint(time.as_deref())), None),
        hint => (hint, Some(format!("next attempt {}", time.as_deref().unwrap_or("is due")))),
    }
}

/// Removes control characters. The report may come from a daemon of another version.
fn clean(text: &str) -> String {
    Cleaner::default().clean(text)
}
