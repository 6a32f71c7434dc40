//! Handles records for an address family that this machine does not have: their outcome and the
//! grace period.

use crate::detection::DetectionReport;
use crate::event::{ApplyProgress, RecordEvent, RecordOutcome};
use crate::round::{IndexedRecordEvents, RoundContext};
use dynflare_core::address::Family;
use dynflare_core::record::{AccountRrSetKey, RrSetKey};
use dynflare_core::record_policy::{FamilyRequirement, GraceState};
use dynflare_provider::ProviderZone;
use std::sync::Arc;

impl RoundContext {
    /// Ends the grace period, because the record has an address or its state is unknown.
    pub(crate) fn note_present(&self, index: usize) {
        self.note(|state| state.end_absence(&self.round.records[index].account_rrset_key()));
    }

    /// Notes that there is certainly no address for a record.
    pub(crate) fn note_absent(&self, index: usize) {
        let managed = &self.round.records[index];
        self.note(|state| {
            state.note_absence(&managed.account_rrset_key(), self.round.now, managed.policy.grace);
        });
    }

    /// Whether the sources of a record can detect addresses of this family.
    pub(crate) fn can_detect(&self, index: usize, family: Family) -> bool {
        match self.round.records[index].named_source() {
            Some(source) => source.supports_family(family),
            None => self.round.detection.detection_context().check_source_count(family).is_ok(),
        }
    }

