//! Changes the options and the types of names. An option only goes to the entries that can have it.

mod notation;
pub(crate) mod notes;
mod receivers;
mod ttl;
mod types;

use crate::draft::ConfigDraft;
use crate::dropped_families;
use crate::entries::{ConfigEntries, ConfigEntry, list_names, require_names};
use crate::entry_parts::{EntryEdit, EntryOptions};
use crate::file_edit::FileEdit;
use crate::prepared::{NamedRecord, PreparedEdit};
use crate::removal::RemovalKind;
use crate::{EditError, follow_setting};
use dynflare_config::RecordSelector;
use dynflare_core::record::RecordType;
use dynflare_core::record::notation::split_options;
use dynflare_net::text::encoding::from_form;
use dynflare_net::text::suggest::quoted_list;
use itertools::Itertools as _;
pub use notation::{check_notation, encode, take_types};
pub(super) use receivers::EntryChange;
use receivers::distribute;
use std::collections::BTreeMap;
use types::{add_types, join_types, remove_types};

/// The key that sets the types, which are not an option in the file.
const TYPE: &str = "type";

/// The options that decide which values a record has.
const VALUE_OPTIONS: [&str; 5] = ["content", "host_id", "prefix_len", "source", "uplink"];

/// New options and types for the selected records.
pub(super) struct OptionRequest {
    pub(super) selector: RecordSelector,
    pub(super) options: EntryOptions,
    pub(super) types: Option<Vec<RecordType>>,
}

impl OptionRequest {
    /// With new types, it concerns the address records, whatever their types are now.
    fn find<'s>(&self, entries: &ConfigEntries<'s>) -> Vec<ConfigEntry<'s>> {
        match self.types {
            Some(_) => entries.find(&RecordSelector::for_addresses(
                self.selector.account.as_deref(),
                &self.selector.name,
            )),
            None => entries.find(&self.selector),
        }
    }
}

/// Sets options, and those behind the name. `dropped` applies to a type that the name loses.
pub fn set(
    draft: ConfigDraft,
    name: &str,
    options: &EntryOptions,
    dropped: RemovalKind,
) -> Result<PreparedEdit, EditError> {
    let (selector, behind_name) = split_options(name);
    require_names(&[selector.to_owned()], "change")?;
    check_notation(name)?;
    let given: EntryOptions =
        EntryOptions::parse(behind_name).pairs().chain(options.pairs()).collect();

    set_for_all(draft, &[selector.to_owned()], &given, dropped)
}

/// Gives several hostnames the same options in one task.
pub fn set_for_all(
    draft: ConfigDraft,
    selectors: &[String],
    given: &EntryOptions,
    dropped: RemovalKind,
) -> Result<PreparedEdit, EditError> {
    let mut edit = PreparedEdit::new(draft);
    let settings = edit.draft.settings_without_secrets()?;
    let configured = ConfigEntries::new(&settings);

    let mut entries = Vec::new();
    for selector in selectors {
        if given.get("paused") == Some("true")
            && let Some(error) = configured.pausing_error(selector)
        {
            return Err(error);
        }
        entries.extend(configured.require(selector, "change")?);
    }

    let (options, types) = take_types(given)?;
    let has_separate_families = types.as_ref().is_some_and(|types| types.len() > 1)
        && entries.iter().filter(|entry| entry.has_addresses()).count() > selectors.len();
    let requests = selectors.iter().map(|selector| OptionRequest {
        selector: RecordSelector::parse(selector),
        options: options.clone(),
        types: types.clone(),
    });
    change(&mut edit, &requests.collect_vec(), dropped)?;
    follow_setting::note_end(&mut edit, &settings)?;

    let names = list_names(entries.iter().map(|entry| &entry.label));
    edit.summary = summarize(given, &names).into();
    if !edit.draft.has_changes() {
        // Otherwise, a note says why the entries stay separate.
        if !has_separate_families {
            let note = format!("the configuration already has {} for {names}", list_options(given));
            edit.notes.insert(0, note.into());
        }

        if let Some(kept) = edit.kept_families.first().cloned() {
            dropped_families::describe(&mut edit, &kept, RemovalKind::KeepRecords)?;
        }
    }
    Ok(edit)
}

fn summarize(options: &EntryOptions, names: &str) -> String {
    match options.pairs().collect_vec()[..] {
        [("paused", "true")] => format!("paused {names}"),
        [("paused", "false" | "")] => format!("resumed {names}"),
        _ if options.pairs().all(|(_, value)| value.is_empty()) => {
            format!("removed {} from {names}", quoted_list(options.pairs().map(|(key, _)| key)))
        }
        _ => format!("set {} for {names}", list_options(options)),
    }
}

fn list_options(options: &EntryOptions) -> String {
    let mut texts = options.pairs().map(|(key, value)| match value {
        "" => format!("no `{key}`"),
        _ => format!("{key}={}", from_form(value)),
    });
    texts.join(", ")
}

/// Applies the types and the options of requests.
pub(super) fn change(
    edit: &mut PreparedEdit,
    requests: &[OptionRequest],
    dropped: RemovalKind,
) -> Result<(), EditError> {
    // The new types come first, because they can make an option possible.
    add_types(edit, requests)?;
    remove_types(edit, requests, dropped)?;
    apply(edit, requests)?;

    // The new options can make two entries equal.
    join_types(edit, requests)
}

/// Applies the options of requests. The selected records are updated.
pub(super) fn apply(edit: &mut PreparedEdit, requests: &[OptionRequest]) -> Result<(), EditError> {
    let settings = edit.draft.settings_without_secrets()?;
    let entries = ConfigEntries::new(&settings);

    let mut changes = Vec::new();
    for request in requests {
        let found = request.find(&entries);
        if found.is_empty() {
            return Err(entries.missing_error(&request.selector.label(), "change"));
        }
        changes.extend(distribute(&edit.draft, found, &request.options)?);
    }

    let mut edits = BTreeMap::new();
    for EntryChange { entry, options } in &changes {
        if !options.is_empty() {
            edits.extend(entry.edits(EntryEdit::of_options(options.clone())));
        }
        note_named(edit, entry, options);
    }
    edit.note_all(notes::before_update(&changes, edit.draft.is_for_browser));

    if !edits.is_empty() {
        edit.apply(&FileEdit::ChangeEntries(edits))?;
    }
    edit.draft.check_valid()
}

fn note_named(edit: &mut PreparedEdit, entry: &ConfigEntry<'_>, options: &EntryOptions) {
    let has_same_values =
        !entry.record.is_paused && options.pairs().all(|(key, _)| !VALUE_OPTIONS.contains(&key));
    for record in &entry.selected {
        let named =
            edit.named.entry(record.account_rrset_key()).or_insert_with(NamedRecord::existing);
        named.note_options(options);
        named.keeps_values &= has_same_values;
    }
}
