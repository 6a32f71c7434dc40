//! Finds the outcome of a record for which this machine has no address:
//!
//! | the record is | the address is | outcome |
//! |---|---|---|
//! | left out of a hand-made hostname | unknown or absent | `Absent` |
//! | required, or the one that such a hostname keeps | unknown or absent | `NotAgreed`, a failure |
//! | optional | absent | `Absent`, or `LeftOver` if it still has managed values |
//! | optional | unknown | `NotAgreed` |
//! | optional | of a family that no source can detect | `Absent` |
//!
//! [`missing_address_event`] applies this table as soon as the record's own detection has ended.
//! Two corrections need the other family's detection, and come later:
//!
//! 1. [`skip_unneeded`] makes a failed read `Absent` if the record needed none.
//! 2. [`finish_outcome`] makes `Absent` or `LeftOver` a failure if the record
//!    [must report](must_report_offline) that the machine has no address at all.
//!
//! Records that are deleted without an address take another way, see `target.rs`.

use crate::detection::{DetectionReport, LocalRoute};
use crate::event::{ApplyProgress, RecordEvent, RecordOutcome};
use crate::round::context::RoundContext;
use crate::round::desired::target::cancel_deletion;
use crate::round::record::{RecordEvents, RoundRecord};
use dynflare_core::address::Family;
use dynflare_core::desired::record_policy::{FamilyRequirement, GraceState};
use dynflare_core::saved_state::left_name::LeftReason;
use std::collections::BTreeSet;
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

    let outcome = if record.is_omitted() {
        RecordOutcome::Absent(family)
    } else if !is_optional(record) {
        RecordOutcome::NotAgreed(family)
    } else if is_absent(&detections, family) {
        skipped_outcome(record, family, left_values())
    } else if can_detect(record, family) {
        RecordOutcome::NotAgreed(family)
    } else {
        RecordOutcome::Absent(family)
    };

    let mut event = RecordEvent { detections, ..record.event(outcome) };
    event.entry.is_only_family = record.is_only_family();
    event
}

fn skipped_outcome(record: RoundRecord, family: Family, left_values: Vec<String>) -> RecordOutcome {
    if !left_values.is_empty() {
        return RecordOutcome::LeftOver(family, left_values, GraceState::NotYet);
    }

    record.context.note(|state| state.note_values_current(&record.account_rrset_key()));
    RecordOutcome::Absent(family)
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
            context.state().note_repeat_due(&record.account_rrset_key());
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

        if let Some(left) = record.left_name().filter(|_| record.is_omitted()) {
            event.outcome = RecordOutcome::LeftAlone(left);
            continue;
        }

        let reports = record.context.detections.wait_for_all().await;
        let (own, others): (Vec<_>, Vec<_>) =
            related(record, &reports).into_iter().partition(|report| report.family() == family);
        let is_reported_by_other = others.iter().any(|report| !report.is_absent())
            || is_ipv4_in_other_round(record, &reports);
        if own.iter().all(|report| report.is_absent()) && is_reported_by_other {
            event.outcome = RecordOutcome::Absent(family);
            event.detections = own;
        }
    }
}

/// An alias that was left alone needs neither an address nor the provider. If it could not be read,
/// and the hostname to which it leads fails, too, only that hostname reports the failure.
pub(crate) fn skip_unread_aliases(events: &mut RecordEvents<'_>) {
    let is_unread = |event: &RecordEvent| match event.outcome {
        RecordOutcome::Failed(_, ApplyProgress::Nothing) => event.existing.is_none(),
        RecordOutcome::NotAgreed(_) => true,
        _ => false,
    };
    let failing =
        events.iter().filter(|(record, event)| is_unread(event) && record.left_name().is_none());
    let failing: BTreeSet<_> = failing.map(|(_, event)| event.key.name.clone()).collect();

    for (record, event) in events.iter_mut().filter(|(_, event)| is_unread(event)) {
        if let Some(left) = record.left_name().filter(|left| left.reason == LeftReason::Alias)
            && left.followed_name().is_some_and(|target| failing.contains(&target))
        {
            event.outcome = RecordOutcome::LeftAlone(left);
        }
    }
}

/// Completes the outcome of a record, once all detections have ended.
pub(crate) fn finish_outcome(record: RoundRecord, event: &mut RecordEvent, reports: &Reports) {
    if let RecordOutcome::Absent(family) | RecordOutcome::LeftOver(family, ..) = event.outcome
        && must_report_offline(record, family, event, reports)
    {
        event.outcome = RecordOutcome::NotAgreed(family);
    }

    add_silent_detections(record, event, reports);
    add_omitted_detection(record, event, reports);
    note_left_over_time(record, event);
}

