//! Finds the outcome of a record for which this machine has no address:
//!
//! | the address is | the record | outcome |
//! |---|---|---|
//! | unknown, or absent but required | | `NotAgreed`, which is a failure |
//! | absent and optional | has no managed values | `Absent`: it is skipped |
//! | absent and optional | still has managed values | `LeftOver`: a problem after `grace` |
//!
//! [`missing_address_event`] applies this table as soon as the record's own detection has ended.
//! Two corrections need the other family's detection, and come later:
//!
//! 1. [`skip_unneeded`] makes a failed read `Absent` if the record needed none.
//! 2. [`finish_outcome`] makes a skipped record `NotAgreed` if the machine is offline.
//!
//! Records that are deleted without an address take another way, see `target.rs`.

use crate::detection::DetectionReport;
use crate::event::{ApplyProgress, RecordEvent, RecordOutcome};
use crate::round::context::RoundContext;
use crate::round::desired::target::cancel_deletion;
use crate::round::record::{RecordEvents, RoundRecord};
use dynflare_core::address::Family;
use dynflare_core::record_policy::{FamilyRequirement, GraceState};
use std::sync::Arc;

type Reports = [Arc<DetectionReport>];

/// The event of a record that has no address and is not deleted. `left_values` returns its
/// remaining managed values.
pub(crate) fn missing_address_event(
    record: RoundRecord,
    family: Family,
    detections: Vec<Arc<DetectionReport>>,
    left_values: impl FnOnce() -> Vec<String>,
) -> RecordEvent {
    cancel_deletion(record);

    let outcome = if !is_optional(record) || may_get_address(record, family, &detections) {
        RecordOutcome::NotAgreed(family)
    } else if is_absent(&detections, family) {
        let left_values = left_values();
        if left_values.is_empty() {
            record.context.note(|state| state.note_values_current(&record.account_rrset_key()));
            RecordOutcome::Absent(family)
        } else {
            RecordOutcome::LeftOver(family, left_values, GraceState::NotYet)
        }
    } else {
        // No source can detect this family.
        RecordOutcome::Absent(family)
    };
    RecordEvent { detections, ..record.event(outcome) }
}

/// Whether a missing address is only unknown, so that a later round may find it.
pub(crate) fn may_get_address(record: RoundRecord, family: Family, reports: &Reports) -> bool {
    !is_absent(reports, family) && can_detect(record, family)
}

/// Notes the records whose sources have found no address at all. Another machine may update their
/// names meanwhile, and providers that do not return records do not show that.
pub(crate) fn note_outages(context: &RoundContext, reports: &Reports) {
    // The detections that would have found an address have no report then.
    if context.round.interrupt.is_set() {
        return;
    }

    for record in RoundRecord::all(context) {
        let related = related(record, reports);
        let has_no_address = related.iter().all(|report| report.is_absent() || report.is_silent());
        if !related.is_empty() && has_no_address {
            context.state().note_push_outdated(&record.account_rrset_key());
        }
    }
}

/// Skips the records that only fail because their provider does, and that have neither a value nor
/// an address. The other record of the name reports the failure.
pub(crate) async fn skip_unneeded(events: &mut RecordEvents<'_>) {
    for (&record, event) in events {
        let Some(family) = event.key.rtype.family() else { continue };
        let has_failed = matches!(event.outcome, RecordOutcome::Failed(_, ApplyProgress::Nothing));
        if !is_optional(record) || !has_failed || has_values(record, family) {
            continue;
        }

        let reports = record.context.detections.wait_for_all().await;
        let (own, others): (Vec<_>, Vec<_>) =
            related(record, &reports).into_iter().partition(|report| report.family() == family);
        let is_reported_by_other = others.iter().any(|report| !report.is_absent())
            || is_checked_without_ipv4(record, &reports);
        if own.iter().all(|report| report.is_absent()) && is_reported_by_other {
            event.outcome = RecordOutcome::Absent(family);
            event.detections = own;
        }
    }
}

