//! Changes the options and the types of names. An option only goes to the entries that can have it.

use super::EditError;
use super::draft::ConfigDraft;
use super::entries::{ConfigEntries, ConfigEntry, list_names, parse_address_types, require_names};
use super::file_edit::{FileEdit, provider_of};
use super::prepared::{NamedRecord, PreparedEdit};
use super::removal::{self, RemovalKind};
use dynflare_config::record::{option_pairs, removes_option, with_options};
use dynflare_config::{OPTIONS, RecordSelector, SecretsToRead, supports_option};
use dynflare_core::address::Family;
use dynflare_core::record::{AccountRrSetKey, RecordType, RrSetKey};
use dynflare_core::record_notation::split_options;
use dynflare_net::encoding::from_form;
use dynflare_net::suggest::{nearest, quoted_list};
use dynflare_provider::registry::AdapterKind;
use itertools::Itertools as _;
use std::collections::BTreeMap;

/// The key that sets the types, which are not an option in the file.
const TYPE: &str = "type";

/// The options that decide which values a record has.
const VALUE_OPTIONS: [&str; 5] = ["content", "host_id", "prefix_len", "source", "uplink"];

/// The options that are properties of the record at the provider.
const ATTRIBUTES: [&str; 4] = ["comment", "proxied", "tags", "ttl"];

/// Joins words such as `ttl=60` as in a record.
pub(crate) fn encode(words: &[String]) -> Result<String, EditError> {
    let encode = |word: &String| {
        let hint = Some("write it like `proxied=true`");
        let (key, value) = word
            .split_once('=')
            .ok_or_else(|| EditError::usage(&format!("cannot set `{word}`"), "it has no value", hint))?;
        check_key(key)?;
        Ok(format!("{key}={}", value.replace('%', "%25").replace('&', "%26").replace('+', "%2B")))
    };
    Ok(words.iter().map(encode).collect::<Result<Vec<_>, EditError>>()?.join("&"))
}

/// Fails unless the options behind a name are known, and have values.
pub(super) fn check_notation(record: &str) -> Result<(), EditError> {
    let words = split_options(record).1.split('&').filter(|word| !word.is_empty());
    encode(&words.map(str::to_owned).collect_vec()).map(drop)
}

fn check_key(key: &str) -> Result<(), EditError> {
    let keys = || OPTIONS.iter().map(|option| option.key).chain([TYPE]).sorted();
    let hint = match nearest(key, keys()) {
        Some(known) if known == key => return Ok(()),
        _ if matches!(key, "account" | "provider") => {
            "to move a name, run `dynflare add NAME --move --provider PROVIDER`".to_owned()
        }
        Some(similar) => format!("did you mean `{similar}`?"),
        None => format!("the options are {}", quoted_list(keys())),
    };
    Err(EditError::usage(&format!("cannot set `{key}`"), "there is no such option", Some(&hint)))
}

/// Separates `type` from the other options of a record.
pub(super) fn take_types(record: &str) -> Result<(String, Option<Vec<RecordType>>), EditError> {
    let types = option_pairs(split_options(record).1).filter(|(key, _)| *key == TYPE).last();
    let types = types.map(|(_, value)| parse_address_types(&from_form(value))).transpose();
    Ok((with_options(record, "type="), types.map_err(|reason| EditError::in_argument(TYPE, &reason))?))
}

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
    apply(
        edit,
        &requests.into_iter().map(|(request, types)| without_types(&request, types.is_some())).collect_vec(),
    )
}

/// A request that selects the address records, whatever their types are now.
fn without_types(request: &str, has_new_types: bool) -> String {
    let RecordSelector { account, name, .. } = RecordSelector::parse(request);
    let account = account.map(|account| format!("{account}:")).unwrap_or_default();
    if has_new_types {
        format!("{account}{name}:A+AAAA?{}", split_options(request).1)
    } else {
        request.to_owned()
    }
}

