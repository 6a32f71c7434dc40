//! Errors about records. Records with the same problem share one message.

use crate::cause::explain_outcome;
use crate::event::{ApplyProgress, RecordEvent, RecordOutcome};
use crate::words::{format_wait, join_and, join_some, pluralize};
use dynflare_core::failure::suspension::waits::Wait;
use dynflare_messages::clean::Cleaner;
use dynflare_messages::explanation::Explanation;
use dynflare_messages::problem::Problem;
use dynflare_messages::record::RecordIdentity;
use itertools::Itertools;
use std::fmt::Display;
use std::time::Duration;

/// The end of an error about a record for which nothing more is sent.
pub(crate) const WAITS_FOR_USER: &str = "no further attempt until you fix this";

/// Why a record was not updated.
#[derive(Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct RecordProblem {
    /// What could not be done, without the record: `cannot update`.
    pub action: &'static str,
    /// The reason, with a suggestion.
    pub explanation: Explanation,
    /// What has changed.
    state: FailureEffect,
    /// When the next attempt is made.
    next_attempt: Option<String>,
}

/// What a failed update has changed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum FailureEffect {
    Unchanged,
    PartlyUpdated,
    /// The cause is the reply to an earlier request.
    NothingSent,
    /// The next check reads the record before it writes.
    Unknown,
    /// A later check writes again, because this provider does not return records.
    SentAgain,
}

impl RecordProblem {
    /// The problem of a record. `None` if the outcome is not an error.
    pub fn of(event: &RecordEvent, cleaner: &Cleaner) -> Option<Self> {
        let (action, state) = match &event.outcome {
            RecordOutcome::NotAgreed(_) | RecordOutcome::Failed(_, ApplyProgress::Nothing) => {
                ("cannot update", FailureEffect::Unchanged)
            }
            RecordOutcome::Refused(_) | RecordOutcome::Guarded(_) => {
                ("will not update", FailureEffect::Unchanged)
            }
            RecordOutcome::Failed(_, ApplyProgress::Partial) => {
                ("cannot finish the update of", FailureEffect::PartlyUpdated)
            }
            RecordOutcome::Unconfirmed(_) if event.provider.is_write_only() => {
                ("could not confirm the update of", FailureEffect::SentAgain)
            }
            RecordOutcome::Unconfirmed(_) => {
                ("could not confirm the update of", FailureEffect::Unknown)
            }
            RecordOutcome::Unchanged(_)
            | RecordOutcome::Changed(..)
            | RecordOutcome::Pending(..)
            | RecordOutcome::Absent(_)
            | RecordOutcome::LeftAlone(_)
            | RecordOutcome::LeftOver(..)
            | RecordOutcome::Grace(..) => return None,
        };
        let state = if event.retry.was_held { FailureEffect::NothingSent } else { state };

        let mut explanation = explain_outcome(event, cleaner)?;
        if explanation.hint.is_none() && event.outcome.fault().is_some() {
            // Only the daemon tries again by itself.
            let advice = if event.retry.next_try.is_some() { "wait" } else { "try again later" };
            explanation.hint = Some(advice.into());
        }
        Some(Self { action, explanation, state, next_attempt: next_attempt(event) })
    }

    /// The error for these records.
    pub fn for_records(&self, records: &[RecordIdentity], names: ListLength) -> Problem {
        let state = match (self.state, records.len()) {
            (FailureEffect::Unchanged, 1) => "the record was not changed",
            (FailureEffect::Unchanged, _) => "the records were not changed",
            (FailureEffect::NothingSent, _) => "no update has been sent since this error",
            (FailureEffect::PartlyUpdated, _) => {
                "some changes were made; the next update check makes the others"
            }
            (FailureEffect::Unknown, _) => {
                "the next update check shows whether the update was applied"
            }
            (FailureEffect::SentAgain, _) => "the update will be sent again if necessary",
        };
        let end = [state].into_iter().chain(self.next_attempt.as_deref()).join("; ");
        let head = format!("{} {}", self.action, describe_records(records, names));
        Problem::error(head).with_explanation(self.explanation.clone()).with_line(end)
    }
}

/// When a failed record is tried again, as a clause. A single run only knows the earliest time.
fn next_attempt(event: &RecordEvent) -> Option<String> {
    if let Some(seconds) = event.retry.next_try {
        return Some(format!("next attempt in {}", format_wait(Duration::from_secs(seconds))));
    }

    Some(match event.retry.wait {
        Some(Wait::ForUser) => WAITS_FOR_USER.to_owned(),
        Some(Wait::Timed { remaining, .. }) => {
            format!("next attempt in {} at the earliest", format_wait(remaining))
        }
        // The next run does not know this wait.
        None => {
            let wait = event.outcome.fault()?.retry_after?;
            format!("wait {} before you try again", format_wait(wait))
        }
    })
}

/// How many names a list contains.
#[derive(Clone, Copy, Debug)]
pub enum ListLength {
    /// The first ones, and the number of the others.
    Short,
    /// All.
    Complete,
}

impl ListLength {
    /// Joins names: `a, b and c`, or `a, b, c and 9 more`.
    pub fn join(self, names: &[impl Display]) -> String {
        match self {
            Self::Short => join_some(names),
            Self::Complete => join_and(names),
        }
    }
}

/// Lists records as a part of a sentence: `home.example.org A, www.example.org A and 9 more at
/// cloudflare`.
pub fn list_records(records: &[&RecordIdentity], length: ListLength) -> String {
    match records.iter().map(|record| &record.account).all_equal_value() {
        Ok(account) => {
            let names = records.iter().map(|record| record.name_and_type()).collect_vec();
            format!("{} at {account}", length.join(&names))
        }
        Err(_) => length.join(records),
    }
}

/// Names records with their accounts: `home.example.org A at cloudflare`, or
/// `12 records at cloudflare: …`.
pub fn describe_records(records: &[RecordIdentity], length: ListLength) -> String {
    let count = pluralize(records.len(), "record");
    match records {
        [record] => record.to_string(),
        [first, others @ ..] if others.iter().all(|record| record.account == first.account) => {
            let names = records.iter().map(RecordIdentity::name_and_type).collect_vec();
            format!("{count} at {}: {}", first.account, length.join(&names))
        }
        _ => format!("{count}: {}", length.join(records)),
    }
}
