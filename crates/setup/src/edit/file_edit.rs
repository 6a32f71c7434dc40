//! The changes to the text of a configuration, as data.
//!
//! The browser can only cause these changes, and only those that pass [`FileEdit::check_for_browser`]. None of them can
//! name a file or a program, or pair a saved secret with another server. Root therefore accepts them from the service.

use super::EditError;
use super::draft::ConfigDraft;
use dynflare_config::record::full_name;
use dynflare_config::{ConfigEditor, account_keys};
use dynflare_core::record_notation::{RecordNotation, split_options};
use dynflare_net::encoding::from_form;
use dynflare_net::secret::Secret;
use dynflare_notify::kinds::{self, ChannelKind, ChannelTransport};
use dynflare_provider::registry::{self, FieldVisibility, ProviderInfo};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use toml_edit::Item;

/// The options that the browser may set.
const BROWSER_OPTIONS: [&str; 7] = ["comment", "enforce", "host_id", "paused", "proxied", "source", "ttl"];

/// The beginnings of texts that make Dynflare read a file or a variable, run a program or open a local socket.
const REFERENCES: [&str; 5] = ["cmd:", "credential:", "env:", "file:", "unix:"];

/// A change. It has no `Debug`, because it can contain secrets.
#[derive(Clone, Deserialize, Serialize)]
pub(crate) enum FileEdit {
    /// Adds the record with this text.
    AddRecord(String),
    /// Sets options, which are written as in a record. An empty value removes the option.
    SetOptions { selector: String, options: String },
    /// Removes the records that this text [`selects`].
    RemoveRecords(String),
    /// Writes this account in front of all names that have none.
    NameAccount(String),
    /// Adds an account, or replaces its credentials. No earlier secret stays in it.
    SetAccount { name: String, provider: String, values: BTreeMap<String, String> },
    /// Adds a notification target, whose keys and values are TOML.
    AddNotification { name: String, kind: String, table: String },
    /// Removes the notification target with this name.
    RemoveNotification(String),
}

/// Whether a record has the name of `selector`, and its account and types if the selector has them.
pub(crate) fn selects(selector: &str, record: &str) -> bool {
    let (Some(wanted), Some(found)) = (RecordNotation::parse(selector), RecordNotation::parse(record)) else {
        return false;
    };
    let types =
        |record: &RecordNotation<'_>| record.zone_and_types.map(|(_, types)| types.text.to_uppercase());
    let has_account = wanted.account.zip(found.account).is_none_or(|(one, other)| one.text == other.text);
    let has_types =
        types(&wanted).is_none_or(|wanted| wanted == types(&found).unwrap_or("A+AAAA".to_owned()));
    has_account && has_types && full_name(selector) == full_name(record)
}

/// The keys and values of options that are written as in a record.
pub(crate) fn option_pairs(options: &str) -> impl Iterator<Item = (&str, &str)> {
    let options = options.split('&').filter(|option| !option.is_empty());
    options.map(|option| option.split_once('=').unwrap_or((option, "")))
}

/// Whether a text refers to a secret instead of containing it.
pub(crate) fn is_reference(text: &str) -> bool {
    REFERENCES.iter().any(|prefix| text.trim().starts_with(prefix))
}

/// The provider of an account in this file.
pub(crate) fn provider_of(file: &ConfigEditor, account: &str) -> Option<&'static ProviderInfo> {
    registry::find(file.get(&["providers", account, "type"]).and_then(Item::as_str).unwrap_or(account))
}

impl FileEdit {
    /// Changes the draft. Whether the result is valid shows when it is loaded.
    pub(crate) fn apply(&self, draft: &mut ConfigDraft) -> Result<(), EditError> {
        if draft.is_for_browser {
            self.check_for_browser()?;
        }
        match self {
            Self::AddRecord(text) => draft.file.add_record(text),
            Self::SetOptions { selector, options } => {
                let keys: Vec<&str> = option_pairs(options).map(|(key, _)| key).collect();
                let change = |text: &str| selects(selector, text).then(|| with_options(text, options));
                draft.file.change_records(&keys, change);
            }
            Self::RemoveRecords(selector) => draft.file.remove_records(|text| selects(selector, text)),
            Self::NameAccount(account) => name_account(&mut draft.file, account),
            Self::SetAccount { name, provider, values } => {
                let exists = draft.file.get(&["providers", name]).is_some();
                let info = if exists { provider_of(&draft.file, name) } else { registry::find(provider) };
                let info = info.filter(|info| info.id == provider && !info.setup_fields().is_empty());
                set_account(draft, name, info.ok_or_else(|| refusal("this account needs the file"))?, values);
            }
            Self::AddNotification { name, kind, table } => {
                let is_free = draft.file.get(&["notify", name]).is_none();
                let target = kinds::find(kind).zip(ConfigEditor::parse(table)).filter(|_| is_free);
                let (kind, table) = target.ok_or_else(|| refusal("the notification target is invalid"))?;
                add_notification(draft, name, kind, &table);
            }
            Self::RemoveNotification(name) => draft.file.remove(&["notify", name]),
        }
        Ok(())
    }

