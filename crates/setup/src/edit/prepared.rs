//! A change that is ready to be made, and what it does to DNS.

use super::draft::ConfigDraft;
use super::file_edit::{FileEdit, option_pairs, selects};
use super::{EditError, lookup};
use dynflare_command::exit::Exit;
use dynflare_config::round_setup::{self, RoundSetup};
use dynflare_config::{RecordSettings, SecretsToRead, Settings};
use dynflare_core::desired::Ownership;
use dynflare_core::fault::{Fault, FaultClass};
use dynflare_core::plan::{RecordChange, RrSetReplacement};
use dynflare_core::record::{AccountRrSetKey, Record, RecordAttributes, RrSet};
use dynflare_core::record_notation::split_options;
use dynflare_engine::event::{RecordEvent, RecordOutcome};
use dynflare_engine::round::RoundMode;
use dynflare_engine::state::StateHandle;
use dynflare_provider::{Adapter, ProviderZone, RequestBudgets};
use dynflare_report::block::Block;
use dynflare_report::clean::Cleaner;
use dynflare_report::human::{DetailLevel, fault_block};
use dynflare_report::round_text::{self, RoundResults};
use dynflare_report::style;
use std::collections::BTreeSet;

/// The options that are properties of the record at the provider.
const ATTRIBUTES: [&str; 4] = ["comment", "proxied", "tags", "ttl"];

/// A change to the configuration, and the records that it concerns.
#[derive(Clone, Default)]
pub(crate) struct PreparedEdit {
    pub(crate) draft: ConfigDraft,
    /// What was applied to the draft.
    pub(crate) edits: Vec<FileEdit>,
    /// What has been done once the draft is saved, such as "added home.example.org".
    pub(crate) summary: String,
    pub(crate) notes: Vec<String>,
    /// The selectors of the records to update.
    pub(crate) updated: Vec<String>,
    /// The records to delete, with the settings that still contain them.
    pub(crate) deleted: Option<(Box<Settings>, Vec<RecordSettings>)>,
    /// The new names whose existing records have a long TTL: the selector, this TTL and the recommended one.
    pub(crate) long_ttls: Vec<(String, u32, u32)>,
}

/// What a change does to DNS, or has done.
#[derive(Clone, Debug, Default)]
pub(crate) struct DnsEffect {
    /// The changes, without secrets.
    pub(crate) lines: Vec<String>,
    /// Whether an existing record that Dynflare does not manage gets another address, or a record is deleted.
    pub(crate) is_destructive: bool,
}

impl PreparedEdit {
    pub(crate) fn new(draft: ConfigDraft) -> Self {
        Self { draft, ..Self::default() }
    }

    /// Applies a change to the draft.
    pub(crate) fn apply(&mut self, edit: FileEdit) -> Result<(), EditError> {
        edit.apply(&mut self.draft)?;
        self.edits.push(edit);
        Ok(())
    }

    /// Gives the records with a long TTL the recommended one.
    pub(crate) fn shorten_ttls(&mut self) -> Result<(), EditError> {
        for (selector, _, ttl) in std::mem::take(&mut self.long_ttls) {
            self.apply(FileEdit::SetOptions { selector, options: format!("ttl={ttl}") })?;
        }
        Ok(())
    }

    /// Asks the providers what would change.
    pub(crate) async fn plan(&self) -> Result<DnsEffect, EditError> {
        self.run(RoundMode::Plan).await
    }

    /// Changes the records at the providers. After an error, the message lists what has been changed.
    pub(crate) async fn update_dns(&self) -> Result<DnsEffect, EditError> {
        self.run(RoundMode::Apply).await
    }

    async fn run(&self, mode: RoundMode) -> Result<DnsEffect, EditError> {
        if let Some((settings, records)) = &self.deleted {
            return delete(settings, records, mode).await;
        }
        if self.updated.is_empty() {
            return Ok(DnsEffect::default());
        }
        let settings = self.draft.settings(SecretsToRead::ReadRecords)?;
        let (mut events, is_destructive) = self.round(&settings, mode).await;
        let cleaner = Cleaner::new(settings.secrets());
        let results =
            RoundResults { records: &events, detections: &[], recovered: &[], notes: &[], paused: &[] };
        let blocks = match mode {
            RoundMode::Plan => round_text::preview_blocks(&results, DetailLevel::Changes, &cleaner),
            RoundMode::Apply => round_text::update_blocks(&results, DetailLevel::Changes, &cleaner),
        };
        let text = |block| match block {
            Block::Text(text) | Block::Problem(text) => Some(cleaner.mask_secrets(&style::plain(&text))),
            // Only very detailed output contains tables.
            Block::Table(..) => None,
        };
        let lines: Vec<String> =
            blocks.into_iter().filter_map(text).filter(|line| !line.is_empty()).collect();
        // An unknown address of one family says nothing about this change, if the other one works.
        let is_unknown = |event: &RecordEvent| matches!(event.outcome, RecordOutcome::NotAgreed(_));
        let is_skipped = |event: &RecordEvent| matches!(event.outcome, RecordOutcome::Absent(_));
        let tested = events.iter().filter(|event| !is_unknown(event) && !is_skipped(event));
        let tested: BTreeSet<_> = tested.map(|event| event.key.name.clone()).collect();
        events.retain(|event| !is_unknown(event) || !tested.contains(&event.key.name));
        match Exit::for_round(&events) {
            Exit::Success => Ok(DnsEffect { lines, is_destructive }),
            exit => Err(EditError::Failed(lines.join("\n"), exit)),
        }
    }