    /// The results of the source that a record names, or else those of the pool. An address in the
    /// home network says nothing about the Internet connection, nor the other way round.
    fn related<'r>(
        &self,
        index: usize,
        reports: &'r [Arc<DetectionReport>],
    ) -> impl Iterator<Item = &'r Arc<DetectionReport>> {
        let source = self.round.records[index].named_source().map(|source| &source.id);
        reports.iter().filter(move |report| report.named_source.as_ref() == source)
    }

    /// Notes the records whose sources have found no address at all. Another machine may update
    /// their names meanwhile, and providers that do not return records do not show that.
    pub(crate) fn note_outages(&self, reports: &[Arc<DetectionReport>]) {
        // The detections that would have found an address have no report then.
        if self.round.interrupt.is_set() {
            return;
        }

        for (index, managed) in self.round.records.iter().enumerate() {
            let mut related = self.related(index, reports).peekable();
            if related.peek().is_some()
                && related.all(|report| report.is_absent() || report.is_silent())
            {
                self.state().note_push_outdated(&managed.account_rrset_key());
            }
        }
    }

    /// Skips the records that only fail because their provider does, and that have neither a value
    /// nor an address. The other record of the name reports the failure.
    pub(crate) async fn skip_unneeded(&self, events: &mut IndexedRecordEvents) {
        for (index, event) in events {
            let managed = &self.round.records[*index];
            let is_optional = managed.family_requirement == FamilyRequirement::IfPresent
                && matches!(event.outcome, RecordOutcome::Failed(_, ApplyProgress::Nothing))
                && self.state().managed_values(&managed.account_rrset_key()).is_empty();
            if !is_optional {
                continue;
            }
            let Some(family) = event.key.rtype.family() else { continue };

            let reports = self.detections.wait_for_all().await;
            let (own, others): (Vec<_>, Vec<_>) = self
                .related(*index, &reports)
                .cloned()
                .partition(|report| report.family() == family);
            let is_reported_by_other = others.iter().any(|report| !report.is_absent())
                || self.is_checked_without_ipv4(*index, &reports);
            if own.iter().all(|report| report.is_absent()) && is_reported_by_other {
                event.outcome = RecordOutcome::Absent(family);
                event.detections = own;
            }
        }
    }

    /// Ends the grace period of a record that has no address and is not deleted, and returns its
    /// event. `left_values` returns its remaining managed values.
    pub(crate) fn note_missing_address(
        &self,
        index: usize,
        zone: Option<&ProviderZone>,
        family: Family,
        detections: Vec<Arc<DetectionReport>>,
        left_values: impl FnOnce() -> Vec<String>,
    ) -> RecordEvent {
        self.note_present(index);
        let managed = &self.round.records[index];
        let outcome = match managed.family_requirement {
            FamilyRequirement::IfPresent if is_absent(&detections, family) => match left_values() {
                left_values if left_values.is_empty() => {
                    self.note(|state| state.note_values_current(&managed.account_rrset_key()));
                    RecordOutcome::Absent(family)
                }
                left_values => RecordOutcome::LeftOver(family, left_values, GraceState::NotYet),
            },
            FamilyRequirement::IfPresent if !self.can_detect(index, family) => {
                RecordOutcome::Absent(family)
            }
            FamilyRequirement::IfPresent | FamilyRequirement::Required => {
                RecordOutcome::NotAgreed(family)
            }
        };
        RecordEvent { detections, ..self.event(index, zone, outcome) }
    }

    /// Whether this is an optional AAAA record whose A record is in another round, for example
    /// because it waits after a failure. Only that round can tell whether the machine is offline.
    fn is_checked_without_ipv4(&self, index: usize, reports: &[Arc<DetectionReport>]) -> bool {
        let managed = &self.round.records[index];
        managed.family_requirement == FamilyRequirement::IfPresent
            && managed.template.key().rtype.family() == Some(Family::V6)
            && self.can_detect(index, Family::V4)
            && self.related(index, reports).all(|report| report.family() == Family::V6)
    }

    /// Whether only the other address record of the name has values.
    fn has_only_other_family(&self, event: &RecordEvent) -> bool {
        let has_values = |family: Family| {
            let key = RrSetKey { name: event.key.name.clone(), rtype: family.into() };
            !self
                .state()
                .managed_values(&AccountRrSetKey { account: event.account.clone(), key })
                .is_empty()
        };
        matches!(event.outcome, RecordOutcome::Absent(family) if !has_values(family))
            && Family::BOTH.into_iter().any(has_values)
    }

    /// Determines the final outcome of a record without an address, once it is known whether
    /// another family has one.
    pub(crate) fn check_absence(
        &self,
        index: usize,
        event: &mut RecordEvent,
        reports: &[Arc<DetectionReport>],
    ) {
        // Without any address, the machine is offline. Missing addresses are then a failure, not
        // the desired state. But if the record would be deleted without an address, the notes
        // explain why it was not. A family that the name never had stays skipped.
        if let RecordOutcome::Absent(family) | RecordOutcome::LeftOver(family, ..) = event.outcome
            && self.related(index, reports).all(|report| report.is_absent())
            && event.notes.is_empty()
            && !self.has_only_other_family(event)
            && !(matches!(event.outcome, RecordOutcome::Absent(_))
                && self.is_checked_without_ipv4(index, reports))
            && event.detections.iter().any(|report| report.family() == family)
        {
            event.outcome = RecordOutcome::NotAgreed(family);
        }

        self.note_grace_period(index, event);
    }

    /// Starts, continues or ends the grace period of the values that a record has without an
    /// address.
    fn note_grace_period(&self, index: usize, event: &mut RecordEvent) {
        let managed = &self.round.records[index];
        let record_key = managed.account_rrset_key();
        let grace = managed.policy.grace;
        let now = self.round.now;
        let writes = self.round.mode.writes();

        let mut state = self.state();
        match &mut event.outcome {
            RecordOutcome::LeftOver(_, _, grace_state) if writes => {
                *grace_state = state.note_values_outdated(&record_key, now, grace);
            }
            RecordOutcome::LeftOver(_, _, grace_state) => {
                *grace_state = state.clone().note_values_outdated(&record_key, now, grace);
            }
            // The record was already without values.
            RecordOutcome::Absent(_) => {}
            _ if writes => state.note_values_current(&record_key),
            _ => {}
        }
    }
}

/// Whether all detections show that this machine does not have this address family.
pub(crate) fn is_absent(reports: &[Arc<DetectionReport>], family: Family) -> bool {
    let mut of_family = reports.iter().filter(|report| report.family() == family).peekable();
    of_family.peek().is_some() && of_family.all(|report| report.is_absent())
}
