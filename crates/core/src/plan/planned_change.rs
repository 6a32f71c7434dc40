//! The planned changes for one name and type, with their effect on the managed values.

use crate::desired::{DesiredRrSet, Ownership};
use crate::plan::{KnownValues, PlanEffect, PlanNote, PushStep, RecordChange, RecordsPlan, Steps};
use alloc::string::String;
use alloc::vec::Vec;

/// The changes for one name and type.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PlannedChange {
    /// The changes.
    pub steps: Steps,
    /// Their effect.
    pub effect: PlanEffect,
    /// Additional information.
    pub notes: Vec<PlanNote>,
    /// The managed values before the changes.
    pub before: KnownValues,
    /// The managed values after the changes.
    pub after: KnownValues,
    /// New values that only the saved state will show as managed. It must therefore contain them
    /// before the changes are made.
    pub unmarked: Vec<String>,
}

impl PlannedChange {
    /// The planned changes of individual records.
    pub(crate) fn of_records(desired: &DesiredRrSet, plan: RecordsPlan) -> Self {
        let unmarked = |change: &RecordChange| match change {
            RecordChange::Update { record, content: Some(content), attributes } => {
                let comment = attributes.comment.as_ref().or(record.attributes.comment.as_ref());
                let ownership = desired.owner.ownership_of(comment.map_or("", String::as_str));
                (ownership != Ownership::Ours).then(|| content.clone())
            }
            RecordChange::Update { content: None, .. }
            | RecordChange::Create { .. }
            | RecordChange::Delete { .. } => None,
        };
        Self {
            effect: plan.effect(desired),
            unmarked: plan.steps.iter().filter_map(unmarked).collect(),
            after: plan.current.after(desired.key.rtype, &plan.steps),
            before: plan.current,
            steps: Steps::Records(plan.steps),
            notes: plan.notes,
        }
    }

    /// The planned update at a write-only provider.
    pub fn of_push(step: PushStep, before: KnownValues, notes: Vec<PlanNote>) -> Self {
        Self {
            effect: PlanEffect::of_push(&step),
            notes,
            before,
            after: KnownValues::new(step.values.clone(), Vec::new()),
            unmarked: Vec::new(),
            steps: Steps::Push(step),
        }
    }

    /// The managed values if only some of the changes were made. `is_done` contains an entry for
    /// each.
    pub fn after_some(&self, is_done: &[bool]) -> KnownValues {
        match &self.steps {
            Steps::Records(changes) => {
                let done = changes.iter().zip(is_done).filter(|(_, is_done)| **is_done);
                self.before.after(self.effect.key.rtype, done.map(|(change, _)| change))
            }
            Steps::RrSet(_) | Steps::Push(_) if is_done.contains(&true) => self.after.clone(),
            Steps::RrSet(_) | Steps::Push(_) => self.before.clone(),
        }
    }
}