    /// Runs a round for the records of this change. Also returns whether it replaces a value of another origin.
    pub(super) async fn round(&self, settings: &Settings, mode: RoundMode) -> (Vec<RecordEvent>, bool) {
        let state = open_state(settings, mode);
        let setup = RoundSetup::new(settings, &RequestBudgets::new());
        let mut records = setup.records.clone();
        let is_updated = |text: &str| self.updated.iter().any(|selector| selects(selector, text));
        records.retain(|record| record.text.as_deref().is_some_and(is_updated));
        if self.sets_attributes() {
            // Options that are not among the saved ones are applied to existing records.
            for record in &records {
                state.lock().note_options(&record.account_rrset_key(), &RecordAttributes::default());
            }
        }
        // A refusal of the saved credentials must not stop new ones, and one of new credentials must not stop the saved ones.
        let lift_suspensions = || {
            if !self.draft.secrets.is_empty() {
                state.lock().lift_suspensions();
            }
        };
        lift_suspensions();
        let mut round = setup.round(settings, records, state.clone(), mode);
        round.skip_waiting_times();
        let events = round.run().await.records;
        setup.close().await;
        lift_suspensions();
        let redirects = |event: &RecordEvent| {
            let RecordOutcome::Pending(_, effect) = &event.outcome else { return false };
            let managed = state.lock().managed_values(&event.account_rrset_key());
            effect.removed.iter().any(|value| !managed.contains(value))
        };
        let is_destructive = events.iter().any(redirects);
        // After a failure, too, the state must list the records that were created.
        state.save_file();
        (events, is_destructive)
    }

    fn sets_attributes(&self) -> bool {
        let has_attribute = |options| option_pairs(options).any(|(key, _)| ATTRIBUTES.contains(&key));
        self.edits.iter().any(|edit| match edit {
            FileEdit::AddRecord(text) => has_attribute(split_options(text).1),
            FileEdit::SetOptions { options, .. } => has_attribute(options),
            _ => false,
        })
    }
}

fn open_state(settings: &Settings, mode: RoundMode) -> StateHandle {
    let load =
        if mode == RoundMode::Plan { round_setup::read_saved_state } else { round_setup::load_saved_state };
    let loaded = load(settings);
    StateHandle::new(loaded.saved_state, loaded.file)
}

/// Deletes the values that Dynflare has written. Unlike an automatic deletion, it includes records that existed before.
async fn delete(
    settings: &Settings,
    records: &[RecordSettings],
    mode: RoundMode,
) -> Result<DnsEffect, EditError> {
    let (state, cleaner) = (open_state(settings, mode), Cleaner::new(settings.secrets()));
    let mut effect = DnsEffect::default();
    for record in records {
        let Some(adapter) = lookup::open(settings, &record.account) else { continue };
        let key = AccountRrSetKey { account: record.account.clone(), key: record.key().clone() };
        let managed = state.lock().managed_values(&key);
        let result = delete_record(&adapter, record, &managed, mode).await;
        adapter.close().await;
        let (deleted, kept) = result.map_err(|fault| {
            let error = fault_block(&format!("cannot delete {}", record.key()), &fault, &cleaner);
            EditError::Failed([effect.lines.as_slice(), &[error]].concat().join("\n"), Exit::Failed)
        })?;
        let verb = if mode == RoundMode::Plan { "delete" } else { "deleted" };
        let value = |found: &Record| cleaner.excerpt(&found.content);
        effect.lines.extend(deleted.iter().map(|found| format!("{}: {verb} {}", found.key, value(found))));
        effect.lines.extend(kept.iter().map(|found| {
            format!("{}: {} stays, because Dynflare did not write it", found.key, value(found))
        }));
        effect.is_destructive |= !deleted.is_empty();
        state.lock().forget(&key);
        state.save_file();
    }
    Ok(effect)
}

/// Returns the deleted values and the others.
async fn delete_record(
    adapter: &Adapter,
    record: &RecordSettings,
    managed: &[String],
    mode: RoundMode,
) -> Result<(Vec<Record>, Vec<Record>), Fault> {
    let Some((zone, found)) = lookup::records(adapter, &[record]).await? else {
        let fault = Fault::new(FaultClass::Invalid, "the provider only accepts new addresses");
        return Err(fault.with_hint("keep the records here, and delete the name on the provider's website"));
    };
    let is_managed = |found: &Record| {
        let mark =
            record.template.owner().ownership_of(found.attributes.comment.as_deref().unwrap_or_default());
        // A record keeps its mark if the user gives it another address, so the saved state comes first.
        if managed.is_empty() { mark == Ownership::Ours } else { managed.contains(&found.content) }
    };
    let (deleted, kept): (Vec<Record>, Vec<Record>) = found.into_iter().partition(is_managed);
    if mode != RoundMode::Plan && !deleted.is_empty() {
        write_deletion(adapter, &zone, &deleted, &kept).await?;
    }
    Ok((deleted, kept))
}

async fn write_deletion(
    adapter: &Adapter,
    zone: &ProviderZone,
    deleted: &[Record],
    kept: &[Record],
) -> Result<(), Fault> {
    match adapter {
        Adapter::Records(records) => {
            let changes: Vec<RecordChange> =
                deleted.iter().map(|record| RecordChange::Delete { record: record.clone() }).collect();
            records.apply(zone, &changes).await.into_iter().collect()
        }
        Adapter::RrSets(rrsets) => {
            let contents = |records: &[Record]| records.iter().map(|record| record.content.clone()).collect();
            let (key, ttl) = (deleted[0].key.clone(), deleted[0].attributes.ttl);
            let mut expect = RrSet { key, ttl, values: contents(&[deleted, kept].concat()) };
            expect.values.sort();
            let step = RrSetReplacement { expect, values: contents(kept), ttl: ttl.unwrap_or_default() };
            rrsets.replace(zone, &step).await
        }
        Adapter::Push(_) => Ok(()),
    }
}
