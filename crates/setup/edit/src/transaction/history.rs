//! Adds a finished task to the history, and its results to the status of the last run.

use crate::transaction::Transaction;
use dynflare_config::Settings;
use dynflare_core::Timestamp;
use dynflare_core::saved_state::SavedState;
use dynflare_daemon::evaluate_single_run;
use dynflare_messages::clean::Cleaner;
use dynflare_messages::record::RecordIdentity;
use dynflare_notify::losses::MessageLosses;
use dynflare_report::history::{CheckResults, History, note_public_addresses};
use dynflare_report::history_event::{HistoryEvent, HistoryEventDetails, ProblemEnd};
use dynflare_report::problem_ends;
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

        let mut events = self.note_connection_and_ends(now);
        if !self.events.is_empty() {
            let mut state = self.state.lock().clone();
            events.extend(changes_among(self.evaluate_like_a_check(&mut state, now, &cleaner)));
            self.save_status_details(state, now);
            events.extend(problem_ends::take_events(&mut self.state.lock(), now));
        }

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

    /// The events for new public addresses, and for the problems that the task has ended.
    fn note_connection_and_ends(&self, now: Timestamp) -> Vec<HistoryEvent> {
        // A daemon that has loaded the new configuration may have written them already.
        self.state.refresh();
        let mut state = self.state.lock();

        let all = self.events.iter().flat_map(|event| &event.detections);
        let detections = all.unique_by(|report| Arc::as_ptr(report)).cloned().collect_vec();
        let check =
            CheckResults { started: self.started, detections: &detections, records: &self.events };

        let mut events = note_public_addresses(check, &self.settings, &mut state);
        events.extend(problem_ends::after_task(
            &mut state,
            &self.settings,
            &self.edit.removed,
            now,
        ));
        events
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

    /// The history that a regular check would write for these results. `state` is a copy, and gets
    /// what the check would save.
    fn evaluate_like_a_check(
        &self,
        state: &mut SavedState,
        now: Timestamp,
        cleaner: &Cleaner,
    ) -> Vec<HistoryEvent> {
        let mut settings = Settings::clone(&self.settings);
        settings.records.retain(|record| self.edit.is_updated(&record.account_rrset_key()));
        let network = round_setup::network(&settings);
        let setup = RoundSetup::with_adapters(network, &settings, &self.edit.draft.adapters);

        evaluate_single_run(&settings, &setup, &self.events, state, now, cleaner).events
    }

    /// Saves only what `dynflare status` shows, such as warnings.
    ///
    /// A task sends no notifications. It therefore leaves changes, recoveries and the news about
    /// DNS for the next check to report.
    fn save_status_details(&self, mut evaluated: SavedState, now: Timestamp) {
        let current = self.state.lock().clone();
        for result in &self.events {
            let key = result.account_rrset_key();
            let mut dns = evaluated.dns_state(&key);
            dns.restore_news(&current.dns_state(&key));
            evaluated.note_dns_state(&key, dns);

            let mut state = self.state.lock();
            if evaluated.incidents.of(&key).is_none() {
                state.incidents.note_repaired(&key, now);
                state.problems.note_outdated(&key, false, result.outcome.is_changed());
            }

            let is_over =
                |problem: &_| evaluated.problems.of_record(&key).all(|one| one != problem);
            state.problems.leave(&key, is_over, ProblemEnd::Resolved, now);
        }

        self.state.lock().merge_details(&current, &evaluated);
    }
}

/// The events about changed values and options, without the answers of the sources.
///
/// The next check writes the changes again in this form, and the history then shows each of them
/// once.
fn changes_among(events: Vec<HistoryEvent>) -> Vec<HistoryEvent> {
    let mut changes = Vec::new();
    for event in events {
        if let HistoryEventDetails::Changed { .. } | HistoryEventDetails::Options { .. } =
            event.details
        {
            changes.push(HistoryEvent { ballots: Vec::new(), ..event });
        }
    }
    changes
}
