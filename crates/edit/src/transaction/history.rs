//! Adds a finished task to the history, and its results to the status of the last run.

use super::Transaction;
use dynflare_config::Settings;
use dynflare_config::round_setup::{self, RoundSetup};
use dynflare_daemon::evaluate_single_run;
use dynflare_report::clean::Cleaner;
use dynflare_report::history::History;
use dynflare_report::history_event::{HistoryEvent, HistoryEventDetails, RecordIdentity};
use std::collections::BTreeMap;

/// The records of one name that a task concerns.
#[derive(Default)]
struct NameRecords {
    kept: Vec<RecordIdentity>,
    removed: Vec<RecordIdentity>,
}

impl Transaction<'_> {
    pub(super) fn write_history(&mut self) {
        let now = dynflare_engine::now();
        let cleaner = Cleaner::new(self.settings.secrets());
        let mut events = self.evaluate_round(now, &cleaner);

        for change in &self.dns_changes {
            if self.edit.gives_up(&change.place.key) {
                let deleted = change.earlier.iter().map(|record| cleaner.clean(&record.content)).collect();
                let details = HistoryEventDetails::Changed { from: Some(deleted), to: Vec::new() };
                events.push(HistoryEvent::new(now, RecordIdentity::from(&change.place.key), details));
            }
        }

        if self.result.has_changed_config {
            for details in self.task_events(&cleaner) {
                events.push(HistoryEvent::new(now, None, details));
            }
        }

        let Some(folder) = self.settings.state_dir.value.as_deref() else { return };
        if let Some(warning) = History::open(folder).extend(&events) {
            self.result.notes.push(warning.to_string().into());
        }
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
            return vec![event(&edit.summary.to_string(), by_name.into_values().next().unwrap_or_default())];
        }
        by_name.into_iter().map(|(name, records)| event(&edit.summary.for_names(name), records)).collect()
    }

    /// Notes what the status shows about the updated records, and returns their changes. These still count as unreported,
    /// so that the next check sends the notifications. It writes the same events, which the history shows once.
    fn evaluate_round(&self, now: u64, cleaner: &Cleaner) -> Vec<HistoryEvent> {
        if self.events.is_empty() {
            return Vec::new();
        }

        let mut settings = Settings::clone(&self.settings);
        settings.records.retain(|record| self.edit.is_updated(&record.account_rrset_key()));
        let setup =
            RoundSetup::with_adapters(round_setup::network(&settings), &settings, &self.edit.draft.adapters);

        let before = self.state.lock().clone();
        let mut after = before.clone();
        let mut events =
            evaluate_single_run(&settings, &setup, &self.events, &mut after, now, cleaner).events;

        // A task sends no notifications, so a difference in DNS must still be news for the next check.
        for event in self.events.iter().filter(|event| event.dns_difference().is_some()) {
            let key = event.account_rrset_key();
            after.note_dns_finding(&key, before.dns_finding(&key).cloned());
        }
        self.state.lock().merge_details(&before, &after);

        events.retain(|event| {
            matches!(event.details, HistoryEventDetails::Changed { .. } | HistoryEventDetails::Options { .. })
        });
        events.into_iter().map(|event| HistoryEvent { ballots: Vec::new(), ..event }).collect()
    }
}
