//! Changes the options and the types of names. An option only goes to the entries that can have it.

mod notation;
mod receivers;
mod types;

use super::draft::ConfigDraft;
use super::entries::{ConfigEntries, ConfigEntry, list_names, require_names};
use super::file_edit::FileEdit;
use super::prepared::{NamedRecord, PreparedEdit};
use super::removal::RemovalKind;
use super::{EditError, option_notes};
use dynflare_config::SecretsToRead;
use dynflare_config::record::{option_pairs, removes_option};
use dynflare_core::record_notation::split_options;
use dynflare_net::encoding::from_form;
use dynflare_net::suggest::quoted_list;
use itertools::Itertools as _;
pub(crate) use notation::{check_notation, encode, take_types};
pub(super) use receivers::EntryChange;
use receivers::distribute;
use std::collections::BTreeMap;
use types::{add_types, remove_types, without_types};

/// The key that sets the types, which are not an option in the file.
pub(super) const TYPE: &str = "type";

/// The options that decide which values a record has.
const VALUE_OPTIONS: [&str; 5] = ["content", "host_id", "prefix_len", "source", "uplink"];

/// Sets options, which are written as in a record. `dropped` applies to a type that the name loses.
pub(crate) fn set(
    draft: ConfigDraft,
    name: &str,
    options: &str,
    dropped: RemovalKind,
) -> Result<PreparedEdit, EditError> {
    require_names(&[split_options(name).0.to_owned()], "change")?;
    check_notation(name)?;
    let (selector, behind_name) = split_options(name);
    let all_options = [behind_name, options].iter().filter(|options| !options.is_empty()).join("&");

    let mut edit = PreparedEdit::new(draft);
    let settings = edit.draft.settings(SecretsToRead::None)?;
    let entries = ConfigEntries::new(&settings).require(selector, "change")?;
    change(&mut edit, &[format!("{selector}?{all_options}")], dropped)?;

    let names = list_names(entries.iter().map(|entry| &entry.label));
    let shown = option_pairs(&all_options).map(|(key, value)| match value {
        "" => format!("no `{key}`"),
        _ => format!("{key}={}", from_form(value)),
    });
    let shown = shown.collect_vec().join(", ");
    edit.summary = match all_options.as_str() {
        "paused=true" => format!("paused {names}"),
        "paused=false" | "paused=" => format!("resumed {names}"),
        _ if option_pairs(&all_options).all(|(_, value)| value.is_empty()) => {
            format!("removed {} from {names}", quoted_list(option_pairs(&all_options).map(|(key, _)| key)))
        }
        _ => format!("set {shown} for {names}"),
    };
    if !edit.draft.has_changes() {
        edit.notes.insert(0, format!("the configuration already has {shown} for {names}"));
    }
    Ok(edit)
}

/// Applies requests, each of which is a selector with options and maybe with `type`.
pub(super) fn change(
    edit: &mut PreparedEdit,
    requests: &[String],
    dropped: RemovalKind,
) -> Result<(), EditError> {
    let requests = requests.iter().map(|request| take_types(request)).collect::<Result<Vec<_>, _>>()?;
    let with_types = requests
        .iter()
        .filter_map(|(request, types)| Some((request.as_str(), types.as_deref()?)))
        .collect_vec();

    // The new types come first, because they can make an option possible.
    add_types(edit, &with_types)?;
    remove_types(edit, &with_types, dropped)?;

    let requests = requests.into_iter().map(|(request, types)| without_types(&request, types.is_some()));
    apply(edit, &requests.collect_vec())
}

/// Applies requests, each of which is a selector with options. The selected records are updated.
pub(super) fn apply(edit: &mut PreparedEdit, requests: &[String]) -> Result<(), EditError> {
    let settings = edit.draft.settings(SecretsToRead::None)?;
    let entries = ConfigEntries::new(&settings);

    let mut changes = Vec::new();
    for request in requests {
        let (selector, options) = split_options(request);
        changes.extend(distribute(&edit.draft, entries.require(selector, "change")?, options)?);
    }

    let mut by_text = BTreeMap::new();
    for (entry, options) in &changes {
        let joined = options.iter().map(|(key, value)| format!("{key}={value}")).join("&");
        by_text.extend(entry.texts().filter(|_| !options.is_empty()).map(|text| (text, joined.clone())));
        note_named(edit, entry, options);
    }
    edit.notes.extend(option_notes::before_update(&changes, edit.draft.is_for_browser));

    if !by_text.is_empty() {
        edit.apply(&FileEdit::SetOptions(by_text))?;
    }
    edit.draft.settings(SecretsToRead::None).map(drop)
}

fn note_named(edit: &mut PreparedEdit, entry: &ConfigEntry<'_>, options: &[(&str, &str)]) {
    let has_same_values =
        !entry.record.is_paused && options.iter().all(|(key, _)| !VALUE_OPTIONS.contains(key));
    for record in &entry.selected {
        let unnamed = NamedRecord { options: Vec::new(), keeps_values: true };
        let named = edit.named.entry(record.account_rrset_key()).or_insert(unnamed);
        named.options.extend(
            options.iter().filter(|option| !removes_option(**option)).map(|(key, _)| (*key).to_owned()),
        );
        named.keeps_values &= has_same_values;
    }
}