/// Adds the detection to a record that is left out. Unlisted hostnames can have that address.
fn add_omitted_detection(record: RoundRecord, event: &mut RecordEvent, reports: &Reports) {
    let RecordOutcome::LeftAlone(left) = &event.outcome else { return };
    if !record.is_omitted() && !left.is_single_family() {
        return;
    }

    let family = record.key().rtype.family();
    event.omitted_detection = related(record, reports)
        .into_iter()
        .find(|report| Some(report.family()) == family && report.uplink.is_none());
}

/// Adds the detections to a failed request if no source has answered either. They show whether the
/// connection is down.
fn add_silent_detections(record: RoundRecord, event: &mut RecordEvent, reports: &Reports) {
    if event.outcome.fault().is_none() || !event.detections.is_empty() {
        return;
    }

    let uplinks = record.uplink_selection.names();
    let mut own = related(record, reports);
    own.retain(|report| match &report.uplink {
        Some(uplink) => uplinks.contains(uplink),
        None => uplinks.is_empty(),
    });
    if own.iter().all(|report| report.is_silent()) {
        own.retain(|report| !report.has_no_local_route());
        event.detections = own;
    }
}

/// Whether a skipped record fails, because the machine has no address of any family. That is an
/// outage, and not the state that the user wants.
fn must_report_offline(
    record: RoundRecord,
    family: Family,
    event: &RecordEvent,
    reports: &Reports,
) -> bool {
    if record.is_omitted() || !is_offline(record, family, reports) {
        return false;
    }

    // No source was asked for its family, so the outage is not why it is skipped.
    if !event.detections.iter().any(|report| report.family() == family) {
        return false;
    }

    // Its deletion was planned, and the notes of that plan say why values were kept.
    if !event.notes.is_empty() {
        return false;
    }

    // A record without values leaves the report to the name's record of the other family.
    if event.outcome.is_absent() {
        let only_other_has_values =
            has_values(record, family.other()) && !has_values(record, family);
        return !only_other_has_values && !is_ipv4_in_other_round(record, reports);
    }
    true
}

/// Whether the machine has no address at all. A router can reject one family of a dead line, and
/// ignore the other, for example because it limits its error messages.
fn is_offline(record: RoundRecord, family: Family, reports: &Reports) -> bool {
    let related = related(record, reports);
    let has_own_route = related
        .iter()
        .any(|report| report.family() == family && report.local_route == Some(LocalRoute::Exists));
    related.iter().all(|report| report.is_absent() || (has_own_route && report.is_silent()))
}

/// Saves since when values are left over, and adds to the outcome whether `grace` has passed.
fn note_left_over_time(record: RoundRecord, event: &mut RecordEvent) {
    let key = record.account_rrset_key();
    let grace = record.policy.grace;
    let now = record.now();
    let writes = record.round().mode.writes();

    match &mut event.outcome {
        RecordOutcome::LeftOver(_, _, grace_state) if writes => {
            *grace_state = record.state().note_values_outdated(&key, now, grace);
        }
        // A plan must not change the state.
        RecordOutcome::LeftOver(_, _, grace_state) => {
            *grace_state = record.state().clone().note_values_outdated(&key, now, grace);
        }
        // The record was already without values.
        RecordOutcome::Absent(_) => {}
        RecordOutcome::Unchanged(_)
        | RecordOutcome::Changed(..)
        | RecordOutcome::Pending(..)
        | RecordOutcome::Grace(..)
        | RecordOutcome::LeftAlone(_)
        | RecordOutcome::NotAgreed(_)
        | RecordOutcome::Refused(..)
        | RecordOutcome::Guarded(..)
        | RecordOutcome::Failed(..)
        | RecordOutcome::Unconfirmed(..) => {
            record.context.note(|state| state.note_values_current(&key));
        }
    }
}

/// Whether this is an optional AAAA record, and the A record of its name is checked in another
/// round, for example because it waits after a failure.
fn is_ipv4_in_other_round(record: RoundRecord, reports: &Reports) -> bool {
    let is_optional_aaaa = is_optional(record) && record.key().rtype.family() == Some(Family::V6);

    // A round only detects the families of its own records.
    let has_detected_ipv4 =
        related(record, reports).iter().any(|report| report.family() == Family::V4);
    is_optional_aaaa && can_detect(record, Family::V4) && !has_detected_ipv4
}

/// Whether it is no failure if the machine lacks the record's address.
fn is_optional(record: RoundRecord) -> bool {
    record.family_requirement == FamilyRequirement::IfPresent && !record.is_only_family()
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
