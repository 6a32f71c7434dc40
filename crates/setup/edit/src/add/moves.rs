//! Gives existing entries another account. Each keeps its place, its comments, its proxy and the
//! options that the provider supports.

use crate::accounts::may_share_records;
use crate::add::NewEntry;
use crate::entries::{entry_texts, list_names};
use crate::entry_parts::{EntryEdit, EntryHead, EntryOptions};
use crate::file_edit::FileEdit;
use crate::name_answer::{KnownRecords, NameAnswer, to_records};
use crate::prepared::PreparedEdit;
use crate::{EditError, lookup};
use dynflare_config::{AUTOMATIC_TTL, RecordSettings, supports_option};
use dynflare_core::record::zone::ANSWERING_TYPES;
use dynflare_core::saved_state::SavedState;
use dynflare_engine::event::ExistingValues;
use dynflare_messages::shell::quote;
use dynflare_provider::registry::{AdapterKind, AttributeKind, ProviderInfo};
use itertools::Itertools as _;
use std::collections::{BTreeMap, BTreeSet};

/// The entries that move to one account.
pub(super) struct EntryMoves {
    target: &'static ProviderInfo,
    /// The first record of each entry, before the move.
    records: Vec<RecordSettings>,
    /// The changes, by the old text.
    edits: BTreeMap<String, EntryEdit>,
    /// The names that get an option for the proxy that they had without one.
    proxied: Vec<String>,
    dropped_options: BTreeSet<String>,
}

impl EntryMoves {
    pub(super) fn to(target: &'static ProviderInfo) -> Self {
        Self {
            target,
            records: Vec::new(),
            edits: BTreeMap::new(),
            proxied: Vec::new(),
            dropped_options: BTreeSet::new(),
        }
    }

    /// Adds an entry that moves, and removes its records from their previous account.
    pub(super) fn add(&mut self, entry: &NewEntry, head: &EntryHead, edit: &mut PreparedEdit) {
        let record = &entry.moved[0];
        let given = &entry.options;
        let was_proxied =
            edit.moved.get(entry.name()).into_iter().flatten().any(NameAnswer::is_proxied);
        edit.removed.extend(entry.moved.iter().map(RecordSettings::account_rrset_key));

        let mut dropped = record.option_keys().collect_vec();
        dropped.retain(|key| !self.can_keep_option(record, key) && given.get(key).is_none());
        let mut options: EntryOptions =
            dropped.iter().map(|key| (*key, "")).chain(given.pairs()).collect();

        let can_be_proxied = self.target.supports(AttributeKind::Proxied)
            && ANSWERING_TYPES.contains(&record.key().rtype);
        if was_proxied
            && can_be_proxied
            && record.attributes.proxied.is_none()
            && given.get("proxied").is_none()
        {
            options.push("proxied", "true");
            self.proxied.push(record.name().to_string());
        }

        let entry_edit = EntryEdit { head: Some(head.clone()), options };
        for text in entry_texts(record) {
            self.edits.insert(text.clone(), entry_edit.clone());
            // Adding a new account writes the previous one in front of each name that had none.
            self.edits.insert(format!("{}:{}", record.account, text.trim()), entry_edit.clone());
        }

        self.dropped_options.extend(dropped.into_iter().map(str::to_owned));
        self.records.push(record.clone());
    }

    fn can_keep_option(&self, record: &RecordSettings, key: &str) -> bool {
        match key {
            "zone_id" => false,
            "ttl" if record.attributes.ttl.is_some_and(|ttl| !self.accepts_ttl(ttl)) => false,
            _ => supports_option(self.target, key),
        }
    }

    fn accepts_ttl(&self, ttl: u32) -> bool {
        if ttl == AUTOMATIC_TTL {
            self.target.supports(AttributeKind::Proxied)
        } else {
            self.target.check_ttl(ttl).is_ok()
        }
    }

    /// Changes the entries in the draft, and notes what the move leaves behind.
    pub(super) fn apply(self, account: &str, edit: &mut PreparedEdit) -> Result<(), EditError> {
        let Some(first) = self.records.first() else { return Ok(()) };

        let paused = self.records.iter().find(|record| record.is_paused);
        let previous = edit.draft.provider_of(&first.account);
        let write_only = previous.filter(|provider| provider.adapter == AdapterKind::Push);
        let next_step = match (paused.map(RecordSettings::name), write_only) {
            (Some(name), _) => format!(
                "{name} is paused, so it only gets records in the new account after `dynflare set \
                 {} paused=false`",
                quote(name.as_str())
            ),
            (None, Some(provider)) => {
                format!("you can only delete them at {}", provider.name)
            }
            (None, None) => format!(
                "to delete them, run `dynflare remove {} --delete-records`",
                quote(&format!("{}:{}", first.account, first.name()))
            ),
        };
        let names = list_names(self.records.iter().map(RecordSettings::name));
        if !may_share_records(&edit.draft, &first.account, account) || paused.is_some() {
            edit.note(format!(
                "the DNS records of {names} in the previous account keep their last IP address; \
                 {next_step}"
            ));
        }

        if !self.dropped_options.is_empty() {
            let options = self.dropped_options.iter().join(", ");
            edit.note(format!(
                "removed the options that do not apply at {}: {options}",
                self.target.name
            ));
        }

        if !self.proxied.is_empty() {
            edit.note_kept_proxy(&self.proxied);
        }
        edit.apply(&FileEdit::ChangeEntries(self.edits))
    }
}

/// Notes what the previous accounts answer for the names that move. Only a provider with a proxy is
/// asked.
pub(super) async fn read_previous_answers(
    edit: &mut PreparedEdit,
    entries: &[NewEntry],
) -> Result<(), EditError> {
    let moved = entries.iter().flat_map(|entry| &entry.moved);
    let moved = moved.filter(|record| ANSWERING_TYPES.contains(&record.key().rtype));

    for (account, records) in moved.into_group_map_by(|record| &record.account) {
        let state = edit.saved_state()?;
        for (name, records) in records.iter().copied().into_group_map_by(|record| record.name()) {
            edit.moved.insert(name.clone(), saved_answer(&records, &state));
        }

        let provider = edit.draft.provider_of(account);
        if !provider.is_some_and(|info| info.supports(AttributeKind::Proxied)) {
            continue;
        }

        // A name often moves because its account no longer works, or no longer has it. The saved
        // answer then counts.
        let Ok(settings) = edit.draft.settings_for(|other| other == account) else { continue };
        let places = lookup::places(records, &settings, &edit.draft.adapters);
        let mut known = KnownRecords::default();
        known.read_names(&places, &edit.draft, &settings).await.ok();
        for place in places {
            let answer = NameAnswer::of(place.name(), &known.zone_around(&place));
            if let Some(answer) = answer.filter(NameAnswer::has_own_records) {
                edit.moved.insert(place.key.key.name, Some(answer));
            }
        }
    }
    Ok(())
}

/// What the last check has left for the records of one name.
fn saved_answer(records: &[&RecordSettings], state: &SavedState) -> Option<NameAnswer> {
    let mut answer = NameAnswer::default();
    for key in records.iter().map(|record| record.account_rrset_key()) {
        let is_proxied = state.details(&key).is_some_and(|details| details.proxied);
        let saved = ExistingValues { values: state.managed_values(&key), is_proxied, ttl: None };
        answer.sets.insert(key.key.rtype, to_records(&key.key, &saved));
    }
    (!answer.is_empty()).then_some(answer)
}
