//! Collects the events of the records of apps that a round does not write.

use crate::event::{RecordEvent, RecordOutcome};
use crate::round::context::RoundContext;
use crate::round::desired::evidence::KnownAddresses;
use crate::round::desired::target::{RecordTarget, add_evidence};
use crate::round::readable::apps::admission;
use crate::round::readable::apps::updated_names::UpdatedNames;
use crate::round::readable::omitted_families::left_event;
use crate::round::record::{RecordEvents, RoundRecord};
use dynflare_core::saved_state::left_name::LeftName;

/// The records of the apps in one zone that are not written.
pub(crate) struct UnwrittenApps<'a> {
    context: &'a RoundContext,
    events: RecordEvents<'a>,
}

impl<'a> UnwrittenApps<'a> {
    pub(super) fn new(context: &'a RoundContext) -> Self {
        Self { context, events: RecordEvents::new() }
    }

    /// Adds the record of an app that has ended, and has nothing to delete.
    pub(super) fn add_ended(&mut self, record: RoundRecord<'a>) {
        self.events.insert(record, record.event(RecordOutcome::Unchanged(Vec::new())));
    }

    /// Adds a record that is left alone. If it had managed values, the user has replaced them.
    pub(super) fn add_left(&mut self, record: RoundRecord<'a>, left: LeftName) {
        admission::release_record(record);
        self.events.insert(record, record.event(RecordOutcome::LeftAlone(left)));
    }

    /// Adds a failure, with the values that the record should have had.
    pub(super) fn add_failed(
        &mut self,
        record: RoundRecord<'a>,
        mut event: RecordEvent,
        known: KnownAddresses,
    ) {
        if let Ok(target) = RecordTarget::derive(record, &known) {
            add_evidence(&mut event, target.desired, known);
        }
        self.events.insert(record, event);
    }

    /// The complete events. `others` are those of the zone's remaining records, to which an alias
    /// may lead.
    pub(crate) fn into_events(mut self, others: &RecordEvents<'a>) -> RecordEvents<'a> {
        let updated = UpdatedNames::after(self.context, others);
        for (record, event) in &mut self.events {
            let RecordOutcome::LeftAlone(left) = &mut event.outcome else { continue };
            left.is_target_updated = updated.has_target_of(&record.account, left);
            *event = left_event(*record, left.clone());
        }
        self.events
    }
}