/// The address entries of a name in one account.
fn address_entries<'s>(
    entries: &ConfigEntries<'s>,
    request: &str,
) -> Result<Vec<ConfigEntry<'s>>, EditError> {
    let found = entries.find(&RecordSelector::parse(&without_types(request, true)));
    require_one_account(&found.iter().collect_vec(), TYPE)?;
    if found.is_empty() {
        let head = format!("cannot set `{TYPE}` for {}", split_options(request).0);
        return Err(EditError::usage(&head, "it has no A or AAAA record", Some("`dynflare add` adds one")));
    }
    Ok(found)
}

fn add_types(edit: &mut PreparedEdit, requests: &[(&str, &[RecordType])]) -> Result<(), EditError> {
    let settings = edit.draft.settings(SecretsToRead::None)?;
    let entries = ConfigEntries::new(&settings);

    let mut heads = BTreeMap::new();
    for (request, types) in requests {
        let found = address_entries(&entries, request)?;
        let Some(rtype) = types.iter().find(|rtype| found.iter().all(|entry| !entry.types.contains(rtype)))
        else {
            continue;
        };

        let (entry, record) = (&found[0], found[0].record);
        heads.extend(
            entry.texts().map(|text| (text, entry.head_with_types(&[RecordType::A, RecordType::Aaaa]))),
        );
        let key = RrSetKey { name: record.key().name.clone(), rtype: *rtype };
        edit.named.insert(AccountRrSetKey { account: record.account.clone(), key }, NamedRecord::default());
    }
    if heads.is_empty() { Ok(()) } else { edit.apply(FileEdit::SetHeads(heads)) }
}

fn remove_types(
    edit: &mut PreparedEdit,
    requests: &[(&str, &[RecordType])],
    kind: RemovalKind,
) -> Result<(), EditError> {
    let settings = edit.draft.settings(SecretsToRead::None)?;
    let entries = ConfigEntries::new(&settings);

    let mut dropped = Vec::new();
    for (request, types) in requests {
        for mut entry in address_entries(&entries, request)? {
            entry.selected.retain(|record| !types.contains(&record.key().rtype));
            dropped.extend((!entry.selected.is_empty()).then_some(entry));
        }
    }

    let is_write_only = |entry: &ConfigEntry<'_>| {
        provider_of(&edit.draft.file, &entry.record.account)
            .is_some_and(|info| info.adapter == AdapterKind::Push)
    };
    let kind = if dropped.iter().any(is_write_only) { RemovalKind::KeepRecords } else { kind };
    removal::remove_entries(edit, &dropped, kind)
}

