//! Pairs each record of a plan with what the task does to it. The warning about unsaved options
//! only concerns the records that the task writes or decides about.

use crate::plan::DnsEffect;
use crate::prepared::PreparedEdit;
use dynflare_config::{RecordSettings, Settings};
use dynflare_core::plan::RecordChange;
use dynflare_engine::detection::DetectionReport;
use dynflare_engine::event::{RecordEvent, RecordOutcome};
use dynflare_provider::registry::AttributeKind;
use std::collections::BTreeMap;

/// A planned record.
pub(super) struct PlannedRecord<'p> {
    pub(super) settings: &'p RecordSettings,
    pub(super) event: &'p RecordEvent,
    /// Whether this change decides its values: they change, or checks have not written them so far.
    pub(super) is_decided: bool,
    /// Whether its provider has comments, which contain the mark of the owner.
    pub(super) has_mark: bool,
}

pub(super) fn planned_records<'p>(
    edit: &PreparedEdit,
    planned: &'p DnsEffect,
    given: &'p Settings,
) -> Vec<PlannedRecord<'p>> {
    let by_key: BTreeMap<_, _> =
        given.records.iter().map(|record| (record.account_rrset_key(), record)).collect();

    let mut records = Vec::new();
    let is_skipped =
        |event: &RecordEvent| event.outcome.is_absent() || event.outcome.is_left_alone();
    for event in planned.events.iter().filter(|event| !is_skipped(event)) {
        let key = event.account_rrset_key();
        let Some(settings) = by_key.get(&key) else { continue };

        let is_new = edit.named.get(&key).is_some_and(|named| !named.keeps_values);
        let provider = edit.draft.provider_of(&settings.account);
        let has_mark = provider.is_some_and(|provider| provider.supports(AttributeKind::Comment));
        records.push(PlannedRecord {
            settings,
            event,
            is_decided: is_new || gets_values(event),
            has_mark,
        });
    }
    records
}

impl PlannedRecord<'_> {
    /// The detections of the public address.
    pub(super) fn votes(&self) -> impl Iterator<Item = &DetectionReport> {
        self.event.detections.iter().map(AsRef::as_ref).filter(|vote| vote.named_source.is_none())
    }
}

pub(super) fn gets_values(event: &RecordEvent) -> bool {
    matches!(&event.outcome, RecordOutcome::Pending(_, effect) if !effect.added.is_empty())
}

/// The comment contains the mark of the owner.
pub(super) fn writes_comment(event: &RecordEvent) -> bool {
    let RecordOutcome::Pending(steps, _) = &event.outcome else { return false };
    steps.changes().iter().any(|change| match change {
        RecordChange::Create { attributes, .. } | RecordChange::Update { attributes, .. } => {
            attributes.comment.is_some()
        }
        RecordChange::Delete { .. } => false,
    })
}
