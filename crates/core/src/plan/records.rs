//! Plans for providers whose records have identifiers, attributes and a comment with the ownership
//! mark.
//!
//! Updates come first, since each replaces an outdated value by a correct one. Then come creations,
//! and deletions are last. If only the first changes succeed, the name is therefore never worse
//! than before.

use crate::desired::{DesiredRrSet, DriftPolicy};
use crate::plan::ownership::{self, MarkedValue, OwnershipEvidence};
use crate::plan::{KnownValues, PlanEffect, PlanNote, PlanRefusal, RecordChange};
use crate::record::{Record, RecordAttributes, RecordType};
use alloc::format;
use alloc::string::String;
use alloc::vec::Vec;

/// The longest comment that every plan permits, in characters: the limit of Cloudflare's Free plan
/// (<https://developers.cloudflare.com/dns/manage-dns-records/reference/record-attributes/>).
const MAX_COMMENT_LENGTH: usize = 100;

/// The changes, in the order in which they must be made.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct RecordsPlan {
    /// The changes; empty if all records are as desired.
    pub steps: Vec<RecordChange>,
    /// Additional information.
    pub notes: Vec<PlanNote>,
    /// Whether the plan takes over a record without a mark. Its comment will not show that
    /// later, so the saved state must.
    pub takes_over: bool,
    /// The managed values before the changes.
    pub current: KnownValues,
}

impl RecordsPlan {
    /// The effect of the changes. `desired` must be the value for which they were planned.
    pub fn effect(&self, desired: &DesiredRrSet) -> PlanEffect {
        PlanEffect::of_changes(desired, &self.steps)
    }
}

/// Plans the changes from the observed records to `desired`. `known` contains the values from the
/// saved state.
///
/// Records of other names and types are ignored, except that a CNAME record excludes addresses at
/// the same name. Unmarked records that do not match the templates are ignored as well, unless the
/// name can have only one record of their kind.
pub fn plan_record_changes(
    observed: &[Record],
    desired: &DesiredRrSet,
    known: &KnownValues,
) -> Result<RecordsPlan, PlanRefusal> {
    let wants_address = desired.key.rtype.family().is_some() && !desired.values.is_empty();
    let alias = |record: &&Record| {
        record.key.rtype == RecordType::Cname && record.key.name == desired.key.name
    };
    if wants_address
        && let Some(alias) = observed.iter().filter(alias).min_by_key(|record| &record.id)
    {
        return Err(PlanRefusal::Cname(alias.into()));
    }
    let records: Vec<&Record> =
        observed.iter().filter(|record| record.key == desired.key).collect();
    let marked = |record: &&Record| {
        let comment = record.attributes.comment.as_deref().unwrap_or_default();
        MarkedValue { value: (*record).into(), mark: Some(desired.owner.ownership_of(comment)) }
    };
    let existing: Vec<MarkedValue> = records.iter().map(marked).collect();
    let assignment = ownership::assign(&existing, desired, known)?;
    let mut plan = RecordsPlan {
        steps: Vec::new(),
        notes: assignment.satisfied_notes(desired),
        takes_over: !assignment.adopted.is_empty(),
        current: assignment.current.clone(),
    };
    let missing = &assignment.missing;
    let kept = assignment.kept.iter().map(|owned| (owned, None));
    let reused =
        assignment.reused.iter().zip(missing).map(|(owned, value)| (owned, Some((*value).clone())));
    for (owned, content) in kept.chain(reused) {
        update(&mut plan, desired, records[owned.position], owned.evidence, content, missing);
    }
    for value in &missing[assignment.reused.len()..] {
        plan.steps.push(RecordChange::Create {
            key: desired.key.clone(),
            content: (*value).clone(),
            attributes: desired.attributes_of_new(),
        });
    }
    for owned in &assignment.deleted {
        plan.steps.push(RecordChange::Delete { record: records[owned.position].clone() });
    }
    plan.notes.extend(assignment.undesired_notes(desired));

    // A round keeps the plans of all records. Most lists have one large item, but room for four.
    plan.steps.shrink_to_fit();
    plan.notes.shrink_to_fit();
    Ok(plan)
}

/// Adds the update of a managed record, if its content, its attributes or its mark need one.
fn update(
    plan: &mut RecordsPlan,
    desired: &DesiredRrSet,
    record: &Record,
    evidence: OwnershipEvidence,
    content: Option<String>,
    missing: &[&String],
) {
    // Without the saved state, an unmarked record among others would not be recognized next time.
    let needs_mark = evidence != OwnershipEvidence::Mark
        && (desired.owner.is_named() || (!missing.is_empty() && desired.values.len() > 1));
    let mark = match record.attributes.comment.as_deref().unwrap_or_default().trim() {
        _ if !needs_mark => None,
        "" => Some(desired.new_comment()),
        // If the comment has no room for the mark, the address is still updated.
        existing if desired.owner.is_named() => Some(format!("{existing} {}", desired.owner))
            .filter(|both| both.chars().count() <= MAX_COMMENT_LENGTH),
        _ => None,
    };
    let comment = mark.clone().or_else(|| record.attributes.comment.clone());
    let current = RecordAttributes { comment, ..record.attributes.clone() };
    let drift = desired.attributes.drift_from(&current);
    let mut attributes = match desired.on_drift {
        DriftPolicy::Correct => drift,
        DriftPolicy::Ignore => RecordAttributes::default(),
        DriftPolicy::Leave => {
            if !drift.is_empty() {
                plan.notes.push(PlanNote::Drift {
                    record: record.into(),
                    wanted: drift,
                    there: current,
                });
            }
            RecordAttributes::default()
        }
    };
    attributes.comment = attributes.comment.or(mark);
    if needs_mark && attributes.comment.is_none() {
        plan.notes.push(PlanNote::Unmarked(record.into()));
    }
    if content.is_none() && attributes.is_empty() {
        return;
    }
    if evidence == OwnershipEvidence::Adoption {
        plan.notes.push(PlanNote::Adopted(record.into()));
    }
    plan.steps.push(RecordChange::Update { record: record.clone(), content, attributes });
}
