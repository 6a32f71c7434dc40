//! The failed updates of single records at write-only providers, and at those with a quota for
//! writes. The waits that a provider names, and final refusals of a whole name or account, are in
//! [`SavedState::stops`].

use crate::Timestamp;
use crate::failure::suspension::Suspension;
use crate::failure::suspension::waits::{FailedAttempt, FailureKind, Wait};
use crate::fault::Fault;
use crate::record::AccountRrSetKey;
use crate::saved_state::SavedState;
#[cfg(feature = "serde")]
use crate::serialization::is_default;
use alloc::string::String;

/// The last update of a record, if it has failed.
#[derive(Clone, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub struct FailedUpdate {
    /// The answer of the provider. It has an end unless it is final, because version 0.4 can take
    /// an answer without one for final.
    #[cfg_attr(feature = "serde", serde(flatten))]
    pub suspension: Suspension,
    /// Whether the credentials were rejected for a record that has never worked with them. They may
    /// be wrong for the other new records, too.
    #[cfg_attr(feature = "serde", serde(default, skip_serializing_if = "is_default"))]
    pub holds_new_records: bool,
    /// Whether DNS has lacked the record since then.
    #[cfg_attr(feature = "serde", serde(default, skip_serializing_if = "is_default"))]
    pub was_missing: bool,
    /// The request. `None` if the refusal is final, or if an earlier version has saved it.
    #[cfg_attr(feature = "serde", serde(default, skip_serializing_if = "is_default"))]
    pub attempt: Option<FailedAttempt>,
    /// What the reply is about.
    #[cfg_attr(feature = "serde", serde(default, skip_serializing_if = "is_default"))]
    pub subject: FailureSubject,
    /// [`Fault::status`].
    #[cfg_attr(feature = "serde", serde(default, skip_serializing_if = "is_default"))]
    pub status: Option<String>,
    /// [`Fault::hint`].
    #[cfg_attr(feature = "serde", serde(default, skip_serializing_if = "is_default"))]
    pub hint: Option<String>,
}

/// What the reply to a failed update is about.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[cfg_attr(
    feature = "serde",
    derive(serde::Serialize, serde::Deserialize),
    serde(rename_all = "kebab-case")
)]
pub enum FailureSubject {
    /// All records of the account.
    Account,
    /// All records of the name.
    Name,
    /// The record.
    #[default]
    #[cfg_attr(feature = "serde", serde(other))]
    Record,
}

impl FailedUpdate {
    /// A failed update of which only the provider's answer is known.
    pub fn new(suspension: Suspension) -> Self {
        Self {
            suspension,
            holds_new_records: false,
            was_missing: false,
            attempt: None,
            subject: FailureSubject::Record,
            status: None,
            hint: None,
        }
    }

    /// The reply as a fault.
    pub fn fault(&self) -> Fault {
        let (status, hint) = (self.status.clone(), self.hint.clone());
        Fault { status, hint, ..self.suspension.fault() }
    }

    /// Whether the provider has not worked. That pauses nothing.
    pub fn is_outage(&self) -> bool {
        self.has_kind(FailureKind::Outage)
    }

    /// Whether the provider has refused it with a reply that Dynflare understands.
    pub fn is_known_refusal(&self) -> bool {
        !self.is_outage() && !self.has_kind(FailureKind::UnknownReply)
    }

    fn has_kind(&self, kind: FailureKind) -> bool {
        self.attempt.as_ref().is_some_and(|attempt| attempt.kind == kind)
    }
}

/// The wait of a record as the last check has reported it. It is only saved for `dynflare status`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub struct ReportedWait {
    /// `None` if the record waits for the user.
    #[cfg_attr(feature = "serde", serde(default, skip_serializing_if = "is_default"))]
    pub until: Option<Timestamp>,
}

impl SavedState {
    /// The last update of a record, if it has failed.
    pub fn failed_update(&self, key: &AccountRrSetKey) -> Option<&FailedUpdate> {
        self.outcomes.failed_updates.get(key)
    }

    /// All failed updates, in order.
    pub fn failed_updates(&self) -> impl Iterator<Item = (&AccountRrSetKey, &FailedUpdate)> {
        self.outcomes.failed_updates.iter()
    }

    /// Replaces the failed update of a record.
    pub fn note_failed_update(&mut self, key: &AccountRrSetKey, update: FailedUpdate) {
        self.outcomes.failed_updates.insert(key.clone(), update);
    }

    /// Keeps only the failed updates that meet a condition.
    pub fn retain_failed_updates(
        &mut self,
        condition: impl Fn(&AccountRrSetKey, &FailedUpdate) -> bool,
    ) {
        self.outcomes.failed_updates.retain(|key, update| condition(key, update));
    }

    /// Notes that DNS lacks a record, if it is refused.
    pub fn note_refused_record_missing(&mut self, key: &AccountRrSetKey) {
        if let Some(update) = self.outcomes.failed_updates.get_mut(key) {
            update.was_missing = true;
        }
    }

    /// Allows updates of a record again.
    pub fn lift_refusal(&mut self, key: &AccountRrSetKey) {
        self.outcomes.failed_updates.remove(key);
    }

    /// The wait of a record after the last check.
    pub fn reported_wait(&self, key: &AccountRrSetKey) -> Option<ReportedWait> {
        self.local.waits.get(key).copied()
    }

    /// Replaces it.
    pub fn note_reported_wait(&mut self, key: &AccountRrSetKey, wait: Option<Wait>) {
        match wait {
            Some(wait) => {
                self.local.waits.insert(key.clone(), ReportedWait { until: wait.until() })
            }
            None => self.local.waits.remove(key),
        };
    }
}
