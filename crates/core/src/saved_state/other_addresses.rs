//! What is stored about the addresses of a name that Dynflare does not update. Reports describe
//! them. No check depends on them, but a task can send a kept record again, or stop repeating it.

use crate::record::AccountRrSetKey;
use crate::saved_state::{SavedRrSetState, SavedState};
#[cfg(feature = "serde")]
use crate::serialization::is_default;
use alloc::string::String;
use alloc::vec::Vec;

/// The addresses in a configured record that Dynflare does not manage, as last seen.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize), serde(default))]
pub struct SeenAddresses {
    /// The addresses, in order. For a forwarding whose address is unknown, its target.
    pub values: Vec<String>,
    /// Those of them that DNS returns, although the provider does not list them.
    #[cfg_attr(feature = "serde", serde(skip_serializing_if = "is_default"))]
    pub unlisted: Vec<String>,
    /// What reports call the values, unless all are ordinary records of the type.
    #[cfg_attr(feature = "serde", serde(skip_serializing_if = "is_default"))]
    pub term: Option<String>,
    /// Whether the record is skipped, because this machine has no address for it.
    #[cfg_attr(feature = "serde", serde(skip_serializing_if = "is_default"))]
    pub is_skipped: bool,
    /// Whether the provider's proxy hides the addresses.
    #[cfg_attr(feature = "serde", serde(skip_serializing_if = "is_default"))]
    pub is_proxied: bool,
    /// How to delete or keep them. Only the run that has seen them knows its configuration.
    pub hint: String,
}

/// The user's choice to keep a record that the configuration does not have.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize), serde(default))]
pub struct KeptRecord {
    /// The absolute path of that configuration, or `None` for variables. Another configuration with
    /// the same state may still update the record.
    #[cfg_attr(feature = "serde", serde(skip_serializing_if = "is_default"))]
    pub file: Option<String>,
    /// Whether `set --keep-records` has dropped the record, and no job has run with it since.
    #[cfg_attr(feature = "serde", serde(skip_serializing_if = "is_default"))]
    pub is_from_set: bool,
}

/// Where the job that has last run with a record lists it. Several jobs can share one state.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize), serde(default))]
pub struct RecordJob {
    /// The absolute path of its configuration, or `None` for variables and arguments.
    #[cfg_attr(feature = "serde", serde(skip_serializing_if = "is_default"))]
    pub file: Option<String>,
    /// Whether the record is an argument.
    #[cfg_attr(feature = "serde", serde(skip_serializing_if = "is_default"))]
    pub is_argument: bool,
}

impl SavedState {
    /// The record sets with such addresses, in order.
    pub fn seen_addresses(&self) -> impl Iterator<Item = (&AccountRrSetKey, &SeenAddresses)> {
        self.local.other_addresses.iter()
    }

    /// Those of one record set.
    pub fn seen_addresses_of(&self, key: &AccountRrSetKey) -> Option<&SeenAddresses> {
        self.local.other_addresses.get(key)
    }

    /// Replaces those of a record set.
    pub fn note_seen_addresses(&mut self, key: &AccountRrSetKey, seen: SeenAddresses) {
        if seen.values.is_empty() {
            self.local.other_addresses.remove(key);
        } else {
            self.local.other_addresses.insert(key.clone(), seen);
        }
    }

    /// Forgets those of a record set that no longer exist.
    pub fn retain_seen_addresses(&mut self, key: &AccountRrSetKey, exists: impl Fn(&str) -> bool) {
        if let Some(mut seen) = self.local.other_addresses.remove(key) {
            seen.values.retain(|value| exists(value));
            seen.unlisted.retain(|value| exists(value));
            self.note_seen_addresses(key, seen);
        }
    }

    /// The records that the user has chosen to keep, in order.
    pub fn kept_records(&self) -> impl Iterator<Item = (&AccountRrSetKey, &KeptRecord)> {
        self.shared.kept.iter()
    }

    /// Whether the user has chosen to keep a record.
    pub fn is_kept(&self, key: &AccountRrSetKey) -> bool {
        self.shared.kept.contains_key(key)
    }

    /// Whether a record only stays because of `set --keep-records`.
    pub fn is_kept_by_set(&self, key: &AccountRrSetKey) -> bool {
        self.shared.kept.get(key).is_some_and(|kept| kept.is_from_set)
    }

    /// Notes that a job runs with a record, so that `set` must not give it up.
    pub fn note_in_use(&mut self, key: &AccountRrSetKey) {
        if let Some(kept) = self.shared.kept.get_mut(key) {
            kept.is_from_set = false;
        }
        self.shared.dropped.remove(key);
    }

    /// Notes that the user keeps a record. Its values stay managed, so it can follow the address
    /// again.
    pub fn note_kept(&mut self, key: &AccountRrSetKey, kept: KeptRecord) {
        self.shared.kept.insert(key.clone(), kept);
        self.shared.dropped.remove(key);
    }

    /// Forgets that choice.
    pub fn forget_kept(&mut self, key: &AccountRrSetKey) {
        self.shared.kept.remove(key);
    }

    /// The records whose addresses a task has forgotten, and that their provider still has.
    pub fn dropped_records(&self) -> impl Iterator<Item = (&AccountRrSetKey, &SavedRrSetState)> {
        self.shared.dropped.iter()
    }

    /// Whether a record is one of them.
    pub fn is_dropped(&self, key: &AccountRrSetKey) -> bool {
        self.shared.dropped.contains_key(key)
    }

    /// Notes such a record with the values that it had in an `earlier` state, if it had any.
    pub fn note_dropped(&mut self, key: &AccountRrSetKey, earlier: &Self, own_job: RecordJob) {
        let Some(entry) = earlier.rrsets.get(key).filter(|entry| !entry.published.is_empty())
        else {
            return;
        };

        let SavedRrSetState { published, written, sent, .. } = entry.clone();
        self.shared.dropped.insert(
            key.clone(),
            SavedRrSetState { published, written, sent, ..SavedRrSetState::default() },
        );
        self.note_job(key, earlier.job(key).cloned().unwrap_or(own_job));
    }

    /// The job of a record. `None` if only an earlier version has checked it.
    pub fn job(&self, key: &AccountRrSetKey) -> Option<&RecordJob> {
        self.local.jobs.get(key)
    }

    /// Notes that job.
    pub fn note_job(&mut self, key: &AccountRrSetKey, job: RecordJob) {
        self.local.jobs.insert(key.clone(), job);
    }
}
