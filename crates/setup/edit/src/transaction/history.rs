//! Adds a finished task to the history, and its results to the status of the last run.

use crate::transaction::Transaction;
use dynflare_check::{CheckFacts, Closer, Recorder, close_check};
use dynflare_core::Timestamp;
use dynflare_core::pacing::MonotonicTime;
use dynflare_core::scheduler::CurrentTime;
use dynflare_messages::clean::Cleaner;
use dynflare_messages::record::RecordIdentity;
use dynflare_notify::losses::MessageLosses;
use dynflare_report::history::History;
use dynflare_report::history_event::{HistoryEvent, HistoryEventDetails};
use dynflare_round_setup::{self as round_setup, RoundSetup};
use itertools::Itertools as _;
use std::collections::BTreeMap;
use std::sync::Arc;

/// The records of one name that a task concerns.
#[derive(Default)]
struct NameRecords {
    kept: Vec<RecordIdentity>,
    removed: Vec<RecordIdentity>,
}

impl Transaction<'_> {
    pub(super) fn write_history(&mut self) {
        let now = dynflare_engine::now();
        let cleaner = self.settings.cleaner();

        let mut events = self.close_check(&cleaner, now);

        for change in &self.dns_changes {
            if self.edit.gives_up(&change.place.key) {
                let deleted =
                    change.earlier.iter().map(|record| cleaner.clean(&record.content)).collect();
                let details = HistoryEventDetails::Changed { from: Some(deleted), to: Vec::new() };
                events.push(HistoryEvent::new(
                    now,
                    RecordIdentity::from(&change.place.key),
                    details,
                ));
            }
        }

        if self.result.has_changed_config {
            for details in self.task_events(&cleaner) {
                events.push(HistoryEvent::new(now, None, details));
            }
        }

        let Some(folder) = self.settings.state_dir.value.as_deref() else { return };
        MessageLosses::read(Some(folder))
            .note_targets(|name| self.settings.notify.contains_key(name));
        if let Some(warning) = History::open(folder).extend(&events) {
            self.result.note(warning.to_string());
        }
    }

    /// Returns the events for new public addresses, changed records and solved problems.
    fn close_check(&mut self, cleaner: &Cleaner, now: Timestamp) -> Vec<HistoryEvent> {
        let settings = &*self.settings;
        let network = round_setup::network(settings);
        let setup = RoundSetup::with_adapters(network, settings, &self.edit.draft.adapters);

        let all = self.events.iter().flat_map(|event| &event.detections);
        let detections = &all.unique_by(|report| Arc::as_ptr(report)).cloned().collect_vec();
        let now = CurrentTime { at: MonotonicTime::START, wall: now };
        let (started, records) = (self.started, &mut self.events[..]);
        let facts = CheckFacts { settings, cleaner, started, now, detections, records };

        // A daemon that has loaded the new configuration may have written some of them already.
        self.state.refresh();
        let mut state = self.state.lock();
        let mut recorder = Recorder::new(settings, &setup, &state, now, dynflare_engine::seed());
        let by = Closer::Task { removed: &self.edit.removed };
        close_check(&mut recorder, &mut state, facts, by).history
    }

    /// One event for each name, because the summary only lists the first ones.
    fn task_events(&self, cleaner: &Cleaner) -> Vec<HistoryEventDetails> {
        let edit = self.edit;
        let mut by_name: BTreeMap<&str, NameRecords> = BTreeMap::new();
        for key in edit.named.keys().chain(&edit.removed) {
            let records = by_name.entry(key.key.name.as_str()).or_default();
            if edit.removed.contains(key) {
                records.removed.push(RecordIdentity::from(key));
            } else {
                records.kept.push(RecordIdentity::from(key));
            }
        }

        let event = |summary: &str, records: NameRecords| HistoryEventDetails::Task {
            summary: cleaner.clean(summary),
            records: records.kept,
            removed: records.removed,
        };
        if by_name.len() <= 1 {
            return vec![event(
                &edit.summary.to_string(),
                by_name.into_values().next().unwrap_or_default(),
            )];
        }
        by_name
            .into_iter()
            .map(|(name, records)| event(&edit.summary.for_names(name), records))
            .collect()
    }
}
