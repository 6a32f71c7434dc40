//! Errors about records as text. Records with the same problem share one message.

use super::cause::{Explanation, explain_outcome};
use super::clean::Cleaner;
use super::event::{ApplyProgress, KnowledgeOrigin, RecordEvent, RecordOutcome};
use super::history_event::RecordIdentity;
use super::words::{format_wait, join_and, join_some, pluralize};
use std::collections::BTreeSet;

/// Why a record was not updated.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct RecordProblem {
    /// What could not be done, without the record: `cannot update`.
    pub action: &'static str,
    /// The reason, with a suggestion.
    pub explanation: Explanation,
    /// What has changed.
    state: RecordState,
    /// When the next attempt is made.
    next_attempt: Option<String>,
}

/// What a failed update has changed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum RecordState {
    Unchanged,
    PartlyUpdated,
    /// The next check reads the record before it writes.
    Unknown,
    /// The next check writes again, because this provider does not return records.
    SentAgain,
}

impl RecordProblem {
    /// The problem of a record. `None` if the outcome is not an error.
    pub fn of(event: &RecordEvent, cleaner: &Cleaner) -> Option<Self> {
        let (action, state, fault) = match &event.outcome {
            RecordOutcome::NotAgreed(_) => ("cannot update", RecordState::Unchanged, None),
            RecordOutcome::Refused(_) | RecordOutcome::Guarded(_) => {
                ("will not update", RecordState::Unchanged, None)
            }
            RecordOutcome::Failed(fault, ApplyProgress::Nothing) => {
                ("cannot update", RecordState::Unchanged, Some(fault))
            }
            RecordOutcome::Failed(fault, ApplyProgress::Partial) => {
                ("cannot finish the update of", RecordState::PartlyUpdated, Some(fault))
            }
            RecordOutcome::Unconfirmed(fault) => {
                let state = match event.knowledge_origin {
                    KnowledgeOrigin::Provider => RecordState::Unknown,
                    KnowledgeOrigin::EarlierRound => RecordState::SentAgain,
                };
                ("could not confirm the update of", state, Some(fault))
            }
            RecordOutcome::Unchanged(_)
            | RecordOutcome::Changed(..)
            | RecordOutcome::Pending(..)
            | RecordOutcome::Absent(_)
            | RecordOutcome::LeftOver(..)
            | RecordOutcome::Grace(..) => return None,
        };
        let next_attempt = match (event.next_try, fault.and_then(|fault| fault.retry_after)) {
            (Some(seconds), _) => Some(format!("next attempt in {}", format_wait(seconds))),
            (None, Some(wait)) => {
                Some(format!("next attempt in {} at the earliest", format_wait(wait.as_secs())))
            }
            (None, None) => None,
        };
        Some(Self { action, explanation: explain_outcome(event, cleaner)?, state, next_attempt })
    }

    /// The complete error message for these records.
    pub fn text(&self, records: &[RecordIdentity], names: ListLength) -> String {
        let state = match (self.state, records.len()) {
            (RecordState::Unchanged, 1) => "the record was not changed",
            (RecordState::Unchanged, _) => "the records were not changed",
            (RecordState::PartlyUpdated, _) => "some changes were made; the next check makes the others",
            (RecordState::Unknown, _) => "the next check shows whether the update was applied",
            (RecordState::SentAgain, _) => "the next check sends the update again",
        };
        let end: Vec<&str> = [state].into_iter().chain(self.next_attempt.as_deref()).collect();
        let head = format!("{} {}", self.action, describe_records(records, names));
        error_text(&head, &self.explanation.cause, self.explanation.hint.as_deref(), &end.join("; "))
    }
}

/// Formats an error: message, cause, hint and the state of the record.
pub fn error_text(head: &str, cause: &str, hint: Option<&str>, end: &str) -> String {
    let mut text = format!("error: {head}\n  cause: {cause}");
    if let Some(hint) = hint {
        text.push_str("\n  hint: ");
        text.push_str(hint);
    }
    if !end.is_empty() {
        text.push('\n');
        text.push_str(end);
    }
    text
}

/// How many names a list contains.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ListLength {
    /// The first ones, and the number of the others.
    Short,
    /// All.
    Complete,
}

impl ListLength {
    /// Joins names: `a, b and c`, or `a, b, c and 9 more`.
    pub fn join(self, names: &[String]) -> String {
        match self {
            Self::Short => join_some(names),
            Self::Complete => join_and(names),
        }
    }
}

/// Lists records as a part of a sentence: `home.example.org A, www.example.org A and 9 more at cloudflare`.
pub fn list_records(records: &[&RecordIdentity], length: ListLength) -> String {
    match records {
        [first, others @ ..] if others.iter().all(|record| record.account == first.account) => {
            let names: Vec<String> = records.iter().map(|record| record.name_and_type()).collect();
            format!("{} at {}", length.join(&names), first.account)
        }
        _ => length.join(&records.iter().map(ToString::to_string).collect::<Vec<_>>()),
    }
}

/// Names records with their accounts: `home.example.org A at cloudflare`, or `12 records at cloudflare: …`.
pub fn describe_records(records: &[RecordIdentity], length: ListLength) -> String {
    let accounts: BTreeSet<&str> = records.iter().map(|record| record.account.as_str()).collect();
    let count = pluralize(records.len(), "record");
    let list = |names: Vec<String>| length.join(&names);
    match (records, accounts.first()) {
        ([record], _) => record.to_string(),
        (_, Some(account)) if accounts.len() == 1 => {
            format!(
                "{count} at {account}: {}",
                list(records.iter().map(RecordIdentity::name_and_type).collect())
            )
        }
        _ => format!("{count}: {}", list(records.iter().map(ToString::to_string).collect())),
    }
}