/// Applies requests, each of which is a selector with options. The selected records are updated.
pub(super) fn apply(edit: &mut PreparedEdit, requests: &[String]) -> Result<(), EditError> {
    let settings = edit.draft.settings(SecretsToRead::None)?;
    let entries = ConfigEntries::new(&settings);

    let mut changes: BTreeMap<String, String> = BTreeMap::new();
    let (mut paused, mut removed_attributes) = (Vec::new(), BTreeMap::<&str, Vec<String>>::new());
    for request in requests {
        let (selector, options) = split_options(request);
        let found = entries.require(selector, "change")?;

        let mut own_options = vec![Vec::new(); found.len()];
        for option in option_pairs(options) {
            for index in receivers(&edit.draft, &found, option)? {
                own_options[index].push(option);
            }
        }

        for (entry, own) in
            found.iter().zip(own_options).filter(|(_, own)| !own.is_empty() || options.is_empty())
        {
            let joined = own.iter().map(|(key, value)| format!("{key}={value}")).join("&");
            changes.extend(entry.texts().filter(|_| !own.is_empty()).map(|text| (text, joined.clone())));
            note_named(edit, entry, &own);

            let pause = own.iter().rfind(|(key, _)| *key == "paused");
            paused.extend(
                pause
                    .map_or(entry.record.is_paused, |pause| !removes_option(*pause))
                    .then(|| entry.label.clone()),
            );
            for (key, _) in own.iter().filter(|(key, value)| value.is_empty() && ATTRIBUTES.contains(key)) {
                removed_attributes.entry(key).or_default().push(entry.label.clone());
            }
        }
    }

    if let [first, ..] = paused.as_slice() {
        let hint = format!("; to resume, run `dynflare set {first} paused=false`");
        let hint = if edit.draft.is_for_browser { "" } else { &hint };
        edit.notes.push(format!(
            "the DNS records of {} stay as they are during the pause{hint}",
            list_names(&paused)
        ));
    }
    for (key, names) in removed_attributes {
        let example = if key == "proxied" { "; to turn the proxy off, set `proxied=false`" } else { "" };
        edit.notes.push(format!(
            "without the option, `{key}` of {} stays as it is at the provider{example}",
            list_names(&names)
        ));
    }

    if !changes.is_empty() {
        edit.apply(FileEdit::SetOptions(changes))?;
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

/// The indices of the entries that get an option.
fn receivers(
    draft: &ConfigDraft,
    entries: &[ConfigEntry<'_>],
    (key, value): (&str, &str),
) -> Result<Vec<usize>, EditError> {
    let head = format!("cannot set `{key}` for {}", list_names(entries.iter().map(|entry| &entry.label)));
    let obstacle = |entry| if removes_option((key, value)) { None } else { obstacle(draft, entry, key) };
    let mut indices = entries.iter().positions(|entry| obstacle(entry).is_none()).collect_vec();
    if indices.is_empty() {
        return Err(EditError::usage(&head, &obstacle(&entries[0]).unwrap_or_default(), None));
    }

    // The content of an address record is rarely a template.
    if key == "content" && indices.iter().any(|index| !entries[*index].has_addresses()) {
        indices.retain(|index| !entries[*index].has_addresses());
    }
    let chosen = indices.iter().map(|index| &entries[*index]).collect_vec();
    if VALUE_OPTIONS.contains(&key) {
        require_one_account(&chosen, key)?;
    }

    if let ("content", [first, _, ..]) = (key, chosen.as_slice()) {
        let hint = format!("name the type, as in `{}:{}`", first.label, first.record.key().rtype);
        return Err(EditError::usage(&head, "it has records of several types", Some(&hint)));
    }
    let concerns_both_types = !matches!(key, "host_id" | "prefix_len");
    if chosen.iter().any(|entry| entry.is_partly_selected()) && concerns_both_types {
        let hint = "leave out the type, or give each type its own entry in the file";
        return Err(EditError::usage(&head, "its A and AAAA records share their options", Some(hint)));
    }
    Ok(indices)
}

/// Why an entry cannot have an option.
fn obstacle(draft: &ConfigDraft, entry: &ConfigEntry<'_>, key: &str) -> Option<String> {
    if let Some(info) =
        provider_of(&draft.file, &entry.record.account).filter(|info| !supports_option(info, key))
    {
        return Some(format!("{} does not support `{key}`", info.name));
    }

    let families = entry.selected.iter().flat_map(|record| record.template.families()).collect_vec();
    let reason = match key {
        "proxied" if !entry.has_addresses() && entry.types != [RecordType::Cname] => {
            "only A, AAAA and CNAME records can be proxied"
        }
        "host_id" | "prefix_len" if !families.contains(&Family::V6) => {
            "it has no IPv6 address; to give it one, also set `type=A+AAAA`"
        }
        "source" | "uplink" if families.is_empty() => "it contains no address",
        _ => return None,
    };
    Some(reason.to_owned())
}

/// Fails if entries are in several accounts. An address for one of them, such as a private one, can be wrong for another.
fn require_one_account(entries: &[&ConfigEntry<'_>], key: &str) -> Result<(), EditError> {
    let labels = entries.iter().map(|entry| entry.label.as_str()).unique().collect_vec();
    if let [_, _, ..] = labels[..] {
        let head = format!("cannot set `{key}` for {}", entries[0].record.key().name);
        let hint = format!("name one of {}", quoted_list(labels));
        return Err(EditError::usage(&head, "the name is in several accounts", Some(&hint)));
    }
    Ok(())
}
