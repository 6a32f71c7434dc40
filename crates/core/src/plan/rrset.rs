//! Plans for providers that replace whole sets. Values of others must be included in the new set.
//!
//! Values have no comments here, so only the saved state shows which of them Dynflare manages, and
//! which of these it created.

use crate::desired::{DesiredRrSet, DriftPolicy};
use crate::plan::ownership::{self, MarkedValue};
use crate::plan::{
    KnownValues, ObservedValue, PlanEffect, PlanNote, PlanRefusal, RefreshState, RrSetReplacement,
};
use crate::record::{RecordAttributes, RrSet};
use alloc::string::String;
use alloc::vec::Vec;

/// The TTL of a new set in seconds, if neither the user nor the provider specifies one. It is short
/// enough for an address that changes, and equals Cloudflare's "automatic".
pub const DEFAULT_TTL: u32 = 300;

/// The plan for one set.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct RrSetPlan {
    /// The change; `None` if the set is as desired.
    pub step: Option<RrSetReplacement>,
    /// Additional information.
    pub notes: Vec<PlanNote>,
    /// The managed values after the change, or now if there is none. They are saved. If the change
    /// is not confirmed, the earlier values also count until the set is read again.
    pub ours: Vec<String>,
    /// Those of them that Dynflare created.
    pub created: Vec<String>,
    /// The values that the plan takes over.
    pub adopted: Vec<ObservedValue>,
    /// The managed values before the change.
    pub current: KnownValues,
}

impl RrSetPlan {
    /// The effect of the change; `None` if there is none.
    pub fn effect(&self) -> Option<PlanEffect> {
        self.step.as_ref().map(PlanEffect::of_replace)
    }

    /// If a refresh is due and there is no other change, adds one that writes the set unchanged.
    /// This applies only to sets with managed values.
    #[must_use]
    pub fn refreshed(
        mut self,
        observed: &RrSet,
        desired: &DesiredRrSet,
        refresh: RefreshState,
    ) -> Self {
        let (RefreshState::Due, None, Some(ttl)) = (refresh, &self.step, observed.ttl) else {
            return self;
        };
        if !self.ours.iter().any(|value| desired.contains_value(value)) {
            return self;
        }
        self.notes.extend(self.adopted.iter().cloned().map(PlanNote::Adopted));
        self.step = Some(RrSetReplacement {
            expect: observed.clone(),
            values: observed.values.clone(),
            ttl,
        });
        self
    }
}

impl RrSetReplacement {
    /// Whether it writes the existing values, so that they do not expire.
    pub fn is_refresh(&self) -> bool {
        let Self { expect, values, ttl } = self;
        expect.values == *values && expect.ttl == Some(*ttl)
    }
}

/// Plans the change from the observed set to `desired`. `known` contains the values from the saved
/// state.
///
/// Values that do not match the templates are kept without a note, unless the name can have only
/// one of their kind. The TTL of an existing set is kept, unless attributes must be corrected.
pub fn plan_replacement(
    observed: &RrSet,
    desired: &DesiredRrSet,
    known: &KnownValues,
) -> Result<RrSetPlan, PlanRefusal> {
    let existing: Vec<MarkedValue> = observed
        .values
        .iter()
        .map(|value| MarkedValue { value: seen(value), mark: None })
        .collect();
    let assignment = ownership::assign(&existing, desired, known)?;
    // An existing value keeps the provider's notation, so that it does not look changed.
    let staying =
        observed.values.iter().enumerate().filter(|(position, _)| !assignment.removes(*position));
    let mut values: Vec<String> = staying
        .map(|(_, value)| value)
        .chain(assignment.missing.iter().copied())
        .cloned()
        .collect();
    values.sort();

    let KnownValues { mut managed, mut created } =
        ownership::known_values(desired, &[&assignment.kept[..], &assignment.surplus].concat());
    for (position, value) in assignment.missing.iter().copied().enumerate() {
        managed.push(value.clone());
        // A value that replaces another one has the same origin.
        if assignment.reused.get(position).is_none_or(|replaced| replaced.is_created) {
            created.push(value.clone());
        }
    }
    let after = KnownValues::new(managed, created);
    let mut plan = RrSetPlan {
        ours: after.managed,
        created: after.created,
        adopted: assignment.adopted.iter().copied().cloned().collect(),
        current: assignment.current.clone(),
        ..RrSetPlan::default()
    };
    let ttl = ttl(&mut plan, observed, desired);
    let has_new_values = !assignment.missing.is_empty() || !assignment.deleted.is_empty();
    if has_new_values || (!values.is_empty() && observed.ttl.is_some_and(|current| current != ttl))
    {
        plan.step = Some(RrSetReplacement { expect: observed.clone(), values, ttl });
    }
    plan.notes.extend(assignment.satisfied_notes(desired));
    if plan.step.is_some() {
        plan.notes.extend(plan.adopted.iter().cloned().map(PlanNote::Adopted));
    }
    plan.notes.extend(assignment.undesired_notes(desired));
    Ok(plan)
}

fn seen(value: &str) -> ObservedValue {
    ObservedValue { content: value.into(), id: None }
}

/// The new TTL. Adds a note if the current one differs from the setting and is kept.
fn ttl(plan: &mut RrSetPlan, observed: &RrSet, desired: &DesiredRrSet) -> u32 {
    let Some(current) = observed.ttl.filter(|_| !observed.values.is_empty()) else {
        return desired.attributes.ttl.or(observed.ttl).unwrap_or(DEFAULT_TTL);
    };
    let expected = desired.attributes.ttl.unwrap_or(current);
    if expected == current || desired.values.is_empty() {
        return current;
    }
    match desired.on_drift {
        DriftPolicy::Correct => return expected,
        DriftPolicy::Ignore => return current,
        DriftPolicy::Leave => {}
    }

    let with_ttl = |ttl| RecordAttributes { ttl: Some(ttl), ..RecordAttributes::default() };
    plan.notes.push(PlanNote::Drift {
        record: seen(&observed.values.join(", ")),
        wanted: with_ttl(expected),
        there: with_ttl(current),
    });
    current
}
