//! Collects the events of the records that the admission has not let through.

use crate::event::{AppFinding, ProviderFacts, RecordEvent, RecordOutcome};
use crate::round::context::RoundContext;
use crate::round::desired::evidence::KnownAddresses;
use crate::round::desired::target::{RecordTarget, add_evidence};
use crate::round::readable::admission::AdmittedRecords;
use crate::round::readable::admission::updated_names::UpdatedNames;
use crate::round::record::{RecordEvents, RoundRecord};
use dynflare_core::saved_state::left_name::LeftName;

/// The records of one zone that are not written.
pub(super) struct UnwrittenRecords<'a> {
    context: &'a RoundContext,
    events: RecordEvents<'a>,
    /// Those that a task wants to see planned anyway.
    previewed: AdmittedRecords<'a>,
}

impl<'a> UnwrittenRecords<'a> {
    pub(super) fn new(context: &'a RoundContext) -> Self {
        Self { context, events: RecordEvents::new(), previewed: AdmittedRecords::default() }
    }

    /// Adds the record of an app that has ended, and has nothing to delete.
    pub(super) fn add_ended(&mut self, record: RoundRecord<'a>) {
        self.events.insert(record, record.event(RecordOutcome::Unchanged(Vec::new())));
    }

    /// Adds a listed alias that leads to an equal hostname.
    pub(super) fn add_alias(&mut self, record: RoundRecord<'a>, left: LeftName) {
        self.events.insert(record, record.event(RecordOutcome::LeftAlone(left)));
    }

    /// Adds a record that is left alone.
    pub(super) fn add_left(
        &mut self,
        record: RoundRecord<'a>,
        left: LeftName,
        known: KnownAddresses,
    ) {
        self.events.insert(record, record.event(RecordOutcome::LeftAlone(left)));
        self.preview(record, known);
    }

    /// Adds a failure, with the values that the record should have had.
    pub(super) fn add_failed(
        &mut self,
        record: RoundRecord<'a>,
        mut event: RecordEvent,
        known: KnownAddresses,
    ) {
        if let Ok(target) = RecordTarget::derive(record, &known) {
            add_evidence(&mut event, target.desired, known.clone());
        }
        self.events.insert(record, event);
        self.preview(record, known);
    }

    /// A round that writes never previews a record.
    fn preview(&mut self, record: RoundRecord<'a>, known: KnownAddresses) {
        let round = record.round();
        if !round.mode.writes() && round.admission.previewed.contains(&record.account_rrset_key()) {
            self.previewed.ready.push((record, known));
        }
    }

    /// The complete events, and the previewed records. `others` are the events of the zone's
    /// remaining records, to which an alias may lead.
    pub(super) fn finish(
        mut self,
        others: &RecordEvents<'a>,
    ) -> (RecordEvents<'a>, AdmittedRecords<'a>) {
        let updated = UpdatedNames::after(self.context, others);
        for (record, event) in &mut self.events {
            let RecordOutcome::LeftAlone(left) = &mut event.outcome else { continue };
            left.is_target_updated |= updated.has_target_of(&record.account, left);

            // Without a state file, each run from cron would report the hostname again.
            let round = record.round();
            let may_report = !round.mode.writes() || round.state.is_usable();
            let is_news = may_report && record.left_name().as_ref() != Some(left);
            if is_news && let ProviderFacts::Readable(facts) = &mut event.provider {
                facts.app_finding = Some(AppFinding::NewlyLeft);
            }
        }
        (self.events, self.previewed)
    }
}
