//! Decides which entries of a name get an option.

use crate::EditError;
use crate::draft::ConfigDraft;
use crate::entries::{ConfigEntry, list_names};
use crate::entry_parts::EntryOptions;
use crate::options::VALUE_OPTIONS;
use dynflare_config::record::removes_option;
use dynflare_config::{full_api_with_option, supports_option, unsupported_option_text};
use dynflare_core::address::Family;
use dynflare_core::record::RecordType;
use dynflare_messages::shell::quote;
use dynflare_net::text::suggest::quoted_list;
use itertools::Itertools as _;

/// An entry with the options that it gets.
pub(crate) struct EntryChange<'c> {
    pub(crate) entry: ConfigEntry<'c>,
    pub(crate) options: EntryOptions,
}

/// Gives each option to the entries that can have it. Entries that get none of them are left out.
pub(super) fn distribute<'c>(
    draft: &ConfigDraft,
    entries: Vec<ConfigEntry<'c>>,
    options: &EntryOptions,
) -> Result<Vec<EntryChange<'c>>, EditError> {
    let mut own_options = vec![EntryOptions::default(); entries.len()];
    for (key, value) in options.pairs() {
        for index in receivers(draft, &entries, key, value)? {
            own_options[index].push(key, value);
        }
    }

    let mut changes = Vec::new();
    for (entry, own) in entries.into_iter().zip(own_options) {
        if !own.is_empty() || options.is_empty() {
            changes.push(EntryChange { entry, options: own });
        }
    }
    Ok(changes)
}

/// The indices of the entries that get an option.
fn receivers(
    draft: &ConfigDraft,
    entries: &[ConfigEntry<'_>],
    key: &str,
    value: &str,
) -> Result<Vec<usize>, EditError> {
    let head =
        format!("cannot set `{key}` for {}", list_names(entries.iter().map(|entry| &entry.label)));
    let obstacle =
        |entry| if removes_option((key, value)) { None } else { obstacle(draft, entry, key) };
    let mut indices = entries.iter().positions(|entry| obstacle(entry).is_none()).collect_vec();
    if indices.is_empty() {
        let cause = obstacle(&entries[0]).unwrap_or_default();
        let hint = move_hint(draft, &entries[0], key);
        return Err(EditError::usage(&head, &cause, hint.as_deref()));
    }

    // The content of an address record is rarely a template.
    if key == "content" && indices.iter().any(|index| !entries[*index].has_addresses()) {
        indices.retain(|index| !entries[*index].has_addresses());
    }

    let chosen = indices.iter().map(|index| &entries[*index]).collect_vec();
    if VALUE_OPTIONS.contains(&key) {
        require_one_account(&chosen, key)?;
    }

    if key == "content"
        && let [first, _, ..] = chosen.as_slice()
    {
        let hint = format!(
            "specify the record type, as in `{}:{}`",
            first.label,
            first.record.key().rtype
        );
        return Err(EditError::usage(&head, "it has records of several types", Some(&hint)));
    }

    let concerns_both_types = !matches!(key, "host_id" | "prefix_len");
    if chosen.iter().any(|entry| entry.is_partly_selected()) && concerns_both_types {
        let hint = "leave out the type, or give each type its own entry in the file";
        return Err(EditError::usage(
            &head,
            "its A and AAAA records share their options",
            Some(hint),
        ));
    }
    Ok(indices)
}

/// Why an entry cannot have an option.
fn obstacle(draft: &ConfigDraft, entry: &ConfigEntry<'_>, key: &str) -> Option<String> {
    if let Some(info) = draft.provider_of(&entry.record.account)
        && !supports_option(info, key)
    {
        return Some(unsupported_option_text(info, key));
    }

    let families =
        entry.selected.iter().flat_map(|record| record.template.families()).collect_vec();
    let reason = match key {
        "proxied" if !entry.has_addresses() && entry.types != [RecordType::Cname] => {
            "only A, AAAA and CNAME records can be proxied"
        }
        "host_id" | "prefix_len" if !families.contains(&Family::V6) => {
            "it has no IPv6 address; to give it one, also set `type=A+AAAA`"
        }
        "source" | "uplink" if families.is_empty() => "it contains no IP address",
        _ => return None,
    };
    Some(reason.to_owned())
}

/// How to get an option that only the full API of the entry's provider has.
fn move_hint(draft: &ConfigDraft, entry: &ConfigEntry<'_>, key: &str) -> Option<String> {
    let api = full_api_with_option(draft.provider_of(&entry.record.account)?, key)?.id;
    let name = quote(entry.record.name().as_str());
    Some(format!(
        "switch to the provider `{api}`, which supports it: run `dynflare add {name} --move \
         --provider {api}`, and then set `{key}` again"
    ))
}

/// Fails if entries are in several accounts. An address for one of them, such as a private one, can
/// be wrong for another.
pub(super) fn require_one_account(
    entries: &[&ConfigEntry<'_>],
    key: &str,
) -> Result<(), EditError> {
    let labels = entries.iter().map(|entry| entry.label.as_str()).unique().collect_vec();
    if labels.len() > 1 {
        let head = format!("cannot set `{key}` for {}", entries[0].record.name());
        let hint = format!("name one of {}", quoted_list(labels));
        return Err(EditError::usage(&head, "the hostname is in several accounts", Some(&hint)));
    }
    Ok(())
}
