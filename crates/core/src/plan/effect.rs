//! The effect of a plan, independent of the kind of provider API: which values are added and
//! removed.

use crate::desired::DesiredRrSet;
use crate::plan::{PushStep, RecordChange, RrSetReplacement};
use crate::record::{RrSetKey, comparison_form, contains_content};
use alloc::string::String;
use alloc::vec::Vec;

/// The combined effect on one name and type. The safety checks evaluate it, and the saved state
/// stores it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PlanEffect {
    /// The name and type.
    pub key: RrSetKey,
    /// The added values, in order.
    pub added: Vec<String>,
    /// The removed values, in order.
    pub removed: Vec<String>,
    /// The number of values removed without a replacement. Removing one of two equal records does
    /// not count.
    pub deletions: usize,
}

impl PlanEffect {
    /// The effect of these changes for `desired`.
    pub fn of_changes(desired: &DesiredRrSet, changes: &[RecordChange]) -> Self {
        let mut added = Vec::new();
        let mut removed = Vec::new();
        for change in changes {
            match change {
                RecordChange::Update { record, content, .. } => {
                    if let Some(content) = content {
                        added.push(content.clone());
                        removed.push(record.content.clone());
                    }
                }
                RecordChange::Create { content, .. } => added.push(content.clone()),
                RecordChange::Delete { record } => removed.push(record.content.clone()),
            }
        }
        removed.retain(|value| !desired.contains_value(value));
        Self::new(&desired.key, added, removed)
    }

    /// The effect of replacing a set.
    pub fn of_replace(step: &RrSetReplacement) -> Self {
        Self::between(&step.expect.key, &step.expect.values, &step.values)
    }

    /// The effect of a push, as far as the previous values are known.
    pub fn of_push(step: &PushStep) -> Self {
        Self::between(&step.key, step.reason.previous_values(), &step.values)
    }

    /// The effect of replacing the values `before` with those `after`.
    pub(crate) fn between(key: &RrSetKey, before: &[String], after: &[String]) -> Self {
        let only_in = |values: &[String], others: &[String]| {
            let is_missing = |value: &&String| !contains_content(key.rtype, others, value);
            values.iter().filter(is_missing).cloned().collect()
        };
        Self::new(key, only_in(after, before), only_in(before, after))
    }

    fn new(key: &RrSetKey, mut added: Vec<String>, mut removed: Vec<String>) -> Self {
        for values in [&mut added, &mut removed] {
            values.sort();
            values.dedup_by_key(|value| comparison_form(key.rtype, value));
        }
        let deletions = removed.len().saturating_sub(added.len());
        Self { key: key.clone(), added, removed, deletions }
    }

    /// Whether the values stay the same. Attributes may change.
    pub fn is_empty(&self) -> bool {
        self.added.is_empty() && self.removed.is_empty()
    }
}