/// Completes the outcome of a record, once all detections have ended.
pub(crate) fn finish_outcome(record: RoundRecord, event: &mut RecordEvent, reports: &Reports) {
    // Without any address, the machine is offline. Missing addresses are then a failure, not the
    // desired state.
    if let RecordOutcome::Absent(family) | RecordOutcome::LeftOver(family, ..) = event.outcome
        && related(record, reports).iter().all(|report| report.is_absent())
        && !stays_skipped_offline(record, family, event, reports)
    {
        event.outcome = RecordOutcome::NotAgreed(family);
    }

    note_left_over_time(record, event);
}

/// Whether a record without an address keeps its outcome, although no other family has one either.
fn stays_skipped_offline(
    record: RoundRecord,
    family: Family,
    event: &RecordEvent,
    reports: &Reports,
) -> bool {
    // Only a planned deletion leaves notes here. They explain why values were kept.
    let has_kept_values = !event.notes.is_empty();
    let was_detected = event.detections.iter().any(|report| report.family() == family);
    if has_kept_values || !was_detected {
        return true;
    }
    if !matches!(event.outcome, RecordOutcome::Absent(_)) {
        return false;
    }

    // The name's record of the other family reports that the machine is offline.
    let name_has_values = Family::BOTH.into_iter().any(|any| has_values(record, any));
    let has_only_other_family = name_has_values && !has_values(record, family);
    has_only_other_family || is_checked_without_ipv4(record, reports)
}

/// Saves since when values are left over, and adds to the outcome whether `grace` has passed.
fn note_left_over_time(record: RoundRecord, event: &mut RecordEvent) {
    let key = record.account_rrset_key();
    let grace = record.policy.grace;
    let now = record.round().now;
    let writes = record.round().mode.writes();

    let mut state = record.state();
    match &mut event.outcome {
        RecordOutcome::LeftOver(_, _, grace_state) if writes => {
            *grace_state = state.note_values_outdated(&key, now, grace);
        }
        // A plan must not change the state.
        RecordOutcome::LeftOver(_, _, grace_state) => {
            *grace_state = state.clone().note_values_outdated(&key, now, grace);
        }
        // The record was already without values.
        RecordOutcome::Absent(_) => {}
        _ if writes => state.note_values_current(&key),
        _ => {}
    }
}

/// Whether this is an optional AAAA record whose A record is in another round, for example because
/// it waits after a failure. Only that round can tell whether the machine is offline.
fn is_checked_without_ipv4(record: RoundRecord, reports: &Reports) -> bool {
    is_optional(record)
        && record.key().rtype.family() == Some(Family::V6)
        && can_detect(record, Family::V4)
        && related(record, reports).iter().all(|report| report.family() == Family::V6)
}

/// Whether it is no failure if the machine lacks the record's address.
fn is_optional(record: RoundRecord) -> bool {
    record.family_requirement == FamilyRequirement::IfPresent
}

/// Whether the name of a record has managed addresses of this family.
fn has_values(record: RoundRecord, family: Family) -> bool {
    let mut key = record.account_rrset_key();
    key.key.rtype = family.into();
    !record.state().managed_values(&key).is_empty()
}

/// Whether the sources of a record can detect addresses of this family.
fn can_detect(record: RoundRecord, family: Family) -> bool {
    match record.named_source() {
        Some(source) => source.supports_family(family),
        None => record.round().detection.detection_context().check_source_count(family).is_ok(),
    }
}

/// The results of the source that a record names, or else those of the pool. An address in the home
/// network says nothing about the Internet connection, nor the other way round.
fn related(record: RoundRecord, reports: &Reports) -> Vec<Arc<DetectionReport>> {
    let source = record.named_source().map(|source| &source.id);
    reports.iter().filter(|report| report.named_source.as_ref() == source).cloned().collect()
}

/// Whether all detections show that this machine does not have this address family.
fn is_absent(reports: &Reports, family: Family) -> bool {
    let mut of_family = reports.iter().filter(|report| report.family() == family).peekable();
    of_family.peek().is_some() && of_family.all(|report| report.is_absent())
}