    /// Fails if the browser may not make this change.
    fn check_for_browser(&self) -> Result<(), EditError> {
        let check_value = |key: &str, value: &str| {
            if key.ends_with("_file") || is_reference(value) {
                return Err(refusal(&format!("enter the value of `{key}` itself, not a file or a program")));
            }
            Ok(())
        };
        match self {
            Self::AddRecord(text) => check_options(split_options(text).1),
            Self::SetOptions { options, .. } => check_options(options),
            // It becomes part of the records.
            Self::NameAccount(account) if account.contains(['?', ':']) => {
                Err(refusal("the account is invalid"))
            }
            Self::NameAccount(_) | Self::RemoveRecords(_) | Self::RemoveNotification(_) => Ok(()),
            Self::SetAccount { values, .. } => {
                values.iter().try_for_each(|(key, value)| check_value(key, value))
            }
            Self::AddNotification { kind, table, .. } => {
                let kind =
                    kinds::find(kind).filter(|kind| !matches!(kind.transport, ChannelTransport::Program));
                let target = kind.zip(ConfigEditor::parse(table));
                let (kind, table) =
                    target.ok_or_else(|| refusal("this notification target needs the file"))?;
                let strings = table.strings();
                table.keys(&[]).into_iter().try_for_each(|key| check_value(key, ""))?;
                strings.iter().try_for_each(|value| check_value(kind.name, value))
            }
        }
    }
}

fn refusal(cause: &str) -> EditError {
    EditError::usage("cannot make this change here", cause, None)
}

fn check_options(options: &str) -> Result<(), EditError> {
    for (key, value) in option_pairs(options) {
        let value = from_form(value);
        // Other kinds of sources read files, run programs or contact servers.
        let is_safe = key != "source" || !value.contains(':') || value.starts_with("interface:");
        if !BROWSER_OPTIONS.contains(&key) || !is_safe {
            return Err(refusal(&format!("set `{key}` with `dynflare set` instead")));
        }
    }
    Ok(())
}

/// The text of a record with further options, which replace those with the same keys.
pub(crate) fn with_options(record: &str, options: &str) -> String {
    let (head, previous) = split_options(record);
    let kept = option_pairs(previous).filter(|(key, _)| option_pairs(options).all(|(new, _)| new != *key));
    let added = option_pairs(options).filter(|option| !matches!(option, (_, "") | ("paused", "false")));
    let options: Vec<String> = kept.chain(added).map(|(key, value)| format!("{key}={value}")).collect();
    if options.is_empty() { head.to_owned() } else { format!("{head}?{}", options.join("&")) }
}

fn name_account(file: &mut ConfigEditor, account: &str) {
    let with_account =
        |text: &str| (!split_options(text).0.contains(':')).then(|| format!("{account}:{}", text.trim()));
    file.change_records(&[], with_account);
    file.replace_strings_in(&["discovery", "domains"], with_account);
}

/// Lets a further account reach its provider in the same way as the first.
pub(crate) fn copy_connection_settings(file: &mut ConfigEditor, first: &str, further: &str) {
    for key in ["base_url", "proxy"] {
        let value = file.get(&["providers", first, key]).and_then(Item::as_str).map(str::to_owned);
        if let Some(value) = value.filter(|_| file.get(&["providers", further, key]).is_none()) {
            file.set(&["providers", further, key], value);
        }
    }
}

fn set_account(draft: &mut ConfigDraft, name: &str, info: &ProviderInfo, values: &BTreeMap<String, String>) {
    let table = ["providers", name];
    let is_new = draft.file.get(&table).is_none();
    if is_new {
        draft.file.add_table(&table);
        let comment =
            format!("An account at {}. All its settings: dynflare providers {}", info.name, info.id);
        draft.file.comment(&table, &comment);
        if name != info.id {
            draft.file.set(&["providers", name, "type"], info.id);
        }
        copy_connection_settings(&mut draft.file, info.id, name);
    }
    let own_keys = account_keys(info).into_iter().filter(|key| key.visibility == FieldVisibility::Secret);
    let fields = info.fields.iter().filter(|field| field.visibility == FieldVisibility::Secret);
    let field_keys = fields.flat_map(|field| field.aliases.iter().copied().chain([field.key]));
    let is_set =
        |key: &str| values.contains_key(key) && info.setup_fields().iter().any(|field| field.key == key);
    for key in own_keys.map(|key| key.name).chain(field_keys).filter(|key| !is_set(key)) {
        draft.file.remove(&["providers", name, key]);
    }
    for field in info.setup_fields() {
        let (key, Some(value)) = (["providers", name, field.key], values.get(field.key)) else { continue };
        match field.visibility {
            FieldVisibility::Secret => {
                draft.set_secret(&key, &format!("{name}-{}", field.key), &Secret::new(value.as_str()));
            }
            FieldVisibility::Plain => draft.file.set(&key, value),
        }
        if is_new {
            draft.file.comment(&key, field.description);
        }
    }
}

fn add_notification(draft: &mut ConfigDraft, name: &str, kind: &ChannelKind, table: &ConfigEditor) {
    draft.file.add_table(&["notify", name]);
    draft
        .file
        .comment(&["notify", name], "Receives the changes and problems. To test it: dynflare notify test");
    if name != kind.name {
        draft.file.set(&["notify", name, "type"], kind.name);
    }
    for field in kind.fields {
        let (key, Some(item)) = (["notify", name, field.key], table.get(&[field.key])) else { continue };
        let file_name = format!("notify-{name}-{}", field.key);
        match (field.kind.visibility(), item.as_str(), item.as_value()) {
            (FieldVisibility::Secret, Some(text), _) => {
                draft.set_secret(&key, &file_name, &Secret::new(text));
            }
            // A table of headers.
            (FieldVisibility::Secret, None, _) => {
                for header in table.keys(&[field.key]) {
                    let text = table.get(&[field.key, header]).and_then(Item::as_str).unwrap_or_default();
                    draft.set_secret(&["notify", name, field.key, header], &file_name, &Secret::new(text));
                }
            }
            (FieldVisibility::Plain, _, Some(value)) => draft.file.set(&key, value.clone()),
            (FieldVisibility::Plain, _, None) => {}
        }
    }
}

#[cfg(test)]
mod tests;
