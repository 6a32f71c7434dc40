//! Chooses the values that `remove` deletes. Unlike an automatic deletion, it includes records that
//! were taken over.

use crate::EditError;
use crate::dns_change::{has_content, write_only_fault};
use crate::entries::record_labels;
use crate::lookup::{self, FoundRecords, RecordPlace};
use dynflare_config::Settings;
use dynflare_core::desired::Ownership;
use dynflare_core::fault::Fault;
use dynflare_core::record::{AccountRrSetKey, Record, RrSetKey};
use dynflare_core::saved_state::SavedState;
use dynflare_engine::event::RecordEvent;
use dynflare_engine::round::RoundMode;
use dynflare_engine::state::StateHandle;
use dynflare_messages::clean::Cleaner;
use dynflare_provider::{AccountPlan, Adapter, RecordRestriction, RrSetAdapter, find_restriction};
use dynflare_report::block::Block;
use dynflare_round_setup::open_adapters::OpenAdapters;
use dynflare_round_setup::{self as round_setup, RoundSetup};
use itertools::Itertools as _;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

const STAYS: &str = "stays, because Dynflare does not manage it";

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

    /// Reads the records, and finds the values that Dynflare manages or would take over. `planned`
    /// are the results of the task's round, which comes before the deletion.
    pub(super) async fn read(
        &self,
        planned: &[RecordEvent],
        state: &SavedState,
        adapters: &OpenAdapters,
    ) -> Result<Vec<RecordDeletion>, EditError> {
        let mut deletions = Vec::new();
        for (place, found) in self.places.iter().zip(lookup::remaining_records(&self.places).await)
        {
            let error = |fault| self.error(&place.key, &fault);
            let Some(found) = found.map_err(error)? else {
                let hint = "keep the records (`--keep-records`), and delete the hostname on the \
                            provider's website";
                return Err(error(write_only_fault().with_hint(hint)));
            };
            deletions.push(self.select_managed(place, found, state));
        }

        let with_kept_values = deletions.iter().filter(|deletion| !deletion.kept.is_empty());
        let keys = with_kept_values.map(|deletion| deletion.place.key.clone()).collect();
        let own_values = self.own_values(keys, adapters).await;
        for RecordDeletion { place, deleted, kept, .. } in &mut deletions {
            if let Some(own) = own_values.get(&place.key) {
                deleted.extend(kept.extract_if(.., |record| has_content(own, record)));
            }
        }

        self.check_restrictions(&deletions, planned).await?;
        Ok(deletions)
    }

    /// Fails before anything is deleted if a record that stays depends on one of these.
    async fn check_restrictions(
        &self,
        deletions: &[RecordDeletion],
        planned: &[RecordEvent],
    ) -> Result<(), EditError> {
        let complete =
            deletions.iter().filter(|one| one.kept.is_empty() && !one.deleted.is_empty());

        for (account, of_account) in complete.into_group_map_by(|one| &one.found.account) {
            let with_values = planned
                .iter()
                .filter(|event| event.account == *account && !event.desired_values().is_empty());
            let needed = with_values.map(|event| event.key.name.clone()).collect();
            let deleted = of_account.iter().map(|one| one.found.key.clone()).collect();
            let plan = AccountPlan { needed, deleted };

            for RecordDeletion { place, found, .. } in of_account {
                if let Adapter::RrSets(adapter) = &found.adapter
                    && let Some(fault) = deletion_fault(&**adapter, &found.key, &plan).await
                {
                    return Err(self.error(&place.key, &fault));
                }
            }
        }
        Ok(())
    }

    /// Selects the values that the user has chosen, or else those that Dynflare manages.
    fn select_managed(
        &self,
        place: &RecordPlace,
        found: FoundRecords,
        state: &SavedState,
    ) -> RecordDeletion {
        let values = match self.chosen_values.get(&place.key) {
            Some(chosen) => chosen.clone(),
            None => state.managed_values(&place.key),
        };

        // A record keeps its mark if the user gives it another address, so the saved state comes
        // first.
        let is_managed = |record: &Record| {
            if values.is_empty() { self.has_own_mark(record) } else { has_content(&values, record) }
        };
        let (deleted, kept) = found.records.iter().cloned().partition(is_managed);
        RecordDeletion { place: place.clone(), found, deleted, kept }
    }

    fn has_own_mark(&self, record: &Record) -> bool {
        let comment = record.attributes.comment.as_deref().unwrap_or_default();
        self.settings.owner.value.ownership_of(comment) == Ownership::Ours
    }

    /// The values that a check would write now. The saved state lacks them if it was lost, or if no
    /// check has run yet.
    async fn own_values(
        &self,
        keys: BTreeSet<AccountRrSetKey>,
        adapters: &OpenAdapters,
    ) -> BTreeMap<AccountRrSetKey, Vec<String>> {
        if keys.is_empty() {
            return BTreeMap::new();
        }

        let setup = RoundSetup::with_adapters(
            round_setup::network(&self.settings),
            &self.settings,
            adapters,
        );
        let records = setup
            .records
            .iter()
            .filter(|record| keys.contains(&record.account_rrset_key()))
            .cloned()
            .collect();
        let events = setup
            .round(&self.settings, records, StateHandle::default(), RoundMode::Plan)
            .run()
            .await
            .records;
        events
            .into_iter()
            .filter_map(|event| Some((event.account_rrset_key(), event.desired?.values)))
            .collect()
    }

    pub(super) fn error(&self, key: &AccountRrSetKey, fault: &Fault) -> EditError {
        EditError::of_fault(&format!("cannot delete {}", key.key), fault, &self.settings)
    }

    /// The values that stay, without secrets. `unlisted` are records of other types.
    pub(super) fn kept_values(
        &self,
        deletions: &[RecordDeletion],
        unlisted: &[Record],
    ) -> Vec<String> {
        let cleaner = self.settings.cleaner();
        let kept = deletions.iter().flat_map(|deletion| &deletion.kept);
        let mut values = kept.map(|record| cleaner.excerpt(&record.content)).collect_vec();
        for Record { key, content, .. } in unlisted {
            values.push(format!("the {} record {}", key.rtype, cleaner.excerpt(content)));
        }
        values.into_iter().unique().collect()
    }

    /// One line for each value. `verb` says what happens to those that are deleted.
    pub(super) fn describe(&self, deletions: &[RecordDeletion], verb: &str) -> Vec<Block> {
        let cleaner = self.settings.cleaner();
        let value = |record: &Record| cleaner.excerpt(&record.content);

        let mut lines = Vec::new();
        let label = record_labels(deletions.iter().map(|deletion| &deletion.found.key));
        for RecordDeletion { place, deleted, kept, .. } in deletions {
            let key = label(&place.key);
            for record in deleted {
                lines.push(format!("{key}: {verb} {}", value(record)));
            }
            for record in kept {
                lines.push(format!("{key}: {} {STAYS}", value(record)));
            }
        }

        if lines.is_empty() {
            lines.push("no DNS record needs to be deleted".to_owned());
        }
        lines.into_iter().map(Block::Text).collect()
    }
}

/// One line for each record of an unlisted type that a deleted hostname keeps.
pub(super) fn describe_remains(records: &[Record], cleaner: &Cleaner) -> Vec<Block> {
    let line =
        |record: &Record| format!("{}: {} {STAYS}", record.key, cleaner.excerpt(&record.content));
    records.iter().map(line).map(Block::Text).collect()
}

/// Why a record cannot be deleted, if its last read has shown that others depend on it.
async fn deletion_fault(
    adapter: &dyn RrSetAdapter,
    key: &RrSetKey,
    plan: &AccountPlan,
) -> Option<Fault> {
    match find_restriction(adapter, key, plan).await {
        Ok(Some(RecordRestriction::Required(fault))) | Err(fault) => Some(fault),
        Ok(_) => None,
    }
}
