//! Chooses the values that `remove` deletes. Unlike an automatic deletion, it includes records that were taken over.

use super::EditError;
use super::dns_change::{has_content, write_only_fault};
use super::entries::record_labels;
use super::lookup::{self, FoundRecords, RecordPlace};
use dynflare_config::Settings;
use dynflare_config::open_adapters::OpenAdapters;
use dynflare_config::round_setup::{self, RoundSetup};
use dynflare_core::desired::Ownership;
use dynflare_core::fault::Fault;
use dynflare_core::record::{AccountRrSetKey, Record};
use dynflare_engine::round::RoundMode;
use dynflare_engine::state::StateHandle;
use dynflare_report::block::Block;
use dynflare_report::clean::Cleaner;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

/// The record sets whose values a task deletes.
#[derive(Clone)]
pub(crate) struct DeletionRequest {
    /// The settings that still contain the records, or at least their accounts.
    pub(super) settings: Arc<Settings>,
    pub(super) places: Vec<RecordPlace>,
    /// The values that the user has chosen in some of them. They need not be managed.
    pub(super) chosen_values: BTreeMap<AccountRrSetKey, Vec<String>>,
}

/// The values of one record set.
pub(super) struct RecordDeletion {
    pub(super) place: RecordPlace,
    pub(super) found: FoundRecords,
    pub(super) deleted: Vec<Record>,
    /// The values of other machines and programs.
    pub(super) kept: Vec<Record>,
}

impl DeletionRequest {
    pub(super) fn new(settings: Arc<Settings>) -> Self {
        Self { settings, places: Vec::new(), chosen_values: BTreeMap::new() }
    }

    /// Reads the records, and finds the values that Dynflare manages or would take over.
    pub(super) async fn read(
        &self,
        state: &StateHandle,
        adapters: &OpenAdapters,
    ) -> Result<Vec<RecordDeletion>, EditError> {
        let mut deletions = Vec::new();
        for (place, found) in self.places.iter().zip(lookup::records(&self.places).await) {
            let hint = "keep the records (`--keep-records`), and delete the name on the provider's website";
            let found = found.and_then(|found| found.ok_or_else(|| write_only_fault().with_hint(hint)));
            let found = found.map_err(|fault| self.error(&place.key, &fault))?;

            let chosen = self.chosen_values.get(&place.key).cloned();
            let managed = chosen.unwrap_or_else(|| state.lock().managed_values(&place.key));
            let is_managed = |record: &Record| {
                let mark = self
                    .settings
                    .owner
                    .value
                    .ownership_of(record.attributes.comment.as_deref().unwrap_or_default());
                // A record keeps its mark if the user gives it another address, so the saved state comes first.
                if managed.is_empty() { mark == Ownership::Ours } else { has_content(&managed, record) }
            };
            let (deleted, kept) = found.records.iter().cloned().partition(is_managed);
            deletions.push(RecordDeletion { place: place.clone(), found, deleted, kept });
        }

        let unclear = deletions.iter().filter(|deletion| !deletion.kept.is_empty());
        let own =
            self.own_values(unclear.map(|deletion| deletion.place.key.clone()).collect(), adapters).await;
        for RecordDeletion { place, deleted, kept, .. } in &mut deletions {
            let is_own =
                |record: &mut Record| own.get(&place.key).is_some_and(|own| has_content(own, record));
            deleted.extend(kept.extract_if(.., is_own));
        }
        Ok(deletions)
    }

    /// The values that a check would write now. The saved state lacks them if it was lost, or if no check has run yet.
    async fn own_values(
        &self,
        keys: BTreeSet<AccountRrSetKey>,
        adapters: &OpenAdapters,
    ) -> BTreeMap<AccountRrSetKey, Vec<String>> {
        if keys.is_empty() {
            return BTreeMap::new();
        }

        let setup = RoundSetup::with_adapters(round_setup::network(&self.settings), &self.settings, adapters);
        let records = setup
            .records
            .iter()
            .filter(|record| keys.contains(&record.account_rrset_key()))
            .cloned()
            .collect();
        let events =
            setup.round(&self.settings, records, StateHandle::default(), RoundMode::Plan).run().await.records;
        events
            .into_iter()
            .filter_map(|event| Some((event.account_rrset_key(), event.desired?.values)))
            .collect()
    }

    pub(super) fn error(&self, key: &AccountRrSetKey, fault: &Fault) -> EditError {
        EditError::of_fault(&format!("cannot delete {}", key.key), fault, &self.settings)
    }

    /// One line for each value. `verb` says what happens to those that are deleted.
    pub(super) fn describe(&self, deletions: &[RecordDeletion], verb: &str) -> Vec<Block> {
        let cleaner = Cleaner::new(self.settings.secrets());
        let value = |record: &Record| cleaner.excerpt(&record.content);

        let mut lines = Vec::new();
        let label = record_labels(deletions.iter().map(|deletion| &deletion.found.key));
        for RecordDeletion { place, deleted, kept, .. } in deletions {
            let key = label(&place.key);
            lines.extend(deleted.iter().map(|record| format!("{key}: {verb} {}", value(record))));
            lines.extend(kept.iter().map(|record| {
                format!("{key}: {} stays, because Dynflare does not manage it", value(record))
            }));
        }
        if lines.is_empty() {
            lines.push("there are no DNS records to delete".to_owned());
        }
        lines.into_iter().map(Block::Text).collect()
    }
}
